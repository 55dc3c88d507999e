//! What every message, input, parameter and field of a state can do; `derive(Data)` and
//! `derive(State)` implement it.

pub mod named;
mod standard;

use crate::datum::{Datum, Sort};
use crate::declarations::Declarations;
use crate::{Map, Phase, Pid, Set};
use named::{Reader, Writer, by_name, narrowed, read_map};
use std::any::Any;
use std::fmt;
use std::hash::Hash;
use std::sync::Arc;

/// A value that algorithms compute with: it can be compared, hashed, written to a wire and read by
/// every tool.
///
/// Write `#[derive(Data)]` on a message, input or parameter type and `#[derive(State)]` on a
/// process state; the methods are for tools.
#[diagnostic::on_unimplemented(
    message = "`{Self}` is not a value of the language",
    note = "write `#[derive(Data)]` on it (messages, inputs, parameters) or `#[derive(State)]` \
            (the state of a process)",
    note = "the built-in values are bool, integers, String, Pid, Phase, (), tuples, Option, \
            Result, Duration, Vec, arrays, Set, Map, BTreeSet and BTreeMap"
)]
pub trait Value: Clone + Eq + Hash + fmt::Debug + Send + Sync + 'static {
    /// The sort of the type.
    fn sort() -> Sort;
    /// The untyped value.
    fn to_datum(&self) -> Datum;
    /// The typed value, if `datum` has the right sort.
    fn from_datum(datum: &Datum) -> Option<Self>;
    /// Calls `f` on this value and on every value inside it.
    fn visit(&self, f: &mut dyn FnMut(&dyn Any));
    /// Appends the canonical bytes: equal values, equal bytes.
    fn encode(&self, out: &mut Vec<u8>);
    /// Reads what [`encode`](Value::encode) wrote; never panics on other bytes.
    fn decode(input: &mut &[u8]) -> Result<Self, DecodeError>;
    /// Whether it is an `Option` and `Some`: what an output is once it is decided.
    fn is_there(&self) -> bool {
        false
    }
    /// The value itself, if it is a `Vec`.
    #[doc(hidden)]
    fn heardof_sequence(&self) -> Option<&dyn Sequence> {
        None
    }
    /// Records the generic fields of this type and of the types inside it.
    #[doc(hidden)]
    fn declare(_: &mut Declarations) {}
    /// Keeps only the last `count` entries of each collection in it. The elements of a set or a
    /// `Vec` stay whole.
    #[doc(hidden)]
    fn heardof_shorten(&mut self, _count: usize) {}
    /// Whether it is [written](Value::heardof_write) as one word, which can be a key in JSON.
    const HEARDOF_IS_KEY: bool = false;
    /// Writes it with the names of its fields and variants; by default as its canonical bytes.
    fn heardof_write<W: Writer>(&self, writer: W) -> W::Output {
        writer.list(encoded(self).iter())
    }
    /// Reads what [`heardof_write`](Value::heardof_write) wrote.
    fn heardof_read<R: Reader>(reader: R) -> Result<Self, R::Error> {
        narrowed(reader, R::list, |bytes| decode_all(&bytes).ok(), "the bytes of a value")
    }
    /// `number - 1`, as the crate with the derive computes it. For 0 it shows whether that crate has
    /// overflow checks.
    fn heardof_decrement(number: u64) -> u64 {
        number.wrapping_sub(1)
    }
}

/// A `Vec` with the type of its elements erased.
pub trait Sequence {
    /// The number of elements.
    fn length(&self) -> usize;
    /// The elements from `start` on, if there are that many.
    fn suffix(&self, start: usize) -> Option<Datum>;
    /// Calls [`Value::visit`] on the element at `index`, which must exist.
    fn visit_element(&self, index: usize, f: &mut dyn FnMut(&dyn Any));
}

/// Why bytes are not a value.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum DecodeError {
    /// The bytes end `missing` bytes too early.
    Truncated {
        /// How many more are needed at least.
        missing: usize,
    },
    /// `found` is not the tag of a variant of `of`.
    BadTag {
        /// What was being read.
        of: &'static str,
        /// The byte found.
        found: u8,
    },
    /// The bytes are a value of the type, but not in canonical form (a set out of order, a process
    /// number too large, bad UTF-8).
    NotCanonical {
        /// What was being read.
        of: &'static str,
    },
    /// Bytes are left over behind the value.
    Trailing {
        /// How many.
        bytes: usize,
    },
}

