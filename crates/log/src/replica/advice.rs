//! What a server tells its replica about the other members. For example, p2 has lost the leader p0,
//! which p1 still reaches: it stands for no election, and sends its commands through p1.
//!
//! Advice affects only progress. Whatever it says, each slot is decided by `SlotVoting`.

use heardof_core::Pid;

#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub(crate) struct Advice {
    /// A majority has lost this leader, and some member waits for it.
    pub(crate) deposed: Option<Pid>,
    /// The member that is to lead next; `None`: this one.
    pub(crate) favourite: Option<Pid>,
    pub(crate) access: Access,
    /// The members that do not answer. Commands for them could arrive much later.
    pub(crate) unanswering: Vec<Pid>,
    /// Those, and the members that are slow, distant or without frames.
    pub(crate) avoided: Vec<Pid>,
}

/// How a member reaches the leader and a majority.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub(crate) enum Access {
    #[default]
    Direct,
    /// It reaches a majority, but the leader only through this member.
    Detour(Pid),
    /// It reaches no majority, but this member does.
    Spoke(Pid),
    CutOff,
}

impl Access {
    /// The member that takes its commands, and from which it gets the log.
    #[inline]
    pub(crate) fn relay(self) -> Option<Pid> {
        match self {
            Access::Detour(relay) | Access::Spoke(relay) => Some(relay),
            Access::Direct | Access::CutOff => None,
        }
    }
}
