//! Keeps the histories of late messages from multiplying the states of a search that need not be
//! exhaustive.
//!
//! Few runs send the same messages, so hardly any two reach the same state. But an old message
//! matters only as something that may still arrive. So a state is *new* only if its processes, apart
//! from their histories, are in states that were not visited together, or if one of them has sent a
//! message that it had sent in none of these visits.
//!
//! Many rounds ignore old messages, because these have an old term or nonce. Such a round is *closed*
//! once late messages have long made no difference in it. Its history then does not count, and only a
//! sample of its states gets late messages.
//!
//! Example: three visits with the histories {a}, {b} and {a, b} count as two.
//!
//! Source: N. Lipovetzky, H. Geffner: Width and serialization of classical planning problems. ECAI
//! 2012.

use crate::footprint::Fields;
use crate::hash::{FastMap, Interner, States};
use crate::joint::Numbered;
use crate::options::MAX_N;
use crate::step::Stepper;
use crate::work;
use heardof_core::ir::adversary::Extension;
use heardof_core::{Datum, Pid};

/// A set of sent messages, by their numbers modulo 128. A collision only skips more states.
type Messages = u128;

/// A round is closed after so many states in which late messages make no difference.
const TRIALS_TO_CLOSE: u32 = 200;

/// In a closed round, one in so many states gets late messages.
const SAMPLING_INTERVAL: u32 = 64;

/// What late messages have done in a round of the phase.
#[derive(Clone, Copy, PartialEq)]
enum Effect {
    /// Nothing, in so many states that have some.
    Unseen(u32),
    /// Nothing for long. So many states have followed.
    Closed(u32),
    /// They have led to another successor.
    Seen,
}

/// The visits of one search.
pub(super) struct Histories {
    extension: Extension,
    /// The field of the history of each round.
    fields: Vec<Fields>,
    others: Fields,
    /// For each round of the phase.
    effects: Vec<Effect>,
    /// States count as the same after so many rounds.
    period: u32,
    /// Each message with its round and its receiver.
    numbers: Interner<(usize, Pid, Datum)>,
    /// By round and class of its history.
    of_rounds: FastMap<(usize, u32), Messages>,
    /// By local state: its class apart from the histories, and these.
    of_locals: Vec<Option<(u32, Messages)>>,
    /// The visited rows, with classes in the place of processes.
    visited: States,
    /// For each of them and each process: the messages of all visits.
    sent: Vec<Messages>,
}

impl Histories {
    /// `None` if no message is late. If `is_timeless`, states of different phases count as the same
    /// if they have the same coordinator.
    pub(super) fn new(stepper: &Stepper<'_>, is_timeless: bool) -> Option<Histories> {
        let algorithm = stepper.set.machine.algorithm();
        let extension = Extension::of(algorithm).filter(Extension::has_late_messages)?;
        let select = |test: &dyn Fn(&str) -> bool| {
            Fields::of(algorithm.fields.iter().map(|field| test(field.name)))
        };

        let names = extension.histories();
        let phases = if stepper.set.facts.uses_coordinator { stepper.set.n } else { 1 };
        Some(Histories {
            fields: names.iter().map(|history| select(&|name| name == history)).collect(),
            others: select(&|name| names.iter().all(|history| name != history)),
            effects: vec![Effect::Unseen(0); names.len()],
            period: if is_timeless { (phases * stepper.rounds) as u32 } else { u32::MAX },
            extension,
            numbers: Interner::default(),
            of_rounds: FastMap::default(),
            of_locals: vec![],
            visited: States::new(stepper.width()),
            sent: vec![],
        })
    }

    /// Whether `row` is new.
    pub(super) fn is_new(&mut self, stepper: &mut Stepper<'_>, row: &[u32]) -> bool {
        let n = stepper.set.n;
        let (key, messages) = self.split(stepper, row);
        self.visited.get(&key[..row.len()]).is_none_or(|visit| {
            self.sent[visit * n..][..n].iter().zip(messages).any(|(known, own)| own & !known != 0)
        })
    }

