//! One round of the whole system: from a state to its successors, by the product of each process's
//! distinct outcomes.
//!
//! A state is a row of words: one for each process (the number of the pair first state, current
//! state), then the round, then the kernel of earlier rounds as a bit mask. Interchangeable
//! processes are kept sorted. A `Linearizable` algorithm has one more word: see [`Clients`].
//!
//! The outcomes of a process depend on its state and on the messages addressed to it, not on the
//! heard-of sets of other processes; so they are computed once for each such situation and cached.
//! Where the rule of the round relates processes to each other (`no_split`, say), the product is
//! taken step by step, carrying what each later process may still hear; see [`crate::joint`].
//!
//! Worked example: One-Third Rule, n = 4, three estimates 0 and one 1. Each process is sent the
//! same four messages, so all four have the same outcomes: stay, or take 0, or take and decide 0.
//! The 2^16 assignments become at most 3^4 products, and, the three equal processes being
//! interchangeable, 10 · 3 rows.

mod barrier;
mod classes;
mod clients;
mod copied;
mod draw;
mod forged;
mod late;
mod locals;
mod observer;
mod offers;
mod outcomes;
mod ready;
mod renaming;
mod seats;
mod shapes;
mod signed;
mod single;
mod situation;
mod tailored;

pub(crate) use clients::{Clients, has_failed};
pub(crate) use copied::{Copied, Numbers};
pub(crate) use draw::{Draw, Draws};
pub(crate) use late::has_limits;
pub(crate) use observer::{Observer, Rows, Systems};
pub(crate) use outcomes::{Choice, STUCK, distinct, going_on};
pub(crate) use seats::{Next, Outcomes, Seats, Summary};
pub(crate) use shapes::{Combinations, Shapes};
pub(crate) use single::{Failure, Single};
pub(crate) use situation::{Inboxes, Obstacle, Situation, Viewed};

pub(crate) use crate::fault::subsets;

use crate::fault::Fault;
use crate::footprint::{Dependence, Fields, RoundDependence};
use crate::hash::{FastMap, Interner};
use crate::limits::Signals;
use crate::options::MAX_N;
use crate::predicate::set_of;
use crate::text::Facts;
use heardof_core::machine::{Interpreted, Machine, Moment, Stuck};
use heardof_core::system::SystemData;
use heardof_core::typed::Effects;
use heardof_core::{Bounds, Datum, Phase, Pid};
use locals::Locals;
use situation::Situations;
use std::cell::Cell;
use std::rc::Rc;

/// What is fixed during an exploration.
#[derive(Clone, Copy)]
pub(crate) struct Setting<'m> {
    /// The algorithm: compiled or interpreted.
    pub machine: &'m dyn Machine,
    /// Its text, for parts of formulas.
    pub text: &'m Interpreted,
    /// What the text says about the state space.
    pub facts: &'m Facts,
    /// The number of processes.
    pub n: usize,
    /// The parameters.
    pub parameters: &'m Datum,
    /// The phases explored, where the text tells them apart.
    pub phases: usize,
    /// What may be forged.
    pub fault: &'m Fault,
    /// The ranges of the values in forged messages.
    pub bounds: &'m Bounds,
    /// What the application may ask a process for; nothing where no process looks at that.
    pub requests: &'m [Datum],
    /// The state in which runs start; `None`: in the initial states of their inputs.
    pub origin: Option<&'m SystemData>,
}

/// A stuck step: where and why.
#[derive(Clone, Debug)]
pub(crate) struct StuckAt {
    /// The process.
    pub process: Pid,
    /// Why.
    pub why: Stuck,
}

/// The steps of one setting, with everything remembered that comes up again.
pub(crate) struct Stepper<'m> {
    /// The setting.
    pub set: Setting<'m>,
    /// The rounds of a phase.
    pub rounds: usize,
    /// If the round number is not stored: the phases after which it starts again from zero.
    pub period: usize,
    /// What stops a step that takes long.
    pub(crate) signals: Signals<'m>,
    /// Local states.
    pub locals: Locals,
    /// Messages.
    pub messages: Interner<Datum>,
    forgeries: forged::Forgeries,
    procs: Interner<(u32, u32)>,
    halted: Vec<Option<bool>>,
    situations: Situations,
    updates: outcomes::Cache,
    pub(crate) seats: Seats,
    /// For each round of the phase.
    dependences: Vec<RoundDependence>,
    pub(crate) shapes: Shapes,
    pub(crate) classes: classes::Classes,
    all_choices: FastMap<[u64; 5], Rc<Vec<Choice>>>,
    admitted: FastMap<[u32; 5], bool>,
    waiting: ready::Cache,
    symmetry: Symmetry,
    pub(crate) clients: Option<Box<Clients>>,
}

