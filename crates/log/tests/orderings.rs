//! Real replicas with an algorithm in the place of the slots, and the algorithms that they refuse.

use crate::cluster::{Command, Counters, add, configs, consenting};
use crate::members::{folder, with_disks};
use heardof_algorithms::StableLog;
use heardof_core::assumptions::{Guarantee, Kind};
use heardof_log::admin::{Access, Admin};
use heardof_log::{Batches, Builder, Config, Error, Log, OperationError, Ordering};
use heardof_node::proposer::MAX_UNANNOUNCED_BYTES;
use sequencer::{Sequencer, Variant};
use std::sync::atomic::{AtomicBool, Ordering::SeqCst};

mod sequencer {
    use heardof::prelude::*;

    #[derive(Data)]
    pub struct Variant {
        pub liars: usize,
        pub min_processes: usize,
        /// Every process commits its own requests, which violates prefix agreement.
        pub is_wrong: bool,
    }

    /// The last process reads requests, and commits them without a quorum.
    #[derive(State)]
    #[parameters(Variant)]
    #[requests(C)]
    pub struct Sequencer<C> {
        #[output]
        pub log: Vec<C>,
    }

    #[process]
    impl<C: Value> Process for Sequencer<C> {
        type Input = ();
        type Rounds = (Announce,);
        const TRANSFERABLE: bool = false;
        fn init(_input: (), _ctx: &Context<Variant, C>) -> Self {
            Self { log: Vec::new() }
        }
        fn faults(p: &Variant) -> Faults {
            if p.liars > 0 { Faults::Byzantine { at_most: p.liars } } else { Faults::Benign }
        }
    }

    pub struct Announce;

    #[round]
    impl<C: Value> Round<Sequencer<C>> for Announce {
        type Message = Vec<C>;
        fn send(p: &Sequencer<C>, _ctx: &Context<Variant, C>) -> Outbox<Vec<C>> {
            broadcast(p.log.clone())
        }
        fn update(p: &mut Sequencer<C>, mailbox: &Mailbox<Vec<C>>, ctx: &Context<Variant, C>) {
            let last = Pid::new(ctx.n() - 1);
            if ctx.id() == last || ctx.parameters().is_wrong {
                p.log.extend(ctx.request().cloned());
            } else if let Some(log) = mailbox.from(last) {
                p.log = log.clone();
            }
        }
    }

    #[spec]
    impl<C: Value> Sequencer<C> {
        #[resilience]
        pub fn enough(n: usize, p: &Variant) -> bool {
            n >= p.min_processes
        }
        #[property]
        pub fn prefix_agreement(s: &System<Self>) -> bool {
            s.forall_pairs(|i, j| {
                s[i].log.starts_with(&s[j].log) || s[j].log.starts_with(&s[i].log)
            })
        }
        #[property]
        pub fn append_only(old: &System<Self>, new: &System<Self>) -> bool {
            new.forall(|i| new[i].log.starts_with(&old[i].log))
        }
    }
}

#[path = "../../../testdata/verdicts/assumed_safety_accepted.rs"]
mod assumed_safety;
#[path = "../../../testdata/verdicts/initial_not_checked.rs"]
mod one_writer;

const CORRECT: Variant = Variant { liars: 0, min_processes: 1, is_wrong: false };

fn sequencer(variant: Variant) -> Ordering {
    Ordering::with_parameters::<Sequencer<Batches>>(variant)
}

fn open(configs: &[Config], set: impl Fn(Builder) -> Builder) -> Result<Vec<Log<Counters>>, Error> {
    let start = |config: &Config| {
        set(consenting(config.clone()).allow_unproved(true)).open(Counters::default())
    };
    let opening: Vec<_> = configs.iter().map(start).collect();
    opening.into_iter().map(|log| log.wait()).collect()
}

fn await_ordering(log: &Log<Counters>, name: &str) {
    heardof_test_support::wait_until("the log switches", || log.status().health.ordering() == name);
}

fn count(log: &Log<Counters>) -> Result<u64, Error> {
    log.read(|state| state.counts["a"]).wait()
}

#[test]
fn an_algorithm_orders_writes_and_reads_through_many_segments() {
    let configs = configs(3);
    let ordering = Ordering::of::<StableLog<Batches>>();
    let logs =
        open(&configs, |builder| builder.ordering(ordering.clone()).segment_bytes(1)).unwrap();
    await_ordering(&logs[0], "stable_log");
    let first = logs[0].status().health.segment();

    for k in 1..=20 {
        assert_eq!(add(&logs[k % 3], "a", 1), Ok(k as u64));
        assert_eq!(count(&logs[(k + 1) % 3]), Ok(k as u64));
    }
    heardof_test_support::wait_until("a seal is reported", || {
        logs[0].status().health.segment() > first
    });

    let metrics = logs[0].metrics();
    assert!(metrics.to_string().contains("heardof_ordering{name=\"stable_log\","), "{metrics}");
    for name in ["seals_total", "segment_first_slot", "timeout_microseconds"] {
        assert!(metrics.get(name) > Some(0), "{name} in {metrics}");
    }

    let name = configs[1].peer_addresses[1].to_string();
    let admin = Admin::new(&Access::of("", None).unwrap(), configs[0].client_addresses[0].clone());
    for answer in [logs[0].transfer_leadership(&name).wait(), admin.transfer_leadership(&name)] {
        assert!(matches!(answer, Err(OperationError::NotOffered(name)) if name == "stable_log"));
    }
}

