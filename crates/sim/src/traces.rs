//! One instance of a simulated run as the traces that real processes would have written.

use crate::campaign::Choices;
use crate::machine::FINGERPRINT;
use crate::oracle::{Forged, Recording};
use crate::plan::Plan;
use crate::run::recordings;
use heardof_core::Pid;
use heardof_core::spec::Specified;
use heardof_core::trace::{Forgeries, Header, Received, Trace};
use heardof_node::faulty::Forger;

/// Runs a plan again. Returns each process's trace, whether it survived, and the forged and altered
/// messages that a replay needs. How a trace ends is not recorded. Faulty members have no trace.
pub fn traces<P: Specified>(
    plan: &Plan,
    choices: &Choices<P>,
    instance: usize,
) -> (Vec<Trace>, Vec<bool>, Forgeries) {
    let (task, setup) = (choices.task(plan), choices.setup(plan));
    let progress = choices.progress.as_ref().filter(|_| instance == task.inputs.len());
    let (inputs, (recorded, alive, forged)) =
        match progress.and_then(|test| test.run(plan, &task, &setup)) {
            Some(trial) => {
                (&task.inputs[0], (trial.recordings, trial.outcome.alive, Forged::default()))
            }
            None => (&task.inputs[instance], recordings(plan, &task, &setup, instance)),
        };

    let headers = Pid::all(plan.n).map(|p| {
        Header::of::<P>(FINGERPRINT, "simulated", p, plan.n, &task.parameters, &inputs[p.index()])
    });
    let correct = headers.zip(recorded).filter(|(header, _)| !forged.faulty.contains(&header.id));
    let (mut forgeries, forger) =
        (Forgeries::of(forged.faulty.clone()), Forger::new::<P>(plan.n, plan.seed));
    for ((round, to, from), bytes) in &forged.messages {
        let (message, _) =
            forger.decode(*round as u64, bytes).expect("only decoded messages are kept");
        forgeries.insert(*to, Received::new(*round, *from, message.to_string()));
    }
    (correct.map(|(header, recording)| trace(header, recording)).collect(), alive, forgeries)
}

fn trace(header: Header, recording: Recording) -> Trace {
    let Recording { rounds, sending, forwarded, recovered, .. } = recording;
    Trace {
        source: format!("{}, simulated", header.id),
        header,
        rounds,
        sending,
        forwarded,
        recovered,
        end: None,
        torn: false,
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::oracle::Oracle;
    use crate::plan::Swarm;
    use crate::run::run;
    use heardof_algorithms::BenOr;
    use heardof_core::trace::replay;

    #[test]
    fn they_replay_like_those_of_real_processes() {
        let choices = Choices::<BenOr>::all(&[3], 2);
        let (mut recovered, mut rounds) = (0, 0);
        for seed in 0..40 {
            let plan = Swarm { sizes: vec![3], ..Swarm::default() }.plan(seed);
            let (task, setup) = (choices.task(&plan), choices.setup(&plan));
            let (judged, _) = run(&plan, &task, &setup, &Oracle::default());
            let (traces, alive, _) = traces(&plan, &choices, 7);
            let replay = replay::<BenOr>(&traces, FINGERPRINT).expect("traces of one run");
            assert_eq!(
                (replay.mismatches, replay.process_rounds as u64),
                (vec![], judged.findings[7].process_rounds),
                "seed {seed}"
            );
            assert_eq!(alive, judged.alive);
            rounds += replay.rounds;
            recovered += traces.iter().map(|trace| trace.recovered.len()).sum::<usize>();
        }
        assert!(
            rounds > 40 && recovered > 0,
            "{rounds} rounds, {recovered} recoveries: nothing is tested"
        );
    }
}
