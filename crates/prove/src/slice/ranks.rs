//! The conjuncts on which a condition of a rank depends. It spans several rounds, and each of them
//! defines every field, so most conjuncts are irrelevant.
//!
//! Worked example: the goal compares `rank` with `rank′′`, which counts `step′′`. That keeps the
//! conjunct that computes `step′′` from `reply′`, and then the one for `reply′`. It drops
//! `log′′ = ..`, although that reads `reply′` too.

use super::counts;
use crate::condition::Hypothesis;
use crate::origin::Origin;
use crate::portfolio::Support;
use crate::ranking::RANK_SYMBOL;
use crate::term::{Fun, Role, Terms};
use std::collections::BTreeSet;

/// When a conjunct is relevant.
enum Need {
    Always,
    Never,
    /// If the conjuncts so far mention one of these symbols, which it defines or restricts.
    ForOne(Vec<Fun>),
}

impl Support {
    /// Some of `pieces`, the conjuncts of the hypotheses and, last, the negated goal, which always
    /// stays.
    pub(crate) fn of(self, terms: &Terms, pieces: &[Hypothesis]) -> Vec<Hypothesis> {
        let symbols = Vec::from_iter(pieces.iter().map(|it| terms.occurring(&[it.formula])));
        let needs = pieces.iter().zip(&symbols).map(|(it, symbols)| self.need(terms, it, symbols));
        let mut needs = Vec::from_iter(needs);
        *needs.last_mut().expect("the negated goal is there") = Need::Always;

        let (mut kept, mut mentioned) = (vec![false; pieces.len()], BTreeSet::new());
        let is_due = |need: &Need, mentioned: &BTreeSet<Fun>| match need {
            Need::Always => true,
            Need::Never => false,
            Need::ForOne(symbols) => symbols.iter().any(|it| mentioned.contains(it)),
        };
        while let Some(k) = (0..pieces.len()).find(|k| !kept[*k] && is_due(&needs[*k], &mentioned))
        {
            kept[k] = true;
            mentioned.extend(&symbols[k]);
        }
        pieces.iter().zip(kept).filter(|(_, kept)| *kept).map(|(piece, _)| piece.clone()).collect()
    }

    fn need(self, terms: &Terms, piece: &Hypothesis, symbols: &BTreeSet<Fun>) -> Need {
        let is_iteration = matches!(piece.origin(), Origin::Iterations(_));
        if self == Support::Uncounted && (is_iteration || counts(terms, piece.formula)) {
            return Need::Never;
        }

        let with_role = |roles: &[Role]| {
            let all = symbols.iter().copied();
            Vec::from_iter(all.filter(|it| roles.contains(&terms.symbol(*it).role)))
        };
        let is_rank = |it: &&Fun| terms.symbol(**it).name.starts_with(RANK_SYMBOL);
        let state = || with_role(&[Role::State, Role::Primed]);

        let subjects = match piece.origin() {
            Origin::Invariant(_) | Origin::Lemma(_) => state(),
            // Later copies of the state are declared later.
            Origin::Round(_) | Origin::Frame(_) => Vec::from_iter(with_role(&[Role::Primed]).pop()),
            Origin::Sort(_) => Vec::from_iter(symbols.last().copied()),
            Origin::Axiom(_) if let Some(rank) = symbols.iter().rfind(is_rank) => vec![*rank],
            Origin::Axiom(_) | Origin::Iterations(_) => match with_role(&[Role::Aggregate]) {
                computed if computed.is_empty() => state(),
                computed => computed,
            },
            _ => vec![],
        };
        if subjects.is_empty() { Need::Always } else { Need::ForOne(subjects) }
    }
}
