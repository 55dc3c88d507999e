//! The runs that are shown: their last step, their loop, and the causes of their changes.

use crate::sketch::{BASE, ENDS, GOOD, NEVER, Sketch, with};
use heardof_check::counterexample::Message;
use heardof_check::{Counterexample, Violation};
use heardof_core::machine::{Machine, Subject};
use heardof_core::system::SystemData;
use heardof_core::{Datum, Pid};

/// An algorithm with a field `x` that starts as the input.
pub const WITH_X: Sketch<'static> =
    Sketch { fields: ("pub x: bool", "x: input"), input: "bool", send: "broadcast(p.x)", ..BASE };

/// The system before round `k` of a run.
pub fn system(run: &Counterexample, k: usize) -> SystemData {
    let (now, first, parameters) =
        (run.states_before(k).to_vec(), run.initially.clone(), run.parameters.clone());
    SystemData {
        now,
        first,
        round: k,
        parameters,
        kernel: Pid::all(run.n).collect(),
        byzantine: run.byzantine.clone(),
    }
}

fn violation(sketch: Sketch<'_>, n: usize) -> Violation {
    sketch.assess(&with(n)).report.violations.into_iter().next().expect("the sketch is wrong")
}

#[test]
fn the_last_step_violates_a_property_of_steps() {
    // Only a swap violates it. A round without any change leads to the same state, up to renaming.
    let no_swap = "#[property] pub fn no_swap(old: &System<Self>, new: &System<Self>) -> bool {
        !(old.exists(|i| old[i].x && !new[i].x) && old.exists(|i| !old[i].x && new[i].x)) }";
    let sketch =
        Sketch { update: "if mailbox.is_empty() { p.x = !p.x; }", specs: &[no_swap], ..WITH_X };
    let run = violation(sketch, 2).run;
    assert_eq!(run.rounds.len(), 1);
    assert_eq!(
        sketch.machine().holds(0, Subject::Step(&system(&run, 0), &system(&run, 1))),
        Ok(false)
    );
}

#[test]
fn a_run_that_never_terminates_ends_with_a_whole_loop() {
    let differ = "#[initial] pub fn differ(s: &System<Self>) -> bool { s.exists(|i| s[i].x) && \
                  s.exists(|i| !s[i].x) }";
    let second = "#[liveness(stage = 2)] pub fn second(ho: &HeardOf<Self>) -> bool { ho.n() > 0 }";
    let first = "#[liveness(stage = 1)] pub fn first(ho: &HeardOf<Self>) -> bool { ho.n() > 0 }";
    let twice = "let all = mailbox.len() == ctx.n(); p.done = p.done || all && p.x; p.x = all;";
    // The update, the specification, and which rounds before and in the loop are good.
    type Case<'a> = (&'a str, &'a [&'a str], &'a [bool], &'a [bool]);
    let table: [Case<'_>; 5] = [
        ("", &[GOOD, ENDS], &[], &[true]),
        // One lap ends in a renaming of its first state.
        ("p.x = !p.x;", &[GOOD, ENDS, differ], &[], &[true, true]),
        ("p.x = true;", &[GOOD, ENDS, differ], &[false], &[true]),
        ("", &[GOOD, ENDS, first, second], &[true], &[true]),
        // Only a bad phase between the good ones prevents termination.
        (twice, &[GOOD, ENDS], &[], &[true, false]),
    ];
    for (update, specs, stem, cycle) in table {
        let violation = violation(Sketch { update, specs, ..WITH_X }, 2);
        let (run, start) = (&violation.run, violation.loop_start.expect("it has a loop"));
        assert_eq!(run.states_before(start), run.states_before(run.rounds.len()), "{update}");
        let good: Vec<bool> = run.rounds.iter().map(|round| round.good).collect();
        assert_eq!(good.split_at(start), (stem, cycle), "{update}");
        assert!(
            run.rounds
                .iter()
                .filter(|round| round.good)
                .flat_map(|round| &round.heard)
                .all(|heard| heard.len() == 2)
        );
        assert!(run.rounds.iter().all(|round| {
            round.after.iter().any(|state| state.field("done") == Some(&Datum::Bool(false)))
        }));
    }
    assert_eq!(
        violation(Sketch { update: "p.done = true;", specs: &[NEVER], ..BASE }, 1).loop_start,
        None
    );
}

