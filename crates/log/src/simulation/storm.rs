//! One run: a cluster and its faults, drawn from a seed.
//!
//! A run contains everything that the log has to survive. It never loses the data of so many
//! replicas that no majority remembers.

use super::failing_node::Algorithms;
use super::lockstep::Recordings;
use super::oracle::Coverage;
use super::runbook::{Procedure, Runbook};
use super::world::{Crash, Host, Shape, World};
use super::{MS, TIMEOUT};
use crate::Ordering;
use crate::platform::environment::lock;
use heardof_sim::platform::{Cut, DeadPorts, Random, Weather};

const MAX_MEMBERS: usize = 6;
const FAULTS_PER_RUN: u64 = 5;
/// One of so many seeds follows a procedure of the book.
const SEEDS_PER_PROCEDURE: u64 = 7;
/// One of so many has empty or misplaced directories instead.
const SEEDS_PER_MISPLACEMENT: u64 = 21;

#[derive(Clone, Copy, Debug)]
enum Fault {
    Weather,
    DeadConnections,
    Pause,
    Crash,
    CrashAll,
    CrashInWrite,
    Restart,
    FullDisk,
    LoseData,
    LoseDirectory,
    Join,
    Remove,
    ForeignDirectory,
    Damage,
    WrongProgram,
    Panic,
    CrashAfterInstall,
    WrongStore,
    LoseLog,
    OldLog,
    Learner,
    StateDefect,
    Transfer,
    Snapshot,
    Backup,
}

const IN_MEMORY: &[Fault] = &[
    Fault::Weather,
    Fault::Weather,
    Fault::DeadConnections,
    Fault::Pause,
    Fault::LoseData,
    Fault::LoseData,
    Fault::Panic,
    Fault::Transfer,
    Fault::Backup,
];
const ON_DISK: &[Fault] = {
    use Fault::*;
    &[
        Weather,
        Weather,
        Weather,
        DeadConnections,
        Pause,
        Crash,
        Crash,
        CrashAll,
        CrashAll,
        CrashInWrite,
        CrashInWrite,
        Restart,
        FullDisk,
        LoseData,
        LoseData,
        LoseDirectory,
        Join,
        Join,
        Join,
        Remove,
        Remove,
        ForeignDirectory,
        Damage,
        WrongProgram,
        StateDefect,
        Panic,
        Transfer,
        Snapshot,
        Backup,
        Backup,
    ]
};

/// Two in five faults of a cluster with its state on disk.
const OF_STORES: &[Fault] = &[
    Fault::CrashAll,
    Fault::CrashInWrite,
    Fault::CrashAfterInstall,
    Fault::WrongStore,
    Fault::WrongStore,
    Fault::LoseLog,
    Fault::OldLog,
    Fault::Learner,
    Fault::StateDefect,
    Fault::StateDefect,
    Fault::StateDefect,
    Fault::StateDefect,
];

impl World {
    /// Draws the behaviour of the network and the machines. Each kind of fault is on a third of the
    /// time.
    pub(super) fn change_weather(&mut self) {
        let (now, hosts, random) = (self.now(), self.hosts.len() as u64, &mut self.random);
        let mut draw = |most: u64| if random.one_in(3) { random.below(most) } else { 0 };
        let (loss, twice, stale, flipped, jitter) =
            (draw(40), draw(30), draw(10), draw(10), MS / 5 + draw(60 * MS));
        let min_delay = MS / 20 + draw(2) * draw(100 * MS);
        self.task_delay = MS + draw(10 * TIMEOUT);
        for host in &mut self.hosts {
            host.skew = draw(3_600_000);
            host.machine.turn_time.set(draw(2 * MS));
            host.machine.sync_time.set(MS + draw(2) * draw(6 * TIMEOUT));
        }
        let (one, other, mask) =
            (random.below(hosts) as usize, random.below(hosts) as usize, random.number());
        let cuts = [
            Cut::Split(mask),
            Cut::Bridge(mask, one),
            Cut::Isolate(one),
            Cut::OneWay(one, other),
            Cut::Deaf(one),
            Cut::Flap(one),
            Cut::Clog(one),
        ];
        let cut =
            cuts.get(random.below(12) as usize).map(|cut| (now + random.below(20 * TIMEOUT), *cut));
        let weather = Weather { min_delay, jitter, loss, twice, stale, flipped, cut };
        self.trace(format_args!("{weather:?}"));
        self.network.borrow_mut().weather = weather;
    }

