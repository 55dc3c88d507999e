//! What the checker refuses before it starts, and in which words: nothing is skipped silently.

use heardof_algorithms::{LastVoting, OneThirdRule};
use heardof_check::{CheckError, Options, check, induction};
use heardof_core::ir::text::parse_functions;
use heardof_core::ir::{Algorithm, Speaks, SpecKind, SpecText};
use heardof_core::machine::Interpreted;
use heardof_core::{Datum, Described, describe};

fn described<P: Described>() -> Algorithm {
    describe::<P>().expect("every algorithm of the library has a description")
}

/// One-Third Rule with one more predicate.
fn with(kind: SpecKind, speaks: Speaks, text: &str) -> Algorithm {
    let mut a = described::<OneThirdRule<u64>>();
    let function = parse_functions(text).expect("the text is of the grammar").remove(0);
    a.specs.push(SpecText {
        name: function.name.clone(),
        kind,
        speaks,
        problem: None,
        doc: String::new(),
        function,
    });
    a
}

fn small() -> Options {
    Options { n: Some(2..=2), ..Options::default() }
}

/// What `check` and `check --induction` say, both ways in the same words.
fn refusal(a: Algorithm, options: &Options) -> String {
    let machine = Interpreted::new(a);
    let checked = check(&machine, options, &|_| {})
        .map_or_else(|error| error.to_string(), |report| format!("{report:?}"));
    let induced = induction(&machine, options, &|_, _| {})
        .map_or_else(|error| error.to_string(), |report| format!("{report:?}"));
    assert_eq!(checked, induced);
    checked
}

#[test]
fn predicates_over_two_rounds_are_refused_by_name() {
    let shrinks =
        "(fn shrinks (before now) (method is_subset (method kernel now) (method kernel before)))";
    // `forall` is an operation of systems and of heard-of sets alike: only the signature tells what
    // `before` is.
    let monotone = "(fn monotone (before now) (method forall before (lam (p) (method is_subset \
                    (method of now p) (method of before p)))))";
    for text in [shrinks, monotone] {
        let name = text.split_whitespace().nth(1).expect("a name");
        let expected = format!(
            "not checked: the predicate `{name}` relates several rounds; write it over one round, \
             or with `kernel_before`"
        );
        assert_eq!(refusal(with(SpecKind::Safety, Speaks::HeardTwice, text), &small()), expected);
    }
    let liveness =
        with(SpecKind::Liveness { rounds: vec![], stage: None }, Speaks::HeardTwice, shrinks);
    let error =
        check(&Interpreted::new(liveness), &small(), &|_| {}).expect_err("it relates two rounds");
    assert!(error.to_string().contains("`shrinks` relates several rounds"), "{error}");
}

#[test]
fn the_same_text_over_state_and_heard_of_sets_is_checked() {
    // A name for the first parameter decides nothing: this one is a system.
    let text = "(fn some (before now) (method forall before (lam (p) (op > (method len (method of \
                now p)) 0))))";
    let machine = Interpreted::new(with(SpecKind::Safety, Speaks::StateHeard, text));
    let report = check(&machine, &small(), &|_| {}).expect("it is over one round");
    // No heard-of set is empty: of the 16 assignments of a state 9 are left.
    assert!(
        report.figures.iter().all(|f| f.assignments == 9 * u128::from(f.states)),
        "{:?}",
        report.figures
    );
}

#[test]
fn sizes_and_parameters_out_of_range_are_refused() {
    let last_voting = || described::<LastVoting<u64>>();
    let huge = Options { n: Some(13..=13), ..Options::default() };
    let error = check(&Interpreted::new(last_voting()), &huge, &|_| {}).expect_err("13 processes");
    let expected =
        "n = 13: 13 processes have 2^169 heard-of assignments per round; lower -n to at most 12";
    assert_eq!(error.to_string(), expected);
    let unknown = Options { parameters: vec![("frist".into(), Datum::Bool(true))], ..small() };
    assert_eq!(refusal(last_voting(), &unknown), "no parameter `frist`: there are first, shortcut");
    let few = Options { limit_states: 100, n: Some(4..=4), ..Options::default() };
    let error =
        check(&Interpreted::new(last_voting()), &few, &|_| {}).expect_err("more than 100 states");
    assert!(
        matches!(error, CheckError::TooLarge { .. }) && error.to_string().contains("lower -n"),
        "{error}"
    );
}

