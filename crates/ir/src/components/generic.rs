//! Proves a generic component with numbers as its values, whatever the outer algorithm puts there.
//!
//! Example: `LastVoting<Option<u64>>` becomes `LastVoting<u64>`. Code that is well typed with an
//! opaque type can only copy and compare its values. A finite run has finitely many, and numbering
//! them in order gives a run of the instance with numbers.

use super::Component;
use crate::typed::Typed;
use heardof_model::ir::{Algorithm, Sort};

/// Replaces each structured type argument by `u64`, if the code treats that sort as opaque.
pub(super) fn with_numbers(mut algorithm: Algorithm) -> Algorithm {
    // The type check would not see the specification of a nested component.
    if !Component::all(&algorithm).is_empty() {
        return algorithm;
    }

    let opaque = Sort::Struct("$Opaque", vec![]);
    for (_, bounds, sort) in Vec::from_iter(algorithm.type_parameters().cloned()) {
        let is_structured = sort.any(&|part| *part != sort) || matches!(sort, Sort::Enum(..));
        let is_plain = bounds.split(" + ").all(|bound| ["Value", "Ord", "Copy"].contains(&bound));
        if is_structured && is_plain && Typed::new(&replaced(&algorithm, &sort, &opaque)).is_ok() {
            let mut numbered = replaced(&algorithm, &sort, &Sort::Word("u64"));
            if crate::sorts::infer(&mut numbered).is_ok() {
                algorithm = numbered;
            }
        }
    }
    algorithm
}

fn replaced(algorithm: &Algorithm, old: &Sort, new: &Sort) -> Algorithm {
    let mut result = algorithm.clone();
    let Algorithm { generics, state, fields, parameters, request, input, rounds, .. } = &mut result;
    let mut pending = vec![state, parameters, request, input];
    pending.extend(generics.iter_mut().map(|(.., sort)| sort));
    pending.extend(fields.iter_mut().map(|field| &mut field.sort));
    pending.extend(rounds.iter_mut().map(|round| &mut round.message));

    while let Some(sort) = pending.pop() {
        if sort == old {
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
    result
}
