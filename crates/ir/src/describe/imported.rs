//! Names that a `use` has brought into scope, which a macro does not see.
//!
//! Worked example: after `use Role::*;`, the text of `Leader` is `(struct Leader ())`. No struct of
//! the algorithm has that name, and only `Role` has such a variant, so it becomes
//! `(variant Role::Leader ())`.

use super::{DescribeError, names};
use heardof_lean::LeanCollect;
use heardof_model::datum::Sort;
use heardof_model::ir::{Algorithm, Expr, ExprNode, Pat};
use std::collections::BTreeMap;

/// Gives each bare variant its enum, and turns the calls of `std::cmp::{min, max}` into methods.
pub fn qualify(algorithm: &mut Algorithm) -> Result<(), DescribeError> {
    let types = Types(
        names::types(algorithm)?
            .into_iter()
            .map(|(name, sort)| (name.to_string(), sort.clone()))
            .lean_collect(),
    );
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

/// The structs and enums of the algorithm.
struct Types(BTreeMap<String, Sort>);

impl Types {
    fn expression(&self, e: &mut Expr) -> Result<(), String> {
        match &mut e.node {
            ExprNode::Struct(name, fields, None) => {
                if let Some((variant, _)) = self.variant(name)? {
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
                if let Some((variant, _)) = self.variant(name)? {
                    *pattern = Pat::Variant(variant, std::mem::take(fields));
                }
            }
            // A name alone is a variable for rustc, unless a variant or a struct without fields has
            // it.
            Pat::Variant(name, _) if !name.contains("::") && name != "Some" && name != "None" => {
                match self.variant(name)? {
                    Some((variant, 0)) => *name = variant,
                    _ if matches!(self.0.get(name), Some(Sort::Struct(_, fields)) if fields.is_empty()) =>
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

    /// The whole name of the variant `name` and the number of its fields, unless a struct has that
    /// name.
    fn variant(&self, name: &str) -> Result<Option<(String, usize)>, String> {
        if matches!(self.0.get(name), Some(Sort::Struct(..))) {
            return Ok(None);
        }
        let mut found = self.0.iter().filter_map(|(of, sort)| {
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
