//! A search finds violations beyond the default bounds, claims only what an exhaustive check of its
//! bounds says, and is repeatable.

use crate::diagrams::NEEDS_ROWS;
use crate::sketch::{BASE, ENDS, GOOD, NEVER, Sketch, with};
use crate::soundness::{read, runs_are_admitted};
use heardof_check::run::search::{End, Event, Origin, add_complete_part};
use heardof_check::{
    Interrupt, Limit, Monitor, Options, Progress, Search, Searched, Status, Values, assess, search,
};
use heardof_core::machine::{Interpreted, Machine};
use std::time::Duration;

/// Counts rounds for ever, and is done when `update` says so.
const COUNTER: Sketch<'static> =
    Sketch { fields: ("pub k: usize", "k: 0"), update: "p.k += 1;", specs: &[NEVER], ..BASE };

fn searched(machine: &dyn Machine, options: &Options, milliseconds: u64) -> Searched {
    let result = search(
        machine,
        options,
        Search::new(Duration::from_millis(milliseconds)),
        Monitor::default(),
    );
    let searched = result.unwrap_or_else(|error| panic!("{}: {error}", machine.algorithm().name));
    runs_are_admitted(machine, &searched.assessment.report);
    searched
}

/// The name, the processes and the rounds of each violation.
fn found(searched: &Searched) -> Vec<(&str, usize, usize)> {
    searched
        .assessment
        .report
        .violations
        .iter()
        .map(|v| (v.property.as_str(), v.run.n, v.run.rounds.len()))
        .collect()
}

#[test]
fn a_late_violation_is_found_with_the_fewest_processes() {
    for (update, n, rounds) in [
        ("p.k += 1; p.done = p.k == 10;", 1, 10),
        ("p.done = ctx.round() == 99;", 1, 100),
        ("p.done = ctx.round() == 11 && mailbox.len() == 3;", 3, 12),
    ] {
        let searched =
            searched(&Sketch { update, ..COUNTER }.machine(), &Options::default(), 20_000);
        assert_eq!(
            (found(&searched), searched.end),
            (vec![("never", n, rounds)], End::Violation),
            "{update}"
        );
    }
}

#[test]
fn a_formula_that_outgrows_the_evaluator_ends_only_the_deeper_checks() {
    let costly = "#[property] pub fn costly(s: &System<Self>) -> bool {
        s.forall(|i| s[i].k < 6 || vec![0u8; 1 << 21].is_empty())
    }";
    let machine = Sketch { specs: &[costly], ..COUNTER }.machine();
    let searched = searched(&machine, &Options { n: Some(1..=1), ..Options::default() }, 300);

    assert!(found(&searched).is_empty() && !searched.assessment.scope.is_empty());
    assert!(searched.assessment.scope.iter().all(|scope| matches!(scope.phases, Some(2..=5))));
}

#[test]
fn figure_8_of_raft_is_found_and_its_bounds_show_it_again() {
    let machine = Interpreted::new(read("../protocols/raft_log_bug"));
    let searched = searched(&machine, &Options::default(), 20_000);
    assert_eq!(found(&searched)[0], ("leader_completeness", 3, 13));
    let Origin::Bounds { phases } = searched.origin else {
        panic!("{:?} found it", searched.origin)
    };
    let again = assess(&machine, &Options { phases, ..with(3) }, Monitor::default())
        .expect("it is covered");
    assert_eq!(again.report.violations, searched.assessment.report.violations);
}

#[test]
fn violations_with_many_processes_are_found() {
    for (name, property, n) in [("least_room", "kept", 7), ("recovery", "recoverable", 7)] {
        let searched = searched(&Interpreted::new(read(name)), &Options::default(), 20_000);
        assert_eq!(
            found(&searched).first().map(|(name, n, _)| (*name, *n)),
            Some((property, n)),
            "{name}"
        );
    }
}

/// Nine processes that remember what they heard have too many successors to enumerate.
#[test]
fn a_walk_finds_what_is_too_large_to_enumerate_and_shrinks_it() {
    let update = "if p.k == 5 && mailbox.len() == 4 { p.done = true; } if p.k + 1 < 9 { p.k = \
                  mailbox.len(); }";
    let fields = ("pub me: Pid, pub k: usize", "me: ctx.id(), k: 0");
    let machine = Sketch { fields, update, specs: &[NEVER, NEEDS_ROWS], ..COUNTER }.machine();
    let one = searched(&machine, &with(9), 4_000);
    assert_eq!((found(&one), one.origin), (vec![("never", 9, 2)], Origin::Walk));
    let run = &one.assessment.report.violations[0].run;
    let with_losses = run.path.acts.iter().flatten().filter(|act| act.heard.len() < 9);
    assert_eq!(with_losses.count(), 2, "one process misses messages, in both rounds");
    assert!(one.assessment.scope.is_empty());
}

