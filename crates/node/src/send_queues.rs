//! Queues ("lanes") of outgoing messages: one for broadcasts, which are encoded once, and one for
//! each peer.
//!
//! ```text
//!   broadcast ─► shared  ▓▓▓▓▓▓▓▓│▓▓▓        a frame to p: the header, then shared, then p's own, then the checksum;
//!   to p1     ─► own[1]  ▒▒▒                 cut where it would be too long
//!   to p2     ─► own[2]  ░
//! ```
//!
//! There are two sets of lanes: one is filled while the other is drained, so frames may be taken
//! one by one. Equal messages of consecutive instances share a section, so a thousand
//! acknowledgements need only one.

use crate::injected_bug::{Bug, injected};
use crate::large::{self, Outgoing, WINDOW};
use crate::limits::{
    MAX_FRAME, MAX_LANE_BYTES, MAX_LARGE_MESSAGE, MAX_MESSAGE, MAX_MESSAGES_PER_FRAME, MAX_ROOM,
};
use crate::signal::{ENVELOPE, Signal};
use crate::wire::{self, CHECKSUM, HEADER, SECTION_HEADER, SectionKind};
use heardof_core::Pid;
use std::collections::VecDeque;
use std::sync::Arc;

/// How long the sections of a frame may be together, in bytes. The rest is for relaying it.
pub(crate) const ROOM: usize = MAX_FRAME - HEADER - CHECKSUM - ENVELOPE;
/// How many messages a frame may have besides the stamp of a [guard](crate::guard).
const MESSAGES: usize = MAX_MESSAGES_PER_FRAME - 1;

/// The length in bytes of a payload that does not fit into a frame.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) struct TooLarge(pub(crate) usize);

/// The last section, which is extended if the next instance sends the same.
#[derive(Clone, Copy, Debug)]
struct Open {
    at: usize,
    kind: SectionKind,
    round: u64,
    /// The instance that can extend it.
    next: u64,
    count: u16,
}

/// Sections, cut into parts that fit into a frame.
#[derive(Clone, Debug)]
struct Lane {
    /// Space for a frame header, then all sections. With the header filled in and a checksum
    /// appended, a lane of one part is a frame.
    bytes: Vec<u8>,
    /// Where the parts that are full end.
    cuts: Vec<Part>,
    /// Where the last part begins, and how many instances are in it.
    start: usize,
    messages: usize,
    /// Where the last whole section ends.
    end: usize,
    open: Option<Open>,
}

#[derive(Clone, Copy, Debug)]
struct Part {
    end: usize,
    messages: usize,
}

impl Lane {
    fn new(prefix: &[u8]) -> Lane {
        Lane {
            bytes: prefix.to_vec(),
            cuts: vec![],
            start: HEADER,
            messages: 0,
            end: HEADER,
            open: None,
        }
    }

    fn clear(&mut self) {
        self.bytes.truncate(HEADER);
        self.bytes.shrink_to(MAX_ROOM);
        self.cuts.clear();
        (self.start, self.messages, self.end, self.open) = (HEADER, 0, HEADER, None);
    }

    fn is_empty(&self) -> bool {
        self.end == HEADER
    }

    /// Appends a section for one instance. Returns false if the lane is full. `write` encodes the
    /// payload in place; if it panics, the next call truncates the partial bytes.
    #[inline]
    fn put(
        &mut self,
        kind: SectionKind,
        instance: u64,
        round: u64,
        write: impl FnOnce(&mut Vec<u8>),
    ) -> Result<bool, TooLarge> {
        let at = self.end;
        if self.bytes.len() != at {
            self.bytes.resize(at, 0);
        }
        self.bytes.extend_from_slice(&[0; SECTION_HEADER]);
        write(&mut self.bytes);
        let length = self.bytes.len() - at - SECTION_HEADER;
        if length > MAX_MESSAGE {
            return Err(TooLarge(length));
        }
        if let Some(open) = &mut self.open
            && open.next == instance
            && (open.round, open.kind) == (round, kind)
            && at - open.at == SECTION_HEADER + length
            && open.count < u16::MAX
            && self.messages < MESSAGES
            && (injected(Bug::SectionsMerged)
                || self.bytes[open.at + SECTION_HEADER..at] == self.bytes[at + SECTION_HEADER..])
        {
            open.next = open.next.wrapping_add(1);
            open.count += 1;
            let (at, count) = (open.at, open.count);
            wire::set_count(&mut self.bytes, at, count);
            self.messages += 1;
            return Ok(true);
        }
        Ok(self.close(kind, instance, round, length))
    }