    /// The open connections to one member or to all die silently, perhaps while it fetches a state.
    fn kill_connections(&mut self, host: usize, may_stay_behind: bool) {
        if may_stay_behind && self.random.one_in(3) {
            self.make_whole();
            self.leave_behind(host, Crash::Process);
            self.task_delay = TIMEOUT;
            self.start(host);
            if self.run_until(10 * TIMEOUT, |world| world.hosts[host].machine.is_fetching.get()) {
                self.count("dead connections in a transfer");
            }
        }

        self.count("dead connections");
        let hosts = if self.random.one_in(2) { vec![host] } else { self.members() };
        let ports = DeadPorts::draw(&mut self.random);
        self.network.borrow_mut().kill_connections(&hosts, ports);
    }

    fn crash_and_restart(&mut self, hosts: &[usize]) {
        for _ in 0..self.random.pick(&[1, 1, 1, 3]) {
            let crash = self.random.pick(&[Crash::Process, Crash::Power, Crash::Power]);
            hosts.iter().for_each(|host| self.crash(*host, crash));
            let (down, up) =
                (self.random.pick(&[0, TIMEOUT, 10 * TIMEOUT]), self.random.below(2 * TIMEOUT));
            self.run_for(down);
            for host in hosts {
                self.start(*host);
                let pause = self.random.pick(&[0, MS, 10 * MS]);
                self.run_for(pause);
            }
            self.run_for(up);
        }
        if self.random.one_in(3) {
            self.await_answers();
        }
    }

    /// Crashes a member, or all, just after it has entered a segment by a seal or by a snapshot.
    fn crash_at_seal(&mut self, pending_removals: usize) {
        let members = self.members();
        let host = self.random.pick(&members);
        if members.len() >= 3 && pending_removals == 0 && self.random.one_in(8) {
            self.make_whole();
            self.leave_behind(host, Crash::Power);
            self.task_delay = TIMEOUT;
            self.start(host);
        }

        let first = self.hosts[host].view().segment.first;
        if self.run_until(10 * TIMEOUT, |world| world.hosts[host].view().segment.first > first) {
            self.count("crashes at the start of a segment");
            let delay = self.random.pick(&[0, MS, 5 * MS]);
            self.run_for(delay);
            let crashed = if self.random.one_in(3) { members } else { vec![host] };
            crashed.iter().for_each(|host| self.crash(*host, Crash::Power));
            crashed.iter().for_each(|host| self.start(*host));
        }
    }

    /// Runs the clients of one member alone, until the leader of an algorithm delays frames.
    fn await_held_frames(&mut self) {
        let members = self.members();
        let load = self.load.replace(5 * MS);
        self.lone_host = Some(self.random.pick(&members));

        let holds_frames = |host: &Host| host.is_running() && host.machine.holds_rounds.get();
        if self.run_until(6 * TIMEOUT, |world| world.hosts.iter().any(holds_frames)) {
            self.count("faults while frames of a segment are held");
        }
        (self.load, self.lone_host) = (load, None);
    }