/// Which processes are interchangeable.
struct Symmetry {
    /// By round: [`Stepper::told_apart`], once it is known.
    apart: Vec<Option<u64>>,
    renaming: Option<renaming::Renaming>,
    /// By round: the coordinator, once it is known.
    coordinators: Vec<Option<Pid>>,
}

const NOBODY: u32 = u32::MAX;

impl<'m> Stepper<'m> {
    /// Nothing remembered yet.
    pub(crate) fn new(set: Setting<'m>) -> Self {
        let rounds = set.machine.algorithm().rounds.len();
        let clients = Clients::new(&set);
        let dependence = |k: usize| {
            let known = set.facts.dependences.get(k).filter(|_| set.facts.shares_results);
            let mut known = known.copied().unwrap_or(RoundDependence::EVERYTHING);

            // The mark of an outcome depends on these fields too.
            let watched = clients.as_ref().map_or(Fields::NONE, |clients| clients.fields());
            known.update.fields = known.update.fields.union(watched);
            known.both.fields = known.both.fields.union(watched);
            known
        };
        Stepper {
            set,
            rounds,
            period: 1,
            signals: Signals::default(),
            locals: Locals::new(&set.machine.algorithm().state, clients.is_some()),
            messages: Interner::default(),
            forgeries: forged::Forgeries::new(&set),
            procs: Interner::default(),
            halted: vec![],
            situations: Situations::new(&set),
            updates: outcomes::Cache::default(),
            seats: Seats::default(),
            dependences: (0..rounds).map(dependence).collect(),
            shapes: Shapes::default(),
            classes: classes::Classes::default(),
            all_choices: FastMap::default(),
            admitted: FastMap::default(),
            waiting: ready::Cache::default(),
            symmetry: Symmetry {
                apart: vec![],
                renaming: renaming::Renaming::new(&set),
                coordinators: vec![],
            },
            clients,
        }
    }

    /// The words of a row.
    pub(crate) fn width(&self) -> usize {
        self.set.n + 2 + usize::from(self.clients.is_some())
    }

    /// The number of a process with this first and current state.
    pub(crate) fn proc(&mut self, first: u32, now: u32) -> u32 {
        self.procs.number((if self.set.facts.split { NOBODY } else { first }, now))
    }

    /// The processes that follow the text, as a mask.
    #[inline]
    pub(crate) fn following(&self) -> u64 {
        ((1 << self.set.n) - 1) & !self.set.fault.byzantine
    }

    /// The fields that the round before round `k` of the phase may change.
    pub(crate) fn written_before(&self, k: usize) -> Fields {
        self.dependences[(k + self.rounds - 1) % self.rounds].written
    }

    /// The fields in which two process numbers differ; all, if their first states do.
    #[inline]
    pub(crate) fn difference(&self, a: u32, b: u32) -> Fields {
        let (a, b) = (self.procs.value(a), self.procs.value(b));
        if a.0 == b.0 { self.locals.difference(a.1, b.1) } else { Fields::ALL }
    }

    /// A number that two process numbers share if and only if they agree on `fields`. All fields
    /// include the first state.
    #[inline]
    pub(crate) fn projected(&mut self, fields: Fields, proc: u32) -> u32 {
        if fields == Fields::ALL { proc } else { self.locals.class(fields, self.now(proc)) }
    }

    /// The current local state of a process number.
    #[inline]
    pub(crate) fn now(&self, proc: u32) -> u32 {
        self.procs.value(proc).1
    }

    fn first(&self, proc: u32) -> u32 {
        self.procs.value(proc).0
    }

    /// The round of a row as the text sees it: rounds that it does not tell apart have one number
    /// for each round of the phase.
    pub(crate) fn round(&self, row: &[u32]) -> usize {
        row[self.set.n] as usize
    }

    /// The kernel of a row; all processes if the kernel is not used.
    pub(crate) fn kernel(&self, row: &[u32]) -> u64 {
        if self.set.facts.uses_kernel {
            u64::from(row[self.set.n + 1])
        } else {
            (1 << self.set.n) - 1
        }
    }