impl fmt::Display for DecodeError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            DecodeError::Truncated { missing } => {
                write!(f, "truncated: at least {missing} more bytes expected")
            }
            DecodeError::BadTag { of, found } => write!(f, "{found} is not a variant of {of}"),
            DecodeError::NotCanonical { of } => write!(f, "not a canonical {of}"),
            DecodeError::Trailing { bytes } => write!(f, "{bytes} bytes left over after the value"),
        }
    }
}

impl std::error::Error for DecodeError {}

/// Reads a value that fills `bytes` exactly.
#[inline]
pub fn decode_all<T: Value>(mut bytes: &[u8]) -> Result<T, DecodeError> {
    let value = T::decode(&mut bytes)?;
    if bytes.is_empty() { Ok(value) } else { Err(DecodeError::Trailing { bytes: bytes.len() }) }
}

/// The canonical bytes of a value.
pub fn encoded<T: Value>(value: &T) -> Vec<u8> {
    let mut out = vec![];
    value.encode(&mut out);
    out
}

/// The digest of the canonical bytes, which traces record: see [`digest_bytes`].
pub fn digest<T: Value>(value: &T) -> u64 {
    // Most values are short: one allocation.
    let mut bytes = Vec::with_capacity(64);
    value.encode(&mut bytes);
    digest_bytes(&bytes)
}

/// 64 bits that tell byte strings apart. It detects differences, not forgery: eight bytes at a time
/// are mixed in by the two halves of a product, as in wyhash.
pub fn digest_bytes(bytes: &[u8]) -> u64 {
    let mixed = |digest: u64, word: u64| {
        let product = u128::from(digest ^ word) * 0x9e37_79b9_7f4a_7c15_u128;
        (product >> 64) as u64 ^ product as u64 ^ word.rotate_left(32)
    };
    let (words, rest) = bytes.as_chunks::<8>();
    let digest = words.iter().fold(0xcbf2_9ce4_8422_2325 ^ bytes.len() as u64, |digest, word| {
        mixed(digest, u64::from_le_bytes(*word))
    });
    let mut last = [0; 8];
    last[..rest.len()].copy_from_slice(rest);
    mixed(mixed(digest, u64::from_le_bytes(last)), 0)
}

/// Takes `count` bytes off the front.
#[inline]
pub fn take<'a>(input: &mut &'a [u8], count: usize) -> Result<&'a [u8], DecodeError> {
    match input.split_at_checked(count) {
        Some((taken, rest)) => {
            *input = rest;
            Ok(taken)
        }
        None => Err(DecodeError::Truncated { missing: count - input.len() }),
    }
}

/// Writes the length of a collection as four bytes.
pub fn encode_len(len: usize, out: &mut Vec<u8>) {
    let len = u32::try_from(len).expect("collections in messages have fewer than 2^32 elements");
    out.extend(len.to_le_bytes());
}

/// A length is believed only as far as the bytes that are there could bear it: an element takes at
/// least one byte.
pub fn decode_len(input: &mut &[u8]) -> Result<usize, DecodeError> {
    let bytes = take(input, 4)?;
    let len = u32::from_le_bytes(bytes.try_into().expect("four bytes were taken")) as usize;
    if len > input.len() {
        Err(DecodeError::Truncated { missing: len - input.len() })
    } else {
        Ok(len)
    }
}

/// The size of a set or map. Its only element may take no bytes, as in `{()}`.
pub fn decode_size(input: &mut &[u8]) -> Result<usize, DecodeError> {
    if **input == 1_u32.to_le_bytes() { take(input, 4).map(|_| 1) } else { decode_len(input) }
}

/// Writes the elements of a `Vec` or an array. One that takes no bytes, such as `()`, is written as
/// a zero, so that [`decode_len`] bounds every length.
pub fn encode_sequence<T>(
    elements: &[T],
    out: &mut Vec<u8>,
    mut encode: impl FnMut(&T, &mut Vec<u8>),
) {
    encode_len(elements.len(), out);
    for element in elements {
        let before = out.len();
        encode(element, out);
        if out.len() == before {
            out.push(0);
        }
    }
}