    /// Writes the header of the section that was written last; false if it does not fit.
    fn close(&mut self, kind: SectionKind, instance: u64, round: u64, length: usize) -> bool {
        let (at, end) = (self.end, self.bytes.len());
        if end > MAX_LANE_BYTES {
            return false;
        }
        if end - self.start > ROOM || self.messages == MESSAGES {
            self.cuts.push(Part { end: at, messages: self.messages });
            (self.start, self.messages) = (at, 0);
        }
        self.open = Some(Open { at, kind, round, next: instance.wrapping_add(1), count: 1 });
        wire::set_header(&mut self.bytes, at, kind, length as u16, instance, round);
        self.messages += 1;
        self.end = end;
        true
    }

    /// Takes the payload that `put` has left behind the last section.
    fn take_payload(&mut self) -> Vec<u8> {
        let start = self.end + SECTION_HEADER;
        if self.bytes.len() - start <= MAX_LANE_BYTES {
            return self.bytes.split_off(start);
        }

        // The longer part keeps the memory.
        let sections = self.bytes[..start].to_vec();
        let mut payload = std::mem::replace(&mut self.bytes, sections);
        payload.drain(..start);
        payload
    }

    /// Appends the fragments of the window of `message` at `offset`. Returns false if the lane is
    /// full.
    fn put_window(
        &mut self,
        kind: SectionKind,
        instance: u64,
        round: u64,
        message: &[u8],
        offset: usize,
    ) -> bool {
        let mut signals = large::window(kind, message, offset).map(Signal::Fragment);
        signals.all(|signal| {
            self.put(SectionKind::Here, instance, round, |out| signal.encode(out)) == Ok(true)
        })
    }

    /// The bytes of part `k` and how many instances are in it; parts beyond the last are empty.
    fn part(&self, k: usize) -> (&[u8], usize) {
        if self.is_empty() {
            return (&[], 0);
        }
        let start =
            if k == 0 { HEADER } else { self.cuts.get(k - 1).map_or(self.end, |part| part.end) };
        let last =
            Part { end: self.end, messages: if k > self.cuts.len() { 0 } else { self.messages } };
        let part = self.cuts.get(k).copied().unwrap_or(last);
        (&self.bytes[start..part.end], part.messages)
    }
}

#[derive(Debug)]
struct Batch {
    shared: Lane,
    /// By process.
    own: Vec<Lane>,
    /// The peers that get a direct message or a hello.
    direct: Vec<Pid>,
    is_direct: Vec<bool>,
}

impl Batch {
    fn new(n: usize, prefix: &[u8]) -> Batch {
        Batch {
            shared: Lane::new(prefix),
            own: vec![Lane::new(&[]); n],
            direct: vec![],
            is_direct: vec![false; n],
        }
    }

    fn is_empty(&self) -> bool {
        self.shared.is_empty() && self.direct.is_empty()
    }

    fn clear(&mut self) {
        self.shared.clear();
        for q in self.direct.drain(..) {
            self.own[q.index()].clear();
            self.is_direct[q.index()] = false;
        }
    }

    fn mark(&mut self, to: Pid) {
        if !std::mem::replace(&mut self.is_direct[to.index()], true) {
            self.direct.push(to);
        }
    }
}

#[derive(Debug)]
pub(crate) struct SendQueues {
    me: Pid,
    n: usize,
    prefix: Vec<u8>,
    /// The body of a hello.
    greeting: Vec<u8>,
    filling: Batch,
    /// `filling` holds a message that must not linger.
    urgent: bool,
    leaving: Batch,
    /// How far `leaving` has been handed out: a destination and the next parts of the shared lane
    /// and of its own.
    destination: usize,
    parts: (usize, usize),
    /// The checksum has been appended to the shared lane.
    sealed: bool,
    /// `None` unless large messages are allowed.
    outgoing: Option<Outgoing>,
    /// Sections that each leave in a frame of their own, and the sum of their lengths.
    express: VecDeque<(Pid, Vec<u8>)>,
    express_bytes: usize,
    /// How many more decisions above the limit get no attempt to shorten them.
    pub(crate) shortenings_to_skip: u16,
}

