//! The lock-step states of a replay, and the calls into the algorithm that change them.
//!
//! [`InPlace`] keeps typed states and updates them without a copy, so a round costs what it cost
//! the node. [`Untyped`] serves a machine whose types are erased, and converts a whole state for
//! each call.

use super::NO_DIGEST;
use super::choices::{recorded_choice, recorded_update};
use crate::datum::Datum;
use crate::heard_of::{HeardOf, HeardOfData};
use crate::machine::{Compiled, Moment, Stuck, Subject};
use crate::mailbox::Tape;
use crate::process::{Process, Progress, Round, RoundVisitor, Rounds};
use crate::semantics::caught;
use crate::spec::{Spec, Specified};
use crate::system::{System, SystemData};
use crate::value::{Value, digest_bytes};
use crate::{Mailbox, Outbox, Pid, Set};
use heardof_model::native::{context, typed, without_choice};
use std::any::Any;
use std::sync::Arc;

/// Runs `init` for each process, with its input.
pub(super) type Start =
    for<'m> fn(&'m dyn Compiled, &[(&Datum, &Moment<'_>)]) -> Result<Box<dyn Model + 'm>, Stuck>;

/// The states of all processes. Specification functions are named by their position in the
/// algorithm.
pub(super) trait Model {
    fn halted(&self, p: Pid) -> Result<bool, Stuck>;
    fn state(&self, p: Pid) -> Datum;
    fn output(&self, p: Pid, field: &str) -> Option<Datum>;
    /// The typed [`System`], if the model has one.
    fn system(&self) -> &dyn Any;
    /// How many calls of `update` so far had a request that their round has read.
    fn requests_read(&self) -> u64;
    /// The processes that get a message in round `k` of the phase.
    fn receivers(&mut self, k: usize, at: &Moment<'_>) -> Result<Set<Pid>, Stuck>;
    /// Whether `ready` returns `Block` for what was delivered.
    fn blocks(&mut self, k: usize, at: &Moment<'_>) -> bool;
    /// Runs `send` for round `k` of the phase, and delivers the messages for `receivers`. `note`
    /// gets the digest of each.
    fn send(
        &mut self,
        k: usize,
        at: &Moment<'_>,
        receivers: &[Pid],
        note: Note<'_>,
    ) -> Result<(), Stuck>;
    /// Delivers a message that `send` did not compute. Returns its digest.
    fn deliver(&mut self, k: usize, from: Pid, to: Pid, message: &Datum) -> Result<u64, Stuck>;
    /// From now on the specification does not cover these processes, and they have no state.
    fn exclude(&mut self, byzantine: &Set<Pid>);
    /// Runs `update` on what was delivered, with the choices that lead to the digest `recorded`.
    /// Returns the digest of the new state, or [`NO_DIGEST`] if none was recorded.
    fn update(&mut self, k: usize, at: &Moment<'_>, recorded: u64) -> Result<u64, Stuck>;
    /// Ends the round.
    fn advance(&mut self, kernel: &Set<Pid>);
    /// Copies the states, for the properties of the next step.
    fn remember(&mut self);
    /// Evaluates a function of the current states, or of the step from the remembered ones.
    fn holds(&self, spec: usize) -> Result<bool, Stuck>;
    /// Evaluates a predicate of the current states and the heard-of sets of the next round.
    fn allows(&self, spec: usize, heard: &HeardOfData) -> Result<bool, Stuck>;
}

/// Takes a receiver, and the digest of its message.
type Note<'a> = &'a mut dyn FnMut(Pid, u64);

/// Delivers the messages of an outbox, and digests a broadcast only once.
fn deliver<M: Clone>(
    outbox: &Outbox<M>,
    receivers: &[Pid],
    mut digest: impl FnMut(&M) -> Result<u64, Stuck>,
    mut put: impl FnMut(Pid, M),
    note: Note<'_>,
) -> Result<(), Stuck> {
    let common =
        if let Outbox::Broadcast(message) = outbox { Some(digest(message)?) } else { None };
    for (p, message) in receivers.iter().filter_map(|p| Some((*p, outbox.message_to(*p)?))) {
        note(p, common.map_or_else(|| digest(message), Ok)?);
        put(p, message.clone());
    }
    Ok(())
}

fn receivers_of<M: Clone>(outbox: &Outbox<M>, n: usize) -> Set<Pid> {
    Pid::all(n).filter(|p| outbox.message_to(*p).is_some()).collect()
}

fn wrong_signature() -> Stuck {
    Stuck::Sort("a specification function with another signature".into())
}

pub(super) struct Untyped<'m> {
    machine: &'m dyn Compiled,
    system: SystemData,
    old: Option<SystemData>,
    mailboxes: Vec<Mailbox<Datum>>,
}

impl Untyped<'_> {
    pub(super) fn start<'m>(
        machine: &'m dyn Compiled,
        processes: &[(&Datum, &Moment<'_>)],
    ) -> Result<Box<dyn Model + 'm>, Stuck> {
        let first = processes
            .iter()
            .map(|(input, at)| machine.init(input, at))
            .collect::<Result<Vec<_>, _>>()?;
        let (n, parameters) = (first.len(), processes[0].1.parameters.clone());
        let system = SystemData {
            now: first.clone(),
            first,
            round: 0,
            parameters,
            kernel: Pid::all(n).collect(),
            byzantine: Set::new(),
        };
        Ok(Box::new(Untyped { machine, system, old: None, mailboxes: vec![Mailbox::default(); n] }))
    }
}

impl Model for Untyped<'_> {
    fn halted(&self, p: Pid) -> Result<bool, Stuck> {
        self.machine.halted(&self.system.now[p.index()])
    }
    fn state(&self, p: Pid) -> Datum {
        self.system.now[p.index()].clone()
    }
    fn output(&self, p: Pid, field: &str) -> Option<Datum> {
        self.system.now[p.index()].field(field).cloned()
    }
    fn system(&self) -> &dyn Any {
        &self.system
    }
    fn requests_read(&self) -> u64 {
        0
    }
    fn receivers(&mut self, k: usize, at: &Moment<'_>) -> Result<Set<Pid>, Stuck> {
        Ok(receivers_of(&self.machine.send(k, &self.system.now[at.id.index()], at)?, at.n))
    }
    fn blocks(&mut self, k: usize, at: &Moment<'_>) -> bool {
        let p = at.id.index();
        let progress = self.machine.ready(k, &self.system.now[p], &self.mailboxes[p], &at.clone());
        progress == Ok(Progress::Block)
    }
    fn send(
        &mut self,
        k: usize,
        at: &Moment<'_>,
        receivers: &[Pid],
        note: Note<'_>,
    ) -> Result<(), Stuck> {
        let outbox = self.machine.send(k, &self.system.now[at.id.index()], at)?;
        let put = |p: Pid, message| _ = self.mailboxes[p.index()].deliver(at.id, message);
        deliver(&outbox, receivers, |message| self.machine.digest_message(k, message), put, note)
    }
    fn deliver(&mut self, k: usize, from: Pid, to: Pid, message: &Datum) -> Result<u64, Stuck> {
        self.mailboxes[to.index()].deliver(from, message.clone());
        self.machine.digest_message(k, message)
    }
    fn exclude(&mut self, byzantine: &Set<Pid>) {
        self.system.byzantine = byzantine.clone();
    }
    fn update(&mut self, k: usize, at: &Moment<'_>, recorded: u64) -> Result<u64, Stuck> {
        let (state, mailbox) = (
            &mut self.system.now[at.id.index()],
            std::mem::take(&mut self.mailboxes[at.id.index()]),
        );
        *state = recorded_update(self.machine, k, state, &mailbox, at, recorded)?;
        if recorded == NO_DIGEST { Ok(NO_DIGEST) } else { self.machine.digest_state(state) }
    }
    fn advance(&mut self, kernel: &Set<Pid>) {
        self.system.round += 1;
        self.system.kernel = kernel.clone();
    }
    fn remember(&mut self) {
        self.old = Some(self.system.clone());
    }
    fn holds(&self, spec: usize) -> Result<bool, Stuck> {
        let subject = match self.machine.algorithm().specs[spec].speaks {
            crate::ir::Speaks::Step => {
                Subject::Step(self.old.as_ref().ok_or_else(wrong_signature)?, &self.system)
            }
            _ => Subject::State(&self.system),
        };
        self.machine.holds(spec, subject)
    }
    fn allows(&self, spec: usize, heard: &HeardOfData) -> Result<bool, Stuck> {
        self.machine.holds(spec, Subject::StateHeard(&self.system, heard))
    }
}

pub(super) struct InPlace<P: Process> {
    specs: Arc<[Spec<P>]>,
    may_choose: bool,
    system: System<P>,
    old: Option<System<P>>,
    /// By receiver.
    mailboxes: Vec<<P::Rounds as Rounds<P>>::Boxes>,
    /// Where values are encoded to be digested.
    bytes: Vec<u8>,
    /// By process: whether its `send` has read the request of this round.
    has_read: Vec<bool>,
    requests_read: u64,
}

impl<P: Specified> InPlace<P> {
    pub(super) fn start<'m>(
        _: &'m dyn Compiled,
        processes: &[(&Datum, &Moment<'_>)],
    ) -> Result<Box<dyn Model + 'm>, Stuck> {
        Self::with(P::specs().into(), true, processes)
    }

    pub(super) fn with<'m>(
        specs: Arc<[Spec<P>]>,
        may_choose: bool,
        processes: &[(&Datum, &Moment<'_>)],
    ) -> Result<Box<dyn Model + 'm>, Stuck> {
        let mut first = Vec::with_capacity(processes.len());
        for (input, at) in processes {
            let (input, context) = (typed(input)?, context::<P>(at)?);
            first.push(without_choice(caught(|| P::init(input, &context))?, &context)?);
            at.drew.set(context.drew_coin());
        }
        let mailboxes = first.iter().map(|_| Default::default()).collect();
        let system = System::start(first, typed(processes[0].1.parameters)?);
        Ok(Box::new(InPlace::<P> {
            specs,
            may_choose,
            system,
            old: None,
            mailboxes,
            bytes: vec![],
            has_read: vec![false; processes.len()],
            requests_read: 0,
        }))
    }
}

impl<P: Process> Model for InPlace<P> {
    fn halted(&self, p: Pid) -> Result<bool, Stuck> {
        caught(|| self.system.states()[p.index()].halted())
    }
    fn state(&self, p: Pid) -> Datum {
        self.system.states()[p.index()].to_datum()
    }
    fn output(&self, p: Pid, field: &str) -> Option<Datum> {
        self.system.states()[p.index()].heardof_output(field, 0)
    }
    fn system(&self) -> &dyn Any {
        &self.system
    }
    fn requests_read(&self) -> u64 {
        self.requests_read
    }
    fn receivers(&mut self, k: usize, at: &Moment<'_>) -> Result<Set<Pid>, Stuck> {
        let state = &self.system.states()[at.id.index()];
        P::Rounds::visit(k, &mut self.mailboxes[at.id.index()], Addressing(state, at))
    }
    fn blocks(&mut self, k: usize, at: &Moment<'_>) -> bool {
        let state = &self.system.states()[at.id.index()];
        P::Rounds::visit(k, &mut self.mailboxes[at.id.index()], Blocking(state, at))
    }
    fn send(
        &mut self,
        k: usize,
        at: &Moment<'_>,
        receivers: &[Pid],
        note: Note<'_>,
    ) -> Result<(), Stuck> {
        let sending = Sending { model: self, k, at, receivers, note };
        P::Rounds::visit(k, &mut Default::default(), sending)
    }
    fn deliver(&mut self, k: usize, from: Pid, to: Pid, message: &Datum) -> Result<u64, Stuck> {
        P::Rounds::visit(k, &mut self.mailboxes[to.index()], Forging(from, message))
    }
    fn exclude(&mut self, byzantine: &Set<Pid>) {
        if !byzantine.is_empty() {
            self.system = self.system.without(byzantine.clone());
        }
    }
    fn update(&mut self, k: usize, at: &Moment<'_>, recorded: u64) -> Result<u64, Stuck> {
        let state = &mut self.system.parts_mut().0[at.id.index()];
        let has_read = &mut self.has_read[at.id.index()];
        let bytes = &mut self.bytes;
        let updating =
            Updating { state, at, recorded, may_choose: self.may_choose, bytes, has_read };

        let digest = P::Rounds::visit(k, &mut self.mailboxes[at.id.index()], updating);
        self.requests_read += u64::from(std::mem::take(&mut self.has_read[at.id.index()]));
        digest
    }
    fn advance(&mut self, kernel: &Set<Pid>) {
        let (_, round, own) = self.system.parts_mut();
        *round += 1;
        own.refill(kernel.iter().copied());
    }
    fn remember(&mut self) {
        self.old = Some(self.system.clone());
    }
    fn holds(&self, spec: usize) -> Result<bool, Stuck> {
        caught(|| self.specs[spec].run.of_state(self.old.as_ref(), &self.system))?
            .ok_or_else(wrong_signature)
    }
    fn allows(&self, spec: usize, heard: &HeardOfData) -> Result<bool, Stuck> {
        let heard = HeardOf::<P>::from_data(heard.clone()).ok_or_else(wrong_signature)?;
        caught(|| self.specs[spec].run.of_round(Some(&self.system), None, &heard))?
            .ok_or_else(wrong_signature)
    }
}

fn digest_in<T: Value>(bytes: &mut Vec<u8>, value: &T) -> u64 {
    bytes.clear();
    value.encode(bytes);
    digest_bytes(bytes)
}

/// A state and its context.
struct Addressing<'a, P>(&'a P, &'a Moment<'a>);

impl<P: Process> RoundVisitor<P> for Addressing<'_, P> {
    type Output = Result<Set<Pid>, Stuck>;
    fn visit<R: Round<P>>(self, _: &mut Mailbox<R::Message>) -> Self::Output {
        let Addressing(state, at) = self;
        let context = context::<P>(at)?;
        Ok(receivers_of(&caught(|| R::send(state, &context))?, at.n))
    }
}

