//! Real replicas whose algorithm stalls, halts or panics after a few entries.

use crate::cluster::{Command, Counters, add, configs, consenting};
use crate::members::{folder, with_disks};
use brittle::{Brittle, Flaw};
use heardof_algorithms::StableLog;
use heardof_log::admin::{Access, Admin};
use heardof_log::{Batches, Config, Log, OperationError, Ordering};
use heardof_test_support::wait_until;
use std::time::Duration;

mod brittle {
    use heardof::prelude::*;

    /// What happens when the log has `limit` entries.
    #[derive(Data)]
    pub struct Flaw {
        pub limit: usize,
        pub halts: bool,
        pub panics: bool,
    }

    /// The first process commits its requests, and the others copy its log.
    #[derive(State)]
    #[parameters(Flaw)]
    #[requests(C)]
    pub struct Brittle<C> {
        #[output]
        pub log: Vec<C>,
        /// It overflows at the limit.
        pub room: usize,
        pub is_over: bool,
    }

    #[process]
    impl<C: Value> Process for Brittle<C> {
        type Input = ();
        type Rounds = (Announce,);
        const TRANSFERABLE: bool = false;
        fn init(_input: (), ctx: &Context<Flaw, C>) -> Self {
            Self { log: Vec::new(), room: ctx.parameters().limit - 1, is_over: false }
        }
        fn halted(&self) -> bool {
            self.is_over
        }
    }

    pub struct Announce;

    #[round]
    impl<C: Value> Round<Brittle<C>> for Announce {
        type Message = Vec<C>;
        fn send(p: &Brittle<C>, _ctx: &Context<Flaw, C>) -> Outbox<Vec<C>> {
            broadcast(p.log.clone())
        }
        fn update(p: &mut Brittle<C>, mailbox: &Mailbox<Vec<C>>, ctx: &Context<Flaw, C>) {
            let flaw = ctx.parameters();
            if ctx.id() == Pid::new(0) && p.log.len() < flaw.limit {
                p.log.extend(ctx.request().cloned());
            } else if let Some(log) = mailbox.from(Pid::new(0)) {
                p.log = log.clone();
            }

            p.is_over = flaw.halts && p.log.len() == flaw.limit;
            if flaw.panics {
                p.room = flaw.limit - 1 - p.log.len();
            }
        }
    }