impl SendQueues {
    pub(crate) fn new(header: wire::Header, n: usize, greeting: &[u8]) -> SendQueues {
        let (prefix, greeting) = (wire::prefix(&header), wire::said(greeting));
        let (filling, leaving) = (Batch::new(n, &prefix), Batch::new(n, &prefix));
        let (me, outgoing) = (header.sender, None);
        SendQueues {
            me,
            n,
            prefix,
            greeting,
            filling,
            urgent: false,
            leaving,
            destination: 0,
            parts: (0, 0),
            sealed: false,
            outgoing,
            express: VecDeque::new(),
            express_bytes: 0,
            shortenings_to_skip: 0,
        }
    }

    pub(crate) fn allow_large_messages(&mut self) {
        self.outgoing.get_or_insert_default();
    }

    /// Drops a large message of more than `limit` bytes as if the lane were full, instead of
    /// reporting it as too large.
    pub(crate) fn drop_above(&mut self, limit: usize) {
        self.outgoing.get_or_insert_default().drops_above = Some(limit);
    }

    /// The length of the last message that was dropped for its size since the last call.
    pub(crate) fn take_dropped(&mut self) -> Option<usize> {
        self.outgoing.as_mut()?.dropped.take()
    }

    /// The length of a [huge](large::HUGE) message whose transfer has begun or ended since the last
    /// call.
    #[inline]
    pub(crate) fn take_unannounced(&mut self) -> Option<usize> {
        self.outgoing.as_mut()?.unannounced.take()
    }

    /// The peers that have yet to fetch a large message.
    #[inline]
    pub(crate) fn fetching_peers(&self) -> impl Iterator<Item = Pid> {
        self.outgoing.iter().flat_map(Outgoing::receivers)
    }

    #[inline]
    pub(crate) fn is_congested(&self, to: Pid) -> bool {
        self.outgoing.as_ref().is_some_and(|outgoing| outgoing.is_congested(to))
    }

    /// Whether the lane of `to` may lack the room for a window of a large message.
    pub(crate) fn is_saturated(&self, to: Pid) -> bool {
        self.filling.own[to.index()].end > MAX_LANE_BYTES - WINDOW
    }

    /// The length of the longest message.
    pub(crate) fn limit(&self) -> usize {
        self.outgoing.as_ref().map_or(MAX_MESSAGE, |outgoing| {
            outgoing.drops_above.unwrap_or(MAX_LARGE_MESSAGE).max(MAX_MESSAGE)
        })
    }

    /// Sends the payload that `put` has left at the end of a lane in fragments, to one peer or to
    /// all.
    #[cold]
    #[inline(never)]
    fn fragment(
        &mut self,
        to: Option<Pid>,
        kind: SectionKind,
        instance: u64,
        round: u64,
        length: usize,
    ) -> Result<bool, TooLarge> {
        let Some(outgoing) = &mut self.outgoing else { return Err(TooLarge(length)) };
        let lane = to.map_or(&mut self.filling.shared, |to| &mut self.filling.own[to.index()]);
        if length > outgoing.drops_above.unwrap_or(MAX_LARGE_MESSAGE) {
            lane.bytes.truncate(lane.end);
            lane.bytes.shrink_to(MAX_ROOM);
            outgoing.dropped = Some(length);
            return if outgoing.drops_above.is_some() { Ok(false) } else { Err(TooLarge(length)) };
        }
        let message = Arc::new(lane.take_payload());
        if length > WINDOW {
            let receivers =
                Pid::all(self.n).filter(|q| *q != self.me && to.is_none_or(|to| to == *q));
            receivers.for_each(|q| outgoing.insert((q, instance, round), kind, &message));
        }
        Ok(lane.put_window(kind, instance, round, &message, 0))
    }

    /// Sends the window of a large message that `to` asks for. Returns false if the lane is full.
    pub(crate) fn next_window(
        &mut self,
        now: u64,
        to: Pid,
        instance: u64,
        round: u64,
        offset: usize,
    ) -> bool {
        let Some((kind, message)) =
            self.outgoing.as_mut().and_then(|all| all.more(now, (to, instance, round), offset))
        else {
            return true;
        };
        self.hello(to);
        self.filling.own[to.index()].put_window(kind, instance, round, &message, offset)
    }

