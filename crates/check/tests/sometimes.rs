//! `#[sometimes]` is answered with a shortest run, and is no success without one.

use crate::runs::WITH_X;
use crate::sketch::{BASE, Sketch, with};
use crate::twin::{Twin, VALUES, World, inputs};
use heardof::prelude::*;
use heardof_check::requirement::Reason;
use heardof_check::{Monitor, Options, Search, Status, assess, assess_induction, search};
use heardof_core::Datum;
use heardof_core::ir::Speaks;
use heardof_core::machine::{Machine, Native, Subject};
use heardof_core::system::SystemData;
use std::collections::BTreeSet;
use std::time::Duration;

/// Whether the first function of the specification holds of `new`, or of the step to it.
fn is_satisfied(machine: &dyn Machine, old: Option<&SystemData>, new: &SystemData) -> bool {
    let subject = match machine.algorithm().specs[0].speaks {
        Speaks::Step => old.map(|old| Subject::Step(old, new)),
        _ => Some(Subject::State(new)),
    };
    subject.is_some_and(|subject| machine.holds(0, subject).expect("it has a value"))
}

/// The rounds of a shortest run that satisfies it, by brute force.
fn shortest(machine: &dyn Machine, n: usize, phases: usize) -> Option<usize> {
    let twin = Twin {
        machine,
        n,
        parameters: &Datum::Unit,
        counts_rounds: true,
        keeps_kernel: false,
        phases,
        byzantine: vec![],
    };
    let system = |w: &World| {
        let (now, first, kernel) = (w.now.clone(), w.first.clone(), Pid::all(n).collect());
        SystemData {
            now,
            first,
            round: w.round,
            parameters: Datum::Unit,
            kernel,
            byzantine: Set::new(),
        }
    };
    let mut layer: BTreeSet<World> = inputs(machine.algorithm(), n, VALUES)
        .iter()
        .filter_map(|inputs| twin.start(inputs))
        .collect();
    if layer.iter().any(|world| is_satisfied(machine, None, &system(world))) {
        return Some(0);
    }
    (1..=phases).find(|_| {
        std::mem::take(&mut layer).iter().any(|old| {
            let next =
                twin.next(old, &twin.predicates(old.round, None)).expect("no step is stuck").0;
            let is_found =
                next.iter().any(|new| is_satisfied(machine, Some(&system(old)), &system(new)));
            layer.extend(next);
            is_found
        })
    })
}

#[test]
fn the_run_is_as_short_as_brute_force_finds() {
    let update = "p.done = p.x && mailbox.count(|m| *m) == ctx.n(); if let Some(x) = \
                  mailbox.min() { p.x = *x; }";
    let state =
        |formula: &str| format!("#[sometimes] pub fn it(s: &System<Self>) -> bool {{ {formula} }}");
    let step = |formula: &str| {
        format!(
            "#[sometimes] pub fn it(old: &System<Self>, new: &System<Self>) -> bool {{ {formula} \
             }}"
        )
    };
    let table = [
        (state("s.exists(|i| s[i].x)"), Some(0)),
        (state("s.exists(|i| s[i].done && !s.initially(i).x)"), Some(2)),
        (state("s.exists(|i| s[i].done && !s[i].x)"), None),
        (state("s.round() == 3"), Some(3)),
        (state("s.round() == 4"), None),
        (
            step("old.exists(|i| old[i].x && !new[i].x) && old.exists(|i| !old[i].x && new[i].x)"),
            Some(1),
        ),
        (step("old.exists(|i| old[i].done && !new[i].done && !old.initially(i).x)"), Some(3)),
        (step("old.round() == 3 && new.n() > 0"), None),
    ];
    for (spec, expected) in &table {
        let machine = Sketch { update, specs: &[spec], ..WITH_X }.machine();
        assert_eq!(shortest(&machine, 2, 3), *expected, "{spec}");
        let runs = [(true, 1), (true, 2), (false, 1)].map(|(reduce, threads)| {
            let options = Options { phases: Some(3), reduce, threads, ..with(2) };
            let mut assessment =
                assess(&machine, &options, Monitor::default()).expect("the checker covers it");
            assert_eq!(assessment.holds(), expected.is_some(), "{spec}");
            let requirement = assessment.requirements.remove(0);
            assert_eq!(
                requirement.status,
                if expected.is_some() { Status::Reached } else { Status::NotReached },
                "{spec}"
            );
            assert_eq!(
                requirement.witness.as_ref().map(|run| run.rounds.len()),
                *expected,
                "{spec}"
            );
            requirement.witness
        });
        assert_eq!(runs[0], runs[1], "the run depends on the number of threads");
        for run in runs.iter().flatten() {
            run.replay(&machine).expect("the run replays");
            let old = run.rounds.len().checked_sub(1).map(|k| run.path.states[k].clone());
            assert!(is_satisfied(&machine, old.as_ref(), run.end()), "{spec}");
        }
    }
}

