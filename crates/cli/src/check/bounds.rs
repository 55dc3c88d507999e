//! The bounds that a check covers, as JSON. Example: `{"n": 4, "values": 2, "phases": 2, ..}`.

use heardof_check::cuts::{Cut, Cuts, Probe};
use heardof_check::scope::Scope;
use serde_json::{Value, json};

pub(crate) fn cuts_json(Cuts { domains, without_runs, probes, .. }: &Cuts) -> Value {
    let cut = |cut: &Cut| json!({ "domain": cut.domain.to_string(), "tried": cut.tried });
    let probe = |probe: &Probe| json!({ "with": probe.beyond.to_string(), "bounds": to_json(&probe.scope) });
    json!({
        "domains": domains.iter().map(cut).collect::<Value>(),
        "sizes_without_runs": without_runs,
        "probes": probes.iter().map(probe).collect::<Value>(),
    })
}

/// One entry for each size. The phases are `null` for runs of any length.
pub(crate) fn to_json(scope: &[Scope]) -> Value {
    let one = |scope: &Scope| {
        let Scope { n, values, phases, all_parameters, .. } = scope;
        json!({ "n": n, "values": values, "phases": phases, "all_rounds": phases.is_none(), "all_parameters": all_parameters })
    };
    scope.iter().map(one).collect()
}