/// Reads what [`encode_sequence`] wrote. `len` is the length of an array.
pub fn decode_sequence<T>(
    input: &mut &[u8],
    len: Option<usize>,
    decode: impl Fn(&mut &[u8]) -> Result<T, DecodeError>,
) -> Result<Vec<T>, DecodeError> {
    let found = decode_len(input)?;
    if len.is_some_and(|len| len != found) {
        return Err(DecodeError::NotCanonical { of: "array" });
    }
    let element = |_| {
        let before = input.len();
        let element = decode(input)?;
        if input.len() == before && take(input, 1)? != [0] {
            Err(DecodeError::NotCanonical { of: "sequence" })
        } else {
            Ok(element)
        }
    };
    (0..found).map(element).collect()
}

macro_rules! words {
    ($($t:ty, $sort:expr, $datum:ident, $wide:ty, $named:ident;)*) => {$(
        impl Value for $t {
            by_name!(key, |value, writer| writer.$named(*value as $wide), |reader| {
                let what = concat!("a number that fits into `", stringify!($t), "`");
                narrowed(reader, R::$named, |wide| wide.try_into().ok(), what)
            });
            fn sort() -> Sort { $sort }
            fn to_datum(&self) -> Datum { Datum::$datum(*self as $wide) }
            fn from_datum(datum: &Datum) -> Option<Self> {
                match datum { Datum::$datum(k) => <$t>::try_from(*k).ok(), _ => None }
            }
            fn visit(&self, f: &mut dyn FnMut(&dyn Any)) { f(self); }
            #[inline]
            fn encode(&self, out: &mut Vec<u8>) { out.extend_from_slice(&self.to_le_bytes()); }
            #[inline]
            fn decode(input: &mut &[u8]) -> Result<Self, DecodeError> {
                let bytes = take(input, size_of::<$t>())?;
                Ok(<$t>::from_le_bytes(bytes.try_into().expect("as many bytes as the word has were taken")))
            }
        }
    )*};
}
words! {
    u8, Sort::Word("u8"), Nat, u64, unsigned;
    u16, Sort::Word("u16"), Nat, u64, unsigned;
    u32, Sort::Word("u32"), Nat, u64, unsigned;
    u64, Sort::Word("u64"), Nat, u64, unsigned;
    usize, Sort::Nat, Nat, u64, unsigned;
    i32, Sort::Word("i32"), Int, i64, signed;
    i64, Sort::Word("i64"), Int, i64, signed;
}

impl Value for () {
    by_name!(|_, writer| writer.unit(), |reader| reader.unit());
    fn sort() -> Sort {
        Sort::Unit
    }
    fn to_datum(&self) -> Datum {
        Datum::Unit
    }
    fn from_datum(datum: &Datum) -> Option<Self> {
        (*datum == Datum::Unit).then_some(())
    }
    fn visit(&self, f: &mut dyn FnMut(&dyn Any)) {
        f(self);
    }
    fn encode(&self, _: &mut Vec<u8>) {}
    fn decode(_: &mut &[u8]) -> Result<Self, DecodeError> {
        Ok(())
    }
}

impl Value for bool {
    by_name!(key, |value, writer| writer.boolean(*value), |reader| reader.boolean());
    fn sort() -> Sort {
        Sort::Bool
    }
    fn to_datum(&self) -> Datum {
        Datum::Bool(*self)
    }
    fn from_datum(datum: &Datum) -> Option<Self> {
        match datum {
            Datum::Bool(b) => Some(*b),
            _ => None,
        }
    }
    fn visit(&self, f: &mut dyn FnMut(&dyn Any)) {
        f(self);
    }
    #[inline]
    fn encode(&self, out: &mut Vec<u8>) {
        out.push(u8::from(*self));
    }
    #[inline]
    fn decode(input: &mut &[u8]) -> Result<Self, DecodeError> {
        match take(input, 1)?[0] {
            0 => Ok(false),
            1 => Ok(true),
            found => Err(DecodeError::BadTag { of: "bool", found }),
        }
    }
}

impl Value for Pid {
    by_name!(key, |pid, writer| writer.unsigned(pid.index() as u64), |reader| {
        let pid = |index| (index < crate::MAX_PROCESSES as u64).then(|| Pid::new(index as usize));
        narrowed(reader, R::unsigned, pid, "a process id")
    });
    fn sort() -> Sort {
        Sort::Pid
    }
    fn to_datum(&self) -> Datum {
        Datum::Pid(*self)
    }
    fn from_datum(datum: &Datum) -> Option<Self> {
        match datum {
            Datum::Pid(p) => Some(*p),
            _ => None,
        }
    }
    fn visit(&self, f: &mut dyn FnMut(&dyn Any)) {
        f(self);
    }
    fn encode(&self, out: &mut Vec<u8>) {
        (self.index() as u16).encode(out);
    }
    fn decode(input: &mut &[u8]) -> Result<Self, DecodeError> {
        let index = u16::decode(input)? as usize;
        if index < crate::MAX_PROCESSES {
            Ok(Pid::new(index))
        } else {
            Err(DecodeError::NotCanonical { of: "process id" })
        }
    }
}

