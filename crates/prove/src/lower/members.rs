//! What all collections have in common: their members are the valuations of some variables that
//! satisfy a guard.
//!
//! Counting, choosing and collecting work on such a description. A choice is a new function of the
//! variables around it, with an axiom:
//!
//! ```text
//! ∀i. ((∃j. guard(i, j)) ⇒ guard(i, c(i))) ∧ ∀j. guard(i, j) ⇒ rank(i, j) ≤ rank(i, c(i))
//! ```
//!
//! The axiom is assumed wherever the variables around it may stand, also where control does not
//! come. It is satisfiable only because finitely many valuations satisfy the guard, so the guard
//! must never lose its bounds.

use super::eval::{Eval, trouble};
use super::nested::is_extended;
use super::substitute::{as_terms, defined, for_all, for_some, fresh, member, substitute};
use super::symbols::{Declared, LATTICE, Symbols, element_sort};
use super::value::{Map, Members, Value, at_most, keys};
use super::world::{Fact, Lowered};
use crate::origin::Origin;
use crate::term::{Role, Sort, Term, TermNode, Terms, Var};
use heardof_core::Sort as Data;
use heardof_core::ir::Pos;
use heardof_core::ir::sorts::Ty;

/// An end of an order.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) enum Side {
    Smallest,
    Largest,
}

/// Valuations to choose from.
#[derive(Clone, Copy)]
pub(super) struct Candidates<'c> {
    pub(super) variables: &'c [Var],
    pub(super) guard: Term,
    /// The chosen one is at this end of the order by this value. Ties belong to the adversary.
    pub(super) rank: Option<(&'c Value, Side)>,
}

/// The result of a choice.
pub(super) struct Chosen {
    /// Whether there is a candidate.
    pub(super) some: Term,
    /// The chosen valuation, for [`Value::substituted`].
    pub(super) binding: Vec<(Var, Term)>,
}

/// The valuations from which the elements of an image come.
struct Preimage {
    variables: Vec<Var>,
    guard: Term,
    /// The element, in terms of the variables.
    image: Vec<(Var, Term)>,
}

/// Reads `∃q. g(q) ∧ e = t(q)` as the image of g under t. The engine finds instances for q more
/// easily than for e.
fn preimage(terms: &mut Terms, variables: &[Var], guard: Term) -> Option<Preimage> {
    let TermNode::Exists(inner, body) = terms.node(guard).clone() else { return None };
    let (sources, renaming) = fresh(terms, &inner);
    let body = substitute(terms, body, &renaming);
    let (rest, image) = defined(terms, variables, body);
    (rest.is_empty() && !image.is_empty()).then(|| Preimage {
        variables: sources,
        guard: substitute(terms, body, &image),
        image,
    })
}

impl Eval<'_, '_> {
    /// The sort of a type as the formulas represent it.
    pub(super) fn data(&self, at: Pos, ty: &Ty) -> Lowered<Data> {
        let sort = self.world.algorithm.sort(ty).map(|sort| self.world.abstracted(&sort));
        sort.map_or_else(
            || trouble(at, format!("the type {ty} is not known completely; write it out")),
            Ok,
        )
    }

    /// A value of which nothing is known, for a place that control never reaches.
    pub(super) fn arbitrary(&mut self, ty: &Ty) -> Value {
        let Ok(data) = self.data(Pos::default(), ty) else { return Value::Unit };
        let of = Declared { arguments: &[], role: Role::Given };
        Symbols::declare(self.terms(), ("unreached", ""), &data, of).at(self.terms(), &[])
    }

    /// The option of this type that is `content` where `some` holds. A substitution can leave a
    /// negative number with the sort of counts, so the type decides whether −1 can stand for
    /// `None`.
    pub(super) fn option_of(&mut self, ty: &Ty, some: Term, content: Value) -> Value {
        let some = self.here(some);
        match ty {
            Ty::Option(inner) if matches!(**inner, Ty::Nat | Ty::Phase) => {
                Value::where_some(self.terms(), ty, some, content)
            }
            _ => Value::Option { some, value: Some(Box::new(content)) },
        }
    }

