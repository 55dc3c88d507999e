//! The durable record of an instance, and its recovery after a crash.
//!
//! ```text
//! record   parameters | coin u8 | request | state | messages u8 | message .. | evidence    (canonical bytes; the rounds that may block only)
//! message  round u64 | kind u8 (0 silent, 1 to all, 2 to one, 3 to each) | content
//! ```
//!
//! Only an algorithm with signatures has [evidence](crate::evidence): that of its state.
//!
//! The state alone is not enough. A round's messages may depend on the coin and on the
//! application's request, and a restarted process must send the same messages again, or two peers
//! would receive different ones. Also, a blocked peer may still need the messages of recent rounds,
//! which no other process can send.

use super::calls::Encoded;
use super::life::{Awaits, Life};
use super::{Initial, Instance, witnesses};
use crate::app::App;
use crate::bodies::KeptMessage;
use crate::injected_bug::{Bug, injected};
use crate::limits::HISTORY_ROUNDS;
use crate::shared::{Doing, Shared};
use heardof_core::process::{Process, Rounds};
use heardof_core::value::{DecodeError, Value, decode_all, take};
use heardof_core::{Context, Map, Outbox, Phase, Pid};
use std::collections::VecDeque;

/// A decoded record.
pub(crate) struct Remembered<P: Process> {
    parameters: P::Parameters,
    coin: bool,
    request: Option<P::Request>,
    state: P,
    history: History,
    /// That of the state.
    pub(crate) evidence: Vec<u8>,
}

/// The messages sent in rounds that may block.
pub(crate) type History = VecDeque<(u64, Encoded)>;

impl<P: Process> Remembered<P> {
    /// Reads a record.
    pub(crate) fn read(mut bytes: &[u8]) -> Result<Self, DecodeError> {
        let input = &mut bytes;
        let (parameters, coin, request) =
            (P::Parameters::decode(input)?, bool::decode(input)?, Option::decode(input)?);
        let state = P::decode(input)?;
        let count = u8::decode(input)?;
        let history = (0..count)
            .map(|_| Ok((u64::decode(input)?, outbox(input)?)))
            .collect::<Result<_, DecodeError>>()?;
        if !bytes.is_empty() && !P::sort().has_signatures() {
            return Err(DecodeError::Trailing { bytes: bytes.len() });
        }
        Ok(Remembered { parameters, coin, request, state, history, evidence: bytes.to_vec() })
    }
}

/// The record of a retired instance: enough to answer stragglers.
pub(crate) struct Ended<P: Process> {
    parameters: P::Parameters,
    outputs: P,
}

impl<P: Process> Ended<P> {
    pub(crate) fn read(bytes: &[u8]) -> Result<Self, DecodeError> {
        let (parameters, outputs) = decode_all(bytes)?;
        Ok(Ended { parameters, outputs })
    }
}

fn write_outbox(outbox: &Encoded, out: &mut Vec<u8>) {
    let bytes = |message: &KeptMessage, out: &mut Vec<u8>| {
        let payload = message.payload();
        (payload.len() as u64).encode(out);
        out.extend_from_slice(&payload);
    };
    match outbox {
        Outbox::Silent => out.push(0),
        Outbox::Broadcast(message) => {
            out.push(1);
            bytes(message, out);
        }
        Outbox::To(to, message) => {
            out.push(2);
            to.encode(out);
            bytes(message, out);
        }
        Outbox::Each(messages) => {
            out.push(3);
            (messages.len() as u64).encode(out);
            for (to, message) in messages.iter() {
                to.encode(out);
                bytes(message, out);
            }
        }
    }
}

