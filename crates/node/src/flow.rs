//! Flow control by bytes, and the time that rounds have to allow for long messages.
//!
//! ```text
//!   frames ──► short, and nothing waits ───────────────────────────► link
//!         └──► backlog ──► as far as the window allows ──► marks ──► link ──► confirmations
//! ```
//!
//! A link gets no more bytes than it delivers in about a round trip and a time-out. The rest waits
//! in the [`backlog`], where it can still be replaced. A process whose bytes take long announces that
//! *delay* to all peers, which extend their rounds. For example, a follower that sends a request
//! of 900 KB at 1 MB/s keeps the leader in its round, and the other follower from an election.
//!
//! An announcement lasts only until the next frame should have been confirmed. So a crash ends it
//! soon, however long the message is. A peer that has confirmed no mark gets everything at once.

mod backlog;
mod gauge;
#[cfg(test)]
mod tests;

pub use gauge::ASSUMED_RATE;
pub(crate) use gauge::Capacity;

use crate::InstanceId;
use crate::injected_bug::{Bug, injected};
use crate::limits::MAX_FRAME;
use crate::signal::{FlowSignal, Signal};
use crate::wire::{self, Header, Section, SectionKind};
use backlog::Backlog;
use gauge::{Gauge, STALE, transfer_time};
use heardof_core::Pid;
use std::collections::VecDeque;

/// Shorter frames and messages are not counted: they take little longer than a ping.
pub const BULK: usize = 4096;
/// A round waits for so many delays: a request travels to the leader, then to the followers, and
/// either may share its link.
const DELAYS_PER_ROUND: u64 = 4;
/// A transfer has stalled after the time for so many frames. A confirmation may wait behind the
/// window of the other direction.
const FRAMES_UNTIL_STALL: u64 = 4;
/// It has stalled at the latest when the narrowest link would have delivered that window and one
/// frame, in nanoseconds. A lower rate was probably measured during a pause of the peer.
const MAX_GAP: u64 = 3 * MAX_FRAME as u64 * 1_000_000_000 / ASSUMED_RATE;
/// After so many nanoseconds without a confirmation, the backlog of a link is dropped.
/// No announcement of a peer lasts longer.
const MAX_SILENCE: u64 = 30_000_000_000;

/// The times of the node, in nanoseconds.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Times {
    pub(crate) now: u64,
    /// The current round time-out.
    pub(crate) timeout: u64,
    /// How long a turn of this process may take.
    pub(crate) stall: u64,
}

/// How long bytes wait for a link, and when the next of them should have arrived. It is believed
/// for one more time-out: that of the time, because conditions may have improved.
#[derive(Clone, Copy, Debug, Default)]
struct Delay {
    length: u64,
    until: u64,
}

impl Delay {
    fn at(self, times: Times) -> u64 {
        if times.now < self.until.saturating_add(times.timeout) { self.length } else { 0 }
    }

    /// Whether a peer that was told the other delay would wait much too long, or not long enough.
    fn outdates(self, told: Delay, times: Times) -> bool {
        let length = self.at(times);
        let known = told.at(times);
        if length == 0 || known == 0 {
            return length != known;
        }
        length > known + known / 4 || self.until.abs_diff(told.until) > times.timeout / 4
    }

    /// A delay that covers both.
    fn and(self, other: Delay, times: Times) -> Delay {
        Delay { length: self.at(times).max(other.at(times)), until: self.until.max(other.until) }
    }
}

#[derive(Debug, Default)]
struct Link {
    gauge: Gauge,
    backlog: Backlog,
    /// That of the own bytes for the peer, and that which the peer has announced.
    outgoing: Delay,
    announced: Delay,
    /// The peer is slow or silent, so no round waits for these bytes.
    is_ignored: bool,
    /// The last announcement to the peer, and whether it may be outdated.
    told: Delay,
    needs_news: bool,
    /// The last mark of the peer, until it is confirmed.
    to_confirm: Option<u64>,
}

