//! Which client has which session of the log, and what becomes of the commands of a client that has
//! gone. For example, a write at a member without a majority is dropped two seconds after its
//! connection has closed, so it does not undo a later write when that member returns.
//!
//! ```text
//!   free ──► in use ──► orphaned ─┬─ its commands are applied, or none has left ──► free
//!                                 └─ some may be on their way ──► never used again
//! ```
//!
//! Orphans are dropped only while no own command is applied. So a client may send many commands and
//! close at once, however long the log needs for them.

use crate::machine::InnerMachine;
use crate::replica::Replica;
use heardof_net::ClientId;

/// The least standstill after which commands are given up, in nanoseconds and in time-outs.
const MIN_STANDSTILL: u64 = 2_000_000_000;
const STANDSTILL_TIMEOUTS: u64 = 4;
/// The time between two reviews, in nanoseconds.
const REVIEW_INTERVAL: u64 = 100_000_000;

#[derive(Default)]
pub(crate) struct SessionPool {
    /// The last client of each session.
    clients: Vec<ClientId>,
    free: Vec<u32>,
    /// Sessions with open commands, and when their clients have gone.
    orphans: Vec<(u32, u64)>,
    /// How many own commands were applied, and the last review at which none had to wait.
    applied: u64,
    moved_at: u64,
    review_at: u64,
}

impl SessionPool {
    pub(crate) fn take(&mut self, client: ClientId) -> u32 {
        let session = self.free.pop().unwrap_or_else(|| {
            self.clients.push(client);
            self.clients.len() as u32 - 1
        });
        self.clients[session as usize] = client;
        session
    }

    #[inline]
    pub(crate) fn client_of(&self, session: u32) -> ClientId {
        self.clients[session as usize]
    }

    /// The client of this session has gone.
    pub(crate) fn leave<S: InnerMachine>(
        &mut self,
        session: u32,
        replica: &mut Replica<S>,
        now: u64,
    ) {
        replica.forget_reads(session);
        if replica.has_open_commands(session) {
            self.orphans.push((session, now));
        } else {
            self.free.push(session);
        }
    }

    #[inline]
    pub(crate) fn is_due(&self, now: u64) -> bool {
        now >= self.review_at
    }

    /// Frees orphans, and drops the commands of the old ones. Returns whether the own commands have
    /// stood still for long.
    #[cold]
    pub(crate) fn review<S: InnerMachine>(
        &mut self,
        replica: &mut Replica<S>,
        timeout: u64,
        allowance: u64,
        now: u64,
    ) -> bool {
        self.review_at = now + REVIEW_INTERVAL;
        let applied = replica.own_applied();
        if std::mem::replace(&mut self.applied, applied) != applied || replica.waiting() == 0 {
            self.moved_at = now;
        }

        let done = self.orphans.extract_if(.., |(session, _)| !replica.has_open_commands(*session));
        self.free.extend(done.map(|(session, _)| session));

        // The allowance for transfers has its own margin.
        let explained = timeout.saturating_mul(STANDSTILL_TIMEOUTS).saturating_add(allowance);
        let limit = explained.max(MIN_STANDSTILL);
        if now - self.moved_at < limit {
            return false;
        }

        let old = self.orphans.extract_if(.., |(_, gone_at)| now - *gone_at >= limit);
        let old: Vec<u32> = old.map(|(session, _)| session).collect();
        self.abandon(&old, replica);
        true
    }

    /// Drops the open commands of these sessions, which have no client any more.
    pub(crate) fn abandon<S: InnerMachine>(&mut self, sessions: &[u32], replica: &mut Replica<S>) {
        if !sessions.is_empty() {
            self.free.extend(replica.abandon(sessions));
        }
    }
}
