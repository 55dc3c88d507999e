//! Test values that cover the serde data model and the derive attributes. For example, `shape()`
//! generates `Shape::Maybe(Some(None))`.
//!
//! Tests compare them by their `Debug` text, which is independent of serde and treats NaN as equal
//! to itself.

use proptest::collection::{btree_map, vec};
use proptest::option;
use proptest::prelude::*;
use proptest::strategy::ValueTree;
use proptest::test_runner::{Config, RngAlgorithm, TestRng, TestRunner};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::net::IpAddr;

/// Derives what a command needs for each item.
macro_rules! values { ($($item:item)*) => { $(#[derive(Clone, Debug, serde::Serialize, serde::Deserialize)] $item)* } }
pub(crate) use values;

values! {
    /// Format 2 represents every value that [`shape`] generates.
    pub(crate) enum Shape {
        Unit,
        Marker((), Marker),
        Integers(u8, i16, u64, i64),
        Floats { single: f32, double: f64 },
        Text(String, char, bool),
        Bytes(Blob),
        Address(IpAddr),
        Maybe(Option<Option<Box<Shape>>>),
        MaybeUnit(Option<()>),
        List(Vec<Shape>),
        Filtered(#[serde(serialize_with = "unknown_length")] Vec<Shape>),
        Map(BTreeMap<(u8, Option<bool>), Shape>),
        Sparse(Box<Sparse>),
        Internal(Box<Internal>),
        Adjacent(Box<Adjacent>),
        Untagged(Box<Untagged>),
        Flattened(Box<Flattened>),
    }
    pub(crate) struct Marker;
    #[serde(rename_all = "camelCase", deny_unknown_fields)]
    pub(crate) struct Sparse {
        #[serde(default, skip_serializing_if = "Option::is_none")] first_part: Option<Shape>,
        #[serde(default, skip_serializing_if = "Option::is_none")] second_part: Option<Shape>,
        #[serde(default, skip_serializing_if = "Vec::is_empty", rename = "rest")] others: Vec<u8>,
    }
    #[serde(tag = "type")]
    pub(crate) enum Internal { Unit, Host { ip: IpAddr, inner: Shape }, Sparse(Sparse) }
    #[serde(tag = "t", content = "c")]
    pub(crate) enum Adjacent { Unit, Newtype(Shape), Tuple(u8, Shape), Struct { inner: Shape } }
    #[serde(untagged)]
    pub(crate) enum Untagged { In { deposit: Shape }, Out { withdraw: Shape }, Number(i64), Pair(bool, Shape) }
    pub(crate) struct Flattened { id: u8, #[serde(flatten)] part: Part, #[serde(flatten)] more: BTreeMap<String, Shape> }
    pub(crate) struct Part { inner: Shape }

    /// [`hazard`] generates values of which some are not representable, so that `encode_command`
    /// must refuse them.
    pub(crate) enum Hazard {
        Shape(Shape),
        Wide(u128, i128),
        BufferedWide(BufferedWide),
        Ambiguous(Vec<Ambiguous>),
        Retries { #[serde(default = "three", skip_serializing_if = "is_zero")] retries: u8 },
    }
    #[serde(tag = "type")]
    pub(crate) enum BufferedWide { Amount { amount: u128 } }
    #[serde(untagged)]
    pub(crate) enum Ambiguous { Small(u8), Large(u32), Single(f32), Double(f64), Few { a: u8 }, Many { a: u8, b: u8 } }
}

/// Uses `serialize_bytes`.
#[derive(Clone, Debug)]
pub(crate) struct Blob(pub(crate) Vec<u8>);

impl Serialize for Blob {
    fn serialize<S: serde::Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.serialize_bytes(&self.0)
    }
}

impl<'de> Deserialize<'de> for Blob {
    fn deserialize<D: serde::Deserializer<'de>>(deserializer: D) -> Result<Blob, D::Error> {
        struct Visitor;
        impl serde::de::Visitor<'_> for Visitor {
            type Value = Blob;
            fn expecting(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
                f.write_str("bytes")
            }
            fn visit_bytes<E>(self, bytes: &[u8]) -> Result<Blob, E> {
                Ok(Blob(bytes.to_vec()))
            }
        }
        deserializer.deserialize_bytes(Visitor)
    }
}

/// The same `count` values of `strategy` for the same seed.
pub(crate) fn samples<S: Strategy>(strategy: S, seed: u8, count: usize) -> Vec<S::Value> {
    let mut runner = TestRunner::new_with_rng(
        Config::default(),
        TestRng::from_seed(RngAlgorithm::XorShift, &[seed; 16]),
    );
    (0..count)
        .map(|_| strategy.new_tree(&mut runner).expect("the strategies reject nothing").current())
        .collect()
}

/// Recursive values that format 2 represents.
pub(crate) fn shape() -> BoxedStrategy<Shape> {
    leaf().prop_recursive(4, 48, 2, |inner| composite(&inner)).boxed()
}

/// Those that contain no other shape.
pub(crate) fn leaf() -> BoxedStrategy<Shape> {
    let integers = (any::<(u8, i16, u64, i64)>(), 0..64u32);
    prop_oneof![
        Just(Shape::Unit),
        Just(Shape::Marker((), Marker)),
        integers.prop_map(|((a, b, c, d), shift)| Shape::Integers(a, b, c >> shift, d >> shift)),
        any::<(u32, u64)>().prop_map(|(a, b)| Shape::Floats {
            single: f32::from_bits(a),
            double: f64::from_bits(b)
        }),
        (vec(any::<char>(), 0..12), any::<(char, bool)>()).prop_map(|(text, (a, b))| Shape::Text(
            String::from_iter(text),
            a,
            b
        )),
        vec(any::<u8>(), 0..30).prop_map(|bytes| Shape::Bytes(Blob(bytes))),
        any::<IpAddr>().prop_map(Shape::Address),
        any::<Option<()>>().prop_map(Shape::MaybeUnit),
    ]
    .boxed()
}

/// Values of which some would be read back differently.
pub(crate) fn hazard() -> BoxedStrategy<Hazard> {
    let ambiguous = prop_oneof![
        any::<u8>().prop_map(Ambiguous::Small),
        (0..512u32).prop_map(Ambiguous::Large),
        any::<f32>().prop_map(Ambiguous::Single),
        any::<f64>().prop_map(Ambiguous::Double),
        any::<u8>().prop_map(|a| Ambiguous::Few { a }),
        (0..2u8, 0..2u8).prop_map(|(a, b)| Ambiguous::Many { a, b }),
    ];
    prop_oneof![
        shape().prop_map(Hazard::Shape),
        (any::<(u128, i128)>(), 0..128u32)
            .prop_map(|((a, b), shift)| Hazard::Wide(a >> shift, b >> shift)),
        any::<u128>().prop_map(|amount| Hazard::BufferedWide(BufferedWide::Amount { amount })),
        vec(ambiguous, 0..3).prop_map(Hazard::Ambiguous),
        (0..4u8).prop_map(|retries| Hazard::Retries { retries }),
    ]
    .boxed()
}

fn composite(inner: &BoxedStrategy<Shape>) -> BoxedStrategy<Shape> {
    let inner = || inner.clone();
    let sparse = (option::of(inner()), option::of(inner()), vec(any::<u8>(), 0..2))
        .prop_map(|(first_part, second_part, others)| Sparse { first_part, second_part, others })
        .boxed();
    let internal = prop_oneof![
        Just(Internal::Unit),
        (any::<IpAddr>(), inner()).prop_map(|(ip, inner)| Internal::Host { ip, inner }),
        sparse.clone().prop_map(Internal::Sparse),
    ];
    let adjacent = prop_oneof![
        Just(Adjacent::Unit),
        inner().prop_map(Adjacent::Newtype),
        (any::<u8>(), inner()).prop_map(|(a, b)| Adjacent::Tuple(a, b)),
        inner().prop_map(|inner| Adjacent::Struct { inner }),
    ];
    let untagged = prop_oneof![
        inner().prop_map(|deposit| Untagged::In { deposit }),
        inner().prop_map(|withdraw| Untagged::Out { withdraw }),
        any::<i64>().prop_map(Untagged::Number),
        (any::<bool>(), inner()).prop_map(|(a, b)| Untagged::Pair(a, b)),
    ];
    let flattened =
        (any::<u8>(), inner(), btree_map((0..9).prop_map(|n| format!("k{n}")), inner(), 0..3));
    prop_oneof![
        option::of(option::of(inner().prop_map(Box::new))).prop_map(Shape::Maybe),
        vec(inner(), 0..3).prop_map(Shape::List),
        vec(inner(), 0..3).prop_map(Shape::Filtered),
        btree_map(any::<(u8, Option<bool>)>(), inner(), 0..3).prop_map(Shape::Map),
        sparse.prop_map(|value| Shape::Sparse(Box::new(value))),
        internal.prop_map(|value| Shape::Internal(Box::new(value))),
        adjacent.prop_map(|value| Shape::Adjacent(Box::new(value))),
        untagged.prop_map(|value| Shape::Untagged(Box::new(value))),
        flattened.prop_map(|(id, inner, more)| Shape::Flattened(Box::new(Flattened {
            id,
            part: Part { inner },
            more
        }))),
    ]
    .boxed()
}

/// Writes a sequence without announcing its length.
pub(crate) fn unknown_length<T: Serialize, S: serde::Serializer>(
    items: &[T],
    serializer: S,
) -> Result<S::Ok, S::Error> {
    serializer.collect_seq(items.iter().filter(|_| true))
}

fn three() -> u8 {
    3
}

fn is_zero(n: &u8) -> bool {
    *n == 0
}
