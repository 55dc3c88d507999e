//! An operator who has only the book. For example, it replaces the next disk in the instant in which
//! the last replica reports that it is ready.
//!
//! It acts on readiness and exits alone, and repairs only what the book explains. Saving a state
//! takes time, and the power may fail after any step. Only the assertions look inside the replicas.

mod directories;
mod identities;

use super::operator::RECOVERY_TIME;
use super::volume::Volume;
use super::world::{Crash, Shape, World};
use super::{MS, TIMEOUT};
use crate::Members;
use crate::error::ReplicaError;
use crate::platform::environment::lock;
use heardof_sim::platform::{Cut, Limits, Random};

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) enum Procedure {
    ReplaceDisks,
    Rollout,
    /// A member is removed while another one takes the state.
    Shrink,
    /// A member runs with an empty directory, and later with its old one.
    FailedMount,
    /// A member is rebuilt without a removal, and its old machine boots.
    Twin,
    OlderCopy,
    /// The member that the others have joined returns empty, and starts first.
    WrongContact,
    /// All members keep their command lines after a recovery.
    UsualLines,
    /// Members get each other's addresses, and their names follow later.
    ExchangedAddresses,
    /// Copies of running members start at other addresses.
    Clones,
    /// A member's name is used a second time, with an empty directory.
    SecondProcess,
    /// Most members start with empty directories, and later with their own.
    MissingVolumes,
    /// The founder of a grown cluster starts first, and without its directory.
    EmptyFounder,
    /// An older copy starts at a new address, beside members that know no better.
    MovedCopy,
}

pub(super) struct Runbook<'a> {
    pub(super) world: &'a mut World,
}

impl Procedure {
    pub(super) const ALL: [Procedure; 11] = [
        Procedure::ReplaceDisks,
        Procedure::Rollout,
        Procedure::Shrink,
        Procedure::FailedMount,
        Procedure::Twin,
        Procedure::OlderCopy,
        Procedure::WrongContact,
        Procedure::UsualLines,
        Procedure::ExchangedAddresses,
        Procedure::Clones,
        Procedure::SecondProcess,
    ];

    pub(super) const MISPLACED: [Procedure; 3] =
        [Procedure::MissingVolumes, Procedure::EmptyFounder, Procedure::MovedCopy];

    pub(super) fn draw_shape(self, random: &mut Random) -> Shape {
        let replicas = match self {
            Procedure::WrongContact | Procedure::EmptyFounder => 1,
            Procedure::Shrink | Procedure::UsualLines => 3,
            _ => random.pick(&[3, 3, 3, 4, 5]),
        };
        let is_typed = self == Procedure::UsualLines || !random.one_in(3);
        let has_store = is_typed && random.one_in(3);
        Shape { replicas, has_disks: true, is_typed, has_store, size_divisor: 1 << 10 }
    }
}

