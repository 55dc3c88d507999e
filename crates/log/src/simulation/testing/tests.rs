//! States with one defect each, and correct ones that look suspicious.

use super::{Cause, Failure, Kit, Random, Summary};
use crate::platform::environment::{Environment, random_number};
use crate::{Commit, DiskSnapshot, DiskState, Entry, State, StateMachine, StorageError};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Mutex};

#[expect(clippy::disallowed_types, reason = "its random order is under test")]
type Hashed = std::collections::HashMap<u8, u64>;

#[derive(Clone, Copy, PartialEq, Debug, Default, Serialize, Deserialize)]
enum Defect {
    #[default]
    None,
    Seconds,
    Random,
    Static,
    OrderInList,
    OrderInField,
    OrderInAnswer,
    SkippedField,
    Rounded,
    Panic,
    Inert,
    /// Of bare machines and stores.
    RestoreMerges,
    /// Of stores.
    CounterInMemory,
    WritesAtOnce,
    SnapshotOfOpenBatch,
    KeepsDeletedRecords,
    /// The amount 3 adds the key of the last read.
    RemembersRead,
    /// The amount 3 adds one more if it is not the first command of its process.
    RemembersCommand,
}

#[derive(Clone, PartialEq, Debug, Default, Serialize, Deserialize)]
struct Scores {
    defect: Defect,
    by_key: Hashed,
    list: Vec<u8>,
    last: u64,
    #[serde(skip)]
    skipped: u64,
    #[serde(serialize_with = "rounded")]
    ratio: f64,
}

fn rounded<S: serde::Serializer>(ratio: &f64, to: S) -> Result<S::Ok, S::Error> {
    ratio.round().serialize(to)
}

impl State for Scores {
    type Command = (u8, u64);
    type Answer = u64;
    fn apply(&mut self, (key, amount): (u8, u64), entry: &Entry) -> u64 {
        static CALLS: AtomicU64 = AtomicU64::new(0);
        match amount {
            _ if self.defect == Defect::Inert => {}
            0 => _ = self.by_key.remove(&key),
            _ => *self.by_key.entry(key).or_default() += amount,
        }
        let first = self.by_key.keys().next().copied().unwrap_or(0).into();
        match self.defect {
            Defect::None => self.last = entry.time.as_secs(),
            Defect::Seconds => self.last = Environment::os().system.unix_time() / 1000,
            Defect::Random if amount == 3 => self.last = random_number(),
            Defect::Static => return CALLS.fetch_add(1, Ordering::Relaxed),
            Defect::OrderInList => self.list = self.by_key.keys().copied().collect(),
            Defect::OrderInField => self.last = first,
            Defect::OrderInAnswer => return first,
            Defect::SkippedField => self.skipped += 1,
            Defect::Rounded => self.ratio += 0.25,
            Defect::Panic if amount == 3 => std::panic::resume_unwind(Box::new("three")),
            _ => {}
        }
        self.by_key.values().sum::<u64>() + self.skipped + self.ratio as u64
    }
}

fn command(random: &mut Random) -> (u8, u64) {
    (random.below(5) as u8, random.below(4))
}

fn scores(defect: Defect) -> impl Fn() -> Scores {
    move || Scores { defect, ..Scores::default() }
}

fn run<C: 'static>(kit: Kit<C>) -> Result<Summary, Failure> {
    kit.seeds(3..4).commands_per_seed(40).run()
}

fn cause(result: Result<Summary, Failure>) -> Result<(), Cause> {
    result.map(drop).map_err(|failure| failure.cause)
}

#[test]
#[ignore = "slow"]
fn a_correct_state_with_a_hash_map_passes_every_fault() {
    let summary = Kit::state(scores(Defect::None)).generate(command).seeds(0..2).run().unwrap();
    assert!(summary.commands >= 300 && summary.transfers >= 4, "{summary:?}");
    assert_eq!(
        [summary.seeds, summary.crashes, summary.power_failures, summary.partitions],
        [2; 4]
    );
}

