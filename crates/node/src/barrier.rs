//! The round barrier, by which the order of operations in real time implies their order in rounds.
//!
//! The *frontier* of a process is the first round that it has not entered. A process reports it only
//! when a crash cannot lower it.
//!
//! 1. An answer of round r leaves when a majority has a frontier above r.
//! 2. After a call has arrived, its process asks for frontiers. The algorithm reads the call in no
//!    round below those of a majority.
//!
//! Both are majorities of the barrier's *members*, which are all processes unless the cluster names
//! roles. So they intersect. For example, after an answer of round 8 some reply is at least 9.
//! `testdata/linearizable/round_barrier.rs` is the proved model of these rules; change it with them.

use crate::injected_bug::{Bug, injected};
use crate::quorums::Quorums;
use crate::signal::{FrontierSignal, Question};
use heardof_core::Pid;

/// What a process knows of the frontiers of its peers.
#[derive(Debug)]
pub(crate) struct Barrier {
    me: Pid,
    quorums: Quorums,
    /// The last question; number 0 before the first.
    asked: Question,
    /// By process. The own entry stays empty.
    peers: Vec<Peer>,
}

#[derive(Clone, Copy, Default, Debug)]
struct Peer {
    frontier: u64,
    /// The number of the latest question that it has replied to.
    replied: u64,
}

impl Barrier {
    /// `life` must differ between the starts of a process.
    pub(crate) fn new(me: Pid, n: usize, quorums: Quorums, life: u64) -> Barrier {
        let asked = Question { life, number: 0 };
        Barrier { me, quorums, asked, peers: vec![Peer::default(); n] }
    }

    /// The number of the first question that is sent from now on.
    pub(crate) fn next_question(&self) -> u64 {
        self.asked.number + 1
    }

    pub(crate) fn ask(&mut self) -> Question {
        self.asked.number += 1;
        self.asked
    }

    pub(crate) fn hear(&mut self, from: Pid, frontier: u64, signal: FrontierSignal) {
        let peer = &mut self.peers[from.index()];
        peer.frontier = peer.frontier.max(frontier);

        if let FrontierSignal::Reply(Question { life, number }) = signal
            && life == self.asked.life
        {
            let number = if injected(Bug::OldReplyCounts) { self.asked.number } else { number };
            peer.replied = peer.replied.max(number);
        }
    }

    /// Rule 1, for a round that this process has completed durably.
    pub(crate) fn releases(&self, round: u64) -> bool {
        self.has_majority(|peer| peer.frontier > round) || injected(Bug::AnswerLeavesAtOnce)
    }

    /// Rule 2: the first round that may read a call that has arrived before this question. This
    /// process needs no reply of its own, because it offers a call only to a round that it has yet to
    /// enter.
    pub(crate) fn floor(&self, question: u64) -> Option<u64> {
        if injected(Bug::CallReadAtOnce) {
            return Some(0);
        }

        let is_fresh = |peer: &Peer| peer.replied >= question;
        let fresh = self.quorums.members().map(|q| self.peers[q.index()]).filter(is_fresh);
        self.has_majority(is_fresh).then(|| fresh.map(|peer| peer.frontier).max().unwrap_or(0))
    }

    /// This process counts only if it is a member.
    fn has_majority(&self, test: impl Fn(&Peer) -> bool) -> bool {
        self.quorums.has_majority(|q| q == self.me || test(&self.peers[q.index()]))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_fresh_replies_of_a_majority_give_a_floor() {
        let mut barrier = Barrier::new(Pid::new(0), 4, Quorums::of_all(4), 7);
        let old = barrier.ask();
        let new = barrier.ask();
        let of_other_life = Question { life: 6, ..new };

        for (from, frontier, question, floor) in [
            (1, 5, new, None),
            (1, 4, new, None),
            (2, 3, old, None),
            (2, 3, of_other_life, None),
            (3, 2, new, Some(5)),
        ] {
            barrier.hear(Pid::new(from), frontier, FrontierSignal::Reply(question));
            assert_eq!(barrier.floor(new.number), floor);
        }
        assert_eq!([2, 3].map(|round| barrier.releases(round)), [true, false]);
    }

    #[test]
    fn only_members_count() {
        let servers = [1, 2, 3].map(Pid::new);
        let mut barrier = Barrier::new(Pid::new(0), 7, Quorums::of(&servers), 7);
        let question = barrier.ask();

        for (from, frontier, floor) in [(4, 9, None), (5, 9, None), (1, 2, None), (3, 4, Some(4))] {
            barrier.hear(Pid::new(from), frontier, FrontierSignal::Reply(question));
            assert_eq!(barrier.floor(question.number), floor);
        }
        assert_eq!([1, 2].map(|round| barrier.releases(round)), [true, false]);
    }
}
