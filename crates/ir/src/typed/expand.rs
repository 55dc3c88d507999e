//! Rewrites derived operations, nested places and `&mut` arguments to primitives.
//!
//! Example: `p.logs[k + 1].push(e)` becomes
//! `{ let k' = k + 1; p.logs = $with(p.logs, k', $concat($at(p.logs, k'), $vec(e))) }`.
//!
//! Operands are evaluated once, from left to right: those that are not simple are bound to
//! variables first. A branch that an expansion adds has no position, so it is not reported as one
//! that the user wrote.

mod build;
mod crashes;
mod durations;
mod iterators;
mod keyed;
mod ordering;
mod places;
mod results;
mod scalars;
mod sequences;
mod sort_keys;
mod stored;

pub(super) use build::Builder;
pub(super) use results::result_constructor;
pub(super) use sort_keys::REVERSED;
pub(super) use stored::changes_capture;

use super::{Builtin, Callee, Derived, Effects, Expr, Node, PanicOp, Pattern, Ty, WordOp};
use super::{
    StdBTreeMap, StdFunction, StdHeardOf, StdMap, StdOption, StdResult, StdSystem, StdValue, StdVec,
};
use build::{Site, is_plain};

/// An expansion, or the reason why there is none.
pub(super) type Expanded = Result<Expr, String>;

