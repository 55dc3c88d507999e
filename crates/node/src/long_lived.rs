//! The settings of a node that runs one instance for ever, and the states of its request.
//!
//! For example, `Node::long_lived(config, LongLived::of(&describe::<Raft<u64>>()?))` runs Raft.

use crate::agreed_stream;
use heardof_core::ir::typed::{Constructor, Effects, Typed};
use heardof_core::ir::{Algorithm, SpecKind};

/// How a node runs a long-lived algorithm: see [`Node::long_lived`](crate::Node::long_lived). No
/// setting affects the safety of the algorithm, because each only changes which messages are heard.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct LongLived {
    pub(crate) shortcuts: Shortcuts,
    pub(crate) rests: bool,
    /// See [`Node::allow_sleep`](crate::Node::allow_sleep).
    pub(crate) may_sleep: bool,
    /// A call waits for a round trip before it can begin a phase.
    pub(crate) has_barrier: bool,
    pub(crate) defers_syncs: bool,
    /// The streams of all processes only grow, and are prefixes of each other.
    pub(crate) is_replicated_log: bool,
    /// The processes agree on their streams, so they probably need a majority, and no more.
    pub(crate) has_quorums: bool,
    /// One bit for each position in the phase whose round does not announce silence.
    unannounced: u64,
}

/// How rounds may end before their deadline although `ready` waits.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Shortcuts {
    /// Not at all: the algorithm relies on large heard-of sets.
    None,
    /// When only suspected or slow processes are missing.
    Rounds,
    /// Also whole phases whose coordinator is suspected or has no request.
    Phases,
}

impl LongLived {
    /// The settings for this algorithm. If its types do not fit, they allow no shortcut.
    pub fn of(algorithm: &Algorithm) -> LongLived {
        Typed::new(algorithm)
            .map_or(LongLived::with(Shortcuts::None), |typed| LongLived::of_typed(&typed))
    }

    /// The same for a typed program.
    pub fn of_typed(typed: &Typed) -> LongLived {
        let assumes = typed.specs.iter().any(|spec| spec.kind == SpecKind::Safety);
        let waits = |wait| typed.rounds.iter().any(|round| typed.constructs(&round.ready, wait));

        let shortcuts = if assumes || waits(Constructor::Block) || waits(Constructor::Sync) {
            Shortcuts::None
        } else if typed.visibly_has(typed.round_functions(), Effects::COORDINATOR) {
            Shortcuts::Phases
        } else {
            Shortcuts::Rounds
        };
        let has_quorums = agreed_stream(typed).is_some();
        let is_replicated_log =
            has_quorums && typed.source.problems.iter().any(|name| name == "ReplicatedLog");

        // A log would pay for an announcement with a sync in each of its local steps. Its `ready`
        // says whom a round needs.
        let positions = typed.rounds.iter().zip(0..u64::BITS);
        let directed = positions.filter(|(round, _)| has_quorums && round.ready.is_some());
        let unannounced = directed.map(|(_, k)| 1 << k).sum();
        LongLived { is_replicated_log, has_quorums, unannounced, ..LongLived::with(shortcuts) }
    }

    fn with(shortcuts: Shortcuts) -> LongLived {
        LongLived {
            shortcuts,
            rests: true,
            may_sleep: false,
            has_barrier: false,
            defers_syncs: false,
            is_replicated_log: false,
            has_quorums: false,
            unannounced: u64::MAX,
        }
    }

    /// Every round announces its silence. Otherwise a process that waits for its deadline would be
    /// late for the next round of those that did not.
    pub(crate) fn with_all_notices(self) -> LongLived {
        LongLived { unannounced: 0, ..self }
    }

    #[inline]
    pub(crate) fn announces_silence(&self, k: u8) -> bool {
        self.unannounced.unbounded_shr(k.into()) & 1 == 0
    }

    /// Whether the fastest majority sets the pace of the rounds.
    #[inline]
    pub(crate) fn follows_majority(&self) -> bool {
        self.has_quorums && self.shortcuts != Shortcuts::None
    }

    /// Begins each phase at once, also without a request.
    #[must_use]
    pub fn without_rest(self) -> LongLived {
        LongLived { rests: false, ..self }
    }

    /// Persists rounds only when a message depends on them, or when the driver
    /// [asks](crate::Node::request_sync) because it has something to report.
    #[must_use]
    pub fn with_deferred_syncs(self) -> LongLived {
        LongLived { defers_syncs: true, ..self }
    }
}

/// Whether the algorithm has read a request before, without the effect that the application waits
/// for.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub enum Attempt {
    /// No: the node hurries.
    First,
    /// Yes: the node gives other coordinators their turn, and slows down if that does not help.
    Retry,
}

/// What became of the last request of [`Node::handle_offer`](crate::Node::handle_offer).
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub enum Offer {
    /// There is none.
    Empty,
    /// The algorithm has not read it in a completed round.
    Waiting,
    /// The algorithm has read it.
    Read {
        /// In this round, which is over.
        round: u64,
    },
}
