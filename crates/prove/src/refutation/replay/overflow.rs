//! Replays a counterexample to a range condition: some correct process must overflow in the
//! function that the condition names.
//!
//! Example: for `defined/Name/update:add@37`, `update` runs on a mailbox in which a faulty process
//! has sent `u64::MAX`.

use super::{MOST_TIES, Moments, Replay, Step};
use crate::limit;
use heardof_core::machine::Stuck;
use heardof_core::mailbox::{Mailbox, Tape};
use heardof_core::{Datum, Pid};

/// A function of a round.
#[derive(Clone, Copy)]
pub(super) enum Function {
    Send,
    Update,
    Ready,
}

/// The round and the function of a condition about definedness, from its name.
pub(super) fn place(condition: &str) -> Option<(&str, Function)> {
    let (round, function) =
        condition.strip_prefix("defined/")?.rsplit_once(':')?.0.rsplit_once('/')?;
    let functions =
        [("send", Function::Send), ("update", Function::Update), ("ready", Function::Ready)];
    functions.into_iter().find(|(name, _)| *name == function).map(|(_, function)| (round, function))
}

impl Step<'_> {
    /// The formulas have a smaller word than the program, so a program that does not overflow shows
    /// no defect of the prover.
    pub(super) fn overflow(
        &self,
        function: Function,
        before: &[Datum],
        moment: Moments<'_, '_>,
    ) -> Result<Replay, String> {
        let mut obstacle = "the program does not overflow with these numbers".to_string();
        for p in Pid::all(before.len()).filter(|p| {
            !self.reader.is_faulty(*p) && self.machine.halted(&before[p.index()]) != Ok(true)
        }) {
            match self.stuck(function, p, before, moment) {
                Ok(Some(Stuck::Overflow | Stuck::Underflow)) => return Ok(Replay::Same),
                Ok(Some(stuck)) => obstacle = format!("{p} is stuck: {stuck}"),
                Ok(None) => {}
                Err(why) => obstacle = why,
            }
        }
        Err(obstacle)
    }

    /// Why the function has no result for `p`, for some resolution of ties.
    fn stuck(
        &self,
        function: Function,
        p: Pid,
        before: &[Datum],
        moment: Moments<'_, '_>,
    ) -> Result<Option<Stuck>, String> {
        let state = &before[p.index()];
        let mailbox = || self.messages(p, before, moment).map(Mailbox::from_iter);
        match function {
            Function::Send => Ok(self.machine.send(self.k, state, &moment(p)).err()),
            Function::Ready => Ok(self.machine.ready(self.k, state, &mailbox()?, &moment(p)).err()),
            Function::Update => {
                let (mailbox, mut script) = (mailbox()?, vec![]);
                for _ in 0..MOST_TIES {
                    limit::check_time();
                    let tape = Tape::new(script);
                    let stuck = self
                        .machine
                        .update(self.k, state, &mailbox.clone().with_ties(tape.clone()), &moment(p))
                        .err();
                    match (stuck, tape.next_script()) {
                        (None, Some(next)) => script = next,
                        (stuck, _) => return Ok(stuck),
                    }
                }
                Err(format!("{p} has more than {MOST_TIES} ways to resolve ties"))
            }
        }
    }
}
