//! Rotates the first coordinator between instances. For example, instance 6 of four processes
//! begins in phase 2, which p2 leads.
//!
//! The earlier phases count as executed, with all messages lost. So the instance is an ordinary run
//! of the algorithm, and each phase keeps its coordinator. Frames, signatures and records name their
//! rounds as always. A peer that does not rotate is merely behind: processes need not agree on the
//! rotation, and nothing about it is stored.

use super::calls::{ContextOf, digest_in};
use super::{Instance, Turn};
use crate::long_lived::{LongLived, Shortcuts};
use crate::output::Output;
use crate::shared::Shared;
use heardof_core::ir::typed::{Builtin, Effects, Expr, Node, Typed};
use heardof_core::process::{PooledVisitor, Process, Round, Rounds};
use heardof_core::trace::{Record, RoundRecord};
use heardof_core::{Mailbox, Phase, Pool};
use std::panic::{AssertUnwindSafe, catch_unwind};

/// Whether the instances of an algorithm may [rotate](crate::Node::rotate_first_coordinator): it
/// tolerates the loss of whole phases, leaves the choice of coordinators to the node, and treats the
/// first phase like any other.
pub(crate) fn allows_rotation(typed: &Typed) -> bool {
    // The record of a skipped round has no coin, choice or request.
    let in_rounds =
        Effects::ROUND.union(Effects::COIN).union(Effects::CHOICE).union(Effects::REQUEST);
    let in_init = in_rounds.union(Effects::PHASE).union(Effects::COORDINATOR);
    let numbers_a_phase = |e: &Expr| match &e.node {
        Node::Builtin(op, _) => matches!(op, Builtin::Phase(_)) || op.name() == "Phase::new",
        _ => false,
    };
    let bodies = typed.reachable(typed.round_functions().chain([&typed.init]).chain(&typed.halted));
    // Peers that do not rotate would miss the vote of this process, and abort.
    let needs_all_votes = typed.source.problems.iter().any(|name| name == "AtomicCommit");

    LongLived::of_typed(typed).shortcuts == Shortcuts::Phases
        && !needs_all_votes
        && (typed.coordinator.is_none() || typed.has_arbitrary_coordinator())
        && !typed.init.effects().intersects(in_init)
        && !typed.round_functions().any(|function| function.effects().intersects(in_rounds))
        && !bodies.into_iter().any(|body| body.any(&numbers_a_phase))
}

/// Calls `update` with an empty mailbox.
struct HearNobody<'a, P: Process>(&'a mut P, &'a ContextOf<P>);

impl<P: Process> PooledVisitor<P> for HearNobody<'_, P> {
    type Output = ();
    fn visit<R: Round<P>>(self, _: &mut Mailbox<R::Message>, _: &mut Pool<R::Message>) {
        R::update(self.0, &Mailbox::default(), self.1);
    }
}

impl<P: Process> Instance<P> {
    /// The round in which the rotation lets this instance begin.
    #[cfg_attr(not(debug_assertions), inline(always))]
    pub(super) fn first_round(&self, shared: &Shared) -> u64 {
        if shared.coordinators.rotates {
            self.id % shared.config.n as u64 * P::Rounds::len() as u64
        } else {
            0
        }
    }

    /// Moves an instance that has not begun to its [first round](Self::first_round), if that leaves
    /// its state as it is.
    #[cold]
    #[inline(never)]
    pub(super) fn rotate(&mut self, turn: &mut Turn<'_, P>) {
        let first = self.first_round(turn.shared);
        // Peers that do not rotate may decide in an earlier phase. Where messages are forged, they
        // follow no single process, so it must be able to adopt their decision.
        let can_finish = !self.distrusts() || self.has_liars() && self.can_adopt(turn.shared);
        if first == 0 || self.round > 0 || !can_finish {
            return;
        }

        match catch_unwind(AssertUnwindSafe(|| self.ignores_silence(turn))) {
            Ok(true) => {}
            Ok(false) => return,
            // The algorithm relies on hearing itself.
            Err(_) => return turn.shared.coordinators.rotates = false,
        }

        if turn.shared.config.record {
            let state = digest_in(&mut turn.shared.scratch, &self.state);
            for round in 0..first as usize {
                let record = RoundRecord { round, state, coin: None, heard: vec![], request: None };
                turn.shared.emit(self.id, Output::Record(Record::Round(record)));
            }
        }

        // Messages of phase 0 may have arrived while the node waited for its peers.
        self.give_back(turn.pools);
        self.skip_to(first);
    }

    /// Whether no round without messages changes the state, in the phase of any coordinator. An
    /// algorithm may take such a round for a failure, and give up.
    fn ignores_silence(&mut self, turn: &mut Turn<'_, P>) -> bool {
        if self.state.halted() || self.state.settled() {
            return false;
        }

        let length = P::Rounds::len();
        let mut state = self.state.clone();
        let mut ctx = self.ctx.clone();
        (0..ctx.n() * length).all(|round| {
            let phase = Phase::new(round / length);
            let coordinator = P::coordinator(phase, ctx.n(), ctx.parameters());
            ctx.enter(round, phase, coordinator, turn.shared.coin(self.id, round as u64));

            let update = HearNobody(&mut state, &ctx);
            P::Rounds::visit_pooled(round % length, &mut self.boxes, turn.pools, update);
            state == self.state
        })
    }
}
