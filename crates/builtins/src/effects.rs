//! What evaluating an expression may read or do.

use std::ops::{BitOr, BitOrAssign};

/// A set of effects. Those of an expression include those of its parts and of the functions that it
/// calls.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Default)]
pub struct Effects(u32);

impl Effects {
    /// The result depends on the arguments and the number of processes alone.
    pub const NONE: Effects = Effects(0);
    /// Reads the number of the round.
    pub const ROUND: Effects = Effects(1);
    /// Reads the current phase.
    pub const PHASE: Effects = Effects(1 << 1);
    /// Reads the coordinator of the current phase.
    pub const COORDINATOR: Effects = Effects(1 << 2);
    /// Reads the id of the process that takes the step.
    pub const OWN_ID: Effects = Effects(1 << 3);
    /// Reads the parameters of the instance.
    pub const PARAMETERS: Effects = Effects(1 << 4);
    /// Reads a coin.
    pub const COIN: Effects = Effects(1 << 5);
    /// Reads the application's request.
    pub const REQUEST: Effects = Effects(1 << 6);
    /// Reads the kernel of the earlier rounds.
    pub const PAST_KERNEL: Effects = Effects(1 << 7);
    /// Reads the current state of a given process of a system.
    pub const STATE: Effects = Effects(1 << 8);
    /// Reads the initial state of a given process.
    pub const INITIAL_STATE: Effects = Effects(1 << 9);
    /// Reads the values that occur in the current and initial states of all processes.
    pub const OCCURRING_VALUES: Effects = Effects(1 << 10);
    /// Reads what the adversary chose for a given process in this round.
    pub const HEARD_BY_ONE: Effects = Effects(1 << 11);
    /// Reads the heard-of sets of all processes.
    pub const HEARD_BY_ALL: Effects = Effects(1 << 12);
    /// Ranges over the processes of a system, or over those that take part in a round.
    pub const QUANTIFIES: Effects = Effects(1 << 13);
    /// Depends on how many or which processes satisfy a closure, not only on whether some do.
    pub const COUNTS: Effects = Effects(1 << 14);
    /// Depends on the numbering of the processes, so renaming them changes the result.
    pub const NUMBERING: Effects = Effects(1 << 15);
    /// Has several correct results, of which the adversary chooses one.
    pub const TIE: Effects = Effects(1 << 16);
    /// Changes a variable.
    pub const ASSIGNS: Effects = Effects(1 << 17);
    /// Makes `ready` answer `Block` or `Sync`.
    pub const BLOCKS: Effects = Effects(1 << 18);
    /// Calls a `#[native]` function.
    pub const NATIVE: Effects = Effects(1 << 19);
    /// Takes an arbitrary element of a set. Only `update` may, and not inside a closure.
    pub const CHOICE: Effects = Effects(1 << 20);
    /// Lets the adversary choose the coordinator. Only `coordinator` may, with nothing else in its
    /// body.
    pub const ANY_COORDINATOR: Effects = Effects(1 << 21);
    /// Every effect: what a `#[native]` function may do.
    pub const ALL: Effects = Effects(u32::MAX);

    /// The union.
    #[must_use]
    pub const fn union(self, other: Effects) -> Effects {
        Effects(self.0 | other.0)
    }

    /// The difference.
    #[must_use]
    pub const fn without(self, other: Effects) -> Effects {
        Effects(self.0 & !other.0)
    }

    /// Whether every effect of `other` is among these.
    pub const fn contains(self, other: Effects) -> bool {
        self.0 & other.0 == other.0
    }

    /// Whether some effect of `other` is among these.
    pub const fn intersects(self, other: Effects) -> bool {
        self.0 & other.0 != 0
    }
}

impl BitOr for Effects {
    type Output = Effects;
    fn bitor(self, other: Effects) -> Effects {
        self.union(other)
    }
}

impl BitOrAssign for Effects {
    fn bitor_assign(&mut self, other: Effects) {
        *self = self.union(other);
    }
}

impl FromIterator<Effects> for Effects {
    fn from_iter<I: IntoIterator<Item = Effects>>(effects: I) -> Effects {
        effects.into_iter().fold(Effects::NONE, Effects::union)
    }
}
