//! Values of many serde shapes through a real replica: its journal, a restart, its snapshot, and a
//! restart with changed types.

use super::{Launcher, Log};
use crate::encoding::shapes::{hazard, samples, shape};
use crate::platform::environment::Environment;
use crate::run::Admission;
use crate::{Config, Entry, Error, Start, State};
use heardof_net::{Scheduler, reserve_addresses};
use heardof_test_support::wait_until;
use proptest::prelude::*;
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::fmt::Debug;
use std::path::PathBuf;

trait Value: Clone + Debug + Serialize + DeserializeOwned + Send + Sync + 'static {}
impl<T: Clone + Debug + Serialize + DeserializeOwned + Send + Sync + 'static> Value for T {}

/// Keeps every command.
#[derive(Clone, Serialize, Deserialize)]
struct List<T>(Vec<T>);

impl<T: Value> State for List<T> {
    type Command = T;
    type Answer = ();
    const RETIRED_FIELDS: &'static [&'static str] = &["retired"];
    fn apply(&mut self, value: T, _: &Entry) {
        self.0.push(value);
    }
}

/// The data directory of a single replica.
struct Directory(Config);

impl Directory {
    fn new(name: &str) -> Directory {
        let addresses = reserve_addresses(2).expect("there are free ports").leak();
        let storage =
            Some(std::env::temp_dir().join(format!("heardof-typed-{name}-{}", std::process::id())));
        Directory(Config { storage, ..Config::new(0, vec![addresses[0]], vec![addresses[1]]) })
    }

    fn path(&self) -> PathBuf {
        self.0.storage.clone().expect("it has a data directory")
    }

    fn settings(&self) -> crate::config::settings::Settings {
        crate::Builder::new(self.0.clone()).new_cluster().settings
    }

    /// Like `Log::open`, with small journals.
    fn open<S: State>(&self, state: S) -> Result<Log<S>, Error> {
        let (launcher, opening) = Launcher::new(self.settings(), state);
        self.spawn(launcher);
        opening.wait()
    }

    fn spawn(&self, launcher: Launcher) {
        let env = Environment { size_divisor: 64, ..Environment::os() };
        let admission = Admission::new(&env, &self.0, &Start::Member, None)
            .expect("the configuration is valid");
        std::thread::spawn(move || {
            Scheduler::block_on(async |on| _ = launcher.run(&on, &admission).await)
        });
    }

    fn files(&self) -> BTreeMap<String, Vec<u8>> {
        let entries = std::fs::read_dir(self.path())
            .expect("it exists")
            .map(|entry| entry.expect("it can be listed"));
        entries
            .map(|entry| {
                (
                    entry.file_name().to_string_lossy().into(),
                    std::fs::read(entry.path()).unwrap_or_default(),
                )
            })
            .collect()
    }

    /// The values as text, or why the replica does not start. With `compacts` it runs until a
    /// snapshot has replaced the first journal.
    fn read<T: Value>(&self, compacts: bool) -> Result<Vec<String>, Error> {
        let log = self.open(List::<T>(vec![]))?;
        let read = || log.read(|list| texts(&list.0)).wait();
        if compacts {
            wait_until("a snapshot replaces the journal", || {
                read().is_err() || !self.path().join("journal.0").exists()
            });
        }
        let values = read();
        log.close().wait().and(values)
    }

    /// Proposes the values, and returns those that were acknowledged.
    fn write<T: Value>(&self, values: &[T]) -> Vec<T> {
        let log = self.open(List::<T>(vec![])).expect("the directory is new");
        let is_stored = |value: &&T| match log.propose((*value).clone()).wait() {
            Err(Error::Refused(_)) => false,
            answer => answer.map(|()| true).expect("it is executed or refused"),
        };
        let stored = values.iter().filter(is_stored).cloned().collect();
        log.close().wait().expect("it ends");
        stored
    }

    /// A directory with the same files, for another experiment.
    fn copy(&self, name: &str) -> Directory {
        let copy =
            Directory(Config { storage: Some(self.path().with_extension(name)), ..self.0.clone() });
        std::fs::create_dir_all(copy.path()).expect("there is space");
        self.files().into_iter().for_each(|(name, bytes)| {
            std::fs::write(copy.path().join(name), bytes).expect("there is space")
        });
        copy
    }
}

impl Drop for Directory {
    fn drop(&mut self) {
        // A test that has failed early has not created it.
        let _ = std::fs::remove_dir_all(self.path());
    }
}

fn texts<T: Debug>(values: impl IntoIterator<Item = T>) -> Vec<String> {
    values.into_iter().map(|value| format!("{value:?}")).collect()
}

#[test]
fn values_survive_a_restart_and_a_snapshot_or_are_refused() {
    let (shapes, hazards) = (samples(shape(), 1, 300), samples(hazard(), 2, 100));
    let values: Vec<_> = shapes.into_iter().map(Ok).chain(hazards.into_iter().map(Err)).collect();
    let directory = Directory::new("shapes");
    let stored = directory.write(&values);
    assert_eq!(
        stored.iter().filter(|value| value.is_ok()).count(),
        300,
        "no ordinary shape is refused"
    );
    assert!(stored.len() < values.len(), "some hazards are");
    type Any = Result<crate::encoding::shapes::Shape, crate::encoding::shapes::Hazard>;
    for source in ["the journal", "the snapshot"] {
        assert!(directory.read::<Any>(true) == Ok(texts(&stored)), "from {source}");
    }
}

