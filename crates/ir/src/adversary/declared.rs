//! Collects what an algorithm declares about the adversary, and types the functions that only the
//! tools call.
//!
//! Example: `fn restart(&mut self, ctx)` becomes the helper `$process::restart`.

use crate::components::import::state_parameter;
use crate::components::substitution::template;
use crate::sorts::{Ty, written};
use heardof_model::declarations::{Declarations, Filling};
use heardof_model::ir::reserved::RESTART;
use heardof_model::ir::{Adversary, Algorithm, Expr, Function};

/// Records what `impl Process`, the marks of the state and the specification declare. Returns
/// `restart` as a helper.
pub(crate) fn declare(
    algorithm: &mut Algorithm,
    is_late: bool,
    restart: Option<Function>,
    declarations: &Declarations,
) -> Option<Function> {
    let mut adversary =
        Adversary { is_late, may_restart: restart.is_some(), ..Adversary::default() };
    for (field, filling) in declarations.filled_fields(&algorithm.type_name) {
        match filling {
            Filling::Sent(round) => adversary.histories.push((round.clone(), field.into())),
            Filling::Restarts => adversary.counters.push(field.into()),
        }
    }

    // A limit without `restart` is an error, which the extension reports.
    let is_declared =
        adversary != Adversary::default() || algorithm.restart_limits().next().is_some();
    algorithm.adversary = is_declared.then_some(adversary);

    // Nothing calls it yet, so it states its own types.
    let mut restart = restart?;
    restart.name = RESTART.into();
    if let (Ok(body), [_, _]) = (&mut restart.body, restart.params.as_slice()) {
        let state = state_parameter(&mut restart.params);
        let ty = written(&Ty::of(&algorithm.state));
        let text = format!(
            "(ascribe-variable 0 \"{ty}\" (ascribe-variable 1 \"Context\" \
             (changing #0 (block #1 (unit)))))"
        );
        let at = body.at;
        *body = template(&text, &[&state, body]);
        body.at = at;
    }
    Some(restart)
}

/// `function` as a helper that nothing calls, and that therefore states its own types.
pub(crate) fn uncalled(
    mut function: Function,
    name: String,
    params: &[Ty],
    result: &Ty,
) -> Function {
    let mut text = format!("(ascribe \"{}\" #0)", written(result));
    for (position, ty) in params.iter().enumerate() {
        text = format!("(ascribe-variable {position} \"{}\" {text})", written(ty));
    }

    if let Ok(body) = &mut function.body {
        *body = Expr { at: body.at, ..template(&text, &[body]) };
    }
    Function { name, ..function }
}
