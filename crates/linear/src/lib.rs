//! Whether a history of concurrent operations is linearizable: as if each had happened at one
//! moment between its call and its return.
//!
//! The search of [Wing, Gong, Testing and verifying concurrent objects, 1993] with the memory of
//! [Lowe, Testing for linearizability, 2017]: operations are taken in every order that their times
//! allow, and no set of operations that leads to the same state is looked at twice. Objects are
//! independent, so each key is judged by itself [Herlihy, Wing, TOPLAS 1990, Theorem 1].

use std::collections::{BTreeMap, BTreeSet};

/// What an object does, one operation after the other.
pub trait Object {
    /// What an operation asks for.
    type Input: PartialEq;
    /// What it gives back.
    type Output: PartialEq;
    /// The state.
    type State: Clone + Ord + Default;
    /// The next state, and what is given back.
    fn step(state: &Self::State, input: &Self::Input) -> (Self::State, Self::Output);
}

/// An operation that a client has called.
#[derive(Clone, Debug)]
pub struct Operation<O: Object> {
    /// Of which object.
    pub key: u64,
    /// What it asked for.
    pub input: O::Input,
    /// When it was called.
    pub called: u64,
    /// When it returned, and its result; `None` if it is unknown whether it took effect, or ever
    /// will.
    pub returned: Option<(u64, O::Output)>,
}

/// The first key whose operations are not linearizable.
pub fn broken<O: Object>(history: &[Operation<O>]) -> Option<u64> {
    broken_within(history, u64::MAX).expect("no search takes that many steps")
}

/// A search has reached its limit without a result.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub struct Undecided;

/// As [`broken`], with a limit: the search is exponential in the number of concurrent operations.
///
/// # Errors
/// If it takes more than `max_steps` for one key.
pub fn broken_within<O: Object>(
    history: &[Operation<O>],
    max_steps: u64,
) -> Result<Option<u64>, Undecided> {
    let mut of_key: BTreeMap<u64, Vec<&Operation<O>>> = BTreeMap::new();
    history.iter().for_each(|operation| of_key.entry(operation.key).or_default().push(operation));
    for (key, operations) in of_key {
        if !is_linearizable(&operations, max_steps)? {
            return Ok(Some(key));
        }
    }
    Ok(None)
}

/// Calls and returns in the order of their times, as a list from which operations are taken and to
/// which they are given back.
struct Events {
    /// The operation, and whether it is its return. The first and the last are none.
    of: Vec<(usize, bool)>,
    next: Vec<usize>,
    previous: Vec<usize>,
    /// Where call and return of an operation are; 0: it never returned.
    places: Vec<(usize, usize)>,
}

impl Events {
    fn new<O: Object>(operations: &[&Operation<O>]) -> Events {
        let calls = operations.iter().enumerate().map(|(k, o)| (o.called, false, k));
        let returns = operations
            .iter()
            .enumerate()
            .filter_map(|(k, o)| Some((o.returned.as_ref()?.0, true, k)));
        let mut times: Vec<(u64, bool, usize)> = calls.chain(returns).collect();
        // At equal times calls sort first, so the operations count as concurrent.
        times.sort_unstable();
        let mut places = vec![(0, 0); operations.len()];
        for (at, (_, returns, k)) in times.iter().enumerate() {
            if *returns {
                places[*k].1 = at + 1;
            } else {
                places[*k].0 = at + 1;
            }
        }
        let end = times.len() + 1;
        let of = std::iter::once((usize::MAX, false))
            .chain(times.iter().map(|(_, returns, k)| (*k, *returns)));
        Events {
            of: of.chain([(usize::MAX, false)]).collect(),
            next: (1..=end + 1).collect(),
            previous: (0..=end).map(|k| k.saturating_sub(1)).collect(),
            places,
        }
    }
    fn cut(&mut self, at: usize) {
        let (previous, next) = (self.previous[at], self.next[at]);
        (self.next[previous], self.previous[next]) = (next, previous);
    }
    fn put_back(&mut self, at: usize) {
        let (previous, next) = (self.previous[at], self.next[at]);
        (self.next[previous], self.previous[next]) = (at, at);
    }
}

