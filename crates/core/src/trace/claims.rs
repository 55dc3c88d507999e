//! Evaluates properties and invariants on the lock-step states of a replay, within a budget of
//! time.
//!
//! Example: Raft's Log Matching takes time quadratic in the log. It is evaluated in every round of
//! a short run, and ever more rarely as the log grows. [`Claim::evaluated`] says how often.

use super::clients::Clients;
use super::model::Model;
use super::report::Claim;
use crate::ir::adversary::about_histories;
use crate::ir::{Algorithm, Boundary, Speaks, SpecKind};
use crate::semantics::Stuck;
use crate::typed::Typed;
use std::fmt;

/// How much time a replay may spend on properties and invariants.
#[derive(Clone, Copy)]
pub struct Budget<'a> {
    per_claim: u64,
    clock: &'a dyn Fn() -> u64,
}

impl<'a> Budget<'a> {
    /// Every claim is evaluated in every state to which it applies.
    pub fn unlimited() -> Budget<'static> {
        Budget { per_claim: u64::MAX, clock: &|| 0 }
    }
    /// Each claim takes about `per_claim` at most, by the monotonic `clock`, both in nanoseconds.
    /// Its evaluations are spread over the whole run.
    pub fn timed(per_claim: u64, clock: &'a dyn Fn() -> u64) -> Budget<'a> {
        Budget { per_claim, clock }
    }
}

impl fmt::Debug for Budget<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "Budget({} ns)", self.per_claim)
    }
}

/// The part of its budget that a claim may spend at once. The rest is released round by round.
const ADVANCE: f64 = 0.25;

/// An evaluation may have been interrupted by the scheduler. So predictions take it for at most
/// `OUTLIER` times as long as was expected, or for `SHORT_EVALUATION` nanoseconds if that is more.
const OUTLIER: f64 = 4.0;
const SHORT_EVALUATION: f64 = 1e6;

struct Account {
    claim: Claim,
    spec: usize,
    is_step: bool,
    /// Before which rounds of a phase it must hold.
    applies_before: Vec<bool>,
    /// Whether it is evaluated in the next state.
    is_due: bool,
    spent: u64,
    /// The round and the nanoseconds of its last evaluation.
    last: (usize, f64),
}

/// The properties and invariants of an algorithm.
pub(super) struct Claims<'a> {
    accounts: Vec<Account>,
    budget: Budget<'a>,
    /// The length of the run.
    rounds: usize,
    /// How many nanoseconds it took to copy the states for the current step.
    copying: u64,
    /// The index of `linearizable`. It cannot skip a round, so it is evaluated only while
    /// `clients` is set.
    linearizable: Option<usize>,
    pub(super) clients: Option<Clients>,
}

impl<'a> Claims<'a> {
    pub(super) fn new(algorithm: &Algorithm, budget: Budget<'a>, rounds: usize) -> Claims<'a> {
        // A node leaves the `#[sent]` fields empty.
        let typed = algorithm.adversary.as_ref().and_then(|_| Typed::new(algorithm).ok());
        let unjudged = typed.as_ref().map(about_histories).unwrap_or_default();

        let specs = algorithm.specs.iter().enumerate().filter(|(_, text)| {
            matches!(text.kind, SpecKind::Property | SpecKind::Invariant(_))
                && !unjudged.contains(&text.name)
        });
        let accounts = specs.map(|(spec, text)| {
            let applies = |(k, round): (usize, &crate::ir::Round)| match &text.kind {
                SpecKind::Invariant(Boundary::Phase) => k == 0,
                SpecKind::Invariant(Boundary::Before(rounds)) => rounds.contains(&round.name),
                _ => true,
            };
            Account {
                claim: Claim {
                    name: text.name.clone(),
                    applicable: 0,
                    evaluated: 0,
                    violated: None,
                    stuck: None,
                },
                spec,
                is_step: text.speaks == Speaks::Step,
                applies_before: algorithm.rounds.iter().enumerate().map(applies).collect(),
                is_due: false,
                spent: 0,
                last: (0, 0.0),
            }
        });
        Claims {
            accounts: accounts.collect(),
            budget,
            rounds,
            copying: 0,
            linearizable: algorithm.linearizable(),
            clients: None,
        }
    }

    /// Selects the claims for the state after `round` rounds, while `model` is still in the state
    /// before.
    pub(super) fn select(&mut self, model: &mut dyn Model, round: usize) {
        let released = ADVANCE + (1.0 - ADVANCE) * round as f64 / self.rounds.max(1) as f64;
        let budget = self.budget.per_claim as f64;
        for account in &mut self.accounts {
            let (expected, spent) = (account.expected(round), account.spent as f64);
            // A claim that has used its advance early is still evaluated each time the run has
            // doubled, while one evaluation is affordable.
            let is_overdue = round >= 2 * account.last.0 && expected <= budget * ADVANCE;
            account.is_due = Some(account.spec) != self.linearizable
                && account.applies(round)
                && (spent + expected <= budget * released || is_overdue);
        }
        if self.accounts.iter().any(|account| account.is_due && account.is_step) {
            let start = (self.budget.clock)();
            model.remember();
            self.copying = (self.budget.clock)().saturating_sub(start);
        }
    }

    /// Evaluates the selected claims in the state after `round` rounds.
    pub(super) fn evaluate(&mut self, model: &dyn Model, round: usize) {
        for account in self.accounts.iter_mut().filter(|account| account.applies(round)) {
            account.claim.applicable += 1;
            if Some(account.spec) == self.linearizable {
                account.follow(&mut self.clients, model, round, self.budget);
            }
            if !account.is_due {
                continue;
            }
            let start = (self.budget.clock)();
            let holds = model.holds(account.spec);
            let copying = if account.is_step { self.copying } else { 0 };
            let duration = (self.budget.clock)().saturating_sub(start) + copying;
            account.last = (
                round,
                (duration as f64).min((account.expected(round) * OUTLIER).max(SHORT_EVALUATION)),
            );
            account.spent += duration;
            account.claim.evaluated += 1;
            if holds != Ok(true) {
                (account.claim.violated, account.claim.stuck) = (Some(round), holds.err());
            }
        }
    }

    pub(super) fn finish(self) -> Vec<Claim> {
        self.accounts.into_iter().map(|account| account.claim).collect()
    }
}

impl Account {
    /// The nanoseconds of an evaluation after `round` rounds. States grow with the rounds at most,
    /// and few claims are worse than quadratic.
    fn expected(&self, round: usize) -> f64 {
        self.last.1 * ((round + 1) as f64 / (self.last.0 + 1) as f64).powi(2)
    }

    /// Evaluates `linearizable`. Drops the `clients` at the end of the budget, or at their limit.
    fn follow(
        &mut self,
        clients: &mut Option<Clients>,
        model: &dyn Model,
        round: usize,
        budget: Budget<'_>,
    ) {
        let Some(followed) = clients else { return };
        let start = (budget.clock)();
        let holds = followed.advance(model);
        self.spent += (budget.clock)().saturating_sub(start);

        let is_at_limit = matches!(holds, Err(Stuck::Sort(_)));
        clients.take_if(|_| is_at_limit || self.spent > budget.per_claim);
        if !is_at_limit {
            self.claim.evaluated += 1;
            self.claim.violated = (holds != Ok(true)).then_some(round);
            self.claim.stuck = holds.err();
        }
    }

    fn applies(&self, round: usize) -> bool {
        self.claim.violated.is_none()
            && (round > 0 || !self.is_step)
            && self.applies_before[round % self.applies_before.len()]
    }
}
