//! What a proof assumes of a running system, and who guarantees it.
//!
//! `prove` prints this list. The log and the runtime start only if [`check`] succeeds and the
//! [network predicates](network_predicates) are accepted. For example, `#[resilience]` is checked at
//! the start, and nothing guarantees that a good phase comes.

mod waiting;

use crate::ir::SpecKind;
use crate::ir::adversary::Extension;
use crate::ir::growth::{Growth, Sizes};
use crate::spec::{Spec, Specified};
use crate::typed::{Effects, Typed};
use crate::{Context, Datum, MAX_PROCESSES, Phase, Pid, Sort, System, Value};
use std::fmt;

/// How many places a statement names.
const MAX_PLACES: usize = 6;

/// One assumption of a proof.
#[derive(Clone, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub struct Assumption {
    /// What it is about.
    pub kind: Kind,
    /// The function of the specification that states it, if there is one.
    pub function: Option<String>,
    /// Who makes it true.
    pub guarantee: Guarantee,
    statement: String,
}

/// What an assumption is about.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub enum Kind {
    /// A message arrives in its own round, or never.
    Rounds,
    /// The fault model.
    Faults,
    /// A `#[resilience]` function.
    Resilience,
    /// An `#[initial]` function.
    Initial,
    /// A `#[safety]` predicate.
    Safety,
    /// A `#[liveness]` predicate.
    Liveness,
    /// The sizes within which numbers of 64 bits do not overflow.
    Numbers,
    /// A `#[restart_limit]` function. It is no assumption about a node, which never calls `restart`.
    RestartLimit,
    /// The `Roles` among the parameters have a role for each process.
    Roles,
}

/// Who makes an assumption true.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub enum Guarantee {
    /// The node, in every round.
    Enforced,
    /// A service checks it at its start, and before it changes its members.
    Checked,
    /// No part of Heardof.
    NotGuaranteed,
}

/// A `#[resilience]` or `#[initial]` function that is false for a system, or panics; or `Roles` for
/// another number of processes.
#[derive(Clone, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub struct Violation {
    /// Its name.
    pub function: &'static str,
    /// Its mark.
    pub kind: Kind,
    /// The number of processes.
    pub n: usize,
}

/// All assumptions of a compiled algorithm. There are none if it has no text.
pub fn of<P: Specified>() -> Vec<Assumption> {
    Typed::of::<P>().map_or(vec![], |typed| of_typed(&typed))
}

/// The same for a typed program.
pub fn of_typed(typed: &Typed) -> Vec<Assumption> {
    let general = |kind, guarantee, statement: &str| Assumption {
        kind,
        function: None,
        guarantee,
        statement: statement.into(),
    };
    let extension = Extension::of(&typed.source);
    let rounds = match extension.as_ref().is_some_and(Extension::has_late_messages) {
        true => "a late message arrives only in the same round of a later phase",
        false => "late messages are discarded",
    };
    let faults = match (typed.may_forge(), extension.as_ref().is_some_and(Extension::may_restart)) {
        (true, true) => "no more faults than `faults` and `restart` allow",
        (true, false) => "no more faults than `faults` allows",
        (false, true) => "no process lies, or forgets more than in `restart`",
        (false, false) => "no process lies or forgets its state",
    };
    let mut all = vec![
        general(Kind::Rounds, Guarantee::Enforced, rounds),
        general(Kind::Faults, Guarantee::NotGuaranteed, faults),
    ];

    all.extend(marked(typed));
    for limit in extension.iter().flat_map(Extension::limits) {
        let name = &typed.specs[*limit].name;
        let statement = format!("`{name}` after every restart");
        let unnamed = general(Kind::RestartLimit, Guarantee::NotGuaranteed, &statement);
        all.push(Assumption { function: Some(name.clone()), ..unnamed });
    }

    all.extend(numbers(typed, "64-bit numbers", "rounds"));
    all
}

/// The assumptions that the specification states.
pub fn marked(typed: &Typed) -> Vec<Assumption> {
    // A member knows only its own input, and not which processes are Byzantine.
    let knows_first_states = typed.source.input == Sort::Unit
        && !typed.init.effects().contains(Effects::COIN)
        && !typed.may_forge();
    let has_predicates = typed.specs.iter().any(|spec| spec.kind == SpecKind::Safety);
    let waits = has_predicates && waiting::waits(typed);

    let mut all = vec![];
    for spec in &typed.specs {
        let (kind, guarantee, scope) = match spec.kind {
            SpecKind::Resilience => (Kind::Resilience, Guarantee::Checked, ""),
            SpecKind::Initial if knows_first_states => (Kind::Initial, Guarantee::Checked, ""),
            SpecKind::Initial => (Kind::Initial, Guarantee::NotGuaranteed, " of the first states"),
            SpecKind::Safety if waits => (Kind::Safety, Guarantee::Enforced, " by waiting"),
            SpecKind::Safety => (Kind::Safety, Guarantee::NotGuaranteed, " of every round"),
            SpecKind::Fair { .. } => (Kind::Liveness, Guarantee::NotGuaranteed, " again and again"),
            SpecKind::Liveness { .. } => (Kind::Liveness, Guarantee::NotGuaranteed, " eventually"),
            _ => continue,
        };
        let statement = format!("`{}`{scope}", spec.name);
        all.push(Assumption { kind, function: Some(spec.name.clone()), guarantee, statement });
    }
    all
}

