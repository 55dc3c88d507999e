//! What a text computes of contexts, systems, options, sets and maps.

use super::{AnyValue, Bare, Frame, Step, elements, pid};
use crate::context::{choose_index, report_choice};
use crate::process::provided;
use crate::program::code::{Code, Domain, Each, Method};
use crate::program::parts::{fields, integer, narrow, number, phase, ring_size, union};
use crate::semantics::arithmetic;
use crate::semantics::{Stuck, caught, of_process};
use crate::{Datum, Pid};

impl<'a> Frame<'a> {
    pub(super) fn method(&mut self, method: &'a Method) -> Step<AnyValue> {
        Ok(match method {
            Method::Unary(of, meaning) => self.look(of, meaning)?,
            Method::Binary(a, b, meaning) => self.look_at_both(a, b, meaning)?,

            Method::Id => AnyValue::pid(self.ctx()?.id()),
            Method::Coordinator => AnyValue::pid(self.ctx()?.coordinator()),
            Method::Phase => AnyValue::phase(self.ctx()?.phase()),
            Method::Request => self.request()?,
            Method::AllProcesses => AnyValue::pids(&self.ctx()?.processes()),
            Method::Choose(set, format) => {
                let set = self.eval(set)?;
                let candidates = elements(&set)?;
                let ctx = self.ctx()?;
                let chosen = candidates.get(choose_index(ctx, candidates.len()));
                if let Some(chosen) = chosen.filter(|_| candidates.len() > 1) {
                    report_choice(ctx, &|| format.datum(chosen));
                }
                AnyValue::option(chosen.cloned())
            }

            Method::PhaseOf(domain) => AnyValue::phase(self.phase_of(*domain)?),
            Method::CoordinatorOf(domain) => AnyValue::pid(self.coordinator_of(*domain)?),
            Method::KernelBefore(Domain::System(k)) => {
                AnyValue::pids(self.sight.subjects.system(*k)?.kernel)
            }
            Method::KernelBefore(Domain::Heard(k)) => {
                AnyValue::pids(&self.sight.subjects.heard(*k)?.sets.kernel_before)
            }
            Method::SetOfProcesses(system, test) => {
                let mut set = vec![];
                for p in self.processes(Domain::System(*system))?.iter() {
                    if self.of_pid(test, p)? {
                        set.push(AnyValue::pid(p));
                    }
                }
                AnyValue::set(set)
            }
            Method::Image(system, of) => {
                let mut set = vec![];
                for p in self.processes(Domain::System(*system))?.iter() {
                    set.extend(self.made_of(of, p.index() as u64)?.inside());
                }
                AnyValue::set(set)
            }
            Method::JoinProcesses(system, of) => {
                let processes = self.processes(Domain::System(*system))?;
                self.joined(of, processes.iter().map(|p| p.index() as u64))?
            }
            Method::HeardBy(heard, process) => {
                let (heard, p) = (self.sight.subjects.heard(*heard)?, self.pid(process)?);
                AnyValue::pids(of_process(&heard.sets.heard, p)?)
            }
            Method::SafeOf(heard, process) => {
                let (heard, p) = (self.sight.subjects.heard(*heard)?, self.pid(process)?);
                AnyValue::pids(of_process(&heard.sets.safe, p)?)
            }
            Method::Kernel(heard) => {
                AnyValue::pids(&self.sight.subjects.heard(*heard)?.sets.kernel())
            }
            Method::SecureKernel(heard) => {
                AnyValue::pids(&self.sight.subjects.heard(*heard)?.sets.secure_kernel())
            }

            Method::MapOption(of, lambda) => match self.eval(of)?.inside() {
                Some(value) => self.apply(lambda, [&value])?.some(),
                None => AnyValue::NONE,
            },
            Method::AndThen(of, lambda) => match self.eval(of)?.inside() {
                Some(value) => self.apply(lambda, [&value])?,
                None => AnyValue::NONE,
            },
            Method::FilterOption(of, test) => match self.eval(of)?.inside() {
                Some(value) if self.holds(test, [&value])? => value.some(),
                _ => AnyValue::NONE,
            },
            Method::MapOr(of, other, lambda) => {
                let (value, other) = (self.eval(of)?, self.eval(other)?);
                match value.inside() {
                    Some(value) => self.apply(lambda, [&value])?,
                    None => other,
                }
            }

            Method::SetOf(elements) => {
                AnyValue::set(elements.iter().map(|e| self.eval(e)).collect::<Step<_>>()?)
            }
            Method::MapOn(set, lambda) => {
                let set = self.eval(set)?;
                let entry = |key: &AnyValue| Ok((key.clone(), self.apply(lambda, [key])?));
                AnyValue::bare(Bare::Map(elements(&set)?.iter().map(entry).collect::<Step<_>>()?))
            }
            Method::FilterSet(of, test) => {
                let (set, mut kept) = (self.eval(of)?, vec![]);
                for element in elements(&set)? {
                    if self.holds(test, [element])? {
                        kept.push(element.clone());
                    }
                }
                AnyValue::set(kept)
            }
            Method::MapSet(of, lambda) => {
                let set = self.eval(of)?;
                AnyValue::set(
                    elements(&set)?
                        .iter()
                        .map(|element| self.apply(lambda, [element]))
                        .collect::<Step<_>>()?,
                )
            }

            Method::Sequence(elements) => {
                AnyValue::fields(elements.iter().map(|e| self.eval(e)).collect::<Step<_>>()?)
            }
            Method::Sorted(of, key) => {
                let mut elements = fields(&self.eval(of)?)?.to_vec();
                // `sort_by_key` computes no key unless it compares.
                if elements.len() > 1 {
                    let mut keyed = elements
                        .into_iter()
                        .map(|e| Ok((self.apply(key, [&e])?, e)))
                        .collect::<Step<Vec<_>>>()?;
                    keyed.sort_by(|(a, _), (b, _)| a.cmp(b));
                    elements = keyed.into_iter().map(|(_, e)| e).collect();
                }
                AnyValue::fields(elements)
            }
            Method::Partial(args, meaning, at) => {
                let mut values = [AnyValue::UNIT; 3];
                for (value, arg) in values.iter_mut().zip(args) {
                    *value = self.eval(arg)?;
                }
                meaning(&values)?.map_err(|what| {
                    Stuck::Panic(if at.line == 0 { what } else { format!("{what} ({at})") })
                })?
            }
            Method::Word(op, [sort, result], args) => {
                let a = self.look(&args[0], integer)?;
                let b = args.get(1).map_or(Ok(0), |b| self.look(b, integer))?;
                match arithmetic::word_operation(sort, *op, a, b, result)? {
                    Datum::Option(checked) => {
                        AnyValue::option(checked.map(|k| number((*k).clone())))
                    }
                    k => number(k),
                }
            }

            Method::Rotate(of, n) => {
                let (phase, n) = (self.look(of, phase)?, ring_size(narrow(self.count(n)?))?);
                AnyValue::pid(caught(|| phase.rotate(n))?)
            }
            Method::RotateFrom(of, first, n) => {
                let (phase, first, n) =
                    (self.look(of, phase)?, self.pid(first)?, ring_size(narrow(self.count(n)?))?);
                AnyValue::pid(caught(|| phase.rotate_from(first, n))?)
            }
            of_mailbox => return self.of_mailbox(of_mailbox),
        })
    }

