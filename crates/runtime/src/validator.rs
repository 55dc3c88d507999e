//! The application's check of proposals: see [`Builder::validate`](crate::Builder::validate). The
//! node screens the messages of peers, and this module the inputs of the process itself. For
//! example, the proposal for height 8 waits until the application can judge it.

use crate::event::Event;
use crate::payload::Payload;
use heardof_core::value::{decode_all, encoded};
use heardof_core::{Process, Value};
use heardof_log::internal::lock;
use heardof_log::{Error, MAX_PROPOSAL};
use heardof_node::{InstanceId, Judge, Node, Validity};
use serde::{Serialize, de::DeserializeOwned};
use std::collections::{BTreeMap, BTreeSet};
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::{Arc, Mutex};

/// How often the waiting input of the lowest instance is judged again, in nanoseconds.
const RETRY_LOWEST: u64 = 5_000_000;
/// The same for all waiting inputs.
const RETRY_ALL: u64 = 250_000_000;
/// So many of the highest accepted decisions are not judged again.
const MAX_ACCEPTED: usize = 4096;

/// Judges payloads by their content. Whatever a faulty member sends, it gets a verdict.
pub(crate) fn judge<T: Serialize + DeserializeOwned + 'static>(
    validate: impl FnMut(u64, &T) -> Validity + Send + 'static,
) -> Judge<Payload<T>> {
    let validate = Mutex::new(validate);
    Arc::new(move |instance, payload: &Payload<T>| {
        if payload.length() > MAX_PROPOSAL {
            return Validity::Invalid;
        }

        let verdict = || payload.get().map(|block| lock(&validate)(instance, &block)).ok();
        catch_unwind(AssertUnwindSafe(verdict)).ok().flatten().unwrap_or(Validity::Invalid)
    })
}

/// Keeps inputs that are not valid out of the instances.
pub(crate) struct Validator<I> {
    /// `None`: everything is valid.
    judge: Option<Judge<I>>,
    /// The inputs whose validity is unknown.
    waiting: BTreeMap<InstanceId, I>,
    retries_lowest_at: u64,
    retries_all_at: u64,
    screening: Arc<Mutex<Screening>>,
    /// The instances of an earlier start, which may have had another `validate`.
    inherited: BTreeSet<InstanceId>,
    /// The application has got these decisions, and may reject them now that it has applied them.
    accepted: BTreeSet<InstanceId>,
    /// The rejected decisions that the operator has yet to hear of.
    unreported: BTreeSet<InstanceId>,
}

/// What is shared with the screen of the node.
#[derive(Default)]
struct Screening {
    /// All payloads are heard in these instances.
    waived: BTreeSet<InstanceId>,
    /// A message was rejected in these.
    rejections: BTreeSet<InstanceId>,
}

impl<I: Value> Validator<I> {
    pub(crate) fn new(judge: Option<Judge<I>>) -> Validator<I> {
        Validator {
            judge,
            waiting: BTreeMap::new(),
            retries_lowest_at: 0,
            retries_all_at: 0,
            screening: Arc::default(),
            inherited: BTreeSet::new(),
            accepted: BTreeSet::new(),
            unreported: BTreeSet::new(),
        }
    }

    /// Makes the node screen the messages of its peers.
    pub(crate) fn equip<P: Process<Input = I>>(&mut self, node: &mut Node<P>) {
        let Some(judge) = self.judge.clone() else { return };
        self.inherited.extend(node.known_instances());

        let screening = self.screening.clone();
        node.screen_inputs(Arc::new(move |instance, input| {
            if lock(&screening).waived.contains(&instance) {
                // An empty payload would pass for a field that is no output.
                return (1..=MAX_PROPOSAL)
                    .contains(&(encoded(input).len() - size_of::<u32>()))
                    .into();
            }

            let verdict = judge(instance, input);
            if verdict == Validity::Invalid {
                lock(&screening).rejections.insert(instance);
            }
            verdict
        }));
    }

    /// Lets the node hear every payload of a running instance. The proofs hold for any set of heard
    /// messages.
    pub(crate) fn waive(&mut self, instance: InstanceId) {
        if self.judge.is_some() {
            lock(&self.screening).waived.insert(instance);
        }
    }

