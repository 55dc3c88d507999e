//! Holds the answers of this program until an authority has confirmed the state that they are from.
//! The [lineage](super::lineage) says when that is.

use super::lineage::Access;
use super::panics::Delivery;
use std::collections::VecDeque;

/// Which requests the replica begins. The others wait, because their answers might be lost.
#[derive(Clone, Copy, PartialEq, Eq, Default)]
pub(crate) enum Intake {
    #[default]
    All,
    Reads,
    Nothing,
}

#[derive(Default)]
pub(crate) struct Gate {
    access: Access,
    intake: Intake,
    /// Each with the position that has to be confirmed.
    held: VecDeque<(u64, Delivery)>,
}

impl Gate {
    #[inline]
    pub(crate) fn is_open(&self) -> bool {
        self.access == Access::Open
    }

    pub(crate) fn holds_reads(&self) -> bool {
        self.intake == Intake::Nothing
    }

    #[inline]
    pub(crate) fn holds_commands(&self) -> bool {
        self.intake != Intake::All
    }

    pub(crate) fn has_answers(&self) -> bool {
        !self.held.is_empty()
    }

    pub(crate) fn set(&mut self, access: Access, intake: Intake) {
        self.access = access;
        self.intake = intake;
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
