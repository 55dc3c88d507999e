//! Runs of four members in which one is far behind, late or down, and time matters. For example, p2
//! stays away for idle minutes, and then has to replace the faulty member in the quorum.

use super::faults::{duration, recover};
use super::liar::Liar;
use super::program::{Algorithm, HEIGHTS};
use super::world::{Coverage, Crash, SECOND, World};
use heardof_sim::platform::{MS, Random};

const MEMBERS: usize = 4;
/// The default time-out of a round.
const TIMEOUT: u64 = 50 * MS;
/// A start, a request or catching up may take this long.
const PATIENCE: u64 = 30 * SECOND;
/// After this silence, a member is known to be down.
const DETECTION: u64 = 3 * SECOND;
/// An idle log runs two rounds a second. A member that has missed this much is far behind, and
/// beyond the limit of the injected bug `reach-limited`.
const ABSENCE: u64 = 80 * SECOND;

struct Run {
    world: World,
    faulty: usize,
}

pub(super) fn run(seed: u64, traces: bool) -> Coverage {
    let mut random = Random::new(seed ^ 0x9ace);
    let algorithm = random.pick(&[Algorithm::EchoLog, Algorithm::Tendermint, Algorithm::Hotstuff]);
    let mut run = Run::new(random, algorithm, traces);
    if algorithm.is_log() {
        run.return_from_afar();
    } else {
        run.enter_late();
        run.pass_dead_leader();
    }

    recover(&mut run.world);
    run.world.coverage()
}

impl Run {
    fn new(random: Random, algorithm: Algorithm, traces: bool) -> Run {
        let mut world = World::new(random, algorithm, MEMBERS, 1, traces);
        world.oracle.has_liar = true;

        // The log cannot replace p0. A liar that takes part in the rounds of a chain could start the
        // deadlines, and so cost the time-outs that these runs exclude.
        let faulty = 1 + world.random.below(MEMBERS as u64 - 1) as usize;
        let mut liar = Liar::new(Random::new(world.random.number()));
        liar.spares_rounds = !algorithm.is_log() || world.random.one_in(2);
        liar.forger = algorithm.forger(MEMBERS, world.random.number());
        world.trace(format_args!("p{faulty} is faulty"));
        world.hosts[faulty].machine.liar.replace(Some(liar));

        let have_started = world.run_until(PATIENCE, World::are_all_started);
        assert!(have_started, "a correct member does not start");
        world.run_for(SECOND);
        Run { world, faulty }
    }

    /// The correct members, in any order.
    fn correct(&mut self) -> Vec<usize> {
        let mut hosts: Vec<usize> = (0..MEMBERS).filter(|host| *host != self.faulty).collect();
        for last in 1..hosts.len() {
            hosts.swap(last, self.world.random.below(last as u64 + 1) as usize);
        }
        hosts
    }

    fn request(&mut self, host: usize, height: u64) -> u64 {
        self.world.request(host, 10, height, PATIENCE).expect("the member has started")
    }

    /// Waits for the answer to a request.
    fn latency(&mut self, id: u64) -> u64 {
        self.world.run_until(PATIENCE, |world| world.latencies.contains_key(&id));
        *self.world.latencies.get(&id).unwrap_or_else(|| panic!("request {id} fails"))
    }

    fn return_from_afar(&mut self) {
        self.world.count("absences of minutes");
        let hosts = self.correct();
        let (absent, other) = (hosts[0], hosts[1]);
        let lasts = ABSENCE + duration(&mut self.world.random, ABSENCE);
        let crash = self.world.random.pick(&[Crash::Kill, Crash::Power]);
        self.world.crash(absent, crash, lasts);
        for _ in 0..4 {
            self.request(other, 0);
            self.world.run_for(lasts / 4);
        }

        if self.world.random.one_in(2) {
            // It loses what it has executed of the missed rounds.
            let delay = duration(&mut self.world.random, SECOND);
            self.world.run_for(delay);
            self.world.crash(absent, Crash::Power, 0);
        }

        let end = self.world.now() + PATIENCE;
        while !self.world.handle(absent).is_some_and(|handle| handle.health().is_ready) {
            assert!(self.world.now() < end, "p{absent} does not become ready after its absence");
            self.world.run_for(TIMEOUT);
        }

        // Now no quorum exists without the member that has returned.
        self.world.crash(self.faulty, Crash::Kill, u64::MAX);
        let id = self.request(other, 0);
        self.latency(id);
    }

    /// No member joins these heights before its own proposal. The faulty one never proposes, so each
    /// height needs the messages of all others.
    fn enter_late(&mut self) {
        let faulty = self.faulty as u64;
        let has_correct_leader = |height: &u64| height % MEMBERS as u64 != faulty;
        for height in (HEIGHTS..HEIGHTS + MEMBERS as u64).filter(has_correct_leader) {
            self.world.count("late entries");
            let mut last = 0;
            for host in self.correct() {
                let delay = duration(&mut self.world.random, 2 * SECOND);
                self.world.run_for(delay);
                last = self.request(host, height);
            }

            let latency = self.latency(last);
            assert!(latency < TIMEOUT / 2, "the last to enter {height} waits for {latency} ns");
        }
    }

    fn pass_dead_leader(&mut self) {
        self.world.count("dead leaders");
        self.world.crash(self.faulty, Crash::Kill, u64::MAX);
        self.world.run_for(DETECTION);

        // Its turn as the first coordinator.
        let height = self.faulty as u64 + MEMBERS as u64 * self.world.random.below(8);
        let host = self.correct()[0];
        let id = self.request(host, height);
        let latency = self.latency(id);
        assert!(latency <= TIMEOUT, "a leader that is down costs {latency} ns");
    }
}
