//! The sum of an amount over the items of a segment: see [`Sum`]. Several keys give nested sums.
//!
//! The counting rule compares sums over keys of one sort. Two laws relate a sum S of f over numbers
//! to other things:
//!
//! ```text
//! over a span:   the sum of 1 over that span is its length
//! by index:      if f(k) ≥ 0 wherever k is not the place of a process, Σ_p f(place of p) ≤ S; and the same with ≤ and ≥ exchanged
//! ```
//!
//! Worked example: `stakes.iter().sum()` sums over places, and
//! `senders.iter().map(|q| stakes[q.index()]).sum()` over processes. If there are n stakes, the
//! second law makes the first sum one over processes as well.

use super::iterators::{Segment, Span};
use super::reserved::{Reserved, index};
use super::substitute::{as_terms, defined, for_all, for_some, fresh, member, substitute};
use super::world::{Fact, World};
use crate::injected_bug::{Bug, injected};
use crate::origin::Origin;
use crate::term::{Fun, Sort, Sum, Term, TermNode, Var};

/// The names of the axioms.
const DEFINITION: &str = "sum";
const LENGTH: &str = "sum of ones";
const BY_INDEX: &str = "sum by index";

/// Whether a hypothesis is a definition or a law of this module.
pub(crate) fn is_about_sums(origin: Origin<'_>) -> bool {
    matches!(origin, Origin::Axiom(DEFINITION | LENGTH | BY_INDEX))
}

