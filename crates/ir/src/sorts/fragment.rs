//! Inference for one expression that is printed out of its context.
//!
//! Its free variables may have unknown types, and it need not be well typed. The result is never
//! evaluated or proved.

use super::pending::Use;
use super::resolution::{Callee, Resolution};
use super::{SortError, Ty, solve};
use heardof_builtins::{Builtin, Owner};
use heardof_model::ir::{Algorithm, Function};

/// Resolves `algorithm` and the body of `fragment`. `params` are the types of its first parameters;
/// the others are inferred.
pub(crate) fn resolve<'a>(
    algorithm: &'a Algorithm,
    fragment: &'a Function,
    mut params: Vec<Ty>,
) -> Result<Resolution<'a>, SortError> {
    let mut inference = solve(algorithm)?;
    inference.resolution.fragment = Some(fragment);
    inference.passed = Some(vec![]);
    params.resize_with(fragment.params.len(), || inference.solver.fresh());
    inference.one(fragment, params, Ty::Unit)?;
    if inference.settle().is_err() {
        // The calls that still wait have a free variable as their receiver, which is taken to be a
        // value.
        for pending in &inference.pending {
            let Use::Method(call, name, args) = &pending.what else { continue };
            let owners = [
                Owner::Set,
                Owner::Option,
                Owner::Map,
                Owner::Integer,
                Owner::Phase,
                Owner::Pid,
                Owner::Value,
            ];
            let mut named = owners.into_iter().filter_map(|owner| Builtin::find(owner, name));
            let builtin =
                named.find(|op| op.signature().parameters.len() == args.len()).map(Callee::Builtin);
            let helper = inference.methods.contains(*name).then_some(Callee::Helper(name));
            inference
                .resolution
                .callees
                .extend(helper.or(builtin).map(|callee| (std::ptr::from_ref(*call), callee)));
        }
    }
    Ok(inference.finish())
}
