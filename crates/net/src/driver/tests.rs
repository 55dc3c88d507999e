//! A process whose disk is full, or fails, beside one whose disk is well. They need each other:
//! LastVoting wants a majority of two.

use super::*;
use crate::disk::tests::{Fails, Told, folder};
use crate::{TransportKind, reserve_addresses};
use heardof_algorithms::LastVoting;
use heardof_core::trace::{Trace, fingerprint, replay};
use std::path::Path;

type Algorithm = LastVoting<u64>;

/// Runs p1 as usual and p0 as told; they decide the same, and their traces replay. What became of
/// p0.
fn pair(name: &str, first: impl FnOnce(&Cluster, &Options) -> Outcome) -> Outcome {
    let folder = folder(name);
    std::fs::create_dir_all(&folder).expect("a folder");
    let addresses = reserve_addresses(2).expect("free ports").leak();
    let cluster = Cluster::local(name, TransportKind::Udp, addresses)
        .with_parameter("first", "p0")
        .with_parameter("shortcut", "false");
    let options = |k: usize| Options {
        trace: Some(folder.join(format!("{k}.trace"))),
        storage: Some(folder.clone()),
        time_limit: Some(Duration::from_secs(60)),
        ..Options::new(fingerprint::<Algorithm>(""))
    };
    let [outcome, other] = std::thread::scope(|scope| {
        let other = scope.spawn(|| {
            run::<Algorithm>(&cluster, Pid::new(1), 5, &options(1), &mut |_| ())
                .expect("its disk is well")
        });
        [first(&cluster, &options(0)), other.join().expect("no panic")]
    });
    assert_eq!((&outcome.ending, &other.ending), (&Ending::Retired, &Ending::Retired));
    assert_eq!(outcome.outputs[0].1, other.outputs[0].1);
    let read = |path: &Path| {
        Trace::parse("a trace", &std::fs::read_to_string(path).expect("written")).expect("whole")
    };
    let traces = [0, 1].map(|k| read(&options(k).trace.expect("asked for")));
    assert_eq!(
        replay::<Algorithm>(&traces, fingerprint::<Algorithm>("")).expect("one run").mismatches,
        []
    );
    std::fs::remove_dir_all(&folder).expect("removed");
    outcome
}

/// Runs p0 on a disk that fails so; what it said of it.
fn on_a_disk_that_fails(
    cluster: &Cluster,
    options: &Options,
    told: Told,
) -> (Result<Outcome, NetError>, Vec<&'static str>) {
    let (me, mut said) = (Pid::new(0), vec![]);
    let identity = Identity::of::<Algorithm>(cluster, me, options.fingerprint).expect("parameters");
    let mut opened =
        Host::open(cluster, &identity, options.storage.as_deref(), 0, Truncation::Unnoticed)
            .expect("a folder and a port");
    Fails::on(opened.0.disk.as_mut().expect("it has a folder"), told);
    let outcome = run_on::<Algorithm>(opened, cluster, me, 4, options, &mut |news| match news {
        Event::DiskFull => said.push("full"),
        Event::DiskHasRoom => said.push("has room"),
        _ => {}
    });
    (outcome, said)
}

#[test]
fn a_full_disk_is_told_and_counted_and_the_process_goes_on_when_there_is_room() {
    let outcome = pair("driver-full", |cluster, options| {
        let (outcome, said) =
            on_a_disk_that_fails(cluster, options, Told { full: 2..5, ..Told::default() });
        assert_eq!(said, ["full", "has room"]);
        outcome.expect("it waits")
    });
    assert_eq!((outcome.full_disk, outcome.recovered), (3, None));
}

#[test]
fn a_process_whose_disk_fails_ends_and_comes_back_from_what_is_there() {
    let outcome = pair("driver-fails", |cluster, options| {
        // The first sync is that of round 0.
        let (outcome, _) =
            on_a_disk_that_fails(cluster, options, Told { fails: Some(3), ..Told::default() });
        let error = outcome.expect_err("nobody knows what is on the disk").to_string();
        assert!(error.contains("p0.log: p0 cannot persist its state: as asked"), "{error}");
        run::<Algorithm>(cluster, Pid::new(0), 4, options, &mut |_| ())
            .expect("the disk is well again")
    });
    // Where that is depends on how many rounds p0 was late, and so left at once.
    assert!(
        outcome.full_disk == 0 && outcome.recovered.is_some_and(|round| round > 0),
        "{outcome:?}"
    );
}
