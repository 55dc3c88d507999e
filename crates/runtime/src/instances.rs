//! Drives many instances of an algorithm that decides once. For example, `propose(7, input)` starts
//! instance 7, or waits for it if a peer has started it. Finished instances are in [`Results`].

use crate::certificate::DecisionCertificate;
use crate::decisions::{Outcome, Results};
use crate::event::Event;
use crate::halts::Halts;
use crate::inbox::Ticket;
use crate::service::Work;
use crate::validator::Validator;
use heardof_core::{Pid, Process};
use heardof_log::Error;
use heardof_log::internal::refused_for_now;
use heardof_node::keeper::Keeper;
use heardof_node::{Alarm, App, Health, InstanceId, Join, Node, ProposeError};
use std::collections::{BTreeMap, BTreeSet};

/// How long the first proposals of a process wait to learn what its peers have released, in
/// nanoseconds. Peers may be down or faulty.
const FLOORS_TIME: u64 = 300_000_000;
/// How often an incomplete certificate is looked at, in nanoseconds.
const CERTIFICATE_TICK: u64 = 250_000_000;

/// What handles ask of the process.
pub enum Job<P: Process> {
    Propose { instance: InstanceId, input: P::Input, check: Check, ticket: Ticket<P> },
    Certify { instance: InstanceId, ticket: Ticket<DecisionCertificate> },
    Release { below: InstanceId, ticket: Ticket<()> },
}

/// Whether `validate` applies to the messages and the decision of an instance.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Check {
    Validated,
    Waived,
}

/// The input with which this process joins an instance that a peer has started.
pub(crate) type JoinWith<P> = Box<dyn FnMut(InstanceId) -> Option<<P as Process>::Input> + Send>;

/// The callers that wait for the result of an instance.
struct Waiting<P> {
    tickets: Vec<Ticket<P>>,
    /// These take any decision.
    unchecked: Vec<Ticket<P>>,
    since: u64,
    /// The node has got one of their inputs, so the peers may decide it.
    is_offered: bool,
}

impl<P> Waiting<P> {
    fn into_tickets(self) -> impl Iterator<Item = Ticket<P>> {
        self.tickets.into_iter().chain(self.unchecked)
    }
}

/// An instance that the node has reported as finished.
struct Finished<P> {
    instance: InstanceId,
    /// `None` if it has halted. Then the node has the state.
    outputs: Option<P>,
    told_by: Option<Pid>,
}

pub(crate) struct Driver<P: Process> {
    parameters: P::Parameters,
    join_with: JoinWith<P>,
    rotates: bool,
    results: Results<P>,
    validator: Validator<P::Input>,
    halts: Halts,
    waiting: BTreeMap<InstanceId, Waiting<P>>,
    /// The inputs that wait until the process knows what its peers have released; `None`
    /// afterwards.
    held: Option<BTreeMap<InstanceId, P::Input>>,
    /// When the node last waited for its peers.
    gathered_at: u64,
    certifying: BTreeMap<InstanceId, Vec<Ticket<DecisionCertificate>>>,
    certifies_at: u64,
    releasing: Vec<(InstanceId, Ticket<()>)>,
    /// Those that the results do not have yet. The node has them until the end of this turn.
    finished: Vec<Finished<P>>,
    /// Instances that an alarm has stopped. They continue only after a restart.
    stopped: BTreeSet<InstanceId>,
}

impl<P: Process> Driver<P> {
    pub(crate) fn new(
        parameters: P::Parameters,
        join_with: JoinWith<P>,
        rotates: bool,
        results: Results<P>,
        validator: Validator<P::Input>,
        halts: Halts,
    ) -> Driver<P> {
        Driver {
            parameters,
            join_with,
            rotates,
            results,
            validator,
            halts,
            waiting: BTreeMap::new(),
            held: Some(BTreeMap::new()),
            gathered_at: 0,
            certifying: BTreeMap::new(),
            certifies_at: 0,
            releasing: vec![],
            finished: vec![],
            stopped: BTreeSet::new(),
        }
    }

    fn answer(&mut self, instance: InstanceId, answer: &Result<P, Error>) {
        let tickets = self.waiting.remove(&instance).into_iter().flat_map(Waiting::into_tickets);
        tickets.for_each(|mut ticket| ticket.answer(answer.clone()));
    }

