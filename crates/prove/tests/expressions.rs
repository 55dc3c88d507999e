//! The translation of single expressions: each has the evaluator's meaning, or is not covered at
//! its place.

use heardof_core::ir::Algorithm;
use heardof_core::ir::text::parse_functions;
use heardof_prove::condition::Problem;
use heardof_prove::lower::lower;
use heardof_prove::prove::{Settings, Verdict, prove};
use heardof_prove::solver::{Choice, locate};
use heardof_test_support::not_tested;
use std::time::Duration;

/// An algorithm whose round changes nothing. Tests insert a claim about a step, and items.
const SOURCE: &str = "
use heardof::prelude::*;

#[derive(State)]
pub struct Idle<L> { pub x: FIELD, pub y: FIELD, pub flag: bool, pub element: L }

#[process]
impl<L: BOUND> Process for Idle<L> {
    type Input = (FIELD, FIELD, L);
    type Rounds = (Wait,);
    fn init(input: (FIELD, FIELD, L), _ctx: &Context) -> Self { Self { x: input.0, y: input.1, \
                      flag: false, element: input.2 } }
    METHOD
}

pub struct Wait;

#[round]
impl<L: BOUND> Round<Idle<L>> for Wait {
    type Message = bool;
    fn send(p: &Idle<L>, _ctx: &Context) -> Outbox<bool> { broadcast(p.flag) }
    fn update(_p: &mut Idle<L>, _mailbox: &Mailbox<bool>, _ctx: &Context) {}
}

#[spec]
impl<L: BOUND> Idle<L> {
    #[property]
    pub fn claim(old: &System<Self>, s: &System<Self>) -> bool { CLAIM }
}

ITEMS
";

/// Reads [`SOURCE`] with these replacements. The other placeholders get defaults.
fn algorithm(replacements: &[(&str, &str)]) -> Algorithm {
    let defaults =
        [("FIELD", "u64"), ("BOUND", "Value"), ("METHOD", ""), ("CLAIM", "true"), ("ITEMS", "")];
    let source = replacements
        .iter()
        .chain(&defaults)
        .fold(SOURCE.to_string(), |source, (from, to)| source.replace(from, to));
    super::translation::read_source(&source)
}

/// The algorithm with this body of `update`, in the text form of the IR. The reader refuses some of
/// these bodies.
fn updating(claim: &str, body: &str) -> Algorithm {
    let mut algorithm = algorithm(&[("FIELD", "Set<Pid>"), ("CLAIM", claim)]);
    algorithm.rounds[0].update =
        parse_functions(&format!("(fn update (p mailbox ctx) {body})")).expect(body).remove(0);
    algorithm
}

/// The kinds of the refuted conditions, such as `property` or `defined`. All other conditions must
/// be proved.
fn refuted(problem: &Problem) -> Vec<String> {
    assert_eq!(problem.uncovered, []);
    let settings =
        Settings { solver: Choice::Z3, seed: 0, timeout: Duration::from_secs(60), threads: 1 };
    let mut kinds = vec![];
    for proof in prove(problem, &settings, &|_| ()).expect("the solver answers") {
        match proof.verdict {
            Verdict::Proved(_) => {}
            Verdict::Refuted(_) => kinds.extend(proof.name.split('/').next().map(String::from)),
            Verdict::Unknown(why) => panic!("{}: {why}", proof.name),
        }
    }
    kinds.dedup();
    kinds
}

fn assert_not_covered(algorithm: &Algorithm, reason: &str, case: &str) {
    let problem = lower(algorithm, Duration::MAX).problem;
    assert!(
        problem.uncovered.iter().any(|gap| gap.to_string().contains(reason)),
        "{case}: {:?}",
        problem.uncovered
    );
    assert!(
        problem.uncovered.iter().all(|gap| !gap.to_string().contains("free variable")),
        "{case}: {:?}",
        problem.uncovered
    );
    assert!(
        !problem.conditions.iter().any(|condition| condition.name.starts_with("property/")),
        "{case}"
    );
}

