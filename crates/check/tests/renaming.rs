//! Symmetry when states hold process ids: what keeps it, and how many states remain.

use crate::sketch::{BASE, GOOD, NEVER, Sketch, with};
use heardof_check::run::assess_without_renamed_ids;
use heardof_check::{Assessment, Monitor, Options, Report, Status, assess};

const RENAMED: &str = "by renaming the stored process ids";

const IDS: (&str, &str) = (
    "pub vote: Option<Pid>, pub known: Set<Pid>, pub seen: Map<Pid, bool>",
    "vote: None, known: Set::new(), seen: Map::new()",
);

const VOTING: Sketch<'static> = Sketch { fields: IDS, specs: &[NEVER], ..BASE };

fn states(checked: &Assessment<Report>) -> u64 {
    checked.report.figures.iter().map(|row| row.states).sum()
}

fn note(checked: &Assessment<Report>) -> &str {
    checked.report.notes.iter().find(|note| note.contains("symmetry")).expect("there is a note")
}

/// The note for two processes. The results are those without reductions.
fn verified_note(sketch: Sketch<'_>) -> String {
    let [reduced, plain] =
        [true, false].map(|reduce| sketch.assess(&Options { reduce, phases: Some(2), ..with(2) }));
    let results = |checked: &Assessment<Report>| {
        checked.requirements.iter().map(|result| result.status).collect::<Vec<_>>()
    };
    assert_eq!(results(&reduced), results(&plain), "{}", sketch.update);
    note(&reduced).into()
}

#[test]
fn states_are_counted_up_to_isomorphism() {
    let mapping = "if p.vote.is_none() { p.vote = ctx.choose_from(&ctx.processes()); }";
    let relation = "if p.vote.is_none() { p.vote = Some(ctx.id()); p.known = mailbox.senders(); }";
    // The numbers of mappings and of relations on unlabelled points: OEIS A001372 and A000595.
    let table = [(mapping, &[1, 3, 7, 19, 47, 130][..]), (relation, &[2, 10, 104, 3044])];
    for (update, counts) in table {
        for (n, count) in (1..).zip(counts) {
            let checked = Sketch { update, ..VOTING }.assess(&with(n));
            assert_eq!(states(&checked), 1 + count, "n = {n}: {update}");
        }
    }
}

#[test]
fn the_seventh_process_stays_fixed() {
    let update = "if !mailbox.is_empty() { p.vote = Some(ctx.id()); }";
    let send = "to(ctx.id(), true)";
    let checked = Sketch { update, send, ..VOTING }.assess(&with(7));
    assert_eq!(states(&checked), 7 * 2, "how many of six have voted, and whether the last has");
}

#[test]
fn processes_that_constants_name_stay_fixed() {
    // Those of four processes that pass the test may vote. Of free voters only the number matters.
    let table = [
        ("ctx.id() == Pid::new(2)", 2),
        ("ctx.id().index() != 1", 4),
        ("ctx.id().index() < 2", 2 * 2),
        ("ctx.id().index() <= 2", 2 * 2 * 2),
        ("ctx.id().index() > 1", 3),
        ("ctx.id().index() >= 1", 4),
    ];
    for (test, expected) in table {
        let update = &format!("if {test} && !mailbox.is_empty() {{ p.vote = Some(ctx.id()); }}");
        let checked = Sketch { update, send: "to(ctx.id(), true)", ..VOTING }.assess(&with(4));
        assert!(note(&checked).contains("except those that constants name"), "{test}");
        assert_eq!(states(&checked), expected, "{test}");
    }
}