    /// Answers the proposals for an instance if it has a result. Returns whether it has finished.
    fn answer_proposals(&mut self, instance: InstanceId) -> bool {
        let Some(Waiting { is_offered, tickets, .. }) = self.waiting.get_mut(&instance) else {
            return true;
        };
        match self.results.result(instance) {
            Outcome::Unfinished => return false,
            Outcome::Pending => {}
            Outcome::Ready(Err(_)) if *is_offered => self.answer(instance, &Err(Error::Unknown)),
            Outcome::Ready(answer) => {
                if let Ok(state) = &answer
                    && !tickets.is_empty()
                    && !self.validator.confirm(instance, state)
                {
                    // Every other error would say that the input was not decided.
                    tickets.drain(..).for_each(|mut ticket| ticket.answer(Err(Error::Unknown)));
                }
                self.answer(instance, &answer);
            }
        }
        true
    }

    fn answer_certificates(&mut self, instance: InstanceId, now: u64) {
        if self.certifying.contains_key(&instance)
            && let Outcome::Ready(answer) = self.results.certificate(now, instance)
        {
            let tickets = self.certifying.remove(&instance).into_iter().flatten();
            tickets.for_each(|mut ticket| ticket.answer(answer.clone()));
        }
    }

    /// Starts an instance for the callers that wait for it, unless it is too late for that.
    fn start(&mut self, instance: InstanceId, input: P::Input, node: &mut Node<P>, now: u64) {
        if self.answer_proposals(instance) {
            return;
        }
        if self.stopped.contains(&instance) {
            let why = format!("instance {instance} has stopped, and this process has no result");
            return self.answer(instance, &Err(Error::Refused(why.into())));
        }
        if node.status(instance).is_some() {
            return node.judge_again(instance);
        }
        // Only a fetch can bring its result.
        if self.results.is_released_elsewhere(instance) {
            return;
        }

        let input = match self.validator.admit(instance, input) {
            Ok(Some(input)) => input,
            Ok(None) => return,
            Err(error) => return self.answer(instance, &Err(error)),
        };
        if let Some(held) = &mut self.held {
            held.entry(instance).or_insert(input);
            return;
        }

        match node.handle_propose(now, instance, self.parameters.clone(), input, self) {
            Ok(()) => {
                node.invite(instance);
                self.waiting.entry(instance).and_modify(|waiting| waiting.is_offered = true);
            }
            Err(ProposeError::Known { .. }) => {}
            Err(full @ ProposeError::TooMany { .. }) => {
                self.answer(instance, &Err(refused_for_now(full)))
            }
            Err(error) => self.answer(instance, &Err(Error::Refused(error.to_string().into()))),
        }
    }

    /// Starts the instances whose inputs have waited for their time. Returns whether there were
    /// any.
    fn start_due(&mut self, node: &mut Node<P>, now: u64) -> bool {
        if node.is_gathering() {
            self.gathered_at = now;
        }
        let is_due = self.results.knows_floors() || now >= self.gathered_at + FLOORS_TIME;
        let mut due = self.validator.take_due(now);
        due.extend(self.held.take_if(|_| is_due).into_iter().flatten());

        let has_any = !due.is_empty();
        due.into_iter().for_each(|(instance, input)| self.start(instance, input, node, now));
        has_any
    }

    /// Passes the finished instances of the node to the results.
    fn store_finished(&mut self, node: &Node<P>, now: u64) {
        for Finished { instance, outputs, told_by } in std::mem::take(&mut self.finished) {
            let state = outputs.as_ref().or_else(|| node.state(instance));
            let round = node.round(instance).unwrap_or(0);
            self.results.finish(now, instance, round, state, told_by);

            // The log of the node has an own decision, so it is durable already.
            let is_valid = self.validator.finish(instance);
            if let Some(own) = outputs.filter(|_| told_by.is_none() && is_valid) {
                self.validator.note_accepted(instance);
                self.answer(instance, &Ok(own));
            }
        }
    }

    /// Answers the releases that are durable, and the requests for their instances.
    fn answer_releases(&mut self, now: u64) {
        let below = self.results.released();
        let done: Vec<_> = self.releasing.extract_if(.., |(each, _)| *each <= below).collect();
        let proposed = self.waiting.range(..below).map(|(instance, _)| instance);
        let certified = self.certifying.range(..below).map(|(instance, _)| instance);
        for instance in proposed.chain(certified).copied().collect::<Vec<_>>() {
            self.answer_proposals(instance);
            self.answer_certificates(instance, now);
        }
        done.into_iter().for_each(|(_, mut ticket)| ticket.answer(Ok(())));
    }

