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
use crate::process::{Process, Round, RoundVisitor, Rounds};
use crate::semantics::caught;
use crate::spec::{Spec, Specified};
use crate::system::{System, SystemData};
use crate::value::{Value, digest_bytes};
use crate::{Mailbox, Outbox, Pid, Set};
use heardof_model::native::{context, typed, without_choice};

/// Runs `init` for each process, with its input.
pub(super) type Start =
    for<'m> fn(&'m dyn Compiled, &[(&Datum, &Moment<'_>)]) -> Result<Box<dyn Model + 'm>, Stuck>;

/// The states of all processes. Specification functions are named by their position in the
/// algorithm.
pub(super) trait Model {
    fn halted(&self, p: Pid) -> Result<bool, Stuck>;
    fn state(&self, p: Pid) -> Datum;
    fn output(&self, p: Pid, field: &str) -> Option<Datum>;
    /// Runs `send` for round `k` of the phase, and delivers the messages for `receivers`. Returns
    /// the digest of each.
    fn send(
        &mut self,
        k: usize,
        at: &Moment<'_>,
        receivers: &[Pid],
    ) -> Result<Vec<(Pid, u64)>, Stuck>;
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

/// Delivers the messages of an outbox, and digests a broadcast only once.
fn deliver<M: Clone>(
    outbox: &Outbox<M>,
    receivers: &[Pid],
    mut digest: impl FnMut(&M) -> Result<u64, Stuck>,
    mut put: impl FnMut(Pid, M),
) -> Result<Vec<(Pid, u64)>, Stuck> {
    let mut digests: Vec<(Pid, u64)> = vec![];
    for (p, message) in receivers.iter().filter_map(|p| Some((*p, outbox.message_to(*p)?))) {
        let known = digests
            .last()
            .filter(|_| matches!(outbox, Outbox::Broadcast(_)))
            .map(|(_, digest)| *digest);
        digests.push((p, known.map_or_else(|| digest(message), Ok)?));
        put(p, message.clone());
    }
    Ok(digests)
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
    fn send(
        &mut self,
        k: usize,
        at: &Moment<'_>,
        receivers: &[Pid],
    ) -> Result<Vec<(Pid, u64)>, Stuck> {
        let outbox = self.machine.send(k, &self.system.now[at.id.index()], at)?;
        let put = |p: Pid, message| _ = self.mailboxes[p.index()].deliver(at.id, message);
        deliver(&outbox, receivers, |message| self.machine.digest_message(k, message), put)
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
    specs: Vec<Spec<P>>,
    system: System<P>,
    old: Option<System<P>>,
    /// By receiver.
    mailboxes: Vec<<P::Rounds as Rounds<P>>::Boxes>,
    /// Where values are encoded to be digested.
    bytes: Vec<u8>,
}

impl<P: Specified> InPlace<P> {
    pub(super) fn start<'m>(
        _: &'m dyn Compiled,
        processes: &[(&Datum, &Moment<'_>)],
    ) -> Result<Box<dyn Model + 'm>, Stuck> {
        let mut first = vec![];
        for (input, at) in processes {
            let (input, context) = (typed(input)?, context::<P>(at)?);
            first.push(without_choice(caught(|| P::init(input, &context))?, &context)?);
            at.drew.set(context.drew_coin());
        }
        let mailboxes = first.iter().map(|_| Default::default()).collect();
        let system = System::start(first, typed(processes[0].1.parameters)?);
        Ok(Box::new(InPlace::<P> {
            specs: P::specs(),
            system,
            old: None,
            mailboxes,
            bytes: vec![],
        }))
    }
}

impl<P: Process> Model for InPlace<P> {
    fn halted(&self, p: Pid) -> Result<bool, Stuck> {
        caught(|| self.system[p].halted())
    }
    fn state(&self, p: Pid) -> Datum {
        self.system.states()[p.index()].to_datum()
    }
    fn output(&self, p: Pid, field: &str) -> Option<Datum> {
        self.system[p].heardof_output(field, 0)
    }
    fn send(
        &mut self,
        k: usize,
        at: &Moment<'_>,
        receivers: &[Pid],
    ) -> Result<Vec<(Pid, u64)>, Stuck> {
        P::Rounds::visit(k, &mut Default::default(), Sending { model: self, k, at, receivers })
    }
    fn deliver(&mut self, k: usize, from: Pid, to: Pid, message: &Datum) -> Result<u64, Stuck> {
        P::Rounds::visit(k, &mut self.mailboxes[to.index()], Forging(from, message))
    }
    fn exclude(&mut self, byzantine: &Set<Pid>) {
        self.system = self.system.without(byzantine.clone());
    }
    fn update(&mut self, k: usize, at: &Moment<'_>, recorded: u64) -> Result<u64, Stuck> {
        let state = &mut self.system.parts_mut().0[at.id.index()];
        P::Rounds::visit(
            k,
            &mut self.mailboxes[at.id.index()],
            Updating { state, at, recorded, bytes: &mut self.bytes },
        )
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

struct Sending<'a, P: Process> {
    model: &'a mut InPlace<P>,
    k: usize,
    at: &'a Moment<'a>,
    receivers: &'a [Pid],
}

impl<P: Process> RoundVisitor<P> for Sending<'_, P> {
    type Output = Result<Vec<(Pid, u64)>, Stuck>;
    fn visit<R: Round<P>>(self, _: &mut Mailbox<R::Message>) -> Self::Output {
        let Sending { model: InPlace { system, mailboxes, bytes, .. }, k, at, receivers } = self;
        let context = context::<P>(at)?;
        let outbox = without_choice(caught(|| R::send(&system[at.id], &context))?, &context)?;
        at.drew.set(at.drew.get() || context.drew_coin());
        let put = |p: Pid, message| {
            P::Rounds::visit(k, &mut mailboxes[p.index()], Delivering(at.id, &mut Some(message)))
        };
        deliver(&outbox, receivers, |message| Ok(digest_in(bytes, message)), put)
    }
}

/// The sender, and an `Option` with its message of the visited round.
struct Delivering<'a>(Pid, &'a mut dyn std::any::Any);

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
    bytes: &'a mut Vec<u8>,
}

impl<P: Process> RoundVisitor<P> for Updating<'_, P> {
    type Output = Result<u64, Stuck>;
    fn visit<R: Round<P>>(self, mailbox: &mut Mailbox<R::Message>) -> Self::Output {
        let Updating { state, at, recorded, bytes } = self;
        // A round that chooses has a digest. A copy costs about as much as that digest.
        let before = (recorded != NO_DIGEST).then(|| state.clone());
        // A context without a tape chooses as with seed 0.
        let first = context::<P>(at)?;
        let mut drew = caught(|| R::update(state, mailbox, &first)).map(|()| first.drew_coin());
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
