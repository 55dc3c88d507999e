//! The events that the machine of a typed state emits.

use crate::events::{COMMAND_FAILED, Event, EventSink};
use crate::program_id::ProgramId;
use crate::state::command::CommandId;
use crate::state::fault::StateFault;
use std::collections::BTreeSet;

/// How many names of dropped fields are reported.
const MAX_DROPPED: usize = 256;

pub(super) struct Warnings {
    events: EventSink,
    /// The unknown empty fields that were reported.
    dropped: BTreeSet<String>,
}

impl Warnings {
    pub(super) fn new(events: EventSink) -> Warnings {
        Warnings { events, dropped: BTreeSet::new() }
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
}

/// Those about programs.
impl Warnings {
    pub(super) fn reference(&self, program: ProgramId, own: ProgramId) {
        self.events.emit(&Event::info("reference").with("program", program).with("own", own));
    }

    pub(super) fn results_changed(&self, index: u64) {
        let why = "with your consent, this program has executed commands that another one may have \
                   answered; remove that consent before the next deployment";
        self.events.emit(&Event::warn("results_changed").with("index", index).with("why", why));
    }

    /// The cache is discarded because of a command up to this index, and has been `count` times.
    pub(super) fn answers_differ(&self, index: u64, count: u64, why: &str) {
        let event = Event::warn("answers_differ").with("index", index).with("count", count);
        self.events.emit(&event.with("why", why));
    }
}

fn about(command: CommandId, event: Event) -> Event {
    event
        .with("proposer", format_args!("{:016x}", command.incarnation))
        .with("number", command.number)
}
