//! A [`Rule`] together with what is cached for it.
//!
//! Example: the rules of the three rounds of a phase have the numbers 0 to 2, and those of its good
//! phase 3 to 5. The caches of a stepper tell them apart by these numbers.

use crate::hash::FastMap;
use crate::predicate::Rule;
use heardof_core::system::SystemData;
use std::cell::{OnceCell, RefCell};
use std::rc::Rc;

/// Under which rule results are kept.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Kept {
    /// Under any rule that restricts nothing. They serve all rounds of an epoch.
    Unrestricted,
    /// Under the rule with this number, which reads no state.
    Under(u32),
}

/// A rule with its number, under which what it admits is remembered.
pub(crate) struct Numbered {
    /// The rule.
    pub rule: Rule,
    /// Different for every rule used with one stepper.
    pub number: u32,
    /// How outcomes are kept if it restricts each process by itself.
    pub kept: Option<Kept>,
    /// See [`Rule::unguarded`].
    pub unguarded: Option<Rc<Numbered>>,
    /// For a bound rule: whether its guards hold.
    pub guards: OnceCell<Option<bool>>,
    /// For rules on pairs: which choice of a later process goes with a choice of an earlier one.
    pub pairs: RefCell<FastMap<[u64; 5], Rc<Vec<u128>>>>,
    /// For rules of no special shape: the complete assignments that they admit, by number.
    pub wholes: RefCell<FastMap<[u64; 4], Rc<Vec<u32>>>>,
}

impl Numbered {
    /// A rule with a number of its own.
    pub(crate) fn new(mut rule: Rule, number: u32) -> Self {
        let unguarded = rule.unguarded.take().map(|rest| Rc::new(Numbered::new(*rest, !number)));
        let (guards, pairs, wholes) = Default::default();
        let kept = match rule.is_trivial() {
            true => Some(Kept::Unrestricted),
            false => (!rule.reads_state).then_some(Kept::Under(number)),
        };
        Numbered { rule, number, kept, unguarded, guards, pairs, wholes }
    }

    /// The rule for the states that are like `system`, in its round and with its active processes.
    pub(crate) fn bound_to(&self, system: SystemData, number: u32) -> Numbered {
        let unguarded = self.unguarded.clone();
        Numbered { unguarded, ..Numbered::new(self.rule.bound_to(system), number) }
    }
}
