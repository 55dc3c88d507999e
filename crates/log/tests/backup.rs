//! Backups of real replicas, and what a restore refuses. `BACKUP_MEGABYTES=200` makes the state
//! under load larger.

use crate::cluster::{Counters, add, configs, consenting, open, open_log};
use crate::members::{folder, with_disks};
use heardof_log::admin::{Access, Admin};
use heardof_log::{Backup, BackupError, Config, Entry, Log, OperationError, RestoreError, State};
use heardof_test_support::wait_until;
use std::path::Path;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};

const SECRET: &str = "sesame";

/// The same replica, listed alone, with another data directory.
fn alone(config: &Config, directory: &Path) -> Config {
    let [peer_addresses, client_addresses] =
        [&config.peer_addresses, &config.client_addresses].map(|all| vec![all[config.me].clone()]);
    Config {
        me: 0,
        peer_addresses,
        client_addresses,
        storage: Some(directory.into()),
        ..config.clone()
    }
}

fn state(log: &Log<Counters>) -> Counters {
    log.read(Clone::clone).wait().expect("it answers")
}

/// Takes backups at all replicas, through handles and connections, while each has a writer. Returns
/// the files, each with the counts that were acknowledged before it began.
fn back_up_under_load(
    logs: &[Log<Counters>],
    configs: &[Config],
    folder: &Path,
) -> Vec<(std::path::PathBuf, [u64; 3])> {
    let (acknowledged, is_over) = ([(); 3].map(|()| AtomicU64::new(0)), AtomicBool::new(false));
    let counts = || acknowledged.each_ref().map(|count| count.load(Ordering::SeqCst));
    let back_up = |k: usize| {
        let earlier = counts();
        wait_until("all writers go on", || {
            counts().iter().zip(earlier).all(|(now, earlier)| *now > earlier)
        });
        let (file, before) = (folder.join(format!("{k}.backup")), counts());
        let admin = Admin::new(
            &Access::of(SECRET, None).expect("no certificate is needed"),
            configs[0].client_addresses[k % 3].clone(),
        );
        let backup = if k.is_multiple_of(2) {
            logs[k % 3].backup(&file).wait()
        } else {
            admin.backup(&file)
        };
        backup.map(|backup| (backup, file, before))
    };
    let taken: Vec<_> = std::thread::scope(|scope| {
        for (k, (log, count)) in logs.iter().zip(&acknowledged).enumerate() {
            let is_over = &is_over;
            scope.spawn(move || {
                while !is_over.load(Ordering::SeqCst) {
                    count.store(
                        add(log, &format!("writer {k}"), 1).expect("a backup disturbs no write"),
                        Ordering::SeqCst,
                    );
                }
            });
        }
        let taken = scope.spawn(|| (0..4).map(back_up).collect()).join();
        is_over.store(true, Ordering::SeqCst);
        taken.expect("the writers go on")
    });
    let verified = taken.into_iter().map(|taken| taken.expect("a majority is up")).map(
        |(backup, file, before)| {
            assert_eq!(Backup::verify(&file).expect("it is intact"), backup);
            (file, before)
        },
    );
    verified.collect()
}

#[test]
#[ignore = "slow"]
fn a_backup_under_load_restores_to_a_new_cluster_that_old_members_cannot_join() {
    let megabytes = std::env::var("BACKUP_MEGABYTES")
        .map_or(2, |text| text.parse::<usize>().expect("a number of megabytes"));
    let folder = folder("backup");
    let old: Vec<Config> = with_disks(3, &folder)
        .into_iter()
        .map(|config| Config { secret: SECRET.into(), ..config })
        .collect();
    let mut logs = open(&old);
    (0..megabytes).for_each(|k| {
        _ = add(&logs[0], &format!("{k}{}", "x".repeat(1_000_000)), 1).expect("it is executed")
    });
    let backups = back_up_under_load(&logs, &old, &folder);
    let mut clusters = vec![logs[0].status().health.cluster.expect("it has an identity")];

    // An old member goes on, and calls each restored replica at the address of its lost peer.
    [0, 2].into_iter().for_each(|k| logs[k].close().wait().expect("it ends"));
    wait_until("it has no majority", || !logs[1].status().health.is_ready);
    let mut restored: Option<Log<Counters>> = None;
    for (k, (file, acknowledged)) in backups.iter().enumerate() {
        restored.iter().for_each(|log| log.close().wait().expect("it ends"));
        let config = alone(&old[0], &folder.join(format!("restored {k}")));
        let cluster = consenting(config.clone())
            .restore(file, Counters::default())
            .expect("it is a backup")
            .cluster;
        assert!(!clusters.contains(&cluster), "each restore has an identity of its own");
        clusters.push(cluster);
        let log = restored.insert(open_log(config).wait().expect("it is the only member"));
        let counts = state(log).counts;
        let found = [0, 1, 2].map(|writer| counts[&format!("writer {writer}")]);
        println!(
            "{}: acknowledged before it began {acknowledged:?}, restored {found:?}",
            file.display()
        );
        assert!(found.iter().zip(acknowledged).all(|(found, acknowledged)| found >= acknowledged));
        assert_eq!((counts.len(), log.status().health.cluster), (megabytes + 3, Some(cluster)));
    }
    let mut new = vec![restored.expect("there are backups")];
    logs[2] = open(&old[2..]).remove(0);
    assert_eq!((add(&logs[1], "old", 1), add(&new[0], "new", 1)), (Ok(1), Ok(1)));

    let contact = old[0].client_addresses[0].clone();
    for k in 1..3 {
        logs[k].close().wait().expect("it ends");
        let refusal =
            Log::<Counters>::join(alone(&old[k], &folder.join(k.to_string())), contact.clone())
                .wait()
                .expect_err("it is foreign");
        assert!(refusal.to_string().contains("belongs to another cluster"), "{refusal}");
        println!("old member {k}: {refusal}");
        new.push(
            Log::join(alone(&old[k], &folder.join(format!("new {k}"))), contact.clone())
                .wait()
                .expect("an empty replica joins"),
        );
    }
    println!("two empty replicas have joined");
    new[2].close().wait().expect("it ends");
    let stopped = open_log::<Counters>(old[2].clone())
        .wait()
        .map(|log| add(&log, "old", 1))
        .and_then(|answer| answer);
    println!("old member 2 at the address of a new one: {stopped:?}");
    assert!(stopped.is_err(), "an old member takes the place of a new one");
    assert_eq!(add(&new[1], "new", 1), Ok(2));
    assert_eq!(state(&new[0]), state(&new[1]));
    assert!(!state(&new[0]).counts.contains_key("old"));
}

