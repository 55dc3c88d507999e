//! Every marked function gets a status, and neither a bound nor a missing pass makes it "holds" or
//! "violated".

use crate::sketch::{BASE, ENDS, GOOD, NEVER, Sketch, with};
use heardof_check::requirement::Reason;
use heardof_check::{Assessment, Monitor, Options, Status, assess_induction, check};

const ALL_HEARD: &str = "if mailbox.len() == ctx.n() { p.done = true; }";
const STAGE: &str =
    "#[progress(stage = 1)] pub fn stage(s: &System<Self>) -> bool { s.forall(|i| s[i].done) }";
const BOUNDED: Status = Status::Unknown(Reason::Bounded);

fn status<R>(assessment: &Assessment<R>, name: &str) -> Status {
    assessment
        .requirements
        .iter()
        .find(|requirement| requirement.name == name)
        .expect("every marked function is listed")
        .status
}

#[track_caller]
fn expect(sketch: Sketch<'_>, n: usize, name: &str, expected: Status) {
    let assessment = sketch.assess(&with(n));
    assert_eq!(status(&assessment, name), expected, "{:?}", assessment.requirements);
    assert!(expected == Status::Holds || !assessment.holds());
}

#[test]
fn a_function_that_no_pass_evaluates_does_not_hold() {
    let unargued = Sketch { specs: &[NEVER, ENDS], ..BASE };
    expect(unargued, 2, "ends", Status::NotCovered(Reason::NoLivenessPredicate));
    let notes = check(&unargued.machine(), &with(2), &|_| {}).expect("it is covered").notes;
    assert!(notes.iter().any(|note| note.starts_with("not covered: ends")), "{notes:?}");
    // Without a liveness predicate every phase is good for a stage, as in a proof.
    expect(Sketch { specs: &[STAGE, ENDS], ..BASE }, 2, "stage", Status::Violated);
    // Liveness is not checked after a violation of safety, and nothing is known after a stuck step.
    expect(
        Sketch { update: ALL_HEARD, specs: &[GOOD, ENDS, NEVER], ..BASE },
        1,
        "ends",
        Status::Unknown(Reason::OtherViolation),
    );
    expect(
        Sketch { update: "p.done = 2 / mailbox.len() == 0;", specs: &[NEVER], ..BASE },
        1,
        "never",
        Status::Unknown(Reason::OtherViolation),
    );
    assert!(!Sketch { specs: &[], ..BASE }.assess(&with(2)).holds());
}

#[test]
fn skipping_liveness_is_fine_if_something_is_left_to_check() {
    let options = Options { liveness: false, ..with(2) };
    let assessment = Sketch { specs: &[GOOD, ENDS, NEVER], ..BASE }.assess(&options);
    let statuses = ["good", "ends", "never"].map(|name| status(&assessment, name));
    assert_eq!(statuses, [Status::Assumed, Status::NotCovered(Reason::LivenessOff), Status::Holds]);
    assert!(assessment.holds() && !BASE.assess(&options).holds());
}

#[test]
fn a_stage_without_a_good_phase_does_not_hold() {
    let with_specs = |specs| Sketch { update: ALL_HEARD, specs, ..BASE };
    let second = "#[progress(stage = 2)] pub fn second(s: &System<Self>) -> bool { s.forall(|i| \
                  s[i].done) }";
    let impossible = "#[liveness(stage = 2)] pub fn impossible(ho: &HeardOf<Self>) -> bool { \
                      ho.min_len() > ho.n() }";
    let specs = [GOOD, ENDS, STAGE, second, impossible];
    expect(with_specs(&specs), 1, "second", Status::Unknown(Reason::NoGoodPhase));
    expect(with_specs(&specs), 1, "ends", Status::Unknown(Reason::Stages));
}

#[test]
fn a_gap_in_the_stage_numbers_costs_nothing() {
    use heardof_core::ir::SpecKind;
    use heardof_core::machine::{Interpreted, Machine};
    for (update, expected) in [(ALL_HEARD, Status::Holds), ("", Status::Violated)] {
        let mut algorithm =
            Sketch { update, specs: &[STAGE, GOOD, ENDS], ..BASE }.machine().algorithm().clone();
        let spec =
            algorithm.specs.iter_mut().find(|spec| spec.name == "stage").expect("it was written");
        spec.kind = SpecKind::Progress { stage: usize::MAX, before: vec![] };
        let machine = Interpreted::new(algorithm);
        assert_eq!(
            status(
                &heardof_check::assess(&machine, &with(2), Monitor::default())
                    .expect("it is covered"),
                "stage"
            ),
            expected
        );
        assess_induction(&machine, &with(2), Monitor::default()).expect("it is covered");
    }
}

