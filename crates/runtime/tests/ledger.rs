//! The example `ledger` on four processes. p0 is faulty, and the others are killed in turn. With a
//! size, it also compares memory and restart time after that many heights and after ten times more:
//!
//! ```text
//! HEIGHTS=1000 cargo test --release -p heardof-runtime --test all -- --ignored --nocapture ledger::
//! ```

#[path = "../examples/ledger.rs"]
#[expect(dead_code, reason = "the test has its own command line")]
mod example;

use crate::support::Site;
use example::{Block, Member, audit};
use heardof::prelude::Pid;
use heardof_algorithms::Tendermint;
use heardof_core::describe::describe;
use heardof_core::value::digest_bytes;
use heardof_net::{FaultyOptions, Options, make_certificates, run_faulty};
use heardof_node::faulty::{Behaviour, Lie};
use heardof_runtime::{Cluster, Payload, TransportKind};
use heardof_test_support::deliberate_delay;
use std::io::{BufRead, BufReader, Write, stdin};
use std::path::Path;
use std::process::{Child, ChildStdout, Command, Stdio};
use std::time::{Duration, Instant};

const TEST: &str = "ledger::ledgers_are_equal_valid_and_certified_beside_a_faulty_member";
/// Makes the test program a member: its id, the addresses, and the directory of the site.
const ROLE: &str = "HEARDOF_LEDGER_MEMBER";
/// A member prints this when it has started, and when it has reached a height.
const DONE: &str = "the member is done";

fn cluster(addresses: &str, root: &Path) -> Cluster {
    let addresses = addresses.split(',').map(|address| address.parse().unwrap()).collect();
    let mut cluster = Cluster::local("ledger", TransportKind::Tls, addresses);
    cluster.round_timeout = Duration::from_millis(20);
    cluster.certificates = root.join("certificates");
    cluster.with_parameter("f", "1")
}

/// Runs to each height on its standard input, and exits when that is closed.
fn be_member(role: &str) {
    let [id, addresses, root] = role.splitn(3, ' ').collect::<Vec<_>>()[..] else { panic!() };
    let cluster = cluster(addresses, root.as_ref());
    if id == "0" {
        return be_faulty(&cluster);
    }

    let mut member =
        Member::start(cluster, id.parse().unwrap(), &Path::new(root).join(id)).unwrap();
    println!("{DONE}");
    for line in stdin().lines() {
        member.run(line.unwrap().parse().unwrap()).unwrap();
        println!("{DONE}");
    }
}

/// Equivocates, forges, withholds, and proposes four kinds of blocks. One of them is valid.
fn be_faulty(cluster: &Cluster) {
    type Consensus = Tendermint<Payload<Block>>;
    let mode =
        format!("{:016x} runtime 1 instances", describe::<Consensus>().unwrap().fingerprint());
    let behaviour = Behaviour::new(&[Lie::Twins, Lie::Favour, Lie::Forge, Lie::Claim], 1);
    let mut options = FaultyOptions::new(Options::new(digest_bytes(mode.as_bytes())), behaviour);
    options.checks_amnesia = true;

    let inputs = |height: u64, twin: usize| {
        let block = match (height / 4 + height / 20 * twin as u64) % 4 {
            0 => Block { height, transfers: vec![(1, 0, 4001)] },
            1 => Block { height: height + 1, transfers: vec![] },
            2 => Block { height, transfers: vec![(0, 4, 0)] },
            _ => Block { height, transfers: vec![(twin, 0, 0)] },
        };
        Payload::new(&block).ok()
    };
    let parent = std::thread::spawn(|| stdin().lines().count());
    println!("{DONE}");
    run_faulty::<Consensus>(cluster, Pid::new(0), &options, &inputs, &|| parent.is_finished())
        .unwrap();
}

struct Process {
    role: String,
    child: Child,
    output: BufReader<ChildStdout>,
}

impl Process {
    fn spawn(role: String) -> Process {
        let mut command = Command::new(std::env::current_exe().unwrap());
        command.args([TEST, "--exact", "--ignored", "--nocapture"]).env(ROLE, &role);
        command.env("HEARDOF_NEW_CLUSTER", "1");
        let mut child = command.stdin(Stdio::piped()).stdout(Stdio::piped()).spawn().unwrap();
        let output = BufReader::new(child.stdout.take().unwrap());
        Process { role, child, output }
    }

    fn order(&mut self, height: u64) {
        writeln!(self.child.stdin.as_ref().unwrap(), "{height}").unwrap();
    }

