//! Routine work after which an address or a name leads to another process. For example, a staging
//! system starts from snapshots of the volumes, and calls the members that it has stored.

use super::Runbook;
use crate::Config;
use crate::error::ReplicaError;
use crate::platform::environment::lock;
use crate::simulation::ledger::{Command, request};
use crate::simulation::operations::name_of;
use crate::simulation::volume::Volume;
use crate::simulation::world::{Crash, World, address};
use crate::simulation::{CLIENT_PORT, MS, PEER_PORT, TIMEOUT};
use std::collections::BTreeMap;

/// How long the members may take to meet once their names are right.
const REUNION_TIME: u64 = 10_000 * MS;
/// How long clients may go without an answer while a majority runs.
const MAX_SILENCE: u64 = 3000 * MS;
/// No client of the cluster uses this id.
const FOREIGN_ID: u32 = 1 << 30;

impl Runbook<'_> {
    /// Adds a host with the name of each of these members. They know each other, and the rest.
    pub(in crate::simulation) fn add_namesakes(&mut self, members: &[usize]) -> Vec<usize> {
        let world = &mut *self.world;
        let new: BTreeMap<usize, usize> =
            members.iter().map(|member| (*member, world.add_host(false))).collect();

        let all = 0..world.shape.replicas;
        let hosts = all.clone().map(|member| new.get(&member).copied().unwrap_or(member));
        let addresses = |port| hosts.clone().map(|host| address(port, host)).collect();
        let names = all.map(|member| new.contains_key(&member).then(|| name_of(member)));

        for (member, host) in &new {
            let config = Config::new(*member, addresses(PEER_PORT), addresses(CLIENT_PORT));
            world.hosts[*host].config = Some(Config { names: names.clone().collect(), ..config });
        }
        members.iter().map(|member| new[member]).collect()
    }

    pub(super) fn exchange_addresses(&mut self) {
        self.world.count("addresses that change owners");
        let mut moved = self.draw_order();
        let world = &mut *self.world;
        moved.truncate(2 + world.random.below(moved.len() as u64 - 1) as usize);

        // It accepts connections, and never answers.
        let stranger = world.add_host(false);
        world.retire(stranger);
        world.network.borrow_mut().listen(stranger);

        let next_owners = moved.iter().copied().cycle().skip(1);
        let draw = |(host, next): (&usize, _)| (*host, world.random.pick(&[next, next, stranger]));
        let owners: BTreeMap<usize, usize> = moved.iter().zip(next_owners).map(draw).collect();

        moved.iter().for_each(|host| world.crash(*host, Crash::Process));
        world.hosts.iter().for_each(|host| _ = host.machine.stale_names.replace(owners.clone()));
        moved.iter().for_each(|host| world.start(*host));
        let lateness = world.random.pick(&[TIMEOUT, 60 * TIMEOUT]);
        world.run_for(lateness);

        world.hosts.iter().for_each(|host| _ = host.machine.stale_names.take());
        world.run_for(REUNION_TIME);
        let is_whole = world.members().iter().all(|host| world.hosts[*host].view().is_ready);
        assert!(is_whole, "the names are right, and not all serve:\n{}", world.describe());
    }

    pub(super) fn start_clones(&mut self) {
        self.world.count("clones of running members");
        let mut originals = self.draw_order();
        self.world.lone_host = Some(originals[0]);
        let count = 1 + self.world.random.below(originals.len() as u64) as usize;
        originals.truncate(count);

        // Some clones that know each other are a majority. If all did, they would call no member.
        let group = self.world.random.pick(&[1, self.world.shape.replicas - 1]);
        let clones: Vec<usize> =
            originals.chunks(group).flat_map(|group| self.add_namesakes(group)).collect();

        let world = &mut *self.world;
        for (original, clone) in originals.iter().zip(&clones) {
            let mut snapshot = lock(&world.hosts[*original].volume).clone();
            snapshot.detach();
            world.hosts[*clone].volume = Volume::new(snapshot.into());
            world.hosts[*clone].machine.is_foreign.set(true);
        }
        let age = world.random.pick(&[0, 20 * TIMEOUT]);
        world.run_for(age);

        clones.iter().for_each(|clone| world.start(*clone));
        clones.iter().for_each(|clone| write_to_clone(world, *clone));
        world.run_for(40 * TIMEOUT);

        let errors: Vec<_> = clones.iter().map(|clone| world.hosts[*clone].error.take()).collect();
        self.remove_namesakes(&clones);
        self.world.check();
        let have_stopped = errors.iter().all(|error| matches!(error, Some(ReplicaError::Copied)));
        assert!(have_stopped, "a clone waits to replace a member: {errors:?}");
    }

    pub(super) fn start_second_process(&mut self) {
        self.world.count("second processes of a member");
        let order = self.draw_order();
        let twins = self.add_namesakes(&order[..1]);

        let world = &mut *self.world;
        world.lone_host = Some(world.random.pick(&order[..2]));
        world.load = Some(TIMEOUT);
        world.start(twins[0]);
        world.run_for(40 * TIMEOUT);

        // The others need the vote of the member.
        world.oracle.borrow_mut().silence.longest = 0;
        order[order.len() / 2 + 1..].iter().for_each(|host| world.terminate(*host));
        world.run_for(2 * MAX_SILENCE);
        world.write_more(1);

        let silence = world.oracle.borrow().silence.longest;
        assert!(silence < MAX_SILENCE, "no answer for {} ms beside a twin", silence / MS);
        assert!(!world.hosts[twins[0]].view().is_ready, "a twin is ready");
        self.remove_namesakes(&twins);
    }

    pub(super) fn remove_namesakes(&mut self, hosts: &[usize]) {
        for host in hosts {
            self.world.crash(*host, Crash::Process);
            self.world.retire(*host);
        }
        self.world.lone_host = None;
    }
}

/// The oracle fails if this command reaches a member.
fn write_to_clone(world: &mut World, host: usize) {
    let command = Command { id: FOREIGN_ID, amount: 1, ..Command::default() };
    if !world.shape.is_typed {
        let end = world.network.borrow_mut().connect(None, host);
        return world.network.borrow_mut().send(end, request(false, command));
    }

    world.run_until(TIMEOUT, |world| world.handle(host).is_some());
    if let Some(answer) = world.handle(host).map(|log| log.propose(command)) {
        world.wait_for(host, answer, TIMEOUT);
    }
}
