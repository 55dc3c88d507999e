//! The node of one process: frames in, frames out, many instances.

mod extended;
mod guarded;
mod handover;
mod late_entry;
mod metered;
mod query;
mod recover;
mod routes;
mod settings;
mod values;

use crate::InstanceId;
use crate::admission::Admission;
use crate::app::{App, Join};
use crate::archive::Archive;
use crate::decision::Decision;
use crate::evidence::Signing;
use crate::gather::Gathering;
use crate::guard::Guard;
use crate::index::Index;
use crate::injected_bug::{Bug, injected};
use crate::instance::calls::{self, Pools};
use crate::instance::{Initial, Instance, Status, Turn};
use crate::limits::ROUNDS_TO_SHARE;
use crate::output::{Alarm, Output};
use crate::premature::Premature;
use crate::shared::{Doing, Shared};
use crate::slab::Slab;
use crate::wheel::Wheel;
use crate::wire::{Header, Opening, Section, SectionKind, WireError};
use crate::{Config, ProposeError, StartError};
use heardof_core::Pid;
use heardof_core::process::Process;
use heardof_core::value::digest_bytes;
use std::any::Any;
use std::collections::VecDeque;
use std::panic::{AssertUnwindSafe, catch_unwind, resume_unwind};

/// A process of a cluster that runs instances of the algorithm `P`.
///
/// Times are nanoseconds of a monotonic clock with any origin. See the [crate] for the order of a
/// driver's calls.
///
/// ```
/// use heardof_algorithms::OneThirdRule;
/// use heardof_node::{App, Config, InstanceId, Join, Node};
/// use heardof_core::Pid;
///
/// struct Log(Vec<(InstanceId, Option<u64>)>);
/// impl App<OneThirdRule<u64>> for Log {
///     fn join(&mut self, _: InstanceId) -> Join<OneThirdRule<u64>> {
///         Join::Yes { parameters: (), input: 0 }
///     }
///     fn decided(&mut self, instance: InstanceId, outputs: &OneThirdRule<u64>, _: Option<Pid>) {
///         self.0.push((instance, outputs.decision));
///     }
/// }
///
/// let mut log = Log(vec![]);
/// let mut node = Node::new(Config::new("alone", 0, Pid::new(0), 1))?;
/// node.handle_start(0, &mut log);
/// node.handle_propose(0, 5, (), 7, &mut log)?;
/// assert_eq!(log.0, [(5, Some(7))]);
/// # Ok::<(), Box<dyn std::error::Error>>(())
/// ```
pub struct Node<P: Process> {
    instances: Slab<Instance<P>>,
    index: Index,
    shared: Shared,
    pools: Pools<P>,
    wheel: Wheel,
    fired: Vec<u32>,
    /// Finished instances that still need their places, oldest first: helping ones, stopped ones,
    /// and retired ones that send farewells.
    finished: VecDeque<u32>,
    /// The other retired instances.
    archive: Archive<P>,
    /// The number of live instances.
    live: usize,
    /// Instances that wait for peers.
    waiting: Vec<u32>,
    /// The index entry of the instance whose code is executing.
    current: u32,
    /// The message of a panic that occurred while an instance was being created.
    init_panic: Option<String>,
    header: Header,
    /// The digest of another cluster name whose frames are accepted.
    alias: Option<u64>,
    opening: Opening,
    gathering: Gathering,
    admission: Option<Box<Admission>>,
    guard: Option<Box<Guard>>,
    premature: Premature,
    /// The deadline for sending lingering messages.
    linger_until: u64,
    now: u64,
}

/// How an instance begins.
enum Start {
    First,
    /// In round 0, and then it catches up to this round.
    Behind(u64),
    /// In this round.
    In(u64),
}

/// Marks an index entry as a position in the archive.
const ARCHIVED: u32 = 1 << 31;

impl<P: Process> std::fmt::Debug for Node<P> {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(
            f,
            "Node {} of {}: {} instances, {} finished",
            self.header.sender,
            self.shared.config.n,
            self.live,
            self.remembered()
        )
    }
}

