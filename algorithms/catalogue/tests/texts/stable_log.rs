//! What the proof of `stable_log` assumes or leaves open, in lock-step runs: time-outs, catching
//! up, and that no request is committed twice.

use heardof_algorithms::stable_log::{ELECTION_TIMEOUT_PHASES, StableLog, WINDOW_ENTRIES};
use heardof_core::lockstep::{Choice, step};
use heardof_core::{Context, Phase, Pid, Process, System};

const N: usize = 3;
const PHASE: usize = 5;

struct Run(System<StableLog<usize>>);

fn connected(_from: usize, _to: usize) -> bool {
    true
}

fn without(cut_off: usize) -> impl Fn(usize, usize) -> bool {
    move |from, to| from != cut_off && to != cut_off
}

impl Run {
    /// A cluster whose first request came to p0, after an idle phase.
    fn led_by_p0() -> Run {
        let context = |p| Context::new(p, N, 0, Phase::new(0), Pid::new(0), ());
        let states = Pid::all(N).map(|p| StableLog::init((), &context(p)));
        let mut run = Run(System::start(states.collect(), ()));

        run.rounds(PHASE, &[], connected);
        run.rounds(PHASE, &[0], connected);
        assert_eq!(run.leaders(), [Some(0); N]);
        run
    }

    /// Runs rounds in which each writer has a new request.
    fn rounds(&mut self, count: usize, writers: &[usize], link: impl Fn(usize, usize) -> bool) {
        for _ in 0..count {
            let heard = |to| (0..N).filter(|q| *q == to || link(*q, to)).map(Pid::new).collect();
            let request = |p| writers.contains(&p).then_some(self.0.round() * N + p);
            let choice = Choice::new((0..N).map(heard).collect());
            self.0 = step(&self.0, &choice.with_requests((0..N).map(request).collect()));
        }
    }

    fn leaders(&self) -> Vec<Option<usize>> {
        self.0.states().iter().map(|p| p.leader.map(Pid::index)).collect()
    }

    fn applied(&self, p: usize) -> usize {
        self.0.states()[p].applied.len()
    }
}

#[test]
fn a_request_takes_one_phase_at_the_leader_and_two_at_a_follower() {
    let mut run = Run::led_by_p0();
    run.rounds(PHASE, &[0, 1, 2], connected);
    assert_eq!(run.applied(0), 2);

    run.rounds(PHASE, &[], connected);
    assert_eq!([0, 1, 2].map(|p| run.applied(p)), [4; N]);
}

#[test]
fn a_leader_without_a_majority_steps_down_and_is_replaced() {
    let mut run = Run::led_by_p0();
    run.rounds((ELECTION_TIMEOUT_PHASES - 1) * PHASE, &[1], without(0));
    assert_eq!(run.leaders(), [Some(0); N]);

    run.rounds(2 * PHASE, &[], without(0));
    assert_eq!(run.leaders(), [None, Some(1), Some(1)]);
    assert_eq!(run.applied(1), 2);
}

#[test]
fn a_returning_follower_deposes_nobody_and_gets_windows_after_one_reply() {
    let mut run = Run::led_by_p0();
    let term = run.0.states()[0].term;
    run.rounds(3 * WINDOW_ENTRIES * PHASE, &[0, 2], without(2));
    run.rounds(PHASE, &[], connected);

    for windows in 1..=3 {
        run.rounds(PHASE, &[], |from, _| from != 2);
        assert_eq!(run.applied(2), 1 + windows * WINDOW_ENTRIES);
    }
    assert!(run.0.states().iter().all(|p| p.promised == term));
}

#[test]
#[ignore = "slow"]
fn after_any_partition_each_request_is_committed_exactly_once() {
    let own_links = 0b100_010_001;
    for links in (0..1 << (N * N)).filter(|links| links & own_links == 0) {
        for election_rounds in 0..=PHASE {
            let mut run = Run::led_by_p0();
            run.rounds(ELECTION_TIMEOUT_PHASES * PHASE + election_rounds, &[0, 1, 2], without(0));
            run.rounds(5 * PHASE, &[0, 1, 2], |from, to| links >> (from * N + to) & 1 == 1);
            run.rounds((ELECTION_TIMEOUT_PHASES + 6) * PHASE, &[], connected);

            let states = run.0.states();
            let mut requested: Vec<_> = states.iter().flat_map(|p| &p.requested).collect();
            requested.sort();
            for state in states {
                let mut applied: Vec<_> = state.applied.iter().collect();
                applied.sort();
                assert_eq!(applied, requested, "links {links:09b} after {election_rounds} rounds");
            }
        }
    }
}
