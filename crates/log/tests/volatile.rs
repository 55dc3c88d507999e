//! Why a replica may keep only its votes (`Replica::recovered`, `VOTES`): all states, mailboxes and
//! phases of three processes with two values.
//!
//! A restarted process continues in a later phase with its last vote. To the others it looks like a
//! process that heard no messages for the rest of the phase in which it crashed, given two facts
//! about SlotVoting: what it heard since its vote leaves no trace when the phase ends, and no
//! process reads its own decision.

use heardof_algorithms::SlotVoting;
use heardof_algorithms::slot_voting::{Acknowledge, Collect, Decide, Leader, Propose};
use heardof_core::process::Round;
use heardof_core::{Context, Mailbox, Phase, Pid};

type State = SlotVoting<u8>;

const N: usize = 3;

/// All states in this phase or before.
fn states(phase: usize) -> Vec<State> {
    let options = [None, Some(1), Some(2)];
    let mut states = vec![];
    for x in [1, 2] {
        for ts in std::iter::once(None).chain((0..=phase).map(|phase| Some(Phase::new(phase)))) {
            for (vote, decision) in
                options.into_iter().flat_map(|vote| options.map(|decision| (vote, decision)))
            {
                states.extend([false, true].map(|ready| State { x, ts, vote, ready, decision }));
            }
        }
    }
    states
}

/// All mailboxes with these messages.
fn mailboxes<M: Clone>(messages: &[M]) -> Vec<Mailbox<M>> {
    let mut all = vec![vec![]];
    for q in Pid::all(N) {
        let heard = |so_far: &Vec<(Pid, M)>| {
            messages.iter().map(|m| [&so_far[..], &[(q, m.clone())]].concat()).collect::<Vec<_>>()
        };
        all.extend(all.iter().flat_map(heard).collect::<Vec<_>>());
    }
    all.into_iter().map(|heard| heard.into_iter().collect()).collect()
}

fn contexts(phase: usize) -> impl Iterator<Item = Context<Leader>> {
    let of = move |(p, shortcut): (Pid, bool)| {
        let (phase, leader) = (Phase::new(phase), Leader { first: Pid::new(0), shortcut });
        Context::new(p, N, phase.number() * 4, phase, phase.rotate_from(leader.first, N), leader)
    };
    Pid::all(N).flat_map(|p| [(p, false), (p, true)]).map(of)
}

fn after<R: Round<State>>(
    state: &State,
    mailbox: &Mailbox<R::Message>,
    ctx: &Context<Leader>,
) -> State {
    let mut state = state.clone();
    R::update(&mut state, mailbox, ctx);
    state
}

/// What a process is to the others: all but its decision.
fn known(state: &State) -> State {
    State { decision: None, ..state.clone() }
}

#[test]
fn what_is_heard_after_a_vote_is_gone_when_the_phase_ends() {
    let mut compared = 0;
    for phase in 0..2 {
        for ctx in contexts(phase) {
            for state in states(phase) {
                let silent = after::<Decide>(
                    &after::<Acknowledge>(&state, &Mailbox::default(), &ctx),
                    &Mailbox::default(),
                    &ctx,
                );
                for acknowledged in
                    mailboxes(&[()]).iter().map(|heard| after::<Acknowledge>(&state, heard, &ctx))
                {
                    for decided in mailboxes(&[()])
                        .iter()
                        .map(|heard| after::<Decide>(&acknowledged, heard, &ctx))
                    {
                        assert_eq!(known(&decided), known(&silent), "{state:?} at {}", ctx.id());
                        compared += 1;
                    }
                }
                // Before its vote, too: what it is told of estimates goes no further than its
                // proposal.
                let silent = after::<Decide>(&state, &Mailbox::default(), &ctx);
                for told in mailboxes(&[(1, None), (2, Some(Phase::new(0)))])
                    .iter()
                    .map(|heard| after::<Collect>(&state, heard, &ctx))
                {
                    assert_eq!(
                        known(&after::<Decide>(&told, &Mailbox::default(), &ctx)),
                        known(&silent),
                        "{state:?} at {}",
                        ctx.id()
                    );
                }
                // And this is what it comes back with.
                assert_eq!(
                    known(&silent),
                    State { x: state.x, ts: state.ts, vote: None, ready: false, decision: None }
                );
            }
        }
    }
    assert!(compared > 10_000, "{compared}");
}

#[test]
fn nobody_asks_for_a_decision() {
    for ctx in (0..2).flat_map(contexts) {
        for state in states(ctx.phase().number()) {
            let same = |other: &State| {
                assert_eq!(Collect::send(other, &ctx), Collect::send(&state, &ctx));
                assert_eq!(Propose::send(other, &ctx), Propose::send(&state, &ctx));
                assert_eq!(Acknowledge::send(other, &ctx), Acknowledge::send(&state, &ctx));
                assert_eq!(Decide::send(other, &ctx), Decide::send(&state, &ctx));
                for heard in mailboxes(&[1, 2]) {
                    assert_eq!(
                        known(&after::<Propose>(other, &heard, &ctx)),
                        known(&after::<Propose>(&state, &heard, &ctx))
                    );
                }
            };
            same(&known(&state));
        }
    }
}
