//! The [`History`] of a `Linearizable` algorithm as the last word of a row. It follows from the row
//! before and the new local states, so the rest of a step does not know it.
//!
//! Example: two runs that end in the same local states are one state only if they also leave the
//! same possibilities for the object.

use super::{STUCK, Setting, Stepper};
use crate::footprint::Fields;
use crate::hash::{FastMap, Interner, members};
use crate::options::MAX_N;
use crate::work;
use heardof_core::Datum;
use heardof_core::history::{Change, History, Object};
use heardof_core::ir::adversary::Choices;
use heardof_core::machine::Stuck;

/// The word of a row whose past is unknown, or has failed before.
const UNTRACKED: u32 = 0;
/// Marks a history that the last step has made non-linearizable, or that is stuck.
const FAILED: u32 = 1 << 31;
/// The work for one round of a history.
const WORK: u64 = 10 * work::CALL;

/// An object with more states is not searched for operations that only read.
const MAX_OBJECTS: usize = 64;

/// The histories of one stepper.
pub struct Clients {
    /// The index of the property.
    spec: usize,
    object: Result<Object, Stuck>,
    /// The fields that the operations depend on.
    fields: Fields,
    /// All operations that a run can have, unless it starts in a given state.
    requests: Option<Vec<Datum>>,
    /// Those that change no state of the object. It does not matter how many of them are abandoned.
    reads: Vec<Datum>,
    /// A word is 1 more than the number here, perhaps with [`FAILED`].
    histories: Interner<Result<History, Stuck>>,
    /// The word of the row in which runs start, if that is not the initial one.
    resumed: u32,
    changes: Interner<Result<Change, Stuck>>,
    /// By these fields of a process before and after a round.
    of_steps: FastMap<(u32, u32), u32>,
    /// By the change of each process, and the word before.
    successors: FastMap<[u32; MAX_N + 1], u32>,
}

/// Whether the step into this row of `n` processes violates `linearizable`.
#[inline]
pub fn has_failed(row: &[u32], n: usize) -> bool {
    row.get(n + 2).is_some_and(|word| word & FAILED != 0)
}

impl Clients {
    pub(super) fn new(set: &Setting<'_>) -> Option<Box<Clients>> {
        let spec = set.machine.algorithm().linearizable()?;
        let object =
            set.text.program().and_then(|program| Object::of(program.typed())).transpose()?;

        // A Byzantine process keeps the change with number 0.
        let mut changes = Interner::default();
        changes.number(Ok(Change::default()));
        Some(Box::new(Clients {
            spec,
            fields: object
                .as_ref()
                .map_or(Fields::ALL, |it| Fields::of(it.read_fields().iter().copied())),
            object,
            requests: None,
            reads: vec![],
            histories: Interner::default(),
            resumed: UNTRACKED,
            changes,
            of_steps: FastMap::default(),
            successors: FastMap::default(),
        }))
    }

    /// Makes runs from an origin continue the run with these states.
    pub fn resume(&mut self, states: &[&[Datum]]) {
        self.resumed = self.word(self.object().and_then(|object| History::of_run(object, states)));
    }

    /// The word of the first row.
    pub(super) fn start(&mut self, set: &Setting<'_>) -> Result<u32, Stuck> {
        let first = History::new(self.object()?, set.n)?;
        if set.origin.is_some() {
            return Ok(self.resumed);
        }

        if self.requests.is_none() {
            let requests =
                set.requests.iter().filter_map(|request| Choices::of(Some(request)).request);
            let requests = Vec::from_iter(requests);
            self.reads = reads(self.object()?, &requests).unwrap_or_default();
            self.requests = Some(requests);
        }
        Ok(self.word(Ok(first)))
    }

    /// The value of the function `spec` for the step into `row`, if the history refutes it.
    #[inline]
    pub fn refutation(
        stepper: &Stepper<'_>,
        spec: usize,
        row: &[u32],
    ) -> Option<Result<bool, Stuck>> {
        let n = stepper.set.n;
        let clients =
            stepper.clients.as_ref().filter(|it| it.spec == spec && has_failed(row, n))?;
        Some(clients.history(row[n + 2]).map(History::is_linearizable))
    }

