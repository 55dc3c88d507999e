//! The fields that a digest has covered. They tell another type of state from another value.
//!
//! For example, `Account { sum: 5 }` and `Account { sum: 5, limit: 100 }` have different digests,
//! but their layouts are not comparable, so neither replica has diverged.

use std::collections::BTreeMap;
use std::fmt;
use std::str::FromStr;

/// How many fields a layout keeps. It keeps those with the least hashes, so that the order of a
/// hash map does not matter.
const MAX_FIELDS: usize = 512;
const PATH_BITS: u32 = 23;
const NAME_BITS: u32 = 16;
/// The length of a field in hexadecimal: `path │ name │ is used`.
const DIGITS: usize = 10;

/// Whether a field was non-empty anywhere, by the hashes of its struct's path and of its name.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub(crate) struct Layout(BTreeMap<(u32, u16), bool>);

impl Layout {
    pub(crate) fn add(&mut self, path: u64, name: u64, is_used: bool) {
        *self.0.entry(key(path, name)).or_default() |= is_used;
        if self.0.len() > MAX_FIELDS {
            self.0.pop_last();
        }
    }

    /// Whether different digests with these layouts prove that the values differ.
    pub(crate) fn is_comparable(&self, other: &Layout) -> bool {
        !self.uses_more_than(other) && !other.uses_more_than(self)
    }

    /// Whether it has the struct at this path, but without this field.
    pub(crate) fn lacks(&self, path: u64, name: u64) -> bool {
        self.lacks_key(key(path, name))
    }

    fn lacks_key(&self, key @ (path, _): (u32, u16)) -> bool {
        let cut_after = self.0.keys().next_back().filter(|_| self.0.len() == MAX_FIELDS);
        let has_struct = self.0.range((path, 0)..=(path, u16::MAX)).next().is_some();
        let is_cut = cut_after.is_some_and(|last| key > *last);
        has_struct && !is_cut && !self.0.contains_key(&key)
    }

    /// Whether a field has a value here, and the other side has its struct without it.
    fn uses_more_than(&self, other: &Layout) -> bool {
        self.0.iter().any(|(key, is_used)| *is_used && other.lacks_key(*key))
    }
}

fn key(path: u64, name: u64) -> (u32, u16) {
    ((path % (1 << PATH_BITS)) as u32, name as u16)
}

/// One word.
impl fmt::Display for Layout {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if self.0.is_empty() {
            return f.write_str("-");
        }

        self.0.iter().try_for_each(|(&(path, name), &is_used)| {
            let key = u64::from(path) << NAME_BITS | u64::from(name);
            write!(f, "{:0DIGITS$x}", key << 1 | u64::from(is_used))
        })
    }
}

impl FromStr for Layout {
    type Err = ();
    fn from_str(word: &str) -> Result<Layout, ()> {
        let mut layout = Layout::default();
        let mut rest = if word == "-" { "" } else { word };
        while !rest.is_empty() {
            let (digits, after) = rest.split_at_checked(DIGITS).ok_or(())?;
            let field = u64::from_str_radix(digits, 16).map_err(drop)?;
            layout.add(field >> 1 >> NAME_BITS, field >> 1, field & 1 == 1);
            rest = after;
        }
        Ok(layout)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_layout_that_is_cut_short_stays_comparable() {
        let mut one = Layout::default();
        (0..2 * MAX_FIELDS as u64).for_each(|name| one.add(u64::MAX, name, true));
        let mut other = one.clone();
        other.add(1, 0, false);

        assert_eq!([one.0.len(), other.0.len()], [MAX_FIELDS; 2]);
        assert!(one.is_comparable(&other));
        for layout in [one, other, Layout::default()] {
            assert_eq!(layout.to_string().parse(), Ok(layout));
        }
        assert_eq!("12é".parse::<Layout>(), Err(()));
    }
}
