//! Decides whether a write may enter the log. For example, a full store answers `SET` with `OOM`.
//!
//! As in Redis, the replica that has the client decides, and a refused write is not replicated. So
//! every command in the log has one effect in all releases, whatever the limits are.
//!
//! The decision needs the state to which the write will be applied. If the replica cannot be sure
//! of the answer, the connection sends a *barrier* through the log and asks again. The barrier
//! brings the writes of other replicas, the own writes in flight, and the time that expires keys.

use crate::Store;
use crate::encoding::{Parsed, parse};
use crate::store::commands::{CommandKind, Group, Growth, find};
use crate::store::forecast::{Basis, Forecast, MAX_NEED};
use heardof_log::MAX_COMMAND;

/// The memory that admitted writes of all connections may still take. A short write reserves
/// nothing, because the log limits how many are in flight.
#[derive(Clone, Debug, Default)]
pub(super) struct Reservations {
    /// Both only grow.
    made: Ticket,
    applied: Ticket,
}

/// The sum of all reservations before some point, in bytes.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Default)]
pub(super) struct Ticket(u64);

impl Reservations {
    /// For a barrier that is submitted now.
    pub(super) fn ticket(&self) -> Ticket {
        self.made
    }

    /// That barrier is applied, and so are the writes that this replica has submitted before it.
    pub(super) fn settle(&mut self, ticket: Ticket) {
        self.applied = self.applied.max(ticket);
    }

    fn open_bytes(&self) -> usize {
        usize::try_from(self.made.0 - self.applied.0).unwrap_or(usize::MAX)
    }
}

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) enum Verdict {
    Admit,
    /// Ask again after a barrier.
    Wait,
    OutOfMemory,
    TooLarge,
}

/// What a client wants to write.
#[derive(Clone, Copy)]
pub(super) enum Write<'a> {
    /// A request of this length, and the requests that have arrived after it.
    Request {
        length: usize,
        pipeline: &'a [u8],
    },
    Transaction(&'a [u8]),
}

/// The decisions for the requests of one connection in one turn, during which the state is fixed.
#[derive(Default)]
pub(super) struct Admission {
    /// The bytes that are neither used nor reserved; `None` before the first write.
    free: Option<usize>,
    /// So many further writes of the pipeline are admitted already.
    admitted: usize,
}

impl Admission {
    /// Whether a short write fits, as far as that is known without the store.
    #[inline]
    pub(super) fn admits_at_once(&mut self, length: usize) -> bool {
        match &mut self.free {
            Some(free) if length <= MAX_COMMAND.min(*free) && self.admitted == 0 => {
                *free -= length;
                true
            }
            _ => false,
        }
    }

    /// Takes every write that may add data, in order. `room` is the number of requests that the
    /// connection may still submit.
    pub(super) fn decide(
        &mut self,
        (store, basis): (&Store, Basis),
        reservations: &mut Reservations,
        (write, growth): (Write<'_>, Growth),
        room: usize,
    ) -> Verdict {
        if self.admitted > 0 {
            self.admitted -= 1;
            return Verdict::Admit;
        }

        let unreserved = || store.free_bytes().saturating_sub(reservations.open_bytes());
        let free = *self.free.get_or_insert_with(unreserved);
        let mut forecast = Forecast::new(store, basis);
        let (requests, later) = match write {
            Write::Request { length, pipeline } => pipeline.split_at(length),
            Write::Transaction(requests) => (requests, &[][..]),
        };
        let need = if growth == Growth::Request { Some(0) } else { forecast.add_all(requests) };
        let Some(need) = need else { return Verdict::Wait };

        let mut total = need.saturating_add(requests.len());
        if need > MAX_NEED || total > free {
            return match () {
                _ if basis < Basis::Current => Verdict::Wait,
                _ if need > MAX_NEED => Verdict::TooLarge,
                _ if total <= store.free_bytes() || store.is_reclaiming() => Verdict::Wait,
                _ => Verdict::OutOfMemory,
            };
        }

        if growth > Growth::Request {
            // Each of them would otherwise wait for a barrier behind this one.
            total += self.admit_pipeline(&mut forecast, later, free - total, room);
        }
        if growth > Growth::Request || total > MAX_COMMAND {
            reservations.made.0 += total as u64;
        }
        self.free = Some(free - total);
        Verdict::Admit
    }

    /// Admits the first writes of a pipeline, as many as fit. Returns their bytes.
    fn admit_pipeline<'a>(
        &mut self,
        forecast: &mut Forecast<'a>,
        mut requests: &'a [u8],
        free: usize,
        room: usize,
    ) -> usize {
        let mut total = 0;
        for _ in 1..room {
            let Parsed::Request(words, length) = parse(requests) else { break };
            let command = words.first().and_then(|name| find(name)).filter(|command| {
                let is_immediate = command.kind != CommandKind::Waits;
                command.takes(words.len()) && command.group != Group::Connection && is_immediate
            });
            let Some(command) = command else { break };
            requests = &requests[length..];
            if command.is_read() || command.growth == Growth::None {
                continue;
            }

            match forecast.add(command, &words[1..]) {
                Some(need) if need <= MAX_NEED && need + length <= free - total => {
                    total += need + length;
                    self.admitted += 1;
                }
                _ => break,
            }
        }
        total
    }
}
