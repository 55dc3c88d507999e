//! Scenarios: the choices of the adversary in one run, with expectations.
//!
//! A scenario contains no computed state, and its values are text. So it can be executed on any
//! version of an algorithm. What it does not mention goes well: messages arrive, coins are false,
//! and no process has a request.
//!
//! ```text
//! heardof scenario 1
//! algorithm one_third_rule
//! processes 3
//! input p0 = 0
//! input p1 = 1
//! input p2 = 1
//! expect always agreement
//!
//! phase 0 Exchange
//!   lose p1 to p0 p2
//!   expect p1.x = 1
//! ```

pub mod adversary;
pub(crate) mod clients;
pub mod drawn;
pub mod findings;
pub mod import;
pub mod itf;
pub mod model;
pub mod recordings;
pub mod run;
pub mod shrink;
pub mod start;
pub mod step;
#[cfg(test)]
mod tests;
pub mod text;

use crate::repetition::Loop;
use heardof_core::Pid;
use std::collections::{BTreeMap, BTreeSet};

pub use crate::extent::MAX_PROCESSES;

/// The most rounds, counted from round 0.
pub const MAX_ROUNDS: usize = 10_000;

/// Why a run cannot be converted to or from a scenario.
#[derive(Debug, thiserror::Error)]
#[error("{0}")]
pub struct ConversionError(String);

impl From<ConversionError> for String {
    fn from(error: ConversionError) -> String {
        error.0
    }
}

/// The most bytes of a scenario.
pub const MAX_BYTES: usize = 2 << 20;

/// A run as the adversary chooses it.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct Scenario {
    pub subject: Subject,
    pub setup: Setup,
    pub(crate) late: LateSetup,
    /// The functions that have to exist, and to hold wherever they apply.
    pub always: Vec<String>,
    /// From the first round of the run on.
    pub rounds: Vec<Choices>,
    /// The rounds at the end that repeat for ever.
    pub(crate) repeated: Option<Loop>,
}

/// The algorithm that a scenario was written for.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct Subject {
    pub algorithm: String,
    /// The name of its file, unless it is built into a program.
    pub file: Option<String>,
}

/// What is chosen before the first round.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct Setup {
    pub n: usize,
    /// By field. Parameters that are not a struct have the name `value`.
    pub parameters: BTreeMap<String, String>,
    pub inputs: BTreeMap<Pid, String>,
    pub faulty: BTreeSet<Pid>,
    /// By phase, where the adversary chooses them.
    pub coordinators: BTreeMap<usize, Pid>,
    pub origin: Option<Origin>,
    /// Of the first state.
    pub expected: Vec<Expectation>,
}

/// What is chosen about late messages before the first round.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub(crate) struct LateSetup {
    /// The most late messages in the run. `None`: as the algorithm declares, none or any number.
    pub(crate) bound: Option<u8>,
    /// The bound is only the number of late messages that the run has, because its algorithm
    /// declares none. It is not written, so that it ends when the algorithm declares them again.
    pub(crate) is_implied: bool,
    /// The messages that can arrive late, besides those in the `#[sent]` fields of the states. It
    /// is empty unless the run has an origin.
    pub(crate) sent: BTreeSet<Sent>,
}

/// A message from before the start of a run.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(crate) struct Sent {
    /// The index of its round in the phase.
    pub(crate) place: usize,
    pub(crate) from: Pid,
    pub(crate) to: Pid,
    pub(crate) message: String,
}

/// The state in which a counterexample to induction starts. No run needs to reach it.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct Origin {
    /// The round that comes next.
    pub round: usize,
    pub states: BTreeMap<Pid, String>,
    /// What `initially` returns, where that is not the state itself.
    pub initially: BTreeMap<Pid, String>,
    /// The processes that are not in the kernel of the earlier rounds.
    pub missed: BTreeSet<Pid>,
}

