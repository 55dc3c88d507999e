//! What a process says of communication predicates that it sees broken.

use heardof_algorithms::flood_min::Crashes;
use heardof_algorithms::last_voting::Leader;
use heardof_algorithms::phase_king::Faulty;
use heardof_algorithms::{FloodMin, LastVoting, OneThirdRule, PhaseKing};
use heardof_core::{Pid, Set};
use heardof_node::Monitor;

fn set(of: &[usize]) -> Set<Pid> {
    of.iter().map(|q| Pid::new(*q)).collect()
}

#[test]
fn it_tells_why_there_is_no_decision() {
    let mut monitor = Monitor::<LastVoting<u64>>::new(
        Pid::new(1),
        3,
        Leader { first: Pid::new(0), shortcut: false },
    );
    // p0, the first coordinator, is not there; p1 leads the second phase and hears a majority; p2
    // leads the third, and p1 hears it.
    for round in 0..12 {
        assert_eq!(monitor.round(round, set(&[1, 2]), false), [] as [&str; 0]);
    }
    let seen: Vec<_> = monitor
        .seen()
        .map(|seen| (seen.predicate, seen.rounds, seen.broken, seen.lately))
        .collect();
    assert_eq!(seen, [("coordinator_hears_majority", 6, 0, 0), ("coordinator_is_heard", 6, 2, 0)]);
    for round in 12..16 {
        monitor.round(round, set(&[1]), false);
    }
    let said: Vec<String> = monitor.seen().map(ToString::to_string).collect();
    assert!(
        said[1].starts_with("the last 2 rounds that `coordinator_is_heard` applies to"),
        "{said:?}"
    );
    let mut monitor = Monitor::<OneThirdRule<u64>>::new(Pid::new(0), 4, ());
    monitor.round(0, set(&[0, 1]), false);
    monitor.round(1, set(&[0, 1, 3]), false);
    assert_eq!(
        monitor.seen().map(|seen| (seen.rounds, seen.broken)).collect::<Vec<_>>(),
        [(2, 1)],
        "three of four are enough"
    );
}

#[test]
fn a_broken_assumption_is_an_alarm() {
    let mut monitor = Monitor::<FloodMin<u64>>::new(Pid::new(0), 4, Crashes { f: 1 });
    assert!(monitor.round(0, set(&[0, 1, 2]), false).is_empty(), "p3 has crashed");
    assert!(monitor.round(1, set(&[0, 1, 2]), false).is_empty());
    assert_eq!(monitor.round(2, set(&[0, 1, 2, 3]), false), ["crashes"], "and is heard again");
    assert_eq!(monitor.round(3, set(&[0, 1]), false), ["crashes"], "two have crashed");
}

#[test]
fn an_alarm_needs_a_silence_that_no_f_liars_explain() {
    // The rounds with an alarm. In odd rounds only the king sends.
    let alarms = |finished: &[usize], rounds: &[&[usize]]| {
        let mut monitor = Monitor::<PhaseKing<u64>>::new(Pid::new(0), 5, Faulty { f: 1 });
        finished.iter().for_each(|q| monitor.note_finished(Pid::new(*q)));
        (0..rounds.len())
            .filter(|round| !monitor.round(*round, set(rounds[*round]), false).is_empty())
            .collect::<Vec<_>>()
    };
    assert_eq!(
        alarms(&[], &[&[0, 1, 2, 3], &[0], &[0, 1, 2, 3, 4], &[1], &[0, 1, 2, 3]]),
        [] as [usize; 0]
    );
    assert_eq!(alarms(&[], &[&[0, 1, 2]]), [0]);
    assert_eq!(
        alarms(&[], &[&[0, 1, 2, 3], &[0], &[0, 1, 2, 4]]),
        [2],
        "one liar in each round, but not the same"
    );
    assert_eq!(alarms(&[3], &[&[0, 1, 2], &[0], &[0, 1]]), [2], "a finished process is not faulty");
}