#[test]
#[ignore = "slow"]
fn defects_of_a_state_are_found_with_their_cause() {
    for (defect, expected) in [
        (Defect::Seconds, Cause::NonDeterministic),
        (Defect::Random, Cause::NonDeterministic),
        (Defect::Static, Cause::NonDeterministic),
        (Defect::OrderInList, Cause::NonDeterministic),
        (Defect::OrderInField, Cause::NonDeterministic),
        (Defect::OrderInAnswer, Cause::NonDeterministic),
        (Defect::SkippedField, Cause::Snapshot),
        (Defect::Rounded, Cause::Snapshot),
        (Defect::Panic, Cause::Panic),
        (Defect::Inert, Cause::NothingExercised),
    ] {
        let result = run(Kit::state(scores(defect)).generate(command));
        assert_eq!(cause(result.clone()), Err(expected), "{defect:?}: {result:?}");
    }
    let random_start = Kit::state(|| Scores { last: random_number(), ..Scores::default() });
    assert_eq!(cause(run(random_start.generate(command))), Err(Cause::InitialState));
    let unstorable = Kit::state(|| Either::Left(0)).commands([Either::Right(1)]);
    assert_eq!(cause(run(unstorable)), Err(Cause::Command));
}

/// `Right` is read back as `Left`.
#[derive(Clone, PartialEq, Debug, Serialize, Deserialize)]
#[serde(untagged)]
enum Either {
    Left(u8),
    Right(u8),
}

impl State for Either {
    type Command = Either;
    type Answer = ();
    fn apply(&mut self, command: Either, _: &Entry) {
        *self = command;
    }
}

#[test]
fn a_field_that_is_not_observed_is_found_by_later_answers() {
    let kit = Kit::observed(scores(Defect::SkippedField), |scores| scores.by_key.clone());
    let expected = "a snapshot does not round-trip
  at command 2: (2, 7)
  the answers differ
    a copy that has executed all commands: 14
    a copy that was restored from a snapshot: 13
  hint: ";
    let report = run(kit.commands([(1, 5), (2, 7)])).unwrap_err().to_string();
    assert!(
        report.starts_with(expected)
            && report.ends_with("to repeat seed 3, add `.seeds(3..4)` before `.run()`"),
        "{report}"
    );
}

#[test]
fn a_seed_repeats_its_failure() {
    let [first, second] =
        [(); 2].map(|()| run(Kit::state(scores(Defect::Panic)).generate(command)).unwrap_err());
    assert!(
        first == second && first.commands.last().is_some_and(|command| command.ends_with(", 3)")),
        "{first}\n{second}"
    );
}

#[test]
fn a_run_without_commands_or_seeds_fails() {
    let kit = || Kit::state(scores(Defect::None));
    for kit in [kit(), kit().commands([]), kit().generate(command).seeds(0..0)] {
        assert_eq!(cause(kit.run()), Err(Cause::NothingExercised));
    }
}

/// Its clones share the number.
#[derive(Clone, Default, Serialize, Deserialize)]
#[serde(from = "u64", into = "u64")]
struct Shared(Arc<Mutex<u64>>);

impl From<u64> for Shared {
    fn from(number: u64) -> Shared {
        Shared(Arc::new(number.into()))
    }
}

impl From<Shared> for u64 {
    fn from(shared: Shared) -> u64 {
        *shared.0.lock().unwrap()
    }
}

impl State for Shared {
    type Command = u64;
    type Answer = ();
    fn apply(&mut self, amount: u64, _: &Entry) {
        *self.0.lock().unwrap() += amount;
    }
}

#[test]
fn a_clone_that_changes_with_its_original_is_found() {
    let kit = Kit::observed(Shared::default, |shared| u64::from(shared.clone()));
    assert_eq!(cause(run(kit.commands([1]))), Err(Cause::Snapshot));
}

impl StateMachine for Scores {
    fn apply(&mut self, command: &[u8], answer: &mut Vec<u8>) {
        let sum =
            State::apply(self, (command[0], command[1].into()), &Entry::new(Default::default(), 1));
        answer.extend(sum.to_le_bytes());
    }

    fn snapshot(&self, out: &mut Vec<u8>) {
        rmp_serde::encode::write(out, self).unwrap();
    }

