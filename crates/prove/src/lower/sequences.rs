//! The formulas of sequences.

use super::builtins::unsupported;
use super::eval::Eval;
use super::value::Value;
use super::world::Lowered;
use heardof_core::typed::{Expr, NewOp, VecOp};

impl<'a> Eval<'_, 'a> {
    pub(super) fn of_vec(&mut self, e: &'a Expr, op: VecOp, _args: &'a [Expr]) -> Lowered<Value> {
        unsupported(e.at, op)
    }
    pub(super) fn of_new(&mut self, e: &'a Expr, op: NewOp, _args: &'a [Expr]) -> Lowered<Value> {
        unsupported(e.at, op)
    }
}
