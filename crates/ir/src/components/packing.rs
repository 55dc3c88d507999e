//! Stores a component in an entry of `generics`, because [`Algorithm`] is frozen.
//!
//! The text has a line with the digest, then strings with their lengths: `5:Agree9:consensus..`.
//! The sorts form one tuple. This form exists only in memory.

use super::Component;
use heardof_model::datum::interned;
use heardof_model::ir::local::COMPONENT;
use heardof_model::ir::text::{parse_functions, print_function};
use heardof_model::ir::{
    Algorithm, Boundary, Field, Function, Round, Sort, Speaks, SpecKind, SpecText,
};
use std::ops::Range;

pub(super) fn pack(component: &Component) -> (String, String, Sort) {
    let mut out = Writer { text: format!("{:x}\n", component.algorithm.digest()), sorts: vec![] };
    component.write(&mut out);
    (COMPONENT.into(), out.text, Sort::Tuple(out.sorts))
}

/// `None` if only the digest is left, as after [`Algorithm::bare`].
pub(super) fn unpack(text: &str, sorts: &Sort) -> Option<Component> {
    let Sort::Tuple(sorts) = sorts else { return None };
    Component::read(&mut Reader { text: text.split_once('\n')?.1, sorts })
}

struct Writer {
    text: String,
    sorts: Vec<Sort>,
}

struct Reader<'a> {
    text: &'a str,
    sorts: &'a [Sort],
}

trait Packed: Sized {
    fn write(&self, out: &mut Writer);
    fn read(input: &mut Reader<'_>) -> Option<Self>;
}

impl Packed for String {
    fn write(&self, out: &mut Writer) {
        out.text += &format!("{}:{self}", self.len());
    }
    fn read(input: &mut Reader<'_>) -> Option<Self> {
        let (length, rest) = input.text.split_once(':')?;
        let (own, rest) = rest.split_at_checked(length.parse().ok()?)?;
        input.text = rest;
        Some(own.into())
    }
}

impl Packed for Sort {
    fn write(&self, out: &mut Writer) {
        out.sorts.push(self.clone());
    }
    fn read(input: &mut Reader<'_>) -> Option<Self> {
        input.sorts.split_off_first().cloned()
    }
}

impl<T: Packed> Packed for Vec<T> {
    fn write(&self, out: &mut Writer) {
        self.len().write(out);
        self.iter().for_each(|item| item.write(out));
    }
    fn read(input: &mut Reader<'_>) -> Option<Self> {
        let mut items = vec![];
        for _ in 0..usize::read(input)? {
            items.push(T::read(input)?);
        }
        Some(items)
    }
}

/// Packs types as strings, with a printer and a parser.
macro_rules! printed {
    ($($ty:ty: $print:expr, |$text:ident| $parse:expr;)*) => {$(
        impl Packed for $ty {
            fn write(&self, out: &mut Writer) {
                $print(self).write(out);
            }
            fn read(input: &mut Reader<'_>) -> Option<Self> {
                String::read(input).and_then(|$text| $parse)
            }
        }
    )*};
}

printed! {
    usize: ToString::to_string, |text| text.parse().ok();
    bool: ToString::to_string, |text| text.parse().ok();
    &'static str: ToString::to_string, |text| Some(interned(&text));
    Function: print_function, |text| parse_functions(&text).ok()?.pop();
}

/// Packs types by cases. Each is `number [fields] (both a pattern and a constructor)`.
macro_rules! cases {
    ($($ty:ty: $($tag:literal [$($field:ident)*] ($($shape:tt)*)),*;)*) => {$(
        impl Packed for $ty {
            fn write(&self, out: &mut Writer) {
                match self {
                    $($($shape)* => {
                        usize::write(&$tag, out);
                        $($field.write(out);)*
                    })*
                }
            }
            fn read(input: &mut Reader<'_>) -> Option<Self> {
                match usize::read(input)? {
                    $($tag => {
                        $(let $field = Packed::read(input)?;)*
                        Some($($shape)*)
                    })*
                    _ => None,
                }
            }
        }
    )*};
}

macro_rules! structs {
    ($($ty:ty: $($field:ident)*;)*) => {
        cases!($($ty: 0 [$($field)*] (Self { $($field),* });)*);
    };
}

macro_rules! options {
    ($($ty:ty),*) => {
        cases!($(Option<$ty>: 0 [] (None), 1 [value] (Some(value));)*);
    };
}

options!(usize, String, Sort, Function);

structs! {
    Range<usize>: start end;
    Component: name field key rounds algorithm;
    Algorithm: name type_name doc generics state fields parameters request input transferable
        init halted coordinator faults rounds functions specs problems;
    Field: name sort output ghost;
    Round: name message send update ready doc;
    SpecText: name kind speaks problem doc function;
}

cases! {
    (String, String, Sort): 0 [name bounds sort] ((name, bounds, sort));
    Boundary: 0 [] (Self::Phase), 1 [] (Self::Always), 2 [rounds] (Self::Before(rounds));
    Speaks: 0 [] (Self::State), 1 [] (Self::Step), 2 [] (Self::Heard), 3 [] (Self::StateHeard),
        4 [] (Self::HeardTwice), 5 [] (Self::Size);
    SpecKind: 0 [] (Self::Initial), 1 [] (Self::Resilience), 2 [] (Self::Safety),
        3 [] (Self::Property), 4 [rounds] (Self::Lemma { rounds }),
        5 [boundary] (Self::Invariant(boundary)),
        6 [rounds stage] (Self::Liveness { rounds, stage }),
        7 [stage before] (Self::Progress { stage, before }),
        8 [] (Self::Termination), 9 [] (Self::Helper);
}
