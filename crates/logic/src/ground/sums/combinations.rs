//! Chooses lemmas about sums: the linear combinations whose total is positive in a model although
//! no witness so far contributes a positive amount. The choice only guides the search.
//!
//! Worked example: the totals are A = 2, B = 2 and T = 3, and two witnesses have the summands
//! (1, 0, 1) and (0, 1, 1). They explain why A and B are positive, but not why A + B − T is.

use crate::ground::model::Value;
use crate::term::{Sort, Term};

/// The most sums in a combination, with repetitions. Three quorums meet by A + B + C − 2·T.
const MAX_SIZE: usize = 6;
/// The same for a combination with exact keys.
const MAX_REFINED_SIZE: usize = 2;
/// A size is tried only if the one before has at most so many combinations.
const MAX_EXTENDED: usize = 400;
/// The most lemmas for one model.
const MAX_LEMMAS: usize = 4;

/// A sum or a set in a model.
pub(super) struct Measure {
    pub(super) term: Term,
    total: Value,
    /// Its summands are 0 and 1.
    is_count: bool,
    /// The literals bound it from below.
    pub(super) is_large: bool,
    /// The literals bound it from above.
    pub(super) is_small: bool,
}

impl Measure {
    pub(super) fn new(term: Term, total: Value, is_count: bool) -> Measure {
        Measure { term, total, is_count, is_large: false, is_small: false }
    }
}

/// A key in a model.
pub(super) struct Key {
    pub(super) term: Term,
    pub(super) value: Value,
    pub(super) generation: u32,
    /// A positive amount at this key makes a lemma needless.
    pub(super) is_witness: bool,
    /// One for each measure.
    pub(super) summands: Vec<Value>,
}

/// Coefficients with the positions of their measures, in the order of these.
type Factors = Vec<(i64, usize)>;

/// A further test of violated combinations.
type Filter<'f> = &'f mut dyn FnMut(&Factors) -> bool;

/// The parameters of a lemma.
pub(super) struct Combination {
    pub(super) factors: Factors,
    /// The positions of the keys that are counted exactly.
    pub(super) exact: Vec<usize>,
}

/// The measures up to a generation, and the keys.
pub(super) struct Table {
    /// The sort of the keys.
    pub(super) sort: Sort,
    pub(super) measures: Vec<Measure>,
    pub(super) keys: Vec<Key>,
    generation: u32,
    /// How many combinations were tried.
    pub(super) trials: u32,
}

impl Table {
    pub(super) fn new(
        sort: Sort,
        measures: Vec<Measure>,
        keys: Vec<Key>,
        generation: u32,
    ) -> Table {
        Table { sort, measures, keys, generation, trials: 0 }
    }

    /// The smallest violated combinations without exact keys.
    pub(super) fn plain(&mut self, is_wanted: Filter<'_>) -> Vec<Combination> {
        let mut layer = vec![vec![]];
        for _ in 0..MAX_SIZE {
            layer = self.extended(&layer);
            let found = self.violated(&layer, &[], is_wanted);
            if !found.is_empty() || layer.len() > MAX_EXTENDED {
                return found;
            }
        }
        vec![]
    }

    /// Violated combinations with one or two exact keys below the level, and those that compare a
    /// sum with a multiple of a count.
    pub(super) fn refined(&mut self, factors: &[i64], level: u32) -> Vec<Combination> {
        let mut small = vec![];
        let mut layer = vec![vec![]];
        for _ in 0..MAX_REFINED_SIZE {
            layer = self.extended(&layer);
            // A multiple of one sum says no more than that sum.
            small.extend(layer.iter().filter(|factors| factors[0].0.abs() == 1).cloned());
        }

        let mut distinct: Vec<usize> = vec![];
        for (position, key) in self.keys.iter().enumerate() {
            let is_new = distinct.iter().all(|other| self.keys[*other].value != key.value);
            distinct.extend((key.generation < level && is_new).then_some(position));
        }

        let bounds = self.bounds(factors);
        let mut stages = vec![(&bounds, vec![])];
        for (count, &key) in distinct.iter().enumerate() {
            stages.extend([(&small, vec![key]), (&bounds, vec![key])]);
            stages.extend(distinct[..count].iter().map(|other| (&small, vec![*other, key])));
        }
        let mut found = stages
            .iter()
            .map(|(candidates, exact)| self.violated(candidates, exact, &mut |_| true));
        found.find(|found| !found.is_empty()).unwrap_or_default()
    }

    /// The generation of the youngest term that the lemma may have.
    pub(super) fn generation_of(&self, combination: &Combination) -> u32 {
        self.youngest(&combination.exact)
    }

    fn youngest(&self, exact: &[usize]) -> u32 {
        exact.iter().map(|key| self.keys[*key].generation).fold(self.generation, u32::max)
    }

    /// The combinations with one more sum. Each arises once, because it grows at its end.
    fn extended(&self, layer: &[Factors]) -> Vec<Factors> {
        let mut next = vec![];
        for factors in layer {
            let mut first = 0;
            if let Some((&(factor, position), rest)) = factors.split_last() {
                next.push([rest, &[(factor + factor.signum(), position)]].concat());
                first = position + 1;
            }
            for (position, measure) in self.measures.iter().enumerate().skip(first) {
                for (sign, is_useful) in [(1, measure.is_large), (-1, measure.is_small)] {
                    next.extend(is_useful.then(|| [factors, &[(sign, position)][..]].concat()));
                }
            }
        }
        next
    }

    /// `±(sum − factor·count)`, for all sums, factors and counts.
    fn bounds(&self, factors: &[i64]) -> Vec<Factors> {
        let mut all = vec![];
        for (sign, sum) in self.extended(&[vec![]]).into_iter().flatten() {
            for (count, measure) in self.measures.iter().enumerate() {
                if measure.is_count && count != sum {
                    all.extend(factors.iter().map(|k| vec![(sign, sum), (-sign * k, count)]));
                }
            }
        }
        all
    }

    /// The first candidates that are violated with these exact keys.
    fn violated(
        &mut self,
        candidates: &[Factors],
        exact: &[usize],
        is_wanted: Filter<'_>,
    ) -> Vec<Combination> {
        self.trials = self.trials.saturating_add(candidates.len() as u32);
        let totals: Vec<Value> = self.measures.iter().map(|measure| measure.total).collect();
        // Fewer instances constrain a younger witness, so it cannot replace that of the lemma.
        let explains = |key: &&Key| {
            key.is_witness
                && key.generation <= self.youngest(exact) + 1
                && exact.iter().all(|other| self.keys[*other].value != key.value)
        };
        let witnesses: Vec<&Key> = self.keys.iter().filter(explains).collect();

        let is_violated = |factors: &&Factors| {
            let mut of_exact = exact.iter().map(|key| combined(factors, &self.keys[*key].summands));
            of_exact.clone().fold(0, Value::saturating_add) < combined(factors, &totals)
                && of_exact.all(|amount| amount != 0)
                && witnesses.iter().all(|key| combined(factors, &key.summands) <= 0)
                && is_wanted(factors)
        };
        let found = candidates.iter().filter(is_violated).take(MAX_LEMMAS);
        found.map(|factors| Combination { factors: factors.clone(), exact: exact.into() }).collect()
    }
}

fn combined(factors: &Factors, values: &[Value]) -> Value {
    let parts = factors.iter().map(|(factor, k)| values[*k].saturating_mul(Value::from(*factor)));
    parts.fold(0, Value::saturating_add)
}
