//! The options of a check, and their validation.

pub use crate::error::CheckError;

use crate::domain::{self, Widened};
use crate::fault::possible;
use crate::hash::{FastMap, members};
use crate::limits::{self, MAX_PHASES, MAX_VALUES, MOST_REQUESTS};
use crate::operations::Operations;
use crate::predicate::set_of;
use crate::roles::{Groups, arrangements, has_sizes};
use crate::text::{Facts, named};
use heardof_core::coverage::Sizes;
use heardof_core::datum::Bounds;
use heardof_core::ir::adversary::{Choices, Extension, given_request};
use heardof_core::ir::{Algorithm, SpecKind, schedule};
use heardof_core::machine::{Machine, Stuck, Subject};
use heardof_core::{Datum, Phase, Pid, Sort, roles};
use std::collections::btree_map::{BTreeMap, Entry};
use std::ops::RangeInclusive;

/// The largest n that is enumerated: heard-of sets are bit masks, and 2^12 of them a process are
/// enough.
pub const MAX_N: usize = crate::limits::MAX_PROCESSES;

/// The largest n that is checked unasked because the first fault needs so many processes.
const FIRST_FAULTY: usize = 7;

/// How many values an input takes.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Values {
    /// So many.
    Fixed(usize),
    /// As many as processes.
    N,
}

impl Values {
    /// For n processes.
    pub fn count(self, n: usize) -> usize {
        match self {
            Values::Fixed(count) => count,
            Values::N => n,
        }
    }
}

/// What to check.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Options {
    /// Numbers of processes; `None`: 1..5, or 1..4 where predicates relate processes to each other,
    /// and up to the first n with room for a fault that is not benign, and for two processes of
    /// each role; of these, those that the constraint on parameters admits and that are not too
    /// large.
    pub n: Option<RangeInclusive<usize>>,
    /// Values of inputs. A size at which no inputs satisfy `#[initial]` gets more.
    pub values: Values,
    /// Phases, where the text tells them apart; `None`: 2, and n + 1 where a phase is one round.
    pub phases: Option<usize>,
    /// Parameters with a fixed value.
    pub parameters: Vec<(String, Datum)>,
    /// Rename interchangeable processes.
    pub reduce: bool,
    /// Look at liveness.
    pub liveness: bool,
    /// Check only properties and termination, not the invariants and stages that argue for them.
    /// This mode judges mutants: it ignores `ready`, and termination that takes more phases than
    /// were explored counts as violated.
    pub goals_only: bool,
    /// Worker threads.
    pub threads: usize,
    /// States of one first configuration before it is given up.
    pub limit_states: u64,
    /// Limit on the successors for one number of processes and one value of the parameters that the
    /// user did not request. Beyond it the case is left out.
    pub limit_unasked: u64,
    /// The same for one that was asked for; `None`: it is looked at whatever that takes.
    pub limit_asked: Option<u64>,
    /// Stop at the first violation.
    pub hurry: bool,
}

impl Default for Options {
    fn default() -> Self {
        Options {
            n: None,
            values: Values::Fixed(2),
            phases: None,
            parameters: vec![],
            reduce: true,
            liveness: true,
            goals_only: false,
            threads: 1,
            limit_states: 20_000_000,
            limit_unasked: 3_000_000,
            limit_asked: None,
            hurry: false,
        }
    }
}

