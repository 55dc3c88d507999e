use super::*;
use crate::page::diagram;
use heardof_algorithms::published::{BenOrTwoVotes, OtrWeakMostOften, TwoPhaseCommitTimeout};
use heardof_algorithms::{LastVoting, OneThirdRule};
use heardof_check::{Counterexample, Options, ViolationKind};
use heardof_core::describe::Described;
use heardof_core::machine::Native;
use heardof_core::trace::{Header, RoundRecord};
use std::path::Path;
use std::sync::Arc;

fn native<P: Described>() -> Native<P> {
    Native::new().expect("its text can be read")
}

/// Everything that is wrong with `P` for so many processes: what, and the run that shows it. Its
/// states are those that the checker found, and every message shown as heard was heard.
pub fn wrong<P: Described>(n: usize) -> Vec<(String, Run)> {
    let machine = native::<P>();
    let options = Options { n: Some(n..=n), liveness: false, ..Options::default() };
    let report = heardof_check::check(&machine, &options, &|_| {}).expect("it can be checked");
    let one = |found: &Violation| {
        let (run, found, property) = (
            violation(&machine, found).expect("no step is stuck"),
            &found.run,
            found.property.clone(),
        );
        assert_eq!(run.rounds.len(), found.rounds.len());
        for (k, (shown, acts)) in run.rounds.iter().zip(&found.path.acts).enumerate() {
            for (p, step) in shown
                .steps
                .iter()
                .enumerate()
                .filter(|(p, _)| !found.start().byzantine.contains(&Pid::new(*p)))
            {
                assert_eq!(
                    step.after,
                    texts(Some(&found.states_before(k + 1)[p])),
                    "p{p} after round {k}"
                );
                let heard: Vec<usize> = step.heard.iter().map(|m| m.from).collect();
                assert!(
                    heard.iter().all(|q| acts[p].heard.contains(&Pid::new(*q))),
                    "p{p} in round {k}"
                );
                let forged: Vec<usize> =
                    step.heard.iter().filter(|m| m.forged).map(|m| m.from).collect();
                assert_eq!(
                    forged,
                    acts[p].forged.iter().map(|(q, _)| q.index()).collect::<Vec<_>>()
                );
            }
        }
        (property, run)
    };
    report.violations.iter().map(one).collect()
}

pub fn that(wrong: Vec<(String, Run)>, property: &str) -> Run {
    let found = wrong.into_iter().find(|(name, _)| name == property);
    found.unwrap_or_else(|| panic!("{property} holds")).1
}

#[test]
fn counterexamples_are_told_as_they_were_found() {
    let run = that(wrong::<TwoPhaseCommitTimeout>(1), "unanimity");
    assert_eq!(
        (run.rounds[1].steps[0].heard.len(), run.rounds[1].steps[0].missed.len()),
        (0, 1),
        "the manager does not hear itself"
    );
    assert_eq!((run.decisions(), run.rounds[0].coordinator), (vec!["true"], Some(0)));

    let run = that(wrong::<BenOrTwoVotes>(3), "agreement");
    assert_eq!((run.decisions(), run.rounds[0].coordinator), (vec!["false", "true"], None));
    assert!(run.rounds[1].steps.iter().any(|step| step.coin == Some(true)));
    assert_eq!(run.processes[0].end, Some((3, End::Halted)), "who decides leaves a round later");
}

#[test]
fn what_is_not_what_was_sent_is_marked_and_byzantine_processes_have_no_states() {
    let machine = native::<OneThirdRule<u64>>();
    let state = |x: u64| {
        Datum::Struct(
            "OneThirdRule",
            &["x", "decision"],
            Arc::new(vec![Datum::Nat(x), Datum::NONE]),
        )
    };
    let before = [1, 1, 1, 0].map(state).to_vec();
    let mut acts = vec![Act::default(); 4];
    acts[0].heard = Pid::all(4).collect();
    acts[0].forged =
        [(Pid::new(1), Datum::Nat(8)), (Pid::new(3), Datum::Nat(9))].into_iter().collect();
    let start = SystemData {
        now: before.clone(),
        first: before,
        round: 5,
        parameters: Datum::Unit,
        kernel: Pid::all(4).collect(),
        byzantine: [Pid::new(3)].into_iter().collect(),
    };
    let mut run = Counterexample::new(vec![], start.clone());
    run.path.states.push(SystemData { round: 6, ..start });
    run.path.acts.push(acts);
    run.rounds.push(heardof_check::counterexample::Labels { good: true, tossed: Set::new() });
    let found = Violation::new("agreement".into(), ViolationKind::Property, String::new(), run);
    let run = violation(&machine, &found).expect("no step is stuck");

    let heard: Vec<(&str, bool)> =
        run.rounds[0].steps[0].heard.iter().map(|m| (m.text.as_str(), m.forged)).collect();
    assert_eq!(heard, [("1", false), ("8", true), ("1", false), ("9", true)]);
    assert_eq!(run.rounds[0].steps[0].after, ["1", "None"]);
    assert!(
        run.processes[3].byzantine
            && run.processes[3].start.is_empty()
            && !run.rounds[0].steps[3].acts
    );
    assert_eq!(
        run.rounds[0].steps[1].missed.len(),
        3,
        "whether p3 sent anything to p1 is not known"
    );
    assert_eq!(run.marks, [Mark { after: 6, process: None, says: "✗ agreement".into() }]);
}

