//! What one faulty peer can make a guarded node join, encode and report.

use heardof::prelude::*;
use heardof_algorithms::UniformVoting;
use heardof_core::value::digest_bytes;
use heardof_node::limits::{HEARTBEAT_INTERVAL, MAX_LANE_BYTES};
use heardof_node::wire::{self, Header, Section, SectionKind};
use heardof_node::{App, Config, InstanceId, Join, Node, Notice};

/// Its rounds block, so a peer can ask for their messages again.
type Algorithm = UniformVoting<String>;

const PLACES: usize = 64;
const VALUE_BYTES: usize = 50_000;

struct Joins;

impl App<Algorithm> for Joins {
    fn join(&mut self, _: InstanceId) -> Join<Algorithm> {
        Join::Yes { parameters: (), input: "x".repeat(VALUE_BYTES) }
    }
    fn decided(&mut self, _: InstanceId, _: &Algorithm, _: Option<Pid>) {}
}

fn node(me: usize) -> Node<Algorithm> {
    let config = Config { max_instances: PLACES, ..Config::new("test", 0, Pid::new(me), 4) };
    let mut node = Node::new(config).unwrap();
    node.expect_liars(1);
    node.guard(me as u64);
    node.handle_start(0, &mut Joins);
    node
}

fn say(node: &mut Node<Algorithm>, now: u64, from: usize, sections: &[Section<'_>]) {
    let sender = Pid::new(from);
    let mut body = vec![];
    sections.iter().for_each(|section| wire::put_section(&mut body, section));
    let header = Header { cluster: digest_bytes(b"test"), fingerprint: 0, sender };
    node.handle_frame(now, sender, &wire::frame(&header, &body), &mut Joins);
}

fn request(kind: SectionKind, instance: u64, count: u16) -> Section<'static> {
    Section { kind, instance, count, round: 0, payload: &[] }
}

fn frames(node: &mut Node<Algorithm>) -> Vec<(Pid, Vec<u8>)> {
    while node.poll_output().is_some() {}
    let mut frame = vec![];
    std::iter::from_fn(|| Some((node.poll_transmit(&mut frame)?, frame.clone()))).collect()
}

#[test]
fn no_peer_starts_the_instance_whose_key_holds_the_roster() {
    let mut node = node(1);
    say(
        &mut node,
        0,
        3,
        &[request(SectionKind::Ask, u64::MAX, 1), request(SectionKind::Ask, 5, 1)],
    );
    assert_eq!([u64::MAX, 5].map(|instance| node.status(instance).is_some()), [false, true]);
}

#[test]
fn a_peer_gets_only_its_share_of_the_places() {
    let mut node = node(1);
    say(&mut node, 0, 3, &[request(SectionKind::Ask, 1000, 1000)]);
    assert_eq!(node.live(), PLACES / 8);

    say(&mut node, 0, 2, &[request(SectionKind::Ask, 0, 1)]);
    node.handle_propose(0, 1, (), String::new(), &mut Joins).unwrap();
    assert_eq!(node.live(), PLACES / 8 + 2);

    node.handle_abandon(0, 1003, &mut Joins);
    say(&mut node, 0, 3, &[request(SectionKind::Ask, 5000, 1000)]);
    assert_eq!(node.live(), PLACES / 8 + 2);
}

#[test]
fn requests_are_not_answered_beyond_what_a_lane_holds() {
    let mut node = node(0);
    say(&mut node, 0, 3, &[request(SectionKind::Ask, 0, 1)]);
    frames(&mut node);

    say(&mut node, 0, 3, &[request(SectionKind::Pull, 0, 1); 2000]);
    let answered = node.counters().pulls_answered as usize;
    assert!((1..=MAX_LANE_BYTES / VALUE_BYTES).contains(&answered), "{answered}");
}

#[test]
fn a_peer_that_restarts_in_each_heartbeat_is_reported_once_a_minute() {
    let [mut correct, mut faulty] = [1, 3].map(node);
    correct.extend_history(1, 1);
    faulty.extend_history(2, 2);
    faulty.handle_timer(0, &mut Joins);
    let (_, frame) = frames(&mut faulty).into_iter().find(|(to, _)| to.index() == 1).unwrap();
    let heartbeat = wire::sections(&frame).next().unwrap();

    for tick in 0..300 {
        let now = tick * HEARTBEAT_INTERVAL;
        correct.handle_timer(now, &mut Joins);
        say(&mut correct, now, 3, &[Section { round: tick, ..heartbeat }]);
    }
    let notices = std::iter::from_fn(|| correct.poll_notice());
    assert_eq!(notices.filter(|notice| *notice == Notice::Conflict(Pid::new(3))).count(), 2);
}
