//! Models with collections.

use super::*;
use crate::term::Role;

const LOGS: &str = "(declare-sort Pid 0)(declare-fun at (Pid Int) Int)(declare-fun has (Pid Int) \
                    Bool)(declare-fun len (Pid) Int)(declare-fun p () Pid)(declare-fun x () \
                    Int)(declare-fun y () Int)";

#[test]
fn collections_are_as_short_as_possible_and_maps_are_finite() {
    let Some(mut solver) = solver() else { return };
    let entries = |claim: &str| {
        format!("(forall ((i Pid) (k Int)) (=> (and (< 0 k) (<= k (len i))) {claim}))")
    };
    for (formula, processes, longest) in [
        (format!("(and (< 1 (len p)) {})", entries("(= (at i k) (at i (- (len i) k)))")), 1, 2),
        (format!("(and (< 2 (len p)) {})", entries("(has i (+ k k (- k)))")), 1, 3),
        (
            format!(
                "(and {} (exists ((i Pid) (j Pid)) (< 0 (len i) (len j))))",
                entries("(< (at i k) (at i (- k 1)))")
            ),
            2,
            2,
        ),
        (
            "(exists ((i Pid) (j Pid) (l Pid)) (and (has i (len i)) (< (len l) (len j) (len i))))"
                .to_string(),
            3,
            2,
        ),
    ] {
        let script = read_one(LOGS, &formula).expect("a formula");
        let outcome =
            search(&mut solver, &script.terms, &formulas(&script), &Sizes { from: 1, to: 3 })
                .expect("the solver answers");
        let Outcome::Found(model) = outcome else { panic!("{formula}: {outcome:?}") };
        let table = |name| {
            script.terms.find(name).and_then(|fun| model.tables.get(&fun)).into_iter().flatten()
        };
        assert_eq!(model.n, processes, "{formula}");
        assert!(table("len").all(|(_, len)| *len <= Element::Number(longest)), "{formula}");
        assert!(
            table("has").all(
                |(key, has)| !key.contains(&Element::Elsewhere) || *has == Element::Bool(false)
            ),
            "{formula}"
        );
    }
}

/// x and y have given values, so the expansion has a model exactly if the evaluator finds the
/// comparison true.
#[test]
fn the_order_encoding_agrees_with_the_evaluator() {
    let Some(mut solver) = solver() else { return };
    let leaf = prop_oneof![
        Just("x".to_string()),
        Just("y".to_string()),
        (0..3u8).prop_map(|k| k.to_string())
    ];
    let number = leaf.prop_recursive(2, 6, 2, |inner| {
        let forms = prop::sample::select(vec![
            "(+ A B)",
            "(- A B)",
            "(* 2 A)",
            "(* (- 3) A)",
            "(ite (< x y) A B)",
        ]);
        (forms, inner.clone(), inner)
            .prop_map(|(form, a, b)| form.replace('A', &a).replace('B', &b))
    });
    let comparison = (prop::sample::select(vec!["<", "<=", "="]), number.clone(), number)
        .prop_map(|(op, a, b)| format!("({op} {a} {b})"));
    for (k, comparison) in samples(&comparison, 90).into_iter().enumerate() {
        let (x, y) = (k as i64 % 3, k as i64 / 3 % 3);
        let values = format!("(define-fun x () Int {x})(define-fun y () Int {y})");
        let constant = read_one(&values, &comparison).expect("a formula");
        let expected = holds(&constant.terms, &empty(1), constant.assertions[0].formula)
            .expect("it has no quantifier");
        let script = read_one(LOGS, &format!("(and (has p 0) (= x {x}) (= y {y}) {comparison})"))
            .expect("a formula");
        let (terms, formulas) = (&script.terms, formulas(&script));
        let scope = scopes(terms, &formulas, 1).remove(0);
        assert!(scope.short.is_some() || !expected, "{comparison}");
        let found = Question::new(terms, &formulas)
            .attempt(&mut solver, &scope)
            .map(|model| model.is_some());
        assert_eq!(found, Ok(expected), "x = {x}, y = {y}: {comparison}");
    }
}

