//! The result for each marked function of a specification.
//!
//! The list is derived from the specification, not from the passes of the checker. A function holds
//! only if a pass recorded that it evaluated the function, so one that no pass looked at is not
//! covered.
//!
//! Example: `#[termination]` without a `#[liveness]` predicate is not covered, and the check is
//! undecided.

use crate::counterexample::Counterexample;
use crate::cuts::Cuts;
use crate::limits::Incomplete;
use crate::options::CheckError;
use crate::scope::Scope;
use heardof_core::coverage::{Element, Gap};
use heardof_core::ir::{Algorithm, SpecKind};
use std::collections::{BTreeMap, BTreeSet};
use std::fmt;

/// The complete result of a check: a [`Report`](crate::Report) or an
/// [`InductionReport`](crate::InductionReport), and what it covers.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Assessment<R> {
    /// Figures of the sizes that were finished, violations and notes.
    pub report: R,
    /// Every marked function, in the order of the specification.
    pub requirements: Vec<Requirement>,
    /// The first requested size that was not finished.
    pub incomplete: Option<Incomplete>,
    /// The bounds within which the check was exhaustive, by size.
    pub scope: Vec<Scope>,
    /// What was left out within these bounds.
    pub cuts: Cuts,
    /// What the algorithm declares, and the explored runs contain.
    pub contents: Vec<Element>,
}

impl<R> Assessment<R> {
    /// Whether some requirement holds, and all others hold too or were skipped on request.
    pub fn holds(&self) -> bool {
        let acceptable = |requirement: &Requirement| match requirement.status {
            Status::Holds | Status::Assumed | Status::Reached => true,
            Status::NotCovered(reason) => reason.is_requested(),
            Status::Violated | Status::Unknown(_) | Status::NotReached => false,
        };
        self.requirements
            .iter()
            .any(|requirement| matches!(requirement.status, Status::Holds | Status::Reached))
            && self.requirements.iter().all(acceptable)
    }

    /// For callers that get only the report: one note for each function that is unknown or not
    /// covered, unless it was skipped on request, and one for the cut domains.
    pub(crate) fn undecided(&self) -> Vec<String> {
        let note = |requirement: &Requirement| {
            requirement.status.reason().filter(|reason| !reason.is_requested())?;
            let reason = requirement.explanation()?;
            Some(format!("{}: {} ({reason})", requirement.status.word(), requirement.name))
        };
        let cuts = (!self.cuts.domains.is_empty()).then(|| self.cuts.describe(&self.scope));
        self.requirements.iter().filter_map(note).chain(cuts).collect()
    }

    /// The report alone, for callers that expect an error if a requested size is too large.
    pub(crate) fn into_report(self) -> Result<R, CheckError> {
        match self.incomplete.map(|incomplete| incomplete.cause) {
            Some(crate::limits::Cause::TooLarge(error)) => Err(error),
            _ => Ok(self.report),
        }
    }
}

/// A marked function and its result.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Requirement {
    /// The name of the function.
    pub name: String,
    /// Its mark.
    pub kind: SpecKind,
    /// Its result.
    pub status: Status,
    /// If it is [`Status::Reached`]: a run whose last state, or last step, satisfies it. It is a
    /// shortest one, unless a search has only sampled it. It is missing if a limit has left no time
    /// to build it.
    pub witness: Option<Counterexample>,
    /// If it is a termination and unknown: a run that does not reach it in many good phases.
    pub stall: Option<Counterexample>,
    /// If it is a termination that the search for fair loops has decided: the bounds of that
    /// search, in which the phases are those before a run settles.
    pub scope: Option<Vec<Scope>>,
    /// What is missing, if the reason is [`Reason::Gap`].
    pub(crate) gap: Option<Gap>,
}

impl Requirement {
    /// Why it is unknown or not covered. Unlike [`Status::reason`], it names the assumptions.
    pub fn explanation(&self) -> Option<String> {
        Some(match (self.status.reason()?, &self.gap) {
            (Reason::Gap, Some(gap)) if gap.assumptions.is_empty() => {
                format!("{gap}; raise --time-limit, or choose -n and --phases")
            }
            (Reason::Gap, Some(gap)) => gap.to_string(),
            (reason, _) => reason.to_string(),
        })
    }
}

/// The result for one marked function.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Status {
    /// It holds for the reported sizes and rounds.
    Holds,
    /// The report has a violation of it.
    Violated,
    /// It was checked in part, without a result.
    Unknown(Reason),
    /// It was not checked.
    NotCovered(Reason),
    /// It is a predicate or a constraint, which the check assumes.
    Assumed,
    /// It is marked `#[sometimes]`, and [`Requirement::witness`] satisfies it.
    Reached,
    /// It is marked `#[sometimes]`, and no run of the reported sizes and rounds satisfies it.
    NotReached,
}

