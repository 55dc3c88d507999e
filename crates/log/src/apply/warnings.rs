//! The events that the machine of a typed state emits.

use crate::events::{COMMAND_FAILED, Event, EventSink};
use crate::machine::programs::Rank;
use crate::obstacle::Obstacle;
use crate::program_id::ProgramId;
use crate::remedies::ACCEPT_CHANGED_RESULTS;
use crate::state::command::CommandId;
use crate::state::fault::StateFault;
use std::collections::BTreeSet;

/// How many names of dropped fields are reported.
const MAX_DROPPED: usize = 256;

pub(super) struct Warnings {
    events: EventSink,
    /// The unknown empty fields that were reported.
    dropped: BTreeSet<String>,
    has_reported_answers: bool,
}

impl Warnings {
    pub(super) fn new(events: EventSink) -> Warnings {
        Warnings { events, dropped: BTreeSet::new(), has_reported_answers: false }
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

/// Those about programs.
impl Warnings {
    pub(super) fn reference(&self, program: ProgramId, own: ProgramId) {
        self.events.emit(&Event::info("reference").with("program", program).with("own", own));
    }

    /// This replica has taken over with a state of this rank, and so many unconfirmed commands.
    pub(super) fn took_over(&self, earlier: ProgramId, rank: Rank, unchecked: u64) {
        let is_replayed = rank < Rank::Compared;
        let event = Event::info("took_over").with("unchecked", unchecked);
        self.events.emit(&event.with("replayed", is_replayed));

        if is_replayed && unchecked > 0 {
            self.results_unchecked(earlier, unchecked);
        }
    }

    pub(super) fn results_unchecked(&self, earlier: ProgramId, commands: u64) {
        let why = format!(
            "this program has replayed commands that another one has answered, and no replica could \
             confirm their results; if they are wrong, stop all members, and start them with the \
             earlier program and {ACCEPT_CHANGED_RESULTS}={earlier}"
        );
        self.events
            .emit(&Event::warn("results_unchecked").with("commands", commands).with("why", why));
    }

    pub(super) fn results_changed(&self, index: u64) {
        let why = "the replay gives other results than the last run had; do not accept changed \
                   results in the next deployment";
        self.events.emit(&Event::warn("results_changed").with("index", index).with("why", why));
    }

    pub(super) fn replay_differs(&self, index: u64) {
        let why = "the replay gives other results than the last run had, so the replica takes the \
                   state from its last stop or from a member, if there is one; has `apply` changed, \
                   or does it depend on more than its arguments?";
        self.events.emit(&Event::warn("replay_differs").with("index", index).with("why", why));
    }

    pub(super) fn answers_differ(&self, index: u64, program: ProgramId) {
        let why = Obstacle::OtherAnswers { index, program };
        self.events.emit(&Event::warn("answers_differ").with("index", index).with("why", why));
    }

    /// It is reported once.
    pub(super) fn answers_uncompared(&mut self) {
        let why = "the members run different programs, and would not notice different answers; set \
                   `ANSWERS` to `Answers::COMPARED` or `Answers::KEPT`";
        if !std::mem::replace(&mut self.has_reported_answers, true) {
            self.events.emit(&Event::warn("answers_uncompared").with("why", why));
        }
    }
}

fn about(command: CommandId, event: Event) -> Event {
    event
        .with("proposer", format_args!("{:016x}", command.incarnation))
        .with("number", command.number)
}