    /// The members of a set or map, over fresh variables; none for the literal empty one.
    pub(super) fn members(&mut self, at: Pos, collection: &Value) -> Lowered<Option<Members>> {
        let terms = self.terms();
        match collection {
            Value::Set(None) => Ok(None),
            Value::Set(Some(set)) => {
                let variable = terms.variable(
                    "e",
                    terms.sort(*set).element().expect("the term of a set has a set sort"),
                );
                let (element, set) = (terms.var(variable), terms.renamed(*set));
                let guard = member(terms, element, set);
                Ok(Some(Members {
                    variables: vec![variable],
                    guard,
                    key: Value::Scalar(element),
                    payload: Value::Unit,
                }))
            }
            Value::Map(map) => Ok(Some(map.members(terms))),
            other => trouble(at, other.is_not("a set or a map")),
        }
    }

    /// Evaluates something about one member.
    pub(super) fn about_member<T>(
        &mut self,
        variables: &[Var],
        guard: Term,
        work: impl FnOnce(&mut Self) -> Lowered<T>,
    ) -> Lowered<T> {
        let depth = self.scope.len();
        self.scope.extend(variables);
        let mark = self.assume(guard);
        let result = work(self);
        self.release(mark);
        self.scope.truncate(depth);
        result
    }

    /// How many valuations satisfy the guard.
    pub(super) fn how_many(&mut self, at: Pos, variables: &[Var], guard: Term) -> Lowered<Term> {
        let terms = self.terms();
        let (rest, binding) = defined(terms, variables, guard);
        let guard = substitute(terms, guard, &binding);
        let (rest, renaming) = fresh(terms, &rest);
        let guard = substitute(terms, guard, &renaming);
        match rest[..] {
            [] => {
                let (one, zero) = (terms.int(1), terms.int(0));
                Ok(terms.ite(guard, one, zero))
            }
            [variable] => {
                let set = terms.comprehension(variable, guard);
                Ok(terms.card(set))
            }
            _ if is_extended(terms) && rest.iter().all(|v| terms.variable_sort(*v) != LATTICE) => {
                Ok(self.world.size(rest, guard))
            }
            _ => trouble(
                at,
                "counting records is unsupported unless `==` fixes all fields but one; count \
                 processes, or numbers, instead",
            ),
        }
    }

    /// The scope, and what else the candidates depend on: `halted` and `init` are also evaluated
    /// for a process that is not in scope.
    fn around(&self, candidates: Candidates<'_>) -> Vec<Var> {
        let terms = &self.world.terms;
        let of_rank = candidates.rank.iter().flat_map(|(rank, _)| rank.free(terms));
        let mut around = vec![];
        for variable in
            self.scope.iter().chain(terms.free(candidates.guard)).copied().chain(of_rank)
        {
            if !around.contains(&variable) && !candidates.variables.contains(&variable) {
                around.push(variable);
            }
        }
        around
    }

    /// One of the candidates. `name` is that of the operation.
    pub(super) fn choose(
        &mut self,
        at: Pos,
        name: &str,
        candidates: Candidates<'_>,
    ) -> Lowered<Chosen> {
        let some = for_some(self.terms(), candidates.variables, candidates.guard);
        let some = self.world.spelled_out(some);
        let binding = self.choose_given(at, name, candidates, some)?;
        Ok(Chosen { some: self.here(some), binding })
    }

