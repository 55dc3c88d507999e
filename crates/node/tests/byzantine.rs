//! Correct nodes and a scripted member that lies, on a network that delivers every frame after one
//! millisecond.

use heardof::prelude::*;
use heardof_algorithms::{
    ByzantineBenOr, EigByz, PbftNormal, PhaseKing, byzantine_ben_or, eig_byz, pbft_normal,
    phase_king,
};
use heardof_core::Datum;
use heardof_core::describe::describe;
use heardof_core::process::Faults;
use heardof_core::value::{digest_bytes, encoded};
use heardof_node::limits::MAX_MESSAGE;
use heardof_node::storage::Entry;
use heardof_node::wire::SectionKind::{self, Ask, Decision, Here, Message, Pull};
use heardof_node::wire::{self, Header, Section};
use heardof_node::{Alarm, App, Config, Join, LongLived, NoApp, Node, Output, Status, Timing};
use std::collections::{BTreeMap, VecDeque};

const MS: u64 = 1_000_000;
const TIMEOUT: u64 = 40 * MS;
const PARTIAL: Timing = Timing { round_timeout: TIMEOUT, grace: 0, gather: 0 };
const SYNCHRONOUS: Timing = Timing { grace: TIMEOUT, ..PARTIAL };

/// A section between two processes.
#[derive(Clone, Debug)]
struct Sent {
    from: usize,
    to: usize,
    kind: SectionKind,
    round: u64,
    payload: Vec<u8>,
}

struct Cluster<P: Process> {
    /// The correct processes that have started.
    nodes: BTreeMap<usize, Node<P>>,
    n: usize,
    liar: usize,
    timing: Timing,
    long_lived: Option<LongLived>,
    parameters: P::Parameters,
    now: u64,
    /// With the time of arrival.
    network: VecDeque<(u64, Sent)>,
    /// All that correct processes have sent.
    log: Vec<Sent>,
    outputs: BTreeMap<usize, Datum>,
    alarms: Vec<Alarm>,
    /// The records of finished instances.
    ends: Vec<Vec<u8>>,
}

impl<P: Process> Cluster<P> {
    fn new(n: usize, liar: usize, timing: Timing, parameters: P::Parameters) -> Self {
        let (nodes, outputs) = (BTreeMap::new(), BTreeMap::new());
        Cluster {
            nodes,
            n,
            liar,
            timing,
            long_lived: None,
            parameters,
            now: 0,
            network: VecDeque::new(),
            log: vec![],
            outputs,
            alarms: vec![],
            ends: vec![],
        }
    }

    fn start(&mut self, p: usize, input: P::Input) {
        let config = Config {
            timing: self.timing,
            seed: p as u64,
            ..Config::single("c", 1, Pid::new(p), self.n)
        };
        let node = match self.long_lived {
            Some(settings) => Node::long_lived(config, settings),
            None => Node::new(config),
        };
        let mut node = node.unwrap();
        node.expect_liars(1);
        node.handle_propose(self.now, 0, self.parameters.clone(), input, &mut NoApp).unwrap();
        node.handle_start(self.now, &mut NoApp);
        self.nodes.insert(p, node);
        self.drain();
    }

    /// Starts the correct processes in the order of their ids.
    fn with(mut self, inputs: &[P::Input]) -> Self {
        let liar = self.liar;
        (0..self.n)
            .filter(|p| *p != liar)
            .zip(inputs)
            .for_each(|(p, input)| self.start(p, input.clone()));
        self
    }

    fn lie(&mut self, receivers: &[usize], kind: SectionKind, round: u64, payload: &[u8]) {
        let sent = |to: &usize| {
            (
                self.now + MS,
                Sent { from: self.liar, to: *to, kind, round, payload: payload.to_vec() },
            )
        };
        self.network.extend(receivers.iter().map(sent).collect::<Vec<_>>());
    }

    fn drain(&mut self) {
        let mut frame = vec![];
        for (from, node) in &mut self.nodes {
            while let Some((_, output)) = node.poll_output() {
                match output {
                    Output::Changed { value, .. } => _ = self.outputs.insert(*from, value),
                    Output::Forwarded { mut outputs, .. } => {
                        _ = self.outputs.insert(*from, outputs.remove(0).1)
                    }
                    Output::Alarm(alarm) => self.alarms.push(alarm),
                    Output::Over { bytes } => self.ends.push(bytes),
                    _ => {}
                }
            }
            while let Some(to) = node.poll_transmit(&mut frame) {
                for Section { kind, round, payload, .. } in wire::decode(&frame).unwrap().sections {
                    let sent = Sent {
                        from: *from,
                        to: to.index(),
                        kind,
                        round,
                        payload: payload.to_vec(),
                    };
                    self.log.push(sent.clone());
                    self.network.push_back((self.now + MS, sent));
                }
            }
        }
    }

