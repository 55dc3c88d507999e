//! The files of the decisions on a simulated volume, compared with a map.

use heardof::prelude::Pid;
use heardof_log::internal::lock;
use heardof_node::disk::decisions::{Decisions, Found, Origin, Summary};
use heardof_node::disk::{Directory, DiskError};
use heardof_node::storage::Owner;
use heardof_sim::platform::{Mount, Random, Volume};
use heardof_test_support::by_tier;
use std::collections::BTreeMap;
use std::sync::Arc;

fn open_as(volume: &Volume, cluster: u64) -> Result<Decisions, DiskError> {
    lock(volume).detach();
    let files = Arc::new(Mount::new(volume));
    let directory = Directory { files, path: "data".into(), size_divisor: 64 };
    Decisions::open(&directory, &Owner { cluster, fingerprint: 2, process: Pid::new(0) })
}

fn open(volume: &Volume) -> Decisions {
    open_as(volume, 1).unwrap()
}

fn record(store: &mut Decisions, instance: u64) -> Option<Vec<u8>> {
    if let Found::Record(bytes) = store.get(instance).unwrap() { Some(bytes) } else { None }
}

fn commit(store: &mut Decisions, instances: impl IntoIterator<Item = u64>, length: usize) {
    instances.into_iter().for_each(|k| store.put(k, Origin::Decided, vec![7; length]).unwrap());
    assert!(store.commit().unwrap());
}

fn bytes(volume: &Volume) -> usize {
    lock(volume).files().values().map(Vec::len).sum()
}

#[derive(Clone, PartialEq, Debug, Default)]
struct Model {
    floor: u64,
    records: BTreeMap<u64, Vec<u8>>,
}

impl Model {
    fn release(&mut self, below: u64) {
        self.floor = self.floor.max(below);
        self.records = self.records.split_off(&self.floor);
    }

    fn is_in(&self, store: &mut Decisions) -> bool {
        let keys = self.records.keys().copied();
        store.floor().below == self.floor
            && store.summary(0..=u64::MAX).unwrap()
                == keys.map(Summary::of).fold(Summary::default(), Summary::with)
            && self.records.iter().all(|(k, bytes)| record(store, *k).as_ref() == Some(bytes))
    }
}

/// Returns how many commits were cut short by a crash or by a full disk.
fn storm(seed: u64, steps: u64) -> u64 {
    let mut random = Random::new(seed);
    let volume = Volume::default();
    let mut store = open(&volume);
    let stride = random.pick(&[1, 1, 1000, 1 << 50]);
    let mut model = Model::default();
    let mut committed = model.clone();
    let mut failures = 0;
    for step in 0..steps {
        for _ in 0..random.below(12) {
            let far = if random.one_in(100) { 1 << 62 } else { 0 };
            let instance = model.floor + far + stride * random.below(6 * step + 9);
            let length = if random.one_in(30) { 5000 } else { random.below(40) as usize };
            let content = vec![random.number() as u8; length];
            assert_eq!(store.contains(instance).unwrap(), model.records.contains_key(&instance));
            store.put(instance, Origin::Adopted, content.clone()).unwrap();
            model.records.insert(instance, content);
        }
        if random.one_in(8) {
            model.release(model.floor + stride * random.below(2 * step + 1));
            store.release(model.floor).unwrap();
        }

        lock(&volume).is_full = random.one_in(8);
        lock(&volume).room = random.below(2000) as usize;
        lock(&volume).changes_left = random.one_in(4).then(|| random.below(12));
        let result = store.commit();
        failures += u64::from(!matches!(result, Ok(true)));
        if matches!(result, Ok(true)) {
            committed = model.clone();
        } else if result.is_ok() {
            committed.release(store.committed_floor());
        }

        lock(&volume).changes_left = None;
        if result.is_err() || random.one_in(8) {
            if random.one_in(2) {
                lock(&volume).lose_power(&mut random);
            }
            store = open(&volume);
            let mut released = committed.clone();
            released.release(model.floor);
            let possible = [Some(committed), result.is_err().then_some(released), Some(model)];
            let found = possible.into_iter().flatten().find(|each| each.is_in(&mut store));
            model = found.unwrap_or_else(|| panic!("seed {seed} loses records in step {step}"));
            committed = model.clone();
        }
    }
    assert!(model.is_in(&mut store), "seed {seed}");
    failures
}

