//! Tests of the encoding with unchanged types. For example, `Some(None)` survives format 2 and no
//! release has stored it in format 1.

use super::shapes::{
    Ambiguous, Blob, BufferedWide, Hazard, Shape, hazard, samples, shape, unknown_length, values,
};
use super::wire::MAX_DEPTH;
use super::*;
use Format::{Cbor, MessagePack};
use proptest::prelude::any;
use serde::Deserialize;
use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Debug;
use std::io::{BufReader, Read};

trait Value: Debug + Serialize + DeserializeOwned {}
impl<T: Debug + Serialize + DeserializeOwned> Value for T {}

values! {
    struct Booking {
        #[serde(default, skip_serializing_if = "Option::is_none")] debit: Option<u32>,
        #[serde(default, skip_serializing_if = "Option::is_none")] credit: Option<u32>,
    }
    struct Deposit { deposit: u32 }
    struct Withdrawal { withdraw: u32 }
    #[serde(untagged)] enum Move { In(Deposit), Out(Withdrawal) }
    #[serde(untagged)] enum Twins { First(u8), Second(u8) }
    struct Flat { id: u8, #[serde(flatten)] rest: Deposit, #[serde(flatten)] more: BTreeMap<String, u8> }
    #[serde(tag = "type")] enum Tagged { A { x: u8 }, B { x: u8 }, Host { ip: std::net::IpAddr }, Link { next: Box<Tagged> } }
    #[serde(tag = "t", content = "c")] enum Adjacent { A(u8), B { x: u8 } }
    #[serde(tag = "type")] struct TaggedStruct { x: u8 }
    struct WriteOnly { #[serde(skip_deserializing)] x: u8 }
    struct Filtered(#[serde(serialize_with = "unknown_length")] Vec<u8>);
    struct Chain(Option<Box<Chain>>);
    enum Plain { Unit, Newtype(Box<Plain>), Tuple(u8, i8), Struct { x: Option<()> } }
}

fn command<T: Value>(format: Format, value: &T) -> Result<Vec<u8>, EncodeError> {
    if format == MessagePack {
        return stored_in_format_1(value);
    }

    let mut bytes = vec![9];
    let result = encode_command(value, &mut bytes);
    assert!(result.is_ok() || bytes == [9], "a refused command leaves the buffer unchanged");
    result.map(|()| bytes.split_off(1))
}

/// Releases up to 0.1.7 have stored the commands that `rmp_serde` reads back unchanged.
fn stored_in_format_1<T: Value>(value: &T) -> Result<Vec<u8>, EncodeError> {
    let bytes = rmp_serde::to_vec(value).map_err(|_| EncodeError::Altered)?;
    let decoded = rmp_serde::from_slice(&bytes).map_err(|_| EncodeError::Altered)?;
    Expected::of(value)?.verify(&decoded).map(|()| bytes).map_err(|error| *error)
}

fn decode<T: Value>(bytes: &[u8]) -> Result<T, DecodeError> {
    decode_command(bytes, &[], &mut |_| {})
}

fn snapshot<T: Serialize>(format: Format, value: &T) -> Vec<u8> {
    match format {
        MessagePack => rmp_serde::to_vec(value).unwrap(),
        Cbor => write_cbor(value).unwrap(),
    }
}

/// Whether the format accepts the value. If so, it must return the value from a command and from a
/// stream.
#[track_caller]
fn survives<T: Value>(format: Format, value: &T) -> bool {
    let Ok(bytes) = command(format, value) else { return false };
    assert_eq!(command_format(&bytes), Ok(format));
    let decoded: T =
        decode_command(&bytes, &[], &mut |name| panic!("{name} is dropped from {value:?}"))
            .unwrap();
    assert_eq!(format!("{decoded:?}"), format!("{value:?}"));
    let bytes = snapshot(format, value);
    let mut stream = BufReader::with_capacity(7, bytes.chain(&b"rest"[..]));
    let mut read = None::<T>;
    read_into(format, &mut stream, &[], &mut read).unwrap();
    let read = read.unwrap();
    assert_eq!(
        (format!("{read:?}"), fingerprint(&read)),
        (format!("{value:?}"), fingerprint(value))
    );
    assert_eq!(io::read_to_string(stream).unwrap(), "rest");
    true
}

/// The numbers of the formats that accept the value.
#[track_caller]
fn formats<T: Value>(value: T) -> Vec<u8> {
    [MessagePack, Cbor]
        .into_iter()
        .filter(|&format| survives(format, &value))
        .map(Format::number)
        .collect()
}

#[test]
fn values_survive_or_are_refused() {
    assert_eq!(
        formats((
            u128::MAX,
            i128::MIN,
            i128::MAX,
            -1 - i128::from(u64::MAX),
            5u128,
            i64::MIN,
            u64::MAX
        )),
        [1, 2]
    );
    assert_eq!(
        formats((
            f64::NAN,
            -0.0f32,
            f32::from_bits(0x7F80_0001),
            f64::from_bits(0xFFF0_0000_0000_0001)
        )),
        [1, 2]
    );
    assert_eq!(
        formats([0u64, 23, 24, 255, 256, 65_535, 65_536, 0xFFFF_FFFF, 0x1_0000_0000]),
        [1, 2]
    );
    assert_eq!(
        formats((
            BTreeMap::from([((1u8, 2u8), 'x')]),
            Filtered(vec![1, 2]),
            Blob(vec![7; 300]),
            String::new()
        )),
        [1, 2]
    );
    assert_eq!(
        formats(Flat { id: 1, rest: Deposit { deposit: 2 }, more: [("k".into(), 3)].into() }),
        [1, 2]
    );
    assert_eq!(formats((Tagged::B { x: 1 }, Adjacent::A(2))), [1, 2]);
    assert_eq!(formats(serde_json::json!({ "a": [null, 1, -1, 0.1, "x", {}] })), [1, 2]);
    assert_eq!(formats(Adjacent::B { x: 2 }), [2]);
    assert_eq!(formats(Tagged::Host { ip: [127, 0, 0, 1].into() }), [2]);
    assert_eq!(formats(TaggedStruct { x: 1 }), [2]);
    assert_eq!(formats(Booking { debit: None, credit: Some(100) }), [2]);
    assert_eq!(formats(Move::Out(Withdrawal { withdraw: 100 })), [2]);
    assert_eq!(formats(vec![Move::Out(Withdrawal { withdraw: 100 })]), [2]);
    assert_eq!(formats(Some(None::<u8>)), [2]);
    assert_eq!(formats(Some(())), [2]);
    assert_eq!(formats(Twins::First(1)), [1, 2]);
    assert!(formats(Twins::Second(1)).is_empty());
    assert!(formats([Ambiguous::Large(1)]).is_empty());
    assert!(formats(Hazard::Retries { retries: 0 }).is_empty());
    assert!(formats(BufferedWide::Amount { amount: 1 }).is_empty());
    assert!(formats(WriteOnly { x: 1 }).is_empty());
    assert!(formats(std::time::UNIX_EPOCH - std::time::Duration::from_secs(1)).is_empty());
}

#[test]
fn generated_values_survive_or_are_refused() {
    for value in samples(shape(), 1, 300) {
        assert!(survives(Cbor, &value), "{value:?}");
        survives(MessagePack, &value);
    }
    let accepted = samples(hazard(), 2, 300)
        .into_iter()
        .filter(|value| formats(value.clone()).contains(&2))
        .count();
    assert!((100..250).contains(&accepted), "{accepted}");
}

#[test]
#[expect(
    clippy::disallowed_types,
    reason = "the random order of these collections is the subject of the test"
)]
fn hash_order_causes_no_refusal() {
    type Sets = std::collections::HashMap<String, std::collections::HashSet<u8>>;
    values! { #[serde(tag = "type")] enum Buffered { Sets { sets: Sets } } }
    let sets: Sets = (0..20).map(|n| (n.to_string(), (0..n).collect())).collect();
    for format in [MessagePack, Cbor] {
        let Buffered::Sets { sets: decoded } =
            decode(&command(format, &Buffered::Sets { sets: sets.clone() }).unwrap()).unwrap();
        assert_eq!(decoded, sets);
    }
}

#[test]
fn fingerprints_differ() {
    let mut all = vec![
        fingerprint(&1u8),
        fingerprint(&1u16),
        fingerprint(&1i8),
        fingerprint(&()),
        fingerprint(&None::<u8>),
    ];
    for [a, b, c] in (0..4096u16).map(|n| [n >> 8, n >> 4 & 15, n & 15]) {
        all.extend([fingerprint(&(a, b, c)), fingerprint(&BTreeMap::from([(a, b), (a + 16, c)]))]);
        all.extend((a <= b && b <= c).then(|| fingerprint(&vec![a, b, c])));
    }
    // This number is a constant of the hash function, and makes one of its factors zero.
    all.extend([1, 2].map(|first| fingerprint(&(first, 0xA409_3822_299F_31D1u64))));
    for length in 0..200 {
        all.extend((0..=length).map(|one| {
            fingerprint(&Blob((0..length).map(|index| u8::from(index == one)).collect()))
        }));
    }
    assert_eq!(all.iter().flatten().collect::<BTreeSet<_>>().len(), all.len());
}

#[test]
fn stored_bytes_are_stable() {
    let value =
        (Plain::Struct { x: Some(()) }, Plain::Unit, Filtered(vec![24]), vec![-1], None::<u8>);
    assert_eq!(
        command(Cbor, &value).unwrap(),
        b"\xC1\x02\x9F\xA1\x66Struct\xBF\x61x\xCE\xF7\xFF\x64Unit\xCF\x9F\x18\x18\xFF\x81\x20\xF6\xFF"
    );
    assert!(matches!(decode(b"\x81\xA5Tuple\x92\x01\xFF"), Ok(Plain::Tuple(1, -1))));
}

#[test]
fn a_record_is_stored_like_a_struct() {
    values! { struct Both { id: u8, tagged: Tagged } }
    let names = &["id", "tagged"];
    let read = |format, bytes: &[u8]| {
        let mut id = None::<u8>;
        let mut tagged = None::<Tagged>;
        let mut record = Record::<&mut dyn Target, 2> { names, values: [&mut id, &mut tagged] };
        read_into(format, &mut BufReader::new(bytes), &["retired"], &mut record)?;
        Ok(format!("{:?}", Both { id: id.unwrap(), tagged: tagged.unwrap() }))
    };

    let both = Both { id: 1, tagged: Tagged::A { x: 2 } };
    let mut written = vec![];
    let record = Record::<&dyn Source, 2> { names, values: [&both.id, &both.tagged] };
    write_value(&record, &mut written).unwrap();
    assert_eq!(written, snapshot(Cbor, &both));

    for format in [MessagePack, Cbor] {
        let bytes = snapshot(format, &both);
        assert_eq!(read(format, &bytes), Ok(format!("{both:?}")));
        assert!((0..bytes.len()).all(|length| read(format, &bytes[..length]).is_err()));
    }
    assert!(read(MessagePack, &snapshot(MessagePack, &(1, &both.tagged, 3))).is_err());

    let id = &b"\x62id\x01"[..];
    let tagged = &b"\x66tagged\xBF\x64type\x61A\x61x\x02\xFF"[..];
    let with_buffered_unknown = &b"\x66tagged\xBF\x64type\x61A\x61x\x02\x61y\x03\xFF"[..];
    let cases: [&[&[u8]]; _] = [
        &[tagged, id],
        &[id, tagged, b"\x67retired\x01"],
        &[id, tagged, b"\x63new\x00"],
        &[id, with_buffered_unknown],
        &[id, id, tagged],
        &[id],
    ];
    for (index, fields) in cases.into_iter().enumerate() {
        let bytes = [&[wire::INDEFINITE_MAP][..], &fields.concat(), &[wire::BREAK]].concat();
        let expected = read_cbor::<Both>(&bytes, &["retired"]).map(|both| format!("{both:?}"));
        assert_eq!(expected.is_ok(), index < 3, "{expected:?}");
        assert_eq!(read(Cbor, &bytes), expected);
    }
}

#[test]
fn ciborium_reads_the_output() {
    use ciborium::Value as V;
    let parse = |bytes: Vec<u8>| {
        let mut rest = &bytes[..];
        let value: V = ciborium::from_reader(&mut rest).unwrap();
        assert!(rest.is_empty());
        value
    };
    let entry = |name: &str, value| V::Map(vec![(name.into(), value)]);
    let tag = |tag, value| V::Tag(tag, Box::new(value));
    let value = (
        Plain::Tuple(200, -100),
        Booking { debit: None, credit: Some(70_000) },
        0.1,
        u128::MAX,
        i128::MIN,
        Filtered(vec![1]),
    );
    let expected = vec![
        entry("Tuple", V::Array(vec![200.into(), (-100).into()])),
        entry("credit", tag(14, 70_000.into())),
        0.1.into(),
        u128::MAX.into(),
        i128::MIN.into(),
        tag(15, V::Array(vec![1.into()])),
    ];
    assert_eq!(parse(snapshot(Cbor, &value)), V::Array(expected));
    for value in samples(shape(), 3, 200) {
        assert!(matches!(parse(snapshot(Cbor, &value)), V::Map(_) | V::Text(_)));
    }
}

#[test]
fn commands_lend_their_strings() {
    #[derive(Serialize)]
    struct Lent(Blob, String);
    impl<'de> Deserialize<'de> for Lent {
        fn deserialize<D: serde::Deserializer<'de>>(deserializer: D) -> Result<Lent, D::Error> {
            <(&[u8], &str)>::deserialize(deserializer)
                .map(|(bytes, text)| Lent(Blob(bytes.into()), text.into()))
        }
    }
    assert_eq!(encode_command(&Lent(Blob(vec![1]), "a".into()), &mut vec![]), Ok(()));
}

#[test]
fn names_match_only_if_all_bytes_are_equal() {
    for length in 0..30 {
        let name = &"abcdefghijklmnopqrstuvwxyz0123"[..length];
        let stored = snapshot(Cbor, &name);
        assert_eq!(
            Input::slice(&stored).short_text_among(&["?", name]),
            Ok((length < 24).then_some(name))
        );
        for position in 0..stored.len() {
            let mut changed = stored.clone();
            changed[position] ^= 0x20;
            assert_eq!(Input::slice(&changed).short_text_among(&[name]), Ok(None));
        }
    }
}

#[test]
fn errors_name_the_damage() {
    assert_eq!(decode::<u8>(b"\xC1\x03\x00"), Err(DecodeError::UnknownFormat { number: 3 }));
    assert_eq!(decode::<u8>(b"\xC1"), Err(DecodeError::Truncated));
    assert_eq!(decode::<u8>(b"\xC1\x02\x00\x00"), Err(DecodeError::TrailingBytes));
    assert_eq!(decode::<u8>(b"\xC1\x02\xFF"), Err(DecodeError::Malformed { byte: 0xFF }));
    assert_eq!(decode::<String>(b"\xC1\x02\x61\xFF"), Err(DecodeError::InvalidUtf8));
    assert_eq!(
        [0, 1, 2, 3].map(|number| Format::from_number(number).ok()),
        [None, Some(MessagePack), Some(Cbor), None]
    );
    for major in [wire::BYTES, wire::TEXT, wire::ARRAY, wire::MAP] {
        let huge = [&[0xC1, 2, major | 27][..], &[0xFF; 8]].concat();
        assert_eq!(decode::<serde_json::Value>(&huge), Err(DecodeError::Truncated));
        assert_eq!(read_cbor::<serde_json::Value>(&huge[2..], &[]), Err(DecodeError::Truncated));
    }
    assert!(matches!(
        write_value(&"text", &mut [0; 2][..]),
        Err(EncodeError::Io { kind: io::ErrorKind::WriteZero, .. })
    ));
}

#[test]
fn faulty_implementations_are_errors() {
    struct Short;
    impl Serialize for Short {
        fn serialize<S: serde::Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
            serde::ser::SerializeSeq::end(serializer.serialize_seq(Some(1))?)
        }
    }
    assert_eq!(write_value(&Short, vec![]), Err(EncodeError::WrongLength));

    fn lenient<'de, D: serde::Deserializer<'de>>(deserializer: D) -> Result<u8, D::Error> {
        Ok(u8::deserialize(deserializer).unwrap_or(0))
    }
    values! { struct Lenient(#[serde(deserialize_with = "lenient")] u8); }
    let read = read_cbor::<(Lenient, u8)>(&snapshot(Cbor, &(vec![7],)), &[]);
    assert!(read.is_err_and(|error| error != DecodeError::TrailingBytes));
}

#[test]
fn damaged_bytes_never_panic() {
    for (value, damage) in samples((shape(), any::<[(usize, u8); 12]>()), 4, 150) {
        let bytes = command(Cbor, &value).unwrap();
        for (position, byte) in damage {
            let position = 2 + position % (bytes.len() - 2);
            assert_eq!(decode::<Shape>(&bytes[..position]).err(), Some(DecodeError::Truncated));
            assert_eq!(
                read_cbor::<Shape>(&bytes[2..position], &[]).err(),
                Some(DecodeError::Truncated)
            );
            let mut damaged = bytes.clone();
            damaged[position] = byte;
            _ = (decode::<Shape>(&damaged), read_cbor::<Shape>(&damaged[2..], &[]));
        }
    }
}

#[test]
fn the_deepest_values_fit_a_small_stack() {
    fn check<T: Value>(leaf: T, wrap: impl Fn(T) -> T, count: usize) {
        let value = (0..count).fold(leaf, |value, _| wrap(value));
        assert!(survives(Cbor, &value));
        let value = wrap(value);
        assert_eq!(command(Cbor, &value), Err(EncodeError::TooDeep));
        assert_eq!(write_value(&value, io::sink()), Err(EncodeError::TooDeep));
    }
    let test = || {
        check(Plain::Unit, |inner| Plain::Newtype(Box::new(inner)), MAX_DEPTH);
        check(Chain(None), |inner| Chain(Some(Box::new(inner))), MAX_DEPTH / 2 - 1);
        check(Tagged::A { x: 1 }, |next| Tagged::Link { next: Box::new(next) }, MAX_DEPTH - 1);
        check(Shape::Unit, |inner| Shape::List(vec![inner]), MAX_DEPTH / 2);
        check(
            serde_json::json!(1),
            |inner| serde_json::Value::Object([("a".into(), inner)].into_iter().collect()),
            MAX_DEPTH,
        );
        assert_eq!(
            read_cbor::<serde_json::Value>(&[0x81; 9999][..], &[]),
            Err(DecodeError::TooDeep)
        );
        let unknown_field = [&b"\xBF\x61x"[..], &[0x81; 9999]].concat();
        assert_eq!(
            read_cbor::<Deposit>(&unknown_field[..], &["x"]).err(),
            Some(DecodeError::TooDeep)
        );
        // `Chain` recurses on a value without a tag, and consumes nothing.
        assert_eq!(decode::<Chain>(b"\xC1\x02\x01").err(), Some(DecodeError::TooDeep));
    };
    std::thread::Builder::new().stack_size(2 << 20).spawn(test).unwrap().join().unwrap();
}