impl Runbook<'_> {
    /// Starts the cluster, follows the procedure, and checks the clients' history.
    pub(super) fn follow(world: &mut World, procedure: Procedure) {
        world.trace(format_args!("{procedure:?}"));
        let mut runbook = Runbook { world };
        runbook.await_all();
        runbook.world.write_more(5);
        runbook.world.load = runbook.world.random.pick(&[None, Some(500 * MS)]);

        match procedure {
            Procedure::ReplaceDisks => runbook.replace_disks(),
            Procedure::Rollout => runbook.roll_out(),
            Procedure::Shrink => runbook.shrink(),
            Procedure::FailedMount => runbook.fail_mount(),
            Procedure::Twin => runbook.boot_twin(),
            Procedure::OlderCopy => runbook.revert(),
            Procedure::WrongContact => runbook.lose_contact(),
            Procedure::UsualLines => runbook.recover(),
            Procedure::ExchangedAddresses => runbook.exchange_addresses(),
            Procedure::Clones => runbook.start_clones(),
            Procedure::SecondProcess => runbook.start_second_process(),
            Procedure::MissingVolumes => runbook.miss_volumes(),
            Procedure::EmptyFounder => runbook.empty_founder(),
            Procedure::MovedCopy => runbook.move_copy(),
        }

        runbook.await_all();
        world.check();
    }

    fn await_all(&mut self) {
        let is_ready =
            |world: &World| world.members().iter().all(|host| world.hosts[*host].view().is_ready);
        self.world.recover("not all members become ready", is_ready);
    }

    fn await_ready(&mut self, host: usize) {
        let world = &mut *self.world;
        let is_ready = world.run_until(RECOVERY_TIME, |world| world.hosts[host].view().is_ready);
        assert!(is_ready, "host {host} does not become ready:\n{}", world.describe());
    }

    /// Sometimes all running machines lose their power, and boot again.
    fn risk_power(&mut self) {
        let world = &mut *self.world;
        if world.random.one_in(4) {
            let delay = world.random.pick(&[1, 20 * TIMEOUT]);
            let delay = world.random.below(delay);
            world.run_for(delay);

            let mut running = world.members();
            running.retain(|host| world.hosts[*host].is_running());
            running.iter().for_each(|host| world.crash(*host, Crash::Power));
            running.iter().for_each(|host| world.start(*host));
        }
    }

    /// The members in a random order.
    fn draw_order(&mut self) -> Vec<usize> {
        let mut members = self.world.members();
        members.sort_by_cached_key(|_| self.world.random.number());
        members
    }

    /// Starts a host with this volume, and returns the one that it had.
    fn mount(&mut self, host: usize, volume: Volume) -> Volume {
        self.world.crash(host, Crash::Process);
        let before = std::mem::replace(&mut self.world.hosts[host].volume, volume);
        self.world.start(host);
        before
    }

    /// From now on, an empty member needs a snapshot.
    fn compact_logs(&mut self) {
        for host in self.world.members() {
            let call = self.world.call(host, crate::operation::Action::Snapshot);
            self.world.finish(call, RECOVERY_TIME);
            self.world.terminate(host);
            self.world.start(host);
            self.await_ready(host);
        }
    }

    fn replace_disk(&mut self, host: usize) -> Volume {
        self.world.terminate(host);
        let task_time = self.world.random.pick(&[0, TIMEOUT / 5, TIMEOUT]);
        self.world.hosts[host].machine.task_time.set(task_time);
        let old = self.mount(host, Volume::default());

        self.risk_power();
        self.await_ready(host);
        old
    }

    fn replace_disks(&mut self) {
        self.world.count("disks replaced in turn");
        if !self.world.random.one_in(4) {
            self.compact_logs();
        }

        let order = self.draw_order();
        order[1..].iter().for_each(|host| _ = self.replace_disk(*host));
        order.iter().for_each(|host| self.world.crash(*host, Crash::Power));
        self.mount(order[0], Volume::default());
    }

    fn roll_out(&mut self) {
        self.world.count("rollouts over narrow links");
        for host in self.draw_order().into_iter().take(2) {
            let world = &mut *self.world;
            world.terminate(host);
            let writes = world.random.pick(&[5, 100]);
            world.write_more(writes);
            let decided = world.hosts.iter().map(|host| host.view().applied).max();

            let mut limits = vec![Limits::default(); world.hosts.len()];
            limits[host].byte_time = world.random.pick(&[0, MS / 100]);
            world.network.borrow_mut().limits = limits;
            world.start(host);
            self.await_ready(host);

            // Otherwise its clients would wait, and all others once the next member is down.
            let applied = self.world.hosts[host].view().applied;
            assert!(
                Some(applied) >= decided,
                "host {host} is ready before it has caught up with {decided:?}:\n{}",
                self.world.describe()
            );
            self.risk_power();
            self.await_all();
        }
    }

    fn shrink(&mut self) {
        self.world.count("removals during a transfer");
        let order = self.draw_order();
        let world = &mut *self.world;
        world.leave_behind(order[0], Crash::Power);
        let decided = world.hosts[order[1]].view().applied;
        world.hosts[order[0]].machine.task_time.set(TIMEOUT / 2);
        world.start(order[0]);

        let deadline = world.now() + RECOVERY_TIME;
        while world.members().contains(&order[1]) {
            assert!(world.now() < deadline, "a member is not removed:\n{}", world.describe());
            world.remove(order[1]);
        }

        world.crash(order[0], Crash::Power);
        world.start(order[0]);
        let stored = world.hosts[order[0]].view().applied;
        assert!(stored >= decided, "a removal leaves one copy of the state");
    }

    /// The book's remedy for a replica that exits because its directory is superseded.
    fn await_refusal(&mut self, host: usize) {
        let world = &mut *self.world;
        world.run_until(RECOVERY_TIME, |world| !world.hosts[host].is_running());
        let error = world.hosts[host].error.take();
        assert!(
            matches!(error, Some(ReplicaError::Superseded)),
            "host {host} goes on with a superseded directory: {error:?}"
        );
    }

    /// Only a bare majority with `order[0]` gets some writes. Then that member starts with an
    /// outdated volumes, one after the other, beside those that have missed the writes.
    fn return_among_laggards(&mut self, order: &[usize], outdated: Vec<Volume>) -> Volume {
        let (writers, laggards) = order.split_at(order.len() / 2 + 1);
        laggards.iter().for_each(|host| self.world.crash(*host, Crash::Process));
        self.world.write_more(5);
        writers.iter().for_each(|host| self.world.crash(*host, Crash::Process));

        let latest = self.world.hosts[order[0]].volume.clone();
        self.world.load = Some(TIMEOUT);
        for volume in outdated {
            self.mount(order[0], volume);
            laggards.iter().for_each(|host| self.world.start(*host));
            self.world.run_for(20 * TIMEOUT);
        }
        writers[1..].iter().for_each(|host| self.world.start(*host));
        latest
    }

    fn fail_mount(&mut self) {
        self.world.count("replaced directories that return");
        let order = self.draw_order();
        let old = self.replace_disk(order[0]);
        let new = self.return_among_laggards(&order, vec![old]);

        self.await_refusal(order[0]);
        self.mount(order[0], new);
    }

    fn boot_twin(&mut self) {
        self.world.count("twins of a member");
        let order = self.draw_order();
        let member = order[0];
        let old = self.replace_disk(member);

        let twin = self.add_namesakes(&[member])[0];

        let world = &mut *self.world;
        let side = order[1..=order.len() / 2].iter().fold(1 << twin, |side, host| side | 1 << host);
        world.network.borrow_mut().weather.cut =
            Some((world.now() + 80 * TIMEOUT, Cut::Split(side)));
        world.load = Some(4 * TIMEOUT);
        self.mount(twin, old);
        self.world.run_for(80 * TIMEOUT);

        self.await_refusal(twin);
        self.world.retire(twin);
    }

    fn revert(&mut self) {
        self.world.count("older copies with a witness");
        // The copy repeats rounds that nobody hears, which no run in lock-step has.
        self.world.oracle.borrow_mut().recordings = None;
        let order = self.draw_order();
        let mut copies = vec![];
        for _ in 0..2 {
            self.world.crash(order[0], Crash::Process);
            copies.push(lock(&self.world.hosts[order[0]].volume).clone());
            self.world.start(order[0]);
            self.await_ready(order[0]);
        }

        // All others hear a heartbeat of the last run, whose slots a restart cannot make up for.
        self.world.write_more(5);
        let call = self.world.call(order[0], crate::operation::Action::Snapshot);
        self.world.finish(call, RECOVERY_TIME);
        self.world.run_for(10 * TIMEOUT);

        // The member comes back from either copy or from none, in any order.
        copies.push(Default::default());
        let starts = 1 + self.world.random.below(3);
        let draw = |_| Volume::new(copies[self.world.random.below(3) as usize].clone().into());
        let outdated = (0..starts).map(draw).collect();
        self.return_among_laggards(&order, outdated);
    }

    fn lose_contact(&mut self) {
        self.world.count("contacts of another cluster");
        for _ in 0..2 {
            self.world.join();
            self.world.check();
            self.await_all();
        }

        // Its command line still consents to found a cluster. No client writes there.
        (0..3).for_each(|host| self.world.crash(host, Crash::Power));
        self.world.hosts[0].machine.is_foreign.set(true);
        self.mount(0, Volume::default());
        self.await_ready(0);
        self.world.run_for(TIMEOUT);

        self.world.contact = Some(0);
        (1..3).for_each(|host| self.world.start(host));
        (1..3).for_each(|host| self.await_ready(host));
        self.world.run_until(RECOVERY_TIME, |world| !world.hosts[0].is_running());
        let error = self.world.hosts[0].error.take();
        assert!(matches!(error, Some(ReplicaError::SplitFrom(_))), "two clusters run: {error:?}");

        self.world.contact = None;
        self.world.hosts[0].machine.is_foreign.set(false);
        self.mount(0, Volume::default());
    }

    fn recover(&mut self) {
        self.world.count("recoveries with unchanged command lines");
        let world = &mut *self.world;
        if world.random.one_in(3) {
            world.remove(2);
        }
        world.check();
        let members = world.members();
        (0..3).for_each(|host| world.terminate(host));
        world.oracle.borrow_mut().recordings = None;
        world.recover_with_kills();
        // No call of an old member is under way when the empty ones start.
        world.run_for(TIMEOUT);
        self.await_ready(0);

        let mut oracle = self.world.oracle.borrow_mut();
        let list = oracle.members.list[..1].to_vec();
        oracle.members = Members { epoch: self.world.hosts[0].view().epoch, list };
        oracle.joiners.extend(members[1..].iter().map(|host| (*host, Some(0))));
        drop(oracle);

        for host in [1, 2, 1, 2] {
            let task_time = self.world.random.pick(&[0, TIMEOUT / 5]);
            self.world.hosts[host].machine.task_time.set(task_time);
            if self.world.hosts[host].is_running() {
                self.world.crash(host, Crash::Power);
                self.world.start(host);
            } else {
                self.mount(host, Volume::default());
            }
            let pause = self.world.random.below(20 * TIMEOUT);
            self.world.run_for(pause);
        }
        members.into_iter().for_each(|host| self.await_ready(host));
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::run::inspect_in;
    use crate::simulation::orderings::orderings_named;
    use heardof_test_support::by_tier;

    #[test]
    fn an_inspection_shows_a_state_that_is_not_stored() {
        let shape = Shape {
            replicas: 3,
            has_disks: true,
            is_typed: false,
            has_store: false,
            size_divisor: 1 << 10,
        };
        let mut world = World::new(0, shape);
        world.make_whole();
        world.leave_behind(2, Crash::Process);
        let decided = world.hosts[0].view().applied;
        world.hosts[2].machine.task_time.set(TIMEOUT);
        world.start(2);

        let volume = world.hosts[2].volume.clone();
        let settings = crate::Config::new(0, vec![], vec![]).into();
        let mut has_lacked_state = false;
        for _ in 0..RECOVERY_TIME / TIMEOUT {
            world.run_for(TIMEOUT / 2);
            let copy = Volume::new(lock(&volume).clone().into());
            let found =
                inspect_in(&world.tool(&copy), &settings, "data".as_ref()).expect("it is intact");

            assert!(
                found.has_state || found.applied < decided && !found.remembers_votes,
                "{found}"
            );
            has_lacked_state |= found.to_string().contains("no copy of the data");
            if world.hosts[2].view().is_ready {
                return assert!(has_lacked_state && found.applied >= decided, "{found}");
            }
        }
        panic!("the member does not become ready");
    }

    /// All members that it knows are down, and the new ones need its vote.
    #[test]
    #[ignore = "slow"]
    fn a_member_that_has_missed_two_changes_completes_a_majority() {
        let orderings = ["slots", "stable_log"].into_iter().cycle();
        for (seed, ordering) in (0..by_tier(2, 40)).zip(orderings) {
            println!("{ordering}, seed {seed}");
            let mut world = World::new(seed, Procedure::Shrink.draw_shape(&mut Random::new(seed)));
            world.use_orderings(orderings_named(ordering));
            world.make_whole();
            world.write_more(5);

            world.terminate(2);
            world.contact = Some(0);
            for _ in 0..2 {
                let host = world.add_host(true);
                world.oracle.borrow_mut().joiners.insert(host, Some(0));
                world.start(host);
                Runbook { world: &mut world }.await_ready(host);

                // The contact closes its connections when it begins the epoch.
                let epoch = world.hosts[host].view().epoch;
                assert!(world.run_until(RECOVERY_TIME, |world| {
                    let contact = world.hosts[0].view();
                    contact.epoch == epoch && contact.is_ready
                }));
            }

            (0..2).for_each(|host| world.crash(host, Crash::Process));
            world.start(2);
            Runbook { world: &mut world }.await_ready(2);
            world.write_more(5);

            world.make_whole();
            world.check();
        }
    }

    #[test]
    #[ignore = "slow"]
    fn an_operator_who_follows_the_book_loses_no_write() {
        follow_each(&Procedure::ALL);
    }

    #[test]
    #[ignore = "slow"]
    fn misplaced_directories_lose_no_write() {
        follow_each(&Procedure::MISPLACED);
    }

    fn follow_each(procedures: &[Procedure]) {
        for &procedure in procedures {
            for (seed, ordering) in (0..by_tier(2, 40)).zip(["slots", "stable_log"].iter().cycle())
            {
                println!("{procedure:?}, {ordering}, seed {seed}");
                let mut world = World::new(seed, procedure.draw_shape(&mut Random::new(seed)));
                world.use_orderings(orderings_named(ordering));
                Runbook::follow(&mut world, procedure);
            }
        }
    }
}
