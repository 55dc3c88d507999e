//! Idioms whose steps depend on the numbering of the processes, although their results do not.
//!
//! Each is replaced by an operation on a set, which depends on the same values. The result serves
//! only the analysis, and cannot be evaluated.
//!
//! Example: `(0..ctx.n()).map(Pid::new)` yields the elements of `ctx.processes()`.

use heardof_core::typed::{
    AdapterOp, ConsumerOp, ContextOp, Expr, FunctionOp, HeardOfOp, Lambda, NewOp, Node, Pattern,
    SourceOp, SystemOp, Ty, Typed, Variable, VecOp,
};

/// `typed` with its idioms replaced.
pub(crate) fn without_idioms(typed: &Typed) -> Typed {
    let mut plain = typed.clone();
    let rounds = plain
        .rounds
        .iter_mut()
        .flat_map(|round| [&mut round.send, &mut round.update].into_iter().chain(&mut round.ready));
    let specs = plain.specs.iter_mut().map(|spec| &mut spec.function);
    for function in rounds.chain(specs).chain(&mut plain.helpers).chain([&mut plain.init]) {
        if let Ok(body) = &mut function.body {
            *body = body.clone().rewritten(&mut replaced);
        }
    }
    plain
}

fn replaced(mut e: Expr) -> Expr {
    if lists_all_processes(&e) {
        let all = Node::Builtin(FunctionOp::SetNew.into(), vec![]);
        let all = Expr::new(all, Ty::Set(Box::new(Ty::Pid)), e.at);
        return Expr::new(Node::Builtin(SourceOp::Set.into(), vec![all]), e.ty, e.at);
    }

    // `let mut v: Vec<_> = items.collect(); v.sort();`
    if let Node::Block(statements) = &mut e.node {
        for next in 1..statements.len() {
            let sorted = sorted_variable(&statements[next]).cloned();
            if let Node::Let(Pattern::Bind(variable), value) = &mut statements[next - 1].node
                && sorted.as_ref() == Some(variable)
                && let Node::Builtin(op, _) = &mut value.node
                && *op == ConsumerOp::ToVec.into()
            {
                *op = ConsumerOp::ToSet.into();
            }
        }
    }
    e
}

/// Whether `e` is `(0..n).map(Pid::new)`.
fn lists_all_processes(e: &Expr) -> bool {
    let Some([range, function]) = e.call_of(AdapterOp::Map) else { return false };
    let Some([from, to]) = range.call_of(SourceOp::Range) else { return false };
    let size = to.call_of(ContextOp::N).or(to.call_of(SystemOp::N)).or(to.call_of(HeardOfOp::N));
    let makes_id = |closure: &Lambda| match closure.body.call_of(NewOp::Pid) {
        Some([index]) => is_parameter(closure, index),
        _ => false,
    };
    from.node == Node::Nat(0)
        && matches!(size, Some([receiver]) if receiver.variable().is_some())
        && function.closure().is_some_and(makes_id)
}

/// The variable that `statement` sorts by whole elements, so that no tie keeps an earlier order.
fn sorted_variable(statement: &Expr) -> Option<&Variable> {
    let Node::Set(place, value) = &statement.node else { return None };
    let [unsorted, key] = value.call_of(VecOp::Sorted)? else { return None };
    let key = key.closure()?;
    place.variable().filter(|_| *unsorted == **place && is_parameter(key, &key.body))
}

/// Whether `e` is the only parameter of `closure`.
fn is_parameter(closure: &Lambda, e: &Expr) -> bool {
    matches!(&closure.params[..], [(Pattern::Bind(parameter), _)] if e.variable() == Some(parameter))
}
