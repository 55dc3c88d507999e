//! Runs resolved code: expressions, conditions and numbers.
//!
//! Everything is evaluated in the order of compiled code, and gets stuck where that panics.

mod chains;
mod conditions;
mod mailbox;
mod memo;
mod methods;
mod patterns;
mod quantified;

use super::code::{Change, Code, Local, Method, Place, Register, Root, Routine, Send, Target, Who};
use super::parts::{elements, fields, narrow, number, pid};
use super::step::{Step, Surroundings, wrong};
use super::subject::Subjects;
use super::value::{AnyValue, Bare};
use super::{Program, answer};
use crate::ir::Op;
use crate::mailbox::Unread;
use crate::mailbox::message_at;
use crate::semantics::Stuck;
use crate::semantics::arithmetic;
use crate::{Datum, Mailbox, Map, Outbox, Pid, Progress};
use std::cell::Cell;
use std::cmp::Ordering;
use std::rc::Rc;
use std::sync::Arc;

/// The memory of a step, used again by the next one of this thread.
#[derive(Default)]
struct Memory {
    /// The variables of all functions that are running, the innermost last.
    stack: Vec<AnyValue>,
    /// Which processes and messages are gone through: the index of a process; the place of a
    /// message, above 32 bits for its mailbox.
    registers: Vec<u64>,
    /// What the text has made and may send.
    outboxes: Vec<Outbox<AnyValue>>,
    /// The mailboxes that it has made of that of the round.
    mailboxes: Vec<Rc<Mailbox<AnyValue>>>,
    /// The bodies of closures and helpers that all steps of this thread have evaluated.
    instances: u64,
}

/// See [`Program::instances`].
pub(super) fn instances() -> u64 {
    let memory = MEMORY.take();
    let instances = memory.as_ref().map_or(0, |memory| memory.instances);
    MEMORY.set(memory);
    instances
}

thread_local! {
    static MEMORY: Cell<Option<Box<Memory>>> = const { Cell::new(None) };
}

/// What a step sees.
#[derive(Clone, Copy, Default)]
pub(super) struct Sight<'a> {
    /// The state of the process, where it is only read.
    pub(super) process: Option<&'a AnyValue>,
    pub(super) ctx: Option<&'a Surroundings>,
    pub(super) parameters: Option<&'a AnyValue>,
    pub(super) mailbox: Option<&'a Mailbox<AnyValue>>,
    pub(super) subjects: Subjects<'a>,
}

impl<'a> Sight<'a> {
    /// What a process sees.
    #[inline]
    pub(super) fn of(
        process: Option<&'a AnyValue>,
        mailbox: Option<&'a Mailbox<AnyValue>>,
        ctx: &'a Surroundings,
    ) -> Self {
        Sight {
            process,
            mailbox,
            ctx: Some(ctx),
            parameters: Some(&ctx.parameters().0),
            ..Sight::default()
        }
    }
}

/// The most bodies of closures and helpers that one call evaluates. Time limits are polled only
/// between calls.
const MAX_INSTANCES: u32 = 1 << 24;

/// A step that is being taken.
pub(super) struct Frame<'a> {
    program: &'a Program,
    helpers: &'a [Routine],
    sight: Sight<'a>,
    memory: Box<Memory>,
    /// Where the variables of the running function begin, and its registers.
    base: usize,
    registers: usize,
    /// The bodies of closures and helpers evaluated so far.
    instances: u32,
    /// What the step has not read so far.
    unread: Cell<Unread>,
}

impl<'a> Frame<'a> {
    /// Takes a step, and keeps the memory for the next one.
    #[inline]
    pub(super) fn run<T>(
        program: &'a Program,
        sight: Sight<'a>,
        step: impl FnOnce(&mut Self) -> T,
    ) -> T {
        Self::run_with(program, &program.helpers, sight, step)
    }

    /// The same for code that was compiled apart from the program, with helpers of its own.
    #[inline]
    pub(super) fn run_with<T>(
        program: &'a Program,
        helpers: &'a [Routine],
        sight: Sight<'a>,
        step: impl FnOnce(&mut Self) -> T,
    ) -> T {
        let (memory, unread) = (
            MEMORY.take().unwrap_or_default(),
            Cell::new(Unread { mailbox: true, request: true, round: true }),
        );
        let mut frame =
            Frame { program, helpers, sight, memory, base: 0, registers: 0, instances: 0, unread };
        let result = step(&mut frame);
        let mut memory = frame.memory;
        memory.instances += u64::from(frame.instances);
        memory.stack.clear();
        memory.registers.clear();
        memory.outboxes.clear();
        memory.mailboxes.clear();
        MEMORY.set(Some(memory));
        result
    }

