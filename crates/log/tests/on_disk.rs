//! States on disk with real threads and connections. The simulation covers their errors.

use crate::cluster::{configs, consenting, open_with};
use crate::members::folder;
use heardof_log::{Answers, Commit, Config, DiskSnapshot, DiskState, Entry, Error, Log};
use heardof_log::{OnDisk, Pending, Start, StorageError};
use heardof_test_support::{deliberate_delay, wait_until};
use std::collections::BTreeMap;
use std::io::{self, Write};
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering::SeqCst};
use std::sync::{Arc, Mutex};
use std::time::Duration;

/// More than a sender and a receiver buffer together.
const PADDING_BYTES: usize = 24 << 20;

type Fallible<T = ()> = Result<T, StorageError>;

/// It outlives the replica.
#[derive(Default)]
struct Device {
    /// The index and the records.
    committed: Mutex<(u64, BTreeMap<String, Vec<u8>>)>,
    next_answer: AtomicU64,
    /// Receiving hangs while this is locked.
    gate: Mutex<()>,
    is_receiving: AtomicBool,
}

struct Store<const VERSION: u16>(Arc<Device>);

struct Incoming(Arc<Device>, Vec<u8>);

impl Write for Incoming {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        self.0.is_receiving.store(true, SeqCst);
        drop(self.0.gate.lock());
        self.1.write(bytes)
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}

impl<const VERSION: u16> DiskState for Store<VERSION> {
    type Command = ();
    type Answer = u64;
    type Incoming = Incoming;
    const VERSION: u16 = VERSION;
    const ANSWERS: Answers<u64> = Answers::KEPT;

    fn apply(&mut self, (): (), _: &Entry) -> Fallible<u64> {
        Ok(self.0.next_answer.swap(0, SeqCst))
    }

    fn commit(&mut self, commit: &Commit) -> Fallible {
        let (index, records) = &mut *self.0.committed.lock().expect("no holder panics");
        *index = commit.index;
        for (key, value) in commit.records.clone() {
            records.remove(&key);
            records.extend(value.map(|value| (key, value)));
        }
        Ok(())
    }

    fn sync(&mut self) -> Fallible<u64> {
        Ok(self.0.committed.lock().expect("no holder panics").0)
    }

    fn records(&self) -> Fallible<Vec<(String, Vec<u8>)>> {
        Ok(self.0.committed.lock().expect("no holder panics").1.clone().into_iter().collect())
    }

    fn snapshot(&self) -> Fallible<DiskSnapshot> {
        let bytes = [rmp_serde::to_vec(&self.0.committed)?, vec![0; PADDING_BYTES]].concat();
        Ok(Box::new(move |out| Ok(out.write_all(&bytes)?)))
    }

    fn receive(&self) -> Fallible<Incoming> {
        Ok(Incoming(self.0.clone(), vec![]))
    }

    fn install(&mut self, snapshot: Incoming) -> Fallible {
        *self.0.committed.lock().expect("no holder panics") =
            rmp_serde::from_read(&snapshot.1[..])?;
        Ok(())
    }
}

fn members(name: &str, count: usize) -> Vec<(Config, Arc<Device>)> {
    let folder = folder(name);
    let member = |config: Config| {
        (Config { storage: Some(folder.join(config.me.to_string())), ..config }, Arc::default())
    };
    configs(count).into_iter().map(member).collect()
}

fn open<const VERSION: u16>(
    (config, device): &(Config, Arc<Device>),
) -> Pending<Log<OnDisk<Store<VERSION>>>> {
    open_with(config.clone(), OnDisk::new(Store(device.clone())))
}

/// Executes a command, drops the journals, and stops.
fn run_once<const VERSION: u16>(member: &(Config, Arc<Device>)) -> Fallible {
    let log = open::<VERSION>(member).wait()?;
    log.propose(()).wait()?;
    log.snapshot().wait()?;
    Ok(log.close().wait()?)
}

#[test]
#[ignore = "slow"]
fn an_upgrade_can_be_undone_until_the_new_version_is_proposed() -> Fallible {
    let member = members("undone-upgrade", 1).remove(0);
    let cautious = (Config { propose_as: Some(1), ..member.0.clone() }, member.1.clone());
    run_once::<2>(&cautious)?;
    run_once::<1>(&member)?;

    run_once::<2>(&member)?;
    run_once::<2>(&cautious)?;
    let refusal = run_once::<1>(&member).expect_err("the state has a command of version 2");
    assert!(refusal.to_string().contains("version 2"), "{refusal}");
    Ok(())
}

#[test]
#[ignore = "slow"]
fn a_canary_leaves_its_state_to_the_old_program() -> Fallible {
    let members = members("canary-on-disk", 2);
    let _old = open::<1>(&members[0]);
    run_once::<2>(&members[1])?;
    run_once::<1>(&members[1])
}

#[test]
#[ignore = "slow"]
fn one_wrong_answer_stops_its_replica_although_no_command_follows() -> Fallible {
    let members = members("wrong-answer", 3);
    let opening: Vec<_> = members.iter().map(open::<1>).collect();
    let logs = opening.into_iter().map(Pending::wait).collect::<Result<Vec<_>, _>>()?;
    wait_until("the answers are compared", || {
        logs[0].propose(()).wait().is_ok()
            && logs.iter().all(|log| log.status().health.verified.is_some())
    });

    members[2].1.next_answer.store(1, SeqCst);
    logs[0].propose(()).wait()?;
    let differs = |error| matches!(error, Error::Failed(why) if why.contains("of a majority"));
    wait_until("it stops", || logs[2].read(|_| ()).wait().is_err_and(differs));
    assert_eq!(logs[1].propose(()).wait(), Ok(0));
    Ok(())
}

#[test]
#[ignore = "slow"]
fn a_receiver_whose_disk_hangs_blocks_no_other() -> Fallible {
    let member = members("stalled-receiver", 1).remove(0);
    run_once::<1>(&member)?;
    let _source = open::<1>(&member).wait()?;
    let follow = |device: &Arc<Device>| {
        let start = Start::Learner(member.0.client_addresses[0].clone());
        consenting(configs(1).remove(0)).start(start).open(OnDisk::new(Store::<1>(device.clone())))
    };

    let hanging = Arc::<Device>::default();
    let gate = hanging.gate.lock();
    let stalled = follow(&hanging);
    wait_until("it receives the state", || hanging.is_receiving.load(SeqCst));
    // The source would give up the stalled transfer after a minute.
    let patience = Duration::from_secs(25);
    let other = follow(&Arc::default()).timeout(patience).wait()?;
    other.read(|_| ()).timeout(patience).wait()?;

    drop(gate);
    Ok(stalled.wait()?.read(|_| ()).wait()?)
}

#[test]
#[ignore = "slow"]
fn a_long_commit_is_no_hang() -> Fallible {
    let member = members("long-commit", 1).remove(0);
    let log = open::<1>(&member).wait()?;
    log.propose(()).wait()?;

    let device = member.1.committed.lock();
    let _waiting = [log.propose(()), log.propose(())];
    deliberate_delay(Duration::from_millis(3500));
    assert!(log.read(|_| ()).timeout(Duration::from_millis(100)).wait().is_err());
    assert_eq!(log.status().health.hang(), None);

    drop(device);
    Ok(log.close().wait()?)
}
