//! What decides the order of the commands: the built-in slots, or an algorithm for a replicated
//! log, as in `Ordering::of::<Raft<Batches>>()`.
//!
//! This file has what a program links. The modules have the rules, without I/O:
//!
//! | module | decides |
//! |---|---|
//! | `segment`, `chain` | which segment a seal begins, and which algorithms are abandoned |
//! | `choice` | which ordering the next seal names |
//! | `life` | when the algorithm of a segment starts, stops and restarts at one member |
//! | `handover` | how a member that shuts down leaves its rounds |
//! | `fallback`, `stall_clock` | when a member complains about the algorithm, and what it reports |
//! | `ending` | when it freezes, and where the forced seal ends the segment |

mod batches;
pub(crate) mod chain;
pub(crate) mod choice;
pub(crate) mod ending;
mod erased;
pub(crate) mod fallback;
pub(crate) mod handover;
pub(crate) mod life;
mod proof;
pub(crate) mod segment;
pub(crate) mod stall_clock;

pub use batches::Batches;
pub(crate) use erased::{Algorithm, SegmentNode};

use erased::{Compiled, LogOf};
use heardof_core::assumptions::{self, Assumption, Violation, network_predicates};
use heardof_core::ir::typed::{Effects, Typed};
use heardof_core::value::{digest_bytes, encoded};
use heardof_core::{Described, Faults, Value, describe, ir};
use heardof_node::{
    LongLived, Outdated, Unproved, UnprovedCause, agreed_stream, claims_append_only,
};
use proof::Proof;
use segment::{OrderingId, Support};
use std::fmt;
use std::sync::Arc;

/// The default of [`Builder::segment_bytes`](crate::Builder::segment_bytes).
const SEGMENT_BYTES: u64 = 8 << 20;

/// What decides the order of the commands: see [`Builder::ordering`](crate::Builder::ordering).
#[derive(Clone)]
#[non_exhaustive]
pub struct Ordering(Kind, Proof);

#[derive(Clone)]
enum Kind {
    Slots,
    Algorithm(OrderingId, Arc<dyn Algorithm>),
    /// Its `ready` names `Block`, but does not enforce this predicate. Logs of earlier releases may
    /// have it, so a replica [accepts](crate::Builder::accepting) it, and does not prefer it.
    Unenforced(OrderingId, Arc<dyn Algorithm>, String),
    /// The start of a replica reports this.
    Unsuitable {
        name: String,
        why: Unsuitable,
    },
}

/// Why an algorithm cannot order a log.
#[derive(Clone, Debug, thiserror::Error)]
enum Unsuitable {
    #[error("its source cannot be analysed: {0}")]
    Unreadable(String),
    #[error(
        "it is written for Byzantine processes or corrupted messages, but a replica trusts the \
         entries and snapshots of any peer, so the log would not tolerate those faults; run it \
         with `heardof_runtime::Runtime`"
    )]
    Byzantine,
    #[error("its safety assumes `{0}` of the network, which restarts and partitions violate")]
    Assumes(String),
    #[error(
        "its specification does not claim `{0}` for its first `#[output]` of type `Vec`; write \
         `#[spec(ReplicatedLog)]`, and prove it"
    )]
    NoLog(&'static str),
    #[error(
        "its `{0}` runs `#[native]` code, which neither a proof nor the fingerprint covers, so \
         members could run different versions of it unnoticed"
    )]
    Native(String),
}

impl Ordering {
    /// The default: one instance of `SlotVoting` for each slot, under a stable leader.
    pub fn slots() -> Ordering {
        Ordering(Kind::Slots, Proof::default())
    }

    /// An algorithm that solves `ReplicatedLog` under benign faults. A replica refuses to start with
    /// one that does not claim that. One that is not from the catalogue should have a
    /// [proof record](Ordering::with_proof).
    pub fn of<P: Described<Request = Batches, Input = (), Parameters = ()>>() -> Ordering {
        Ordering::with_parameters::<P>(())
    }

