//! The status of a replica.

use crate::meters::Meters;
use crate::obstacle::Obstacle;
use crate::request::pending::Pending;
use crate::request::requests::Counters;
use crate::request::waiters::Waiters;
use crate::{Error, Figures, Hang, Health, Metrics, Progress};
use std::net::SocketAddr;
use std::sync::{Arc, Mutex, PoisonError};

/// The status of a replica.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct Status {
    /// How many slots of the log it has applied.
    pub applied: u64,
    /// Whether it takes part in decisions. One that has just started asks the others first what it
    /// may have forgotten.
    pub takes_part: bool,
    /// The leader's [identity](crate::identity), as far as this replica knows.
    pub leader: Option<SocketAddr>,
    /// Whether this replica is the leader, and reaches a majority. It notices the loss of that only
    /// after a few seconds, so two replicas may lead at once: this is no lock.
    pub leads: bool,
    /// How many replicas there are.
    pub replicas: usize,
    /// How many requests of this program the log has taken and not executed.
    pub open: u64,
    /// Whether it can answer, and how far each replica is behind.
    pub health: Health,
}

impl Status {
    /// Whether anything has changed that is not a mere count.
    fn is_as(&self, other: &Status) -> bool {
        let facts = |of: &Status| {
            (
                of.takes_part,
                of.leader,
                of.leads,
                of.replicas,
                of.health.is_ready,
                of.health.differing,
                of.health.hang.is_some(),
            )
        };
        let role = |replica: &Progress| {
            (replica.identity, replica.role, replica.program.map(|it| (it.id, it.reference)))
        };
        let [own, others] = [self, other].map(|status| &status.health.replicas);
        facts(self) == facts(other)
            && (Arc::ptr_eq(own, others) || own.iter().map(role).eq(others.iter().map(role)))
    }
}

/// What handles show besides the status.
#[derive(Debug, Default)]
pub(crate) struct Measured {
    pub(crate) figures: Figures,
    pub(crate) counters: Counters,
    pub(crate) queued_bytes: u64,
    pub(crate) command_version: Option<u16>,
}

/// The last status, and the watchers that wait for the next.
#[derive(Debug, Default)]
pub(crate) struct Board(Mutex<Posted>);

#[derive(Debug, Default)]
struct Posted {
    status: Status,
    measured: Measured,
    leader_changes: u64,
    /// How often it has changed.
    changes: u64,
    waiting: Waiters,
    is_closing: bool,
    ended: Option<Error>,
}

impl Board {
    fn posted(&self) -> std::sync::MutexGuard<'_, Posted> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }

    pub(crate) fn status(&self) -> Status {
        self.posted().status.clone()
    }

    pub(crate) fn command_version(&self) -> Option<u16> {
        self.posted().measured.command_version
    }

    pub(crate) fn metrics(&self, meters: &Meters) -> Metrics {
        let Posted {
            status,
            measured: Measured { figures, counters, queued_bytes, .. },
            leader_changes,
            ..
        } = &*self.posted();
        let figures = Figures {
            takes_part: status.takes_part,
            leads: status.leads,
            open: status.open,
            ..*figures
        };
        Metrics::new(&figures, &status.health).with_meters(meters).with([
            (
                "requests_unknown_total",
                meters.unknown.get(),
                "Errors after which the caller cannot know whether its command was executed.",
            ),
            (
                "leader_changes_total",
                *leader_changes,
                "How often this replica has seen another leader.",
            ),
            (
                "commands_applied_total",
                counters.commands,
                "Commands of all replicas that this one has executed since its start.",
            ),
            ("commands_panicked_total", counters.panicked, "Those of them that have panicked."),
            (
                "commands_repeated_total",
                counters.repeated,
                "Retries that got the first answer to their request id.",
            ),
            (
                "hanging",
                status.health.hang.is_some().into(),
                "1 if a command or a read does not return.",
            ),
            ("reads_total", counters.reads, "Reads that this replica has answered."),
            (
                "snapshots_installed_total",
                counters.snapshots,
                "Snapshots that this replica has read, from its disk or another replica.",
            ),
            ("request_ids", counters.ids, "Request ids that the log keeps."),
            (
                "queued_bytes",
                *queued_bytes,
                "Memory of this replica's requests that have no answer yet.",
            ),
        ])
    }

