//! Selects the [local types](heardof_model::ir::local) of an algorithm.
//!
//! Example: reader and macros may offer `Step` and `Unused`. Only `Step` is the type of an
//! expression, so only it enters the algorithm and its fingerprint.

use super::{DescribeError, names};
use crate::sorts::{self, Ty};
use heardof_model::Sort;
use heardof_model::ir::Algorithm;
use heardof_model::ir::local::LOCAL;

/// Adds the offered types and those inside them, in the order of their names.
pub(crate) fn offer(algorithm: &mut Algorithm, offered: &[Sort]) -> Result<(), DescribeError> {
    if offered.is_empty() {
        return Ok(());
    }

    let entry = |sort: &Sort| (LOCAL.to_string(), String::new(), sort.clone());
    let mut extended = algorithm.clone();
    extended.generics.extend(offered.iter().map(entry));

    let known = names::types(algorithm)?;
    let all = names::types(&extended)?;
    let new = all.iter().filter(|(name, _)| !known.contains_key(*name));
    let new: Vec<_> = new.map(|(_, sort)| entry(sort)).collect();
    algorithm.generics.extend(new);
    Ok(())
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

    algorithm.generics.retain(|(name, _, sort)| name != LOCAL || used.contains(&Ty::of(sort)));
    Ok(())
}
