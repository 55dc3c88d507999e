//! Finds the choices of a recorded step again.
//!
//! A node derives the results of `choose_from` in a round from one of 256 seeds. The recording has the digest of the state after the round,
//! so the seed need not be recorded: it is the one that gives this state.

use crate::datum::Datum;
use crate::mailbox::{Mailbox, Tape};
use crate::semantics::{Compiled, Moment, Stuck};

/// For tools: the result of `update` whose digest is `recorded`. If no seed gives that digest, it is the result with the first seed.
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
    let is_recorded = |result: &Result<Datum, Stuck>| result.as_ref().is_ok_and(|after| machine.digest_state(after) == Ok(recorded));
    let attempt = |seed: u8| {
        let (tape, at) = (Tape::seeded(seed), at.clone());
        let result = machine.update(k, state, &mailbox.clone().with_ties(tape.clone()), &at);
        (result, !tape.script().is_empty(), at.drew.get())
    };
    let first = attempt(0);
    let (result, has_chosen, _) = &first;
    let has_alternatives = *has_chosen && !is_recorded(result);
    let mut others = (1..=u8::MAX).take_while(|_| has_alternatives).map(attempt);
    let (result, _, drew) = others.find(|(result, ..)| is_recorded(result)).unwrap_or(first);
    at.drew.set(drew);
    result
}
