//! How [`Sort`] and [`Datum`] carry `Result` and `Duration`.
//!
//! | Rust | sort |
//! |---|---|
//! | `Result<T, E>` | an enum with a reserved name, and the variants `Ok(T)` and `Err(E)` |
//! | `Duration` | a struct with the fields `secs: u64` and `nanos`, whose word ends below one second |
//!
//! Only inference tells them from the user's types. For every other tool they are an enum and a
//! struct, with the order that Rust gives them.

use crate::datum::{Datum, Sort};
use crate::declarations::Declarations;
use crate::value::named::by_name;
use crate::value::{DecodeError, Value};
use std::any::Any;
use std::sync::Arc;
use std::time::Duration;

/// The name of the enum.
pub const RESULT: &str = "$result";
/// Its variants.
pub const RESULT_VARIANTS: [&str; 2] = ["Ok", "Err"];

/// The name of the struct. A struct of the user may have it too.
pub const DURATION: &str = "Duration";
/// Its fields.
pub const DURATION_FIELDS: [&str; 2] = ["secs", "nanos"];
/// The word of the field `nanos`.
pub const NANOSECONDS: &str = "nanoseconds";
/// The least number that this word does not have.
pub const NANOS_PER_SECOND: u32 = 1_000_000_000;

impl Sort {
    /// `Result<value, error>`
    pub fn result(value: Sort, error: Sort) -> Sort {
        let [ok, err] = RESULT_VARIANTS;
        Sort::Enum(RESULT, vec![(ok, vec![("0", value)]), (err, vec![("0", error)])])
    }

    /// The sorts of the value and of the error, if it is a `Result`.
    pub fn as_result(&self) -> Option<[&Sort; 2]> {
        let Sort::Enum(RESULT, variants) = self else { return None };
        let content = |k: usize| Some(&variants.get(k)?.1.first()?.1);
        Some([content(0)?, content(1)?])
    }

    /// `Duration`
    pub fn duration() -> Sort {
        let [secs, nanos] = DURATION_FIELDS;
        Sort::Struct(DURATION, vec![(secs, Sort::Word("u64")), (nanos, Sort::Word(NANOSECONDS))])
    }

    /// Whether it is the `Duration` of std.
    pub fn is_duration(&self) -> bool {
        matches!(self, Sort::Struct(DURATION, fields) if matches!(fields[..], [_, (_, Sort::Word(NANOSECONDS))]))
    }

    /// Whether it is a struct or an enum that stands for a type of std. Its name does not identify
    /// such a type.
    pub fn is_of_std(&self) -> bool {
        self.as_btree().is_some() || self.as_result().is_some() || self.is_duration()
    }
}

impl<T: Value, E: Value> Value for Result<T, E> {
    by_name!(composite);
    fn sort() -> Sort {
        Sort::result(T::sort(), E::sort())
    }
    fn declare(declarations: &mut Declarations) {
        T::declare(declarations);
        E::declare(declarations);
    }
    fn to_datum(&self) -> Datum {
        let (index, content) = match self {
            Ok(value) => (0, value.to_datum()),
            Err(error) => (1, error.to_datum()),
        };
        Datum::Variant(index, RESULT_VARIANTS[index as usize], &["0"], Arc::new(vec![content]))
    }
    fn from_datum(datum: &Datum) -> Option<Self> {
        let Datum::Variant(index, name, _, fields) = datum else { return None };
        match (index, *name, fields.as_slice()) {
            (0, "Ok", [value]) => T::from_datum(value).map(Ok),
            (1, "Err", [error]) => E::from_datum(error).map(Err),
            _ => None,
        }
    }
    fn visit(&self, f: &mut dyn FnMut(&dyn Any)) {
        f(self);
        match self {
            Ok(value) => value.visit(f),
            Err(error) => error.visit(f),
        }
    }
    fn encode(&self, out: &mut Vec<u8>) {
        out.push(u8::from(self.is_err()));
        match self {
            Ok(value) => value.encode(out),
            Err(error) => error.encode(out),
        }
    }
    fn decode(input: &mut &[u8]) -> Result<Self, DecodeError> {
        match u8::decode(input)? {
            0 => T::decode(input).map(Ok),
            1 => E::decode(input).map(Err),
            found => Err(DecodeError::BadTag { of: "Result", found }),
        }
    }
    fn heardof_shorten(&mut self, count: usize) {
        match self {
            Ok(value) => value.heardof_shorten(count),
            Err(error) => error.heardof_shorten(count),
        }
    }
}

/// Reads the field `nanos`.
pub fn decode_nanoseconds(input: &mut &[u8]) -> Result<u32, DecodeError> {
    let nanos = u32::decode(input)?;
    if nanos < NANOS_PER_SECOND {
        Ok(nanos)
    } else {
        Err(DecodeError::NotCanonical { of: DURATION })
    }
}

impl Value for Duration {
    by_name!(composite);
    fn sort() -> Sort {
        Sort::duration()
    }
    fn to_datum(&self) -> Datum {
        let fields = vec![self.as_secs().to_datum(), self.subsec_nanos().to_datum()];
        Datum::Struct(DURATION, &DURATION_FIELDS, Arc::new(fields))
    }
    fn from_datum(datum: &Datum) -> Option<Self> {
        let Datum::Struct(DURATION, _, fields) = datum else { return None };
        let [secs, nanos] = fields.as_slice() else { return None };
        let nanos = u32::from_datum(nanos).filter(|nanos| *nanos < NANOS_PER_SECOND)?;
        Some(Duration::new(u64::from_datum(secs)?, nanos))
    }
    fn visit(&self, f: &mut dyn FnMut(&dyn Any)) {
        f(self);
        // The tools find the seconds among the values of `u64`.
        f(&self.as_secs());
    }
    fn encode(&self, out: &mut Vec<u8>) {
        self.as_secs().encode(out);
        self.subsec_nanos().encode(out);
    }
    fn decode(input: &mut &[u8]) -> Result<Self, DecodeError> {
        Ok(Duration::new(u64::decode(input)?, decode_nanoseconds(input)?))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::value::{decode_all, encoded};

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
        check(Ok::<u8, bool>(7), "Result<u8, bool>", "Ok(7)");
        check(Err::<u8, ()>(()), "Result<u8, ()>", "Err(())");
        check(Duration::from_millis(1500), "Duration", "Duration { secs: 1, nanos: 500000000 }");
    }

    #[test]
    fn a_second_is_no_number_of_nanoseconds() {
        let bytes = encoded(&(u64::MAX, NANOS_PER_SECOND));
        assert_eq!(decode_all::<Duration>(&bytes), Err(DecodeError::NotCanonical { of: DURATION }));
        let text = "Duration { secs: 0, nanos: 1000000000 }";
        assert!(Datum::parse(text, &Sort::duration()).is_err());
    }
}