    /// Whether a peer is receiving a large message of this instance.
    pub(crate) fn is_transferring(&self, instance: u64, now: u64) -> bool {
        self.outgoing.as_ref().is_some_and(|outgoing| outgoing.is_moving(instance, now))
    }

    pub(crate) fn expire_transfers(&mut self, now: u64, by: u64) {
        self.outgoing.iter_mut().for_each(|outgoing| outgoing.expire(now, by));
    }

    /// Frames get this header from now on.
    pub(crate) fn set_header(&mut self, header: wire::Header) {
        self.prefix = wire::prefix(&header);
        self.filling.shared.bytes[..HEADER].copy_from_slice(&self.prefix);
        self.leaving.shared.bytes[..HEADER].copy_from_slice(&self.prefix);
        // The checksum covers the header.
        self.sealed = false;
    }

    /// Queues a message for all other processes, encoded by `write`. Returns false if the lane is
    /// full.
    #[inline]
    pub(crate) fn broadcast(
        &mut self,
        instance: u64,
        round: u64,
        write: impl FnOnce(&mut Vec<u8>),
    ) -> Result<bool, TooLarge> {
        self.urgent = true;
        self.broadcast_with_the_next(instance, round, write)
    }

    /// Like `broadcast`, but the message lingers until another one is sent.
    #[inline]
    pub(crate) fn broadcast_with_the_next(
        &mut self,
        instance: u64,
        round: u64,
        write: impl FnOnce(&mut Vec<u8>),
    ) -> Result<bool, TooLarge> {
        if self.n == 1 {
            return Ok(true);
        }
        let kind = SectionKind::Message;
        self.filling
            .shared
            .put(kind, instance, round, write)
            .or_else(|TooLarge(length)| self.fragment(None, kind, instance, round, length))
    }

    /// Whether messages are queued and all of them linger.
    pub(crate) fn lingers(&self) -> bool {
        !self.urgent && !self.filling.is_empty()
    }

    /// Releases the lingering messages.
    pub(crate) fn hurry(&mut self) {
        self.urgent = true;
    }

    /// Queues a section for the peer `to`, encoded by `write`. Returns false if the lane is full.
    #[inline]
    pub(crate) fn send(
        &mut self,
        to: Pid,
        kind: SectionKind,
        instance: u64,
        round: u64,
        write: impl FnOnce(&mut Vec<u8>),
    ) -> Result<bool, TooLarge> {
        self.urgent = true;
        self.filling.mark(to);
        let put = self.filling.own[to.index()].put(kind, instance, round, write);
        put.or_else(|TooLarge(length)| self.fragment(Some(to), kind, instance, round, length))
    }

    /// Ensures that `to` gets a frame, even one without sections.
    pub(crate) fn hello(&mut self, to: Pid) {
        self.urgent = true;
        self.filling.mark(to);
    }

    /// Queues a signal that waits for no disk and takes no relay. Returns false if too many are
    /// queued, or `to` is no peer.
    pub(crate) fn express(&mut self, to: Pid, signal: Signal<'_>) -> bool {
        let fits = self.express_bytes < MAX_LANE_BYTES && to != self.me && to.index() < self.n;
        if fits {
            let section = signal.section();
            self.express_bytes += section.len();
            self.express.push_back((to, section));
        }
        fits
    }

    #[inline]
    pub(crate) fn next_express(&mut self) -> Option<(Pid, Vec<u8>)> {
        self.express.pop_front().inspect(|(_, section)| self.express_bytes -= section.len())
    }

    pub(crate) fn has_staged(&self) -> bool {
        !self.leaving.is_empty()
    }

    /// Separates the queued messages from all later ones. Returns false if none is due. Call it
    /// only when no frame is staged.
    #[cfg_attr(not(debug_assertions), inline(always))]
    pub(crate) fn stage(&mut self) -> bool {
        if self.filling.is_empty() || !self.urgent {
            return false;
        }
        self.urgent = false;
        std::mem::swap(&mut self.filling, &mut self.leaving);
        (self.destination, self.parts, self.sealed) = (0, (0, 0), false);
        true
    }

    /// Like `next_frame`, but stages no further messages.
    pub(crate) fn next_staged_frame(&mut self, frame: &mut Vec<u8>) -> Option<Pid> {
        let urgent = std::mem::take(&mut self.urgent);
        let to = self.next_frame(frame);
        self.urgent = urgent;
        to
    }

