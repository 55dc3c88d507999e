//! Processes that end in the middle of a run and are started again with the same folder.

use crate::support::with_enough_time;
use heardof_algorithms::{BenOr, LastVoting};
use heardof_core::spec::Specified;
use heardof_core::trace::{Trace, fingerprint, replay};
use heardof_core::{Datum, Pid};
use heardof_net::{
    Cluster, Ending, Event, Options, Outcome, TransportKind, reserve_addresses, run,
};
use std::path::{Path, PathBuf};
use std::time::Duration;

/// Far above what a run takes.
const LIMIT: Duration = Duration::from_secs(60);

struct Run<P: Specified> {
    cluster: Cluster,
    inputs: Vec<P::Input>,
    folder: PathBuf,
}

impl<P: Specified> Run<P> {
    fn new(name: &str, transport: TransportKind, inputs: &[P::Input]) -> Self {
        let folder = Path::new(env!("CARGO_TARGET_TMPDIR")).join(name);
        // It is there only if the test ran before.
        let _ = std::fs::remove_dir_all(&folder);
        std::fs::create_dir_all(&folder).expect("a folder");
        let mut cluster = Cluster::local(
            name,
            transport,
            reserve_addresses(inputs.len()).expect("free ports").leak(),
        );
        cluster.round_timeout = Duration::from_millis(20);
        Run { cluster, inputs: inputs.to_vec(), folder }
    }

    /// Runs these processes until they decide, or for so long.
    fn run(&self, processes: &[usize], time_limit: Duration) -> Vec<(Outcome, Vec<Datum>)> {
        let one = |k: usize| {
            let options = Options {
                trace: Some(self.folder.join(format!("{k}.trace"))),
                storage: Some(self.folder.clone()),
                gather: Duration::from_millis(100),
                // Longer than any process is kept waiting by others on the machine. Most end
                // earlier, when they know that all have finished.
                linger: Duration::from_secs(5),
                time_limit: Some(time_limit),
                ..Options::new(fingerprint::<P>(""))
            };
            let mut remembered = vec![];
            let mut listen = |news: &Event<'_>| {
                if let Event::Remembered(outputs) = news {
                    remembered.extend(outputs.iter().map(|(_, value)| value.clone()));
                }
            };
            let outcome =
                run::<P>(&self.cluster, Pid::new(k), self.inputs[k].clone(), &options, &mut listen)
                    .expect("runs");
            (outcome, remembered)
        };
        std::thread::scope(|scope| {
            let threads: Vec<_> = processes.iter().map(|k| scope.spawn(move || one(*k))).collect();
            threads.into_iter().map(|thread| thread.join().expect("no panic")).collect()
        })
    }

    /// Two of five find no majority. When all are there, they go on where they were, and once more
    /// when all is over.
    fn two_of_five(&self) {
        let begun = |ran: &Vec<(Outcome, _)>| {
            ran.iter().all(|(outcome, _)| outcome.rounds > 0 || outcome.recovered.is_some())
        };
        for (outcome, _) in with_enough_time(|time| self.run(&[0, 1], time), begun) {
            assert_eq!((outcome.ending, outcome.outputs.len()), (Ending::TimeLimit, 0));
        }
        let together = self.run(&[0, 1, 2, 3, 4], LIMIT);
        let decision = &together[0].0.outputs[0].1;
        for (k, (outcome, remembered)) in together.iter().enumerate() {
            assert_eq!(
                (&outcome.ending, &outcome.outputs[0].1, remembered.len()),
                (&Ending::Retired, decision, 0)
            );
            assert_eq!(outcome.recovered.is_some(), k < 2, "p{k}");
        }
        // It needs no peer, and does not wait.
        let (outcome, remembered) = self.run(&[3], Duration::ZERO).swap_remove(0);
        assert_eq!(
            (&outcome.ending, &remembered[..]),
            (&Ending::Retired, std::slice::from_ref(decision))
        );
        let read = |k: usize| {
            std::fs::read_to_string(self.folder.join(format!("{k}.trace"))).expect("written")
        };
        let traces: Vec<Trace> =
            (0..5).map(|k| Trace::parse(&format!("p{k}"), &read(k)).expect("whole")).collect();
        assert!(!traces[0].recovered.is_empty() && traces[2].recovered.is_empty());
        assert_eq!(replay::<P>(&traces, fingerprint::<P>("")).expect("one run").mismatches, []);
    }
}

#[test]
#[ignore = "slow"]
fn last_voting_goes_on_where_it_was() {
    let mut run =
        Run::<LastVoting<u64>>::new("restarts-last-voting", TransportKind::Udp, &[3, 1, 4, 1, 5]);
    run.cluster = run.cluster.with_parameter("first", "p0").with_parameter("shortcut", "false");
    run.cluster.loss = 0.2;
    run.two_of_five();
}

/// Its rounds block, and it tosses coins: what was sent is owed.
#[test]
#[ignore = "slow"]
fn ben_or_goes_on_where_it_was() {
    Run::<BenOr>::new("restarts-ben-or", TransportKind::Tcp, &[true, false, true, false, true])
        .two_of_five();
}
