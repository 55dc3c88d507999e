//! The program around a simulated replica: how it starts its state, and the handle that its clients
//! use.
//!
//! Every simulated state holds a [`Ledger`], so one set of clients and oracles serves them all:
//! `launch.typed(Ledger::default())`.

use super::driver::Driver;
use super::ledger::{Answer, Bare, Command, LaterLedger, Ledger};
use crate::config::settings::Settings;
use crate::erased::{BoxedMachine, BoxedProtocol};
use crate::error::ReplicaError;
use crate::handle::Launcher;
use crate::operation::{Action, Outcome};
use crate::run::{Admission, replicate};
use crate::{
    Applied, Error, Log, Operation, Pending, Replicated, Request, RequestId, Stale, StateMachine,
    SubscriptionError,
};
use std::pin::Pin;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::task::{Context, Poll, Waker};

/// A result that is still to come.
pub(super) type Later<T, E = Error> = Pin<Box<dyn Future<Output = Result<T, E>>>>;
/// A running replica, and the way to it.
pub(super) type Started = (Later<(), ReplicaError>, Access);
/// Takes the next entry of a subscription, if it is there.
pub(super) type Feed = Box<dyn FnMut() -> Result<Option<Applied<Command>>, SubscriptionError>>;

/// How the clients reach their replica.
pub(super) enum Access {
    Opening(Later<Box<dyn Handle>>),
    Handle(Box<dyn Handle>),
    Connections,
    Stopped,
}

pub(super) trait HasLedger: Replicated<Command = Command, Answer = Answer> {
    fn ledger(&self) -> &Ledger;

    /// The snapshot that a read returns, if the state has them, or else a copy.
    fn read_snapshot(log: &Log<Self>) -> Pending<Ledger> {
        log.read(|state| state.ledger().clone())
    }
}

/// A [`Log`] of any such state.
pub(super) trait Handle {
    fn propose(&self, command: Command) -> Pending<Answer>;
    fn submit(&self, id: Option<&RequestId>, command: Command) -> Request<Answer>;
    fn read(&self, key: u8) -> Pending<Answer>;
    /// Sets `alarm` if it runs after the result was dropped.
    fn read_unless_dropped(&self, key: u8, alarm: Arc<AtomicBool>) -> Later<Answer>;
    fn read_ledger(&self) -> Pending<Ledger>;
    fn read_snapshot(&self, key: u8) -> Later<Answer>;
    fn read_stale(&self) -> Pending<Stale<Answer>>;
    fn operate(&self, action: Action) -> Operation<Outcome>;
    fn subscribe(&self, after: u64) -> Feed;
    fn is_ready(&self) -> bool;
    #[cfg(test)]
    fn close(&self) -> Pending<()>;
    #[cfg(test)]
    fn metrics(&self) -> crate::Metrics;
    /// What the read has seen, the position of the subscription, and the subscription.
    fn read_and_subscribe(&self) -> Later<(Answer, u64, Feed)>;
}

/// All that a replica needs besides its state.
pub(super) struct Launch {
    pub(super) driver: Driver,
    pub(super) admission: Admission,
    pub(super) settings: Settings,
}

pub(super) fn poll<F: Future + Unpin>(future: &mut F) -> Poll<F::Output> {
    Pin::new(future).poll(&mut Context::from_waker(Waker::noop()))
}

impl Launch {
    pub(super) fn typed<S: HasLedger>(self, state: S) -> Started {
        let (launcher, opening) = Launcher::new(self.settings.clone(), state);
        let opening = async { opening.await.map(|log| Box::new(log) as _) };
        (self.run_typed(launcher), Access::Opening(Box::pin(opening)))
    }

    /// The machine speaks the protocol of the ledger.
    pub(super) fn bare(self, machine: impl StateMachine + 'static) -> Started {
        (self.run_bare(BoxedMachine::new(machine)), Access::Connections)
    }

    // Inlining either of these would compile the server in the crate that uses the test kit.
    #[inline(never)]
    fn run_typed(self, launcher: Launcher) -> Later<(), ReplicaError> {
        let Launch { driver, admission, .. } = self;
        let local = driver.machine.is_local.get().then(|| launcher.on_this_thread());
        Box::pin(async move {
            let ending = launcher.run(&driver, &admission).await;
            if let Some(running) = local {
                running.finish();
            }
            ending.unwrap_or_else(|panic| panic!("{panic}"))
        })
    }

    #[inline(never)]
    fn run_bare(self, machine: BoxedMachine<'static>) -> Later<(), ReplicaError> {
        let Launch { driver, admission, settings } = self;
        let protocol = BoxedProtocol::new(Bare);
        Box::pin(async move {
            replicate(&driver, &admission, &settings, machine, protocol).await.map(drop)
        })
    }
}

impl HasLedger for Ledger {
    fn ledger(&self) -> &Ledger {
        self
    }

    fn read_snapshot(log: &Log<Ledger>) -> Pending<Ledger> {
        Log::<Ledger>::read_snapshot(log)
    }
}

impl HasLedger for LaterLedger {
    fn ledger(&self) -> &Ledger {
        &self.0
    }
}

impl<S: HasLedger> Handle for Log<S> {
    fn propose(&self, command: Command) -> Pending<Answer> {
        Log::propose(self, command)
    }

    #[cfg(test)]
    fn close(&self) -> Pending<()> {
        Log::close(self)
    }

    #[cfg(test)]
    fn metrics(&self) -> crate::Metrics {
        Log::metrics(self)
    }

    fn submit(&self, id: Option<&RequestId>, command: Command) -> Request<Answer> {
        id.map_or_else(|| Log::submit(self, command), |id| self.submit_once(id, command))
    }

    fn read(&self, key: u8) -> Pending<Answer> {
        Log::read(self, move |state| state.ledger().answer(key))
    }

    fn read_unless_dropped(&self, key: u8, alarm: Arc<AtomicBool>) -> Later<Answer> {
        let caller = Arc::new(());
        let waits = Arc::downgrade(&caller);
        let pending = Log::read(self, move |state| {
            alarm.fetch_or(waits.strong_count() == 0, Ordering::Relaxed);
            state.ledger().answer(key)
        });
        Box::pin(async move {
            let _caller = caller;
            pending.await
        })
    }

    fn is_ready(&self) -> bool {
        self.status().health.is_ready
    }

    fn read_ledger(&self) -> Pending<Ledger> {
        Log::read(self, |state| state.ledger().clone())
    }

    fn read_snapshot(&self, key: u8) -> Later<Answer> {
        let snapshot = S::read_snapshot(self);
        Box::pin(async move { snapshot.await.map(|ledger| ledger.answer(key)) })
    }

    fn read_stale(&self) -> Pending<Stale<Answer>> {
        Log::read_stale(self, |state| state.ledger().answer(0))
    }

    fn operate(&self, action: Action) -> Operation<Outcome> {
        Log::operate(self, action, Some)
    }

    fn subscribe(&self, after: u64) -> Feed {
        let mut subscription = Log::subscribe(self, after);
        Box::new(move || subscription.try_next())
    }

    fn read_and_subscribe(&self) -> Later<(Answer, u64, Feed)> {
        let pending = Log::read_and_subscribe(self, |state| state.ledger().answer(0));
        Box::pin(async {
            let (answer, mut subscription) = pending.await?;
            Ok((answer, subscription.position(), Box::new(move || subscription.try_next()) as _))
        })
    }
}
