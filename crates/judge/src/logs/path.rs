//! How a process has reached a state. Paths share their beginnings, and contain no states.
//!
//! Example: a wait, a round that receives a request, and a round that sends the reply.

use std::rc::Rc;

/// The coin and the script of choices of a step.
#[derive(Clone)]
pub(super) struct Decision {
    pub(super) coin: bool,
    pub(super) script: Box<[usize]>,
}

pub(super) enum Move {
    /// A round: the event with this index, or else one in which nothing arrives.
    Round(Option<usize>, Decision),
    /// The event with this index, which follows a round.
    Restart(usize, Decision),
    /// The process repeats these rounds, which are a phase that leads back to its state, until the
    /// messages of its next move are sent.
    Wait(Box<[Decision]>),
    /// The event with this index needs no step of its own.
    Passed(usize),
}

#[derive(Clone, Default)]
pub(super) struct Path(Option<Rc<(Path, Move)>>);

impl Path {
    pub(super) fn then(&self, next: Move) -> Path {
        Path(Some(Rc::new((self.clone(), next))))
    }

    /// From the first one on.
    pub(super) fn moves(&self) -> Vec<&Move> {
        let links = std::iter::successors(self.0.as_deref(), |(earlier, _)| earlier.0.as_deref());
        let mut moves = Vec::from_iter(links.map(|(_, last)| last));
        moves.reverse();
        moves
    }
}

/// The derived code would recurse once for each move.
impl Drop for Path {
    fn drop(&mut self) {
        let mut next = self.0.take();
        while let Some((mut earlier, _)) = next.and_then(Rc::into_inner) {
            next = earlier.0.take();
        }
    }
}
