//! Recovery of instances after a crash.

use super::{InstanceId, Node, Start};
use crate::app::App;
use crate::injected_bug::{Bug, injected};
use crate::instance::{Ended, Initial, Remembered};
use crate::limits::MAX_ROUND;
use crate::output::Output;
use crate::storage::Entry;
use crate::{ProposeError, RecoverError};
use heardof_core::process::Process;
use heardof_core::trace::Record;
use heardof_core::value::DecodeError;

/// The decoded log entry of an instance.
enum Stored<P: Process> {
    Round(u64, Remembered<P>),
    Retired(Ended<P>),
}

impl<P: Process> Node<P> {
    /// Restores an instance as it was when `entry` became durable. It enters its round again and resends that round's messages; or, if it
    /// had retired, it reports its outputs to the application again. Call this for every entry that
    /// [`storage::recover`](crate::storage::recover) found, before [`handle_start`](Node::handle_start).
    ///
    /// # Errors
    /// If the instance cannot be restored. The process must then not take part, because it could contradict its earlier messages.
    pub fn recover(&mut self, instance: InstanceId, entry: &Entry, app: &mut dyn App<P>) -> Result<(), RecoverError> {
        if self.index.get(instance).is_some() {
            return Err(RecoverError::Known { instance });
        }
        if let Entry::State { round: found @ MAX_ROUND.., .. } = *entry {
            return Err(RecoverError::Round { instance, found });
        }
        let malformed = |why: DecodeError| RecoverError::Malformed { instance, why };
        let mut todo = Some(match entry {
            Entry::State { round, bytes } => Stored::Round(*round, Remembered::read(bytes).map_err(malformed)?),
            Entry::Over { bytes } => Stored::Retired(Ended::read(bytes).map_err(malformed)?),
        });
        self.guarded(self.now, app, |node, app| {
            match todo.take() {
                None => {}
                Some(Stored::Retired(_)) if injected(Bug::EndForgotten) => {}
                Some(Stored::Round(round, remembered)) => {
                    let (initial, history) = Initial::recovered(&mut node.shared, round, remembered);
                    let place = node.place(instance, initial);
                    node.instances.get_mut(place).recover_into(round, history);
                    if node.shared.config.record {
                        node.shared.emit(instance, Output::Record(Record::Recovered(round as usize)));
                    }
                    node.waiting.push(place);
                }
                Some(Stored::Retired(ended)) => {
                    let initial = Initial::retired(&mut node.shared, ended);
                    let place = node.place(instance, initial);
                    node.instances.get_mut(place).recover_retired(app);
                    node.finish(place);
                }
            }
            false
        });
        self.shared.counters.recovered += 1;
        self.init_panic.take().map_or(Ok(()), |what| Err(RecoverError::Panic { instance, what }))
    }

    /// Resumes an instance that ran before this process restarted. It enters `round` with this state, once that is durable. See
    /// [`Config::votes`](crate::Config::votes).
    ///
    /// # Errors
    /// Those of [`handle_propose`](Node::handle_propose).
    pub fn handle_resume(
        &mut self,
        now: u64,
        instance: InstanceId,
        parameters: P::Parameters,
        (round, state): (u64, P),
        app: &mut dyn App<P>,
    ) -> Result<(), ProposeError> {
        self.begin_instance(now, instance, app, |shared| (Initial::with(shared, round, parameters, state), Start::In(round)))
    }

    /// Starts an instance whose rounds before `round` are useless because their coordinator is gone. The process executes them as if it
    /// were catching up: it waits for no messages, except for the grace period in the last of them.
    ///
    /// # Errors
    /// Those of [`handle_propose`](Node::handle_propose).
    pub fn handle_propose_behind(
        &mut self,
        now: u64,
        instance: InstanceId,
        parameters: P::Parameters,
        (round, input): (u64, P::Input),
        app: &mut dyn App<P>,
    ) -> Result<(), ProposeError> {
        self.begin_instance(now, instance, app, |shared| {
            shared.counters.started += 1;
            (Initial::of(instance, shared, parameters, input), Start::Behind(round))
        })
    }
}
