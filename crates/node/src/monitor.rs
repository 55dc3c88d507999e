//! Monitors the communication predicates from the view of one process.
//!
//! A predicate depends on all heard-of sets, but a process knows only its own. So it evaluates the predicate twice: as if the others had
//! heard the same processes, and as if they had heard all. The predicate counts as violated if it is false in both cases.
//!
//! * If an assumed **safety** predicate is violated, that is an alarm: the algorithm's guarantees no longer apply.
//! * If a predicate of **good phases** is violated for many rounds, that explains why there is no decision: "the last 12 rounds that
//!   `coordinator_is_heard` applies to did not satisfy it".

use heardof_core::heard_of::HeardOfData;
use heardof_core::ir::{Speaks, SpecKind};
use heardof_core::process::Rounds;
use heardof_core::spec::{Spec, Specified};
use heardof_core::{HeardOf, Pid, Set, Value};
use std::fmt;

/// Watches the predicates of an algorithm at one process.
pub struct Monitor<P: Specified> {
    me: Pid,
    n: usize,
    parameters: P::Parameters,
    watched: Vec<(Spec<P>, Seen)>,
    /// The processes that this one has heard in every round so far.
    kernel: Set<Pid>,
    /// The heard-of sets of the previous round, for both cases.
    before: Option<[HeardOf<P>; 2]>,
}

/// Statistics of one predicate.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Seen {
    /// Its name.
    pub predicate: &'static str,
    /// Whether it is a safety predicate.
    pub is_safety: bool,
    /// In how many rounds it was evaluated.
    pub rounds: u64,
    /// In how many of them it did not hold.
    pub broken: u64,
    /// In how many of the most recent ones in a row it did not hold.
    pub lately: u64,
}

impl fmt::Display for Seen {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.lately {
            0 => write!(
                f,
                "`{}` held in the last round that it applies to ({} of {} did not satisfy it)",
                self.predicate, self.broken, self.rounds
            ),
            1 => write!(f, "the last round that `{}` applies to did not satisfy it", self.predicate),
            lately => write!(f, "the last {lately} rounds that `{}` applies to did not satisfy it", self.predicate),
        }
    }
}

impl<P: Specified> fmt::Debug for Monitor<P> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_list().entries(self.seen()).finish()
    }
}

impl<P: Specified> Monitor<P> {
    /// A monitor for an instance that has not run a round yet.
    pub fn new(me: Pid, n: usize, parameters: P::Parameters) -> Monitor<P> {
        let watched = P::specs().into_iter().filter_map(|spec| {
            let is_safety = match spec.kind {
                SpecKind::Safety => true,
                SpecKind::Liveness { .. } => false,
                _ => return None,
            };
            // A process does not know the others' states, so skip predicates that read states.
            let speaks = matches!(spec.run.speaks(), Speaks::Heard | Speaks::HeardTwice);
            let seen = Seen { predicate: spec.name, is_safety, rounds: 0, broken: 0, lately: 0 };
            speaks.then_some((spec, seen))
        });
        Monitor { me, n, parameters, watched: watched.collect(), kernel: Pid::all(n).collect(), before: None }
    }

    /// Notes a completed round and this process's heard-of set in it. Returns the violated safety predicates.
    pub fn round(&mut self, round: usize, heard: Set<Pid>, coin: bool) -> Vec<&'static str> {
        let all: Set<Pid> = Pid::all(self.n).collect();
        let now = [heard.clone(), all.clone()].map(|others| {
            let mut sets = vec![others; self.n];
            sets[self.me.index()] = heard.clone();
            let data = HeardOfData {
                safe: sets.clone(),
                heard: sets,
                coins: vec![coin; self.n],
                active: all.clone(),
                byzantine: Set::new(),
                round,
                kernel_before: self.kernel.clone(),
                parameters: self.parameters.to_datum(),
            };
            HeardOf::<P>::from_data(data).expect("parameters written by `to_datum` are read by `from_datum`")
        });
        let (name, mut broken) = (P::Rounds::names()[round % P::Rounds::len()], vec![]);
        for (spec, seen) in &mut self.watched {
            let speaks = match &spec.kind {
                SpecKind::Liveness { rounds, .. } => rounds.is_empty() || rounds.iter().any(|of| *of == name),
                _ => true,
            };
            let before = |k: usize| self.before.as_ref().map(|before| &before[k]);
            let mut values = now.iter().enumerate().filter_map(|(k, now)| spec.run.of_round(None, before(k), now));
            let Some(first) = values.next() else { continue };
            let holds = first || values.any(|holds| holds);
            if speaks {
                seen.rounds += 1;
                seen.broken += u64::from(!holds);
                seen.lately = if holds { 0 } else { seen.lately + 1 };
                broken.extend((seen.is_safety && !holds).then_some(spec.name));
            }
        }
        self.kernel = self.kernel.intersection(&heard);
        self.before = Some(now);
        broken
    }

    /// The statistics of all predicates that the monitor can evaluate.
    pub fn seen(&self) -> impl Iterator<Item = &Seen> {
        self.watched.iter().map(|(_, seen)| seen)
    }
}