#[test]
fn a_search_reaches_what_lies_beyond_the_default_phases() {
    let fields = ("pub count: usize", "count: 0");
    let spec = "#[sometimes] pub fn it(s: &System<Self>) -> bool { s.forall(|i| s[i].count == 3) }";
    // The search folds the round number of the first, and deepens the phases of the second.
    for condition in
        ["ctx.is_coordinator() && p.count < 3", "ctx.is_coordinator() && ctx.round() < 100"]
    {
        let update = format!("if {condition} {{ p.count += 1; }}");
        let machine = Sketch { fields, update: &update, specs: &[spec], ..BASE }.machine();
        let searched =
            search(&machine, &with(3), Search::new(Duration::from_millis(20)), Monitor::default())
                .expect("it is covered");
        let run = searched.assessment.requirements[0]
            .witness
            .as_ref()
            .expect("each process coordinates three times");
        run.replay(&machine).expect("the run replays");
        assert!(run.rounds.len() == 9 && is_satisfied(&machine, None, run.end()), "{condition}");
    }
}

/// Whether it has heard three processes.
#[derive(State)]
pub struct Crowd {
    /// Whether it has.
    pub three: bool,
}

#[process]
impl Process for Crowd {
    type Input = ();
    type Rounds = (Count,);
    fn init(_input: (), _ctx: &Context) -> Self {
        Self { three: false }
    }
}

/// Counts the messages.
pub struct Count;

#[round]
impl Round<Crowd> for Count {
    type Message = ();
    fn send(_p: &Crowd, _ctx: &Context) -> Outbox<()> {
        broadcast(())
    }
    fn update(p: &mut Crowd, mailbox: &Mailbox<()>, _ctx: &Context) {
        p.three = mailbox.len() >= 3;
    }
}

#[spec]
impl Crowd {
    /// Needs three processes.
    #[sometimes]
    pub fn crowded(s: &System<Self>) -> bool {
        s.exists(|i| s[i].three)
    }
    /// The same in native code.
    #[sometimes]
    #[native("shows a native function")]
    pub fn natively(s: &System<Self>) -> bool {
        Pid::all(s.n()).any(|i| s[i].three)
    }
}

#[test]
fn a_compiled_algorithm_gets_the_run_with_the_fewest_processes() {
    let machine = Native::<Crowd>::new().expect("it has a description");
    let results = |n| {
        let assessment =
            assess(&machine, &Options { n: Some(n), ..Options::default() }, Monitor::default())
                .expect("it is covered");
        assessment
            .requirements
            .into_iter()
            .map(|r| (r.name, r.status, r.witness.map(|run| run.n)))
            .collect::<Vec<_>>()
    };
    assert_eq!(
        results(1..=4),
        ["crowded", "natively"].map(|name| (name.to_string(), Status::Reached, Some(3)))
    );
    assert_eq!(
        results(1..=2),
        ["crowded", "natively"].map(|name| (name.to_string(), Status::NotReached, None))
    );
    let induction =
        assess_induction(&machine, &with(1), Monitor::default()).expect("it is covered");
    assert_eq!(induction.requirements[0].status, Status::NotCovered(Reason::Induction));
}

#[test]
fn the_mark_changes_the_digest_and_not_the_fingerprint() {
    let marked = |mark: &str| {
        format!("#[{mark}] pub fn it(s: &System<Self>) -> bool {{ s.exists(|i| s[i].x) }}")
    };
    let algorithm =
        |mark| Sketch { specs: &[&marked(mark)], ..WITH_X }.machine().algorithm().clone();
    let (sometimes, property) = (algorithm("sometimes"), algorithm("property"));
    assert_eq!(sometimes.fingerprint(), property.fingerprint());
    assert_ne!(sometimes.digest(), property.digest());
}
