//! A cache of verdicts, keyed by the data that they depend on.
//!
//! A verdict on a part of a formula depends on the part, the words of at most two processes, and
//! perhaps the round and the first states. The last two change rarely, so they choose a page; the
//! rest is a key of two numbers within it.

use crate::hash::{FastMap, Interner};
use heardof_core::machine::Stuck;

/// Verdicts kept from one exploration to the next.
const KEPT: usize = 1 << 20;

/// A part of a formula, for certain processes, and their words.
pub(crate) type Key = (u64, u64);

/// The class of a process that is interchangeable with others.
pub(crate) const EVERYBODY: u32 = 0xffff;
/// The class of the second process of a pair when it is the first.
pub(crate) const SAME: u32 = 0xfffe;

/// The key of a verdict of `table` on processes of these classes with these words.
pub(crate) fn key(table: usize, classes: (u32, u32), words: (u32, u32)) -> Key {
    (
        (table as u64) << 32 | u64::from(classes.0) << 16 | u64::from(classes.1),
        u64::from(words.0) << 32 | u64::from(words.1),
    )
}

/// In the place of the first states or the round of a page whose verdicts do not depend on them.
const ANY: u32 = u32::MAX;

/// All verdicts.
#[derive(Default)]
pub(crate) struct Verdicts {
    firsts: Interner<Vec<u32>>,
    /// The number of the present first states.
    first: u32,
    /// Numbers the pages by their first states and their round.
    numbers: Interner<(u32, u32)>,
    /// The round that was asked for last, and its pages.
    last: Option<(usize, [usize; 3])>,
    pages: Vec<FastMap<Key, bool>>,
}

impl Verdicts {
    /// From now on these are the first states: equal ones, equal verdicts.
    pub(crate) fn begin(&mut self, firsts: Vec<u32>) {
        if self.pages.iter().map(FastMap::len).sum::<usize>() > KEPT {
            // Verdicts on whole formulas refer to the numbers of first states.
            *self = Verdicts { firsts: std::mem::take(&mut self.firsts), ..Verdicts::default() };
        }
        (self.first, self.last) = (self.firsts.number(firsts), None);
    }

    /// The number of the present first states.
    pub(crate) fn firsts(&self) -> u32 {
        self.first
    }

    /// The page of each [`Scope`](crate::footprint::Scope) in a round.
    #[inline]
    pub(crate) fn pages(&mut self, round: usize) -> [usize; 3] {
        if let Some((_, pages)) = self.last.filter(|(last, _)| *last == round) {
            return pages;
        }
        let pages = [(ANY, ANY), (ANY, round as u32), (self.first, round as u32)]
            .map(|page| self.numbers.number(page) as usize);
        self.pages.resize_with(self.numbers.values().len(), FastMap::default);
        self.last = Some((round, pages));
        pages
    }

    /// The verdict under a key of a page, if known.
    #[inline]
    pub(crate) fn get(&self, (page, key): (usize, Key)) -> Option<bool> {
        self.pages[page].get(&key).copied()
    }

    /// Keeps a verdict.
    pub(crate) fn keep(&mut self, (page, key): (usize, Key), verdict: bool) {
        self.pages[page].insert(key, verdict);
    }

    /// The verdict under a key of a page. If it is not known, `evaluate` gives it.
    #[inline]
    pub(crate) fn get_or(
        &mut self,
        at: (usize, Key),
        evaluate: impl FnOnce() -> Result<bool, Stuck>,
    ) -> Result<bool, Stuck> {
        self.get(at).map_or_else(|| evaluate().inspect(|verdict| self.keep(at, *verdict)), Ok)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn verdicts_are_told_apart_by_all_that_they_depend_on() {
        let mut verdicts = Verdicts::default();
        let base = key(3, (EVERYBODY, 0), (5, 7));
        let others = [
            key(4, (EVERYBODY, 0), (5, 7)),
            key(3, (0, EVERYBODY), (5, 7)),
            key(3, (EVERYBODY, 0), (7, 5)),
        ];
        verdicts.begin(vec![1, 2]);
        let pages = verdicts.pages(0);
        for page in pages {
            assert_eq!(verdicts.get((page, base)), None);
            verdicts.keep((page, base), true);
            assert!(others.iter().all(|other| verdicts.get((page, *other)).is_none()));
        }
        let known = |verdicts: &mut Verdicts, round| {
            verdicts.pages(round).map(|page| verdicts.get((page, base)).is_some())
        };
        assert_eq!(known(&mut verdicts, 1), [true, false, false]);
        assert_eq!(known(&mut verdicts, 0), [true, true, true]);
        verdicts.begin(vec![1, 3]);
        assert_eq!(known(&mut verdicts, 0), [true, true, false]);
        verdicts.begin(vec![1, 2]);
        assert_eq!(verdicts.pages(0), pages);
    }

    #[test]
    fn what_is_kept_is_bounded() {
        let mut verdicts = Verdicts::default();
        verdicts.begin(vec![]);
        let [page, ..] = verdicts.pages(0);
        for k in 0..=KEPT as u32 {
            verdicts.keep((page, key(0, (0, 0), (k, 0))), true);
        }
        verdicts.begin(vec![]);
        let [page, ..] = verdicts.pages(0);
        assert_eq!(verdicts.get((page, key(0, (0, 0), (0, 0)))), None);
    }
}