#[test]
fn sizes_that_nobody_asked_for_and_that_take_long_are_left_out_and_named() {
    let machine = Interpreted::new(described::<OneThirdRule<u64>>());
    let sizes = |options: Options| {
        let report = check(&machine, &options, &|_| {}).expect("it is checked");
        let left_out: Vec<_> =
            report.notes.into_iter().filter(|note| note.starts_with("left out")).collect();
        (report.figures.iter().map(|f| f.n).collect::<Vec<_>>(), left_out)
    };
    let (looked, left_out) = sizes(Options { limit_unasked: 30, ..Options::default() });
    assert_eq!(looked, [1, 2]);
    assert_eq!(&*left_out[0], "left out, because it takes long: n = 3; check it with `-n 3`");
    assert_eq!(left_out.len(), 3);
    // A requested size is always checked, and so is the smallest.
    assert_eq!(
        sizes(Options { limit_unasked: 0, n: Some(3..=3), ..Options::default() }),
        (vec![3], vec![])
    );
    assert_eq!(sizes(Options { limit_unasked: 0, ..Options::default() }).0, [1]);
}

/// A size that is too large is an error if the user requested it.
#[test]
fn sizes_that_are_too_large_are_left_out_unless_asked_for() {
    let few = Options { limit_states: 12, ..Options::default() };
    let report = check(&Interpreted::new(described::<OneThirdRule<u64>>()), &few, &|_| {})
        .expect("the smallest is small enough");
    assert!(
        report.figures.iter().all(|f| f.n < 5)
            && report.notes.iter().any(|note| note.starts_with("left out")),
        "{report:?}"
    );
}

/// A number that grows in every round is looked at for as many rounds as one of `usize`, and not
/// until there are too many states.
#[test]
fn counting_in_a_word_comes_to_an_end() {
    let mut a = described::<OneThirdRule<u64>>();
    a.rounds[0].update =
        parse_functions("(fn update (p mailbox ctx) (set (field p x) (op + (field p x) 1)))")
            .expect("a function")
            .remove(0);
    let report = check(&Interpreted::new(a), &Options { limit_states: 1000, ..small() }, &|_| {})
        .expect("few states");
    assert!(report.figures.iter().all(|f| f.depth == 3), "{:?}", report.figures);
}

/// One-Third Rule over `u8` with a function that adds to an estimate, which is 0 or 1: 254 + 1 is a
/// `u8`, 255 + 1 is none.
#[test]
fn an_overflow_of_a_word_is_found_in_parts_of_the_specification() {
    let adding = |kind: SpecKind, speaks: Speaks, text: &str| {
        let mut a = described::<OneThirdRule<u8>>();
        let function = parse_functions(text).expect("the text is of the grammar").remove(0);
        a.specs.push(SpecText {
            name: function.name.clone(),
            kind,
            speaks,
            problem: None,
            doc: String::new(),
            function,
        });
        heardof_core::ir::sorts::infer(&mut a).expect("the text has sorts");
        match check(&Interpreted::new(a), &small(), &|_| {}) {
            Ok(report) if report.holds() => "holds".into(),
            Ok(report) => format!("{:?}", report.violations),
            Err(error) => error.to_string(),
        }
    };
    for (most, overflows) in [(254, false), (255, true)] {
        let sum = format!("(op >= (op + (field (index s i) x) {most}) {most})");
        for (kind, speaks, text) in [
            (
                SpecKind::Property,
                Speaks::State,
                format!("(fn f (s) (method forall s (lam (i) {sum})))"),
            ),
            (
                SpecKind::Property,
                Speaks::State,
                format!("(fn f (s) (method exists s (lam (i) {sum})))"),
            ),
            (
                SpecKind::Property,
                Speaks::Step,
                format!("(fn f (s after) (method forall s (lam (i) {sum})))"),
            ),
            (
                SpecKind::Safety,
                Speaks::StateHeard,
                format!("(fn f (s ho) (method forall ho (lam (i) {sum})))"),
            ),
        ] {
            let found = adding(kind, speaks, &text);
            let expected = if overflows { "a number left the range of its type" } else { "holds" };
            assert!(found.contains(expected), "{text}: {found}");
        }
    }
}
