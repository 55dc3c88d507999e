//! The order and the records in which a program submits its commands.

use super::*;
use crate::platform::environment::Environment;
use crate::{Pending, Request};
use std::collections::VecDeque;
use std::time::Duration;

fn proposing_as(version: u16) -> Requests<()> {
    Requests::new(Environment::os().system, ProposedVersion::new(version, Some(version)))
}

#[test]
fn a_command_waits_for_its_version_and_keeps_it() {
    let mut requests = proposing_as(2);
    for (propose_as, required) in [(None, 0), (Some(2), 2), (Some(1), 2), (Some(1), 1)] {
        requests.version = ProposedVersion::new(2, propose_as);
        let reply = Reply::Plain(Pending::new().0);
        requests.put_command(&[0; 20], Proposal { kind: RecordKind::Last, required, reply });
        requests.release(true);
    }

    let next = || Record::read(requests.submit()?).map(|it| (it.number, it.kind, it.version));
    let records = Vec::from_iter(std::iter::from_fn(next));
    assert_eq!(records, [(1, RecordKind::Group, 2), (3, RecordKind::Last, 1)]);
}

#[test]
fn requests_that_were_given_up_are_freed_behind_one_that_waits() {
    let mut requests = proposing_as(1);
    let [_waiting, dropped, expired] = [(); 3].map(|()| {
        let (reply, request) = Request::new();
        requests.put_command(&[], Proposal { kind: RecordKind::Last, required: 0, reply });
        let (_, claim, read) = Pending::<()>::claimed();
        requests.questions.put(Question { claim: Some(claim), ..Question::barrier(|| ()) });
        (request, read)
    });
    drop(dropped);
    let never_polled = (expired.0.timeout(Duration::ZERO), expired.1.timeout(Duration::ZERO));

    requests.sweep();
    assert_eq!(requests.size(), 2 * REQUEST_BYTES);
    assert_eq!(never_polled.0.wait(), Err(RequestError::Cancelled));
}

#[test]
fn nothing_is_withdrawn_beside_a_wanted_command_that_may_be_in_the_log() {
    let mut requests = proposing_as(1);
    let [wanted, given_up] = [(); 2].map(|()| {
        let (reply, request) = Request::new();
        requests.put_command(&[1], Proposal { kind: RecordKind::Last, required: 0, reply });
        requests.release(true);
        assert!(requests.submit().is_some());
        request
    });

    drop(given_up);
    assert!(!requests.withdraw());

    drop(wanted);
    assert!(requests.withdraw());
    assert_eq!(requests.parts.total_length(), 0);
}

#[test]
fn a_command_that_was_submitted_in_any_epoch_may_be_executed() {
    let mut requests = proposing_as(1);
    let answers = [(); 2].map(|()| {
        let (sender, pending) = Pending::new();
        requests.put_command(
            &[],
            Proposal { kind: RecordKind::Last, required: 0, reply: Reply::Plain(sender) },
        );
        pending
    });
    requests.submit();
    requests.submit_again();
    requests.end(&Error::Closed);
    assert_eq!(answers.map(Pending::wait), [Err(Error::Unknown), Err(Error::Closed)]);
}

#[test]
fn a_group_stands_for_the_records_of_its_commands() {
    let lengths = [0, 9000, 20, 3, 3, 3, 3, 128, 128, 7000, 7000, 20, 100_000, 20, 9000, 13, 13];
    let [plain, grouped] = [false, true].map(|is_grouped| {
        let mut requests = proposing_as(2);
        requests.incarnation = 7;
        let mut records = vec![];
        for (position, length) in (0..).zip(lengths.repeat(3)) {
            let reply = Reply::Plain(Pending::new().0);
            let proposal = Proposal { kind: RecordKind::Last, required: 0, reply };
            requests.put_command(&vec![position; length], proposal);
            if position == 20 {
                requests.put_verdict(Verdict::Void, CommandId { incarnation: 1, number: 1 });
            }
            // A command that is submitted before the next one comes has its own record.
            if !is_grouped {
                records.extend(std::iter::from_fn(|| requests.submit().map(Vec::from)));
            }
        }

        records.extend(std::iter::from_fn(|| requests.submit().map(Vec::from)));
        assert_eq!(requests.last_submitted + 1, requests.next_part);
        records
    });

    let mut expanded = vec![];
    for bytes in &grouped {
        let before = expanded.len();
        let mut record = Record::read(bytes).unwrap();
        if record.kind != RecordKind::Group {
            expanded.push(record);
        }
        while record.kind == RecordKind::Group && !record.bytes.is_empty() {
            expanded.push(group::take(&mut record).unwrap());
        }
        assert!((expanded.len() - before) * group::MIN_BYTES_PER_COMMAND <= bytes.len());
    }
    assert_eq!(
        grouped[2][..24],
        *b"\x05\x02\0\x07\0\0\0\0\0\0\0\x03\0\0\0\0\0\0\0\x14\0\x02\x02\x02"
    );
    assert!(grouped.len() + 10 < plain.len());
    assert!(expanded.into_iter().eq(plain.iter().map(|bytes| Record::read(bytes).unwrap())));
}

#[test]
fn cancellable_commands_share_a_record_and_those_of_later_records_stay_cancellable() {
    let mut requests = proposing_as(1);
    let mut open = VecDeque::from_iter((0..10).map(|command| {
        let (reply, request) = Request::new();
        requests
            .put_command(&[command; 2000], Proposal { kind: RecordKind::Last, required: 0, reply });
        request
    }));
    let mut submit = || {
        requests.release(true);
        let mut record = Record::read(requests.submit().unwrap()).unwrap();
        let next = || (!record.bytes.is_empty()).then(|| group::take(&mut record).unwrap());
        Vec::from_iter(std::iter::from_fn(next).map(|command| command.bytes[0]))
    };

    assert_eq!(open.remove(1).unwrap().cancel(), Err(RequestError::Cancelled));
    assert_eq!(submit(), [0, 2, 3]);
    assert_eq!(open.remove(3).unwrap().cancel(), Err(RequestError::Cancelled));
    assert_eq!(open.remove(2).unwrap().cancel(), Err(RequestError::Unknown));
    assert_eq!(submit(), [5, 6, 7]);
    assert_eq!(submit(), [8, 9]);
}

#[test]
fn a_cancelled_command_is_not_submitted() {
    let mut requests = proposing_as(1);
    let [first, second, third] = [1, 2, 3].map(|command| {
        let (reply, request) = Request::new();
        requests.put_command(&[command], Proposal { kind: RecordKind::Last, required: 0, reply });
        request
    });
    let mut submit = |is_ready| {
        requests.release(is_ready);
        requests.submit().and_then(|record| record.last().copied())
    };
    assert_eq!(submit(false), None);
    assert_eq!(first.cancel(), Err(RequestError::Cancelled));
    assert_eq!(submit(true), Some(2));
    assert_eq!(
        [second.cancel(), third.cancel()],
        [Err(RequestError::Unknown), Err(RequestError::Cancelled)]
    );
    assert_eq!(submit(true), None);
}