#[test]
#[ignore = "slow"]
fn claims_have_the_meaning_of_rust() {
    if let Err(error) = locate(&Choice::Z3) {
        return not_tested(error);
    }
    let items = "#[pure] fn two() -> i32 { 2 }";
    let cases: &[(&str, &str, &[&str])] = &[
        // `abs_diff` is arithmetic, so the values are in the range of their type even without a
        // literal.
        ("u64", "s.forall(|i| s[i].x.abs_diff(s[i].y) <= s[i].x.max(s[i].y))", &[]),
        ("i32", "s.forall(|i| s[i].x.abs_diff(s[i].y) <= 2147483647)", &["property"]),
        ("i32", "s.forall(|i| s[i].x.saturating_sub(1) < s[i].x)", &["property"]),
        // A signed literal remains one in a variable and in a helper.
        ("i32", "s.forall(|i| { let k = 2; s[i].x / k * two() <= s[i].x || s[i].x < 0 })", &[]),
        // A negative number is not `None`, whichever operation puts it into an option.
        (
            "u64",
            "(0..3).map(|k| k - 5).collect::<Vec<i32>>().last().filter(|_| true).is_some()",
            &[],
        ),
        ("u64", "Map::on(&Set::of([1]), |k| *k - 5).get(&1).filter(|_| true).is_some()", &[]),
        ("u64", "(0..1).map(|k| k - 5).collect::<Set<i32>>().first().is_some()", &[]),
        // The range is empty only under the premise.
        (
            "Option<bool>",
            "s.forall(|i| implies(s[i].x.is_none(), (0..s[i].x.map_or(0usize, |_| 2)).all(|k| k \
             - 1 == 0)))",
            &["defined"],
        ),
        // The option has no content only under the premise.
        (
            "Option<bool>",
            "s.forall(|i| implies(s[i].x.is_none(), { let ((true, o, _) | (false, _, o)) = \
             (s[i].x.is_some(), Some(0u8), None); o.is_none_or(|k| k - 1 == 0) }))",
            &["defined"],
        ),
        (
            "Option<Option<u8>>",
            "s.forall(|i| implies(s[i].x.is_none(), s[i].x.into_iter().chain([None]).zip(0..s.n())\
             .all(|(o, _)| o.is_none_or(|k| k - 1 < k))))",
            &["defined"],
        ),
        // Literals without a context are `i32`.
        ("u64", "{ let k = 1; Some(k - 2).is_some() && k - 2 < 0 }", &[]),
        ("u64", "{ let k = 2147483647; k + 1 > k }", &["defined"]),
        // The conclusion of `implies` is evaluated even if the premise is false, also in a branch
        // that the premise excludes.
        (
            "u64",
            "s.forall(|i| implies(s[i].flag, if s[i].flag { true } else { s[i].x - 1 < s[i].x }))",
            &["defined"],
        ),
        (
            "u64",
            "s.forall(|i| !s[i].flag || if s[i].flag { true } else { s[i].x - 1 < s[i].x })",
            &[],
        ),
        (
            "Option<usize>",
            "s.forall(|i| implies(s[i].x.is_none(), { let q = \
             i.successor(s[i].x.unwrap_or(s.n())); q == q }))",
            &["defined"],
        ),
        (
            "u64",
            "s.forall(|i| match (s[i].x, s[i].y) { (1, k) | (k, _) => k == if s[i].x == 1 { \
             s[i].y } else { s[i].x } })",
            &[],
        ),
        ("u64", "{ let t = s; t.forall(|i| t[i].x == old[i].x) }", &[]),
        (
            "u64",
            "s.forall(|i| { let t = Self { y: s[i].x, ..s[i].clone() }; t.x == t.y && t.flag == \
             s[i].flag })",
            &[],
        ),
        (
            "u64",
            "{ let none: Option<(u64, u64)> = None; if let Some((a, b)) = none { a < b } else { \
             true } }",
            &[],
        ),
    ];
    for (field, claim, expected) in cases {
        let items = if claim.contains("two()") { items } else { "" };
        assert_eq!(
            refuted(
                &lower(
                    &algorithm(&[("FIELD", field), ("CLAIM", claim), ("ITEMS", items)]),
                    Duration::MAX
                )
                .problem
            ),
            *expected,
            "{claim}"
        );
    }
}

#[test]
fn over_approximations_prove_no_false_claim() {
    if let Err(error) = locate(&Choice::Z3) {
        return not_tested(error);
    }
    for (field, claim) in [
        // False for `i64::MIN`, and true of unbounded integers.
        ("i64", "s[i].x.saturating_sub(1) < s[i].x"),
        ("u64", "s[i].x.checked_add(1).is_some()"),
        ("u64", "(0..s.n()).all(|k| k - 1 < k.saturating_add(1))"),
        // The divisor is 2 only under the premise, but the conclusion is always evaluated.
        ("Option<usize>", "implies(s[i].x.is_none(), s.n() / s[i].x.unwrap_or(2) <= s.n())"),
        (
            "Option<bool>",
            "implies(s[i].x.is_none(), (0..s.n()).step_by(s[i].x.map_or(1, |_| 0)).count() > 0)",
        ),
    ] {
        let claim = format!("s.forall(|i| {claim})");
        let problem =
            lower(&algorithm(&[("FIELD", field), ("CLAIM", &claim)]), Duration::MAX).problem;
        assert_eq!(problem.uncovered, []);

        let settings =
            Settings { solver: Choice::Z3, seed: 0, timeout: Duration::from_secs(1), threads: 1 };
        let proofs = prove(&problem, &settings, &|_| ()).expect("the solver answers");
        assert!(proofs.iter().any(|proof| !matches!(proof.verdict, Verdict::Proved(_))), "{claim}");
    }
}

