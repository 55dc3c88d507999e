//! Finds calls of the user's own `clone`, `min`, `*` and the like, which the IR would take for the
//! standard ones, and calls that change what may not change.

use super::resolution::Resolution;
use super::{Inference, Inferred, SortError};
use heardof_model::datum::Sort;
use heardof_model::declarations::Declarations;
use heardof_model::ir::ascription::Mark;
use heardof_model::ir::{Algorithm, Expr, ExprNode, Function};

/// Refuses a call that changes an operand which the source has not marked as a place that may
/// change there.
pub(super) fn check_changed_places<'a>(
    functions: impl IntoIterator<Item = &'a Function>,
    resolution: &Resolution<'_>,
) -> Inferred<()> {
    let mut errors = vec![];
    for function in functions {
        let Ok(body) = &function.body else { continue };
        body.walk(&mut |e| {
            if resolution.changed(e).into_iter().any(|place| place.has_mark(&Mark::ReadLater)) {
                let message = "this changes a value that a closure or the enclosing expression \
                               reads afterwards; make the change in a statement before it";
                errors.push(SortError {
                    function: function.name.clone(),
                    at: e.at,
                    message: message.into(),
                });
            }
            if let ExprNode::Call(name, _) | ExprNode::Method(name, ..) = &e.node
                && resolution.builtin(e).is_none()
                && resolution.changed(e).into_iter().any(|place| !place.has_mark(&Mark::Changeable))
            {
                let name = name.trim_start_matches('$');
                let help = "call it in a statement of its own, on the state in `update` or a `let \
                            mut` variable; for a closure write a `for` loop";
                let message = format!("`{name}` changes a value that cannot change here; {help}");
                errors.push(SortError { function: function.name.clone(), at: e.at, message });
            }
        });
    }
    errors.into_iter().next().map_or(Ok(()), Err)
}

impl Inference<'_> {
    /// Refuses an operation that the IR erases or takes for a built-in one, where rustc calls the
    /// user's code.
    pub(super) fn check_own_operations(
        &self,
        algorithm: &Algorithm,
        declarations: &Declarations,
    ) -> Inferred<()> {
        let mut errors = vec![];
        for function in algorithm.all_functions() {
            let Ok(body) = &function.body else { continue };
            body.walk(&mut |e| {
                if let Some((of, operation)) = self.own_operation(e, declarations) {
                    let help = "name the field, or write a `#[pure] fn` for what it does";
                    let message = format!(
                        "`{of}` has its own `{operation}`, which the tools cannot read; {help}"
                    );
                    errors.push(SortError { function: function.name.clone(), at: e.at, message });
                }
            });
        }
        errors.into_iter().next().map_or(Ok(()), Err)
    }

    /// The type and the operation, if `e` applies one that the type defines itself.
    fn own_operation<'e>(
        &self,
        e: &'e Expr,
        declarations: &Declarations,
    ) -> Option<(&'static str, &'e str)> {
        let named = |e: &Expr| self.solver.resolve(self.resolution.ty(e)?).users_name();
        if let ExprNode::Method(name, receiver, _) = &e.node {
            let is_built_in = self.resolution.helper(e).is_none();
            return named(receiver)
                .filter(|of| is_built_in && declarations.defines(of, name))
                .map(|of| (of, name.as_str()));
        }
        let (Mark::Erased { operation, is_never_standard }, receiver) = e.mark()? else {
            return None;
        };
        let of = named(receiver)?;
        // A wrapper compares like its only field, which it is assumed to dereference to.
        let unwraps = operation == "*"
            && matches!(self.structs.get(of), Some(Sort::Struct(_, fields)) if fields.len() == 1);
        let is_own = declarations.defines(of, operation)
            || self.signatures.contains_key(&format!("{of}::{operation}"));
        (is_own || *is_never_standard && !unwraps).then_some((of, operation))
    }
}
