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
    /// A counterexample with many processes, when the engine has found no contradiction: what is
    /// wrong may take two faulty processes out of n > 5·f, but each question takes a second.
    Large,
    /// A counterexample with as many processes as leave the thresholds least room, if these are
    /// more than the others look at.
    Tight,
    /// The ground engine, perhaps with fewer hypotheses.
    Ground(Slice, Manner),
    /// The ground engine with the pieces of hypotheses that suffice for so many processes, when
    /// there are such.
    Core(u32, Manner),
    /// The ground engine with the conjuncts on which the goal depends.
    Conjuncts(Cone, Manner),
    /// The same with the seed of the next pass.
    Restart(Cone, Manner),
    /// The ground engine with the hypotheses for one step of an argument that counts values.
    Values(Focus, Manner),
    /// The ground engine with the laws that count indices, which all other attempts leave out.
    Indices(Slice, Manner),
    /// The ground engine with the conjuncts on which a condition of a rank depends.
    Rank(Support, Manner),
    /// The solver's own quantifiers with [`Support::Uncounted`].
    RankQuantified,
}

/// A choice among the conjuncts on which a condition of a rank depends.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Support {
    /// None that counts, and none about single iterations of a loop.
    Uncounted,
    /// All.
    Connected,
}

/// A choice among the hypotheses of [`Slice::Universal`].
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Focus {
    /// No lemma, and no invariant that counts values.
    Round,
    /// The last lemma, without the round and the invariants.
    LastLemma,
    /// Of the lemmas that claim that something exists, only those that count values.
    Sizes,
}

/// A choice of conjuncts; each contains the one before. All have the definitions that the goal
/// needs, and differ in the invariants.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Cone {
    /// Of those of [`Cone::Universal`] the ones that speak of no field besides those in the goal,
    /// its invariant and these definitions.
    Narrow,
    /// Of those of [`Cone::Wide`] the ones that do not claim that something exists, and the
    /// invariant that the goal is about.
    Universal,
    /// Those that are connected with the goal by common fields.
    Wide,
}

/// A choice of hypotheses; each contains the one before.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Slice {
    /// Of those of [`Slice::Universal`] the invariants, the lemmas and what is true of sorts and
    /// parameters: what follows from lemmas needs no look at the round.
    Lemmas,
    /// Of those of [`Slice::Spoken`] the ones that do not claim that something exists, and the
    /// invariant that the goal is about.
    Universal,
    /// All but the invariants with a symbol that neither the goal nor anything but invariants
    /// speaks of.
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
    /// Without the elements of sets of values.
    Sizes,
    /// With the witnesses of the hypotheses for those that the goal asks for: see
    /// [`Clauses::keep_witnesses`](crate::clause::Clauses::keep_witnesses).
    Kept,
    /// Backwards from the goal, by the triggers of the clauses.
    Triggered,
    /// Also forwards from the keys that exist, for a goal that claims one.
    Forward,
}

/// What decides which attempts suit a condition.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Profile {
    /// Its goal contains a cardinality.
    pub counts: bool,
    /// Its goal counts the values of processes, and there are no collections, which need a [`Cone`].
    pub counts_values: bool,
    /// The same of its goal or some hypothesis.
    pub assumes_value_counts: bool,
    /// It speaks of sequences, maps or sets of records.
    pub keyed: bool,
    /// It has the summary of a loop.
    pub has_summary: bool,
    /// It has a collection for each pair of processes, such as their messages.
    pub has_channels: bool,
    /// Its goal is a lemma.
    pub is_lemma: bool,
    /// It is a condition of a rank.
    pub is_of_rank: bool,
    pub has_lemmas: bool,
    pub has_steps: bool,
    /// It has laws that count indices.
    pub has_index_laws: bool,
    /// Its goal is an invariant which claims that something exists, and is assumed before the step.
    pub keeps_a_claim: bool,
    /// Its goal claims that something exists.
    pub claims: bool,
    /// Some invariant does.
    pub assumes_claims: bool,
    /// A number is a parameter.
    pub parametric: bool,
    /// It is about definedness.
    pub defined: bool,
    /// A proof by the solver's quantifiers is as welcome as any.
    pub hasty: bool,
}

impl Profile {
    /// Whether its clauses have too many variables to try all combinations of terms.
    fn needs_triggers(&self) -> bool {
        self.keyed && (self.has_summary || self.has_channels)
    }

    /// Whether only its old messages need triggers.
    fn is_about_messages(&self) -> bool {
        self.has_channels && !self.has_summary && !self.counts
    }
}