    fn restore(&mut self, snapshot: &[u8]) -> bool {
        let old = std::mem::replace(self, rmp_serde::from_slice(snapshot).unwrap());
        if self.defect == Defect::RestoreMerges {
            self.by_key = old.by_key.into_iter().chain(self.by_key.clone()).collect();
        }
        true
    }
}

#[test]
#[ignore = "slow"]
fn defects_of_a_bare_machine_are_found_with_their_cause() {
    for (defect, expected) in [
        (Defect::None, Ok(())),
        (Defect::OrderInAnswer, Err(Cause::NonDeterministic)),
        (Defect::RestoreMerges, Err(Cause::Snapshot)),
    ] {
        let kit = Kit::machine(scores(defect), Scores::clone)
            .generate(|random| vec![random.below(5) as u8, random.below(4) as u8]);
        let result = run(kit);
        assert_eq!(cause(result.clone()), expected, "{defect:?}: {result:?}");
    }
}

#[derive(Clone, Default, Serialize, Deserialize)]
struct Tables {
    index: u64,
    rows: BTreeMap<u8, u64>,
    records: BTreeMap<String, Vec<u8>>,
}

/// A store in one file.
struct FileStore {
    defect: Defect,
    path: PathBuf,
    tables: Tables,
    calls: u64,
    last_read: std::cell::Cell<u64>,
}

impl FileStore {
    fn open(directory: &Path, defect: Defect) -> Result<FileStore, StorageError> {
        let mut store = FileStore {
            defect,
            path: directory.join("tables"),
            tables: Tables::default(),
            calls: 0,
            last_read: 0.into(),
        };
        if store.path.exists() {
            store.tables = rmp_serde::from_slice(&std::fs::read(&store.path)?)?;
        }
        store.save().map(|()| store)
    }

    fn save(&self) -> Result<(), StorageError> {
        let mut file = std::fs::OpenOptions::new()
            .write(true)
            .create(true)
            .truncate(false)
            .open(&self.path)?;
        Ok(std::io::Write::write_all(&mut file, &rmp_serde::to_vec(&self.tables)?)?)
    }
}

impl DiskState for FileStore {
    type Command = (u8, u64);
    type Answer = u64;
    type Incoming = Vec<u8>;

    fn apply(&mut self, (key, amount): (u8, u64), _: &Entry) -> Result<u64, StorageError> {
        match amount {
            0 => _ = self.tables.rows.remove(&key),
            _ => *self.tables.rows.entry(key).or_default() += amount,
        }
        let extra = match self.defect {
            Defect::RemembersRead => self.last_read.get(),
            Defect::RemembersCommand => self.calls.min(1),
            _ => 0,
        };
        if amount == 3 {
            *self.tables.rows.entry(key).or_default() += extra;
        }
        self.calls += 1;
        match self.defect {
            Defect::RemembersCommand => Ok(0),
            Defect::Random => Ok(random_number()),
            Defect::CounterInMemory => Ok(self.calls),
            Defect::WritesAtOnce => self.save().map(|()| 0),
            _ => Ok(self.tables.rows.values().sum()),
        }
    }

    fn commit(&mut self, commit: &Commit) -> Result<(), StorageError> {
        self.tables.index = commit.index;
        for (key, value) in commit.records.clone() {
            match value {
                Some(value) => _ = self.tables.records.insert(key, value),
                None if self.defect == Defect::KeepsDeletedRecords => {}
                None => _ = self.tables.records.remove(&key),
            }
        }
        self.save()
    }

    fn sync(&mut self) -> Result<u64, StorageError> {
        Ok(self.tables.index)
    }

    fn records(&self) -> Result<Vec<(String, Vec<u8>)>, StorageError> {
        Ok(self.tables.records.clone().into_iter().collect())
    }

    fn snapshot(&self) -> Result<DiskSnapshot, StorageError> {
        let bytes = if self.defect == Defect::SnapshotOfOpenBatch {
            rmp_serde::to_vec(&self.tables)?
        } else {
            std::fs::read(&self.path)?
        };
        Ok(Box::new(move |out| Ok(out.write_all(&bytes)?)))
    }

    fn receive(&self) -> Result<Vec<u8>, StorageError> {
        Ok(vec![])
    }

