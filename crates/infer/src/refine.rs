//! The loop between the search and the prover.
//!
//! The prover tries the conjectured clauses for every n. A counterexample adds its size to the
//! small systems. A condition that stays unknown gets lemmas; if these do not help, its clause is
//! banned and the search looks for others. In the end only what is proved remains.
//!
//! Example: for lattice agreement one condition is unknown at first, and two lemmas prove it.

use crate::atoms::Span;
use crate::attempt::{Open, Prover};
use crate::budget::Budget;
use crate::conjecture::{Conjecture, Conjecturer};
use crate::lemmas::{Wanted, lemmas};
use crate::naming::{self, Function};
use crate::pass::Unknown;
use crate::scale::Scale;
use crate::search::ClauseId;
use crate::source::{extended, joined};
use crate::system::System;
use crate::{End, Found, Left, Settings};
use heardof_core::ir::Algorithm;
use heardof_prove::condition::ConditionKind;
use heardof_prove::solver::SolverError;
use std::cmp::Reverse;
use std::collections::BTreeSet;
use std::time::Duration;

/// Stands among the names of requirements for the conditions that all operations are defined.
pub(crate) const DEFINEDNESS: &str = "definedness";
/// The most conjectures that the prover tries.
const MAX_CONJECTURES: usize = 6;
/// The most sets of lemmas that it tries for one conjecture.
const MAX_SPLITS: usize = 2;
/// The best conjecture gets so many times the work for each condition that is left.
const PATIENCE: u32 = 4;

/// A conjecture and what the prover says of it.
struct Candidate {
    conjecture: Conjecture,
    invariants: Vec<(ClauseId, Function)>,
    lemmas: Vec<Function>,
    open: Vec<Open>,
}

impl Candidate {
    fn functions(&self) -> Vec<&Function> {
        self.invariants.iter().map(|(_, function)| function).chain(&self.lemmas).collect()
    }
    fn clause(&self, open: &Open) -> Option<ClauseId> {
        self.invariants
            .iter()
            .find(|(_, function)| open.function.as_ref() == Some(&function.name))
            .map(|(clause, _)| *clause)
    }
    /// The part of the conjecture that needs no clause with an open condition.
    fn proved(&self) -> Conjecture {
        let failed: Vec<ClauseId> = self.open.iter().filter_map(|open| self.clause(open)).collect();
        let mut proved = self.conjecture.clone();
        proved
            .implied
            .retain(|(_, items)| items.iter().all(|(_, clause)| !failed.contains(clause)));
        proved
    }
    fn score(&self) -> (usize, Reverse<usize>) {
        (self.proved().implied.len(), Reverse(self.open.len()))
    }
}

struct Refiner<'a> {
    algorithm: &'a Algorithm,
    system: &'a System,
    conjecturer: Conjecturer<'a>,
    prover: Prover<'a>,
    budget: &'a Budget<'a>,
    unknown: Unknown,
    /// The work for one condition.
    timeout: Duration,
    /// The bodies of lemmas that did not help.
    rejected: BTreeSet<String>,
}

/// What one pass finds. If it fails, also its [spare](crate::pass::Pass::has_spare) invariants.
pub(crate) fn refine(
    algorithm: &Algorithm,
    system: &System,
    settings: &Settings,
    budget: &Budget<'_>,
) -> Result<(Found, Vec<Function>), SolverError> {
    let mut refiner = Refiner::new(algorithm, system, settings, budget);
    let conjecture = refiner.conjecturer.conjecture();
    let first = refiner.candidate(conjecture)?;
    finish(refiner, first)
}

/// Whether the written specification is proved as it is.
pub(crate) fn needs_nothing(
    algorithm: &Algorithm,
    system: &System,
    settings: &Settings,
    budget: &Budget<'_>,
) -> Result<bool, SolverError> {
    let mut refiner = Refiner::new(algorithm, system, settings, budget);
    let wanted = system.open.goals.iter().map(|goal| goal.condition.name.as_str()).collect();
    Ok(refiner.prover.attempt(&[], &wanted, refiner.timeout)?.is_empty())
}

/// What the first pass finds, if it is quick to find invariants for all requirements.
pub(crate) fn glance(
    algorithm: &Algorithm,
    system: &System,
    settings: &Settings,
    budget: &Budget<'_>,
) -> Result<Option<Found>, SolverError> {
    let mut refiner = Refiner::new(algorithm, system, settings, budget);
    let Some(conjecture) = refiner.conjecturer.glance() else { return Ok(None) };

    // The pass for designs has better clauses for what is hard to prove.
    refiner.unknown = Unknown::Patience(1);
    let first = refiner.candidate(conjecture)?;
    if first.open.iter().any(|open| open.refuted.is_none()) {
        return Ok(None);
    }

    // No step with a large constant fits into these small systems. So a condition may seem to need
    // no clause, and further clauses would fail like the first.
    if Scale::down(algorithm).is_some() {
        let goals = system.open.goals.iter().map(|goal| &goal.condition);
        let safety = goals.filter(|condition| condition.kind != ConditionKind::Liveness);
        let wanted = safety.map(|condition| condition.name.as_str()).collect();
        if !first.open.is_empty()
            || !refiner.prover.attempt(&first.functions(), &wanted, refiner.timeout)?.is_empty()
        {
            return Ok(None);
        }
    }
    Ok(Some(finish(refiner, first)?.0).filter(|found| found.end == End::Complete))
}

