//! Recovery of instances after a crash.

use super::extended::LONG_LIVED;
use super::{InstanceId, Node, Start};
use crate::app::App;
use crate::injected_bug::{Bug, injected};
use crate::instance::{Ended, INCONSISTENT, Initial, Instance, Remembered, Status, Turn};
use crate::journal::MAGIC;
use crate::limits::MAX_ROUND;
use crate::output::{Alarm, Output};
use crate::storage::{Entry, NODE_KEY};
use crate::{ProposeError, RecoverError};
use heardof_core::process::Process;
use heardof_core::trace::Record;
use heardof_core::value::{DecodeError, Value};

/// The decoded log entry of an instance.
enum Stored<P: Process> {
    Round(u64, Remembered<P>),
    Retired(Ended<P>),
}

impl<P: Process> Node<P> {
    /// Restores an instance as it was when `entry` became durable. It enters its round again and
    /// resends that round's messages; or, if it had retired, it reports its outputs to the
    /// application again. Call this for every entry that
    /// [`storage::recover`](crate::storage::recover) found, before
    /// [`handle_start`](Node::handle_start).
    ///
    /// # Errors
    /// If the instance cannot be restored. The process must then not take part, because it could
    /// contradict its earlier messages.
    pub fn recover(
        &mut self,
        instance: InstanceId,
        entry: &Entry,
        app: &mut dyn App<P>,
    ) -> Result<(), RecoverError> {
        self.admission.iter_mut().for_each(|admission| admission.recovered());
        self.recover_guard(instance, entry)?;
        if instance == NODE_KEY && (self.admission.is_some() || self.guard.is_some()) {
            return Ok(());
        }
        if let Some(keeper) = app.keeper().filter(|_| entry.is_moved()) {
            keeper.recover_moved(instance);
            return Ok(());
        }
        if self.shared.pacing.is_some() {
            self.recover_journal(instance, entry, app)
        } else {
            self.recover_record(instance, entry, app)
        }
    }

    /// Restores the long-lived instance from a checkpoint, or executes the rounds of a later entry.
    fn recover_journal(
        &mut self,
        key: InstanceId,
        entry: &Entry,
        app: &mut dyn App<P>,
    ) -> Result<(), RecoverError> {
        let malformed = |why| RecoverError::Malformed { instance: key, why };
        let (round, mut rest) = match entry {
            Entry::State { round, bytes } if bytes.starts_with(&MAGIC) => {
                (*round, &bytes[MAGIC.len()..])
            }
            // The record of a node without a journal. The first checkpoint replaces it after one
            // round.
            _ if key == LONG_LIVED => {
                self.recover_record(key, entry, app)?;
                self.place_of(key)
                    .into_iter()
                    .for_each(|place| self.instances.get_mut(place).resume_record());
                return Ok(());
            }
            _ => return Err(malformed(INCONSISTENT)),
        };
        let generation = u64::decode(&mut rest).map_err(malformed)?;
        let current_round = self.round(LONG_LIVED);
        let journal = self.shared.journal.as_mut().ok_or(malformed(INCONSISTENT))?;
        if key == 0 {
            (journal.generation, journal.state_size) = (generation, rest.len());
            let (seed, init_drew_coin) = Value::decode(&mut rest).map_err(malformed)?;
            self.shared.reseed(seed);
            self.recover_record(LONG_LIVED, &Entry::State { round, bytes: rest.to_vec() }, app)?;
            return self.redo(key, app, |instance, turn| {
                instance.resume_checkpoint(turn, init_drew_coin);
                Ok(())
            });
        }
        if generation < journal.generation {
            return Ok(());
        }
        if (generation, key, Some(round))
            != (journal.generation, journal.last_key + 1, current_round)
        {
            return Err(malformed(INCONSISTENT));
        }
        journal.last_key = key;
        journal.length += rest.len();
        self.redo(key, app, |instance, turn| instance.redo(turn, rest))
    }

