//! Wrong directories, host names, a lost majority, and a commit that only a dead process knows.

use crate::support::{Site, all, assert_says};
use heardof_algorithms::Raft;
use heardof_runtime::{Batch, Cluster, Event, Notice, Runtime};
use heardof_test_support::wait_until;
use std::path::Path;
use std::sync::mpsc;

type Log = Runtime<Raft<Batch<String>>>;

fn start(site: &Site) -> Vec<Log> {
    let logs: Vec<Log> = site.all(|id| site.on_disk(id).start(()));
    all(logs.iter().map(|log| log.submit("first".into())).collect());
    logs
}

fn restart(site: &Site, id: usize) -> Log {
    site.on_disk(id).start(()).wait().unwrap()
}

fn close(logs: &[Log]) {
    all(logs.iter().map(Log::close).collect());
}

fn copy(from: &Path, to: &Path) {
    std::fs::create_dir_all(to).unwrap();
    for file in std::fs::read_dir(from).unwrap().map(Result::unwrap) {
        std::fs::copy(file.path(), to.join(file.file_name())).unwrap();
    }
}

#[track_caller]
fn assert_stops(site: &Site, id: usize, words: &str) {
    let ended = site.on_disk(id).start(()).wait().and_then(|log: Log| log.ended().wait());
    assert!(ended.as_ref().is_err_and(|error| error.to_string().contains(words)), "{ended:?}");
}

#[test]
fn the_directory_of_an_earlier_cluster_is_refused() {
    let site = Site::new("earlier", 3);
    close(&start(&site));
    copy(&site.directory.join("2"), &site.directory.join("kept"));
    for id in ["0", "1", "2"] {
        std::fs::remove_dir_all(site.directory.join(id)).unwrap();
    }

    let logs = start(&site);
    close(&logs[2..]);
    copy(&site.directory.join("kept"), &site.directory.join("2"));
    assert_stops(&site, 2, "belongs to another cluster");
    assert_eq!(logs[0].submit("goes on".into()).wait(), Ok(3));
}

#[test]
#[ignore = "slow"]
fn a_process_with_another_history_stops() {
    let site = Site::new("histories", 3);
    let mut logs = start(&site);
    close(&logs[1..]);
    copy(&site.directory.join("1"), &site.directory.join("kept"));
    logs[1] = restart(&site, 1);
    logs[0].submit("acknowledged".into()).wait().unwrap();
    close(&logs);

    copy(&site.directory.join("kept"), &site.directory.join("1"));
    let logs = [1, 2].map(|id| restart(&site, id));
    all(logs.iter().map(|log| log.submit("other".into())).collect());
    assert_stops(&site, 0, "p1, p2 have committed a different log");
    assert_eq!(logs[0].submit("goes on".into()).wait(), Ok(5));
}

#[test]
#[ignore = "slow"]
fn survivors_commit_what_a_dead_leader_has_replicated() {
    let site = Site::new("survivors", 3);
    let logs = start(&site);
    close(&logs[2..]);

    // p1 has the entry on its disk, and cannot learn of the commit before it has answered.
    let directory = site.directory.clone();
    let length = logs[0].read(|raft| raft.log.len()).wait().unwrap();
    let copied = logs[1].wait_for(move |raft| {
        (raft.log.len() > length).then(|| copy(&directory.join("1"), &directory.join("kept")))
    });
    let index = logs[0].submit("paid".into()).wait().unwrap();
    copied.wait().unwrap();
    close(&logs);

    copy(&site.directory.join("kept"), &site.directory.join("1"));
    for log in &[1, 2].map(|id| restart(&site, id)) {
        log.wait_for(move |raft| (raft.applied.len() > length).then_some(())).wait().unwrap();
        assert_eq!(log.commands().from(index).wait(), Ok((index, "paid".into())));
    }
}

#[test]
#[ignore = "slow"]
fn a_lost_majority_shows_in_events_and_health() {
    let site = Site::new("health", 2);
    let (sender, events) = mpsc::channel();
    let first = site.on_disk(0).on_event(move |event| _ = sender.send(event.clone())).start(());
    let mut logs: Vec<Log> = all(vec![first, site.on_disk(1).start(())]);
    let expect = |notice: Notice| {
        let next = || events.recv_timeout(std::time::Duration::from_secs(30)).ok();
        assert!(std::iter::from_fn(next).any(|event| event == Event::Notice(notice.clone())));
    };
    logs[0].submit("first".into()).wait().unwrap();

    close(&logs[1..]);
    expect(Notice::NoMajority(vec![site.cluster.process(1).unwrap()]));
    assert!(logs.iter().all(|log| !log.health().is_ready));

    logs[1] = restart(&site, 1);
    expect(Notice::MajorityRestored);
    assert!(logs[0].health().is_ready && logs[0].health().cluster.is_some());
}

#[test]
#[ignore = "slow"]
fn a_process_that_hangs_or_closes_is_not_ready() {
    let site = Site::new("hung", 1);
    let log = restart(&site, 0);
    let hang = || {
        wait_until("it is ready", || log.health().is_ready);
        let (release, released) = mpsc::channel::<()>();
        let (hangs, has_hung) = mpsc::channel();
        let _read = log.read(move |_| (hangs.send(()), released.recv()));
        has_hung.recv().unwrap();
        release
    };

    let release = hang();
    wait_until("it is not ready", || !log.health().is_ready);
    drop(release);

    let release = hang();
    let closed = log.close();
    assert!(!log.health().is_ready);
    drop(release);
    closed.wait().unwrap();
}

#[test]
fn processes_find_each_other_by_host_names() {
    let mut site = Site::new("names", 3);
    let entries = site.cluster.addresses.iter().enumerate().map(|(id, address)| {
        format!("[[process]]\nid = {id}\naddress = 'localhost:{}'\n", address.port())
    });
    let text = "cluster = 'a'\ntransport = 'tcp'\nrecovery = 'disk'\n".to_string();
    site.cluster = Cluster::parse("cluster.toml", &(text + &entries.collect::<String>())).unwrap();

    let logs = start(&site);
    assert_eq!(logs[2].submit("last".into()).wait(), Ok(3));
    assert_says(site.on_disk::<Raft<Batch<String>>>(0).start(()), "already running");
}
