//! The nodes of all terms. Every attempt at a proof copies the terms of its problem, and keeps them
//! if it succeeds, so copies share the nodes that existed at [`Terms::share`].
//!
//! Example: 500 proofs of a problem with 4 MB of terms need these 4 MB once.

use super::lists::Lists;
use super::{Extent, Facts, Term, TermNode, Terms, Var};
use hashbrown::HashTable;
use std::sync::Arc;

/// Terms with consecutive indices.
#[derive(Clone, Debug, Default)]
pub(super) struct Table {
    pub(super) nodes: Vec<TermNode>,
    pub(super) facts: Vec<Facts>,
    pub(super) extents: Vec<Extent>,
    pub(super) free: Lists<Var>,
    /// The least and the largest variable that is bound within each term.
    pub(super) bound: Vec<Option<(Var, Var)>>,
    /// The terms, by the hashes of their nodes.
    pub(super) index: HashTable<Term>,
}

impl Terms {
    /// Lets later copies share the present terms. Only the first call has an effect. It makes all
    /// checkpoints invalid.
    pub fn share(&mut self) {
        if self.shared_len == 0 {
            self.shared_len = self.own.nodes.len();
            self.shared_bytes = self.bytes;
            self.shared = Arc::new(std::mem::take(&mut self.own));
        }
    }

    /// An estimate of the memory of the terms that no other copy has, in bytes.
    pub fn own_bytes(&self) -> usize {
        self.bytes - self.shared_bytes
    }

    /// The table of a term, and its row there.
    #[inline]
    pub(super) fn row(&self, term: Term) -> (&Table, usize) {
        match (term.0 as usize).checked_sub(self.shared_len) {
            Some(row) => (&self.own, row),
            None => (&self.shared, term.0 as usize),
        }
    }

    /// The least and the largest variable that is bound within a term.
    pub(super) fn bound_within(&self, term: Term) -> Option<(Var, Var)> {
        let (table, row) = self.row(term);
        table.bound[row]
    }
}
