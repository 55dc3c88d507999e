//! Names that a `use` has brought into scope, which a macro does not see.
//!
//! Worked example: after `use Role::*;`, the text of `Leader` is `(struct Leader ())`. No struct of
//! the algorithm has that name, and only `Role` has such a variant, so it becomes
//! `(variant Role::Leader ())`. If the `use` is inside the function, the text names the enums to
//! search first: `(struct Role|Leader ())`.

use super::{DescribeError, names};
use heardof_builtins::duration_function;
use heardof_model::datum::Sort;
use heardof_model::ir::{Algorithm, Expr, ExprNode, Pat};
use heardof_model::standard::{RESULT, RESULT_VARIANTS};
use std::collections::BTreeMap;

/// The enums of std and of the language. The translation has replaced the names of their variants.
const KNOWN_ENUMS: [&str; 6] = ["Bound", "Faults", "Option", "Ordering", "Progress", "Result"];

/// Gives each bare variant its enum, turns the calls of `std::cmp::{min, max}` into methods, and
/// selects the functions of std's `Duration`.
pub(crate) fn qualify(algorithm: &mut Algorithm) -> Result<(), DescribeError> {
    let types = Types {
        by_name: names::types(algorithm)?
            .into_iter()
            .map(|(name, sort)| (name.to_string(), sort.clone()))
            .collect(),
        has_results: has_results(algorithm),
    };
    qualify_durations(algorithm);

    // `#[pure] use` declares each as a native function without a reason.
    let imports = algorithm.functions.extract_if(.., |f| {
        matches!(f.name.as_str(), "min" | "max") && f.body.as_ref().is_err_and(String::is_empty)
    });
    let comparisons: Vec<String> = imports.map(|function| function.name).collect();
    for function in algorithm.all_functions_mut() {
        let Ok(body) = &mut function.body else { continue };
        let mut first = None;
        body.walk_mut(&mut |e| {
            if let ExprNode::Call(name, arguments) = &mut e.node
                && comparisons.contains(name)
                && !arguments.is_empty()
            {
                e.node = ExprNode::Method(
                    name.clone(),
                    Box::new(arguments.remove(0)),
                    std::mem::take(arguments),
                );
            }
            first = first.take().or(types.expression(e).err().map(|message| (e.at, message)));
        });
        if let Some((at, message)) = first {
            return Err(names::error_at(&function.name, at, message));
        }
    }
    Ok(())
}

/// Takes each `Duration::f` that the algorithm does not define for the function of std.
fn qualify_durations(algorithm: &mut Algorithm) {
    // The macros declare each as a native function without a reason, so that the pool refuses an
    // algorithm which calls both.
    algorithm.functions.retain(|f| {
        !(f.body.as_ref().is_err_and(String::is_empty) && duration_function(&f.name).is_some())
    });

    let own: Vec<String> = algorithm.functions.iter().map(|f| f.name.clone()).collect();
    for body in algorithm.all_functions_mut().filter_map(|f| f.body.as_mut().ok()) {
        body.walk_mut(&mut |e| {
            if let ExprNode::Call(name, _) = &mut e.node
                && name.starts_with("Duration::")
                && !own.contains(name)
                && let Some(standard) = duration_function(name)
            {
                *name = standard.name().to_string();
            }
        });
    }
}

/// Whether the algorithm stores or builds a `Result`.
fn has_results(algorithm: &Algorithm) -> bool {
    let builds = |e: &Expr| match &e.node {
        ExprNode::Struct(name, fields, None) => is_like_result(name, fields),
        ExprNode::Method(name, ..) => name.starts_with("ok_or"),
        _ => false,
    };
    algorithm.declared_sorts().iter().any(|sort| sort.any(&|part| part.as_result().is_some()))
        || algorithm.all_functions().flat_map(|f| &f.body).any(|body| body.any(&builds))
}

/// Whether it is spelled `Ok(..)` or `Err(..)`.
fn is_like_result<T>(name: &str, fields: &[(String, T)]) -> bool {
    RESULT_VARIANTS.contains(&name) && fields.iter().all(|(field, _)| field == "0")
}

/// The structs and enums of the algorithm.
struct Types {
    by_name: BTreeMap<String, Sort>,
    has_results: bool,
}

