//! Guarded nodes whose members are late, down or far behind, on a network that delivers every frame
//! after one millisecond, unless a member is distant.

use heardof::prelude::*;
use heardof_algorithms::{
    ChandraToueg, Hotstuff, PbftNormal, PhaseKing, ShortLastVoting, Tendermint, hotstuff,
    pbft_normal, phase_king, tendermint,
};
use heardof_core::Described;
use heardof_core::ir::typed::Typed;
use heardof_core::value::digest_bytes;
use heardof_node::limits::{MAX_ROUNDS_AHEAD, ROUNDS_PER_EVENT, UNJOINED_INSTANCES};
use heardof_node::wire::{self, Header, Section, SectionKind};
use heardof_node::{Attempt, Config, Keys, LongLived, NoApp, Node, Offer, Signature, Timing};
use std::collections::VecDeque;
use std::sync::Arc;

const MS: u64 = 1_000_000;
const SECOND: u64 = 1000 * MS;
const TIMEOUT: u64 = 200 * MS;
const PARTIAL: Timing = Timing { round_timeout: TIMEOUT, grace: TIMEOUT / 4, gather: 0 };
/// After this silence, the guard has reported a peer.
const DETECTION: u64 = 3 * SECOND;

/// No member of these tests forges a signature.
struct Blank;

impl Keys for Blank {
    fn sign(&self, _: Pid, _: &[u8]) -> Option<Signature> {
        Some([0; _])
    }
    fn verify(&self, _: Pid, _: &[u8], _: &Signature) -> bool {
        true
    }
}

struct Cluster<P: Process> {
    nodes: Vec<Node<P>>,
    /// The processes that neither run nor receive.
    suspended: Vec<usize>,
    /// A process whose links take one time-out.
    distant: Option<usize>,
    parameters: P::Parameters,
    /// The time of arrival, sender, receiver and bytes of each frame.
    network: VecDeque<(u64, usize, usize, Vec<u8>)>,
    now: u64,
}

impl<P: Described> Cluster<P> {
    /// The incarnation of each process is its id.
    fn of(nodes: impl Iterator<Item = Node<P>>, parameters: P::Parameters) -> Self {
        let typed = Typed::of::<P>().unwrap();
        let mut nodes: Vec<Node<P>> = nodes.collect();
        for (p, node) in nodes.iter_mut().enumerate() {
            if let Faults::Byzantine { at_most } = P::faults(&parameters) {
                node.expect_liars(at_most);
            }
            node.guard(p as u64);
            node.set_keys(Arc::new(Blank));
            node.adapt_to_coordinators(&typed);
            node.handle_start(0, &mut NoApp);
        }
        Cluster {
            nodes,
            suspended: vec![],
            distant: None,
            parameters,
            network: VecDeque::new(),
            now: 0,
        }
    }

    fn drain(&mut self, p: usize) {
        assert_eq!(self.nodes[p].poll_output(), None);
        let mut frame = vec![];
        while let Some(to) = self.nodes[p].poll_transmit(&mut frame) {
            self.send(p, to.index(), frame.clone());
        }
    }

    fn send(&mut self, from: usize, to: usize, frame: Vec<u8>) {
        let is_distant = self.distant.is_some_and(|q| q == from || q == to);
        let arrival = self.now + if is_distant { TIMEOUT } else { MS };
        let position = self.network.partition_point(|earlier| earlier.0 <= arrival);
        self.network.insert(position, (arrival, from, to, frame));
    }

    fn running(&self) -> Vec<usize> {
        (0..self.nodes.len()).filter(|p| !self.suspended.contains(p)).collect()
    }

    /// Handles the next event, unless it comes after `end`.
    fn step(&mut self, end: u64) {
        let timer = |p: usize| (self.nodes[p].poll_timer().unwrap(), p);
        let (due, p) = self.running().into_iter().map(timer).min().unwrap();
        let arrival = self.network.front().map_or(u64::MAX, |frame| frame.0);
        self.now = self.now.max(due.min(arrival).min(end));

        if let Some((_, from, to, frame)) = self.network.pop_front_if(|next| next.0 <= self.now) {
            if !self.suspended.contains(&to) {
                self.nodes[to].handle_frame(self.now, Pid::new(from), &frame, &mut NoApp);
                self.drain(to);
            }
        } else if due <= self.now {
            self.nodes[p].handle_timer(self.now, &mut NoApp);
            self.drain(p);
        }
    }

