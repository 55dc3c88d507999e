//! Enters a claim as the user has written it. The tools wrap the claim of an object, and the goal
//! of each process, in a quantifier that the source lacks.
//!
//! Example: `fn rising(old: &Lock, new: &Lock)` is entered with `old` and `new` bound to the
//! objects around the last step.

use super::code::Code;
use super::scope::{Binding, Origin, Scope};
use crate::expression::Systems;
use crate::object::Parameter;
use heardof_core::ir::SpecKind;
use heardof_core::machine::Subject;
use heardof_core::system::SystemData;
use heardof_core::typed::{Expr, Node, Spec};
use heardof_core::{Datum, Pid, Program};

/// The written body of the claim `spec` of an object, whose parameters are then bound.
pub(super) fn of_object<'a>(
    scope: &mut Scope<'a>,
    spec: &'a Spec,
    Systems { old, now, .. }: Systems<'_>,
) -> Option<&'a Expr> {
    // The wrapper calls nothing but the claim.
    let mut call = None;
    spec.function.body.as_ref().ok()?.walk(&mut |e| {
        if let Node::Call(callee, arguments) = &e.node {
            call = Some((*callee, arguments));
        }
    });
    let (callee, arguments) = call?;
    let claim = scope.typed().function(callee);

    for (k, (variable, argument)) in claim.params.iter().zip(arguments).enumerate() {
        let parameter = match &argument.node {
            Node::Field(_, member) if member.name == "time" => Parameter::Now,
            _ if old.is_none() => Parameter::State,
            _ => *Parameter::OF_STEP.get(k)?,
        };
        let (value, code) = (parameter.value(old, now)?, Code::atom(parameter.name()));
        scope.bindings.push(Binding::new(variable.clone(), value.clone(), Some(code)));
    }
    claim.body.as_ref().ok()
}

/// The written body of a goal of each process, for the first process that misses it in all these
/// states of a `lap`. Another process may miss it only in the last one. `None` for another claim.
pub(super) fn of_starved_process<'a>(
    scope: &mut Scope<'a>,
    (program, spec): (&'a Program, &'a Spec),
    lap: &[&SystemData],
) -> Option<&'a Expr> {
    let is_goal = spec.kind == SpecKind::TerminationOfEach && !lap.is_empty();
    let (Some(variable), body) = spec.written_body().filter(|_| is_goal)? else { return None };

    let binding = |p: Pid| Binding {
        origin: Origin { values: vec![format!("{} = {p}", variable.name)], ..Origin::default() },
        ..Binding::new(variable.clone(), Datum::Pid(p), Some(Code::atom(p.to_string())))
    };
    let truth = |p: Pid, system: &SystemData| {
        let mut there = Scope::new(program, &spec.function.params, Subject::State(system))?;
        there.bindings.push(binding(p));
        there.truth(body)
    };
    let is_starved = |p: &Pid| lap.iter().all(|system| truth(*p, system) == Some(false));

    let starved = scope.processes().into_iter().find(is_starved)?;
    scope.bindings.push(binding(starved));
    Some(body)
}
