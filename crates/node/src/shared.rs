//! What the instances of a node share.

use crate::InstanceId;
use crate::bodies::{Bodies, MIN_BODY, Role};
use crate::clock::Pace;
use crate::coordinators::Coordinators;
use crate::early::Kept;
use crate::evidence::Signing;
use crate::ghosts::Ghosts;
use crate::injected_bug::{Bug, injected};
use crate::journal::Journal;
use crate::large::Incoming;
use crate::limits::ROUNDS_TO_SHARE;
use crate::links::Links;
use crate::operations::Operations;
use crate::pacing::Pacing;
use crate::resources::Resources;
use crate::screen::Screen;
use crate::send_queues::{SendQueues, TooLarge};
use crate::signal::{BodySignal, LinkReport, Signal};
use crate::wire::{Header, Section, SectionKind};
use crate::{Config, Counters, Output, validation};
use heardof_core::context::Coin;
use heardof_core::trace::Received;
use heardof_core::{Datum, Pid, Process, Value};
use std::collections::VecDeque;

/// The function that is executing, to which a panic is attributed.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Doing {
    /// Code of the node or the application: a panic propagates.
    Node,
    /// An instance is being created.
    Init,
    Coordinator,
    Halted,
    Send,
    Decode,
    Ready,
    Update,
}

impl Doing {
    /// The function of the algorithm, if it is one.
    pub(crate) fn function(self) -> Option<&'static str> {
        match self {
            Doing::Node => None,
            Doing::Init => Some("init"),
            Doing::Coordinator => Some("coordinator"),
            Doing::Halted => Some("halted"),
            Doing::Send => Some("send"),
            Doing::Decode => Some("decode"),
            Doing::Ready => Some("ready"),
            Doing::Update => Some("update"),
        }
    }
}

/// What is noted of a round before its `update`, if it is recorded or reported.
#[derive(Debug, Default)]
pub(crate) struct Ending {
    /// The processes that it has heard, with digests of their messages.
    pub(crate) heard: Vec<(Pid, u64)>,
    /// The outputs before it.
    pub(crate) before: Vec<(&'static str, Datum)>,
}

/// How a node treats the values inside messages and states.
#[derive(Debug, Default)]
pub(crate) struct Values {
    /// The result of [`validation::most_blobs`], once it was needed.
    most_blobs: Option<usize>,
    /// `None` unless the node [packs](crate::Node::pack_bodies) them.
    pub(crate) bodies: Option<Box<Bodies>>,
    /// `None` unless the application [judges](crate::Node::screen_inputs) proposals.
    pub(crate) screen: Option<Box<Screen>>,
    /// The calls of clients, if the algorithm is `Linearizable`.
    pub(crate) operations: Option<Box<Operations>>,
    /// Empty unless the node [bounds](crate::Node::bound_ghosts) them.
    pub(crate) ghosts: Ghosts,
}

impl Values {
    /// When a held section is due.
    pub(crate) fn due_at(&self) -> u64 {
        let of_bodies = self.bodies.as_ref().map_or(u64::MAX, |bodies| bodies.due_at());
        self.screen.as_ref().map_or(of_bodies, |screen| of_bodies.min(screen.due_at()))
    }
}

#[derive(Debug)]
pub(crate) struct Shared {
    pub(crate) config: Config,
    pub(crate) send_queues: SendQueues,
    pub(crate) outputs: VecDeque<(InstanceId, Output)>,
    pub(crate) counters: Counters,
    pub(crate) pace: Pace,
    /// How many bytes of early messages all instances keep.
    pub(crate) early: Kept,
    /// How many rounds this call may yet spend on instances that are far behind.
    pub(crate) rounds_to_share: usize,
    pub(crate) doing: Doing,
    /// A scratch buffer for encoding decisions, values to digest, and messages for the history.
    pub(crate) scratch: Vec<u8>,
    /// The processes not heard in the round that just ended at its deadline.
    pub(crate) unheard: Vec<Pid>,
    pub(crate) ending: Ending,
    /// The messages of completed rounds, once the driver has [asked for
    /// them](crate::Node::take_received).
    pub(crate) received: Option<Vec<Received>>,
    pub(crate) values: Values,
    /// The part of coins that is the same for all instances.
    coins: u64,
    /// `None` unless large messages are allowed.
    pub(crate) incoming: Option<Box<Incoming>>,
    /// `None` unless the node is long-lived.
    pub(crate) pacing: Option<Box<Pacing>>,
    pub(crate) journal: Option<Box<Journal>>,
    /// `None` unless the node [adapts](crate::Node::adapt_to_resources) to them.
    pub(crate) resources: Option<Box<Resources>>,
    /// `None` unless the algorithm has signatures.
    pub(crate) signing: Option<Box<Signing>>,
    pub(crate) coordinators: Coordinators,
}

impl Shared {
    /// Whether outputs are forwarded to stragglers.
    pub(crate) fn passes_on<P: Process>(&self) -> bool {
        P::transferable() && self.config.passes_on
    }
    pub(crate) fn new(config: Config, header: Header) -> Shared {
        Shared {
            send_queues: SendQueues::new(header, config.n, &config.greeting),
            outputs: VecDeque::new(),
            counters: Counters::default(),
            pace: Pace::new(&config.timing),
            early: Kept::new(config.n),
            rounds_to_share: ROUNDS_TO_SHARE,
            doing: Doing::Node,
            scratch: vec![],
            unheard: vec![],
            ending: Ending::default(),
            received: None,
            values: Values::default(),
            coins: Coin::scramble(config.seed),
            incoming: None,
            pacing: None,
            journal: None,
            resources: None,
            signing: None,
            coordinators: Coordinators::default(),
            config,
        }
    }

