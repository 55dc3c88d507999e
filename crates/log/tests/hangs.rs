//! Replicas that hang in a command or a read, and the way past a command that none can finish.

use crate::cluster::{configs, consenting, open_log};
use crate::members::{folder, with_disks};
use heardof_log::{Answers, Config, Copies, Entry, Error, Event, Hang, Log, RequestError};
use heardof_log::{Embedded, Protocol, ReplicaHandle, Requests, StateMachine};
use heardof_log::{RequestId, State, is_read_abandoned};
use heardof_test_support::{deliberate_delay, wait_until};
use serde::{Deserialize, Serialize};
use std::fs;
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicBool, Ordering::SeqCst};
use std::sync::mpsc::{Receiver, channel};
use std::sync::{Mutex, MutexGuard};
use std::time::Duration;

/// Each test has its own gate.
static GATES: [Mutex<()>; 3] = [const { Mutex::new(()) }; 3];

#[derive(Clone, Default, Serialize, Deserialize)]
struct Numbers(Vec<u32>);

#[derive(Clone, Copy, Serialize, Deserialize)]
enum Command {
    Push(u32),
    /// Hangs while this gate is closed, and then pushes 0.
    Pass(usize),
}

impl State for Numbers {
    type Command = Command;
    type Answer = ();
    const ANSWERS: Answers<()> = Answers::KEPT;

    fn apply(&mut self, command: Command, _: &Entry) {
        assert!(!is_read_abandoned(), "a command is no read");
        match command {
            Command::Push(number) => self.0.push(number),
            Command::Pass(gate) => {
                drop(GATES[gate].lock());
                self.0.push(0);
            }
        }
    }
}

fn close_gate(gate: usize) -> MutexGuard<'static, ()> {
    GATES[gate].lock().expect("no holder panics")
}

fn open(config: &Config) -> (Log<Numbers>, Receiver<Event>) {
    let (sender, events) = channel();
    let builder = consenting(config.clone()).on_event(move |event| {
        if event.event.starts_with("hang") {
            _ = sender.send(event.clone());
        }
    });
    let log = builder.open(Numbers::default()).wait().expect("it takes part");
    wait_until("it is ready", || log.status().health.is_ready);
    (log, events)
}

fn await_hang(log: &Log<Numbers>) -> Hang {
    wait_until("it hangs", || log.status().health.hang().is_some());
    let health = log.status().health;
    assert!(!health.is_ready);
    assert_eq!(["ready", "hanging"].map(|name| log.metrics().get(name)), [Some(0), Some(1)]);
    health.hang().expect("it still hangs")
}

fn numbers(log: &Log<Numbers>) -> Vec<u32> {
    log.read(|numbers| numbers.0.clone()).wait().expect("it answers")
}

fn directory(config: &Config) -> &Path {
    config.storage.as_deref().expect("it has a disk")
}

fn endless_read(_: &Numbers) {
    while !is_read_abandoned() {
        deliberate_delay(Duration::from_millis(5));
    }
}

#[test]
#[ignore = "slow"]
fn a_replica_is_not_ready_until_its_command_returns() {
    let config = with_disks(1, &folder("hang-returns")).remove(0);
    let record = directory(&config).join("unfinished");
    let (log, events) = open(&config);
    let gate = close_gate(0);
    let answer = log.propose(Command::Pass(0));

    let Hang::Command { index, .. } = await_hang(&log) else { panic!("it hangs in a command") };
    let line = format!("event=hang index={index} why=\"the command at index {index} does not");
    assert!(events.recv().unwrap().to_string().contains(&line));
    wait_until("it records the command", || record.exists());

    drop(gate);
    assert_eq!(answer.wait(), Ok(()));
    assert!(!record.exists(), "the record outlasts the answer");
    wait_until("it is ready again", || log.status().health.is_ready);
    assert_eq!(log.status().health.hang(), None);
    assert_eq!(events.recv().unwrap().event, "hang_ended");
}

#[test]
fn a_read_learns_that_its_caller_has_given_up() {
    let (log, _) = open(&configs(1)[0]);
    let expired = log.read(endless_read).timeout(Duration::from_millis(50));
    assert_eq!(expired.wait(), Err(RequestError::Unknown));

    let (begins, has_begun) = channel();
    let dropped = log.read(move |state| begins.send(()).map(|()| endless_read(state)));
    has_begun.recv().unwrap();
    drop(dropped);
    assert_eq!(log.propose(Command::Push(1)).wait(), Ok(()));
    assert_eq!(log.read(|_| is_read_abandoned()).wait(), Ok(false));
}

#[test]
#[ignore = "slow"]
fn a_read_that_hangs_does_not_block_closing() {
    let [(polling, _), (deaf, _)] = [(); 2].map(|()| open(&configs(1)[0]));
    let (release, released) = channel::<()>();
    let abandoned = polling.read(endless_read);
    let blocked = deaf.read(move |_| released.recv().is_err());
    assert_eq!([&polling, &deaf].map(await_hang), [Hang::Read; 2]);

    let [closed, failed] = [&polling, &deaf].map(Log::close);
    assert_eq!((closed.wait(), abandoned.wait()), (Ok(()), Err(Error::Closed)));
    assert!(matches!(failed.wait(), Err(Error::Failed(why)) if why.contains("a read does not")));

    drop(release);
    assert_eq!(blocked.wait(), Ok(true));
    wait_until("it ends", || deaf.close().wait().is_ok());
}