impl World<'_> {
    /// The sum of `amount` over the items, as a number of `sort`. Their keys lie in `span`.
    pub(super) fn total(
        &mut self,
        items: &Segment,
        span: Option<Span>,
        amount: Term,
        sort: Sort,
    ) -> Term {
        let terms = &mut self.terms;
        let zero = terms.int(0);
        let guard = items.guard(terms);
        // The condition of an amount may fix a key.
        let (guard, amount) = match *terms.node(amount) {
            TermNode::Ite(c, a, b) if b == zero => (terms.and([guard, c]), a),
            _ => (guard, amount),
        };
        let (keys, binding) = defined(terms, &items.keys, guard);
        let [guard, amount] = [guard, amount].map(|t| substitute(terms, t, &binding));

        let mut total = terms.ite(guard, amount, zero);
        for (position, key) in keys.iter().enumerate().rev() {
            let has_item = for_some(&mut self.terms, &keys[position + 1..], guard);
            total = self.sum_over(*key, has_item, total, sort);
        }

        if let (Some(span), Some(sum), [key]) = (span, self.terms.as_total(total), &keys[..]) {
            self.state_length(sum.total, *key, span, sort);
        }
        total
    }

    /// The sum of `body`, which is 0 unless `guard` holds, as a function of its other variables.
    fn sum_over(&mut self, key: Var, guard: Term, body: Term, sort: Sort) -> Term {
        let terms = &mut self.terms;
        if *terms.node(body) == TermNode::Int(0) {
            return body;
        }

        let mut variables = vec![];
        for variable in terms.free(body).iter().chain(terms.free(guard)) {
            if *variable != key && !variables.contains(variable) {
                variables.push(*variable);
            }
        }
        let arguments = as_terms(terms, &variables);
        variables.push(key);

        let total = self.known_sum(&variables, body, sort).unwrap_or_else(|| {
            let (own, renaming) = fresh(&mut self.terms, &variables);
            let [guard, body] = [guard, body].map(|t| substitute(&mut self.terms, t, &renaming));
            let sum = self.terms.declare_sum(&own, guard, body, sort);
            self.state_of_sum(sum.total, DEFINITION, sum.definition);
            sum.total
        });
        self.terms.app(total, &arguments)
    }

    /// The total of an earlier sum that differs only in the names of its variables.
    fn known_sum(&mut self, variables: &[Var], body: Term, sort: Sort) -> Option<Fun> {
        let terms = &mut self.terms;
        let sorts: Vec<Sort> = variables.iter().map(|v| terms.variable_sort(*v)).collect();
        for sum in Vec::from(terms.sums()) {
            let symbol = terms.symbol(sum.summand);
            if symbol.arguments == sorts && symbol.result == sort {
                let renaming: Vec<(Var, Term)> =
                    variables.iter().copied().zip(as_terms(terms, &sum.variables)).collect();
                if substitute(terms, body, &renaming) == sum.body {
                    return Some(sum.total);
                }
            }
        }
        None
    }

    /// Adds a fact about a total, for all values of its free variables.
    fn state_of_sum(&mut self, about: Fun, name: &str, law: Term) {
        let variables = self.terms.free(law).to_vec();
        let formula = for_all(&mut self.terms, &variables, law);
        self.facts.push(Fact { about, label: Origin::Axiom(name).to_string(), formula });
    }

    fn is_stated(&self, about: Fun, name: &str) -> bool {
        let is_named = |fact: &Fact| Origin::of(&fact.label) == Origin::Axiom(name);
        self.facts.iter().any(|fact| fact.about == about && is_named(fact))
    }

    /// Adds the law by which a bound on the summands bounds the total `about`.
    fn state_length(&mut self, about: Fun, key: Var, span: Span, sort: Sort) {
        // No finite model could confirm the law for spans of all lengths.
        let mut variables = [span.after, span.last].into_iter().flat_map(|t| self.terms.free(t));
        if variables.any(|v| self.terms.variable_sort(*v).is_number())
            || self.is_stated(about, LENGTH)
        {
            return;
        }

        let terms = &mut self.terms;
        let place = terms.var(key);
        let inside = span.contains(terms, place);
        let [one, zero] = [1, 0].map(|k| terms.int(k));
        let body = terms.ite(inside, one, zero);
        let length = Span { is_proper: false, ..span }.len(terms);

        let ones = self.sum_over(key, inside, body, sort);
        let law = self.terms.eq(ones, length);
        self.state_of_sum(about, LENGTH, law);
    }

    /// Adds the laws of sums over numbers by index, once a sum over processes may need them.
    pub(super) fn define_sums(&mut self) {
        let terms = &self.terms;
        let over = |sort: Sort| {
            terms.sums().iter().filter(move |sum| terms.variable_sort(sum.key()) == sort)
        };
        if over(Sort::Process).next().is_none() || terms.find(&Reserved::Index.name()).is_none() {
            return;
        }

        let is_new = |sum: &&Sum| !terms.is_count(sum) && !self.is_stated(sum.total, BY_INDEX);
        let new: Vec<Sum> = over(Sort::Int).filter(is_new).cloned().collect();
        new.iter().for_each(|sum| self.state_by_index(sum));
    }

    fn state_by_index(&mut self, sum: &Sum) {
        // The places of a sequence begin at 1, and the keys of a map at 0. Either choice is sound.
        let is_sequence = self.is_stated(sum.total, LENGTH);
        let terms = &mut self.terms;
        let first = terms.int(is_sequence.into());
        let variable = terms.variable("p", Sort::Process);
        let process = terms.var(variable);
        let own = index(terms, process);
        let place = terms.add([own, first]);
        let body = substitute(terms, sum.body, &[(sum.key(), place)]);
        let always = terms.bool(true);
        let sort = terms.symbol(sum.total).result;
        let of_processes = self.sum_over(variable, always, body, sort);

        let terms = &mut self.terms;
        let key = terms.var(sum.key());
        let n = terms.n();
        let end = terms.add([n, first]);
        let ends = [terms.lt(key, first), terms.le(end, key)];
        let ends = &ends[..if injected(Bug::SumEndsAtN) { 1 } else { 2 }];
        let is_extra = [member(terms, key, sum.support), terms.or(ends.iter().copied())];
        let is_extra = terms.and(is_extra);

        let arguments = as_terms(terms, sum.parameters());
        let total = terms.app(sum.total, &arguments);
        let zero = terms.int(0);
        let laws = [
            (terms.le(zero, sum.body), terms.le(of_processes, total)),
            (terms.le(sum.body, zero), terms.le(total, of_processes)),
        ];
        for (has_sign, conclusion) in laws {
            let premise = self.terms.implies(is_extra, has_sign);
            let premise = for_all(&mut self.terms, &[sum.key()], premise);
            let law = self.terms.implies(premise, conclusion);
            self.state_of_sum(sum.total, BY_INDEX, law);
        }
    }
}