    pub(crate) fn with_signing(self, signing: Option<Box<Signing>>) -> Shared {
        Shared { signing, ..self }
    }

    /// Whether the driver has configured rounds for an algorithm that assumes synchrony.
    pub(crate) fn assumes_synchrony(&self) -> bool {
        self.config.timing.grace >= self.config.timing.round_timeout
    }

    /// Whether a message of `length` bytes, which may be forged, passes the [`validation`].
    #[inline(never)]
    pub(crate) fn is_valid<P: Process, M: Value>(&mut self, message: &M, length: usize) -> bool {
        let (n, value) = (self.config.n, message.to_datum());
        let limit = validation::blob_limit(
            self.send_queues.limit(),
            *self.values.most_blobs.get_or_insert_with(|| validation::most_blobs::<P>(n)),
        );
        // A margin, because the validation may count a few bytes more than the encoding has.
        validation::has_only_members(&value, n)
            && (length <= limit / 8 || validation::fits(&value, &M::sort(), limit))
    }

    /// Runs code of the algorithm.
    #[inline]
    pub(crate) fn run<T>(&mut self, function: Doing, code: impl FnOnce() -> T) -> T {
        self.doing = function;
        let result = code();
        self.doing = Doing::Node;
        result
    }

    /// Whether an instance that is far behind may execute one more round in this call.
    pub(crate) fn shares_round(&mut self) -> bool {
        let left = self.rounds_to_share > 0;
        self.rounds_to_share = self.rounds_to_share.saturating_sub(1);
        left
    }

    pub(crate) fn emit(&mut self, instance: InstanceId, output: Output) {
        self.outputs.push_back((instance, output));
    }

    /// Queues a section for `to`.
    pub(crate) fn send(
        &mut self,
        to: Pid,
        kind: SectionKind,
        instance: InstanceId,
        round: u64,
        payload: &[u8],
    ) {
        let sent =
            self.send_queues.send(to, kind, instance, round, |out| out.extend_from_slice(payload));
        self.counters.lane_full += u64::from(sent != Ok(true));
    }

    /// Queues a message or a decision for `to`, packed if possible. Returns false if the lane is
    /// full.
    pub(crate) fn send_packed(
        &mut self,
        to: Pid,
        section: &Section<'_>,
        role: Role,
    ) -> Result<bool, TooLarge> {
        let Section { kind, instance, round, payload, .. } = *section;
        let may_pack = (MIN_BODY..=self.send_queues.limit()).contains(&payload.len());
        let bodies = self.values.bodies.as_mut().filter(|_| may_pack);

        match bodies.and_then(|bodies| bodies.pack(to, section, role)) {
            Some(packed) => self.send_queues.send(to, SectionKind::Here, instance, round, |out| {
                Signal::Body(BodySignal::Packed { kind, payload: &packed }).encode(out)
            }),
            None => self
                .send_queues
                .send(to, kind, instance, round, |out| out.extend_from_slice(payload)),
        }
    }

    /// Queues a signal for `to`.
    pub(crate) fn signal(&mut self, to: Pid, instance: InstanceId, round: u64, signal: Signal<'_>) {
        let sent =
            self.send_queues.send(to, SectionKind::Here, instance, round, |out| signal.encode(out));
        self.counters.lane_full += u64::from(sent != Ok(true));
    }