    /// The round after `round`.
    pub(crate) fn next_round(&self, round: usize) -> usize {
        if self.set.facts.uses_round {
            round + 1
        } else {
            (round + 1) % (self.rounds * self.period)
        }
    }

    /// The processes that may not be renamed from `round` on.
    #[inline]
    pub(crate) fn told_apart(&mut self, round: usize) -> Result<u64, Stuck> {
        match self.symmetry.apart.get(round) {
            Some(Some(mask)) => Ok(*mask),
            _ => self.tell_apart(round),
        }
    }

    #[cold]
    fn tell_apart(&mut self, round: usize) -> Result<u64, Stuck> {
        let phases = if self.set.facts.uses_round { self.set.phases } else { 1 };
        let mask = self.set.facts.told_apart(
            self.set.machine,
            self.set.n,
            self.set.parameters,
            round,
            phases,
        )?;
        if self.symmetry.apart.len() <= round {
            self.symmetry.apart.resize(round + 1, None);
        }
        self.symmetry.apart[round] = Some(mask);
        Ok(mask)
    }

    /// The processes that stay in place when a row is sorted: those that must not be renamed, and
    /// Byzantine ones.
    pub(crate) fn placed(&mut self, round: usize) -> Result<u64, Stuck> {
        Ok(self.told_apart(round)? | self.set.fault.byzantine)
    }

    /// Sorts the interchangeable processes of a row, and renames the ids in their states.
    pub(crate) fn canonical(&mut self, row: &mut [u32]) -> Result<(), Stuck> {
        let apart = self.placed(self.round(row))?;
        sort_free(row, self.set.n, apart, self.set.facts.uses_kernel);
        self.rename(row);
        Ok(())
    }

    /// The coordinator of the phase of `round`.
    pub(crate) fn coordinator(&mut self, round: usize) -> Result<Pid, Stuck> {
        if let Some(Some(c)) = self.symmetry.coordinators.get(round) {
            return Ok(*c);
        }
        let phase = Phase::new(round / self.rounds);
        let c = self.set.machine.coordinator(phase, self.set.n, self.set.parameters)?;
        if self.symmetry.coordinators.len() <= round {
            self.symmetry.coordinators.resize(round + 1, None);
        }
        self.symmetry.coordinators[round] = Some(c);
        Ok(c)
    }

    /// A number that `round` shares with the rounds in which a function with this dependence has
    /// the same results. All of them are the same round of the phase.
    fn epoch(&mut self, round: usize, dependence: Dependence) -> Result<usize, Stuck> {
        // Every call of a function needs the coordinator, whether or not it reads it.
        let leader = self.coordinator(round)?.index();
        let step = round % self.rounds;

        Ok(if dependence.effects.intersects(Effects::ROUND | Effects::PHASE) {
            round
        } else if dependence.effects.contains(Effects::COORDINATOR) {
            step + self.rounds * leader
        } else {
            step
        })
    }