fn finish(
    mut refiner: Refiner<'_>,
    first: Candidate,
) -> Result<(Found, Vec<Function>), SolverError> {
    let Refiner { algorithm, system, budget, .. } = refiner;
    let mut best = refiner.best(first)?;

    // A refuted conjecture held only because the numbers of the small systems are small.
    let is_refuted = best.open.iter().any(|open| open.refuted.is_some());
    let all = if is_refuted { vec![] } else { best.invariants.clone() };

    // Dropping a clause takes a hypothesis from the others, which are therefore tried again.
    while best.proved().implied.len() < best.conjecture.implied.len() {
        best = refiner.candidate(best.proved())?;
    }
    let functions: Vec<Function> = best.functions().into_iter().cloned().collect();
    let algorithm = match extended(algorithm, &joined(&functions)) {
        Ok(extended) if !functions.is_empty() => extended,
        _ => algorithm.clone(),
    };
    let is_dropped =
        |(clause, _): &(ClauseId, Function)| best.invariants.iter().all(|(kept, _)| kept != clause);
    let conjectured = all.into_iter().filter(is_dropped).map(|(_, function)| function).collect();
    let lacking = refiner.conjecturer.lacking(&best.conjecture).into_iter();
    let end =
        match lacking.map(|name| name.unwrap_or_else(|| DEFINEDNESS.into())).collect::<Vec<_>>() {
            lacking if lacking.is_empty() => End::Complete,
            lacking if budget.goes_on(String::new) => End::Lacking(lacking),
            lacking => End::OutOfTime(lacking),
        };

    let mut spare = vec![];
    if end != End::Complete && system.pass.has_spare && !budget.is_spent() {
        let inductive = refiner.conjecturer.inductive();
        spare = refiner.functions(&inductive);
    }

    let search = &refiner.conjecturer.search;
    let left = Left {
        drawn: search.clauses().len(),
        states: search.sampled_rows() as u64,
        inductive: functions.len(),
        searched: search.sizes().map(|size| size.n as u32).max().unwrap_or(0),
    };
    let ways = refiner.prover.ways;
    Ok((Found { functions, algorithm, ways, end, conjectured, left, runs: vec![] }, spare))
}

impl<'a> Refiner<'a> {
    fn new(
        algorithm: &'a Algorithm,
        system: &'a System,
        settings: &'a Settings,
        budget: &'a Budget<'a>,
    ) -> Self {
        Refiner {
            algorithm,
            system,
            conjecturer: Conjecturer::new(system, budget),
            prover: Prover::new(algorithm, settings, budget),
            budget,
            unknown: system.pass.unknown,
            timeout: match system.pass.unknown {
                Unknown::Lemmas => settings.condition,
                Unknown::Patience(factor) => {
                    settings.condition.saturating_mul(factor).min(settings.budget / PATIENCE)
                }
            },
            rejected: BTreeSet::new(),
        }
    }

    /// The conjecture with which the prover gets furthest.
    fn best(&mut self, first: Candidate) -> Result<Candidate, SolverError> {
        let mut best = first;
        let mut is_new = self.feed_back(&best);
        for _ in 1..MAX_CONJECTURES {
            if !is_new || !self.budget.goes_on(|| "searching other clauses".into()) {
                break;
            }
            let conjecture = self.conjecturer.conjecture();
            if conjecture.implied.len()
                < best.proved().implied.len()
                    + usize::from(best.open.iter().any(|open| open.function.is_some()))
            {
                break;
            }
            let candidate = self.candidate(conjecture)?;
            is_new = self.feed_back(&candidate);
            if candidate.score() > best.score() {
                best = candidate;
            }
        }
        if best.open.iter().any(|open| open.function.is_some() && open.refuted.is_none())
            && !self.budget.is_spent()
        {
            let timeout = self
                .timeout
                .saturating_mul(PATIENCE)
                .min(self.budget.left() / best.open.len() as u32);
            best.open = self.prover.attempt(&best.functions(), &BTreeSet::new(), timeout)?;
        }
        Ok(best)
    }

