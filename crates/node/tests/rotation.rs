//! Which algorithms rotate their first coordinator, and what a rotated instance records.

use heardof::prelude::*;
use heardof_algorithms::{
    ChandraToueg, CoordinatedUniformVoting, Hotstuff, LastVoting, OneThirdRule, ShortLastVoting,
    Tendermint, ThreePhaseCommit,
};
use heardof_core::ir::typed::Typed;
use heardof_core::trace::{Header, Trace, replay};
use heardof_core::{Described, describe};
use heardof_node::{Config, NoApp, Node, Output, Timing};

const N: usize = 3;
const INSTANCE: u64 = 5;

fn allows<P: Described>() -> bool {
    Node::<P>::allows_rotation(&Typed::new(&describe::<P>().unwrap()).unwrap())
}

#[test]
fn an_algorithm_rotates_only_if_its_first_phase_is_like_any_other() {
    assert!(allows::<Hotstuff<u64>>());
    assert!(allows::<Tendermint<u64>>());
    assert!(allows::<ShortLastVoting<u64>>());
    assert!(allows::<ChandraToueg<u64>>());

    assert!(!allows::<OneThirdRule<u64>>(), "it has no coordinator");
    assert!(!allows::<LastVoting<u64>>(), "a parameter names the first coordinator");
    assert!(!allows::<CoordinatedUniformVoting<u64>>(), "it assumes majorities");
    assert!(!allows::<ThreePhaseCommit>(), "it aborts if a process is in another phase");
}

/// Decides the input of a coordinator. With the input 0 it gives up after a silent round, and with 1
/// it panics then.
#[derive(State)]
struct Follow {
    input: u64,
    #[output]
    decision: Option<u64>,
}

#[process]
impl Process for Follow {
    type Input = u64;
    type Rounds = (Lead,);
    fn init(input: u64, _ctx: &Context) -> Self {
        Self { input, decision: None }
    }
}

struct Lead;

#[round]
impl Round<Follow> for Lead {
    type Message = u64;
    fn send(p: &Follow, _ctx: &Context) -> Outbox<u64> {
        broadcast(p.input)
    }
    fn update(p: &mut Follow, mailbox: &Mailbox<u64>, ctx: &Context) {
        if let Some(value) = mailbox.from(ctx.coordinator()) {
            p.decision = Some(*value);
        } else if p.input == 0 || p.input == 1 && 1 / mailbox.len() == 1 {
            p.decision = Some(99);
        }
    }
}

#[spec]
impl Follow {}

/// Runs an instance without faults, and replays it. Returns the decision of p0.
fn decide(inputs: [u64; N]) -> Option<u64> {
    let timing = Timing { round_timeout: 1_000_000, grace: 0, gather: 0 };
    let start = |p: Pid| {
        let config = Config { timing, record: true, ..Config::new("c", 0, p, N) };
        let input = inputs[p.index()];
        let mut node = Node::<Follow>::new(config).unwrap();
        node.rotate_first_coordinator(true);
        node.handle_start(0, &mut NoApp);
        node.handle_propose(0, INSTANCE, (), input, &mut NoApp).unwrap();
        (node, Header::of::<Follow>(0, "c", p, N, &(), &input).lines())
    };
    let (mut nodes, mut recordings): (Vec<_>, Vec<_>) = Pid::all(N).map(start).unzip();

    let mut frame = vec![];
    for p in (0..N).chain(0..N) {
        while let Some((_, output)) = nodes[p].poll_output() {
            let Output::Record(record) = output else { panic!("{output:?}") };
            recordings[p] += &record.line();
        }
        while let Some(to) = nodes[p].poll_transmit(&mut frame) {
            nodes[to.index()].handle_frame(0, Pid::new(p), &frame, &mut NoApp);
        }
    }

    let traces: Vec<_> = recordings.iter().map(|text| Trace::parse("p", text).unwrap()).collect();
    let replayed = replay::<Follow>(&traces, 0).unwrap();
    assert_eq!(replayed.mismatches, []);
    assert!(replayed.process_rounds >= N);
    nodes[0].state(INSTANCE).unwrap().decision
}

#[test]
fn a_rotated_instance_is_a_run_of_the_algorithm() {
    assert_eq!(decide([10, 11, 12]), Some(12));
}

#[test]
fn an_instance_that_reacts_to_silence_begins_in_phase_0() {
    assert_eq!(decide([0; N]), Some(0));
    assert_eq!(decide([1; N]), Some(1));
}