    pub(super) fn coordinator_of(&mut self, domain: Domain) -> Step<Pid> {
        let processes = self.processes(domain)?;
        let (phase, n, parameters) =
            (processes.phase(self.program.rounds.len()), processes.n, processes.parameters);
        let Some(coordinator) = &self.program.coordinator else {
            return Ok(provided::coordinator(phase, n));
        };
        let start = self.memory.stack.len();
        self.memory.stack.extend([AnyValue::phase(phase), AnyValue::nat(n as u64)]);
        let outer = self.sight.parameters.replace(parameters);
        let result = self.inside(coordinator, start);
        self.sight.parameters = outer;
        pid(&result?)
    }

    /// What a closure makes of the process or message with this index.
    pub(super) fn made_of(&mut self, of: &'a Each<Code>, index: u64) -> Step<AnyValue> {
        self.count_instance()?;
        self.put(of.register, index);
        self.eval(&of.body)
    }

    /// The join of what a closure makes of each.
    pub(super) fn joined(
        &mut self,
        of: &'a Each<Code>,
        indices: impl Iterator<Item = u64>,
    ) -> Step<AnyValue> {
        let mut joined: Option<AnyValue> = None;
        for index in indices {
            let next = self.made_of(of, index)?;
            joined = Some(match joined {
                Some(joined) => union(&joined, &next)?,
                None => next,
            });
        }
        Ok(AnyValue::option(joined))
    }
}
