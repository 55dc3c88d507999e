//! What a page shows of one run: plain data, wherever it comes from.
//!
//! ```text
//!              round 0             round 1
//!   p0  start ────────► step ─────────────► step ── end
//!   p1  start ────────► step ─────────────► step ── end
//! ```
//!
//! States are strings, one for each field.

use crate::repetition::Loop;
use heardof_core::{Datum, Pid, Sort, ir, roles};

/// A run with what is said about it.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct Story {
    /// What it is the story of: `one_third_rule, a counterexample`.
    pub of: String,
    /// The verdict, in one sentence.
    pub verdict: String,
    /// Whether all is well.
    pub holds: bool,
    /// What else there is to say, a sentence each.
    pub remarks: Vec<String>,
    /// The command that shows the same again.
    pub reproduce: String,
    /// The run.
    pub run: Run,
}

/// A run in rounds.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct Run {
    /// The fields of a state.
    pub fields: Vec<Field>,
    /// The processes.
    pub processes: Vec<Process>,
    /// The rounds, in their order. Where a number is skipped, rounds were left out.
    pub rounds: Vec<Round>,
    /// What is wrong, and where.
    pub marks: Vec<Mark>,
}

/// A field of a state.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Field {
    /// Its name.
    pub name: String,
    /// Whether it is an output: once it has a value, the process has decided.
    pub output: bool,
    /// Its sort, with which a long value can be abbreviated.
    pub sort: Option<Sort>,
}

impl From<&ir::Field> for Field {
    fn from(field: &ir::Field) -> Field {
        Field { name: field.name.into(), output: field.output, sort: Some(field.sort.clone()) }
    }
}

/// A state: the texts of its fields. Empty: nothing is known of it, or it means nothing.
pub type State = Vec<String>;

/// A process over the whole run.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct Process {
    /// The state before the first round.
    pub start: State,
    /// It does not follow the text.
    pub byzantine: bool,
    /// The round that it did not finish, and why; `None`: it takes part to the end.
    pub end: Option<(usize, End)>,
}

/// Why a process takes no further part.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum End {
    /// It crashed, or was killed.
    Crashed,
    /// It stopped by its text.
    Halted,
    /// It had decided and left.
    Retired,
    /// It could not go on.
    Stopped,
    /// Another process told it these outputs: field and value.
    Told(Vec<(String, String)>),
}

/// A round.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct Round {
    /// Its number, from 0, over all phases.
    pub number: usize,
    /// Its name.
    pub name: String,
    /// Its phase.
    pub phase: usize,
    /// The coordinator of the phase, where the text asks for one.
    pub coordinator: Option<usize>,
    /// Whether it belongs to a good phase.
    pub good: bool,
    /// What each process does in it.
    pub steps: Vec<Step>,
}

/// What one process does in one round.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct Step {
    /// Whether it executes the round.
    pub acts: bool,
    /// A scenario has crashed it. The model still lets it execute the round.
    pub is_down: bool,
    /// It had crashed and came back into this round.
    pub came_back: bool,
    /// What it hears.
    pub heard: Vec<Message>,
    /// What was sent to it and not heard: lost, or too late.
    pub missed: Vec<Message>,
    /// The coin, if it looked at it.
    pub coin: Option<bool>,
    /// How it chose among several messages that were equally good; 0 everywhere is the smallest
    /// process id.
    pub ties: Vec<usize>,
    /// What the application asked for.
    pub request: Option<String>,
    /// Whether it executes `restart` after its `update`.
    pub restarts: bool,
    /// The state afterwards.
    pub after: State,
}

/// A message to a process.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Message {
    /// The sender.
    pub from: usize,
    /// What arrived.
    pub text: String,
    /// It is not what the text of the algorithm sends.
    pub forged: bool,
    /// It is heard, but was sent in an earlier phase.
    pub(crate) late: Option<Late>,
}

/// When a late message was sent.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) struct Late {
    /// `None`: before the start of the run.
    pub(crate) phase: Option<usize>,
}

impl std::fmt::Display for Late {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match self.phase {
            Some(phase) => write!(f, "late from phase {phase}"),
            None => f.write_str("late"),
        }
    }
}

