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
use crate::hash::{Interner, States};
use crate::options::MAX_N;
use crate::step::{Combinations, Shaped, Situation, Stepper, Viewed};
use heardof_core::Pid;
use std::rc::Rc;

/// The most words of combinations that are cached. The cache is emptied when it has more.
const MAX_CACHED_WORDS: usize = 1 << 22;

impl Stepper<'_> {
    /// As [`Stepper::joint`], from the cache if the rule does not read the state and no choice is
    /// stuck.
    pub(super) fn joint_cached(
        &mut self,
        s: &Situation,
        row: &[u32],
        rule: &Numbered,
        view: &Viewed<'_>,
        emit: &mut dyn FnMut(&[u32], u64),
    ) -> Result<Covered, Trouble> {
        if rule.rule.reads_state || !self.set.facts.shares_results {
            return self.joint(s, row, rule, view, emit);
        }
        let n = self.set.n;
        let (mut key, mut shaped) = (Vec::with_capacity(n + 4), Vec::with_capacity(n));
        key.extend([rule.number, s.round as u32, s.active as u32, s.kernel as u32]);
        for p in (0..n).filter(|p| s.active >> p & 1 == 1) {
            let Some(found) = self.shaped(Pid::new(p), s, row[p], rule, view)? else {
                return self.joint(s, row, rule, view, emit);
            };
            key.push(found.shape);
            shaped.push((p, found));
        }
        let combinations = match self.shapes.combinations.get(&key) {
            Some(found) => found.clone(),
            None => {
                let mut rows = States::new(n + 1);
                let mut positions = vec![0; n + 1];
                let covered = self.joint(s, row, rule, view, &mut |outcomes, kernel| {
                    for (p, shaped) in &shaped {
                        let position = shaped.procs.iter().position(|proc| *proc == outcomes[*p]);
                        positions[*p] = position.expect("an outcome comes from a choice") as u32;
                    }
                    positions[n] = kernel as u32;
                    rows.insert(&positions);
                })?;
                // An interrupted enumeration is incomplete.
                self.signals.poll().map_err(at(Pid::new(0)))?;
                self.shapes.cached_words += key.len() + rows.len() * (n + 1);
                if self.shapes.cached_words > MAX_CACHED_WORDS {
                    self.shapes.combinations.clear();
                    self.shapes.cached_words = rows.len() * (n + 1);
                }
                let combinations = Rc::new(Combinations {
                    rows,
                    assignments: covered.assignments,
                    products: covered.products,
                });
                self.shapes.combinations.insert(key, combinations.clone());
                combinations
            }
        };
        let mut outcomes = [0; MAX_N];
        outcomes[..n].copy_from_slice(&row[..n]);
        for positions in (0..combinations.rows.len()).map(|k| combinations.rows.row(k)) {
            for (p, shaped) in &shaped {
                outcomes[*p] = shaped.procs[positions[*p] as usize];
            }
            emit(&outcomes[..n], positions[n].into());
        }
        Ok(Covered { assignments: combinations.assignments, products: combinations.products })
    }

    fn shaped(
        &mut self,
        p: Pid,
        s: &Situation,
        proc: u32,
        rule: &Numbered,
        view: &Viewed<'_>,
    ) -> Result<Option<Rc<Shaped>>, Trouble> {
        let key = (u64::from(s.inboxes[p.index()]) << 32 | u64::from(rule.number), proc);
        if let Some(found) = self.shapes.by_inbox.get(&key) {
            return Ok(found.clone());
        }
        let choices = self.choices(p, s, proc, &rule.rule, rule.number, view).map_err(at(p))?;
        let shaped = choices.iter().all(|choice| choice.stuck.is_none()).then(|| {
            let (mut shape, mut locals) = (vec![], Interner::default());
            for choice in choices.iter() {
                let outcomes = choice.outcomes.len() as u64;
                shape.push(
                    outcomes << 34
                        | choice.coin.map_or(2, u64::from) << 32
                        | choice.safe << 16
                        | choice.mask,
                );
                shape.extend(choice.outcomes.iter().map(|local| u64::from(locals.number(*local))));
            }
            let procs = locals.values().iter().map(|local| self.moved(proc, *local)).collect();
            Rc::new(Shaped { shape: self.shapes.shapes.number(shape), procs })
        });
        self.shapes.by_inbox.insert(key, shaped.clone());
        Ok(shaped)
    }
}

/// A shape has 16 bits for a set of processes.
const _: () = assert!(MAX_N <= 16);
