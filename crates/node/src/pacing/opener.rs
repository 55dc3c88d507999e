//! Who opens the phases of a long-lived instance. The node does not know the roles of an algorithm,
//! but it sees who speaks first. For example, a process whose first messages of a phase go to
//! several peers, while they are silent, acts as their leader.

use heardof_core::Pid;

#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub(crate) enum Opener {
    /// All rounds so far were local steps.
    #[default]
    Undecided,
    Me,
    Peer(Pid),
    /// Several processes spoke at once, or this one waited in vain.
    Nobody,
}

/// To how many peers this process has sent a message in a round.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub(crate) enum Audience {
    #[default]
    None,
    One,
    /// More than one, or the only peer.
    Many,
}

impl Audience {
    pub(crate) fn of(receivers: usize, n: usize) -> Audience {
        match receivers {
            0 => Audience::None,
            1 if n > 2 => Audience::One,
            _ => Audience::Many,
        }
    }
}

impl Opener {
    /// The opener after a round that has followed only local steps.
    pub(crate) fn after(
        audience: Audience,
        mut senders: impl Iterator<Item = Pid>,
        was_ready: bool,
    ) -> Opener {
        match (audience, senders.next(), senders.next()) {
            (Audience::None, None, _) if was_ready => Opener::Undecided,
            (Audience::None, Some(sender), None) => Opener::Peer(sender),
            (Audience::Many, None, _) if was_ready => Opener::Me,
            _ => Opener::Nobody,
        }
    }
}
