//! The largest magnitude of a number in a value. For example, that of `Move(3, -7)` is 7.

use heardof_core::Value;
use heardof_core::named::{Composite, FieldSink, ForVariant, Writer};

#[inline]
pub(super) fn largest(value: &impl Value) -> u64 {
    value.heardof_write(Largest(0))
}

struct Largest(u64);

impl Writer for Largest {
    type Output = u64;

    #[inline]
    fn unit(self) -> u64 {
        0
    }

    #[inline]
    fn boolean(self, _: bool) -> u64 {
        0
    }

    #[inline]
    fn unsigned(self, value: u64) -> u64 {
        value
    }

    #[inline]
    fn signed(self, value: i64) -> u64 {
        value.unsigned_abs()
    }

    #[inline]
    fn text(self, _: &str) -> u64 {
        0
    }

    #[inline]
    fn option<T: Value>(self, value: Option<&T>) -> u64 {
        value.map_or(0, largest)
    }

    fn array<T: Value>(self, elements: &[T]) -> u64 {
        self.list(elements.iter())
    }

    fn list<'a, T: Value>(self, elements: impl Iterator<Item = &'a T>) -> u64 {
        elements.map(largest).fold(0, u64::max)
    }

    fn map<'a, K: Value, V: Value>(self, pairs: impl Iterator<Item = (&'a K, &'a V)>) -> u64 {
        pairs.map(|(key, value)| largest(key).max(largest(value))).fold(0, u64::max)
    }

    #[inline]
    fn composite<T: Composite>(self, value: &T) -> u64 {
        T::for_variant(value.variant(), InFields(value))
    }
}

struct InFields<'a, T>(&'a T);

impl<T: Composite> ForVariant for InFields<'_, T> {
    type Output = u64;

    #[inline]
    fn call<const K: usize>(self) -> u64 {
        let mut largest = Largest(0);
        self.0.write_fields::<K, _>(&mut largest);
        largest.0
    }
}

impl FieldSink for Largest {
    #[inline]
    fn field<T: Value>(&mut self, _: usize, value: &T) {
        self.0 = self.0.max(largest(value));
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use heardof_core::Map;

    #[test]
    fn each_number_counts() {
        assert_eq!(largest(&(3_u8, Some(-7_i64), "9".to_string())), 7);
        assert_eq!(largest(&vec![[1_u64, 5], [2, 3]]), 5);
        assert_eq!([(8_u8, 1_u8), (1, 8)].map(|pair| largest(&Map::from_iter([pair]))), [8, 8]);
    }
}