    /// Records a visit of `row`.
    pub(super) fn visit(&mut self, stepper: &mut Stepper<'_>, row: &[u32]) {
        let n = stepper.set.n;
        let (key, messages) = self.split(stepper, row);
        let (visit, _) = self.visited.insert(&key[..row.len()]);

        self.sent.resize(self.visited.len() * n, 0);
        self.sent[visit * n..][..n].iter_mut().zip(messages).for_each(|(known, own)| *known |= own);
    }

    /// Whether the successors of `row` should include those with late messages.
    pub(super) fn wants_late(
        &mut self,
        stepper: &mut Stepper<'_>,
        row: &[u32],
        firsts: &[u32],
        rule: &Numbered,
    ) -> bool {
        let k = stepper.round(row) % stepper.rounds;
        let before = self.effects[k];
        match &mut self.effects[k] {
            Effect::Seen => return true,
            Effect::Closed(states) => {
                *states += 1;
                if !states.is_multiple_of(SAMPLING_INTERVAL) {
                    return false;
                }
            }
            Effect::Unseen(_) => {}
        }
        if !stepper.offers_late(row) {
            return false;
        }

        let [with, without] = [true, false].map(|is_late| {
            let covered = stepper
                .if_late(is_late, |stepper| stepper.successors(row, firsts, rule, &mut |_, _| {}));
            covered.ok().map(|covered| covered.products)
        });
        self.effects[k] = match before {
            _ if with != without => Effect::Seen,
            Effect::Unseen(TRIALS_TO_CLOSE) => Effect::Closed(0),
            Effect::Unseen(trials) => Effect::Unseen(trials + 1),
            _ => self.effects[k],
        };
        with != without
    }

    /// The rounds that are closed, as a mask.
    pub(super) fn closed_rounds(&self) -> u64 {
        let bit =
            |(k, effect): (usize, &Effect)| u64::from(matches!(effect, Effect::Closed(_))) << k;
        self.effects.iter().enumerate().map(bit).sum()
    }

    /// Whether the field with this name is the history of a closed round.
    pub(super) fn is_ignored(&self, field: &str) -> bool {
        let round = self.extension.histories().iter().position(|history| history == field);
        round.is_some_and(|k| self.closed_rounds() >> k & 1 == 1)
    }

    /// The same without its visits. The caller needs that whenever the closed rounds change.
    pub(super) fn unvisited(self, width: usize) -> Histories {
        let (numbers, of_rounds, of_locals, sent) = Default::default();
        Histories { numbers, of_rounds, of_locals, visited: States::new(width), sent, ..self }
    }

    fn split(
        &mut self,
        stepper: &mut Stepper<'_>,
        row: &[u32],
    ) -> ([u32; MAX_N + 3], [Messages; MAX_N]) {
        stepper.signals.spend(work::LOOKUP);
        let mut key = [0; MAX_N + 3];
        let mut messages = [0; MAX_N];

        key[..row.len()].copy_from_slice(row);
        key[stepper.set.n] %= self.period;
        for p in 0..stepper.set.n {
            (key[p], messages[p]) = self.of_local(stepper, stepper.now(row[p]));
        }
        (key, messages)
    }

    fn of_local(&mut self, stepper: &mut Stepper<'_>, local: u32) -> (u32, Messages) {
        if let Some(Some(known)) = self.of_locals.get(local as usize) {
            return *known;
        }

        let mut messages = 0;
        for (k, field) in self.fields.iter().enumerate() {
            if matches!(self.effects[k], Effect::Closed(_)) {
                continue;
            }

            let class = stepper.locals.class(*field, local);
            messages |= *self.of_rounds.entry((k, class)).or_insert_with(|| {
                let sent = self.extension.sent(k, stepper.locals.value(local)).into_iter();
                let numbers = sent.map(|(q, m)| self.numbers.number((k, q, m.clone())));
                numbers.fold(0, |all, number| all | 1 << (number % Messages::BITS))
            });
        }

        let parts = (stepper.locals.class(self.others, local), messages);
        self.of_locals.resize(stepper.locals.count(), None);
        self.of_locals[local as usize] = Some(parts);
        parts
    }
}
