//! The order of one turn of a process, on sockets and in virtual time.
//!
//! ```text
//!   ┌─► frames, timers, clients ─► advance ─► answer ─► record ─► send ─► sync ─► confirm ─┬─► wait ─┐
//!   │                                                     ▲                                │         │
//!   │                                                     └─ while instances resume ───────┘         │
//!   └────────────────────────────────────────────────────────────────────────────────────────────────┘
//! ```
//!
//! **Persist before send**: an instance that waits for the disk has queued no message that depends
//! on its record. So queued frames may be sent before the sync, and messages that depend on the
//! record are sent after it.
//!
//! [`serve`] is the whole loop, and [`settle`] the part from `record` to `confirm`. Both are `async`
//! because a simulated sync or sleep yields to the simulation. Real syncs block.

pub use crate::stalls::TurnTimes;

use crate::limits::TIMER_RESOLUTION;
use crate::storage::Entry;
use crate::{Engine, InstanceId, Output};
use std::pin::pin;
use std::task::{Context, Poll, Waker};
use std::time::Duration;

/// The minimum sleep of a node, unless the network wakes it: one tick of the scheduler. Few rounds
/// end at their deadline, and a shorter sleep makes the kernel reprogram its timer each time, which
/// costs more than the rest of the turn.
pub const SHORTEST_SLEEP: Duration = Duration::from_nanos(TIMER_RESOLUTION);

/// The maximum sleep of a node, so that its application can check its own deadlines.
pub const LONGEST_SLEEP: Duration = Duration::from_millis(100);

/// After this many syncs, [`settle`] returns so that the process reads the network again.
const MAX_SYNCS: usize = 16;

/// The result of a sync for which instances have waited.
#[derive(Debug)]
pub struct Durable {
    /// The node's time at the end of the sync.
    pub now: u64,
    /// The instances, or the keys of a journal, and the rounds that are durable.
    pub rounds: Vec<(InstanceId, u64)>,
}

/// A node with its recording, its network and its file.
#[expect(async_fn_in_trait, reason = "a node stays on its thread")]
pub trait Io {
    /// The node and its application.
    type Node: Engine + ?Sized;
    /// Why the process stops.
    type Error;

    /// The node.
    fn node(&mut self) -> &mut Self::Node;

    /// Takes all outputs of the node. Writes its records, and queues its [entries](entry_of) for
    /// the next sync.
    fn record(&mut self) -> Result<(), Self::Error>;

    /// Takes and sends the frames of the node.
    fn send(&mut self);

    /// Makes the queued entries durable. `None`: no instance can resume now, because none waits or
    /// the write has not completed.
    async fn sync(&mut self) -> Result<Option<Durable>, Self::Error>;
}

/// A node together with an application that acts in every turn.
pub trait Service: Engine {
    /// Why the process stops.
    type Error;

    /// Lets the application propose, after all input was handled. False: this is the last turn.
    fn advance(&mut self, now: u64) -> bool;

    /// Syncs the application's own storage. Returns whether the node may have more to send.
    fn sync(&mut self, now: u64) -> Result<bool, Self::Error>;

    /// [`sync`](Service::sync) has returned true, and has ended at this time.
    fn synced(&mut self, now: u64);

    /// Tells the node whether its file waits for room.
    fn set_disk_full(&mut self, is_full: bool);

    /// Tells the node how long this turn has taken. Returns whether it needs a
    /// [probe](Platform::start_probe).
    fn note_turn(&mut self, times: TurnTimes) -> bool;

    /// Reports what has happened in this turn. False: the process ends now.
    fn end_turn(&mut self) -> bool;

    /// How long to sleep, if neither node nor disk needs a turn for `idle`.
    fn sleep(&self, idle: Duration) -> Duration;
}

/// What [`serve`] needs besides [`Io`]: a clock, clients and a way to sleep.
#[expect(async_fn_in_trait, reason = "a node stays on its thread")]
pub trait Platform: Io<Node: Service<Error = <Self as Io>::Error>> {
    /// A probe that is under way.
    type Probe;

