//! Method calls and field accesses that wait until the type of their receiver is known.

use super::{Arg, Inference, Inferred, Pending, SortError, Ty};
use crate::ir::Expr;
use heardof_builtins::{Builtin, Owner};

impl<'a> Inference<'a> {
    /// Postpones a method call or field access, and returns the unknown that stands for its type.
    pub(super) fn postpone(&mut self, name: &'a str, receiver: Ty, call: Option<(&'a Expr, Vec<Arg>)>) -> Ty {
        let result = self.solver.fresh();
        self.pending.push(Pending { name, receiver, call, result: result.clone(), function: self.function.clone(), at: self.at });
        result
    }

    /// Calls that waited, until nothing changes; what is then still unknown is an error.
    pub(super) fn settle(&mut self) -> Inferred<()> {
        self.resolve_pending()?;
        let Some(call) = self.pending.first() else { return Ok(()) };
        let message = format!("the sort of the receiver of `{}` is not known; write the type on the closure", call.name);
        Err(SortError { function: call.function.clone(), at: call.at, message })
    }

    /// Infers the calls that waited, until the receivers of all that remain are unknown.
    pub(super) fn resolve_pending(&mut self) -> Inferred<()> {
        loop {
            let waiting = std::mem::take(&mut self.pending);
            let before = waiting.len();
            for call in waiting {
                (self.function, self.at) = (call.function.clone(), call.at);
                let receiver = self.solver.resolve(&call.receiver);
                if self.must_wait(&receiver, call.name) {
                    self.pending.push(call);
                    continue;
                }
                let ty = match &call.call {
                    Some((e, args)) => self.method(e, call.name, &receiver, args),
                    None => self.field(&receiver, call.name),
                };
                let fits = ty.and_then(|ty| self.unify(&ty, &call.result));
                self.pass_over(fits)?;
            }
            if self.pending.is_empty() || self.pending.len() == before {
                return Ok(());
            }
        }
    }

    /// Whether the meaning of `receiver.name` depends on a type that is still unknown. All integer types share `min` and `max`.
    pub(super) fn must_wait(&self, receiver: &Ty, name: &str) -> bool {
        matches!(receiver, Ty::Var(_))
            && self.solver.name(receiver).is_none()
            && !(self.solver.is_integer(receiver) && Builtin::find(Owner::Value, name).is_some())
    }
}
