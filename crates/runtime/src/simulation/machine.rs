//! The platform of a simulated process. [`turn::serve`] runs the worker on it, and yields to the
//! world where a real process waits for the network, the disk or its application.

use super::liar::Liar;
use crate::builder::Unstarted;
use crate::service::{Work, Worker};
use heardof_core::{Pid, Process};
use heardof_log::Error;
use heardof_log::internal::lock;
use heardof_net::{NetError, Serving, Setup, Waker};
use heardof_node::Engine;
use heardof_node::disk::{Directory, Disk, Opened};
use heardof_node::turn::{self, Durable, Io, Platform};
use heardof_sim::platform::{Delays, Input, Limits, MS, Mount, Network, Sender, Volume};
use std::cell::{Cell, RefCell};
use std::ops::Range;
use std::rc::Rc;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::task::Poll;
use std::time::Duration;

/// A turn takes up to this long.
const TURN_TIME: u64 = MS / 20;
/// A sync takes up to this much longer than the limit of its disk.
const SYNC_JITTER: u64 = MS;

/// What the world and the process of a host share. It outlives the processes there.
pub(super) struct Machine {
    pub(super) host: usize,
    pub(super) network: Rc<RefCell<Network>>,
    pub(super) volume: Volume,
    /// See [`Directory::size_divisor`].
    pub(super) size_divisor: u64,
    pub(super) limits: Cell<Limits>,
    pub(super) delays: Arc<Delays>,
    /// The commands that the application has applied, and whose time has not begun to pass.
    pub(super) applied: Arc<AtomicU64>,
    /// How often a running process has compacted its file.
    pub(super) compactions: Cell<u64>,
    /// What a faulty member does to its frames.
    pub(super) liar: RefCell<Option<Liar>>,
    /// The end of its sleep, and the time before which it does not run at all.
    wakes_at: Cell<u64>,
    blocked_until: Cell<u64>,
    /// A handle or a frame has woken it.
    is_woken: Cell<bool>,
    /// Its thread is in `apply`, so the answers of this turn have not been given yet.
    is_applying: Cell<bool>,
}

impl Machine {
    pub(super) fn new(host: usize, network: &Rc<RefCell<Network>>, size_divisor: u64) -> Machine {
        Machine {
            host,
            network: network.clone(),
            volume: Volume::default(),
            size_divisor,
            limits: Cell::default(),
            delays: Arc::default(),
            applied: Arc::default(),
            compactions: Cell::new(0),
            liar: RefCell::new(None),
            wakes_at: Cell::new(0),
            blocked_until: Cell::new(0),
            is_woken: Cell::new(false),
            is_applying: Cell::new(false),
        }
    }

    /// When its process runs again. A time in the past means at once.
    pub(super) fn due_at(&self) -> u64 {
        let wakes_at = if self.is_woken.get() { 0 } else { self.wakes_at.get() };
        wakes_at.max(self.blocked_until.get()).max(self.delays.paused_until())
    }

    pub(super) fn blocked_until(&self) -> u64 {
        self.blocked_until.get()
    }

    /// When a sync that begins at `now` ends under the present conditions, without jitter.
    pub(super) fn sync_ends_at(&self, now: u64) -> u64 {
        now.max(self.delays.stalled_until()) + self.limits.get().sync
    }

    /// Its present process does not run before this time.
    pub(super) fn suspend(&self, until: u64) {
        self.blocked_until.update(|earlier| earlier.max(until));
    }

    pub(super) fn wake(&self) {
        self.is_woken.set(true);
    }

    pub(super) fn is_applying(&self) -> bool {
        self.is_applying.get()
    }

    /// Ends what the operating system holds for the process.
    pub(super) fn release(&self) {
        self.network.borrow_mut().stop_listening(self.host);
        lock(&self.volume).detach();
        self.applied.store(0, Ordering::Relaxed);
        self.is_applying.set(false);
        self.blocked_until.set(0);
    }