    /// Makes the rounds of all processes wait longer, because this one handles a large value.
    pub(crate) fn announce_busy(&mut self, now: u64, bytes: usize) {
        self.incoming.iter_mut().for_each(|incoming| incoming.allow_for(now, bytes));
        let busy = Signal::Busy { bytes: bytes.try_into().unwrap_or(u32::MAX) };
        self.others().for_each(|q| self.signal(q, 0, 0, busy));
    }

    /// Tells all peers of a huge message. Those that do not get it would otherwise time out while
    /// the next one is encoded, and its receiver would follow them out of the round.
    #[inline]
    pub(crate) fn announce_huge_message(&mut self, now: u64) {
        if let Some(bytes) = self.send_queues.take_unannounced().filter(|_| self.has_shortcuts()) {
            self.announce_busy(now, bytes);
        }
    }

    /// Whether a message for `to` is lost on purpose, because it would pile up behind large ones.
    #[inline]
    pub(crate) fn is_congested(&self, to: Pid) -> bool {
        self.has_shortcuts() && self.send_queues.is_congested(to)
    }

    #[inline]
    fn has_shortcuts(&self) -> bool {
        self.pacing.as_ref().is_some_and(|pacing| pacing.has_shortcuts())
    }

    /// `None` unless the node is long-lived.
    pub(crate) fn links(&mut self) -> Option<&mut Links> {
        self.pacing.as_mut().map(|pacing| &mut pacing.links)
    }

    /// Queues a ping or a pong. It takes the direct link even if that is down.
    pub(crate) fn report_links(
        &mut self,
        to: Pid,
        pinged_at: u64,
        kind: fn(LinkReport<'_>) -> Signal<'_>,
    ) {
        let Some(links) = self.links() else { return };

        let reaches = &links.reaches();
        let longest_round_trip = links.longest_round_trip();
        let signal = kind(LinkReport { pinged_at, longest_round_trip, reaches });
        if links.is_down(to) {
            self.counters.lane_full += u64::from(!self.send_queues.express(to, signal));
        } else {
            self.signal(to, 0, 0, signal);
        }
    }

    /// Notes to how many peers a round of a long-lived instance is about to send a message.
    #[inline]
    pub(crate) fn note_receivers(&mut self, receivers: usize) {
        self.pacing.iter_mut().for_each(|pacing| pacing.sends_to(receivers));
        if receivers > usize::from(injected(Bug::SyncSkipped)) {
            self.require_sync();
        }
    }

    /// Holds back the frames of this event until the journal is durable.
    #[inline]
    pub(crate) fn require_sync(&mut self) {
        self.journal.iter_mut().for_each(|journal| journal.require());
    }

    /// The next frame that depends only on durable steps. It does not wait for later ones, so a
    /// process whose disk is always busy still sends.
    #[inline]
    pub(crate) fn next_durable_frame(&mut self, frame: &mut Vec<u8>) -> Option<Pid> {
        let queues = &mut self.send_queues;
        let Some(journal) = &mut self.journal else { return queues.next_frame(frame) };

        loop {
            let has_frames = queues.has_staged() || journal.set_barrier() && queues.stage();
            if !has_frames || !journal.has_passed_barrier() {
                return None;
            }
            if let Some(to) = queues.next_staged_frame(frame) {
                return Some(to);
            }
        }
    }

    /// Whether the node uses signals. Every feature that needs them also allows large messages.
    #[cfg_attr(not(debug_assertions), inline(always))]
    pub(crate) fn is_extended(&self) -> bool {
        self.incoming.is_some()
    }

    /// Derives coins from the seed of an earlier incarnation.
    pub(crate) fn reseed(&mut self, seed: u64) {
        (self.config.seed, self.coins) = (seed, Coin::scramble(seed));
    }

    /// The other processes.
    pub(crate) fn others(&self) -> impl Iterator<Item = Pid> + use<> {
        let me = self.config.me;
        Pid::all(self.config.n).filter(move |q| *q != me)
    }

    /// This process's coin, derived from the seed, the instance and the round.
    #[inline]
    pub(crate) fn coin(&self, instance: InstanceId, round: u64) -> Coin {
        Coin::Of(self.coins.wrapping_add(instance.wrapping_mul(0x9e37_79b9_7f4a_7c15)), round)
    }
}