    /// Reads the clock: nanoseconds since the node started.
    fn clock(&self) -> u64;

    /// Sends the application's replies to its clients.
    fn answer(&mut self);

    /// Waits until the commands of this turn have ended, if they do not block.
    async fn await_commands(&mut self) {}

    /// Starts a sync in the background, to learn whether the disk is still slow.
    fn start_probe(&self) -> Self::Probe;

    /// The duration of that sync, once it has ended.
    fn poll_probe(&self, probe: &mut Self::Probe) -> Option<u64>;

    /// Waits until the syncs of [`Service::sync`] have ended, if they do not block.
    async fn await_service_sync(&mut self) {}

    /// Whether the node's file waits for room. `None` without such a file.
    fn is_disk_full(&self) -> Option<bool> {
        None
    }

    /// When the node's file needs another [sync](Io::sync), whatever the network does.
    fn sync_due_at(&self, _now: u64) -> Option<u64> {
        None
    }

    /// Reports the peers that the transport has refused.
    fn report_refusals(&mut self) {}

    /// Whether clients have input that needs no waiting.
    fn has_input(&self) -> bool;

    /// Sleeps until input arrives, at most for `sleep`, and passes the frames to the node. Returns
    /// the time at which it woke.
    async fn wait(&mut self, sleep: Duration) -> Result<u64, Self::Error>;

    /// Passes the input of clients to the application.
    fn read_clients(&mut self);
}

/// Runs a started node until its application ends it.
///
/// # Errors
/// The first one of the platform or the application. Nothing is sent after it.
pub async fn serve<P: Platform>(platform: &mut P) -> Result<(), P::Error> {
    let mut woke_at = 0;
    let mut running_probe = None;
    loop {
        let goes_on = platform.node().advance(woke_at);
        platform.await_commands().await;
        platform.answer();
        let worked = platform.clock();
        settle(platform).await?;

        // If the node has the file, the application's sync applies what has become durable.
        let applies_from = platform.is_disk_full().map(|_| platform.clock());
        let has_resumed = platform.node().sync(woke_at)?;
        platform.await_service_sync().await;
        let mut now = platform.clock();
        let applying = applies_from.map_or(0, |from| now - from);
        if has_resumed {
            platform.node().synced(now);
            // Peers wait for the messages that have waited for this sync.
            settle(platform).await?;
            now = applies_from.map_or(now, |_| platform.clock());
        }

        if let Some(is_full) = platform.is_disk_full() {
            platform.node().set_disk_full(is_full);
        }

        let probe = running_probe.as_mut().and_then(|probe| platform.poll_probe(probe));
        running_probe.take_if(|_| probe.is_some());
        let sync = now - worked - applying;
        let times = TurnTimes { began: woke_at, ended: now, sync, has_synced: has_resumed, probe };
        if platform.node().note_turn(times) && running_probe.is_none() {
            running_probe = Some(platform.start_probe());
        }

        platform.report_refusals();
        if !platform.node().end_turn() || !goes_on {
            return Ok(());
        }

        let sleep = if has_resumed || platform.has_input() {
            Duration::ZERO
        } else {
            let sync_due_at = platform.sync_due_at(now);
            let node = platform.node();
            let sleep = node.sleep(idle(node, now, sync_due_at));
            // The end of a probe does not wake the node.
            if running_probe.is_some() { sleep.min(2 * SHORTEST_SLEEP) } else { sleep }
        };
        woke_at = platform.wait(sleep).await?;
        fire_timer(platform.node(), woke_at);
        platform.read_clients();
    }
}

/// Records, sends, syncs and confirms, until no instance resumes.
///
/// # Errors
/// The first one of `io`. Nothing is sent or confirmed after it.
pub async fn settle<I: Io>(io: &mut I) -> Result<(), I::Error> {
    for _ in 0..MAX_SYNCS {
        io.record()?;
        io.send();

        let Some(durable) = io.sync().await? else { return Ok(()) };
        confirm(io.node(), durable);
    }

    // The entries of the last confirmation must be queued, or the process could sleep on them.
    io.record()
}