#[derive(Clone, Default, serde::Serialize, serde::Deserialize)]
struct Other(u64);

impl State for Other {
    type Command = ();
    type Answer = ();
    fn apply(&mut self, (): (), _: &Entry) {}
}

#[test]
#[ignore = "slow"]
fn bad_files_and_used_directories_are_refused_before_anything_changes() {
    let folder = folder("refusals");
    let (running, file, bad) = (with_disks(1, &folder), folder.join("backup"), folder.join("bad"));
    let log = open(&running).remove(0);
    add(&log, "a", 1).expect("it is executed");
    log.backup(&file).wait().expect("it is written");
    log.backup(&file).wait().expect("a backup replaces an earlier one");
    let (bytes, config) =
        (std::fs::read(&file).expect("it is there"), alone(&running[0], &folder.join("new")));
    let refusal = |content: &[u8]| {
        std::fs::write(&bad, content).expect("there is room");
        consenting(config.clone())
            .restore(&bad, Counters::default())
            .expect_err("it is no intact backup")
            .to_string()
    };
    for at in 0..bytes.len() {
        assert!(refusal(&bytes[..at]).ends_with("the backup is truncated"), "{at} bytes");
        refusal(&[&bytes[..at], &[bytes[at] ^ 4], &bytes[at + 1..]].concat());
    }
    let records = &bytes[b"heardof backup 1\n".len()..];
    for (content, cause) in [
        ([&bytes[..], b"\n"].concat(), "damaged"),
        ([&bytes[..bytes.len() - 12], &[0; 12]].concat(), "damaged"),
        ([b"heardof backup 2\n", records].concat(), "a format that this release cannot read"),
        ([b"heardof backup 1\r\n", records].concat(), "converted"),
        (["\u{feff}".as_bytes(), &bytes].concat(), "converted"),
        (b"SQLite format 3\0".to_vec(), "another kind of file"),
    ] {
        assert!(refusal(&content).contains(cause), "{}", refusal(&content));
    }
    let restore = |config: &Config| consenting(config.clone()).restore(&file, Counters::default());
    assert!(matches!(
        consenting(config.clone()).restore(&file, Other(0)),
        Err(RestoreError::Rejected { .. })
    ));
    assert!(matches!(restore(&running[0]), Err(RestoreError::DirectoryNotEmpty { .. })));
    assert!(matches!(
        restore(&Config { storage: config.storage.clone(), ..configs(3).remove(0) }),
        Err(RestoreError::SeveralMembers(3))
    ));
    assert!(matches!(
        restore(&Config { storage: None, ..config.clone() }),
        Err(RestoreError::Config(_))
    ));
    assert!(!folder.join("new").exists());

    for occupied in [&bad, &folder] {
        assert!(matches!(
            log.backup(occupied).wait(),
            Err(OperationError::Backup(BackupError::Occupied(_)))
        ));
    }
    assert!(matches!(
        log.backup(folder.join("missing/backup")).wait(),
        Err(OperationError::Backup(BackupError::Io { .. }))
    ));
    assert_eq!(
        std::fs::read_dir(&folder).expect("it is there").count(),
        3,
        "no partial file is left"
    );
    assert_eq!(add(&log, "a", 1), Ok(2));
}
