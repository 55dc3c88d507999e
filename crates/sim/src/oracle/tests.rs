use super::*;
use heardof_algorithms::{OneThirdRule, UniformVoting};
use heardof_core::lockstep::{Choice, observe};
use heardof_core::value::digest;

type P = OneThirdRule<u64>;

/// Three processes, inputs 0, 1, 1; what each hears, round by round. Recorded as the model would
/// have it.
fn recorded(heard: &[[&[usize]; 3]]) -> Vec<Recording> {
    recorded_of([0_u64, 1, 1].map(|x| OneThirdRule { x, decision: None }).to_vec(), heard)
}

fn recorded_of<P: Process<Parameters = (), Request = ()>>(
    first: Vec<P>,
    heard: &[[&[usize]; 3]],
) -> Vec<Recording> {
    let mut system = System::start(first, ());
    let mut recordings = vec![Recording::default(); 3];
    for (round, sets) in heard.iter().enumerate() {
        let set = |set: &[usize]| set.iter().map(|q| Pid::new(*q)).collect();
        let (next, observed) =
            observe(&system, &Choice::new(sets.iter().map(|s| set(s)).collect()));
        for p in Pid::all(3) {
            let heard = observed[p.index()].messages.clone();
            recordings[p.index()].rounds.push(RoundRecord {
                round,
                state: digest(&next[p]),
                coin: None,
                heard,
                request: None,
            });
        }
        system = next;
    }
    recordings
}

fn good() -> Vec<Recording> {
    recorded(&[
        [&[0, 1, 2], &[0, 1, 2], &[0, 1, 2]],
        [&[0, 1, 2], &[0, 1], &[]],
        [&[0, 1, 2], &[2], &[0, 1, 2]],
    ])
}

fn judge(recordings: &[Recording]) -> Findings {
    Oracle::<P>::default().judge(&[0, 1, 1], &(), recordings, &[true; 3])
}

#[test]
fn what_the_model_does_is_accepted() {
    assert_eq!(judge(&good()), Findings { process_rounds: 9, ..Findings::default() });
    let mut crashed = good();
    crashed[1].rounds.truncate(1);
    crashed[0].rounds.truncate(2);
    crashed[2].rounds.truncate(2);
    assert_eq!(
        judge(&crashed),
        Findings { process_rounds: 5, ..Findings::default() },
        "p1 is heard in the round after its last"
    );
}

/// Each change is noticed, where it is.
#[test]
fn what_differs_is_named() {
    type Change = fn(&mut Vec<Recording>);
    let changes: [(Change, usize, usize, &str); 6] = [
        (|r| r[0].rounds[1].state ^= 1, 0, 1, "the state"),
        (|r| r[0].rounds[1].heard[2].1 ^= 1, 0, 1, "the message from p2"),
        (|r| r[0].rounds[1].heard.truncate(2), 0, 1, "the state"),
        (|r| r[1].rounds.truncate(1), 0, 2, "the message from p1"),
        (|r| r[2].rounds.swap(0, 1), 2, 1, "the message from p0"),
        (
            |r| r[2].forwarded.push(("decision".into(), "Some(7)".into())),
            2,
            3,
            "the forwarded `decision`",
        ),
    ];
    for (change, process, round, what) in changes {
        let mut recordings = good();
        change(&mut recordings);
        let found = judge(&recordings).mismatch;
        let found = found.map(|m| (m.process.index(), m.round, m.what.to_string()));
        assert_eq!(found, Some((process, round, what.to_string())));
    }
}

/// A round that waits for a majority is not left before.
#[test]
fn a_round_that_is_left_too_early_is_noticed() {
    let judged = |heard: &[[&[usize]; 3]]| {
        let first = [0_u64, 1, 1].map(|x| UniformVoting { x, vote: None, decision: None });
        let found = Oracle::<UniformVoting<u64>>::default().judge(
            &[0, 1, 1],
            &(),
            &recorded_of(first.to_vec(), heard),
            &[true; 3],
        );
        found.mismatch.map(|m| (m.process.index(), m.round, m.expected))
    };
    assert_eq!(judged(&[[&[0, 1], &[0, 1, 2], &[1, 2]]]), None);
    assert_eq!(
        judged(&[[&[0, 1], &[1], &[1, 2]]]),
        Some((1, 0, "none yet, because `ready` returns `Block`".into()))
    );
}

/// One-Third Rule decides after two rounds in which all hear the same, more than two thirds.
#[test]
fn good_phases_are_counted() {
    let (all, two): (&[usize], &[usize]) = (&[0, 1, 2], &[0, 1]);
    for (heard, expected) in [
        (vec![[all; 3]], Bound::Open),
        (vec![[all; 3], [two; 3], [two, all, all]], Bound::Open),
        (vec![[all; 3], [two; 3], [all; 3]], Bound::Kept),
    ] {
        assert_eq!(
            Oracle::<P>::default().bound(&[0, 1, 1], &(), &recorded(&heard)),
            expected,
            "{heard:?}"
        );
    }
}
