//! Holds what is read from a cache until an authority has had the same answers up to that state.
//! The [lineage](super::lineage) says when that is.

use super::lineage::Access;
use super::panics::Delivery;
use std::collections::VecDeque;

#[derive(Default)]
pub(crate) struct Gate {
    access: Access,
    /// Each with the position that has to be confirmed.
    held: VecDeque<(u64, Delivery)>,
}

impl Gate {
    #[inline]
    pub(crate) fn is_open(&self) -> bool {
        self.access == Access::Open
    }

    pub(crate) fn holds_reads(&self) -> bool {
        self.access == Access::Closed
    }

    pub(crate) fn has_answers(&self) -> bool {
        !self.held.is_empty()
    }

    pub(crate) fn set(&mut self, access: Access) {
        self.access = access;
        if access == Access::Closed {
            self.drop_answers();
        }
    }

    /// Returns the answer if it may pass now.
    pub(crate) fn hold(&mut self, delivery: Delivery) -> Option<Delivery> {
        match self.access {
            Access::Open => return Some(delivery),
            Access::After(position) => self.held.push_back((position, delivery)),
            Access::Closed => {}
        }
        None
    }

    /// The next answer that needs no later position than this one.
    pub(crate) fn release(&mut self, confirmed: u64) -> Option<Delivery> {
        self.held.pop_front_if(|(position, _)| *position <= confirmed).map(|(_, answer)| answer)
    }

    pub(crate) fn drop_answers(&mut self) {
        self.held.clear();
    }
}
