//! Processes of the operating system that crash and come back, and disks that are full, cannot be
//! written, or rot.

use heardof_net::reserve_addresses;
use heardof_test_support::not_tested;
use std::fs;
use std::io::{BufRead, BufReader};
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Output, Stdio};

const PROGRAM: &str = env!("CARGO_BIN_EXE_heardof");

/// An empty folder for the test of this name.
fn folder(name: &str) -> PathBuf {
    let folder = Path::new(env!("CARGO_TARGET_TMPDIR")).join("restarts").join(name);
    // It is there only if the test ran before.
    let _ = fs::remove_dir_all(&folder);
    fs::create_dir_all(&folder).expect("the target folder is writable");
    folder
}

fn heardof(folder: &Path, line: &str) -> Command {
    let mut command = Command::new(PROGRAM);
    command.args(line.split_whitespace()).current_dir(folder);
    command
}

/// `cluster.toml`: so many processes of LastVoting that come back from their disks.
fn cluster_file(folder: &Path, n: usize) {
    let mut text = "cluster = \"disks\"\nround_timeout = \"1ms\"\nrecovery = \
                    \"disk\"\n[parameters]\nfirst = 0\nshortcut = false\n"
        .to_string();
    for (id, address) in
        reserve_addresses(n).expect("there are free ports").leak().iter().enumerate()
    {
        text += &format!("[[process]]\nid = {id}\naddress = \"{address}\"\n");
    }
    fs::write(folder.join("cluster.toml"), text).expect("the folder is writable");
}

/// The number behind these words in what was printed.
fn count(printed: &str, words: &str) -> usize {
    let (_, behind) = printed.rsplit_once(words).unwrap_or_else(|| panic!("{words}: {printed}"));
    let digits = behind.split(|c: char| !c.is_ascii_digit()).next().unwrap_or_default();
    digits.parse().unwrap_or_else(|_| panic!("{words}: {printed}"))
}

/// A cluster that decides at once is hit by no kill, and how many do is a matter of chance. So it
/// runs until there were enough.
#[test]
#[ignore = "slow"]
fn a_cluster_whose_processes_are_killed_again_and_again_decides_once() {
    const MOST_RUNS: usize = 200;
    let here = folder("killed");
    let (mut hit, mut back, mut seed) = (0, 0, 0);
    while hit <= 3 || back <= 3 {
        seed += 1;
        assert!(
            seed <= MOST_RUNS,
            "in {MOST_RUNS} runs {hit} kills hit an undecided process, and {back} processes came \
             back into a round"
        );
        let output = heardof(
            &here,
            &format!(
                "cluster last_voting -n 5 --loss 0.4 --restarts 4 --storage votes --timeout 10m \
                 --seed {seed}"
            ),
        )
        .output();
        let output = output.expect("the program starts");
        let printed = String::from_utf8_lossy(&output.stdout);
        assert_eq!(
            output.status.code(),
            Some(0),
            "{printed}{}",
            String::from_utf8_lossy(&output.stderr)
        );
        hit += count(&printed, "kills that hit an undecided process: ");
        back += count(&printed, "processes that recovered into a round: ");
    }
    assert_eq!(
        fs::read_dir(here.join("votes")).expect("it was asked for").count(),
        0,
        "nothing is left where all was well"
    );
}

/// A log whose content may have been durable and cannot be read is not used, whatever the process
/// could say without it.
#[test]
fn a_process_whose_log_has_rotted_does_not_vote() {
    let here = folder("rotten");
    cluster_file(&here, 2);
    let start = || {
        heardof(&here, "run last_voting --cluster cluster.toml --id 0 --storage votes --wait 50ms")
            .env("HEARDOF_NEW_CLUSTER", "1")
            .output()
            .expect("the program starts")
    };
    let refused = |output: &Output, words: &[&str]| {
        let said = String::from_utf8_lossy(&output.stderr);
        assert!(
            output.status.code() == Some(2)
                && said.lines().count() == 1
                && words.iter().all(|word| said.contains(word)),
            "{said}"
        );
    };
    refused(&start(), &["no other process was heard"]);
    let path = here.join("votes/p0.log");
    let mut log = fs::read(&path).expect("it has begun one");
    log[7] ^= 4;
    fs::write(&path, log).expect("written");
    refused(&start(), &["votes/p0.log: damaged at byte 0", "refuses to vote with this log"]);
}

