//! Other programs on the data of a cluster, and the way back.

use crate::cluster::{consenting, open_log, open_with};
use crate::members::{folder, with_disks};
use heardof_log::{Builder, Config, Entry, Error, Log, RequestError, State};
use heardof_test_support::wait_until;
use serde::{Deserialize, Serialize};
use std::sync::{Arc, Mutex};
use std::time::Duration;

const GOOD: u8 = 0;
/// It panics on amounts from 100 on.
const STRICT: u8 = 1;
const DOUBLING: u8 = 2;

#[derive(Clone, Default, Serialize, Deserialize)]
struct Account<const PROGRAM: u8 = GOOD> {
    total: u64,
    /// A setting of the program, which only its answers show.
    #[serde(skip)]
    bonus: u64,
}

impl<const PROGRAM: u8> State for Account<PROGRAM> {
    type Command = u64;
    type Answer = u64;

    fn apply(&mut self, amount: u64, _: &Entry) -> u64 {
        assert!(PROGRAM != STRICT || amount < 100, "the new limit");
        self.total += if PROGRAM == DOUBLING { 2 * amount } else { amount };
        self.total + self.bonus
    }
}

/// The account after the changes that the manual allows, with the same or other results.
#[derive(Clone, Serialize, Deserialize)]
struct Extended<const FACTOR: u128> {
    #[serde(default)]
    history: Vec<u64>,
    #[serde(default = "limit")]
    limit: u32,
    total: u128,
}

fn limit() -> u32 {
    9
}

impl<const FACTOR: u128> State for Extended<FACTOR> {
    type Command = u64;
    type Answer = ();

    fn apply(&mut self, amount: u64, _: &Entry) {
        self.history.push(amount);
        self.total += FACTOR * u128::from(amount);
    }
}

