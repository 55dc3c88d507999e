//! A run of four members, of which one lies throughout: in messages, batches, seals, heartbeats and
//! signals. The others crash and stay away meanwhile. For example, p2 misses ten heights, learns
//! them from its peers, loses power, and has to report them again while it is cut off.

use super::faults::{duration, recover};
use super::forgery::{Forgery, Trick};
use super::liar::Liar;
use super::program::Algorithm;
use super::releases::certify_and_release;
use super::world::{Coverage, Crash, SECOND, World};
use heardof_core::Pid;
use heardof_log::internal::lock;
use heardof_node::faulty::{Behaviour, Lie};
use heardof_sim::platform::{Cut, MS, Random};

const MEMBERS: usize = 4;
/// Each step has a request or two, perhaps a fault, and a pause.
const STEPS: u64 = 8;
/// A start, or a request while at most one member fails, may take this long.
const PATIENCE: u64 = 30 * SECOND;
/// The processes of a run need far fewer turns, unless the faulty member keeps them busy.
const MAX_TURNS: u64 = 200_000;

struct Run {
    world: World,
    faulty: usize,
    /// The next instance.
    height: u64,
}

pub(super) fn run(seed: u64, traces: bool) -> Coverage {
    let mut run = Run::new(seed, traces);
    if run.world.random.one_in(4) {
        // The faulty member may get the first entries of the stream.
        run.world.run_until(SECOND, |world| world.hosts[run.faulty].is_started());
        run.forge();
    } else {
        let have_started = run.world.run_until(PATIENCE, World::are_all_started);
        assert!(have_started, "a correct member does not start");
    }

    for _ in 0..STEPS {
        run.forge();
        (0..=run.world.random.below(2)).for_each(|_| run.request());
        let delay = run.world.random.below(8 * MS);
        run.world.run_for(delay);

        if run.world.random.one_in(3) {
            run.strike();
        }
        let pause = duration(&mut run.world.random, 400 * MS);
        run.world.run_for(pause);
    }

    recover(&mut run.world);
    run.await_health();
    let host = run.any_correct();
    run.restart_alone(host);
    certify_and_release(&mut run.world, host);
    run.world.coverage()
}

impl Run {
    fn new(seed: u64, traces: bool) -> Run {
        let mut random = Random::new(seed ^ 0xb1_2a27);
        let algorithm = random.pick(&[
            Algorithm::EchoLog,
            Algorithm::EchoLog,
            Algorithm::Tendermint,
            Algorithm::Hotstuff,
        ]);
        let size_divisor = random.pick(&[1 << 12, 1 << 10, 1]);
        let mut world = World::new(random, algorithm, MEMBERS, size_divisor, traces);
        world.oracle.has_liar = true;
        world.turns_left = MAX_TURNS;

        let faulty = world.any_host();
        let mut liar = Liar::new(Random::new(world.random.number()));
        liar.spares_rounds = algorithm.is_log() && faulty == 0;
        liar.forger = algorithm.forger(MEMBERS, world.random.number());
        if !algorithm.is_log() && world.random.one_in(2) {
            let others =
                Lie::OF_MEMBERS.iter().filter(|lie| **lie != Lie::Twins && world.random.one_in(2));
            let lies: Vec<Lie> = others.copied().chain([Lie::Twins]).collect();
            liar.twins = Some(Behaviour::new(&lies, seed));
            world.count("runs with twins");
        }

        world.trace(format_args!("p{faulty} is faulty; twins: {:?}", liar.twins));
        world.hosts[faulty].machine.liar.replace(Some(liar));
        Run { world, faulty, height: 0 }
    }

    fn any_correct(&mut self) -> usize {
        (self.faulty + 1 + self.world.random.below(MEMBERS as u64 - 1) as usize) % MEMBERS
    }

    /// Submits a command, or proposes for the last height or a new one.
    fn request(&mut self) {
        let host = self.any_correct();
        let random = &mut self.world.random;
        // The log sends its entries many times, so only blocks need fragments.
        let is_long = !self.world.algorithm.is_log() && random.one_in(100);
        let longest = if is_long { 100_000 } else { random.pick(&[20, 20, 2000]) };
        let bytes = random.below(longest);
        let timeout = random.pick(&[SECOND, PATIENCE]);
        self.height += u64::from(!random.one_in(3));
        self.world.request(host, bytes, self.height, timeout);
    }

