//! One formula a line, with what becomes of it: over a state with a decision that stays, an
//! estimate that changes, and a vote for good.

use super::Transfer;
use crate::sample;
use crate::typed::Typed;
use heardof_model::datum::Sort;
use heardof_model::ir::text::{parse_expr, parse_functions};
use heardof_model::ir::{Algorithm, Boundary, Field, Function, Speaks, SpecKind, SpecText};

fn typed(algorithm: &Algorithm) -> Typed {
    Typed::new(algorithm).expect("a well-typed algorithm")
}

fn passes_on(algorithm: &Algorithm) -> bool {
    typed(algorithm).forwards_outputs()
}

fn spec(kind: SpecKind, speaks: Speaks, text: &str) -> SpecText {
    let params =
        if speaks == Speaks::Step { vec!["old".into(), "new".into()] } else { vec!["s".into()] };
    let function = Function {
        name: "f".into(),
        params,
        body: Ok(parse_expr(text).unwrap_or_else(|e| panic!("{text}: {e}"))),
    };
    SpecText { name: "f".into(), kind, speaks, problem: None, doc: String::new(), function }
}

/// Says that `decision` stays once it is set.
const STAYS: &str = "(method forall new (lam (i) (call implies (method is_some (method decided \
                     (index old i))) (op == (method decided (index new i)) (method decided (index \
                     old i))))))";

fn algorithm() -> Algorithm {
    let mut a = sample::algorithm();
    let option = Sort::Option(Box::new(Sort::Nat));
    let fields =
        [("x", Sort::Nat), ("vote", Sort::Nat), ("decision", option.clone()), ("other", option)];
    a.fields = fields
        .into_iter()
        .map(|(name, sort)| Field { name, sort, output: false, ghost: false })
        .collect();
    a.state = Sort::Struct("P", a.fields.iter().map(|f| (f.name, f.sort.clone())).collect());
    let text = "(fn update (p mailbox ctx) (block (set (field p x) 1) (set (field p decision) \
                (variant Some ((0 1)))) (set (field p other) (variant None ()))))";
    a.rounds[0].update = parse_functions(text).expect("a function").remove(0);
    a.functions = parse_functions("(fn decided (self) (block (let d (field self decision)) d))")
        .expect("functions");
    a.specs =
        vec![SpecText { name: "stays".into(), ..spec(SpecKind::Property, Speaks::Step, STAYS) }];
    a
}

/// Each line: a formula, ` ⟼ `, the start of what is said of it.
fn check(a: &Algorithm, kind: &SpecKind, speaks: Speaks, table: &str) {
    for line in table.lines().map(str::trim).filter(|l| !l.is_empty()) {
        let (text, expected) = line.split_once(" ⟼ ").expect("a line of the table has two sides");
        let mut a = a.clone();
        a.specs.push(spec(kind.clone(), speaks, text));
        let found = typed(&a).transfers().pop().expect("the last claim").1;
        let found = match found {
            Transfer::Local => "local".to_string(),
            Transfer::Outputs { once } => {
                format!("outputs {}", once.into_keys().collect::<Vec<_>>().join(" "))
            }
            Transfer::LockStep { reason } => reason,
        };
        assert_eq!(found, expected, "{text}");
    }
}

