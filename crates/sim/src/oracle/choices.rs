//! Finds the results of `choose_from` in a recorded round again: the seed of the round is the one
//! that gives the recorded state.

use crate::task::is_true;
use heardof_core::mailbox::Tape;
use heardof_core::typed::{Effects, Typed};
use heardof_core::value::digest;
use heardof_core::{Context, Mailbox, Process, Round};

/// Whether some `update` may call `choose_from`. Without a text it may.
pub(super) fn may_choose(text: Option<&Typed>) -> bool {
    text.is_none_or(|typed| {
        typed.rounds.iter().any(|round| round.update.effects().contains(Effects::CHOICE))
    })
}

/// The first seed with which `update` leads from `state` to a state with the digest `recorded`.
pub(super) fn recorded_seed<P: Process, R: Round<P>>(
    state: &P,
    mailbox: &Mailbox<R::Message>,
    context: &Context<P::Parameters, P::Request>,
    recorded: u64,
) -> Option<u8> {
    // A choice that the node did not make may lead to a panic.
    let gives_it = |seed: u8| {
        let mut after = state.clone();
        R::update(&mut after, mailbox, &context.clone().with_choices(Some(Tape::seeded(seed))));
        digest(&after) == recorded
    };
    (0..=u8::MAX).find(|seed| is_true(|| gives_it(*seed)))
}
