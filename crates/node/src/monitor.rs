//! What one process sees of communication predicates.
//!
//! A predicate speaks of whom everybody hears, and a process knows whom it heard itself. So it asks twice: as if the others had heard the same
//! processes, and as if they had heard all. What holds in neither case does not hold.
//!
//! * A **safety** predicate that is assumed of the network and does not hold is an alarm: nothing is promised any more.
//! * A predicate of **good phases** that does not hold for many rounds tells why there is no decision: "the last 12 rounds did not satisfy
//!   `coordinator_is_heard`".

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
    /// Whom this process has heard in all rounds so far.
    kernel: Set<Pid>,
    /// The round before, as seen in both cases.
    before: Option<[HeardOf<P>; 2]>,
}

/// How a predicate has fared.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Seen {
    /// Its name.
    pub predicate: &'static str,
    /// Whether safety rests on it.
    pub is_safety: bool,
    /// In how many rounds it was looked at.
    pub rounds: u64,
    /// In how many of them it did not hold.
    pub broken: u64,
    /// In how many of the last ones, one after the other.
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
    /// Before the first round of an instance.
    pub fn new(me: Pid, n: usize, parameters: P::Parameters) -> Monitor<P> {
        let watched = P::specs().into_iter().filter_map(|spec| {
            let is_safety = match spec.kind {
                SpecKind::Safety => true,
                SpecKind::Liveness { .. } => false,
                _ => return None,
            };
            // Of the states of the others it knows nothing.
            let speaks = matches!(spec.run.speaks(), Speaks::Heard | Speaks::HeardTwice);
            let seen = Seen { predicate: spec.name, is_safety, rounds: 0, broken: 0, lately: 0 };
            speaks.then_some((spec, seen))
        });
        Monitor { me, n, parameters, watched: watched.collect(), kernel: Pid::all(n).collect(), before: None }
    }

    /// A round is over, in which this process heard these; the safety predicates that did not hold.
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

    /// All predicates that it can look at.
    pub fn seen(&self) -> impl Iterator<Item = &Seen> {
        self.watched.iter().map(|(_, seen)| seen)
    }
}
