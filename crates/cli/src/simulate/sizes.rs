//! Results for each number of processes: whether all processes decide, and how the cost of a round
//! grows.

use super::subject::{Runs, Subject};
use crate::Failure;
use crate::args::Sizes;
use crate::check::cpu_seconds;
use crate::show::{grouped, now, table};
use heardof_drivers::typed::Campaign;
use heardof_sim::{Swarm, Tally};
use serde_json::{Value, json};

/// The runs of one part of a list, most often one number of processes.
pub(crate) struct OfSize {
    processes: String,
    tally: Tally,
    /// Processor time, in seconds.
    seconds: f64,
}

impl OfSize {
    /// Microseconds of one core for a round of a process: node, simulated network and replay.
    fn cost(&self) -> f64 {
        1e6 * self.seconds / self.tally.process_rounds.max(1) as f64
    }
    /// What is to be known of it.
    pub(crate) fn json(&self) -> Value {
        let Tally { runs, process_rounds, pairs, excused, .. } = self.tally;
        json!({ "n": self.processes, "runs": runs, "process_rounds": process_rounds, "decisions": pairs, "excused": excused,
            "microseconds_a_process_round": self.cost() })
    }
}

/// Runs all seeds with each part of the list by itself; the sum of all, and the parts.
pub(crate) fn each(
    subject: &Subject<'_>,
    campaign: &Campaign<'_>,
    sizes: &Sizes,
) -> Result<(Runs, Vec<OfSize>), Failure> {
    let (mut total, mut parts) = (Runs::default(), vec![]);
    for (part, text) in sizes.parts.iter().zip(sizes.text.split(',')) {
        let (begun, cpu) = (now(), cpu_seconds());
        let swarm = Swarm { sizes: part.clone().collect(), ..campaign.swarm.clone() };
        let runs =
            subject.simulate(&Campaign { swarm, seeds: campaign.seeds.clone(), ..*campaign })?;
        let seconds = cpu_seconds()
            .zip(cpu)
            .map_or_else(|| begun.elapsed().as_secs_f64(), |(now, then)| now - then);
        total.add(&runs);
        parts.push(OfSize { processes: text.to_string(), tally: runs.tally, seconds });
    }
    Ok((total, parts))
}

/// Tells the parts, if there are any.
pub(crate) fn print(sizes: &[OfSize]) {
    if sizes.is_empty() {
        return;
    }
    let mut rows = vec![
        ["processes", "process-rounds", "µs each", "decisions", "excused"]
            .map(String::from)
            .to_vec(),
    ];
    rows.extend(sizes.iter().map(|size| {
        let Tally { process_rounds, pairs, excused, .. } = size.tally;
        vec![
            size.processes.clone(),
            grouped(process_rounds.into()),
            format!("{:.2}", size.cost()),
            grouped(pairs.into()),
            grouped(excused.into()),
        ]
    }));
    println!("{}", table(&rows));
}