    fn forge(&mut self) {
        if !self.world.algorithm.is_log() {
            return;
        }

        let trick = self.world.random.pick(&Trick::ALL);
        let is_first = self.world.latencies.is_empty();
        let forgery = Forgery {
            trick,
            forger: Pid::new(self.faulty),
            victim: Pid::new(self.any_correct()),
            id: self.world.oracle.invent(trick.may_count(is_first)),
            seed: self.world.random.number(),
        };
        self.world.forge(self.faulty, forgery);
    }

    fn strike(&mut self) {
        let host = self.any_correct();
        let world = &mut self.world;
        let crash = world.random.pick(&[Crash::Kill, Crash::Power, Crash::Power]);
        let lasts = duration(&mut world.random, SECOND);
        match world.random.below(8) {
            0 => world.crash(host, crash, lasts),
            1 => {
                world.hosts[host].death = (crash, lasts);
                lock(&world.hosts[host].machine.volume).changes_left = Some(world.random.below(8));
            }
            2 => (0..MEMBERS).for_each(|host| world.crash(host, Crash::Power, lasts)),
            3 => world.crash(self.faulty, crash, lasts),
            4 => {
                world.count("cuts");
                let cut =
                    world.random.pick(&[Cut::Isolate(host), Cut::Deaf(host), Cut::Clog(host)]);
                let until = world.now() + lasts;
                world.network.borrow_mut().weather.cut = Some((until, cut));
            }
            5 => self.restart_alone(host),
            _ => self.stay_away(host),
        }
    }

    /// A member is down for longer than its peers wait for it. They go on if the faulty one lets
    /// them, and the member then asks for what it has missed.
    fn stay_away(&mut self, host: usize) {
        self.world.count("long absences");
        let lasts = 2 * SECOND + duration(&mut self.world.random, 4 * SECOND);
        self.world.crash(host, Crash::Power, lasts);
        let first = self.height;
        for _ in 0..4 {
            self.request();
            self.world.run_for(lasts / 4);
        }

        self.world.run_for(MS);
        (first..=self.height).for_each(|height| _ = self.world.request(host, 10, height, PATIENCE));
        if self.world.random.one_in(2) {
            self.world.run_until(SECOND, |world| !world.has_open_requests());
            self.restart_alone(host);
        }
    }

    /// A member loses power, and has to show its results again while it hears no peer.
    fn restart_alone(&mut self, host: usize) {
        let world = &mut self.world;
        let (shown, reported) = (world.oracle.shown(host), world.oracle.reported(host));
        if shown == 0 && reported.is_empty() {
            return;
        }

        world.count("restarts without peers");
        world.network.borrow_mut().weather.cut = Some((u64::MAX, Cut::Isolate(host)));
        lock(&world.hosts[host].machine.volume).changes_left = None;
        world.crash(host, Crash::Power, 0);
        let has_started = world.run_until(SECOND, |world| world.hosts[host].is_started());
        assert!(has_started, "p{host} does not restart without its peers");

        let ask =
            |height| (height, world.request(host, 10, height, SECOND).expect("it has started"));
        let asked: Vec<(u64, u64)> = reported.into_iter().map(ask).collect();
        let forgotten = |world: &World| {
            asked
                .iter()
                .find(|(_, id)| !world.latencies.contains_key(id))
                .map(|(height, _)| *height)
        };
        let has_commands = |world: &World| world.hosts[host].applied() >= shown;
        world.run_until(SECOND, |world| has_commands(world) && forgotten(world).is_none());
        assert_eq!(forgotten(world), None, "p{host} has forgotten a decision that it has reported");
        assert!(has_commands(world), "p{host} has forgotten commands that it has shown");
        world.network.borrow_mut().weather.cut = None;
    }

    /// Whatever the faulty member claims, the correct ones become ready.
    fn await_health(&mut self) {
        let hosts: Vec<usize> = (0..MEMBERS).filter(|host| *host != self.faulty).collect();
        let unready = |world: &World| {
            let health = |host| world.handle(host).expect("all have started").health();
            hosts
                .iter()
                .map(|host| (*host, health(*host)))
                .find(|(_, health)| !health.has_majority || health.is_behind)
        };

        let end = self.world.now() + PATIENCE;
        while let Some((host, health)) = unready(&self.world) {
            assert!(self.world.now() < end, "p{host} does not become ready: {health:?}");
            self.world.run_for(100 * MS);
        }
    }
}