#[test]
fn properties_of_one_state() {
    let table = r#"
        (method forall s (lam (i) (op > (field (index s i) x) 0))) ⟼ local
        (op && (method forall s (lam (i) (op > (field (index s i) x) 0))) (method forall s (lam (i) (op == (field (index s i) x) (field (method initially s i) x))))) ⟼ local
        (method forall s (lam (i) (method exists s (lam (j) (op == (field (index s i) x) (field (method initially s j) x)))))) ⟼ local
        (method forall s (lam (i) (method forall s (lam (i) (op > (field (index s i) x) 0))))) ⟼ it compares `x` of processes that may be in different rounds
        (method forall_pairs s (lam (i j) (op == (field (index s i) x) (field (index s j) x)))) ⟼ it compares `x` of processes that may be in different rounds
        (method forall_pairs s (lam (i j) (op == (field (index s i) vote) (field (index s j) vote)))) ⟼ local
        (method forall_pairs s (lam (i j) (op == (index s i) (index s j)))) ⟼ it compares whole states of processes that may be in different rounds
        (method forall s (lam (i) (op > (method round s) 0))) ⟼ it refers to one moment for all processes: `round`
        (method forall s (lam (i) (op == i (method coordinator s)))) ⟼ it refers to one moment for all processes: `coordinator`
        (method forall_pairs s (lam (i j) (call implies (op && (method is_some (field (index s i) decision)) (method is_some (field (index s j) decision))) (op == (field (index s i) decision) (field (index s j) decision))))) ⟼ outputs decision
        (method forall_pairs s (lam (i j) (op || (method is_none (method decided (index s i))) (op || (method is_none (method decided (index s j))) (op == (method decided (index s i)) (method decided (index s j))))))) ⟼ outputs decision
        (method forall_pairs s (lam (i j) (op == (field (index s i) decision) (field (index s j) decision)))) ⟼ an output that is not set yet may make it false
        (method forall_pairs s (lam (i j) (call implies (method is_some (field (index s i) decision)) (op == (field (index s i) decision) (field (index s j) decision))))) ⟼ an output that is not set yet may make it false
        (method forall_pairs s (lam (i j) (call implies (op && (method is_some (field (index s i) other)) (method is_some (field (index s j) other))) (op == (field (index s i) other) (field (index s j) other))))) ⟼ it compares `other` of processes that may be in different rounds
        (call implies (method exists s (lam (i) (op == (field (index s i) decision) (variant Some ((0 1)))))) (method forall s (lam (j) (op > (field (index s j) vote) 0)))) ⟼ outputs decision
        (call implies (method exists s (lam (i) (op == (field (index s i) decision) (variant None ())))) (method forall s (lam (j) (op > (field (index s j) vote) 0)))) ⟼ an output that is not set yet may make it false
        (op <= (method len (method image s (lam (i) (field (index s i) decision)))) 1) ⟼ outputs decision
        (op > (method len (method image s (lam (i) (field (index s i) decision)))) 1) ⟼ an output that is not set yet may make it false
        (op <= (method image s (lam (i) (field (index s i) decision))) (method image s (lam (i) (field (index s i) decision)))) ⟼ an output that is not set yet may make it false
        (op <= (method count s (lam (i) (method is (field (index s i) decision) 1))) (op / (method n s) 2)) ⟼ outputs decision
        (method forall_pairs s (lam (i j) (method is_none_or (field (index s i) decision) (lam (v) (method is_none_or (field (index s j) decision) (lam (w) (op == v w))))))) ⟼ outputs decision
        (method exists s (lam (i) (method is_some (field (index s i) decision)))) ⟼ an output that is not set yet may make it false
        (method exists_value s (lam (v) (method forall_pairs s (lam (i j) (method is_none_or (field (index s i) decision) (lam (w) (op == v w))))))) ⟼ it refers to one moment for all processes: `exists_value`
        (method forall s (lam (i) (match (field (index s i) decision) (arm _ true)))) ⟼ local
    "#;
    check(&algorithm(), &SpecKind::Property, Speaks::State, table);
}

#[test]
fn properties_of_a_round() {
    let table = "
        (method forall new (lam (i) (op >= (field (index new i) x) (field (index old i) x)))) ⟼ \
                 local
        (method forall_pairs new (lam (i j) (op >= (field (index new i) x) (field (index old j) \
                 x)))) ⟼ it refers to a round that several processes take at once
    ";
    check(&algorithm(), &SpecKind::Property, Speaks::Step, table);
}

#[test]
fn termination_has_to_stay() {
    let table = "
        (method forall s (lam (i) (method is_some (field (index s i) decision)))) ⟼ outputs \
                 decision
        (method forall s (lam (i) (method is_some (field (index s i) other)))) ⟼ it compares \
                 `other` of processes that may be in different rounds
    ";
    check(&algorithm(), &SpecKind::Termination, Speaks::State, table);
}

