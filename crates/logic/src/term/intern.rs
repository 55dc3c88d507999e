//! Stores each distinct node once, with its sort, its free variables and its extent.

use super::table::Table;
use super::{Extent, Facts, Sort, Term, TermNode, Terms, Var};
use crate::limit;
use rustc_hash::FxBuildHasher;
use std::hash::BuildHasher;

/// The memory of a term apart from its children and free variables: the node, its table entries,
/// and their spare capacity.
const BYTES_PER_TERM: usize = 200;

pub(super) fn hash_of(node: &TermNode) -> u64 {
    FxBuildHasher.hash_one(node)
}

impl Terms {
    pub(super) fn intern(&mut self, node: TermNode) -> Term {
        limit::step();
        let hash = hash_of(&node);
        let first = self.shared_len;
        let is_own = |term: &Term| self.own.nodes[term.0 as usize - first] == node;
        let is_shared = |term: &Term| self.shared.nodes[term.0 as usize] == node;
        let own = self.own.index.find(hash, is_own);
        if let Some(&term) = own.or_else(|| self.shared.index.find(hash, is_shared)) {
            return term;
        }
        let term = Term(u32::try_from(self.len()).expect("fewer than 2^32 terms"));
        let facts = self.facts_of(&node);
        let children = Terms::children_of(&node);
        let free = self.free_variables(&node, &children);
        let bound = (children.iter().filter_map(|child| self.bound_within(*child)))
            .chain(node.binders().iter().map(|variable| (*variable, *variable)))
            .reduce(|a, b| (a.0.min(b.0), a.1.max(b.1)));
        let extent = children.iter().map(|child| self.extent(*child)).fold(
            Extent { size: 1, depth: 1 },
            |sum, child| Extent {
                size: sum.size.saturating_add(child.size),
                depth: sum.depth.max(child.depth.saturating_add(1)),
            },
        );
        let bytes = BYTES_PER_TERM + 2 * size_of_val(&*children) + size_of_val(&*free);
        // This may unwind, so it comes before the first change.
        limit::allocate(bytes);
        self.bytes += bytes;

        let Table { nodes, facts: all_facts, extents, free: all_free, bound: all_bound, index } =
            &mut self.own;
        extents.push(extent);
        nodes.push(node);
        all_facts.push(Facts { open: !free.is_empty(), ..facts });
        all_free.push(&free);
        all_bound.push(bound);
        index.insert_unique(hash, term, |term| hash_of(&nodes[term.0 as usize - first]));
        term
    }
    fn facts_of(&self, node: &TermNode) -> Facts {
        let mut facts = Facts { sort: Sort::Bool, quantified: false, counts: false, open: false };
        let mut join = |terms: &[Term]| {
            for &t in terms {
                facts.quantified |= self.facts(t).quantified;
                facts.counts |= self.facts(t).counts;
            }
        };
        let sort = match node {
            TermNode::Bool(_) => Sort::Bool,
            TermNode::Int(_) => Sort::Int,
            TermNode::Var(v) => self.variable_sort(*v),
            TermNode::App(fun, list) => {
                join(list);
                facts.counts |= self.sums.iter().any(|sum| sum.total == *fun);
                self.symbol(*fun).result
            }
            TermNode::And(list) | TermNode::Or(list) => {
                join(list);
                Sort::Bool
            }
            TermNode::Add(list) => {
                join(list);
                list.iter().map(|&t| self.sort(t)).find(|&s| s != Sort::Int).unwrap_or(Sort::Int)
            }
            TermNode::Not(a) => {
                join(&[*a]);
                Sort::Bool
            }
            TermNode::Mul(_, a) => {
                join(&[*a]);
                self.sort(*a)
            }
            TermNode::Eq(a, b)
            | TermNode::Le(a, b)
            | TermNode::Lt(a, b)
            | TermNode::Member(a, b) => {
                join(&[*a, *b]);
                Sort::Bool
            }
            TermNode::Ite(c, a, b) => {
                join(&[*c, *a, *b]);
                if matches!(self.node(*a), TermNode::Int(_)) {
                    self.sort(*b)
                } else {
                    self.sort(*a)
                }
            }
            TermNode::Forall(_, a) | TermNode::Exists(_, a) => {
                join(&[*a]);
                facts.quantified = true;
                Sort::Bool
            }
            TermNode::Card(a) => {
                join(&[*a]);
                facts.counts = true;
                Sort::Int
            }
            TermNode::Comprehension(v, _) => {
                // What is inside a comprehension is its definition's business.
                self.variable_sort(*v).set().expect("there are no sets of truth values or of sets")
            }
        };
        Facts { sort, ..facts }
    }
    fn free_variables(&self, node: &TermNode, children: &[Term]) -> Box<[Var]> {
        let mut free = std::collections::BTreeSet::new();
        if let TermNode::Var(v) = node {
            return [*v].into();
        }
        let bound = node.binders();
        for &child in children {
            free.extend(self.free(child).iter().copied().filter(|v| !bound.contains(v)));
        }
        free.into_iter().collect()
    }
}
