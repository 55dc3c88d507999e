//! Turns an arbitrary coordinator into a parameter, which the checker enumerates and a
//! counterexample shows.
//!
//! The parameters `Q` become a struct of `Q` and a *schedule*, a map from phases to their
//! coordinators. `coordinator` looks its phase up there, and rotates beyond the schedule. Every
//! other function sees `Q` as before.
//!
//! Example: `ctx.parameters().f` becomes `ctx.parameters().parameters.f`.

use crate::sorts::SortError;
use crate::typed::source::call;
use crate::typed::{ContextOp, Effects, MapOp, OptionOp, PhaseOp, Resolution};
use heardof_model::ir::ascription::{Ascription, Subject};
use heardof_model::ir::{Algorithm, Expr, ExprNode, Function, Pat, Speaks};
use heardof_model::{Datum, Phase, Pid, Sort};

/// The name of the struct. No Rust type has a space in its name.
const NAME: &str = "Coordinator schedule";
const GIVEN: &str = "parameters";
const COORDINATORS: &str = "coordinators";

/// `algorithm` with a schedule among its parameters instead of its own `coordinator`.
///
/// # Errors
/// If its types do not fit.
pub fn scheduled(algorithm: &Algorithm) -> Result<Algorithm, SortError> {
    let resolution = Resolution::of(algorithm)?;
    let mut result = algorithm.clone();
    for (function, original) in result.all_functions_mut().zip(algorithm.all_functions()) {
        if let (Ok(body), Ok(original)) = (&mut function.body, &original.body) {
            project_reads(body, original, &resolution);
        }
    }
    let of_sizes = result
        .specs
        .iter_mut()
        .filter(|spec| spec.speaks == Speaks::Size)
        .map(|spec| &mut spec.function);
    result.faults.iter_mut().chain(of_sizes).for_each(project_last_parameter);
    let params = ["phase", "n", "all"];
    let [phase, n, all] = params.map(|name| Expr::new(ExprNode::Var(name.into())));
    let listed = Expr::new(call(MapOp::Get, [field(all, COORDINATORS), phase.clone()]));
    let body =
        Expr::new(call(OptionOp::UnwrapOr, [listed, Expr::new(call(PhaseOp::Rotate, [phase, n]))]));
    result.coordinator = Some(Function {
        name: "coordinator".into(),
        params: params.map(String::from).to_vec(),
        body: Ok(body),
    });
    let schedule = Sort::Map(Box::new(Sort::Phase), Box::new(Sort::Pid));
    result.parameters =
        Sort::Struct(NAME, vec![(GIVEN, algorithm.parameters.clone()), (COORDINATORS, schedule)]);
    Ok(result)
}

/// Whether `algorithm` is a result of [`scheduled`].
pub fn is_scheduled(algorithm: &Algorithm) -> bool {
    matches!(algorithm.parameters, Sort::Struct(NAME, _))
}

/// The sort of the parameters as the user has written it.
pub fn given_sort(algorithm: &Algorithm) -> &Sort {
    match &algorithm.parameters {
        Sort::Struct(NAME, fields) => &fields[0].1,
        sort => sort,
    }
}

/// The parameters without their schedule, if they have one.
pub fn given(parameters: &Datum) -> &Datum {
    match parameters {
        Datum::Struct(NAME, _, values) => &values[0],
        other => other,
    }
}

/// The parameters of a scheduled algorithm in which `coordinators` lead the first phases.
pub fn with_schedule(given: &Datum, coordinators: &[Pid]) -> Datum {
    let entries = coordinators
        .iter()
        .enumerate()
        .map(|(phase, p)| (Datum::Phase(Phase::new(phase)), Datum::Pid(*p)));
    Datum::Struct(
        NAME,
        &[GIVEN, COORDINATORS],
        vec![given.clone(), Datum::map(entries.collect())].into(),
    )
}

fn field(of: Expr, name: &str) -> Expr {
    Expr { at: of.at, node: ExprNode::Field(Box::new(of), name.into()) }
}

/// Makes every call of `parameters()` in `e`, a copy of `original`, return the given parameters.
fn project_reads(e: &mut Expr, original: &Expr, resolution: &Resolution<'_>) {
    for (child, original) in e.children_mut().into_iter().zip(original.children()) {
        project_reads(child, original, resolution);
    }
    if resolution.builtin(original).is_some_and(|op| {
        op.effects().contains(Effects::PARAMETERS) && op != ContextOp::IsQuorum.into()
    }) {
        *e = field(e.clone(), GIVEN);
    }
}

/// Binds the last parameter of `function` to the given parameters.
fn project_last_parameter(function: &mut Function) {
    let position = Subject::Parameter(function.params.len().saturating_sub(1));
    let (Ok(body), Some(last)) = (&mut function.body, function.params.last_mut()) else { return };
    // A written type that names the parameter by its position would now apply to the struct.
    body.remove_ascriptions(&|it| matches!(it, Ascription::Type(of, _) if *of == position));
    let pattern = Pat::Bind(std::mem::replace(last, NAME.into()));
    let binding = Expr::new(ExprNode::Let(
        pattern,
        Box::new(field(Expr::new(ExprNode::Var(NAME.into())), GIVEN)),
    ));
    *body = Expr { at: body.at, node: ExprNode::Block(vec![binding, body.clone()]) };
}