#[test]
#[ignore = "slow"]
fn walks_try_a_stable_coordinator() {
    let searched = searched(
        &Interpreted::new(read("../modelling/stable_coordinator")),
        &Options::default(),
        20_000,
    );
    assert_eq!((found(&searched)[0].0, searched.origin), ("one_token", Origin::Walk));
}

/// They need seven phases with four requests, clocks that drift apart for 49 phases, and stakes
/// other than 0 and 1.
#[test]
#[ignore = "slow"]
fn samples_find_bugs_far_beyond_the_exhaustive_bounds() {
    for (name, property) in [
        ("vr_recovery_late_bug", "agreement"),
        ("leader_lease_drift_bug", "one_reader"),
        ("votor_third", "finalized_is_not_skipped"),
    ] {
        let machine = Interpreted::new(read(&format!("../protocols/{name}")));
        let searched = searched(&machine, &Options { threads: 2, ..Options::default() }, 20_000);
        assert_eq!(found(&searched).first().map(|found| found.0), Some(property), "{name}");
    }
}

#[test]
#[ignore = "slow"]
fn guided_samples_refute_designs_with_handlers_in_short_runs() {
    for (name, n) in [("raft_old_vote_bug", 3), ("raft_counts_twice_bug", 5)] {
        let machine = Interpreted::new(read(&format!("../handlers/{name}")));
        let searched = searched(&machine, &Options::default(), 20_000);
        let [(_, size, rounds)] = found(&searched)[..] else { panic!("{name}: {searched:?}") };
        assert!(size == n && rounds <= 25, "{name}: n = {size}, {rounds} rounds");
    }
}

/// The leader counts an acknowledgement of an earlier term, with five processes.
#[test]
#[ignore = "slow"]
fn samples_find_an_old_acknowledgement() {
    let machine = Interpreted::new(read("../handlers/raft_old_ack_bug"));
    let searched = searched(&machine, &with(5), 20_000);
    assert_eq!(found(&searched).first().map(|found| found.0), Some("committed_entries_agree"));
}

/// No level gets to round 300, and few random rounds satisfy these predicates.
#[test]
#[ignore = "slow"]
fn samples_keep_to_narrow_predicates() {
    for predicate in [
        "ho.uniform() && ho.min_len() == 2",
        "ho.forall(|p| ho.of(p).len() == 2 && !ho.of(p).contains(&p))",
        "ho.forall_pairs(|p, q| ho.of(p).iter().any(|r| ho.of(q).contains(r)))",
    ] {
        let safety =
            format!("#[safety] pub fn narrow(ho: &HeardOf<Self>) -> bool {{ {predicate} }}");
        let update = "p.k += 1 + mailbox.len(); p.done = ctx.round() == 299 && mailbox.len() == 2;";
        let machine = Sketch { update, specs: &[NEVER, &safety], ..COUNTER }.machine();
        let searched = searched(&machine, &with(3), 3_000);
        assert_eq!((found(&searched), searched.origin), (vec![("never", 3, 300)], Origin::Walk));
    }
}

#[test]
fn a_panic_after_many_requests_is_sampled() {
    let update = "if let Some(request) = ctx.request() { p.log.push(*request); }
                  assert!(p.log.len() < 24 || p.log[0] == p.log[23]);";
    let machine = with_requests(Sketch { update, ..HISTORY }, "u64");
    let searched = searched(&machine, &with(3), 2_000);
    assert_eq!((found(&searched), searched.origin), (vec![("stuck", 3, 23)], Origin::Walk));
}

/// `sketch` with requests of this type.
fn with_requests(sketch: Sketch<'_>, sort: &str) -> Interpreted {
    sketch.edited(&|source| {
        let source = source.replace("&Context", &format!("&Context<(), {sort}>"));
        source.replace("#[derive(State)]", &format!("#[derive(State)] #[requests({sort})]"))
    })
}

/// Each process keeps its requests, so that the states grow with each phase and each value.
const HISTORY: Sketch<'static> = Sketch {
    fields: ("pub log: Vec<u64>", "log: Vec::new()"),
    update: "if let Some(request) = ctx.request() { p.log.push(*request); }",
    ..COUNTER
};

