//! The [`History`] of a `Linearizable` algorithm as the last word of a row. It follows from the row
//! before, the new local states and their marks, so the rest of a step does not know it. The mark of
//! an outcome is its [`Intake`], and no stored row has one.
//!
//! Example: two runs that end in the same local states are one state only if they also leave the
//! same possibilities for the object.

use super::{Setting, Stepper};
use crate::footprint::Fields;
use crate::hash::{FastMap, Interner, members};
use crate::options::MAX_N;
use crate::work;
use heardof_core::history::{Calls, History, Intake, Object, Past, Service, has_effect, kinds};
use heardof_core::ir::adversary::{Choices, given_request};
use heardof_core::machine::{Moment, Stuck};
use heardof_core::round::{Act, Round};
use heardof_core::{Datum, Mailbox, Set};

/// The word of a row whose past is unknown, or has failed before.
const UNTRACKED: u32 = 0;
/// Marks a history that the last step has made non-linearizable, or that is stuck.
const FAILED: u32 = 1 << 31;
/// No row has this word for a process.
const NO_PROCESS: u32 = u32::MAX;
/// The work for one round of a history, and for each possibility after it.
const WORK: u64 = 10 * work::CALL;
const WORK_PER_POSSIBILITY: u64 = work::CALL;
/// By mark.
const INTAKES: [Intake; 3] = [Intake::Plain, Intake::Renewed, Intake::Unrequested];

/// An object with more states is not searched for operations that only read.
const MAX_OBJECTS: usize = 64;

/// The most rows whose past is kept. Beyond them a succession may be missed, but none is made up.
const MAX_PASTS: usize = 1 << 20;

/// The histories of one stepper.
pub(crate) struct Clients {
    /// The index of the property.
    spec: usize,
    object: Result<Object, Stuck>,
    /// The fields that the operations depend on.
    fields: Fields,
    /// The requests that change no state of the object. It does not matter how many of them are
    /// abandoned.
    reads: Option<Vec<Datum>>,
    /// A word is 1 more than the number here, perhaps with [`FAILED`].
    histories: Interner<Result<History, Stuck>>,
    /// The word of the row in which runs start, if that is not the initial one.
    resumed: u32,
    calls: Interner<Result<Calls, Stuck>>,
    /// By these fields of a process before and after a round, and the mark.
    of_steps: FastMap<[u32; 3], u32>,
    /// By the calls of each process, and the word before.
    successors: FastMap<[u32; MAX_N + 1], u32>,
    service: Service,
    /// The pasts of the rows, until the runs have served all that they must. A row lacks an empty one.
    pasts: Option<FastMap<Box<[u32]>, Past>>,
}

/// Whether the step into this row of `n` processes violates `linearizable`.
#[inline]
pub(crate) fn has_failed(row: &[u32], n: usize) -> bool {
    row.get(n + 2).is_some_and(|word| word & FAILED != 0)
}

impl Clients {
    pub(super) fn new(set: &Setting<'_>) -> Option<Box<Clients>> {
        let spec = set.machine.algorithm().linearizable()?;
        let object =
            set.text.program().and_then(|program| Object::of(program.typed())).transpose()?;

        // A process that takes no round keeps the calls with number 0.
        let mut calls = Interner::default();
        calls.number(Ok(Calls::default()));
        Some(Box::new(Clients {
            spec,
            fields: object
                .as_ref()
                .map_or(Fields::ALL, |it| Fields::of(it.read_fields().iter().copied())),
            object,
            reads: None,
            histories: Interner::default(),
            resumed: UNTRACKED,
            calls,
            of_steps: FastMap::default(),
            successors: FastMap::default(),
            service: Service::default(),
            pasts: Some(FastMap::default()),
        }))
    }

    pub(super) fn fields(&self) -> Fields {
        self.fields
    }

    /// What the steps so far have served.
    pub(crate) fn service(&self) -> &Service {
        &self.service
    }

    /// Makes runs from an origin continue these rounds of `n` processes.
    pub(crate) fn resume(&mut self, n: usize, rounds: &[Vec<Calls>]) {
        self.resumed =
            self.word(self.object().and_then(|object| History::of_run(object, n, rounds)));
    }

    /// The word of the first row.
    pub(super) fn start(&mut self, set: &Setting<'_>) -> Result<u32, Stuck> {
        let first = History::new(self.object()?, set.n)?;
        if set.origin.is_some() {
            return Ok(self.resumed);
        }

        if self.reads.is_none() {
            let requests =
                set.requests.iter().filter_map(|request| Choices::of(Some(request)).request);
            self.reads = Some(reads(self.object()?, &Vec::from_iter(requests)).unwrap_or_default());
        }
        Ok(self.word(Ok(first)))
    }

    /// The value of the function `spec` for the step into `row`, if the history decides it.
    #[inline]
    pub(crate) fn verdict(
        stepper: &Stepper<'_>,
        spec: usize,
        row: &[u32],
    ) -> Option<Result<bool, Stuck>> {
        let clients = stepper.clients.as_ref().filter(|it| it.spec == spec)?;
        let word = Some(row[stepper.set.n + 2]).filter(|word| *word != UNTRACKED)?;
        Some(clients.history(word).map(History::is_linearizable))
    }

