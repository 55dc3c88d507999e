//! Rounds in which live processes send nothing. For example, only the caller of `abd` speaks in the
//! second round of a phase.

use heardof::prelude::*;
use heardof_algorithms::abd::{Abd, Operation};
use heardof_core::describe::{Described, describe};
use heardof_core::ir::Algorithm;
use heardof_node::limits::LONGEST_REST;
use heardof_node::{Attempt, Config, LongLived, NoApp, Node};

const TIMEOUT: u64 = 50_000_000;
const ROUNDS_PER_PHASE: u64 = 3;

/// Frames take no time. The processes without a node are down.
struct Cluster<P: Process> {
    nodes: Vec<Node<P>>,
    now: u64,
    /// The sender and the receiver of frames that are lost.
    cut: Option<[usize; 2]>,
}

impl<P: Process<Input = (), Parameters = ()>> Cluster<P> {
    fn new(algorithm: &Algorithm, n: usize, running: usize) -> Self {
        let settings = LongLived::of(algorithm);
        let start = |me| {
            let config = Config::new("test", 0, Pid::new(me), n);
            let mut node = Node::long_lived(config, settings).unwrap();
            node.handle_propose(0, 0, (), (), &mut NoApp).unwrap();
            node.handle_start(0, &mut NoApp);
            node
        };

        let mut cluster = Cluster { nodes: (0..running).map(start).collect(), now: 0, cut: None };
        cluster.run_for(10 * LONGEST_REST * TIMEOUT);
        cluster
    }

    /// Returns whether there was a frame.
    fn deliver(&mut self) -> bool {
        let mut frame = vec![];
        let mut has_any = false;
        for from in 0..self.nodes.len() {
            while let Some(to) = self.nodes[from].poll_transmit(&mut frame) {
                has_any = true;
                let is_lost = self.cut == Some([from, to.index()]);
                if let Some(node) = self.nodes.get_mut(to.index()).filter(|_| !is_lost) {
                    node.handle_frame(self.now, Pid::new(from), &frame, &mut NoApp);
                }
            }
        }
        has_any
    }

    fn run_for(&mut self, duration: u64) {
        let end = self.now + duration;
        loop {
            while self.deliver() {}

            let next = self.nodes.iter().filter_map(Node::poll_timer).min();
            let Some(next) = next.filter(|next| *next <= end) else { break };
            self.now = self.now.max(next);
            self.nodes.iter_mut().for_each(|node| node.handle_timer(self.now, &mut NoApp));
        }
        self.now = end;
    }
}

impl Cluster<Abd> {
    fn of_abd(n: usize, running: usize) -> Self {
        Cluster::new(&describe::<Abd>().unwrap(), n, running)
    }

    /// Whether a write returns while the clock stands still.
    fn writes_at_once(&mut self, caller: usize, value: u64) -> bool {
        let write = Some(Operation::Write(value));
        self.nodes[caller].handle_offer(self.now, write, Attempt::First, &mut NoApp);
        self.run_for(0);
        self.nodes[caller].state(0).unwrap().returned.is_some_and(|it| it.value == value)
    }
}

#[test]
fn no_round_waits_for_a_live_peer_that_has_nothing_to_send() {
    for (n, running) in [(2, 2), (3, 3), (5, 5), (3, 2), (5, 3)] {
        let mut cluster = Cluster::of_abd(n, running);
        for value in 1..20 {
            let caller = value as usize / 3 % running;
            assert!(cluster.writes_at_once(caller, value), "{running} of {n}: write {value}");
        }
    }
}

#[test]
fn a_process_that_only_follows_its_peers_soon_suspects_a_dead_one() {
    let mut cluster = Cluster::of_abd(3, 3);
    cluster.cut = Some([2, 0]);
    cluster.writes_at_once(0, 1);
    cluster.run_for(4 * TIMEOUT);

    // Now p0 suspects p2, and p1 does not.
    cluster.nodes.pop();
    for value in 2..4 {
        cluster.writes_at_once(0, value);
        cluster.run_for(2 * TIMEOUT);
    }
    assert!(cluster.writes_at_once(0, 4));
}

#[test]
fn an_idle_cluster_runs_one_phase_in_its_longest_rest() {
    let mut cluster = Cluster::of_abd(3, 3);
    let before = cluster.nodes[0].round(0).unwrap();
    cluster.run_for(10 * LONGEST_REST * TIMEOUT);

    let phases = (cluster.nodes[0].round(0).unwrap() - before) / ROUNDS_PER_PHASE;
    assert!((9..=11).contains(&phases), "{phases}");
    assert_eq!(cluster.nodes[0].counters().rounds_by_deadline, 0);
}

/// p0 sends a note to p1, and a broadcast in the same frame.
#[derive(State, Default)]
#[requests(u8)]
struct Notes {
    received: u64,
}

