//! A cache of the combinations of outcomes that a rule admits, for rules that relate processes.
//!
//! Which combinations are admitted depends only on the *shape* of each process's choices: its
//! heard-of sets, and which of them lead to the same outcome. It does not depend on what the
//! outcomes are. So the combinations are computed once, as positions in the lists of outcomes, and
//! serve every state with the same shapes.
//!
//! Example: in a round of acknowledgements each process commits if it hears a majority, and
//! otherwise stays as it is. The shapes are the same for all logs.

use super::{Covered, Numbered, Trouble, at};
use crate::hash::{Interner, States, members};
use crate::numbered::Kept;
use crate::options::MAX_N;
use crate::step::{Combinations, Inboxes, Next, Outcomes, Situation, Stepper, Summary, Viewed};
use heardof_core::Pid;
use std::rc::Rc;

/// The most words of combinations that are cached. The cache is emptied when it has more.
const MAX_CACHED_WORDS: usize = 1 << 22;

impl Stepper<'_> {
    /// As [`Stepper::joint`], from the cache if the rule does not read the state and no choice is
    /// stuck.
    pub(super) fn joint_cached(
        &mut self,
        inboxes: &Inboxes,
        row: &[u32],
        rule: &Numbered,
        view: &Viewed<'_>,
        emit: &mut dyn FnMut(&[u32], u64),
    ) -> Result<Covered, Trouble> {
        let n = self.set.n;
        let mut listed = None;
        let mut key = [0; MAX_N + 4];
        key[..4].copy_from_slice(
            &[rule.number.into(), inboxes.round as u64, inboxes.active, inboxes.kernel]
                .map(|word| word as u32),
        );

        let mut all = [Outcomes::NONE; MAX_N];
        for p in members(inboxes.active) {
            if !rule.rule.reads_state && self.set.facts.shares_results {
                all[p] = match self.known_outcomes(inboxes, p, row[p], Kept::Under(rule.number)) {
                    Some(outcomes) => outcomes,
                    None => {
                        let s = self.listed_once(&mut listed, inboxes, row)?;
                        self.shaped(inboxes, &s, (p, row[p]), rule, view)?
                    }
                };
            }
            let Summary::Shape(shape) = all[p].summary else {
                let s = self.listed_once(&mut listed, inboxes, row)?;
                return self.joint(&s, row, rule, view, emit);
            };
            key[4 + p] = shape;
        }

        let key = &key[..4 + n];
        let combinations = match self.shapes.combinations.get(key) {
            Some(found) => found.clone(),
            None => {
                let s = self.listed(inboxes);
                let combinations = Rc::new(self.combinations(&s, row, &all, rule, view)?);
                let words = combinations.rows.len() * (n + 1);
                self.shapes.cached_words += key.len() + words;
                if self.shapes.cached_words > MAX_CACHED_WORDS {
                    self.shapes.combinations.clear();
                    self.shapes.cached_words = words;
                }
                self.shapes.combinations.insert(key.to_vec(), combinations.clone());
                combinations
            }
        };

        let mut outcomes = [0; MAX_N];
        outcomes[..n].copy_from_slice(&row[..n]);
        for positions in (0..combinations.rows.len()).map(|k| combinations.rows.row(k)) {
            for p in members(inboxes.active) {
                outcomes[p] = all[p].among(self.seats.procs())[positions[p] as usize];
            }
            emit(&outcomes[..n], positions[n].into());
        }
        Ok(Covered { assignments: combinations.assignments, products: combinations.products })
    }

    /// The combinations of these outcomes of the processes that a rule admits.
    fn combinations(
        &mut self,
        s: &Situation,
        row: &[u32],
        all: &[Outcomes],
        rule: &Numbered,
        view: &Viewed<'_>,
    ) -> Result<Combinations, Trouble> {
        let n = self.set.n;
        let procs: Vec<Vec<u32>> =
            all[..n].iter().map(|outcomes| outcomes.among(self.seats.procs()).to_vec()).collect();

        let mut rows = States::new(n + 1);
        let mut positions = vec![0; n + 1];
        let covered = self.joint(s, row, rule, view, &mut |outcomes, kernel| {
            for p in members(s.active) {
                let position = procs[p].iter().position(|proc| *proc == outcomes[p]);
                positions[p] = position.expect("an outcome comes from a choice") as u32;
            }
            positions[n] = kernel as u32;
            rows.insert(&positions);
        })?;

        // An interrupted enumeration is incomplete.
        self.signals.poll().map_err(at(Pid::new(0)))?;
        Ok(Combinations { rows, assignments: covered.assignments, products: covered.products })
    }

    /// The outcomes of process `p` in the order of their first occurrence, with their shape.
    fn shaped(
        &mut self,
        inboxes: &Inboxes,
        s: &Situation,
        (p, proc): (usize, u32),
        rule: &Numbered,
        view: &Viewed<'_>,
    ) -> Result<Outcomes, Trouble> {
        let representative = self.seat_representative(inboxes.step, proc);
        let choices = self
            .choices(Pid::new(p), s, representative, &rule.rule, rule.number, view)
            .map_err(at(Pid::new(p)))?;

        let mut locals = Interner::default();
        let summary = if choices.iter().all(|choice| choice.stuck.is_none()) {
            let mut shape = vec![];
            for choice in choices.iter() {
                let outcomes = choice.outcomes.len() as u64;
                let coin = choice.coin.map_or(2, u64::from);
                shape.push(outcomes << 34 | coin << 32 | choice.safe << 16 | choice.mask);
                shape.extend(choice.outcomes.iter().map(|local| u64::from(locals.number(*local))));
            }
            Summary::Shape(self.shapes.shapes.number(shape))
        } else {
            Summary::Stuck
        };
        let next = Next { summary, locals: Rc::new(locals.values().to_vec()), is_deaf: false };
        Ok(self.new_outcomes(inboxes, (p, proc), Some(Kept::Under(rule.number)), next))
    }
}

/// A shape has 16 bits for a set of processes.
const _: () = assert!(MAX_N <= 16);
