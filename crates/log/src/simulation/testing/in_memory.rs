//! Runs a user's [`State`] together with the ledger.

use super::failure::Cause;
use super::recorder::{self, Origin};
use super::run::{Replay, Subject};
use super::value::Value;
use crate::encoding::{read_cbor, write_cbor};
use crate::simulation::application::{HasLedger, Launch, Started};
use crate::simulation::ledger::{Answer, Command, Ledger};
use crate::{Answers, Entry, State};
use serde::{Deserialize, Serialize};

pub(super) struct InMemory<S>(pub(super) Box<dyn Fn() -> S>);

#[derive(Clone, Serialize, Deserialize)]
#[serde(bound = "S: State")]
struct Hosted<S> {
    ledger: Ledger,
    state: S,
    #[serde(skip)]
    origin: Origin,
    /// A state may be deserialized in another thread, so it is compared before its first command.
    #[serde(skip)]
    is_compared: bool,
}

fn execute<S: State<Answer: Value>>(
    state: &mut S,
    (position, origin): (usize, Origin),
    entry: &Entry,
) {
    recorder::execute(state, (position, origin), entry, |state, bytes| {
        // The kit knows a copy by its number of commands, so timer steps come only before one. The
        // indices are spread to make room for them.
        let [step, entry] = [0, 1].map(|k| Entry { index: 2 * entry.index + k, ..*entry });
        if state.due().is_some_and(|due| due <= step.time) {
            state.on_timer(&step);
        }
        Some(state.apply(recorder::decode(bytes, position)?, &entry))
    });
}

impl<S: State<Answer: Value>> State for Hosted<S> {
    type Command = Command;
    type Answer = Answer;
    const VERSION: u16 = S::VERSION;
    const RETIRED_FIELDS: &'static [&'static str] = S::RETIRED_FIELDS;
    const ANSWERS: Answers<Answer> = Ledger::ANSWERS;

    fn apply(&mut self, command: Command, entry: &Entry) -> Answer {
        let position = self.ledger.executed.len();
        if !std::mem::replace(&mut self.is_compared, true) {
            recorder::compare_state(&self.state, position, self.origin);
        }
        execute(&mut self.state, (position + 1, self.origin), entry);
        self.ledger.apply(command, entry)
    }
}

impl<S: State<Answer: Value>> HasLedger for Hosted<S> {
    fn ledger(&self) -> &Ledger {
        &self.ledger
    }
}

fn round_trip<S: State>(state: &S) -> Result<S, String> {
    let bytes =
        write_cbor(state).map_err(|error| format!("the state cannot be serialized: {error}"))?;
    read_cbor(&bytes, S::RETIRED_FIELDS)
        .map_err(|error| format!("the state cannot be deserialized: {error}"))
}

impl<S: State> InMemory<S> {
    fn initial(&self) -> S {
        let state = recorder::require("the function that makes the initial state", 0, &self.0);
        recorder::compare_state(&state, 0, Origin::Initial);
        state
    }
}

impl<S: State<Answer: Value>> Subject for InMemory<S> {
    fn launch(&self, launch: Launch) -> Started {
        launch.typed(Hosted {
            ledger: Ledger::default(),
            state: self.initial(),
            origin: Origin::Initial,
            is_compared: true,
        })
    }

    fn replay(&self, entries: &[Entry], replay: Replay) {
        let (mut state, mut origin) = (self.initial(), Origin::Initial);
        for (position, entry) in entries.iter().enumerate() {
            if replay == Replay::Restoring {
                // The log writes a clone while the original goes on.
                let frozen = state.clone();
                execute(&mut state, (position + 1, origin), entry);
                let restored = recorder::require("serde", position, || round_trip(&frozen));
                (state, origin) = (
                    restored.unwrap_or_else(|why| {
                        recorder::abort(Cause::Snapshot, Some(position), why)
                    }),
                    Origin::Snapshot,
                );
                recorder::compare_state(&state, position, origin);
            }
            execute(&mut state, (position + 1, origin), entry);
            recorder::check();
        }
    }
}