    fn install(&mut self, snapshot: Vec<u8>) -> Result<(), StorageError> {
        let old = std::mem::replace(&mut self.tables, rmp_serde::from_slice(&snapshot)?);
        if self.defect == Defect::RestoreMerges {
            self.tables.rows = old.rows.into_iter().chain(self.tables.rows.clone()).collect();
        }
        self.save()
    }
}

#[test]
#[ignore = "slow"]
fn defects_of_a_store_are_found_with_their_cause() {
    for (defect, expected) in [
        (Defect::None, Ok(())),
        (Defect::Random, Err(Cause::NonDeterministic)),
        (Defect::CounterInMemory, Err(Cause::Restart)),
        (Defect::WritesAtOnce, Err(Cause::Restart)),
        (Defect::SnapshotOfOpenBatch, Err(Cause::Snapshot)),
        (Defect::RestoreMerges, Err(Cause::Snapshot)),
        (Defect::KeepsDeletedRecords, Err(Cause::Storage)),
    ] {
        let result = run(store_kit(defect).generate(command));
        assert_eq!(cause(result.clone()), expected, "{defect:?}: {result:?}");
    }
}

fn store_kit(defect: Defect) -> Kit<(u8, u64)> {
    Kit::on_disk(
        move |directory| FileStore::open(directory, defect),
        |store| store.tables.rows.clone(),
    )
}

fn read(store: &FileStore, random: &mut Random) {
    store.last_read.set(random.below(5));
}

#[test]
fn a_store_that_depends_on_earlier_reads_is_found() {
    let kit = |defect| store_kit(defect).generate(command).seeds(0..1);
    let summary = kit(Defect::None).reads(read).compare_reopened().unwrap();
    assert_eq!((summary.seeds, summary.reopenings), (1, 150));
    assert!(kit(Defect::RemembersRead).compare_reopened().is_ok());

    let failure = kit(Defect::RemembersRead).reads(read).compare_reopened().unwrap_err();
    assert_eq!(failure.cause, Cause::Restart);
    assert!(failure.commands.last().is_some_and(|last| last.ends_with(", 3)")), "{failure}");
    assert_eq!(cause(run(kit(Defect::RemembersRead).reads(read))), Err(Cause::Restart));
}

#[test]
fn the_first_command_after_which_a_reopened_store_differs_is_named() {
    // No answer shows the difference.
    let commands = [vec![(1, 1); 20], vec![(2, 3)], vec![(1, 1); 60]].concat();
    let kit = store_kit(Defect::RemembersCommand).commands(commands);
    let expected = "the state on disk differs after a restart
  at command 21: (2, 3)
  the states differ
    a copy that was never opened again: {1: 20, 2: 4}
    a copy that is opened again after every command: {1: 20, 2: 3}
";
    let report = kit.compare_reopened().unwrap_err().to_string();
    assert!(report.starts_with(expected), "{report}");
}

#[test]
fn a_comparison_that_reopens_nothing_fails() {
    let in_memory = || Kit::state(scores(Defect::None)).generate(command);
    for result in [
        in_memory().compare_reopened(),
        in_memory().reads(read).run(),
        store_kit(Defect::None).generate(command).seeds(0..0).compare_reopened(),
        store_kit(Defect::None).commands([(1, 0)]).commands_per_seed(5).compare_reopened(),
    ] {
        assert_eq!(cause(result), Err(Cause::NothingExercised));
    }
}

#[test]
fn a_timer_step_is_tested_like_a_command() {
    #[derive(Clone, PartialEq, Debug, Default, Serialize, Deserialize)]
    struct Lottery {
        draw_at: Option<std::time::Duration>,
        winner: u64,
    }

    impl State for Lottery {
        type Command = ();
        type Answer = ();

        fn apply(&mut self, (): (), entry: &Entry) {
            self.draw_at = Some(entry.time);
        }

        fn due(&self) -> Option<std::time::Duration> {
            self.draw_at
        }

        fn on_timer(&mut self, _: &Entry) {
            (self.draw_at, self.winner) = (None, random_number());
        }
    }

    let failure = Kit::state(Lottery::default).commands([()]).run().unwrap_err();
    assert_eq!(failure.cause, Cause::NonDeterministic);
}