    /// Runs for some time-outs. `script` sees each section as it arrives, and returns whether it is
    /// delivered.
    fn run_with(&mut self, timeouts: u64, mut script: impl FnMut(&mut Self, &Sent) -> bool) {
        let end = self.now + timeouts * TIMEOUT;
        loop {
            let timers = self.nodes.values().filter_map(Node::poll_timer);
            self.now = timers
                .chain(self.network.front().map(|(at, _)| *at))
                .fold(end, u64::min)
                .max(self.now);
            if self.now == end {
                return;
            }
            if let Some((_, sent)) = self.network.pop_front_if(|(at, _)| *at <= self.now)
                && script(self, &sent)
                && let Some(node) = self.nodes.get_mut(&sent.to)
            {
                let (Sent { from, kind, round, payload, .. }, mut sections) = (&sent, vec![]);
                wire::put_section(
                    &mut sections,
                    &Section { kind: *kind, instance: 0, count: 1, round: *round, payload },
                );
                let header =
                    Header { cluster: digest_bytes(b"c"), fingerprint: 1, sender: Pid::new(*from) };
                node.handle_frame(
                    self.now,
                    header.sender,
                    &wire::frame(&header, &sections),
                    &mut NoApp,
                );
            }
            let now = self.now;
            self.nodes
                .values_mut()
                .filter(|node| node.poll_timer().is_some_and(|at| at <= now))
                .for_each(|node| {
                    node.handle_timer(now, &mut NoApp);
                });
            self.drain();
        }
    }

    fn run(&mut self, timeouts: u64) {
        self.run_with(timeouts, |_, _| true);
    }

    fn rounds(&self) -> Vec<u64> {
        self.nodes.values().map(|node| node.round(0).unwrap()).collect()
    }

    #[track_caller]
    fn assert_all_decide(&self, value: impl Value) {
        let expected: BTreeMap<usize, Datum> =
            self.nodes.keys().map(|p| (*p, Datum::some(value.to_datum()))).collect();
        assert_eq!(
            (&self.outputs, &self.alarms),
            (&expected, &vec![]),
            "in rounds {:?}",
            self.rounds()
        );
    }
}

fn pbft<V: Value + Ord>(liar: usize) -> Cluster<PbftNormal<V>> {
    Cluster::new(4, liar, PARTIAL, pbft_normal::View { primary: Pid::new(0), f: 1 })
}

/// Decides in the first of two rounds if the sum of its messages reaches `Rule::sum`.
#[derive(State)]
#[parameters(Rule)]
struct Adder {
    input: u64,
    /// Not an output.
    ballast: String,
    #[output]
    has_only_members: Option<bool>,
}

#[derive(Data)]
struct Rule {
    sum: u64,
}

impl Process for Adder {
    type Input = (u64, usize);
    type Rounds = (Add, Idle);
    fn init((input, ballast): (u64, usize), _: &Context<Rule>) -> Self {
        Adder { input, ballast: "x".repeat(ballast), has_only_members: None }
    }
    fn faults(_: &Rule) -> Faults {
        Faults::Byzantine { at_most: 1 }
    }
}

struct Add;
impl Round<Adder> for Add {
    type Message = (u64, Pid);
    fn send(p: &Adder, ctx: &Context<Rule>) -> Outbox<(u64, Pid)> {
        broadcast((p.input, ctx.id()))
    }
    fn update(p: &mut Adder, mailbox: &Mailbox<(u64, Pid)>, ctx: &Context<Rule>) {
        let sum = mailbox
            .values()
            .try_fold(0_u64, |sum, (number, _)| sum.checked_add(*number))
            .expect("overflow");
        if sum >= ctx.parameters().sum {
            p.has_only_members = Some(mailbox.all(|(_, q)| q.index() < ctx.n()));
        }
    }
}

struct Idle;
impl Round<Adder> for Idle {
    type Message = ();
    fn send(_: &Adder, _: &Context<Rule>) -> Outbox<()> {
        broadcast(())
    }
    fn update(_: &mut Adder, _: &Mailbox<()>, _: &Context<Rule>) {}
}

