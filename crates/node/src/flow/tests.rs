use super::*;

const MS: u64 = 1_000_000;
const TIMEOUT: u64 = 50 * MS;
const PHASE_ROUNDS: u64 = 5;
const HEADER: Header = Header { cluster: 0, fingerprint: 0, sender: Pid::new(0) };

/// The flow controls of p0 and p1, and a link between them that keeps the order.
struct Pair {
    flows: [Flow; 2],
    now: u64,
    /// The time for a byte from p0 to p1. The other direction takes a millisecond.
    byte_time: u64,
    idle_at: u64,
    /// With their times of arrival, by receiver.
    frames: [VecDeque<(u64, Vec<u8>)>; 2],
    /// Whether p1 handles signals.
    answers: bool,
    /// The instance and the round of each message that p1 has received.
    received: Vec<(u64, u64)>,
}

impl Pair {
    fn new(bytes_per_second: u64) -> Pair {
        Pair {
            flows: [0, 1].map(|k| Flow::new(Pid::new(k), 2, TIMEOUT, PHASE_ROUNDS as usize)),
            now: 0,
            byte_time: 1000 * MS / bytes_per_second,
            idle_at: 0,
            frames: Default::default(),
            answers: true,
            received: vec![],
        }
    }

    fn times(&self) -> Times {
        Times { now: self.now, timeout: TIMEOUT, stall: 0 }
    }

    fn transmit(&mut self, to: Pid, frame: Vec<u8>) {
        let mut arrives = self.now + MS;
        if to.index() == 1 {
            self.idle_at = self.idle_at.max(self.now) + frame.len() as u64 * self.byte_time;
            arrives = self.idle_at + MS;
        }
        self.frames[to.index()].push_back((arrives, frame));
    }

    fn poll(&mut self) {
        let times = self.times();
        for k in 0..2 {
            let mut frame = vec![];
            while let Some(to) = self.flows[k].next_frame(times, &HEADER, &mut frame) {
                self.transmit(to, frame.clone());
            }
        }
    }

    /// p0 sends a message of 50 KB.
    fn send(&mut self, instance: u64, round: u64) {
        self.send_payload(instance, round, &[7; 50_000]);
    }

    fn send_payload(&mut self, instance: u64, round: u64, payload: &[u8]) {
        let kind = SectionKind::Message;
        let mut sections = vec![];
        wire::put_section(&mut sections, &Section { kind, instance, count: 1, round, payload });

        let frame = wire::frame(&HEADER, &sections);
        let times = self.times();
        if self.flows[0].admit(times, Pid::new(1), &frame) {
            self.transmit(Pid::new(1), frame);
        }
        self.poll();
    }

    fn receive(&mut self, at: usize, frame: &[u8]) {
        let times = self.times();
        for section in wire::decode(frame).expect("it is a frame").sections {
            match Signal::decode(section.payload).filter(|_| section.kind == SectionKind::Here) {
                Some(Signal::Flow(signal)) if self.answers => {
                    self.flows[at].handle_signal(times, Pid::new(1 - at), signal)
                }
                Some(_) => {}
                None => self.received.push((section.instance, section.round)),
            }
        }
    }

    fn run(&mut self, millis: u64) {
        for _ in 0..millis {
            self.now += MS;
            for at in 0..2 {
                while let Some((_, frame)) =
                    self.frames[at].pop_front_if(|(due, _)| *due <= self.now)
                {
                    self.receive(at, &frame);
                }
            }
            self.poll();
        }
    }

    fn allowances(&self) -> [u64; 2] {
        self.flows.each_ref().map(|flow| flow.allowance(self.times()) / MS)
    }
}

#[test]
fn every_link_delivers_a_burst_in_order_and_at_its_own_rate() {
    for rate in [100_000, 1_000_000, 100_000_000] {
        let mut pair = Pair::new(rate);
        (0..20).for_each(|instance| pair.send(instance, 0));
        pair.run(20 + 1_020_000_000 / rate);
        assert!(pair.received.iter().copied().eq((0..20).map(|instance| (instance, 0))), "{rate}");
    }
}

