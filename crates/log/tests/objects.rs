//! A proved object as the state, and a change of it.

use crate::cluster::{configs, consenting, open_with};
use crate::members::{folder, with_disks};
use heardof::objects::*;
use heardof::prelude::*;
use heardof_core::ir::objects::claims::describe;
use heardof_log::{Error, Log, Named, ObjectError, Proved, UnprovedCause};
use heardof_node::proof::{Record, Records};
use heardof_test_support::wait_until;

#[derive(Data, Copy)]
pub enum Op {
    Acquire { name: u64, millis: u64 },
}

mod first {
    use super::*;

    #[derive(Data, Default)]
    pub struct Leases {
        pub now: u64,
        pub ends: Map<u64, u64>,
    }

    #[pure]
    impl Sequential<Op, bool> for Leases {
        fn advance(&mut self, now: u64) {
            self.now = now;
            self.ends.retain(|_, end| *end > now);
        }

        fn due(&self) -> Option<u64> {
            self.ends.iter().map(|(_, end)| *end).min()
        }

        fn apply(&mut self, operation: &Op) -> bool {
            let Op::Acquire { name, millis } = *operation;
            self.ends.insert(name, self.now + millis);
            true
        }
    }
}

/// It has another field, and allows one lease.
mod second {
    use super::*;

    #[derive(Data, Default)]
    pub struct Leases {
        pub now: u64,
        pub ends: Map<u64, u64>,
        pub refusals: u64,
    }

    #[pure]
    impl Sequential<Op, bool> for Leases {
        fn apply(&mut self, _operation: &Op) -> bool {
            self.refusals += 1;
            false
        }
    }

    #[spec]
    impl Leases {
        #[invariant]
        pub fn at_most_one(s: &Leases) -> bool {
            s.ends.len() <= 1
        }
    }
}

type State<O> = Proved<O, Op, bool>;

/// What `prove` writes after a success. Its own tests run the solver.
fn record<O: Value>() -> Vec<u8> {
    let algorithm = describe::<O, Op, bool>().unwrap();
    let mut record = Record::new(&algorithm, "heardof prove leases.rs --record".into());
    record.proved = algorithm.specs.iter().map(|spec| spec.name.clone()).collect();

    let mut records = Records::default();
    records.insert(record);
    records.to_string().into()
}

fn proved<O: Sequential<Op, bool>>() -> State<O> {
    Proved::new(&record::<O>()).unwrap()
}

fn acquire<O: Sequential<Op, bool>>(
    log: &Log<State<O>>,
    name: u64,
    millis: u64,
) -> Result<bool, Error> {
    log.propose(Named(Op::Acquire { name, millis })).wait().map(|answer| answer.0)
}

#[test]
fn a_missing_or_stale_record_is_refused() {
    for (record, cause) in
        [(vec![], UnprovedCause::NoRecord), (record::<second::Leases>(), UnprovedCause::Edited)]
    {
        let error = State::<first::Leases>::new(&record).unwrap_err();
        assert!(matches!(&error, ObjectError::Unproved(why) if why.cause == cause), "{error}");
    }
}

#[test]
fn an_object_gets_the_time_and_only_the_numbers_that_its_proof_covers() {
    let opening = configs(3).into_iter().map(|config| open_with(config, proved::<first::Leases>()));
    let logs = Vec::from_iter(Vec::from_iter(opening).into_iter().map(|log| log.wait().unwrap()));

    let error = acquire(&logs[0], 1, u64::MAX).unwrap_err();
    assert!(error.is_not_executed() && !error.is_transient(), "{error}");
    assert!(error.to_string().contains("expected a number below 2^"), "{error}");

    assert_eq!(acquire(&logs[0], u64::MAX, 60_000), Ok(true));
    assert_eq!(acquire(&logs[1], 2, 50), Ok(true));
    let names = || logs[2].read(|leases| leases.ends.len()).wait().unwrap();
    wait_until("the short lease expires", || names() == 1);
}

#[test]
fn a_later_version_takes_only_a_stored_object_that_satisfies_its_claims() {
    for leases in [1, 2] {
        let folder = folder(&format!("object-{leases}"));
        let config = &with_disks(1, &folder)[0];
        let builder = |program| consenting(config.clone()).program(program);

        let log = builder("first").open(proved::<first::Leases>()).wait().unwrap();
        (0..leases).for_each(|name| assert_eq!(acquire(&log, name, 600_000), Ok(true)));
        log.close().wait().unwrap();

        let later = builder("second").open(proved::<second::Leases>()).wait();
        let seen = later.and_then(|log| {
            acquire(&log, 9, 1)?;
            let seen = log.read(|it| (it.ends.len(), it.refusals)).wait();
            log.close().wait().and(seen)
        });
        match leases {
            1 => assert_eq!(seen, Ok((1, 1))),
            _ => assert!(
                seen.as_ref().is_err_and(|it| it.to_string().contains("at_most_one")),
                "{seen:?}"
            ),
        }
    }
}
