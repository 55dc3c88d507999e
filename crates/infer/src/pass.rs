//! The passes of the inference, as data. For example, the last one has atoms about three processes.

use crate::atoms::{self, Recipe, Span, Tier};
use crate::written::Property;

/// One search for invariants.
pub(crate) struct Pass {
    pub atoms: Recipe,
    pub sizes: Sizes,
    /// In the order in which they are tried.
    pub levels: &'static [Level],
    /// For one requirement in one level, in propagations. A second has about ten million.
    pub work: u64,
    pub unknown: Unknown,
    /// A condition that stays unknown may be false for this n.
    pub suspected_size: Option<u32>,
    /// Whether it keeps the clauses that are inductive by themselves, if it fails.
    pub has_spare: bool,
}

/// The small systems of a pass.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Sizes {
    /// With at most so many processes.
    UpTo(i64),
    /// With as many as the long runs have, and with wide ranges of numbers.
    Surveyed,
}

/// What a pass does about conditions that are hard for the prover.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Unknown {
    Lemmas,
    /// Each gets so many times the usual work.
    Patience(u32),
}

pub(crate) const TYPES: Pass = Pass {
    atoms: atoms::TYPES,
    sizes: Sizes::UpTo(5),
    levels: &Level::ALL,
    work: 250_000_000,
    unknown: Unknown::Lemmas,
    // The first with two processes outside a majority. With collections, the search begins with
    // smaller systems, and the prover refutes too slowly.
    suspected_size: Some(5),
    has_spare: true,
};
pub(crate) const PROGRAM: Pass =
    Pass { atoms: atoms::PROGRAM, work: 120_000_000, has_spare: false, ..TYPES };
pub(crate) const TRIPLES: Pass = Pass { atoms: atoms::TRIPLES, sizes: Sizes::UpTo(4), ..PROGRAM };
pub(crate) const DESIGN: Pass = Pass {
    atoms: atoms::DESIGN,
    sizes: Sizes::Surveyed,
    levels: &[Level { tier: Tier::Inputs, has_counts: true }],
    work: 500_000_000,
    // Lemmas lack these atoms.
    unknown: Unknown::Patience(10),
    suspected_size: None,
    has_spare: true,
};

/// Which clauses the search may use.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(crate) struct Level {
    pub tier: Tier,
    pub has_counts: bool,
}

impl Level {
    /// In the order in which they are tried. A proof without counts is the easiest to read and to
    /// complete.
    pub(crate) const ALL: [Level; 5] = [
        Level { tier: Tier::Core, has_counts: false },
        Level { tier: Tier::Core, has_counts: true },
        Level { tier: Tier::Inputs, has_counts: false },
        Level { tier: Tier::Inputs, has_counts: true },
        Level { tier: Tier::Extended, has_counts: true },
    ];
}

/// What a system is made for, and from what besides the algorithm.
#[derive(Clone, Copy)]
pub(crate) struct Scope<'a> {
    pub span: Span,
    pub pass: &'static Pass,
    pub properties: &'a [Property],
}
