//! Computes what a formula sees of a row: the values of its [atoms](crate::atoms).
//!
//! The value of an atom is cached by the fields that it reads, so a row costs look-ups.
//!
//! Example: for the atom `s[j].has_committed_of(&s[i])` and three processes, the observation is
//! nine truth values.

use super::Stepper;
use crate::atoms::{Argument, Atom, atoms};
use crate::error::is_panic;
use crate::footprint::Fields;
use crate::hash::members;
use crate::hash::{FastMap, Interner};
use crate::options::MAX_N;
use crate::work;
use heardof_core::machine::Subject;
use heardof_core::system::SystemData;
use heardof_core::{Datum, Pid, Sort};

/// The most values of atoms that are cached. The cache is emptied when it has more.
const MAX_CACHED: usize = 1 << 20;

/// In the place of the value of an atom that panics. A formula that has a verdict has not
/// evaluated it, and neither does the formula on another row with the same observation.
const PANICS: u32 = 2;

/// The atoms of some formulas, and their values so far. It belongs to one stepper.
pub(crate) struct Observer {
    atoms: Vec<Atom>,
    known: FastMap<[u64; 2], u32>,
    /// The values other than truth values. Their numbers follow [`PANICS`].
    values: Interner<Datum>,
}

/// The one or two rows that a formula speaks of.
#[derive(Clone, Copy)]
pub(crate) struct Rows<'a> {
    /// The row, or the one before the step.
    pub old: &'a [u32],
    /// The row after the step.
    pub new: Option<&'a [u32]>,
    /// The first local states.
    pub firsts: &'a [u32],
}

impl Rows<'_> {
    fn get(&self, system: usize) -> &[u32] {
        self.new.filter(|_| system == 1).unwrap_or(self.old)
    }
}

/// The untyped systems of some rows.
pub(crate) struct Systems(SystemData, Option<SystemData>);

impl Systems {
    /// Those of `rows`.
    pub(crate) fn of(stepper: &Stepper<'_>, Rows { old, new, firsts }: Rows<'_>) -> Systems {
        Systems(stepper.system(old, firsts), new.map(|new| stepper.system(new, firsts)))
    }

    /// What a formula is evaluated on.
    pub(crate) fn subject(&self) -> Subject<'_> {
        self.1.as_ref().map_or(Subject::State(&self.0), |new| Subject::Step(&self.0, new))
    }
}

impl Observer {
    /// For the specification functions with these numbers, if they have atoms.
    pub(crate) fn new(stepper: &Stepper<'_>, specs: &[usize]) -> Option<Observer> {
        let atoms = atoms(stepper.set.text.program().ok()?, specs)?;
        Some(Observer { atoms, known: FastMap::default(), values: Interner::default() })
    }

    /// Removes the atoms that read two states, and returns the fields that they read. Call it before
    /// the first observation.
    pub(crate) fn remove_pairs(&mut self) -> Fields {
        let pairs = self.atoms.extract_if(.., |atom| atom.lookups.len() > 1);
        pairs.flat_map(|atom| atom.lookups).fold(Fields::NONE, |all, it| all.union(it.fields))
    }

    /// Appends the observation of `rows` to `words`. All observations have the same length. `None`
    /// if the evaluator cannot tell the value of some atom.
    pub(crate) fn observe(
        &mut self,
        stepper: &mut Stepper<'_>,
        rows: Rows<'_>,
        words: &mut Vec<u32>,
    ) -> Option<()> {
        if self.known.len() > MAX_CACHED {
            self.known.clear();
        }
        let Observer { atoms, known, values } = self;
        let following = stepper.following();
        let mut systems = None;

        for (number, atom) in (0u64..).zip(atoms.iter()) {
            let mut domains = [1; 2];
            for (domain, argument) in domains.iter_mut().zip(&atom.arguments) {
                *domain = match argument {
                    Argument::Any => following,
                    Argument::Coordinator(system) => {
                        let round = stepper.round(rows.get(*system));
                        let leader = stepper.coordinator(round).ok()?.index();
                        1 << Some(leader).filter(|leader| *leader < stepper.set.n)?
                    }
                };
            }

            // A Byzantine coordinator keeps the class that no state has.
            let mut classes = [[u32::MAX; MAX_N]; 2];
            for (classes, lookup) in classes.iter_mut().zip(&atom.lookups) {
                for p in members(domains[lookup.argument] & following) {
                    let local = stepper.now(rows.get(lookup.system)[p]);
                    classes[p] = stepper.locals.class(lookup.fields, local);
                }
            }

            let round = if atom.is_timed { stepper.round(rows.old) as u64 } else { 0 };
            let arguments = [0, 1].map(|k| atom.lookups.get(k).map_or(0, |lookup| lookup.argument));
            let mut packed = Packed { words, is_small: atom.sort == Sort::Bool, room: 0 };
            for p in members(domains[0]) {
                for q in members(domains[1]) {
                    let ids = if atom.reads_ids { (p << 8 | q) as u64 } else { 0 };
                    let [a, b] = [0, 1].map(|k| u64::from(classes[k][[p, q][arguments[k]]]));
                    let key = [round << 32 | number << 16 | ids, a << 32 | b];

                    let value = match known.get(&key) {
                        Some(value) => *value,
                        None => {
                            let systems = systems.get_or_insert_with(|| Systems::of(stepper, rows));
                            let evaluate = || evaluated(stepper, atom, systems, [p, q], values);
                            let value = stepper.signals.fragment(evaluate)?;
                            *known.entry(key).or_insert(value)
                        }
                    };
                    packed.push(value);
                }
            }
            let instances = domains[0].count_ones() * domains[1].count_ones();
            stepper.signals.spend(work::LOOKUP * u64::from(instances));
        }
        Some(())
    }
}

/// The number of the value of an atom.
fn evaluated(
    stepper: &Stepper<'_>,
    atom: &Atom,
    systems: &Systems,
    processes: [usize; 2],
    values: &mut Interner<Datum>,
) -> Option<u32> {
    let program = stepper.set.text.program().ok()?;
    let count = atom.arguments.len();
    let processes = processes.map(Pid::new);

    let value = if atom.sort == Sort::Bool {
        atom.code.holds(program, systems.subject(), &processes[..count]).map(u32::from)
    } else {
        let processes = processes.map(Datum::Pid);
        let arguments = processes.each_ref().map(|process| (Sort::Pid, process));
        let value = atom.code.value(program, systems.subject(), &arguments[..count], &atom.sort);
        value.map(|value| PANICS + 1 + values.number(value))
    };
    value.map_or_else(|why| is_panic(&why).then_some(PANICS), Some)
}

/// Appends values to words: sixteen to a word if they have two bits.
struct Packed<'a> {
    words: &'a mut Vec<u32>,
    is_small: bool,
    /// How many more fit into the last word.
    room: u32,
}

impl Packed<'_> {
    #[inline]
    fn push(&mut self, value: u32) {
        match self.words.last_mut() {
            Some(word) if self.room > 0 => (*word, self.room) = (*word << 2 | value, self.room - 1),
            _ => {
                self.words.push(value);
                self.room = if self.is_small { 15 } else { 0 };
            }
        }
    }
}
