//! Starts with directories that are not where they belong. For example, all machines boot before
//! their volumes are mounted.

use super::Runbook;
use crate::platform::environment::lock;
use crate::simulation::TIMEOUT;
use crate::simulation::volume::Volume;
use crate::simulation::world::{Consent, Crash};

impl Runbook<'_> {
    /// Runs these hosts under load, during which none may vote.
    fn expect_no_vote(&mut self, hosts: &[usize], why: &str) {
        let world = &mut *self.world;
        world.load = Some(4 * TIMEOUT);
        let votes = world.run_until(50 * TIMEOUT, |world| {
            hosts.iter().any(|host| world.hosts[*host].view().votes)
        });
        assert!(!votes, "{why}:\n{}", world.describe());
    }

    /// Stops all members. These run with empty directories for a while, and then get their own.
    fn start_without_volumes(&mut self, empty: &[usize], others: &[usize]) {
        self.world.members().into_iter().for_each(|host| self.world.crash(host, Crash::Power));
        self.world.run_for(TIMEOUT);

        let own = Vec::from_iter(empty.iter().map(|host| self.mount(*host, Volume::default())));
        others.iter().for_each(|host| self.world.start(*host));
        self.expect_no_vote(empty, "empty directories vote");
        // The directories that they have begun are no consent.
        empty.iter().for_each(|host| self.world.crash(*host, Crash::Process));
        empty.iter().for_each(|host| self.world.start(*host));
        self.expect_no_vote(empty, "empty directories vote after a restart");

        empty.iter().zip(own).for_each(|(host, volume)| _ = self.mount(*host, volume));
    }

    pub(super) fn miss_volumes(&mut self) {
        self.world.count("starts without the volumes");
        let order = self.draw_order();
        let count = self.world.random.pick(&[order.len(), order.len(), order.len() / 2 + 1]);
        let (empty, others) = order.split_at(count);
        self.start_without_volumes(empty, others);
    }

    pub(super) fn empty_founder(&mut self) {
        self.world.count("founders without their volumes");
        self.world.consent = Consent::Withdrawn;
        for _ in 0..2 {
            self.world.join();
            self.world.check();
            self.await_all();
        }
        self.start_without_volumes(&[0], &[]);
    }

    pub(super) fn move_copy(&mut self) {
        self.world.count("older copies at a new address");
        self.world.oracle.borrow_mut().recordings = None;
        let order = self.draw_order();
        let (writers, laggards) = order.split_at(order.len() / 2 + 1);
        let (member, moved) = (order[0], self.add_namesakes(&order[..1])[0]);

        // No laggard hears of a later state than that of the copy.
        laggards.iter().for_each(|host| self.world.crash(*host, Crash::Process));
        let mut copy = lock(&self.world.hosts[member].volume).clone();
        copy.detach();
        self.world.write_more(5);
        writers.iter().for_each(|host| self.world.crash(*host, Crash::Process));
        self.world.run_for(TIMEOUT);

        self.mount(moved, Volume::new(copy.into()));
        laggards.iter().for_each(|host| self.world.start(*host));
        self.expect_no_vote(&[moved], "a moved copy votes");
        self.world.crash(moved, Crash::Power);
        self.world.start(moved);
        self.expect_no_vote(&[moved], "a moved copy votes after a restart");

        writers[1..].iter().for_each(|host| self.world.start(*host));
        self.await_ready(moved);

        // The directory that has the vote now moves to the first machine.
        self.remove_namesakes(&[moved]);
        let latest = std::mem::take(&mut self.world.hosts[moved].volume);
        self.mount(member, latest);
    }
}
