//! Members with different programs, and commands that end the process.

use crate::cluster::{configs, consenting, open_log};
use crate::members::{folder, with_disks};
use heardof_log::{Answers, Builder, Config, Entry, Error, Formats, Log, State};
use heardof_test_support::{wait_for, wait_until};
use serde::{Deserialize, Serialize};
use std::path::Path;
use std::process::Command;
use std::sync::atomic::AtomicBool;
use std::sync::atomic::Ordering::SeqCst;
use std::sync::{Arc, Mutex};
use std::time::Duration;

const OLD: u8 = 0;
/// It ignores amounts from 100 on.
const STRICT: u8 = 1;
const PATIENCE: Duration = Duration::from_millis(100);

/// Its answers show its total only if it is `LOUD`.
#[derive(Clone, Default, Serialize, Deserialize)]
struct Sum<const PROGRAM: u8, const LOUD: bool = true>(u64);

impl<const PROGRAM: u8, const LOUD: bool> State for Sum<PROGRAM, LOUD> {
    type Command = u64;
    type Answer = u64;
    const ANSWERS: Answers<u64> = if LOUD { Answers::COMPARED } else { Answers::NOT_KEPT };

    fn apply(&mut self, amount: u64, _: &Entry) -> u64 {
        if amount == FATAL && std::env::var_os(VICTIM).is_some() {
            std::process::exit(DEATH);
        }
        self.0 += if PROGRAM == STRICT && amount >= 100 { 0 } else { amount };
        self.0
    }
}

/// The events of some replicas, as text.
#[derive(Clone, Default)]
struct Events(Arc<Mutex<String>>);

impl Events {
    fn open<S: State + Default>(&self, configs: &[Config]) -> Vec<Log<S>> {
        self.open_with(configs, |builder| builder)
    }

    fn open_with<S: State + Default>(
        &self,
        configs: &[Config],
        adjust: fn(Builder) -> Builder,
    ) -> Vec<Log<S>> {
        let open = |config: &Config| {
            let events = self.clone();
            let note = move |it: &_| *events.0.lock().unwrap() += &format!("{it}\n");
            adjust(consenting(config.clone()).on_event(note)).open(S::default())
        };
        let opening = Vec::from_iter(configs.iter().map(open));
        let logs = Vec::from_iter(opening.into_iter().map(|log| log.wait().unwrap()));

        let is_ready = |log: &Log<S>| {
            let health = log.status().health;
            health.is_ready && health.formats() == Formats::Final
        };
        wait_until("all are ready", || logs.iter().all(is_ready));
        logs
    }

    fn has(&self, name: &str) -> bool {
        self.0.lock().unwrap().contains(&format!("event={name} "))
    }
}

fn total<const PROGRAM: u8, const LOUD: bool>(log: &Log<Sum<PROGRAM, LOUD>>) -> u64 {
    log.read(|sum| sum.0).wait().unwrap()
}

/// A cluster that has a reference program, and has acknowledged 507.
fn cluster<const LOUD: bool>(name: &str, n: usize) -> (Vec<Config>, Vec<Log<Sum<OLD, LOUD>>>) {
    let configs = with_disks(n, &folder(name));
    let events = Events::default();
    let logs = events.open(&configs);
    wait_until("there is a reference", || events.has("reference"));

    assert_eq!([7, 500].map(|amount| logs[0].propose(amount).wait()), [Ok(7), Ok(507)]);
    logs.iter().for_each(|log| assert_eq!(total(log), 507));
    (configs, logs)
}

/// Leaves the directory as a kill under load does.
fn kill<S: State>(log: &Log<S>, config: &Config) {
    log.close().wait().unwrap();
    for file in ["stopped", "progress"] {
        // A snapshot may have made the first unnecessary.
        let _ = std::fs::remove_file(config.storage.as_ref().unwrap().join(file));
    }
}

#[test]
#[ignore = "slow"]
fn a_new_program_takes_the_state_instead_of_replaying() {
    for is_orderly in [true, false] {
        let (configs, old) = cluster::<false>(&format!("programs-rolling-{is_orderly}"), 3);
        let events = Events::default();
        let mut new = Vec::<Log<Sum<STRICT, false>>>::new();
        for (log, config) in old.iter().zip(&configs) {
            if is_orderly {
                log.close().wait().unwrap()
            } else {
                kill(log, config)
            }
            new.extend(events.open(std::slice::from_ref(config)));
        }

        new.iter().for_each(|log| assert_eq!(total(log), 507));
        assert!(events.has("reference") && !events.has("results_changed"));
    }
}

