//! The formulas of bit operators, casts, and checked, saturating and wrapping arithmetic.

use super::builtins::unsupported;
use super::eval::Eval;
use super::value::Value;
use super::world::Lowered;
use heardof_core::typed::{Expr, WordOp};

impl<'a> Eval<'_, 'a> {
    pub(super) fn of_word(&mut self, e: &'a Expr, op: WordOp, _args: &'a [Expr]) -> Lowered<Value> {
        unsupported(e.at, op)
    }
}