impl Value for Phase {
    by_name!(key, |phase, writer| writer.unsigned(crate::phase_to_u64(*phase)), |reader| {
        reader.unsigned().map(crate::phase_from_u64)
    });
    fn sort() -> Sort {
        Sort::Phase
    }
    fn to_datum(&self) -> Datum {
        Datum::Phase(*self)
    }
    fn from_datum(datum: &Datum) -> Option<Self> {
        match datum {
            Datum::Phase(p) => Some(*p),
            _ => None,
        }
    }
    fn visit(&self, f: &mut dyn FnMut(&dyn Any)) {
        f(self);
    }
    fn encode(&self, out: &mut Vec<u8>) {
        self.number().encode(out);
    }
    fn decode(input: &mut &[u8]) -> Result<Self, DecodeError> {
        usize::decode(input).map(Phase::new)
    }
}

impl Value for String {
    by_name!(key, |text, writer| writer.text(text), |reader| reader.text());
    fn sort() -> Sort {
        Sort::Text
    }
    fn to_datum(&self) -> Datum {
        Datum::Text(self.as_str().into())
    }
    fn from_datum(datum: &Datum) -> Option<Self> {
        match datum {
            Datum::Text(t) => Some(t.to_string()),
            _ => None,
        }
    }
    fn visit(&self, f: &mut dyn FnMut(&dyn Any)) {
        f(self);
    }
    fn encode(&self, out: &mut Vec<u8>) {
        encode_len(self.len(), out);
        out.extend(self.as_bytes());
    }
    fn decode(input: &mut &[u8]) -> Result<Self, DecodeError> {
        let len = decode_len(input)?;
        let bytes = take(input, len)?;
        std::str::from_utf8(bytes)
            .map(str::to_string)
            .map_err(|_| DecodeError::NotCanonical { of: "UTF-8 string" })
    }
}

impl<T: Value> Value for Option<T> {
    by_name!(|option, writer| writer.option(option.as_ref()), |reader| reader.option());
    fn sort() -> Sort {
        Sort::Option(Box::new(T::sort()))
    }
    fn declare(declarations: &mut Declarations) {
        T::declare(declarations);
    }
    fn to_datum(&self) -> Datum {
        Datum::Option(self.as_ref().map(|t| Arc::new(t.to_datum())))
    }
    fn from_datum(datum: &Datum) -> Option<Self> {
        match datum {
            Datum::Option(None) => Some(None),
            Datum::Option(Some(d)) => T::from_datum(d).map(Some),
            _ => None,
        }
    }
    fn visit(&self, f: &mut dyn FnMut(&dyn Any)) {
        f(self);
        if let Some(t) = self {
            t.visit(f);
        }
    }
    #[inline]
    fn encode(&self, out: &mut Vec<u8>) {
        self.is_some().encode(out);
        if let Some(t) = self {
            t.encode(out);
        }
    }
    #[inline]
    fn decode(input: &mut &[u8]) -> Result<Self, DecodeError> {
        if bool::decode(input)? { T::decode(input).map(Some) } else { Ok(None) }
    }
    fn is_there(&self) -> bool {
        self.is_some()
    }
    fn heardof_shorten(&mut self, count: usize) {
        self.iter_mut().for_each(|value| value.heardof_shorten(count));
    }
}

