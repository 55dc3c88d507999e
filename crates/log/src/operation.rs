//! What an operator asks of a running replica, through its [handle](crate::Log) or through
//! [`Admin`](crate::admin::Admin).
//!
//! Over a connection, a request and its answers are questions about the members. Earlier releases
//! answer them with the members.
//!
//! ```text
//!   operation:snapshot ──► wait, wait .. ──► done SLOT  or  failed CAUSE DETAIL
//!   operation:backup   ──► wait, wait .. ──► PART, PART .. END, as in a transfer of the state
//! ```

use crate::backup::{Backup, BackupError};
use crate::cluster::members::CHANGE_TIMEOUT;
use crate::platform::environment::lock;
use crate::progress::Progress;
use heardof_net::Certificates;
use std::io;
use std::path::PathBuf;
use std::sync::Mutex;
use std::sync::atomic::{AtomicBool, Ordering};

const PREFIX: &str = "operation:";
/// The answer while an operation goes on.
pub(crate) const WAIT: &str = "wait";

/// Why an operation has failed.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum OperationError {
    /// No member has this name.
    #[error("no member is named `{0}`")]
    NotAMember(String),
    /// The member of this name cannot lead now.
    #[error("`{0}` cannot lead: it does not answer, does not vote yet, or is far behind")]
    NotReady(String),
    /// The leader refuses to change the members, for this reason.
    #[error("the members cannot be changed: {0}")]
    Refused(String),
    /// The log has made no progress for the operation. A removal or a transfer may still take
    /// effect.
    #[error(
        "the operation did not complete within {CHANGE_TIMEOUT:?}; is a majority of the replicas \
         up?"
    )]
    TimedOut,
    /// A snapshot needs a data directory.
    #[error("this replica has no data directory for a snapshot")]
    NoDataDirectory,
    /// The snapshot did not fit on the disk. The earlier files are intact.
    #[error("the disk has no space for a snapshot")]
    DiskFull,
    /// The state machine has not written all of its state, and gives no reason.
    #[error("the state machine cannot write its state")]
    StateUnwritable,
    /// The file of a backup cannot be written.
    #[error(transparent)]
    Backup(#[from] BackupError),
    /// The replica was started without certificates.
    #[error("this replica does not use TLS")]
    NoCertificates,
    /// The new certificates are refused, for this reason.
    #[error("{0}; the earlier certificates stay in use")]
    Certificates(String),
    /// The replica has ended. A removal or a transfer may still take effect.
    #[error("the replica has stopped before the operation was complete")]
    Stopped,
    /// The replica runs an earlier release.
    #[error("the release of this replica does not know the operation")]
    Unsupported,
    /// The connection of an [`Admin`](crate::admin::Admin) has failed.
    #[error("{0}")]
    Connection(io::Error),
    /// The state could not be copied for a snapshot or a backup, for this reason. The replica goes
    /// on, and the earlier files are intact.
    #[error("the state cannot be copied: {0}")]
    CopyFailed(String),
    /// The [ordering](crate::Ordering) of this name chooses its own leader, if it has one.
    #[error("the ordering `{0}` offers no transfer of the leadership")]
    NotOffered(String),
    /// The replica of this name is silent, prefers another ordering, or is a learner that was asked.
    #[error(
        "the log switches only if a member asks and all members prefer the same ordering, but \
         `{0}` is silent, runs another program, or is no member"
    )]
    NotUnanimous(String),
    /// The formats stay as they are, because of the member of this name, or of `a learner`.
    #[error("the formats cannot be finalised: {0} does not answer, or runs an earlier release")]
    NotUpgraded(String),
}

#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) enum Action {
    ListMembers,
    /// `was_member`: this operation has seen the replica among the members, so its absence means
    /// success.
    Remove {
        name: String,
        was_member: bool,
    },
    Transfer(String),
    Snapshot,
    /// Into a file on the machine of the replica. No connection may ask for that.
    BackupTo(PathBuf),
    /// Over the connection that has asked.
    StreamBackup,
    ReloadCertificates,
    RetryOrdering,
    FinalizeFormats,
}

#[derive(Debug)]
pub(crate) enum Outcome {
    Done,
    Members(Vec<Progress>),
    Slot(u64),
    Backup(Backup),
}

pub(crate) type Answer = Result<Outcome, OperationError>;

impl Action {
    /// The request over a connection; `None` if only a handle can ask for it.
    pub(crate) fn request(&self) -> Option<String> {
        match self {
            Action::Transfer(name) => Some(format!("{PREFIX}transfer:{name}")),
            Action::Snapshot => Some(format!("{PREFIX}snapshot")),
            Action::StreamBackup => Some(format!("{PREFIX}backup")),
            Action::ReloadCertificates => Some(format!("{PREFIX}reload-certificates")),
            Action::RetryOrdering => Some(format!("{PREFIX}retry-ordering")),
            Action::FinalizeFormats => Some(format!("{PREFIX}finalize-formats")),
            Action::ListMembers | Action::Remove { .. } | Action::BackupTo(_) => None,
        }
    }

