//! An application that keeps the finished instances in the place of its node. For example, the node
//! passes a straggler's message to the keeper, which answers with a decision from its disk.
//!
//! [`Node::hand_over_finished`](crate::Node::hand_over_finished) turns this on.

use crate::InstanceId;
use crate::wire::Section;
use heardof_core::Pid;

/// See [`App::keeper`](crate::App::keeper).
pub trait Keeper {
    /// The recovered log says that the keeper has this instance, or has released it.
    fn recover_moved(&mut self, instance: InstanceId);

    /// Sees a section before its instance does. `is_known` tells whether the node has that
    /// instance. Returns true if the node is to drop the section.
    fn intercept(&mut self, now: u64, from: Pid, section: &Section<'_>, is_known: bool) -> bool;

    /// Handles the bytes that the keeper of a peer has [sent](crate::Node::send_to_keeper).
    fn handle_message(&mut self, now: u64, from: Pid, bytes: &[u8]);
}

/// The encoded state in the payload of a [`Decision`](crate::wire::SectionKind::Decision).
pub fn state_in_decision(payload: &[u8]) -> Option<&[u8]> {
    payload.get(1..)
}
