//! The kinds of reads. For example, a report takes `log.read_snapshot()`, and scans the result on
//! its own thread.
//!
//! | kind | waits for | runs on |
//! |---|---|---|
//! | `read` | a majority | the replica's thread |
//! | `read_timed` | the same; in an idle log also a slot | the replica's thread |
//! | `read_snapshot` | a majority; on disk also the end of the open batch | the caller's thread |
//! | `read_stale` | nothing | the replica's thread |
//!
//! A worker takes the place of the replica's thread while the state is
//! [lent](crate::apply::machine::Lender).

use super::{Error, Log, Pending, Replicated, Subscription, running_read};
use crate::request::Reply;
use crate::request::questions::{Admits, Freshness, Question, View};
use crate::state::State;
use crate::state::disk_state::{OnDisk, ViewOnDisk};
use crate::state::fault::message;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::time::Duration;

/// The result of [`Log::read_stale`].
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub struct Stale<T> {
    /// What the read has returned.
    pub value: T,
    /// The state had exactly the commands up to this [index](crate::Applied::index).
    pub index: u64,
}

impl<S: Replicated> Log<S> {
    /// Reads the state as of now: with the effect of every command that was answered anywhere
    /// before this call. Takes no place in the log. `read` runs on the replica's thread, so it
    /// should copy what it needs and return; for a long one, use `read_snapshot`. It does not run
    /// once the result is dropped, or its [deadline](Pending::timeout) has passed, and it can poll
    /// [`is_read_abandoned`](crate::is_read_abandoned).
    ///
    /// # Errors
    /// If the replica has ended, or `read` panics. During a deployment, [`Error::Unknown`] if this
    /// replica finds meanwhile that its answers differ from those of the reference program; read again.
    pub fn read<T: Send + 'static>(
        &self,
        read: impl FnOnce(&S) -> T + Send + 'static,
    ) -> Pending<T> {
        self.ask(Freshness::Current, None, |state, _| Ok(read(state)))
    }

    /// Like [`read`](Log::read), with the [time](crate::Entry::time) of the log. No command that
    /// the state lacks has an earlier time. If the log has been idle for 10 ms, this read costs as
    /// much as a write, because only a slot moves that clock.
    ///
    /// # Errors
    /// Those of a read.
    pub fn read_timed<T: Send + 'static>(
        &self,
        read: impl FnOnce(&S, Duration) -> T + Send + 'static,
    ) -> Pending<T> {
        self.ask(Freshness::Timed, None, |state, view| {
            Ok(read(state, Duration::from_millis(view.time)))
        })
    }

    /// Like [`read`](Log::read), but it asks no other replica, and so works without a majority.
    ///
    /// **The state may lack any number of answered commands.** It has only committed ones, and all
    /// that this handle has answered. Another replica, or this one after a restart, may be further
    /// behind; compare the [indices](Stale::index).
    ///
    /// # Errors
    /// Those of a read.
    pub fn read_stale<T: Send + 'static>(
        &self,
        read: impl FnOnce(&S) -> T + Send + 'static,
    ) -> Pending<Stale<T>> {
        self.ask(Freshness::Applied, None, |state, view| {
            Ok(Stale { value: read(state), index: view.last_index })
        })
    }

    /// [Reads](Log::read) the state, and subscribes to exactly the commands that follow it.
    ///
    /// # Errors
    /// Those of a read.
    pub fn read_and_subscribe<T: Send + 'static>(
        &self,
        read: impl FnOnce(&S) -> T + Send + 'static,
    ) -> Pending<(T, Subscription<S>)> {
        let entries = self.0.0.entries.clone();
        self.ask(Freshness::Current, None, |state, view| {
            Ok((read(state), Subscription::new(entries, view.last_index)))
        })
    }

    fn ask<T: Send + 'static>(
        &self,
        freshness: Freshness,
        admits: Option<Admits>,
        read: impl FnOnce(&S, View<'_>) -> Result<T, Error> + Send + 'static,
    ) -> Pending<T> {
        let (sender, claim, pending) = Pending::claimed();
        let meters = self.0.0.settings.meters.clone();
        self.0.0.ask(Question {
            freshness,
            admits,
            claim: Some(claim.clone()),
            read: Box::new(move |view, answering| {
                let answer = view.and_then(|view| {
                    let state =
                        view.state.downcast_ref().expect("a queue serves one type of state");
                    running_read::run(claim, view.activity, || {
                        catch_unwind(AssertUnwindSafe(|| read(state, view)))
                            .map_err(|panic| Error::Panicked(message(&*panic)))?
                    })
                });
                meters.errors.add(answer.is_err().into());
                answering.send(Reply::Plain(sender), answer.map_err(Into::into))
            }),
        });
        pending
    }
}

impl<S: State> Log<S> {
    /// A linearizable [read](Log::read) that returns a clone of the state. Examine it on any thread
    /// and for any time, while commands go on. This replica answers nothing while it makes the
    /// clone, so a large state should have maps with cheap clones.
    ///
    /// # Errors
    /// Those of a read.
    pub fn read_snapshot(&self) -> Pending<S> {
        self.read(|state| running_read::unwatched(|| state.clone()))
    }
}

impl<D: ViewOnDisk> Log<OnDisk<D>> {
    /// A linearizable [read](Log::read) that returns a frozen [view](ViewOnDisk::View) of the
    /// store. Query it on any thread and for any time, while commands go on. It waits for the
    /// commit of the open batch, which is due after 100 ms. While SQLite's write-ahead log is too
    /// long, it also waits for some seconds until the earlier views are dropped.
    ///
    /// # Errors
    /// Those of a read. If the store cannot open a view, a transient [`Error::Refused`].
    pub fn read_snapshot(&self) -> Pending<D::View> {
        let admits: Admits = |state, now| {
            let state: &OnDisk<D> = state.downcast_ref().expect("a queue serves one type of state");
            state.admits_view(now)
        };
        self.ask(Freshness::Committed, Some(admits), |state, _| {
            state.open_view().map_err(|error| {
                Error::refused_for_now(format!("cannot open a view of the state: {error}"))
            })
        })
    }
}
