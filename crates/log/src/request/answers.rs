//! The answers to commands that are proposed together. They share one allocation: after
//! `let (giver, taker) = block.next(rest)`, `giver.give(answer)` completes `taker`.

use crate::Error;
use crate::platform::environment::lock;
use std::sync::{Arc, Mutex};
use std::task::{Context, Poll, Waker};

/// The most answers in a block. Its memory is freed with the last of them.
const MAX_ANSWERS: usize = 64;

type Slots<T> = Arc<[Mutex<Slot<T>>]>;

#[derive(Debug)]
enum Slot<T> {
    Open(Option<Waker>),
    Answered(Result<T, Error>),
    /// The answer was taken, or is not wanted.
    Closed,
}

/// Hands out the places for answers.
pub(crate) struct Block<T> {
    slots: Slots<T>,
    used: usize,
}

#[derive(Debug)]
struct Place<T> {
    slots: Slots<T>,
    index: usize,
}

/// Gives one answer. If it is dropped, the answer is [`Error::Unknown`].
pub(crate) struct Giver<T>(Option<Place<T>>);

/// Awaits one answer.
#[derive(Debug)]
pub(crate) struct Taker<T>(Option<Place<T>>);

impl<T> Block<T> {
    pub(crate) fn new() -> Block<T> {
        Block { slots: Arc::default(), used: 0 }
    }

    /// The next place. `more` says how many will probably follow.
    #[inline]
    pub(crate) fn next(&mut self, more: impl FnOnce() -> usize) -> (Giver<T>, Taker<T>) {
        if self.used == self.slots.len() {
            let count = more().saturating_add(1).min(MAX_ANSWERS);
            self.slots = (0..count).map(|_| Mutex::new(Slot::Open(None))).collect();
            self.used = 0;
        }

        let index = self.used;
        self.used += 1;
        let place = || Some(Place { slots: self.slots.clone(), index });
        (Giver(place()), Taker(place()))
    }
}

impl<T> Place<T> {
    /// The waker and an unwanted answer may run any code, so the lock is released first.
    #[inline]
    fn answer(self, answer: Result<T, Error>) {
        let mut slot = lock(&self.slots[self.index]);
        let Slot::Open(waker) = &mut *slot else { return drop(slot) };
        let waker = waker.take();
        *slot = Slot::Answered(answer);
        drop(slot);

        if let Some(waker) = waker {
            waker.wake();
        }
    }

    fn close(self) {
        let unwanted = std::mem::replace(&mut *lock(&self.slots[self.index]), Slot::Closed);
        drop(unwanted);
    }
}

impl<T> Giver<T> {
    #[inline]
    pub(crate) fn give(mut self, answer: Result<T, Error>) {
        self.0.take().expect("only the drop of a giver empties it").answer(answer);
    }
}

impl<T> Drop for Giver<T> {
    #[inline]
    fn drop(&mut self) {
        if let Some(place) = self.0.take() {
            place.answer(Err(Error::Unknown));
        }
    }
}

impl<T> Taker<T> {
    /// # Panics
    /// If it has returned the answer before.
    #[inline]
    pub(crate) fn poll(&mut self, context: &mut Context<'_>) -> Poll<Result<T, Error>> {
        let place = self.0.as_ref().expect("a `Pending` was polled after it had completed");
        let mut slot = lock(&place.slots[place.index]);
        match std::mem::replace(&mut *slot, Slot::Closed) {
            Slot::Answered(answer) => {
                drop(slot);
                self.0 = None;
                Poll::Ready(answer)
            }
            earlier => {
                *slot = Slot::Open(Some(context.waker().clone()));
                drop(slot);
                drop(earlier);
                Poll::Pending
            }
        }
    }
}

impl<T> Drop for Taker<T> {
    #[inline]
    fn drop(&mut self) {
        if let Some(place) = self.0.take() {
            place.close();
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::Pending;

    #[test]
    fn each_answer_reaches_its_own_taker_in_any_thread() {
        let mut block = Block::new();
        // The estimates are too low, and then too high.
        let places = (0..3 * MAX_ANSWERS).map(|k| block.next(|| k * k));
        let (givers, takers): (Vec<_>, Vec<_>) = places.unzip();
        let expected = |k: usize| if k.is_multiple_of(7) { Err(Error::Unknown) } else { Ok(k) };

        std::thread::scope(|scope| {
            scope.spawn(|| {
                for (k, giver) in givers.into_iter().enumerate().rev() {
                    expected(k).into_iter().zip([giver]).for_each(|(k, giver)| giver.give(Ok(k)));
                }
            });
            for (k, taker) in takers.into_iter().enumerate() {
                assert_eq!(Pending::shared(taker).wait(), expected(k));
            }
        });
    }

    #[test]
    fn an_unwanted_answer_is_freed_while_its_block_is_in_use() {
        let answer = Arc::new(());
        let mut block = Block::new();
        let [(early, too_late), (late, too_early), _kept] = [(); 3].map(|()| block.next(|| 2));

        early.give(Ok(answer.clone()));
        assert_eq!(Arc::strong_count(&answer), 2);
        drop((too_late, too_early));
        late.give(Ok(answer.clone()));
        assert_eq!(Arc::strong_count(&answer), 1);
    }
}