#[test]
fn the_number_of_explored_phases_does_not_decide_termination() {
    let counter = ("pub k: usize", "k: 0");
    let all = "mailbox.len() == ctx.n()";
    for (update, n, expected) in [
        // No function reads the round number, so the state space closes.
        (format!("if {all} && p.k < 10 {{ p.k += 1; }} p.done = p.k == 10;"), 1, Status::Holds),
        (
            format!(
                "if {all} {{ p.done = p.done || p.k == 1; p.k = 1; }} else if !mailbox.is_empty() \
                 {{ p.k = 0; }}"
            ),
            2,
            Status::Violated,
        ),
        // The round number repeats with a period.
        (format!("if {all} && ctx.round() % 3 == 0 {{ p.done = true; }}"), 1, Status::Violated),
        (
            format!(
                "if ctx.round() % 20 == 19 {{ p.k = 1; }} if {all} && p.k == 1 {{ p.done = true; \
                 }}"
            ),
            1,
            Status::Holds,
        ),
        (format!("if {all} && ctx.is_coordinator() {{ p.done = true; }}"), 2, Status::Violated),
        // It does not repeat. The first terminates, the second does not.
        (format!("if {all} && ctx.round() >= 40 {{ p.done = true; }}"), 1, BOUNDED),
        (
            format!(
                "if {all} && ctx.round() > 0 {{ p.done = p.done || p.k == 1; p.k = 1; }} else {{ \
                 p.k = 0; }}"
            ),
            1,
            BOUNDED,
        ),
        // Every good phase suffices in the explored phases, but not after five bad ones.
        (
            "if mailbox.is_empty() { p.k = ctx.round(); } else if p.k < 5 { p.done = true; }"
                .into(),
            1,
            BOUNDED,
        ),
    ] {
        let assessment = Sketch { fields: counter, update: &update, ..BASE }.assess(&with(n));
        assert_eq!(status(&assessment, "ends"), expected, "{update}");
    }
    let update = format!("if {all} {{ p.done = true; p.k = ctx.round(); }}");
    expect(
        Sketch { fields: counter, update: &update, specs: &[GOOD, STAGE, ENDS], ..BASE },
        2,
        "ends",
        Status::Holds,
    );
    let late = "#[liveness] pub fn late(ho: &HeardOf<Self>) -> bool { ho.round() > 40 }";
    expect(
        Sketch { specs: &[late, ENDS], ..BASE },
        1,
        "ends",
        Status::Unknown(Reason::NoGoodPhase),
    );
}

#[test]
fn a_ready_that_blocks_in_a_good_round_defeats_termination() {
    let majority =
        "#[liveness] pub fn most(ho: &HeardOf<Self>) -> bool { 2 * ho.min_len() > ho.n() }";
    let kernel =
        "#[liveness] pub fn common(ho: &HeardOf<Self>) -> bool { 2 * ho.kernel().len() > ho.n() }";
    let no_split = "#[safety] pub fn no_split(ho: &HeardOf<Self>) -> bool { ho.forall_pairs(|p, \
                    q| !ho.of(p).intersection(ho.of(q)).is_empty()) }";
    let uniform = "#[liveness] pub fn same(ho: &HeardOf<Self>) -> bool { ho.uniform() }";
    let waits = |condition: &str| {
        format!("if {condition} {{ Progress::GoAhead }} else {{ Progress::Block }}")
    };
    let table: [(String, &[&str], Status); 10] = [
        (waits("mailbox.len() > ctx.n()"), &[GOOD, ENDS], Status::Violated),
        (waits("mailbox.len() == ctx.n()"), &[GOOD, ENDS], Status::Holds),
        (waits("mailbox.len() == ctx.n()"), &[majority, ENDS], Status::Violated),
        (waits("ctx.coin()"), &[GOOD, ENDS], Status::Violated),
        (waits("2 * mailbox.len() > ctx.n()"), &[kernel, ENDS], Status::Holds),
        // Waiting for a majority enforces no-split, but a good round need not have a majority.
        (waits("2 * mailbox.len() > ctx.n()"), &[no_split, uniform, ENDS], Status::Violated),
        (waits("mailbox.any(|m| !*m)"), &[no_split, uniform, ENDS], Status::Violated),
        ("Progress::Sync(ctx.n())".into(), &[majority, ENDS], Status::Violated),
        ("Progress::Sync(2)".into(), &[majority, ENDS], Status::Holds),
        (waits("mailbox.len() - 4 > 0"), &[GOOD, ENDS], Status::Unknown(Reason::OtherViolation)),
    ];
    for (ready, specs, expected) in table {
        let assessment =
            Sketch { update: "p.done = true;", ready: &ready, specs, ..BASE }.assess(&with(3));
        assert_eq!(status(&assessment, "ends"), expected, "{ready} under {specs:?}");
    }
}

