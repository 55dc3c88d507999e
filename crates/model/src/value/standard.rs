//! The collections of `std` as values: `Vec`, arrays, `BTreeSet` and `BTreeMap`.
//!
//! Example: `vec![true]` and `[true]` are both `01 00 00 00 01`. A `BTreeSet` has the bytes of the
//! `Set` with its elements.

use super::named::{by_name, narrowed, read_map};
use super::{DecodeError, Value, decode_sequence, encode_len, encode_sequence};
use crate::datum::{Datum, Sort};
use crate::declarations::Declarations;
use crate::{Map, Set};
use std::any::Any;
use std::collections::{BTreeMap, BTreeSet};

impl<T: Value> Value for Vec<T> {
    by_name!(|list, writer| writer.list(list.iter()), |reader| reader.list());
    fn sort() -> Sort {
        Sort::sequence(T::sort())
    }
    fn declare(declarations: &mut Declarations) {
        T::declare(declarations);
    }
    fn to_datum(&self) -> Datum {
        Datum::sequence(self.iter().map(T::to_datum).collect())
    }
    fn from_datum(datum: &Datum) -> Option<Self> {
        datum.as_sequence()?.iter().map(T::from_datum).collect()
    }
    fn visit(&self, f: &mut dyn FnMut(&dyn Any)) {
        f(self);
        self.iter().for_each(|t| t.visit(f));
    }
    fn encode(&self, out: &mut Vec<u8>) {
        encode_sequence(self, out, T::encode);
    }
    fn decode(input: &mut &[u8]) -> Result<Self, DecodeError> {
        decode_sequence(input, None, T::decode)
    }
    fn heardof_sequence(&self) -> Option<&dyn super::Sequence> {
        Some(self)
    }
    fn heardof_shorten(&mut self, count: usize) {
        self.drain(..self.len().saturating_sub(count));
        self.shrink_to(4 * count);
    }
}

impl<T: Value> super::Sequence for Vec<T> {
    fn length(&self) -> usize {
        self.len()
    }
    fn suffix(&self, start: usize) -> Option<Datum> {
        Some(Datum::sequence(self.get(start..)?.iter().map(T::to_datum).collect()))
    }
    fn visit_element(&self, index: usize, f: &mut dyn FnMut(&dyn Any)) {
        self[index].visit(f);
    }
}

impl<T: Value, const N: usize> Value for [T; N] {
    by_name!(|array, writer| writer.array(array), |reader| {
        let what = "as many elements as the array has";
        narrowed(reader, |reader| reader.array::<T>(N), |list| list.try_into().ok(), what)
    });
    fn sort() -> Sort {
        Sort::array(T::sort(), N)
    }
    fn declare(declarations: &mut Declarations) {
        T::declare(declarations);
    }
    fn to_datum(&self) -> Datum {
        Datum::sequence(self.iter().map(T::to_datum).collect())
    }
    fn from_datum(datum: &Datum) -> Option<Self> {
        Vec::<T>::from_datum(datum)?.try_into().ok()
    }
    fn visit(&self, f: &mut dyn FnMut(&dyn Any)) {
        f(self);
        self.iter().for_each(|t| t.visit(f));
    }
    fn encode(&self, out: &mut Vec<u8>) {
        encode_sequence(self, out, T::encode);
    }
    fn decode(input: &mut &[u8]) -> Result<Self, DecodeError> {
        decode_sequence(input, Some(N), T::decode)?
            .try_into()
            .map_err(|_| DecodeError::NotCanonical { of: "array" })
    }
    fn heardof_shorten(&mut self, count: usize) {
        self.iter_mut().for_each(|element| element.heardof_shorten(count));
    }
}

impl<T: Value + Ord> Value for BTreeSet<T> {
    by_name!(|set, writer| writer.list(set.iter()), |reader| reader.list().map(Self::from_iter));
    fn sort() -> Sort {
        Sort::btree(Set::<T>::sort())
    }
    fn declare(declarations: &mut Declarations) {
        T::declare(declarations);
    }
    fn to_datum(&self) -> Datum {
        Datum::btree(Datum::set(self.iter().map(T::to_datum)))
    }
    fn from_datum(datum: &Datum) -> Option<Self> {
        Set::<T>::from_datum(datum.as_btree()?).map(|set| set.into_iter().collect())
    }
    fn visit(&self, f: &mut dyn FnMut(&dyn Any)) {
        f(self);
        self.iter().for_each(|t| t.visit(f));
    }
    fn encode(&self, out: &mut Vec<u8>) {
        encode_len(self.len(), out);
        self.iter().for_each(|t| t.encode(out));
    }
    fn decode(input: &mut &[u8]) -> Result<Self, DecodeError> {
        Set::<T>::decode(input).map(|set| set.into_iter().collect())
    }
    fn heardof_shorten(&mut self, count: usize) {
        (count..self.len()).for_each(|_| _ = self.pop_first());
    }
}