/// The names of the events of some replicas.
#[derive(Clone, Default)]
struct Events(Arc<Mutex<Vec<&'static str>>>);

impl Events {
    fn builder(&self, config: &Config) -> Builder {
        let events = self.clone();
        consenting(config.clone()).on_event(move |it| events.0.lock().unwrap().push(it.event))
    }

    fn take(&self, name: &str) -> bool {
        std::mem::take(&mut *self.0.lock().unwrap()).contains(&name)
    }
}

fn open_all<S: State>(configs: &[Config], state: &S) -> Vec<Log<S>> {
    let opening = Vec::from_iter(configs.iter().map(|it| open_with(it.clone(), state.clone())));
    opening.into_iter().map(|log| log.wait().unwrap()).collect()
}

fn total<const PROGRAM: u8>(log: &Log<Account<PROGRAM>>) -> Result<u64, Error> {
    log.read(|account| account.total).wait()
}

/// A cluster that began with 1000, has acknowledged 1508, and has stopped in an orderly way.
fn stopped_cluster(name: &str, n: usize) -> Vec<Config> {
    let configs = with_disks(n, &folder(name));
    let logs = open_all(&configs, &Account::<GOOD> { total: 1000, bonus: 0 });
    let answers = [7, 500, 1].map(|amount| logs[0].propose(amount).wait());
    assert_eq!(answers, [Ok(1007), Ok(1507), Ok(1508)]);

    logs.iter().for_each(|log| assert_eq!(total(log), Ok(1508)));
    logs.iter().for_each(|log| log.close().wait().unwrap());
    configs
}

fn remove(config: &Config, file: &str) {
    std::fs::remove_file(config.storage.as_ref().unwrap().join(file)).unwrap();
}

/// Leaves the directory without a stored state, as a kill under load does.
fn forget_stop(config: &Config) {
    ["stopped", "stopped.state"].into_iter().for_each(|file| remove(config, file));
}

#[track_caller]
fn assert_fails<T>(result: Result<T, Error>, cause: &str) {
    let error = result.err().expect("it fails").to_string();
    assert!(error.contains(cause), "{error}");
}

#[test]
fn a_restart_keeps_the_founding_state() {
    let config = stopped_cluster("founding-restart", 1).remove(0);
    let events = Events::default();

    let log = events.builder(&config).open(Account::<GOOD>::default()).wait().unwrap();
    assert_eq!(total(&log), Ok(1508));
    assert!(events.take("initial_state_ignored"));
}

#[test]
fn a_directory_of_an_earlier_release_stores_its_first_argument() {
    let config = stopped_cluster("founding-earlier", 1).remove(0);
    remove(&config, "founding");
    let events = Events::default();

    let state = Account::<GOOD> { total: 1000, bonus: 2 };
    let log = events.builder(&config).open(state).wait().unwrap();
    assert_eq!(log.propose(0).wait(), Ok(1510), "it keeps what serde skips");
    log.close().wait().unwrap();
    assert!(!events.take("initial_state_ignored"));

    let log = events.builder(&config).open(Account::<GOOD>::default()).wait().unwrap();
    assert_eq!(total(&log), Ok(1508));
    assert!(events.take("initial_state_ignored"));
}

#[test]
fn a_damaged_founding_state_is_refused() {
    let config = stopped_cluster("founding-damaged", 1).remove(0);
    let path = config.storage.as_ref().unwrap().join("founding");
    let mut bytes = std::fs::read(&path).unwrap();
    *bytes.last_mut().unwrap() ^= 1;
    std::fs::write(path, bytes).unwrap();

    assert_fails(open_log::<Account>(config).wait(), "the file `founding` is damaged");
}

#[test]
#[ignore = "slow"]
fn a_new_disk_gets_the_founding_state() {
    let configs = with_disks(3, &folder("founding-new-disk"));
    let mut logs = open_all(&configs, &Account::<GOOD> { total: 1000, bonus: 0 });
    assert_eq!(logs[0].propose(7).wait(), Ok(1007));
    let events = Events::default();

    // With an equal argument it replays the log, and so keeps what serde skips.
    for (total, answer) in [(1000, 1009), (5, 1007)] {
        logs[2].close().wait().unwrap();
        std::fs::remove_dir_all(configs[2].storage.as_ref().unwrap()).unwrap();
        logs[2] = events.builder(&configs[2]).open(Account { total, bonus: 2 }).wait().unwrap();

        wait_until("it is ready", || logs[2].status().health.is_ready);
        assert_eq!(logs[2].propose(0).wait(), Ok(answer));
        assert_eq!(events.take("initial_state_ignored"), total == 5);
    }
}

#[test]
#[ignore = "slow"]
fn founders_with_different_states_do_not_begin() {
    let configs = with_disks(2, &folder("founding-different"));
    let (sender, errors) = std::sync::mpsc::channel();
    for (total, config) in (0..).zip(configs) {
        let sender = sender.clone();
        let state = Account::<GOOD> { total, bonus: 0 };
        std::thread::spawn(move || sender.send(open_with(config, state).wait()));
    }
    assert_fails(errors.recv().unwrap(), "has another initial state");
}

#[test]
fn another_program_begins_with_the_stored_state() {
    let config = stopped_cluster("replay-stored", 1).remove(0);
    let events = Events::default();

    let state = Extended::<2> { history: vec![], limit: limit(), total: 1000 };
    let log = events.builder(&config).accept_changed_results().open(state).wait().unwrap();
    assert_eq!(log.read(|it| (it.total, it.history.len())).wait(), Ok((1508, 0)));
    assert!(!events.take("initial_state_ignored"));
}

#[test]
fn a_replay_by_another_program_needs_the_word_of_the_operator() {
    let config = stopped_cluster("replay-results", 1).remove(0);
    forget_stop(&config);
    let state = Account::<DOUBLING> { total: 1000, bonus: 0 };
    let opened = open_with(config.clone(), state.clone()).wait();
    assert_fails(opened.and_then(|log| total(&log)), "may have answered 3 commands");

    let events = Events::default();
    let log = events.builder(&config).accept_changed_results().open(state.clone()).wait().unwrap();
    assert_eq!(total(&log), Ok(2016));
    assert!(events.take("results_changed"));
    log.close().wait().unwrap();

    assert_eq!(total(&open_with(config, state).wait().unwrap()), Ok(2016));
}

#[test]
#[ignore = "slow"]
fn programs_that_panic_on_an_old_command_stop_until_the_rollback() {
    let configs = stopped_cluster("replay-panics", 3);
    configs.iter().for_each(forget_stop);

    let logs = open_all(&configs, &Account::<STRICT> { total: 1000, bonus: 0 });
    let has_stopped = |log: &&Log<Account<STRICT>>| {
        assert!(!log.status().health.is_ready);
        let read = log.read(|account| account.total).timeout(Duration::from_millis(100));
        let error = read.wait().expect_err("no read is answered");
        matches!(error, RequestError::NotExecuted(Error::Failed(_)))
    };

    // The last replica may lose the majority first. Then it cannot know that no member has the state.
    wait_until("a majority stops", || logs.iter().filter(has_stopped).count() >= 2);
    for log in &logs {
        if has_stopped(&log) {
            assert_fails(total(log), "may have answered 3 commands");
        }
    }
    logs.iter().for_each(|log| drop(log.close().wait()));

    let logs = open_all(&configs, &Account::<GOOD> { total: 1000, bonus: 0 });
    logs.iter().for_each(|log| assert_eq!(total(log), Ok(1508)));
}

#[test]
#[ignore = "slow"]
fn an_operator_can_vouch_for_a_run_that_has_ended() {
    let config = stopped_cluster("replay-assumed", 1).remove(0);
    forget_stop(&config);
    let state = Account::<STRICT> { total: 1000, bonus: 0 };

    let replaying = || consenting(config.clone()).accept_changed_results();
    let log = replaying().open(state.clone()).wait().unwrap();
    wait_until("it stops", || matches!(total(&log), Err(Error::Failed(_))));
    let error = total(&log).unwrap_err().to_string();
    let (_, call) = error.split_once("assume_unanswered(").unwrap();
    let index = call.split_once(')').unwrap().0.parse().unwrap();

    let log = replaying().assume_unanswered(index).open(state).wait().unwrap();
    assert_eq!(total(&log), Ok(1008));
}