#[test]
fn safety_alone_gets_deeper_and_is_claimed_apart() {
    let live = "#[termination] pub fn ends(s: &System<Self>) -> bool { s.n() > 0 }";
    let machine = with_requests(Sketch { specs: &[NEVER, GOOD, live], ..HISTORY }, "u64");
    let one = searched(&machine, &Options::default(), 200);
    assert_eq!(one, searched(&machine, &Options { threads: 4, ..Options::default() }, 200));

    let deepest = one.safety.last().expect("one value gets deeper");
    assert_eq!((deepest.n, deepest.values), (3, 1));
    for scope in &one.assessment.scope {
        assert_eq!(scope.values, 2, "the verdict has only levels with all values");
        assert!(scope.n != 3 || scope.phases < deepest.phases, "{one:?}");
    }

    let narrow = Options { values: Values::Fixed(1), liveness: false, ..with(3) };
    let direct =
        assess(&machine, &Options { phases: deepest.phases, ..narrow }, Monitor::default());
    let direct = direct.expect("it is covered");
    assert!(direct.holds() && direct.scope == [deepest.clone()], "{direct:?}");
}

#[test]
fn safety_is_not_claimed_for_a_function_that_was_never_due() {
    let machine = with_requests(Sketch { specs: &[GOOD, ENDS], ..HISTORY }, "u64");
    let options = Options { liveness: false, ..Options::default() };
    assert_eq!(searched(&machine, &options, 50).safety, []);
}

#[test]
fn a_late_violation_with_requests_is_the_same_on_any_number_of_threads() {
    let update = &format!("{} p.done = ctx.n() > 2 && p.log.len() == 7;", HISTORY.update);
    let machine = with_requests(Sketch { update, ..HISTORY }, "u64");
    let one = searched(&machine, &Options::default(), 500);
    assert_eq!((found(&one), &one.safety), (vec![("never", 3, 7)], &vec![]));
    assert_eq!(one, searched(&machine, &Options { threads: 3, ..Options::default() }, 500));
}

/// A pair of numbers up to n has 25 values with four processes, and 36 with five.
#[test]
fn a_size_is_recommended_only_if_its_check_can_start() {
    let update = "p.k += usize::from(ctx.request().is_some());";
    let machine = with_requests(Sketch { update, ..COUNTER }, "(usize, usize)");
    let bounded =
        assess(&machine, &Options { limit_unasked: 0, ..Options::default() }, Monitor::default());
    let bounded = bounded.expect("it is covered");

    for notes in
        [bounded.report.notes, searched(&machine, &Options::default(), 4).assessment.report.notes]
    {
        let has = |text: &str| notes.iter().any(|note| note.contains(text));
        assert!(has("check it with `-n 4`") && !has("`-n 5`"), "{notes:?}");
        assert!(has("at most 31 are enumerated; lower -n)"), "{notes:?}");
    }
}

#[test]
fn a_note_on_missing_runs_names_its_parameters() {
    let machine = Interpreted::new(read("../protocols/votor_third"));
    let checked = assess(&machine, &Options { phases: Some(1), ..with(2) }, Monitor::default());
    let checked = checked.expect("it is covered");

    let notes = checked.report.notes.iter().filter(|note| note.contains("no run was checked"));
    let notes = Vec::from_iter(notes);
    assert!(checked.scope.len() == 1 && notes.len() == 1, "{checked:?}");
    assert!(notes[0].starts_with("n = 2 and 2 of 8 values of the parameters"), "{notes:?}");
}

#[test]
fn a_bounded_counter_reaches_a_fixpoint() {
    let sketch = Sketch {
        update: "if p.k < 3 { p.k += 1; } p.done = p.k == 3;",
        specs: &[GOOD, ENDS],
        ..COUNTER
    };
    let searched = searched(&sketch.machine(), &Options::default(), 20_000);
    assert!(
        searched.assessment.holds()
            && searched.end == End::Fixpoint
            && searched.spent < Duration::from_secs(1),
        "{searched:?}"
    );
    assert!(
        searched
            .assessment
            .scope
            .iter()
            .map(|scope| (scope.n, scope.phases))
            .eq((1..=7).map(|n| (n, None)))
    );
}