/// What is chosen in a round.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct Choices {
    /// The processes that crash or recover before they send.
    pub transitions: BTreeMap<Pid, Transition>,
    /// By sender and receiver.
    pub links: BTreeMap<(Pid, Pid), Link>,
    /// The processes that execute `restart` after their `update`.
    pub restarts: BTreeSet<Pid>,
    /// The processes whose coin is true.
    pub coins: BTreeSet<Pid>,
    pub requests: BTreeMap<Pid, String>,
    /// How a process resolves ties and `choose_from`: the script of a tape, which does not end
    /// in 0.
    pub picks: BTreeMap<Pid, Vec<usize>>,
    /// Of the round, and of the state after it.
    pub expected: Vec<Expectation>,
}

/// The beginning or the end of a crash. The model has no crashes of its own: a crash cuts links in
/// every round until the recovery, and the process still executes `update`.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Transition {
    Crash,
    Recover,
}

/// What happens between a sender and a receiver instead of a timely delivery.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum Link {
    /// A message is sent, and the receiver does not hear its sender.
    Lost,
    /// The receiver does not hear the sender, whether or not a message is sent.
    Cut,
    /// The receiver gets this message instead.
    Forged(String),
    /// A message of the same round of an earlier phase arrives in place of the current one.
    Late(Earlier),
}

/// How a scenario names a late message.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum Earlier {
    /// By the phase in which it was sent.
    Phase(usize),
    /// By its text. A message from before the start of the run has no phase.
    Message(String),
}

/// What has to be true at one point of a run.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum Expectation {
    /// This function of the specification is true.
    Holds(String),
    /// It is false. From here on, its violations do not fail the scenario.
    Violated(String),
    /// A field of a process has this value.
    Field { process: Pid, field: String, value: String },
}

impl LateSetup {
    pub(crate) fn set_bound(&mut self, bound: Option<u8>) {
        (self.bound, self.is_implied) = (bound, false);
    }
}

impl Scenario {
    /// The scenario whose implied bound fits its late messages, unless that is this one.
    pub(crate) fn with_implied_bound(&self) -> Option<Scenario> {
        let listed = self.late.is_implied.then(|| self.late_messages())?;
        let bound = u8::try_from(listed).ok().filter(|count| *count > 0);
        let late = LateSetup { bound, is_implied: bound.is_some(), sent: self.late.sent.clone() };
        (late != self.late).then(|| Scenario { late, ..self.clone() })
    }

    pub(crate) fn late_messages(&self) -> usize {
        self.rounds.iter().map(|round| round.late().count()).sum()
    }

    /// Sets the coin of `p` in the round with this index, and how it resolves its ties and choices.
    pub fn decide(&mut self, index: usize, p: Pid, coin: bool, script: &[usize]) {
        let choices = &mut self.rounds[index];
        choices.coins.remove(&p);
        choices.coins.extend(coin.then_some(p));
        choices.pick(p, script);
    }
}

impl Link {
    /// Whether the receiver does not hear the sender.
    pub(crate) fn is_loss(&self) -> bool {
        matches!(self, Link::Lost | Link::Cut)
    }

    /// The late message that arrives, if one does.
    pub(crate) fn earlier(&self) -> Option<&Earlier> {
        if let Link::Late(earlier) = self { Some(earlier) } else { None }
    }
}

impl Setup {
    /// The number of the first round of the run.
    pub fn first_round(&self) -> usize {
        self.origin.as_ref().map_or(0, |origin| origin.round)
    }
}

impl Choices {
    /// The links between `p` and the other processes.
    pub fn links_of(p: Pid, n: usize) -> impl Iterator<Item = (Pid, Pid)> {
        Pid::all(n).filter(move |q| *q != p).flat_map(move |q| [(p, q), (q, p)])
    }

    /// Whether there are other processes, and all links to them are cut.
    pub fn isolates(&self, p: Pid, n: usize) -> bool {
        n > 1 && Choices::links_of(p, n).all(|link| self.links.get(&link) == Some(&Link::Cut))
    }

    /// The late messages, by sender and receiver.
    pub(crate) fn late(&self) -> impl Iterator<Item = ((Pid, Pid), &Earlier)> {
        self.links.iter().filter_map(|(ends, link)| Some((*ends, link.earlier()?)))
    }

    /// Sets the script of `p`.
    pub fn pick(&mut self, p: Pid, script: &[usize]) {
        match script.iter().rposition(|choice| *choice > 0) {
            Some(last) => self.picks.insert(p, script[..=last].to_vec()),
            None => self.picks.remove(&p),
        };
    }
}