/// A process that halts and one that stays silent send the same, but only the second can be
/// impersonated.
#[test]
fn a_message_is_forged_in_the_name_of_a_silent_process() {
    let sketch = Sketch {
        fields: ("pub awake: bool", "awake: input"),
        input: "bool",
        process: "fn halted(&self) -> bool { !self.awake } fn faults(_parameters: &()) -> Faults \
                  { Faults::Value { at_most: 2 } }",
        send: "silent()",
        update: "p.done = mailbox.len() == 2;",
        specs: &[NEVER],
        ..BASE
    };
    expect(sketch, 2, "never", Status::Violated);
}

#[test]
fn a_note_says_if_a_halt_ends_all_runs() {
    let assume = |heard: &str| {
        format!("#[safety] pub fn net(ho: &HeardOf<Self>) -> bool {{ ho.min_len() >= {heard} }}")
    };
    let one_halts = "p.stopped = ctx.id() == Pid::new(0);";
    let cases =
        [(one_halts, "ho.n()", true), (one_halts, "1", false), ("p.stopped = true;", "2", false)];

    for (update, heard, is_cut_off) in cases {
        let sketch = Sketch {
            fields: ("pub stopped: bool", "stopped: false"),
            process: "fn halted(&self) -> bool { self.stopped }",
            update,
            specs: &[NEVER, &assume(heard)],
            ..BASE
        };
        let notes = sketch.assess(&with(2)).report.notes;

        let has_note = notes.iter().any(|note| note.contains("later rounds are NOT CHECKED"));
        assert_eq!(has_note, is_cut_off, "{update} with {heard} heard: {notes:?}");
    }
}

#[test]
fn induction_lists_every_function() {
    let invariant =
        "#[invariant] pub fn idle(s: &System<Self>) -> bool { s.forall(|i| !s[i].done) }";
    let induce = |sketch: Sketch<'_>, n| {
        assess_induction(&sketch.machine(), &with(n), Monitor::default()).expect("it is covered")
    };
    let assessment = induce(Sketch { specs: &[invariant, NEVER, GOOD, ENDS], ..BASE }, 2);
    let statuses = ["idle", "never", "ends"].map(|name| status(&assessment, name));
    assert_eq!(statuses, [Status::Holds, Status::Holds, Status::NotCovered(Reason::Induction)]);
    assert!(assessment.holds() && !induce(BASE, 2).holds());
    // Only a process that did not lead phase 0 breaks the invariant, and only after that phase.
    let led = "#[invariant] pub fn led(s: &System<Self>) -> bool { s.forall(|i| s[i].led == \
               s.initially(i).led) }";
    let update = "p.done = ctx.round() == 1 && !p.led && !ctx.is_coordinator();";
    let sketch = Sketch {
        fields: ("pub led: bool", "led: ctx.is_coordinator()"),
        update,
        specs: &[invariant, led],
        ..BASE
    };
    assert_eq!(status(&induce(sketch, 3), "idle"), Status::Violated);
}

#[test]
fn a_violated_termination_does_not_decide_another() {
    let update = "if ctx.is_coordinator() && ctx.round() % 3 == 1 && p.x { p.done = true; }
                  if ctx.is_coordinator() && ctx.round() % 3 == 2 && !p.x { p.other = true; }";
    let apart = "#[termination] pub fn apart(s: &System<Self>) -> bool { !(s.exists(|i| \
                 s[i].done) && s.exists(|i| s[i].other)) }";
    let impossible = "#[termination] pub fn impossible(s: &System<Self>) -> bool { s.n() == 0 }";
    let fields = ("pub x: bool, pub other: bool", "x: input, other: false");
    let sketch =
        Sketch { fields, input: "bool", update, specs: &[GOOD, apart, impossible], ..BASE };
    let assessment = sketch.assess(&Options { phases: Some(1), ..with(3) });
    assert_eq!(
        [status(&assessment, "impossible"), status(&assessment, "apart")],
        [Status::Violated, Status::Unknown(Reason::OtherViolation)]
    );
}