    /// Runs a process to its end, as its thread would.
    pub(super) async fn run<P: Process, W: Work<P>>(&self, mut process: Unstarted<W, W::Job>) {
        let served = self.serve(&mut process).await;
        process.worker.finish::<P>(served.map_err(|error| Error::Failed(error.to_string())));
    }

    async fn serve<P: Process, W: Work<P>>(
        &self,
        process: &mut Unstarted<W, W::Job>,
    ) -> Result<(), NetError> {
        let Unstarted { cluster, me, options, worker } = process;
        let setup = Setup::new::<P>(cluster, *me, options, worker)?;
        let directory = Directory {
            files: Arc::new(Mount::new(&self.volume)),
            path: "data".into(),
            size_divisor: self.size_divisor,
        };
        let Opened { mut disk, entries } =
            Disk::open(&directory, &setup.owner(), setup.truncation())?;
        setup.configure_disk::<P>(&mut disk);
        worker.work.mount(&directory);
        let incarnation = || self.network.borrow_mut().random.number();
        let node = setup.node::<P>(Some(entries), false, incarnation, worker)?;

        self.network.borrow_mut().listen(self.host);
        let mut running = Running {
            machine: self,
            serving: Serving::start(node, worker),
            disk,
            has_entries: false,
            outbox: vec![],
            started_at: self.now(),
        };
        turn::serve(&mut running).await
    }

    /// Runs a member that has neither a disk nor an application, for ever.
    pub(super) async fn run_engine(&self, mut engine: impl Engine) {
        self.network.borrow_mut().listen(self.host);
        let started_at = self.now();
        let mut frame = vec![];
        engine.handle_start(0);
        loop {
            while let Some(to) = engine.poll_transmit(&mut frame) {
                self.send(to, &frame);
            }

            let idle = turn::idle(&engine, self.now() - started_at, None);
            let frames = self.receive(turn::bounded_sleep(idle)).await;
            let now = self.now() - started_at;
            frames.iter().for_each(|(from, frame)| engine.handle_frame(now, *from, frame));
            turn::fire_timer(&mut engine, now);
        }
    }

    fn send(&self, to: Pid, frame: &[u8]) {
        let sender = Sender { host: self.host, process: Pid::new(self.host), run: None };
        let send = |frame: &[u8]| self.network.borrow_mut().send_frame(sender, to.index(), frame);
        match &mut *self.liar.borrow_mut() {
            Some(liar) => liar.rewrite(to, frame).iter().for_each(|frame| send(frame)),
            None => send(frame),
        }
    }

    /// Sleeps until input arrives, at most for `sleep`. Returns the frames with their senders.
    async fn receive(&self, sleep: Duration) -> Vec<(Pid, Vec<u8>)> {
        self.pause(1000 + self.below(TURN_TIME), sleep.as_nanos() as u64).await;
        self.is_woken.set(false);

        let inbox = std::mem::take(
            &mut self.network.borrow_mut().ports.entry(self.host).or_default().inbox,
        );
        let frame = |input| {
            let Input::Frame(from, frame) = input else { unreachable!("no client connects") };
            self.liar.borrow_mut().iter_mut().for_each(|liar| liar.observe(&frame));
            (from.process, frame)
        };
        inbox.into_iter().map(frame).collect()
    }

    fn now(&self) -> u64 {
        self.network.borrow().now
    }

    fn below(&self, bound: u64) -> u64 {
        self.network.borrow_mut().random.below(bound)
    }

    /// Yields to the world for at least `busy`. Input ends the `sleep`.
    async fn pause(&self, busy: u64, sleep: u64) {
        self.blocked_until.set(self.now() + busy);
        self.wakes_at.set(self.now() + sleep);

        let mut has_yielded = false;
        std::future::poll_fn(|_| {
            if std::mem::replace(&mut has_yielded, true) { Poll::Ready(()) } else { Poll::Pending }
        })
        .await;
    }

    async fn spend_on_syncs(&self, count: u64) {
        if count > 0 {
            let ends_at = (0..count).fold(self.now(), |at, _| self.sync_ends_at(at));
            self.pause(ends_at - self.now() + self.below(SYNC_JITTER), 0).await;
        }
    }

