//! Gives literals the types that rustc infers from code which the IR leaves out.
//!
//! A function that loses code arrives with a second, complete body, and with numbers on the
//! literals of both. Only the running body stays in the algorithm.
//!
//! Worked example: the running body of `let a = 0; p.x = a - 1 > 0; return; let b: u8 = a;` leaves
//! `0` an `i32`. In the complete body it is a `u8`, so it becomes `(ascribe "u8" 0)`.

use super::{Inference, Inferred, instances};
use crate::injected_bug::{Bug, injected};
use heardof_model::declarations::Declarations;
use heardof_model::ir::ascription::{Ascription, Mark};
use heardof_model::ir::{Algorithm, Expr};
use std::collections::{BTreeMap, BTreeSet};

/// The type of a literal for which the complete body gives no answer. Inference refuses arithmetic
/// in it.
const UNKNOWN: &str = "unreachable code or the message of a panic";

/// The index of a function, and the number of a literal in it.
type Literal = (usize, usize);

/// Writes the type that it has in `complete` on each literal that `algorithm` leaves open.
pub(crate) fn ascribe_literals(
    algorithm: &mut Algorithm,
    complete: &Algorithm,
    declarations: &Declarations,
) -> Inferred<()> {
    let running = unify_all(algorithm)?;
    let is_open = |e| running.resolution.ty(e).is_some_and(|ty| running.solver.is_integer(ty));
    let open: BTreeSet<Literal> =
        literals(algorithm).into_iter().filter(|(_, e)| is_open(e)).map(|(id, _)| id).collect();
    if open.is_empty() || injected(Bug::DroppedCodeUntyped) {
        return Ok(());
    }

    // Dropped code need not be typable: it may use types and methods that the tools do not know.
    let types = literal_types(complete, declarations).unwrap_or_default();
    for (index, function) in algorithm.all_functions_mut().enumerate() {
        let Ok(body) = &mut function.body else { continue };
        body.walk_mut(&mut |e| {
            let Some((number, inner)) = numbered(e) else { return };
            let written = types.get(&(index, number)).map_or(UNKNOWN, String::as_str);
            if open.contains(&(index, number)) && written != "i32" {
                e.node = Ascription::of_value(written).around(inner.clone());
            }
        });
    }
    Ok(())
}

/// Inference up to the point where it would choose types for the integers that are still open.
fn unify_all(algorithm: &Algorithm) -> Inferred<Inference<'_>> {
    let mut inference = Inference::new(algorithm);
    inference.all(algorithm)?;
    inference.settle()?;
    Ok(inference)
}

/// The type of each numbered literal, or the unknown name that hides it.
fn literal_types(
    complete: &Algorithm,
    declarations: &Declarations,
) -> Inferred<BTreeMap<Literal, String>> {
    let inference = unify_all(complete)?;
    inference.resolution.types.values().try_for_each(|ty| inference.check_size(ty))?;
    let written = |(id, e)| {
        let ty = inference.resolution.ty(e)?;
        let hidden = inference.alias_of(ty).map(str::to_string);
        Some((id, hidden.unwrap_or_else(|| inference.solver.settled(ty).to_string())))
    };
    let types = literals(complete).into_iter().filter_map(written).collect();

    instances::check(complete, &inference.finish(), declarations)?;
    Ok(types)
}

fn literals(algorithm: &Algorithm) -> Vec<(Literal, &Expr)> {
    let mut found = vec![];
    for (index, function) in algorithm.all_functions().enumerate() {
        let Ok(body) = &function.body else { continue };
        body.walk(&mut |e| found.extend(numbered(e).map(|(number, _)| ((index, number), e))));
    }
    found
}

fn numbered(e: &Expr) -> Option<(usize, &Expr)> {
    if let (Mark::Literal(number), literal) = e.mark()? { Some((*number, literal)) } else { None }
}
