//! Mutations of queries of the received mailbox.

use super::{Change, Scope, boxed, change};
use heardof_core::ir::{Expr, ExprNode, Lambda, Pat};
use heardof_core::typed::source::call;
use heardof_core::typed::{Builtin, ContextOp, MailboxOp, Type};

pub(super) fn propose(e: &Expr, scope: &Scope<'_>, out: &mut Vec<Change>) {
    use MailboxOp::{
        All, Any, Count, From, Len, Max, MaxByKey, Min, MinByKey, MostOften, MostOftenLargest,
        Pick, Ranked,
    };
    let Some(builtin @ Builtin::Mailbox(op)) = scope.builtin(e) else { return };
    if !scope.is_received(e.children()[0]) {
        return;
    }
    let operands = || e.children().into_iter().cloned();
    let plain = |other: MailboxOp| call(other, operands().take(1));
    let same = |other: MailboxOp| call(other, operands());
    let with = |other: MailboxOp, argument: ExprNode| {
        call(other, operands().take(1).chain([Expr::new(argument)]))
    };
    let mut to = |label: &str, words: &str, new: ExprNode| {
        out.push(change("mailbox", format!("{} to {label}", builtin.name()), words, new))
    };
    match op {
        Min => {
            to("max", "the largest instead of the smallest", plain(Max));
            to("most_often", "the most often received instead of the smallest", plain(MostOften));
            to(
                "second",
                "the second smallest instead of the smallest",
                with(Ranked, ExprNode::Nat(1)),
            );
        }
        Max => to("min", "the smallest instead of the largest", plain(Min)),
        MostOften => {
            to("min", "the smallest instead of the most often received", plain(Min));
            to("max", "the largest instead of the most often received", plain(Max));
            to(
                "largest",
                "the largest instead of the smallest among the most often received",
                plain(MostOftenLargest),
            );
        }
        MaxByKey => to("min_by_key", "the smallest key instead of the largest", same(MinByKey)),
        Any => to("all", "all messages instead of some", same(All)),
        All => to("any", "some message instead of all", same(Any)),
        Count => to("len", "every message counts", plain(Len)),
        _ => {}
    }
    let returns_a_message = builtin.signature().result == Type::Opt(&Type::Ref(&Type::A));
    if !returns_a_message {
        return;
    }
    if let Some(own) = scope.context(ContextOp::Id).filter(|_| op != From) {
        to("its own", "the process looks at its own message only", with(From, own.node));
    }
    let anything = Lambda {
        params: vec![(Pat::Wild, None)],
        body: boxed(ExprNode::Bool(true)),
        sorts: vec![],
    };
    to("any message", "any message received will do", with(Pick, ExprNode::Lambda(anything)));
}
