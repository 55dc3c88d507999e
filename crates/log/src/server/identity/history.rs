//! A replica takes slots only from a replica whose log it has compared with its own. For example,
//! p0 restarts with 300 slots, and p1 has 310. The frames of p1 wait until its heartbeat shows the
//! hash of p0 before slot 300.
//!
//! | the last comparison | frames of the slots and of algorithms | slots of the log, snapshots |
//! |---|---|---|
//! | is missing or outdated | wait | are ignored |
//! | shows that one log is a prefix of the other | count | count |
//! | has found no slot whose hash both retain | wait | count |
//!
//! In the last case the replica that is behind needs a snapshot, which has to contain all commands
//! that it has executed. A comparison is outdated after the end of a connection, a long silence or
//! a restart. A heartbeat also precedes each request for the log, so its answer arrives before the slots.

use crate::injected_bug::{Bug, injected};
use crate::machine::InnerMachine;
use crate::platform::network::Network;
use crate::progress::Heartbeat;
use crate::server::{Protocol, Server};
use heardof_core::Pid;
use heardof_node::lineage::SILENT;
use heardof_node::wire;
use std::collections::VecDeque;

/// So many frames of one replica wait at most, with so many bytes. The oldest ones are dropped.
const MAX_HELD_FRAMES: usize = 256;
const MAX_HELD_BYTES: usize = 4 << 20;
/// A silence is long after [`SILENT`] and so many time-outs, which grow on slow disks and links.
const TIMEOUTS_PER_SILENCE: u64 = 2;

/// What a comparison of two logs has shown.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
enum Verdict {
    /// Nothing that is more recent than this time.
    Unknown {
        since: u64,
    },
    Incomparable,
    Agreed,
}

/// The comparisons with the logs of the other replicas, and the frames that wait for them.
pub(in crate::server) struct Histories {
    /// By process id.
    peers: Vec<Peer>,
    max_silence: u64,
    /// Frames have arrived that need a comparison.
    has_new_frames: bool,
    released: VecDeque<(Pid, Vec<u8>)>,
}

#[derive(Clone)]
struct Peer {
    /// The run that the verdict and the frames are of, if that is known.
    run: Option<u64>,
    verdict: Verdict,
    /// When its last frame or heartbeat has arrived.
    heard_at: u64,
    /// When its frames may cause the next heartbeat.
    ask_at: u64,
    held: VecDeque<Vec<u8>>,
    held_bytes: usize,
}

impl Peer {
    fn new(now: u64) -> Peer {
        let verdict = Verdict::Unknown { since: now };
        Peer { run: None, verdict, heard_at: now, ask_at: 0, held: VecDeque::new(), held_bytes: 0 }
    }

    fn is_unknown(&self) -> bool {
        matches!(self.verdict, Verdict::Unknown { .. })
    }
}

impl Histories {
    pub(in crate::server) fn new(n: usize) -> Histories {
        Histories {
            peers: vec![Peer::new(0); n],
            max_silence: SILENT,
            has_new_frames: false,
            released: VecDeque::new(),
        }
    }

    pub(in crate::server) fn set_timeout(&mut self, timeout: u64) {
        self.max_silence = timeout.saturating_mul(TIMEOUTS_PER_SILENCE).saturating_add(SILENT);
    }

    /// The replica may have another log by now.
    #[cold]
    pub(in crate::server) fn forget(&mut self, who: usize, now: u64) {
        if !self.peers[who].is_unknown() {
            self.peers[who] = Peer { run: self.peers[who].run, ..Peer::new(now) };
        }
    }

    /// The next frame or heartbeat is of this run. What is known of another one does not count.
    #[inline]
    pub(in crate::server) fn meet(&mut self, who: usize, run: Option<u64>, now: u64) {
        let Some(peer) = self.peers.get_mut(who).filter(|peer| peer.run != run) else { return };
        if run.is_some() && std::mem::replace(&mut peer.run, run).is_some() {
            self.forget(who, now);
            self.drop_frames_of(who);
        }
    }

