//! Whether the calls and answers of clients are linearizable. `heardof-linear` searches for the order.
//!
//! Example: `write 1` and `write 2` are answered in turn, and then `read` returns 1. Of a long
//! history, the [`Violation`] keeps these three calls.

mod calls;
mod formats;
mod semantics;
mod smallest;
mod steps;

pub use calls::{Call, Keys};
pub use semantics::Semantics;

use crate::lines::{File, Line, Malformed, Problem, Skipped};
use heardof_linear::{Operation, Search};
use std::collections::{BTreeMap, VecDeque};
use steps::{Input, Steps};

/// The steps of all searches: this many, and [`STEPS_PER_CALL`] for each call.
const MIN_STEPS: u64 = 60_000_000;
const STEPS_PER_CALL: u64 = 1_000;
/// The bytes that they may keep, likewise.
const MIN_BYTES: usize = 768 << 20;
const BYTES_PER_CALL: usize = 1 << 10;
/// A search remembers a set of calls and a state in about so many bytes.
const BYTES_PER_VISIT: usize = 48;
/// The steps of one key before the next has its turn.
const TURN: u64 = 100_000;

/// What a history shows.
#[derive(Debug)]
pub struct Report {
    /// The calls that have not failed.
    pub calls: Counts,
    /// How many keys these have.
    pub keys: usize,
    /// How many calls are known to have had no effect.
    pub failed: usize,
    /// The lines without a record.
    pub skipped: Skipped,
    /// The verdict.
    pub outcome: Outcome,
}

/// How many calls there are.
#[derive(Default, Debug)]
pub struct Counts {
    /// With an answer.
    pub answered: usize,
    /// With an answer whose result is compared.
    pub compared: usize,
    /// With an unknown outcome.
    pub unknown: usize,
    /// By their [kind](Call::kind).
    pub kinds: BTreeMap<String, usize>,
}

impl Counts {
    /// Returns how many calls precede this one.
    fn add(&mut self, call: &Call) -> usize {
        let before = self.answered + self.unknown;
        self.answered += usize::from(call.end().is_some());
        self.compared += usize::from(call.result().is_some());
        self.unknown += usize::from(call.end().is_none());
        *self.kinds.entry(call.kind().into()).or_default() += 1;
        before
    }
}

/// The verdict on a history.
#[derive(Debug)]
pub enum Outcome {
    /// Some order explains the calls of each key.
    Linearizable,
    /// None does.
    Violated(Violation),
    /// The search has reached a limit, and has found no order beyond the answer in this line.
    TooManyOrders(Line),
}

/// Calls of one key that cannot be ordered.
#[derive(Debug)]
pub struct Violation {
    /// Their key.
    pub key: Option<String>,
    /// The first answer that no order explains.
    pub line: Line,
    /// That call and others, in the order of their starts.
    pub calls: Vec<Call>,
    /// Whether none of them can be left out. Otherwise the work for finding out was too much.
    pub is_smallest: bool,
}

/// Whether the files contain a history, and no logs of processes.
pub fn is_history(files: &[File]) -> bool {
    let mut lines = files.iter().flat_map(|file| file.lines(0));
    lines.any(|(_, text)| formats::looks_like_record(text))
}