    /// Writes the next frame into `frame`, and returns its destination.
    pub(crate) fn next_frame(&mut self, frame: &mut Vec<u8>) -> Option<Pid> {
        if !self.has_staged() && !self.stage() {
            return None;
        }
        loop {
            let to = if self.leaving.shared.is_empty() {
                self.leaving.direct.get(self.destination).copied()
            } else {
                (self.destination < self.n).then(|| Pid::new(self.destination))
            };
            let Some(to) = to else {
                self.leaving.clear();
                return if self.filling.is_empty() { None } else { self.next_frame(frame) };
            };
            if to != self.me && self.copy(to, frame) {
                self.destination += 1;
                return Some(to);
            }
            if to != self.me && self.fill(to, frame) {
                return Some(to);
            }
            self.destination += 1;
            self.parts = (0, 0);
        }
    }

    /// The fast path: copies the shared lane if `to` gets only broadcasts and they fit into one
    /// frame. Returns false otherwise.
    #[inline]
    fn copy(&mut self, to: Pid, frame: &mut Vec<u8>) -> bool {
        let Batch { shared, is_direct, .. } = &mut self.leaving;
        if self.parts != (0, 0)
            || shared.is_empty()
            || !shared.cuts.is_empty()
            || is_direct[to.index()]
        {
            return false;
        }
        if !std::mem::replace(&mut self.sealed, true) {
            shared.bytes.truncate(shared.end);
            wire::seal(&mut shared.bytes);
        }
        frame.clear();
        frame.extend_from_slice(&shared.bytes);
        true
    }

