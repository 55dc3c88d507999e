//! Inlines the helpers of a specification function, so that moving a part of a formula into a
//! helper does not hide its shape.
//!
//! Inlining only makes the analyses more precise. A call that remains is analysed by its effects.

use heardof_core::ir::Op;
use heardof_core::typed::{Effects, Expr, Node, Pattern, Ty, Typed, Variable};

/// The most nodes that inlining adds to one function. Helpers that call each other twice would add
/// exponentially many.
const MAX_ADDED_NODES: usize = 2000;

/// `body` without the calls that pass a system or heard-of sets and whose arguments are all
/// variables.
pub(crate) fn inlined(typed: &Typed, body: &Expr) -> Expr {
    expand(typed, body.clone(), &mut { MAX_ADDED_NODES })
}

fn expand(typed: &Typed, body: Expr, budget: &mut usize) -> Expr {
    body.rewritten(&mut |e| match e.node {
        Node::Block(mut only) if only.len() == 1 && !matches!(only[0].node, Node::Let(..)) => {
            only.remove(0)
        }
        Node::Call(callee, ref args) if args.iter().all(|arg| arg.variable().is_some()) => {
            let function = typed.function(callee);
            let is_queried = |arg: &Expr| matches!(arg.ty, Ty::System | Ty::HeardOf);
            let Some(body) =
                function.body.as_ref().ok().filter(|b| {
                    args.iter().any(is_queried) && !b.effects().contains(Effects::ASSIGNS)
                })
            else {
                return e;
            };
            let mut size = 0;
            body.walk(&mut |_| size += 1);
            let Some(left) = budget.checked_sub(size) else { return e };
            *budget = left;
            // Variable ids are unique in the algorithm, so nothing is captured.
            let argument = |e: Expr| {
                function
                    .params
                    .iter()
                    .position(|param| e.variable() == Some(param))
                    .map_or(e, |k| args[k].clone())
            };
            expand(typed, body.clone().rewritten(&mut { argument }), budget)
        }
        _ => e,
    })
}

/// The operands of `a && b && ..`. A chain that binds variables stays whole.
pub(crate) fn conjuncts(e: &Expr) -> Vec<&Expr> {
    match &e.node {
        Node::Op(Op::And, a, b) if !binds(e) => [conjuncts(a), conjuncts(b)].concat(),
        _ => vec![e],
    }
}

fn binds(condition: &Expr) -> bool {
    match &condition.node {
        Node::Op(Op::And, a, b) => binds(a) || binds(b),
        node => matches!(node, Node::LetCond(..)),
    }
}

/// The variables and the body of a quantifier's closure; `_` gets a variable of its own.
pub(crate) fn quantified(closure: &Expr) -> Option<(Vec<Variable>, &Expr)> {
    let closure = closure.closure()?;
    let variable = |((pattern, _), k): (&(Pattern, Ty), u32)| match pattern {
        Pattern::Bind(variable) => Some(variable.clone()),
        Pattern::Wild => Some(fresh(k)),
        _ => None,
    };
    Some((closure.params.iter().zip(0..).map(variable).collect::<Option<_>>()?, &closure.body))
}

/// A variable that no algorithm has.
pub(crate) fn fresh(k: u32) -> Variable {
    Variable { id: u32::MAX - k, name: "_".into() }
}
