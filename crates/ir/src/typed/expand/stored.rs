//! Moves an iterator that a variable holds to the one place that consumes it.
//!
//! Example: `let it = v.iter().take(k); it.count()` becomes
//! `let v' = v; let k' = k; v'.iter().take(k').count()`. The operands are evaluated at the `let`,
//! and the closures when the chain is consumed, as in Rust.

use super::build::{Site, is_plain};
use super::places::overlaps;
use crate::typed::{Builtin, Effects, Expr, Node, Pattern, Ty, Variable};

impl Site<'_> {
    /// The statements of a block, without a `let` of an iterator.
    pub(super) fn without_iterator_variables(
        &mut self,
        mut statements: Vec<Expr>,
    ) -> Result<Vec<Expr>, String> {
        let stored = |statement: &Expr| match &statement.node {
            Node::Let(Pattern::Bind(variable), chain) if chain.ty.as_iterator().is_some() => {
                Some((variable.clone(), (**chain).clone()))
            }
            _ => None,
        };
        while let Some((index, (variable, chain))) =
            statements.iter().enumerate().find_map(|(k, e)| Some((k, stored(e)?)))
        {
            let name = &variable.name;
            let later = &statements[index + 1..];
            let user = later.iter().position(|statement| statement.mentions(&variable));
            let Some(user) = user.filter(|_| {
                later.iter().map(|statement| uses(statement, &variable)).sum::<usize>() == 1
            }) else {
                return Err(format!(
                    "the iterator `{name}` must be consumed exactly once; `collect` it into a \
                     `Vec`"
                ));
            };
            let mut before = vec![];
            let chain = self.with_bound_operands(chain, &mut before);
            // A `move` closure would keep the old value.
            if later[..=user].iter().any(|statement| {
                statement.any(&|e| changed(e).is_some_and(|place| reads(&chain, place)))
            }) {
                return Err(format!(
                    "a closure of the iterator `{name}` reads a value that changes later; \
                     `collect` it into a `Vec`"
                ));
            }
            let user = index + 1 + user;
            statements[user] = statements[user].clone().rewritten(&mut |e| {
                if e.variable() == Some(&variable) { chain.clone() } else { e }
            });
            statements.splice(index..=index, before);
        }
        Ok(statements)
    }

    /// The chain with variables for the operands that are evaluated when it is made. `before` gets
    /// the statements that bind them.
    fn with_bound_operands(&mut self, e: Expr, before: &mut Vec<Expr>) -> Expr {
        match e.node {
            Node::Builtin(op @ (Builtin::Source(_) | Builtin::Adapter(_)), operands) => {
                let operands = operands
                    .into_iter()
                    .map(|operand| self.with_bound_operands(operand, before))
                    .collect();
                Expr::new(Node::Builtin(op, operands), e.ty, e.at)
            }
            Node::Block(ref all)
                if e.ty.as_iterator().is_some()
                    && let Some((last, statements)) = all.split_last() =>
            {
                before.extend_from_slice(statements);
                self.with_bound_operands(last.clone(), before)
            }
            // Another `let` of an iterator would have to be removed again, without end. The block
            // that declares a variable replaces it, and `placement` refuses anything else.
            _ if e.ty.as_iterator().is_some() => e,
            _ if e.closure().is_some()
                || (matches!(e.ty, Ty::Mailbox(_)) && e.variable().is_some()) =>
            {
                e
            }
            _ => {
                let (pattern, variable) = self.fresh("operand", &e.ty);
                before.push(self.node(Node::Let(pattern, Box::new(e)), Ty::Unit));
                variable
            }
        }
    }
}

/// How often `e` reads the variable: 0, 1, or more, which includes once in a closure or in the body
/// of a loop.
fn uses(e: &Expr, variable: &Variable) -> usize {
    let inside: usize = e.children().into_iter().map(|child| uses(child, variable)).sum();
    match &e.node {
        Node::Var(found) => usize::from(found == variable),
        Node::Lambda(_) => 2 * inside.min(1),
        Node::For(repeated) => inside + usize::from(repeated.body.mentions(variable)),
        _ => inside,
    }
}

/// The place that the node itself changes.
fn changed(e: &Expr) -> Option<&Expr> {
    e.node.own_effects().contains(Effects::ASSIGNS).then(|| e.children()[0])
}

/// Whether `e` reads a part of `place`, or something that contains it.
fn reads(e: &Expr, place: &Expr) -> bool {
    if is_plain(e) {
        overlaps(e, place)
    } else {
        e.children().into_iter().any(|child| reads(child, place))
    }
}

/// Whether `code` changes a value that a closure of `chain` reads.
pub(in crate::typed) fn changes_capture(code: &Expr, chain: &Expr) -> bool {
    let is_captured = |place: &Expr| chain.any(&|e| e.closure().is_some() && reads(e, place));
    code.any(&|e| changed(e).is_some_and(is_captured))
}