#[test]
fn causes_are_what_update_depends_on() {
    // Three processes with x = false, true, true. The senders that p0 hears, then its causes, lost
    // messages, coin and choice.
    type Case<'a> = (&'a str, &'a [usize], (&'a [usize], &'a [usize], Option<bool>, bool));
    let table: [Case<'_>; 8] = [
        ("p.done = true;", &[0, 1, 2], (&[], &[], None, false)),
        ("p.done = mailbox.any(|m| *m);", &[0, 1, 2], (&[1], &[], None, false)),
        ("p.done = mailbox.count(|m| *m) == 2;", &[0, 1, 2], (&[1, 2], &[], None, false)),
        ("p.done = mailbox.all(|m| *m);", &[1], (&[], &[0], None, false)),
        // No single lost message makes a difference.
        ("p.done = mailbox.len() < 3;", &[0], (&[], &[1, 2], None, false)),
        // The empty mailbox has the same result, but each of the two messages matters.
        ("p.done = mailbox.len() != 1;", &[0, 1], (&[0, 1], &[], None, false)),
        ("p.done = ctx.coin() && !mailbox.is_empty();", &[1, 2], (&[1], &[], Some(true), false)),
        ("p.done = mailbox.pick(|_| true) == Some(&false);", &[0, 1], (&[0, 1], &[], None, true)),
    ];
    let inputs = "#[initial] pub fn inputs(s: &System<Self>) -> bool { s.forall(|i| s[i].x == \
                  (i.index() > 0)) }";
    for (update, heard, expected) in table {
        let update = format!("if ctx.id().index() == 0 {{ {update} }}");
        let sketch = Sketch { update: &update, specs: &[NEVER, inputs], ..WITH_X };
        let mut run = violation(sketch, 3).run;
        run.rounds[0].heard[0] = heard.iter().copied().map(Pid::new).collect();
        let causes =
            run.causes(&sketch.machine()).expect("the run replays").remove(0).processes.remove(0);
        let senders = |messages: &[Message]| {
            messages.iter().map(|message| message.from.index()).collect::<Vec<_>>()
        };
        assert_eq!(
            (
                &senders(&causes.messages)[..],
                &senders(&causes.lost)[..],
                causes.coin,
                causes.has_choice
            ),
            expected,
            "{update}"
        );
    }
}

#[test]
fn a_forged_message_is_a_cause_even_if_the_state_stays() {
    let process = "fn faults(_: &()) -> Faults { Faults::Value { at_most: 1 } }";
    let all = "#[safety] pub fn all(ho: &HeardOf<Self>) -> bool { ho.min_len() == ho.n() }";
    let ends = "#[property] pub fn ends(_old: &System<Self>, new: &System<Self>) -> bool { \
                new.forall(|i| new[i].done) }";
    let sketch = Sketch {
        process,
        update: "p.done = p.done || mailbox.any(|m| *m);",
        specs: &[all, ends],
        ..BASE
    };
    let mut run = violation(sketch, 1).run;
    let causes =
        run.causes(&sketch.machine()).expect("the run replays").remove(0).processes.remove(0);
    let found: Vec<_> =
        causes.messages.iter().map(|message| (&message.value, message.is_forged)).collect();
    assert_eq!(found, [(&Datum::Bool(false), true)]);
    run.rounds[0].forged[0] = heardof_core::Map::new();
    assert!(run.causes(&sketch.machine()).is_err(), "a run that does not replay has no causes");
}

#[test]
fn causes_name_an_arbitrary_coordinator() {
    let process = "fn coordinator(phase: Phase, n: usize, _: &()) -> Pid { phase.any_process(n) }";
    let update = "p.done = p.x && ctx.is_coordinator(); p.x = ctx.is_coordinator();";
    let inputs = "#[initial] pub fn inputs(s: &System<Self>) -> bool { s.forall(|i| !s[i].x) }";
    let sketch = Sketch { process, update, specs: &[NEVER, inputs], ..WITH_X };
    let causes = violation(sketch, 2).run.causes(&sketch.machine()).expect("the run replays");
    assert!(causes.len() == 2 && causes[0].coordinator == causes[1].coordinator, "{causes:?}");
}