impl Link {
    /// There is none if the time-out covers it.
    fn delay(&self, times: Times) -> Delay {
        let rate = self.gauge.rate();
        let remaining = transfer_time(self.gauge.in_flight() + self.backlog.bytes() as u64, rate);
        let length = self.gauge.wait(times.now).saturating_add(remaining);
        if length <= times.timeout / DELAYS_PER_ROUND || self.is_ignored {
            return Delay::default();
        }

        // It also outlasts the transfer: the next announcement may be stuck with the next frame.
        let next =
            if remaining > 0 { remaining } else { length.min(self.gauge.last_transfer_time()) };
        let gap = FRAMES_UNTIL_STALL * next.min(transfer_time(MAX_FRAME as u64, rate));
        let progress_at = self.gauge.silent_since().unwrap_or(times.now);
        Delay { length, until: progress_at.saturating_add(gap.min(MAX_GAP)) }
    }
}

#[derive(Debug)]
pub(crate) struct Flow {
    me: Pid,
    /// The configured time-out.
    round_timeout: u64,
    phase_rounds: u64,
    /// By process.
    links: Vec<Link>,
    /// The sections of frames that leave next.
    ready: VecDeque<(Pid, Vec<u8>)>,
    /// When a link next needs attention.
    due_at: u64,
}

impl Flow {
    pub(crate) fn new(me: Pid, n: usize, round_timeout: u64, phase_rounds: usize) -> Flow {
        Flow {
            me,
            round_timeout,
            phase_rounds: phase_rounds as u64,
            links: (0..n).map(|_| Link::default()).collect(),
            ready: VecDeque::new(),
            due_at: u64::MAX,
        }
    }

    pub(crate) fn capacities(&self) -> Vec<Capacity> {
        self.links.iter().map(|link| link.gauge.capacity).collect()
    }

    pub(crate) fn set_capacities(&mut self, capacities: &[Capacity]) {
        for (link, capacity) in self.links.iter_mut().zip(capacities) {
            link.gauge.capacity = *capacity;
        }
    }

    /// What a peer may need for a confirmation besides the round trip. Its disk is taken to be like
    /// that of this process.
    fn slack(&self, times: Times) -> u64 {
        self.round_timeout.saturating_add(2 * times.stall)
    }

    /// How much longer a round has to wait because of any transfer.
    pub(crate) fn allowance(&self, times: Times) -> u64 {
        let counted = self.links.iter().filter(|link| !link.is_ignored);
        let delays = counted.flat_map(|link| [link.outgoing, link.announced]);
        delays.map(|delay| delay.at(times)).max().unwrap_or(0).saturating_mul(DELAYS_PER_ROUND)
    }

    /// Whether bytes of this peer wait for a link.
    pub(crate) fn is_delayed(&self, times: Times, q: Pid) -> bool {
        self.links[q.index()].announced.at(times) > 0
    }

    /// The peers for which bytes have to wait.
    pub(crate) fn congested_peers(&self) -> impl Iterator<Item = Pid> {
        Pid::all(self.links.len()).filter(|q| !self.links[q.index()].backlog.is_empty())
    }

    /// The bytes of long frames that are held or in flight.
    pub(crate) fn queued_bytes(&self) -> u64 {
        self.links.iter().map(|link| link.gauge.in_flight() + link.backlog.bytes() as u64).sum()
    }

    /// When [`next_frame`](Flow::next_frame) has to be called, whatever arrives.
    #[inline]
    pub(crate) fn due_at(&self) -> u64 {
        self.due_at
    }

    #[inline]
    pub(crate) fn is_idle(&self, now: u64) -> bool {
        self.ready.is_empty() && now < self.due_at
    }

    /// Whether a frame may leave without being [admitted](Flow::admit).
    #[inline]
    pub(crate) fn ignores(&self, to: Pid, frame: &[u8]) -> bool {
        frame.len() < BULK && self.links[to.index()].backlog.is_empty()
            || injected(Bug::FlowUncontrolled)
    }