/// For each operation that never returned the last one before that did not either, and asked for
/// the same: it may as well have happened first. So of many whose outcome is unknown only their
/// number matters, and not which of them happened.
fn twins<O: Object>(operations: &[&Operation<O>]) -> Vec<Option<usize>> {
    let mut unknown: Vec<usize> =
        (0..operations.len()).filter(|k| operations[*k].returned.is_none()).collect();
    unknown.sort_by_key(|k| operations[*k].called);
    let mut twins = vec![None; operations.len()];
    for (place, k) in unknown.iter().enumerate() {
        twins[*k] = unknown[..place]
            .iter()
            .rev()
            .copied()
            .find(|before| operations[*before].input == operations[*k].input);
    }
    twins
}

fn is_linearizable<O: Object>(
    operations: &[&Operation<O>],
    mut steps: u64,
) -> Result<bool, Undecided> {
    let (mut events, twins) = (Events::new(operations), twins(operations));
    let (mut state, mut taken) = (O::State::default(), vec![0_u64; operations.len().div_ceil(64)]);
    let mut open = operations.iter().filter(|operation| operation.returned.is_some()).count();
    let (mut path, mut seen) = (vec![], BTreeSet::new());
    let mut at = events.next[0];
    while open > 0 {
        steps = steps.checked_sub(1).ok_or(Undecided)?;
        let (k, returns) = events.of[at];
        if k != usize::MAX && !returns {
            if twins[k].is_some_and(|twin| taken[twin / 64] >> (twin % 64) & 1 == 0) {
                at = events.next[at];
                continue;
            }
            let (next, output) = O::step(&state, &operations[k].input);
            let explains = |output: &O::Output| {
                operations[k].returned.as_ref().is_none_or(|(_, returned)| returned == output)
            };
            // An order with the fewest operations of unknown outcome has none that changes nothing,
            // and none without which the next operation does the same.
            let is_idle = operations[k].returned.is_none() && next == state;
            let overwrites = |(last, before): &(usize, O::State)| {
                operations[*last].returned.is_none() && {
                    let (other, output) = O::step(before, &operations[k].input);
                    other == next && explains(&output)
                }
            };
            let fits = explains(&output) && !is_idle && !path.last().is_some_and(overwrites);
            taken[k / 64] ^= 1 << (k % 64);
            if fits && seen.insert((taken.clone(), next.clone())) {
                path.push((k, std::mem::replace(&mut state, next)));
                let (call, back) = events.places[k];
                events.cut(call);
                if back > 0 {
                    events.cut(back);
                    open -= 1;
                }
                at = events.next[0];
            } else {
                taken[k / 64] ^= 1 << (k % 64);
                at = events.next[at];
            }
            continue;
        }
        // One has returned that should have happened by now: another order, then.
        let Some((k, before)) = path.pop() else { return Ok(false) };
        state = before;
        taken[k / 64] ^= 1 << (k % 64);
        let (call, back) = events.places[k];
        if back > 0 {
            events.put_back(back);
            open += 1;
        }
        events.put_back(call);
        at = events.next[call];
    }
    Ok(true)
}

#[cfg(test)]
mod tests {
    use super::*;

    /// A register: `Some(v)` writes v, `None` reads.
    struct Register;
    impl Object for Register {
        type Input = Option<u32>;
        type Output = u32;
        type State = u32;
        fn step(state: &u32, input: &Option<u32>) -> (u32, u32) {
            let value = input.unwrap_or(*state);
            (value, value)
        }
    }

    /// `w1 0-2` writes 1 from 0 to 2, `r1 1-3` reads 1, `w2 4-` has an unknown outcome.
    fn history(text: &str) -> Vec<Operation<Register>> {
        let one = |word: &str| {
            let (what, times) = word.trim().split_once(' ').expect("what and when");
            let value: u32 = what[1..].parse().expect("a value");
            let (called, returned) = times.split_once('-').expect("two times");
            let returned = returned.parse().ok().map(|at| (at, value));
            Operation {
                key: 0,
                input: what.starts_with('w').then_some(value),
                called: called.parse().expect("a time"),
                returned,
            }
        };
        text.split(',').map(one).collect()
    }

