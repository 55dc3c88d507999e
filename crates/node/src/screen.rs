//! The application's opinion of the proposals in messages. For example, a process does not hear
//! the proposal of a block that overdraws an account, nor any vote for it.
//!
//! The model lets any message be lost, so the algorithm still sees one of its runs. An algorithm
//! cannot look inside an opaque value or make one up, so its state has only values that it has
//! heard, and its input.

use crate::InstanceId;
use crate::held::{Held, OwnedSection};
use crate::large::handling;
use crate::wire::Section;
use heardof_core::{Pid, Value};
use std::any::Any;
use std::panic::RefUnwindSafe;
use std::sync::Arc;

/// After so many nanoseconds, a short section of unknown validity is judged again.
const RETRY_INTERVAL: u64 = 10_000_000;

/// The application's verdict on a proposal.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub enum Validity {
    /// The process may vote for it.
    Valid,
    /// The process does not hear messages that contain it.
    Invalid,
    /// The application cannot tell yet, for example because it has not applied the previous block.
    /// Messages that contain it wait, and the application is asked again.
    Unknown,
}

impl From<bool> for Validity {
    fn from(is_valid: bool) -> Validity {
        if is_valid { Validity::Valid } else { Validity::Invalid }
    }
}

/// Judges a proposal for an instance.
pub type Judge<V> = Arc<dyn Fn(InstanceId, &V) -> Validity + Send + Sync + RefUnwindSafe>;

/// Calls [`Value::visit`] on something.
pub(crate) type Visit<'a> = &'a dyn Fn(&mut dyn FnMut(&dyn Any));

/// Judges a part of a message, given the state of its receiver.
type ErasedJudge =
    dyn Fn(InstanceId, &dyn Any, Visit<'_>) -> Validity + Send + Sync + RefUnwindSafe;

pub(crate) struct Screen {
    judge: Arc<ErasedJudge>,
    /// The sections whose validity is unknown, each with its instance.
    held: Held<InstanceId>,
}

impl std::fmt::Debug for Screen {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("Screen")
    }
}

impl Screen {
    /// A screen for the values of type `V`.
    pub(crate) fn new<V: Value>(judge: Judge<V>, n: usize) -> Screen {
        let erased = move |instance: InstanceId, part: &dyn Any, state: Visit<'_>| {
            let Some(value) = part.downcast_ref::<V>() else { return Validity::Valid };

            // It was valid when it entered the state. The application may have moved on since.
            let mut is_known = false;
            state(&mut |own| is_known = is_known || own.downcast_ref() == Some(value));
            if is_known { Validity::Valid } else { judge(instance, value) }
        };
        Screen { judge: Arc::new(erased), held: Held::new(n) }
    }

    /// The worst verdict on a value inside `content`.
    pub(crate) fn judge(&self, id: InstanceId, content: Visit<'_>, state: Visit<'_>) -> Validity {
        let mut worst = Validity::Valid;
        content(&mut |part| {
            if worst != Validity::Invalid {
                let verdict = (self.judge)(id, part, state);
                worst = if verdict == Validity::Valid { worst } else { verdict };
            }
        });
        worst
    }

    /// Keeps a section of unknown validity. Returns false if its sender has too many.
    pub(crate) fn hold(&mut self, now: u64, from: Pid, section: &Section<'_>) -> bool {
        // However much a sender makes wait, judging it again takes a small share of the time.
        let wait = RETRY_INTERVAL + handling(self.held.bytes_of(from) + section.payload.len());
        self.held.insert(from, section, now.saturating_add(wait), section.instance)
    }

    /// Makes the sections of this instance due at once.
    pub(crate) fn hurry(&mut self, instance: InstanceId) {
        self.held.reschedule(|due_at, of| *due_at = if *of == instance { 0 } else { *due_at });
    }

    pub(crate) fn take_due(&mut self, now: u64) -> Vec<OwnedSection> {
        self.held.take(|due_at, _| due_at <= now)
    }

    pub(crate) fn due_at(&self) -> u64 {
        self.held.due_at()
    }
}