impl<P: Process> Node<P> {
    /// A node without instances. Nothing happens before [`handle_start`](Node::handle_start).
    pub fn new(config: Config) -> Result<Self, StartError> {
        config.validate()?;
        let header = Header {
            cluster: digest_bytes(config.cluster.as_bytes()),
            fingerprint: config.fingerprint,
            sender: config.me,
        };
        Ok(Node {
            instances: Slab::new(),
            index: Index::new(),
            pools: Default::default(),
            wheel: Wheel::new(config.timing.round_timeout),
            fired: vec![],
            finished: VecDeque::new(),
            archive: Archive::new(),
            live: 0,
            waiting: vec![],
            current: 0,
            init_panic: None,
            header,
            alias: None,
            opening: Opening::new(header),
            gathering: Gathering::new(config.me, config.n),
            admission: None,
            guard: None,
            premature: Premature::default(),
            shared: Shared::new(config, header).with_signing(Signing::of::<P>()),
            linger_until: u64::MAX,
            now: 0,
        })
    }

    /// Sends a hello to every peer. Instances enter their first round when all peers were heard,
    /// when a peer has already started, or when [`gather`](crate::Timing::gather) has passed and at
    /// least one peer was heard. Unless `gather` is 0, a process that hears none of its peers does
    /// not start.
    pub fn handle_start(&mut self, now: u64, app: &mut dyn App<P>) {
        self.begin(now);
        self.report_recovery();
        self.gathering.start(now, &self.shared.config.timing);
        self.gather(now, None, app);
    }

    /// Starts an instance for the application. Its first messages can be polled at once, unless the
    /// node is still waiting for peers.
    pub fn handle_propose(
        &mut self,
        now: u64,
        instance: InstanceId,
        parameters: P::Parameters,
        input: P::Input,
        app: &mut dyn App<P>,
    ) -> Result<(), ProposeError> {
        self.begin_instance(now, instance, app, |shared| {
            shared.counters.started += 1;
            (Initial::of(instance, shared, parameters, input), Start::First)
        })
    }

    /// Starts the instance that `initial` makes.
    #[inline]
    fn begin_instance(
        &mut self,
        now: u64,
        instance: InstanceId,
        app: &mut dyn App<P>,
        initial: impl FnOnce(&mut Shared) -> (Initial<P>, Start),
    ) -> Result<(), ProposeError> {
        self.begin(now);
        if self.index.get(instance).is_some() {
            return Err(ProposeError::Known { instance });
        }
        if self.live >= self.shared.config.max_instances {
            return Err(ProposeError::TooMany { limit: self.shared.config.max_instances });
        }
        let mut todo = Some(initial);
        self.guarded(now, app, |node, app| {
            let Some(initial) = todo.take() else { return false };
            let (initial, start) = initial(&mut node.shared);
            let place = node.place(instance, initial);
            match start {
                Start::First => {}
                Start::Behind(round) => node.instances.get_mut(place).follow(round),
                Start::In(round) => node.instances.get_mut(place).skip_to(round),
            }
            node.start(now, place, app);
            false
        });
        self.deliver_unjoined(instance, app);
        match self.init_panic.take() {
            Some(what) => Err(ProposeError::Panic { what }),
            None => Ok(()),
        }
    }

