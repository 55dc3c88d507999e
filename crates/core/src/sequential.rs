//! Evaluates a `Sequential` object and its claims on untyped values, through the algorithm that the
//! tools derive from it.
//!
//! Example: `judge` asks what a lock answers to `Acquire(1)` at 500 ms.

use crate::ir::objects::claims::{self, Signature, Snapshot};
use crate::ir::{Algorithm, Speaks, SpecKind};
use crate::machine::{Interpreted, Machine, Moment, Stuck, Subject};
use crate::system::SystemData;
use crate::{Datum, Mailbox, Phase, Pid, Set};
use std::cell::Cell;

/// An object of a file or of a compiled crate.
#[derive(Debug)]
pub struct SequentialObject {
    machine: Interpreted,
    /// The algorithm whose round stores the result of `due` as the time.
    asking_due: Option<Interpreted>,
    /// The first state of the algorithm.
    first: Datum,
}

impl SequentialObject {
    /// `None` unless this is the algorithm of an object.
    ///
    /// # Errors
    /// If its default cannot be evaluated.
    pub fn of(algorithm: &Algorithm) -> Result<Option<SequentialObject>, Stuck> {
        if Signature::of(algorithm).is_none() {
            return Ok(None);
        }

        let machine = Interpreted::new(algorithm.clone());
        let first = machine.init(&Datum::Unit, &moment(None))?;
        let asking_due = claims::asking_due(algorithm).map(Interpreted::new);
        Ok(Some(SequentialObject { machine, asking_due, first }))
    }

    /// Its types.
    pub fn signature(&self) -> Signature<'_> {
        Signature::of(self.machine.algorithm()).expect("the constructor has checked it")
    }

    /// Whether it has `advance`.
    pub fn is_timed(&self) -> bool {
        claims::is_timed(self.machine.algorithm())
    }

    /// Its default.
    pub fn initial(&self) -> Datum {
        snapshot(&self.first).object.clone()
    }

    /// The object after `advance(now)` and the operation, and the answer to that.
    ///
    /// # Errors
    /// If the object panics.
    pub fn step(
        &self,
        object: &Datum,
        now: u64,
        operation: Option<&Datum>,
    ) -> Result<(Datum, Option<Datum>), Stuck> {
        let timed = self.is_timed().then(|| claims::step(0, operation.cloned()));
        let at = moment(timed.as_ref().or(operation));
        let after = self.machine.update(0, &self.state(object, now), &Mailbox::default(), &at)?;

        let Snapshot { object, call, .. } = snapshot(&after);
        Ok((object.clone(), call.map(|(_, answer)| answer.clone())))
    }

    /// When the log may call `advance` without an operation.
    ///
    /// # Errors
    /// If `due` panics.
    pub fn due(&self, object: &Datum) -> Result<Option<u64>, Stuck> {
        let Some(machine) = &self.asking_due else { return Ok(None) };
        let after =
            machine.update(0, &self.state(object, 0), &Mailbox::default(), &moment(None))?;
        Ok(snapshot(&after).time.filter(|time| *time != claims::NEVER))
    }

    /// The first invariant or property of states that is false, or panics, for an object whose last
    /// `advance` has received `now`.
    pub fn broken_claim(&self, object: &Datum, now: u64) -> Option<&str> {
        let system = SystemData {
            now: vec![self.state(object, now)],
            first: vec![self.first.clone()],
            round: 1,
            parameters: Datum::Unit,
            kernel: Set::new(),
            byzantine: Set::new(),
        };

        let mut specs = self.machine.algorithm().specs.iter().enumerate();
        let broken = specs.find(|(k, spec)| {
            matches!(spec.kind, SpecKind::Invariant(_) | SpecKind::Property)
                && spec.speaks == Speaks::State
                && self.machine.holds(*k, Subject::State(&system)) != Ok(true)
        });
        broken.map(|(_, spec)| spec.name.as_str())
    }

    fn state(&self, object: &Datum, now: u64) -> Datum {
        let fields =
            [("object", object.clone()), ("before", object.clone()), ("time", Datum::Nat(now))];
        // An object without `advance` has only the first.
        let set =
            |state: Datum, (name, value)| state.clone().with_field(name, value).unwrap_or(state);
        fields.into_iter().fold(self.first.clone(), set)
    }
}

fn snapshot(state: &Datum) -> Snapshot<'_> {
    Snapshot::of(state).expect("it is the state of an object")
}

fn moment(request: Option<&Datum>) -> Moment<'_> {
    Moment {
        id: Pid::new(0),
        n: 1,
        round: 0,
        phase: Phase::new(0),
        coordinator: Pid::new(0),
        parameters: &Datum::Unit,
        coin: false,
        request,
        drew: Cell::new(false),
    }
}
