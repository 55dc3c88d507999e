//! A check that reaches a limit ends with the sizes that it finished, and never with "holds" for a
//! size that it did not finish.

use crate::diagrams::NEEDS_ROWS;
use crate::sketch::{BASE, NEVER, Sketch, with};
use heardof_check::limits::{Cause, MAX_PHASES};
use heardof_check::requirement::Reason;
use heardof_check::{
    CheckError, Interrupt, Limit, Monitor, Options, Progress, Status, Values, assess,
    assess_induction,
};

const SAFE: Sketch<'static> = Sketch { specs: &[NEVER], ..BASE };

#[test]
fn what_is_too_large_is_counted_and_not_built() {
    let five_sets = "(Set<Pid>, Set<Pid>, Set<Pid>, Set<Pid>, Set<Pid>)";
    let counting = Sketch {
        fields: ("pub me: Pid, pub k: usize", "me: ctx.id(), k: 0"),
        update: "p.k = mailbox.len();",
        specs: &[NEVER, NEEDS_ROWS],
        ..SAFE
    };
    let faulty =
        "fn faults(_parameters: &()) -> Faults { Faults::Value { at_most: 1_000_000_000_000 } }";
    for (sketch, options, expected) in [
        (Sketch { input: "Set<Pid>", ..SAFE }, with(5), "33554432 initial configurations"),
        (Sketch { input: five_sets, ..SAFE }, with(6), "1073741824 values of"),
        (Sketch { input: "Option<Set<Set<Pid>>>", ..SAFE }, with(7), "more than 2^127 values of"),
        (
            Sketch { input: "u64", ..SAFE },
            Options { values: Values::Fixed(usize::MAX), ..with(1) },
            "values of u64",
        ),
        (counting, with(8), "successors of a single state"),
    ] {
        let assessment = sketch.assess(&options);
        let stopped = assessment.incomplete.as_ref().expect("it is too large").to_string();
        assert!(stopped.contains(expected), "{stopped}");
        assert_eq!(assessment.requirements[0].status, Status::Unknown(Reason::Incomplete));
    }
    assert!(Sketch { process: faulty, ..SAFE }.assess(&with(2)).holds());
    let many_phases = Options { phases: Some(MAX_PHASES + 1), ..with(1) };
    assert!(matches!(
        assess(&SAFE.machine(), &many_phases, Monitor::default()),
        Err(CheckError::TooLarge { .. })
    ));
}

#[test]
fn an_input_is_enumerated_completely_or_refused() {
    let machine = Sketch { input: "Option<Map<bool, bool>>", ..SAFE }.machine();
    assert!(matches!(
        assess(&machine, &with(1), Monitor::default()),
        Err(CheckError::Inputs { .. })
    ));
    let eight_elements = "Option<Set<(bool, bool, bool)>>";
    let sketch = Sketch {
        input: eight_elements,
        fields: ("pub some: bool", "some: input.is_some()"),
        update: "p.done = p.some;",
        ..SAFE
    };
    assert_eq!(sketch.assess(&with(1)).requirements[0].status, Status::Violated);
}

#[test]
fn induction_counts_its_states() {
    let fields = ("pub a: Set<Set<Pid>>, pub b: Set<Set<Pid>>", "a: Set::new(), b: Set::new()");
    let assessment =
        assess_induction(&Sketch { fields, ..SAFE }.machine(), &with(4), Monitor::default())
            .expect("it is covered");
    assert!(
        assessment
            .incomplete
            .is_some_and(|stopped| stopped.to_string().contains("local states with n = 4"))
    );
}

#[test]
fn an_interrupt_leaves_the_finished_sizes() {
    let invariant =
        "#[invariant] pub fn idle(s: &System<Self>) -> bool { s.forall(|i| !s[i].done) }";
    let machine = Sketch { input: "bool", specs: &[invariant], ..BASE }.machine();
    for n in [Some(2..=4), None] {
        let (options, interrupt) = (Options { n, ..Options::default() }, Interrupt::new());
        let progress = |news: Progress| {
            if news.n == 3 {
                interrupt.raise(Limit::Memory);
            }
        };
        let monitor = Monitor::default().on_progress(&progress).interrupted_by(&interrupt);
        let assessment = assess(&machine, &options, monitor).expect("it is covered");
        assert_eq!(assessment.report.figures.last().map(|figures| figures.n), Some(2));
        // A size that the caller did not request is left out with a note.
        let stopped =
            assessment.incomplete.as_ref().map(|stopped| (stopped.n, stopped.cause.clone()));
        assert_eq!(stopped, options.n.as_ref().map(|_| (3, Cause::Limit(Limit::Memory))));
        let is_noted = assessment
            .report
            .notes
            .iter()
            .any(|note| note.contains("memory limit was reached: n = 3"));
        assert_eq!([assessment.holds(), is_noted], [options.n.is_none(); 2]);
        let induced = assess_induction(&machine, &options, monitor).expect("it is covered");
        assert!(!induced.holds() && induced.report.figures.is_empty());
    }
}
