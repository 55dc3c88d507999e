//! Scenarios that may also have late messages and restarts, together called disturbances.
//!
//! [`Scenario`] and its parts are exhaustive types of a release, so they cannot get these
//! statements. Every tool works on an [`ExtendedScenario`], and the functions for a [`Scenario`]
//! convert it. Example: `restart p0` is in an extended scenario, which then has no plain form.

use super::{Choices, Link, Scenario, Setup, Subject};
use heardof_core::Pid;
use std::collections::{BTreeMap, BTreeSet};

/// A run as the adversary chooses it, with any statement of the text format.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct ExtendedScenario {
    pub subject: Subject,
    pub setup: Setup,
    pub(crate) late: LateSetup,
    /// The functions that have to exist, and to hold wherever they apply.
    pub(crate) always: Vec<String>,
    /// From the first round of the run on.
    pub(crate) rounds: Vec<ExtendedChoices>,
    /// The number of the round from which the run repeats for ever.
    pub(crate) loop_from: Option<usize>,
}

/// What is chosen about late messages before the first round.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub(crate) struct LateSetup {
    /// The most late messages in the run. `None`: as the algorithm declares, none or any number.
    pub(crate) bound: Option<u8>,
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

/// What is chosen in a round. No link is in both `base.links` and `late`.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub(crate) struct ExtendedChoices {
    pub(crate) base: Choices,
    /// By sender and receiver: a message of the same round of an earlier phase, which arrives in
    /// place of the current one.
    pub(crate) late: BTreeMap<(Pid, Pid), Earlier>,
    /// The processes that execute `restart` after their `update`.
    pub(crate) restarts: BTreeSet<Pid>,
}

/// How a scenario names a late message.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) enum Earlier {
    /// By the phase in which it was sent.
    Phase(usize),
    /// By its text. A message from before the start of the run has no phase.
    Message(String),
}

/// What happens between a sender and a receiver instead of a timely delivery.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) enum ExtendedLink {
    Base(Link),
    Late(Earlier),
}

impl ExtendedScenario {
    /// The same as a [`Scenario`]. `None` if that would lose a statement.
    pub fn to_plain(&self) -> Option<Scenario> {
        (self.is_plain() && self.loop_from.is_none()).then(|| Scenario {
            subject: self.subject.clone(),
            setup: self.setup.clone(),
            always: self.always.clone(),
            rounds: self.rounds.iter().map(|choices| choices.base.clone()).collect(),
        })
    }

    /// Sets the coin of `p` in the round with this index, and how it resolves its ties and choices.
    pub fn decide(&mut self, index: usize, p: Pid, coin: bool, script: &[usize]) {
        let choices = &mut self.rounds[index].base;
        choices.coins.remove(&p);
        choices.coins.extend(coin.then_some(p));
        choices.pick(p, script);
    }

    /// Whether no statement is about late messages or restarts.
    pub(crate) fn is_plain(&self) -> bool {
        self.late == LateSetup::default() && self.rounds.iter().all(ExtendedChoices::is_plain)
    }
}

impl From<Scenario> for ExtendedScenario {
    fn from(Scenario { subject, setup, always, rounds }: Scenario) -> ExtendedScenario {
        let rounds = rounds.into_iter().map(ExtendedChoices::from).collect();
        ExtendedScenario { subject, setup, always, rounds, ..ExtendedScenario::default() }
    }
}

impl ExtendedChoices {
    pub(crate) fn is_plain(&self) -> bool {
        self.late.is_empty() && self.restarts.is_empty()
    }

    /// All links that have a statement, by sender and receiver.
    pub(crate) fn links(&self) -> BTreeMap<(Pid, Pid), ExtendedLink> {
        let base = self.base.links.iter();
        let base = base.map(|(ends, link)| (*ends, ExtendedLink::Base(link.clone())));
        let late = self.late.iter();
        let late = late.map(|(ends, earlier)| (*ends, ExtendedLink::Late(earlier.clone())));
        base.chain(late).collect()
    }

    /// Sets what happens on a link, and returns what was chosen for it before.
    pub(crate) fn set_link(
        &mut self,
        ends: (Pid, Pid),
        link: ExtendedLink,
    ) -> Option<ExtendedLink> {
        let previous = self.restore_link(ends);
        match link {
            ExtendedLink::Base(link) => _ = self.base.links.insert(ends, link),
            ExtendedLink::Late(earlier) => _ = self.late.insert(ends, earlier),
        }
        previous
    }

    /// Makes a link deliver the current message, and returns what was chosen for it before.
    pub(crate) fn restore_link(&mut self, ends: (Pid, Pid)) -> Option<ExtendedLink> {
        let base = self.base.links.remove(&ends).map(ExtendedLink::Base);
        base.or(self.late.remove(&ends).map(ExtendedLink::Late))
    }
}

impl From<Choices> for ExtendedChoices {
    fn from(base: Choices) -> ExtendedChoices {
        ExtendedChoices { base, ..ExtendedChoices::default() }
    }
}

impl ExtendedLink {
    pub(crate) const CUT: ExtendedLink = ExtendedLink::Base(Link::Cut);
}