    /// Returns whether a frame may leave now. Otherwise its sections come from
    /// [`next_frame`](Flow::next_frame).
    pub(crate) fn admit(&mut self, times: Times, to: Pid, frame: &[u8]) -> bool {
        let slack = self.slack(times);
        let link = &mut self.links[to.index()];
        let sections = wire::sections(frame);
        if sections.clone().next().is_none() {
            return true;
        }

        let is_late = sections.clone().any(|section| link.backlog.is_late(&section));
        let probe = if is_late { None } else { link.gauge.begin(times.now, slack) };
        let is_next = !is_late && probe.is_none() && link.backlog.is_empty();
        if is_next && link.gauge.has_room(times.now, slack) {
            self.count(times, to, times.now, frame.len());
            return true;
        }

        let mut urgent = vec![];
        for section in sections {
            if overtakes(&section) {
                wire::put_section(&mut urgent, &section);
            } else {
                link.backlog.push(times.now, &section, self.phase_rounds);
            }
        }
        self.ready.extend((!urgent.is_empty()).then_some((to, urgent)));
        if probe.is_some() {
            self.signal(times, to, probe);
        }
        self.due_at = 0;
        false
    }

    /// Counts a frame that leaves.
    fn count(&mut self, times: Times, to: Pid, queued_at: u64, bytes: usize) {
        let slack = self.slack(times);
        let link = &mut self.links[to.index()];
        let Some(mark) = link.gauge.send(times.now, queued_at, bytes, slack) else { return };

        self.update_delay(times, to);
        self.signal(times, to, Some(mark));
    }

    fn update_delay(&mut self, times: Times, q: Pid) {
        let link = &mut self.links[q.index()];
        let delay = link.delay(times);
        let earlier = std::mem::replace(&mut link.outgoing, delay);
        if [delay, earlier, link.told].iter().any(|delay| delay.at(times) > 0) {
            self.announce();
        }
    }

    fn announce(&mut self) {
        self.links.iter_mut().for_each(|link| link.needs_news = true);
        self.due_at = 0;
    }

    /// Queues a frame with the signals that are due for a peer, if there are any.
    fn signal(&mut self, times: Times, to: Pid, mark: Option<u64>) {
        let now = times.now;
        let mut signals = vec![];
        let mut put = |signal| signals.extend(Signal::Flow(signal).section());

        let own =
            self.links.iter().fold(Delay::default(), |all, link| all.and(link.outgoing, times));
        let link = &mut self.links[to.index()];
        if std::mem::take(&mut link.needs_news) || mark.is_some() {
            // A probe precedes the bytes that it announces, so no delay counts them yet.
            let delay = if mark.is_some() { own.and(link.delay(times), times) } else { own };
            if delay.outdates(link.told, times) {
                link.told = delay;
                let lasts = delay.until.saturating_sub(now);
                put(FlowSignal::Delay { length: delay.length, lasts });
            }
        }
        link.to_confirm.take().into_iter().for_each(|number| put(FlowSignal::Confirm { number }));
        mark.into_iter().for_each(|number| put(FlowSignal::Mark { number }));

        self.ready.extend((!signals.is_empty()).then_some((to, signals)));
    }

    /// The next frame that was held or that has signals.
    pub(crate) fn next_frame(
        &mut self,
        times: Times,
        header: &Header,
        frame: &mut Vec<u8>,
    ) -> Option<Pid> {
        while self.ready.is_empty() && times.now >= self.due_at {
            self.due_at = u64::MAX;
            let me = self.me;
            Pid::all(self.links.len()).filter(|q| *q != me).for_each(|q| self.serve(times, q));
        }

        let (to, sections) = self.ready.pop_front()?;
        wire::write_frame(frame, header, &sections);
        Some(to)
    }

    /// Releases what the window of a link allows, and its signals.
    fn serve(&mut self, times: Times, to: Pid) {
        let now = times.now;
        let slack = self.slack(times);
        loop {
            let link = &mut self.links[to.index()];
            if link.backlog.is_empty() || !link.gauge.has_room(now, slack) {
                break;
            }
            if link.backlog.bytes() >= BULK
                && let Some(probe) = link.gauge.begin(now, slack)
            {
                self.signal(times, to, Some(probe));
                continue;
            }

            let mut sections = vec![];
            let queued_at =
                link.backlog.take_frame(&mut sections).expect("the backlog is not empty");
            let bytes = sections.len();
            self.ready.push_back((to, sections));
            if bytes >= BULK {
                self.count(times, to, queued_at, bytes);
            }
        }

        let mark = self.watch(times, to);
        let link = &self.links[to.index()];
        if mark.is_some() || link.needs_news || link.to_confirm.is_some() {
            self.signal(times, to, mark);
        }
    }