impl Options {
    /// The sizes to check.
    pub fn sizes(
        &self,
        machine: &dyn Machine,
        facts: &Facts,
        relating: bool,
    ) -> Result<RangeInclusive<usize>, CheckError> {
        if let Some(n) = &self.n {
            return Ok(n.clone());
        }
        let end = facts.sizes.contended().max(if relating { 4 } else { 5 });
        Ok(1..=self.first_faulty(machine, facts)?.map_or(end, |n| n.max(end)))
    }
    /// The smallest n at which the constraint on parameters and the predicates of every round admit
    /// a fault that is not benign, if it is small enough to be looked at unasked: below, nothing
    /// can go wrong that could not go wrong without it.
    pub(crate) fn first_faulty(
        &self,
        machine: &dyn Machine,
        facts: &Facts,
    ) -> Result<Option<usize>, CheckError> {
        if machine.algorithm().faults.is_none() {
            return Ok(None);
        }
        for n in 1..=FIRST_FAULTY {
            let all = match parameters(machine, facts, self, n) {
                Err(CheckError::NoParameters { .. }) => vec![],
                // The check reports this size when it gets there.
                Err(CheckError::TooLarge { .. }) => break,
                other => other?,
            };
            for d in &all {
                if possible(machine, d, n)? {
                    return Ok(Some(n));
                }
            }
        }
        Ok(None)
    }
    /// The systems that fill the roles, whichever roles these options fix.
    pub(crate) fn role_sizes(&self, machine: &dyn Machine, facts: &Facts) -> Sizes {
        let mut open = Options { parameters: self.parameters.clone(), ..Options::default() };
        open.parameters.retain(|(name, value)| name != roles::SIZES && value.as_roles().is_none());

        // The check reports an error when it gets to that size.
        let admitted = |n| parameters(machine, facts, &open, n).unwrap_or_default();
        Sizes::of(machine.algorithm(), &admitted)
    }
    /// Refuses sizes that no check can reach, before any work is done.
    pub(crate) fn validate(&self) -> Result<(), CheckError> {
        if let Some(n) = self.n.clone().and_then(|mut sizes| sizes.find(|n| *n > MAX_N)) {
            let size = format!(
                "{n} processes have 2^{} heard-of assignments per round",
                (n as u128).pow(2)
            );
            return Err(CheckError::TooLarge {
                what: format!("n = {n}"),
                size,
                advice: format!("lower -n to at most {MAX_N}"),
            });
        }
        if self.n.as_ref().is_some_and(|sizes| sizes.contains(&0)) {
            return Err(CheckError::Unsupported {
                what: "a system has at least one process".into(),
            });
        }
        match self.phases {
            Some(phases) if phases > MAX_PHASES => {
                let advice = format!("lower --phases to at most {MAX_PHASES}");
                Err(CheckError::TooLarge {
                    what: format!("{phases} phases"),
                    size: "too many to explore".into(),
                    advice,
                })
            }
            _ => Ok(()),
        }
    }
    /// The ranges of enumerated values.
    pub(crate) fn bounds(&self, n: usize, phases: usize) -> Bounds {
        Bounds { n, values: self.values.count(n), phases, nat: n }
    }
    /// The phases to explore with n processes.
    pub fn phases(&self, a: &Algorithm, n: usize) -> usize {
        // Two operations in a row take four rounds. An object gets as many steps.
        let least = if a.linearizable().is_some() || a.is_object() { 4 } else { 0 };
        self.phases.unwrap_or(if a.rounds.len() == 1 { least.max(n + 1) } else { 2 })
    }
}

/// The admissible parameters at `n`, one of each class of equivalent ones.
///
/// Two are equivalent if a renaming of the processes maps one to the other together with the
/// coordinators of all phases explored: so `Leader { first: p0 }` stands for every choice of
/// `first`.
pub fn parameters(
    machine: &dyn Machine,
    facts: &Facts,
    options: &Options,
    n: usize,
) -> Result<Vec<Datum>, CheckError> {
    let a = machine.algorithm();
    facts.offer_all_choices()?;
    let (phases, given) = (options.phases(a, n), schedule::given_sort(a));
    for (name, _) in options.parameters.iter().filter(|(name, _)| name != roles::SIZES) {
        let known: Vec<String> = match given {
            Sort::Struct(_, fields) => fields.iter().map(|(f, _)| f.to_string()).collect(),
            _ => vec![],
        };
        if !known.contains(name) {
            return Err(CheckError::UnknownParameter { name: name.clone(), known });
        }
    }
    let bounds = options.bounds(n, phases);
    let mut kept = vec![];
    let mut classes: FastMap<(Vec<usize>, Datum), ()> = FastMap::default();
    for d in candidates(machine, facts, &options.parameters, &bounds)? {
        let class = class(machine, facts, &d, n, phases)
            .map_err(|why| CheckError::Stuck { function: "coordinator".into(), why })?;
        if classes.insert(class, ()).is_none() {
            kept.push(d);
        }
    }
    if kept.is_empty() { Err(CheckError::NoParameters { n }) } else { Ok(kept) }
}

