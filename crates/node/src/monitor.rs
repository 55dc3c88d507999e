//! Monitors the communication predicates from the view of one process.
//!
//! A predicate depends on all heard-of sets, but a process knows only its own. So it evaluates the
//! predicate twice: as if the others had heard the same processes, and as if they had heard all.
//! The predicate counts as violated if it is false in both cases.
//!
//! * If an assumed **safety** predicate is violated, that is an alarm: the algorithm's guarantees
//!   no longer apply.
//! * If a predicate of **good phases** is violated for many rounds, that explains why there is no
//!   decision: "the last 12 rounds that `coordinator_is_heard` applies to did not satisfy it".
//!
//! A missing message raises no alarm if its sender has finished, may have had nothing to send, or
//! can be one of the f Byzantine processes. A process that is blamed once stays blamed.

use heardof_core::heard_of::HeardOfData;
use heardof_core::ir::{Speaks, SpecKind};
use heardof_core::process::{Faults, Rounds};
use heardof_core::spec::{Spec, Specified};
use heardof_core::typed::{Builtin, FunctionOp, Node, Typed};
use heardof_core::{HeardOf, Pid, Set, Value};
use std::fmt;

/// Watches the predicates of an algorithm at one process.
pub struct Monitor<P: Specified> {
    me: Pid,
    n: usize,
    parameters: P::Parameters,
    watched: Vec<(Spec<P>, Seen)>,
    /// For each round of a phase, whether a correct process may send this one no message.
    may_be_silent: Vec<bool>,
    finished: Set<Pid>,
    /// The processes that count as Byzantine.
    blamed: Set<Pid>,
    /// The rounds so far, as they were heard.
    observed: History<P>,
    /// The rounds so far, with the senders added whose silence is no fault.
    explained: History<P>,
}

/// What predicates read of earlier rounds.
struct History<P: Specified> {
    /// The processes that this one has heard in every round so far.
    kernel: Set<Pid>,
    /// The heard-of sets of the previous round, for both cases.
    before: Option<[HeardOf<P>; 2]>,
}

impl<P: Specified> History<P> {
    fn new(n: usize) -> Self {
        History { kernel: Pid::all(n).collect(), before: None }
    }

    /// Whether a predicate holds in one of the cases. `None`: it does not apply to the first round.
    fn satisfies(&self, spec: &Spec<P>, now: &[HeardOf<P>; 2]) -> Option<bool> {
        let before = |k: usize| self.before.as_ref().map(|before| &before[k]);
        let mut values =
            now.iter().enumerate().filter_map(|(k, now)| spec.run.of_round(None, before(k), now));
        Some(values.next()? || values.any(|holds| holds))
    }

    fn push(&mut self, me: Pid, now: [HeardOf<P>; 2]) {
        self.kernel = self.kernel.intersection(now[0].of(me));
        self.before = Some(now);
    }
}