#[test]
fn what_ignores_the_order_of_ids_is_renamed() {
    let updates = [
        "p.known = p.known.union(&mailbox.senders()); p.done = p.known.len() == ctx.n();",
        "p.vote = ctx.choose_from(&mailbox.senders()).filter(|q| *q != ctx.id());",
        "p.seen = mailbox.iter().map(|(q, m)| (q, *m)).collect();",
        "p.seen = mailbox.iter().filter_map(|(q, m)| p.vote.map(|_| (q, *m))).collect();",
        "p.seen = mailbox.senders().iter().map(|q| (*q, p.done)).collect();",
        "p.seen.extend(mailbox.iter().map(|entry| (entry.0, true))); p.seen.retain(|_, v| *v);",
        "for (q, m) in mailbox { p.seen.insert(q, *m); p.known.insert(q); }",
        "for (q, m) in mailbox { if p.seen.get(&q) != Some(m) { p.seen.insert(q, *m); } }",
        "p.done = (0..ctx.n()).map(Pid::new).all(|q| p.known.contains(&q));",
        "p.seen = (0..ctx.n()).map(|k| (Pid::new(k), p.done)).collect();",
        "for k in 0..ctx.n() { p.seen.insert(Pid::new(k), mailbox.from(Pid::new(k)).is_some()); }",
        "let mut all: Vec<bool> = p.seen.iter().map(|(_, v)| *v).collect(); all.sort(); \
         p.done = all.first() == Some(&true);",
    ];
    for update in updates {
        let note = verified_note(Sketch { update, ..VOTING });
        assert!(note.ends_with(RENAMED), "{update}: {note}");
    }
}

#[test]
fn what_orders_ids_or_computes_with_them_is_named() {
    let compared = "process ids are compared by order in line";
    let iterated = "an iterator in line";
    let looped = "a loop in line";
    let table = [
        ("p.done = p.vote < Some(ctx.id());", compared),
        ("p.done = p.known < mailbox.senders();", compared),
        ("p.vote = p.known.first().copied();", compared),
        ("p.vote = p.seen.max_key().copied();", compared),
        ("p.vote = mailbox.iter().map(|(q, m)| (*m, q)).max().map(|best| best.1);", compared),
        ("let mut all: Vec<Pid> = p.known.iter().copied().collect(); all.sort();", compared),
        ("p.vote = mailbox.iter().max_by_key(|(_, m)| **m).map(|(q, _)| q);", iterated),
        ("p.vote = p.known.iter().next().copied();", iterated),
        ("p.seen = mailbox.iter().map(|(q, _)| (ctx.id(), q == ctx.id())).collect();", iterated),
        ("let by: Map<bool, Pid> = mailbox.iter().map(|(q, m)| (*m, q)).collect();", iterated),
        ("let mut all: Vec<_> = mailbox.iter().collect(); all.sort_by_key(|e| *e.1);", iterated),
        ("for (q, _) in mailbox { p.vote = Some(q); }", looped),
        ("for (q, _) in mailbox { p.seen.insert(ctx.id(), q == ctx.id()); }", looped),
        ("for (q, _) in mailbox { p.seen.insert(q, p.seen.is_empty()); }", looped),
        ("for (q, _) in mailbox { p.seen.insert(q, p.seen.contains_key(&ctx.id())); }", looped),
        (
            "for (q, _) in mailbox { let mut r = q; r = ctx.id(); p.seen.insert(r, r == q); }",
            looped,
        ),
        ("p.done = (1..ctx.n()).map(Pid::new).all(|q| p.known.contains(&q));", "`Pid::new` in"),
        ("p.vote = (0..ctx.n()).map(Pid::new).last();", iterated),
        ("for k in 0..ctx.n() { p.vote = Some(Pid::new(k)); }", looped),
        ("p.done = (0..ctx.n()).any(|k| k > 0 && p.vote == Some(Pid::new(k)));", "`Pid::new` in"),
        ("p.vote = Some(Pid::new(ctx.n() - 1));", "`Pid::new` in"),
        ("p.done = p.vote.is_some_and(|q| q.index() % 2 == 0);", "`index` in line"),
        ("p.done = p.known.any(|q| p.seen[q]);", "whether `any` in line"),
    ];
    for (update, reason) in table {
        let note = verified_note(Sketch { update, ..VOTING });
        assert!(note.starts_with(&format!("no symmetry reduction: {reason}")), "{update}: {note}");
    }
}

#[test]
fn ids_that_no_renaming_reaches_prevent_it() {
    let own = ("pub x: bool, pub vote: Pid", "x: input, vote: ctx.id()");
    let first = "#[property] pub fn valid(s: &System<Self>) -> bool { \
                 s.exists(|k| s.exists(|i| s[i].vote == s.initially(k).vote)) }";
    let table = [
        (Sketch { input: "Pid", ..VOTING }, "process ids occur in the input"),
        (Sketch { fields: own, input: "bool", specs: &[first], ..BASE }, "in initial states"),
    ];
    for (sketch, reason) in table {
        let note = verified_note(sketch);
        assert!(note.ends_with(reason), "{note}");
    }
}

