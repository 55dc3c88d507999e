//! Which values have the same digest, within one program and across two.

use super::*;
use crate::encoding::encode_noting_buffers;
use serde::de::DeserializeOwned;
use std::collections::{BTreeMap, BinaryHeap, LinkedList, VecDeque};
use std::sync::Arc;

#[expect(clippy::disallowed_types, reason = "its random order is under test")]
type Hashed<T> = std::collections::HashSet<T>;

macro_rules! types {
    ($($item:item)*) => { $(#[derive(Serialize, Deserialize)] $item)* };
}

types! {
    struct Old { amount: u32, fee: u32 }
    struct New { amount: u32, fee: u32, note: Option<u8> }
    struct Changed { fee: i128, amount: Option<u64> }
    struct Flat<T> { #[serde(flatten)] inner: T }
    struct Booking {
        #[serde(skip_serializing_if = "Option::is_none")]
        debit: Option<u32>,
        #[serde(skip_serializing_if = "Option::is_none")]
        credit: Option<u32>,
    }
    struct Mail { #[serde(default = "yes", skip_serializing_if = "Clone::clone")] signed: bool }
    #[serde(untagged)]
    enum Untagged { Set { key: u8, value: u8 }, Get { key: u8 } }
    #[serde(tag = "type")]
    enum Tagged { Open { since: u8 }, Closed { by: u8 } }
    enum Side { Debit, Credit }
    enum Reordered { Credit, Debit }
    enum Renamed { Charge }
    enum Variants { Unit, Newtype(i8), Tuple(char, f32), Struct { wide: (u128, i128) } }
}

const OLD: Old = Old { amount: 5, fee: 0 };
const NEW: New = New { amount: 5, fee: 0, note: None };
const DEBIT: Booking = Booking { debit: Some(100), credit: None };
const CREDIT: Booking = Booking { debit: None, credit: Some(100) };

fn yes() -> bool {
    true
}

fn command<T: Serialize + DeserializeOwned>(command: &T, version: u16) -> CommandDigest {
    let is_buffered = encode_noting_buffers(command, &mut vec![]).expect("it can be stored");
    CommandDigest::new(command, version, is_buffered).0
}

fn digest(value: &impl Serialize) -> u64 {
    state(value).0
}

fn state(state: &impl Serialize) -> (u64, Layout) {
    let mut layout = Layout::default();
    (unordered_digest(state, Some(&mut layout)), layout)
}

#[test]
fn a_command_is_recognised_by_its_meaning() {
    let table = [
        (command(&OLD, 1), command(&NEW, 1), true),
        (command(&OLD, 1), command(&NEW, 2), true),
        (command(&OLD, 1), command(&Changed { fee: 0, amount: Some(5) }, 1), true),
        (command(&Flat { inner: OLD }, 1), command(&Flat { inner: NEW }, 2), true),
        (command(&Side::Debit, 1), command(&Reordered::Debit, 1), true),
        (command(&Side::Debit, 1), command(&Reordered::Credit, 2), false),
        (command(&OLD, 1), command(&New { note: Some(0), ..NEW }, 2), false),
        (command(&DEBIT, 1), command(&CREDIT, 1), false),
        (command(&DEBIT, 1), command(&CREDIT, 2), false),
        (command(&Mail { signed: true }, 1), command(&Mail { signed: false }, 1), false),
        (
            command(&Untagged::Get { key: 1 }, 1),
            command(&Untagged::Set { key: 1, value: 0 }, 1),
            false,
        ),
    ];
    for (row, (one, other, is_same)) in table.iter().enumerate() {
        assert_eq!([one.matches(other), other.matches(one)], [*is_same; 2], "row {row}");
    }
}

#[test]
fn another_type_of_state_is_no_divergence() {
    let noted = || New { note: Some(7), ..NEW };
    // Whether they are equal; `None`: they cannot be compared.
    let table = [
        (state(&OLD), state(&NEW), Some(true)),
        (state(&OLD), state(&New { fee: 1, ..NEW }), Some(false)),
        (state(&NEW), state(&noted()), Some(false)),
        (state(&DEBIT), state(&CREDIT), Some(false)),
        (state(&vec![OLD]), state(&Vec::<Old>::new()), Some(false)),
        (state(&Side::Debit), state(&Side::Credit), Some(false)),
        (state(&Tagged::Open { since: 1 }), state(&Tagged::Closed { by: 1 }), Some(false)),
        (state(&BTreeMap::from([("a", 0)])), state(&BTreeMap::from([("b", 0)])), Some(false)),
        (state(&vec![OLD]), state(&vec![noted()]), None),
        (state(&Flat { inner: OLD }), state(&Flat { inner: noted() }), None),
        (state(&Side::Debit), state(&Renamed::Charge), None),
        (state(&Old { amount: 0, fee: 0 }), state(&Changed { fee: 0, amount: Some(0) }), None),
    ];
    for (row, (one, other, expected)) in table.iter().enumerate() {
        let found = one.1.is_comparable(&other.1).then_some(one.0 == other.0);
        assert_eq!(found, *expected, "row {row}");
    }
}

#[test]
fn stored_digests_do_not_change() {
    use Variants::*;
    let variants = vec![Unit, Newtype(-3), Tuple('é', 0.5), Struct { wide: (1 << 70, -1) }];
    let sets = (BinaryHeap::from([true]), BTreeMap::from([("a", ())]));
    let value = (variants, sets, Flat { inner: NEW }, DEBIT, serde_bytes::Bytes::new(b"x"));
    let (named, positional) = CommandDigest::new(&value, 1, false);

    assert_eq!(positional, 0x5ff7_1b1c_6747_f0c5, "as release 0.1.2 computes it");
    assert_eq!(
        [named.exact, named.values, named.program],
        [0xa364_4839_fd4b_0627, 0xd73e_bece_2ad8_a324, 0x0409_169b_2f9e_37c7]
    );
}

#[test]
fn a_digest_by_position_is_recognised_after_a_field_was_added() {
    let (_, stored) = CommandDigest::new(&vec![OLD, OLD], 1, false);
    let table =
        [(NEW, true), (New { fee: 1, ..NEW }, false), (New { note: Some(0), ..NEW }, false)];
    for (second, is_same) in table {
        assert_eq!(had_positional(&vec![NEW, second], 50, stored), is_same);
    }
}

#[test]
fn the_order_in_the_lists_of_a_command_counts() {
    fn differs<C: FromIterator<u8> + serde::Serialize>() -> bool {
        let [one, other] = [[3, 1, 2], [3, 2, 1]]
            .map(|bytes| CommandDigest::new(&Some((0, C::from_iter(bytes))), 1, false).0);
        one != other
    }
    assert!(
        differs::<Vec<u8>>()
            && differs::<Box<[u8]>>()
            && differs::<VecDeque<u8>>()
            && differs::<LinkedList<u8>>()
    );
    assert!(!differs::<BinaryHeap<u8>>());
}

#[test]
fn everything_counts_but_the_order_of_elements() {
    assert_eq!(digest(&vec!["a", "b"]), digest(&vec!["b", "a"]));
    let different = [
        (digest(&(1, 2)), digest(&(2, 1))),
        (digest(&vec![1, 4]), digest(&vec![2, 3])),
        (digest(&vec![0]), digest(&vec![0, 0])),
        (digest(&Some(0)), digest(&None::<u8>)),
        (digest(&Ok::<u8, u8>(1)), digest(&Err::<u8, u8>(1))),
        (digest(&BTreeMap::from([(1, 2), (3, 4)])), digest(&BTreeMap::from([(1, 4), (3, 2)]))),
        (digest(&vec![vec![1], vec![2, 3]]), digest(&vec![vec![1, 2], vec![3]])),
    ];
    assert_eq!(different.iter().position(|(one, other)| one == other), None);
}

#[test]
fn the_order_of_a_stored_list_counts_in_a_state() {
    #[derive(Serialize)]
    enum Queue<T> {
        Open { waiting: T },
    }

    #[derive(Serialize)]
    struct Listed {
        list: Vec<u8>,
    }

    fn differs<T: Serialize>(of: fn(Vec<u8>) -> T) -> bool {
        let [one, other] = [[1, 2], [2, 1]].map(|it| Queue::Open { waiting: of(it.into()) });
        state_digest(&one) != state_digest(&other)
    }
    let all = [
        differs(|list| list),
        differs(VecDeque::from),
        differs(Vec::into_boxed_slice),
        differs(|list| (0, Some(Box::new(list)))),
        differs(|list| vec![vec![list]]),
        differs(|list| Hashed::from([list])),
        differs(|list| BTreeMap::from([("key", Listed { list })])),
    ];
    assert_eq!(all, [true; 7]);
}

#[test]
fn the_order_of_a_hash_set_never_counts_in_a_state() {
    type Set = Hashed<u32>;
    fn listed(set: &Set) -> Vec<u32> {
        set.iter().copied().collect()
    }
    fn as_list<S: serde::Serializer>(set: &Set, out: S) -> Result<S::Ok, S::Error> {
        listed(set).serialize(out)
    }

    /// Writes the set in one of several ways.
    struct Written(Arc<Set>, u8);
    impl Serialize for Written {
        fn serialize<S: serde::Serializer>(&self, out: S) -> Result<S::Ok, S::Error> {
            #[derive(Serialize)]
            struct Shadow<T> {
                items: T,
            }

            let list = listed(&self.0);
            match self.1 {
                0 => self.0.serialize(out),
                1 => list.serialize(out),
                2 => list[..].serialize(out),
                3 => vec![list].serialize(out),
                4 => Shadow { items: list }.serialize(out),
                5 => Shadow { items: &list[..] }.serialize(out),
                6 => Box::new(Shadow { items: list }).serialize(out),
                7 => BTreeMap::from([(0, list)]).serialize(out),
                8 => out.serialize_some(&list[..]),
                9 => {
                    let (lists, mut map) = (Box::new([list]), out.serialize_map(None)?);
                    serde::ser::SerializeMap::serialize_entry(&mut map, &0, &lists[0])?;
                    serde::ser::SerializeMap::end(map)
                }
                _ => out.collect_seq([list]),
            }
        }
    }

    #[derive(Serialize)]
    struct Members {
        #[serde(serialize_with = "as_list")]
        converted: Set,
        written: Vec<Written>,
    }

    for way in 0..11 {
        // Each set has its own hasher.
        let set = || Set::from_iter(0..50);
        let state = || Members { converted: set(), written: vec![Written(set().into(), way)] };
        assert_eq!(state_digest(&state()), state_digest(&state()), "way {way}");
    }
}