    fn run(&mut self, duration: u64) {
        let end = self.now + duration;
        while self.now < end {
            self.step(end);
        }
    }

    /// Returns how long it took.
    #[track_caller]
    fn until(&mut self, mut is_done: impl FnMut(&Self) -> bool) -> u64 {
        let began = self.now;
        while !is_done(self) {
            assert!(self.now < began + 20 * SECOND, "no progress");
            self.step(u64::MAX);
        }
        self.now - began
    }

    /// `liar` announces `round` of `count` instances from `first` on.
    fn claim(&mut self, liar: usize, (first, count): (u64, u16), round: u64) {
        let ask = Section { kind: SectionKind::Ask, instance: first, count, round, payload: &[] };
        let stamp = Section {
            kind: SectionKind::Here,
            instance: u64::MAX,
            count: 1,
            round: liar as u64,
            payload: &[],
        };
        let mut sections = vec![];
        wire::put_section(&mut sections, &ask);
        wire::put_section(&mut sections, &stamp);

        let header = Header { cluster: digest_bytes(b"c"), fingerprint: 1, sender: Pid::new(liar) };
        for to in (0..self.nodes.len()).filter(|to| *to != liar) {
            self.send(liar, to, wire::frame(&header, &sections));
        }
    }
}

fn config(p: usize, n: usize, timing: Timing) -> Config {
    Config { timing, ..Config::new("c", 1, Pid::new(p), n) }
}

impl<P: Described<Input = u64>> Cluster<P> {
    /// Processes that join no instance before they propose for it.
    fn of_instances(n: usize, timing: Timing, parameters: P::Parameters) -> Self {
        let node = |p| {
            let mut node = Node::new(config(p, n, timing)).unwrap();
            node.keep_unjoined_messages();
            node
        };
        let mut cluster = Cluster::of((0..n).map(node), parameters);
        cluster.run(DETECTION);
        cluster
    }

    /// The input of a process is its id.
    fn propose(&mut self, p: usize, instance: u64) {
        let parameters = self.parameters.clone();
        self.nodes[p].handle_propose(self.now, instance, parameters, p as u64, &mut NoApp).unwrap();
        self.drain(p);
    }

    fn propose_all(&mut self, instance: u64) {
        self.running().into_iter().for_each(|p| self.propose(p, instance));
    }

    /// The time until all running processes have decided.
    #[track_caller]
    fn decide(&mut self, instance: u64) -> u64 {
        let has_decided = |node: &Node<P>| node.state(instance).is_some_and(P::settled);
        self.until(|all| all.running().into_iter().all(|p| has_decided(&all.nodes[p])))
    }

    fn without(mut self, down: &[usize]) -> Self {
        self.suspended = down.into();
        self.run(DETECTION);
        self
    }
}

/// The time of an instance whose first `down` coordinators are down.
fn time_without_leaders<P: Described<Input = u64>>(
    n: usize,
    down: usize,
    parameters: P::Parameters,
) -> u64 {
    let leaders: Vec<usize> = (0..down).collect();
    let mut cluster = Cluster::<P>::of_instances(n, PARTIAL, parameters).without(&leaders);
    cluster.propose_all(0);
    cluster.decide(0)
}

#[test]
fn each_leader_that_is_down_costs_at_most_one_time_out() {
    for f in [1, 2] {
        let times = [
            time_without_leaders::<Tendermint<u64>>(3 * f + 1, f, tendermint::Faulty { f }),
            time_without_leaders::<Hotstuff<u64>>(3 * f + 1, f, hotstuff::Faulty { f }),
            time_without_leaders::<ChandraToueg<u64>>(2 * f + 1, f, ()),
            time_without_leaders::<ShortLastVoting<u64>>(2 * f + 1, f, ()),
        ];
        assert!(times.iter().all(|time| *time < f as u64 * TIMEOUT), "{times:?}");
    }
}

