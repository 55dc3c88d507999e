//! Real replicas with an algorithm in the place of the slots, and the algorithms that they refuse.

use crate::cluster::{Counters, add, configs};
use crate::members::{folder, with_disks};
use heardof_algorithms::StableLog;
use heardof_log::admin::{Access, Admin};
use heardof_log::{Batches, Builder, Config, Error, Log, OperationError, Ordering};
use sequencer::{Sequencer, Variant};

mod sequencer {
    use heardof::prelude::*;

    #[derive(Data)]
    pub struct Variant {
        pub liars: usize,
        pub min_processes: usize,
        /// Every process commits its own requests, which violates prefix agreement.
        pub is_wrong: bool,
    }

    /// One process reads requests, and commits them without a quorum.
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
            if ctx.id() == Pid::new(0) || ctx.parameters().is_wrong {
                p.log.extend(ctx.request().cloned());
            } else if let Some(log) = mailbox.from(Pid::new(0)) {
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

const CORRECT: Variant = Variant { liars: 0, min_processes: 1, is_wrong: false };

fn sequencer(variant: Variant) -> Ordering {
    Ordering::with_parameters::<Sequencer<Batches>>(variant)
}

fn open(configs: &[Config], set: impl Fn(Builder) -> Builder) -> Result<Vec<Log<Counters>>, Error> {
    let start = |config: &Config| set(Builder::new(config.clone())).open(Counters::default());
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

    let name = configs[1].peer_addresses[1].to_string();
    let admin = Admin::new(&Access::of("", None).unwrap(), configs[0].client_addresses[0].clone());
    for answer in [logs[0].transfer_leadership(&name).wait(), admin.transfer_leadership(&name)] {
        assert!(matches!(answer, Err(OperationError::NotOffered(name)) if name == "stable_log"));
    }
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
#[ignore = "slow"]
fn members_whose_requests_the_algorithm_ignores_are_served_and_its_resilience_is_kept() {
    let configs = with_disks(3, &folder("sequencer"));
    let ordering = sequencer(Variant { min_processes: 3, ..CORRECT });
    let logs = open(&configs, |builder| builder.ordering(ordering.clone())).unwrap();
    await_ordering(&logs[1], "sequencer");
    assert_eq!([add(&logs[1], "a", 1), count(&logs[2])], [Ok(1), Ok(1)]);

    let removal = logs[0].remove_member(&configs[2].peer_addresses[2].to_string()).wait();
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
        kit.generate(|random| crate::cluster::Command::Add("a".into(), random.below(9))).run()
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
