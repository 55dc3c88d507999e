//! The record of every domain that a check did not cover completely.
//!
//! Example: `limited to: inputs (u64 0..1), parameter f (usize 0..n); no run for n = 1`.

use crate::domain::{self, Operations, number_of, number_sorts, visit};
use crate::limits::MAX_VALUES;
use crate::options::{Options, open_fields};
use crate::scope::{Scope, describe, ranges};
use crate::text::Facts;
use heardof_core::ir::adversary::given_request;
use heardof_core::ir::objects::claims::Signature;
use heardof_core::ir::{Algorithm, schedule};
use heardof_core::{Bounds, Datum, Sort};
use std::collections::{BTreeMap, BTreeSet};
use std::fmt;

/// What a check left out within the sizes and phases of its [`Scope`].
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct Cuts {
    /// The domains of which only some values were tried.
    pub domains: Vec<Cut>,
    /// The sizes that are not checked, because no run satisfies the assumptions.
    pub without_runs: Vec<usize>,
    /// The searches for violations beyond the cuts. They add nothing to what "holds" covers.
    pub probes: Vec<Probe>,
}

/// A domain of which only some values were tried.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Cut {
    /// The domain.
    pub domain: Domain,
    /// What was tried at the largest size, such as `u64 0..1` or `lengths 0..2`. Ranges include
    /// both ends.
    pub tried: Vec<String>,
}

/// Something whose values a check enumerates.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Domain {
    /// The local states of an induction.
    States,
    /// The inputs.
    Inputs,
    /// The requests.
    Requests,
    /// The operations of a `Sequential` object, and the time between them.
    Operations,
    /// A field of the parameters. The name is empty if they are no struct.
    Parameter(&'static str),
    /// The messages that are forged.
    Forgeries,
}

/// A search for violations beyond a cut.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Probe {
    /// What it tried.
    pub beyond: Beyond,
    /// The sizes and phases that it finished.
    pub scope: Vec<Scope>,
}

/// What a [`Probe`] tries.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Beyond {
    /// Parameters above n, near a constant of the algorithm, or with a longer `Vec`.
    Parameters,
    /// Inputs and requests near a constant of the algorithm.
    Constants,
    /// The same for only some constants, because they are too many or too large.
    SomeConstants,
    /// So many values.
    Values(usize),
    /// More phases and sizes, without the forged messages that are tailored to their receiver.
    Depth,
}

/// The largest system that a check has finished.
pub(crate) struct Largest<'a> {
    pub(crate) bounds: Bounds,
    /// The values of the parameters that were checked.
    pub(crate) parameters: Vec<&'a Datum>,
    pub(crate) has_forgeries: bool,
    /// Whether local states were enumerated.
    pub(crate) has_states: bool,
}

impl Cuts {
    /// The bounds of a verdict on one line: `scope`, the cut domains, the sizes without runs and
    /// the probes.
    pub fn describe(&self, scope: &[Scope]) -> String {
        self.after(match describe(scope) {
            Some(bounds) => format!("checked for {bounds}"),
            None if self.without_runs.is_empty() => "no size was finished".into(),
            None => "no size was checked".into(),
        })
    }

    /// `bounds`, followed by the cut domains, the sizes without runs and the probes.
    pub fn after(&self, bounds: String) -> String {
        let mut parts = vec![bounds];
        let mut add = |label: &str, items: Vec<String>| {
            parts.extend((!items.is_empty()).then(|| format!("{label}{}", items.join(", "))));
        };

        let cut = |cut: &Cut| format!("{} ({})", cut.domain, cut.tried.join(", "));
        add("limited to: ", self.domains.iter().map(cut).collect());
        add("no run for n = ", ranges(self.without_runs.iter().map(|n| *n as i128)));

        let probe = |probe: &Probe| {
            let sizes = ranges(probe.scope.iter().map(|scope| scope.n as i128));
            (!sizes.is_empty()).then(|| format!("{} (n = {})", probe.beyond, sizes.join(", ")))
        };
        add("also tried: ", self.probes.iter().filter_map(probe).collect());
        parts.join("; ")
    }
}

