//! What the adversary and the application give one process in a round.
//!
//! A turn can be tried in any state, so that a run can be repeated without some of its rounds.
//!
//! Example: p1 does not hear p0, gets an old vote of p2, and is asked to time out.

use super::digest::Digest;
use crate::random::Random;
use crate::work;
use heardof_core::{Datum, Pid};

/// The seeds that take the first and the last candidate of each tie and choice.
pub(super) const FIRST_TIES: u8 = 0;
pub(super) const LAST_TIES: u8 = 1;

/// The ties and choices of a step that are drawn. Later ones take their first candidate.
const DRAWN_TIES: usize = 8;

/// A drawn tie is below one of these.
const TIE_BOUNDS: [usize; 5] = [2, 2, 3, 5, 12];

#[derive(Clone)]
pub(super) struct Message {
    pub(super) value: Datum,
    pub(super) digest: Digest,
    /// Its scalars and containers.
    pub(super) size: u64,
}

/// What the predicates see of a turn.
#[derive(Clone, Copy, Hash, Default)]
pub(super) struct Hearing {
    /// The senders that it hears, as a mask.
    pub(super) heard: u64,
    /// Those whose messages are not forged.
    pub(super) safe: u64,
    pub(super) coin: bool,
}

#[derive(Clone, Default)]
pub(super) struct Turn {
    /// The correct senders that it does not hear, as a mask.
    pub(super) lost: u64,
    /// By sender: an earlier message that arrives in place of the current one.
    pub(super) late: Vec<(Pid, Message)>,
    /// By sender: an altered message, or that of a Byzantine process, which is otherwise not heard.
    pub(super) forged: Vec<(Pid, Message)>,
    /// An index of the application's requests.
    pub(super) request: Option<usize>,
    pub(super) restarts: bool,
    pub(super) coin: bool,
    /// The seed of its ties and choices.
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
    Forgeries,
    Losses,
    Coin,
    Ties,
    FaultsOf(Pid),
}

impl Removal {
    pub(super) fn all(n: usize) -> impl Iterator<Item = Removal> {
        use Removal::{Coin, FaultsOf, Forgeries, LateMessages, Losses, Request, Restart, Ties};
        let kinds = [Restart, Request, LateMessages, Forgeries, Losses, Coin, Ties];
        kinds.into_iter().chain(Pid::all(n).map(FaultsOf))
    }
}

impl Message {
    pub(super) fn new(value: Datum) -> Message {
        Message { digest: Digest::of(&value), size: work::nodes(&value), value }
    }
}

impl Turn {
    /// Its sets, if the processes of this mask are `active`.
    pub(super) fn hearing(&self, active: u64) -> Hearing {
        let forged = self.forged.iter().fold(0, |mask, (q, _)| mask | 1 << q.index());
        let arriving = active & !self.lost;
        Hearing { heard: arriving | forged, safe: arriving & !forged, coin: self.coin }
    }

    pub(super) fn hears(&self, sender: Pid) -> bool {
        self.lost >> sender.index() & 1 == 0
    }

    /// Its faults and requests.
    pub(super) fn events(&self) -> usize {
        self.lost.count_ones() as usize + self.deviations()
    }

    /// The same without its losses.
    pub(super) fn deviations(&self) -> usize {
        let single = [self.restarts, self.request.is_some(), self.coin, self.ties != FIRST_TIES];
        single.into_iter().filter(|occurs| *occurs).count() + self.late.len() + self.forged.len()
    }

    /// What it adds to the weight of a run, in rounds. A request makes the states larger, and a
    /// restart uses up a limit.
    pub(super) fn weight(&self) -> usize {
        2 * usize::from(self.request.is_some()) + 8 * usize::from(self.restarts)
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
            Removal::Forgeries => turn.forged.clear(),
            Removal::Losses => turn.lost = 0,
            Removal::Coin => turn.coin = false,
            Removal::Ties => turn.ties = FIRST_TIES,
            Removal::FaultsOf(sender) => {
                turn.lost &= !(1 << sender.index());
                turn.late.retain(|(q, _)| *q != sender);
                turn.forged.retain(|(q, _)| *q != sender);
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
        match self.ties {
            FIRST_TIES => vec![],
            LAST_TIES => vec![usize::MAX; DRAWN_TIES],
            _ => (0..DRAWN_TIES).map(tie).collect(),
        }
    }
}
