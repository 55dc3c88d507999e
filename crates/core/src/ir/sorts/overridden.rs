//! Finds calls of the user's own `clone`, `min`, `*` and the like, which the IR would take for the standard ones.

use super::{Inference, Inferred, SortError, Ty};
use crate::datum::Sort;
use crate::declarations::Declarations;
use crate::ir::ascription::Erased;
use crate::ir::{Algorithm, Expr, ExprNode};
use heardof_builtins::{Builtin, Owner};

impl Inference<'_> {
    /// Refuses an operation that the IR erases or takes for a built-in one, where rustc calls the user's code.
    pub(super) fn check_own_operations(&self, algorithm: &Algorithm, declarations: &Declarations) -> Inferred<()> {
        let mut errors = vec![];
        for function in algorithm.all_functions() {
            let Ok(body) = &function.body else { continue };
            body.walk(&mut |e| {
                if let Some((of, operation)) = self.own_operation(e, declarations) {
                    let help = "name the field, or write a `#[pure] fn` for what it does";
                    let message = format!("`{of}` has its own `{operation}`, which the tools cannot read; {help}");
                    errors.push(SortError { function: function.name.clone(), at: e.at, message });
                }
            });
        }
        errors.into_iter().next().map_or(Ok(()), Err)
    }

    /// The type and the operation, if `e` applies one that the type defines itself.
    fn own_operation<'e>(&self, e: &'e Expr, declarations: &Declarations) -> Option<(&'static str, &'e str)> {
        let named = |e: &Expr| if let Ty::Named(name) = self.solver.resolve(self.resolution.ty(e)?) { Some(name) } else { None };
        if let ExprNode::Method(name, receiver, _) = &e.node {
            let is_built_in = Builtin::find(Owner::Value, name).is_some();
            return named(receiver).filter(|of| is_built_in && declarations.defines(of, name)).map(|of| (of, name.as_str()));
        }
        let (erased, receiver) = Erased::of(&e.node)?;
        let of = named(receiver)?;
        // A wrapper compares like its only field, which it is assumed to dereference to.
        let unwraps = erased.is_dereference() && matches!(self.structs.get(of), Some(Sort::Struct(_, fields)) if fields.len() == 1);
        (declarations.defines(of, erased.operation) || erased.is_never_standard && !unwraps).then_some((of, erased.operation))
    }
}
