//! The types of indexing, iteration, `collect` and loops.

use super::pending::Use;
use super::{Arg, Demand, Inference, Inferred, SortError, Ty};
use crate::injected_bug::{Bug, injected};
use heardof_model::Sort;
use heardof_model::ir::ascription::Mark;
use heardof_model::ir::{Algorithm, Expr, ExprNode};
use std::cell::RefCell;

const ARRAY_DEFAULT: &str =
    "this default may be that of an array or of a `Vec`; write the value: `[x; N]` or `Vec::new()`";

/// The type of the items of a `for` loop over a value of this type.
pub(crate) fn item_of(ty: &Ty) -> Option<Ty> {
    if let Some(item) = ty.as_sequence().or(ty.as_iterator()) {
        return Some(item.clone());
    }
    match ty.as_btree().unwrap_or(ty) {
        _ if let Some([value, _]) = ty.as_result() => Some(value.clone()),
        Ty::Option(item) | Ty::Set(item) => Some((**item).clone()),
        Ty::Map(key, value) => Some(Ty::Tuple(vec![(**key).clone(), (**value).clone()])),
        Ty::Mailbox(message) => Some(Ty::Tuple(vec![Ty::Pid, (**message).clone()])),
        _ => None,
    }
}

/// The types of the elements of the arrays in a sort.
pub(super) fn array_elements(sort: &Sort) -> Vec<Ty> {
    let found = RefCell::new(vec![]);
    sort.any(&|part| {
        found.borrow_mut().extend(part.array_len().and(part.as_sequence()).map(Ty::of));
        false
    });
    found.into_inner()
}

impl<'a> Inference<'a> {
    /// `of[index]`
    pub(super) fn element(&mut self, of: &Ty, index: &Ty) -> Inferred<Ty> {
        let (key, element) = match of.as_btree().unwrap_or(of) {
            Ty::System => (Ty::Pid, self.own.state.clone()),
            _ if let Some(element) = of.as_sequence() => (Ty::Nat, element.clone()),
            Ty::Map(key, value) if of.as_iterator().is_none() && of.as_result().is_none() => {
                ((**key).clone(), (**value).clone())
            }
            Ty::Mailbox(_) => {
                return self.fail("a mailbox cannot be indexed; write `mailbox.from(q)`");
            }
            _ => return self.fail(format!("`{}` cannot be indexed", self.solver.settled(of))),
        };
        self.unify(index, &key)?;
        Ok(element)
    }

    /// `!of`
    pub(super) fn negation(&mut self, of: &Ty) -> Inferred<Ty> {
        if self.solver.is_integer(of) || matches!(of, Ty::Nat | Ty::Word(_)) {
            self.demand(Demand::Number, of);
        } else {
            self.unify(of, &Ty::Bool)?;
        }
        Ok(of.clone())
    }

    /// The type of the items that `of` yields.
    pub(super) fn item(&mut self, of: &Ty) -> Inferred<Ty> {
        item_of(of).map_or_else(
            || {
                self.fail(format!(
                    "`{}` is neither a collection nor an iterator",
                    self.solver.settled(of)
                ))
            },
            Ok,
        )
    }

    /// The type of the items that `collect` makes this collection of.
    pub(super) fn collected(&mut self, of: &Ty) -> Inferred<Ty> {
        let is_wrapper = matches!(of, Ty::Option(_)) || of.as_result().is_some();
        match item_of(of).filter(|_| of.is_value() && !is_wrapper) {
            Some(item) => Ok(item),
            None => self.fail(format!(
                "`collect` gives a `Vec`, a set or a map here, not `{}`",
                self.solver.settled(of)
            )),
        }
    }

    pub(super) fn repetition(
        &mut self,
        source: &'a Expr,
        body: &'a Expr,
        until: Option<&'a Expr>,
    ) -> Inferred<Ty> {
        let ExprNode::Lambda(body) = &body.node else { return self.fail("a loop has a closure") };
        let source = self.expr(source)?;
        let item = self.used(&source, Use::Iteration)?;
        match self.closure(body)? {
            Arg::Closure(params, _) if params.len() == 1 => self.unify(&params[0], &item)?,
            _ => return self.fail("a loop has one pattern"),
        }
        if let Some(until) = until {
            let until = self.expr(until)?;
            self.unify(&until, &Ty::Bool)?;
        }
        Ok(Ty::Unit)
    }

    /// Notes that the default value of `ty` is needed.
    pub(super) fn needs_default(&mut self, ty: &Ty) {
        self.demand(Demand::Default, ty);
    }

    /// Arrays have the type of a `Vec`, but another default value.
    pub(super) fn check_defaults(&self) -> Inferred<()> {
        let mut defaults = self.demands.iter().filter(|demand| demand.is == Demand::Default);
        let Some(demand) = defaults.find(|demand| {
            self.may_have_array(&self.solver.settled(&demand.of), &self.array_elements)
        }) else {
            return Ok(());
        };
        Err(SortError {
            function: demand.function.clone(),
            at: demand.at,
            message: ARRAY_DEFAULT.into(),
        })
    }

    /// Refuses the default of a type parameter that a caller may instantiate with the type of an
    /// array literal.
    pub(super) fn check_generic_defaults(&self, algorithm: &Algorithm) -> Inferred<()> {
        let mut elements = vec![];
        let mut defaults = vec![];
        for function in algorithm.all_functions() {
            let Ok(body) = &function.body else { continue };
            body.walk(&mut |e| {
                let ty = || self.resolution.ty(e).map(|ty| self.solver.settled(ty));
                if e.has_mark(&Mark::Array) {
                    elements.extend(ty().as_ref().and_then(Ty::as_sequence).cloned());
                } else if e.has_mark(&Mark::GenericDefault) && !injected(Bug::GenericDefaultEmpty) {
                    defaults.extend(ty().map(|ty| (ty, &function.name, e.at)));
                }
            });
        }

        match defaults.into_iter().find(|(ty, ..)| self.may_have_array(ty, &elements)) {
            Some((_, function, at)) => {
                Err(SortError { function: function.clone(), at, message: ARRAY_DEFAULT.into() })
            }
            None => Ok(()),
        }
    }

    /// Whether the default of `ty` may contain an array of one of these types of `elements`.
    fn may_have_array(&self, ty: &Ty, elements: &[Ty]) -> bool {
        let may_be = |element: &Ty, other: &Ty| {
            other.has_unknowns() || element.has_unknowns() || other == element
        };
        match ty {
            _ if let Some(element) = ty.as_sequence() => {
                elements.iter().any(|other| may_be(element, &self.solver.settled(other)))
            }
            Ty::Tuple(items) => items.iter().any(|item| self.may_have_array(item, elements)),
            _ => false,
        }
    }
}
