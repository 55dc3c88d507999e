//! Both tables together, judged by the time in service. For example, a key is not executed again
//! after an outage that is longer than its lifetime.

use super::super::Horizon;
use super::super::tests::attempt;
use super::*;
use crate::encoding::shapes::samples;
use crate::request::outcome::{Found, GRACE};
use std::collections::BTreeMap;

/// That of [`attempt`].
const LIFETIME: u64 = 5000;
const HOUR: u64 = 3_600_000;

struct Tables {
    completed: Completed,
    horizon: Option<Horizon>,
    retained: Retained,
    now: u64,
}

impl Tables {
    fn new(max_names: usize) -> Tables {
        let horizon = Some(Horizon { since: 0, forgotten: 1 });
        let retained = Retained::new(LIFETIME, max_names);
        let mut tables = Tables { completed: Completed::default(), horizon, retained, now: 0 };
        tables.pass(1 << 30, false);
        tables
    }

    /// The next slot comes after so many milliseconds.
    fn pass(&mut self, duration: u64, is_serving: bool) {
        for turn in (0..=duration).step_by(100).take_while(|_| is_serving) {
            self.retained.note_turn(|| self.now + turn, true, true);
        }

        self.now += duration;
        self.retained.pass_time(self.now, !self.completed.is_empty());
        self.completed.expire(self.now, &mut self.horizon, &mut self.retained);
    }

    fn stored(&self) -> Completed {
        let mut stored = self.completed.clone();
        stored.enclose(self.retained.items());
        read_cbor(&write_cbor(&stored).unwrap(), &[]).unwrap()
    }

    fn restart(&mut self) {
        self.completed = self.stored();
        self.completed.hand_over(&mut self.retained, self.now);
    }

    /// Whether an attempt that was submitted so long ago is executed.
    fn runs(&mut self, client: &str, sequence: u64, age: u64) -> bool {
        let submitted = self.now - age;
        let is_known = self.retained.must_not_run(&attempt(client, sequence, 0), submitted);
        let tag = attempt(client, sequence, if is_known { 0 } else { submitted });

        let is_new = matches!(self.completed.look_up(&tag, self.horizon), Found::New);
        if is_new {
            self.completed.insert(&tag, Some(vec![7]), self.now);
        }
        is_new
    }
}

#[test]
fn only_time_in_service_uses_up_an_id() {
    let mut tables = Tables::new(100);
    let (mut executed, mut in_service) = (BTreeMap::new(), 0);
    let [mut reused, mut saved] = [0; 2];

    for (client, sequence, step) in samples((0..6_usize, 1..4_u64, 0..12_usize), 1, 2000) {
        match step {
            0 => tables.pass(HOUR, false),
            1 => tables.restart(),
            _ => {
                let duration = if step == 2 { 2 * GRACE } else { 100 * step as u64 };
                tables.pass(duration, true);
                in_service += duration;
            }
        }

        let name = ["a", "b", "c", "d", "till", "desk"][client];
        let sequence = if name.len() == 1 { 0 } else { sequence };
        let earlier = executed.get(&(name, sequence)).map(|at| in_service - at);
        if tables.runs(name, sequence, 0) {
            assert!(earlier.is_none_or(|age| sequence == 0 && age >= LIFETIME), "{earlier:?}");
            reused += usize::from(earlier.is_some());
            executed.insert((name, sequence), in_service);
        } else {
            assert!(earlier.is_some(), "a new request is refused");
            saved += usize::from(step == 0);
        }
    }
    assert!(reused > 0 && saved > 0);
}

#[test]
fn an_attempt_that_waits_until_its_id_is_dropped_does_not_run() {
    let mut tables = Tables::new(100);
    assert!(tables.runs("key", 0, 0));
    tables.pass(HOUR, false);
    (0..2).for_each(|_| tables.pass(2 * GRACE, true));

    assert!(tables.retained.find(&attempt("key", 0, 0)).is_none());
    assert_eq!([4 * GRACE - 1000, 0].map(|age| tables.runs("key", 0, age)), [false, true]);
}

#[test]
fn only_old_clients_make_room() {
    let mut tables = Tables::new(2);
    for name in ["oldest", "old", "new"] {
        assert!(tables.runs(name, 1, 0));
        tables.pass(2 * LIFETIME, true);
    }
    tables.pass(2 * GRACE, true);
    assert_eq!(["old", "new", "oldest"].map(|name| tables.runs(name, 1, 0)), [false, false, true]);

    let keys = ["a", "b", "c"];
    assert_eq!(keys.map(|key| tables.runs(key, 0, 0)), [true; 3]);
    (0..2).for_each(|_| tables.pass(HOUR, false));
    assert_eq!(keys.map(|key| tables.runs(key, 0, 0)), [false; 3]);
    assert_eq!(tables.retained.surplus_keys(), 1);
}

/// Release 0.1.7 has this table, and does not take the enclosed requests out.
#[test]
fn a_table_that_keeps_the_enclosed_requests_decides_the_same() {
    let mut tables = Tables::new(100);
    assert!(tables.runs("key", 0, 0) && tables.runs("till", 5, 0));
    tables.pass(HOUR, false);
    assert!(tables.runs("till", 6, 0));

    let (mut earlier, mut horizon) = (tables.stored(), tables.horizon);
    assert_eq!(earlier.clients.len(), tables.completed.clients.len() + 3);
    assert_eq!([earlier.names, earlier.count], [tables.completed.names, tables.completed.count]);

    tables.pass(1, true);
    earlier.expire(tables.now, &mut horizon, &mut Retained::default());
    assert_eq!(
        format!("{:?}", (earlier, horizon)),
        format!("{:?}", (tables.completed, tables.horizon))
    );
}
