//! The bytes of every message. The previous release sends and expects them, so no row may change.

use super::Message::*;
use super::{
    Action, Asker, Attestation, Envelope, ForwardReason, Incarnations, Message, PeerState, RunEnd,
    Side, split,
};

/// A kind, its words, and the bytes after them.
type Golden<'a> = (u8, &'a [u64], &'a [u8]);

fn bytes((kind, words, rest): Golden<'_>) -> Vec<u8> {
    let words: Vec<u8> = words.iter().flat_map(|word| word.to_le_bytes()).collect();
    let message = [&[kind][..], &words, rest].concat();
    [&(message.len() as u32).to_le_bytes()[..], &message].concat()
}

fn decode(bytes: &[u8], sender: Side) -> Option<Message<'_>> {
    Envelope::new(split(bytes)?.0)?.decode(sender)
}

fn check(message: &Message<'_>, golden: Golden<'_>, sender: Side) {
    let golden = bytes(golden);
    assert_eq!(message.to_bytes(), golden, "{message:?}");
    assert_eq!(decode(&golden, sender).as_ref(), Some(message));
    assert!((0..golden.len()).all(|end| split(&golden[..end]).is_none()), "{message:?}");
}

#[test]
fn either_side_may_send_a_request() {
    let forward = |reason| Forward { reason, incarnation: 5, records: b"r" };
    let ask_log = |asker| AskLog { slot: 5, asker };
    let table: [(Message<'_>, Golden<'_>); _] = [
        (Challenge([5, 6]), (30, &[5, 6], &[])),
        (Proof { nonce: [5, 6], tag: [7; 32] }, (31, &[5, 6], &[7; 32])),
        (Secret { secret: b"sesame", has_proofs: false }, (8, &[0], b"sesame")),
        (Secret { secret: b"sesame", has_proofs: true }, (8, &[1], b"sesame")),
        (Heartbeat(Box::default()), (7, &[0], b"heartbeat 1\n")),
        (forward(ForwardReason::Propose), (1, &[5], b"r")),
        (forward(ForwardReason::PassOn), (12, &[5], b"r")),
        (forward(ForwardReason::Afresh), (13, &[5], b"r")),
        (forward(ForwardReason::Lead), (14, &[5], b"r")),
        (Carry { segment: 5, batches: b"b" }, (21, &[5], b"b")),
        (AskReach { question: 5 }, (9, &[5], &[])),
        (Poll { question: 5 }, (9, &[5], &[1])),
        (AskPosition { incarnation: 5 }, (5, &[5], &[])),
        (ask_log(Asker::Behind { resumed: None }), (2, &[5], &[1])),
        (ask_log(Asker::Behind { resumed: Some(6) }), (2, &[5], &[1, 6, 0, 0, 0, 0, 0, 0, 0])),
        (ask_log(Asker::Stateless { resumed: None }), (2, &[5], &[3])),
        (ask_log(Asker::Stateless { resumed: Some(6) }), (2, &[5], &[3, 6, 0, 0, 0, 0, 0, 0, 0])),
        (ask_log(Asker::Replacing { resumed: None }), (2, &[5], &[4])),
        (ask_log(Asker::Replacing { resumed: Some(6) }), (2, &[5], &[4, 6, 0, 0, 0, 0, 0, 0, 0])),
        (Message::Query(super::Query::Answers { position: 5, since: None }), (22, &[5], &[])),
        (Message::Query(super::Query::Answers { position: 5, since: Some(4) }), (22, &[5, 4], &[])),
        (Message::Piece(b"c"), (44, &[0], b"c")),
        (Message::Query(super::Query::Trial { ticket: 5, command: b"c".into() }), (24, &[5], b"c")),
        (ask_log(Asker::Learner), (2, &[5], &[2])),
        (AskParts { id: 5, range: 6..7 }, (16, &[5, 6, 7], &[])),
    ];
    for (message, golden) in table {
        check(&message, golden, Side::Caller);
        check(&message, golden, Side::Callee);
    }
}

