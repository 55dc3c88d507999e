//! Which call of its state a replica is in. The replica's thread only stores a few numbers, and a
//! [`Watchdog`] in another thread samples them.
//!
//! ```text
//!   replica    enter_slot ── enter_command ── enter_command ─────────────────────── leave
//!   watchdog      ·             ·                ·      ·      ·      ·    Hang::Command
//! ```
//!
//! Only commands and reads can hang. Snapshots, commits and syncs may take any time, but the replica
//! is not ready during a long one.

mod panic_hook;
mod unfinished;
mod watchdog;

pub(crate) use panic_hook::{PanicHook, Restart, Thread};
pub(crate) use unfinished::{Cause, Position, Unfinished};
pub(crate) use watchdog::Watchdog;

use std::fmt;
use std::sync::atomic::Ordering::Relaxed;
use std::sync::atomic::{AtomicBool, AtomicU8, AtomicU32, AtomicU64};
use std::sync::{OnceLock, Weak};

/// The call of its state from which a replica has not returned for two seconds, and for four
/// [time-outs](crate::Config::timeout).
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub enum Hang {
    /// `apply` of a command with an index. If no replica can finish the command, a recovery can
    /// [skip](crate::Copies::skip_command) it.
    #[non_exhaustive]
    Command {
        /// The [index](crate::Applied::index) of the command.
        index: u64,
    },
    /// `apply` of a bare machine that [allows no skips](crate::StateMachine::allows_skips).
    #[non_exhaustive]
    Slot {
        /// The slot that has the command.
        slot: u64,
    },
    /// A read.
    Read,
    /// Another replica on the same [thread](crate::Config::thread) hangs.
    SharedThread,
}

impl fmt::Display for Hang {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Hang::Command { index } => write!(f, "the command at index {index} does not return"),
            Hang::Slot { slot } => write!(f, "a command in slot {slot} does not return"),
            Hang::Read => f.write_str("a read does not return"),
            Hang::SharedThread => f.write_str("another replica blocks the shared thread"),
        }
    }
}

/// The handles of a replica, as its watchdog sees them.
pub(crate) trait Observer: Send + Sync {
    fn show_hang(&self, hang: Option<Hang>);
    /// The replica is not ready until its next turn.
    fn show_blocked(&self);
    fn is_closing(&self) -> bool;
    /// Answers the callers that wait for the end of the replica.
    fn fail_closing(&self, hang: Hang);
}

/// What a replica shares with its watchdog. Only the thread that has the state writes the call.
#[derive(Default)]
pub struct Activity {
    kind: AtomicU8,
    slot: AtomicU64,
    /// 0 for a bare state machine whose commands have no index.
    index: AtomicU64,
    /// The index of the last command that has returned.
    returned: AtomicU64,
    /// Tells one read from the next.
    reads: AtomicU64,
    turns: AtomicU64,
    /// How many samples of the watchdog have met a command.
    command_samples: AtomicU32,
    /// The replica is to close, and a read has kept it from that.
    has_blocking_read: AtomicBool,
    /// Another thread than the replica's has the state.
    is_lent: AtomicBool,
    /// The watchdog has found a hang, or no turn with the state for long.
    is_stalled: AtomicBool,
    observer: OnceLock<Weak<dyn Observer>>,
    pub(crate) unfinished: Unfinished,
}

const IDLE: u8 = 0;
const APPLY: u8 = 1;
const READ: u8 = 2;

/// Two equal samples are of the same call.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Call {
    Apply(Position),
    Read { number: u64 },
}

/// What the replica was doing before a nested step.
#[must_use = "the outer call has to be resumed"]
pub(crate) struct Outer(u8);

impl Activity {
    pub(crate) fn set_observer(&self, observer: Weak<dyn Observer>) {
        self.observer.get_or_init(|| observer);
    }

    /// Only the replica's thread calls this, outside of any call.
    pub(crate) fn set_lent(&self, is_lent: bool) {
        self.is_lent.store(is_lent, Relaxed);
    }

    /// For the replica's thread, which reports nothing while another one has the state.
    #[inline]
    pub(crate) fn unless_lent(&self) -> Option<&Activity> {
        (!self.is_lent.load(Relaxed)).then_some(self)
    }

    /// Whether the replica votes, but has waited so long for its state that it is not ready.
    pub(crate) fn is_overdue(&self) -> bool {
        self.is_lent.load(Relaxed) && self.is_stalled.load(Relaxed)
    }

    /// How many ticks of the watchdog all commands have taken so far, by its samples.
    #[inline]
    pub(crate) fn command_ticks(&self) -> u32 {
        self.command_samples.load(Relaxed)
    }

    #[inline]
    pub(crate) fn count_turn(&self) {
        self.turns.store(self.turns.load(Relaxed).wrapping_add(1), Relaxed);
    }

    #[inline]
    pub(crate) fn enter_slot(&self, slot: u64) {
        self.slot.store(slot, Relaxed);
        self.index.store(0, Relaxed);
        self.kind.store(APPLY, Relaxed);
    }

    #[inline]
    pub(crate) fn enter_command(&self, index: u64) {
        self.index.store(index, Relaxed);
    }

    /// From now on a client may see the command.
    #[inline]
    pub(crate) fn leave_command(&self, index: u64) -> std::io::Result<()> {
        self.returned.store(index, Relaxed);
        self.unfinished.finish(index)
    }

    /// The command of a typed state that is being executed. Only for the thread that has the state.
    fn running_command(&self) -> Option<Position> {
        let Call::Apply(position) = self.sample()? else { return None };
        (position.index > self.returned.load(Relaxed)).then_some(position)
    }

    #[inline]
    pub(crate) fn leave_slot(&self) {
        self.kind.store(IDLE, Relaxed);
    }

    /// A read may be part of a slot.
    #[inline]
    pub(crate) fn enter_read(&self) -> Outer {
        self.reads.store(self.reads.load(Relaxed).wrapping_add(1), Relaxed);
        self.nest(READ)
    }

    /// For work of the log within a command, such as a copy of the state.
    pub(crate) fn suspend(&self) -> Outer {
        self.nest(IDLE)
    }

    #[inline]
    pub(crate) fn resume(&self, Outer(kind): Outer) {
        self.kind.store(kind, Relaxed);
    }

    pub(crate) fn has_blocking_read(&self) -> bool {
        self.has_blocking_read.load(Relaxed)
    }

    #[inline]
    fn nest(&self, kind: u8) -> Outer {
        let outer = Outer(self.kind.load(Relaxed));
        self.kind.store(kind, Relaxed);
        outer
    }

    /// A sample may mix two calls, but then the next one differs from it.
    fn sample(&self) -> Option<Call> {
        let position = Position { slot: self.slot.load(Relaxed), index: self.index.load(Relaxed) };
        match self.kind.load(Relaxed) {
            APPLY => Some(Call::Apply(position)),
            READ => Some(Call::Read { number: self.reads.load(Relaxed) }),
            _ => None,
        }
    }
}

impl Call {
    fn hang(self) -> Hang {
        match self {
            Call::Apply(Position { slot, index: 0 }) => Hang::Slot { slot },
            Call::Apply(Position { index, .. }) => Hang::Command { index },
            Call::Read { .. } => Hang::Read,
        }
    }
}
