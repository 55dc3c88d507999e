//! Undoes the creation of terms, symbols, variables and sorts.
//!
//! Example: if `x_2` is declared after a checkpoint, the next `x` after the rollback is `x_2` again.

use super::Terms;
use super::intern::hash_of;
use super::table::Table;
use std::sync::Arc;

/// How much a [`Terms`] contained at some time.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Checkpoint {
    nodes: usize,
    bytes: usize,
    symbols: usize,
    variables: usize,
    sorts: usize,
}

impl Terms {
    /// The current state, for [`Terms::roll_back`].
    pub fn checkpoint(&self) -> Checkpoint {
        Checkpoint {
            nodes: self.len(),
            bytes: self.bytes,
            symbols: self.symbols.len(),
            variables: self.variables.len(),
            sorts: self.sorts.len(),
        }
    }

    /// Removes everything that was created since the checkpoint. Its indices and names are reused,
    /// so the caller must not keep any of them.
    ///
    /// # Panics
    /// If the checkpoint has more terms or symbols than `self`, or precedes [`Terms::share`].
    pub fn roll_back(&mut self, checkpoint: Checkpoint) {
        let Terms {
            shared: _,
            shared_len,
            shared_bytes: _,
            own: Table { nodes, facts, extents, free, bound, index },
            bytes,
            symbols,
            names,
            variables,
            variable_names,
            sorts,
            sums,
            notations,
        } = self;
        let kept = checkpoint.nodes.checked_sub(*shared_len).expect("shared terms stay");
        for (position, node) in (checkpoint.nodes..).zip(nodes.drain(kept..)) {
            let entry = index.find_entry(hash_of(&node), |term| term.0 as usize == position);
            entry.expect("every term is in the index").remove();
        }
        facts.truncate(kept);
        extents.truncate(kept);
        free.truncate(kept);
        bound.truncate(kept);
        *bytes = checkpoint.bytes;

        for symbol in symbols.drain(checkpoint.symbols..) {
            names.remove(&symbol.name);
        }
        Arc::make_mut(notations).truncate(checkpoint.symbols);
        variables.truncate(checkpoint.variables);
        variable_names.truncate(checkpoint.variables);
        sorts.truncate(checkpoint.sorts);
        sums.retain(|sum| (sum.total.0 as usize) < checkpoint.symbols);
    }
}

#[cfg(test)]
mod tests {
    use crate::term::{Role, Sort, Term, Terms};

    fn build(terms: &mut Terms) -> (Term, String) {
        let sort = terms.declare_sort("key");
        let x = terms.declare("x", &[sort], Sort::Bool, Role::State);
        let variable = terms.variable("i", sort);
        let i = terms.var(variable);
        let body = terms.app(x, &[i]);
        let formula = terms.forall(&[variable], body);
        (formula, format!("{:?} {:?}", terms.node(formula), terms.symbol(x)))
    }

    #[test]
    fn a_rollback_leaves_no_trace() {
        let mut terms = Terms::new();
        build(&mut terms);
        let mut untouched = terms.clone();

        let checkpoint = terms.checkpoint();
        terms.int(7);
        build(&mut terms);
        terms.roll_back(checkpoint);

        assert_eq!(build(&mut terms), build(&mut untouched));
        assert_eq!(terms.int(7), untouched.int(7));
        assert_eq!(terms.checkpoint(), untouched.checkpoint());
    }

    #[test]
    fn shared_terms_behave_like_own_ones_and_take_no_memory() {
        let mut plain = Terms::new();
        let seven = plain.int(7);
        build(&mut plain);
        let mut shared = plain.clone();
        shared.share();
        assert_eq!((shared.own_bytes(), shared.bytes()), (0, plain.bytes()));

        let checkpoint = shared.checkpoint();
        build(&mut shared);
        shared.roll_back(checkpoint);

        assert_eq!(shared.int(7), seven);
        assert_eq!(build(&mut shared), build(&mut plain));
        assert_eq!(shared.checkpoint(), plain.checkpoint());
    }
}
