//! The life cycle of an instance.
//!
//! ```text
//!            outputs             end of the phase
//!   Running ─────────► Decided ───────────────────────────────────────────► Retired
//!      │                  │      .. if others need its messages     halts    ▲  ▲
//!      │                  └──────────────────────────► Helping ──────────────┘  │
//!      └────────────────── halts, or receives the decision ─────────────────────┘
//! ```
//!
//! If messages may be forged, an instance that receives the decision is `Helping` too, and only
//! halting retires it.
//!
//! A panic of the algorithm leads from every state to `Stopped`. `Running` and `Decided` instances
//! are *live*, and count towards [`Config::max_instances`](crate::Config::max_instances). The
//! others are *finished*, and the node remembers the last of them.

/// What an instance is doing, as drivers see it.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Status {
    /// It takes part in rounds, or is about to.
    Running,
    /// It has decided, received the decision, or halted. It answers stragglers with its decision.
    /// If the algorithm is not [`TRANSFERABLE`](heardof_core::Process::TRANSFERABLE), it takes part
    /// in their rounds instead. If messages may be forged, it does both.
    Retired,
    /// It cannot go on: see the alarm. It answers no message, like a crashed process.
    Stopped,
}

/// The state of an instance.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) enum Life {
    /// It runs rounds, and lacks an output.
    Running(Awaits),
    /// The application has its outputs. It completes the phase, because others may need its
    /// messages.
    Decided(Awaits),
    /// Its decision does not suffice for others. It takes part in each phase that another process
    /// begins.
    Helping(Awaits),
    /// It runs no more rounds, and answers stragglers.
    Retired,
    /// It has failed or was abandoned, and is silent.
    Stopped,
}

/// The event that an instance needs for its next step.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) enum Awaits {
    /// Messages of its round, or the deadline.
    Messages,
    /// Its next turn: it can leave more rounds than one event may run.
    Turn,
    /// The node has to find its peers before the first round.
    Peers,
    /// With liars and assumed synchrony, n − f processes have to announce the instance before its
    /// first round.
    Quorum,
    /// Its state has to be durable before the next round.
    Disk,
    /// A long-lived instance rests before a phase, until it has a reason to begin it.
    Work,
}

impl Life {
    /// `None` if it runs no more rounds.
    #[cfg_attr(not(debug_assertions), inline(always))]
    pub(super) fn awaits(self) -> Option<Awaits> {
        match self {
            Life::Running(event) | Life::Decided(event) | Life::Helping(event) => Some(event),
            Life::Retired | Life::Stopped => None,
        }
    }

    #[cfg_attr(not(debug_assertions), inline(always))]
    pub(super) fn wait_for(&mut self, next: Awaits) {
        if let Life::Running(event) | Life::Decided(event) | Life::Helping(event) = self {
            *event = next;
        }
    }

    /// Whether it has sent the messages of its round, and has not left that round.
    #[cfg_attr(not(debug_assertions), inline(always))]
    pub(super) fn is_in_round(self) -> bool {
        matches!(self.awaits(), Some(Awaits::Messages | Awaits::Turn))
    }

    #[cfg_attr(not(debug_assertions), inline(always))]
    pub(super) fn status(self) -> Status {
        match self {
            Life::Running(_) | Life::Decided(_) => Status::Running,
            Life::Helping(_) | Life::Retired => Status::Retired,
            Life::Stopped => Status::Stopped,
        }
    }
}