#[test]
fn claims_without_a_formula_are_not_covered() {
    for (field, bound, claim, reason) in [
        (
            "u64",
            "Value",
            "(if s.n() > 1 { old } else { s }).forall(|i| s[i].flag)",
            "a choice between systems",
        ),
        // An error in a closure whose obligations are deferred.
        ("u64", "Value", "s.forall(|i| (0..s.n()).all(|k| k - 1 < !k))", "`!` of `usize`"),
        // The evaluator also finds the numbers inside `element`.
        (
            "u64",
            "JoinSemilattice",
            "s.forall_value(|v: &u64| s.exists(|i| occurs(*v, s[i].x, s[i].y, s.initially(i).x, \
             s.initially(i).y)))",
            "quantifiers over",
        ),
    ] {
        let items = "#[pure] fn occurs(v: u64, a: u64, b: u64, c: u64, d: u64) -> bool { v == a \
                     || v == b || v == c || v == d }";
        let algorithm =
            algorithm(&[("FIELD", field), ("BOUND", bound), ("CLAIM", claim), ("ITEMS", items)]);
        assert_not_covered(&algorithm, reason, claim);
    }
}

#[test]
fn assignments_in_closures_are_not_covered() {
    let set = "(block (set (field p flag) true) true)";
    for expression in [
        format!("(method any mailbox (lam (m) {set}))"),
        format!("(method any (field p x) (lam (q) {set}))"),
        format!("(method is_some_and (method min mailbox) (lam (m) {set}))"),
    ] {
        let algorithm =
            updating("s.forall(|i| s[i].flag)", &format!("(block (let _ {expression}) (unit))"));
        assert_not_covered(&algorithm, "an assignment to `p`", &expression);
    }
}

#[test]
fn assignments_take_effect_in_the_order_of_evaluation() {
    if let Err(error) = locate(&Choice::Z3) {
        return not_tested(error);
    }
    for (claim, body) in [
        (
            "s.forall(|i| s[i].flag)",
            "(if (block (set (field p flag) true) (method coin ctx)) (unit) (unit))",
        ),
        // `implies` is a function, so its conclusion is always evaluated.
        (
            "s.forall(|i| s[i].flag)",
            "(block (let _ (call implies (method coin ctx) (block (set (field p flag) true) \
             true))) (unit))",
        ),
        // A closure may assign to its own variables.
        (
            "s.forall(|i| s[i].flag)",
            "(set (field p flag) (method all mailbox (lam (m) (block (let b m) (set b true) b))))",
        ),
        (
            "s.forall(|i| s[i].x == Set::of([i]))",
            "(method insert (field p x) (block (set (field p x) (call Set::new)) (method id ctx)))",
        ),
    ] {
        assert_eq!(
            refuted(&lower(&updating(claim, body), Duration::MAX).problem),
            Vec::<String>::new(),
            "{body}"
        );
    }
}

#[test]
fn a_rotation_in_a_helper_gives_the_same_conditions() {
    let goals = |body: &str| {
        let method = format!("fn coordinator(phase: Phase, n: usize, _: &()) -> Pid {{ {body} }}");
        let items = "#[pure] fn next(phase: Phase, n: usize) -> Pid { phase.rotate(n) }";
        let problem = lower(
            &algorithm(&[
                ("METHOD", &method),
                ("ITEMS", items),
                ("CLAIM", "s[s.coordinator()].flag"),
            ]),
            Duration::MAX,
        )
        .problem;
        problem
            .conditions
            .iter()
            .map(|condition| problem.terms.show(condition.goal))
            .collect::<Vec<_>>()
    };
    let inline = goals("phase.rotate(n)");
    assert!(inline.iter().any(|goal| goal.contains("coord(")), "{inline:?}");
    assert_eq!(goals("next(phase, n)"), inline);
}
