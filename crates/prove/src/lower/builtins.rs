//! The formulas of built-in operations: the dispatch on [`Builtin`], and the groups that have no
//! module of their own.
//!
//! Each group of the table has exactly one `match`, without a wildcard. A new row therefore needs
//! one arm, and the compiler names it. An operation without formulas has an arm that calls
//! [`unsupported`], which makes everything that uses it "not covered".
//!
//! Arguments fit the operation's row, with the receiver first. They are evaluated from left to
//! right, as in Rust.

use super::eval::{Eval, trouble};
use super::value::{Faults, Value, at_most};
use super::world::Lowered;
use crate::injected_bug::{Bug, injected};
use crate::term::Term;
use heardof_core::ir::Pos;
use heardof_core::typed::{Builtin, ContextOp, Expr, FunctionOp, SetOp, ValueOp};

/// The error for an operation that has no formula.
pub(super) fn unsupported<T>(at: Pos, op: impl Into<Builtin>) -> Lowered<T> {
    trouble(at, format!("`{}` is unsupported", op.into().name()))
}

impl<'a> Eval<'_, 'a> {
    pub(super) fn builtin(&mut self, e: &'a Expr, op: Builtin, args: &'a [Expr]) -> Lowered<Value> {
        let at = e.at;
        match op {
            Builtin::Function(op) => self.of_function(e, op, args),
            Builtin::Context(op) => self.of_context(e, op, args),
            Builtin::Mailbox(op) => self.of_mailbox(e, op, args),
            Builtin::System(op) => self.of_system(e, op, args),
            Builtin::HeardOf(op) => self.of_heard(at, op, args),
            Builtin::Option(op) => self.of_option(e, op, args),
            Builtin::Set(op) => self.of_set(e, op, args),
            Builtin::Map(op) => self.of_map(e, op, args),
            Builtin::Integer(op) => self.of_integer(at, op, args),
            Builtin::Phase(op) => self.of_phase(at, op, args),
            Builtin::Pid(op) => self.of_pid(at, op, args),
            Builtin::Value(op) => self.of_value(e, op, args),
            Builtin::Panic(op) => self.of_panic(e, op, args),
            Builtin::Word(op) => self.of_word(e, op, args),
            Builtin::New(op) => self.of_new(e, op, args),
            Builtin::Vec(op) => self.of_vec(e, op, args),
            Builtin::Source(_) | Builtin::Adapter(_) => self.loose_iterator(e),
            Builtin::Consumer(op) => self.of_consumer(e, op, args),
        }
    }

    fn of_function(&mut self, e: &'a Expr, op: FunctionOp, args: &'a [Expr]) -> Lowered<Value> {
        let at = e.at;
        let outbox =
            |sent, message: Option<Value>| Value::Outbox { sent, message: message.map(Box::new) };
        Ok(match op {
            FunctionOp::Broadcast => {
                let message = self.eval(&args[0])?;
                outbox(self.terms().bool(true), Some(message))
            }
            FunctionOp::Silent => outbox(self.terms().bool(false), None),
            FunctionOp::To => {
                let (to, message) = (self.scalar(&args[0])?, self.eval(&args[1])?);
                let receiver = self.receiver(at)?;
                outbox(self.terms().eq(receiver, to), Some(message))
            }
            FunctionOp::ToAll => {
                let (set, message) = (self.set(&args[0])?, self.eval(&args[1])?);
                let receiver = self.receiver(at)?;
                outbox(self.contains(set, receiver), Some(message))
            }
            FunctionOp::Each => {
                let (set, receiver) = (self.set(&args[0])?, self.receiver(at)?);
                let inside = self.contains(set, receiver);
                let message = self.apply_if(at, inside, &args[1], Value::Scalar(receiver))?;
                let (some, message) = self.option_parts(at, &message)?;
                outbox(self.terms().and([inside, some]), message)
            }
            FunctionOp::Implies => Value::Scalar(self.implication(&args[0], &args[1])?),
            FunctionOp::SetNew | FunctionOp::MapNew => Value::Set(None),
            FunctionOp::SetOf => self.set_of(e, args)?,
            FunctionOp::PhaseNew => {
                let number = self.number(&args[0])?;
                Value::Scalar(self.phase_of(number))
            }
            FunctionOp::MapOn => self.map_on(e, &args[0], &args[1])?,
        })
    }

    fn receiver(&self, at: Pos) -> Lowered<Term> {
        self.me
            .and_then(|me| me.receiver)
            .map_or_else(|| trouble(at, "a message outside of `send`"), Ok)
    }

    /// The value of the conclusion matters only where the premise holds, so its formula is
    /// simplified by the premise. But `implies` is a function: Rust evaluates the conclusion in any
    /// case, and it must be defined without the premise.
    fn implication(&mut self, premise: &'a Expr, conclusion: &'a Expr) -> Lowered<Term> {
        let premise = self.formula(premise)?;
        let formula = if injected(Bug::PremiseGuards) {
            let mark = self.assume(premise);
            let formula = self.formula(conclusion)?;
            self.release(mark);
            formula
        } else {
            self.formula_supposing(premise, conclusion)?
        };
        Ok(self.terms().implies(premise, formula))
    }

    fn of_context(&mut self, e: &Expr, op: ContextOp, args: &'a [Expr]) -> Lowered<Value> {
        let at = e.at;
        // There is only one context, but the expression that computes it must be defined.
        self.eval(&args[0])?;
        let Some(me) = self.me else { return trouble(at, "no context here") };
        let step = || {
            me.step.map_or_else(
                || trouble(at, format!("a {} in `init` is unsupported", Builtin::from(op).name())),
                Ok,
            )
        };
        Ok(match op {
            ContextOp::Id => Value::Scalar(me.id),
            ContextOp::N => Value::Scalar(self.terms().n()),
            ContextOp::Round => Value::Scalar(self.world.round(me.place)),
            ContextOp::Phase => Value::Scalar(self.world.phase(me.place)),
            ContextOp::Coordinator => Value::Scalar(self.coordinator(me.place)?),
            ContextOp::IsCoordinator => {
                let coordinator = self.coordinator(me.place)?;
                let is = self.terms().eq(me.id, coordinator);
                Value::Scalar(self.here(is))
            }
            ContextOp::IsQuorum => {
                let count = self.scalar(&args[1])?;
                let byzantine = if let Faults::Byzantine(at_most) = self.world.faults {
                    Some(at_most)
                } else {
                    None
                };
                let terms = self.terms();
                let (twice, n) = (terms.add([count, count]), terms.n());
                let bound = terms.add([n].into_iter().chain(byzantine));
                Value::Scalar(terms.lt(bound, twice))
            }
            ContextOp::Parameters => self.world.parameter_values(),
            ContextOp::Coin => {
                let coin = self.world.chance(step()?)?.coin;
                Value::Scalar(self.terms().app(coin, &[me.id]))
            }
            ContextOp::Request => match self.world.chance(step()?)?.request {
                Some(symbols) => symbols.at(self.terms(), &[me.id]),
                None => Value::none(self.terms()),
            },
            ContextOp::Processes => Value::Set(Some(self.terms().universe())),
            ContextOp::ChooseFrom => self.any_element(e, &args[1])?,
        })
    }

    fn of_value(&mut self, e: &'a Expr, op: ValueOp, args: &'a [Expr]) -> Lowered<Value> {
        let (at, receiver) = (e.at, self.eval(&args[0])?);
        match op {
            ValueOp::Min | ValueOp::Max => {
                let other = self.eval(&args[1])?;
                let below = at_most(&mut self.world.terms, &receiver, &other);
                let below = self.fit(at, below)?;
                let (first, second) =
                    if op == ValueOp::Min { (receiver, other) } else { (other, receiver) };
                self.merged(at, below, first, second)
            }
            // Sets are the only concrete lattices.
            ValueOp::Join => match self.lattice_element(&receiver) {
                Some(element) => self.lattice_join(element, &args[1]),
                None => self.set_operation(e, SetOp::Union, receiver, args),
            },
            ValueOp::Leq => match self.lattice_element(&receiver) {
                Some(element) => self.lattice_leq(element, &args[1]),
                None => self.set_operation(e, SetOp::IsSubset, receiver, args),
            },
        }
    }
}