/// Something that is wrong.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Mark {
    /// It shows after so many rounds of the algorithm; 0: at the start.
    pub after: usize,
    /// The process it shows at, if it is one.
    pub process: Option<usize>,
    /// In a few words.
    pub says: String,
}

impl Mark {
    pub(crate) fn of_loop(repeated: Loop) -> Mark {
        Mark { after: repeated.start, process: None, says: format!("↻ {}", repeated.mark()) }
    }
}

impl Run {
    /// Shows the role of each process as the last field of its states, if `parameters` have roles.
    pub(crate) fn with_roles(mut self, parameters: &Datum) -> Run {
        if roles::assignment(parameters).is_none() {
            return self;
        }

        // No field of a state has this name.
        self.fields.push(Field { name: "(role)".into(), output: false, sort: None });
        let starts = self.processes.iter_mut().map(|process| &mut process.start).enumerate();
        let steps = self.rounds.iter_mut().map(|round| round.steps.iter_mut());
        let later = steps.flat_map(|steps| steps.map(|step| &mut step.after).enumerate());
        for (p, state) in starts.chain(later).filter(|(_, state)| !state.is_empty()) {
            state.extend(roles::role_of(parameters, Pid::new(p)).map(Datum::to_string));
        }
        self
    }

    /// The state of process `p` before the `k`-th round shown.
    pub fn before(&self, k: usize, p: usize) -> &State {
        if k == 0 { &self.processes[p].start } else { &self.rounds[k - 1].steps[p].after }
    }

    /// For each field whether the `k`-th round shown changes it at process `p`.
    pub fn changed(&self, k: usize, p: usize) -> Vec<bool> {
        let (before, after) = (self.before(k, p), &self.rounds[k].steps[p].after);
        after.iter().enumerate().map(|(f, value)| before.get(f) != Some(value)).collect()
    }

    /// What process `p` has decided in this state.
    pub fn decided<'a>(&self, p: usize, state: &'a State) -> Option<&'a str> {
        let start = &self.processes[p].start;
        let is_there = |f: usize, value: &str| {
            value.starts_with("Some(")
                || value != "None" && start.get(f).is_some_and(|s| s != value)
        };
        let outputs = state
            .iter()
            .enumerate()
            .filter(|(f, _)| self.fields.get(*f).is_some_and(|field| field.output));
        outputs
            .map(|(f, value)| (f, value.as_str()))
            .find(|(f, value)| is_there(*f, value))
            .map(|(_, value)| brief(value))
    }

    /// Every value that a process decides or learns from a peer, in order of appearance: each has a
    /// colour.
    pub fn decisions(&self) -> Vec<&str> {
        let starts = self.processes.iter().map(|process| &process.start).enumerate();
        let steps = self
            .rounds
            .iter()
            .flat_map(|round| round.steps.iter().map(|step| &step.after).enumerate());
        let own = starts.chain(steps).filter_map(|(p, state)| self.decided(p, state));
        let told = self.processes.iter().filter_map(|process| match &process.end {
            Some((_, End::Told(outputs))) => outputs.first().map(|(_, value)| brief(value)),
            _ => None,
        });
        let mut all = vec![];
        for value in own.chain(told) {
            if !all.contains(&value) {
                all.push(value);
            }
        }
        all
    }

    /// How many messages were heard.
    #[cfg(test)]
    pub fn heard(&self) -> usize {
        self.rounds.iter().flat_map(|round| &round.steps).map(|step| step.heard.len()).sum()
    }

    /// Leaves out rounds in the middle of a long run, so that at most `most` stay: how it begins,
    /// and twice as many of how it ends.
    #[must_use]
    pub fn shortened(mut self, most: usize) -> Run {
        if self.rounds.len() > most {
            let (first, last) = (most / 3, most - most / 3);
            self.rounds.drain(first..self.rounds.len() - last);
        }
        self
    }
}

/// `Some(3)` as `3`: that there is a value is seen.
pub fn brief(value: &str) -> &str {
    value.strip_prefix("Some(").and_then(|rest| rest.strip_suffix(')')).unwrap_or(value)
}
