//! Shares the work on a rule that reads the state among all states that it cannot tell apart.
//!
//! Such states form a class. The rule is bound to the first of them, and from then on it is a rule
//! that reads no state, whose results every cache keeps.
//!
//! Example: Raft's `electable` admits the same assignments in all states in which the same
//! processes have a log that is not more up to date than the candidate's.

use super::{Inboxes, Observer, Rows, Stepper};
use crate::hash::{FastMap, States};
use crate::numbered::Numbered;
use std::rc::Rc;

/// The most classes of one rule. States beyond them are served without caches.
const MAX_CLASSES: usize = 1 << 13;

/// Bound rules are numbered from here. Other rules have small numbers, or their complements.
const FIRST_NUMBER: u32 = 1 << 30;

/// The classes that one stepper has seen.
#[derive(Default)]
pub(crate) struct Classes {
    /// By the number of the rule; `None` if it has no classes.
    of_rules: FastMap<u32, Option<OfRule>>,
    count: u32,
    key: Vec<u32>,
}

struct OfRule {
    observer: Observer,
    /// The round, the active processes, the kernel, and the observation.
    keys: Option<States>,
    bound: Vec<Rc<Numbered>>,
}

impl Classes {
    /// The rule that admits in `row` what `rule` admits, and reads no state.
    pub(crate) fn bound(
        &mut self,
        stepper: &mut Stepper<'_>,
        rule: &Numbered,
        at: &Inboxes,
        rows: Rows<'_>,
    ) -> Option<Rc<Numbered>> {
        let entry = self.of_rules.entry(rule.number).or_insert_with(|| {
            let observer = Observer::new(stepper, rule.rule.specs_of_current_states()?)?;
            Some(OfRule { observer, keys: None, bound: vec![] })
        });
        let OfRule { observer, keys, bound } = entry.as_mut()?;

        self.key.clear();
        self.key.extend([at.round as u32, at.active as u32, at.kernel as u32]);
        if observer.observe(stepper, rows, &mut self.key).is_none() {
            *entry = None;
            return None;
        }

        let keys = keys.get_or_insert_with(|| States::new(self.key.len()));
        if let Some(class) = keys.get(&self.key) {
            return Some(bound[class].clone());
        }
        if bound.len() >= MAX_CLASSES {
            return None;
        }

        keys.insert(&self.key);
        self.count += 1;
        let system = stepper.system(rows.old, rows.firsts);
        bound.push(Rc::new(rule.bound_to(system, FIRST_NUMBER + self.count)));
        bound.last().cloned()
    }
}