#[test]
fn only_a_sample_of_forged_ids_prevents_renaming() {
    let process = "fn faults(_: &()) -> Faults { Faults::Byzantine { at_most: 1 } }";
    for (message, is_renamed) in [("Pid", true), ("u8", true), ("(u8, Pid)", false)] {
        let machine = Sketch { process, send: "silent()", ..VOTING }.edited(&|source| {
            let source =
                source.replace("type Message = bool", &format!("type Message = {message}"));
            source.replace("box<bool>", &format!("box<{message}>"))
        });
        let checked = assess(&machine, &with(2), Monitor::default()).expect("it is covered");
        assert_eq!(note(&checked).ends_with(RENAMED), is_renamed, "{message}");
    }
}

#[test]
fn a_stored_id_may_be_that_of_a_byzantine_process() {
    // `exists` stops at a process that has not voted, or panics before it.
    let claim = "#[property] pub fn some(s: &System<Self>) -> bool { \
                 s.exists(|i| s[i].vote.is_none_or(|q| !s[q].done)) }";
    let sketch = Sketch {
        process: "fn faults(_: &()) -> Faults { Faults::Byzantine { at_most: 1 } }",
        update: "p.vote = ctx.choose_from(&mailbox.senders());",
        specs: &[claim],
        ..VOTING
    };
    assert!(verified_note(sketch).contains("whether `exists` in line"));
    assert!(verified_note(Sketch { process: "", ..sketch }).ends_with(RENAMED));
}

#[test]
fn a_first_state_is_read_through_a_stored_id() {
    // No process votes for one whose input was false, wherever a renaming puts that one.
    let valid = "#[property] pub fn valid(s: &System<Self>) -> bool { \
                 s.forall(|i| s[i].vote.is_none_or(|q| s.initially(q).x)) }";
    let sketch = Sketch {
        fields: ("pub x: bool, pub vote: Option<Pid>", "x: input, vote: None"),
        input: "bool",
        send: "broadcast(p.x)",
        update: "p.vote = ctx.choose_from(&mailbox.filter(|m| *m).senders()); p.x = false;",
        specs: &[valid],
        ..BASE
    };
    assert!(sketch.assess(&with(3)).holds());

    let wrong = Sketch { update: "p.vote = ctx.choose_from(&mailbox.senders());", ..sketch };
    assert_eq!(wrong.assess(&with(3)).requirements[0].status, Status::Violated);
}

#[test]
fn later_coordinators_leave_termination_decided() {
    let ends = "#[termination] pub fn ends(s: &System<Self>) -> bool { \
                s.forall(|i| s[i].vote.is_some()) }";
    let update = "if mailbox.len() == ctx.n() { p.vote = p.vote.or(Some(ctx.coordinator())); }";
    let uniform = "#[safety] pub fn same(ho: &HeardOf<Self>) -> bool { ho.uniform() }";
    let sketch = Sketch { update, input: "bool", specs: &[uniform, GOOD, ends], ..VOTING };
    assert!(sketch.assess(&Options { phases: Some(1), ..with(4) }).holds());
}

#[test]
fn the_result_does_not_depend_on_threads() {
    let mutual = "#[property] pub fn no_ring(s: &System<Self>) -> bool { \
                  s.exists(|i| s[i].vote.is_none_or(|q| q == i)) }";
    let sketch = Sketch {
        fields: ("pub x: bool, pub vote: Option<Pid>", "x: input, vote: None"),
        input: "bool",
        send: "broadcast(p.x)",
        update: "p.vote = ctx.choose_from(&mailbox.filter(|m| *m).senders());",
        specs: &[mutual],
        ..BASE
    };
    let [one, three] = [1, 3].map(|threads| sketch.assess(&Options { threads, ..with(3) }));
    assert_eq!(one, three);

    let unrenamed = assess_without_renamed_ids(&sketch.machine(), &with(3), Monitor::default());
    let unrenamed = unrenamed.expect("it is covered");
    assert!(3 * states(&one) < states(&unrenamed));
    assert_eq!(one.report.violations[0].run.rounds.len(), 1);
}
