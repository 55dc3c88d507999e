//! Searches for the runs that a proof needs, and reports them as text and as JSON.
//!
//! Example: `witnesses: runs for n = 1, 2, 3 (endless); good phases for n = 3 (endless)`.

use crate::deadline::detach;
use crate::registry::Entry;
use crate::stage::stage;
use heardof_core::{Interpreted, Machine};
use heardof_prove::witness::{Extent, Missing, Witness, Witnesses, find_with};
use serde_json::{Value, json};
use std::time::Duration;

/// The search has a fixed budget. The clock only guards against functions that take very long.
const MIN_TIMEOUT: Duration = Duration::from_secs(60);

pub(crate) fn of_entry(entry: &Entry, timeout: Duration) -> Witnesses {
    let timeout = timeout.max(MIN_TIMEOUT);
    let _stage = stage(&entry.name, "searching for runs within the assumptions", timeout);

    let machine = Interpreted::of(&*entry.machine);
    let fixed = entry.fixed().to_vec();
    let has_native = machine.algorithm().all_functions().any(|function| function.body.is_err());
    if entry.is_compiled && has_native {
        return find_with(&*entry.machine, &fixed);
    }

    let worker = detach(move || find_with(&machine, &fixed));
    worker.recv_timeout(timeout).unwrap_or_else(|_| {
        Missing::Execution("the search gave no result in time; raise --timeout".into()).into()
    })
}

/// The sizes and lengths for which runs were shown to exist.
pub(crate) fn line(found: &Witnesses) -> Option<String> {
    let list = |sizes: &[usize]| Vec::from_iter(sizes.iter().map(usize::to_string)).join(", ");
    let groups = found.runs.chunk_by(|a, b| a.extent == b.extent).map(|runs| {
        let sizes = Vec::from_iter(runs.iter().map(|run| run.n));
        format!("n = {} ({})", list(&sizes), runs[0].extent)
    });

    let mut line = format!("witnesses: runs for {}", Vec::from_iter(groups).join(", "));
    if !found.sizes_without_run.is_empty() {
        line += &format!("; none found for n = {}", list(&found.sizes_without_run));
    }
    if found.lacks_byzantine_run {
        line += "; NONE found with a Byzantine process";
    }
    if let Some(run) = &found.good_phases {
        line += &format!("; good phases for n = {} ({})", run.n, run.extent);
    }
    if !found.beyond_network.is_empty() {
        let names = found.beyond_network.join("`, `");
        line +=
            &format!(", which also make assumptions about the state or the history (`{names}`)");
    }
    (!found.runs.is_empty()).then_some(line)
}

/// What the last line of a success adds if the witnesses are only finite, or lack a kind of run.
pub(crate) fn reservation<'a>(all: impl Iterator<Item = &'a Witnesses>) -> String {
    let all = Vec::from_iter(all);
    let mut text = String::new();
    if let Some(rounds) = all.iter().filter_map(|found| found.bound()).min() {
        text += &format!("; assumptions shown to last {rounds} rounds");
    }
    if all.iter().any(|found| matches!(found.runs[..], [Witness { n: 1, .. }])) {
        text += "; NO run found with several processes";
    }
    for (element, why) in all.iter().flat_map(|found| &found.unseen) {
        text += &format!("; NO run found with {element}, because {why}");
    }
    for element in all.iter().flat_map(|found| &found.excluded) {
        text += &format!("; the constraints admit NO run with {element}");
    }
    text
}

/// The field `witnesses` of `--json`.
pub(crate) fn json(found: &Witnesses) -> Value {
    let one = |run: &Witness| {
        let (extent, rounds) = match run.extent {
            Extent::Endless => ("endless", None),
            Extent::Halted => ("halted", None),
            Extent::Rounds(rounds) => ("bounded", Some(rounds)),
        };
        json!({
            "n": run.n, "parameters": run.parameters.to_string(),
            "extent": extent, "rounds": rounds,
        })
    };
    json!({
        "runs": Vec::from_iter(found.runs.iter().map(one)),
        "sizes_without_run": found.sizes_without_run,
        "lacks_byzantine_run": found.lacks_byzantine_run,
        "good_phases": found.good_phases.as_ref().map(one),
        "beyond_network": found.beyond_network,
        "missing": found.missing.as_ref().map(Missing::to_string),
    })
}