    /// Fails the proposals for instances that the peers have released.
    fn refuse_unobtainable(&mut self, now: u64) {
        let mut lost = vec![];
        for (instance, Waiting { since, is_offered, .. }) in &self.waiting {
            if !self.results.is_released_elsewhere(*instance) {
                break;
            }
            if let Some(event) = self.results.unobtainable(now, *instance, *since) {
                let refusal = Error::Refused(event.to_string().into());
                lost.push((*instance, if *is_offered { Error::Unknown } else { refusal }));
            }
        }
        lost.into_iter().for_each(|(instance, error)| self.answer(instance, &Err(error)));
    }
}

fn reserved(instance: InstanceId) -> Error {
    Error::Refused(format!("instance {instance} is reserved").into())
}

/// The answer to a request for a certificate whose time-out has passed.
fn uncertified(instance: InstanceId, has_finished: bool) -> Error {
    let why = if has_finished {
        "too few peers have signed it; they may be down, or have released it"
    } else {
        "it is not decided here"
    };
    refused_for_now(format!(
        "the time-out has passed without a certificate of instance {instance}: {why}"
    ))
}

/// Fails the overdue ones among `tickets`, and drops those that nobody awaits. Returns whether any
/// are left.
fn expire<T>(tickets: &mut Vec<Ticket<T>>, now: u64, error: impl Fn() -> Error) -> bool {
    tickets.retain_mut(|ticket| {
        if ticket.is_overdue(now) {
            ticket.answer(Err(error()));
        }
        !ticket.is_abandoned()
    });
    !tickets.is_empty()
}

impl<P: Process> App<P> for Driver<P> {
    fn join(&mut self, instance: InstanceId) -> Join<P> {
        if self.stopped.contains(&instance) || self.results.contains(instance) {
            return Join::Finished;
        }

        // The application has proposed already, so the peer need not wait for that.
        let held = self.held.as_mut().and_then(|held| held.remove(&instance));
        if held.is_some() {
            self.waiting.entry(instance).and_modify(|waiting| waiting.is_offered = true);
        }
        held.or_else(|| (self.join_with)(instance))
            .filter(|input| self.validator.is_valid(instance, input))
            .map_or(Join::No, |input| Join::Yes { parameters: self.parameters.clone(), input })
    }
    fn decided(&mut self, instance: InstanceId, outputs: &P, told_by: Option<Pid>) {
        self.finished.push(Finished { instance, outputs: Some(outputs.clone()), told_by });
    }
    fn halted(&mut self, instance: InstanceId) {
        self.finished.push(Finished { instance, outputs: None, told_by: None });
    }
    fn keeper(&mut self) -> Option<&mut dyn Keeper> {
        Some(&mut self.results)
    }
}

impl<P: Process> Work<P> for Driver<P> {
    type Job = Job<P>;

    fn begin(&mut self, node: &mut Node<P>) -> Result<(), Error> {
        node.rotate_first_coordinator(self.rotates);
        node.keep_unjoined_messages();
        self.validator.equip(node);
        self.results.open(node)?;
        self.store_finished(node, 0);
        self.results.take_over(node);
        Ok(())
    }

    fn accept(&mut self, job: Job<P>, node: &mut Node<P>, now: u64) {
        self.store_finished(node, now);
        match job {
            Job::Propose { instance: instance @ InstanceId::MAX, mut ticket, .. } => {
                ticket.answer(Err(reserved(instance)));
            }
            Job::Certify { instance: instance @ InstanceId::MAX, mut ticket } => {
                ticket.answer(Err(reserved(instance)));
            }
            Job::Propose { instance, input, check, mut ticket } => {
                ticket.is_overdue(now);
                let new =
                    Waiting { tickets: vec![], unchecked: vec![], since: now, is_offered: false };
                let waiting = self.waiting.entry(instance).or_insert(new);
                match check {
                    Check::Validated => waiting.tickets.push(ticket),
                    Check::Waived => waiting.unchecked.push(ticket),
                }
                if check == Check::Waived && !self.results.contains(instance) {
                    self.validator.waive(instance);
                }
                self.start(instance, input, node, now);
            }
            Job::Certify { instance, mut ticket } => {
                ticket.is_overdue(now);
                self.certifying.entry(instance).or_default().push(ticket);
                self.answer_certificates(instance, now);
            }
            Job::Release { below, mut ticket } => {
                ticket.is_overdue(now);
                self.results.release(below);
                self.validator.release(below);
                self.stopped = self.stopped.split_off(&below);
                self.releasing.push((below, ticket));
            }
        }
    }

