//! The local states of a layer that some formulas cannot tell apart.
//!
//! A formula sees a process through the fields that it reads, and through its [atoms](crate::atoms)
//! if it has some. So it is evaluated once for each combination of classes, on their representatives.
//!
//! Example: `s.count(|i| 2 * s[i].grants.len() > n) <= 1` has two classes for each process.

use super::effort::{self, Stop};
use super::moves::{Tools, VIOLATES};
use crate::footprint::Fields;
use crate::hash::FastMap;
use crate::injected_bug::{Bug, injected};
use crate::step::{Observer, Rows};

/// What some formulas see of a process.
pub(crate) struct Lens {
    /// All fields that they read.
    fields: Fields,
    /// The atoms that read one state, and the fields that matter besides them.
    atoms: Option<(Observer, Fields)>,
}

/// For each process and word, the word of a state that looks the same.
pub(crate) struct Classes(Vec<FastMap<u32, u32>>);

impl Classes {
    /// The representative of a word, whatever its mark.
    #[inline]
    pub(crate) fn of(&self, p: usize, word: u32) -> u32 {
        self.0[p][&(word & !VIOLATES)]
    }
}

impl Lens {
    /// For the functions `specs` of one state, and for code that reads the `further` fields.
    pub(crate) fn new(tools: &Tools<'_, '_, '_>, specs: &[usize], further: Fields) -> Lens {
        let fields =
            specs.iter().map(|spec| tools.judge.fields(*spec)).fold(further, Fields::union);
        let atoms = Observer::new(tools.stepper, specs).map(|mut observer| {
            let of_pairs = observer.remove_pairs();
            (observer, of_pairs.union(further))
        });
        Lens { fields, atoms }
    }

    /// For parts of the function `spec`, which its atoms do not determine.
    pub(crate) fn of_fields(tools: &Tools<'_, '_, '_>, spec: usize) -> Lens {
        Lens { fields: tools.judge.fields(spec), atoms: None }
    }

    /// The classes of the `words` of each process, before `round`.
    pub(crate) fn classes(
        &mut self,
        tools: &mut Tools<'_, '_, '_>,
        words: &[Vec<u32>],
        round: usize,
    ) -> Result<Classes, Stop> {
        let mut all = vec![];
        for (p, words) in words.iter().enumerate() {
            tools.effort.spend(effort::ROW * words.len() as u64)?;
            let mut by_fields = FastMap::<u32, u32>::default();
            let mut by_view = FastMap::<Vec<u32>, u32>::default();
            let mut classes = FastMap::default();

            for word in words.iter().map(|word| word & !VIOLATES) {
                let class = tools.stepper.locals.class(self.fields, tools.stepper.now(word));
                let representative = *by_fields.entry(class).or_insert_with(|| {
                    let view = self.view(tools, (p, word), round);
                    view.map_or(word, |view| *by_view.entry(view).or_insert(word))
                });
                classes.insert(word, representative);
            }
            all.push(classes);
        }
        Ok(Classes(all))
    }

    /// What the atoms show of process `p` in the state `word`, if they are known.
    fn view(
        &mut self,
        tools: &mut Tools<'_, '_, '_>,
        (p, word): (usize, u32),
        round: usize,
    ) -> Option<Vec<u32>> {
        let (observer, fields) = self.atoms.as_mut()?;
        let fields = if injected(Bug::ProjectionTooCoarse) { Fields::NONE } else { *fields };
        let mut view = vec![tools.stepper.locals.class(fields, tools.stepper.now(word))];

        // Each of these atoms reads one state, so the other processes only fill the row.
        let mut row = tools.row(&[], round);
        row[p] = word;
        let rows = Rows { old: &row, new: None, firsts: &tools.firsts };
        observer.observe(tools.stepper, rows, &mut view)?;
        Some(view)
    }
}
