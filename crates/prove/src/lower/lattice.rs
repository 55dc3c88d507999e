//! Join-semilattices: a type parameter `L: JoinSemilattice` is a sort of values with an order `⊑`
//! of its own.
//!
//! The algorithm was instantiated with some lattice, sets of numbers say. Nothing of it may be used
//! but what the bound promises, so the sort of the parameter becomes one of which nothing is known,
//! and then
//!
//! ```text
//! below:  ∀a. a ⊑ a        ∀a, b. a ⊑ b ∧ b ⊑ a ⇒ a = b        ∀a, b, c. a ⊑ b ∧ b ⊑ c ⇒ a ⊑ c
//! a ⊔ b:  a ⊑ J ∧ b ⊑ J ∧ ∀v. a ⊑ v ∧ b ⊑ v ⇒ J ⊑ v          with J a new function of the variables in scope
//! mailbox.join(f), s.join(f):  the same for all messages, or all processes (in `mailbox`)
//! ```
//!
//! Where an algorithm has two such parameters, their elements are of one sort: two semilattices,
//! one placed above the other, form a semilattice.

use super::eval::{Eval, trouble};
use super::symbols::{LATTICE, without};
use super::value::Value;
use super::world::{Fact, Lowered, World};
use crate::injected_bug::{Bug, injected};
use crate::origin::Origin;
use crate::term::{Fun, Role, Sort, Term};
use heardof_core::Sort as Data;
use heardof_core::ir::Algorithm;
use heardof_core::typed::Expr;

/// The sorts with which the type parameters that are semilattices are instantiated.
pub(crate) fn lattices(algorithm: &Algorithm) -> Vec<Data> {
    let is_lattice = |(_, bounds, _): &&(String, String, Data)| {
        bounds.split(|c: char| !c.is_alphanumeric()).any(|b| b == "JoinSemilattice")
    };
    algorithm.generics.iter().filter(is_lattice).map(|(.., sort)| sort.clone()).collect()
}

impl World<'_> {
    /// A sort of the algorithm as the formulas represent it.
    pub(super) fn abstracted(&self, sort: &Data) -> Data {
        without(sort, &self.lattice.sorts)
    }
    /// Whether the abstraction loses track of which values of a sort occur in a state: they are
    /// inside a lattice's elements, or they are elements of one of several lattices, which share a
    /// sort in the formulas.
    pub(super) fn lattices_obscure(&self, sort: &Data) -> bool {
        let is_element = self.lattice.sorts.contains(sort);
        let mut others = self.lattice.sorts.iter().filter(|lattice| *lattice != sort);
        others.any(|lattice| {
            let is_in_state = self.algorithm.source.state.any(&|part| part == lattice);
            is_in_state && (is_element || lattice.any(&|part| part == sort))
        })
    }
    /// The order of the lattice.
    fn below(&mut self) -> Fun {
        if let Some(below) = self.lattice.below {
            return below;
        }
        let terms = &mut self.terms;
        let about = terms.declare("below", &[LATTICE, LATTICE], Sort::Bool, Role::Aggregate);
        self.lattice.below = Some(about);
        let variables = ["a", "b", "c"].map(|name| terms.variable(name, LATTICE));
        let [a, b, c] = variables.map(|v| terms.var(v));
        let [aa, ab, ba, bc, ac] =
            [[a, a], [a, b], [b, a], [b, c], [a, c]].map(|pair| terms.app(about, &pair));
        let same = terms.eq(a, b);
        let (both, chain) = (terms.and([ab, ba]), terms.and([ab, bc]));
        let (antisymmetric, transitive) = (terms.implies(both, same), terms.implies(chain, ac));
        let laws = [
            (1, "reflexive", aa),
            (2, "antisymmetric", antisymmetric),
            (3, "transitive", transitive),
        ];
        for (count, law, body) in laws {
            let formula = self.terms.forall(&variables[..count], body);
            self.facts.push(Fact { about, label: Origin::Order(law).to_string(), formula });
        }
        about
    }
    /// a ⊑ b
    pub(super) fn at_or_below(&mut self, a: Term, b: Term) -> Term {
        let below = self.below();
        self.terms.app(below, &[a, b])
    }
}

impl<'a> Eval<'_, 'a> {
    /// The term of a value that is an element of an abstract lattice.
    pub(super) fn lattice_element(&self, value: &Value) -> Option<Term> {
        match value {
            Value::Scalar(t) if self.world.terms.sort(*t) == LATTICE => Some(*t),
            _ => None,
        }
    }
    /// The other operand of `join` or `leq`.
    fn lattice_operand(&mut self, e: &'a Expr) -> Lowered<Term> {
        let value = self.eval(e)?;
        let mixed = || {
            trouble(
                e.at,
                "combining a set with an element of a `JoinSemilattice` parameter is unsupported",
            )
        };
        self.lattice_element(&value).map_or_else(mixed, Ok)
    }
    /// `a.leq(other)`
    pub(super) fn lattice_leq(&mut self, a: Term, other: &'a Expr) -> Lowered<Value> {
        let b = self.lattice_operand(other)?;
        let below = self.world.at_or_below(a, b);
        Ok(Value::Scalar(self.here(below)))
    }
    /// `a.join(other)`
    pub(super) fn lattice_join(&mut self, a: Term, other: &'a Expr) -> Lowered<Value> {
        let b = self.lattice_operand(other)?;
        // The scope is not enough: `halted` and `init` are also evaluated for a process whose
        // variable is not in it.
        let mut variables = self.scope.clone();
        for variable in [a, b].iter().flat_map(|t| self.world.terms.free(*t)) {
            if !variables.contains(variable) {
                variables.push(*variable);
            }
        }
        let sorts: Vec<Sort> =
            variables.iter().map(|v| self.world.terms.variable_sort(*v)).collect();
        let about = self.terms().declare("join", &sorts, LATTICE, Role::Aggregate);
        let arguments: Vec<Term> = variables.iter().map(|v| self.terms().var(*v)).collect();
        let joined = self.terms().app(about, &arguments);
        let bound = self.terms().variable("v", LATTICE);
        let v = self.terms().var(bound);
        let [a_joined, b_joined, a_v, b_v, joined_v] =
            [[a, joined], [b, joined], [a, v], [b, v], [joined, v]]
                .map(|[a, b]| self.world.at_or_below(a, b));
        let terms = self.terms();
        let both = terms.and([a_v, b_v]);
        let least = terms.implies(both, joined_v);
        let least = terms.forall(&[bound], least);
        let mut body = terms.and([a_joined, b_joined, least]);
        if injected(Bug::JoinIsArgument) {
            let cases = [a, b].map(|argument| terms.eq(joined, argument));
            let is_argument = terms.or(cases);
            body = terms.and([body, is_argument]);
        }
        let formula = terms.forall(&variables, body);
        let formula = terms.renamed(formula);
        self.world.facts.push(Fact { about, label: Origin::Axiom("join").to_string(), formula });
        Ok(Value::Scalar(joined))
    }
}