    fn advance(&mut self, node: &mut Node<P>, now: u64) -> Result<bool, Error> {
        let has_started = self.start_due(node, now);
        self.store_finished(node, now);
        let is_urgent = !self.waiting.is_empty() || !self.certifying.is_empty();
        let has_work = self.results.advance(node, now, is_urgent)?;

        for instance in self.results.take_changed() {
            node.discard_unjoined(instance);
            self.answer_proposals(instance);
            self.answer_certificates(instance, now);
        }
        self.answer_releases(now);
        self.halts.look(node, &self.validator, |instance| self.results.contains(instance), now);
        Ok(has_started || has_work)
    }

    /// The commit comes after the frames of the turn, which do not depend on it.
    fn sent(&mut self, node: &mut Node<P>, now: u64) -> bool {
        self.store_finished(node, now);
        self.results.commit(node, now)
    }

    fn poll_event(&mut self) -> Option<Event> {
        let event = self.results.poll_event().or_else(|| self.halts.poll_event());
        event.or_else(|| self.validator.poll_event())
    }

    fn amend_health(&self, health: &mut Health) {
        self.results.amend_health(health);
        health.is_ready &= self.halts.is_empty();
    }

    fn prepare_to_close(&mut self) {
        self.results.hurry();
    }

    #[cfg(any(test, feature = "canaries"))]
    fn mount(&mut self, directory: &heardof_node::disk::Directory) {
        self.results.directory = Some(directory.clone());
    }

    fn expire(&mut self, now: u64) {
        self.refuse_unobtainable(now);
        self.waiting.retain(|_, Waiting { tickets, unchecked, .. }| {
            expire(tickets, now, || Error::Unknown) | expire(unchecked, now, || Error::Unknown)
        });
        self.certifying.retain(|instance, tickets| {
            let has_finished = self.results.contains(*instance);
            expire(tickets, now, || uncertified(*instance, has_finished))
        });
        self.releasing.retain_mut(|(_, ticket)| {
            if ticket.is_overdue(now) {
                ticket.answer(Err(Error::Unknown));
            }
            !ticket.is_abandoned()
        });

        // The results stop asking for signatures when no peer needs the instance.
        if now >= self.certifies_at {
            self.certifies_at = now + CERTIFICATE_TICK;
            let instances: Vec<_> = self.certifying.keys().copied().collect();
            instances.into_iter().for_each(|instance| self.answer_certificates(instance, now));
        }
    }

    fn is_busy(&self) -> bool {
        !self.waiting.is_empty() || !self.certifying.is_empty() || !self.releasing.is_empty()
    }

    fn alarm(&mut self, instance: InstanceId, _: &Alarm) -> Result<(), Error> {
        if !self.results.contains(instance) {
            self.stopped.insert(instance);
            // The other processes may still decide the input.
            self.answer(instance, &Err(Error::Unknown));
        }
        Ok(())
    }

    fn end(&mut self, error: &Error, unaccepted: Vec<Job<P>>) {
        let proposals =
            std::mem::take(&mut self.waiting).into_values().flat_map(Waiting::into_tickets);
        proposals.for_each(|mut ticket| ticket.answer(Err(Error::Unknown)));
        self.releasing.drain(..).for_each(|(_, mut ticket)| ticket.answer(Err(Error::Unknown)));
        let certifying = std::mem::take(&mut self.certifying).into_values().flatten();
        certifying.for_each(|mut ticket| ticket.answer(Err(error.clone())));

        for job in unaccepted {
            match job {
                Job::Propose { mut ticket, .. } => ticket.answer(Err(error.clone())),
                Job::Certify { mut ticket, .. } => ticket.answer(Err(error.clone())),
                Job::Release { mut ticket, .. } => ticket.answer(Err(error.clone())),
            }
        }
    }
}