/// An attempt, its shares of the time, and the conditions that get it.
pub(crate) type Entry = (Attempt, u32, fn(&Profile) -> bool);

/// The first stage: most conditions take a few hundredths of a second, and most false ones have a
/// counterexample with three processes. For the others it matters most to leave out what is not
/// needed.
const GLANCE: &[Entry] = &[
    (Attempt::RankQuantified, 1, |p| p.is_of_rank && p.hasty),
    (Attempt::Rank(Support::Uncounted, Manner::Plain), 4, |p| p.is_of_rank),
    (Attempt::Rounds, 40, |p| p.has_steps),
    (Attempt::Values(Focus::Round, Manner::Plain), 8, |p| {
        p.assumes_value_counts && !p.counts_values
    }),
    (Attempt::Values(Focus::LastLemma, Manner::Plain), 2, |p| p.counts_values && p.is_lemma),
    (Attempt::Values(Focus::Round, Manner::Plain), 2, |p| p.counts_values && p.is_lemma),
    (Attempt::Values(Focus::Sizes, Manner::Sizes), 12, |p| {
        p.counts_values && p.has_lemmas && !p.is_lemma
    }),
    (Attempt::Conjuncts(Cone::Universal, Manner::Forward), 2, |p| {
        p.is_about_messages() && p.claims
    }),
    (Attempt::Conjuncts(Cone::Universal, Manner::Triggered), 2, |p| {
        p.needs_triggers() && !p.counts
    }),
    (Attempt::Conjuncts(Cone::Wide, Manner::Triggered), 160, |p| {
        p.has_summary && p.has_channels && !p.counts
    }),
    (Attempt::Conjuncts(Cone::Universal, Manner::Triggered), 8, |p| {
        p.needs_triggers() && !p.counts
    }),
    (Attempt::Conjuncts(Cone::Wide, Manner::Triggered), 2, |p| {
        p.is_about_messages() && p.assumes_claims
    }),
    (Attempt::Ground(Slice::Lemmas, Manner::Plain), 4, |p| p.has_lemmas && !p.keyed),
    (Attempt::Ground(Slice::Lemmas, Manner::Plain), 1, |p| p.has_lemmas && p.keyed),
    (Attempt::Ground(Slice::Universal, Manner::Plain), 1, |p| !p.keyed && !p.counts),
    (Attempt::Ground(Slice::Universal, Manner::Plain), 4, |p| !p.keyed && p.counts),
    (Attempt::Indices(Slice::Universal, Manner::Plain), 4, |p| !p.keyed && p.has_index_laws),
    (Attempt::Conjuncts(Cone::Narrow, Manner::Plain), 1, |p| p.keyed),
    (Attempt::Conjuncts(Cone::Universal, Manner::Plain), 1, |p| p.keyed),
    (Attempt::Core(2, Manner::Heavy), 3, |_| true),
    (Attempt::Quantified, 1, |p| p.hasty && !p.counts),
    (Attempt::Core(3, Manner::Plain), 4, |p| !p.parametric || p.keyed),
    (Attempt::Conjuncts(Cone::Universal, Manner::Triggered), 1, |p| p.keyed),
];
/// One pass of attempts, each a stage of its own. Passes follow each other, each with another seed
/// and [`GROWTH`] times as long, until the time is up: the random factor is large, so that a
/// restart pays.
const PASS: &[Entry] = &[
    (Attempt::Rounds, 40, |p| p.has_steps),
    (Attempt::RankQuantified, 8, |p| p.is_of_rank && p.hasty),
    (Attempt::Rank(Support::Uncounted, Manner::Plain), 16, |p| p.is_of_rank),
    (Attempt::Rank(Support::Connected, Manner::Triggered), 12, |p| p.is_of_rank),
    (Attempt::Ground(Slice::Universal, Manner::Kept), 12, |p| !p.keyed && p.keeps_a_claim),
    (Attempt::Conjuncts(Cone::Universal, Manner::Plain), 4, |p| p.keyed),
    (Attempt::Conjuncts(Cone::Wide, Manner::Plain), 4, |p| p.keyed),
    (Attempt::Finite(3), 8, |p| p.keyed),
    (Attempt::Quantified, 4, |p| p.hasty && p.keyed && !p.counts),
    (Attempt::Conjuncts(Cone::Wide, Manner::Forward), 8, |p| p.is_about_messages() && p.claims),
    (Attempt::Conjuncts(Cone::Universal, Manner::Triggered), 24, |p| p.needs_triggers()),
    (Attempt::Conjuncts(Cone::Wide, Manner::Triggered), 24, |p| p.needs_triggers()),
    // Little else proves such a condition, and the seed changes its time by a factor of five.
    (Attempt::Restart(Cone::Wide, Manner::Triggered), 80, |p| {
        p.has_summary && p.has_channels && !p.counts
    }),
    (Attempt::Core(2, Manner::Heavy), 12, |p| p.keyed),
    (Attempt::Core(3, Manner::Heavy), 16, |p| p.keyed),
    (Attempt::Conjuncts(Cone::Universal, Manner::Heavy), 20, |p| p.keyed),
    (Attempt::Ground(Slice::Universal, Manner::Plain), 20, |p| !p.keyed),
    // Two or three processes show little where n > 4·f leaves no room for f = 1. Elsewhere four are
    // not tried, as that takes a second.
    (Attempt::Core(4, Manner::Heavy), 24, |p| p.parametric && !p.keyed),
    (Attempt::Large, 160, |p| p.parametric && !p.keyed),
    (Attempt::Quantified, 4, |p| p.hasty && !p.keyed && !p.counts),
    (Attempt::Core(2, Manner::Plain), 4, |p| !p.keyed),
    (Attempt::Core(3, Manner::Plain), 4, |p| !p.keyed),
    (Attempt::Finite(3), 8, |p| !p.keyed),
    (Attempt::Ground(Slice::Spoken, Manner::Heavy), 8, |p| !p.keyed),
    (Attempt::Ground(Slice::Universal, Manner::Heavy), 40, |p| !p.keyed),
    (Attempt::Conjuncts(Cone::Universal, Manner::Plain), 8, |p| !p.keyed),
    (Attempt::Conjuncts(Cone::Wide, Manner::Few), 8, |p| p.keyed),
    (Attempt::Quantified, 4, |p| !p.hasty || p.counts),
    (Attempt::Ground(Slice::All, Manner::Plain), 8, |_| true),
    (Attempt::Indices(Slice::Universal, Manner::Heavy), 8, |p| p.has_index_laws),
    (Attempt::Indices(Slice::All, Manner::Plain), 8, |p| p.has_index_laws),
    (Attempt::Finite(4), 8, |_| true),
    (Attempt::Core(4, Manner::Heavy), 24, |p| p.parametric && p.keyed),
    (Attempt::Tight, 12, |_| true),
    (Attempt::Ground(Slice::All, Manner::Heavy), 8, |_| true),
    (Attempt::Ground(Slice::Spoken, Manner::Few), 8, |p| !p.keyed),
    (Attempt::Ground(Slice::All, Manner::Few), 8, |p| !p.keyed),
    (Attempt::Ground(Slice::Spoken, Manner::Strict), 8, |_| true),
];
/// What the first pass ends with for a condition about definedness: `8 - n` is undefined only from
/// nine processes on.
const LARGE_SYSTEMS: Entry = (Attempt::Large, 16, |p| p.defined);
/// The most passes. In the later ones every attempt has the whole timeout, so only attempts that
/// give up by themselves get that far.
const MAX_PASSES: usize = 12;
/// One share of the first pass.
pub(crate) const SHARE: Duration = Duration::from_millis(125);
pub(crate) const GROWTH: u32 = 3;