#[test]
fn a_narrow_link_gets_only_the_newest_repetition_of_a_message() {
    let mut pair = Pair::new(100_000);
    for phase in 0..10 {
        pair.send(0, phase * PHASE_ROUNDS);
        pair.run(10);
    }
    pair.run(6000);
    assert_eq!(pair.received, [(0, 0), (0, PHASE_ROUNDS), (0, 9 * PHASE_ROUNDS)]);
}

#[test]
fn the_rounds_of_one_phase_do_not_replace_each_other() {
    let mut pair = Pair::new(100_000);
    (0..PHASE_ROUNDS).for_each(|round| pair.send(0, round));
    pair.run(3000);
    assert_eq!(pair.received.len() as u64, PHASE_ROUNDS);
}

#[test]
fn nothing_long_is_sent_for_a_round_that_the_receiver_has_finished() {
    let mut pair = Pair::new(100_000);
    (0..4).for_each(|round| pair.send(0, round));
    pair.flows[0].discard_finished(Pid::new(1), 0, 2);
    pair.run(3000);
    pair.send(0, 1);
    pair.run(3000);
    assert_eq!(pair.received, [(0, 3)]);
    assert_eq!(pair.flows[0].queued_bytes(), 0);
}

#[test]
fn both_sides_wait_while_a_transfer_makes_progress_and_not_much_longer() {
    let mut pair = Pair::new(100_000);
    (0..100).for_each(|instance| pair.send(instance, 0));
    for _ in 0..100 {
        pair.run(100);
        assert!(pair.allowances().iter().all(|millis| *millis * MS > pair.now), "{}", pair.now);
    }

    pair.answers = false;
    pair.run(4000);
    assert_eq!(pair.allowances(), [0, 0]);
}

#[test]
fn a_pause_of_the_receiver_is_not_waited_for_again() {
    let mut pair = Pair::new(100_000_000);
    pair.send(0, 0);
    pair.run(10);

    pair.send_payload(1, 0, &[7; 10_000]);
    pair.now += 5000 * MS;
    pair.run(1000);
    assert_eq!(pair.received.len(), 2);
    assert_eq!(pair.allowances(), [0, 0]);
}

#[test]
fn a_fast_link_causes_no_wait_once_it_is_measured() {
    let mut pair = Pair::new(100_000_000);
    for instance in 0..100 {
        pair.send(instance, 0);
        pair.run(10);
        assert_eq!(pair.allowances(), [0, 0], "{instance}");
    }
}

#[test]
fn a_peer_that_confirms_nothing_gets_everything() {
    let mut pair = Pair::new(100_000_000);
    pair.answers = false;
    for instance in 0..400 {
        pair.send(instance, 0);
        pair.run(1);
    }
    pair.run(2);
    assert_eq!(pair.received.len(), 400);
}

#[test]
fn a_lost_mark_does_not_block_a_link() {
    let mut pair = Pair::new(1_000_000);
    (0..20).for_each(|instance| pair.send(instance, 0));
    pair.run(200);
    pair.frames[1].clear();
    pair.run(2000);
    assert_eq!(pair.received.last(), Some(&(19, 0)));
}

#[test]
fn the_restart_of_a_receiver_ends_the_announced_delay() {
    let mut pair = Pair::new(100_000_000);
    pair.send(0, 0);
    pair.run(2);
    assert!(pair.allowances()[1] > 0);

    // The confirmations are lost with the earlier process.
    pair.answers = false;
    pair.run(100);
    pair.answers = true;
    let times = pair.times();
    pair.flows[0].handle_hello(times, Pid::new(1));
    pair.run(10);
    assert_eq!(pair.allowances(), [0, 0]);
}
