//! The code that one process executes in one round. Its calls are repeated on a program with a
//! mark in every branch.
//!
//! Example: if p0 hears too few processes, the `if` of its `update` has the branches
//! `[false, true]`.

use crate::scenario::step::Round;
use heardof_core::ir::Pos;
use heardof_core::program::branches::{Mark, Marks};
use heardof_core::system::SystemData;
use heardof_core::typed::{Expr, Function, Node, Typed};
use heardof_core::{Pid, Program};
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

/// What was executed of a function, in all of its calls together.
#[derive(Default)]
pub(crate) struct Coverage {
    /// Its name in the IR, after that of its round: `Vote::update`.
    pub name: String,
    /// For the position of each node: whether its innermost branch was taken.
    pub nodes: BTreeMap<Pos, bool>,
    /// For the position of each `if` and `match`: whether each of its branches was taken.
    pub forks: BTreeMap<Pos, Vec<bool>>,
}

/// `send`, `update`, and the helpers that these have called at `p`.
pub(crate) fn of_process(
    typed: &Arc<Typed>,
    before: &SystemData,
    round: &Round,
    p: Pid,
) -> Vec<Coverage> {
    let code = &typed.rounds[before.round % typed.rounds.len()];
    let steps = [&code.send, &code.update];

    let marks = marks(typed, &steps);
    round.repeat_calls(&Program::marking(typed.clone(), &marks), before, p);
    let taken = marks.iter().filter(|(_, mark)| mark.take()).map(|(e, _)| *e).collect();
    let recording = Recording { marks, taken };

    let steps = steps.map(|step| (format!("{}::{}", code.name, step.name), step));
    let helpers = typed.helpers.iter().map(|helper| (helper.name.clone(), helper));
    let functions = steps.into_iter().chain(helpers);
    functions.filter_map(|(name, function)| recording.coverage(name, function)).collect()
}

/// A mark for each body, branch and loop of these functions and their helpers.
pub fn marks(typed: &Typed, functions: &[&Function]) -> Marks {
    let mut marks = Marks::new();
    for body in typed.reachable(functions.iter().copied()) {
        marks.insert(body, Mark::default());
        body.walk(&mut |e| {
            let repeated = if let Node::For(each) = &e.node { Some(&each.body) } else { None };
            for branch in branches(e).into_iter().chain(repeated) {
                marks.insert(branch, Mark::default());
            }
        });
    }
    marks
}

/// The branches of `e` itself, in the order of the source.
fn branches(e: &Expr) -> Vec<&Expr> {
    match &e.node {
        // A `match` with ranges or slices is translated to a chain of `if`s at its own position.
        Node::If(_, then, rest) if matches!(rest.node, Node::If(..)) && rest.at == e.at => {
            [vec![&**then], branches(rest)].concat()
        }
        Node::If(_, then, otherwise) => vec![then, otherwise],
        Node::Match(_, arms) => arms.iter().map(|arm| &arm.body).collect(),
        _ => vec![],
    }
}

struct Recording {
    marks: Marks,
    taken: BTreeSet<*const Expr>,
}

impl Recording {
    fn is_taken(&self, e: &Expr) -> bool {
        self.taken.contains(&std::ptr::from_ref(e))
    }

    /// `None` if the function was not called.
    fn coverage(&self, name: String, function: &Function) -> Option<Coverage> {
        let body = function.body.as_ref().ok().filter(|body| self.is_taken(body))?;
        let mut coverage = Coverage { name, ..Coverage::default() };
        self.collect(body, true, &mut coverage);
        coverage.nodes.remove(&Pos::default());
        Some(coverage)
    }

    fn collect(&self, e: &Expr, is_parent_reached: bool, coverage: &mut Coverage) {
        let is_branch = self.marks.contains_key(&std::ptr::from_ref(e));
        let is_reached = if is_branch { self.is_taken(e) } else { is_parent_reached };
        *coverage.nodes.entry(e.at).or_default() |= is_reached;

        let branches = branches(e);
        if !branches.is_empty() {
            // Copies of a fork count as one. The rest of a chain has fewer branches than its head,
            // which has recorded them all.
            let known = coverage.forks.entry(e.at).or_insert_with(|| vec![false; branches.len()]);
            if known.len() == branches.len() {
                for (is_taken, branch) in known.iter_mut().zip(branches) {
                    *is_taken |= self.is_taken(branch);
                }
            }
        }

        for child in e.children() {
            self.collect(child, is_reached, coverage);
        }
    }
}
