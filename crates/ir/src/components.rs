//! Algorithms inside other algorithms.
//!
//! Assembly *flattens* a composed algorithm: the round `Collect` of the component `Agree` becomes
//! the ordinary round `Agree.Collect`, so every tool can run it. Only generated names contain a
//! dot. The component itself is stored beside them, for [`with_contracts`].
//!
//! The argument for soundness is in `docs/reasons/components.md`.

mod contract;
pub(crate) mod direct;
pub(crate) mod generic;
pub(crate) mod import;
pub(crate) mod rounds;
pub(crate) mod substitution;
mod texts;

pub use contract::{Clause, Contract, standalone, with_claimed_contracts, with_contracts};

use crate::inflow::Inflow;
use crate::sorts::{SortError, Ty};
use crate::typed::{Expr, Node, Typed};
use heardof_model::ir::text::parse_functions;
use heardof_model::ir::{Algorithm, Boundary, Component, Function, Pos, SpecKind};

/// The names of the functions that supply the inflows of a component, also of those that are not
/// written.
pub(crate) fn suppliers(component: &Component, outer: &Algorithm) -> Vec<String> {
    let is_own = |it: &Inflow| *it != Inflow::Request || component.can_have_own_requests(outer);
    Inflow::ALL.into_iter().filter(is_own).map(|inflow| component.member(inflow.name())).collect()
}

/// Whether one of these helpers of the `outer` algorithm may depend on the component's field.
pub fn is_read_by(component: &Component, outer: &Typed, helpers: &[&str]) -> bool {
    let state = Ty::of(&outer.source.state);
    let reads = |e: &Expr| match &e.node {
        _ if e.children().iter().all(|part| part.ty != state) => false,
        Node::Field(_, member) => member.name == component.field,
        // These only pass the state on.
        Node::Call(..) | Node::Block(_) => false,
        _ => true,
    };

    let roots = outer.helpers.iter().filter(|helper| helpers.contains(&helper.name.as_str()));
    outer.reachable(roots).into_iter().any(|body| body.any(&reads))
}

/// Whether a round or a function was generated for a component.
pub fn is_generated(name: &str) -> bool {
    name.contains('.')
}

/// Whether the phase has rounds of a component.
pub fn is_composed(algorithm: &Algorithm) -> bool {
    algorithm.rounds.iter().any(|round| is_generated(&round.name))
}

/// What a mark calls a round: `Agree` for `Agree.Collect`.
pub fn written_name(round: &str) -> &str {
    round.split_once('.').map_or(round, |(component, _)| component)
}

/// Replaces each component that a mark names by its rounds.
pub fn expand_marks(algorithm: &mut Algorithm) {
    for spec in &mut algorithm.specs {
        let (SpecKind::Lemma { rounds: named }
        | SpecKind::Invariant(Boundary::Before(named))
        | SpecKind::Liveness { rounds: named, .. }
        | SpecKind::Fair { rounds: named, .. }
        | SpecKind::Progress { before: named, .. }) = &mut spec.kind
        else {
            continue;
        };

        for name in std::mem::take(named) {
            let rounds = algorithm.rounds.iter().map(|round| &round.name);
            let inside = rounds.filter(|round| is_generated(round) && written_name(round) == name);
            let inside = Vec::from_iter(inside.cloned());
            named.extend(if inside.is_empty() { vec![name] } else { inside });
        }
    }
}

/// Parses a generated function.
pub(crate) fn function(text: &str) -> Function {
    parse_functions(text).expect("generated text parses").remove(0)
}

pub(crate) fn error_at(function: &Function, message: String) -> SortError {
    let at = function.body.as_ref().map_or(Pos::default(), |body| body.at);
    SortError { function: function.name.clone(), at, message }
}