/// `BLESS=1 cargo test -p heardof-explorer page` draws the pictures of the book anew.
#[test]
fn the_book_shows_counterexamples_as_they_are_drawn() {
    let pictures = [
        (
            "counterexample",
            "Two processes decide differently",
            that(wrong::<OtrWeakMostOften<u64>>(4), "agreement"),
        ),
        (
            "five-rounds",
            "Ben-Or's algorithm with two votes where one must do",
            that(wrong::<BenOrTwoVotes>(3), "agreement"),
        ),
    ];
    for (name, title, run) in pictures {
        let path = Path::new(env!("CARGO_MANIFEST_DIR"))
            .join(format!("../../docs/book/src/img/{name}.svg"));
        let drawn = diagram::drawn(&run).file(title);
        if std::env::var_os("BLESS").is_some() {
            std::fs::write(&path, &drawn).expect("the folder of pictures is writable");
        }
        let shown = std::fs::read_to_string(&path).unwrap_or_default();
        assert!(
            shown == drawn,
            "{}: drawn otherwise now; BLESS=1 cargo test -p heardof-explorer page",
            path.display()
        );
    }
}

/// A trace of process `id` of three: its heard-of set in each round.
fn trace(id: usize, parameters: &str, input: &str, heard: &[&[usize]]) -> Trace {
    let record = |(round, heard): (usize, &&[usize])| RoundRecord {
        round,
        state: 0,
        coin: None,
        heard: heard.iter().map(|q| (Pid::new(*q), 0)).collect(),
        request: None,
    };
    let (parameters, input) = (parameters.to_string(), input.to_string());
    let header = Header {
        algorithm: String::new(),
        fingerprint: 0,
        cluster: String::new(),
        id: Pid::new(id),
        n: 3,
        parameters,
        input,
    };
    let rounds = heard.iter().enumerate().map(record).collect();
    let (forwarded, recovered) = (vec![], vec![]);
    Trace {
        source: String::new(),
        header,
        rounds,
        sending: None,
        forwarded,
        recovered,
        end: None,
        torn: false,
    }
}

#[test]
fn traces_say_who_crashed_who_came_back_and_who_was_told() {
    let of = |id: usize, heard: &[&[usize]]| trace(id, "()", "5", heard);
    let mut traces = [of(0, &[&[0, 1, 2], &[0, 1]]), of(1, &[&[0, 1], &[0, 1, 2]]), of(2, &[&[2]])];
    (traces[0].recovered, traces[0].end) = (vec![1], Some(trace::End::Retired(2)));
    traces[1].forwarded = vec![("decision".into(), "Some(5)".into())];
    let run =
        super::traces(&native::<OneThirdRule<u64>>(), &traces, &Forgeries::default(), &|p| p != 2)
            .expect("no step is stuck");

    let ends: Vec<_> = run.processes.iter().map(|process| process.end.clone()).collect();
    let told = End::Told(vec![("decision".into(), "Some(5)".into())]);
    assert_eq!(ends, [Some((2, End::Retired)), Some((2, told)), Some((1, End::Crashed))]);
    let [first, second] = run.rounds.as_slice() else {
        panic!("two rounds, found {}", run.rounds.len())
    };
    assert_eq!([first, second].map(|round| round.steps[0].came_back), [false, true]);
    assert_eq!(first.steps[0].after, ["5", "Some(5)"]);
    assert_eq!(first.steps[1].missed.len(), 1, "p2 has sent, for it finished the round");
    assert!(
        !second.steps[2].acts && second.steps[0].missed.is_empty(),
        "whether p2 sent is not known"
    );
    assert_eq!(second.steps[1].heard.len(), 3, "p2 was heard before it crashed");
    assert_eq!(run.heard(), 5 + 1 + 2 + 3);

    // A process without a trace took no step, and one that is only behind has not crashed.
    let run =
        super::traces(&native::<OneThirdRule<u64>>(), &traces[..2], &Forgeries::default(), &|_| {
            true
        });
    assert!(
        run.is_ok_and(|run| run.processes[2].end == Some((0, End::Crashed))
            && run.processes[2].start.is_empty())
    );
    let run =
        super::traces(&native::<OneThirdRule<u64>>(), &traces, &Forgeries::default(), &|_| true);
    assert!(run.is_ok_and(|run| run.processes[2].end.is_none()));
}

#[test]
fn messages_to_one_process_are_missed_by_no_other() {
    let of =
        |id: usize| trace(id, "Leader { first: p1, shortcut: false }", &id.to_string(), &[&[]]);
    let run = super::traces(
        &native::<LastVoting<u64>>(),
        &[of(0), of(1), of(2)],
        &Forgeries::default(),
        &|_| true,
    )
    .expect("no step is stuck");
    let missed: Vec<usize> = run.rounds[0].steps.iter().map(|step| step.missed.len()).collect();
    assert_eq!((missed, run.rounds[0].coordinator), (vec![0, 3, 0], Some(1)));
}
