//! Conditions with the variables of clauses, as functions of the specification.
//!
//! Example: `s[i].x < k` becomes `s.forall_pairs(|i, j| s.forall_value(|k| s[i].x < k))`.

use crate::histories::History;
use crate::rust;
use crate::term::{K, M, Term};
use heardof_core::ir::{Algorithm, SpecText};
use heardof_core::typed::Typed;

/// What clauses speak of.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Span {
    /// One state `s`, as an invariant does.
    State,
    /// The state `old` before a round and the state `new` after it, as a lemma does.
    Step,
}

/// The algorithm with these functions at the end of its specification.
pub(crate) fn with(algorithm: &Algorithm, functions: &[SpecText]) -> Algorithm {
    let mut extended = algorithm.clone();
    extended.specs.extend_from_slice(functions);
    extended
}

/// The conditions as functions in the form that `lower::open` takes; `None` for those that are ill
/// typed.
pub(crate) fn functions(
    algorithm: &Algorithm,
    conditions: &[Term],
    span: Span,
) -> Vec<Option<SpecText>> {
    let (system, parameters) = if span == Span::State {
        ("s", "s: &System<Self>")
    } else {
        ("old", "old: &System<Self>, new: &System<Self>")
    };
    let histories = History::all(algorithm);
    let function = |(number, condition): (usize, &Term)| {
        let mut body = condition.to_string();
        for history in histories.iter().filter(|it| condition.mentions(&it.variable)) {
            // The guard gives the variable its type.
            let typed = format!("let _ = false && {}; {body}", history.guard());
            body = format!("s.forall_value(|{}| {{ {typed} }})", history.variable);
        }
        for (variable, quantifier) in [(K, "forall_value"), (M, "forall")] {
            if condition.mentions(&variable) {
                body = format!("{system}.{quantifier}(|{variable}| {body})");
            }
        }
        let signature = format!("fn heardof_atom_{number}({parameters}) -> bool");
        rust::read(&format!("{signature} {{ {system}.forall_pairs(|i, j| {body}) }}")).ok()?.pop()
    };
    let mut functions: Vec<Option<SpecText>> =
        conditions.iter().enumerate().map(function).collect();
    for function in functions.iter_mut().flatten() {
        histories.iter().for_each(|history| _ = history.resolve(function));
    }
    keep_well_typed(algorithm, &mut functions);
    functions
}

/// Nearly all functions are well typed, so halving finds the others with few checks.
fn keep_well_typed(algorithm: &Algorithm, functions: &mut [Option<SpecText>]) {
    let present: Vec<SpecText> = functions.iter().flatten().cloned().collect();
    if present.is_empty() || Typed::new(&with(algorithm, &present)).is_ok() {
        return;
    }
    if let [only] = functions {
        *only = None;
    } else {
        let (first, second) = functions.split_at_mut(functions.len() / 2);
        [first, second].into_iter().for_each(|half| keep_well_typed(algorithm, half));
    }
}