/// A process in the folder, with a file system of its own mounted at `disk`: `options` say of what
/// kind, `before` runs first. `None`, and a word why, where the system does not allow that.
fn with_a_disk(folder: &Path, options: &str, before: &str, line: &str) -> Option<Child> {
    fs::create_dir_all(folder.join("disk")).expect("the folder is writable");
    let mount = format!("mount -t tmpfs -o {options} none disk");
    let isolated = |script: &str| {
        let mut command = Command::new("unshare");
        command
            .args(["--user", "--map-root-user", "--mount", "sh", "-c", script])
            .current_dir(folder);
        command
    };
    if !isolated(&mount).output().is_ok_and(|output| output.status.success()) {
        not_tested("mounting a tmpfs needs `unshare` and user namespaces");
        return None;
    }
    let mut command = isolated(&format!("{mount} && {before} && exec '{PROGRAM}' {line}"));
    Some(command.stdout(Stdio::piped()).stderr(Stdio::piped()).spawn().expect("it has just worked"))
}

#[test]
fn a_disk_that_cannot_be_written_is_named() {
    let here = folder("read-only");
    cluster_file(&here, 2);
    let line = "run last_voting --cluster cluster.toml --id 0 --storage disk --new-cluster";
    let Some(child) = with_a_disk(&here, "ro", "true", line) else { return };
    let output = child.wait_with_output().expect("it ends");
    let said = String::from_utf8_lossy(&output.stderr);
    assert_eq!((output.status.code(), said.lines().count()), (Some(2), 1), "{said}");
    assert!(
        said.starts_with("error: disk/p0.lock: p0 cannot persist its state: Read-only file system"),
        "{said}"
    );
}

/// Two of five processes go on for ever. p0 has two blocks of 4 KiB, one of which is taken: soon
/// the disk is full. It is killed there, comes back from its log, though there is no room for
/// another one, says again that it waits, and goes on when there is room. When the others come, all
/// decide.
#[test]
#[ignore = "slow"]
fn a_process_on_a_full_disk_waits_for_room_even_if_it_crashes_there() {
    let here = folder("full-disk");
    cluster_file(&here, 5);
    let run = |id: usize| {
        format!("run last_voting --cluster cluster.toml --json --wait 60s --linger 5s --id {id}")
    };
    let first = format!("{} --storage disk --new-cluster", run(0));
    let until_full = format!(
        "head -c 4096 /dev/zero > disk/ballast && mkfifo events && {{ '{PROGRAM}' {first} > \
         events & }} && while read -r event; do case $event in *disk_full*) kill -9 $!; break;; \
         esac; done < events"
    );
    let Some(mut child) = with_a_disk(&here, "size=8k", &until_full, &first) else { return };
    let other = |id: usize| {
        heardof(&here, &format!("{} --storage votes --new-cluster", run(id)))
            .stdout(Stdio::piped())
            .spawn()
            .expect("it starts")
    };
    let mut others = vec![other(1)];
    let (mut events, mut ended) = (vec![], String::new());
    for line in BufReader::new(child.stdout.take().expect("piped")).lines() {
        let line = line.expect("text");
        let is = |event: &&str| line.contains(&format!("\"event\":\"{event}\""));
        let known =
            ["recovered", "entered", "disk_full", "disk_has_room", "output", "forwarded", "end"];
        let event = known.into_iter().find(is).unwrap_or_else(|| panic!("{line}"));
        match event {
            // The disk is in a place of its own, which one comes to through the process.
            "disk_full" if !events.contains(&event) => {
                let disk = PathBuf::from(format!(
                    "/proc/{}/root{}",
                    child.id(),
                    here.join("disk").display()
                ));
                fs::remove_file(disk.join("ballast")).expect("it is there");
            }
            "disk_has_room" if !events.contains(&event) => {
                others.extend([other(2), other(3), other(4)])
            }
            "end" => ended = line.clone(),
            _ => {}
        }
        events.push(event);
    }
    let decided = |child: Child| {
        let output = child.wait_with_output().expect("it ends");
        assert_eq!(
            output.status.code(),
            Some(0),
            "{events:?}{}",
            String::from_utf8_lossy(&output.stderr)
        );
    };
    decided(child);
    others.into_iter().for_each(decided);
    assert_eq!(events[..4], ["recovered", "entered", "disk_full", "disk_has_room"]);
    assert!(!ended.contains("\"full_disk\":0"), "it is counted: {ended}");
}
