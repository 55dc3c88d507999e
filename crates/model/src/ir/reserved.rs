//! Syntax that the frozen [`ExprNode`] carries as calls with reserved names. The operations of the
//! table have such names, too.
//!
//! | text | meaning |
//! |---|---|
//! | `(call $for source (lam (pattern) body))` | `for pattern in source { body }` |
//! | `(call $for source (lam (pattern) body) until)` | the same; it ends after an iteration after which `until` holds |
//! | `(call $mut x y body)` | the body of a function whose parameters `x` and `y` are `&mut` |
//! | `(field e Role::Leader.next)` | the field of a variant that `e` is known to have; it is a place if `e` is one |

use super::{Expr, ExprNode, Function, Lambda};

/// The parts of a loop.
#[derive(Clone, Copy)]
pub struct LoopSyntax<'a> {
    /// What the loop iterates over.
    pub source: &'a Expr,
    /// The body, as a closure of the item.
    pub body: &'a Lambda,
    /// The condition that ends the loop early.
    pub until: Option<&'a Expr>,
}

impl<'a> LoopSyntax<'a> {
    /// The loop that `node` is.
    pub fn of(node: &'a ExprNode) -> Option<Self> {
        match operands(node, "$for")? {
            [source, Expr { node: ExprNode::Lambda(body), .. }, until @ ..] if until.len() < 2 => {
                Some(LoopSyntax { source, body, until: until.first() })
            }
            _ => None,
        }
    }
}

/// The `&mut` parameters and then the body, if `node` is the body of a function that has some.
pub fn changing_body(node: &ExprNode) -> Option<&[Expr]> {
    operands(node, "$mut").filter(|operands| operands.len() > 1)
}

/// The positions of the `&mut` parameters of a function.
pub fn changed_parameters(function: &Function) -> Vec<usize> {
    let operands = function
        .body
        .as_ref()
        .ok()
        .and_then(|body| changing_body(&body.unascribed().node))
        .unwrap_or_default();
    let position = |e: &Expr| {
        function
            .params
            .iter()
            .position(|name| matches!(&e.unascribed().node, ExprNode::Var(used) if used == name))
    };
    operands.split_last().map_or(vec![], |(_, named)| named.iter().filter_map(position).collect())
}

/// The last name of the variant or struct and the name of its field, if `name` is written
/// `Variant.field`.
pub fn variant_field(name: &str) -> Option<(&str, &str)> {
    let (path, field) = name.rsplit_once('.')?;
    Some((path.rsplit("::").next().unwrap_or(path), field))
}

fn operands<'a>(node: &'a ExprNode, reserved: &str) -> Option<&'a [Expr]> {
    match node {
        ExprNode::Call(name, operands) if name == reserved => Some(operands),
        _ => None,
    }
}
