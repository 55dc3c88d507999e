//! Idioms that use the numbering of the processes, and yet commute with renaming.
//!
//! Each is replaced by something that depends on the same values. The result serves only the
//! analysis, and cannot be evaluated.
//!
//! Example: `(0..ctx.n()).map(Pid::new)` yields the elements of `ctx.processes()`. `Pid::new(0)` is
//! the same under every renaming that leaves p0 in place.

use crate::limits::MAX_PROCESSES;
use heardof_core::ir::Op;
use heardof_core::roles;
use heardof_core::typed::{
    AdapterOp, Builtin, ConsumerOp, ContextOp, Expr, Function, FunctionOp, HeardOfOp, Lambda,
    NewOp, Node, Pattern, PidOp, SetOp, SourceOp, SystemOp, Ty, Typed, Variable, VecOp,
};

/// `typed` with its idioms replaced, and the mask of the processes that these name by a constant.
pub(crate) fn without_idioms(typed: &Typed) -> (Typed, u64) {
    let mut plain = typed.clone();
    let mut named = 0;
    let mut replaced = |mut e: Expr| {
        named |= replace_constant_id(typed, &mut e).unwrap_or(0);
        replace_range_of_ids(&mut e);
        replace_sorted_lists(&mut e);
        Expr::new(e.node, e.ty, e.at)
    };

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
    for helper in &mut plain.helpers {
        if roles::is_library(&helper.name, &typed.source.parameters) {
            replace_role_lookup(helper);
        }
    }
    (plain, named)
}

/// `Roles::of` panics for no process that a renaming moves. `Roles::only` takes the first element
/// of a set that has no other.
fn replace_role_lookup(helper: &mut Function) {
    let Ok(body) = &mut helper.body else { return };
    let opaque = |e: &Expr| Expr::new(Node::Unit, e.ty.clone(), e.at);
    match helper.name.as_str() {
        "Roles::of" => *body = opaque(body),
        "Roles::only" => {
            let mut unordered =
                |e: Expr| if e.call_of(SetOp::First).is_some() { opaque(&e) } else { e };
            *body = body.clone().rewritten(&mut unordered);
        }
        _ => {}
    }
}

/// Replaces `Pid::new(1)`, `id.index() == 1` or `id.index() < 2`. Returns the processes that must
/// stay in place.
fn replace_constant_id(typed: &Typed, e: &mut Expr) -> Option<u64> {
    if let Some([index]) = e.call_of(NewOp::Pid) {
        let named = 1 << small_constant(typed, index)?;
        e.node = Node::Unit;
        return Some(named);
    }

    let Node::Op(op, left, right) = &e.node else { return None };
    let [id] = left.call_of(PidOp::Index)? else { return None };
    let bound = small_constant(typed, right)?;
    let named = match op {
        Op::Eq | Op::Ne => 1 << bound,
        Op::Lt | Op::Ge => (1 << bound) - 1,
        Op::Le | Op::Gt => (2 << bound) - 1,
        _ => return None,
    };
    e.node = Node::Op(Op::Eq, Box::new(id.clone()), Box::new(Expr::new(Node::Unit, Ty::Pid, e.at)));
    Some(named)
}

/// The value of a literal or a `const` that can be the number of a process.
fn small_constant(typed: &Typed, e: &Expr) -> Option<u64> {
    match &e.node {
        Node::Nat(value) => Some(*value).filter(|value| *value < MAX_PROCESSES as u64),
        Node::Call(callee, args) if args.is_empty() => {
            small_constant(typed, typed.function(*callee).body.as_ref().ok()?)
        }
        _ => None,
    }
}

/// Replaces `0..n` by a set of ids, if each number `k` is used only in `Pid::new(k)`.
fn replace_range_of_ids(e: &mut Expr) {
    let (range, pattern, body) = match &mut e.node {
        Node::For(repeated) if repeated.until.is_none() => {
            (&mut repeated.source, &repeated.pattern, &mut repeated.body)
        }
        // These pass the number itself to nothing but their closure.
        Node::Builtin(
            Builtin::Adapter(AdapterOp::Map | AdapterOp::FilterMap)
            | Builtin::Consumer(ConsumerOp::All | ConsumerOp::Any),
            args,
        ) => {
            let [range, function] = &mut args[..] else { return };
            let Node::Lambda(Lambda { params, body }) = &mut function.node else { return };
            (range, &params[0].0, &mut **body)
        }
        _ => return,
    };
    let Pattern::Bind(number) = pattern else { return };

    let is_id =
        |e: &Expr| matches!(e.call_of(NewOp::Pid), Some([k]) if k.variable() == Some(number));
    let mut ids = 0;
    let mut mentions = 0;
    body.walk(&mut |e| {
        ids += usize::from(is_id(e));
        mentions += usize::from(e.variable() == Some(number));
    });
    if ids == 0 || ids < mentions || !counts_all_processes(range) {
        return;
    }

    let id = |e: &Expr| Expr::new(Node::Var(number.clone()), Ty::Pid, e.at);
    *body = body.clone().rewritten(&mut |e| if is_id(&e) { id(&e) } else { e });
    let all = Node::Builtin(FunctionOp::SetNew.into(), vec![]);
    let all = Expr::new(all, Ty::Set(Box::new(Ty::Pid)), range.at);
    range.node = Node::Builtin(SourceOp::Set.into(), vec![all]);
}

/// Whether `e` is `0..n`.
fn counts_all_processes(e: &Expr) -> bool {
    let Some([from, to]) = e.call_of(SourceOp::Range) else { return false };
    let size = to.call_of(ContextOp::N).or(to.call_of(SystemOp::N)).or(to.call_of(HeardOfOp::N));
    from.node == Node::Nat(0) && matches!(size, Some([receiver]) if receiver.variable().is_some())
}

/// Collects into a set in `let mut v: Vec<_> = items.collect(); v.sort();`.
fn replace_sorted_lists(e: &mut Expr) {
    let Node::Block(statements) = &mut e.node else { return };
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

/// The variable that `statement` sorts by whole elements, so that no tie keeps an earlier order.
fn sorted_variable(statement: &Expr) -> Option<&Variable> {
    let Node::Set(place, value) = &statement.node else { return None };
    let [unsorted, key] = value.call_of(VecOp::Sorted)? else { return None };
    let key = key.closure()?;
    let [(Pattern::Bind(element), _)] = &key.params[..] else { return None };
    place.variable().filter(|_| *unsorted == **place && key.body.variable() == Some(element))
}