#[test]
#[ignore = "slow"]
fn a_member_gives_the_answers_of_the_program_of_the_majority() {
    let (configs, old) = cluster::<true>("programs-canary", 3);
    let events = Events::default();
    old[2].close().wait().unwrap();
    let canary = events.open::<Sum<STRICT>>(&configs[2..]).remove(0);

    assert_eq!(canary.propose(100).wait(), Ok(607));
    assert_eq!(total(&canary), 607);
    assert!(events.has("answers_differ") && canary.status().health.is_ready);

    old[1].close().wait().unwrap();
    let second = events.open::<Sum<STRICT>>(&configs[1..2]).remove(0);
    assert_eq!(second.propose(100).wait(), Ok(607));
    assert_eq!(old[0].propose(100).wait(), Ok(607));
    assert_eq!([total(&old[0]), total(&second), total(&canary)], [607; 3]);
}

#[test]
#[ignore = "slow"]
fn a_kill_of_all_under_load_needs_the_old_program_or_consent() {
    for (n, consents) in [(1, false), (1, true), (3, false), (3, true)] {
        let (configs, old) = cluster::<true>(&format!("programs-killed-{n}-{consents}"), n);
        old.iter().zip(&configs).for_each(|(log, config)| kill(log, config));

        let opening = Vec::from_iter(configs.iter().map(|it| open_log::<Sum<STRICT>>(it.clone())));
        let opened = Vec::from_iter(opening.into_iter().map(|log| log.wait()));
        let is_advice = |error: &String| error.contains("HEARDOF_ACCEPT_CHANGED_RESULTS=");
        let error = wait_for("one stops", || {
            let mut errors = opened.iter().filter_map(|log| match log {
                Ok(log) => log.read(|_| ()).timeout(PATIENCE).wait().err().map(|it| it.to_string()),
                Err(error) => Some(error.to_string()),
            });
            errors.find(is_advice)
        });
        assert!(error.contains("2 commands"), "{error}");
        opened.iter().flatten().for_each(|log| drop(log.close().wait()));

        let events = Events::default();
        let new = if consents {
            events.open_with::<Sum<STRICT>>(&configs, Builder::accept_changed_results)
        } else {
            let old = events.open::<Sum<OLD>>(&configs);
            old.iter().for_each(|log| assert_eq!(total(log), 507));
            old.iter().for_each(|log| log.close().wait().unwrap());
            events.open::<Sum<STRICT>>(&configs)
        };
        new.iter().for_each(|log| assert_eq!(total(log), if consents { 7 } else { 507 }));
        assert_eq!(events.has("results_changed"), consents);
    }
}

#[test]
#[ignore = "slow"]
fn a_replica_that_refuses_requests_because_it_closes_is_not_ready() {
    let (_, logs) = cluster::<true>("programs-closing", 3);
    let closed = logs[0].close();

    assert!(!logs[0].status().health.is_ready);
    assert_eq!(logs[0].propose(1).wait(), Err(Error::Closed));
    closed.wait().unwrap();
}

#[test]
#[ignore = "slow"]
fn a_replica_that_stops_on_a_condition_refuses_requests_while_it_stores_its_state() {
    static STOPS: AtomicBool = AtomicBool::new(false);

    /// After the stop, it is not serialized until the test lets it.
    #[derive(Clone, Default, Deserialize)]
    struct Large;

    impl Serialize for Large {
        fn serialize<S: serde::Serializer>(&self, to: S) -> Result<S::Ok, S::Error> {
            wait_until("the test has looked", || !STOPS.load(SeqCst));
            to.serialize_unit_struct("Large")
        }
    }

    impl State for Large {
        type Command = ();
        type Answer = ();
        fn apply(&mut self, (): (), _: &Entry) {}
    }

    let configs = with_disks(1, &folder("programs-stopping"));
    let stop = |builder: Builder| builder.stop_when(|| STOPS.load(SeqCst));
    let log = Events::default().open_with::<Large>(&configs, stop).remove(0);
    log.propose(()).wait().unwrap();

    STOPS.store(true, SeqCst);
    wait_until("it is not ready", || !log.status().health.is_ready);
    assert_eq!(log.propose(()).wait(), Err(Error::Closed));

    STOPS.store(false, SeqCst);
    log.close().wait().unwrap();
}