/// p0 lies, and the others add 1 each.
fn adder(timing: Timing, sum: u64) -> Cluster<Adder> {
    Cluster::new(4, 0, timing, Rule { sum }).with(&[(1, 0); 3])
}

fn summand(number: u64, id: usize) -> Vec<u8> {
    encoded(&(number, Pid::new(id)))
}

#[test]
fn a_process_that_hears_all_stays_in_a_synchronous_round() {
    let mut king = Cluster::<PhaseKing<u64>>::new(5, 1, SYNCHRONOUS, phase_king::Faulty { f: 1 })
        .with(&[1; 4]);
    king.lie(&[4], Message, 0, &encoded(&1_u64));
    king.lie(&[0, 2, 3, 4], Message, 3, &encoded(&666_u64));
    for round in 0..4 {
        king.run(1);
        assert_eq!(king.rounds(), [round; 4]);
    }
    king.run(1);
    king.assert_all_decide(1_u64);

    let mut omit =
        Cluster::<EigByz<u64>>::new(4, 3, SYNCHRONOUS, eig_byz::Faulty { f: 1 }).with(&[0, 1, 1]);
    omit.lie(&[0], Message, 0, &encoded(&1_u64));
    omit.run(3);
    omit.assert_all_decide(1_u64);
}

#[test]
fn a_liar_does_not_start_synchronous_rounds_before_a_slow_process_is_up() {
    let timing = Timing { gather: 10 * TIMEOUT, ..SYNCHRONOUS };
    let mut cluster =
        Cluster::<EigByz<u64>>::new(4, 3, timing, eig_byz::Faulty { f: 1 }).with(&[1, 1]);
    cluster.lie(&[0, 1], Here, 0, &[]);
    cluster.lie(&[0, 1], Message, 0, &encoded(&0_u64));
    cluster.run(5);
    assert_eq!(cluster.rounds(), [0, 0]);
    cluster.start(2, 1);
    cluster.run(15);
    cluster.assert_all_decide(1_u64);
}

#[test]
fn a_primary_that_starts_first_waits_whatever_a_liar_sends() {
    let mut cluster = pbft::<u64>(3).with(&[7]);
    let late = |cluster: &mut Cluster<_>, sent: &Sent| {
        if sent.to == 3 {
            (sent.round.saturating_sub(2)..=sent.round)
                .for_each(|round| cluster.lie(&[sent.from], Message, round, b"malformed"));
        }
        true
    };
    cluster.run_with(25, late);
    assert_eq!(cluster.rounds(), [1]);
    (1..3).for_each(|p| cluster.start(p, 8));
    cluster.run_with(8, late);
    cluster.assert_all_decide(7_u64);
}

#[test]
fn only_late_messages_of_more_than_f_senders_raise_the_time_out() {
    let rounds_with = |late_senders: &[usize]| {
        let mut cluster = adder(PARTIAL, u64::MAX);
        cluster.run_with(20, |cluster, sent| {
            if (sent.from, sent.to, sent.kind) == (1, 0, Message) && sent.round > 0 {
                let late = |from: &usize| {
                    (
                        cluster.now + MS,
                        Sent { from: *from, to: 1, round: sent.round - 1, ..sent.clone() },
                    )
                };
                cluster.network.extend(late_senders.iter().map(late).collect::<Vec<_>>());
            }
            true
        });
        cluster.rounds()[0]
    };
    let [none, one, two] = [&[][..], &[0], &[0, 2]].map(rounds_with);
    assert!(one == none && two < none / 2, "{none}, {one}, {two}");
}

#[test]
fn rounds_that_end_in_time_cost_no_announcement() {
    let mut cluster = Cluster::<PbftNormal<u64>>::new(
        4,
        4,
        PARTIAL,
        pbft_normal::View { primary: Pid::new(0), f: 1 },
    )
    .with(&[7; 4]);
    cluster.run(1);
    cluster.assert_all_decide(7_u64);
    assert!(
        cluster.log.iter().all(|sent| matches!(sent.kind, Message | Here)),
        "{:?}",
        cluster.log
    );
}

