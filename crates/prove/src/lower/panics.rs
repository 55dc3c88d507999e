//! Panics as proof obligations.
//!
//! `x.unwrap()` in line 7 demands that `x` is `Some` wherever control reaches it, as the condition
//! `defined/FUNCTION:unwrap@7`. The conditions of `panic!` and `assert!` are named `panic` and
//! `assert`. If they hold, no execution depends on the value of a panic.

use super::eval::Eval;
use super::value::Value;
use super::world::Lowered;
use heardof_core::ir::sorts::Ty;
use heardof_core::typed::{Expr, PanicOp};

impl<'a> Eval<'_, 'a> {
    pub(super) fn of_panic(
        &mut self,
        e: &'a Expr,
        op: PanicOp,
        args: &'a [Expr],
    ) -> Lowered<Value> {
        let never = self.terms().bool(false);
        let (what, defined, value) = match op {
            PanicOp::Reached => ("panic", never, None),
            PanicOp::Assertion => ("assert", never, None),
            PanicOp::Unwrap => {
                let option = self.eval(&args[0])?;
                let (some, content) = self.option_parts(e.at, &option)?;
                ("unwrap", some, content)
            }
        };
        self.demand(what, e.at, defined);
        Ok(value.unwrap_or_else(|| self.undefined(e)))
    }

    /// Some value of the type of `e`, which panics.
    pub(super) fn undefined(&mut self, e: &Expr) -> Value {
        let never = self.terms().bool(false);
        match &e.ty {
            Ty::Outbox(_) => Value::Outbox { sent: never, message: None },
            Ty::Progress => Value::Progress { blocks: never },
            Ty::Option(_) => Value::none(self.terms()),
            ty if self.world.algorithm.sort(ty).is_some() => self.arbitrary(ty),
            // Nothing that has another type can be merged, so it is only ever the value of a
            // branch, which is dropped.
            _ => Value::Unit,
        }
    }
}
