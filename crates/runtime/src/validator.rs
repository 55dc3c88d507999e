//! The application's check of proposals: see [`Builder::validate`](crate::Builder::validate). The
//! node screens the messages of peers, and this module the inputs of the process itself. For
//! example, the proposal for height 8 waits until the application can judge it.

use crate::payload::Payload;
use heardof_core::value::decode_all;
use heardof_core::{Process, Value};
use heardof_log::shared::lock;
use heardof_log::{Error, MAX_PROPOSAL};
use heardof_node::{InstanceId, Judge, Node, Validity};
use serde::{Serialize, de::DeserializeOwned};
use std::collections::BTreeMap;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::{Arc, Mutex};

/// How often the waiting input of the lowest instance is judged again, in nanoseconds.
const RETRY_LOWEST: u64 = 5_000_000;
/// The same for all waiting inputs.
const RETRY_ALL: u64 = 250_000_000;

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
}

impl<I: Value> Validator<I> {
    pub(crate) fn new(judge: Option<Judge<I>>) -> Validator<I> {
        Validator { judge, waiting: BTreeMap::new(), retries_lowest_at: 0, retries_all_at: 0 }
    }

    /// Makes the node screen the messages of its peers.
    pub(crate) fn equip<P: Process<Input = I>>(&self, node: &mut Node<P>) {
        self.judge.iter().for_each(|judge| node.screen_inputs(judge.clone()));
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
            _ => Err(Error::Refused(format!(
                "`validate` rejects this input for instance {instance}"
            ))),
        }
    }

    /// A stored result, unless it is invalid. Peers may have decided it without this process.
    pub(crate) fn confirm<P: Value>(&self, instance: InstanceId, result: P) -> Result<P, Error> {
        let Some(judge) = &self.judge else { return Ok(result) };

        // The fields that are no outputs have empty payloads.
        let empty = decode_all::<I>(&[0; 4]).ok();
        let mut is_rejected = false;
        result.visit(&mut |part| {
            let payload = part.downcast_ref().filter(|payload| Some(*payload) != empty.as_ref());
            is_rejected |= payload.is_some_and(|it| judge(instance, it) == Validity::Invalid);
        });

        if is_rejected {
            let why = format!("instance {instance} has decided a payload that `validate` rejects");
            return Err(Error::Failed(why));
        }
        Ok(result)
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
