//! The node's log file under each fault of a disk.

use super::*;

fn truncation(seed: u64) -> Truncation {
    if seed < 300 { Truncation::Unnoticed } else { Truncation::Refused }
}

fn entry(k: u64) -> Entry {
    Entry::State { round: k, bytes: vec![k as u8; 100] }
}

/// A disk on which `promised` batches are durable, and one is under way.
fn disk(seed: u64, weather: &FaultPlan, promised: u64, fired: &mut Fired) -> Disk {
    let mut disk = Disk::new(seed, Pid::new(1), 9, truncation(seed), weather);
    for k in 0..=promised {
        disk.put(k % 3, entry(k), Some(k));
        assert!(disk.begin() && !disk.begin());
        if k < promised {
            assert_eq!(disk.end(fired), Written::Durable(vec![(k % 3, k)]));
        }
    }
    disk
}

/// The last rounds that are found, after a crash; `None`: refused.
fn found(weather: &FaultPlan, seed: u64, fired: &mut Fired) -> Option<(Vec<u64>, bool)> {
    let mut disk = disk(seed, weather, 10, fired);
    disk.crash(fired);
    match disk.restart(fired) {
        Found::Entries { entries, forgot } => {
            let round = |entry: &Entry| {
                if let Entry::State { round, .. } = entry { *round } else { u64::MAX }
            };
            Some((entries.values().map(round).collect(), forgot))
        }
        Found::Refused { rightly, .. } => {
            assert!(rightly, "seed {seed}");
            None
        }
        Found::Wrong => panic!("seed {seed}: something else is believed"),
    }
}

const BEFORE: [u64; 3] = [9, 7, 8];
const AFTER: [u64; 3] = [9, 10, 8];

#[test]
fn an_honest_disk_gives_the_state_before_or_after() {
    for weather in [FaultPlan::default(), FaultPlan::default().with(FaultKind::TornWrite, 1000)] {
        let all: Vec<_> = (0..600)
            .map(|seed| found(&weather, seed, &mut Fired::default()).expect("nothing is damaged"))
            .collect();
        assert!(
            all.iter().all(|(rounds, forgot)| !forgot && (rounds == &BEFORE || rounds == &AFTER)),
            "{all:?}"
        );
        assert!(
            all.iter().any(|(rounds, _)| rounds == &BEFORE)
                && all.iter().any(|(rounds, _)| rounds == &AFTER)
        );
    }
}

#[test]
fn a_damaged_file_gives_one_of_them_or_is_refused() {
    for kind in [FaultKind::BitRot, FaultKind::Misdirected] {
        let (mut refused, mut fired) = (0, Fired::default());
        for seed in 0..300 {
            match found(&FaultPlan::default().with(kind, 1000), seed, &mut fired) {
                None => refused += 1,
                Some((rounds, forgot)) => assert!(
                    !forgot && (rounds == BEFORE || rounds == AFTER),
                    "{kind} {seed}: {rounds:?}"
                ),
            }
        }
        assert!(refused > 100 && fired.times(kind) == 300, "{kind}: {refused}");
    }
}

#[test]
fn a_lying_disk_forgets_and_that_is_noticed() {
    for kind in [FaultKind::LostSync, FaultKind::Rollback, FaultKind::TotalLoss] {
        let (mut forgetful, mut fired) = (0, Fired::default());
        for seed in 0..300 {
            let share = if kind == FaultKind::LostSync { 500 } else { 1000 };
            let (rounds, forgot) = found(&FaultPlan::default().with(kind, share), seed, &mut fired)
                .expect("nothing is damaged");
            assert_eq!(forgot, rounds != BEFORE && rounds != AFTER, "{kind} {seed}: {rounds:?}");
            forgetful += usize::from(forgot);
        }
        assert!(forgetful > 50 && fired.times(kind) > 100, "{kind}: {forgetful}");
    }
}

/// A batch is not forgotten by the disk as long as the file shows that there was one.
#[test]
fn what_the_file_shows_is_not_forgotten() {
    let disk = disk(1, &FaultPlan::default(), 3, &mut Fired::default());
    let truth = Truth::of(content(&disk.volume).file(&disk.name).unwrap());
    let mut bytes = truth.bytes.clone();
    assert!(truth.shows_more(&bytes, 2) && !truth.shows_more(&bytes, 3));

    bytes[truth.length() - 9] ^= 4;
    assert!(truth.shows_more(&bytes, 2), "one bit has changed");
    bytes[truth.length() - 8] ^= 4;
    assert!(!truth.shows_more(&bytes, 2));
    assert!(truth.shows_more(&bytes, 0), "one of the others is whole");
    bytes.truncate(truth.batches[2].start);
    assert!(!truth.shows_more(&bytes, 2));
}

#[test]
fn a_failed_sync_promises_nothing() {
    let mut fired = Fired::default();
    let weather = FaultPlan::default().with(FaultKind::SyncError, 1000);
    let mut disk = disk(1, &weather, 0, &mut fired);
    assert_eq!((disk.end(&mut fired), fired.times(FaultKind::SyncError)), (Written::Failed, 1));

    disk.crash(&mut fired);
    assert!(matches!(disk.restart(&mut fired), Found::Entries { forgot: false, .. }));
}

#[test]
fn a_log_survives_full_disks_and_crashes_while_it_is_filled_and_compacted() {
    let weather = FaultPlan::default().with(FaultKind::TornWrite, 300);
    let mut fired = Fired::default();
    let mut compactions = 0;
    let mut fills = 0;
    for seed in 280..320 {
        let mut disk = Disk::new(seed, Pid::new(1), 9, truncation(seed), &weather);
        let mut random = Random::new(seed);
        for k in 0..300 {
            disk.put(k % 3, entry(k), Some(k));
            assert!(disk.begin());
            if random.one_in(10) {
                disk.try_without_room();
            }

            if random.one_in(40) {
                disk.crash(&mut fired);
                let found = disk.restart(&mut fired);
                assert!(matches!(found, Found::Entries { forgot: false, .. }), "{seed}: {found:?}");
                continue;
            }

            let length = |disk: &Disk| disk.file.as_ref().unwrap().length() as usize;
            let before = length(&disk);
            assert_eq!(disk.end(&mut fired), Written::Durable(vec![(k % 3, k)]), "seed {seed}");
            compactions += usize::from(length(&disk) < before);
            fills +=
                usize::from(content(&disk.volume).file(&disk.name).unwrap().len() > length(&disk));
        }
    }
    assert!(compactions > 20 && fills > 20, "{compactions} compactions, {fills} fills");
}

/// A start is killed at each of its steps. The next one has no room for a compaction.
#[test]
fn a_log_that_is_continued_has_a_durable_name() {
    for seed in 0..20 * MAX_CHANGES {
        let mut fired = Fired::default();
        let mut disk = disk(seed, &FaultPlan::default(), 3, &mut fired);
        content(&disk.volume).changes_left = Some(seed % MAX_CHANGES);
        drop(disk.open());
        content(&disk.volume).detach();

        disk.set_full(true);
        disk.file = Some(disk.open().unwrap().disk);
        disk.set_full(false);
        assert_eq!(disk.end(&mut fired), Written::Durable(vec![(0, 3)]));

        disk.crash(&mut fired);
        let found = disk.restart(&mut fired);
        assert!(matches!(found, Found::Entries { forgot: false, .. }), "seed {seed}: {found:?}");
    }
}