    const LINEARIZABLE: [&str; 10] = [
        "w1 0-1, r1 2-3",
        "r0 0-1, w1 2-3",
        "w1 0-5, r0 1-2, r1 3-4",
        "w1 0-5, r1 1-2, r1 3-4",
        "w1 0-5, w2 0-5, r1 6-7, r1 8-9",
        "w1 0-5, w2 1-6, r2 7-8",
        "w1 0-, r0 1-2, r1 3-4",
        "w1 0-, r0 1-2, r0 3-4",
        "w1 0-1, w2 2-, r1 3-4, r2 5-6, r2 7-8",
        "w1 0-9, w2 1-8, w3 2-7, r3 10-11",
    ];

    const BROKEN: [&str; 20] = [
        "r1 0-1",
        "w1 0-1, r0 2-3",
        "w1 0-1, w2 2-3, r1 4-5",
        "w1 0-5, r1 1-2, r0 3-4",
        "w1 0-5, w2 0-5, r1 6-7, r2 8-9",
        "w1 0-1, w2 2-, r2 3-4, r1 5-6",
        "w1 0-, r1 1-2, r0 3-4",
        "w1 0-1, r2 0-9",
        "w1 0-1, r1 2-3, r0 2-3",
        "w1 0-2, w2 3-5, r1 4-6, r2 0-1",
        "w1 0-1, w1 2-3, r0 4-5",
        "w1 0-9, r1 1-2, r0 3-4, r1 5-6",
        "w1 0-1, w2 2-3, w3 4-5, r2 6-7",
        "w1 0-1, w2 2-9, r2 3-4, r1 5-6",
        "w1 5-, r1 0-1",
        "w1 0-1, w2 2-, w3 4-5, r1 6-7",
        "w1 0-4, w2 0-4, r1 5-6, r2 7-8, r1 9-10",
        "r1 0-1, w1 2-3",
        "w1 0-1, r1 2-3, w2 4-5, r1 6-7",
        "w1 0-9, w2 0-9, r1 1-2, r2 3-4, r1 5-6",
    ];

    #[test]
    fn histories_are_told_apart() {
        for text in LINEARIZABLE {
            assert_eq!(broken(&history(text)), None, "{text}");
        }
        for text in BROKEN {
            assert_eq!(broken(&history(text)), Some(0), "{text}");
        }
    }

    #[test]
    fn writes_that_nobody_reads_cost_few_steps() {
        let unknown = String::from_iter((2..60).map(|value| format!("w{value} 0-, ")));
        let stale = history(&format!("{unknown}w1 1-2, r7 3-4, r1 5-6"));
        assert_eq!(broken_within(&stale, 100_000), Ok(Some(0)));
        assert_eq!(broken_within(&stale, 10), Err(Undecided));
    }

    /// Many operations over many keys, each at a moment within its times; some return nothing. Then
    /// one read is changed.
    #[test]
    fn a_long_history_is_judged_key_by_key() {
        let (mut bits, mut values) = (7_u64, [0_u32; 1000]);
        let mut chance = |below: u64| {
            bits = bits
                .wrapping_mul(6_364_136_223_846_793_005)
                .wrapping_add(1_442_695_040_888_963_407);
            (bits >> 33) % below
        };
        let mut all: Vec<Operation<Register>> = vec![];
        for now in (100..).take(100_000) {
            let key = chance(1000);
            let input = (chance(2) == 0).then(|| chance(5) as u32);
            let (value, output) = Register::step(&values[key as usize], &input);
            values[key as usize] = value;
            let returned = (chance(20) > 0).then(|| (now + chance(300), output));
            all.push(Operation { key, input, called: now - chance(100), returned });
        }
        assert_eq!(broken(&all), None);
        let last = all
            .iter_mut()
            .rev()
            .find(|o| o.input.is_none() && o.returned.is_some())
            .expect("a read");
        last.returned = last.returned.map(|(at, _)| (at, 99));
        let key = last.key;
        assert_eq!(broken(&all), Some(key));
    }
}
