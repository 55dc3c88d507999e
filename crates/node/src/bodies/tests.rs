use super::cache::{BODIES_PER_PROCESS, USES_PER_COPY};
use super::*;
use crate::held::HELD_PER_SENDER;
use heardof_algorithms::PbftNormal;
use heardof_core::value::{Value, digest_bytes, encoded};
use heardof_core::{Map, Phase, Set};
use proptest::prelude::*;
use std::sync::Arc;

const TIMEOUT: u64 = 80_000_000;
const P: [Pid; 4] = [Pid::new(0), Pid::new(1), Pid::new(2), Pid::new(3)];

/// Stands for SHA-256.
fn hash(bytes: &[u8]) -> Digest {
    let word = digest_bytes(bytes).to_le_bytes();
    std::array::from_fn(|k| word[k % 8])
}

fn text(seed: usize) -> String {
    format!("{seed:04}").repeat(MIN_BODY / 4)
}

fn message(instance: u64, payload: &[u8]) -> Section<'_> {
    Section { kind: SectionKind::Message, instance, count: 1, round: 1, payload }
}

/// A process whose messages are texts, and whose peers all read packed ones.
fn process(me: usize) -> Bodies {
    let mut bodies = Bodies::new::<PbftNormal<String>>(P[me], 4, TIMEOUT, hash);
    P.into_iter().for_each(|q| bodies.note_reader(q));
    bodies
}

/// p1, which has got this message from p0, and its packed vote for p2.
fn voter(whole: &[u8]) -> (Bodies, Vec<u8>) {
    let mut voter = process(1);
    assert!(voter.learn(P[0], &message(0, whole)));
    let vote = voter.pack(P[2], &message(0, whole), Role::Follows).unwrap();
    (voter, vote)
}

/// The first byte of each body, after a check that packing loses nothing.
fn found<T: Value>(value: T) -> String {
    let whole = encoded(&value);
    let references: Vec<Reference> =
        find(&T::sort(), &whole).into_iter().map(|at| (at.clone(), hash(&whole[at]))).collect();
    let body = |digest: &Digest| {
        references.iter().find(|(_, known)| known == digest).map(|(at, _)| &whole[at.clone()])
    };

    let packed = packed::pack(&whole, &references);
    if let Some(packed) = Packed::read(&packed) {
        assert_eq!(packed.expand(whole.len(), body).as_ref(), Some(&whole));
        assert_eq!(packed.expand(whole.len() - 1, body), None);
    }
    references.iter().map(|(at, _)| char::from(whole[at.start])).collect()
}

#[test]
fn bodies_are_found_at_every_depth() {
    let [a, b] = ["a", "b"].map(|letter| letter.repeat(MIN_BODY));
    assert_eq!(found((a[1..].to_string(), 7_u64)), "");
    assert_eq!(found(((true, 1_u16, -1_i32), P[1], Phase::new(9), 5_usize, a.clone())), "a");
    assert_eq!(found((None::<String>, Some(b.clone()), "c".to_string(), a.clone())), "ba");
    assert_eq!(found((vec![(); 3], Set::of([()]), vec![b'v'; MIN_BODY], [a.clone()])), "va");
    assert_eq!(found(Map::from_iter([(a.clone(), vec![b.clone(), a.clone()])])), "aba");
    assert_eq!(found(vec![b; MAX_REFERENCES + 1]), "b".repeat(MAX_REFERENCES));
}

#[test]
fn equal_bodies_share_their_memory_and_are_freed() {
    let body = intern(text(9000).into());
    assert!(Arc::ptr_eq(&body, &intern(text(9000).into())));
    assert!(Arc::ptr_eq(&body, &with_digest(&body, hash).0));
    assert_eq!((Arc::strong_count(&body), with_digest(&body, hash).1), (1, hash(&body)));
}

#[test]
fn a_kept_message_has_no_copy_of_its_body() {
    let body = intern(text(9001).into());
    let payload: Arc<[u8]> = encoded(&(text(9001), 7_u8)).into();
    let kept = process(0).keep(1, &payload);
    assert_eq!((Arc::strong_count(&body), &*kept.payload()), (2, &*payload));
}