/// A state and its context.
struct Blocking<'a, P>(&'a P, &'a Moment<'a>);

impl<P: Process> RoundVisitor<P> for Blocking<'_, P> {
    type Output = bool;
    fn visit<R: Round<P>>(self, mailbox: &mut Mailbox<R::Message>) -> bool {
        let Blocking(state, at) = self;
        let ready = |context| caught(|| R::ready(state, mailbox, &context));
        R::may_block() && context::<P>(at).and_then(ready) == Ok(Progress::Block)
    }
}

struct Sending<'a, 'n, P: Process> {
    model: &'a mut InPlace<P>,
    k: usize,
    at: &'a Moment<'a>,
    receivers: &'a [Pid],
    note: Note<'n>,
}

impl<P: Process> RoundVisitor<P> for Sending<'_, '_, P> {
    type Output = Result<(), Stuck>;
    fn visit<R: Round<P>>(self, _: &mut Mailbox<R::Message>) -> Self::Output {
        let Sending { model, k, at, receivers, note } = self;
        let InPlace { system, mailboxes, bytes, has_read, .. } = model;
        let state = &system.states()[at.id.index()];

        let context = context::<P>(at)?;
        let outbox = without_choice(caught(|| R::send(state, &context))?, &context)?;
        at.drew.set(at.drew.get() || context.drew_coin());
        has_read[at.id.index()] = context.consumed_request().is_some();

        let put = |p: Pid, message| {
            P::Rounds::visit(k, &mut mailboxes[p.index()], Delivering(at.id, &mut Some(message)))
        };
        deliver(&outbox, receivers, |message| Ok(digest_in(bytes, message)), put, note)
    }
}

