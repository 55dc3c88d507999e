//! How a process has reached a state. Paths share their beginnings, and contain no states. What all
//! paths of a process share is cut off and executed, so they stay short.
//!
//! Example: a wait, a round that receives a request, and a round that sends the reply.

use super::events::Event;
use crate::input::Line;
use crate::outcomes::Decision;
use std::cell::RefCell;
use std::rc::Rc;

#[derive(Clone)]
pub(super) enum Move {
    /// A round: this event, or else one in which nothing arrives.
    Round(Option<Rc<Event>>, Decision),
    /// This event, which follows a round.
    Restart(Rc<Event>, Decision),
    /// The process repeats these rounds, which are a phase that leads back to its state, until the
    /// messages of its next move are sent.
    Wait(Rc<[Decision]>),
    /// The event at this line needs no step of its own.
    Passed(Line),
}

#[derive(Clone, Default)]
pub(super) struct Path(Option<Rc<Link>>);

struct Link {
    earlier: RefCell<Path>,
    last: Move,
    /// It counts the moves that were cut off too.
    length: usize,
}

impl Path {
    pub(super) fn then(&self, last: Move) -> Path {
        Path(Some(Rc::new(Link { earlier: self.clone().into(), last, length: self.length() + 1 })))
    }

    pub(super) fn length(&self) -> usize {
        self.0.as_ref().map_or(0, |link| link.length)
    }

    /// The beginning that two paths share.
    pub(super) fn common(mut self, other: &Path) -> Path {
        let mut other = other.clone();
        while self.0.as_ref().map(Rc::as_ptr) != other.0.as_ref().map(Rc::as_ptr) {
            let longer = if self.length() < other.length() { &mut other } else { &mut self };
            *longer = longer.earlier();
        }
        self
    }

    /// The moves behind the first `skipped`.
    pub(super) fn moves(&self, skipped: usize) -> Vec<Move> {
        let paths = std::iter::successors(Some(self.clone()), |path| Some(path.earlier()));
        let links = paths.map_while(|mut path| path.0.take().filter(|link| link.length > skipped));
        let mut moves = Vec::from_iter(links.map(|link| link.last.clone()));
        moves.reverse();
        moves
    }

    /// Frees the moves before the last one, in all paths that share it.
    pub(super) fn cut(&self) {
        self.0.iter().for_each(|link| drop(link.earlier.take()));
    }

    fn earlier(&self) -> Path {
        self.0.as_ref().map_or_else(Path::default, |link| link.earlier.borrow().clone())
    }
}

/// The derived code would recurse once for each move.
impl Drop for Path {
    fn drop(&mut self) {
        let mut next = self.0.take();
        while let Some(link) = next.and_then(Rc::into_inner) {
            next = link.earlier.into_inner().0.take();
        }
    }
}