/// The admissible parameters of the first tier that has some: numbers up to n, then every `Vec` of
/// length n, then the constants of the algorithm. With [`Widened::Parameters`]: those of all later
/// tiers.
fn candidates(
    machine: &dyn Machine,
    facts: &Facts,
    fixed: &[(String, Datum)],
    bounds: &Bounds,
) -> Result<Vec<Datum>, CheckError> {
    use domain::parameters::{of_length_n, up_to_n, with_constants};

    let a = machine.algorithm();
    let open = &open_fields(schedule::given_sort(a), fixed);
    let within_bounds = limits::values("parameters", open, bounds, MAX_VALUES)?;
    let orders_roles = open.has_roles() && facts.orders_roles(a, bounds.n);
    let admitted = |candidate: &Datum| {
        let Some(given) = with_fields(candidate.clone(), fixed, bounds.n) else {
            return Ok(vec![]);
        };
        let mut admitted = vec![];
        for mut d in if orders_roles { arrangements(&given)? } else { vec![given] } {
            if schedule::is_scheduled(a) {
                d = schedule::with_schedule(&d, &[]);
            }
            match is_admissible(machine, &d, bounds.n) {
                // A constraint such as `n - f > f` does not admit the large values for which it
                // panics.
                Err(_) if within_bounds.binary_search(candidate).is_err() => {}
                is_admissible => admitted.extend(is_admissible?.then_some(d)),
            }
        }
        Ok::<_, CheckError>(admitted)
    };

    let mut verdicts: BTreeMap<Datum, bool> = BTreeMap::new();
    let mut wider = vec![];
    for tier in 0..3 {
        let has_base = verdicts.values().any(|is_admissible| *is_admissible);
        let candidates = match tier {
            0 => up_to_n(open, &facts.constants, bounds).unwrap_or_else(|| within_bounds.clone()),
            1 => of_length_n(open, &facts.constants, bounds),
            _ => {
                let mut tried: Vec<Datum> = verdicts.keys().rev().cloned().collect();
                tried.sort_by_cached_key(|candidate| verdicts[candidate]);
                with_constants(&tried, open, &facts.constants, bounds)
            }
        };

        let mut found = vec![];
        for candidate in candidates {
            if let Entry::Vacant(verdict) = verdicts.entry(candidate) {
                let parameters = admitted(verdict.key())?;
                verdict.insert(!parameters.is_empty());
                found.extend(parameters);
            }
        }

        if has_base {
            wider.extend(found);
        } else if !found.is_empty() && facts.widened != Widened::Parameters {
            return Ok(found);
        }
    }
    Ok(wider)
}

pub(crate) fn is_admissible(
    machine: &dyn Machine,
    parameters: &Datum,
    n: usize,
) -> Result<bool, CheckError> {
    let specs = machine.algorithm().specs.iter().enumerate();
    let mut admissible = true;
    for (k, spec) in specs.filter(|(_, spec)| spec.kind == SpecKind::Resilience) {
        admissible &= machine
            .holds(k, Subject::Size(n, parameters))
            .map_err(|why| CheckError::Stuck { function: spec.name.clone(), why })?;
    }
    Ok(admissible)
}

/// `parameters` with the `fixed` fields, unless their roles do not fit `n` or the fixed sizes.
fn with_fields(parameters: Datum, fixed: &[(String, Datum)], n: usize) -> Option<Datum> {
    let mut fields = fixed.iter().filter(|(name, _)| name != roles::SIZES);
    let all = fields.try_fold(parameters, |d, (name, value)| d.with_field(name, value.clone()))?;
    (roles::misfit(&all, n).is_none() && has_sizes(&all, fixed)).then_some(all)
}

/// Every value of the parameters within `bounds` that has the `fixed` fields. A fixed value may lie
/// outside the bounds.
pub fn parameter_values(
    sort: &Sort,
    bounds: &Bounds,
    fixed: &[(String, Datum)],
) -> Result<Vec<Datum>, CheckError> {
    let open = open_fields(sort, fixed);
    Ok(limits::values("parameters", &open, bounds, MAX_VALUES)?
        .into_iter()
        .filter_map(|d| with_fields(d, fixed, bounds.n))
        .collect())
}

