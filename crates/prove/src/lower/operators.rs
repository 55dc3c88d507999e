//! Binary operators and constructors. Arithmetic is in `words`.

use super::eval::{Eval, Moment, trouble};
use super::value::{Faults, Fit, Value, at_most, equal, less};
use super::world::{Lowered, Waiting};
use crate::term::{Sort, Term, Terms};
use heardof_core::Sort as Data;
use heardof_core::ir::{Op, Pos};
use heardof_core::typed::{Constructor, Expr, Member};

impl<'a> Eval<'_, 'a> {
    /// The value of `e`, which is `a op b`.
    pub(super) fn operation(
        &mut self,
        e: &'a Expr,
        op: Op,
        a: &'a Expr,
        b: &'a Expr,
    ) -> Lowered<Term> {
        let at = e.at;
        match op {
            Op::And => self.closed_condition(e),
            Op::Or => self.disjunction(a, b),
            Op::Add => {
                let (a, b) = (self.number(a)?, self.number(b)?);
                self.added(e, a, b)
            }
            Op::Sub => self.difference(e, a, b),
            Op::Mul => self.product(e, a, b),
            Op::Div | Op::Rem => self.division(at, op, a, b),
            Op::Eq => self.comparison(at, a, b, equal),
            Op::Ne => self
                .comparison(at, a, b, |terms, a, b| equal(terms, a, b).map(|same| terms.not(same))),
            Op::Lt => self.comparison(at, a, b, less),
            Op::Le => self.comparison(at, a, b, at_most),
            Op::Gt => self.comparison(at, a, b, |terms, a, b| less(terms, b, a)),
            Op::Ge => self.comparison(at, a, b, |terms, a, b| at_most(terms, b, a)),
        }
    }

    fn disjunction(&mut self, a: &'a Expr, b: &'a Expr) -> Lowered<Term> {
        let a = self.formula(a)?;
        let not_a = self.terms().not(a);
        let mark = self.assume(not_a);
        let b = self.conditionally(b.at, not_a, |eval| eval.formula(b))?;
        self.release(mark);
        Ok(self.terms().or([a, b]))
    }

    fn comparison(
        &mut self,
        at: Pos,
        a: &'a Expr,
        b: &'a Expr,
        compare: fn(&mut Terms, &Value, &Value) -> Fit<Term>,
    ) -> Lowered<Term> {
        let (a, b) = (self.eval(a)?, self.eval(b)?);
        let compared = compare(self.terms(), &a, &b);
        let compared = self.fit(at, compared)?;
        let compared = match self.of_everybody(compared)? {
            Some(membership) => membership,
            None => self.of_each_heard(compared)?,
        };
        Ok(self.here(compared))
    }

    /// The value of `e`, which is a struct or a variant. Without `base`, `fields` has every field.
    pub(super) fn construct(
        &mut self,
        e: &Expr,
        constructor: Constructor,
        fields: &'a [(Member, Expr)],
        base: Option<&'a Expr>,
    ) -> Lowered<Value> {
        Ok(match constructor {
            Constructor::None => Value::none(self.terms()),
            Constructor::Some => {
                let content = self.eval(&fields[0].1)?;
                Value::some(self.terms(), &e.ty, content)
            }
            Constructor::GoAhead | Constructor::Deadline => {
                Value::Progress { blocks: self.terms().bool(false) }
            }
            Constructor::Block => Value::Progress { blocks: self.terms().bool(true) },
            Constructor::Sync => Value::Progress { blocks: self.sync_blocks(&fields[0].1)? },
            Constructor::Benign => Value::Faults(Faults::Benign),
            Constructor::ValueFaults => Value::Faults(Faults::Value(self.scalar(&fields[0].1)?)),
            Constructor::Byzantine => Value::Faults(Faults::Byzantine(self.scalar(&fields[0].1)?)),
            Constructor::Struct(name) => {
                let Some(Data::Struct(_, declared)) = self.world.algorithm.sort(&e.ty) else {
                    return trouble(e.at, format!("`{name}` is not a struct"));
                };
                let values = self.field_values(e.at, declared.len(), fields, base)?;
                Value::Struct(name, declared.iter().map(|(field, _)| *field).zip(values).collect())
            }
            Constructor::Variant { of, index, .. } => {
                let Some(Data::Enum(_, declared)) = self.world.algorithm.sort(&e.ty) else {
                    return trouble(e.at, format!("`{of}` is not an enum"));
                };
                let mut variants = vec![None; declared.len()];
                variants[index] =
                    Some(self.field_values(e.at, declared[index].1.len(), fields, base)?);
                Value::Enum(of, self.terms().int(index as i64), variants)
            }
        })
    }

    /// The values of `count` fields in the order of their declaration. They are evaluated as they
    /// are written, with `base` last.
    fn field_values(
        &mut self,
        at: Pos,
        count: usize,
        fields: &'a [(Member, Expr)],
        base: Option<&'a Expr>,
    ) -> Lowered<Vec<Value>> {
        let mut written = vec![None; count];
        for (member, e) in fields {
            written[member.index] = Some(self.eval(e)?);
        }
        let base = base.map(|base| self.eval(base)).transpose()?;
        let complete = |(index, value): (usize, Option<Value>)| match (value, &base) {
            (Some(value), _) => Ok(value),
            (None, Some(base)) => self.fit(at, base.field(index)).cloned(),
            (None, None) => trouble(at, "a field is missing"),
        };
        written.into_iter().enumerate().map(complete).collect()
    }

    /// `Sync(count)` blocks while fewer processes are known to be in the round: the process itself
    /// and those that it hears.
    fn sync_blocks(&mut self, count: &'a Expr) -> Lowered<Term> {
        let (at, count) = (count.at, self.scalar(count)?);
        if self.world.waiting == Waiting::Block {
            return Ok(self.terms().bool(false));
        }
        let Some(Moment { id, step: Some(step), .. }) = self.me else {
            return trouble(at, "`Sync` outside of a round");
        };
        let heard = self.world.heard(step, id)?;
        let terms = self.terms();
        let itself = terms.singleton(id, Sort::Process);
        let known = terms.union(heard, itself);
        let size = terms.card(known);
        Ok(terms.lt(size, count))
    }
}
