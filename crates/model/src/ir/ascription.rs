//! Written types in the IR.
//!
//! [`ExprNode`] is frozen, so a written type is a call with a reserved name, whose only argument is
//! also its value. Rust identifiers contain no spaces, so no user's function has such a name.
//! Inference reads these calls; the typed program does not contain them.
//!
//! | text | name of the call | meaning |
//! |---|---|---|
//! | `(ascribe "u8" e)` | `in u8` | `e` has the type `u8` |
//! | `(ascribe-variable x "u8" e)` | `x in u8` | the variable `x` has the type `u8` |
//! | `(ascribe-variable 0 "u8" e)` | `0 in u8` | the first parameter has the type `u8` |
//! | `(ascribe-variable closure-0 "u8" e)` | `closure-0 in u8` | the same of the closure whose body this is |
//! | `(ascribe ".clone" e)` | `in .clone` | the source applies `clone` to `e`; see [`Erased`] |
//! | `(ascribe ".&mut" e)` | `in .&mut` | the operand `e` is a place that the call may change |
//! | `(ascribe ".&mut-part" e)` | `in .&mut-part` | the operand `e` is a mutable reference, which the call must not change |
//! | `(ascribe ".;" e)` | `in .;` | `e;`, whose type is `()` |
//! | `(ascribe-variable 0 ".opaque" e)` | `0 in .opaque` | the written type of the first parameter may be a mutable reference |
//! | `(ascribe-variable 0 ".opaque-pointee" e)` | `0 in .opaque-pointee` | the first parameter may point to a mutable reference |
//! | `(ascribe ".nested" e)` | `in .nested` | the operand `e` is a mutable reference to a mutable reference |
//! | `(ascribe ".read-later" e)` | `in .read-later` | the place `e` must not change here: the IR has read it, and Rust has not |
//! | `(ascribe ".array" e)` | `in .array` | `e` is an array literal |
//! | `(ascribe ".generic-default" e)` | `in .generic-default` | `e` may be the default of a type parameter |
//! | `(ascribe ".?" e)` | `in .?` | `e` is the error that a `?` passes to `From::from` |
//! | `(ascribe ".right-first" e)` | `in .right-first` | `e` is the result of a `+=` or the like whose right side runs first, as it does for integers only |
//! | `(ascribe ".complete" (tuple e f))` | `in .complete` | the body `e`; `f` is the same with the code that `e` leaves out |
//! | `(ascribe ".literal-1" e)` | `in .literal-1` | `e` is the first literal of both bodies |

use super::{Algorithm, Expr, ExprNode, Pos};

/// A written type.
#[derive(Clone, Copy)]
pub struct Ascription<'a> {
    /// The variable that has the type; `None` for the argument of the call.
    pub variable: Option<&'a str>,
    /// The type, as Rust spells it.
    pub written: &'a str,
}

impl<'a> Ascription<'a> {
    /// The ascription that `node` is, and its argument.
    pub fn of(node: &'a ExprNode) -> Option<(Self, &'a Expr)> {
        let ExprNode::Call(name, args) = node else { return None };
        let [inner] = args.as_slice() else { return None };
        Some((Self::named(name)?, inner))
    }

    /// The ascription that a call with this name stands for.
    pub fn named(call: &'a str) -> Option<Self> {
        match call.split_once(" in ") {
            Some((variable, written)) => Some(Ascription { variable: Some(variable), written }),
            None => Some(Ascription { variable: None, written: call.strip_prefix("in ")? }),
        }
    }

    /// The call that states this ascription around `inner`.
    pub fn around(self, inner: Expr) -> ExprNode {
        let variable = self.variable.map(|name| format!("{name} ")).unwrap_or_default();
        ExprNode::Call(format!("{variable}in {}", self.written), vec![inner])
    }
}

/// An operation of the source that has no effect in the IR: `.clone`, `.*`. It is present only
/// until the algorithm is assembled.
#[derive(Clone, Copy)]
pub struct Erased<'a> {
    /// The name of the method, or `*`.
    pub operation: &'a str,
    /// Whether only the user's code can define it for a struct or an enum. The text then ends in
    /// `!`.
    pub is_never_standard: bool,
}

impl<'a> Erased<'a> {
    /// The erased operation that `node` is, and its receiver.
    pub fn of(node: &'a ExprNode) -> Option<(Self, &'a Expr)> {
        let (ascription, receiver) = Ascription::of(node)?;
        let text = ascription.written.strip_prefix('.')?;
        Some((
            Erased {
                operation: text.trim_end_matches('!'),
                is_never_standard: text.ends_with('!'),
            },
            receiver,
        ))
    }

    /// Whether it is the `;` of a statement, which drops the value.
    pub fn drops_value(self) -> bool {
        self.operation == ";"
    }

    /// Whether it is `*`.
    pub fn is_dereference(self) -> bool {
        self.operation == "*"
    }
}

/// The ascriptions around `e`, outermost first, each with its place.
fn around(e: &Expr) -> impl Iterator<Item = (Ascription<'_>, Pos)> {
    let layers = std::iter::successors(Some(e), |e| Some(Ascription::of(&e.node)?.1));
    layers.filter_map(|e| Some((Ascription::of(&e.node)?.0, e.at)))
}

/// Whether a call may change this operand.
pub fn is_changeable(operand: &Expr) -> bool {
    has_mark(operand, ".&mut")
}

/// Whether this mark is among the ascriptions around `e`.
pub fn has_mark(e: &Expr, written: &str) -> bool {
    around(e).any(|(mark, _)| mark.written == written)
}

/// Whether the helper with this body could receive a mutable reference at `position` without
/// coercing it to a shared one.
pub fn has_opaque_parameter(body: &Expr, position: usize) -> bool {
    has_parameter_mark(body, position, ".opaque")
}

/// Whether the helper with this body has this mark on the parameter at `position`.
pub fn has_parameter_mark(body: &Expr, position: usize, written: &str) -> bool {
    around(body).any(|(mark, _)| {
        mark.written == written && mark.variable.and_then(|k| k.parse().ok()) == Some(position)
    })
}

/// The expression before the semicolon, if `e` is marked as `e;`.
pub fn dropped(e: &Expr) -> Option<&Expr> {
    Erased::of(&e.node).filter(|(erased, _)| erased.drops_value()).map(|(_, inner)| inner)
}

/// Replaces each erased operation by its receiver. `have_values` says of each [`dropped`]
/// expression, in order, whether it has a value.
pub fn remove_erased_operations(algorithm: &mut Algorithm, have_values: &[bool]) {
    let mut have_values = have_values.iter();
    for body in algorithm.all_functions_mut().filter_map(|f| f.body.as_mut().ok()) {
        body.walk_mut(&mut |e| {
            while let Some((erased, receiver)) = Erased::of(&e.node) {
                let has_value = erased.drops_value() && have_values.next() == Some(&true);
                let unit = Expr { node: ExprNode::Unit, at: e.at };
                *e = if has_value {
                    Expr { node: ExprNode::Block(vec![receiver.clone(), unit]), at: e.at }
                } else {
                    receiver.clone()
                };
            }
        });
    }
}

impl Expr {
    /// The expression inside the written types around it, if any.
    pub fn unascribed(&self) -> &Expr {
        Ascription::of(&self.node).map_or(self, |(_, inner)| inner.unascribed())
    }
}

/// The algorithm without its written types; `None` if it has none.
pub fn erased(algorithm: &Algorithm) -> Option<Algorithm> {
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