/// Stands for a kill: the hanging threads of this process keep their directories locked.
fn copy(config: &Config) -> PathBuf {
    let target = directory(config).with_extension("copy");
    fs::create_dir_all(&target).unwrap();
    for entry in fs::read_dir(directory(config)).unwrap().map(Result::unwrap) {
        fs::copy(entry.path(), target.join(entry.file_name())).unwrap();
    }
    target
}

#[test]
#[ignore = "slow"]
fn a_recovery_skips_a_command_that_no_replica_can_finish() {
    let members = with_disks(3, &folder("hang-skipped"));
    let opening: Vec<_> = members.iter().cloned().map(open_log::<Numbers>).collect();
    let logs: Vec<_> = opening.into_iter().map(|log| log.wait().unwrap()).collect();
    logs[0].propose(Command::Push(1)).wait().unwrap();
    logs[2].close().wait().unwrap();

    let _gate = close_gate(1);
    let id = RequestId::random();
    let _attempt = logs[0].submit_once(&id, Command::Pass(1));
    let hang = || logs.iter().find_map(|log| log.status().health.hang());
    wait_until("a replica hangs", || hang().is_some());
    let Some(Hang::Command { index, .. }) = hang() else { panic!("it hangs in a command") };
    let closing: Vec<_> = logs.iter().map(Log::close).collect();
    let ended: Vec<_> = closing.into_iter().map(|closing| closing.wait().is_ok()).collect();

    let copies: Vec<_> = members.iter().map(copy).collect();
    let inspect = |copy| consenting(members[0].clone()).inspect(copy).unwrap().unfinished;
    assert!(copies.iter().map(inspect).eq(ended.iter().map(|ended| (!ended).then_some(index))));

    let recover = |copies: Copies, own: &Config| {
        let result = consenting(own.clone()).recover_with(copies, Numbers::default());
        result.map_err(|error| error.to_string())
    };
    let own = Config { storage: Some(copies[2].clone()), ..members[2].clone() };
    let refusal = recover(Copies::new(&copies).skip_command(index), &own).unwrap_err();
    assert!(refusal.contains("no directory shows that the member 127.0.0.1:"), "{refusal}");

    let mut skipping = Copies::new(&copies).skip_command(index);
    for member in members.iter().filter(|member| ended[member.me]) {
        skipping = skipping.assume_unfinished(member.peer_addresses[member.me].to_string());
    }
    let refusal = recover(skipping.clone().skip_command(index + 99), &own).unwrap_err();
    assert!(refusal.contains("executes no command at index"), "{refusal}");
    recover(skipping, &own).unwrap();

    let (recovered, _) = open(&own);
    let retry = recovered.submit_once(&id, Command::Pass(1));
    assert_eq!(retry.timeout(Duration::from_secs(20)).wait(), Err(RequestError::IdReused));
    let joiner = with_disks(1, &folder("hang-joiner")).remove(0);
    let joined = Log::<Numbers>::join(joiner, own.client_addresses[2].clone()).wait().unwrap();
    joined.propose(Command::Push(2)).wait().unwrap();
    assert_eq!([&recovered, &joined].map(numbers), [[1, 2]; 2]);
}

/// A bare state machine whose commands pass a gate.
struct Bare;

impl StateMachine for Bare {
    fn apply(&mut self, _: &[u8], _: &mut Vec<u8>) {
        drop(GATES[2].lock());
    }

    fn snapshot(&self, _: &mut Vec<u8>) {}

    fn restore(&mut self, _: &[u8]) -> bool {
        true
    }
}

/// Submits one command.
struct Submitter(Option<u8>);

impl Embedded for Submitter {
    fn begin(&mut self, _: heardof_net::Waker) {}

    fn submit(&mut self, kind: Requests, replica: &mut dyn ReplicaHandle) -> bool {
        let is_due = matches!(kind, Requests::Commands) && replica.room() > 0;
        self.0.take_if(|_| is_due).inspect(|command| replica.submit(&[*command]));
        false
    }

    fn ends(&self) -> bool {
        false
    }
}

impl Protocol for Submitter {
    type Connection = ();

    fn hear(&mut self, (): &mut (), _: &[u8], _: &mut dyn ReplicaHandle) -> Option<usize> {
        None
    }

    fn answer(&mut self, (): &mut (), _: &[u8], _: &mut Vec<u8>) {}

    fn embedded(&mut self) -> Option<&mut dyn Embedded> {
        Some(self)
    }
}

#[test]
#[ignore = "slow"]
fn a_bare_machine_logs_the_slot_and_skips_nothing() {
    static STOPS: AtomicBool = AtomicBool::new(false);
    let (sender, events) = channel();
    let builder = consenting(with_disks(1, &folder("hang-bare")).remove(0))
        .stop_when(|| STOPS.load(SeqCst))
        .on_event(move |event| _ = sender.send(event.to_string()));

    let gate = close_gate(2);
    let running = builder.clone();
    let replica = std::thread::spawn(|| running.run(Bare, Submitter(Some(1))).is_ok());
    wait_until("it hangs", || events.try_iter().any(|line| line.contains("event=hang slot=")));
    STOPS.store(true, SeqCst);
    drop(gate);
    assert!(replica.join().unwrap());

    let refusal = builder.recover_machine(Copies::default().skip_command(1), Bare);
    assert!(refusal.unwrap_err().to_string().contains("only a typed state"));
}
