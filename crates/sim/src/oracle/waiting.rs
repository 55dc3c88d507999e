//! Asks `ready` what it would have said in a replayed run: whether the survivors wait for a process
//! that is gone, and whether a process has left a round without waiting.
//!
//! Example: a round blocks until three of four processes are heard, and two have crashed.

use super::{Case, Recording};
use heardof_core::process::{Process, Progress, Round, RoundVisitor, Rounds};
use heardof_core::{Context, Mailbox, Phase, Pid, System};
use heardof_node::limits::HISTORY_ROUNDS;

/// Whether round `k` of a phase may wait without limit.
pub(crate) fn may_block<P: Process>(k: usize) -> bool {
    P::Rounds::visit(k, &mut Default::default(), MayBlock)
}

struct MayBlock;

impl<P: Process> RoundVisitor<P> for MayBlock {
    type Output = bool;
    fn visit<R: Round<P>>(self, _: &mut Mailbox<R::Message>) -> bool {
        R::may_block()
    }
}

/// See [`Findings::blocked`](super::Findings::blocked). `system` has the last recorded states.
pub(super) fn is_blocked<P: Process>(
    case: &Case<'_, P>,
    system: &System<P>,
    alive: &[bool],
) -> bool {
    let survivors = Vec::from_iter(Pid::all(alive.len()).filter(|p| alive[p.index()]));
    let rounds = |p: &Pid| case.recordings[p.index()].rounds.len();
    let Some(round) = survivors.iter().map(rounds).min() else { return false };

    let knows = |recording: &Recording| recording.forwarded.len() > recording.lost;
    let has_outputs =
        |p: &Pid| system.states()[p.index()].settled() || knows(&case.recordings[p.index()]);
    if survivors.iter().any(|p| system[*p].halted()) || survivors.iter().all(has_outputs) {
        return false;
    }

    // A process that is far ahead no longer has its messages of this round. For another one, use the
    // message that it would send now: `ready` mostly counts messages and rarely reads them.
    let senders = survivors.iter().copied().filter(|p| rounds(p) <= round + HISTORY_ROUNDS);
    let senders = Vec::from_iter(senders);
    // If every process can still be heard, no fault is to blame for the wait.
    if senders.len() == alive.len() {
        return false;
    }

    let mut last = survivors.iter().filter(|p| rounds(p) == round);
    last.any(|p| ready(case, system, (round, *p), &senders) == Progress::Block)
}

/// Whether `ready` returns `GoAhead` for the mailbox that `p` has recorded in the next round.
pub(super) fn went_ahead<P: Process>(case: &Case<'_, P>, system: &System<P>, p: Pid) -> bool {
    let heard = &case.recordings[p.index()].rounds[system.round()].heard;
    let senders = Vec::from_iter(heard.iter().map(|(q, _)| *q));
    ready(case, system, (system.round(), p), &senders) == Progress::GoAhead
}

fn ready<P: Process>(
    case: &Case<'_, P>,
    system: &System<P>,
    (round, receiver): (usize, Pid),
    senders: &[Pid],
) -> Progress {
    let visitor = Ready { case, system, round, receiver, senders };
    P::Rounds::visit(round % P::Rounds::len(), &mut Default::default(), visitor)
}

/// The result of `ready` if a process hears these senders.
struct Ready<'a, P: Process> {
    case: &'a Case<'a, P>,
    system: &'a System<P>,
    round: usize,
    receiver: Pid,
    senders: &'a [Pid],
}

impl<P: Process> RoundVisitor<P> for Ready<'_, P> {
    type Output = Progress;
    fn visit<R: Round<P>>(self, mailbox: &mut Mailbox<R::Message>) -> Progress {
        let Ready { case: Case { recordings, parameters, .. }, system, round, receiver, senders } =
            self;
        let n = recordings.len();
        let phase = Phase::new(round / P::Rounds::len());
        let coordinator = P::coordinator(phase, n, parameters);
        let context = |p: Pid| {
            let recording = &recordings[p.index()];
            Context::new(p, n, round, phase, coordinator, (*parameters).clone())
                .with_faults(P::faults(parameters))
                .with_coin(recording.coin(round))
                .with_request(recording.request(round))
        };

        for q in senders {
            if let Some(message) = R::send(&system[*q], &context(*q)).message_to(receiver) {
                mailbox.deliver(*q, message.clone());
            }
        }
        R::ready(&system[receiver], mailbox, &context(receiver))
    }
}
