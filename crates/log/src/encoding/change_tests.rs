//! Tests that read stored values with changed types. For example, a removed field is an error, also
//! inside an untagged enum.

use super::shapes::{samples, unknown_length, values};
use super::{DecodeError, decode_command, encode_command, read_cbor, write_cbor};
use proptest::prelude::*;
use serde::{Serialize, de::DeserializeOwned};
use std::collections::BTreeMap;
use std::fmt::Debug;

trait Value: Clone + Debug + Serialize + DeserializeOwned {}
impl<T: Clone + Debug + Serialize + DeserializeOwned> Value for T {}

values! {
    struct Old<T> { id: u8, note: T }
    struct Removed { id: u8 }
    struct Reordered<T> { note: T, id: u8 }
    struct Added<T> { id: u8, note: T, #[serde(default)] extra: Option<u8> }
    struct Required<T> { id: u8, note: T, extra: u8 }
    struct Renamed { id: u8, #[serde(default)] remark: u64 }
    struct Aliased { id: u8, #[serde(alias = "note")] remark: u64 }
    struct Skipping { id: u8, #[serde(default, skip_serializing_if = "Option::is_none")] note: Option<u8> }
    struct Optional { id: Option<u8> }
    struct Filtered(#[serde(serialize_with = "unknown_length")] Vec<u8>);
    enum Before { Add(u8), Take(u8), Clear }
    enum Swapped { Clear, Take(u8), Add(u8) }
    enum After { Insert(u8), Take(u8), Clear(u8) }

    // The positions in which a changed type can be.
    enum External<T> { V(T) }
    #[serde(tag = "type")] enum Internal<T> { V(T) }
    #[serde(tag = "t", content = "c")] enum Adjacent<T> { V { inner: T } }
    #[serde(untagged)] enum Untagged<T> { V(T) }
    struct Flattened<T> { outer: u8, #[serde(flatten)] inner: T }
}

/// What reading must return: this value with these dropped fields, or an error.
type Expected<'a, T> = Option<(T, &'a [&'a str])>;

/// Reads `old` as a command. Returns the `Debug` text and the dropped fields.
fn as_command<B: Value>(
    old: &impl Value,
    retired: &[&str],
) -> Result<(String, Vec<String>), DecodeError> {
    let (mut bytes, mut dropped) = (vec![], vec![]);
    encode_command(old, &mut bytes).unwrap();
    let new: B = decode_command(&bytes, retired, &mut |name| dropped.push(name.to_owned()))?;
    Ok((format!("{new:?}"), dropped))
}

fn as_snapshot<B: Value>(old: &impl Value, retired: &[&str]) -> Result<String, DecodeError> {
    read_cbor::<B>(&write_cbor(old).unwrap(), retired).map(|new| format!("{new:?}"))
}

#[track_caller]
fn check<A: Value, B: Value>(
    old: A,
    retired: &[&str],
    expected: Expected<'_, B>,
    is_flattened: bool,
) {
    let (command, snapshot) = (as_command::<B>(&old, retired), as_snapshot::<B>(&old, retired));
    let Some((new, dropped)) = expected else {
        return assert!(
            command.is_err() && snapshot.is_err(),
            "{old:?} became {command:?} and {snapshot:?}"
        );
    };
    let (text, names) = command.unwrap_or_else(|error| panic!("{old:?}: {error}"));
    assert_eq!(text, format!("{new:?}"));
    // Among flattened fields, a skipped empty field cannot be distinguished from an unknown one.
    assert!(names.is_empty() == dropped.is_empty() || is_flattened, "{old:?} dropped {names:?}");
    assert!(
        dropped.iter().all(|name| names.iter().any(|found| found == name)),
        "{old:?} dropped {names:?}"
    );
    assert_eq!(snapshot, Ok(text), "{old:?}");
}

/// Checks a change of a struct in every position.
#[track_caller]
fn everywhere<A: Value, B: Value>(old: A, retired: &[&str], expected: Expected<'_, B>) {
    macro_rules! inside {
        ($wrap:expr, $is_flattened:expr) => {
            check(
                $wrap(old.clone()),
                retired,
                expected.clone().map(|(new, dropped)| ($wrap(new), dropped)),
                $is_flattened,
            )
        };
    }
    inside!(External::V, false);
    inside!(Internal::V, false);
    inside!(|inner| Adjacent::V { inner }, false);
    inside!(Untagged::V, false);
    inside!(|inner| Flattened { outer: 1, inner }, true);
    // The name `note` also occurs outside of the buffer, as a field and as a key, which must not
    // hide a loss.
    inside!(
        |inner| (
            Old { id: 1, note: 1 },
            BTreeMap::from([("note".to_owned(), 1)]),
            vec![Internal::V(inner)]
        ),
        false
    );
}

fn old<T>(note: T) -> Old<T> {
    Old { id: 1, note }
}

#[test]
fn generated_changes_keep_the_value_or_fail() {
    let numbers = prop_oneof![Just(0), (any::<u64>(), 0..64u32).prop_map(|(n, shift)| n >> shift)];
    for (id, note) in samples((0..3u8, numbers), 5, 40) {
        let stored = || Old { id, note };
        let if_empty = (note == 0).then_some(&["note"][..]);
        everywhere(stored(), &[], Some((Reordered { note, id }, &[])));
        everywhere(stored(), &[], Some((Added { id, note, extra: None }, &[])));
        everywhere(stored(), &[], Some((Old { id, note: Some(note) }, &[])));
        everywhere(stored(), &[], None::<(Required<u64>, _)>);
        everywhere(stored(), &[], if_empty.map(|dropped| (Removed { id }, dropped)));
        everywhere(stored(), &[], if_empty.map(|dropped| (Renamed { id, remark: 0 }, dropped)));
        everywhere(stored(), &["note"], Some((Removed { id }, &[])));
        everywhere(stored(), &["note"], Some((Aliased { id, remark: note }, &[])));
        everywhere(stored(), &[], u16::try_from(note).ok().map(|note| (Old { id, note }, &[][..])));
        everywhere(
            stored(),
            &[],
            (note as f32 as u128 == note.into())
                .then_some((Old { id, note: note as f32 }, &[][..])),
        );
        everywhere(
            stored(),
            &[],
            (note as f64 as u128 == note.into())
                .then_some((Old { id, note: note as f64 }, &[][..])),
        );
        everywhere(old(Before::Take(id)), &[], Some((old(Swapped::Take(id)), &[])));
        everywhere(old(Before::Add(id)), &[], None::<(Old<After>, _)>);
    }
}

#[test]
fn only_empty_fields_are_dropped() {
    #[track_caller]
    fn removed(note: impl Value, is_empty: bool) {
        everywhere(old(note.clone()), &[], is_empty.then_some((Removed { id: 1 }, &["note"])));
        everywhere(old(note), &["note"], Some((Removed { id: 1 }, &[])));
    }
    removed(
        (
            None::<u8>,
            (),
            false,
            0,
            0.0,
            String::new(),
            Vec::<u8>::new(),
            Filtered(vec![]),
            Optional { id: None },
        ),
        true,
    );
    removed(String::new(), true);
    removed(Some(0), false);
    removed(-0.0, false);
    removed(vec![0], false);
    removed(Filtered(vec![0]), false);
    removed(BTreeMap::from([(String::new(), 0)]), false);
    removed((0, Removed { id: 1 }), false);
    removed(Before::Add(0), false);
    removed(Before::Clear, false);
}

#[test]
fn changed_contents_keep_the_value_or_fail() {
    everywhere(old(None::<u8>), &[], Some((Skipping { id: 1, note: None }, &[])));
    everywhere(old(0.5f64), &[], Some((old(0.5f32), &[])));
    everywhere(old(0.1f32), &[], Some((old(f64::from(0.1f32)), &[])));
    everywhere(old(vec![0.1f64]), &[], None::<(Old<Vec<f32>>, _)>);
    everywhere(old(-(1i64 << 53) - 1), &[], None::<(Old<f64>, _)>);
    everywhere(old(-1), &[], None::<(Old<u64>, _)>);
    everywhere(old(1.0), &[], None::<(Old<u64>, _)>);
    everywhere(old((1, 2, 3)), &[], None::<(Old<(u8, u8)>, _)>);
    everywhere(old((1, 2)), &[], None::<(Old<(u8, u8, u8)>, _)>);
    everywhere(old(Before::Clear), &[], None::<(Old<After>, _)>);
    everywhere(old(After::Clear(1)), &[], None::<(Old<Before>, _)>);
    everywhere(old(BTreeMap::from([("other".to_owned(), 1)])), &[], None::<(Old<Optional>, _)>);
    check(old(7), &[], Some((Aliased { id: 1, remark: 7 }, &[])), false);
    check((1, 2), &[], None::<(Old<u8>, _)>, false);
}

#[test]
fn an_option_can_be_rolled_back_while_it_has_a_value() {
    #[track_caller]
    fn unwrapped<T: Value>(note: T) {
        check(old(Some(note.clone())), &[], Some((old(note), &[])), false);
        check(old(None::<T>), &[], None::<(Old<T>, _)>, false);
    }
    unwrapped(0);
    unwrapped(true);
    unwrapped(0.5);
    unwrapped(String::from("a"));
    unwrapped(vec![1]);
    unwrapped((1, 2));
    unwrapped(Removed { id: 1 });
    unwrapped(Before::Clear);
    unwrapped(Before::Add(1));
}

#[test]
fn errors_name_the_change() {
    let name = String::from;
    assert_eq!(
        as_snapshot::<Removed>(&old(1), &[]),
        Err(DecodeError::UnknownField { name: name("note") })
    );
    assert_eq!(
        as_snapshot::<Internal<Removed>>(&Internal::V(old(1)), &[]),
        Err(DecodeError::UnknownField { name: name("note") })
    );
    assert_eq!(
        as_snapshot::<Internal<Old<f32>>>(&Internal::V(old(0.1)), &[]),
        Err(DecodeError::AlteredField { name: name("note") })
    );
    assert_eq!(
        as_snapshot::<After>(&Before::Add(1), &[]),
        Err(DecodeError::UnknownVariant { name: name("Add") })
    );
    assert_eq!(
        as_snapshot::<Required<u8>>(&old(1), &[]),
        Err(DecodeError::MissingField { name: "extra" })
    );
    assert_eq!(as_snapshot::<f64>(&u128::MAX, &[]), Err(DecodeError::InexactNumber));
    assert_eq!(as_snapshot::<(u8,)>(&(1, 2), &[]), Err(DecodeError::ExtraElements));
}
