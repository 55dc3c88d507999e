//! Written types in the IR.
//!
//! [`ExprNode`] is frozen, so a written type is a call with a reserved name, whose only argument is also its value. Rust identifiers
//! contain no spaces, so no user's function has such a name. Inference reads these calls; the typed program does not contain them.
//!
//! | text | name of the call | meaning |
//! |---|---|---|
//! | `(ascribe "u8" e)` | `in u8` | `e` has the type `u8` |
//! | `(ascribe-variable x "u8" e)` | `x in u8` | the variable `x` has the type `u8` |

use super::{Algorithm, Expr, ExprNode};

/// A written type.
#[derive(Clone, Copy)]
pub(crate) struct Ascription<'a> {
    /// The variable that has the type; `None` for the argument of the call.
    pub(crate) variable: Option<&'a str>,
    pub(crate) written: &'a str,
}

impl<'a> Ascription<'a> {
    /// The ascription that `node` is, and its argument.
    pub(crate) fn of(node: &'a ExprNode) -> Option<(Self, &'a Expr)> {
        let ExprNode::Call(name, args) = node else { return None };
        let [inner] = args.as_slice() else { return None };
        Some((Self::named(name)?, inner))
    }

    pub(crate) fn named(call: &'a str) -> Option<Self> {
        match call.split_once(" in ") {
            Some((variable, written)) => Some(Ascription { variable: Some(variable), written }),
            None => Some(Ascription { variable: None, written: call.strip_prefix("in ")? }),
        }
    }

    pub(crate) fn around(self, inner: Expr) -> ExprNode {
        let variable = self.variable.map(|name| format!("{name} ")).unwrap_or_default();
        ExprNode::Call(format!("{variable}in {}", self.written), vec![inner])
    }
}

impl Expr {
    /// The expression inside the written types around it, if any.
    #[doc(hidden)]
    pub fn unascribed(&self) -> &Expr {
        Ascription::of(&self.node).map_or(self, |(_, inner)| inner.unascribed())
    }
}

/// The algorithm without its written types; `None` if it has none.
pub(crate) fn erased(algorithm: &Algorithm) -> Option<Algorithm> {
    let mut bodies = algorithm.all_functions().filter_map(|f| f.body.as_ref().ok());
    if !bodies.any(|body| body.any(&|e| Ascription::of(&e.node).is_some())) {
        return None;
    }
    let mut erased = algorithm.clone();
    for body in erased.all_functions_mut().filter_map(|f| f.body.as_mut().ok()) {
        body.walk_mut(&mut |e| {
            if Ascription::of(&e.node).is_some() {
                *e = e.unascribed().clone();
            }
        });
    }
    Some(erased)
}
