//! [`Named`] against serde's derives on the same types.

use super::{Named, with_defaults};
use crate::encoding::{decode_command, encode_command, read_cbor, write_cbor};
use heardof::prelude::*;
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

#[derive(Data, Serialize, Deserialize)]
struct Nothing;

#[derive(Data, Serialize, Deserialize)]
struct Id(u64);

#[derive(Data, Serialize, Deserialize)]
struct Pair<T>(T, i32);

#[derive(Data, Serialize, Deserialize)]
enum Colour {
    Red,
    Green,
}

#[derive(Data, Serialize, Deserialize)]
enum Op {
    Clear,
    Drop(Id),
    Move(u8, i64),
    Put { r#type: String, until: Option<Duration> },
    Empty {},
}

#[derive(Data, Default)]
struct Table {
    rows: Map<u8, bool>,
    count: u16,
    note: Option<u8>,
}

/// The value is read back from JSON, from a snapshot and from a command. Returns the JSON.
fn round_trip<T: Value>(value: T) -> String {
    let value = Named(value);
    let json = serde_json::to_string(&value).unwrap();
    assert_eq!(serde_json::from_str::<Named<T>>(&json).unwrap(), value);
    assert_eq!(read_cbor::<Named<T>>(&write_cbor(&value).unwrap(), &[]).unwrap(), value);

    let mut command = vec![];
    encode_command(&value, &mut command).unwrap();
    assert_eq!(decode_command::<Named<T>>(&command, &[], &mut |_| ()).unwrap(), value);
    json
}

fn like_serde<T: Value + Serialize + DeserializeOwned>(value: T) {
    assert_eq!(write_cbor(&Named(value.clone())).unwrap(), write_cbor(&value).unwrap());
    assert_eq!(serde_json::to_string(&value).unwrap(), round_trip(value));
}

#[test]
fn a_value_is_written_as_by_the_derives_of_serde() {
    let put = Op::Put { r#type: "a\"b".into(), until: Some(Duration::from_millis(1500)) };
    like_serde(vec![Op::Clear, Op::Drop(Id(u64::MAX)), Op::Move(255, i64::MIN), put, Op::Empty {}]);
    like_serde((Nothing, (), Pair(usize::MAX, -1), [true, false], Some(7_u32)));
    like_serde([Ok(1_u16), Err(Colour::Green)]);
    like_serde((
        BTreeMap::from([(Id(2), 1_u8)]),
        BTreeMap::from([(Colour::Red, BTreeSet::from([3_u8]))]),
    ));
    like_serde((BTreeMap::from([(true, ())]), BTreeMap::from([(-1_i32, String::new())])));
}

#[test]
fn the_types_of_the_prelude_are_plain_json() {
    assert_eq!(round_trip(Map::from_iter([(2_u8, Set::from([Pid::new(1)]))])), r#"{"2":[1]}"#);
    assert_eq!(round_trip(Map::from_iter([("a".to_string(), Phase::new(3))])), r#"{"a":3}"#);
    assert_eq!(round_trip(Map::from_iter([((1_u8, 2_u8), true)])), "[[[1,2],true]]");
    assert_eq!(round_trip(Map::from_iter([(Op::Clear, 1_u8)])), r#"[["Clear",1]]"#);
}

#[test]
fn input_is_sorted_and_checked() {
    fn read<T: Value>(json: &str) -> String {
        match serde_json::from_str::<Named<T>>(json) {
            Ok(value) => format!("{:?}", value.0),
            Err(error) => error.to_string(),
        }
    }

    for (found, expected) in [
        (read::<Set<u8>>("[2,1,2]"), "{1, 2}"),
        (read::<Table>(r#"{"count":1,"rows":{"2":true,"1":false}}"#), "Table { rows: {1: false, 2"),
        (read::<Map<u8, u8>>(r#"{"1":1,"1":2}"#), "expected a map without a repeated key"),
        (read::<Table>(r#"{"rows":{}}"#), "missing field `count`"),
        (read::<Table>(r#"{"count":1,"count":1}"#), "duplicate field `count`"),
        (read::<Op>(r#""Claer""#), "unknown variant `Claer`, expected one of `Clear`"),
        (read::<Op>(r#"{"Move":[256,0]}"#), "expected a number that fits into `u8`"),
        (read::<Op>(r#"{"Move":[1]}"#), "invalid length 1"),
        (read::<Op>(r#"{"Move":[1,2,3]}"#), "trailing characters"),
        (read::<[u8; 2]>("[1]"), "expected as many elements as the array has"),
        (read::<Pid>("1024"), "expected a process id"),
    ] {
        assert!(found.starts_with(expected), "{found}");
    }
}

#[test]
fn a_stored_field_is_not_dropped_and_a_new_one_has_its_default() {
    #[derive(Data)]
    struct Later {
        rows: Map<u8, bool>,
    }

    let stored = |count| write_cbor(&Named(Table { count, ..Table::default() })).unwrap();
    let error = read_cbor::<Named<Later>>(&stored(5), &[]).unwrap_err();
    assert!(error.to_string().contains("count"), "{error}");

    let defaults = || Table { count: 9, note: Some(1), ..Table::default() }.to_datum();
    let mut json = serde_json::Deserializer::from_str(r#"{"count":5}"#);
    let table: Table = with_defaults(&mut json, Some(defaults)).unwrap();
    assert_eq!((table.count, table.note), (5, Some(1)));
}
