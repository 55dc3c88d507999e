//! The runs that are shown: their last step and their loop.

use crate::sketch::{BASE, ENDS, GOOD, NEVER, Sketch, with};
use heardof_check::Violation;
use heardof_core::Datum;
use heardof_core::machine::{Machine, Subject};

/// An algorithm with a field `x` that starts as the input.
pub const WITH_X: Sketch<'static> =
    Sketch { fields: ("pub x: bool", "x: input"), input: "bool", send: "broadcast(p.x)", ..BASE };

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
    assert_eq!(sketch.machine().holds(0, Subject::Step(run.start(), run.end())), Ok(false));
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
        let good_rounds = run.rounds.iter().zip(&run.path.acts).filter(|(round, _)| round.good);
        assert!(good_rounds.flat_map(|(_, acts)| acts).all(|act| act.heard.len() == 2));
        assert!(run.path.states.iter().all(|system| {
            system.now.iter().any(|state| state.field("done") == Some(&Datum::Bool(false)))
        }));
    }
    assert_eq!(
        violation(Sketch { update: "p.done = true;", specs: &[NEVER], ..BASE }, 1).loop_start,
        None
    );
}
