//! Conditions and numbers that most steps consist of; those about many things are in
//! [`super::quantified`].

use super::{AnyValue, Bare, Frame, Step, elements, is_so, wrong};
use crate::context::is_quorum;
use crate::ir::Op;
use crate::program::code::{Code, Count, Messages, Pattern, Test};
use crate::program::parts::{narrow, nat};
use crate::semantics::Stuck;

impl<'a> Frame<'a> {
    pub(super) fn test(&mut self, test: &'a Test) -> Step<bool> {
        Ok(match test {
            Test::Always(b) => *b,
            Test::Code(code) => return self.truth(code),
            Test::Not(of) => !self.test(of)?,
            Test::And(of) => self.test(&of.0)? && self.test(&of.1)?,
            Test::Or(of) => self.test(&of.0)? || self.test(&of.1)?,
            Test::Implies(of) => {
                let (premise, conclusion) = (self.test(&of.0)?, self.test(&of.1)?);
                !premise || conclusion
            }
            Test::If(of) => {
                let (condition, then, other) = &**of;
                return if self.test(condition)? { self.test(then) } else { self.test(other) };
            }
            Test::Numbers(op, of) => {
                let (a, b) = (self.count(&of.0)?, self.count(&of.1)?);
                is_so(*op, a.cmp(&b))
            }
            Test::Equal(of) => self.with_both(&of.0, &of.1, |a, b| a == b)?,
            Test::SameProcess(of) => self.pid(&of.0)? == self.pid(&of.1)?,
            Test::Ordered(op, of) => is_so(*op, self.with_both(&of.0, &of.1, AnyValue::cmp)?),
            Test::IsSome(of) => self.with(of, AnyValue::is_some)?,
            Test::Is(of) => self.with_both(&of.0, &of.1, |option, value| {
                option.layers == value.layers + 1 && option.bare == value.bare
            })?,
            Test::Fits(of) => match &of.1 {
                // A value that is there need not be copied to see that there is none.
                Code::Read(place)
                    if matches!(of.0, Pattern::Some(_)) && !self.place(place)?.is_some() =>
                {
                    false
                }
                code => {
                    let value = self.eval(code)?;
                    self.fits(&of.0, &value)?
                }
            },
            Test::Inside(without, of) => match self.eval(&of.0)?.inside() {
                Some(value) => self.holds(&of.1, [&value])?,
                None => *without,
            },
            Test::IsCoordinator => self.ctx()?.is_coordinator(),
            Test::IsQuorum(of) => {
                let (count, ctx) = (self.count(of)?, self.ctx()?);
                is_quorum(
                    narrow(count),
                    ctx.n(),
                    crate::process::max_byzantine(self.program.faults_of(&ctx.parameters().0)?),
                )
            }
            Test::Coin => self.ctx()?.coin(),
            Test::IsFirst(of) => {
                self.with(of, |phase| matches!(phase.bare, Bare::Phase(p) if p.is_first()))?
            }
            Test::Contains(of) => self.look_at_both(&of.0, &of.1, |set, value| {
                Ok(elements(set)?.binary_search(value).is_ok())
            })?,
            other => self.quantified(other)?,
        })
    }

    #[inline]
    pub(super) fn count(&mut self, count: &'a Count) -> Step<u64> {
        match count {
            Count::Number(k) => Ok(*k),
            Count::Code(code) => self.look(code, nat),
            count => self.calculate(count),
        }
    }

    fn calculate(&mut self, count: &'a Count) -> Step<u64> {
        Ok(match count {
            Count::Number(_) | Count::Code(_) => self.count(count)?,
            Count::N => self.ctx()?.n() as u64,
            Count::Round => self.round()?,
            Count::Heard(Messages::Own) => match self.own_mailbox() {
                Some(mailbox) => mailbox.len() as u64,
                None => return wrong("no mailbox here"),
            },
            Count::Calculate { op, most, of } => {
                let (a, b) = (self.count(&of.0)?, self.count(&of.1)?);
                let result = match op {
                    Op::Add => a.checked_add(b),
                    Op::Sub => return a.checked_sub(b).ok_or_else(|| Box::new(Stuck::Underflow)),
                    Op::Mul => a.checked_mul(b),
                    Op::Div => {
                        return a.checked_div(b).ok_or_else(|| Box::new(Stuck::DivisionByZero));
                    }
                    _ => return a.checked_rem(b).ok_or_else(|| Box::new(Stuck::DivisionByZero)),
                };
                result.filter(|k| k <= most).ok_or_else(|| Box::new(Stuck::Overflow))?
            }
            Count::Saturating(of) => {
                let (a, b) = (self.count(&of.0)?, self.count(&of.1)?);
                a.saturating_sub(b)
            }
            Count::Distance(of) => {
                let (a, b) = (self.count(&of.0)?, self.count(&of.1)?);
                a.abs_diff(b)
            }
            Count::SignedDistance(of) => {
                let (a, b) = (self.int(&of.0)?, self.int(&of.1)?);
                a.abs_diff(b)
            }
            Count::OfPhase(of) => self.look(of, |value| match value.bare {
                Bare::Phase(p) => Ok(crate::phase_to_u64(p)),
                _ => wrong("not a phase"),
            })?,
            Count::OfPid(of) => self.pid(of)?.index() as u64,
            other => self.counted(other)?,
        })
    }
}
