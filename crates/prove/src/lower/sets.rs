//! The operations of `Set`.
//!
//! A set of numbers or processes is a term, or `None` for the literal ∅. Sets of anything else are
//! in `maps`.

use super::eval::{Eval, Quantifier, closure, trouble};
use super::members::Side;
use super::substitute::member;
use super::symbols;
use super::value::{Value, is_empty};
use super::world::{Fact, Lowered};
use crate::origin::Origin;
use crate::term::{Role, Sort, Term, Terms};
use heardof_core::ir::Pos;
use heardof_core::ir::sorts::Ty;
use heardof_core::typed::{Builtin, ContextOp, Expr, SetOp};

impl<'a> Eval<'_, 'a> {
    pub(super) fn of_set(&mut self, e: &'a Expr, op: SetOp, args: &'a [Expr]) -> Lowered<Value> {
        let receiver = self.eval(&args[0])?;
        self.set_operation(e, op, receiver, args)
    }

    /// `receiver` is the value of `args[0]`.
    pub(super) fn set_operation(
        &mut self,
        e: &'a Expr,
        op: SetOp,
        receiver: Value,
        args: &'a [Expr],
    ) -> Lowered<Value> {
        let at = e.at;
        if self.holds_records(&args[0].ty) {
            return self.of_records(e, op, receiver, args);
        }
        let set = self.as_set(at, receiver)?;
        Ok(match op {
            SetOp::Len => Value::Scalar(match set {
                Some(set) => {
                    let size = self.terms().card(set);
                    self.world.spelled_out(size)
                }
                None => self.terms().int(0),
            }),
            SetOp::IsEmpty => {
                let Some(set) = set else { return Ok(Value::Scalar(self.terms().bool(true))) };
                let empty = is_empty(self.terms(), set);
                let empty = self.world.spelled_out(empty);
                Value::Scalar(self.here(empty))
            }
            SetOp::Contains => {
                let element = self.scalar(&args[1])?;
                Value::Scalar(self.contains(set, element))
            }
            SetOp::Insert => self.change(at, args, |terms, set, one| {
                Some(set.map_or(one, |set| terms.union(set, one)))
            })?,
            SetOp::Remove => {
                self.change(at, args, |terms, set, one| set.map(|set| terms.difference(set, one)))?
            }
            SetOp::Union => {
                let other = self.set(&args[1])?;
                Value::Set(self.combined(set, other, Terms::union).or(other))
            }
            SetOp::Intersection => {
                let other = self.set(&args[1])?;
                Value::Set(self.combined(set, other, Terms::intersection))
            }
            SetOp::Difference => {
                let other = self.set(&args[1])?;
                Value::Set(self.combined(set, other, Terms::difference))
            }
            SetOp::IsSubset => {
                let other = self.set(&args[1])?;
                Value::Scalar(match self.combined(set, other, Terms::subset) {
                    Some(is_subset) => self.world.spelled_out(is_subset),
                    None => self.terms().bool(true),
                })
            }
            SetOp::Filter => self.over_elements(at, Quantifier::Collect, set, &args[1])?,
            SetOp::Any => self.over_elements(at, Quantifier::Exists, set, &args[1])?,
            SetOp::All => self.over_elements(at, Quantifier::Forall, set, &args[1])?,
            SetOp::Count => self.over_elements(at, Quantifier::Count, set, &args[1])?,
            SetOp::First => self.some_key(e, op.into(), &Value::Set(set), Some(Side::Smallest))?,
            SetOp::Map => self.mapped_set(e, &Value::Set(set), &args[1])?,
        })
    }

    /// The value of an expression that is a set.
    pub(super) fn set(&mut self, e: &'a Expr) -> Lowered<Option<Term>> {
        let value = self.eval(e)?;
        self.as_set(e.at, value)
    }
    fn as_set(&self, at: Pos, value: Value) -> Lowered<Option<Term>> {
        match value {
            Value::Set(set) => Ok(set),
            _ if self.lattice_element(&value).is_some() => trouble(
                at,
                "set operations are unsupported on the type that instantiates a `JoinSemilattice` \
                 parameter",
            ),
            other => trouble(at, other.is_not("a set")),
        }
    }

    /// The sort of the elements of a set of this type, if the set is a single term.
    fn elements_of(&self, ty: &Ty) -> Option<Sort> {
        symbols::element_sort(&self.key_sort(Pos::default(), ty).ok()?)
    }
    fn holds_records(&self, ty: &Ty) -> bool {
        self.key_sort(Pos::default(), ty).is_ok_and(|sort| symbols::element_sort(&sort).is_none())
    }

    pub(super) fn contains(&mut self, set: Option<Term>, element: Term) -> Term {
        let Some(set) = set else { return self.terms().bool(false) };
        let inside = member(self.terms(), element, set);
        self.here(inside)
    }

    /// `ctx.choose_from(set)`: a new function of the process, of which only
    /// `(∃e. e ∈ set) ⇒ choice(i) ∈ set` is known.
    pub(super) fn any_element(&mut self, call: &Expr, set: &'a Expr) -> Lowered<Value> {
        let op = Builtin::from(ContextOp::ChooseFrom);
        let Some(sort) = self.elements_of(&set.ty) else {
            let records = self.eval(set)?;
            return self.some_key(call, op, &records, None);
        };
        let Some(set) = self.set(set)? else { return Ok(Value::none(self.terms())) };
        let scope = self.scope.clone();
        let terms = self.terms();
        let sorts: Vec<Sort> =
            scope.iter().map(|variable| terms.variable_sort(*variable)).collect();
        let arguments: Vec<Term> = scope.iter().map(|variable| terms.var(*variable)).collect();
        let about = terms.declare("choice", &sorts, sort, Role::Aggregate);
        let (chosen, variable) = (terms.app(about, &arguments), terms.variable("e", sort));
        let any = terms.var(variable);
        let (has_chosen, has_any) = (terms.member(chosen, set), terms.member(any, set));
        let has_some = self.world.has_element(variable, has_any);
        let terms = self.terms();
        let axiom = terms.implies(has_some, has_chosen);
        let axiom = terms.forall(&scope, axiom);
        let (formula, has_some) = (terms.renamed(axiom), terms.renamed(has_some));
        self.world.facts.push(Fact { about, label: Origin::Axiom(op.name()).to_string(), formula });
        let is_some = self.here(has_some);
        Ok(Value::where_some(self.terms(), &call.ty, is_some, Value::Scalar(chosen)))
    }

    /// The value of `e`, which is `Set::of([a, b, ..])`.
    pub(super) fn set_of(&mut self, e: &Expr, elements: &'a [Expr]) -> Lowered<Value> {
        let Some(sort) = self.elements_of(&e.ty) else {
            return elements.iter().try_fold(Value::Set(None), |set, element| {
                let element = self.eval(element)?;
                let one = self.single(e.at, &self.key_sort(e.at, &e.ty)?, &element, Value::Unit)?;
                self.united(e.at, set, one)
            });
        };
        let elements = elements.iter().map(|e| self.scalar(e)).collect::<Lowered<Vec<_>>>()?;
        if elements.is_empty() {
            return Ok(Value::Set(None));
        }
        let terms = self.terms();
        let variable = terms.variable("e", sort);
        let e = terms.var(variable);
        let cases: Vec<Term> = elements.into_iter().map(|x| terms.eq(e, x)).collect();
        let body = terms.or(cases);
        Ok(Value::Set(Some(terms.comprehension(variable, body))))
    }

    /// Replaces the set at the place `args[0]`. `changed` gets the old set and the singleton of
    /// `args[1]`.
    fn change(
        &mut self,
        at: Pos,
        args: &'a [Expr],
        changed: fn(&mut Terms, Option<Term>, Term) -> Option<Term>,
    ) -> Lowered<Value> {
        // The place is read after the argument, which may assign to it.
        let (element, set) = (self.scalar(&args[1])?, self.set(&args[0])?);
        let Some(sort) = self.elements_of(&args[0].ty) else {
            return trouble(at, format!("{} is unsupported", args[0].ty));
        };
        let one = self.terms().singleton(element, sort);
        let set = changed(self.terms(), set, one);
        self.assign(&args[0], Value::Set(set))?;
        Ok(Value::Unit)
    }

    /// An operation on two sets; `None` if the first is the literal ∅.
    fn combined(
        &mut self,
        a: Option<Term>,
        b: Option<Term>,
        combine: fn(&mut Terms, Term, Term) -> Term,
    ) -> Option<Term> {
        let (a, terms) = (a?, self.terms());
        let b = b.unwrap_or_else(|| terms.empty_set(element_sort(terms, a)));
        Some(combine(terms, a, b))
    }

    pub(super) fn over_elements(
        &mut self,
        at: Pos,
        quantifier: Quantifier,
        set: Option<Term>,
        test: &'a Expr,
    ) -> Lowered<Value> {
        let terms = self.terms();
        let Some(set) = set else {
            return Ok(match quantifier {
                Quantifier::Forall => Value::Scalar(terms.bool(true)),
                Quantifier::Exists => Value::Scalar(terms.bool(false)),
                Quantifier::Count => Value::Scalar(terms.int(0)),
                Quantifier::Collect => Value::Set(None),
            });
        };
        let variable = terms.variable("e", element_sort(terms, set));
        let e = terms.var(variable);
        let inside = terms.member(e, set);
        Ok(match self.quantify(at, quantifier, &[variable], inside, closure(test)?)? {
            Value::Scalar(result) => Value::Scalar(self.world.spelled_out(result)),
            collected => collected,
        })
    }
}

fn element_sort(terms: &Terms, set: Term) -> Sort {
    terms.sort(set).element().expect("the term of a set has a set sort")
}
