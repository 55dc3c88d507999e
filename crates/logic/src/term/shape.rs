//! Splits a formula into parts, and renames its variables. For example, `∀i. p(i)` gets a fresh
//! variable before it is put below another binder of i.

use super::{Term, TermNode, Terms, Var};
use std::collections::{BTreeMap, BTreeSet};

impl Terms {
    /// The parts of a conjunction; of a negated disjunction as well.
    pub fn conjuncts(&mut self, t: Term) -> Vec<Term> {
        match self.node(t).clone() {
            TermNode::And(list) => list.to_vec(),
            TermNode::Bool(true) => vec![],
            TermNode::Not(inner) => match self.node(inner).clone() {
                TermNode::Or(list) => list.iter().map(|part| self.not(*part)).collect(),
                _ => vec![t],
            },
            _ => vec![t],
        }
    }
    /// The same formula with bound variables of its own.
    pub fn renamed(&mut self, t: Term) -> Term {
        // A variable may be free in one part and bound in another.
        let free = self.free(t).to_vec();
        let mut map = free.into_iter().map(|v| self.var(v)).map(|v| (v, v)).collect();
        self.rename(t, &mut map)
    }
    /// The same formula, in which no binder has one of `variables`.
    pub(super) fn without_binders_of(&mut self, variables: &[Var], t: Term) -> Term {
        let mut seen = BTreeSet::new();
        let mut pending = vec![t];
        while let Some(part) = pending.pop() {
            let Some((least, largest)) = self.bound_within(part) else { continue };
            if variables.iter().any(|v| (least..=largest).contains(v)) && seen.insert(part) {
                if self.node(part).binders().iter().any(|v| variables.contains(v)) {
                    return self.renamed(t);
                }
                pending.extend(self.children(part));
            }
        }
        t
    }
    fn rename(&mut self, t: Term, map: &mut BTreeMap<Term, Term>) -> Term {
        if let Some(done) = map.get(&t) {
            return *done;
        }
        let node = self.node(t).clone();
        let bound = node.binders();
        // Substitution can copy a binder. What is known about its variables belongs to the other
        // copy.
        let is_copy = bound.iter().any(|old| map.contains_key(&self.var(*old)));
        let outer = if is_copy { self.forget(bound, map) } else { vec![] };
        let mut fresh = vec![];
        for old in bound {
            let (name, sort) = (self.variable_name(*old).to_string(), self.variable_sort(*old));
            let new = self.variable(&name, sort);
            let (old, term) = (self.var(*old), self.var(new));
            map.insert(old, term);
            fresh.push(new);
        }
        let children: Vec<Term> =
            self.children(t).into_iter().map(|c| self.rename(c, map)).collect();
        if is_copy {
            self.forget(bound, map);
            map.extend(outer);
        }
        let result = match node {
            TermNode::Forall(..) => self.forall(&fresh, children[0]),
            TermNode::Exists(..) => self.exists(&fresh, children[0]),
            TermNode::Comprehension(..) => self.comprehension(fresh[0], children[0]),
            node => self.rebuild(&node, &children),
        };
        map.insert(t, result);
        result
    }
    /// Removes the entries of the terms in which one of the variables is free, and returns them.
    fn forget(&self, variables: &[Var], map: &mut BTreeMap<Term, Term>) -> Vec<(Term, Term)> {
        map.extract_if(.., |term, _| self.free(*term).iter().any(|v| variables.contains(v)))
            .collect()
    }
}