#[test]
fn only_a_callee_may_send_an_answer() {
    let end = Some(RunEnd { segment: 6, slot: 7 });
    let attestation = Attestation { position: 5, term: 6, answers: 7 };
    let blank = PeerState { incarnation: 5, ..PeerState::default() };
    let state = PeerState { applied: Some(6), first: Incarnations([(1, 7)].into()), ..blank };
    let position = [[2, 0, 6, 0, 0, 0, 0, 0, 0, 0], [1, 0, 7, 0, 0, 0, 0, 0, 0, 0]].concat();
    let no_position = [2, 0, 255, 255, 255, 255, 255, 255, 255, 255];

    let table: [(Message<'_>, Golden<'_>); _] = [
        (Reach { question: 5, slot: 6 }, (10, &[5, 6], &[])),
        (PollReport { question: 5, end }, (10, &[5, 7, 6], &[])),
        (PollReport { question: 5, end: None }, (10, &[5, 0, 0], &[])),
        (Position { process: 2, state }, (6, &[5], &position)),
        (Position { process: 2, state: blank }, (6, &[5], &no_position)),
        (Decided { slot: 5, batch: b"b" }, (3, &[5], b"b")),
        (LogEnd { slot: 5, time: None }, (11, &[5], &[])),
        (LogEnd { slot: 5, time: Some(6) }, (11, &[5, 6], &[])),
        (OfferStream { slot: 5, id: 6, head: 7 }, (18, &[5, 6, 7], &[])),
        (Message::Reply(super::Reply::Answers(attestation)), (23, &[5, 6, 7], &[])),
        (
            Message::Reply(super::Reply::Trial { ticket: 5, refusal: b"no".into() }),
            (25, &[5], b"no"),
        ),
        (NoCopy(b"full"), (20, &[0], b"full")),
        (Part { id: 5, place: 6, bytes: b"p" }, (17, &[5, 6], b"p")),
        (StreamEnd { id: 5, length: 6, digest: 7 }, (19, &[5, 6, 7], &[])),
    ];
    for (message, golden) in table {
        check(&message, golden, Side::Callee);
        assert_eq!(decode(&bytes(golden), Side::Caller), None, "{message:?}");
    }
}

#[test]
fn the_meaning_of_a_text_depends_on_its_sender() {
    for (sender, text, message) in [
        (Side::Caller, "", AskMembers),
        (Side::Caller, "version-2", AskVersion),
        (Side::Caller, "remove 127.0.0.1:1", ChangeMembers("remove 127.0.0.1:1")),
        (Side::Caller, "operation:transfer:a b", Operation(Action::Transfer("a b".into()))),
        (Side::Callee, "version-2", Version),
        (Side::Callee, "epoch 0\n", Members(Default::default())),
        (Side::Callee, "error no disks", Text("error no disks")),
    ] {
        check(&message, (7, &[0], text.as_bytes()), sender);
    }
    assert_eq!(decode(&bytes((7, &[0], b"operation:later")), Side::Caller), Some(AskMembers));
}

#[test]
fn a_malformed_message_is_refused() {
    let table: [Golden<'_>; _] = [
        (0, &[5], &[]),
        (26, &[5], &[]),
        (23, &[5, 6], &[]),
        (1, &[], &[0; 7]),
        (2, &[5], &[]),
        (4, &[5, 6], b"p"),
        (6, &[5], &[0; 11]),
        (7, &[0], &[255]),
        (10, &[5], &[]),
        (15, &[5], &[]),
        (16, &[5, 6, 7], &[0]),
        (17, &[5], &[]),
        (18, &[5, 6], &[]),
        (19, &[5, 6, 7, 8], &[]),
    ];
    for golden in table {
        assert_eq!(decode(&bytes(golden), Side::Callee), None, "{golden:?}");
    }
}