    /// The next frame for `to`; false after the last.
    fn fill(&mut self, to: Pid, frame: &mut Vec<u8>) -> bool {
        let is_direct = self.leaving.is_direct[to.index()];
        let own = is_direct.then(|| &self.leaving.own[to.index()]);
        let (mut room, mut messages) = (ROOM, MESSAGES);
        let from = self.parts;
        frame.clear();
        frame.extend_from_slice(&self.prefix);
        let queues = [(Some(&self.leaving.shared), &mut self.parts.0), (own, &mut self.parts.1)];
        for (lane, next) in queues.into_iter().filter_map(|(lane, next)| Some((lane?, next))) {
            loop {
                let (bytes, count) = lane.part(*next);
                if bytes.is_empty() || bytes.len() > room || count > messages {
                    break;
                }
                frame.extend_from_slice(bytes);
                (room, messages) = (room - bytes.len(), messages - count);
                *next += 1;
            }
            if !lane.part(*next).0.is_empty() {
                break;
            }
        }
        let hello = from == (0, 0) && is_direct;
        if frame.len() == HEADER && !hello {
            return false;
        }
        if frame.len() == HEADER {
            // Send the hello only once.
            self.leaving.is_direct[to.index()] = false;
            frame.extend_from_slice(&self.greeting);
        }
        wire::seal(frame);
        true
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::wire::Section;
    use proptest::prelude::*;

    fn queues(n: usize) -> SendQueues {
        SendQueues::new(
            wire::Header { cluster: 0, fingerprint: 0, sender: Pid::new(0) },
            n,
            b"it is me",
        )
    }

    fn send(queues: &mut SendQueues, to: usize, instance: u64, round: u64, payload: &[u8]) -> bool {
        let write = |out: &mut Vec<u8>| out.extend(payload);
        match to {
            0 => queues.broadcast(instance, round, write),
            to => queues.send(Pid::new(to), SectionKind::Message, instance, round, write),
        }
        .expect("short enough")
    }

    /// Instance, round and payload of each message of a frame.
    fn messages(frame: &[u8]) -> Vec<(u64, u64, Vec<u8>)> {
        let sections = wire::decode(frame).expect("a frame").sections;
        let one =
            |s: &Section<'_>, k: u16| (s.instance + u64::from(k), s.round, s.payload.to_vec());
        sections.flat_map(|s| (0..s.count).map(|k| one(&s, k)).collect::<Vec<_>>()).collect()
    }

    /// All that is sent, by destination: instance, round and payload of each message.
    fn drain(queues: &mut SendQueues, n: usize) -> Vec<Vec<(u64, u64, Vec<u8>)>> {
        let (mut sent, mut frame) = (vec![vec![]; n], vec![]);
        while let Some(to) = queues.next_frame(&mut frame) {
            assert!(frame.len() <= MAX_FRAME);
            sent[to.index()].extend(messages(&frame));
        }
        sent
    }

    #[test]
    fn sections_are_packed_and_a_lane_is_bounded() {
        let mut queues = queues(3);
        let payload = vec![0; 20_000];
        let fit = (0..1000).filter(|k| send(&mut queues, 1, 2 * k, 0, &payload)).count();
        assert_eq!(fit, MAX_LANE_BYTES / (20_000 + SECTION_HEADER));
        assert!(send(&mut queues, 2, 0, 0, &payload));
        let long = queues
            .send(Pid::new(2), SectionKind::Decision, 1, 0, |out| out.extend([0; MAX_MESSAGE + 1]));
        assert_eq!(long, Err(TooLarge(MAX_MESSAGE + 1)));
        let panics =
            || queues.send(Pid::new(2), SectionKind::Message, 1, 0, |_| panic!("as asked"));
        assert!(std::panic::catch_unwind(std::panic::AssertUnwindSafe(panics)).is_err());
        assert!(send(&mut queues, 2, 1, 0, b"whole"), "what was left half-written is gone");
        let sent = drain(&mut queues, 3);
        assert_eq!((sent[0].len(), sent[1].len(), sent[2].len()), (0, fit, 2));
        assert_eq!(queues.next_frame(&mut vec![]), None);
        let room: usize = [&queues.filling, &queues.leaving]
            .map(|batch| batch.own[1].bytes.capacity())
            .iter()
            .sum();
        assert!(room <= 2 * MAX_ROOM, "{room} bytes are kept");
    }

    #[test]
    fn ten_thousand_equal_messages_are_one_section() {
        let mut queues = queues(2);
        (0..10_000).for_each(|k| assert!(send(&mut queues, 1, k, 2, b"")));
        let mut frame = vec![];
        queues.next_frame(&mut frame).expect("a frame");
        assert_eq!(frame.len(), HEADER + SECTION_HEADER + CHECKSUM);
        (0..20_000).for_each(|k| assert!(send(&mut queues, 1, k, 2, b"")));
        assert_eq!(drain(&mut queues, 2)[1].len(), 20_000, "more than a frame may speak of");
    }

    #[test]
    fn hello_is_said_once_and_not_beside_anything_else() {
        let mut queues = queues(3);
        queues.hello(Pid::new(2));
        let mut frame = vec![];
        assert_eq!(
            (queues.next_frame(&mut frame), queues.next_frame(&mut vec![])),
            (Some(Pid::new(2)), None)
        );
        let hello = wire::decode(&frame).expect("a frame");
        assert!(hello.sections.is_empty() && hello.greeting == b"it is me");
        queues.hello(Pid::new(2));
        send(&mut queues, 0, 0, 0, b"x");
        assert_eq!(
            drain(&mut queues, 3),
            [vec![], vec![(0, 0, b"x".to_vec())], vec![(0, 0, b"x".to_vec())]]
        );
    }

    proptest! {
        /// Every message reaches all its destinations, in the order of its lane, whenever frames
        /// are taken.
        #[test]
        fn run_lengths_and_parts_lose_nothing(
            steps in proptest::collection::vec((0usize..4, 0u64..3, 0u64..2, 0usize..3, 0usize..6), 0..200)
        ) {
            let mut queues = queues(4);
            let (mut shared, mut own, mut sent) = (vec![], vec![vec![]; 4], vec![vec![]; 4]);
            let (mut instance, mut frame) = (0, vec![]);
            for (to, skip, round, long, take) in steps {
                instance += skip;
                let payload = vec![long as u8; [0, 3, 30_000][long]];
                let message = (instance, round, payload.clone());
                prop_assert!(send(&mut queues, to, instance, round, &payload));
                if to == 0 {
                    shared.push(message);
                } else {
                    own[to].push(message);
                }
                if take == 0 && let Some(to) = queues.next_frame(&mut frame) {
                    sent[to.index()].extend(messages(&frame));
                }
            }
            let rest = drain(&mut queues, 4);
            for to in 1..4 {
                let mut sent: Vec<_> = sent[to].iter().chain(&rest[to]).cloned().collect();
                let mut expected: Vec<_> = shared.iter().chain(&own[to]).cloned().collect();
                sent.sort();
                expected.sort();
                prop_assert_eq!(sent, expected);
            }
        }
    }
}
