//! Reduces a generated source to a small one that shows the same disagreement.
//!
//! Every step keeps the types: it removes a function or a statement, or replaces an expression by a
//! literal or by one of its parts.

use crate::tree::{Kind, Node, NodeId, Part, Role, Source, Ty, code, descendants};

/// Repeats reducing steps. `first_showing` gets up to `batch` candidates and returns the index of
/// one that still shows the disagreement. It is not called once `is_over` returns true.
pub fn reduce(
    mut source: Source,
    batch: usize,
    is_over: &dyn Fn() -> bool,
    first_showing: &mut dyn FnMut(&[Source]) -> Option<usize>,
) -> Source {
    // A step that failed rarely succeeds after other steps, so each is tried once.
    let mut failed: Vec<Step> = vec![];
    while !is_over() {
        let untried =
            steps(&source).into_iter().filter(|(step, _)| !failed.contains(step)).take(batch);
        let (steps, mut candidates): (Vec<Step>, Vec<Source>) =
            untried.map(|(step, new)| (step, replaced(&source, step.node, new))).unzip();
        if steps.is_empty() {
            break;
        }
        let found = first_showing(&candidates);
        failed.extend(&steps[..found.unwrap_or(steps.len())]);
        if let Some(k) = found {
            source = candidates.swap_remove(k);
        }
    }
    source
}

#[derive(Clone, Copy, PartialEq, Eq)]
struct Step {
    node: NodeId,
    replacement: Replacement,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Replacement {
    Text(&'static str),
    Part(NodeId),
}

fn size(node: &Node) -> usize {
    descendants(&node.parts).len()
}

/// The steps with the new nodes, those that remove most first.
fn steps(source: &Source) -> Vec<(Step, Node)> {
    let mut steps = vec![];
    for node in source.nodes() {
        let literals: &[&str] = match (node.role, &node.ty) {
            (Role::Function | Role::Statement, _) => &[""],
            (Role::Value, Ty::Bool) => &["true", "false"],
            (Role::Value, Ty::Integer(_)) => &["1"],
            (Role::Value, Ty::Option(_)) => &["None"],
            (Role::Value, Ty::Set(_)) => &["Set::new()"],
            (Role::Value, Ty::Map(..)) => &["Map::new()"],
            (Role::Value, Ty::Outbox(_)) => &["silent()"],
            _ => &[],
        };
        let mut replacements: Vec<(Replacement, Node)> = vec![];
        for &text in literals {
            let suffix = if let Ty::Integer(integer) = node.ty { integer.name } else { "" };
            replacements.push((
                Replacement::Text(text),
                Node {
                    tight: true,
                    parts: code![[text, suffix].concat().as_str()],
                    ..node.clone()
                },
            ));
        }
        let free = source.free_variables(node);
        let can_replace = |inner: &&Node| {
            inner.role == node.role
                && inner.ty == node.ty
                && source.free_variables(inner).iter().all(|variable| free.contains(variable))
        };
        let parts = descendants(&node.parts).into_iter().filter_map(Part::node).filter(can_replace);
        replacements
            .extend(parts.take(3).map(|inner| (Replacement::Part(inner.id), inner.clone())));
        let smaller = replacements.into_iter().filter(|(_, new)| size(new) < size(node));
        steps.extend(smaller.map(|(replacement, new)| {
            (size(node) - size(&new), Step { node: node.id, replacement }, new)
        }));
    }
    steps.sort_by_key(|(removed, ..)| std::cmp::Reverse(*removed));
    steps.into_iter().map(|(_, step, new)| (step, new)).collect()
}

/// The source with another node, and without the helpers that are no longer called.
fn replaced(source: &Source, id: NodeId, new: Node) -> Source {
    let mut source = source.clone();
    source.replace(id, new);
    let is_called = |helper| {
        source
            .parts()
            .into_iter()
            .any(|part| matches!(part, Part::Use(symbol) if *symbol == helper))
    };
    let uncalled: Vec<_> = source
        .all_symbols()
        .filter(|symbol| source[*symbol].kind == Kind::Helper && !is_called(*symbol))
        .collect();
    source.items.retain(|item| item.declares.is_none_or(|symbol| !uncalled.contains(&symbol)));
    source
}