fn tendermint() -> Cluster<Tendermint<u64>> {
    Cluster::of_instances(4, PARTIAL, tendermint::Faulty { f: 1 })
}

#[test]
fn a_leader_that_has_returned_gets_its_whole_time_out() {
    let mut cluster = tendermint().without(&[0]).without(&[]);
    (1..4).for_each(|p| cluster.propose(p, 0));
    cluster.run(TIMEOUT * 3 / 4);
    cluster.propose(0, 0);
    cluster.decide(0);
    assert_eq!(cluster.nodes[1].state(0).unwrap().decision, Some(0));
}

/// How many of 32 instances the first coordinator wins, if it hears of each from its distant peers.
fn wins_of_a_distant_leader<P: Described<Input = u64>>(
    parameters: P::Parameters,
    decision: fn(&P) -> Option<u64>,
) -> usize {
    let mut cluster = Cluster::<P>::of_instances(4, PARTIAL, parameters);
    cluster.distant = Some(0);

    let wins = |instance: &u64| {
        (1..4).for_each(|p| cluster.propose(p, *instance));
        cluster.run(TIMEOUT);
        cluster.propose(0, *instance);
        cluster.decide(*instance);
        decision(cluster.nodes[1].state(*instance).unwrap()) == Some(0)
    };
    (0..32).filter(wins).count()
}

#[test]
fn a_single_late_leader_gets_more_time_in_a_few_of_its_phases() {
    let wins = [
        wins_of_a_distant_leader::<Tendermint<u64>>(tendermint::Faulty { f: 1 }, |p| p.decision),
        wins_of_a_distant_leader::<Hotstuff<u64>>(hotstuff::Faulty { f: 1 }, |p| p.decision),
    ];
    assert!(wins.iter().all(|count| (1..=8).contains(count)), "{wins:?}");
}

#[test]
fn rounds_stay_long_if_they_are_synchronous_or_no_other_leader_follows() {
    let view = pbft_normal::View { primary: Pid::new(0), f: 1 };
    let mut pbft = Cluster::<PbftNormal<u64>>::of_instances(4, PARTIAL, view).without(&[0]);
    pbft.propose_all(0);
    pbft.run(TIMEOUT);
    assert_eq!(pbft.nodes[1].round(0), Some(0));

    let timing = Timing { grace: TIMEOUT, ..PARTIAL };
    let king = Cluster::<PhaseKing<u64>>::of_instances(5, timing, phase_king::Faulty { f: 1 });
    let mut king = king.without(&[0]);
    king.propose_all(0);
    king.run(TIMEOUT);
    assert_eq!(king.nodes[1].round(0), Some(0));
}

#[test]
fn a_member_that_enters_late_has_the_earlier_messages_despite_a_flood() {
    let mut cluster = tendermint();
    (0..2).for_each(|p| cluster.propose(p, 0));
    cluster.run(10 * TIMEOUT);

    // p3 withholds its votes, so the others need p2.
    cluster.claim(3, (1, 2 * UNJOINED_INSTANCES as u16), 0);
    cluster.run(2 * MS);
    cluster.suspended = vec![3];
    assert_eq!(cluster.nodes[2].counters().early_dropped, UNJOINED_INSTANCES as u64);

    cluster.propose(2, 0);
    assert!(cluster.decide(0) < 5 * MS);
    assert_eq!(cluster.nodes[2].state(0).unwrap().decision, Some(0));

    (1..=2 * UNJOINED_INSTANCES as u64).for_each(|k| cluster.nodes[2].discard_unjoined(k));
    assert_eq!(cluster.nodes[2].early_bytes(), 0);
}

/// Counts its rounds, and keeps the last request.
#[derive(State)]
#[requests(u8)]
struct Counter {
    rounds: u64,
    last: Option<u8>,
}

#[process]
impl Process for Counter {
    type Input = ();
    type Rounds = (Tick,);
    fn init(_input: (), _ctx: &Context<(), u8>) -> Self {
        Self { rounds: 0, last: None }
    }
    fn faults(_parameters: &()) -> Faults {
        Faults::Byzantine { at_most: 1 }
    }
}

