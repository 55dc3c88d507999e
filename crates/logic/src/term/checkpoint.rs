//! Undoes the creation of terms, symbols, variables and sorts.
//!
//! Example: if `x_2` is declared after a checkpoint, the next `x` after the rollback is `x_2` again.

use super::Terms;
use super::intern::hash_of;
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
            nodes: self.nodes.len(),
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
    /// If the checkpoint has more terms or symbols than `self`.
    pub fn roll_back(&mut self, checkpoint: Checkpoint) {
        let Terms {
            nodes,
            facts,
            extents,
            bytes,
            index,
            symbols,
            names,
            variables,
            variable_names,
            sorts,
            sums,
            free,
            bound,
            notations,
        } = self;
        for (position, node) in (checkpoint.nodes..).zip(nodes.drain(checkpoint.nodes..)) {
            let entry = index.find_entry(hash_of(&node), |term| term.0 as usize == position);
            entry.expect("every term is in the index").remove();
        }
        facts.truncate(checkpoint.nodes);
        extents.truncate(checkpoint.nodes);
        free.truncate(checkpoint.nodes);
        bound.truncate(checkpoint.nodes);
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
}