fn outbox(input: &mut &[u8]) -> Result<Encoded, DecodeError> {
    let bytes = |input: &mut &[u8]| {
        // A length that overflows `usize` also exceeds the input, so `take` fails.
        let length = usize::try_from(u64::decode(input)?).unwrap_or(usize::MAX);
        Ok(KeptMessage::Whole(take(input, length)?.into()))
    };
    Ok(match u8::decode(input)? {
        0 => Outbox::Silent,
        1 => Outbox::Broadcast(bytes(input)?),
        2 => Outbox::To(Pid::decode(input)?, bytes(input)?),
        3 => {
            let mut messages = Map::new();
            for _ in 0..u64::decode(input)? {
                messages.insert(Pid::decode(input)?, bytes(input)?);
            }
            Outbox::Each(messages)
        }
        found => return Err(DecodeError::BadTag { of: "an outbox", found }),
    })
}

impl<P: Process> Initial<P> {
    /// An instance recovered into `round`, and its messages of the most recent rounds that may
    /// block.
    pub(crate) fn recovered(
        shared: &mut Shared,
        round: u64,
        remembered: Remembered<P>,
    ) -> (Self, History) {
        let Remembered { parameters, coin, request, state, history, .. } = remembered;
        let mut initial = Initial::with(shared, round, parameters, state);
        initial.ctx =
            initial.ctx.with_coin(coin != injected(Bug::CoinForgotten)).with_request(request);
        (initial, if injected(Bug::DebtsForgotten) { History::new() } else { history })
    }

    /// An instance that had retired before the crash.
    pub(crate) fn retired(shared: &mut Shared, Ended { parameters, outputs }: Ended<P>) -> Self {
        Initial::with(shared, 0, parameters, outputs)
    }

    pub(crate) fn with(
        shared: &mut Shared,
        round: u64,
        parameters: P::Parameters,
        state: P,
    ) -> Self {
        let (me, n, phase) = (
            shared.config.me,
            shared.config.n,
            Phase::new((round / P::Rounds::len() as u64) as usize),
        );
        // No instance exists yet, so a panic here is handled like one in `init`.
        let (coordinator, faulty) = shared.run(Doing::Init, || {
            (P::coordinator(phase, n, &parameters), witnesses::<P>(&parameters, n))
        });
        let faults = shared.run(Doing::Init, || P::faults(&parameters));
        Initial {
            state,
            ctx: Context::new(me, n, round as usize, phase, coordinator, parameters)
                .with_faults(faults),
            faulty,
        }
    }
}

impl<P: Process> Instance<P> {
    /// Encodes the record for [`Remembered::read`], before the current round is entered.
    pub(super) fn remember(&mut self, shared: &mut Shared) -> Vec<u8> {
        let mut out = Vec::with_capacity(128);
        self.remember_in(&mut out);
        self.remember_signatures(shared, &mut out);
        out
    }

    pub(super) fn remember_in(&self, out: &mut Vec<u8>) {
        self.ctx.parameters().encode(out);
        self.ctx.peek().encode(out);
        self.ctx.peek_request().cloned().encode(out);
        self.state.encode(out);
        let history = self.extra.iter().flat_map(|extra| &extra.history);
        const { assert!(HISTORY_ROUNDS <= u8::MAX as usize) };
        out.push(history.clone().count() as u8);
        for (round, outbox) in history {
            round.encode(out);
            write_outbox(outbox, out);
        }
    }

    /// Makes the instance wait before `round`, as it did when its record became durable.
    pub(crate) fn recover_into(&mut self, round: u64, history: History) {
        let round = round + u64::from(injected(Bug::RoundAhead));
        (self.round, self.k) = (round, (round % P::Rounds::len() as u64) as u8);
        self.life.wait_for(Awaits::Disk);
        if !history.is_empty() {
            self.extra.get_or_insert_default().history = history;
        }
    }

    /// Sets the round that the instance enters next.
    pub(crate) fn skip_to(&mut self, round: u64) {
        (self.round, self.k) = (round, (round % P::Rounds::len() as u64) as u8);
    }

    /// Restores a retired instance, which answers stragglers, and reports its result to the
    /// application again.
    pub(crate) fn recover_retired(&mut self, app: &mut dyn App<P>) {
        self.life = Life::Retired;
        if self.state.settled() {
            app.decided(self.id, &self.state, None);
        } else {
            app.halted(self.id);
        }
    }
}
