//! What `simulate` does for algorithms that tolerate lies: which lies and sizes it draws from, and
//! how it reports them.
//!
//! Example: `pbft_normal` tolerates a faulty member from n = 4 on, so most of its runs have four
//! processes.

use crate::registry::Entry;
use crate::show::grouped;
use heardof_check::run::role_sizes;
use heardof_core::Datum;
use heardof_core::process::Faults;
use heardof_explorer::parameters::admissible;
use heardof_node::faulty::Lie;
use heardof_sim::Coverage;
use heardof_sim::campaign::{byzantine, tolerated};
use serde_json::{Value, json};
use std::cmp::Reverse;

/// The default sizes are searched up to this number of processes.
const LARGEST_DEFAULT: usize = 11;

/// The default parameters for `n` processes: the first admissible ones that tolerate the most
/// Byzantine processes.
pub(crate) fn default_parameters(
    entry: &Entry,
    n: usize,
    given: &[(String, Datum)],
) -> Option<Datum> {
    most_tolerant(entry, n, given, byzantine).map(|(parameters, _)| parameters)
}

/// The first admissible parameters for `n` processes that fill the roles, and whose faults have the
/// greatest `bound`.
pub(crate) fn most_tolerant(
    entry: &Entry,
    n: usize,
    given: &[(String, Datum)],
    bound: impl Fn(Faults) -> usize,
) -> Option<(Datum, Faults)> {
    // Without `faults` all parameters are equal in that respect, and the first one is soon found.
    let candidates = if entry.machine.algorithm().faults.is_some() { usize::MAX } else { 1 };
    let with_faults = |parameters| {
        let faults = entry.machine.faults(&parameters).unwrap_or(Faults::Benign);
        (parameters, faults)
    };
    let algorithm = entry.machine.algorithm();
    let all = admissible(&*entry.machine, n, given);
    let all = all.take(if algorithm.parameters.has_roles() { usize::MAX } else { candidates });
    role_sizes(algorithm, given)
        .preferred(all.collect())
        .into_iter()
        .take(candidates)
        .map(with_faults)
        .min_by_key(|(_, faults)| Reverse(bound(*faults)))
}

/// The faults of the algorithm in the smallest cluster in which they are not benign.
pub(crate) fn fault_model(entry: &Entry) -> Faults {
    let sizes = (1..=LARGEST_DEFAULT).filter(|_| entry.machine.algorithm().faults.is_some());
    let mut models = sizes
        .filter_map(|n| most_tolerant(entry, n, entry.fixed(), tolerated))
        .map(|(_, faults)| faults);
    models.find(|faults| *faults != Faults::Benign).unwrap_or(Faults::Benign)
}

/// The sizes that runs are drawn from, if the algorithm tolerates lies. With Byzantine faults it is
/// mostly the smallest size that does.
pub(crate) fn sizes(entry: &Entry) -> Option<Vec<usize>> {
    let model = Some(fault_model(entry)).filter(|model| *model != Faults::Benign)?;
    let bound = |n: usize| {
        most_tolerant(entry, n, entry.fixed(), tolerated).map_or(0, |(_, faults)| tolerated(faults))
    };
    let least = (2..=LARGEST_DEFAULT).find(|n| bound(*n) > 0)?;
    let often = match model {
        Faults::Value { .. } => [(3, 6), (4, 4), (least, 4), (least + 1, 2), (least.max(6), 6)],
        _ => {
            let larger = (least + 1..=LARGEST_DEFAULT).find(|n| bound(*n) > bound(least));
            [
                (least - 1, 1),
                (least, 24),
                (least + 1, 5),
                (least + 2, 1),
                (larger.unwrap_or(least), 1),
            ]
        }
    };
    Some(often.into_iter().flat_map(|(n, times)| std::iter::repeat_n(n, times)).collect())
}

/// Those of `allowed` that the algorithm's fault model has.
pub(crate) fn of_model(entry: &Entry, allowed: &[Lie]) -> Vec<Lie> {
    let applicable = match fault_model(entry) {
        Faults::Benign => &[],
        Faults::Value { .. } => &[Lie::Alter][..],
        Faults::Byzantine { .. } => Lie::OF_MEMBERS,
    };
    applicable.iter().copied().filter(|lie| allowed.contains(lie)).collect()
}

/// In how many runs a lie was told, and how often.
fn counts(coverage: &Coverage, lie: Lie) -> [u64; 2] {
    [&coverage.runs_with_lie, &coverage.lies].map(|counts| counts.get(&lie).copied().unwrap_or(0))
}

/// The row of a lie in the table of faults.
pub(crate) fn row(coverage: &Coverage, lie: Lie) -> Vec<String> {
    std::iter::once(lie.to_string())
        .chain(counts(coverage, lie).map(|count| grouped(count.into())))
        .collect()
}

/// The same for `--json`.
pub(crate) fn json(coverage: &Coverage, lie: Lie) -> Value {
    let [runs, times] = counts(coverage, lie);
    json!({ "fault": lie.name(), "runs": runs, "times": times })
}
