//! Proves a generic component with numbers as its values, whatever the outer algorithm puts there.
//!
//! Example: `LastVoting<Option<u64>>` becomes `LastVoting<u64>`. Code that is well typed with an
//! opaque type can only copy and compare its values. A finite run has finitely many, and numbering
//! them in order gives a run of the instance with numbers.

use crate::typed::{Bound, Expr, Node, Typed};
use heardof_model::ir::{Algorithm, Sort};

/// Replaces each structured type argument by `u64`, if the code treats that sort as opaque.
pub(super) fn with_numbers(mut algorithm: Algorithm) -> Algorithm {
    // The type check would not see the specification of a nested component.
    if !algorithm.components.is_empty() {
        return algorithm;
    }

    for (_, bounds, sort) in algorithm.generics.clone() {
        let is_structured = sort.any(&|part| *part != sort) || matches!(sort, Sort::Enum(..));
        let is_plain = bounds.split(" + ").all(|bound| ["Value", "Ord", "Copy"].contains(&bound));
        if is_structured && is_plain && is_opaque(&algorithm, &sort) {
            let mut numbered = replaced(&algorithm, &sort, &Sort::Word("u64"));
            if crate::sorts::infer_derived(&mut numbered, &[&algorithm]).is_ok() {
                algorithm = numbered;
            }
        }
    }
    algorithm
}

/// Whether the code only copies and compares the values of this sort.
fn is_opaque(algorithm: &Algorithm, sort: &Sort) -> bool {
    let opaque = Sort::Struct("$Opaque", vec![]);
    let Ok(typed) = Typed::new(&replaced(algorithm, sort, &opaque)) else { return false };

    // The type check leaves it to rustc whether a type is a semilattice.
    let has_it = |e: &Expr| typed.sort(&e.ty).is_some_and(|sort| sort.any(&|part| *part == opaque));
    let joins_it = |e: &Expr| {
        let Node::Builtin(op, operands) = &e.node else { return false };
        op.signature().bounds.iter().any(|bound| matches!(bound, Bound::Lattice(_)))
            && (has_it(e) || operands.iter().any(has_it))
    };
    !typed.all_functions().flat_map(|function| &function.body).any(|body| body.any(&joins_it))
}

fn replaced(algorithm: &Algorithm, old: &Sort, new: &Sort) -> Algorithm {
    let mut result = algorithm.clone();
    replace(result.sorts_mut(), &[(old, new.clone())]);
    result
}

/// Replaces the outermost parts of these sorts that are the first of a pair by its second.
pub(crate) fn replace(mut pending: Vec<&mut Sort>, pairs: &[(&Sort, Sort)]) {
    while let Some(sort) = pending.pop() {
        if let Some((_, new)) = pairs.iter().find(|(old, _)| *old == sort) {
            *sort = new.clone();
            continue;
        }
        match sort {
            Sort::Option(item) | Sort::Set(item) => pending.push(item),
            Sort::Map(key, value) => pending.extend([&mut **key, value]),
            Sort::Tuple(parts) => pending.extend(parts),
            Sort::Struct(_, fields) => pending.extend(fields.iter_mut().map(|(_, sort)| sort)),
            Sort::Enum(_, variants) => {
                let fields = variants.iter_mut().flat_map(|(_, fields)| fields);
                pending.extend(fields.map(|(_, sort)| sort));
            }
            _ => {}
        }
    }
}
