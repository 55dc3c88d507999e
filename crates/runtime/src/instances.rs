//! Drives many instances of an algorithm that decides once. For example, `propose(7, input)` starts
//! instance 7, or waits for it if a peer has started it.

use crate::inbox::Ticket;
use crate::service::Work;
use crate::validator::Validator;
use heardof_core::{Pid, Process};
use heardof_log::Error;
use heardof_node::{Alarm, App, InstanceId, Join, Node, ProposeError};
use std::collections::BTreeMap;

pub struct Proposal<P: Process> {
    pub(crate) instance: InstanceId,
    pub(crate) input: P::Input,
    pub(crate) ticket: Ticket<P>,
}

/// The input with which this process joins an instance that a peer has started.
pub(crate) type JoinWith<P> = Box<dyn FnMut(InstanceId) -> Option<<P as Process>::Input> + Send>;

pub(crate) struct Driver<P: Process> {
    parameters: P::Parameters,
    join_with: JoinWith<P>,
    rotates: bool,
    validator: Validator<P::Input>,
    waiting: BTreeMap<InstanceId, Vec<Ticket<P>>>,
    /// The instances that must never start again, as inclusive ranges.
    finished: BTreeMap<InstanceId, InstanceId>,
    /// Instances that have halted, and whose callers still wait.
    halted: Vec<InstanceId>,
}

impl<P: Process> Driver<P> {
    pub(crate) fn new(
        parameters: P::Parameters,
        join_with: JoinWith<P>,
        rotates: bool,
        validator: Validator<P::Input>,
    ) -> Driver<P> {
        Driver {
            parameters,
            join_with,
            rotates,
            validator,
            waiting: BTreeMap::new(),
            finished: BTreeMap::new(),
            halted: vec![],
        }
    }

    fn has_finished(&self, instance: InstanceId) -> bool {
        self.finished.range(..=instance).next_back().is_some_and(|(_, last)| instance <= *last)
    }

    fn finish(&mut self, instance: InstanceId) {
        if self.has_finished(instance) {
            return;
        }
        let last = instance
            .checked_add(1)
            .and_then(|next| self.finished.remove(&next))
            .unwrap_or(instance);
        match self.finished.range_mut(..instance).next_back() {
            Some((_, before)) if *before + 1 == instance => *before = last,
            _ => _ = self.finished.insert(instance, last),
        }
    }

    /// Starts an instance for which callers wait, once its input is valid.
    fn enter(&mut self, instance: InstanceId, input: P::Input, node: &mut Node<P>, now: u64) {
        if node.status(instance).is_some() {
            return node.judge_again(instance);
        }

        let input = match self.validator.admit(instance, input) {
            Ok(Some(input)) => input,
            Ok(None) => return,
            Err(error) => return self.answer(instance, || Err(error.clone())),
        };
        match node.handle_propose(now, instance, self.parameters.clone(), input, self) {
            Ok(()) => node.invite(instance),
            Err(ProposeError::Known { .. }) => {}
            Err(error) => self.answer(instance, || Err(Error::Refused(error.to_string()))),
        }
    }

    fn answer(&mut self, instance: InstanceId, answer: impl Fn() -> Result<P, Error>) {
        self.waiting
            .remove(&instance)
            .into_iter()
            .flatten()
            .for_each(|mut ticket| ticket.answer(answer()));
    }
}

/// The last state of a finished instance.
fn outcome<P: Process>(node: &Node<P>, instance: InstanceId) -> Result<P, Error> {
    let state = node.state(instance).filter(|state| state.settled() || state.halted());
    state.cloned().ok_or_else(|| {
        Error::Refused(format!(
            "instance {instance} has ended, and this process no longer has its result"
        ))
    })
}

impl<P: Process> App<P> for Driver<P> {
    fn join(&mut self, instance: InstanceId) -> Join<P> {
        if self.has_finished(instance) {
            return Join::Finished;
        }
        (self.join_with)(instance)
            .filter(|input| self.validator.is_valid(instance, input))
            .map_or(Join::No, |input| Join::Yes { parameters: self.parameters.clone(), input })
    }
    fn decided(&mut self, instance: InstanceId, outputs: &P, _: Option<Pid>) {
        self.finish(instance);
        self.answer(instance, || Ok(outputs.clone()));
    }
    fn halted(&mut self, instance: InstanceId) {
        self.finish(instance);
        self.halted.push(instance);
    }
}

impl<P: Process> Work<P> for Driver<P> {
    type Job = Proposal<P>;

    fn begin(&mut self, node: &mut Node<P>) -> Result<(), Error> {
        node.rotate_first_coordinator(self.rotates);
        node.keep_unjoined_messages();
        self.validator.equip(node);
        Ok(())
    }

    fn accept(
        &mut self,
        Proposal { instance, input, mut ticket }: Proposal<P>,
        node: &mut Node<P>,
        now: u64,
    ) {
        if instance == InstanceId::MAX {
            return ticket.answer(Err(Error::Refused(format!("instance {instance} is reserved"))));
        }
        if self.has_finished(instance) {
            return ticket.answer(outcome(node, instance));
        }
        ticket.is_overdue(now);
        self.waiting.entry(instance).or_default().push(ticket);
        self.enter(instance, input, node, now);
    }

    fn advance(&mut self, node: &mut Node<P>, now: u64) -> Result<bool, Error> {
        let mut unjudged = self.validator.take_due(now);
        unjudged.retain(|(instance, _)| self.waiting.contains_key(instance));
        let has_retried = !unjudged.is_empty();
        unjudged.into_iter().for_each(|(instance, input)| self.enter(instance, input, node, now));

        while let Some(instance) = self.halted.pop() {
            self.answer(instance, || outcome(node, instance));
        }
        Ok(has_retried)
    }

    fn expire(&mut self, now: u64) {
        self.waiting.retain(|_, tickets| {
            tickets.retain_mut(|ticket| {
                if ticket.is_overdue(now) {
                    ticket.answer(Err(Error::Unknown));
                }
                !ticket.is_abandoned()
            });
            !tickets.is_empty()
        });
    }

    fn is_busy(&self) -> bool {
        !self.waiting.is_empty()
    }

    fn alarm(&mut self, instance: InstanceId, _: &Alarm) -> Result<(), Error> {
        self.finish(instance);
        // The other processes may still decide the input.
        self.answer(instance, || Err(Error::Unknown));
        Ok(())
    }

    fn end(&mut self, error: &Error, unaccepted: Vec<Proposal<P>>) {
        std::mem::take(&mut self.waiting)
            .into_values()
            .flatten()
            .for_each(|mut ticket| ticket.answer(Err(Error::Unknown)));
        unaccepted.into_iter().for_each(|mut proposal| proposal.ticket.answer(Err(error.clone())));
    }
}
