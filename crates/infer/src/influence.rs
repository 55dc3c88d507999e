//! Which parts of the state before a round influence a formula after it.
//!
//! The weakest precondition of a goal speaks of these parts alone. So the search prefers their
//! atoms, and finds fewer clauses that hold in its random runs by chance.
//!
//! Example: if a round sets `reply` from `row` and `client_of`, then a clause about `reply` and
//! `asked` depends on these four fields.

use heardof_prove::lower::open::Open;
use heardof_prove::term::{Fun, Role, Term, TermNode, Terms};
use std::collections::{BTreeMap, BTreeSet};

pub(crate) struct Influence {
    /// By round, for each symbol that it computes the symbols that occur together with it.
    rounds: Vec<BTreeMap<Fun, BTreeSet<Fun>>>,
    /// By atom, its symbols of the state before a round.
    atoms: Vec<Vec<Fun>>,
}

impl Influence {
    pub(crate) fn of(open: &Open) -> Influence {
        let terms = &open.terms;
        let mut rounds = vec![];
        for round in &open.rounds {
            let mut conjuncts = vec![];
            round.through.iter().for_each(|formula| split(terms, *formula, &mut conjuncts));

            let mut together: BTreeMap<Fun, BTreeSet<Fun>> = BTreeMap::new();
            for conjunct in conjuncts {
                let symbols = terms.occurring(&[conjunct]);
                let has_role =
                    |role| symbols.iter().filter(move |fun| terms.symbol(**fun).role == role);
                // An aggregate is defined by its facts, not by the fields that use it.
                let is_assignment = has_role(Role::Primed).next().is_some();
                for defined in has_role(if is_assignment { Role::Primed } else { Role::Aggregate })
                {
                    together.entry(*defined).or_default().extend(&symbols);
                }
            }
            rounds.push(together);
        }

        let is_state = |fun: &Fun| terms.symbol(*fun).role == Role::State;
        let atoms = open.atoms.iter().flatten().map(|atom| {
            terms.occurring(atom.before.as_slice()).into_iter().filter(is_state).collect()
        });
        Influence { rounds, atoms: atoms.collect() }
    }

    /// For each atom, whether it reads a part of the state that has no influence on the formulas.
    pub(crate) fn unrelated(&self, terms: &Terms, round: usize, formulas: &[Term]) -> Vec<bool> {
        let mut related: BTreeSet<Fun> = terms.occurring(formulas).into_iter().collect();
        let mut pending: Vec<Fun> = related.iter().copied().collect();
        while let Some(symbol) = pending.pop() {
            let sources = self.rounds[round].get(&symbol).into_iter().flatten();
            pending.extend(sources.filter(|source| related.insert(**source)));
        }

        self.atoms.iter().map(|symbols| symbols.iter().any(|fun| !related.contains(fun))).collect()
    }
}

/// Adds the conjuncts of a formula, also below quantifiers. Only their symbols matter.
fn split(terms: &Terms, formula: Term, conjuncts: &mut Vec<Term>) {
    match terms.node(formula) {
        TermNode::And(parts) => parts.iter().for_each(|part| split(terms, *part, conjuncts)),
        TermNode::Forall(_, body) => split(terms, *body, conjuncts),
        _ => conjuncts.push(formula),
    }
}