    /// Runs a function of the algorithm with these values as its first variables.
    #[inline]
    pub(super) fn start(
        &mut self,
        routine: &'a Routine,
        args: impl IntoIterator<Item = AnyValue>,
    ) -> Step<AnyValue> {
        self.memory.stack.extend(args);
        self.memory.stack.resize(routine.locals, AnyValue::UNIT);
        self.memory.registers.resize(routine.registers, 0);
        self.eval(&routine.body)
    }

    /// The same for a condition.
    pub(super) fn decide(
        &mut self,
        routine: &'a Routine,
        args: impl IntoIterator<Item = AnyValue>,
    ) -> Step<bool> {
        self.memory.stack.extend(args);
        self.memory.stack.resize(routine.locals, AnyValue::UNIT);
        self.memory.registers.resize(routine.registers, 0);
        self.truth(&routine.body)
    }

    fn truth(&mut self, code: &'a Code) -> Step<bool> {
        match code {
            Code::Test(test) => self.test(test),
            code => self.look(code, |value| match value.bare {
                Bare::Bool(b) => Ok(b),
                _ => wrong("not a condition"),
            }),
        }
    }

    /// Counts one evaluation of the body of a closure or a helper.
    #[inline]
    fn count_instance(&mut self) -> Step<()> {
        self.count_instances(1)
    }

    #[inline]
    fn count_instances(&mut self, count: u32) -> Step<()> {
        self.instances += count;
        if self.instances > MAX_INSTANCES { wrong(super::step::TOO_MANY_INSTANCES) } else { Ok(()) }
    }

    /// The first variable, as the function has left it.
    pub(super) fn first(&mut self) -> AnyValue {
        std::mem::replace(&mut self.memory.stack[0], AnyValue::UNIT)
    }

    pub(super) fn outbox(&mut self, value: &AnyValue) -> Step<Outbox<AnyValue>> {
        match value.bare {
            Bare::Made(k) => {
                Ok(std::mem::replace(&mut self.memory.outboxes[k as usize], Outbox::Silent))
            }
            _ => wrong("`send` gives no outbox"),
        }
    }

    pub(super) fn unread(&self) -> Unread {
        self.unread.get()
    }