/// The `#[safety]` predicates that the node does not enforce.
pub fn network_predicates(typed: &Typed) -> Vec<String> {
    let is_open = |assumption: &Assumption| {
        assumption.kind == Kind::Safety && assumption.guarantee == Guarantee::NotGuaranteed
    };
    marked(typed).into_iter().filter(is_open).filter_map(|open| open.function).collect()
}

/// Evaluates the assumptions that are [checked](Guarantee::Checked), for `n` processes.
///
/// # Errors
/// The first one that does not hold. `#[resilience]` comes before `#[initial]`.
pub fn check<P: Specified>(n: usize, parameters: &P::Parameters) -> Result<(), Violation> {
    let require = |mark: SpecKind, kind, holds: &dyn Fn(&Spec<P>) -> Option<bool>| {
        let specs = Spec::<P>::of(&|kind| *kind == mark);
        let is_true = |spec: &&Spec<P>| crate::semantics::caught(|| holds(spec)) == Ok(Some(true));
        let violated = specs.iter().find(|spec| !is_true(spec));
        violated.map_or(Ok(()), |spec| Err(Violation { function: spec.name, kind, n }))
    };

    if crate::roles::misfit(&parameters.to_datum(), n).is_some() {
        return Err(Violation { function: "Roles", kind: Kind::Roles, n });
    }
    require(SpecKind::Resilience, Kind::Resilience, &|spec| spec.run.of_size(n, parameters))?;
    if P::Input::sort() != Sort::Unit {
        return Ok(());
    }
    require(SpecKind::Initial, Kind::Initial, &|spec| {
        let phase = Phase::new(0);
        let coordinator = P::coordinator(phase, n, parameters);
        let first = |id| {
            let ctx = Context::new(id, n, 0, phase, coordinator, parameters.clone());
            Some(P::init(
                P::Input::from_datum(&Datum::Unit)?,
                &ctx.with_faults(P::faults(parameters)),
            ))
        };
        let states = Pid::all(n).map(first).collect::<Option<_>>()?;
        spec.run.of_state(None, &System::start(states, parameters.clone()))
    })
}

/// What an algorithm assumes of its [object](crate::ir::objects), which applies one operation in
/// each of its own rounds.
pub fn of_object(object: &Typed) -> Option<Assumption> {
    numbers(object, "the object's 64-bit numbers", "operations")
}

/// The assumption about slow numbers, if there are some.
fn numbers(typed: &Typed, subject: &str, steps: &str) -> Option<Assumption> {
    let growth = Growth::of(typed);
    let Sizes { rounds, inputs, entries } = growth.sizes();
    let is_object = typed.source.is_object();
    let given = |bits| match is_object {
        true => format!("numbers in operations < 2^{bits} (a service refuses larger ones)"),
        false => format!("inputs < 2^{bits} (also requests and parameters)"),
    };
    let limits = [
        rounds.map(|bits| format!("{steps} < 2^{bits}")),
        inputs.map(given),
        entries.map(|bits| format!("lengths < 2^{bits}")),
    ];
    let mut limits = Vec::from_iter(limits.into_iter().flatten());

    let slow = growth.slow_places();
    let mut places = Vec::from_iter(slow.iter().take(MAX_PLACES).map(ToString::to_string));
    if slow.len() > MAX_PLACES {
        places.push(format!("and {} more", slow.len() - MAX_PLACES));
    }

    if limits.is_empty() && places.is_empty() {
        return None;
    }
    limits.extend((!is_object || limits.is_empty()).then(|| format!("n ≤ {MAX_PROCESSES}")));
    let mut statement = format!("{subject} do not overflow, given {}", limits.join(", "));
    if !places.is_empty() {
        statement += &format!("; in {}", places.join(", "));
    }
    let guarantee = Guarantee::NotGuaranteed;
    Some(Assumption { kind: Kind::Numbers, function: None, guarantee, statement })
}

impl fmt::Display for Assumption {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.statement)
    }
}

impl fmt::Display for Kind {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Kind::Rounds => "rounds",
            Kind::Faults => "faults",
            Kind::Resilience => "resilience",
            Kind::Initial => "initial",
            Kind::Safety => "safety",
            Kind::Liveness => "liveness",
            Kind::Numbers => "numbers",
            Kind::RestartLimit => "restart_limit",
            Kind::Roles => "roles",
        })
    }
}

impl fmt::Display for Guarantee {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Guarantee::Enforced => "enforced by the node",
            Guarantee::Checked => "checked when a service starts",
            Guarantee::NotGuaranteed => "not guaranteed",
        })
    }
}

impl fmt::Display for Violation {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Violation { function, kind, n } = self;
        let members = if *n == 1 { "member" } else { "members" };
        if *kind == Kind::Roles {
            return write!(f, "its `Roles` are not those of {n} {members}");
        }
        write!(
            f,
            "its `#[{kind}]` function `{function}` excludes {n} {members} with these parameters"
        )
    }
}

impl std::error::Error for Violation {}