/// The sender, and an `Option` with its message of the visited round.
struct Delivering<'a>(Pid, &'a mut dyn Any);

impl<P: Process> RoundVisitor<P> for Delivering<'_> {
    type Output = ();
    fn visit<R: Round<P>>(self, mailbox: &mut Mailbox<R::Message>) {
        let message = self.1.downcast_mut::<Option<R::Message>>().and_then(Option::take);
        mailbox.deliver(self.0, message.expect("sender and receiver visit the same round"));
    }
}

/// The sender, and a message of the visited round that it need not have sent.
struct Forging<'a>(Pid, &'a Datum);

impl<P: Process> RoundVisitor<P> for Forging<'_> {
    type Output = Result<u64, Stuck>;
    fn visit<R: Round<P>>(self, mailbox: &mut Mailbox<R::Message>) -> Self::Output {
        let message: R::Message = typed(self.1)?;
        let digest = crate::value::digest(&message);
        mailbox.deliver(self.0, message);
        Ok(digest)
    }
}

struct Updating<'a, P> {
    state: &'a mut P,
    at: &'a Moment<'a>,
    recorded: u64,
    may_choose: bool,
    bytes: &'a mut Vec<u8>,
    has_read: &'a mut bool,
}

impl<P: Process> RoundVisitor<P> for Updating<'_, P> {
    type Output = Result<u64, Stuck>;
    fn visit<R: Round<P>>(self, mailbox: &mut Mailbox<R::Message>) -> Self::Output {
        let Updating { state, at, recorded, may_choose, bytes, has_read } = self;
        // A round that chooses has a digest. A copy costs about as much as that digest.
        let before = (may_choose && recorded != NO_DIGEST).then(|| state.clone());
        // A context without a tape chooses as with seed 0.
        let first = context::<P>(at)?;
        let mut drew = caught(|| R::update(state, mailbox, &first)).map(|()| first.drew_coin());
        *has_read |= first.consumed_request().is_some();
        if let Some(before) = before.filter(|_| first.has_chosen()) {
            let attempt = |seed: u8| {
                let (mut after, context) =
                    (before.clone(), context::<P>(at)?.with_choices(Some(Tape::seeded(seed))));
                caught(|| R::update(&mut after, mailbox, &context))
                    .map(|()| (after, context.drew_coin()))
            };
            let found =
                recorded_choice(drew.map(|drew| (state.clone(), drew)), attempt, |(after, _)| {
                    crate::value::digest(after) == recorded
                })?;
            (*state, drew) = (found.0, Ok(found.1));
        }
        mailbox.clear();
        at.drew.set(drew? || at.drew.get());
        Ok(if recorded == NO_DIGEST { NO_DIGEST } else { digest_in(bytes, state) })
    }
}
