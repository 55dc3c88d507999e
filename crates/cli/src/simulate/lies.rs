//! What `simulate` does for algorithms that tolerate lies: which lies and sizes it draws from, and how it reports them.
//!
//! Example: `pbft_normal` tolerates a faulty member from n = 4 on, so most of its runs have four processes.

use crate::check::admissible;
use crate::registry::Entry;
use crate::show::grouped;
use heardof_core::Datum;
use heardof_core::process::Faults;
use heardof_node::faulty::Lie;
use heardof_sim::Coverage;
use heardof_sim::campaign::tolerated;
use serde_json::{Value, json};

/// The default sizes are searched up to this number of processes.
const LARGEST_DEFAULT: usize = 11;

/// The admissible parameters for `n` processes that tolerate the most faults; of several, the first.
pub fn most_tolerant(entry: &Entry, n: usize, given: &[(String, Datum)]) -> Option<(Datum, Faults)> {
    let with_faults = |parameters| (entry.machine.faults(&parameters).unwrap_or(Faults::Benign), parameters);
    let (faults, parameters) =
        admissible(&*entry.machine, n, given).map(with_faults).min_by_key(|(faults, _)| std::cmp::Reverse(tolerated(*faults)))?;
    Some((parameters, faults))
}

/// The faults of the algorithm in a small cluster. Parameters change the bound, but hardly ever the kind.
pub fn fault_model(entry: &Entry) -> Faults {
    (1..=LARGEST_DEFAULT).find_map(|n| most_tolerant(entry, n, entry.fixed())).map_or(Faults::Benign, |(_, faults)| faults)
}

/// The sizes that runs are drawn from, if the algorithm tolerates lies: mostly the smallest one that does.
pub fn sizes(entry: &Entry) -> Option<Vec<usize>> {
    if fault_model(entry) == Faults::Benign {
        return None;
    }
    let bound = |n: usize| most_tolerant(entry, n, entry.fixed()).map_or(0, |(_, faults)| tolerated(faults));
    let least = (2..=LARGEST_DEFAULT).find(|n| bound(*n) > 0)?;
    let larger = (least + 1..=LARGEST_DEFAULT).find(|n| bound(*n) > bound(least));
    let often = [(least - 1, 1), (least, 24), (least + 1, 5), (least + 2, 1), (larger.unwrap_or(least), 1)];
    Some(often.into_iter().flat_map(|(n, times)| std::iter::repeat_n(n, times)).collect())
}

/// Those of `allowed` that the algorithm's fault model has.
pub fn of_model(entry: &Entry, allowed: &[Lie]) -> Vec<Lie> {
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
pub fn row(coverage: &Coverage, lie: Lie) -> Vec<String> {
    std::iter::once(lie.to_string()).chain(counts(coverage, lie).map(|count| grouped(count.into()))).collect()
}

/// The same for `--json`.
pub fn json(coverage: &Coverage, lie: Lie) -> Value {
    let [runs, times] = counts(coverage, lie);
    json!({ "fault": lie.name(), "runs": runs, "times": times })
}