#[test]
fn a_resumed_search_skips_the_universes_without_a_model() {
    let Some(mut solver) = solver() else { return };
    let script = read_one(LOGS, "(exists ((i Pid) (j Pid)) (and (has i x) (not (has j x))))")
        .expect("a formula");
    let mut from = |skipped, seconds| {
        let mut wanted = skipped..9;
        let (sizes, budget) = (Sizes { from: 1, to: 3 }, Duration::from_secs(seconds));
        let found =
            resume(&mut solver, &script.terms, &formulas(&script), &sizes, budget, &mut wanted)
                .expect("the solver answers");
        (found.map(|model| model.n), wanted.start)
    };
    assert_eq!([from(0, 0), from(0, 60), from(2, 60)], [(None, 0), (Some(2), 1), (Some(3), 2)]);
}

#[test]
fn a_wide_relation_has_only_the_rows_that_it_needs() {
    let Some(mut solver) = solver() else { return };
    let symbols = "(declare-sort Pid 0)(declare-fun p () Pid)(declare-fun x (Pid) Int)\
                   (declare-fun sent (Pid Int Int Int Int Int Int) Bool)\
                   (declare-fun sent_ (Pid Int Int Int Int Int Int) Bool)";
    let all = "((i Pid) (a Int) (b Int) (c Int) (d Int) (e Int) (f Int))";
    let new = "(and (= a (x i)) (= b (+ (x i) 20)) (= c 0) (= d 0) (= e 0) (= f 0))";
    let round = format!("(forall {all} (= (sent_ i a b c d e f) (or (sent i a b c d e f) {new})))");
    let claim =
        |name: &str, test: &str| format!("(forall {all} (=> ({name} i a b c d e f) {test}))");

    for (before, after, rows) in [
        ("(< a b)", "(< a b)", None),
        ("(< b 3)", "(< b 3)", Some(0)),
        ("(< a b)", "(= f 0)", Some(1)),
    ] {
        let formula =
            format!("(and {round} {} (not {}))", claim("sent", before), claim("sent_", after));
        let script = read_one(symbols, &formula).expect("a formula");
        let mut terms = script.terms.clone();
        let fields = [("sent", Role::State), ("sent_", Role::Primed)].map(|(name, role)| {
            let given = terms.find(name).expect("it is declared");
            let arguments = terms.symbol(given).arguments.clone();
            (given, terms.declare(name, &arguments, Sort::Bool, role))
        });
        let question =
            terms.replace_symbols(formulas(&script)[0], &fields.into(), &mut BTreeMap::new());

        let sizes = Sizes { from: 1, to: 2 };
        let found = match search(&mut solver, &terms, &[question], &sizes).unwrap() {
            Outcome::Found(model) => Some(model.tables[&fields[0].1].len()),
            Outcome::NotFound(why) => why.first().map(|why| panic!("{why}")),
        };
        assert_eq!(found, rows, "{formula}");
    }
}

#[test]
fn the_shortest_universe_has_models_with_sets_of_keys() {
    let Some(mut solver) = solver() else { return };
    let symbols = format!("{LOGS}(declare-fun done (Pid) (Set Int))");
    let done = "(set.member k (done p))";

    for claim in [
        // A solver would put the numbers that no quantifier tries into this set.
        format!("(forall ((k Int)) (= {done} (and (<= (- 1) k 3) (or (has p k) (< y 0)))))"),
        format!(
            "(forall ((j Int)) (=> (has p j) (<= j (set.card (set.comprehension ((k Int)) \
             (or {done} (= k x)) k)))))"
        ),
    ] {
        let formula = format!("(and (has p 2) (< (- 2) y 0) (< x 7) {claim})");
        let script = read_one(&symbols, &formula).expect("a formula");
        let model = search_smallest(&mut solver, &script.terms, &formulas(&script), 1);
        assert!(matches!(model, Ok(Some(_))), "{formula}: {model:?}");
    }
}