    /// `pending_removals` were requested without success, and may still be decided.
    fn strike(&mut self, fault: Fault, pending_removals: &mut usize) {
        let members = self.members();
        let host = self.random.pick(&members);
        self.trace(format_args!("{fault:?} at host {host}"));
        let has_lost_data = members.iter().any(|host| !self.hosts[*host].view().votes);
        match fault {
            Fault::Weather => self.change_weather(),
            Fault::DeadConnections => {
                let may_stay_behind =
                    self.shape.has_disks && members.len() >= 3 + *pending_removals;
                self.kill_connections(host, may_stay_behind)
            }
            Fault::Pause => self.hosts[host]
                .machine
                .blocked_until
                .set(self.now() + self.random.below(10 * TIMEOUT)),
            Fault::Crash => self.crash_and_restart(&[host]),
            Fault::CrashAll => self.crash_and_restart(&members),
            Fault::CrashInWrite => {
                self.crash(host, Crash::Process);
                lock(&self.hosts[host].volume).changes_left =
                    Some(self.random.pick(&[16, 64, 256])).map(|most| self.random.below(most));
                self.start(host);
            }
            Fault::Restart => self.terminate(host),
            Fault::FullDisk => lock(&self.hosts[host].volume).is_full = true,
            Fault::LoseData if members.len() >= 3 + *pending_removals => {
                if !self.shape.has_disks {
                    // A failed run cannot restart without a journal.
                    self.await_fallback();
                }
                if !self.is_whole() || self.shape.replicas == 1 {
                    self.make_whole();
                }
                self.lose_data(host);
            }
            Fault::LoseDirectory if members.len() >= 3 && *pending_removals == 0 => {
                self.check();
                self.lose_directory(host);
            }
            Fault::LoseDirectory => {}
            Fault::Join if self.hosts.len() < MAX_MEMBERS + 2 && members.len() < MAX_MEMBERS => {
                self.join()
            }
            // Of two members, both have to remember their votes.
            Fault::Remove
                if members.len() > *pending_removals + if has_lost_data { 3 } else { 1 } =>
            {
                self.remove(host);
                *pending_removals += usize::from(self.members().contains(&host));
            }
            Fault::ForeignDirectory => {
                // A joiner that has not heard of an identity yet takes that of any cluster at its
                // contact's address.
                let knows_cluster = |world: &World| {
                    world.hosts.iter().all(|host| !host.is_running() || host.view().has_identity)
                };
                self.recover("not all know their cluster", |world| {
                    world.is_whole() && knows_cluster(world)
                });
                self.use_foreign_directory(host);
            }
            Fault::Transfer => self.transfer_leadership(host),
            Fault::Snapshot => self.take_snapshot(host),
            Fault::Backup => _ = self.take_backup(host),
            Fault::Damage => self.damage(host),
            Fault::WrongProgram if self.shape.is_typed => self.use_wrong_program(host),
            Fault::Panic if self.shape.has_store => {
                self.make_whole();
                self.repair_store_panic(host);
            }
            Fault::CrashAfterInstall if members.len() >= 3 + *pending_removals => {
                self.make_whole();
                self.crash_after_install(host);
            }
            Fault::WrongStore if *pending_removals == 0 => {
                self.make_whole();
                self.replace_store(host);
            }
            Fault::Learner if *pending_removals == 0 => {
                self.make_whole();
                self.follow();
            }
            Fault::StateDefect if *pending_removals > 0 || !self.shape.is_typed => {}
            Fault::StateDefect if self.shape.has_store => {
                self.strike_store(host, members.len() >= 3)
            }
            Fault::StateDefect => self.fail_serialization(host),
            Fault::LoseLog => self.lose_log(host),
            Fault::OldLog if members.len() >= 3 + *pending_removals => {
                self.make_whole();
                self.roll_back_log(host);
            }
            Fault::CrashAfterInstall | Fault::WrongStore | Fault::OldLog | Fault::Learner => {}
            Fault::Panic if self.shape.is_typed && (self.shape.has_disks || members.len() >= 3) => {
                self.make_whole();
                self.repair_panic(host);
            }
            Fault::LoseData | Fault::Join | Fault::Remove | Fault::WrongProgram | Fault::Panic => {}
        }
    }

    /// A cluster grows from one replica, which then loses its data. A storm rarely does all that.
    fn lose_founder(&mut self) {
        self.make_whole();
        (0..2).for_each(|_| self.join());
        self.check();

        self.load = Some(20 * MS);
        self.lose_data(0);
        self.check();
    }

    pub(super) fn storm(&mut self) {
        // The replicas start in any order, and some crash before all are up.
        let mut order = self.members();
        order.sort_by_cached_key(|_| self.random.number());
        for host in order {
            if self.shape.is_typed && self.random.one_in(4) {
                self.count("local replicas");
                self.hosts[host].machine.is_local.set(true);
            }
            self.hosts[host].machine.drift.set(if self.random.one_in(3) {
                self.random.below(20)
            } else {
                0
            });
            self.start(host);
            let pause = self.random.pick(&[0, 0, MS, 2 * TIMEOUT]);
            self.run_for(pause);
        }
        if !self.shape.has_disks || self.random.below(4) > 0 {
            self.make_whole();
        } else {
            let pause = self.random.below(700 * MS);
            self.run_for(pause);
        }
        let mut pending_removals = 0;
        let failures = match self.algorithms {
            Algorithms::Correct => vec![],
            _ => vec![self.random.below(FAULTS_PER_RUN), self.random.below(3 * FAULTS_PER_RUN)],
        };
        for turn in 0..FAULTS_PER_RUN {
            self.load = self.random.pick(&[
                None,
                Some(5 * MS),
                Some(50 * MS),
                Some(50 * MS),
                Some(200 * MS),
            ]);
            let faults = if self.shape.has_disks { ON_DISK } else { IN_MEMORY };
            let faults =
                if self.shape.has_store && self.random.below(5) < 2 { OF_STORES } else { faults };
            let (fault, pause) = (self.random.pick(faults), self.random.below(6 * TIMEOUT));
            self.run_for(pause);
            if self.orderings.len() > 1 && self.random.one_in(4) {
                self.change_ordering(pending_removals);
            }
            if !self.orderings.is_empty() && self.shape.has_disks && self.random.one_in(10) {
                self.crash_at_seal(pending_removals);
            }
            if failures.contains(&turn) {
                self.break_algorithm();
            }
            if !self.orderings.is_empty() && self.random.one_in(5) {
                self.await_held_frames();
            }
            self.strike(fault, &mut pending_removals);
            self.run_for(pause);
            self.supervise();
        }
        self.await_preferred_ordering();
        self.check();
    }
}