    fn moment(
        &mut self,
        p: Pid,
        round: usize,
        Draw { coin, request }: Draw,
    ) -> Result<Moment<'m>, Stuck> {
        let coordinator = self.coordinator(round)?;
        let (n, phase, parameters) =
            (self.set.n, Phase::new(round / self.rounds), self.set.parameters);
        let request = request.checked_sub(1).and_then(|k| self.set.requests.get(k));
        Ok(Moment {
            id: p,
            n,
            round,
            phase,
            coordinator,
            parameters,
            coin,
            request,
            drew: Cell::new(false),
        })
    }

    /// The first local state of `p` with this input.
    pub(crate) fn init(&mut self, p: Pid, input: &Datum) -> Result<u32, Stuck> {
        let mut first = None;
        for request in 0..=self.set.requests.len() {
            let moment = self.moment(p, 0, Draw { coin: false, request })?;
            let state = self.set.machine.init(input, &moment)?;
            if moment.drew.get() || first.as_ref().is_some_and(|first| *first != state) {
                // They would be those of the first round as well.
                return Err(Stuck::Sort(
                    "the initial state depends on a coin or on a request, which is not explored"
                        .into(),
                ));
            }
            first = Some(state);
        }
        let state = first.ok_or_else(|| Stuck::Sort("no initial state".into()))?;
        Ok(self.locals.number(state))
    }

    /// The row in which runs from these inputs start, and the first local states. With an origin,
    /// the inputs are not read.
    pub(crate) fn start(&mut self, inputs: &[Datum]) -> Result<(Vec<u32>, Vec<u32>), Stuck> {
        self.start_from(inputs, self.set.origin)
    }

    /// The same with this origin.
    pub(crate) fn start_from(
        &mut self,
        inputs: &[Datum],
        origin: Option<&SystemData>,
    ) -> Result<(Vec<u32>, Vec<u32>), Stuck> {
        let (n, facts) = (self.set.n, self.set.facts);
        let (mut row, mut firsts) = (vec![0; self.width()], vec![]);
        for p in 0..n {
            let (first, now) = match origin {
                Some(state) => (
                    self.locals.number(state.first[p].clone()),
                    self.locals.number(state.now[p].clone()),
                ),
                None => self.init(Pid::new(p), &inputs[p]).map(|local| (local, local))?,
            };
            firsts.push(first);
            row[p] = self.proc(first, now);
        }
        let round = origin.map_or(0, |state| state.round);
        row[n] = if facts.uses_round { round } else { round % (self.rounds * self.period) } as u32;
        if facts.uses_kernel {
            row[n + 1] = origin.map_or((1 << n) - 1, |state| {
                state.kernel.iter().fold(0, |mask, p| mask | 1 << p.index())
            });
        }
        if let Some(clients) = &mut self.clients {
            row[n + 2] = clients.start(&Setting { origin, ..self.set })?;
        }
        Ok((row, firsts))
    }

    /// The untyped system of a row.
    pub(crate) fn system(&self, row: &[u32], firsts: &[u32]) -> SystemData {
        let n = self.set.n;
        let first = |k: usize| if self.set.facts.split { firsts[k] } else { self.first(row[k]) };
        SystemData {
            now: row[..n].iter().map(|proc| self.locals.value(self.now(*proc)).clone()).collect(),
            first: (0..n).map(|k| self.locals.value(first(k)).clone()).collect(),
            round: self.round(row),
            parameters: self.set.parameters.clone(),
            kernel: set_of(self.kernel(row)),
            byzantine: set_of(self.set.fault.byzantine),
        }
    }

    /// The row of the processes after a step: number `k` of a row with a new local state.
    pub(crate) fn moved(&mut self, proc: u32, local: u32) -> u32 {
        if local == STUCK {
            return STUCK;
        }
        let first = self.first(proc);
        self.procs.number((first, local))
    }
}

/// Sorts the words of the processes outside `apart`, with their kernel bits if these matter.
#[inline]
pub(crate) fn sort_free(row: &mut [u32], n: usize, apart: u64, with_kernel: bool) {
    if (!apart & ((1 << n) - 1)).count_ones() < 2 {
        return;
    }
    let (mut free, mut count) = ([0; MAX_N], 0);
    for p in (0..n).filter(|p| apart >> p & 1 == 0) {
        free[count] = p;
        count += 1;
    }
    let bit = |row: &[u32], p: usize| if with_kernel { row[n + 1] >> p & 1 } else { 0 };
    // By insertion: there are few, and they come nearly sorted.
    for sorted in 1..count {
        for k in (1..=sorted).rev() {
            let (p, q) = (free[k - 1], free[k]);
            if (row[p], bit(row, p)) <= (row[q], bit(row, q)) {
                break;
            }
            row.swap(p, q);
            if bit(row, p) != bit(row, q) {
                row[n + 1] ^= 1 << p | 1 << q;
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn subsets_are_all_subsets() {
        assert_eq!(subsets(0b101).collect::<Vec<_>>(), [0, 0b001, 0b100, 0b101]);
        assert_eq!(subsets(0).count(), 1);
        assert_eq!(subsets(0b1_0110_1001).count(), 32);
    }

    #[test]
    fn sorting_keeps_told_apart_processes_and_moves_kernel_bits_along() {
        let mut row = [9, 5, 7, 3, 0, 0b0110];
        sort_free(&mut row, 4, 0b0001, true);
        assert_eq!(row, [9, 3, 5, 7, 0, 0b1100]);
        let mut row = [9, 5, 7, 3, 0, 0];
        sort_free(&mut row, 4, 0, false);
        assert_eq!(row, [3, 5, 7, 9, 0, 0]);
        // Of equal words those outside the kernel come first.
        let mut row = [2, 1, 1, 1, 0, 0b0011];
        sort_free(&mut row, 4, 0, true);
        assert_eq!(row, [1, 1, 1, 2, 0, 0b1100]);
    }
}
