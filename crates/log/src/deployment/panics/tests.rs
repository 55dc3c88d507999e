//! The rules of an inquiry, as scripts. This run is 0, of three members.

use super::inquiry::Inquiries;
use super::*;

/// Follows steps such as `panic X`, `command 1`, `doubt X 1` and `wait 2000`. Returns what the run
/// says on the way, and `stop` if it has to.
fn follow(script: &str) -> String {
    let mut inquiries = Inquiries::<char>::default();
    let mut facts = Facts { own: 0, now: 0, members: 3, answering: 3 };
    let mut said = vec![];

    for step in script.split(", ") {
        let words = Vec::from_iter(step.split(' '));
        let command = words.get(1).and_then(|word| word.chars().next()).unwrap_or('X');
        let numbers = Vec::from_iter(words.iter().filter_map(|word| word.parse::<u64>().ok()));
        let runs = numbers.iter().copied();
        match words[0] {
            "panic" => inquiries.open(command, Finding::Panicked { innocent: runs.collect() }),
            "unanswered" => inquiries.open(command, Finding::Unanswered),
            "final" => inquiries.open(command, Finding::Final),
            "command" => runs.for_each(|run| inquiries.note_command(run)),
            "doubt" => runs.for_each(|run| inquiries.note_doubt(command, run)),
            "vouch" => runs.for_each(|run| inquiries.note_vouch(command, run)),
            "wait" => facts.now += numbers[0],
            "answering" => facts.answering = numbers[0] as usize,
            other => panic!("{other} is no step"),
        }

        match inquiries.review(facts) {
            Ok(due) => said.extend(due.iter().map(|(verdict, id)| format!("{verdict:?} {id}"))),
            Err(Undecidable(id)) => said.push(format!("stop {id}")),
        }
    }
    said.join(", ")
}

#[test]
fn a_command_is_void_only_if_nobody_can_have_answered_it() {
    for (script, expected) in [
        // It is new, and panics everywhere.
        ("panic X, command 1, doubt X 0 1 2", "Doubt X, Void X"),
        ("panic X, command 1, doubt X 0 1, wait 1999", "Doubt X"),
        ("panic X, command 1, doubt X 0 1, wait 2000", "Doubt X, Void X"),
        ("answering 2, panic X, command 1, doubt X 0 1", "Doubt X, Void X"),
        ("panic X, command 0, doubt X 0, wait 99000", "Doubt X"),
        // Run 7 has ended.
        ("panic X, command 7, doubt X 0 1 2, wait 3999", "Doubt X"),
        ("panic X, command 7, doubt X 0 1 2, wait 4000", "Doubt X, stop X"),
        ("panic X, command 1 7, doubt X 0 1, wait 29999", "Doubt X"),
        ("panic X, command 1 7, doubt X 0 1, wait 30000", "Doubt X, stop X"),
        ("panic X, command 1, doubt X 1, command 7, doubt X 0 2", "Doubt X, Void X"),
        ("panic X, command 7, doubt X 0 1 2, vouch X 7", "Doubt X, Void X"),
        ("panic X 7 8, command 7, doubt X 0 1 2", "Doubt X, Vouch(7) X, Void X"),
        ("unanswered X, command 7, doubt X 0 1 2", "Doubt X, Void X"),
        // Y may panic only because X has.
        (
            "panic X, command 7, panic Y, command 0, doubt X 0 1 2, doubt Y 0 1 2",
            "Doubt X, Doubt Y",
        ),
        (
            "panic X, command 7, panic Y, command 0, doubt X 0 1 2, doubt Y 0 1 2, vouch X 7",
            "Doubt X, Doubt Y, Void X, Void Y",
        ),
        // It was executed here.
        ("final X, doubt X 1", "Executed X"),
    ] {
        assert_eq!(follow(script), expected, "{script}");
    }
}

#[test]
fn verdicts_keep_their_bytes() {
    let id = CommandId { incarnation: 7, number: 8 };
    let verdicts = [Verdict::Doubt, Verdict::Void, Verdict::Executed, Verdict::Vouch(9)];
    for (kind, verdict) in (0..).zip(verdicts) {
        let bytes = verdict.to_bytes(id);
        assert_eq!(bytes[..17], [kind, 7, 0, 0, 0, 0, 0, 0, 0, 8, 0, 0, 0, 0, 0, 0, 0]);
        assert_eq!(Verdict::from_bytes(&bytes), Some((verdict, id)));
    }
}
