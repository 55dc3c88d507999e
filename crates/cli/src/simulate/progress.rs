//! Reports the progress of a long-lived algorithm under lasting conditions.
//!
//! Example: a row `partial-partition  80  23` says that 23 of 80 runs with that condition stalled.

use crate::show::{grouped, table};
use heardof_sim::{Condition, Finding, ProgressCoverage};
use serde_json::{Value, json};

fn name(condition: Option<Condition>) -> &'static str {
    condition.map_or("none", Condition::name)
}

pub(crate) fn print(progress: &ProgressCoverage) {
    let count = |runs: u64| grouped(runs.into());
    let runs: u64 = progress.runs.values().sum();
    if runs > 1 {
        let mut rows = vec![["lasting condition", "runs", "stalled"].map(String::from).to_vec()];
        for (condition, runs) in &progress.runs {
            let found = [&progress.stalls, &progress.limitations].map(|of| of.get(condition));
            let stalled = found.iter().flatten().map(|finding| finding.runs).sum();
            rows.push(vec![name(*condition).into(), count(*runs), count(stalled)]);
        }
        print!("{}", table(&rows));

        for Finding { seed, says, .. } in progress.stalls.values() {
            println!("NO PROGRESS with seed {seed}: {says}");
        }
    }

    let findings = progress.stalls.values().chain(progress.limitations.values());
    let live = runs - findings.map(|finding| finding.runs).sum::<u64>();
    if live > 0 {
        println!(
            "progress in {} of {} runs: {} requests committed, and all connected members caught up",
            count(live),
            count(runs),
            count(progress.committed)
        );
    }

    if !progress.limitations.is_empty() {
        println!(
            "warning: {} runs stall in the lock-step model too; they would fail if the algorithm \
             claimed `ReplicatedLog`",
            count(progress.limitations.values().map(|finding| finding.runs).sum())
        );
    }
    for Finding { seed, says, .. } in progress.limitations.values() {
        println!("  seed {seed}: {says}");
    }

    for (early, runs) in &progress.early_ready {
        println!(
            "warning: no good phase in {} of {} runs on a timely network: {early}",
            count(*runs),
            count(progress.timely_runs)
        );
    }
}

pub(crate) fn json(progress: &ProgressCoverage) -> Value {
    let finding = |Finding { runs, seed, says, .. }: &Finding| json!({ "runs": runs, "seed": seed, "says": says });
    let conditions = progress.runs.iter().map(|(condition, runs)| {
        json!({
            "condition": name(*condition),
            "runs": runs,
            "stalls": progress.stalls.get(condition).map(finding),
            "limitations": progress.limitations.get(condition).map(finding),
        })
    });
    let early_ready = progress.early_ready.iter().map(
        |(early, runs)| json!({ "round": early.round, "predicate": early.predicate, "runs": runs }),
    );

    json!({
        "conditions": conditions.collect::<Value>(),
        "committed": progress.committed,
        "timely_runs": progress.timely_runs,
        "early_ready": early_ready.collect::<Value>(),
    })
}
