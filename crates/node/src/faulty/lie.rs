//! The kinds of lies, and the settings of a faulty member.
//!
//! Example: `Behaviour::new(&[Lie::Twins, Lie::Forge], seed)` is a member that equivocates.

use heardof_core::{Pid, Set};
use std::fmt;

/// A fault that changes what a process says.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
#[non_exhaustive]
pub enum Lie {
    /// Two ordinary nodes have one id and different inputs, and each receiver hears one of them.
    Twins,
    /// A member sends to some processes only, sends late, falls silent, or sends messages of past
    /// rounds.
    Favour,
    /// A member sends forged payloads: other values, extreme numbers, ids outside the cluster, huge
    /// values, replayed messages.
    Forge,
    /// A member claims false rounds and decisions.
    Claim,
    /// The network alters messages of correct processes, as far as value faults allow.
    Alter,
}

impl Lie {
    /// All of them.
    pub const ALL: &[Lie] = &[Lie::Twins, Lie::Favour, Lie::Forge, Lie::Claim, Lie::Alter];
    /// Those of a [`FaultyMember`](super::FaultyMember).
    pub const OF_MEMBERS: &[Lie] = &[Lie::Twins, Lie::Favour, Lie::Forge, Lie::Claim];

    /// Its name on the command line.
    pub fn name(self) -> &'static str {
        match self {
            Lie::Twins => "twins",
            Lie::Favour => "favour",
            Lie::Forge => "forge",
            Lie::Claim => "claim",
            Lie::Alter => "alter",
        }
    }

    /// The lie with this name.
    pub fn named(name: &str) -> Option<Lie> {
        Lie::ALL.iter().copied().find(|lie| lie.name() == name)
    }
}

impl fmt::Display for Lie {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.pad(self.name())
    }
}

/// How a faulty member behaves.
#[derive(Clone, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub struct Behaviour {
    /// Its lies.
    pub lies: Vec<Lie>,
    /// The seed of its choices.
    pub seed: u64,
    /// The other faulty members. It does not react to them, or two liars would provoke each other
    /// for ever.
    pub accomplices: Set<Pid>,
}

impl Behaviour {
    /// A member without accomplices.
    pub fn new(lies: &[Lie], seed: u64) -> Behaviour {
        Behaviour { lies: lies.to_vec(), seed, accomplices: Set::new() }
    }
}
