//! Compares a compiled `Sequential` object with its proof record.
//!
//! Example: `check_object::<Lock, Op, bool>(include_bytes!("lock.proof"))` fails after an edit of
//! `apply`, of a constant that it uses, or of a claim.

use super::{Cause, Record, Records, Unproved};
use heardof_core::describe::snake_case;
use heardof_core::ir::inflow::Inflow;
use heardof_core::ir::objects::claims;
use heardof_core::ir::size_limits::{SizeLimits, TooLarge};
use heardof_core::ir::text::parse_functions;
use heardof_core::ir::typed::Typed;
use heardof_core::ir::{Algorithm, Boundary, Speaks, SpecKind, SpecText, sorts};
use heardof_core::sequential::SequentialObject;
use heardof_core::{Datum, Value};
use std::fmt;
use std::sync::Arc;

/// An object whose record covers its source and all of its claims.
#[derive(Clone)]
pub struct ProvedObject {
    /// With the inferred invariants.
    object: Arc<SequentialObject>,
    limits: Arc<SizeLimits>,
    digest: u64,
}

/// A claim that a stored object does not satisfy.
#[derive(Clone, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub struct BrokenClaim {
    /// The name of a property, or of a written or an inferred invariant.
    pub name: String,
}

/// Succeeds if `record` proves the object `O`, which implements `Sequential<Op, A>`.
///
/// # Errors
/// If the record is empty, unreadable, partial or stale, or the tools cannot read the object.
pub fn check_object<O: Value, Op: Value, A: Value>(
    record: &[u8],
) -> Result<ProvedObject, Unproved> {
    let source = describe::<O, Op, A>()?;
    let records =
        Records::parse(record).map_err(|it| unproved::<O>(Cause::Unreadable(it), None))?;
    let record = records.get(&source.name).ok_or_else(|| unproved::<O>(Cause::NotListed, None))?;

    let checked = record.check(&source, &Datum::Unit);
    let proved = checked.and_then(|()| ProvedObject::new(source, record));
    proved.map_err(|cause| unproved::<O>(cause, Some(record.command.clone())))
}

fn describe<O: Value, Op: Value, A: Value>() -> Result<Algorithm, Unproved> {
    let source = claims::describe::<O, Op, A>();
    source.map_err(|error| unproved::<O>(Cause::Undescribed(error.to_string()), None))
}

fn unproved<O: Value>(cause: Cause, command: Option<String>) -> Unproved {
    Unproved { algorithm: snake_case(&O::sort().to_string()), cause, command }
}

impl ProvedObject {
    /// The object as if it were proved without inferred invariants, for experiments.
    ///
    /// # Errors
    /// If the tools cannot read the object.
    pub fn assumed<O: Value, Op: Value, A: Value>() -> Result<ProvedObject, Unproved> {
        let source = describe::<O, Op, A>()?;
        let record = Record::new(&source, String::new());
        ProvedObject::new(source, &record).map_err(|cause| unproved::<O>(cause, None))
    }

    fn new(source: Algorithm, record: &Record) -> Result<ProvedObject, Cause> {
        // The digest does not cover the inferred lines, so they may be damaged.
        let proved = with_inferred(source, record).ok_or(Cause::Edited)?;
        let typed = Typed::new(&proved).map_err(|_| Cause::Edited)?;
        let object = SequentialObject::of(&proved).ok().flatten().ok_or(Cause::Edited)?;
        let limits = Arc::new(SizeLimits::of(&typed));
        Ok(ProvedObject { object: Arc::new(object), limits, digest: record.digest })
    }

    /// Identifies the proved source: types, code and claims, without comments and layout.
    pub fn digest(&self) -> u64 {
        self.digest
    }

    /// An operation whose numbers are all below 2 to this power passes
    /// [`check_operation`](Self::check_operation). `None` if every operation does.
    pub fn least_limit(&self) -> Option<u32> {
        self.limits.least_bits()
    }

    /// Succeeds if the proof covers this operation. A service must refuse any other before it
    /// enters the log.
    ///
    /// # Errors
    /// A 64-bit number with which the object calculates, and that is larger than the proof assumes.
    pub fn check_operation<Op: Value>(&self, operation: &Op) -> Result<(), TooLarge> {
        if self.least_limit().is_none() {
            return Ok(());
        }

        let operation = operation.to_datum();
        let request = match self.object.is_timed() {
            true => claims::step(0, Some(operation)),
            false => operation,
        };
        self.limits.check(Inflow::Request, &request)
    }

    /// Succeeds if the proof covers the steps from an object that another source has stored: it
    /// satisfies the invariants and the properties of states. Its last `advance` has received `now`.
    ///
    /// # Errors
    /// The first claim that is false.
    pub fn check_state<O: Value>(&self, object: &O, now: u64) -> Result<(), BrokenClaim> {
        let broken = self.object.broken_claim(&object.to_datum(), now);
        broken.map_or(Ok(()), |name| Err(BrokenClaim { name: name.into() }))
    }
}

fn with_inferred(mut algorithm: Algorithm, record: &Record) -> Option<Algorithm> {
    for function in parse_functions(&record.inferred.join("\n")).ok()? {
        algorithm.specs.push(SpecText {
            name: function.name.clone(),
            kind: SpecKind::Invariant(Boundary::Phase),
            speaks: Speaks::State,
            problem: None,
            doc: String::new(),
            function,
        });
    }
    if !record.inferred.is_empty() {
        sorts::infer(&mut algorithm).ok()?;
    }
    Some(algorithm)
}

impl fmt::Debug for ProvedObject {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("ProvedObject").field("digest", &self.digest).finish_non_exhaustive()
    }
}

impl fmt::Display for BrokenClaim {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "the stored object does not satisfy `{}`, on which its proof rests", self.name)
    }
}

impl std::error::Error for BrokenClaim {}