impl<K: Value + Ord, V: Value> Value for BTreeMap<K, V> {
    by_name!(|map, writer| writer.map(map.iter()), |reader| read_map(reader).map(Self::from_iter));
    fn sort() -> Sort {
        Sort::btree(Map::<K, V>::sort())
    }
    fn declare(declarations: &mut Declarations) {
        Map::<K, V>::declare(declarations);
    }
    fn to_datum(&self) -> Datum {
        Datum::btree(Datum::map(self.iter().map(|(k, v)| (k.to_datum(), v.to_datum())).collect()))
    }
    fn from_datum(datum: &Datum) -> Option<Self> {
        Map::<K, V>::from_datum(datum.as_btree()?).map(|map| map.into_iter().collect())
    }
    fn visit(&self, f: &mut dyn FnMut(&dyn Any)) {
        f(self);
        self.iter().for_each(|(k, v)| {
            k.visit(f);
            v.visit(f);
        });
    }
    fn encode(&self, out: &mut Vec<u8>) {
        encode_len(self.len(), out);
        self.iter().for_each(|(k, v)| {
            k.encode(out);
            v.encode(out);
        });
    }
    fn decode(input: &mut &[u8]) -> Result<Self, DecodeError> {
        Map::<K, V>::decode(input).map(|map| map.into_iter().collect())
    }
    fn heardof_shorten(&mut self, count: usize) {
        (count..self.len()).for_each(|_| _ = self.pop_first());
        self.values_mut().for_each(|value| value.heardof_shorten(count));
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::value::{decode_all, encoded};
    use crate::{Bounds, Pid};

    fn check<T: Value>(value: T, sort: &str, text: &str) {
        let datum = value.to_datum();
        assert_eq!((T::sort().to_string(), datum.to_string()), (sort.into(), text.into()));
        assert_eq!(Datum::parse(text, &T::sort()).as_ref(), Ok(&datum));
        assert_eq!(T::from_datum(&datum).as_ref(), Some(&value));
        let mut bytes = vec![];
        crate::canonical::encode(&datum, &T::sort(), &mut bytes).expect("it has this sort");
        assert_eq!(bytes, encoded(&value));
        assert_eq!(decode_all(&bytes), Ok(value));
    }

    #[test]
    fn values_are_printed_parsed_and_encoded() {
        check(vec![2_u8, 1, 2], "Vec<u8>", "[2, 1, 2]");
        check(vec![(); 3], "Vec<()>", "[(), (), ()]");
        check(vec![vec![], vec![true]], "Vec<Vec<bool>>", "[[], [true]]");
        check([Some(Pid::new(1)), None], "[Option<Pid>; 2]", "[Some(p1), None]");
        check([0_u8; 0], "[u8; 0]", "[]");
        check(BTreeSet::from([2_u8, 1]), "BTreeSet<u8>", "{1, 2}");
        check(BTreeSet::from([()]), "BTreeSet<()>", "{()}");
        check(BTreeMap::from([(1_u8, vec![true])]), "BTreeMap<u8, Vec<bool>>", "{1: [true]}");
    }

    #[test]
    fn other_bytes_and_lengths_are_refused() {
        assert!(matches!(decode_all::<Vec<()>>(&[255; 4]), Err(DecodeError::Truncated { .. })));
        assert_eq!(
            decode_all::<Vec<()>>(&[1, 0, 0, 0, 1]),
            Err(DecodeError::NotCanonical { of: "sequence" })
        );
        assert_eq!(
            decode_all::<[u8; 2]>(&[1, 0, 0, 0, 7]),
            Err(DecodeError::NotCanonical { of: "array" })
        );
        assert_eq!(
            decode_all::<BTreeSet<u8>>(&[2, 0, 0, 0, 7, 7]),
            Err(DecodeError::NotCanonical { of: "set" })
        );
        assert!(Datum::parse("[1]", &<[u8; 2]>::sort()).is_err());
        assert_eq!(<[u8; 2]>::from_datum(&vec![1_u8].to_datum()), None);
    }

    #[test]
    fn sequences_are_enumerated_in_order() {
        let bounds = |values| Bounds { n: 2, values, phases: 1, nat: 1 };
        let table = [
            (
                Vec::<bool>::sort(),
                2,
                "[] [false] [false, false] [false, true] [true] [true, false] [true, true]",
            ),
            (Vec::<()>::sort(), 9, "[] [()] [(), ()] [(), (), ()]"),
            (<[Pid; 2]>::sort(), 1, "[p0, p0] [p0, p1] [p1, p0] [p1, p1]"),
            (BTreeSet::<u8>::sort(), 1, "{} {0}"),
        ];
        for (sort, values, expected) in table {
            let all = sort.try_enumerate(&bounds(values), 100).expect("they are few");
            assert_eq!(all.iter().map(Datum::to_string).collect::<Vec<_>>().join(" "), expected);
            assert_eq!(sort.count(&bounds(values)), all.len() as u128);
        }
        assert!(Vec::<String>::sort().try_enumerate(&bounds(2), 100).is_err());
        assert_eq!(<[bool; 1000]>::sort().count(&bounds(2)), u128::MAX);
    }

    #[test]
    fn elements_occur() {
        let (value, mut found) = (vec![[1_u8, 2], [3, 1]], vec![]);
        value
            .to_datum()
            .occurrences(&Vec::<[u8; 2]>::sort(), &u8::sort(), &mut |d| found.push(d.to_string()));
        assert_eq!(found, ["1", "2", "3", "1"]);
    }
}