    /// The outcome `new` of an `update` with these arguments, with its mark. A request has no
    /// effect unless it `is_read`.
    #[inline]
    pub(super) fn marked(
        stepper: &mut Stepper<'_>,
        (old, new): (u32, u32),
        at: &Moment<'_>,
        mailbox: &Mailbox<Datum>,
        is_read: bool,
    ) -> u32 {
        let Some(mut clients) = stepper.clients.take() else { return new };
        let number = clients.calls(stepper, old, new);
        let matters = || {
            let before = vec![stepper.locals.value(old).clone(); at.n];
            let round = Round::led_by(
                at.coordinator,
                stepper.set.machine,
                at.parameters,
                at.round,
                &before,
            );
            let mut act = Act::new(Set::new(), at.coin, at.request.cloned());
            act.ties = mailbox.tape().map_or(vec![], |tape| tape.script());
            has_effect(round, at.id, &act, mailbox)
        };

        let calls = clients.calls.value(number).as_ref();
        let intake =
            calls.map_or(Intake::Plain, |calls| calls.intake(at.request, || is_read && matters()));
        stepper.clients = Some(clients);
        stepper
            .locals
            .marked(new, INTAKES.iter().take_while(|other| **other != intake).count() as u32)
    }

    /// Whether an operation starts in a round between these local states.
    #[inline]
    pub(super) fn has_start(stepper: &mut Stepper<'_>, old: u32, new: u32) -> bool {
        let Some(mut clients) = stepper.clients.take() else { return false };
        let number = clients.calls(stepper, old, new);
        let has_start = clients.calls.value(number).as_ref().is_ok_and(Calls::has_start);
        stepper.clients = Some(clients);
        has_start
    }

    /// Gives each of the `successors` of `row` its history, and removes the marks.
    pub(crate) fn track(stepper: &mut Stepper<'_>, row: &[u32], successors: &mut [u32]) {
        let Some(mut clients) = stepper.clients.take() else { return };
        let n = stepper.set.n;
        let is_tracked = row[n + 2] != UNTRACKED && !has_failed(row, n);
        let active = stepper.active(row).unwrap_or(0);
        let past = clients.pasts.as_ref().map(|pasts| pasts.get(row).copied().unwrap_or_default());

        let mut key = [0; MAX_N + 1];
        key[MAX_N] = row[n + 2];

        // Neighbouring successors mostly have the same calls. Without any, the history stays.
        let mut word = if is_tracked { row[n + 2] } else { UNTRACKED };
        let mut next_past = past;
        let mut last = [(NO_PROCESS, NO_PROCESS); MAX_N];
        for next in successors.chunks_mut(row.len()) {
            let mut differs = false;
            for p in members(active) {
                if last[p].0 != next[p] {
                    let marked = stepper.now(next[p]);
                    let calls = clients.calls(stepper, stepper.now(row[p]), marked);
                    differs |= std::mem::replace(&mut key[p], calls) != calls;

                    let plain = stepper.locals.marked(marked, 0);
                    last[p] = (
                        next[p],
                        if plain == marked { next[p] } else { stepper.moved(next[p], plain) },
                    );
                }
                next[p] = last[p].1;
            }

            if differs && is_tracked {
                word = clients.after(stepper, key);
                let calls = key[..n].iter().flat_map(|calls| clients.calls.value(*calls));
                next_past = past.map(|past| clients.service.record(past, calls));
            }
            next[n + 2] = word;
            clients.remember(next, next_past.unwrap_or_default());
        }

        clients.forget_pasts_if_served(&stepper.set);
        stepper.signals.spend(2 * work::LOOKUP * (successors.len() / row.len()) as u64);
        stepper.clients = Some(clients);
    }

    fn remember(&mut self, row: &[u32], past: Past) {
        let Some(pasts) = self.pasts.as_mut().filter(|_| past != Past::default()) else { return };
        if let Some(known) = pasts.get_mut(row) {
            *known = known.or(past);
        } else if pasts.len() < MAX_PASTS {
            pasts.insert(row.into(), past);
        }
    }

    fn forget_pasts_if_served(&mut self, set: &Setting<'_>) {
        let all = || kinds(given_request(set.machine.algorithm()));
        let service = &self.service;
        self.pasts.take_if(|_| {
            service.has_succession() && all().iter().all(|kind| service.has_answered(kind))
        });
    }

    /// The number of the calls in a round between these local states.
    fn calls(&mut self, stepper: &mut Stepper<'_>, old: u32, new: u32) -> u32 {
        let mark = stepper.locals.mark(new);
        let key =
            [stepper.locals.class(self.fields, old), stepper.locals.class(self.fields, new), mark];
        if let Some(known) = self.of_steps.get(&key) {
            return *known;
        }

        stepper.signals.spend(work::CALL);
        let (old, new) = (stepper.locals.value(old), stepper.locals.value(new));
        let calls = self.object().and_then(|object| Calls::of(object, old, new));
        let calls = calls.map(|calls| calls.with(INTAKES[mark as usize]));
        *self.of_steps.entry(key).or_insert(self.calls.number(calls))
    }

    fn after(&mut self, stepper: &Stepper<'_>, key: [u32; MAX_N + 1]) -> u32 {
        if let Some(known) = self.successors.get(&key) {
            return *known;
        }

        let calls = key[..stepper.set.n].iter().map(|calls| self.calls.value(*calls).clone());
        let calls: Result<Vec<Calls>, Stuck> = calls.collect();
        let reads = self.reads.as_deref().unwrap_or_default();
        let history = calls
            .and_then(|all| self.history(key[MAX_N])?.after(self.object()?, &all)?.without(reads));

        let size = history.as_ref().map_or(0, History::size);
        stepper
            .signals
            .spend(WORK + WORK_PER_POSSIBILITY * size.saturating_sub(MAX_OBJECTS) as u64);
        let word = self.word(history);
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