    /// The mailbox of the round. Every read has to go through here: the checker skips all other
    /// mailboxes if a step reads none.
    #[inline]
    fn own_mailbox(&self) -> Option<&'a Mailbox<AnyValue>> {
        self.unread.update(|unread| Unread { mailbox: false, ..unread });
        self.sight.mailbox
    }

    /// The number of the round. Every read has to go through here, for the same reason.
    fn round(&self) -> Step<u64> {
        self.unread.update(|unread| Unread { round: false, ..unread });
        Ok(self.ctx()?.round() as u64)
    }

    /// The same for the request.
    fn request(&self) -> Step<AnyValue> {
        self.unread.update(|unread| Unread { request: false, ..unread });
        Ok(AnyValue::option(self.ctx()?.request().map(|request| request.0.clone())))
    }

    fn ctx(&self) -> Step<&'a Surroundings> {
        self.sight.ctx.map_or_else(|| wrong("no context here"), Ok)
    }
    #[inline]
    fn var(&self, local: Local) -> &AnyValue {
        &self.memory.stack[self.base + local as usize]
    }
    #[inline]
    fn set(&mut self, local: Local, value: AnyValue) {
        self.memory.stack[self.base + local as usize] = value;
    }

    #[inline]
    fn register(&self, register: Register) -> u64 {
        self.memory.registers[self.registers + register as usize]
    }
    #[inline]
    fn put(&mut self, register: Register, index: u64) {
        self.memory.registers[self.registers + register as usize] = index;
    }
    #[inline]
    fn who(&self, who: Who) -> Step<Pid> {
        match who {
            Who::Register(register) => Ok(Pid::new(self.register(register) as usize)),
            Who::Local(local) => pid(self.var(local)),
        }
    }
    /// The message in a register.
    #[inline]
    fn message(&self, register: Register) -> Step<&AnyValue> {
        let index = self.register(register);
        match ((index >> 32).checked_sub(1), self.own_mailbox()) {
            (None, Some(mailbox)) => Ok(message_at(mailbox, index as u32 as usize)),
            (None, None) => wrong("no mailbox here"),
            (Some(made), _) => {
                Ok(message_at(&self.memory.mailboxes[made as usize], index as u32 as usize))
            }
        }
    }

    #[inline]
    fn place(&self, place: &Place) -> Step<&AnyValue> {
        let mut value = match place.root {
            Root::Local(local) => self.var(local),
            Root::Process => self.sight.process.map_or_else(|| wrong("no process here"), Ok)?,
            Root::Parameters => {
                self.sight.parameters.map_or_else(|| wrong("no parameters here"), Ok)?
            }
            Root::ParametersOfSystem(k) => self.sight.subjects.system(k)?.parameters,
            Root::ParametersOfHeard(k) => self.sight.subjects.heard(k)?.parameters,
            Root::Now(k, who) => self.sight.subjects.system(k)?.state(false, self.who(who)?)?,
            Root::First(k, who) => self.sight.subjects.system(k)?.state(true, self.who(who)?)?,
            Root::Message(register) => self.message(register)?,
        };
        for field in &place.fields {
            value = &fields(value)?[*field as usize];
        }
        Ok(value)
    }

    /// Looks at a value, which is copied only if it has to be computed.
    #[inline]
    fn with<T>(&mut self, code: &'a Code, look: impl FnOnce(&AnyValue) -> T) -> Step<T> {
        match code {
            Code::Read(place) => Ok(look(self.place(place)?)),
            Code::Value(value) => Ok(look(value)),
            code => Ok(look(&self.compute(code)?)),
        }
    }

    /// The same of two.
    #[inline]
    fn with_both<T>(
        &mut self,
        a: &'a Code,
        b: &'a Code,
        look: impl FnOnce(&AnyValue, &AnyValue) -> T,
    ) -> Step<T> {
        match (a, b) {
            (Code::Read(a), Code::Read(b)) => Ok(look(self.place(a)?, self.place(b)?)),
            // Nothing that is read here is changed by the other side: see `pair` in the resolver.
            (Code::Read(a), b) => {
                let b = self.eval(b)?;
                Ok(look(self.place(a)?, &b))
            }
            (a, b) => {
                let a = self.eval(a)?;
                self.with(b, |b| look(&a, b))
            }
        }
    }

    /// The same where the look itself may get stuck.
    #[inline]
    fn look<T>(&mut self, code: &'a Code, look: impl FnOnce(&AnyValue) -> Step<T>) -> Step<T> {
        self.with(code, look)?
    }
    #[inline]
    fn look_at_both<T>(
        &mut self,
        a: &'a Code,
        b: &'a Code,
        look: impl FnOnce(&AnyValue, &AnyValue) -> Step<T>,
    ) -> Step<T> {
        self.with_both(a, b, look)?
    }

    /// Most expressions are a variable or a field, and need no call.
    #[inline]
    pub(super) fn eval(&mut self, code: &'a Code) -> Step<AnyValue> {
        match code {
            Code::Read(place) => Ok(self.place(place)?.clone()),
            code => self.compute(code),
        }
    }

    fn compute(&mut self, code: &'a Code) -> Step<AnyValue> {
        Ok(match code {
            Code::Value(value) => value.clone(),
            Code::Read(place) => self.place(place)?.clone(),
            Code::Field(of, field) => fields(&self.eval(of)?)?[*field as usize].clone(),
            Code::Pid(register) => AnyValue::pid(self.who(Who::Register(*register))?),
            Code::State { system, first, process } => {
                let p = self.pid(process)?;
                self.sight.subjects.system(*system)?.state(*first, p)?.clone()
            }
            Code::Test(test) => AnyValue::bool(self.test(test)?),
            Code::Count(count) => AnyValue::nat(self.count(count)?),
            Code::Signed(of) => {
                let (sort, op, a, b) = &**of;
                let (a, b) = (self.int(a)?, self.int(b)?);
                number(arithmetic::calculate(sort, *op, a.into(), b.into()).map_err(Box::new)?)
            }
            Code::SignedSaturating(of) => {
                let (sort, a, b) = &**of;
                let (a, b) = (self.int(a)?, self.int(b)?);
                number(arithmetic::saturating_sub(sort, a.into(), b.into()).unwrap_or(Datum::Unit))
            }
            Code::Tuple(parts) => AnyValue::bare(Bare::Fields(
                parts.iter().map(|part| self.eval(part)).collect::<Step<Arc<[_]>>>()?,
            )),
            Code::Make(make) => {
                let mut fields = vec![AnyValue::UNIT; make.len];
                for (place, code) in &make.fields {
                    fields[*place as usize] = self.eval(code)?;
                }
                if let Some(base) = &make.base {
                    let base = self.eval(base)?;
                    let others = self::fields(&base)?.iter().enumerate();
                    others
                        .filter(|(k, _)| make.fields.iter().all(|(place, _)| *place as usize != *k))
                        .for_each(|(k, v)| fields[k] = v.clone());
                }
                match make.variant {
                    Some(k) => AnyValue::bare(Bare::Variant(k, fields.into())),
                    None => AnyValue::fields(fields),
                }
            }
            Code::Some(inner) => self.eval(inner)?.some(),
            Code::If(of) => {
                let (condition, then, other) = &**of;
                return if self.test(condition)? { self.eval(then) } else { self.eval(other) };
            }
            Code::Match(of) => {
                let value = self.eval(&of.0)?;
                for arm in &of.1 {
                    if self.fits(&arm.pattern, &value)?
                        && arm.guard.as_ref().map_or(Ok(true), |guard| self.test(guard))?
                    {
                        return self.eval(&arm.body);
                    }
                }
                return Err(Box::new(Stuck::NoArm));
            }
            Code::Block(statements) => {
                let Some((last, first)) = statements.split_last() else {
                    return Ok(AnyValue::UNIT);
                };
                for statement in first {
                    self.eval(statement)?;
                }
                return self.eval(last);
            }
            Code::Let(of) => {
                let value = self.eval(&of.1)?;
                self.bind_owned(&of.0, value)?;
                AnyValue::UNIT
            }
            Code::Assign(of) => {
                let value = self.eval(&of.1)?;
                *self.target(&of.0)? = value;
                AnyValue::UNIT
            }
            Code::Change(of) => {
                self.change(&of.0, &of.1)?;
                AnyValue::UNIT
            }
            Code::Call(helper, args) => return self.call(&self.helpers[*helper], args),
            Code::CachedCall(helper, callee, args) => {
                return self.call_cached(*callee as usize, &self.helpers[*helper as usize], args);
            }
            Code::Send(send) => self.send(send)?,
            Code::Sync(count) => answer::of_progress(Progress::Sync(narrow(self.count(count)?))),
            Code::Method(method) => return self.method(method),
            Code::Consume(of) => return self.consume(&of.0, &of.1),
            Code::Mark(mark) => {
                mark.set();
                AnyValue::UNIT
            }
            Code::Stuck(stuck) => return Err(stuck.clone()),
        })
    }

    fn call(&mut self, routine: &'a Routine, args: &'a [Code]) -> Step<AnyValue> {
        let start = self.push_arguments(args)?;
        self.inside(routine, start)
    }

    /// Begins a call, and returns where its arguments are on the stack.
    #[inline]
    fn push_arguments(&mut self, args: &'a [Code]) -> Step<usize> {
        self.count_instance()?;
        let start = self.memory.stack.len();
        for arg in args {
            // The variables of the caller are found from its own base as long as its arguments are
            // computed.
            let value = self.eval(arg)?;
            self.memory.stack.push(value);
        }
        Ok(start)
    }

    /// Runs a function whose arguments are on the stack, from `start` on.
    fn inside(&mut self, routine: &'a Routine, start: usize) -> Step<AnyValue> {
        self.memory.stack.resize(start + routine.locals, AnyValue::UNIT);
        let start_of_registers = self.memory.registers.len();
        self.memory.registers.resize(start_of_registers + routine.registers, 0);
        let outer = (
            std::mem::replace(&mut self.base, start),
            std::mem::replace(&mut self.registers, start_of_registers),
        );
        let result = self.eval(&routine.body);
        (self.base, self.registers) = outer;
        self.memory.stack.truncate(start);
        self.memory.registers.truncate(start_of_registers);
        result
    }

    fn target(&mut self, target: &Target) -> Step<&mut AnyValue> {
        let mut value = &mut self.memory.stack[self.base + target.local as usize];
        for field in &target.fields {
            let Bare::Fields(fields) = &mut value.bare else {
                return wrong("only structs and tuples have fields");
            };
            value = &mut Arc::make_mut(fields)[*field as usize];
        }
        Ok(value)
    }

    fn send(&mut self, send: &'a Send) -> Step<AnyValue> {
        let outbox = match send {
            Send::Silent => Outbox::Silent,
            Send::Broadcast(message) => Outbox::Broadcast(self.eval(message)?),
            Send::To(to, message) => Outbox::To(self.pid(to)?, self.eval(message)?),
            Send::ToAll(set, message) => {
                let (set, message) = (self.eval(set)?, self.eval(message)?);
                let each = elements(&set)?.iter().map(|q| Ok((pid(q)?, message.clone())));
                Outbox::Each(each.collect::<Step<Map<_, _>>>()?)
            }
            Send::Each(set, message) => {
                let (set, mut messages) = (self.eval(set)?, vec![]);
                for q in elements(&set)? {
                    messages.extend(self.apply(message, [q])?.inside().map(|m| Ok((pid(q)?, m))));
                }
                Outbox::Each(messages.into_iter().collect::<Step<Map<_, _>>>()?)
            }
        };
        self.memory.outboxes.push(outbox);
        Ok(AnyValue::bare(Bare::Made(self.memory.outboxes.len() as u32 - 1)))
    }

    fn pid(&mut self, code: &'a Code) -> Step<Pid> {
        match code {
            Code::Pid(register) => self.who(Who::Register(*register)),
            Code::Method(method) => match &**method {
                Method::Id => Ok(self.ctx()?.id()),
                Method::Coordinator => Ok(self.ctx()?.coordinator()),
                Method::CoordinatorOf(domain) => self.coordinator_of(*domain),
                _ => self.look(code, pid),
            },
            code => self.look(code, pid),
        }
    }
    fn int(&mut self, code: &'a Code) -> Step<i64> {
        self.look(code, |value| match value.bare {
            Bare::Int(k) => Ok(k),
            _ => wrong("not a signed number"),
        })
    }

    fn change(&mut self, target: &'a Target, change: &'a Change) -> Step<()> {
        let (key, value) = match change {
            Change::Insert(element) | Change::Remove(element) => (self.eval(element)?, None),
            Change::InsertEntry(key, value) => (self.eval(key)?, Some(self.eval(value)?)),
        };
        let inserts = !matches!(change, Change::Remove(_));
        match (&mut self.target(target)?.bare, value) {
            (Bare::Set(elements), None) => match (elements.binary_search(&key), inserts) {
                (Err(place), true) => *elements = changed(elements, place, 0, Some(key)),
                (Ok(place), false) => *elements = changed(elements, place, 1, None),
                _ => {}
            },
            (Bare::Map(entries), value) => {
                match (entries.binary_search_by(|(k, _)| k.cmp(&key)), value) {
                    (Err(place), Some(value)) => {
                        *entries = changed(entries, place, 0, Some((key, value)))
                    }
                    (Ok(place), Some(value)) => {
                        *entries = changed(entries, place, 1, Some((key, value)))
                    }
                    (Ok(place), None) => *entries = changed(entries, place, 1, None),
                    (Err(_), None) => {}
                }
            }
            _ => return wrong("only sets and maps are changed in place"),
        }
        Ok(())
    }
}

/// A list in which `gone` items at `place` are replaced.
fn changed<T: Clone>(items: &[T], place: usize, gone: usize, new: Option<T>) -> Arc<[T]> {
    items[..place]
        .iter()
        .cloned()
        .chain(new)
        .chain(items[place + gone..].iter().cloned())
        .collect::<Vec<T>>()
        .into()
}

#[inline]
fn is_so(op: Op, order: Ordering) -> bool {
    match op {
        Op::Eq => order.is_eq(),
        Op::Ne => order.is_ne(),
        Op::Lt => order.is_lt(),
        Op::Le => order.is_le(),
        Op::Gt => order.is_gt(),
        _ => order.is_ge(),
    }
}