    pub(crate) fn parse(request: &str) -> Option<Action> {
        let transfer = request
            .strip_prefix(PREFIX)?
            .strip_prefix("transfer:")
            .map(|name| Action::Transfer(name.into()));
        let others = [
            Action::Snapshot,
            Action::StreamBackup,
            Action::ReloadCertificates,
            Action::RetryOrdering,
            Action::FinalizeFormats,
        ];
        transfer.or_else(|| {
            others.into_iter().find(|action| action.request().as_deref() == Some(request))
        })
    }
}

/// The last answer over a connection.
pub(crate) fn format_answer(answer: &Answer) -> String {
    match answer {
        Ok(Outcome::Slot(slot)) => format!("done {slot}"),
        Ok(_) => "done".into(),
        Err(OperationError::NotAMember(name)) => format!("failed not-a-member {name}"),
        Err(OperationError::NotReady(name)) => format!("failed not-ready {name}"),
        Err(OperationError::TimedOut) => "failed timed-out".into(),
        Err(OperationError::NoDataDirectory) => "failed no-data-directory".into(),
        Err(OperationError::DiskFull) => "failed disk-full".into(),
        Err(OperationError::StateUnwritable) => "failed state-unwritable".into(),
        Err(OperationError::NoCertificates) => "failed no-certificates".into(),
        Err(OperationError::Certificates(why)) => format!("failed certificates {why}"),
        Err(OperationError::CopyFailed(why)) => format!("failed copy {why}"),
        Err(OperationError::NotOffered(name)) => format!("failed not-offered {name}"),
        Err(OperationError::NotUnanimous(name)) => format!("failed not-unanimous {name}"),
        Err(OperationError::NotUpgraded(name)) => format!("failed not-upgraded {name}"),
        Err(other) => format!("failed other {other}"),
    }
}

pub(crate) fn parse_answer(text: &str) -> Answer {
    match text.splitn(3, ' ').collect::<Vec<_>>()[..] {
        ["done"] => Ok(Outcome::Done),
        ["done", slot] => slot.parse().map(Outcome::Slot).map_err(|_| OperationError::Unsupported),
        ["failed", "not-a-member", name] => Err(OperationError::NotAMember(name.into())),
        ["failed", "not-ready", name] => Err(OperationError::NotReady(name.into())),
        ["failed", "timed-out"] => Err(OperationError::TimedOut),
        ["failed", "no-data-directory"] => Err(OperationError::NoDataDirectory),
        ["failed", "disk-full"] => Err(OperationError::DiskFull),
        ["failed", "state-unwritable"] => Err(OperationError::StateUnwritable),
        ["failed", "no-certificates"] => Err(OperationError::NoCertificates),
        ["failed", "certificates", why] => Err(OperationError::Certificates(why.into())),
        ["failed", "copy", why] => Err(OperationError::CopyFailed(why.into())),
        ["failed", "not-offered", name] => Err(OperationError::NotOffered(name.into())),
        ["failed", "not-unanimous", name] => Err(OperationError::NotUnanimous(name.into())),
        ["failed", "not-upgraded", name] => Err(OperationError::NotUpgraded(name.into())),
        ["failed", ..] => Err(OperationError::Connection(io::Error::other(text))),
        _ => Err(OperationError::Unsupported),
    }
}

/// An operation of a handle, with the channel for its answer. Dropping it tells the caller that the
/// replica has stopped.
pub(crate) type Order = (Action, oneshot::Sender<Answer>);

/// What the handles of one replica share with its servers, through all epochs.
#[derive(Default)]
pub(crate) struct Control {
    orders: Mutex<Vec<Order>>,
    /// Both change only under the lock of `orders`.
    has_orders: AtomicBool,
    is_closed: AtomicBool,
    pub(crate) certificates: Certificates,
}

impl Control {
    pub(crate) fn push(&self, order: Order) {
        let mut orders = lock(&self.orders);
        if !self.is_closed() {
            orders.push(order);
            self.has_orders.store(true, Ordering::SeqCst);
        }
    }

    #[inline]
    pub(crate) fn has_orders(&self) -> bool {
        self.has_orders.load(Ordering::SeqCst)
    }

    pub(crate) fn take(&self) -> Vec<Order> {
        let mut orders = lock(&self.orders);
        self.has_orders.store(false, Ordering::SeqCst);
        std::mem::take(&mut orders)
    }

    pub(crate) fn is_closed(&self) -> bool {
        self.is_closed.load(Ordering::SeqCst)
    }
}

/// Ends all operations when the replica ends, also by a panic.
pub(crate) struct CloseOnDrop<'a>(pub(crate) &'a Control);

impl Drop for CloseOnDrop<'_> {
    fn drop(&mut self) {
        let mut orders = lock(&self.0.orders);
        self.0.is_closed.store(true, Ordering::SeqCst);
        let dropped = std::mem::take(&mut *orders);
        // Dropping an order wakes its caller, which may push the next one.
        drop(orders);
        drop(dropped);
    }
}