    /// The same with parameters. Other parameters make another ordering. It runs only with a number
    /// of members for which its `#[resilience]` and `#[initial]` functions hold.
    pub fn with_parameters<P: Described<Request = Batches, Input = ()>>(
        parameters: P::Parameters,
    ) -> Ordering {
        Ordering::compile::<P>(parameters, None)
    }

    /// The same ordering, for a [recovery](crate::Builder::recover). `log` returns the requests that
    /// a process has accepted, in the order of the log and from its first entry on. The recovery
    /// keeps these besides the committed ones, so `|_| vec![]` keeps only the committed ones.
    pub fn with_log<P: Described<Request = Batches, Input = ()>>(
        parameters: P::Parameters,
        log: fn(&P) -> Vec<Batches>,
    ) -> Ordering {
        Ordering::compile(parameters, Some(log))
    }

    fn compile<P: Described<Request = Batches, Input = ()>>(
        parameters: P::Parameters,
        log: Option<LogOf<P>>,
    ) -> Ordering {
        let source = describe::<P>().map_err(|error| Unsuitable::Unreadable(error.to_string()));
        let proof = source.clone().map(|source| Proof::of(source, parameters.to_datum()));
        let checked =
            source.and_then(|source| check(&source, P::faults(&parameters), &encoded(&parameters)));

        let kind = match checked {
            Ok(Checked { id, settings, unenforced }) => {
                let algorithm = Arc::new(Compiled::<P> { parameters, settings, log });
                match unenforced {
                    None => Kind::Algorithm(id, algorithm),
                    Some(predicate) => Kind::Unenforced(id, algorithm, predicate),
                }
            }
            Err(why) => Kind::Unsuitable { name: heardof_core::trace::algorithm_name::<P>(), why },
        };
        Ordering(kind, proof.unwrap_or_default())
    }

    /// The same ordering, compared with the file that `heardof prove FILE --record` has written:
    /// `with_proof(include_bytes!("algorithm.proof"))`. A replica refuses to prefer it unless that
    /// record covers it, or [experiments are allowed](crate::Builder::allow_unproved). An
    /// [accepted](crate::Builder::accepting) ordering is never refused for its record.
    #[must_use]
    pub fn with_proof(self, record: impl AsRef<[u8]>) -> Ordering {
        Ordering(self.0, self.1.compared(Some(record.as_ref())))
    }

    /// Why its algorithm is not known to be proved. `None` if its record or the catalogue covers
    /// it, and for the slots.
    pub fn unproved(&self) -> Option<&Unproved> {
        self.1.unproved()
    }

    #[cfg(any(test, feature = "testing"))]
    pub(crate) fn is_algorithm(&self) -> bool {
        !matches!(self.0, Kind::Slots)
    }

    /// What the proof of its algorithm assumes, and who guarantees each of it. The list is empty
    /// for the slots, and for an algorithm that cannot order a log.
    pub fn assumptions(&self) -> Vec<Assumption> {
        self.algorithm().map_or(vec![], |(_, algorithm)| algorithm.assumptions())
    }

    fn algorithm(&self) -> Option<(&OrderingId, &Arc<dyn Algorithm>)> {
        match &self.0 {
            Kind::Algorithm(id, algorithm) | Kind::Unenforced(id, algorithm, _) => {
                Some((id, algorithm))
            }
            Kind::Slots | Kind::Unsuitable { .. } => None,
        }
    }

    /// The assumption of its algorithm that so many members violate.
    pub(crate) fn violation(&self, n: usize) -> Option<Violation> {
        self.algorithm()?.1.check(n).err()
    }
}

/// An algorithm that a replica can run.
#[derive(Debug)]
struct Checked {
    id: OrderingId,
    settings: LongLived,
    /// See [`Kind::Unenforced`].
    unenforced: Option<String>,
}

