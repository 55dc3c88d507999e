//! Random values of any sort, for generated requests.
//!
//! Numbers and collections are mostly small, so that values collide. Example:
//! `Op { key: u64, value: Option<String> }` gives `Op { key: 1, value: Some("text-0") }`.

use crate::datum::{Datum, Sort, leak_names};
use crate::{Phase, Pid};
use std::sync::Arc;

/// Most numbers are below this bound, and so is the length of every collection.
const SMALL: u64 = 4;
/// One number in eight is drawn below this bound instead. Every word can hold it.
const LARGE: u64 = 100;

impl Sort {
    /// A random value for a system of `n` processes. `below(k)` must return a random number in
    /// `0..k`. `None` if the drawn value would contain an enum without variants.
    pub fn draw(&self, n: usize, below: &mut dyn FnMut(u64) -> u64) -> Option<Datum> {
        if let Some(element) = self.as_sequence() {
            let len = self.array_len().unwrap_or_else(|| below(SMALL) as usize);
            return draw_each(std::iter::repeat_n(element, len), n, below).map(Datum::sequence);
        }
        if let Some(role) = self.as_roles() {
            return Some(self.assigning(&crate::roles::draw(role, n, below)?));
        }
        Some(match self {
            Sort::Unit => Datum::Unit,
            Sort::Bool => Datum::Bool(below(2) == 1),
            Sort::Nat => Datum::Nat(number(below)),
            Sort::Word(_) => {
                let (size, is_negative) = (i128::from(number(below)), below(2) == 1);
                self.number(-size).filter(|_| is_negative).or_else(|| self.number(size))?
            }
            Sort::Text => Datum::Text(format!("text-{}", number(below)).into()),
            Sort::Pid => Datum::Pid(Pid::new(below(n as u64) as usize)),
            Sort::Phase => Datum::Phase(Phase::new(number(below) as usize)),
            Sort::Tuple(sorts) => Datum::tuple(draw_each(sorts.iter(), n, below)?),
            Sort::Option(_) if below(SMALL) == 0 => Datum::NONE,
            Sort::Option(inner) => Datum::some(inner.draw(n, below)?),
            Sort::Set(element) => Datum::set(draw_each(
                std::iter::repeat_n(&**element, below(SMALL) as usize),
                n,
                below,
            )?),
            Sort::Map(key, value) => {
                let entries =
                    (0..below(SMALL)).map(|_| Some((key.draw(n, below)?, value.draw(n, below)?)));
                Datum::map(entries.collect::<Option<_>>()?)
            }
            Sort::Struct(name, fields) => Datum::Struct(
                name,
                leak_names(fields),
                Arc::new(draw_each(fields.iter().map(|(_, sort)| sort), n, below)?),
            ),
            Sort::Enum(_, variants) => {
                let index = below(variants.len().max(1) as u64) as usize;
                let (name, fields) = variants.get(index)?;
                let values = draw_each(fields.iter().map(|(_, sort)| sort), n, below)?;
                Datum::Variant(index as u32, name, leak_names(fields), Arc::new(values))
            }
        })
    }
}

fn number(below: &mut dyn FnMut(u64) -> u64) -> u64 {
    let bound = if below(8) == 0 { LARGE } else { SMALL };
    below(bound)
}

fn draw_each<'s>(
    sorts: impl Iterator<Item = &'s Sort>,
    n: usize,
    below: &mut dyn FnMut(u64) -> u64,
) -> Option<Vec<Datum>> {
    sorts.map(|sort| sort.draw(n, below)).collect()
}

#[cfg(test)]
mod tests {
    use crate::{Datum, Map, Phase, Pid, Set, Value};
    use rand_xoshiro::SplitMix64;
    use rand_xoshiro::rand_core::{RngCore, SeedableRng};
    use std::collections::BTreeSet;

    /// How many different values of `T` a hundred draws give. Each must be a `T`, and parse from
    /// its text.
    fn distinct<T: Value>() -> usize {
        let mut random = SplitMix64::seed_from_u64(0);
        let mut below = |bound: u64| random.next_u64() % bound;
        let drawn: BTreeSet<Datum> =
            (0..100).map(|_| T::sort().draw(3, &mut below).expect("the sort has values")).collect();
        for datum in &drawn {
            assert_eq!(T::from_datum(datum).map(|value| value.to_datum()).as_ref(), Some(datum));
            assert_eq!(Datum::parse(&datum.to_string(), &T::sort()).ok().as_ref(), Some(datum));
        }
        drawn.len()
    }

    #[test]
    fn values_have_their_sort_and_vary() {
        assert_eq!([distinct::<()>(), distinct::<Option<bool>>(), distinct::<Pid>()], [1, 3, 3]);
        let counts = [
            distinct::<i32>(),
            distinct::<(u8, Phase)>(),
            distinct::<Vec<String>>(),
            distinct::<Map<usize, Set<Pid>>>(),
        ];
        assert!(counts.iter().all(|count| *count > 8), "{counts:?}");
    }
}
