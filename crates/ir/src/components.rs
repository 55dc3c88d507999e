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
mod packing;
pub(crate) mod rounds;
pub(crate) mod substitution;

pub use contract::{Clause, Contract, with_claimed_contracts, with_contracts};

use crate::inflow::Inflow;
use crate::sorts::{SortError, Ty};
use crate::typed::{Expr, Node, Typed};
use heardof_model::ir::local::COMPONENT;
use heardof_model::ir::text::parse_functions;
use heardof_model::ir::{Algorithm, Boundary, Function, Pos, Sort, SpecKind};
use std::ops::Range;

/// A component in its place.
#[derive(Clone, Debug)]
pub struct Component {
    /// The type that implements `Component` or `Copies`.
    pub name: String,
    /// The field that holds its state.
    pub field: String,
    /// The sort of the keys of copies.
    pub key: Option<Sort>,
    /// Its positions in the phase.
    pub rounds: Range<usize>,
    /// The algorithm that runs there.
    pub algorithm: Algorithm,
}

impl Component {
    /// The components of an algorithm, in the order of the phase.
    pub fn all(outer: &Algorithm) -> Vec<Component> {
        let stored = outer.generics.iter().filter(|(name, ..)| name == COMPONENT);
        stored.filter_map(|(_, text, sorts)| packing::unpack(text, sorts)).collect()
    }

    /// The name in the IR of a function that the user writes for it: `Agree::input`.
    pub fn member(&self, function: &str) -> String {
        format!("{}::{function}", self.name)
    }

    /// Whether its requests come from its function `request`, and not from the application.
    pub fn has_own_requests(&self, outer: &Algorithm) -> bool {
        self.can_have_own_requests(outer) && outer.function(&self.member("request")).is_some()
    }

    /// The names of the functions that supply its inflows, also of those that are not written.
    pub(crate) fn suppliers(&self, outer: &Algorithm) -> Vec<String> {
        let is_own = |it: &Inflow| *it != Inflow::Request || self.can_have_own_requests(outer);
        Inflow::ALL.into_iter().filter(is_own).map(|inflow| self.member(inflow.name())).collect()
    }

    fn can_have_own_requests(&self, outer: &Algorithm) -> bool {
        self.key.is_none() && ![&Sort::Unit, &outer.request].contains(&&self.algorithm.request)
    }

    /// The last argument of the functions of a component with its own requests, in the state `p`.
    fn request_argument(&self, outer: &Algorithm) -> String {
        let call = || format!("(call {} p)", self.member("request"));
        self.has_own_requests(outer).then(call).unwrap_or_default()
    }

    /// Whether one of these helpers of the `outer` algorithm may depend on the component's field.
    pub fn is_read_by(&self, outer: &Typed, helpers: &[&str]) -> bool {
        let state = Ty::of(&outer.source.state);
        let reads = |e: &Expr| match &e.node {
            _ if e.children().iter().all(|part| part.ty != state) => false,
            Node::Field(_, member) => member.name == self.field,
            // These only pass the state on.
            Node::Call(..) | Node::Block(_) => false,
            _ => true,
        };

        let roots = outer.helpers.iter().filter(|helper| helpers.contains(&helper.name.as_str()));
        outer.reachable(roots).into_iter().any(|body| body.any(&reads))
    }

    /// The last argument of the functions of a copy.
    fn key_argument(&self) -> &'static str {
        if self.key.is_some() { "$key" } else { "" }
    }

    /// The component's parameters, given the text of those of `outer`.
    fn parameters(&self, outer: &Algorithm, given: &str) -> String {
        let written = self.member("parameters");
        match outer.function(&written) {
            Some(_) => format!("(call {written} {given} {})", self.key_argument()),
            None if self.algorithm.parameters == Sort::Unit => "(unit)".into(),
            None => given.into(),
        }
    }

    /// The component's state inside the outer state `p`, or `initial` before its first update.
    fn state_or(&self, p: &str, initial: &str) -> String {
        let mut stored = format!("(field {p} {})", self.field);
        if self.key.is_some() {
            stored = format!("(method get {stored} $key)");
        }
        format!("(match {stored} (arm (pv Some ((0 state))) state) (arm (pv None ()) {initial}))")
    }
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