#[test]
fn without_irrevocability_no_output_stays() {
    let mut a = algorithm();
    a.specs.clear();
    let table = "
        (method forall s (lam (i) (method is_some (field (index s i) decision)))) ⟼ it compares \
                 `decision` of processes that may be in different rounds
    ";
    check(&a, &SpecKind::Termination, Speaks::State, table);
}

#[test]
fn what_holds_before_one_round_only() {
    let agree = "(method forall_pairs s (lam (i j) (op || (method is_none (field (index s i) \
                 decision)) (op || (method is_none (field (index s j) decision)) (op == (field \
                 (index s i) decision) (field (index s j) decision))))))";
    let mut a = algorithm();
    a.rounds.push(a.rounds[0].clone());
    check(
        &a,
        &SpecKind::Invariant(Boundary::Always),
        Speaks::State,
        &format!("{agree} ⟼ outputs decision"),
    );
    let later = "it holds before some rounds of a phase, and processes may be in different ones";
    check(&a, &SpecKind::Invariant(Boundary::Phase), Speaks::State, &format!("{agree} ⟼ {later}"));
    let local = "(method forall s (lam (i) (op > (field (index s i) x) 0))) ⟼ local";
    check(&a, &SpecKind::Invariant(Boundary::Phase), Speaks::State, local);
}

/// The same with a decision that is an output, and the specification functions of `says`.
fn handing_on(says: &[&str]) -> Algorithm {
    let mut a = algorithm();
    a.fields.iter_mut().for_each(|f| f.output = f.name == "decision");
    a.specs.extend(says.iter().map(|text| spec(SpecKind::Property, Speaks::State, text)));
    a
}

/// Two processes have different decisions: what is proved of them by their rounds, and false once
/// one is told that of the other.
const UNIQUE: &str = "(method forall_pairs s (lam (i j) (op || (op || (op == i j) (method is_none \
                      (field (index s i) decision))) (op != (field (index s i) decision) (field \
                      (index s j) decision)))))";

#[test]
fn what_relies_on_outputs_that_are_handed_on() {
    let table = format!(
        "
        {UNIQUE} ⟼ LATE
        (method forall s (lam (i) (op || (method is_none (field (index s i) decision)) (op == \
         (field (index s i) decision) (variant Some ((0 (method index i)))))))) ⟼ LATE
        (method forall s (lam (i) (method is_none_or (field (index s i) decision) (lam (v) (op >= \
         v (field (index s i) x)))))) ⟼ LATE
        (method forall s (lam (i) (method is_none_or (field (index s i) decision) (lam (v) (op >= \
         v (field (method initially s i) x)))))) ⟼ LATE
        (op <= (method count s (lam (i) (method is_some (field (index s i) decision)))) 1) ⟼ LATE
        (method forall s (lam (i) (method is_none_or (field (index s i) decision) (lam (v) (method \
         exists s (lam (j) (op == v (field (method initially s j) x)))))))) ⟼ local
        (method forall s (lam (i) (op > (field (index s i) x) 0))) ⟼ local
        "
    );
    let late = "no property states that `decision` is the same at all processes, and a late \
                process may be sent the output of another. The commands do not forward it; for a \
                driver of your own write `const TRANSFERABLE: bool = false`";
    let (kind, speaks) = (SpecKind::Property, Speaks::State);
    check(&handing_on(&[]), &kind, speaks, &table.replace("LATE", late));
    check(
        &Algorithm { transferable: false, ..handing_on(&[]) },
        &kind,
        speaks,
        &format!("{UNIQUE} ⟼ outputs decision"),
    );
    // In the end: that of another will do, unless it is asked whose it is.
    let table = "
        (method forall s (lam (i) (method is_some (field (index s i) decision)))) ⟼ outputs \
                 decision
        (method forall s (lam (i) (method is (field (index s i) decision) 1))) ⟼ outputs decision
        (method forall s (lam (i) (method is (field (index s i) decision) (method index i)))) ⟼ \
                 LATE
    ";
    check(&handing_on(&[]), &SpecKind::Termination, speaks, &table.replace("LATE", late));
    check(&handing_on(&[]), &kind, Speaks::Step, &format!("{STAYS} ⟼ local"));
    assert!(
        passes_on(&handing_on(&[])) && !passes_on(&handing_on(&[UNIQUE])),
        "only a claim can break"
    );
}

