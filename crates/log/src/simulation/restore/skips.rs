//! A command that stops the replicas, and the recovery that skips it. For example, two stores hang
//! in it and the third one finishes it: then it must not be skipped.

use super::forks::Source;
use crate::activity::Unfinished;
use crate::platform::environment::lock;
use crate::run::Skip;
use crate::simulation::application::poll;
use crate::simulation::defects::Obstacle;
use crate::simulation::ledger::Command;
use crate::simulation::operator::RECOVERY_TIME;
use crate::simulation::volume::{Content, Mount};
use crate::simulation::world::{Crash, Shape, World, address};
use crate::simulation::{PEER_PORT, TIMEOUT};
use crate::{Batches, Ordering};
use heardof_algorithms_log::{Raft, StableLog};
use heardof_test_support::by_tier;
use std::path::Path;
use std::task::Poll;

/// The id of the command. Its neighbours are proposed with it.
const STUCK: u32 = 101;

impl World {
    fn obstruct(&mut self, host: usize) {
        let obstacle = match self.random.below(3) {
            0 => Obstacle::Error,
            1 => Obstacle::Panic,
            _ => Obstacle::Hang(self.hosts[host].process()),
        };
        lock(&self.hosts[host].volume).defects.obstacle = Some((STUCK, obstacle));
    }

    /// Returns the ids that were acknowledged.
    fn propose_around_obstacle(&mut self) -> Vec<u32> {
        let proposer = self.random.below(3) as usize;
        self.run_until(RECOVERY_TIME, |world| world.handle(proposer).is_some());
        let log = self.handle(proposer).expect("the cluster is whole");
        let propose = |id| (id, log.propose(Command { id, amount: 1, ..Command::default() }));
        let answers = [STUCK - 1, STUCK, STUCK + 1].map(propose);
        self.run_for(40 * TIMEOUT);

        let acknowledged = answers.into_iter().filter_map(|(id, mut answer)| {
            matches!(poll(&mut answer), Poll::Ready(Ok(_))).then_some(id)
        });
        acknowledged.collect()
    }

    fn unfinished(&self, host: usize) -> Option<u64> {
        let files = Mount::new(&self.hosts[host].volume);
        Unfinished::read(&files, Path::new("data")).unwrap().map(|position| position.index)
    }

    fn expect_refused_skip(&mut self, contents: &[Content], skip: &Skip, expected: &str) {
        self.mount(0, &contents[0]);
        let result = self.attempt_fork(&Source::Skipping(contents.into(), skip.clone()));
        assert!(result.as_ref().is_err_and(|why| why.contains(expected)), "{skip:?}: {result:?}");
        assert!(self.content(0).files() == contents[0].files(), "a refusal changes the directory");
    }

    /// Returns what has happened.
    fn skip_command(&mut self) -> &'static str {
        self.suspend_oracle();
        self.make_whole();
        (1..4).for_each(|id| self.write_directly(0, id));

        let finisher = self.random.one_in(3).then(|| self.random.below(3) as usize);
        (0..3).filter(|host| Some(*host) != finisher).for_each(|host| self.obstruct(host));
        let acknowledged = self.propose_around_obstacle();
        let closed = finisher.filter(|_| self.random.one_in(2));
        closed.into_iter().for_each(|host| self.terminate(host));
        for host in 0..3 {
            let crash = self.random.pick(&[Crash::Process, Crash::Power]);
            self.crash(host, crash);
            // A start must not stop at the command before the recovery does.
            lock(&self.hosts[host].volume).defects.obstacle = None;
        }

        let contents = [0, 1, 2].map(|host| self.content(host));
        let records = [0, 1, 2].map(|host| self.unfinished(host));
        let index = records.into_iter().flatten().next().expect("a replica meets the command");
        let mut skip = Skip { indices: [index].into(), assumed: vec![] };
        if records.contains(&None) {
            self.expect_refused_skip(&contents, &skip, "so it is not skipped");
        }

        let unknown = (0..3).filter(|host| records[*host].is_none());
        skip.assumed = unknown.map(|host| address(PEER_PORT, host).to_string()).collect();
        if closed.is_some() && acknowledged.contains(&STUCK) {
            self.expect_refused_skip(&contents, &skip, "has finished the command");
            return "a finished command";
        }
        if finisher.is_some() {
            return "no evidence";
        }
        let neighbour = Skip { indices: [index - 1].into(), ..skip.clone() };
        self.expect_refused_skip(&contents, &neighbour, "no directory records");

        self.fork_with_kills(&Source::Skipping(contents.into(), skip));
        self.expect_skipped(&acknowledged);
        "a skipped command"
    }

    /// Neither the recovered replica, also after a restart, nor a new member executes the command.
    fn expect_skipped(&mut self, acknowledged: &[u32]) {
        self.crash(0, Crash::Power);
        (1..3).for_each(|host| self.hosts[host].machine.is_foreign.set(true));
        self.mount(1, &Content::default());
        self.hosts[1].is_joiner = true;
        for host in 0..2 {
            lock(&self.hosts[host].volume).defects.obstacle = Some((STUCK, Obstacle::Error));
            self.start(host);
            let votes = self.run_until(RECOVERY_TIME, |world| world.hosts[host].view().votes);
            assert!(votes, "{}", self.describe());
        }

        self.write_directly(1, 4);
        let executed = self.read_ledger(0).executed;
        assert_eq!(executed, self.read_ledger(1).executed);
        assert!(executed.starts_with(&[1, 2, 3]) && !executed.contains(&STUCK), "{executed:?}");
        assert!(acknowledged.iter().all(|id| executed.contains(id)), "a write is lost");
    }
}

/// Three replicas whose stores stamp their commands.
fn world(seed: u64) -> World {
    let shape =
        Shape { replicas: 3, has_disks: true, is_typed: true, has_store: true, size_divisor: 64 };
    let world = World::new(seed, shape);
    world.hosts.iter().for_each(|host| lock(&host.volume).defects.stamp = Some(7));
    world
}

#[test]
#[ignore = "slow"]
fn a_recovery_skips_only_what_no_replica_has_finished() {
    let algorithms = [Ordering::of::<Raft<Batches>>(), Ordering::of::<StableLog<Batches>>()];
    let run = |seed: u64| {
        println!("seed {seed}");
        let mut world = world(seed);
        world.use_orderings(algorithms.get(seed as usize % 3).cloned().into_iter().collect());
        world.skip_command()
    };
    let outcomes: Vec<_> = (0..by_tier(36, 900)).map(run).collect();
    for outcome in ["a finished command", "no evidence", "a skipped command"] {
        assert!(outcomes.contains(&outcome), "{outcome}: {outcomes:?}");
    }
}

#[test]
fn a_replay_finds_the_stamp_of_the_proposer() {
    let mut world = world(1);
    world.suspend_oracle();
    lock(&world.hosts[1].volume).defects.stamp = Some(8);
    (0..3).for_each(|host| world.start(host));
    world.write_directly(0, 1);

    world.crash(1, Crash::Power);
    world.start(1);
    for host in 0..3 {
        assert_eq!(world.read_ledger(host).executed, [1]);
        let seen = lock(&world.hosts[host].volume).defects.seen_stamps.clone();
        assert_eq!(seen, [Some(7)].into(), "host {host}");
    }
}
