//! The expansions of constructors, and of the methods of options, booleans and integers.

use super::Expanded;
use super::build::{Site, parts};
use super::iterators::item;
use crate::typed::forged::CAPACITY;
use crate::typed::{
    Expr, FunctionOp, NewOp, Node, OptionOp, PanicOp, StdBool, StdFunction, StdInteger,
    StdNewDuration, StdOption, StdValue, Ty, ValueOp,
};
use heardof_model::ir::Op;

impl Site<'_> {
    /// The default value of a type of the language that has no parts: zero, `false`, `None` or the
    /// empty collection.
    pub(in crate::typed) fn empty(&mut self, ty: &Ty) -> Option<Expr> {
        Some(match ty {
            _ if ty.as_sequence().is_some() => self.call_as(NewOp::Vec, vec![], ty.clone()),
            _ if let Some(contents) = ty.as_btree() => {
                let contents = self.empty(contents)?;
                self.btree(contents)
            }
            _ if ty.as_result().is_some() => return None,
            _ if *ty == Ty::DURATION => self.new_duration(StdNewDuration::Zero, &[]),
            Ty::Unit => self.unit(),
            Ty::Bool => self.node(Node::Bool(false), Ty::Bool),
            Ty::Nat | Ty::Word(_) => self.number(0, ty),
            Ty::Option(_) => self.none(ty),
            Ty::Set(_) => self.call_as(FunctionOp::SetNew, vec![], ty.clone()),
            Ty::Map(..) if ty.is_value() => self.call_as(FunctionOp::MapNew, vec![], ty.clone()),
            _ => return None,
        })
    }

    pub(super) fn of_function(
        &mut self,
        op: StdFunction,
        operands: Vec<Expr>,
        ty: &Ty,
    ) -> Expanded {
        Ok(match op {
            StdFunction::BTreeSetFrom => {
                let set =
                    self.call_as(FunctionOp::SetOf, operands, ty.as_btree().unwrap_or(ty).clone());
                self.btree(set)
            }
            StdFunction::VecFrom => self.call_as(NewOp::Vec, operands, ty.clone()),
            StdFunction::SetFrom => self.call_as(FunctionOp::SetOf, operands, ty.clone()),
            StdFunction::MapFrom => {
                let tree =
                    self.of_function(StdFunction::BTreeMapFrom, operands, &Ty::btree(ty.clone()))?;
                self.contents(tree)
            }
            StdFunction::BTreeMapFrom if !operands.is_empty() => {
                let entries = self.call(NewOp::Vec, operands);
                self.collect(entries, ty)?
            }
            StdFunction::Default
            | StdFunction::VecNew
            | StdFunction::VecWithCapacity
            | StdFunction::BTreeSetNew
            | StdFunction::BTreeMapNew
            | StdFunction::BTreeMapFrom => {
                for capacity in operands {
                    let (pattern, _) = self.fresh(CAPACITY, &Ty::Nat);
                    self.run(self.node(Node::Let(pattern, Box::new(capacity)), Ty::Unit));
                }
                self.empty(ty).ok_or_else(|| format!("`{ty}` has no empty value"))?
            }
        })
    }

    pub(super) fn of_option(&mut self, op: StdOption, operands: &[Expr], ty: &Ty) -> Expanded {
        let (option, arg) = (|| operands[0].clone(), |k: usize| operands[k].clone());
        let body = |k: usize| parts(&operands[k]).1;
        let (pattern, value) = self.fresh("value", &item(&option()));
        let is_some = self.call(OptionOp::IsSome, [option()]);
        Ok(match op {
            StdOption::Unwrap => self.call(PanicOp::Unwrap, [option()]),
            StdOption::UnwrapOrElse => self.if_some(option(), pattern, value, body(1)),
            StdOption::UnwrapOrDefault => self.call(OptionOp::UnwrapOr, [option(), arg(1)]),
            StdOption::MapOrElse => {
                let (mut params, then) = parts(&operands[2]);
                self.if_some(option(), params.remove(0).0, then, body(1))
            }
            StdOption::OrElse => self.choice(is_some, option(), body(1)),
            StdOption::And => self.choice(is_some, arg(1), self.none(ty)),
            StdOption::Xor => {
                let is_other_none = self.call(OptionOp::IsNone, [arg(1)]);
                self.choice(is_some, self.choice(is_other_none, option(), self.none(ty)), arg(1))
            }
            StdOption::Zip => {
                let (other_pattern, other) = self.fresh("other", &item(&arg(1)));
                let both = self.if_some(
                    arg(1),
                    other_pattern,
                    self.some(self.tuple([value, other])),
                    self.none(ty),
                );
                self.if_some(option(), pattern, both, self.none(ty))
            }
            StdOption::Flatten => self.if_some(option(), pattern, value, self.none(ty)),
            StdOption::OkOr => self.ok_or(option(), arg(1), ty),
            StdOption::OkOrElse => self.ok_or(option(), body(1), ty),
            StdOption::Transpose => self.transposed_option(option(), ty),
            StdOption::Iter | StdOption::IntoIter => self.iterate(option())?,
            StdOption::Take => self.exchange(option(), option(), self.none(ty)),
            StdOption::Replace => self.exchange(option(), option(), self.some(arg(1))),
        })
    }

    pub(super) fn of_bool(&mut self, op: StdBool, operands: &[Expr], ty: &Ty) -> Expr {
        let arg = |k: usize| operands[k].clone();
        match op {
            StdBool::Then => self.some_if(arg(0), parts(&operands[1]).1),
            StdBool::ThenSome => self.some_if(arg(0), arg(1)),
            StdBool::And => self.op(arg(0), Op::And, arg(1)),
            StdBool::Or => self.op(arg(0), Op::Or, arg(1)),
            StdBool::Xor => self.op(arg(0), Op::Ne, arg(1)),
            StdBool::Cast => {
                let (one, zero) = (self.number(1, ty), self.number(0, ty));
                self.choice(arg(0), one, zero)
            }
        }
    }

    pub(super) fn of_integer(&mut self, op: StdInteger, operands: &[Expr]) -> Expr {
        let (a, b) = (|| operands[0].clone(), || operands[1].clone());
        let zero = self.number(0, &a().ty);
        match op {
            StdInteger::DivCeil => {
                let (quotient, rest) = (self.op(a(), Op::Div, b()), self.op(a(), Op::Rem, b()));
                let (has_rest, more) =
                    (self.op(rest, Op::Gt, zero), self.op_number(quotient.clone(), Op::Add, 1));
                self.choice(has_rest, more, quotient)
            }
            StdInteger::IsMultipleOf => {
                let (is_of_zero, rest) =
                    (self.op(b(), Op::Eq, zero.clone()), self.op(a(), Op::Rem, b()));
                self.op(self.choice(is_of_zero, a(), rest), Op::Eq, zero)
            }
            StdInteger::Abs => {
                let (is_negative, negated) =
                    (self.op(a(), Op::Lt, zero.clone()), self.op(zero, Op::Sub, a()));
                self.choice(is_negative, negated, a())
            }
        }
    }

    pub(super) fn of_value(&mut self, op: StdValue, operands: &[Expr]) -> Expr {
        let arg = |k: usize| operands[k].clone();
        match op {
            StdValue::Cmp => self.compare(arg(0), arg(1)),
            StdValue::CloneFrom => self.assign(arg(0), arg(1)),
            StdValue::Clamp => {
                let (is_ordered, failure) =
                    (self.op(arg(1), Op::Le, arg(2)), self.call(PanicOp::Assertion, []));
                self.run(self.choice(is_ordered, self.unit(), failure));
                let raised = self.call(ValueOp::Max, [arg(0), arg(1)]);
                self.call(ValueOp::Min, [raised, arg(2)])
            }
        }
    }
}