/// Runs the simulation of this seed, and panics if something is wrong. With `is_traced` it prints
/// what happens.
pub(crate) fn run(seed: u64, is_traced: bool) -> Coverage {
    run_among(seed, vec![], Algorithms::Correct, is_traced)
}

/// The same with one of these orderings at a time, if there are any.
pub(super) fn run_among(
    seed: u64,
    orderings: Vec<Ordering>,
    algorithms: Algorithms,
    is_traced: bool,
) -> Coverage {
    let mut random = Random::new(seed);
    // Algorithms fail only in a storm.
    let has_scripts = algorithms == Algorithms::Correct;
    let rolls_back = has_scripts && random.one_in(40);
    let recovers = has_scripts && !rolls_back && random.one_in(12);
    let has_two_clusters = has_scripts && !rolls_back && !recovers && random.one_in(9);
    let typed_script = match random.below(30) {
        _ if !has_scripts => None,
        0 => Some(World::stay_away as fn(&mut World)),
        1 => Some(World::upgrade as _),
        2 => Some(World::retry_after_outages as _),
        3..=5 => Some(World::strain_clock as _),
        _ => None,
    };
    let is_scripted = rolls_back || recovers || has_two_clusters || typed_script.is_some();
    let mut shape = Shape {
        replicas: if is_scripted { 3 } else { random.pick(&[1, 1, 2, 3, 3, 3, 4, 5, 6]) },
        has_disks: is_scripted || !random.one_in(5),
        is_typed: recovers || typed_script.is_some() || !random.one_in(3),
        has_store: false,
        size_divisor: if rolls_back {
            1 << 8
        } else {
            random.pick(&[1 << 10, 1 << 12, 1 << 13, 1 << 14])
        },
    };
    shape.has_store = shape.is_typed && shape.has_disks && random.one_in(2);
    let follows_book = has_scripts && (seed + 1).is_multiple_of(SEEDS_PER_PROCEDURE);
    let procedure = follows_book.then(|| random.pick(&Procedure::ALL));
    let is_misplaced = has_scripts && (seed + 1).is_multiple_of(SEEDS_PER_MISPLACEMENT);
    let procedure = is_misplaced.then(|| random.pick(&Procedure::MISPLACED)).or(procedure);
    let shape = procedure.map_or(shape, |procedure| procedure.draw_shape(&mut random));

    let mut world = World::new(random.number(), shape);
    world.is_traced = is_traced;
    world.trace(format_args!("{shape:?}"));
    world.oracle.borrow_mut().recordings = random.one_in(3).then(Recordings::default);
    world.use_orderings(orderings);
    world.algorithms = algorithms;
    if let Some(procedure) = procedure {
        Runbook::follow(&mut world, procedure)
    } else if rolls_back {
        world.roll_back()
    } else if recovers {
        let scenarios: [fn(&mut World); 3] =
            [World::recover_alone, World::recover_together, World::recover_together];
        random.pick(&scenarios)(&mut world)
    } else if has_two_clusters {
        let scenarios: [fn(&mut World); 3] =
            [World::restore_among_old_members, World::fork_repeatedly, World::found_neighbour];
        random.pick(&scenarios)(&mut world)
    } else if let Some(script) = typed_script {
        script(&mut world)
    } else if has_scripts && shape.replicas == 1 && shape.has_disks && random.one_in(30) {
        world.lose_founder()
    } else {
        world.storm()
    }
    world.oracle.borrow().coverage.clone()
}
