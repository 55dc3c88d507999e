//! The attempts at a condition: which there are, in which order, and with which share of the work.

use crate::ground::Options;
use std::time::Duration;

/// A way to try.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Attempt {
    /// Proofs of the condition's steps.
    Rounds,
    /// The solver's own quantifiers.
    Quantified,
    /// A counterexample with at most so many processes.
    Finite(u32),
    /// A counterexample with many processes, when the engine has found no contradiction: what is wrong may take two faulty processes out
    /// of n > 5·f, but each question takes a second.
    Large,
    /// A counterexample with as many processes as leave the thresholds least room, if these are more than the others look at.
    Tight,
    /// The ground engine, perhaps with fewer hypotheses.
    Ground(Slice, Manner),
    /// The ground engine with the pieces of hypotheses that suffice for so many processes, when there are such.
    Core(u32, Manner),
}

/// A choice of hypotheses; each contains the one before.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Slice {
    /// Of those of [`Slice::Universal`] the invariants, the lemmas and what is true of sorts and parameters: what follows from lemmas
    /// needs no look at the round.
    Lemmas,
    /// Of those of [`Slice::Spoken`] the ones that do not claim that something exists, and the invariant that the goal is about.
    Universal,
    /// All but the invariants with a symbol that neither the goal nor anything but invariants speaks of.
    Spoken,
    /// All.
    All,
}

/// How the ground engine searches.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Manner {
    /// As it is.
    Plain,
    /// With counted sets of old terms first: see [`Options::counted`].
    Heavy,
    /// With few instances for each model: see [`Options::most`].
    Few,
    /// With more witnesses: see [`Options::strict_witnesses`].
    Strict,
}

/// What is tried before all else where the text has lemmas.
pub(crate) const BY_LEMMAS: (Attempt, u32) = (Attempt::Ground(Slice::Lemmas, Manner::Plain), 4);
/// What is tried first where the goal does not count: most such conditions take a few hundredths of a second, and for the others it
/// matters most to leave out what is not needed.
pub(crate) const FIRST: [(Attempt, u32); 2] = [(Attempt::Ground(Slice::Universal, Manner::Plain), 1), (Attempt::Core(2, Manner::Heavy), 3)];
/// What is tried then where a number is a parameter: two or three processes show little, as n > 4·f leaves no room for f = 1 then.
/// Elsewhere four processes are not tried, as that takes a second.
pub(crate) const PARAMETRIC: [(Attempt, u32); 3] =
    [(Attempt::Ground(Slice::Universal, Manner::Plain), 20), (Attempt::Core(4, Manner::Heavy), 24), (Attempt::Large, 160)];
/// One pass of attempts, with their shares of its time. Passes follow each other, each with another seed and [`GROWTH`] times as long,
/// until the time is up: most conditions need a fraction of a second, and the random factor is large, so that a restart pays.
pub(crate) const PASS: [(Attempt, u32); 14] = [
    (Attempt::Ground(Slice::Universal, Manner::Plain), 20),
    (Attempt::Core(2, Manner::Plain), 4),
    (Attempt::Core(3, Manner::Plain), 4),
    (Attempt::Ground(Slice::Spoken, Manner::Heavy), 8),
    (Attempt::Ground(Slice::Universal, Manner::Heavy), 40),
    (Attempt::Quantified, 4),
    (Attempt::Finite(2), 4),
    (Attempt::Ground(Slice::All, Manner::Plain), 8),
    (Attempt::Finite(4), 8),
    (Attempt::Tight, 12),
    (Attempt::Ground(Slice::All, Manner::Heavy), 8),
    (Attempt::Ground(Slice::Spoken, Manner::Few), 8),
    (Attempt::Ground(Slice::All, Manner::Few), 8),
    (Attempt::Ground(Slice::Spoken, Manner::Strict), 8),
];
/// What the first pass ends with for a condition about definedness: `8 - n` is undefined only from nine processes on.
pub(crate) const LARGE_SYSTEMS: (Attempt, u32) = (Attempt::Large, 16);
/// The most passes. In the later ones every attempt has the whole timeout, so only attempts that give up by themselves get that far.
pub(crate) const MAX_PASSES: u32 = 12;
/// What each pass begins with where a condition has steps, which share the time.
pub(crate) const STEPS: (Attempt, u32) = (Attempt::Rounds, 40);
/// One share of the first pass.
pub(crate) const SHARE: Duration = Duration::from_millis(125);
pub(crate) const GROWTH: u32 = 3;

impl Manner {
    pub(crate) fn options(self, budget: Duration) -> Options {
        let plain = Options { budget, ..Options::default() };
        match self {
            Manner::Plain => plain,
            Manner::Heavy => plain.heavy(),
            Manner::Few => Options { most: 8, ..plain },
            Manner::Strict => Options { strict_witnesses: true, ..plain },
        }
    }
}