    /// Returns another mark if a backlog waits for one that may be lost.
    fn watch(&mut self, times: Times, to: Pid) -> Option<u64> {
        let now = times.now;
        let slack = self.slack(times);
        let link = &mut self.links[to.index()];
        let silent_since = link.gauge.silent_since().filter(|_| !link.backlog.is_empty())?;

        if let Some(until) = link.gauge.awaits_probe(now, slack) {
            self.due_at = self.due_at.min(until);
            return None;
        }

        let horizon = link.gauge.horizon(slack).max(1);
        if now.saturating_sub(silent_since) > MAX_SILENCE.saturating_add(horizon) {
            link.gauge.reset();
            link.backlog = Backlog::default();
            return None;
        }

        let interval = horizon.max(transfer_time(MAX_FRAME as u64, link.gauge.rate()));
        let is_due = now >= link.gauge.marked_at().saturating_add(interval);
        let mark = is_due.then(|| link.gauge.repeat_mark(now));
        self.due_at = self.due_at.min(link.gauge.marked_at().saturating_add(interval));
        mark
    }

    pub(crate) fn handle_signal(&mut self, times: Times, from: Pid, signal: FlowSignal) {
        let now = times.now;
        let slack = self.slack(times);
        let link = &mut self.links[from.index()];
        match signal {
            FlowSignal::Mark { number } => {
                link.to_confirm = Some(number);
                self.due_at = 0;
            }
            FlowSignal::Confirm { number } if link.gauge.confirm(now, number, slack) => {
                if !link.backlog.is_empty() {
                    self.due_at = 0;
                }
                self.update_delay(times, from);
            }
            FlowSignal::Confirm { .. } => {}
            FlowSignal::Delay { length, lasts } => {
                let until = now.saturating_add(lasts.min(MAX_SILENCE));
                link.announced = Delay { length: length.min(100 * MAX_SILENCE), until };
            }
        }
    }

    /// The peer has started, or has a new connection.
    pub(crate) fn handle_hello(&mut self, times: Times, from: Pid) {
        let oldest = times.now.saturating_sub(STALE.saturating_add(self.slack(times)));
        let link = &mut self.links[from.index()];
        link.gauge.reset();
        link.backlog.restart(oldest);
        if !link.backlog.is_empty() {
            self.due_at = 0;
        }
        self.retract_delay(from);
    }

    /// Drops what waits for `q` of the long messages up to this round, which `q` has finished.
    #[inline]
    pub(crate) fn discard_finished(&mut self, q: Pid, instance: InstanceId, last_round: u64) {
        self.links[q.index()].backlog.discard_finished(instance, last_round);
    }

    /// The driver has lost its connection to `q`, so no round waits for bytes from or to `q`.
    pub(crate) fn handle_disconnect(&mut self, q: Pid) {
        self.links[q.index()].announced = Delay::default();
        self.retract_delay(q);
    }

    /// Bytes from or to an ignored peer lengthen no round: they wait for that peer, not for a link.
    pub(crate) fn set_ignored(&mut self, q: Pid, is_ignored: bool) {
        self.links[q.index()].is_ignored = is_ignored;
        if is_ignored {
            self.retract_delay(q);
        }
    }

    /// Tells the peers that no bytes for `q` wait any more.
    fn retract_delay(&mut self, q: Pid) {
        if std::mem::take(&mut self.links[q.index()].outgoing).length > 0 {
            self.announce();
        }
    }
}

/// Whether a section may pass a backlog. These signals say nothing about the round of their sender.
fn overtakes(section: &Section<'_>) -> bool {
    let signal = Signal::decode(section.payload).filter(|_| section.kind == SectionKind::Here);
    matches!(signal, Some(Signal::Ping(_) | Signal::Pong(_) | Signal::More { .. }))
}
