//! How long a leader waits for the peers that answer after a majority.
//!
//! A late message is lost. A leader that never waited would thus never hear its slowest follower,
//! and one that always waited would run at that follower's speed. So each peer has a share of the
//! time. For example, after a wait of 100 ms for p2, a busy leader *excuses* p2 for 1.1 s.
//! Meanwhile p2 is *spare*: no round waits for it, so its frames may be delayed.

use heardof_core::Pid;

/// A busy leader waits for one peer at most the time divided by this.
const SHARE_DIVISOR: u64 = 12;
/// Its share grows up to the time divided by this, if its turns would otherwise be further apart
/// than [`LONGEST_PAUSE`] configured time-outs.
const LARGEST_SHARE_DIVISOR: u64 = 6;
const LONGEST_PAUSE: u64 = 60;
/// A wait is long if it exceeds the configured time-out divided by this.
const LONG_WAIT_DIVISOR: u64 = 8;
/// A slow peer is excused for this many phases after it was heard, however much time has passed.
/// Idle phases hear it, so sporadic requests never wait for it.
const PHASES_BETWEEN_TURNS: u32 = 8;
/// The same for a peer that trails and has no requests. Its turn only shows whether it lags.
const PHASES_BETWEEN_IDLE_TURNS: u32 = 15;

/// Which peers have only their share of the time.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Rationed {
    All,
    /// Those that have caused a long wait twice in a row.
    Slow,
}

#[derive(Clone, Debug, Default)]
struct Account {
    /// When its past waits are within its share again.
    repaid_at: u64,
    /// Its wait in this phase.
    waited: u64,
    /// A round of this phase has ended without it.
    was_missed: bool,
    /// Its long waits in a row.
    long_waits: u32,
    /// The phases since it was heard.
    missed_phases: u32,
    /// This holds for a whole phase, because a peer may have to be heard in several rounds.
    is_excused: bool,
    /// In this phase, a majority has answered before it.
    has_trailed: bool,
    /// It is excused, and has trailed in the phase before.
    is_spare: bool,
}

#[derive(Debug)]
pub(crate) struct Stragglers {
    /// By process.
    accounts: Vec<Account>,
    long_wait: u64,
    longest_pause: u64,
    phase_began_at: u64,
    /// The peers that the round waits for although it has a majority, and since when.
    awaited: Vec<Pid>,
    awaited_since: u64,
    /// Only this process has requests.
    are_peers_idle: bool,
}

impl Stragglers {
    pub(crate) fn new(n: usize, round_timeout: u64) -> Stragglers {
        Stragglers {
            accounts: vec![Account::default(); n],
            long_wait: round_timeout / LONG_WAIT_DIVISOR,
            longest_pause: round_timeout.saturating_mul(LONGEST_PAUSE),
            phase_began_at: 0,
            awaited: vec![],
            awaited_since: 0,
            are_peers_idle: false,
        }
    }

    #[inline]
    pub(crate) fn note_idle_peers(&mut self, are_idle: bool) {
        self.are_peers_idle = are_idle;
    }

    pub(crate) fn begin_phase(&mut self, now: u64, timeout: u64, rationed: Rationed) {
        self.phase_began_at = now;
        // A debt from a time of long time-outs does not outlast them.
        let latest = now.saturating_add(timeout.saturating_mul(SHARE_DIVISOR));
        for account in &mut self.accounts {
            account.repaid_at = account.repaid_at.min(latest);

            let is_slow = account.long_waits >= 2;
            let is_in_debt = account.repaid_at > now.saturating_add(self.long_wait);
            account.is_excused = if is_slow {
                is_in_debt || account.missed_phases < PHASES_BETWEEN_TURNS
            } else {
                is_in_debt && rationed == Rationed::All
            };

            let has_trailed = std::mem::take(&mut account.has_trailed);
            account.is_excused |= rationed == Rationed::All
                && self.are_peers_idle
                && has_trailed
                && account.missed_phases < PHASES_BETWEEN_IDLE_TURNS;
            account.is_spare = has_trailed && account.is_excused;
            account.waited = 0;
            account.was_missed = false;
        }

        // Other peers may have trailed in each round of the phase.
        let spares = self.accounts.iter().filter(|account| account.is_spare).count();
        if 2 * spares >= self.accounts.len() {
            self.need_all();
        }
    }

    /// No peer is spare in this phase.
    #[inline]
    pub(crate) fn need_all(&mut self) {
        self.accounts.iter_mut().for_each(|account| account.is_spare = false);
    }

    #[inline]
    pub(crate) fn is_excused(&self, q: Pid) -> bool {
        self.accounts[q.index()].is_excused
    }

    /// This also holds for the rest after a phase. A round may wait even for an excused peer.
    #[inline]
    pub(crate) fn is_spare(&self, q: Pid) -> bool {
        self.accounts[q.index()].is_spare && !self.awaited.contains(&q)
    }

    pub(crate) fn is_idle_spare(&self, q: Pid) -> bool {
        self.are_peers_idle && self.accounts[q.index()].is_spare
    }

    /// From now on the round waits for these peers.
    #[inline]
    pub(crate) fn wait_for(&mut self, now: u64, peers: &[Pid]) {
        for q in self.awaited.drain(..) {
            self.accounts[q.index()].waited += now.saturating_sub(self.awaited_since);
        }
        peers.iter().for_each(|q| self.accounts[q.index()].has_trailed = true);
        self.awaited.extend_from_slice(peers);
        self.awaited_since = now;
    }

    #[inline]
    pub(crate) fn end_round(&mut self, now: u64, unheard: &[Pid]) {
        if self.awaited.is_empty() {
            return;
        }

        for q in self.awaited.iter().filter(|q| unheard.contains(q)) {
            self.accounts[q.index()].was_missed = true;
        }
        self.wait_for(now, &[]);
    }

    /// Charges the waits of a phase that this process has led.
    pub(crate) fn end_phase(&mut self, now: u64) {
        // Differences that are small beside the round trip are jitter.
        let long_wait = self.long_wait.max(now.saturating_sub(self.phase_began_at) / 6);
        for account in &mut self.accounts {
            // A wait for an excused peer has delayed no request. Charging it could postpone the
            // next turn of that peer for ever.
            if !account.is_excused {
                let pause = self.longest_pause.clamp(
                    account.waited.saturating_mul(LARGEST_SHARE_DIVISOR - 1),
                    account.waited.saturating_mul(SHARE_DIVISOR - 1),
                );
                account.repaid_at = account.repaid_at.max(now).saturating_add(pause);
            }

            if account.waited > long_wait {
                account.long_waits = account.long_waits.saturating_add(1);
            } else if !account.was_missed {
                account.long_waits = 0;
            }
            account.missed_phases =
                if account.was_missed { account.missed_phases.saturating_add(1) } else { 0 };
        }
    }
}