#[test]
fn equal_outputs_may_be_handed_on() {
    let (d_i, d_j) = ("(field (index s i) decision)", "(field (index s j) decision)");
    let d_first = "(field (index s (field (method parameters s) first)) decision)";
    let pairs = |body: &str| format!("(method forall_pairs s (lam (i j) {body}))");
    let relies = "(op <= (method len (method image s (lam (i) (field (index s i) decision)))) 2)";
    for (says, equal) in [
        (
            pairs(&format!(
                "(call implies (op && (method is_some {d_i}) (method is_some {d_j})) (op == {d_i} \
                 {d_j}))"
            )),
            true,
        ),
        (
            pairs(&format!(
                "(op || (op || (method is_none {d_i}) (method is_none {d_j})) (op == {d_i} {d_j}))"
            )),
            true,
        ),
        (pairs(&format!("(op || (op == i j) (op == {d_j} {d_i}))")), true),
        (
            pairs(&format!(
                "(method is_none_or {d_i} (lam (v) (method is_none_or {d_j} (lam (w) (op == v \
                 w)))))"
            )),
            true,
        ),
        (format!("(op <= (method len (method image s (lam (i) {d_i}))) 1)"), true),
        (format!("(op <= (method len (method image s (lam (i) {d_i}))) 2)"), false),
        (pairs(&format!("(op || (method is_none {d_i}) (op == {d_i} {d_i}))")), false),
        (pairs(&format!("(op || (op > (field (index s i) x) 0) (op == {d_i} {d_j}))")), false),
        (pairs(&format!("(op || (method is_some {d_i}) (op == {d_i} {d_j}))")), false),
        (
            pairs(&format!(
                "(method is_none_or {d_i} (lam (v) (method is_none_or {d_j} (lam (w) (op <= v \
                 w)))))"
            )),
            false,
        ),
        (UNIQUE.to_string(), false),
        // Each of these is true of processes with different decisions.
        (pairs(&format!("(op || (op == i i) (op == {d_i} {d_j}))")), false),
        (pairs(&format!("(op || (method is_none {d_first}) (op == {d_i} {d_j}))")), false),
        (pairs(&format!("(op || (method is_none {d_first}) (op == {d_i} {d_first}))")), false),
        (format!("(op <= (method len (method image s (lam (i) {d_first}))) 1)"), false),
    ] {
        let mut a = handing_on(&[&says]);
        a.specs.push(spec(SpecKind::Property, Speaks::State, relies));
        let found = typed(&a).transfers().pop().expect("the last claim").1;
        assert_eq!(found.holds(), equal, "{says}: {found}");
    }
}

#[test]
fn equal_outputs_that_are_handed_on_reach_more_processes() {
    let (set, own) = (
        "(method is_some (field (index s i) decision))",
        "(method is (field (index s i) decision) (field (method initially s i) x))",
    );
    let at_most_one = format!("(op <= (method count s (lam (i) {set})) 1)");
    let keeps_input = format!("(method forall s (lam (i) (call implies {set} {own})))");
    let inputs = |op| {
        format!(
            "(method forall_pairs s (lam (i j) (op {op} (field (method initially s i) x) (field \
             (method initially s j) x))))"
        )
    };
    let (same, ordered, positive) = (inputs("=="), inputs("<="), "(op > (field (index s i) x) 0)");
    let table = format!(
        "
        {at_most_one} ⟼ LATE
        {keeps_input} ⟼ LATE
        (call implies {same} {keeps_input}) ⟼ outputs decision
        (call implies {ordered} {keeps_input}) ⟼ LATE
        (op || {same} {keeps_input}) ⟼ LATE
        (method forall s (lam (i) (call implies {set} {positive}))) ⟼ local
        (method forall s (lam (i) (op && {positive} (call implies {set} {own})))) ⟼ LATE
        (method forall s (lam (i) (op && (op > (field (index s i) vote) 0) (not (method is (field \
         (index s i) decision) 0))))) ⟼ local
        "
    );
    let late = "it depends on which processes have `decision`, and a late process may be sent the \
                output of another. The commands do not forward it; for a driver of your own write \
                `const TRANSFERABLE: bool = false`";
    let agreement =
        "(op <= (method len (method image s (lam (i) (field (index s i) decision)))) 1)";
    check(
        &handing_on(&[agreement]),
        &SpecKind::Property,
        Speaks::State,
        &table.replace("LATE", late),
    );
    assert!(
        passes_on(&handing_on(&[agreement])) && !passes_on(&handing_on(&[agreement, &at_most_one]))
    );
}

