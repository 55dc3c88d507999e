//! A new cluster that takes over the address of one member of a running cluster, with the same
//! secret and perhaps the same names. Neither may get a command of the other, and both must answer.

use super::ledger::{Command, request};
use super::operations::name_of;
use super::operator::RECOVERY_TIME;
use super::volume::Volume;
use super::world::{Consent, Crash, World, address};
use super::{CLIENT_PORT, PEER_PORT, TIMEOUT};
use crate::Config;

impl World {
    /// Starts the member `me` of a new cluster on these hosts.
    pub(super) fn start_neighbour(&mut self, hosts: &[usize], me: usize, names: &[Option<String>]) {
        let [peers, clients] = [PEER_PORT, CLIENT_PORT]
            .map(|port| hosts.iter().map(|host| address(port, *host)).collect());
        self.crash(hosts[me], Crash::Process);
        let host = &mut self.hosts[hosts[me]];
        host.volume = Volume::default();
        host.config = Some(Config { names: names.into(), ..Config::new(me, peers, clients) });
        self.start(hosts[me]);
    }

    /// Runs the scenario beside a cluster of three.
    pub(super) fn found_neighbour(&mut self) {
        self.count("neighbouring clusters");
        self.make_whole();
        let has_grown = self.shape.has_disks && self.random.one_in(3);
        if has_grown {
            self.join();
            self.recover("the joiner is not added", |world| {
                world.members().len() == 4 && world.is_whole()
            });
        }
        self.suspend_oracle();
        self.consent = Consent::Kept;
        self.run_for(10 * TIMEOUT);
        self.write_directly(0, 1);

        // A single replica that a grown cluster calls is taken for a member that has lost its data.
        let size = self.random.pick(if has_grown { &[2, 3, 3, 4] } else { &[1, 3, 3, 5] });
        let shared = self.random.below(3) as usize;
        let place = shared.min(size - 1);
        let old: Vec<usize> = self.members().into_iter().filter(|host| *host != shared).collect();
        let mut new: Vec<usize> = (1..size).map(|_| self.add_host(false)).collect();
        new.insert(place, shared);
        let has_same_names = self.random.one_in(2);
        let names: Vec<_> = (0..size).map(|me| has_same_names.then(|| name_of(me))).collect();

        // The old member answers the new ones until its host is taken over.
        let mut order: Vec<usize> = (0..size).collect();
        order.sort_by_cached_key(|_| self.random.number());
        let mut of_old = vec![1];
        let mut of_new = vec![];
        for (me, id) in order.into_iter().zip(2..) {
            self.start_neighbour(&new, me, &names);
            // A bare replica takes commands before it has a cluster.
            if !self.shape.is_typed {
                let command = Command { id: 100 + id, amount: 1, ..Command::default() };
                let end = self.network.borrow_mut().connect(None, new[me]);
                self.network.borrow_mut().send(end, request(false, command));
                of_new.push(command.id);
            }
            let pause = self.random.pick(&[0, TIMEOUT, 20 * TIMEOUT]);
            self.run_for(pause);
            self.write_directly(old[0], id);
            of_old.push(id);
        }

        let is_founded = |world: &World| new.iter().all(|host| world.hosts[*host].view().votes);
        assert!(
            self.run_until(RECOVERY_TIME, is_founded),
            "a new cluster does not begin beside its neighbour:\n{}",
            self.describe()
        );
        for (hosts, expected, first_id) in [(&new, &mut of_new, 200), (&old, &mut of_old, 300)] {
            for (host, id) in hosts.iter().zip(first_id..) {
                self.write_directly(*host, id);
                expected.push(id);
            }
        }

        self.run_for(30 * TIMEOUT);
        for (hosts, expected) in [(new, of_new), (old, of_old)] {
            for host in hosts {
                let mut executed = self.read_ledger(host).executed;
                executed.sort_unstable();
                assert_eq!(executed, expected, "the commands at host {host} beside a neighbour");
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::super::world::Shape;
    use super::*;

    fn world(seed: u64, replicas: usize, has_disks: bool) -> World {
        World::new(
            seed,
            Shape { replicas, has_disks, is_typed: false, has_store: false, size_divisor: 1 << 12 },
        )
    }

    #[test]
    #[ignore = "slow"]
    fn a_new_cluster_and_its_neighbour_stay_apart() {
        (0..4).for_each(|seed| world(seed, 3, seed % 2 == 0).found_neighbour());
    }

    #[test]
    fn a_member_without_data_returns_although_its_configured_peers_are_gone() {
        let mut world = world(0, 2, true);
        world.make_whole();
        (0..2).for_each(|_| world.join());
        world.check();
        world.remove(1);
        world.check();
        assert_eq!(world.members().len(), 3);

        world.crash(1, Crash::Process);
        world.lose_data(0);
        assert!(world.run_until(RECOVERY_TIME, World::is_whole), "{}", world.describe());
    }
}