struct Tick;

#[round]
impl Round<Counter> for Tick {
    type Message = ();
    fn send(_p: &Counter, _ctx: &Context<(), u8>) -> Outbox<()> {
        broadcast(())
    }
    fn update(p: &mut Counter, _mailbox: &Mailbox<()>, ctx: &Context<(), u8>) {
        p.rounds += 1;
        p.last = ctx.request().copied();
    }
    fn ready(_p: &Counter, mailbox: &Mailbox<()>, ctx: &Context<(), u8>) -> Progress {
        if ctx.is_quorum(mailbox.len()) { Progress::GoAhead } else { Progress::Deadline }
    }
}

#[spec]
impl Counter {}

/// Long-lived processes that continue in these rounds.
fn counters(rounds: [u64; 4]) -> Cluster<Counter> {
    let settings = LongLived::of_typed(&Typed::of::<Counter>().unwrap());
    let node = |(p, rounds)| {
        let mut node = Node::long_lived(config(p, 4, PARTIAL), settings).unwrap();
        let state = Counter { rounds, last: None };
        node.handle_resume(0, 0, (), (rounds, state), &mut NoApp).unwrap();
        node
    };
    Cluster::of(rounds.into_iter().enumerate().map(node), ())
}

impl Cluster<Counter> {
    fn round(&self, p: usize) -> u64 {
        self.nodes[p].round(0).unwrap()
    }

    fn is_ready(&self, p: usize) -> bool {
        self.nodes[p].health().unwrap().is_ready
    }

    /// The time until the algorithm has read a request.
    fn request(&mut self, p: usize) -> u64 {
        self.nodes[p].handle_offer(self.now, Some(7), Attempt::First, &mut NoApp);
        self.drain(p);
        self.until(|all| matches!(all.nodes[p].offer(), Offer::Read { .. }))
    }
}

#[test]
fn a_member_far_behind_is_not_ready_until_it_has_executed_each_round_in_silence() {
    const FAR: u64 = MAX_ROUNDS_AHEAD + 1000;
    let mut cluster = counters([FAR, FAR, FAR, 0]);

    let mut before = 0;
    let mut was_behind = false;
    cluster.until(|all| {
        let round = all.round(3);
        assert!(round - before <= 2 * ROUNDS_PER_EVENT as u64, "a section and a review");
        assert!(!all.is_ready(3) || round + 64 >= FAR, "ready in round {round}");
        before = round;
        was_behind |= all.nodes[3].health().unwrap().is_behind;
        all.is_ready(3) && round >= FAR
    });
    assert!(was_behind);
    assert_eq!(cluster.nodes[3].state(0).unwrap().rounds, cluster.round(3));
    assert!(cluster.nodes[0].counters().messages_late < 100);

    cluster.suspended = vec![2];
    assert!(cluster.request(0) < 2 * TIMEOUT, "p3 replaces p2");
}

#[test]
fn one_claim_of_a_far_round_neither_moves_the_others_nor_keeps_them_busy() {
    for round in [1000, MAX_ROUNDS_AHEAD, 1 << 40, u64::MAX] {
        let mut cluster = counters([0; 4]);
        cluster.run(5 * SECOND);

        let before = cluster.round(0);
        cluster.claim(3, (0, 1), round);
        cluster.run(SECOND);
        assert!(cluster.round(0) <= before + 3, "from {before} to {}", cluster.round(0));
        assert!((0..3).all(|p| cluster.is_ready(p)));
        assert!(cluster.request(1) < 5 * MS, "one member with a request still wakes them");
    }
}

#[test]
fn a_member_is_not_ready_on_the_word_of_one_peer_that_it_is_level() {
    let mut cluster = counters([1000, 1000, 0, 0]);
    cluster.suspended = vec![1];
    cluster.run(DETECTION);

    let health = cluster.nodes[3].health().unwrap();
    assert!(health.has_majority && !health.is_behind && !health.is_ready, "{health:?}");
}
