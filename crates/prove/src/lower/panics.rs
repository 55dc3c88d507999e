//! Panics as proof obligations.

use super::builtins::unsupported;
use super::eval::Eval;
use super::value::Value;
use super::world::Lowered;
use heardof_core::typed::{Expr, PanicOp};

impl<'a> Eval<'_, 'a> {
    pub(super) fn of_panic(&mut self, e: &'a Expr, op: PanicOp, _args: &'a [Expr]) -> Lowered<Value> {
        unsupported(e.at, op)
    }
}