#[process]
impl Process for Notes {
    type Input = ();
    type Rounds = (Note, Greet);
    fn init(_: (), _: &Context<(), u8>) -> Self {
        Self::default()
    }
}

struct Note;
struct Greet;

#[round]
impl Round<Notes> for Note {
    type Message = ();
    fn send(_: &Notes, ctx: &Context<(), u8>) -> Outbox<()> {
        if ctx.id() == Pid::new(0) { to(Pid::new(1), ()) } else { silent() }
    }
    fn update(p: &mut Notes, mailbox: &Mailbox<()>, _: &Context<(), u8>) {
        p.received += mailbox.len() as u64;
    }
    fn ready(_: &Notes, _: &Mailbox<()>, ctx: &Context<(), u8>) -> Progress {
        if ctx.id() == Pid::new(0) { Progress::GoAhead } else { Progress::Deadline }
    }
}

#[round]
impl Round<Notes> for Greet {
    type Message = ();
    fn send(_: &Notes, _: &Context<(), u8>) -> Outbox<()> {
        broadcast(())
    }
    fn update(_: &mut Notes, _: &Mailbox<()>, _: &Context<(), u8>) {}
}

#[spec]
impl Notes {}

#[test]
fn a_later_broadcast_in_the_same_frame_is_no_sign_of_silence() {
    let cluster = Cluster::<Notes>::new(&describe::<Notes>().unwrap(), 3, 3);
    let receiver = &cluster.nodes[1];

    let phases = receiver.round(0).unwrap() / 2;
    assert!(phases > 10);
    assert_eq!(receiver.state(0).unwrap().received, phases);
}

/// A log in which only p0 speaks, without a `ready`.
#[derive(State, Default)]
#[requests(u8)]
struct Scribe {
    #[output]
    log: Vec<u8>,
}

#[process]
impl Process for Scribe {
    type Input = ();
    type Rounds = (Dictate,);
    const TRANSFERABLE: bool = false;
    fn init(_: (), _: &Context<(), u8>) -> Self {
        Self::default()
    }
}

struct Dictate;

#[round]
impl Round<Scribe> for Dictate {
    type Message = Vec<u8>;
    fn send(p: &Scribe, ctx: &Context<(), u8>) -> Outbox<Vec<u8>> {
        if ctx.id() == Pid::new(0) { broadcast(p.log.clone()) } else { silent() }
    }
    fn update(p: &mut Scribe, mailbox: &Mailbox<Vec<u8>>, ctx: &Context<(), u8>) {
        if ctx.id() == Pid::new(0) {
            p.log.extend(ctx.request().copied());
        } else if let Some(log) = mailbox.from(Pid::new(0)) {
            p.log = log.clone();
        }
    }
}

#[spec]
impl Scribe {
    #[property]
    fn prefix_agreement(s: &System<Self>) -> bool {
        s.forall_pairs(|i, j| s[i].log.starts_with(&s[j].log) || s[j].log.starts_with(&s[i].log))
    }
}

/// The second round waits for everybody without a deadline.
#[derive(State, Default)]
#[requests(u8)]
struct Muster {
    phases: u64,
}

#[process]
impl Process for Muster {
    type Input = ();
    type Rounds = (Pause, Attend);
    fn init(_: (), _: &Context<(), u8>) -> Self {
        Self::default()
    }
}

struct Pause;
struct Attend;

#[round]
impl Round<Muster> for Pause {
    type Message = ();
    fn send(_: &Muster, _: &Context<(), u8>) -> Outbox<()> {
        silent()
    }
    fn update(_: &mut Muster, _: &Mailbox<()>, _: &Context<(), u8>) {}
}

#[round]
impl Round<Muster> for Attend {
    type Message = ();
    fn send(_: &Muster, _: &Context<(), u8>) -> Outbox<()> {
        broadcast(())
    }
    fn update(p: &mut Muster, _: &Mailbox<()>, _: &Context<(), u8>) {
        p.phases += 1;
    }
    fn ready(_: &Muster, mailbox: &Mailbox<()>, ctx: &Context<(), u8>) -> Progress {
        if mailbox.len() == ctx.n() { Progress::GoAhead } else { Progress::Block }
    }
}

#[spec]
impl Muster {}

#[test]
fn neither_a_log_nor_a_blocking_algorithm_waits_for_silent_peers() {
    fn check<P: Described<Input = (), Parameters = ()>>() {
        let cluster = Cluster::<P>::new(&describe::<P>().unwrap(), 3, 3);
        for counters in cluster.nodes.iter().map(Node::counters) {
            assert!(counters.rounds > 10 && counters.rounds_by_deadline == 0, "{counters:?}");
        }
    }

    check::<Scribe>();
    check::<Muster>();
}