#[test]
fn a_body_is_sent_whole_only_where_no_other_copy_is_likely() {
    let whole = encoded(&text(0));
    let packs =
        |sender: &mut Bodies, to, role| sender.pack(to, &message(0, &whole), role).is_some();
    let mut origin = process(0);
    assert_eq!([1, 2, 1].map(|q| packs(&mut origin, P[q], Role::Follows)), [false, false, true]);

    let (mut voter, vote) = voter(&whole);
    assert_eq!(vote.len(), 41 + 4);
    assert_eq!([0, 3, 3].map(|q| packs(&mut voter, P[q], Role::Leads)), [true, false, true]);

    // After a restart, the peer has to say again that it reads packed sections.
    voter.meet(0, P[3], Some(8));
    assert_eq!([0; 2].map(|_| packs(&mut voter, P[3], Role::Follows)), [false; 2]);
}

#[test]
fn a_vote_waits_for_its_own_body_and_no_other() {
    let whole = encoded(&text(0));
    let (_, vote) = voter(&whole);
    let mut receiver = process(2);
    assert_eq!(receiver.unpack(P[1], &message(0, &vote)), Unpacked::Held);

    receiver.learn(P[0], &message(0, &encoded(&text(1))));
    assert_eq!(receiver.take_ready(), []);
    receiver.learn(P[3], &message(0, &whole));
    let ready = receiver.take_ready();
    assert_eq!(receiver.unpack(ready[0].from, &ready[0].section()), Unpacked::Whole(whole));
    assert_eq!(receiver.due_at(), u64::MAX);
}

#[test]
fn a_withheld_body_is_fetched_from_the_next_sender() {
    let whole = encoded(&text(0));
    let (mut voter, vote) = voter(&whole);
    let mut receiver = process(2);
    [0, 1, 3].into_iter().for_each(|q| _ = receiver.unpack(P[q], &message(0, &vote)));

    let mut asked = |early: u64| -> Vec<Pid> {
        receiver.take_overdue(receiver.due_at() - early).iter().map(|held| held.from).collect()
    };
    assert_eq!([1, 0, 1, 0].map(&mut asked), [vec![], vec![P[0]], vec![], vec![P[1], P[3]]]);

    let answers = [3, 2, 2].map(|q| voter.take_sent(P[q], &message(0, &[])));
    assert_eq!(answers, [None, Some(whole), None]);
}

#[test]
fn a_faulty_sender_reaches_its_own_limits_only() {
    let whole = encoded(&text(0));
    let (_, vote) = voter(&whole);
    let mut receiver = process(2);
    let held = (0..1000).filter(|k| receiver.unpack(P[3], &message(*k, &vote)) == Unpacked::Held);
    assert_eq!(held.count(), HELD_PER_SENDER);
    assert_eq!(receiver.unpack(P[1], &message(0, &vote)), Unpacked::Held);

    // It has sent the body first, but this process has voted for it.
    receiver.learn(P[3], &message(0, &whole));
    receiver.pack(P[1], &message(0, &whole), Role::Follows);
    let flood = 1..2 * BODIES_PER_PROCESS;
    flood.clone().for_each(|k| _ = receiver.learn(P[3], &message(0, &encoded(&text(k)))));
    let cached = flood.filter(|k| receiver.cache.has(&hash(text(*k).as_bytes())));
    assert_eq!(cached.count(), BODIES_PER_PROCESS);

    let expands = |_: &u8| matches!(receiver.unpack(P[3], &message(0, &vote)), Unpacked::Whole(_));
    assert_eq!((0..u8::MAX).filter(expands).count(), usize::from(USES_PER_COPY));
    assert_eq!(receiver.unpack(P[1], &message(0, &vote)), Unpacked::Whole(whole));

    receiver.expire(2 * MIN_LIFETIME);
    assert_eq!(receiver.unpack(P[1], &message(0, &vote)), Unpacked::Held);
}

proptest! {
    #[test]
    fn damaged_bytes_cause_no_panic(at in 0usize..45, by in 1u8.., length in 0usize..90) {
        let mut whole = encoded(&text(0));
        let (mut voter, mut vote) = voter(&whole);
        vote[at] ^= by;
        vote.truncate(length);
        prop_assert_ne!(voter.unpack(P[2], &message(0, &vote)), Unpacked::Whole(whole.clone()));

        whole[at % 4] ^= by;
        let sort = <Vec<(Set<()>, Option<String>)>>::sort();
        prop_assert!(find(&sort, &whole).iter().all(|range| range.end <= whole.len()));
    }
}
