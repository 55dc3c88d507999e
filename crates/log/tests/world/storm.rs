//! What goes wrong in a run, drawn from its seed.
//!
//! All that the simulator of single instances does to processes, networks, clocks and disks, but for what no log survives: a disk that has lost what it said
//! was durable, or shows an older state. One that is empty is that of a replica that has gone.

use super::network::Cut;
use super::{MS, TIMEOUT, World, member};
use heardof_log::Members;

impl World {
    /// The weather changes: a third of what there may be, each time another one.
    fn weather(&mut self) {
        let places = self.hosts.len() as u64;
        let draw = |world: &mut World, most: u64| if world.chance(3) == 0 { world.chance(most) } else { 0 };
        (self.net.twice, self.net.stale, self.net.flipped) = (draw(self, 30), draw(self, 10), draw(self, 10));
        self.disks = if self.chance(3) == 0 { 10 * TIMEOUT } else { MS };
        for k in 0..self.hosts.len() {
            // Clocks are off by up to an hour, and jump when the weather changes; some processes take their time.
            let (skew, slow) = (draw(self, 3_600_000), draw(self, 2 * MS));
            (self.hosts[k].skew, self.hosts[k].slow) = (skew, slow);
        }
        let (one, other, mask) = (self.chance(places) as usize, self.chance(places) as usize, self.chance(1 << places));
        let cuts = [Cut::Split(mask), Cut::Bridge(mask, one), Cut::Isolate(one), Cut::OneWay(one, other), Cut::Flap(one), Cut::Clog(one)];
        let cut = cuts.get(self.chance(12) as usize).copied();
        self.net.cut = cut.map(|cut| (self.now + self.chance(10 * TIMEOUT), cut));
    }

    /// Something happens to a replica.
    fn strikes(&mut self, who: usize) {
        if !self.hosts[who].alive {
            return;
        }
        // Crashes leave a majority alive, also of the proposed members; other replicas only pause or lose their state.
        let is_there = |place: usize| self.hosts.get(place).is_none_or(|host| host.alive && host.replica.is_member());
        let can_do_without = |members: &Members| {
            let gone = members.list.iter().map(super::place_of).filter(|place| *place != who && !is_there(*place)).count();
            gone < (members.list.len() - 1) / 2
        };
        let fate = if can_do_without(&self.members) && self.to_be.iter().all(can_do_without) { self.chance(3) } else { 2 };
        if self.hosts[who].disk.is_some() && fate != 1 {
            // Any number of them at once, and some again and again.
            let all = self.chance(3) == 0;
            for _ in 0..1 + self.chance(5) / 4 * 3 {
                for k in (0..self.hosts.len()).filter(|k| all || *k == who) {
                    if self.hosts[k].alive {
                        self.comes_back(k);
                    }
                }
                let soon = self.now + self.chance(TIMEOUT);
                self.until(soon, true);
            }
        } else if fate == 0 {
            self.restart(who);
        } else if fate == 1 {
            self.hosts[who].alive = false;
        } else {
            self.hosts[who].paused = self.now + self.chance(6 * TIMEOUT);
        }
    }

    /// A replica is to join or to leave. The leader is asked, and may be the wrong one, or gone before it is decided: then nothing comes of it.
    fn changes(&mut self) {
        let members = self.members.clone();
        let at_home = |place: usize| self.hosts.get(place).is_some_and(|host| host.alive);
        let gone: Vec<usize> = members.list.iter().map(super::place_of).filter(|place| !at_home(*place)).collect();
        let next = if self.chance(2) == 0 && self.hosts.len() < 9 {
            members.with(member(self.hosts.len(), 1 + self.sent))
        } else {
            // Remove crashed replicas first; of the others, only as many as can be spared.
            let who =
                gone.first().copied().unwrap_or_else(|| super::place_of(&members.list[self.chance(members.list.len() as u64) as usize]));
            match members.without(member(who, 0).peer) {
                Ok(next) if members.list.len() > 2 => next,
                _ => return,
            }
        };
        let left = next.list.iter().filter(|m| gone.contains(&super::place_of(m))).count();
        if 2 * left >= next.list.len() {
            return;
        }
        for host in self.hosts.iter_mut().filter(|host| host.alive && host.replica.epoch() == members.epoch) {
            if host.replica.leader() == host.me {
                host.replica.change(next.clone());
            }
        }
        self.to_be.retain(|asked| asked.epoch == next.epoch);
        self.to_be.push(next);
    }
}

/// One run, from its seed: how many operations there were, how many replicas came back, how often they changed, and how many rounds were replayed. Panics
/// where something is wrong.
pub fn run(seed: u64) -> [u64; 4] {
    let (n, loss, delay) =
        ([3, 5, 3, 1][seed as usize % 4], [0, 5, 20, 40][seed as usize / 4 % 4], [MS / 5, 5 * MS, 60 * MS][seed as usize % 3]);
    let case = format!("seed {seed}: n = {n}, loss {loss} %, delay up to {} µs", delay / 1000);
    let mut world = World::new(n, seed, loss, delay);
    for k in 0..n {
        world.hosts[k].drift = if world.chance(3) == 0 { world.chance(20) } else { 0 };
    }
    world.start();
    for _ in 0..4 {
        world.until(world.now + 10 * TIMEOUT, true);
        if std::env::var("TELL").is_ok_and(|of| of == seed.to_string()) {
            println!("after {} ms\n{}", world.now / MS, world.told());
        }
        let who = world.chance(world.hosts.len() as u64) as usize;
        world.strikes(who);
        if seed % 2 == 1 {
            world.weather();
        }
        if world.hosts[who].disk.is_some() && world.chance(2) == 0 {
            world.changes();
        }
    }
    world.check(&case);
    world.heal(&case);
    let rounds = world.replay(&case);
    [world.history.len() as u64, world.restarts, world.members.epoch, rounds as u64]
}
