//! Replays a counterexample to a range condition: some correct process must overflow in the
//! function that the condition names.
//!
//! Example: for `defined/Name/update:add@37`, `update` runs on a mailbox in which a faulty process
//! has sent `u64::MAX`.

use super::{Replay, Step, outcomes};
use crate::name::Topic;
use heardof_core::Pid;
use heardof_core::machine::Stuck;
use heardof_core::round::{Act, Round};

/// A function of a round.
#[derive(Clone, Copy)]
pub(super) enum Function {
    Send,
    Update,
    Ready,
}

/// The round and the function of a condition about definedness, from its name.
pub(super) fn place(condition: &str) -> Option<(&str, Function)> {
    let Topic::Defined { round: Some(round), function, .. } = Topic::of(condition)? else {
        return None;
    };
    let functions =
        [("send", Function::Send), ("update", Function::Update), ("ready", Function::Ready)];
    functions.into_iter().find(|(name, _)| *name == function).map(|(_, function)| (round, function))
}

impl Step<'_> {
    /// The formulas have a smaller word than the program, so a program that does not overflow shows
    /// no defect of the prover.
    pub(super) fn overflow(&self, function: Function, round: Round<'_>) -> Result<Replay, String> {
        let acts = self.acts(round)?;
        let mut obstacle = "the program does not overflow with these numbers".to_string();
        for p in Pid::all(acts.len()).filter(|p| self.takes_step(round, *p)) {
            match stuck(function, round, p, &acts) {
                Ok(Some(Stuck::Overflow | Stuck::Underflow)) => return Ok(Replay::Same),
                Ok(Some(stuck)) => obstacle = format!("{p} is stuck: {stuck}"),
                Ok(None) => {}
                Err(why) => obstacle = why,
            }
        }
        Err(obstacle)
    }
}

/// Why the function has no result for `p`, for some resolution of ties.
fn stuck(
    function: Function,
    round: Round<'_>,
    p: Pid,
    acts: &[Act],
) -> Result<Option<Stuck>, String> {
    let act = &acts[p.index()];
    match function {
        Function::Send => Ok(round.send(p, act).err()),
        Function::Ready => {
            let mailbox = round.mailbox(p, acts).map_err(|e| format!("{p} is stuck: {e}"))?;
            let state = &round.before[p.index()];
            Ok(round.machine.ready(round.place, state, &mailbox, &round.moment(p, act)).err())
        }
        Function::Update => outcomes(round, p, acts)?
            .find_map(|it| it.map(|it| it.state.err()).transpose())
            .transpose(),
    }
}