impl Site<'_> {
    /// A derived operation with a result of type `ty`. If it needs a default value, that is the
    /// last operand.
    pub(super) fn derived(mut self, op: Derived, mut operands: Vec<Expr>, ty: &Ty) -> Expanded {
        let result = match op {
            Derived::Function(StdFunction::Default) => operands.remove(0),
            Derived::Option(StdOption::Unwrap) => self.call(PanicOp::Unwrap, operands),
            // These are places, so their receivers stay as they are.
            Derived::Vec(own @ StdVec::Element) => self.of_vec(own, &operands)?,
            Derived::Map(StdMap::Element) | Derived::BTreeMap(StdBTreeMap::Element) => {
                let key = self.simple(operands.remove(1));
                self.of_map(StdMap::Element, &[operands.remove(0), key])?
            }
            Derived::Result(own @ (StdResult::Unwrap | StdResult::UnwrapErr)) => {
                self.of_result(own, &operands, ty)?
            }
            Derived::Result(own) => self
                .with_operands(op, operands, |site, operands| site.of_result(own, operands, ty))?,
            Derived::NewDuration(own) => self.with_operands(op, operands, |site, operands| {
                Ok(site.new_duration(own, operands))
            })?,
            Derived::Duration(own) => self.with_operands(op, operands, |site, operands| {
                Ok(site.of_duration(own, operands))
            })?,
            Derived::Wide(_) => self.with_operands(op, operands, |site, operands| {
                Ok(site.narrowed(&operands[0], ty))
            })?,
            Derived::Iterator(op) => self.of_iterator(op, operands, ty)?,
            Derived::Function(op) => self.of_function(op, operands, ty)?,
            Derived::Vec(own) => {
                self.with_operands(op, operands, |site, operands| site.of_vec(own, operands))?
            }
            Derived::Option(own) => self
                .with_operands(op, operands, |site, operands| site.of_option(own, operands, ty))?,
            Derived::Bool(own) => self.with_operands(op, operands, |site, operands| {
                Ok(site.of_bool(own, operands, ty))
            })?,
            Derived::Integer(own) => self
                .with_operands(op, operands, |site, operands| Ok(site.of_integer(own, operands)))?,
            Derived::Ordering(own) => self.of_ordering(own, operands),
            // The operands stay in place, so that `sort_by` can recognise the keys.
            Derived::Value(own @ StdValue::Cmp) => self.of_value(own, &operands),
            Derived::Value(own) => {
                self.with_operands(op, operands, |site, operands| Ok(site.of_value(own, operands)))?
            }
            Derived::System(StdSystem::Correct) => self.correct(operands.remove(0)),
            Derived::HeardOf(StdHeardOf::Crashes) => {
                self.crashes(operands.remove(0), operands.remove(0))
            }
            Derived::Mailbox(own) => self.of_mailbox(own, operands)?,
            Derived::Set(own) => {
                self.with_operands(op, operands, |site, operands| site.of_set(own, operands))?
            }
            Derived::Map(own) => {
                self.with_operands(op, operands, |site, operands| site.of_map(own, operands))?
            }
            Derived::BTreeSet(own) => {
                self.with_operands(op, operands, |site, operands| site.of_btree_set(own, operands))?
            }
            Derived::BTreeMap(own) => {
                self.with_operands(op, operands, |site, operands| site.of_btree_map(own, operands))?
            }
        };
        Ok(self.finish(result))
    }

    /// Calls `expand` with operands that it may read any number of times. A closure or an iterator
    /// is to be used once.
    fn with_operands(
        &mut self,
        op: Derived,
        operands: Vec<Expr>,
        expand: impl FnOnce(&mut Self, &[Expr]) -> Expanded,
    ) -> Expanded {
        let changed: &[usize] = if op.effects().contains(Effects::ASSIGNS) { &[0] } else { &[] };
        let operands = self.evaluated(operands, changed)?;
        expand(self, &operands)
    }

    /// The operands at `changed` as stable places, and the others as simple expressions.
    fn evaluated(&mut self, operands: Vec<Expr>, changed: &[usize]) -> Result<Vec<Expr>, String> {
        let assigns = operands.iter().any(|operand| operand.effects().contains(Effects::ASSIGNS));
        let mut evaluated: Vec<Expr> = vec![];
        for (position, operand) in operands.into_iter().enumerate() {
            // An operand that reads the changed place must keep its old value.
            let is_affected = assigns
                || changed
                    .iter()
                    .filter_map(|k| evaluated.get(*k))
                    .any(|place| places::overlaps(place, &operand));
            evaluated.push(match operand {
                place if changed.contains(&position) => self.stable(place)?,
                lazy if lazy.closure().is_some() || lazy.ty.as_iterator().is_some() => lazy,
                value if is_affected && value.ty.is_value() => self.bind(value),
                value => self.simple(value),
            });
        }
        Ok(evaluated)
    }

    /// A node that is no derived operation and no call of a helper.
    pub(super) fn primitive(mut self, e: Expr) -> Expanded {
        if let Node::Let(Pattern::Bind(variable), chain) = &e.node
            && chain.ty.as_iterator().is_some()
            && self.depends_on_direction(chain)
        {
            self.builder.directed.push(variable.clone());
        }

        let Expr { ty, at, .. } = &e;
        let (ty, at) = (ty.clone(), *at);
        let result = match e.node {
            Node::Index(of, key) if of.ty != Ty::System => self.element(*of, *key),
            // The value in the entry of a map that a loop borrows.
            Node::Field(ref entry, ref member)
                if let Node::Tuple(pair) = &entry.node
                    && pair.len() == 2
                    && member.index == 1
                    && is_plain(&pair[0]) =>
            {
                pair[1].clone()
            }
            Node::Not(number) if matches!(number.ty, Ty::Nat | Ty::Word(_)) => {
                self.call(WordOp::Not, [*number])
            }
            Node::Set(place, value) if !is_plain(&place) => {
                let value = self.simple(*value);
                let place = self.stable(*place)?;
                self.assign(place, value)
            }
            Node::Builtin(op, operands)
                if op.effects().contains(Effects::ASSIGNS) && !is_plain(&operands[0]) =>
            {
                let operands = self.evaluated(operands, &[0])?;
                self.change(op, operands[0].clone(), &operands[1..])
            }
            Node::Builtin(op, operands) if sort_keys::selects_by_reversed_key(op, &operands) => {
                self.extreme_by_key(op, operands)?
            }
            Node::Nat(value) if ty == Ty::U128 => self.wide_literal(value),
            Node::Op(op, left, right) if ty == Ty::DURATION => {
                let operands = self.evaluated(vec![*left, *right], &[])?;
                self.calculated_duration(&operands[0], op, &operands[1])
            }
            Node::Op(op, mut left, mut right) => {
                sort_keys::cancel_reversals(&mut left, &mut right);
                Expr::new(Node::Op(op, left, right), ty, at)
            }
            Node::Builtin(op, operands) => {
                if matches!(op, Builtin::Word(_) | Builtin::Source(_) | Builtin::Consumer(_)) {
                    self.note_bounds(op, &operands, &ty);
                }
                Expr::new(Node::Builtin(op, operands), ty, at)
            }
            Node::Block(statements) => {
                let mut statements = self.without_iterator_variables(statements)?;
                let last = statements.pop();
                let statements = statements
                    .into_iter()
                    .map(|statement| self.discarded(statement))
                    .chain(last)
                    .collect();
                Expr::new(Node::Block(statements), ty, at)
            }
            node => Expr::new(node, ty, at),
        };
        Ok(self.finish(result))
    }

    /// The body of a function with `&mut` parameters. `parts` are these parameters and then the
    /// body as it is written.
    pub(super) fn with_new_values(mut self, mut parts: Vec<Expr>) -> Expr {
        let body = parts.pop().unwrap_or_else(|| self.unit());
        let result = if body.ty == Ty::Unit {
            self.run(body);
            self.unit()
        } else {
            self.bind(body)
        };
        let all = self.tuple(std::iter::once(result).chain(parts));
        self.finish(all)
    }

    /// A call of a helper whose parameters at `changed` are `&mut`, and whose written result has
    /// the type `ty`.
    pub(super) fn helper_call(
        mut self,
        callee: Callee,
        args: Vec<Expr>,
        changed: &[usize],
        ty: Ty,
    ) -> Expanded {
        if changed.is_empty() {
            return Ok(self.node(Node::Call(callee, args), ty));
        }
        let args = self.evaluated(args, changed)?;
        let places: Vec<Expr> = changed.iter().map(|position| args[*position].clone()).collect();
        if places
            .iter()
            .enumerate()
            .any(|(k, place)| places[..k].iter().any(|other| places::overlaps(other, place)))
        {
            return Err("two `&mut` arguments are the same value, or parts of one".into());
        }
        let types: Vec<Ty> =
            std::iter::once(ty).chain(places.iter().map(|place| place.ty.clone())).collect();
        let (patterns, mut values): (Vec<Pattern>, Vec<Expr>) =
            types.iter().map(|ty| self.fresh("new", ty)).unzip();
        let call = self.node(Node::Call(callee, args), Ty::Tuple(types));
        self.run(self.node(Node::Let(Pattern::Tuple(patterns), Box::new(call)), Ty::Unit));
        let result = values.remove(0);
        for (place, value) in places.into_iter().zip(values) {
            let assignment = self.assign(place, value);
            self.run(assignment);
        }
        Ok(self.finish(result))
    }
}
