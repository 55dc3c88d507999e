//! The frames that a host has yet to read. For example, `take_frames(&world, |it| it.to == 1)`
//! drops those of host 1.

use crate::simulation::world::World;
use heardof_node::wire::{self, Section};
use heardof_sim::platform::{Input, Sender};
use std::ops::Range;

/// A frame that has arrived at a host.
#[derive(Clone)]
pub(in crate::simulation) struct Frame {
    pub(in crate::simulation) from: Sender,
    pub(in crate::simulation) to: usize,
    pub(in crate::simulation) bytes: Vec<u8>,
}

impl Frame {
    /// Whether the frame has a message of this slot. The slots must order the log.
    pub(in crate::simulation) fn is_about(&self, slot: u64) -> bool {
        wire::sections(&self.bytes).any(|section| slots_of(&section).contains(&slot))
    }

    /// Lets the frame arrive once more.
    pub(in crate::simulation) fn deliver(self, world: &World) {
        let mut network = world.network.borrow_mut();
        let ports = network.ports.get_mut(&self.to).expect("the receiver runs");
        ports.inbox.push(Input::Frame(self.from, self.bytes));
        drop(network);
        world.wake(self.to);
    }
}

fn slots_of(section: &Section<'_>) -> Range<u64> {
    section.instance..section.instance + u64::from(section.count)
}

/// Lets `keep` change each frame that has arrived and is not read yet, and drops those for which it
/// returns false. The condition of a [`World::reach`] runs after each arrival, so it misses none.
fn edit_frames(world: &World, mut keep: impl FnMut(&mut Frame) -> bool) {
    for (host, ports) in &mut world.network.borrow_mut().ports {
        ports.inbox.retain_mut(|input| {
            let Input::Frame(from, bytes) = input else { return true };
            let mut frame = Frame { from: *from, to: *host, bytes: std::mem::take(bytes) };
            let is_kept = keep(&mut frame);
            *bytes = frame.bytes;
            is_kept
        });
    }
}

/// A copy of an unread frame that `matches`.
pub(in crate::simulation) fn find_frame(
    world: &World,
    matches: impl Fn(&Frame) -> bool,
) -> Option<Frame> {
    let mut found = None;
    edit_frames(world, |frame| {
        if matches(frame) {
            found = Some(frame.clone());
        }
        true
    });
    found
}

/// Takes the unread frames that match away from their receivers.
pub(in crate::simulation) fn take_frames(
    world: &World,
    matches: impl Fn(&Frame) -> bool,
) -> Vec<Frame> {
    let mut taken = vec![];
    edit_frames(world, |frame| {
        let is_taken = matches(frame);
        taken.extend(is_taken.then(|| frame.clone()));
        !is_taken
    });
    taken
}

/// Removes the messages of one slot from all unread frames. Returns whether there was any.
pub(in crate::simulation) fn drop_messages_of(world: &World, slot: u64) -> bool {
    let mut has_dropped = false;
    edit_frames(world, |frame| {
        if !frame.is_about(slot) {
            return true;
        }

        let decoded = wire::decode(&frame.bytes).expect("a calm network damages no frame");
        let mut kept = vec![];
        for section in decoded.sections {
            for instance in slots_of(&section).filter(|instance| *instance != slot) {
                wire::put_section(&mut kept, &Section { instance, count: 1, ..section });
            }
        }
        frame.bytes = wire::frame(&decoded.header, &kept);
        has_dropped = true;
        !kept.is_empty()
    });
    has_dropped
}