#[test]
fn the_claim_is_that_of_a_check_with_the_stated_bounds_on_any_number_of_threads() {
    let machine = Sketch { update: "p.k += mailbox.len();", ..COUNTER }.machine();
    let one = searched(&machine, &Options::default(), 150);
    assert_eq!(one, searched(&machine, &Options { threads: 3, ..Options::default() }, 150));
    assert!(one.assessment.holds() && one.end == End::Budget && !one.walks.is_empty(), "{one:?}");
    assert!(
        one.spent.abs_diff(Duration::from_millis(150)) < Duration::from_millis(50),
        "{:?}",
        one.spent
    );
    for (scope, figures) in one.assessment.scope.iter().zip(&one.assessment.report.figures) {
        assert!(scope.phases.is_some(), "the counter grows for ever");
        let direct = assess(
            &machine,
            &Options { phases: scope.phases, ..with(scope.n) },
            Monitor::default(),
        )
        .expect("it is covered");
        assert_eq!(
            (direct.scope, direct.report.figures),
            (vec![scope.clone()], vec![figures.clone()])
        );
    }
}

#[test]
fn a_named_size_is_deepened_and_is_finished_beyond_the_budget() {
    let phases = |milliseconds| {
        let assessment = searched(&COUNTER.machine(), &with(3), milliseconds).assessment;
        assert!(
            assessment.holds() && assessment.scope.len() == 1 && assessment.scope[0].n == 3,
            "{assessment:?}"
        );
        assessment.scope[0].phases
    };
    assert_eq!((phases(0), phases(50)), (Some(4), Some(256)));
}

#[test]
#[ignore = "slow"]
fn a_size_with_an_empty_role_gets_further_phases_when_the_others_use_up_the_budget() {
    let machine = Interpreted::new(read("../../crates/check/testdata/single_copy"));
    let scope = searched(&machine, &Options::default(), 4000).assessment.scope;
    assert!(scope[0].n == 1 && scope[0].phases >= Some(9), "{scope:?}");
}

#[test]
fn an_interrupt_leaves_the_finished_levels() {
    let (machine, interrupt) = (COUNTER.machine(), Interrupt::new());
    let on_event = |event: Event| {
        if matches!(event, Event::Finished { scope, .. } if scope.n == 2) {
            interrupt.raise(Limit::Memory);
        }
    };
    let (budget, monitor) = (
        Search::new(Duration::from_secs(20)).on_event(&on_event),
        Monitor::default().interrupted_by(&interrupt),
    );
    let Searched { assessment, end, .. } =
        search(&machine, &Options::default(), budget, monitor).expect("it is covered");
    assert_eq!(
        (end, assessment.scope.last().map(|scope| scope.n), assessment.holds()),
        (End::Limit(Limit::Memory), Some(2), true)
    );
    assert!(
        assessment.report.notes.iter().any(|note| note.contains("memory limit ended the search")),
        "{assessment:?}"
    );
    let nothing =
        search(&machine, &Options::default(), budget, monitor).expect("it is covered").assessment;
    assert!(!nothing.holds() && nothing.incomplete.is_some() && nothing.scope.is_empty());
}

#[test]
fn fewer_phases_are_the_complete_part_of_a_stopped_check() {
    let (options, interrupt) = (Options { phases: Some(9), ..with(2) }, Interrupt::new());
    interrupt.raise(Limit::Memory);
    for (update, is_violated) in [("p.k += 1;", false), ("p.k += 1; p.done = p.k == 7;", true)] {
        let machine = Sketch { update, ..COUNTER }.machine();
        let mut stopped = assess(&machine, &options, Monitor::default().interrupted_by(&interrupt))
            .expect("it is covered");
        add_complete_part(&machine, &options, &mut stopped, Monitor::default())
            .expect("it is covered");
        assert_eq!((stopped.scope[0].phases, stopped.holds()), (Some(8), false));
        assert_eq!(stopped.requirements[0].status == Status::Violated, is_violated);
    }
}

#[test]
fn a_check_says_that_a_limit_cancelled_the_tightest_size() {
    let interrupt = Interrupt::new();
    let progress = |news: Progress| {
        if news.n == 3 {
            interrupt.raise(Limit::Time);
        }
    };
    let monitor = Monitor::default().on_progress(&progress).interrupted_by(&interrupt);
    let notes = assess(&Interpreted::new(read("least_room")), &Options::default(), monitor)
        .expect("it is covered")
        .report
        .notes;
    assert!(
        notes.iter().any(|note| note.starts_with("n = 7 was not explored, because the time limit")),
        "{notes:?}"
    );
}