    /// Handles a frame. `from` is its sender according to the transport. No bytes cause a panic,
    /// and the work is at most that of
    /// [`MAX_MESSAGES_PER_FRAME`](crate::limits::MAX_MESSAGES_PER_FRAME) messages.
    pub fn handle_frame(&mut self, now: u64, from: Pid, bytes: &[u8], app: &mut dyn App<P>) {
        self.begin(now);
        let counters = &mut self.shared.counters;
        let frame = match self.opening.decode(bytes) {
            Ok(frame) => frame,
            Err(WireError::Version { .. }) => return counters.wrong_version += 1,
            Err(_) => return counters.frames_malformed += 1,
        };
        let Header { cluster, fingerprint, sender } = frame.header;
        if cluster != self.header.cluster && Some(cluster) != self.alias {
            return counters.wrong_cluster += 1;
        }
        if fingerprint != self.header.fingerprint {
            return counters.wrong_fingerprint += 1;
        }
        if sender != from || sender == self.header.sender || sender.index() >= self.shared.config.n
        {
            return counters.unknown_sender += 1;
        }
        counters.frames_in += 1;
        self.gathering.heard(sender);
        let mut sections = frame.sections;
        if self.shared.is_extended() {
            return self.extended_frame(now, sender, sections, app);
        }
        if sections.is_empty() {
            self.handle_hello(now, sender);
        } else if sections.begin_with(SectionKind::Here) {
            self.flow_signals(now, sender, sections.clone());
        }
        if self.gathering.lasts() {
            self.gather(now, (!sections.is_empty()).then_some(sender), app);
        }
        // A section for several instances, and how many of them are done.
        let mut run: Option<(Section<'_>, u16)> = None;
        self.guarded(now, app, |node, app| {
            if let Some((section, done)) = &mut run {
                // Count first, so that the message is not delivered again after a panic.
                while *done < section.count {
                    *done += 1;
                    node.section(
                        now,
                        sender,
                        section.instance + u64::from(*done - 1),
                        section,
                        app,
                    );
                }
            }
            for section in &mut sections {
                if section.count > 1 {
                    run = Some((section, 0));
                    return true;
                }
                node.section(now, sender, section.instance, &section, app);
            }
            false
        });
    }

    /// Fires the due timers. Call it at the time that [`poll_timer`](Node::poll_timer) returned; an
    /// early call does no harm.
    pub fn handle_timer(&mut self, now: u64, app: &mut dyn App<P>) {
        self.begin(now);
        if self.shared.is_extended() {
            self.expire_transfers();
            if self.guard.is_some() {
                self.retry_held_sections(now, app);
            }
            self.tick_guard();
        }
        if now >= self.linger_until {
            self.hurry();
        }
        if self.gathering.lasts() {
            self.gather(now, None, app);
        } else {
            let mut fired = std::mem::take(&mut self.fired);
            self.wheel.fire(now, &mut fired);
            let mut next = 0;
            self.guarded(now, app, |node, app| {
                let Some(place) = fired.get(next) else { return false };
                next += 1;
                if injected(Bug::TimerReused) && node.instances.get(*place).due(now) > now {
                    return true;
                }
                // A timer is never postponed, so it may fire early. Then it is just set again.
                node.event(now, *place, app, |instance, turn| instance.timer(turn));
                !injected(Bug::OneTimer)
            });
            fired.clear();
            self.fired = fired;
        }
    }

    /// Queues a request of the application, which the algorithm sees in a later round. Returns
    /// false if the queue is full or the instance is not live. A long-lived node takes
    /// [offers](Node::handle_offer) instead.
    pub fn handle_request(&mut self, instance: InstanceId, request: P::Request) -> bool {
        let found = self
            .place_of(instance)
            .filter(|_| self.shared.pacing.is_none())
            .map(|place| self.instances.get_mut(place));
        found
            .filter(|instance| instance.status() == Status::Running)
            .is_some_and(|instance| instance.request(request))
    }

    /// Confirms that the record of [`Output::Persist`] is durable, so the instance enters `round`.
    /// Returns false if it was not waiting for that.
    pub fn handle_durable(
        &mut self,
        now: u64,
        instance: InstanceId,
        round: u64,
        app: &mut dyn App<P>,
    ) -> bool {
        self.begin(now);
        if self.confirm_roster(instance) {
            return true;
        }
        if self.shared.journal.is_some() {
            return self.confirm_journal(now, instance, round, app);
        }
        let (mut todo, mut waited) = (self.place_of(instance), false);
        self.guarded(now, app, |node, app| {
            let Some(place) = todo.take() else { return false };
            node.event(now, place, app, |instance, turn| waited = instance.durable(turn, round));
            true
        });
        waited
    }

    /// Stops and forgets an undecided instance whose result the application has learned elsewhere.
    /// It would otherwise occupy a place, perhaps for ever if all other processes have forgotten
    /// the decision.
    pub fn handle_abandon(&mut self, now: u64, instance: InstanceId, app: &mut dyn App<P>) {
        self.begin(now);
        let Some(place) =
            self.place_of(instance).filter(|place| self.instances.get(*place).is_undecided())
        else {
            return;
        };
        self.waiting.retain(|waits| *waits != place);
        self.event(now, place, app, |instance, turn| instance.abandon(turn));
        // A stopped instance cannot answer stragglers, so it is not worth remembering.
        if self.finished.pop_back_if(|last| *last == place).is_some() {
            self.forget(place);
        }
    }

    /// The next output and its instance. Call this until it returns `None` after every `handle_*`,
    /// or after a batch of them.
    pub fn poll_output(&mut self) -> Option<(InstanceId, Output)> {
        self.shared.outputs.pop_front().or_else(|| self.shared.journal.as_mut()?.seal())
    }

    /// Overwrites `frame` with the next frame to send, and returns its destination.
    ///
    /// # Panics
    /// If [`poll_output`](Node::poll_output) has something left: persist before send.
    pub fn poll_transmit(&mut self, frame: &mut Vec<u8>) -> Option<Pid> {
        assert!(
            self.shared.outputs.is_empty(),
            "persist before send: drain `poll_output` before calling `poll_transmit`"
        );
        let next = if self.shared.is_extended() {
            self.next_guarded_frame(frame)
        } else {
            self.next_paced_frame(frame)
        };
        let Some(to) = next else {
            if self.shared.send_queues.lingers()
                && self.linger_until == u64::MAX
                && !self.is_syncing()
            {
                self.linger_until = self.now + self.shared.config.linger;
            }
            return None;
        };
        self.linger_until = u64::MAX;
        self.shared.counters.frames_out += 1;
        Some(to)
    }

    /// When [`handle_timer`](Node::handle_timer) is to be called. A time that has passed means:
    /// now.
    pub fn poll_timer(&self) -> Option<u64> {
        let at =
            if self.gathering.lasts() { self.gathering.next(self.now) } else { self.wheel.next() };
        let at = at.min(self.linger_until);
        let at = at.min(self.flow_due_at());
        let at = self
            .guard
            .as_ref()
            .map_or(at, |guard| at.min(guard.tick_at).min(self.shared.values.due_at()));
        (at != u64::MAX).then_some(at)
    }

    /// Releases the [lingering](Config::linger) messages for the next poll.
    pub fn hurry(&mut self) {
        self.shared.send_queues.hurry();
        self.linger_until = u64::MAX;
    }

    /// Begins an event: sets the time and renews the budget for catching up.
    #[inline]
    fn begin(&mut self, now: u64) {
        self.now = now;
        self.shared.rounds_to_share = ROUNDS_TO_SHARE;
    }

    /// Sends the hellos that are due, and starts the waiting instances when the wait for peers
    /// ends. `started` is a peer that has.
    fn gather(&mut self, now: u64, started: Option<Pid>, app: &mut dyn App<P>) {
        if !self.is_admitted() {
            // No hellos: peers would answer them, and these answers would cause further hellos.
            if self.gathering.is_due(now) {
                self.introduce();
            }
            return;
        }
        if self.admission.is_some() {
            // An invitation may tell the peers the life of this process before its rounds begin.
            self.store_roster();
        }
        if self.gathering.says_hello(now) {
            self.shared.others().for_each(|q| self.shared.send_queues.hello(q));
        }
        started.into_iter().for_each(|q| self.gathering.has_started(q));
        if self.gathering.ends(
            now,
            self.shared.config.timing.gather == 0,
            self.shared.assumes_synchrony(),
        ) {
            self.store_roster();
            let mut waiting = std::mem::take(&mut self.waiting).into_iter();
            self.guarded(now, app, |node, app| {
                waiting.next().is_some_and(|place| node.start(now, place, app))
            });
        }
    }

    /// Makes an instance.
    #[inline]
    fn create(&mut self, id: InstanceId, parameters: P::Parameters, input: P::Input) -> u32 {
        let initial = Initial::of(id, &mut self.shared, parameters, input);
        self.shared.counters.started += 1;
        self.place(id, initial)
    }

    #[inline]
    fn place(&mut self, id: InstanceId, initial: Initial<P>) -> u32 {
        let place = match self.instances.reuse() {
            Some((place, instance)) => {
                instance.renew(id, &self.shared, initial);
                place
            }
            None => self.instances.insert(Instance::new(id, &self.shared, initial)),
        };
        self.index.insert(id, place);
        self.live += 1;
        place
    }

    /// Lets an instance enter its first round, now or when the node has found its peers.
    fn start(&mut self, now: u64, place: u32, app: &mut dyn App<P>) -> bool {
        if self.gathering.lasts() {
            self.waiting.push(place);
        } else {
            self.event(now, place, app, |instance, turn| instance.start(turn));
        }
        true
    }

    /// Passes a section to `instance`, which may be one of several that the section covers.
    #[cfg_attr(not(debug_assertions), inline(always))]
    fn section(
        &mut self,
        now: u64,
        from: Pid,
        instance: InstanceId,
        section: &Section<'_>,
        app: &mut dyn App<P>,
    ) {
        let place = match self.index.get(instance) {
            Some(place) if place & ARCHIVED == 0 => place,
            Some(place) => {
                self.current = place;
                self.archive.get(place ^ ARCHIVED).answer(&mut self.shared, from, section);
                return;
            }
            None if section.kind == SectionKind::Here => return,
            None => match self.join(now, from, instance, section, app) {
                Some(place) => place,
                None => return,
            },
        };
        let instance = self.instances.get_mut(place);
        let was_live = instance.is_live();
        self.current = place;
        let happened = instance.section(
            &mut Turn { now, shared: &mut self.shared, pools: &mut self.pools, app },
            from,
            section,
        );
        if happened && !set_timer(instance, now, place, &mut self.wheel) && was_live {
            self.finish(place);
        }
    }

    /// Asks the application whether to join an unknown instance. Returns its place if it was
    /// started.
    fn join(
        &mut self,
        now: u64,
        from: Pid,
        instance: InstanceId,
        section: &Section<'_>,
        app: &mut dyn App<P>,
    ) -> Option<u32> {
        let (parameters, input) = match app.join(instance) {
            Join::Yes { parameters, input } => (parameters, input),
            Join::No => {
                self.shared.counters.unknown_instance += 1;
                self.keep_unjoined(from, instance, section);
                return None;
            }
            Join::Finished => {
                self.shared.counters.forgotten_instance += 1;
                return None;
            }
        };
        if self.live >= self.shared.config.max_instances {
            self.shared.counters.refused_instance += 1;
            return None;
        }
        let mut made = Some((parameters, input));
        // Guarded apart from the event, so that the alarm names the instance.
        self.guarded(now, app, |node, app| {
            let Some((parameters, input)) = made.take() else { return false };
            let place = node.create(instance, parameters, input);
            node.start(now, place, app)
        });
        if let Some(what) = self.init_panic.take() {
            self.shared
                .emit(instance, Output::Alarm(Alarm::Panic { round: 0, function: "init", what }));
        }
        self.deliver_unjoined(instance, app);
        self.place_of(instance)
    }

    /// Applies an event to the instance at `place`, which may have been freed. Then sets its timer,
    /// and calls `finish` if it has just finished.
    #[cfg_attr(not(debug_assertions), inline(always))]
    fn event(
        &mut self,
        now: u64,
        place: u32,
        app: &mut dyn App<P>,
        happens: impl FnOnce(&mut Instance<P>, &mut Turn<'_, P>),
    ) {
        let instance = self.instances.get_mut(place);
        let was_live = instance.is_live();
        self.current = place;
        happens(instance, &mut Turn { now, shared: &mut self.shared, pools: &mut self.pools, app });
        if !set_timer(instance, now, place, &mut self.wheel) && was_live {
            self.finish(place);
        }
    }

    /// Moves an instance that has just finished to the archive or to `finished`, and forgets the
    /// oldest beyond the limit.
    fn finish(&mut self, place: u32) {
        let instance = self.instances.get_mut(place);
        self.live -= 1;
        self.shared.pace.learn(&self.shared.config.timing, instance.timeout());
        let (limit, id) = (self.shared.config.max_finished, instance.id());
        if limit > 0
            && !self.archive.is_closed()
            && let Some((round, outputs)) = instance.for_archive(&self.shared)
        {
            let (archived, forgotten) = self.archive.put(limit, id, round, outputs);
            self.index.change(id, ARCHIVED | archived);
            instance.free(&mut self.shared, &mut self.pools);
            self.instances.give_back(place);
            forgotten.into_iter().for_each(|id| self.index.remove(id));
            return;
        }
        self.finished.push_back(place);
        while self.finished.len() > limit
            && let Some(first) = self.finished.pop_front()
        {
            self.forget(first);
        }
    }

    /// Forgets a finished instance.
    fn forget(&mut self, place: u32) {
        let instance = self.instances.get_mut(place);
        self.index.remove(instance.id());
        instance.free(&mut self.shared, &mut self.pools);
        self.instances.give_back(place);
    }

    /// Calls `step` until it returns false. A panic of the algorithm stops only its instance, and
    /// the steps continue. Other panics propagate.
    fn guarded(
        &mut self,
        now: u64,
        app: &mut dyn App<P>,
        mut step: impl FnMut(&mut Self, &mut dyn App<P>) -> bool,
    ) {
        // Unwind safety: an instance that panicked is stopped, and the shared data is consistent
        // whenever the algorithm's code runs.
        while let Err(panic) = catch_unwind(AssertUnwindSafe(|| while step(self, app) {})) {
            self.panicked(now, app, panic);
        }
    }

    #[cold]
    fn panicked(&mut self, now: u64, app: &mut dyn App<P>, panic: Box<dyn Any + Send>) {
        let Some(function) = self.shared.doing.function() else { resume_unwind(panic) };
        let (what, doing) =
            (calls::message(&*panic), std::mem::replace(&mut self.shared.doing, Doing::Node));
        if doing == Doing::Init {
            self.shared.counters.panics += 1;
            self.init_panic = Some(what);
            return;
        }
        if self.current & ARCHIVED != 0 {
            let Decision { id, round, .. } = self.archive.get(self.current ^ ARCHIVED);
            self.shared.counters.panics += 1;
            return self.shared.emit(id, Output::Alarm(Alarm::Panic { round, function, what }));
        }
        let turn = &mut Turn { now, shared: &mut self.shared, pools: &mut self.pools, app };
        self.instances.get_mut(self.current).panicked(turn, function, what);
        // The state of the instance does not show whether it finished earlier, or in the event that
        // the panic has interrupted.
        if !self.finished.contains(&self.current) {
            self.finish(self.current);
        }
    }

    /// The place of an instance that is known and not archived.
    #[inline]
    fn place_of(&self, instance: InstanceId) -> Option<u32> {
        self.index.get(instance).filter(|place| place & ARCHIVED == 0)
    }
}

/// Sets the timer of an instance after an event. Returns whether the instance is live.
#[cfg_attr(not(debug_assertions), inline(always))]
fn set_timer<P: Process>(instance: &Instance<P>, now: u64, place: u32, wheel: &mut Wheel) -> bool {
    let waits = instance.waits(now);
    let due = waits.unwrap_or_else(|| instance.due(now));
    if due != u64::MAX {
        wheel.arm(place, due);
    }
    waits.is_some() || instance.is_live()
}