    async fn spend_on_applying(&self) {
        let time = self.applied.swap(0, Ordering::Relaxed) * self.limits.get().apply
            + self.delays.take_command_time(self.now());
        if time > 0 {
            self.is_applying.set(true);
            self.pause(time, 0).await;
            self.is_applying.set(false);
        }
    }
}

/// One process on the virtual network, disk and clock.
struct Running<'a, P: Process, W: Work<P>> {
    machine: &'a Machine,
    serving: Serving<'a, P, Worker<W, W::Job>>,
    disk: Disk,
    /// Whether the disk has got entries since its last sync.
    has_entries: bool,
    /// Frames that leave once the time of `apply` has passed.
    outbox: Vec<(Pid, Vec<u8>)>,
    started_at: u64,
}

impl<'a, P: Process, W: Work<P>> Io for Running<'a, P, W> {
    type Node = Serving<'a, P, Worker<W, W::Job>>;
    type Error = NetError;

    fn node(&mut self) -> &mut Self::Node {
        &mut self.serving
    }

    fn record(&mut self) -> Result<(), NetError> {
        while let Some((instance, output)) = self.serving.poll_output() {
            if let Some((entry, waits)) = turn::entry_of(output) {
                self.disk.put(instance, &entry, waits);
                self.has_entries = true;
            }
        }
        Ok(())
    }

    fn send(&mut self) {
        let mut frame = vec![];
        while let Some(to) = self.serving.poll_transmit(&mut frame) {
            self.outbox.push((to, std::mem::take(&mut frame)));
        }
    }

    async fn sync(&mut self) -> Result<Option<Durable>, NetError> {
        let machine = self.machine;
        machine.spend_on_applying().await;
        for (to, frame) in self.outbox.drain(..) {
            machine.send(to, &frame);
        }

        // The time of a batch's sync passes first, so that a crash meanwhile loses the batch.
        let prepaid = u64::from(std::mem::take(&mut self.has_entries) && !self.disk.is_full());
        machine.spend_on_syncs(prepaid).await;

        let syncs_before = lock(&machine.volume).syncs;
        let length_before = self.disk.length();
        let rounds = self.disk.sync(self.clock())?;
        machine.compactions.update(|count| count + u64::from(self.disk.length() < length_before));
        let syncs = lock(&machine.volume).syncs - syncs_before;
        machine.spend_on_syncs(syncs.saturating_sub(prepaid)).await;

        Ok((!rounds.is_empty()).then(|| Durable { now: self.clock(), rounds }))
    }
}

impl<P: Process, W: Work<P>> Platform for Running<'_, P, W> {
    /// When it begins and ends.
    type Probe = Range<u64>;

    fn start_probe(&self) -> Range<u64> {
        let now = self.machine.now();
        now..self.machine.sync_ends_at(now)
    }

    fn poll_probe(&self, probe: &mut Range<u64>) -> Option<u64> {
        (self.machine.now() >= probe.end).then_some(probe.end - probe.start)
    }

    fn clock(&self) -> u64 {
        self.machine.now() - self.started_at
    }

    /// The world wakes the machine itself when it uses a handle.
    fn answer(&mut self) {
        if self.serving.app.waker.is_none() {
            self.serving.app.waker = Some(Waker::noop());
            self.machine.wake();
        }
    }

    async fn await_commands(&mut self) {
        self.machine.spend_on_applying().await;
    }

    async fn await_service_sync(&mut self) {
        self.machine.spend_on_applying().await;
    }

    fn is_disk_full(&self) -> Option<bool> {
        Some(self.disk.is_full())
    }

    fn sync_due_at(&self, now: u64) -> Option<u64> {
        self.disk.again(now)
    }

    fn has_input(&self) -> bool {
        false
    }

    async fn wait(&mut self, sleep: Duration) -> Result<u64, NetError> {
        let frames = self.machine.receive(sleep).await;
        let now = self.clock();
        for (from, frame) in frames {
            self.serving.handle_frame(now, from, &frame);
        }
        Ok(now)
    }

    fn read_clients(&mut self) {}
}