impl Types {
    fn expression(&self, e: &mut Expr) -> Result<(), String> {
        match &mut e.node {
            ExprNode::Struct(name, fields, None) => {
                let variant = match self.search_globs(name)? {
                    // rustc has checked that this is the variant of std.
                    None if fields.len() == 1 && is_like_result(name, fields) => {
                        Some(format!("{RESULT}::{name}"))
                    }
                    None => self.variant(name)?.map(|(variant, _)| variant),
                    Some((variant, _)) => Some(variant),
                };
                if let Some(variant) = variant {
                    e.node = ExprNode::Variant(variant, std::mem::take(fields));
                }
                Ok(())
            }
            ExprNode::Let(pattern, _) | ExprNode::LetCond(pattern, _) => self.pattern(pattern),
            ExprNode::Match(_, arms) => {
                arms.iter_mut().try_for_each(|arm| self.pattern(&mut arm.pat))
            }
            ExprNode::Lambda(closure) => {
                closure.params.iter_mut().try_for_each(|(pattern, _)| self.pattern(pattern))
            }
            _ => Ok(()),
        }
    }

    fn pattern(&self, pattern: &mut Pat) -> Result<(), String> {
        match pattern {
            Pat::Struct(name, fields) => {
                let variant = match self.search_globs(name)? {
                    // A wrong guess is a type error, because the matched value has a type.
                    None if is_like_result(name, fields) && self.is_of_result(name) => {
                        Some(format!("{RESULT}::{name}"))
                    }
                    None => self.variant(name)?.map(|(variant, _)| variant),
                    Some((variant, _)) => Some(variant),
                };
                if let Some(variant) = variant {
                    *pattern = Pat::Variant(variant, std::mem::take(fields));
                }
            }
            // A name alone is a variable for rustc, unless a variant or a struct without fields has
            // it.
            Pat::Variant(name, _) if !name.contains("::") && name != "Some" && name != "None" => {
                let found = match self.search_globs(name)? {
                    None => self.variant(name)?,
                    found => found,
                };
                match found {
                    Some((variant, 0)) => *name = variant,
                    _ if matches!(self.by_name.get(name), Some(Sort::Struct(_, fields)) if fields.is_empty()) =>
                    {
                        *pattern = Pat::Struct(name.clone(), vec![]);
                    }
                    _ => {
                        return Err(format!(
                            "`{name}` is not a variant without fields here; write its enum before \
                             it: `Kind::{name}`"
                        ));
                    }
                }
            }
            _ => {}
        }
        match pattern {
            Pat::At(_, inner) => self.pattern(inner),
            Pat::Tuple(parts) | Pat::Or(parts) => {
                parts.iter_mut().try_for_each(|part| self.pattern(part))
            }
            Pat::Variant(_, fields) | Pat::Struct(_, fields) => {
                fields.iter_mut().try_for_each(|(_, part)| self.pattern(part))
            }
            Pat::Wild | Pat::Bind(_) | Pat::Nat(_) | Pat::Bool(_) => Ok(()),
        }
    }

    /// Whether the pattern `name(..)` is that of `Result`, and not of an imported variant.
    fn is_of_result(&self, name: &str) -> bool {
        self.has_results || !self.by_name.contains_key(name) && self.variant(name) == Ok(None)
    }

    /// Removes the enums from a name such as `Kind|a/Role|Leader`. Returns the first variant of that
    /// name among them, with the number of its fields.
    fn search_globs(&self, name: &mut String) -> Result<Option<(String, usize)>, String> {
        let whole = std::mem::take(name);
        let mut parts: Vec<&str> = whole.split('|').collect();
        *name = parts.pop().unwrap_or_default().to_string();

        for of in parts.into_iter().filter_map(|path| path.rsplit('/').next()) {
            match self.by_name.get(of) {
                Some(Sort::Enum(_, variants)) => {
                    if let Some((_, fields)) = variants.iter().find(|(own, _)| own == name) {
                        return Ok(Some((format!("{of}::{name}"), fields.len())));
                    }
                }
                None if KNOWN_ENUMS.contains(&of) => {}
                _ => {
                    return Err(format!(
                        "`{name}` may come from `use {of}::*`, and `{of}` is not an enum of the \
                         algorithm; import the variants by name"
                    ));
                }
            }
        }
        Ok(None)
    }

    /// The whole name of the variant `name` and the number of its fields, unless a struct has that
    /// name.
    fn variant(&self, name: &str) -> Result<Option<(String, usize)>, String> {
        if matches!(self.by_name.get(name), Some(Sort::Struct(..))) {
            return Ok(None);
        }
        let mut found = self.by_name.iter().filter_map(|(of, sort)| {
            let Sort::Enum(_, variants) = sort else { return None };
            variants
                .iter()
                .find(|(variant, _)| *variant == name)
                .map(|(_, fields)| (format!("{of}::{name}"), fields.len()))
        });
        match (found.next(), found.next()) {
            (Some((first, _)), Some((second, _))) => {
                Err(format!("two enums have a variant `{name}`; write `{first}` or `{second}`"))
            }
            (only, _) => Ok(only),
        }
    }
}