#[test]
fn that_an_output_stays_may_be_written_in_two_ways() {
    let mut a = algorithm();
    let (old, new) = ("(field (index old i) decision)", "(field (index new i) decision)");
    let stays =
        format!("(method forall new (lam (i) (op || (method is_none {old}) (op == {new} {old}))))");
    a.specs = vec![spec(SpecKind::Property, Speaks::Step, &stays)];
    check(&a, &SpecKind::Property, Speaks::State, &format!("{UNIQUE} ⟼ outputs decision"));
}

#[test]
fn growing_sets_and_differences_are_not_fixed() {
    let decided = "(lam (j) (method is_some (field (index s j) decision)))";
    let missing = format!("(op - (method count s {decided}) 2)");
    let table = format!(
        "
        (not (method is (method join s (lam (i) (method set s {decided}))) (call Set::new))) ⟼ an \
         output that is not set yet may make it false
        (op <= (op * {missing} {missing}) 1) ⟼ an output that is not set yet may make it false
        (op <= (op * 2 (method count s {decided})) (op - (method n s) 1)) ⟼ outputs decision
        "
    );
    check(&algorithm(), &SpecKind::Property, Speaks::State, &table);
}

#[test]
fn helpers_aliases_and_written_types_do_not_change_the_result() {
    let mut a = algorithm();
    let helpers = "(fn at_start (t) (op == (method round (ascribe \"System\" t)) 0)) (fn \
                   all_positive (t also) (method forall t (lam (i) (op && also (op > (field \
                   (index t i) x) 0)))))";
    let helper = |function: Function| SpecText {
        name: function.name.clone(),
        function,
        ..spec(SpecKind::Helper, Speaks::State, "true")
    };
    a.specs.extend(parse_functions(helpers).expect("functions").into_iter().map(helper));
    let table = r#"
        (call at_start s) ⟼ it refers to one moment for all processes: `round`
        (block (let t s) (op == (method round t) 0)) ⟼ it refers to one moment for all processes: `round`
        (call all_positive s true) ⟼ local
        (call all_positive s (call all_positive s true)) ⟼ it compares `x` of processes that may be in different rounds
        (op <= (ascribe "usize" (method len (method image s (lam (i) (field (index s i) decision))))) 1) ⟼ outputs decision
    "#;
    check(&a, &SpecKind::Property, Speaks::State, table);
}

#[test]
fn what_cannot_be_analysed_does_not_transfer() {
    let doubled = "(let a (op && a a)) ".repeat(40);
    let table = format!(
        "
        (block (let a (call Set::new)) (let u (method insert a (method round s))) (method is_empty \
         a)) ⟼ it has statements, which are not analysed
        (block (let a true) {doubled} a) ⟼ it is too large to be analysed
        "
    );
    check(&algorithm(), &SpecKind::Property, Speaks::State, &table);
    let mut a = algorithm();
    a.specs.push(spec(SpecKind::Property, Speaks::State, "(method unknown s)"));
    assert!(Typed::new(&a).is_err(), "an ill-typed claim is never classified");
}

#[test]
fn a_long_conjunction_is_analysed() {
    let unset = "(method is_none (field (index s (field (method parameters s) first)) decision))";
    let long = (0..60).fold(unset.to_string(), |rest, _| format!("(op && {rest} {unset})"));
    check(&algorithm(), &SpecKind::Property, Speaks::State, &format!("{long} ⟼ outputs decision"));
}