#[test]
#[ignore = "slow"]
fn an_announced_command_is_committed_at_every_member() {
    let configs = with_disks(3, &folder("announced"));
    let ordering = Ordering::of::<StableLog<Batches>>();
    let logs = open(&configs, |builder| builder.ordering(ordering.clone())).unwrap();

    let bytes = MAX_UNANNOUNCED_BYTES + 1;
    for (count, log) in (1..).zip(&logs) {
        await_ordering(log, "stable_log");
        assert_eq!(log.propose(Command::Text("x".repeat(bytes))).wait(), Ok(count * bytes as u64));
    }
    heardof_test_support::wait_until("the metrics show a sync, and empty queues", || {
        let metrics = logs[0].metrics();
        metrics.get("sync_microseconds") > Some(0) && metrics.get("link_queued_bytes") == Some(0)
    });
}

#[test]
fn a_byzantine_ordering_is_refused_before_a_directory_is_made() {
    let folder = folder("byzantine-ordering");
    let byzantine = sequencer(Variant { liars: 1, ..CORRECT });
    for set in [Builder::ordering, Builder::accepting] {
        let error = open(&with_disks(1, &folder), |builder| set(builder, byzantine.clone())).err();
        let message = error.expect("it is refused").to_string();
        assert!(
            message.contains("sequencer cannot order a log: it is written for Byzantine"),
            "{message}"
        );
    }
    assert!(!folder.exists());
}

#[test]
fn a_block_that_is_never_returned_enforces_no_predicate() {
    let ordering = Ordering::of::<assumed_safety::Shared<Batches>>();
    let error = open(&configs(3), |builder| builder.ordering(ordering.clone())).err();
    let message = error.expect("it is refused").to_string();
    assert!(message.contains("primary_heard") && message.contains("does not block"), "{message}");

    let assumptions = ordering.assumptions();
    let predicate = assumptions.iter().find(|assumption| assumption.kind == Kind::Safety);
    assert_eq!(predicate.map(|found| found.guarantee), Some(Guarantee::NotGuaranteed));
}

#[test]
#[ignore = "slow"]
fn an_ordering_is_used_only_if_its_first_states_are_as_assumed() {
    static IS_REPORTED: AtomicBool = AtomicBool::new(false);
    let start = |writers| {
        let roles = one_writer::Roles { writers };
        let ordering = Ordering::with_parameters::<one_writer::Shared<Batches>>(roles);
        let mut configs = configs(3);
        configs[0].on_event = |event| {
            let is_it =
                event.event == "ordering_unused" && event.to_string().contains("one_writer");
            IS_REPORTED.fetch_or(is_it, SeqCst);
        };
        open(&configs, |builder| builder.ordering(ordering.clone())).unwrap()
    };

    await_ordering(&start(1)[0], "shared");
    assert!(!IS_REPORTED.load(SeqCst));

    let logs = start(2);
    for (total, log) in (1..).zip(logs.iter().cycle().take(30)) {
        assert_eq!(add(log, "a", 1), Ok(total));
        assert_eq!(log.status().health.ordering(), "slots");
    }
    assert!(IS_REPORTED.load(SeqCst));
}

#[test]
#[ignore = "slow"]
fn members_whose_requests_the_algorithm_ignores_are_served_and_its_resilience_is_kept() {
    let configs = with_disks(4, &folder("sequencer"));
    let ordering = sequencer(Variant { min_processes: 3, ..CORRECT });
    let logs = open(&configs, |builder| builder.ordering(ordering.clone())).unwrap();
    await_ordering(&logs[1], "sequencer");
    assert_eq!([add(&logs[1], "a", 1), count(&logs[2])], [Ok(1), Ok(1)]);

    // The first member proposes a change, and only the last can commit it.
    let remove = |who: usize| logs[0].remove_member(&configs[0].peer_addresses[who].to_string());
    remove(1).wait().unwrap();
    assert_eq!(add(&logs[0], "a", 1), Ok(2));
    let removal = remove(2).wait();
    assert!(
        matches!(removal, Err(OperationError::Refused(why)) if why.contains("excludes 2 members"))
    );
}

#[test]
#[ignore = "slow"]
fn a_single_member_needs_its_old_algorithm_for_a_switch() {
    let configs = with_disks(1, &folder("single-switch"));
    let old = open(&configs, |builder| builder.ordering(sequencer(CORRECT))).unwrap().remove(0);
    await_ordering(&old, "sequencer");
    assert_eq!(add(&old, "a", 7), Ok(7));
    old.close().wait().unwrap();

    let new = |builder: Builder| builder.ordered_by::<StableLog<Batches>>();
    for error in [open(&configs, new).err(), Log::recover(&configs[0], Counters::default()).err()] {
        let message = error.expect("it is refused").to_string();
        assert!(message.contains("ordered by sequencer/"), "{message}");
    }

    let logs = open(&configs, |builder| new(builder).accepting(sequencer(CORRECT))).unwrap();
    await_ordering(&logs[0], "stable_log");
    assert_eq!(count(&logs[0]), Ok(7));
}

#[test]
#[ignore = "slow"]
#[cfg(feature = "testing")]
fn the_kit_tests_the_algorithm_too() {
    let run = |ordering| {
        let kit =
            heardof_log::testing::Kit::state(Counters::default).ordering(ordering).seeds(0..1);
        kit.generate(|random| Command::Add("a".into(), random.below(9))).run()
    };
    assert!(run(Ordering::of::<StableLog<Batches>>()).unwrap().segments > 1);

    for (variant, expected) in [
        (Variant { is_wrong: true, ..CORRECT }, " slot "),
        (Variant { liars: 1, ..CORRECT }, "Byzantine"),
        (Variant { min_processes: 4, ..CORRECT }, "excludes three members"),
    ] {
        let failure = run(sequencer(variant)).expect_err(expected);
        assert!(failure.detail.contains(expected), "{failure}");
    }
}