    /// Gives each of the `successors` of `row` its history.
    pub fn track(stepper: &mut Stepper<'_>, row: &[u32], successors: &mut [u32]) {
        let Some(mut clients) = stepper.clients.take() else { return };
        let n = stepper.set.n;
        let is_tracked = row[n + 2] != UNTRACKED && !has_failed(row, n);

        let mut key = [0; MAX_N + 1];
        key[MAX_N] = row[n + 2];

        // Neighbouring successors mostly have the same changes. No change leaves the history as it is.
        let mut word = if is_tracked { row[n + 2] } else { UNTRACKED };
        let mut last = [STUCK; MAX_N];
        for next in successors.chunks_mut(row.len()) {
            let mut differs = false;
            for p in members(if is_tracked { stepper.following() } else { 0 }) {
                if std::mem::replace(&mut last[p], next[p]) != next[p] {
                    let change = clients.change(stepper, row[p], next[p]);
                    differs |= std::mem::replace(&mut key[p], change) != change;
                }
            }
            if differs {
                word = clients.after(stepper, key);
            }
            next[n + 2] = word;
        }

        stepper.signals.spend(2 * work::LOOKUP * (successors.len() / row.len()) as u64);
        stepper.clients = Some(clients);
    }

    fn change(&mut self, stepper: &mut Stepper<'_>, old: u32, new: u32) -> u32 {
        let key = (stepper.projected(self.fields, old), stepper.projected(self.fields, new));
        if let Some(known) = self.of_steps.get(&key) {
            return *known;
        }

        stepper.signals.spend(work::CALL);
        let change = self.object().and_then(|object| {
            let view = |proc| object.view_of(stepper.locals.value(stepper.now(proc)));
            let change = object.change(&view(old)?, &view(new)?)?;
            match (&change.start, &self.requests) {
                (Some(operation), Some(requests)) if !requests.contains(operation) => {
                    Err(Stuck::Sort(format!(
                        "`pending` returns {operation}, which no client has requested"
                    )))
                }
                _ => Ok(change),
            }
        });
        *self.of_steps.entry(key).or_insert(self.changes.number(change))
    }

    fn after(&mut self, stepper: &Stepper<'_>, key: [u32; MAX_N + 1]) -> u32 {
        if let Some(known) = self.successors.get(&key) {
            return *known;
        }

        stepper.signals.spend(WORK);
        let changes = key[..stepper.set.n].iter().map(|change| self.changes.value(*change).clone());
        let changes: Result<Vec<Change>, Stuck> = changes.collect();
        let word = self.word(changes.and_then(|all| {
            self.history(key[MAX_N])?.after(self.object()?, &all)?.without(&self.reads)
        }));
        self.successors.insert(key, word);
        word
    }

    fn word(&mut self, history: Result<History, Stuck>) -> u32 {
        let mark = if history.as_ref().is_ok_and(History::is_linearizable) { 0 } else { FAILED };
        (self.histories.number(history) + 1) | mark
    }

    fn history(&self, word: u32) -> Result<&History, Stuck> {
        self.histories.value((word & !FAILED) - 1).as_ref().map_err(Stuck::clone)
    }

    fn object(&self) -> Result<&Object, Stuck> {
        self.object.as_ref().map_err(Stuck::clone)
    }
}

/// The requests that change no state to which requests can lead. `None` if that is not known.
fn reads(object: &Object, requests: &[Datum]) -> Option<Vec<Datum>> {
    let mut reads = requests.to_vec();
    let mut states = vec![object.initial().ok()?];
    for k in 0..MAX_OBJECTS {
        let Some(state) = states.get(k).cloned() else { return Some(reads) };
        for request in requests {
            let (next, _) = object.execute(&state, request).ok()?;
            reads.retain(|read| read != request || next == state);
            if !states.contains(&next) {
                states.push(next);
            }
        }
    }
    None
}