fn check(source: &ir::Algorithm, faults: Faults, parameters: &[u8]) -> Result<Checked, Unsuitable> {
    if faults != Faults::Benign {
        return Err(Unsuitable::Byzantine);
    }
    let typed = Typed::new(source).map_err(|error| Unsuitable::Unreadable(error.to_string()))?;
    let unenforced = network_predicates(&typed).pop();
    if let Some(predicate) = unenforced.clone().filter(|_| !typed.blocks_in_every_round()) {
        return Err(Unsuitable::Assumes(predicate));
    }
    let stream = agreed_stream(&typed).ok_or(Unsuitable::NoLog("prefix_agreement"))?;
    if !claims_append_only(&typed, stream) {
        return Err(Unsuitable::NoLog("append_only"));
    }

    // `ready` only selects among the heard-of sets that the proof covers.
    let steps = typed.rounds.iter().flat_map(|round| [&round.send, &round.update]);
    let mut executed = steps.chain([&typed.init]).chain(&typed.halted).chain(&typed.coordinator);
    if let Some(native) = executed.find(|function| function.effects().contains(Effects::NATIVE)) {
        return Err(Unsuitable::Native(native.name.clone()));
    }

    let fingerprint = digest_bytes(&[&source.fingerprint().to_le_bytes(), parameters].concat());
    let id = OrderingId::Algorithm { name: source.name.as_str().into(), fingerprint };
    Ok(Checked { id, settings: LongLived::of_typed(&typed).with_deferred_syncs(), unenforced })
}

impl fmt::Debug for Ordering {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match &self.0 {
            Kind::Slots => write!(f, "{}", OrderingId::Slots),
            Kind::Algorithm(id, _) | Kind::Unenforced(id, ..) => write!(f, "{id}"),
            Kind::Unsuitable { name, .. } => write!(f, "{name} (unsuitable)"),
        }
    }
}

/// The orderings that a program links.
#[derive(Clone, Debug)]
pub(crate) struct Orderings {
    pub(crate) preferred: Ordering,
    pub(crate) accepted: Vec<Ordering>,
    pub(crate) segment_bytes: u64,
    /// The proof record for the preferred ordering, whenever that is set.
    pub(crate) record: Option<Arc<[u8]>>,
    pub(crate) allows_unproved: bool,
}

impl Default for Orderings {
    fn default() -> Orderings {
        Orderings {
            preferred: Ordering::slots(),
            accepted: vec![],
            segment_bytes: SEGMENT_BYTES,
            record: None,
            allows_unproved: false,
        }
    }
}

impl Orderings {
    fn all(&self) -> impl Iterator<Item = &Ordering> {
        std::iter::once(&self.preferred).chain(&self.accepted)
    }

    pub(crate) fn prefer(&mut self, ordering: Ordering) {
        self.preferred = self.record.iter().fold(ordering, Ordering::with_proof);
    }

    pub(crate) fn set_record(&mut self, record: &[u8]) {
        self.record = Some(record.into());
        self.prefer(self.preferred.clone());
    }

    /// Whether the preferred ordering or the `current` one is not known to be proved.
    pub(crate) fn has_unproved(&self, current: &OrderingId) -> bool {
        let is_current = |each: &&Ordering| each.algorithm().is_some_and(|(id, _)| id == current);
        let mut relevant = self.all().find(is_current).into_iter().chain([&self.preferred]);
        relevant.any(|ordering| ordering.unproved().is_some())
    }

    /// The records that should be renewed.
    pub(crate) fn outdated(&self) -> impl Iterator<Item = &Outdated> {
        self.all().filter_map(|ordering| ordering.1.outdated())
    }