    fn wait(&mut self) {
        let is_done = (&mut self.output).lines().any(|line| line.unwrap().ends_with(DONE));
        assert!(is_done, "the member `{}` has exited", self.role);
    }

    fn kill(&mut self) {
        let _ = self.child.kill();
        let _ = self.child.wait();
    }

    /// Returns the time until the member has recovered.
    #[expect(clippy::disallowed_methods, reason = "it measures a real process")]
    fn restart(&mut self) -> Duration {
        self.kill();
        let began = Instant::now();
        *self = Process::spawn(self.role.clone());
        self.wait();
        began.elapsed()
    }

    /// Its resident memory, on Linux.
    fn kilobytes(&self) -> Option<f64> {
        let status = std::fs::read_to_string(format!("/proc/{}/status", self.child.id())).ok()?;
        status.split("VmRSS:").nth(1)?.split_whitespace().next()?.parse().ok()
    }
}

impl Drop for Process {
    fn drop(&mut self) {
        self.kill();
    }
}

/// Runs the correct members to a height. These ones are killed on the way, all at once.
fn run(correct: &mut [Process], height: u64, victims: &[usize]) {
    correct.iter_mut().for_each(|member| member.order(height));
    deliberate_delay(Duration::from_millis(20 + height * 37 % 100));

    victims.iter().for_each(|victim| correct[*victim].kill());
    for victim in victims {
        correct[*victim].restart();
        correct[*victim].order(height);
    }
    correct.iter_mut().for_each(Process::wait);
}

/// Applies the rules of the ledger without the code of the example.
fn assert_valid(blocks: &[Block]) {
    let mut balances = [1000_i128; 4];
    for (block, height) in blocks.iter().zip(0..) {
        assert_eq!(block.height, height);
        for &(payer, payee, amount) in &block.transfers {
            balances[payer] -= i128::from(amount);
            assert!(balances[payer] >= 0 && payee < 4, "{block:?}");
            balances[payee] += i128::from(amount);
        }
    }
}

#[test]
#[ignore = "slow"]
fn ledgers_are_equal_valid_and_certified_beside_a_faulty_member() {
    if let Ok(role) = std::env::var(ROLE) {
        return be_member(&role);
    }

    let size = std::env::var("HEIGHTS").ok().map(|heights| heights.parse().unwrap());
    let step: u64 = size.unwrap_or(6);
    let site = Site::new("ledger", 4);
    let addresses = site.addresses.iter().map(ToString::to_string).collect::<Vec<_>>().join(",");
    let cluster = cluster(&addresses, &site.directory);
    make_certificates(&cluster).unwrap();

    let role = |id| format!("{id} {addresses} {}", site.directory.display());
    let mut members = [0, 1, 2, 3].map(role).map(Process::spawn);
    members.iter_mut().for_each(Process::wait);
    let correct = &mut members[1..];

    // p1 runs without a break, so its memory shows any growth.
    let mut figures = vec![];
    for turn in 1..=10 {
        let victims: [&[usize]; 3] = [&[1, 2], &[1], &[2]];
        run(correct, turn * step, victims[turn as usize % 3]);
        if turn == 1 || turn == 10 {
            // The runtime first moves the last decisions out of its log.
            deliberate_delay(Duration::from_secs(size.map_or(0, |_| 2)));
            let memory = correct[0].kilobytes().unwrap_or(f64::NAN);
            let mut restarts = [0; 3].map(|_| correct[1].restart().as_secs_f64() * 1e3);
            restarts.sort_by(f64::total_cmp);
            println!("{} heights: {memory} KB, restart in {:.0} ms", turn * step, restarts[1]);
            figures.push([memory, restarts[1]]);
        }
    }
    let end = 10 * step + 8;
    run(correct, end, &[0, 1, 2]);

    let ledgers = ["1", "2", "3"].map(|id| audit(&cluster, &site.directory.join(id)).unwrap());
    assert_eq!(ledgers[0].len() as u64, end);
    assert!(ledgers.iter().all(|ledger| *ledger == ledgers[0]), "the ledgers differ");
    assert_valid(&ledgers[0]);

    let [memory, restart] = [0, 1].map(|k| figures[1][k] / figures[0][k]);
    println!("{end} certified blocks; memory {memory:.2} times, restart {restart:.2} times");
    assert!(size.is_none() || memory <= 1.5 && restart <= 1.5);
}