    /// The frames that wait may be from a directory that has forgotten votes.
    pub(super) fn drop_frames_of(&mut self, who: usize) {
        self.peers[who].held.clear();
        self.peers[who].held_bytes = 0;
    }

    /// Notes a frame or a heartbeat. Returns whether the frames of its sender count.
    #[inline]
    fn hear(&mut self, who: usize, now: u64) -> bool {
        // The node refuses a sender that is no member.
        let Some(peer) = self.peers.get_mut(who) else { return true };
        let silence = now.saturating_sub(peer.heard_at);
        peer.heard_at = peer.heard_at.max(now);
        if silence > self.max_silence {
            self.forget(who, now);
            return false;
        }
        peer.verdict == Verdict::Agreed
    }

    fn hold(&mut self, who: usize, frame: &[u8]) {
        let peer = &mut self.peers[who];
        while (peer.held.len() >= MAX_HELD_FRAMES || peer.held_bytes + frame.len() > MAX_HELD_BYTES)
            && let Some(oldest) = peer.held.pop_front()
        {
            peer.held_bytes -= oldest.len();
        }

        peer.held_bytes += frame.len();
        peer.held.push_back(frame.to_vec());
        self.has_new_frames = true;
    }

    fn agree(&mut self, who: usize) {
        let peer = &mut self.peers[who];
        peer.verdict = Verdict::Agreed;
        peer.held_bytes = 0;
        self.released.extend(peer.held.drain(..).map(|frame| (Pid::new(who), frame)));
    }

    /// The next frame that has waited for a comparison, and now counts.
    #[inline]
    pub(in crate::server) fn next_released(&mut self) -> Option<(Pid, Vec<u8>)> {
        self.released.pop_front()
    }
}

impl<S: InnerMachine, F: Protocol> Server<S, F> {
    /// A log has no hash before its charter.
    pub(in crate::server) fn checks_histories(&self) -> bool {
        self.replica.history_before(self.replica.applied()).is_some()
            && !injected(Bug::HistoryUnchecked)
    }

    /// Whether the frames of this replica count at once.
    #[inline]
    pub(in crate::server) fn trusts_frames_of(&mut self, from: Pid, now: u64) -> bool {
        self.histories.hear(from.index(), now)
    }

    /// Keeps an untrusted frame of this cluster until the comparison. Returns false for a hello,
    /// which has no slots, and for a frame that a node has to refuse.
    #[cold]
    pub(in crate::server) fn hold_frame(&mut self, from: Pid, frame: &[u8]) -> bool {
        let is_held = self.checks_histories()
            && from != self.me
            && wire::decode(frame)
                .is_ok_and(|frame| frame.header.sender == from && !frame.sections.is_empty());
        if is_held {
            self.histories.hold(from.index(), frame);
        }
        is_held
    }

    /// Whether slots and snapshots from this replica count.
    pub(in crate::server) fn trusts_log_of(&self, who: usize) -> bool {
        !self.histories.peers[who].is_unknown() || !self.checks_histories()
    }

    /// Compares the logs by a heartbeat that answers on the connection to this replica.
    pub(in crate::server) fn compare_answer(&mut self, who: usize, beat: &Heartbeat) {
        let histories = &mut self.histories;
        histories.meet(who, Some(beat.run), self.now);
        histories.hear(who, self.now);
        let is_current = match histories.peers[who].verdict {
            Verdict::Unknown { since } => beat.time.is_some_and(|asked_at| asked_at >= since),
            Verdict::Incomparable | Verdict::Agreed => true,
        };

        // An answer has the hash at the slot of its question, if its sender retains that.
        if is_current {
            self.compare_history(who, beat, 0);
        }
    }

    /// The same for a call. It may have waited in a connection during a long silence, so then it
    /// counts only if the caller cannot be asked, and was not behind. A shorter log may have been
    /// continued in another way since.
    pub(in crate::server) fn compare_call(&mut self, who: usize, beat: &Heartbeat) {
        let can_be_asked = self.peers.list[who].credentials.is_some();
        let theirs = beat.from.map_or(0, |sender| sender.applied);
        let is_behind = theirs < self.replica.applied() && !beat.histories.is_empty();

        let histories = &mut self.histories;
        histories.meet(who, Some(beat.run), self.now);
        histories.hear(who, self.now);
        if !histories.peers[who].is_unknown() || !can_be_asked && !is_behind {
            self.compare_history(who, beat, self.replica.applied());
        }
    }