#[test]
fn a_helper_requests_the_messages_that_it_has_lost() {
    let inputs = [true, true, true, false, false];
    let mut cluster =
        Cluster::<ByzantineBenOr>::new(6, 5, PARTIAL, byzantine_ben_or::Faulty { t: 1 })
            .with(&inputs);
    cluster.lie(&[0, 1, 2], Message, 0, &encoded(&true));
    cluster.lie(&[0], Message, 1, &encoded(&Some(true)));
    // p0 alone decides in the first phase, and the others need its votes in the second.
    let mut has_pulled = false;
    cluster.run_with(30, |_, sent| {
        has_pulled |= (sent.from, sent.kind, sent.round) == (0, Pull, 2);
        has_pulled || (sent.to, sent.kind, sent.round) != (0, Message, 2)
    });
    assert!(has_pulled);
    cluster.assert_all_decide(true);
}

#[test]
fn a_false_decision_retires_nobody() {
    let mut cluster = adder(PARTIAL, 4);
    cluster.lie(&[1], Message, 0, &summand(1, 0));
    let decision = Adder { input: 0, ballast: String::new(), has_only_members: Some(false) };
    cluster.lie(&[1, 2], Decision, 2, &[&[1], &encoded(&decision)[..]].concat());
    cluster.run_with(10, |cluster, sent| {
        if (sent.from, sent.to, sent.round) == (1, 0, 1) {
            cluster.lie(&[1], Decision, 2, &[&[1], &encoded(&decision)[..]].concat());
        }
        true
    });
    assert_eq!(cluster.outputs.keys().collect::<Vec<_>>(), [&1]);
    assert!(
        cluster.rounds().iter().all(|round| *round > 6),
        "p1 takes part in the rounds of the others: {:?}",
        cluster.rounds()
    );
}

#[test]
fn a_straggler_adopts_only_the_outputs_even_of_a_state_that_is_too_long_to_send() {
    let mut cluster = Cluster::<Adder>::new(4, 0, PARTIAL, Rule { sum: 4 }).with(&[
        (1, MAX_MESSAGE),
        (1, MAX_MESSAGE),
        (1, 3),
    ]);
    cluster.lie(&[1, 2], Message, 0, &summand(1, 0));
    cluster.run(5);
    cluster.assert_all_decide(true);
    assert_eq!(
        (cluster.nodes[&3].status(0), &*cluster.nodes[&3].state(0).unwrap().ballast),
        (Some(Status::Retired), "xxx")
    );
}

#[test]
fn finished_processes_come_to_rest() {
    let mut cluster = pbft::<u64>(3).with(&[7; 3]);
    cluster.run(5);
    cluster.lie(&[0, 1, 2], Ask, 4, &[]);
    cluster.lie(&[0, 1, 2], Ask, 60_000, &[]);
    cluster.log.clear();
    cluster.run(100);
    assert_eq!(cluster.rounds(), [3; 3]);
    assert!(
        cluster.log.iter().all(|sent| (sent.to, sent.kind) == (3, Decision)),
        "{:?}",
        cluster.log
    );
}

#[test]
fn a_value_is_refused_if_it_could_not_be_forwarded() {
    for (length, is_accepted) in [(52_496, true), (52_497, false), (MAX_MESSAGE + 800, false)] {
        let (mut cluster, value) = (
            pbft::<String>(0).with(&[String::new(), String::new(), String::new()]),
            "x".repeat(length),
        );
        cluster.lie(&[1, 2, 3], Message, 0, &encoded(&value));
        cluster.run(4);
        assert_eq!(
            (cluster.outputs.len(), &cluster.alarms),
            (if is_accepted { 3 } else { 0 }, &vec![]),
            "{length}"
        );
        assert_eq!(cluster.nodes[&1].counters().messages_malformed, u64::from(!is_accepted));
    }
}

#[test]
fn a_message_with_a_stranger_or_with_a_number_that_overflows_is_lost() {
    for (forged, round, lost) in [
        (summand(1, 3), 0, 0),
        (summand(1, 4), 0, 1),
        (summand(1, 200), 2, 1),
        (summand(u64::MAX, 0), 0, 1),
    ] {
        let mut cluster = adder(PARTIAL, 3);
        cluster.lie(&[1, 2, 3], Message, round, &forged);
        cluster.run(3);
        cluster.assert_all_decide(true);
        assert_eq!(cluster.nodes[&1].counters().messages_malformed, lost, "{forged:?}");
    }
}