/// The pass to which a stage belongs, and its attempts; none after the last stage. The stages are
/// the same for all conditions.
pub(crate) fn stage(number: usize) -> Option<(u32, &'static [Entry])> {
    let Some(later) = number.checked_sub(1) else { return Some((0, GLANCE)) };
    let (pass, position) = (later / (PASS.len() + 1), later % (PASS.len() + 1));
    let entries = match PASS.get(position) {
        Some(entry) => std::slice::from_ref(entry),
        None if pass == 0 => &[LARGE_SYSTEMS],
        None => &[],
    };
    (pass < MAX_PASSES).then_some((pass as u32, entries))
}

/// All attempts with their shares, and those that files of ways from earlier versions may name.
pub(crate) fn known() -> impl Iterator<Item = (Attempt, u32)> {
    GLANCE
        .iter()
        .chain(PASS)
        .chain([&LARGE_SYSTEMS])
        .map(|&(attempt, shares, _)| (attempt, shares))
        .chain([(Attempt::Finite(2), 4)])
}

impl Manner {
    pub(crate) fn options(self, budget: Duration) -> Options {
        let plain = Options { budget, ..Options::default() };
        match self {
            Manner::Plain | Manner::Sizes | Manner::Kept | Manner::Triggered | Manner::Forward => {
                plain
            }
            Manner::Heavy => plain.heavy(),
            Manner::Few => Options { most: 8, ..plain },
            Manner::Strict => Options { strict_witnesses: true, ..plain },
        }
    }
}
