//! Finds a call of `coin()` that may follow another one in the same round. A process has one coin
//! for each round, so both return the same value.
//!
//! Example: `if ctx.coin() { a } if ctx.coin() { b }` never executes only `b`.

use super::Warning;
use heardof_core::ir::Pos;
use heardof_core::ir::adversary::restart;
use heardof_core::typed::{ContextOp, Effects, Expr, Node, Round, Ty, Typed};

/// A warning at the second call of each round that has one.
pub(crate) fn repeated_coins(typed: &Typed) -> Vec<Warning> {
    let warning = |round: &Round| {
        let functions = [&round.send].into_iter().chain(&round.ready).chain([&round.update]);
        let bodies = functions.chain(restart(typed)).flat_map(|function| &function.body);
        Some(Warning {
            at: in_sequence(typed, bodies.collect(), Coin::Unread).err()?,
            message: format!("all calls of `coin()` in {} return the same value", round.name),
            help: "a process has one coin for each round; call it once, or use `choose_from` for \
                   independent choices; see `heardof manual recipes#independent-random-choices`",
        })
    };
    typed.rounds.iter().filter_map(warning).collect()
}

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Coin {
    Unread,
    /// On some path.
    Read,
}

fn in_sequence(typed: &Typed, parts: Vec<&Expr>, coin: Coin) -> Result<Coin, Pos> {
    parts.into_iter().try_fold(coin, |coin, part| after(typed, part, coin))
}

/// The coin after `e`, or the place that reads it again.
fn after(typed: &Typed, e: &Expr, coin: Coin) -> Result<Coin, Pos> {
    match &e.node {
        _ if !e.effects().contains(Effects::COIN) => Ok(coin),
        _ if e.call_of(ContextOp::Coin).is_some() => match coin {
            Coin::Unread => Ok(Coin::Read),
            Coin::Read => Err(e.at),
        },
        Node::If(condition, then, otherwise) => {
            let coin = after(typed, condition, coin)?;
            Ok(after(typed, then, coin)?.max(after(typed, otherwise, coin)?))
        }
        Node::Match(of, arms) => {
            let coin = after(typed, of, coin)?;
            arms.iter().try_fold(coin, |worst, arm| {
                let parts = arm.guard.iter().chain([&arm.body]).collect();
                Ok(worst.max(in_sequence(typed, parts, coin)?))
            })
        }
        Node::Call(callee, args) => {
            in_sequence(typed, args.iter().chain(&typed.function(*callee).body).collect(), coin)
        }
        Node::For(each) => in_sequence(typed, vec![&each.source, &each.body, &each.body], coin),
        // Except on an `Option` or a `bool`, a closure runs for each of several items.
        Node::Builtin(_, args)
            if !matches!(args.first().map(|it| &it.ty), Some(Ty::Option(_) | Ty::Bool)) =>
        {
            let closures = args.iter().filter(|arg| arg.closure().is_some());
            in_sequence(typed, args.iter().chain(closures).collect(), coin)
        }
        _ => in_sequence(typed, e.children(), coin),
    }
}
