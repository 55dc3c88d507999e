//! Proposes heard-of sets, coins and requests. A [`Tactic`] gives the same choices in each phase,
//! so that a run can repeat what has worked.
//!
//! Example: one tactic lets the coordinator hear only itself, and all others hear everybody.

use super::model::{Model, Point};
use crate::crosscheck::Sampler;
use heardof_core::heard_of::HeardOfData;
use heardof_core::ir::adversary::{Choices, given_request};
use heardof_core::{Datum, Faults, Pid, Set};

/// The choices of the adversary in one round.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Tactic {
    /// All correct processes hear each other, and there are no requests.
    Quiet,
    /// Everybody is heard, and every process has a request.
    Busy,
    /// The choices follow from this seed.
    Random(u64),
}

/// Who hears whom.
enum Pattern {
    Everybody,
    /// All hear this set.
    Uniform(Set<Pid>),
    /// This set and its complement hear only themselves.
    Partition(Set<Pid>),
    /// A process hears `len` neighbours in the ring, from the one at the distance `first`.
    Window {
        first: usize,
        len: usize,
    },
    /// This percentage of the messages arrives.
    Independent(usize),
}

impl Pattern {
    fn draw(special: Pid, sampler: &mut Sampler<'_>) -> Pattern {
        let n = sampler.n;
        let any = sampler.below(n + 1);
        let len = *sampler.one_of(&[0, 1, 1, 2, n / 2 + 1, n - 1, any, any]);
        match sampler.below(10) {
            0 | 1 => Pattern::Everybody,
            2 => Pattern::Uniform(Pid::all(n).take(len).collect()),
            3 => Pattern::Uniform(Pid::all(n).filter(|p| *p != special).collect()),
            4 => Pattern::Uniform(sampler.processes(50)),
            5 => Pattern::Partition(sampler.processes(50)),
            6 | 7 => Pattern::Window { first: *sampler.one_of(&[0, 0, 1, n - 1]), len },
            _ => Pattern::Independent(*sampler.one_of(&[50, 50, 85])),
        }
    }

    fn hears(&self, p: Pid, q: Pid, sampler: &mut Sampler<'_>) -> bool {
        let n = sampler.n;
        match self {
            Pattern::Everybody => true,
            Pattern::Uniform(set) => set.contains(&q),
            Pattern::Partition(set) => set.contains(&p) == set.contains(&q),
            Pattern::Window { first, len } => (2 * n + q.index() - p.index() - first) % n < *len,
            Pattern::Independent(share) => sampler.percent(*share),
        }
    }
}

impl Tactic {
    pub(super) fn sampler<'m>(self, model: &'m Model<'_>, n: usize) -> Sampler<'m> {
        match self {
            Tactic::Quiet | Tactic::Busy => Sampler::new(0, 0, n, &[]).small(),
            Tactic::Random(seed) => Sampler::new(seed, 0, n, &model.literals),
        }
    }

    /// Heard-of sets within the fault model, in which halted processes neither hear nor are heard.
    pub(super) fn heard_of(
        self,
        model: &Model<'_>,
        at: &Point,
        sampler: &mut Sampler<'_>,
    ) -> HeardOfData {
        let Point { system, active, .. } = at;
        let n = sampler.n;
        let senders =
            if self == Tactic::Quiet { active.clone() } else { active.union(&system.byzantine) };
        let for_active = |set: &Set<Pid>| {
            Pid::all(n)
                .map(|p| if active.contains(&p) { set.clone() } else { Set::new() })
                .collect()
        };
        let mut ho = HeardOfData {
            heard: for_active(&senders),
            safe: for_active(active),
            coins: vec![self == Tactic::Busy; n],
            active: active.clone(),
            byzantine: system.byzantine.clone(),
            round: system.round,
            kernel_before: system.kernel.clone(),
            parameters: system.parameters.clone(),
        };

        if matches!(self, Tactic::Random(_)) {
            disturb(model, &mut ho, sampler);
        }
        ho
    }

    /// They choose no late message and no restart, so they satisfy every limit and are calm.
    pub(super) fn requests(
        self,
        model: &Model<'_>,
        sampler: &mut Sampler<'_>,
    ) -> Vec<Option<Datum>> {
        let share = match self {
            Tactic::Quiet => 0,
            Tactic::Busy => 100,
            Tactic::Random(_) => *sampler.one_of(&[0, 50, 100]),
        };
        let n = sampler.n;
        let algorithm = &model.typed.source;

        let draw = |_| {
            let mut choices = Choices::default();
            choices.request =
                sampler.percent(share).then(|| sampler.value(given_request(algorithm)));
            choices.into_request(algorithm, 0)
        };
        (0..n).map(draw).collect()
    }
}

/// Loses and alters messages, and tosses the coins. One process may be treated unlike the others.
fn disturb(model: &Model<'_>, ho: &mut HeardOfData, sampler: &mut Sampler<'_>) {
    let n = sampler.n;
    let any = Pid::new(sampler.below(n));
    let coordinator = model.coordinator(n, ho.round, &ho.parameters).unwrap_or(any);
    let special = *sampler.one_of(&[any, coordinator, Pid::new(0)]);

    let usual = Pattern::draw(special, sampler);
    let to_special = sampler.percent(40).then(|| Pattern::draw(special, sampler));
    let from_special = sampler.percent(25).then(|| Pattern::draw(special, sampler));
    let altered = match model.machine.faults(&ho.parameters) {
        Ok(Faults::Value { at_most }) if sampler.percent(30) => sampler.below(at_most.min(n) + 1),
        _ => 0,
    };

    for p in Pid::all(n) {
        let hears = |q: &Pid| {
            let row = to_special.as_ref().filter(|_| p == special);
            let column = from_special.as_ref().filter(|_| *q == special);
            row.or(column).unwrap_or(&usual).hears(p, *q, sampler)
        };
        let heard: Set<Pid> = ho.heard[p.index()].iter().copied().filter(hears).collect();
        ho.safe[p.index()] = heard.intersection(&ho.active).iter().copied().skip(altered).collect();
        ho.heard[p.index()] = heard;
    }

    let heads = *sampler.one_of(&[0, 50, 100]);
    ho.coins.fill_with(|| sampler.percent(heads));
    ho.coins[special.index()] ^= sampler.percent(30);
}