#[test]
#[ignore = "slow"]
fn a_command_that_a_member_cannot_read_is_refused() {
    macro_rules! program {
        ($state:ident, $command:ident, $kind:ident, [$($variant:ident)?], [$($field:ident)?]) => {
            #[derive(Clone, Default, Serialize, Deserialize)]
            struct $state;
            #[derive(Serialize, Deserialize)]
            #[serde(tag = "type")]
            enum $kind { Plain, $($variant)? }
            #[derive(Serialize, Deserialize)]
            enum $command { Put { kind: $kind, $(#[serde(default)] $field: u8)? }, $($variant)? }

            impl State for $state {
                type Command = $command;
                type Answer = ();
                fn apply(&mut self, _: $command, _: &Entry) {}
            }
        };
    }
    program!(Old, OldCommand, OldKind, [], []);
    program!(New, NewCommand, NewKind, [Added], [extra]);

    let configs = with_disks(3, &folder("programs-vetting"));
    let events = Events::default();
    let old = events.open::<Old>(&configs);
    old[2].close().wait().unwrap();
    let new = events.open::<New>(&configs[2..]).remove(0);

    let put = |kind, extra| NewCommand::Put { kind, extra };
    for unknown in [NewCommand::Added, put(NewKind::Added, 0), put(NewKind::Plain, 1)] {
        assert_eq!(new.propose(put(NewKind::Plain, 0)).wait(), Ok(()));
        let error = new.submit(unknown).wait().unwrap_err();
        assert!(error.is_transient() && error.to_string().contains("cannot read it"), "{error}");
    }
    assert_eq!(old[0].propose(OldCommand::Put { kind: OldKind::Plain }).wait(), Ok(()));
}

#[test]
#[ignore = "slow"]
fn a_leader_without_a_majority_does_not_lead() {
    let (_, mut logs) = cluster::<true>("programs-lonely", 3);
    let leader =
        logs.remove(wait_for("one leads", || logs.iter().position(|it| it.status().leads)));
    logs.iter().for_each(|log| log.close().wait().unwrap());
    wait_until("it stops leading", || !leader.status().leads);
}

/// Makes the test a replica, which dies in the amount `FATAL`. The value is its directory.
const VICTIM: &str = "HEARDOF_TEST_VICTIM";
const FATAL: u64 = 13;
const DEATH: i32 = 77;

/// One run of a single member. It prints the total or an error.
fn live(directory: &Path) {
    // Each run has other ports, so the member needs a name.
    let free = configs(1).remove(0);
    let peer = format!("a={}", free.peer_addresses[0]);
    let mut config = Config::parse(0, &peer, &free.client_addresses[0].to_string()).unwrap();
    config.storage = Some(directory.join("a"));

    let is_new = !directory.join("a").exists();
    let log = open_log::<Sum<OLD>>(config).wait();
    let total = log.and_then(|log| {
        if is_new {
            wait_until("it is final", || log.status().health.formats() == Formats::Final);
            log.propose(1).wait()?;
            log.propose(FATAL).wait()?;
        }
        log.propose(0).wait().or_else(|_| log.read(|sum| sum.0).wait())
    });
    println!("outcome: {total:?}");
}

#[test]
#[ignore = "slow"]
fn repeated_deaths_name_their_command_and_a_variable_leaves_it_out() {
    const TEST: &str = "programs::repeated_deaths_name_their_command_and_a_variable_leaves_it_out";
    if let Ok(directory) = std::env::var(VICTIM) {
        return live(directory.as_ref());
    }

    let directory = folder("programs-deaths");
    let life = |unanswered: &str| {
        let mut command = Command::new(std::env::current_exe().unwrap());
        command.args([TEST, "--exact", "--ignored", "--nocapture"]).env(VICTIM, &directory);
        let output = command.env("HEARDOF_ASSUME_UNANSWERED", unanswered).output().unwrap();
        (output.status.code() != Some(DEATH)).then(|| String::from_utf8(output.stdout).unwrap())
    };

    let error = (0..5).find_map(|_| life("")).expect("the fifth start stops with an error");
    let (_, advice) = error.split_once("HEARDOF_ASSUME_UNANSWERED=").expect(&error);
    let (index, _) = advice.split_once(' ').unwrap();

    assert_eq!(life("1"), None, "the next start tries the command again");
    for unanswered in [index, ""] {
        let outcome = life(unanswered).expect("it lives");
        assert!(outcome.contains("outcome: Ok(1)"), "{outcome}");
    }
}
