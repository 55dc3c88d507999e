use super::*;
use crate::sample::algorithm;
use heardof_model::ir::text::parse_functions;

/// The sample with these helpers, of which the last becomes a predicate of a state and heard-of
/// sets.
fn typed(functions: &str) -> Result<Typed, SortError> {
    let mut source = algorithm();
    source.functions.extend(parse_functions(functions).expect(functions));
    let (function, doc) = (source.functions.pop().expect("a function"), String::new());
    source.specs.push(ir::SpecText {
        name: "f".into(),
        kind: SpecKind::Safety,
        speaks: Speaks::StateHeard,
        problem: None,
        doc,
        function,
    });
    Typed::new(&source)
}

#[test]
fn effects_follow_types_and_calls() {
    for (functions, expected) in [
        (
            "(fn f (s ho) (block (let t s) (method is_empty (method kernel t))))",
            Effects::PAST_KERNEL,
        ),
        (
            "(fn f (s ho) (block (let s ho) (method is_empty (method kernel s))))",
            Effects::HEARD_BY_ALL,
        ),
        (
            "(fn g (h p) (call inner h p)) (fn inner (h p) (method coin h p)) (fn f (s ho) \
             (method forall ho (lam (p) (call g ho p))))",
            Effects::QUANTIFIES | Effects::COIN | Effects::HEARD_BY_ONE,
        ),
        ("(fn g () (block (let b false) (set b true) b)) (fn f (s ho) (call g))", Effects::NONE),
        ("(native g () \"why\") (fn f (s ho) (call g))", Effects::ALL.without(Effects::ASSIGNS)),
    ] {
        assert_eq!(
            typed(functions).expect(functions).specs[0].function.effects(),
            expected,
            "{functions}"
        );
    }
}

#[test]
fn a_shadowed_variable_is_another_variable_and_an_alias_is_not() {
    let typed = typed(
        "(fn f (s ho) (block (let t s) (method forall t (lam (i) (method exists s (lam (i) (op == \
         i i)))))))",
    )
    .unwrap();
    let mut ids = vec![];
    typed.specs[0]
        .function
        .body
        .as_ref()
        .unwrap()
        .walk(&mut |e| ids.extend(e.variable().map(|v| v.id)));
    let s = typed.specs[0].function.params[0].id;
    assert_eq!(ids[..2], [s, s]);
    let mut binders = vec![];
    typed.specs[0]
        .function
        .body
        .as_ref()
        .unwrap()
        .walk(&mut |e| binders.extend(e.closure().map(|l| l.params[0].0.variables()[0].id)));
    assert!(binders[0] != binders[1] && ids[2..] == [binders[1]; 2], "{binders:?} {ids:?}");
}

#[test]
fn a_helper_is_no_method() {
    let text = "(fn max (a b) a) (fn f (s ho) (op == (method max (method parameters s) (method \
                parameters s)) (method parameters s)))";
    let typed = typed(text).unwrap();
    assert!(
        typed.specs[0].function.body.as_ref().unwrap().any(&|e| e.call_of(ValueOp::Max).is_some())
    );
}

#[test]
fn recursion_deep_calls_and_huge_types_are_refused() {
    let error = typed(&format!(
        "(fn f (s ho) (block (let a true) {} true))",
        "(let a (tuple a a))".repeat(60)
    ))
    .unwrap_err();
    assert!(error.message.contains("more than 500 parts"), "{error}");
    let error = typed("(fn g () (call h)) (fn h () (call g)) (fn f (s ho) (call g))").unwrap_err();
    assert!(error.message.contains("`g` is recursive"), "{error}");
    let chain: String = (1..500).map(|k| format!("(fn g{k} () (call g{}))", k - 1)).collect();
    let error = typed(&format!("(fn g0 () true) {chain} (fn f (s ho) true)")).unwrap_err();
    assert!(error.message.contains("levels deep"), "{error}");
}

#[test]
fn written_types_stay_only_if_they_decide_something() {
    for (written, stays) in [("i32", false), ("u8", true)] {
        let mut source = algorithm();
        source.functions =
            parse_functions(&format!("(fn g () (op + (ascribe {written:?} 200) 100))")).unwrap();
        let before = source.clone();
        crate::sorts::infer(&mut source).unwrap();
        assert_eq!(source == before, stays, "{written}");
    }
}
