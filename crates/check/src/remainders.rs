//! Remainders of the current round or phase, which repeat with a period.
//!
//! Example: `ctx.phase().number() % 2` and `ctx.round() % 3` both repeat after six phases.

use heardof_core::ir::Op;
use heardof_core::typed::{Effects, Expr, Node, PhaseOp};

/// The longest period, in phases, that is used.
const MAX_PERIOD: usize = 1024;

/// The modulus, if `e` is the number of the current round or phase modulo a literal. The round
/// number grows by a fixed amount in each phase, so both repeat after so many phases.
pub(crate) fn modulus(e: &Expr) -> Option<usize> {
    let Node::Op(Op::Rem, counter, modulus) = &e.node else { return None };
    let is_counter = is_getter(counter, Effects::ROUND)
        || counter.call_of(PhaseOp::Number).is_some_and(|args| is_getter(&args[0], Effects::PHASE));

    match modulus.node {
        Node::Nat(modulus @ 1..) if is_counter => usize::try_from(modulus).ok(),
        _ => None,
    }
}

/// Whether `e` only reads `effect` of a context, a system or heard-of sets, as `ctx.phase()` does.
pub(crate) fn is_getter(e: &Expr, effect: Effects) -> bool {
    let Node::Builtin(op, args) = &e.node else { return false };
    op.effects() == effect && matches!(args.as_slice(), [receiver] if receiver.variable().is_some())
}

/// The least common multiple, unless it exceeds [`MAX_PERIOD`].
pub(crate) fn common_multiple(a: usize, b: usize) -> Option<usize> {
    (a..=MAX_PERIOD).step_by(a).find(|multiple| multiple.is_multiple_of(b))
}
