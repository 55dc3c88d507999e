//! Waiting for peers before the first round.

use crate::Timing;
use crate::limits::HEARTBEAT_INTERVAL;
use crate::quorums::Quorums;
use heardof_core::{Pid, Set};

#[derive(Debug)]
pub(crate) struct Gathering {
    /// For each process, whether a valid frame has arrived from it.
    present: Vec<bool>,
    /// The peers that have started.
    started: Set<Pid>,
    /// How many peers may lie.
    pub(crate) faulty: usize,
    /// Whose majority a service needs, if not that of all processes.
    pub(crate) quorums: Option<Quorums>,
    /// The node is still waiting.
    lasts: bool,
    until: u64,
    hello_at: u64,
    hello_every: u64,
}

impl Gathering {
    pub(crate) fn new(me: Pid, n: usize) -> Gathering {
        let present = Pid::all(n).map(|p| p == me).collect();
        // No timer is due before `start`.
        Gathering {
            present,
            started: Set::new(),
            faulty: 0,
            quorums: None,
            lasts: true,
            until: u64::MAX,
            hello_at: u64::MAX,
            hello_every: 0,
        }
    }

    pub(crate) fn start(&mut self, now: u64, timing: &Timing) {
        (self.until, self.hello_at, self.hello_every) =
            (now.saturating_add(timing.gather), now, timing.round_timeout);
    }

    pub(crate) fn lasts(&self) -> bool {
        self.lasts
    }

    pub(crate) fn heard(&mut self, sender: Pid) {
        self.present[sender.index()] = true;
    }

    pub(crate) fn has_started(&mut self, sender: Pid) {
        self.started.insert(sender);
    }

    pub(crate) fn heard_anybody(&self) -> bool {
        self.present.iter().filter(|p| **p).count() > 1
    }

    /// Whether the processes that are present can make progress. One server may suffice for that.
    pub(crate) fn has_company(&self) -> bool {
        let is_present = |q: Pid| self.present[q.index()];
        self.heard_anybody() || self.quorums.as_ref().is_some_and(|it| it.has_majority(is_present))
    }

    fn everybody(&self) -> bool {
        self.present.iter().all(|p| *p)
    }

    pub(crate) fn next(&self, now: u64) -> u64 {
        if self.until > now { self.until.min(self.hello_at) } else { self.hello_at }
    }

    /// Whether hellos are due. If so, schedules the next ones.
    pub(crate) fn says_hello(&mut self, now: u64) -> bool {
        let due = self.lasts && self.hello_every > 0 && (now >= self.hello_at || self.everybody());
        if due {
            self.hello_at = now.saturating_add(self.hello_every);
        }
        due
    }

    /// Whether the next introduction is due. If so, begins another interval. The first one is
    /// mostly lost, because a guard drops it before the first heartbeat, so a long time-out must
    /// not apply.
    pub(crate) fn is_due(&mut self, now: u64) -> bool {
        let due = now >= self.hello_at;
        if due {
            self.hello_at = now.saturating_add(self.hello_every.min(HEARTBEAT_INTERVAL));
        }
        due
    }

    /// Whether the wait ends now. It never ends before [`start`](Gathering::start). With assumed
    /// synchrony a liar must not end it, because a correct process that starts later would miss
    /// rounds.
    pub(crate) fn ends(&mut self, now: u64, alone: bool, is_synchronous: bool) -> bool {
        let over = now >= self.until && (self.has_company() || alone);
        let others_have_started = self.started.len() > if is_synchronous { self.faulty } else { 0 };
        let ends =
            self.lasts && self.hello_every > 0 && (self.everybody() || others_have_started || over);
        self.lasts &= !ends;
        ends
    }
}
