//! The functions of an algorithm with their helpers inlined, so that atoms do not depend on what the
//! author has extracted. A method of the state stays, because it is an operand itself.
//!
//! Example: with `fn next(n: u64) -> u64 { n + 1 }`, `next(p.term)` is `p.term + 1`.

use heardof_core::ir::adversary::is_hidden;
use heardof_core::roles;
use heardof_core::typed::{Expr, Function, Node, Typed};

/// The most nodes that inlining adds to one body.
const MAX_GROWTH: usize = 20_000;

/// The bodies of these functions, and of the other ones that they still call.
pub(super) fn bodies<'a>(
    typed: &'a Typed,
    functions: impl IntoIterator<Item = &'a Function>,
) -> Vec<Expr> {
    let mut bodies = typed.reachable(functions);
    let inlined = Vec::from_iter(typed.helpers.iter().filter_map(|it| inlined_body(typed, it)));
    bodies.retain(|body| !inlined.iter().any(|helper| std::ptr::eq(*helper, *body)));
    bodies.into_iter().map(|body| inline(typed, body.clone(), &mut 0)).collect()
}

/// Every expression in these bodies, in the order of [`Expr::walk`].
pub(super) fn nodes<'a>(bodies: impl IntoIterator<Item = &'a Expr>) -> Vec<&'a Expr> {
    let mut nodes = vec![];
    bodies.into_iter().for_each(|body| body.walk(&mut |e| nodes.push(e)));
    nodes
}

fn inlined_body<'a>(typed: &Typed, function: &'a Function) -> Option<&'a Expr> {
    let is_library = roles::is_library(&function.name, &typed.source.parameters);
    let is_written = !is_library && !is_hidden(&function.name);
    let stays = function.params.is_empty() || function.is_method() || !is_written;
    function.body.as_ref().ok().filter(|_| !stays)
}

fn inline(typed: &Typed, e: Expr, growth: &mut usize) -> Expr {
    e.rewritten(&mut |e| match &e.node {
        Node::Call(callee, arguments)
            if *growth < MAX_GROWTH
                && let function = typed.function(*callee)
                && let Some(body) = inlined_body(typed, function) =>
        {
            let body = match &body.node {
                Node::Block(items) if let [only] = &items[..] => only,
                _ => body,
            };
            let body = body.clone().rewritten(&mut |e| {
                let parameter = function.params.iter().position(|it| e.variable() == Some(it));
                parameter.map_or(e, |position| arguments[position].clone())
            });
            body.walk(&mut |_| *growth += 1);
            inline(typed, body, growth)
        }
        _ => e,
    })
}
