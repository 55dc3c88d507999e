//! Decides the race between giving a request up and starting it. For example, the replica submits
//! a command only if `claim.take(Claimant::Log)` succeeds.

use super::clock::Moment;
use crate::platform::environment::lock;
use heardof_net::Deadline;
use std::sync::{Arc, Mutex, OnceLock};
use std::time::Duration;

/// Who has taken a request first.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Claimant {
    Caller,
    Log,
}

/// What the caller and the replica share of one request.
#[derive(Clone, Debug, Default)]
pub(crate) struct Claim(Arc<Shared>);

#[derive(Debug, Default)]
struct Shared {
    claimant: OnceLock<Claimant>,
    /// It counts even if nobody polls the request.
    deadline: Mutex<Option<Deadline>>,
    /// When a command with a request id was submitted.
    submitted: OnceLock<Moment>,
}

impl Claim {
    /// Whether the request belongs to this side from now on.
    pub(crate) fn take(&self, claimant: Claimant) -> bool {
        *self.0.claimant.get_or_init(|| claimant) == claimant
    }

    /// Whether the caller has given up, or its deadline has passed before the log had the request.
    pub(crate) fn is_withdrawn(&self) -> bool {
        if self.has_expired() {
            self.take(Claimant::Caller);
        }
        self.0.claimant.get() == Some(&Claimant::Caller)
    }

    pub(crate) fn has_expired(&self) -> bool {
        lock(&self.0.deadline).is_some_and(|deadline| deadline.remaining().is_none())
    }

    pub(crate) fn expire_after(&self, timeout: Duration) {
        *lock(&self.0.deadline) = Some(Deadline::after(timeout));
    }

    pub(crate) fn submitted(&self) -> &OnceLock<Moment> {
        &self.0.submitted
    }
}

/// The caller's side of a claim. Dropping it gives the request up.
#[derive(Debug)]
pub(crate) struct Interest(pub(crate) Claim);

impl Drop for Interest {
    fn drop(&mut self) {
        self.0.take(Claimant::Caller);
    }
}
