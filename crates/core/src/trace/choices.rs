//! Finds the choices of a recorded step again.
//!
//! A node derives the results of `choose_from` in a round from one of 256 seeds. The recording has
//! the digest of the state after the round, so the seed need not be recorded: it is the one that
//! gives this state.

use super::NO_DIGEST;
use crate::datum::Datum;
use crate::mailbox::{Mailbox, Tape};
use crate::semantics::{Compiled, Moment, Stuck};

/// For tools: the result of `update` whose digest is `recorded`. If no seed gives that digest, it
/// is the result with the first seed.
///
/// # Errors
/// If that step is stuck.
pub fn recorded_update(
    machine: &dyn Compiled,
    k: usize,
    state: &Datum,
    mailbox: &Mailbox<Datum>,
    at: &Moment<'_>,
    recorded: u64,
) -> Result<Datum, Stuck> {
    let attempt = |seed: u8| {
        let (tape, at) = (Tape::seeded(seed), at.clone());
        let result = machine.update(k, state, &mailbox.clone().with_ties(tape.clone()), &at);
        (result.map(|after| (after, at.drew.get())), !tape.script().is_empty())
    };
    let first = attempt(0);
    let is_recorded = |(after, _): &(Datum, bool)| machine.digest_state(after) == Ok(recorded);
    let (after, drew) = if first.1 && recorded != NO_DIGEST {
        recorded_choice(first.0, |seed| attempt(seed).0, is_recorded)
    } else {
        first.0
    }?;
    at.drew.set(drew);
    Ok(after)
}

/// The result of the first seed that `is_recorded`. If there is none it is `first`, the result of
/// seed 0.
pub(super) fn recorded_choice<T>(
    first: Result<T, Stuck>,
    attempt: impl Fn(u8) -> Result<T, Stuck>,
    is_recorded: impl Fn(&T) -> bool,
) -> Result<T, Stuck> {
    if first.as_ref().is_ok_and(&is_recorded) {
        return first;
    }
    (1..=u8::MAX)
        .map(attempt)
        .find(|result| result.as_ref().is_ok_and(&is_recorded))
        .unwrap_or(first)
}
