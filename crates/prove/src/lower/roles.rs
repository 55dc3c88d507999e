//! The process that `Roles::only` returns: one symbol for each role, whichever formula asks.
//!
//! ```text
//! (∃p. roles(p) = Store) ⇒ roles(only) = Store
//! ```
//!
//! The body of the function gives the condition that the role has exactly one process, and then this
//! is that process. Its own result would be a new symbol at each call, with an order on processes.

use super::eval::{Eval, trouble};
use super::members::Candidates;
use super::sources::Revision;
use super::substitute::substitute;
use super::value::Value;
use super::world::{Helper, Lowered};
use crate::term::{Sort, TermNode};
use heardof_core::ir::Pos;
use heardof_core::ir::components::is_generated;
use heardof_core::roles;
use heardof_core::typed::Function;

const ONLY: &str = "Roles::only";

impl Eval<'_, '_> {
    /// The result of this call, if `function` is `Roles::only`.
    pub(super) fn only_member(
        &mut self,
        function: &Function,
        arguments: &[Value],
    ) -> Lowered<Option<Value>> {
        let parameters = &self.world.algorithm.source.parameters;
        let at = Pos::default();
        // Late messages and the assertions about calls copy functions under longer names.
        let is_copy = self.world.sources.revision == Revision::Current
            && function.name.strip_suffix(ONLY).is_some_and(is_generated);
        let [_, Value::Enum(_, wanted, _), ..] = arguments else { return Ok(None) };
        if function.name != ONLY && !is_copy || !roles::is_library(ONLY, parameters) {
            return Ok(None);
        }
        if let Some(known) = self.world.rotations.get(&Helper::Member(*wanted)).copied() {
            return Ok(Some(Value::Scalar(self.terms().constant(known))));
        }

        // The parameters have the only value of the type `Roles`.
        let terms = &mut self.world.terms;
        let variable = terms.variable("p", Sort::Process);
        let process = terms.var(variable);
        let role = self.world.parameters.role().map(|role| role.at(terms, &[process]));
        let Some(Value::Enum(_, role, _)) = role else {
            return trouble(at, "the parameters have no roles");
        };

        let guard = terms.eq(role, *wanted);
        let candidates = Candidates { variables: &[variable], guard, rank: None };
        // The choice depends on no variable around the call, unless the role does.
        let scope = std::mem::take(&mut self.scope);
        let chosen = self.choose(at, "only", candidates);
        self.scope = scope;

        let member = substitute(self.terms(), process, &chosen?.binding);
        if let TermNode::App(symbol, around) = self.world.terms.node(member)
            && around.is_empty()
        {
            self.world.rotations.insert(Helper::Member(*wanted), *symbol);
        }
        Ok(Some(Value::Scalar(member)))
    }
}
