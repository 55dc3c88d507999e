//! Judges sampled states and steps, and caches each verdict under what its functions read.
//!
//! Example: agreement of committed entries is evaluated once for each combination of logs and commit
//! indices, whatever the terms and the messages are.

use super::digest::Digest;
use super::point::Point;
use crate::error::is_panic;
use crate::footprint::{Fields, Footprint, Scope};
use crate::hash::FastMap;
use crate::work::{self, Meter, with_excess};
use heardof_core::Datum;
use heardof_core::Pid;
use heardof_core::machine::{Machine, Stuck, Subject};
use heardof_core::typed::Typed;

/// The cache of a group is emptied at so many verdicts.
const MAX_VERDICTS: usize = 1 << 18;

/// What a run violates.
#[derive(Clone, PartialEq, Debug)]
pub(crate) enum Breach {
    /// This function of the specification, in the last state or the last step.
    Claim(usize),
    /// The same, because it panics.
    Undefined(usize, Stuck),
    /// The process panics in the next round, in which it has this request.
    Panic(Pid, Stuck, Option<Datum>),
}

/// Functions of the specification that are due together.
pub(super) struct Claims {
    specs: Vec<usize>,
    /// The result that is no finding.
    usual: bool,
    footprint: Footprint,
    /// The states or steps that satisfy all of them.
    satisfied: FastMap<Digest, ()>,
}

impl Claims {
    pub(super) fn new(typed: &Typed, specs: Vec<usize>) -> Claims {
        let of = |spec: &usize| match &typed.specs[*spec].function.body {
            Ok(body) => Footprint::of(typed, body, &[]),
            Err(_) => Footprint::EVERYTHING,
        };
        let nothing = Footprint { fields: [Fields::NONE; 2], scope: Scope::Fields };
        let footprint = specs.iter().map(of).fold(nothing, Footprint::union);
        Claims { specs, usual: true, footprint, satisfied: FastMap::default() }
    }

    /// The claim that a `#[sometimes]` function is false.
    pub(super) fn never(typed: &Typed, spec: usize) -> Claims {
        Claims { usual: false, ..Claims::new(typed, vec![spec]) }
    }

    /// Whether they read nothing but fields of the current states.
    pub(super) fn are_timeless(&self) -> bool {
        self.footprint.scope == Scope::Fields
    }

    /// The first function that fails on `new`, or on the step to it from `old`.
    ///
    /// # Errors
    /// If one is beyond a limit of the evaluator.
    pub(super) fn breach(
        &mut self,
        (machine, meter): (&dyn Machine, &Meter),
        old: Option<&Point>,
        new: &Point,
    ) -> Result<Option<Breach>, Stuck> {
        if self.specs.is_empty() {
            return Ok(None);
        }
        let key = self.view(new).and(old.map(|old| self.view(old)));
        if self.satisfied.contains_key(&key) {
            return Ok(None);
        }

        let old = old.map(Point::system);
        let new = new.system();
        let subject = old.as_ref().map_or(Subject::State(&new), |old| Subject::Step(old, &new));
        for spec in &self.specs {
            let (verdict, excess) = with_excess(|| machine.holds(*spec, subject));
            meter.spend(excess + 2 * work::FRAGMENT * (new.now.len() * new.now.len()) as u64);
            match verdict {
                Ok(result) if result == self.usual => {}
                Ok(_) => return Ok(Some(Breach::Claim(*spec))),
                Err(why) if is_panic(&why) => return Ok(Some(Breach::Undefined(*spec, why))),
                Err(why) => return Err(why),
            }
        }

        if self.satisfied.len() == MAX_VERDICTS {
            self.satisfied.clear();
        }
        self.satisfied.insert(key, ());
        Ok(None)
    }

    fn view(&self, point: &Point) -> Digest {
        let [fields, _] = self.footprint.fields;
        let time = (!self.are_timeless()).then_some((point.depth, point.kernel));
        let start = (self.footprint.scope == Scope::Everything).then_some(point.start.digest);
        point.locals.iter().fold(Digest::of(&(time, start)), |all, it| all.and(it.view(fields)))
    }
}
