//! A cache of verdicts on a formula that is evaluated as a whole.
//!
//! A verdict is kept under the fields that the formula reads, and under the values of its
//! [atoms](crate::atoms). The first key is cheaper, and the second is shared by more rows.

use crate::hash::States;
use crate::step::{Observer, Rows, Stepper};
use crate::work;
use heardof_core::machine::Stuck;

/// The most words of keys in one table. It is emptied when it has more.
const MAX_WORDS: usize = 1 << 22;

/// A formula that is evaluated only so often is not analysed.
const EVALUATIONS_BEFORE_ATOMS: u64 = 4;

/// After so many evaluations, atoms are given up unless they have saved an eighth as many.
const TRIAL_EVALUATIONS: u64 = 1 << 13;

/// Verdicts by keys of one length.
#[derive(Default)]
pub(crate) struct Table(Option<(States, Vec<bool>)>);

impl Table {
    /// The verdict under `key`.
    #[inline]
    pub(crate) fn get(&self, key: &[u32]) -> Option<bool> {
        let (keys, verdicts) = self.0.as_ref()?;
        Some(verdicts[keys.get(key)?])
    }

    /// Keeps a verdict that was not known.
    pub(crate) fn keep(&mut self, key: &[u32], verdict: bool) {
        self.0.take_if(|(keys, _)| keys.len() * key.len() >= MAX_WORDS);
        let (keys, verdicts) = self.0.get_or_insert_with(|| (States::new(key.len()), vec![]));
        keys.insert(key);
        verdicts.push(verdict);
    }
}

/// The verdicts on one formula by the values of its atoms.
#[derive(Default)]
pub(crate) struct ByAtoms {
    observer: Option<Observer>,
    verdicts: Table,
    key: Vec<u32>,
    evaluations: u64,
    hits: u64,
}

impl ByAtoms {
    /// The verdict on the function `spec`. `context` has all that it reads besides current states.
    pub(crate) fn holds(
        &mut self,
        stepper: &mut Stepper<'_>,
        spec: usize,
        rows: Rows<'_>,
        context: &[u32],
        evaluate: impl FnOnce(&Stepper<'_>) -> Result<bool, Stuck>,
    ) -> Result<bool, Stuck> {
        self.key.clear();
        self.key.extend_from_slice(context);
        self.observer.take_if(|observer| observer.observe(stepper, rows, &mut self.key).is_none());
        if self.observer.is_some()
            && let Some(verdict) = self.verdicts.get(&self.key)
        {
            stepper.signals.spend(work::LOOKUP);
            self.hits += 1;
            return Ok(verdict);
        }

        let verdict = evaluate(stepper)?;
        if self.observer.is_some() {
            self.verdicts.keep(&self.key, verdict);
        }

        self.evaluations += 1;
        if self.evaluations == EVALUATIONS_BEFORE_ATOMS {
            self.observer = Observer::new(stepper, &[spec]);
        } else if self.evaluations >= TRIAL_EVALUATIONS && 8 * self.hits < self.evaluations {
            (self.observer, self.verdicts) = (None, Table::default());
        }
        Ok(verdict)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_table_keeps_a_bounded_number_of_verdicts() {
        let key = |k: usize| [k as u32; 1 << 10];
        let mut table = Table::default();
        let most = MAX_WORDS / key(0).len();
        for k in 0..=most {
            assert_eq!(table.get(&key(k)), None);
            table.keep(&key(k), k % 2 == 0);
            assert_eq!(table.get(&key(k)), Some(k % 2 == 0));
        }
        assert_eq!([0, most].map(|k| table.get(&key(k))), [None, Some(true)]);
    }
}
