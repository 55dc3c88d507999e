//! The queue of future events, by time and process.
//!
//! A process takes turns, as a driver does: it handles all events since its last turn, and only
//! then writes and sends. The plan sets the length of a turn. With a very short turn, each event is
//! handled separately.
//!
//! ```text
//!   time ──►  │ p0: frame, frame, timer │ p2: written │ p1: frame │ ..
//! ```

use std::collections::VecDeque;

/// Events by turn: the time at which it is taken, and the process.
#[derive(Debug)]
pub(crate) struct Agenda<E> {
    /// In their order. There are few, and most new ones come last: no tree is as quick.
    turns: VecDeque<((u64, usize), Vec<E>)>,
    /// How long a turn gathers, at least 1 ns.
    gathers: u64,
    n: usize,
    /// The memory of turns that have been taken.
    spare: Vec<Vec<E>>,
}

impl<E> Agenda<E> {
    /// The agenda of n processes.
    pub(crate) fn new(n: usize, gathers: u64) -> Agenda<E> {
        Agenda { turns: VecDeque::new(), gathers: gathers.max(1), n, spare: vec![] }
    }

    /// Schedules an event for a process, and returns the time of the turn that will handle it. The
    /// turns of the processes are staggered.
    pub(crate) fn put(&mut self, at: u64, to: usize, event: E) -> u64 {
        let ahead = to as u64 * self.gathers / self.n as u64;
        let turn = (at + ahead).div_ceil(self.gathers) * self.gathers - ahead;
        let place = self.turns.partition_point(|(key, _)| *key < (turn, to));
        match self.turns.get_mut(place) {
            Some((key, events)) if *key == (turn, to) => events.push(event),
            _ => {
                let mut events = self.spare.pop().unwrap_or_default();
                events.push(event);
                self.turns.insert(place, ((turn, to), events));
            }
        }
        turn
    }

    /// The next turn before `end`: its time, its process, and its events in insertion order.
    pub(crate) fn take(&mut self, end: u64) -> Option<(u64, usize, Vec<E>)> {
        let ((at, to), events) = self.turns.pop_front_if(|((at, _), _)| *at < end)?;
        Some((at, to, events))
    }

    /// Memory that is not needed any more.
    pub(crate) fn give_back(&mut self, mut events: Vec<E>) {
        events.clear();
        self.spare.push(events);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn all(gathers: u64, events: &[(u64, usize)]) -> Vec<(u64, usize, Vec<usize>)> {
        let mut agenda = Agenda::new(2, gathers);
        for (k, (at, to)) in events.iter().enumerate() {
            let turn = agenda.put(*at, *to, k);
            assert!((*at..*at + gathers).contains(&turn), "never early, and at most a turn late");
        }
        std::iter::from_fn(|| agenda.take(1000)).collect()
    }

    #[test]
    fn what_comes_in_during_a_turn_is_handled_in_the_next() {
        let events = [(7, 0), (3, 0), (11, 0), (5, 1), (6, 1), (2000, 1)];
        assert_eq!(
            all(10, &events),
            [(5, 1, vec![3]), (10, 0, vec![0, 1]), (15, 1, vec![4]), (20, 0, vec![2])]
        );
        assert_eq!(
            all(1, &events),
            [(3, 0, vec![1]), (5, 1, vec![3]), (6, 1, vec![4]), (7, 0, vec![0]), (11, 0, vec![2])]
        );
    }
}
