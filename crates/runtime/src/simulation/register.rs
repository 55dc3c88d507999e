//! Judges the calls of a register in real time. For example, a read of 0 is wrong if it began after a
//! write had ended.
//!
//! An outage leaves too many concurrent calls for the search of `heardof-linear`. But no two writes have
//! the same value, so it suffices to compare the values in pairs [Gibbons, Korach, Testing shared
//! memories, SIAM Journal on Computing 26(4), 1997].

use crate::Error;
use heardof_algorithms::abd::Operation;
use std::collections::BTreeMap;

#[derive(Default)]
pub(super) struct Register {
    /// By id. Those that were refused are missing.
    calls: BTreeMap<u64, Call>,
    /// The number of calls and results so far.
    clock: u64,
}

struct Call {
    operation: Operation,
    began: u64,
    /// Its time and its value. Without an answer, a write may take effect at any later time.
    answer: Option<(u64, u64)>,
}

/// The calls that write or return one value.
#[derive(Clone, Copy)]
struct Zone {
    written_from: u64,
    first_end: u64,
    last_start: u64,
}

#[derive(PartialEq, Eq, Debug)]
pub(super) enum Violation {
    /// The call with this id returns a value that no write can have given it.
    Unwritten(u64),
    /// Each of these values has to precede the other.
    Cycle(u64, u64),
}

impl Register {
    pub(super) fn begin(&mut self, id: u64, operation: Operation) {
        self.clock += 1;
        self.calls.insert(id, Call { operation, began: self.clock, answer: None });
    }

    pub(super) fn end(&mut self, id: u64, result: &Result<u64, Error>) {
        self.clock += 1;
        let call = self.calls.get_mut(&id).expect("a call ends once, after it has begun");
        call.answer = result.as_ref().ok().map(|value| (self.clock, *value));

        if result.as_ref().is_err_and(Error::is_not_executed) {
            self.calls.remove(&id);
        }
    }

    pub(super) fn check(&self) -> Result<(), Violation> {
        let initial = Zone { written_from: 0, first_end: 0, last_start: 0 };
        let mut zones = BTreeMap::from([(0, initial)]);
        for call in self.calls.values() {
            if let Operation::Write(value) = call.operation {
                let zone =
                    Zone { written_from: call.began, first_end: u64::MAX, last_start: call.began };
                assert!(zones.insert(value, zone).is_none(), "written values are unique");
            }
        }

        for (id, call) in &self.calls {
            let Some((ended, value)) = call.answer else { continue };
            let fits = [Operation::Read, Operation::Write(value)].contains(&call.operation);
            let zone = zones.get_mut(&value).filter(|zone| fits && zone.written_from < ended);
            let zone = zone.ok_or(Violation::Unwritten(*id))?;

            zone.first_end = zone.first_end.min(ended);
            zone.last_start = zone.last_start.max(call.began);
        }

        let precedes = |one: &Zone, other: &Zone| one.first_end < other.last_start;
        for (value, zone) in &zones {
            let mut earlier = zones.range(..value);
            if let Some((other, _)) =
                earlier.find(|(_, it)| precedes(it, zone) && precedes(zone, it))
            {
                return Err(Violation::Cycle(*other, *value));
            }
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::inbox::timed_out;

    #[test]
    fn stale_reads_and_refused_writes_are_found() {
        // The result of a write of 7, and the values of the reads that follow it.
        for (write, reads, verdict) in [
            (Ok(7), [7, 7], Ok(())),
            (Ok(7), [0, 7], Err(Violation::Cycle(0, 7))),
            (Ok(0), [0, 0], Err(Violation::Unwritten(0))),
            (Err(Error::Unknown), [0, 7], Ok(())),
            (Err(Error::Unknown), [7, 0], Err(Violation::Cycle(0, 7))),
            (Err(timed_out()), [0, 7], Err(Violation::Unwritten(2))),
        ] {
            let mut register = Register::default();
            register.begin(0, Operation::Write(7));
            register.end(0, &write);
            for (id, value) in (1..).zip(reads) {
                register.begin(id, Operation::Read);
                register.end(id, &Ok(value));
            }
            assert_eq!(register.check(), verdict, "{write:?}, {reads:?}");
        }
    }
}