    pub(crate) fn check(&self) -> Result<(), String> {
        if let Kind::Unenforced(id, _, predicate) = &self.preferred.0 {
            let why = Unsuitable::Assumes(predicate.clone());
            return Err(format!(
                "{} cannot order a log: {why}, and its `ready` does not block; if a stored log has \
                 it, link it with `Builder::accepting`",
                id.name()
            ));
        }

        self.all().try_for_each(|ordering| match &ordering.0 {
            Kind::Unsuitable { name, why } => Err(format!("{name} cannot order a log: {why}")),
            Kind::Slots | Kind::Algorithm(..) | Kind::Unenforced(..) => Ok(()),
        })?;

        // An accepted ordering may be the one that the log has to leave, so it needs no proof.
        let refusal = self.preferred.unproved().and_then(Unproved::refusal);
        refusal.filter(|_| !self.allows_unproved).map_or(Ok(()), Err)
    }

    /// Refuses to prefer an algorithm without any record, unless the stored log `has_run` it. Such
    /// a log has to open, and its members have to restart one at a time.
    pub(crate) fn check_recorded(
        &self,
        has_run: impl Fn(&OrderingId) -> bool,
    ) -> Result<(), String> {
        let is_new = self.preferred.algorithm().is_some_and(|(id, _)| !has_run(id));
        match self.preferred.unproved() {
            Some(why)
                if why.cause == UnprovedCause::NoRecord && is_new && !self.allows_unproved =>
            {
                Err(format!("{why}; for an experiment, set `Builder::allow_unproved`"))
            }
            _ => Ok(()),
        }
    }

    pub(crate) fn find(&self, wanted: &OrderingId) -> Option<&Arc<dyn Algorithm>> {
        let mut algorithms = self.all().filter_map(Ordering::algorithm);
        algorithms.find(|(id, _)| *id == wanted).map(|(_, algorithm)| algorithm)
    }

    /// What the program can run with so many members.
    pub(crate) fn support(&self, n: usize) -> Support {
        let mut support = Support::default();
        for (position, ordering) in self.all().enumerate() {
            let Some((id, _)) = ordering.algorithm() else { continue };
            match ordering.violation(n).map(|violation| violation.kind) {
                None if position == 0 => support.preferred = id.clone(),
                // No member prefers an ordering whose `#[initial]` is false, so no log enters it.
                // One that an earlier release has started needs it for the seal that ends it.
                None | Some(assumptions::Kind::Initial) => support.accepted.push(id.clone()),
                Some(_) => {}
            }
        }
        support
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use heardof_algorithms::{FloodMin, LastVoting, Raft};

    fn checked<P: Described>(parameters: &[u8]) -> Result<OrderingId, Unsuitable> {
        check(&describe::<P>().unwrap(), Faults::Benign, parameters).map(|checked| checked.id)
    }

    #[test]
    fn only_a_log_without_assumptions_is_an_ordering() {
        assert!(matches!(checked::<LastVoting<u64>>(&[]), Err(Unsuitable::NoLog(_))));
        assert!(matches!(checked::<FloodMin<u64>>(&[]), Err(Unsuitable::Assumes(_))));
    }

    #[test]
    fn a_log_needs_both_claims_and_no_native_code() {
        let raft = describe::<Raft<Batches>>().unwrap();
        let refusal = |source| check(&source, Faults::Benign, &[]).unwrap_err().to_string();
        for claim in ["prefix_agreement", "append_only"] {
            let mut source = raft.clone();
            source.specs.retain(|spec| spec.function.name != claim);
            assert!(refusal(source).contains(claim));
        }

        let mut source = raft;
        source.rounds[0].update.body = Err("a table".into());
        assert!(refusal(source).contains("#[native]"));
    }

    /// Stored seals have this name.
    #[test]
    fn the_name_of_an_ordering_is_stable_and_covers_its_parameters() {
        let raft = checked::<Raft<Batches>>(&[]).unwrap();
        assert_eq!(raft.to_string(), "raft/3cf9e88224b0803a");
        assert_ne!(checked::<Raft<Batches>>(&[1]).unwrap(), raft);
    }
}