/// Three places in which a record may stand.
#[derive(Clone, Debug, Serialize, Deserialize)]
enum Placed<T> {
    Plain(T),
    Tagged(Tagged<T>),
    Flattened(Flattened<T>),
}

#[derive(Clone, Debug, Serialize, Deserialize)]
#[serde(tag = "type")]
enum Tagged<T> {
    Record(T),
}

#[derive(Clone, Debug, Serialize, Deserialize)]
struct Flattened<T> {
    #[serde(flatten)]
    record: T,
}

fn placed<T>(place: u8, record: T) -> Placed<T> {
    match place {
        0 => Placed::Plain(record),
        1 => Placed::Tagged(Tagged::Record(record)),
        _ => Placed::Flattened(Flattened { record }),
    }
}

crate::encoding::shapes::values! {
    enum Side { Debit, Credit }
    enum Reordered { Credit, Debit }
    enum Renamed { Debit, Deposit }
    struct Before { from: u32, to: u32, side: Side, retired: u8 }
    struct Swapped { side: Reordered, to: u32, from: u32 }
    struct Widened { from: u64, to: Option<u32>, side: Side, #[serde(default)] note: Option<String> }
    struct Required { from: u32, to: u32, side: Side, fee: u32 }
    struct Removed { from: u32, side: Side }
    struct Narrowed { from: u8, to: u32, side: Side }
    struct OtherVariant { from: u32, to: u32, side: Renamed }
}

/// Opens copies of the directories as `T`. With `convert` it has to find the converted values;
/// without, an error that mentions `cause`.
fn change<T: Value>(
    stored: &[(u8, Before)],
    directories: &[Directory],
    expected: Result<fn(&Before) -> T, &str>,
) {
    for directory in directories.iter().map(|directory| directory.copy("changed")) {
        let before = directory.files();
        match (directory.read::<Placed<T>>(false), expected) {
            (found, Ok(convert)) => assert_eq!(
                found,
                Ok(texts(stored.iter().map(|(place, record)| placed(*place, convert(record)))))
            ),
            (Err(Error::Failed(why)), Err(cause)) => {
                assert!(why.contains(cause) && directory.files() == before, "{why}")
            }
            (found, Err(cause)) => panic!("expected an error about {cause}, found {found:?}"),
        }
    }
}

#[test]
fn changed_types_find_the_same_values_or_leave_the_data_alone() {
    std::thread::scope(|scope| (0..3).for_each(|place| _ = scope.spawn(move || changes_at(place))));
}

fn changes_at(place: u8) {
    let side = prop_oneof![Just(Side::Debit), Just(Side::Credit)];
    let record = (any::<u32>(), any::<u32>(), side, any::<u8>())
        .prop_map(|(from, to, side, retired)| Before { from, to, side, retired });
    let stored: Vec<(u8, Before)> =
        samples(record, place, 30).into_iter().map(|record| (place, record)).collect();
    let journal = Directory::new(&format!("changes-{place}"));
    journal.write(
        &stored.iter().map(|(place, record)| placed(*place, record.clone())).collect::<Vec<_>>(),
    );
    let snapshot = journal.copy("snapshot");
    snapshot.read::<Placed<Before>>(true).expect("it has the same types");
    let both = [journal, snapshot];
    let swap = |old: &Before| Swapped {
        side: if let Side::Debit = old.side { Reordered::Debit } else { Reordered::Credit },
        to: old.to,
        from: old.from,
    };
    change::<Swapped>(&stored, &both, Ok(swap));
    change::<Widened>(
        &stored,
        &both,
        Ok(|old| Widened {
            from: old.from.into(),
            to: Some(old.to),
            side: old.side.clone(),
            note: None,
        }),
    );
    change::<Required>(&stored, &both, Err("fee"));
    change::<Removed>(&stored, &both, Err("`to`"));
    change::<Narrowed>(&stored, &both, Err("u8"));
    change::<OtherVariant>(&stored, &both, Err("Credit"));
}

/// Its commands are fine, but make a state that serde writes in the same way as another one.
#[derive(Clone, Serialize, Deserialize)]
#[serde(untagged)]
enum Ambiguous {
    Small(u8),
    Large(u64),
}

impl State for Ambiguous {
    type Command = u64;
    type Answer = ();
    fn apply(&mut self, value: u64, _: &Entry) {
        *self = Ambiguous::Large(value);
    }
}

#[test]
fn a_state_that_would_be_read_back_differently_does_not_replace_the_journal() {
    let directory = Directory::new("ambiguous");
    let log = directory.open(Ambiguous::Small(0)).expect("the directory is empty");
    log.propose(7).wait().expect("it is alone");
    let error = log.snapshot().wait().expect_err("the snapshot is checked").to_string();
    assert!(error.contains("read back with another value"), "{error}");

    log.propose(8).wait().expect("the replica goes on");
    log.close().wait().expect("it ends");

    // Only a replay gives this variant.
    let log = directory.open(Ambiguous::Small(0)).expect("the commands can be read");
    assert_eq!(log.read(|state| matches!(state, Ambiguous::Large(8))).wait(), Ok(true));
    log.close().wait().expect("it ends");
}