#[test]
fn a_commit_is_atomic_and_durable() {
    assert!((0..4).map(|seed| storm(seed, 40)).sum::<u64>() > 20);
}

#[test]
#[ignore = "slow"]
fn a_commit_is_atomic_and_durable_in_long_storms() {
    assert!((4..by_tier(20, 1000)).all(|seed| storm(seed, 200) > 10));
}

#[test]
fn released_records_leave_the_disk_although_a_far_one_stays() {
    let volume = Volume::default();
    let mut store = open(&volume);
    commit(&mut store, [1 << 60], 100);
    (0..100).for_each(|k| commit(&mut store, 10 * k..10 * k + 10, 1000));
    assert!(bytes(&volume) > 1_000_000);

    store.release(990).unwrap();
    commit(&mut store, [], 0);
    assert!((0..100).any(|_| store.commit().unwrap() && !store.needs_cleaning()));
    assert!(bytes(&volume) < 100_000, "{}", bytes(&volume));

    let mut store = open(&volume);
    assert!(record(&mut store, 1 << 60).is_some() && record(&mut store, 990).is_some());
    assert!(matches!(store.get(989), Ok(Found::Released)));
    assert_eq!(store.floor().last_range, Some((0, 989)));
}

#[test]
fn a_release_frees_a_full_disk() {
    let volume = Volume::default();
    let mut store = open(&volume);
    commit(&mut store, 0..100, 1000);
    lock(&volume).is_full = true;
    store.put(100, Origin::Adopted, vec![1]).unwrap();
    assert!(!store.commit().unwrap() && !store.is_durable(100));

    store.release(100).unwrap();
    assert!(!store.commit().unwrap() && bytes(&volume) < 5000);
    lock(&volume).is_full = false;
    assert!(store.commit().unwrap() && store.is_durable(100));
}

#[test]
fn a_start_needs_only_the_last_segment() {
    let volume = Volume::default();
    let mut store = open(&volume);
    (0..5).for_each(|k| commit(&mut store, 500 * k..500 * k + 500, 10));
    lock(&volume).set_file("p0.decisions.0", None);

    let mut store = open(&volume);
    assert!(store.contains(3).unwrap() && record(&mut store, 2499).is_some());
    assert!(store.get(3).unwrap_err().to_string().contains("p0.decisions.0: damaged"));
}

#[test]
fn a_flipped_bit_is_harmless_or_reported() {
    let whole = Volume::default();
    commit(&mut open(&whole), [1, 5, 9], 20);

    let files = lock(&whole).files();
    for (name, content) in files {
        for at in (0..content.len()).filter(|at| at % 4096 < 300) {
            let volume = Volume::new(lock(&whole).clone().into());
            lock(&volume).flip_bit(&name, 8 * at + at % 8);
            let found =
                open_as(&volume, 1).map(|mut store| [1, 5, 9].map(|k| store.get(k).unwrap()));

            let is_whole =
                |found: &&Found| matches!(found, Found::Record(bytes) if *bytes == [7; 20]);
            let whole = found.as_ref().map(|found| found.iter().filter(is_whole).count()).ok();
            let expected = match (name.as_str(), at) {
                ("p0.decisions", _) => Some(3),
                (_, ..60) => Some(2),
                _ => None,
            };
            assert_eq!(whole, expected, "{name} at {at}");
            assert!(!found.iter().flatten().any(|found| matches!(found, Found::Nothing)));
        }
    }
}

#[test]
fn files_that_do_not_belong_to_the_log_are_refused() {
    let volume = Volume::default();
    commit(&mut open(&volume), [4], 1);
    let refusal = |result: Result<(), DiskError>| result.unwrap_err().to_string();

    assert!(refusal(open_as(&volume, 7).map(drop)).contains("another cluster"));
    assert!(refusal(open(&volume).check_log(false, &[])).contains("the log that belongs"));
    assert!(refusal(open(&volume).check_log(true, &[4, 5])).contains("older than the log"));
    open(&volume).check_log(true, &[4]).unwrap();
}
