//! The result of inference: the type of every expression, and what every name refers to.

use super::MissingMember;
use super::Ty;
use heardof_builtins::{Builtin, Derived, Effects};
use heardof_model::datum::Sort;
use heardof_model::ir::{Expr, ExprNode, Function, Lambda};
use std::collections::BTreeMap;

/// What a call refers to.
#[derive(Clone, Copy)]
pub(crate) enum Callee<'a> {
    Builtin(Builtin),
    Derived(Derived),
    Helper(&'a str),
}

/// The place where a variable is bound: the address of its name in a pattern or a parameter list.
pub(crate) type Binder = *const u8;

/// Types and meanings of the nodes of one algorithm, by address. The borrow keeps the addresses
/// valid.
#[derive(Default)]
pub struct Resolution<'a> {
    pub(super) types: BTreeMap<*const Expr, Ty>,
    /// What each written type stands for, by the argument of its ascription.
    pub(super) ascribed: BTreeMap<*const Expr, Ty>,
    pub(super) closures: BTreeMap<*const Lambda, Vec<Ty>>,
    pub(crate) callees: BTreeMap<*const Expr, Callee<'a>>,
    pub(crate) uses: BTreeMap<*const Expr, Binder>,
    pub(crate) binders: BTreeMap<Binder, Ty>,
    /// For a binder in a later alternative of an or-pattern, that of the first alternative.
    pub(crate) alternatives: BTreeMap<Binder, Binder>,
    /// For each helper, the positions of its `&mut` parameters.
    pub(crate) changing: BTreeMap<&'a str, Vec<usize>>,
    pub(crate) structs: BTreeMap<String, Sort>,
    pub(crate) ordered: Vec<Sort>,
    /// The types of the numbers in expressions and patterns.
    pub(crate) literals: Vec<Ty>,
    /// An additional function that is only printed, and need not be well typed.
    pub(crate) fragment: Option<&'a Function>,
    /// The methods that are called on a type of the user which does not have them.
    pub(super) missing: Vec<MissingMember>,
}

impl Resolution<'_> {
    /// The type of a node of the algorithm; `None` for a closure or a foreign node.
    pub fn ty(&self, e: &Expr) -> Option<&Ty> {
        self.types.get(&std::ptr::from_ref(e))
    }

    /// The built-in operation that a node of the algorithm calls.
    pub fn builtin(&self, e: &Expr) -> Option<Builtin> {
        match self.callees.get(&std::ptr::from_ref(e))? {
            Callee::Builtin(op) => Some(*op),
            Callee::Derived(_) | Callee::Helper(_) => None,
        }
    }

    /// The derived operation that a node of the algorithm calls.
    pub fn derived(&self, e: &Expr) -> Option<Derived> {
        if let Callee::Derived(op) = self.callees.get(&std::ptr::from_ref(e))? {
            Some(*op)
        } else {
            None
        }
    }

    /// The places that a node of the algorithm changes: the target of an assignment, or the `&mut`
    /// operands of a call.
    pub fn changed<'e>(&self, e: &'e Expr) -> Vec<&'e Expr> {
        let positions: &[usize] = match self.callees.get(&std::ptr::from_ref(e)) {
            Some(Callee::Builtin(op)) if op.effects().contains(Effects::ASSIGNS) => &[0],
            Some(Callee::Derived(op)) if op.effects().contains(Effects::ASSIGNS) => &[0],
            Some(Callee::Helper(name)) => self.changing.get(name).map_or(&[], Vec::as_slice),
            None if matches!(e.node, ExprNode::Set(..)) => &[0],
            _ => &[],
        };
        positions.iter().filter_map(|position| e.children().get(*position).copied()).collect()
    }

    /// The name of the helper that a node of the algorithm calls.
    pub fn helper(&self, e: &Expr) -> Option<&str> {
        match self.callees.get(&std::ptr::from_ref(e))? {
            Callee::Builtin(_) | Callee::Derived(_) => None,
            Callee::Helper(name) => Some(name),
        }
    }

    /// The type of the variable that `name` binds. `name` is borrowed from a pattern or a parameter
    /// list of the algorithm.
    pub fn bound(&self, name: &str) -> Option<&Ty> {
        self.binders.get(&name.as_ptr())
    }

    /// The types of the parameters of a closure of the algorithm.
    pub fn parameters(&self, closure: &Lambda) -> &[Ty] {
        self.closures.get(&std::ptr::from_ref(closure)).map_or(&[], Vec::as_slice)
    }

    /// The sort of a type, if it is a type of values.
    pub fn sort(&self, ty: &Ty) -> Option<Sort> {
        ty.sort(&self.structs)
    }
}
