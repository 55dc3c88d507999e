//! The formulas of iterator chains.

use super::builtins::unsupported;
use super::eval::Eval;
use super::value::Value;
use super::world::Lowered;
use heardof_core::typed::{AdapterOp, ConsumerOp, Expr, SourceOp};

impl<'a> Eval<'_, 'a> {
    pub(super) fn of_source(&mut self, e: &'a Expr, op: SourceOp, _args: &'a [Expr]) -> Lowered<Value> {
        unsupported(e.at, op)
    }
    pub(super) fn of_adapter(&mut self, e: &'a Expr, op: AdapterOp, _args: &'a [Expr]) -> Lowered<Value> {
        unsupported(e.at, op)
    }
    pub(super) fn of_consumer(&mut self, e: &'a Expr, op: ConsumerOp, _args: &'a [Expr]) -> Lowered<Value> {
        unsupported(e.at, op)
    }
}
