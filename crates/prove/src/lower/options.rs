//! The operations of `Option`.
//!
//! An option is a condition and a content. The literal `None` has no content, so closures are not
//! applied to it.

use super::eval::{Eval, closure, trouble};
use super::value::{Value, equal};
use super::world::Lowered;
use crate::term::Term;
use heardof_core::ir::Pos;
use heardof_core::typed::{Expr, OptionOp};

impl<'a> Eval<'_, 'a> {
    pub(super) fn of_option(&mut self, e: &Expr, op: OptionOp, args: &'a [Expr]) -> Lowered<Value> {
        let at = e.at;
        let option = self.eval(&args[0])?;
        let (some, content) = self.option_parts(at, &option)?;
        let some = self.here(some);
        let none = self.terms().not(some);
        Ok(match op {
            OptionOp::IsSome => Value::Scalar(some),
            OptionOp::IsNone => Value::Scalar(none),
            OptionOp::Is => {
                let other = self.eval(&args[1])?;
                let wanted = Value::some(self.terms(), &args[0].ty, other);
                let same = equal(&mut self.world.terms, &option, &wanted);
                let same = self.fit(at, same)?;
                Value::Scalar(self.here(same))
            }
            OptionOp::IsSomeAnd => {
                let holds = self.test_content(at, some, &args[1], content)?;
                Value::Scalar(self.terms().and([some, holds]))
            }
            OptionOp::IsNoneOr => {
                let holds = self.test_content(at, some, &args[1], content)?;
                Value::Scalar(self.terms().or([none, holds]))
            }
            OptionOp::Filter => {
                let holds = self.test_content(at, some, &args[1], content.clone())?;
                let kept = self.terms().and([some, holds]);
                content
                    .map_or(option, |content| Value::where_some(self.terms(), &e.ty, kept, content))
            }
            OptionOp::Map => {
                let Some(content) = content else { return Ok(option) };
                let result = self.apply_if(at, some, &args[1], content)?;
                Value::where_some(self.terms(), &e.ty, some, result)
            }
            OptionOp::AndThen => {
                let Some(content) = content else { return Ok(option) };
                let result = self.apply_if(at, some, &args[1], content)?;
                let nothing = Value::none(self.terms());
                self.merged(at, some, result, nothing)?
            }
            OptionOp::UnwrapOr => {
                let default = self.eval(&args[1])?;
                let Some(content) = content else { return Ok(default) };
                self.merged(at, some, content, default)?
            }
            OptionOp::MapOr => {
                let default = self.eval(&args[1])?;
                let Some(content) = content else { return Ok(default) };
                let result = self.apply_if(at, some, &args[2], content)?;
                self.merged(at, some, result, default)?
            }
            OptionOp::Or => {
                let other = self.eval(&args[1])?;
                self.merged(at, some, option, other)?
            }
        })
    }

    /// When an option is `Some`, and its content unless it is the literal `None`.
    pub(super) fn option_parts(
        &mut self,
        at: Pos,
        option: &Value,
    ) -> Lowered<(Term, Option<Value>)> {
        option
            .parts(self.terms())
            .map_or_else(|| trouble(at, format!("expected an option, found {option:?}")), Ok)
    }

    /// Whether the content satisfies a closure, given `some`.
    fn test_content(
        &mut self,
        at: Pos,
        some: Term,
        test: &'a Expr,
        content: Option<Value>,
    ) -> Lowered<Term> {
        let Some(content) = content else { return Ok(self.terms().bool(false)) };
        let mark = self.assume(some);
        let holds = self.test(at, closure(test)?, vec![content])?;
        self.release(mark);
        Ok(holds)
    }
}