    /// As [`Eval::choose`], with a formula that is equivalent to there being a candidate.
    pub(super) fn choose_given(
        &mut self,
        at: Pos,
        name: &str,
        candidates: Candidates<'_>,
        some: Term,
    ) -> Lowered<Vec<(Var, Term)>> {
        let Candidates { variables, guard, rank } = candidates;
        if let Some(Preimage { variables: sources, guard, image }) =
            preimage(self.terms(), variables, guard)
        {
            let rank = rank.map(|(rank, side)| (rank.substituted(self.terms(), &image), side));
            let candidates = Candidates {
                variables: &sources,
                guard,
                rank: rank.as_ref().map(|(rank, side)| (rank, *side)),
            };
            let chosen = self.choose_given(at, name, candidates, some)?;
            return Ok(image
                .into_iter()
                .map(|(variable, t)| (variable, substitute(self.terms(), t, &chosen)))
                .collect());
        }
        let around = self.around(candidates);
        let terms = &mut self.world.terms;
        let sorts: Vec<Sort> =
            around.iter().map(|variable| terms.variable_sort(*variable)).collect();
        let arguments = as_terms(terms, &around);
        let symbols: Vec<_> = variables
            .iter()
            .map(|v| terms.declare(name, &sorts, terms.variable_sort(*v), Role::Aggregate))
            .collect();
        let binding: Vec<(Var, Term)> = variables
            .iter()
            .zip(&symbols)
            .map(|(v, fun)| (*v, terms.app(*fun, &arguments)))
            .collect();
        let is_candidate = substitute(terms, guard, &binding);
        let mut parts = vec![terms.implies(some, is_candidate)];
        if let Some((other, side)) = rank {
            let own = other.substituted(terms, &binding);
            let is_best = if side == Side::Smallest {
                at_most(terms, &own, other)
            } else {
                at_most(terms, other, &own)
            };
            let is_best = self.fit(at, is_best)?;
            let body = self.terms().implies(guard, is_best);
            parts.push(for_all(self.terms(), variables, body));
        }
        let body = self.terms().and(parts);
        let formula = for_all(self.terms(), &around, body);
        let label = Origin::Axiom(name).to_string();
        self.world.facts.extend(symbols.into_iter().map(|about| Fact {
            about,
            label: label.clone(),
            formula,
        }));
        Ok(binding)
    }

    /// The set of the values that `element`, of this sort, has where the guard holds.
    pub(super) fn set_from(
        &mut self,
        at: Pos,
        sort: &Data,
        variables: &[Var],
        guard: Term,
        element: &Value,
    ) -> Lowered<Value> {
        if let (Some(scalar), Value::Scalar(element)) = (element_sort(sort), element) {
            let terms = self.terms();
            let variable = terms.variable("e", scalar);
            let e = terms.var(variable);
            let is_it = terms.eq(e, *element);
            let body = terms.and([guard, is_it]);
            let body = for_some(terms, variables, body);
            return Ok(Value::Set(Some(terms.comprehension(variable, body))));
        }
        let members = Members {
            variables: variables.to_vec(),
            guard,
            key: element.clone(),
            payload: Value::Unit,
        };
        self.map_from(at, "collect", sort, &members, None)
    }

    /// The map of the members, whose keys have this sort. Of members with equal keys it has the
    /// best by `rank`, or any.
    pub(super) fn map_from(
        &mut self,
        at: Pos,
        name: &str,
        sort: &Data,
        of: &Members,
        rank: Option<(&Value, Side)>,
    ) -> Lowered<Value> {
        let terms = &mut self.world.terms;
        let variables = match keys::variables(terms, sort) {
            Ok(variables) => variables,
            Err(reason) => return Ok(Value::Unknown(reason)),
        };
        let parts = as_terms(terms, &variables);
        let key = self.world.coded(sort, &of.key);
        let has_key = key.and_then(|key| keys::are_parts_of(self.terms(), &parts, sort, &key));
        let has_key = self.fit(at, has_key)?;
        let terms = &mut self.world.terms;
        let (rest, binding) = defined(terms, &of.variables, has_key);
        let candidate = terms.and([of.guard, has_key]);
        let (guard, mut payload) =
            (substitute(terms, candidate, &binding), of.payload.substituted(terms, &binding));
        let present = for_some(terms, &rest, guard);
        if payload.free(terms).iter().any(|variable| rest.contains(variable)) {
            let rank = rank.map(|(rank, side)| (rank.substituted(terms, &binding), side));
            let candidates = Candidates {
                variables: &rest,
                guard,
                rank: rank.as_ref().map(|(rank, side)| (rank, *side)),
            };
            let chosen = self.choose_given(at, name, candidates, present)?;
            payload = payload.substituted(self.terms(), &chosen);
        }
        Ok(Value::Map(Map::new(sort.clone(), variables, present, payload)))
    }
}