impl Status {
    /// The status in words, without its reason.
    pub fn word(self) -> &'static str {
        match self {
            Status::Holds => "holds",
            Status::Violated => "violated",
            Status::Unknown(_) => "unknown",
            Status::NotCovered(_) => "not covered",
            Status::Assumed => "assumed",
            Status::Reached => "reached",
            Status::NotReached => "not reached",
        }
    }

    /// Why the function is unknown or not covered.
    pub fn reason(self) -> Option<Reason> {
        match self {
            Status::Unknown(reason) | Status::NotCovered(reason) => Some(reason),
            Status::Holds
            | Status::Violated
            | Status::Assumed
            | Status::Reached
            | Status::NotReached => None,
        }
    }
}

/// Why a function is unknown or not covered.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub enum Reason {
    /// [`Options::liveness`](crate::Options::liveness) is off.
    LivenessOff,
    /// [`Options::goals_only`](crate::Options::goals_only) is on.
    GoalsOnly,
    /// Induction checks neither liveness nor `#[sometimes]`.
    Induction,
    /// The specification does not say what a good phase is.
    NoLivenessPredicate,
    /// The termination of a listed problem, of an algorithm whose own specification says nothing
    /// about liveness.
    SafetyOnly,
    /// The function was never due.
    NeverEvaluated,
    /// No inputs satisfy the `#[initial]` constraints, so the induction has no base case.
    NoInputs,
    /// A violation ended the search.
    OtherViolation,
    /// Induction assumed invariants that are not inductive or do not suffice.
    Invariants,
    /// A limit ended the search.
    Incomplete,
    /// A stage of progress is violated or was never reached.
    Stages,
    /// No explored state admits the good phase of some stage.
    NoGoodPhase,
    /// The state space is infinite or too large, and the explored phases do not decide termination.
    Bounded,
    /// `ready` blocks a good round, so the stage need not be reached.
    Blocked,
    /// `ready` has no result in a good round.
    Ready,
    /// The `#[safety]` predicates end every run of some initial configuration, or exclude every
    /// round from a state in which `ready` waits.
    RunsEnd,
    /// `ready` blocks for ever in a reachable state, so no good phase can follow.
    Deadlock,
    /// The `eventually_always` predicates admit a phase and then none, so they may exclude every
    /// infinite run.
    GoodPhasesEnd,
    /// From some state without the goal, no run satisfies the assumptions of liveness.
    NoFairRun,
    /// No size that was tried has a run that satisfies the assumptions.
    NoRuns,
    /// The runs lack something that the algorithm declares: see [`Requirement::explanation`].
    Gap,
}

impl Reason {
    /// Whether the caller or the specification asked to skip the function.
    pub fn is_requested(self) -> bool {
        matches!(
            self,
            Reason::LivenessOff | Reason::GoalsOnly | Reason::Induction | Reason::SafetyOnly
        )
    }
}

impl fmt::Display for Reason {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Reason::LivenessOff => "skipped by --no-liveness",
            Reason::GoalsOnly => "only properties and termination were requested",
            Reason::Induction => "skipped by --induction",
            Reason::NoLivenessPredicate => {
                "no `#[liveness]` predicate defines a good phase; add one, or pass --no-liveness"
            }
            Reason::SafetyOnly => {
                "the specification has no `#[liveness]` predicate, so only safety was checked"
            }
            Reason::NeverEvaluated => "it applies to no explored state or step",
            Reason::NoInputs => "no inputs satisfy the `#[initial]` constraints",
            Reason::NoRuns => {
                "no run within the bounds satisfies the assumptions; change -n or --values"
            }
            Reason::Gap => "the runs lack a role, a request or a fault that the algorithm declares",
            Reason::OtherViolation => "a violation ended the search",
            Reason::Invariants => "the induction has a violation",
            Reason::Incomplete => "a limit ended the search",
            Reason::Blocked => "`ready` blocks a process in a good round",
            Reason::Deadlock => {
                "in a reachable state `ready` blocks a process that has heard all processes"
            }
            Reason::GoodPhasesEnd => {
                "the `eventually_always` predicates cannot go on holding in some run; make them \
                 `#[liveness]` only"
            }
            Reason::NoFairRun => {
                "from some state, no run was found that satisfies the `#[fair]` and `#[liveness]` \
                 predicates, so they may hide a stall; check that each can still hold after a \
                 process has halted or given up"
            }
            Reason::Stages => "a stage of progress is violated or unknown",
            Reason::NoGoodPhase => {
                "no explored state admits the good phase of some stage; check the predicates, or \
                 raise --phases"
            }
            Reason::Bounded => {
                "the explored phases do not decide it; state `#[progress]` stages, or raise \
                 --phases or --time-limit"
            }
            Reason::RunsEnd => {
                "runs end in a state in which the `#[safety]` predicates admit no round"
            }
            Reason::Ready => "`ready` is native or has no result in a good round",
        })
    }
}

