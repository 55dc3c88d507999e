//! Selects the [local types](Algorithm::local_types) of an algorithm.
//!
//! Example: reader and macros may offer `Step` and `Unused`. Only `Step` is the type of an
//! expression, so only it enters the algorithm and its fingerprint.

use super::{DescribeError, names};
use crate::sorts::{self, Ty};
use heardof_model::Sort;
use heardof_model::ir::Algorithm;

/// Those of the offered types and of the types inside them that the algorithm lacks, in the order of
/// their names.
pub(crate) fn missing(algorithm: &Algorithm, offered: &[Sort]) -> Result<Vec<Sort>, DescribeError> {
    if offered.is_empty() {
        return Ok(vec![]);
    }

    let mut extended = algorithm.clone();
    extended.imported_types.extend_from_slice(offered);

    let known = names::types(algorithm)?;
    let all = names::types(&extended)?;
    let new = all.iter().filter(|(name, _)| !known.contains_key(*name));
    Ok(new.map(|(_, sort)| Sort::clone(sort)).collect())
}

/// Removes the local types that occur in the type of no expression.
pub(crate) fn keep_used(algorithm: &mut Algorithm) -> Result<(), DescribeError> {
    if algorithm.local_types().next().is_none() {
        return Ok(());
    }

    let resolution = sorts::resolve(algorithm).map_err(DescribeError::Sort)?;
    let mut used = vec![];
    for body in algorithm.all_functions().filter_map(|function| function.body.as_ref().ok()) {
        body.walk(&mut |e| {
            let mut pending: Vec<&Ty> = resolution.ty(e).into_iter().collect();
            while let Some(ty) = pending.pop() {
                pending.extend(ty.children());
                if matches!(ty, Ty::Named(_)) && !used.contains(ty) {
                    used.push(ty.clone());
                }
            }
        });
    }

    algorithm.own_types.retain(|sort| used.contains(&Ty::of(sort)));
    Ok(())
}