/// [`settle`] for an [`Io`] that never yields.
///
/// # Errors
/// As for [`settle`].
///
/// # Panics
/// If `io` yields.
pub fn settle_blocking<I: Io>(io: &mut I) -> Result<(), I::Error> {
    match pin!(settle(io)).poll(&mut Context::from_waker(Waker::noop())) {
        Poll::Ready(result) => result,
        Poll::Pending => panic!("a blocking sync does not yield"),
    }
}

/// Resumes the instances that have waited for a sync.
pub fn confirm(node: &mut (impl Engine + ?Sized), durable: Durable) {
    for (instance, round) in durable.rounds {
        node.handle_durable(durable.now, instance, round);
    }
}

/// Fires the node's timer if it is due.
pub fn fire_timer(node: &mut (impl Engine + ?Sized), now: u64) {
    if node.poll_timer().is_some_and(|at| at <= now) {
        node.handle_timer(now);
    }
}

/// The time until the node or its file needs a turn, whatever the network does.
pub fn idle(node: &(impl Engine + ?Sized), now: u64, sync_due_at: Option<u64>) -> Duration {
    let due_at = node.poll_timer().unwrap_or(u64::MAX).min(sync_due_at.unwrap_or(u64::MAX));
    Duration::from_nanos(due_at.saturating_sub(now))
}

/// `idle` within [`SHORTEST_SLEEP`] and [`LONGEST_SLEEP`], unless something is due now.
#[inline]
pub fn bounded_sleep(idle: Duration) -> Duration {
    if idle.is_zero() { idle } else { idle.clamp(SHORTEST_SLEEP, LONGEST_SLEEP) }
}

/// The entry that an output adds to the node's file, and the round that waits for it.
#[inline]
pub fn entry_of(output: Output) -> Option<(Entry, Option<u64>)> {
    match output {
        Output::Persist { round, bytes } => Some((Entry::State { round, bytes }, Some(round))),
        Output::Over { bytes } => Some((Entry::Over { bytes }, None)),
        _ => None,
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{Config, Hosted, NoApp, Node};
    use heardof_algorithms::OneThirdRule;
    use heardof_core::Pid;

    /// Notes its steps. After `syncs` syncs that resume an instance, the next has this `result`.
    struct Steps {
        node: Hosted<OneThirdRule<u64>, NoApp>,
        steps: Vec<&'static str>,
        syncs: usize,
        result: Result<(), ()>,
    }

    impl Io for Steps {
        type Node = dyn Engine;
        type Error = ();

        fn node(&mut self) -> &mut Self::Node {
            self.steps.push("confirm");
            &mut self.node
        }
        fn record(&mut self) -> Result<(), ()> {
            self.steps.push("record");
            Ok(())
        }
        fn send(&mut self) {
            self.steps.push("send");
        }
        async fn sync(&mut self) -> Result<Option<Durable>, ()> {
            self.steps.push("sync");
            let Some(left) = self.syncs.checked_sub(1) else { return self.result.map(|()| None) };
            self.syncs = left;
            Ok(Some(Durable { now: 0, rounds: vec![] }))
        }
    }

    fn steps(syncs: usize, result: Result<(), ()>) -> String {
        let node = Node::new(Config::new("steps", 0, Pid::new(0), 1)).unwrap();
        let mut io = Steps { node: Hosted { node, app: NoApp }, steps: vec![], syncs, result };
        assert_eq!(settle_blocking(&mut io), result);
        io.steps.join(" ")
    }

    #[test]
    fn only_a_completed_sync_is_confirmed_and_its_outputs_are_always_recorded() {
        let pass = "record send sync confirm ";
        assert_eq!(steps(0, Err(())), "record send sync");
        assert_eq!(steps(1, Ok(())), format!("{pass}record send sync"));
        assert_eq!(steps(usize::MAX, Ok(())), pass.repeat(MAX_SYNCS) + "record");
    }
}