/// Whether a function is checked under good phases.
pub(crate) fn is_liveness(kind: &SpecKind) -> bool {
    matches!(kind, SpecKind::Progress { .. }) || kind.is_goal()
}

/// What the passes of a check have done, by the numbers of the specification functions.
#[derive(Clone, Default, Debug)]
pub(crate) struct Coverage {
    /// Functions that were evaluated on some state or step.
    pub(crate) examined: BTreeSet<usize>,
    /// Functions that a pass left undecided.
    doubts: BTreeMap<usize, Reason>,
    /// All reasons that were given, also those that a lesser one hides.
    given: BTreeSet<(usize, Reason)>,
}

impl Coverage {
    /// Records that `spec` is undecided. Of several reasons the least is kept, so the order of the
    /// passes does not matter.
    pub(crate) fn doubt(&mut self, spec: usize, reason: Reason) {
        self.doubts.entry(spec).and_modify(|known| *known = reason.min(*known)).or_insert(reason);
        self.given.insert((spec, reason));
    }

    /// Why `spec` is undecided.
    pub(crate) fn reason(&self, spec: usize) -> Option<Reason> {
        self.doubts.get(&spec).copied()
    }

    /// Takes back one reason for which `spec` is undecided. The others stay.
    pub(crate) fn withdraw(&mut self, spec: usize, reason: Reason) {
        self.given.remove(&(spec, reason));
        self.doubts.remove(&spec);
        self.doubts.extend(self.given.iter().find(|(of, _)| *of == spec).copied());
    }

    /// Records that every function with a `wanted` mark is undecided.
    pub(crate) fn doubt_all(
        &mut self,
        a: &Algorithm,
        wanted: impl Fn(&SpecKind) -> bool,
        reason: Reason,
    ) {
        (0..a.specs.len())
            .filter(|k| wanted(&a.specs[*k].kind))
            .for_each(|spec| self.doubt(spec, reason));
    }

    pub(crate) fn has(&self, reason: Reason) -> bool {
        self.doubts.values().any(|known| *known == reason)
    }

    /// The same without the doubts that have this reason.
    pub(crate) fn without(&self, reason: Reason) -> Coverage {
        let mut rest = self.clone();
        rest.doubts.retain(|_, known| *known != reason);
        rest.given.retain(|(_, known)| *known != reason);
        rest
    }

    pub(crate) fn merge(&mut self, other: &Coverage) {
        self.examined.extend(&other.examined);
        other.doubts.iter().for_each(|(spec, reason)| self.doubt(*spec, *reason));
        self.given.extend(&other.given);
    }

    /// The result for each marked function of `a`. `violated` tells by name; `skipped` tells why no
    /// pass was run for a mark.
    pub(crate) fn requirements(
        &self,
        a: &Algorithm,
        violated: impl Fn(&str) -> bool,
        skipped: impl Fn(&SpecKind) -> Option<Reason>,
    ) -> Vec<Requirement> {
        let mut all = vec![];
        for (k, spec) in a.specs.iter().enumerate() {
            let status = match spec.kind {
                // A witness overrides this result.
                SpecKind::Sometimes => match (skipped(&spec.kind), self.doubts.get(&k)) {
                    (Some(reason), _) => Status::NotCovered(reason),
                    (None, Some(reason)) => Status::Unknown(*reason),
                    (None, None) => Status::NotReached,
                },
                SpecKind::RestartLimit | SpecKind::Rank { .. } | SpecKind::Helper => continue,
                _ if violated(&spec.name) => Status::Violated,
                SpecKind::Initial
                | SpecKind::Resilience
                | SpecKind::Safety
                | SpecKind::Fair { .. }
                | SpecKind::Liveness { .. } => Status::Assumed,
                SpecKind::Property
                | SpecKind::Lemma { .. }
                | SpecKind::Invariant(_)
                | SpecKind::Progress { .. }
                | SpecKind::TerminationOfEach
                | SpecKind::Termination => match (skipped(&spec.kind), self.doubts.get(&k)) {
                    (Some(reason), _) => Status::NotCovered(reason),
                    (None, Some(reason)) => Status::Unknown(*reason),
                    (None, None) if self.examined.contains(&k) => Status::Holds,
                    (None, None) => Status::NotCovered(Reason::NeverEvaluated),
                },
            };
            all.push(Requirement {
                name: spec.name.clone(),
                kind: spec.kind.clone(),
                status,
                witness: None,
                stall: None,
                scope: None,
                gap: None,
            });
        }
        all
    }
}