/// Reads and judges a history. `progress` gets the number of keys that are still open.
///
/// # Errors
/// If a record is malformed, or the model cannot execute an operation.
pub fn judge(
    semantics: &Semantics,
    files: &[File],
    keys: Keys,
    progress: &dyn Fn(usize),
) -> Result<Report, Malformed> {
    // A call takes ten times the memory of its operation. So the few that a report shows are read
    // again, and found by their positions.
    let steps = Steps::new(semantics)?;
    let mut counts = Counts::default();
    let mut by_key: BTreeMap<Option<String>, Vec<_>> = BTreeMap::new();
    let calls::Rest { failed, skipped } = calls::read(semantics, files, keys, &mut |key, call| {
        by_key.entry(key).or_default().push((counts.add(&call), steps.operation(&call)));
    })?;

    let (positions, operations): (Vec<Vec<usize>>, Vec<Vec<_>>) = by_key
        .values_mut()
        .map(|calls| {
            calls.sort_unstable_by_key(|(position, operation)| (operation.called, *position));
            let relevant = steps.relevant(calls.iter().map(|(_, operation)| operation));
            let calls = std::mem::take(calls).into_iter().zip(relevant);
            calls.filter_map(|(call, is_relevant)| is_relevant.then_some(call)).unzip()
        })
        .unzip();

    let outcome = match first_obstacle(&steps, &operations, progress) {
        None => Outcome::Linearizable,
        Some(Obstacle { key, call, is_certain }) => {
            let part = is_certain.then(|| smallest::part(&steps, &operations[key], call));
            let shown = part.as_ref().map_or(std::slice::from_ref(&call), |part| &part.calls);
            let wanted = Vec::from_iter(shown.iter().map(|k| positions[key][*k]));
            let calls = read_again(semantics, files, keys, &wanted)?;

            let wrong = &calls[shown.binary_search(&call).expect("a part has the wrong call")];
            let line = wrong.answer_line().unwrap_or(wrong.line);
            let key = by_key.keys().nth(key).expect("each key has its operations").clone();
            part.map_or(Outcome::TooManyOrders(line), |part| {
                Outcome::Violated(Violation { key, line, calls, is_smallest: part.is_smallest })
            })
        }
    };

    match steps.take_failure() {
        Some(why) => Err(Problem::Model(format!("`execute` has no result: {why}")).into()),
        None => Ok(Report { calls: counts, keys: by_key.len(), failed, skipped, outcome }),
    }
}

/// The calls at these positions of a reading, in the order of `positions`.
fn read_again(
    semantics: &Semantics,
    files: &[File],
    keys: Keys,
    positions: &[usize],
) -> Result<Vec<Call>, Malformed> {
    let mut found = BTreeMap::from_iter(positions.iter().map(|position| (*position, None)));
    let mut next = 0;
    calls::read(semantics, files, keys, &mut |_, call| {
        if let Some(place) = found.get_mut(&next) {
            *place = Some(call);
        }
        next += 1;
    })?;

    let take = |position| found.remove(position).flatten().expect("the first reading has had it");
    Ok(positions.iter().map(take).collect())
}

/// The call whose answer a search has not passed.
struct Obstacle {
    key: usize,
    call: usize,
    /// Whether the search has tried every order.
    is_certain: bool,
}

/// The keys take turns, so that a hard one does not hide a violation in another.
fn first_obstacle(
    steps: &Steps<'_>,
    operations: &[Vec<Operation<Input<'_>>>],
    progress: &dyn Fn(usize),
) -> Option<Obstacle> {
    let count: usize = operations.iter().map(Vec::len).sum();
    let max_turns = (MIN_STEPS + STEPS_PER_CALL * count as u64) / TURN;
    let max_bytes = MIN_BYTES + BYTES_PER_CALL * count;

    let searches = operations.iter().map(|all| Search::new(all.iter().collect()));
    let mut open = VecDeque::from_iter(searches.enumerate());
    let mut turns = 0;
    let mut visits = 0;

    while let Some((key, mut search)) = open.pop_front() {
        progress(open.len() + 1);
        visits -= search.visits();
        let result = search.advance(TURN);
        if result == Some(true) {
            continue;
        }

        turns += 1;
        visits += search.visits();
        let is_exhausted =
            turns > max_turns || steps.bytes() + BYTES_PER_VISIT * visits > max_bytes;
        if result.is_some() || is_exhausted {
            return Some(Obstacle { key, call: search.obstacle(), is_certain: result.is_some() });
        }
        open.push_back((key, search));
    }
    None
}