    /// Tells the search what the prover could not prove. Returns whether that changes anything.
    fn feed_back(&mut self, candidate: &Candidate) -> bool {
        let suspected = self.system.pass.suspected_size;
        let sizes: BTreeSet<u32> =
            candidate.open.iter().filter_map(|open| open.refuted.or(suspected)).collect();
        if sizes.into_iter().any(|n| self.conjecturer.enlarge(n)) {
            return true;
        }
        let mut is_new = false;
        for open in &candidate.open {
            is_new |= match candidate.clause(open) {
                Some(clause) => {
                    self.conjecturer.search.ban(clause);
                    true
                }
                None => self.conjecturer.ban_support(&open.condition),
            };
        }
        is_new
    }

    /// A function for each clause, in the order of [`Conjecture::clauses`].
    fn functions(&self, conjecture: &Conjecture) -> Vec<Function> {
        let literals: Vec<_> = conjecture
            .clauses()
            .into_iter()
            .map(|(clause, rounds)| (self.conjecturer.literals(clause), rounds))
            .collect();
        naming::functions(self.algorithm, &self.system.atoms, Span::State, &literals)
    }

    /// Lets the prover try a conjecture, with lemmas if they help.
    fn candidate(&mut self, conjecture: Conjecture) -> Result<Candidate, SolverError> {
        let clauses = conjecture.clauses();
        let functions = self.functions(&conjecture);
        let counts_values = clauses
            .keys()
            .any(|clause| self.system.counts_values(self.conjecturer.literals(*clause)));
        let mut candidate = Candidate {
            conjecture,
            invariants: clauses.into_keys().zip(functions).collect(),
            lemmas: vec![],
            open: vec![],
        };
        let is_attempted = counts_values && self.attempt_with_counting(&mut candidate)?;
        if !is_attempted && !candidate.invariants.is_empty() {
            candidate.open = self.prover.attempt(
                &candidate.functions(),
                &candidate.conjecture.conditions(),
                self.timeout,
            )?;
        }
        for _ in 0..MAX_SPLITS {
            if !candidate.open.iter().any(|open| open.has_round)
                || self.unknown != Unknown::Lemmas
                || self.budget.is_spent()
                || candidate.open.iter().any(|open| open.refuted.is_some())
                || !self.split(&mut candidate)?
            {
                break;
            }
        }
        Ok(candidate)
    }

    /// Tries a candidate with lemmas that count values, without which the prover rarely succeeds.
    /// Returns whether these lemmas are proved; otherwise the candidate stays as it is.
    fn attempt_with_counting(&mut self, candidate: &mut Candidate) -> Result<bool, SolverError> {
        let Ok(algorithm) = extended(self.algorithm, &joined(candidate.functions())) else {
            return Ok(false);
        };
        for _ in 0..MAX_SPLITS {
            let new = lemmas(&algorithm, Wanted::Counting, &self.rejected, self.budget);
            if let Some(open) = self.attempt_with(candidate, &new, self.timeout)? {
                candidate.lemmas = new;
                candidate.open = open;
                return Ok(true);
            }
        }
        Ok(false)
    }

    /// The conditions that stay open with further lemmas. `None` if a lemma is among them; a new
    /// one is then rejected.
    fn attempt_with(
        &mut self,
        candidate: &Candidate,
        new: &[Function],
        timeout: Duration,
    ) -> Result<Option<Vec<Open>>, SolverError> {
        let functions: Vec<&Function> = candidate.functions().into_iter().chain(new).collect();
        let open = self.prover.attempt(&functions, &candidate.conjecture.conditions(), timeout)?;

        let is_open =
            |lemma: &&Function| open.iter().any(|open| open.function.as_ref() == Some(&lemma.name));
        self.rejected.extend(new.iter().filter(is_open).map(|lemma| lemma.body.clone()));
        let are_proved = !candidate.lemmas.iter().chain(new).any(|lemma| is_open(&lemma));
        Ok(are_proved.then_some(open))
    }

    /// Adds lemmas for the open conditions, if they are proved and leave fewer open. Returns
    /// whether there were lemmas to try.
    fn split(&mut self, candidate: &mut Candidate) -> Result<bool, SolverError> {
        let Ok(algorithm) = extended(self.algorithm, &joined(candidate.functions())) else {
            return Ok(false);
        };
        let names: Vec<&str> = candidate.open.iter().map(|open| open.condition.as_str()).collect();
        let new = lemmas(&algorithm, Wanted::Named(&names), &self.rejected, self.budget);
        if new.is_empty() {
            return Ok(false);
        }

        // Each half of a split proof should be easier than the whole.
        let Some(open) = self.attempt_with(candidate, &new, self.timeout / 2)? else {
            return Ok(true);
        };
        if open.len() < candidate.open.len() {
            candidate.lemmas.extend(new);
            candidate.open = open;
        } else {
            self.rejected.extend(new.into_iter().map(|lemma| lemma.body));
        }
        Ok(true)
    }
}
