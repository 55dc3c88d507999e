//! The length of an array type.
//!
//! Worked example: with `const SLOTS: usize = 2;` the type `[bool; SLOTS + 1]` has three elements.

use crate::items::Content;
use crate::names::{self, item_at};
use crate::paths::{last_name, owner};
use crate::world::{Found, MAX_PARTS, Space, World};
use syn::ext::IdentExt;
use syn::{BinOp, Expr, Lit, Stmt};

/// How many operators and constants a length may consist of.
const MAX_STEPS: usize = 100;

/// The value of a length. `None` if the reader cannot compute it, which is reported.
pub(crate) fn of(world: &World<'_>, module: usize, length: &Expr) -> Option<usize> {
    let value =
        value(world, module, length, &mut { MAX_STEPS }).filter(|value| *value <= MAX_PARTS);
    if value.is_none() {
        let help = format!(
            "write a number up to {MAX_PARTS}, a constant, or arithmetic on these; or use a `Vec`"
        );
        world.report(module, length, "the tools cannot compute this length", help);
    }
    value
}

fn value(world: &World<'_>, module: usize, e: &Expr, steps: &mut usize) -> Option<usize> {
    *steps = steps.checked_sub(1)?;
    match e {
        Expr::Lit(syn::ExprLit { lit: Lit::Int(number), .. }) => number.base10_parse().ok(),
        Expr::Paren(inner) => value(world, module, &inner.expr, steps),
        Expr::Binary(e) => {
            let (a, b) =
                (value(world, module, &e.left, steps)?, value(world, module, &e.right, steps)?);
            match e.op {
                BinOp::Add(_) => a.checked_add(b),
                BinOp::Sub(_) => a.checked_sub(b),
                BinOp::Mul(_) => a.checked_mul(b),
                BinOp::Div(_) => a.checked_div(b),
                _ => None,
            }
        }
        Expr::Path(syn::ExprPath { qself: None, path, .. })
            if !may_be_parameter(world, module, path) =>
        {
            let id = match world.resolve(module, path, Space::Value)? {
                Found::Item(id) => id,
                _ => {
                    let (ty, name) = (item_at(world, module, &owner(path)?)?, last_name(path));
                    names::members(world)
                        .into_iter()
                        .find(|(_, of, member)| *of == ty && *member == name)?
                        .0
                }
            };
            match &world.entry(id).content {
                Content::Constant(Some(e)) => value(world, id.0, e, steps),
                Content::Helper(constant) => match constant.item.block.stmts.as_slice() {
                    [Stmt::Expr(e, None)] => value(world, id.0, e, steps),
                    _ => None,
                },
                _ => None,
            }
        }
        _ => None,
    }
}

/// Whether a type or an alias of the module has a constant parameter that would hide this name.
fn may_be_parameter(world: &World<'_>, module: usize, path: &syn::Path) -> bool {
    let Some(name) = path.get_ident().map(IdentExt::unraw) else { return false };
    let declares = |generics: &syn::Generics| {
        generics.const_params().any(|parameter| parameter.ident.unraw() == name)
    };
    world.module(module).items.entries.iter().any(|entry| match &entry.content {
        Content::Type(item) => item.shape().is_some() && declares(&item.generics),
        Content::Alias(alias) => declares(&alias.generics),
        _ => false,
    })
}