    /// A hash counts if it covers the whole log of the sender, or at least `min_slots`.
    fn compare_history(&mut self, who: usize, beat: &Heartbeat, min_slots: u64) {
        let theirs = beat.from.map_or(0, |sender| sender.applied);
        // Without a hash on both sides, one log ends before the charter.
        let mut agrees = beat.histories.is_empty() || !self.checks_histories();
        for (slot, hash) in &beat.histories {
            match self.replica.history_before(*slot) {
                Some(own) if own == *hash => agrees |= *slot >= theirs.min(min_slots),
                // The hash of a learner stops no member, but its slots do not count either.
                Some(_) => return self.histories.forget(who, self.now),
                None => {}
            }
        }

        let histories = &mut self.histories;
        if agrees {
            histories.agree(who);
        } else if histories.peers[who].verdict != Verdict::Agreed && beat.to.is_none() {
            // A call proves nothing of the kind: its sender may not know the position of this one.
            histories.peers[who].verdict = Verdict::Incomparable;
            if theirs > self.replica.applied() {
                self.replica.note_behind();
            }
        }
    }

    /// Asks the replicas whose frames wait for a comparison, once in each time-out.
    #[inline]
    pub(in crate::server) fn ask_for_histories(&mut self, clients: &mut impl Network) {
        if !std::mem::take(&mut self.histories.has_new_frames) {
            return;
        }

        for who in self.peers.others() {
            let peer = &mut self.histories.peers[who];
            if !peer.held.is_empty() && self.now >= peer.ask_at {
                peer.ask_at = self.now.saturating_add(self.timing.timeout());
                self.ask_for_history(who, clients);
            }
        }
    }

    /// Makes a replica report its hash before it answers any later request on the connection.
    pub(in crate::server) fn ask_for_history(&mut self, who: usize, clients: &mut impl Network) {
        match self.peers.list[who].link {
            Some(link) if self.checks_histories() => {
                self.send_untimed_heartbeat(who, link, clients)
            }
            Some(_) => {}
            // A new connection begins with a heartbeat.
            None => _ = self.link(who, clients),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn released(histories: &mut Histories) -> Vec<Vec<u8>> {
        std::iter::from_fn(|| histories.next_released()).map(|(_, frame)| frame).collect()
    }

    #[test]
    fn the_newest_frames_wait_for_the_comparison() {
        for (length, kept) in [(2, MAX_HELD_FRAMES), (MAX_HELD_BYTES / 64, 64)] {
            let mut histories = Histories::new(2);
            let frame = |k: usize| (k as u16).to_le_bytes().repeat(length / 2);
            (0..kept + 3).for_each(|k| histories.hold(1, &frame(k)));
            assert!(released(&mut histories).is_empty());

            histories.agree(1);
            assert!(released(&mut histories).into_iter().eq((3..kept + 3).map(frame)));
        }
    }

    #[test]
    fn a_comparison_and_its_frames_belong_to_one_run() {
        let mut histories = Histories::new(2);
        histories.meet(1, Some(7), 0);
        histories.agree(1);
        histories.meet(1, Some(8), 1);
        assert!(!histories.hear(1, 1));

        histories.hold(1, b"a vote of run 8");
        histories.meet(1, Some(7), 2);
        histories.agree(1);
        assert!(released(&mut histories).is_empty());
    }

    #[test]
    fn a_long_silence_outdates_a_comparison() {
        let mut histories = Histories::new(2);
        histories.set_timeout(10);
        assert!(!histories.hear(1, 0));

        histories.agree(1);
        let limit = SILENT + 10 * TIMEOUTS_PER_SILENCE;
        let times = [limit, 2 * limit, 3 * limit + 1, 3 * limit + 2];
        assert_eq!(times.map(|now| histories.hear(1, now)), [true, true, false, false]);
    }
}