/// For each round of a phase, whether its `send` can do anything but broadcast. Empty if the
/// algorithm has no source.
fn silent_rounds<P: Specified>() -> Vec<bool> {
    let Some(typed) = Typed::of::<P>() else {
        return vec![];
    };
    let omits = |node: &Node| {
        matches!(
            node,
            Node::Builtin(
                Builtin::Function(
                    FunctionOp::To | FunctionOp::ToAll | FunctionOp::Each | FunctionOp::Silent
                ),
                ..
            )
        )
    };
    typed
        .rounds
        .iter()
        .map(|round| {
            typed.reachable([&round.send]).into_iter().any(|body| body.any(&|e| omits(&e.node)))
        })
        .collect()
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
            1 => {
                write!(f, "the last round that `{}` applies to did not satisfy it", self.predicate)
            }
            lately => write!(
                f,
                "the last {lately} rounds that `{}` applies to did not satisfy it",
                self.predicate
            ),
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
        let watched: Vec<(Spec<P>, Seen)> = watched.collect();
        let may_be_silent = if watched.iter().any(|(_, seen)| seen.is_safety) {
            silent_rounds::<P>()
        } else {
            vec![]
        };
        let (observed, explained) = (History::new(n), History::new(n));
        Monitor {
            me,
            n,
            parameters,
            watched,
            may_be_silent,
            finished: Set::new(),
            blamed: Set::new(),
            observed,
            explained,
        }
    }

    /// Notes that a process has announced that it has finished. Its silence is no fault from now
    /// on.
    pub fn note_finished(&mut self, process: Pid) {
        self.finished.insert(process);
    }

    /// Notes a completed round and this process's heard-of set in it. Returns the violated safety
    /// predicates.
    pub fn round(&mut self, round: usize, heard: Set<Pid>, coin: bool) -> Vec<&'static str> {
        let explained = self.explain(round, &heard, coin);
        let observed = self.cases(round, &heard, coin, &self.blamed, &self.observed);
        let (name, mut broken) = (P::Rounds::names()[round % P::Rounds::len()], vec![]);
        for (spec, seen) in &mut self.watched {
            let holds = match &spec.kind {
                SpecKind::Liveness { rounds, .. }
                    if !rounds.is_empty() && !rounds.iter().any(|of| *of == name) =>
                {
                    None
                }
                SpecKind::Liveness { .. } => self.observed.satisfies(spec, &observed),
                _ => self.explained.satisfies(spec, &explained),
            };
            let Some(holds) = holds else { continue };
            seen.rounds += 1;
            seen.broken += u64::from(!holds);
            seen.lately = if holds { 0 } else { seen.lately + 1 };
            broken.extend((seen.is_safety && !holds).then_some(spec.name));
        }
        self.observed.push(self.me, observed);
        self.explained.push(self.me, explained);
        broken
    }

    /// The heard-of sets that satisfy all safety predicates with the least blame, or else the
    /// observed ones.
    fn explain(&mut self, round: usize, heard: &Set<Pid>, coin: bool) -> [HeardOf<P>; 2] {
        let mut heard_sets = vec![heard.union(&self.finished), heard.clone()];
        if self.may_be_silent.get(round % P::Rounds::len()) == Some(&true) {
            heard_sets.splice(
                0..0,
                [heard_sets[0].union(&self.explained.kernel), Pid::all(self.n).collect()],
            );
        }
        heard_sets.dedup();
        let faulty = if let Faults::Byzantine { at_most } = P::faults(&self.parameters) {
            at_most
        } else {
            0
        };
        let missing: Set<Pid> = Pid::all(self.n)
            .filter(|q| *q != self.me && !heard.contains(q) && !self.finished.contains(q))
            .collect();
        let singles = missing.iter().map(|q| Set::from_iter([*q]));
        let suspects = [Set::new()]
            .into_iter()
            .chain(singles)
            .chain([missing.clone()])
            .map(|more| self.blamed.union(&more));
        let explanation = suspects.filter(|blamed| blamed.len() <= faulty).find_map(|blamed| {
            let safety = || self.watched.iter().filter(|(_, seen)| seen.is_safety);
            let is_safe = |now: &[HeardOf<P>; 2]| {
                safety().all(|(spec, _)| self.explained.satisfies(spec, now) != Some(false))
            };
            let now = heard_sets
                .iter()
                .map(|heard| self.cases(round, heard, coin, &blamed, &self.explained))
                .find(is_safe)?;
            Some((blamed, now))
        });
        let Some((blamed, now)) = explanation else {
            return self.cases(round, heard, coin, &self.blamed, &self.explained);
        };
        self.blamed = blamed;
        now
    }

    /// The heard-of sets if the others have heard the same processes as this one, and if they have
    /// heard all.
    fn cases(
        &self,
        round: usize,
        heard: &Set<Pid>,
        coin: bool,
        blamed: &Set<Pid>,
        history: &History<P>,
    ) -> [HeardOf<P>; 2] {
        let all: Set<Pid> = Pid::all(self.n).collect();
        [heard, &all].map(|others| {
            let mut sets = vec![others.clone(); self.n];
            sets[self.me.index()] = heard.clone();
            let data = HeardOfData {
                safe: sets.iter().map(|heard| heard.difference(blamed)).collect(),
                heard: sets,
                coins: vec![coin; self.n],
                active: all.difference(blamed),
                byzantine: blamed.clone(),
                round,
                kernel_before: history.kernel.clone(),
                parameters: self.parameters.to_datum(),
            };
            HeardOf::<P>::from_data(data)
                .expect("parameters written by `to_datum` are read by `from_datum`")
        })
    }

    /// The statistics of all predicates that the monitor can evaluate.
    pub fn seen(&self) -> impl Iterator<Item = &Seen> {
        self.watched.iter().map(|(_, seen)| seen)
    }
}