    #[spec]
    impl<C: Value> Brittle<C> {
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

const STALLS: Flaw = Flaw { limit: 12, halts: false, panics: false };
const HALTS: Flaw = Flaw { halts: true, ..STALLS };
const PANICS: Flaw = Flaw { panics: true, ..STALLS };
const PANICS_IN_INIT: Flaw = Flaw { limit: 0, ..STALLS };

fn brittle(flaw: Flaw) -> Ordering {
    Ordering::with_parameters::<Brittle<Batches>>(flaw)
}

/// A stall takes 200 of these time-outs.
fn impatient(mut configs: Vec<Config>) -> Vec<Config> {
    configs.iter_mut().for_each(|config| config.timeout = Duration::from_millis(10));
    configs
}

fn open(configs: &[Config], ordering: &Ordering) -> Vec<Log<Counters>> {
    let builder = |config: &Config| {
        consenting(config.clone()).ordering(ordering.clone()).allow_unproved(true)
    };
    let opening: Vec<_> = configs.iter().map(|of| builder(of).open(Counters::default())).collect();
    opening.into_iter().map(|log| log.wait().unwrap()).collect()
}

fn close(logs: Vec<Log<Counters>>) {
    let closing: Vec<_> = logs.iter().map(Log::close).collect();
    closing.into_iter().for_each(|closed| closed.wait().unwrap());
}

fn await_ordering(logs: &[Log<Counters>], name: &str, abandoned: Option<&str>) {
    wait_until(&format!("the log uses {name}, and has abandoned {abandoned:?}"), || {
        logs.iter().map(|log| log.status().health).all(|health| {
            health.is_ready && health.ordering() == name && health.ordering_abandoned() == abandoned
        })
    });
}

/// Writes at the members in turn. No command may be lost or repeated.
fn count_to(logs: &[Log<Counters>], totals: std::ops::RangeInclusive<u64>) {
    for (total, log) in totals.zip(logs.iter().cycle()) {
        assert_eq!(add(log, "a", 1), Ok(total));
    }
}

#[test]
#[ignore = "slow"]
fn the_log_goes_on_with_the_slots_after_each_kind_of_failure() {
    let cases = [
        (2, false, STALLS, "stall"),
        (3, true, HALTS, "halt"),
        (3, false, PANICS, "panic"),
        (1, true, PANICS, "panic"),
        (2, true, PANICS_IN_INIT, "panic"),
    ];
    for (n, has_disks, flaw, cause) in cases {
        let configs = if has_disks { with_disks(n, &folder("fallback")) } else { configs(n) };
        let logs = open(&impatient(configs), &brittle(flaw.clone()));
        if flaw.limit > 0 {
            await_ordering(&logs, "brittle", None);
        }

        count_to(&logs, 1..=20);
        await_ordering(&logs, "slots", Some(cause));
        assert_eq!(logs[0].metrics().get("ordering_abandoned"), Some(1));
        close(logs);
    }
}

#[test]
#[ignore = "slow"]
fn a_log_that_has_abandoned_an_algorithm_opens_without_its_record() {
    let folder = folder("abandoned-unrecorded");
    let mut configs = impatient(with_disks(1, &folder));
    let logs = open(&configs, &brittle(PANICS_IN_INIT));
    await_ordering(&logs, "slots", Some("panic"));
    logs[0].backup(folder.join("backup")).wait().unwrap();
    close(logs);

    let builder = |config: &Config| consenting(config.clone()).ordering(brittle(PANICS_IN_INIT));
    let assert_opens =
        |config| close(vec![builder(config).open(Counters::default()).wait().unwrap()]);
    let first = configs[0].clone();
    assert_opens(&first);
    builder(&first).recover(Counters::default()).unwrap();
    assert_opens(&first);

    configs[0].storage = Some(folder.join("restored"));
    builder(&configs[0]).restore(folder.join("backup"), Counters::default()).unwrap();
    assert_opens(&configs[0]);
}

#[test]
#[ignore = "slow"]
fn an_abandoned_algorithm_returns_only_when_an_operator_asks() {
    let configs = impatient(with_disks(3, &folder("abandoned")));
    let logs = open(&configs, &brittle(PANICS));
    await_ordering(&logs, "brittle", None);
    count_to(&logs, 1..=20);
    await_ordering(&logs, "slots", Some("panic"));
    close(logs);

    // Another algorithm is used, and the snapshots keep the abandoned one.
    let logs = open(&configs, &Ordering::of::<StableLog<Batches>>());
    await_ordering(&logs, "stable_log", None);
    logs.iter().for_each(|log| _ = log.snapshot().wait().unwrap());
    let mut logs = std::collections::VecDeque::from(logs);
    for config in &configs {
        close(logs.pop_front().into_iter().collect());
        logs.extend(open(std::slice::from_ref(config), &brittle(PANICS)));
        await_ordering(&logs.make_contiguous()[2..], "slots", Some("panic"));
        if config.me == 0 {
            let refusal = logs[2].retry_ordering().wait();
            assert!(matches!(refusal, Err(OperationError::NotUnanimous(_))), "{refusal:?}");
        }
    }
    let logs = Vec::from(logs);
    count_to(&logs, 21..=23);
    await_ordering(&logs, "slots", Some("panic"));

    let admin = Admin::new(&Access::of("", None).unwrap(), configs[1].client_addresses[1].clone());
    admin.retry_ordering().unwrap();
    await_ordering(&logs, "brittle", None);
    count_to(&logs, 24..=44);
    await_ordering(&logs, "slots", Some("panic"));
}

#[test]
#[ignore = "slow"]
fn a_recovery_keeps_what_a_failed_algorithm_has_committed_at_any_member() {
    for flaw in [STALLS, HALTS, PANICS] {
        let configs = impatient(with_disks(3, &folder("failed-and-recovered")));
        let ordering = brittle(flaw);
        let mut logs = open(&configs, &ordering);
        await_ordering(&logs, "brittle", None);

        // Without that member, the others cannot leave the algorithm.
        close(logs.split_off(2));
        let write = || logs[0].submit(Command::Add("a".into(), 1)).timeout(Duration::from_secs(1));
        let answered = std::iter::from_fn(|| write().wait().ok()).last().expect("it commits some");
        close(logs);

        let copies = heardof_log::Copies::new(configs.iter().filter_map(|of| of.storage.clone()));
        let builder = consenting(configs[2].clone()).ordering(ordering);
        builder.recover_with(copies, Counters::default()).unwrap();
        let logs = open(&configs[2..], &Ordering::slots());
        // The command without an answer may have been committed.
        let found = add(&logs[0], "a", 0).unwrap();
        assert!((answered..=answered + 1).contains(&found), "{found} of {answered}");
        close(logs);
    }
}

#[test]
#[ignore = "slow"]
#[cfg(feature = "testing")]
fn the_kit_reports_an_algorithm_that_the_log_has_to_leave() {
    for (flaw, expected) in [(PANICS, "overflow"), (HALTS, "halted")] {
        let ordering = brittle(Flaw { limit: 2, ..flaw });
        let kit = heardof_log::testing::Kit::state(Counters::default).ordering(ordering);
        let result =
            kit.seeds(0..1).generate(|_| crate::cluster::Command::Add("a".into(), 1)).run();
        let failure = result.expect_err(expected);
        assert!(failure.detail.contains(expected), "{failure}");
    }
}