macro_rules! tuples {
    ($(($($t:ident $k:tt),*))*) => {$(
        impl<$($t: Value),*> Value for ($($t,)*) {
            by_name!(composite);
            fn sort() -> Sort { Sort::Tuple(vec![$($t::sort()),*]) }
            fn declare(declarations: &mut Declarations) { $($t::declare(declarations);)* }
            fn to_datum(&self) -> Datum { Datum::tuple(vec![$(self.$k.to_datum()),*]) }
            fn from_datum(datum: &Datum) -> Option<Self> {
                const LEN: usize = [$($k),*].len();
                match datum {
                    Datum::Tuple(items) if items.len() == LEN => Some(($($t::from_datum(&items[$k])?,)*)),
                    _ => None,
                }
            }
            fn visit(&self, f: &mut dyn FnMut(&dyn Any)) { f(self); $(self.$k.visit(f);)* }
            #[inline]
            fn encode(&self, out: &mut Vec<u8>) { $(self.$k.encode(out);)* }
            #[inline]
            fn decode(input: &mut &[u8]) -> Result<Self, DecodeError> { Ok(($($t::decode(input)?,)*)) }
            fn heardof_shorten(&mut self, count: usize) { $(self.$k.heardof_shorten(count);)* }
        }
    )*};
}
tuples! { (A 0, B 1) (A 0, B 1, C 2) (A 0, B 1, C 2, D 3) (A 0, B 1, C 2, D 3, E 4) }

impl<T: Value + Ord> Value for Set<T> {
    by_name!(|set, writer| writer.list(set.iter()), |reader| reader.list().map(Self::from_iter));
    fn sort() -> Sort {
        Sort::Set(Box::new(T::sort()))
    }
    fn declare(declarations: &mut Declarations) {
        T::declare(declarations);
    }
    fn to_datum(&self) -> Datum {
        Datum::set(self.iter().map(T::to_datum))
    }
    fn from_datum(datum: &Datum) -> Option<Self> {
        match datum {
            Datum::Set(items) => items.iter().map(T::from_datum).collect(),
            _ => None,
        }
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
        let len = decode_size(input)?;
        let items = (0..len).map(|_| T::decode(input)).collect::<Result<Vec<T>, _>>()?;
        if items.is_sorted_by(|a, b| a < b) {
            Ok(items.into_iter().collect())
        } else {
            Err(DecodeError::NotCanonical { of: "set" })
        }
    }
    fn heardof_shorten(&mut self, count: usize) {
        self.0.0.heardof_shorten(count);
    }
}

impl<K: Value + Ord, V: Value> Value for Map<K, V> {
    by_name!(|map, writer| writer.map(map.iter()), |reader| read_map(reader));
    fn sort() -> Sort {
        Sort::Map(Box::new(K::sort()), Box::new(V::sort()))
    }
    fn declare(declarations: &mut Declarations) {
        K::declare(declarations);
        V::declare(declarations);
    }
    fn to_datum(&self) -> Datum {
        Datum::map(self.iter().map(|(k, v)| (k.to_datum(), v.to_datum())).collect())
    }
    fn from_datum(datum: &Datum) -> Option<Self> {
        match datum {
            Datum::Map(items) => {
                items.iter().map(|(k, v)| Some((K::from_datum(k)?, V::from_datum(v)?))).collect()
            }
            _ => None,
        }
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
        let len = decode_size(input)?;
        let items = (0..len)
            .map(|_| Ok((K::decode(input)?, V::decode(input)?)))
            .collect::<Result<Vec<_>, DecodeError>>()?;
        if items.is_sorted_by(|a, b| a.0 < b.0) {
            Ok(items.into_iter().collect())
        } else {
            Err(DecodeError::NotCanonical { of: "map" })
        }
    }
    fn heardof_shorten(&mut self, count: usize) {
        self.0.heardof_shorten(count);
        self.0.iter_mut().for_each(|(_, value)| value.heardof_shorten(count));
    }
}

/// A join-semilattice: `join` is idempotent, commutative and associative.
pub trait JoinSemilattice: Value {
    /// The least upper bound.
    fn join(&self, other: &Self) -> Self;
    /// The order of the lattice: `self ⊔ other = other`.
    fn leq(&self, other: &Self) -> bool {
        self.join(other) == *other
    }
}

impl<T: Value + Ord> JoinSemilattice for Set<T> {
    fn join(&self, other: &Self) -> Self {
        self.union(other)
    }
}

/// `decision.is(v)`: is it `Some(v)`?
pub trait OptionExt<T> {
    /// Whether the value is there and equal to `v`.
    fn is(&self, v: &T) -> bool;
}

impl<T: PartialEq> OptionExt<T> for Option<T> {
    fn is(&self, v: &T) -> bool {
        self.as_ref() == Some(v)
    }
}

/// `!premise || conclusion`
pub fn implies(premise: bool, conclusion: bool) -> bool {
    !premise || conclusion
}
