//! The events that the machine of a typed state emits.

use super::fault::StateFault;
use super::panics::CommandId;
use crate::events::{COMMAND_FAILED, Event, EventSink};
use heardof_lean::SortedSet;

/// How many names of dropped fields are reported.
const MAX_DROPPED: usize = 256;

pub(super) struct Warnings {
    events: EventSink,
    /// The unknown empty fields that were reported.
    dropped: SortedSet<String>,
}

impl Warnings {
    pub(super) fn new(events: EventSink) -> Warnings {
        Warnings { events, dropped: SortedSet::new() }
    }

    pub(super) fn unknown_field(&mut self, field: &str) {
        if self.dropped.len() < MAX_DROPPED && self.dropped.insert(field.into()) {
            self.events.emit(&Event::warn("unknown_field").with("field", field));
        }
    }

    pub(super) fn panicked(&self, command: CommandId, message: &str) {
        self.events.emit(&about(command, Event::warn("panicked")).with("message", message));
    }

    /// `stored` is the result of writing the file `unfinished`.
    pub(super) fn failed(&self, index: u64, why: &StateFault, stored: std::io::Result<()>) {
        self.events.emit(&Event::warn(COMMAND_FAILED).with("index", index).with("why", why));
        if let Err(error) = stored {
            self.not_stored(&error);
        }
    }

    pub(super) fn not_stored(&self, error: &std::io::Error) {
        self.events.emit(&Event::warn("unfinished_not_stored").with("why", error));
    }

    pub(super) fn skipped(&self, index: u64) {
        self.events.emit(&Event::warn("command_skipped").with("index", index));
    }

    pub(super) fn undone(&self, command: CommandId) {
        self.events.emit(&about(command, Event::warn("undone")));
    }
}

fn about(command: CommandId, event: Event) -> Event {
    event
        .with("proposer", format_args!("{:016x}", command.incarnation))
        .with("number", command.number)
}