#[test]
fn a_number_that_overflows_does_not_stop_a_long_lived_instance() {
    let mut cluster = Cluster::<Adder>::new(4, 0, PARTIAL, Rule { sum: 3 });
    cluster.long_lived =
        Some(LongLived::of(&describe::<PbftNormal<u64>>().unwrap()).without_rest());
    let mut cluster = cluster.with(&[(1, 0); 3]);
    for round in [0, 4] {
        cluster.lie(&[1, 2, 3], Message, round, &summand(u64::MAX, 0));
    }

    cluster.run(12);
    cluster.assert_all_decide(true);
    assert_eq!(cluster.nodes[&1].counters().panics, 2, "in rounds {:?}", cluster.rounds());
}

#[test]
fn a_panic_stops_the_instance_if_no_liar_explains_it_or_no_message_may_be_lost() {
    let mut correct_overflow =
        Cluster::<Adder>::new(4, 0, PARTIAL, Rule { sum: 3 }).with(&[(u64::MAX, 0); 3]);
    let mut synchronous = adder(SYNCHRONOUS, 3);
    synchronous.lie(&[1, 2, 3], Message, 0, &summand(u64::MAX, 0));
    for cluster in [&mut correct_overflow, &mut synchronous] {
        cluster.run(2);
        assert_eq!(
            cluster.alarms,
            vec![Alarm::Panic { round: 0, function: "update", what: "overflow".into() }; 3]
        );
    }
}

#[test]
fn a_liar_does_not_keep_a_new_process_out() {
    let admits = |witnesses: &[usize], confirmers: &[usize]| {
        let node = |p: usize| {
            let mut node = Node::<Adder>::new(Config {
                timing: PARTIAL,
                ..Config::new("c", 1, Pid::new(p), 4)
            })
            .unwrap();
            node.check_amnesia();
            node.expect_liars(1);
            node
        };
        let (mut new, mut frame) = (node(0), vec![]);
        new.handle_start(0, &mut NoApp);
        let questions: BTreeMap<_, _> =
            std::iter::from_fn(|| Some((new.poll_transmit(&mut frame)?.index(), frame.clone())))
                .collect();
        for p in witnesses.iter().chain(confirmers) {
            let mut peer = node(*p);
            if witnesses.contains(p) {
                peer.recover(u64::MAX, &Entry::Over { bytes: vec![] }, &mut NoApp).unwrap();
            }
            peer.handle_frame(0, Pid::new(0), &questions[p], &mut NoApp);
            assert_eq!(peer.poll_transmit(&mut frame), Some(Pid::new(0)));
            new.handle_frame(0, Pid::new(*p), &frame, &mut NoApp);
        }
        (new.unconfirmed_peers().is_empty(), new.amnesia_witness().is_some())
    };
    assert_eq!([admits(&[], &[1]), admits(&[], &[1, 2])], [(false, false), (true, false)]);
    assert_eq!([admits(&[3], &[1, 2]), admits(&[2, 3], &[1])], [(true, false), (false, true)]);
}

#[test]
fn an_adopted_decision_is_stored_when_its_helper_is_forgotten() {
    let mut cluster = Cluster::<Adder>::new(4, 0, PARTIAL, Rule { sum: 4 }).with(&[(1, 0); 2]);
    let config = Config {
        timing: PARTIAL,
        park: true,
        max_finished: 0,
        ..Config::new("c", 1, Pid::new(3), 4)
    };
    let mut node = Node::<Adder>::new(config.clone()).unwrap();
    node.handle_propose(0, 0, Rule { sum: 4 }, (1, 0), &mut NoApp).unwrap();
    node.handle_start(0, &mut NoApp);
    cluster.nodes.insert(3, node);
    cluster.lie(&[1, 2], Message, 0, &summand(2, 0));
    cluster.lie(&[1, 2], Message, 1, &[]);
    cluster.run(8);
    let mut restarted = Node::<Adder>::new(config).unwrap();
    restarted
        .recover(
            0,
            &Entry::Over { bytes: cluster.ends.pop().expect("a last record") },
            &mut Decided(&mut cluster.outputs),
        )
        .unwrap();
    assert_eq!(cluster.outputs[&3], Some(true).to_datum());
}

/// Notes the decision of p3.
struct Decided<'a>(&'a mut BTreeMap<usize, Datum>);

impl App<Adder> for Decided<'_> {
    fn join(&mut self, _: u64) -> Join<Adder> {
        Join::No
    }
    fn decided(&mut self, _: u64, outputs: &Adder, _: Option<Pid>) {
        self.0.insert(3, outputs.has_only_members.to_datum());
    }
}