    /// Runs `work` on the long-lived instance. A panic of the algorithm is an error.
    fn redo(
        &mut self,
        key: InstanceId,
        app: &mut dyn App<P>,
        work: impl FnOnce(&mut Instance<P>, &mut Turn<'_, P>) -> Result<(), DecodeError>,
    ) -> Result<(), RecoverError> {
        let (mut todo, mut result) =
            (self.place_of(LONG_LIVED).map(|place| (place, work)), Err(INCONSISTENT));
        self.guarded(self.now, app, |node, app| {
            let Some((place, work)) = todo.take() else { return false };
            node.event(node.now, place, app, |instance, turn| result = work(instance, turn));
            false
        });
        if self.status(LONG_LIVED) == Some(Status::Stopped)
            && let Some((_, Output::Alarm(Alarm::Panic { what, .. }))) =
                self.shared.outputs.pop_back()
        {
            return Err(RecoverError::Panic { instance: LONG_LIVED, what });
        }
        result.map_err(|why| RecoverError::Malformed { instance: key, why })
    }

    /// Tells the recording in which round a long-lived instance continues. That is known only after
    /// the last entry.
    pub(super) fn report_recovery(&mut self) {
        let is_recorded = self.shared.pacing.is_some()
            && self.shared.config.record
            && self.shared.counters.recovered > 0;
        if let Some(round) = self
            .round(LONG_LIVED)
            .filter(|_| is_recorded && self.status(LONG_LIVED) == Some(Status::Running))
        {
            self.shared.emit(LONG_LIVED, Output::Record(Record::Recovered(round as usize)));
        }
    }

    fn recover_record(
        &mut self,
        instance: InstanceId,
        entry: &Entry,
        app: &mut dyn App<P>,
    ) -> Result<(), RecoverError> {
        if self.index.get(instance).is_some() {
            return Err(RecoverError::Known { instance });
        }
        if let Entry::State { round: found @ MAX_ROUND.., .. } = *entry {
            return Err(RecoverError::Round { instance, found });
        }
        let malformed = |why: DecodeError| RecoverError::Malformed { instance, why };
        let mut todo = Some(match entry {
            Entry::State { round, bytes } => {
                Stored::Round(*round, Remembered::read(bytes).map_err(malformed)?)
            }
            Entry::Over { bytes } => Stored::Retired(Ended::read(bytes).map_err(malformed)?),
        });
        let mut verified = Ok(());
        self.guarded(self.now, app, |node, app| {
            match todo.take() {
                None => {}
                Some(Stored::Retired(_)) if injected(Bug::EndForgotten) => {}
                Some(Stored::Round(round, mut remembered)) => {
                    let evidence = std::mem::take(&mut remembered.evidence);
                    let (initial, history) =
                        Initial::recovered(&mut node.shared, round, remembered);
                    let place = node.place(instance, initial);
                    node.instances.get_mut(place).recover_into(round, history);
                    verified = node
                        .instances
                        .get_mut(place)
                        .recover_signatures(&mut node.shared, &evidence);
                    if node.shared.config.record && node.shared.pacing.is_none() {
                        node.shared
                            .emit(instance, Output::Record(Record::Recovered(round as usize)));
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
        verified.map_err(|_| {
            malformed(DecodeError::NotCanonical {
                of: "signature for this cluster's name and keys",
            })
        })?;
        self.shared.counters.recovered += 1;
        self.init_panic.take().map_or(Ok(()), |what| Err(RecoverError::Panic { instance, what }))
    }

    /// Resumes an instance that ran before this process restarted. It enters `round` with this
    /// state, once that is durable. See [`Config::votes`](crate::Config::votes).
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
        self.begin_instance(now, instance, app, |shared| {
            (Initial::with(shared, round, parameters, state), Start::In(round))
        })
    }

    /// Starts an instance whose rounds before `round` are useless because their coordinator is
    /// gone. The process executes them as if it were catching up: it waits for no messages, except
    /// for the grace period in the last of them.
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
