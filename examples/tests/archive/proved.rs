//! A proved object with timers on a log of release 0.2.0, whose three members were killed under load.
//!
//! Two tickets have ended by timer steps, at the times in the file `clearances`. `a` has both steps
//! in its journal, `b` and the backup have the object between them, and `c` has it after both. All
//! other tickets had ten minutes left, which neither the downtime nor the age of the backup may use up.

use super::answers::{Answered, answered, assert_answers};
use super::cloakroom::{Cloakroom, Op, Ticket};
use super::cluster::{Cluster, MAJORITIES, close_all};
use super::{Events, wait, wait_all};
use crate::http::PATIENCE;
use heardof_log::{Log, Named, Proved, RequestId, WithReceipts};
use heardof_test_support::{Sample, wait_until};
use std::fs;

type Object = Proved<Cloakroom, Op, Option<Ticket>>;
/// The state of a `Service`.
type Room = WithReceipts<Object>;

const TEN_MINUTES: u32 = 600_000;

#[test]
#[ignore = "slow"]
fn a_proved_object_of_0_2_0_keeps_its_record_its_timer_steps_and_its_tickets() {
    let sample = Sample::unpack("0.2.0", "object");
    let read = |name| fs::read_to_string(sample.join(name)).unwrap();
    let record = read("cloakroom.proof");
    let room = || WithReceipts(Object::new(record.as_bytes()).unwrap());
    let clearances = Vec::from_iter(read("clearances").lines().map(|it| it.parse().unwrap()));

    let stored = Cluster::<()>::new(&sample, 3, |builder| builder.program("cloakroom"));
    stored.assert_undecided_votes(&[0, 1, 2]);

    let events = Events::default();
    for majority in MAJORITIES {
        let cluster = stored.copied();
        let open = |&id| events.watch(cluster.builder(id)).open(room());
        let logs = wait_all(majority.iter().map(open));
        assert_room(&logs, &answered(&sample.join("acknowledged")), &clearances);
    }
    assert!(!events.took_any(&["outdated_proof", "states_differ", "results_changed"]));

    let new = stored.nested("restored", 1);
    new.builder(0).restore(sample.join("backup"), room()).unwrap();
    let log = wait(new.builder(0).open(room()));
    assert_room(&[log], &answered(&sample.join("backup.acknowledged")), &clearances[..1]);

    let unproved = record.replace(" one_coat_on_a_hook", "");
    assert!(Object::new(unproved.as_bytes()).is_err());
}

fn leave(client: &str, number: u64, millis: u32) -> Named<Op> {
    Named(Op::Leave { coat: format!("{client} {number}"), millis })
}

fn shown(ticket: &Ticket) -> String {
    format!("hook {} until {}", ticket.hook, ticket.ends)
}

fn tickets(room: &Room) -> Answered {
    let answer = |(coat, ticket): (&String, &Ticket)| {
        let (client, number) = coat.split_once(' ').unwrap();
        ((client.into(), number.parse().unwrap()), shown(ticket))
    };
    room.coats.iter().map(answer).collect()
}

/// Also lets a timer step end a new ticket, and closes the logs.
fn assert_room(logs: &[Log<Room>], expected: &Answered, clearances: &[u64]) {
    let stored_clearances = |log: &Log<Room>| wait(log.read(|room| room.clearances.clone()));

    // A write moves the clock of the log, and so would end every ticket that the downtime has used up.
    wait(logs[0].propose(leave("new", 0, TEN_MINUTES)));
    for log in logs {
        assert_eq!(stored_clearances(log), clearances);
        assert_answers(&wait(log.read(tickets)), expected, |client, number| {
            let id = RequestId::new(client, number);
            let retry = log.submit_once(&id, leave(client, number, TEN_MINUTES));
            shown(&retry.timeout(PATIENCE).wait().unwrap().answer.0.unwrap())
        });
    }

    wait(logs[0].propose(leave("new", 1, 1)));
    wait_until("a timer step ends the ticket", || {
        stored_clearances(&logs[0]).len() > clearances.len()
    });
    close_all(logs);
}