impl Largest<'_> {
    /// Every domain of `a` whose type has values that were not tried.
    pub(crate) fn cuts(&self, a: &Algorithm, facts: &Facts, options: &Options) -> Vec<Cut> {
        let rounds = a.rounds.iter().map(|round| round.message.clone());
        let messages = Sort::Tuple(rounds.collect());
        let enumerated = [
            (Domain::States, &a.state, self.has_states),
            (Domain::Inputs, &a.input, true),
            (Domain::Requests, given_request(a), facts.asks),
            (Domain::Forgeries, &messages, self.has_forgeries),
        ];

        let mut cuts = vec![];
        for (mut domain, mut sort, is_used) in enumerated {
            let mut limits = vec![];
            if domain == Domain::Requests
                && let Some(signature) = Signature::of(a)
            {
                (domain, sort) = (Domain::Operations, signature.operation);
                limits.extend(
                    Operations::of(a, facts, &self.bounds).iter().flat_map(Operations::limits),
                );
            }

            if is_used && (domain::is_cut(sort) || !limits.is_empty()) {
                let mut tried = [within(sort, &self.bounds), limits].concat();
                if domain == Domain::Forgeries && facts.tailors {
                    tried.push("some near the receiver's numbers and the constants".into());
                } else if facts.widened == domain::Widened::Constants {
                    tried.push("some near the constants".into());
                }
                cuts.push(Cut { domain, tried });
            }
        }

        for (name, value) in &options.parameters {
            let domain = Domain::Parameter(heardof_core::datum::interned(name));
            cuts.push(Cut { domain, tried: vec![value.to_string()] });
        }
        let open = open_fields(schedule::given_sort(a), &options.parameters);
        for (name, sort, bounds) in
            domain::parameters::fields(&open, &facts.constants, &self.bounds)
        {
            if domain::is_cut(&sort) {
                let checked = self.parameters.iter().map(|d| d.field(name).unwrap_or(d));
                let tried = within_or_among(&sort, &bounds, &checked.collect::<Vec<_>>());
                cuts.push(Cut { domain: Domain::Parameter(name), tried });
            }
        }
        cuts
    }
}

fn within(sort: &Sort, bounds: &Bounds) -> Vec<String> {
    within_or_among(sort, bounds, &[])
}

/// The numbers and lengths of `sort` that are within `bounds`, or occur in `values`.
fn within_or_among(sort: &Sort, bounds: &Bounds, values: &[&Datum]) -> Vec<String> {
    const LENGTHS: &str = "lengths";

    let mut found: BTreeMap<String, BTreeSet<i128>> = BTreeMap::new();
    for sort in number_sorts(sort) {
        found
            .insert(sort.to_string(), domain::enumerated(&sort, bounds).take(MAX_VALUES).collect());
    }
    if sort.has_vec() {
        found.insert(LENGTHS.into(), (0..=bounds.length() as i128).collect());
    }
    for value in values {
        visit(value, sort, &mut |part, sort| {
            if let Some(number) = number_of(part) {
                found.entry(sort.to_string()).or_default().insert(number);
            } else if let Some(elements) = part.as_sequence().filter(|_| sort.array_len().is_none())
            {
                found.entry(LENGTHS.into()).or_default().insert(elements.len() as i128);
            }
        });
    }

    let line = |(name, numbers): (String, BTreeSet<i128>)| {
        // Such a range is shorter at the smaller sizes.
        let follows_n = (name == "usize" || bounds.values > bounds.n.max(2))
            && numbers.iter().copied().eq(0..=bounds.n as i128);
        let numbers =
            if follows_n { "0..n".into() } else { ranges(numbers.into_iter()).join(" and ") };
        format!("{name} {numbers}")
    };
    let others = sort.has_text_or_map().then(|| "some maps or strings".into());
    found.into_iter().map(line).chain(others).collect()
}

impl fmt::Display for Domain {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Domain::States => f.write_str("states"),
            Domain::Inputs => f.write_str("inputs"),
            Domain::Operations => f.write_str("operations"),
            Domain::Requests => f.write_str("requests"),
            Domain::Parameter("") => f.write_str("parameters"),
            Domain::Parameter(heardof_core::roles::SIZES) => f.write_str("role sizes"),
            Domain::Parameter(name) => write!(f, "parameter {name}"),
            Domain::Forgeries => f.write_str("forged messages"),
        }
    }
}

impl fmt::Display for Beyond {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Beyond::Parameters => f.write_str("larger parameters"),
            Beyond::Constants => f.write_str("values near constants"),
            Beyond::SomeConstants => f.write_str("values near only some constants"),
            Beyond::Depth => f.write_str("longer runs with fewer forged messages"),
            Beyond::Values(count) => write!(f, "{count} values"),
        }
    }
}
