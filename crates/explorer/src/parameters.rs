//! The parameters that an algorithm admits. Example: with `n > 3f` and four processes, `f` is 0 or 1.

use heardof_check::options::parameter_values;
use heardof_core::ir::explain::{Place, explain_expr};
use heardof_core::ir::{Algorithm, SpecKind};
use heardof_core::machine::Subject;
use heardof_core::{Bounds, Datum, Machine};

/// The parameters that n processes may have, with those given. There are none if the others cannot
/// be enumerated.
pub fn admissible<'a>(
    machine: &'a dyn Machine,
    n: usize,
    given: &'a [(String, Datum)],
) -> impl Iterator<Item = Datum> + 'a {
    let a = machine.algorithm();
    let all = parameter_values(&a.parameters, &Bounds { n, values: n, phases: 1, nat: n }, given)
        .unwrap_or_default();
    all.into_iter().filter(move |d| {
        let mut resilience =
            a.specs.iter().enumerate().filter(|(_, s)| s.kind == SpecKind::Resilience);
        resilience.all(|(k, _)| machine.holds(k, Subject::Size(n, d)) == Ok(true))
    })
}

/// What the parameters must satisfy, in the papers' notation; empty if they may be anything.
pub fn constraint(a: &Algorithm) -> String {
    let formula = |s: &heardof_core::ir::SpecText| match &s.function.body {
        Ok(body) => explain_expr(a, Place::Spec(s), body),
        Err(native) => format!("{}, which is native: {native}", s.name),
    };
    a.specs
        .iter()
        .filter(|s| s.kind == SpecKind::Resilience)
        .map(formula)
        .collect::<Vec<_>>()
        .join(" and ")
}

/// Whether a number in the parameters is 0, as a bound on faults may be.
pub fn has_zero(parameters: &Datum) -> bool {
    match parameters {
        Datum::Nat(number) => *number == 0,
        Datum::Struct(_, _, values) => values.iter().any(has_zero),
        _ => false,
    }
}
