//! The operations of `Vec`, slices and arrays. The index k of the source is the place k + 1 of a
//! [`Sequence`].

use super::eval::{Eval, trouble};
use super::nested::is_extended;
use super::reserved::Reserved;
use super::sources::Revision;
use super::substitute::sum;
use super::value::{Fit, Sequence, Value};
use super::world::Lowered;
use crate::term::{Term, TermNode, Terms};
use heardof_core::ir::Pos;
use heardof_core::typed::{Expr, NewOp, VecOp};

impl<'a> Eval<'_, 'a> {
    /// The value of an expression that is a sequence.
    pub(super) fn sequence(&mut self, e: &'a Expr) -> Lowered<Sequence> {
        match self.eval(e)? {
            Value::Sequence(sequence) => Ok(sequence),
            other => trouble(e.at, other.is_not("a sequence")),
        }
    }

    pub(super) fn of_vec(&mut self, e: &'a Expr, op: VecOp, args: &'a [Expr]) -> Lowered<Value> {
        let (at, sequence) = (e.at, self.sequence(&args[0])?);
        Ok(match op {
            VecOp::Len => Value::Scalar(sequence.len),
            VecOp::Get => {
                let (place, inside) = self.place_in(&sequence, &args[1])?;
                self.entry_if(e, &sequence, inside, place)
            }
            VecOp::Last => {
                let zero = self.terms().int(0);
                let some = self.terms().lt(zero, sequence.len);
                self.entry_if(e, &sequence, some, sequence.len)
            }
            VecOp::StartsWith => {
                let prefix = self.sequence(&args[1])?;
                let starts = sequence.starts_with(self.terms(), &prefix);
                Value::Scalar(self.fit(at, starts)?)
            }
            VecOp::At => {
                let (place, inside) = self.place_in(&sequence, &args[1])?;
                self.demand("index", at, inside);
                sequence.at(self.terms(), place).unwrap_or_else(|| self.arbitrary(&e.ty))
            }
            VecOp::Slice => {
                let (from, to) = (self.number(&args[1])?, self.number(&args[2])?);
                let terms = self.terms();
                // An index is not negative.
                let ascends =
                    if from == terms.int(0) { terms.bool(true) } else { terms.le(from, to) };
                let ends = terms.le(to, sequence.len);
                let inside = terms.and([ascends, ends]);
                self.demand("slice", at, inside);
                self.new_sequence(at, |terms| sequence.slice(terms, from, to))?
            }
            VecOp::Concat => {
                let other = self.sequence(&args[1])?;
                let both = sequence.concat(self.terms(), &other);
                Value::Sequence(self.fit(at, both)?)
            }
            VecOp::With => {
                let ((place, inside), entry) =
                    (self.place_in(&sequence, &args[1])?, self.eval(&args[2])?);
                self.demand("index", at, inside);
                self.new_sequence(at, |terms| sequence.with(terms, place, entry))?
            }
            VecOp::Sorted => Value::Sequence(self.sorted(at, sequence, &args[1])?),
        })
    }

    pub(super) fn of_new(&mut self, e: &'a Expr, op: NewOp, args: &'a [Expr]) -> Lowered<Value> {
        match op {
            NewOp::Vec => {
                let items = args.iter().map(|item| self.eval(item)).collect::<Lowered<Vec<_>>>()?;
                self.new_sequence(e.at, |terms| Sequence::of(terms, items))
            }
            NewOp::Repeat => {
                let (entry, len) = (self.eval(&args[0])?, self.number(&args[1])?);
                self.demand_size(e, len);
                self.new_sequence(e.at, |terms| Sequence::build(terms, len, |_, _| Ok(Some(entry))))
            }
            NewOp::Pid if let Some(process) = self.indexed(&args[0]) => Ok(Value::Scalar(process)),
            NewOp::Pid => self.process_at(e.at, &args[0]),
        }
    }

    /// The process whose index a variable holds. The earlier basic encoding does not use this,
    /// because its certificates name the result of each `Pid::new`.
    fn indexed(&self, number: &Expr) -> Option<Term> {
        let terms = &self.world.terms;
        let Value::Scalar(number) = self.value_of(number.variable()?)? else { return None };
        let TermNode::App(fun, arguments) = terms.node(*number) else { return None };
        let is_allowed = self.world.sources.revision > Revision::Of013 || is_extended(terms);
        (is_allowed && terms.find(&Reserved::Index.name()) == Some(*fun)).then(|| arguments[0])
    }

    fn new_sequence(
        &mut self,
        at: Pos,
        build: impl FnOnce(&mut Terms) -> Fit<Sequence>,
    ) -> Lowered<Value> {
        let sequence = build(self.terms());
        self.fit(at, sequence).map(Value::Sequence)
    }

    /// The place of an index, and whether the sequence has it.
    fn place_in(&mut self, sequence: &Sequence, index: &'a Expr) -> Lowered<(Term, Term)> {
        let index = self.number(index)?;
        let terms = self.terms();
        let one = terms.int(1);
        Ok((sum(terms, [index, one]), terms.lt(index, sequence.len)))
    }

    /// The value of `e`, which is the entry at a place where `some` holds, else `None`.
    fn entry_if(&mut self, e: &Expr, sequence: &Sequence, some: Term, place: Term) -> Value {
        match sequence.at(self.terms(), place) {
            Some(entry) => self.option_of(&e.ty, some, entry),
            None => Value::none(self.terms()),
        }
    }
}
