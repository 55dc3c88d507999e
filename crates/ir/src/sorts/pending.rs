//! Uses of a value that wait until its type is known: method calls, fields, indices, `!`, iteration
//! and `collect`.

use super::{Arg, Inference, Inferred, SortError, Ty};
use heardof_builtins::{Builtin, Derived, DerivedOwner, Owner};
use heardof_model::ir::{Expr, Op};

/// What is done with a value.
pub(super) enum Use<'a> {
    Field(&'a str),
    Method(&'a Expr, &'a str, Vec<Arg>),
    /// With the type of the index.
    Index(Ty),
    Not,
    /// `*` or `/`, with the type of the right operand.
    Product(Op, Ty),
    /// `copied()` or `cloned()`
    Copied,
    /// The value is the argument of `u8::from`.
    ToByte,
    /// The result is the type of the items.
    Iteration,
    /// The value is the result of `collect`, and the result of the use is the type of the items.
    Collection,
}

/// A use that waits.
pub(super) struct Pending<'a> {
    pub(super) what: Use<'a>,
    receiver: Ty,
    result: Ty,
    function: String,
    at: heardof_model::ir::Pos,
}

impl<'a> Inference<'a> {
    /// The type of a use of `receiver`. If the use has to wait, it is an unknown.
    pub(super) fn used(&mut self, receiver: &Ty, what: Use<'a>) -> Inferred<Ty> {
        let receiver = self.solver.resolve(receiver);
        if self.must_wait(&receiver, &what) {
            let result = self.solver.fresh();
            self.pending.push(Pending {
                what,
                receiver,
                result: result.clone(),
                function: self.function.clone(),
                at: self.at,
            });
            return Ok(result);
        }
        self.use_now(&receiver, what)
    }

    fn use_now(&mut self, receiver: &Ty, what: Use<'a>) -> Inferred<Ty> {
        match what {
            Use::Field(name) => self.field(receiver, name),
            Use::Method(e, name, args) => self.method(e, name, receiver, &args),
            Use::Index(index) => self.element(receiver, &index),
            Use::Not => self.negation(receiver),
            Use::Product(op, right) => self.product(receiver, op, &right),
            Use::Copied if let Ty::Set(element) = receiver => Ok(Ty::iterator((**element).clone())),
            Use::Copied => Ok(receiver.clone()),
            Use::ToByte if *receiver == Ty::Bool => Ok(Ty::Unit),
            Use::ToByte => self.unify(receiver, &Ty::Word("u8")).map(|()| Ty::Unit),
            Use::Iteration => self.item(receiver),
            Use::Collection => self.collected(receiver),
        }
    }

    /// Uses that waited, until nothing changes; what is then still unknown is an error.
    pub(super) fn settle(&mut self) -> Inferred<()> {
        self.resolve_pending()?;
        let Some(first) = self.pending.first() else { return Ok(()) };
        let collects = self.pending.iter().find(|pending| matches!(pending.what, Use::Collection));
        let first = collects.unwrap_or(first);
        let message = match first.what {
            Use::Field(name) | Use::Method(_, name, _) => {
                format!(
                    "the sort of the receiver of `{name}` is not known; write the type on the \
                     closure"
                )
            }
            Use::Collection => "the result of `collect` has no known type; write it, as in \
                                `collect::<Vec<_>>()`"
                .to_string(),
            Use::Index(_)
            | Use::Not
            | Use::Product(..)
            | Use::Copied
            | Use::ToByte
            | Use::Iteration => {
                "the type of this value is not known; write it on the variable".to_string()
            }
        };
        Err(SortError { function: first.function.clone(), at: first.at, message })
    }

    /// Infers the uses that waited, until the receivers of all that remain are unknown.
    pub(super) fn resolve_pending(&mut self) -> Inferred<()> {
        loop {
            let mut has_progressed = false;
            for pending in std::mem::take(&mut self.pending) {
                let receiver = self.solver.resolve(&pending.receiver);
                if self.must_wait(&receiver, &pending.what) {
                    self.pending.push(pending);
                    continue;
                }
                has_progressed = true;
                (self.function, self.at) = (pending.function, pending.at);
                let fits = self
                    .use_now(&receiver, pending.what)
                    .and_then(|ty| self.unify(&ty, &pending.result));
                self.pass_over(fits)?;
            }
            if !has_progressed
                && !self.assume_no_set()?
                && !self.assume_receiver()
                && !self.assume_numbers()?
            {
                return Ok(());
            }
        }
    }

    /// Takes a product whose operands stay unknown for one of numbers. False if none waits.
    fn assume_numbers(&mut self) -> Inferred<bool> {
        let is_product = |pending: &Pending<'_>| matches!(pending.what, Use::Product(..));
        let Some(first) = self.pending.iter().position(is_product) else { return Ok(false) };
        let pending = self.pending.remove(first);
        self.function = pending.function;
        self.at = pending.at;

        let fits = self
            .use_now(&pending.receiver, pending.what)
            .and_then(|ty| self.unify(&ty, &pending.result));
        self.pass_over(fits).map(|()| true)
    }

    /// Takes a `copied` whose receiver stays unknown for the identity. False if none waits. If the
    /// receiver becomes a set after all, the final inference sees the call and reports a mismatch.
    fn assume_no_set(&mut self) -> Inferred<bool> {
        let is_copied = |pending: &Pending<'_>| matches!(pending.what, Use::Copied);
        let Some(first) = self.pending.iter().position(is_copied) else { return Ok(false) };
        let pending = self.pending.remove(first);
        self.function = pending.function;
        self.at = pending.at;

        let fits = self.unify(&pending.receiver, &pending.result);
        self.pass_over(fits).map(|()| true)
    }

    /// A text without written types indexes only systems and negates only conditions. False if no
    /// such use waits.
    fn assume_receiver(&mut self) -> bool {
        let is_derived = |receiver: &Ty| {
            self.pending
                .iter()
                .any(|other| self.solver.resolve(&other.result) == self.solver.resolve(receiver))
        };
        let assumed = |pending: &Pending<'_>| match pending.what {
            Use::Index(_) if !is_derived(&pending.receiver) => {
                Some((pending.receiver.clone(), Ty::System))
            }
            Use::Not => Some((pending.receiver.clone(), Ty::Bool)),
            _ => None,
        };
        let mut candidates: Vec<(Ty, Ty)> = self.pending.iter().filter_map(assumed).collect();
        candidates.sort_by_key(|(_, ty)| *ty != Ty::System);
        candidates.first().is_some_and(|(receiver, ty)| self.solver.unify(receiver, ty))
    }

    /// Whether the meaning of the use depends on a type that is still unknown. All integer types
    /// share `min`, `max` and the operators.
    fn must_wait(&self, receiver: &Ty, what: &Use<'_>) -> bool {
        let suits_every_integer = match what {
            Use::Method(_, name, _) => {
                name.starts_with('$')
                    || Builtin::find(Owner::Value, name).is_some()
                    || Derived::find(DerivedOwner::Value, name).is_some()
            }
            Use::Product(op, right) => return self.is_product_open(receiver, *op, right),
            Use::Field(_) => false,
            Use::Index(_)
            | Use::Not
            | Use::Copied
            | Use::ToByte
            | Use::Iteration
            | Use::Collection => true,
        };
        matches!(receiver, Ty::Var(_))
            && self.solver.name(receiver).is_none()
            && !(suits_every_integer && self.solver.is_integer(receiver))
    }
}