/// The sort with `()` for each fixed field. Such a field is not enumerated, so it may have any
/// sort.
pub(crate) fn open_fields(sort: &Sort, fixed: &[(String, Datum)]) -> Sort {
    let mut open = sort.clone();
    if let Sort::Struct(_, fields) = &mut open {
        fields
            .iter_mut()
            .filter(|(field, _)| fixed.iter().any(|(name, _)| name == field))
            .for_each(|(_, sort)| *sort = Sort::Unit);
    }
    open
}

fn class(
    machine: &dyn Machine,
    facts: &Facts,
    d: &Datum,
    n: usize,
    phases: usize,
) -> Result<(Vec<usize>, Datum), Stuck> {
    let alone = || Ok((vec![], d.clone()));
    let mut names = Vec::from_iter(set_of(facts.never_renamed(n)).iter().copied());
    if names.len() == n {
        return alone();
    }
    // Further names in the order of their occurrence as coordinators, then in the parameters.
    let mut leaders = vec![];
    let number = |p: Pid, names: &mut Vec<Pid>| {
        names.iter().position(|q| *q == p).unwrap_or_else(|| {
            names.push(p);
            names.len() - 1
        })
    };
    if facts.uses_coordinator {
        for phase in 0..=phases {
            match machine.coordinator(Phase::new(phase), n, d) {
                Ok(p) if p.index() < n => leaders.push(number(p, &mut names)),
                Err(why) if facts.asymmetric.is_none() => return Err(why),
                // No renaming turns a process that exists into one that does not.
                _ => return alone(),
            }
        }
    }
    named(d, &mut |p| {
        number(p, &mut names);
    });
    // The others are known only by their roles.
    for p in Groups::of(d, n).masks().flat_map(members) {
        number(Pid::new(p), &mut names);
    }
    let renamed = d.rename(&|p| Pid::new(names.iter().position(|q| *q == p).unwrap_or(p.index())));
    Ok((leaders, renamed))
}

/// What the application may ask a process for; nothing where no process looks at that. If processes
/// may restart, each request and the lack of one also come with a restart.
pub fn requests(a: &Algorithm, facts: &Facts, bounds: &Bounds) -> Result<Vec<Datum>, CheckError> {
    if let Some(operations) = Operations::of(a, facts, bounds) {
        return Ok(operations.requests());
    }

    let extension = Extension::of(a);
    let may_restart = extension.as_ref().is_some_and(Extension::may_restart);
    let most = if may_restart { MOST_REQUESTS / 2 } else { MOST_REQUESTS };

    let mut given = vec![];
    if facts.asks {
        let sort = given_request(a);
        given = facts.widen(limits::values("requests", sort, bounds, most)?, sort, bounds);
        given.truncate(most);
    }
    let Some(extension) = extension else { return Ok(given) };

    let mut all = vec![];
    for restarts in [false, true].into_iter().filter(|restarts| may_restart || !restarts) {
        for request in [None].into_iter().chain(given.iter().cloned().map(Some)) {
            let mut choices = Choices::default();
            (choices.request, choices.restarts) = (request, restarts);
            all.extend(extension.request(0, &choices));
        }
    }
    Ok(all)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::inputs::Inputs;

    #[test]
    fn interchangeable_inputs_are_sorted() {
        let bounds = Bounds { n: 4, values: 2, phases: 1, nat: 4 };
        let count = |sort: &Sort, apart, byzantine| {
            let inputs = Inputs::new(sort, &bounds, &Groups::one(bounds.n), apart, byzantine);
            inputs.ok().map(|inputs| inputs.iter().count())
        };
        assert_eq!(count(&Sort::Bool, 0, 0), Some(5));
        assert_eq!(count(&Sort::Bool, 0b1111, 0), Some(16));
        assert_eq!(count(&Sort::Bool, 0, 0b1000), Some(4));
        assert_eq!(count(&Sort::Bool, 0b0110, 0b1010), Some(2 * 2));
        assert_eq!(count(&Sort::Word("u64"), 0b0010, 0), Some(2 * 4));
        assert_eq!(count(&Sort::Text, 0, 0), None);
    }
}