    pub(crate) fn post(&self, mut status: Status, measured: Measured) {
        let mut posted = self.posted();
        status.health.is_ready &= !posted.is_closing;
        posted.measured = measured;
        posted.leader_changes +=
            u64::from(posted.status.leader.is_some() && posted.status.leader != status.leader);
        let is_new = !posted.status.is_as(&status);
        posted.status = status;
        if is_new {
            posted.changes += 1;
            posted.waiting.wake(Ok(()));
        }
    }

    /// For the watchdog. The next status that the replica posts ends the hang, and says whether it
    /// is ready again.
    pub(crate) fn show_hang(&self, hang: Option<Hang>) {
        let mut posted = self.posted();
        if posted.ended.is_none() && posted.status.health.hang != hang {
            let health = &mut posted.status.health;
            health.hang = hang;
            health.is_ready &= hang.is_none();
            posted.changes += 1;
            posted.waiting.wake(Ok(()));
        }
    }

    /// For the watchdog, until the replica posts its next status.
    pub(crate) fn show_blocked(&self) {
        let mut posted = self.posted();
        if std::mem::take(&mut posted.status.health.is_ready) {
            posted.status.health.obstacle = Some(Obstacle::Turn);
            posted.changes += 1;
            posted.waiting.wake(Ok(()));
        }
    }

    /// The handles refuse requests from now on, although the end may take seconds.
    pub(crate) fn show_closing(&self) {
        let mut posted = self.posted();
        posted.is_closing = true;
        if std::mem::take(&mut posted.status.health.is_ready) {
            posted.changes += 1;
            posted.waiting.wake(Ok(()));
        }
    }

    pub(crate) fn end(&self, why: &Error) {
        let mut posted = self.posted();
        posted.ended = Some(why.clone());
        let status = &mut posted.status;
        (status.takes_part, status.leads, status.leader, status.open) = (false, false, None, 0);
        (status.health.is_ready, status.health.replicas) = (false, Arc::default());
        status.health.hang = None;
        status.health.obstacle = None;
        posted.waiting.wake(Err(why));
    }
}

/// Follows the status of a replica.
#[derive(Clone, Debug)]
pub struct Watch {
    board: Arc<Board>,
    seen: u64,
}

impl Watch {
    pub(crate) fn new(board: Arc<Board>) -> Watch {
        Watch { board, seen: 0 }
    }

    /// The current status.
    pub fn now(&self) -> Status {
        self.board.status()
    }

    /// Waits for a status that differs from the last one returned in more than its counters. The
    /// first call returns at once if there is a status. Dropping the future loses no change.
    ///
    /// # Errors
    /// If the replica has ended.
    pub async fn changed(&mut self) -> Result<Status, Error> {
        self.change().await?;
        Ok(self.take())
    }

    /// The blocking form of [`changed`](Watch::changed).
    ///
    /// # Errors
    /// If the replica has ended.
    pub fn wait(&mut self) -> Result<Status, Error> {
        self.change().wait()?;
        Ok(self.take())
    }

    fn change(&self) -> Pending<()> {
        let mut posted = self.board.posted();
        match &posted.ended {
            Some(why) => Pending::known(Err(why.clone())),
            None if posted.changes > self.seen => Pending::known(Ok(())),
            None => posted.waiting.add(),
        }
    }

    fn take(&mut self) -> Status {
        let posted = self.board.posted();
        self.seen = posted.changes;
        posted.status.clone()
    }
}