    /// Ends an instance. Returns whether all that it has heard and proposed was valid.
    pub(crate) fn finish(&mut self, instance: InstanceId) -> bool {
        self.judge.is_none()
            || !self.inherited.remove(&instance)
                && !lock(&self.screening).waived.contains(&instance)
    }

    pub(crate) fn release(&mut self, below: InstanceId) {
        self.inherited = self.inherited.split_off(&below);
        lock(&self.screening).waived.retain(|instance| *instance >= below);
    }

    pub(crate) fn inherited(&self) -> impl Iterator<Item = InstanceId> {
        self.inherited.iter().copied()
    }

    /// The instances in which a message was rejected since the last call.
    pub(crate) fn take_rejections(&self) -> BTreeSet<InstanceId> {
        std::mem::take(&mut lock(&self.screening).rejections)
    }

    pub(crate) fn poll_event(&mut self) -> Option<Event> {
        self.unreported.pop_first().map(|instance| Event::RejectedDecision { instance })
    }

    fn verdict(&self, instance: InstanceId, input: &I) -> Validity {
        self.judge.as_ref().map_or(Validity::Valid, |judge| judge(instance, input))
    }

    pub(crate) fn is_valid(&self, instance: InstanceId, input: &I) -> bool {
        self.verdict(instance, input) == Validity::Valid
    }

    /// The input if it is valid. `None`: it waits for [`take_due`](Validator::take_due).
    pub(crate) fn admit(&mut self, instance: InstanceId, input: I) -> Result<Option<I>, Error> {
        match self.verdict(instance, &input) {
            Validity::Valid => Ok(Some(input)),
            Validity::Unknown => {
                self.waiting.entry(instance).or_insert(input);
                Ok(None)
            }
            _ => Err(Error::Refused(
                format!("`validate` rejects this input for instance {instance}").into(),
            )),
        }
    }

    /// Whether the application gets this result. Its peers, or an earlier program, may have decided
    /// what it rejects.
    pub(crate) fn confirm(&mut self, instance: InstanceId, result: &impl Value) -> bool {
        if self.accepted.contains(&instance) {
            return true;
        }

        let verdict = self.worst_verdict(instance, result);
        match verdict {
            Validity::Valid => self.note_accepted(instance),
            Validity::Invalid => _ = self.unreported.insert(instance),
            _ => {}
        }
        verdict != Validity::Invalid
    }

    pub(crate) fn note_accepted(&mut self, instance: InstanceId) {
        if self.judge.is_some()
            && self.accepted.insert(instance)
            && self.accepted.len() > MAX_ACCEPTED
        {
            self.accepted.pop_first();
        }
    }

    pub(crate) fn rejects(&self, instance: InstanceId, state: &impl Value) -> bool {
        self.worst_verdict(instance, state) == Validity::Invalid
    }

    fn worst_verdict(&self, instance: InstanceId, state: &impl Value) -> Validity {
        let Some(judge) = &self.judge else { return Validity::Valid };

        // In a result, the fields that are no outputs have empty payloads.
        let empty = decode_all::<I>(&[0; 4]).ok();
        let mut worst = Validity::Valid;
        state.visit(&mut |part| {
            let payload = part.downcast_ref().filter(|payload| Some(*payload) != empty.as_ref());
            match payload.filter(|_| worst != Validity::Invalid).map(|it| judge(instance, it)) {
                None | Some(Validity::Valid) => {}
                Some(verdict) => worst = verdict,
            }
        });
        worst
    }

    /// The waiting inputs that are to be judged again.
    pub(crate) fn take_due(&mut self, now: u64) -> Vec<(InstanceId, I)> {
        if self.waiting.is_empty() || now < self.retries_lowest_at {
            return vec![];
        }

        self.retries_lowest_at = now + RETRY_LOWEST;
        if now < self.retries_all_at {
            return self.waiting.pop_first().into_iter().collect();
        }
        self.retries_all_at = now + RETRY_ALL;
        std::mem::take(&mut self.waiting).into_iter().collect()
    }
}
