//! The formulas of `for` loops.

use super::eval::{Eval, trouble};
use super::value::Value;
use super::world::Lowered;
use heardof_core::ir::Pos;
use heardof_core::typed::Loop;

impl<'a> Eval<'_, 'a> {
    pub(super) fn repeat(&mut self, at: Pos, _repeated: &'a Loop) -> Lowered<Value> {
        trouble(at, "`for` is unsupported")
    }
}
