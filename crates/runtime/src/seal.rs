//! The end of a stream of commands: see [`Runtime::seal`](crate::Runtime::seal). For example, the
//! stream `a, seal of p1, b, seal of p0` has the one command `a`, and p1 has sealed it. Where members
//! may lie, the [notary](crate::notary) passes a seal on only after enough votes.

use crate::batch::RawBatch;
use crate::inbox::Ticket;
use heardof_core::Pid;
use heardof_log::Error;
use heardof_node::Attempt;

#[derive(Default)]
pub(crate) struct Seal {
    stage: Stage,
    /// The open calls, with the id of this process.
    callers: Vec<(Pid, Ticket<()>)>,
}

#[derive(Default)]
enum Stage {
    #[default]
    Open,
    Offered(Pid, Attempt),
    /// The stream has the vote of this process, but too few others.
    Voted,
    /// The stream has a seal, which is not durable yet.
    Streamed,
    Committed {
        by: u64,
    },
}

impl Seal {
    pub(crate) fn request(&mut self, me: Pid, ticket: Ticket<()>) {
        self.callers.push((me, ticket));
        match self.stage {
            Stage::Open => self.stage = Stage::Offered(me, Attempt::First),
            Stage::Offered(..) | Stage::Voted | Stage::Streamed => {}
            Stage::Committed { by } => self.commit(by),
        }
    }

    /// The seal to offer.
    pub(crate) fn batch(&self) -> Option<(RawBatch, Attempt)> {
        let Stage::Offered(me, attempt) = self.stage else { return None };
        Some((RawBatch::seal(me), attempt))
    }

    pub(crate) fn was_read(&mut self) {
        if let Stage::Offered(_, attempt) = &mut self.stage {
            *attempt = Attempt::Retry;
        }
    }

    pub(crate) fn note_vote(&mut self) {
        self.stage = Stage::Voted;
    }

    pub(crate) fn note_streamed(&mut self) {
        if !self.is_committed() {
            self.stage = Stage::Streamed;
        }
    }

    pub(crate) fn is_committed(&self) -> bool {
        matches!(self.stage, Stage::Committed { .. })
    }

    /// The first seal of the stream is durable. By prefix agreement, only one process succeeds.
    pub(crate) fn commit(&mut self, by: u64) {
        self.stage = Stage::Committed { by };
        for (me, mut ticket) in self.callers.drain(..) {
            ticket.answer(if me.index() as u64 == by { Ok(()) } else { Err(sealed_by(by)) });
        }
    }

    /// The answer to every command after the seal.
    pub(crate) fn refusal(&self) -> Option<Error> {
        let Stage::Committed { by } = self.stage else { return None };
        Some(sealed_by(by))
    }

    /// Answers the overdue calls. The seal stays on offer: the algorithm may have read it.
    pub(crate) fn expire(&mut self, now: u64) {
        // A dropped ticket answers `Error::Unknown`.
        self.callers.retain_mut(|(_, ticket)| !ticket.is_overdue(now));
    }

    /// Nothing more will be committed here.
    pub(crate) fn abort(&mut self) {
        self.callers.clear();
        if let Stage::Offered(..) = self.stage {
            self.stage = Stage::Open;
        }
    }
}

fn sealed_by(process: u64) -> Error {
    Error::Refused(
        format!("p{process} has sealed this runtime; join the log of that process").into(),
    )
}
