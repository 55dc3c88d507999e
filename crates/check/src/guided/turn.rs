//! What the adversary and the application give one process in a round.
//!
//! A turn can be tried in any state, so that a run can be repeated without some of its rounds.
//!
//! Example: p1 does not hear p0, gets an old vote of p2, and is asked to time out.

use super::digest::Digest;
use crate::walk::Random;
use heardof_core::{Datum, Pid};

/// The ties and choices of a step that are drawn. Later ones take their first candidate.
const DRAWN_TIES: usize = 8;

/// A drawn tie is below one of these.
const TIE_BOUNDS: [usize; 5] = [2, 2, 3, 5, 12];

#[derive(Clone)]
pub(super) struct Message {
    pub(super) value: Datum,
    pub(super) digest: Digest,
}

#[derive(Clone, Default)]
pub(super) struct Turn {
    /// The senders that it does not hear, as a mask.
    pub(super) lost: u64,
    /// By sender: an earlier message that arrives in place of the current one.
    pub(super) late: Vec<(Pid, Message)>,
    /// An index of the application's requests.
    pub(super) request: Option<usize>,
    pub(super) restarts: bool,
    pub(super) coin: bool,
    /// The seed of its ties and choices; 0 takes the first of each.
    pub(super) ties: u8,
}

/// A turn for each process.
pub(super) type Move = Vec<Turn>;

/// What shrinking can take out of a turn.
#[derive(Clone, Copy)]
pub(super) enum Removal {
    Restart,
    Request,
    LateMessages,
    Losses,
    Coin,
    Ties,
    FaultsOf(Pid),
}

impl Removal {
    pub(super) fn all(n: usize) -> impl Iterator<Item = Removal> {
        use Removal::{Coin, FaultsOf, LateMessages, Losses, Request, Restart, Ties};
        let kinds = [Restart, Request, LateMessages, Losses, Coin, Ties];
        kinds.into_iter().chain(Pid::all(n).map(FaultsOf))
    }
}

impl Turn {
    pub(super) fn hears(&self, sender: Pid) -> bool {
        self.lost >> sender.index() & 1 == 0
    }

    /// Its faults and requests.
    pub(super) fn events(&self) -> usize {
        let single = [self.restarts, self.request.is_some(), self.coin, self.ties != 0];
        let single = single.into_iter().filter(|occurs| *occurs).count();
        self.lost.count_ones() as usize + self.late.len() + single
    }

    pub(super) fn remove_faults(&mut self) {
        self.lost = 0;
        self.late.clear();
        self.restarts = false;
    }

    /// Adds the events of the turn in the round before, as far as this one has room for them.
    pub(super) fn absorb(&mut self, earlier: &Turn) {
        self.lost |= earlier.lost;
        self.request = self.request.or(earlier.request);
        self.restarts |= earlier.restarts;
        if self.late.is_empty() {
            self.late.clone_from(&earlier.late);
        }
    }

    /// The turn without these events; `None` if it has none of them.
    pub(super) fn without(&self, events: Removal) -> Option<Turn> {
        let mut turn = self.clone();
        match events {
            Removal::Restart => turn.restarts = false,
            Removal::Request => turn.request = None,
            Removal::LateMessages => turn.late.clear(),
            Removal::Losses => turn.lost = 0,
            Removal::Coin => turn.coin = false,
            Removal::Ties => turn.ties = 0,
            Removal::FaultsOf(sender) => {
                turn.lost &= !(1 << sender.index());
                turn.late.retain(|(q, _)| *q != sender);
            }
        }
        (turn.events() < self.events()).then_some(turn)
    }

    /// The script of its ties and choices.
    pub(super) fn script(&self) -> Vec<usize> {
        let mut random = Random::new(self.ties.into());
        let tie = |_| {
            let bound = *random.pick(&TIE_BOUNDS);
            random.below(bound)
        };
        (0..if self.ties == 0 { 0 } else { DRAWN_TIES }).map(tie).collect()
    }
}
