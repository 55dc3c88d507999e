//! Conditions and numbers about processes, phases, values, messages and elements.

use super::{AnyValue, Bare, Frame, Step, elements, wrong};
use crate::program::code::{Code, Count, Domain, Each, Filter, Test};
use crate::program::format::occurrences;
use crate::program::subject::Processes;
use crate::semantics::of_process;
use crate::{Phase, Pid, Sort};

impl<'a> Frame<'a> {
    /// Whether all of `domain` satisfy a condition, or one does: the first that settles it ends the
    /// search.
    fn settles(
        &mut self,
        all: bool,
        domain: impl IntoIterator<Item = AnyValue>,
        test: &'a Filter,
    ) -> Step<bool> {
        for value in domain {
            if self.holds(test, [&value])? != all {
                return Ok(!all);
            }
        }
        Ok(all)
    }

    /// What a closure says of a process.
    #[inline]
    pub(super) fn of_pid(&mut self, test: &'a Each<Test>, p: Pid) -> Step<bool> {
        self.count_instance()?;
        self.put(test.register, p.index() as u64);
        self.test(&test.body)
    }

    #[inline]
    pub(super) fn processes(&self, domain: Domain) -> Step<Processes<'a>> {
        self.sight.subjects.processes(domain)
    }

    pub(super) fn phase_of(&self, domain: Domain) -> Step<Phase> {
        Ok(self.processes(domain)?.phase(self.program.rounds.len()))
    }

    pub(super) fn quantified(&mut self, test: &'a Test) -> Step<bool> {
        Ok(match test {
            Test::NothingHeard(of) => self.messages(of)?.is_empty(),
            Test::IsEmpty(of) => self.size(of)? == 0,
            Test::IsSubset(of) => self.look_at_both(&of.0, &of.1, |a, b| {
                let (a, b) = (elements(a)?, elements(b)?);
                Ok(a.len() <= b.len() && is_subset(a, b))
            })?,
            Test::Messages { all, of } => {
                for index in self.messages(&of.0)?.indices() {
                    self.count_instance()?;
                    self.put(of.1.register, index);
                    if self.test(&of.1.body)? != *all {
                        return Ok(!all);
                    }
                }
                *all
            }
            Test::Elements { all, of } => {
                let set = self.eval(&of.0)?;
                self.settles(*all, elements(&set)?.iter().cloned(), &of.1)?
            }
            Test::Processes { all, domain, test } => {
                for p in self.processes(*domain)?.iter() {
                    if self.of_pid(test, p)? != *all {
                        return Ok(!all);
                    }
                }
                *all
            }
            Test::Pairs(domain, test) => {
                let processes = self.processes(*domain)?;
                for i in processes.iter() {
                    for j in processes.iter() {
                        self.put(test.register + 1, j.index() as u64);
                        if !self.of_pid(test, i)? {
                            return Ok(false);
                        }
                    }
                }
                true
            }
            Test::Phases { all, system, test } => {
                let last = self.phase_of(Domain::System(*system))?;
                self.settles(
                    *all,
                    (0..=last.number()).map(|k| AnyValue::phase(Phase::new(k))),
                    test,
                )?
            }
            Test::Values { all, system, of } => {
                let values = self.values(*system, &of.0)?;
                self.settles(*all, values, &of.1)?
            }
            Test::CoinOf(heard, process) => {
                let (heard, p) = (self.sight.subjects.heard(*heard)?, self.pid(process)?);
                *of_process(&heard.sets.coins, p)?
            }
            Test::Uniform(heard) => self.sight.subjects.heard(*heard)?.sets.uniform(),
            _ => return wrong("not a condition"),
        })
    }

    pub(super) fn counted(&mut self, count: &'a Count) -> Step<u64> {
        Ok(match count {
            Count::NOf(domain) => self.processes(*domain)?.n as u64,
            Count::RoundOf(domain) => self.processes(*domain)?.round as u64,
            Count::MinLen(heard) => self.sight.subjects.heard(*heard)?.sets.min_len() as u64,
            Count::Heard(of) => self.messages(of)?.len() as u64,
            Count::Messages(of) => {
                let mut count = 0;
                for index in self.messages(&of.0)?.indices() {
                    self.count_instance()?;
                    self.put(of.1.register, index);
                    count += u64::from(self.test(&of.1.body)?);
                }
                count
            }
            Count::Processes(domain, test) => {
                let mut count = 0;
                for p in self.processes(*domain)?.iter() {
                    count += u64::from(self.of_pid(test, p)?);
                }
                count
            }
            Count::Elements(of) => {
                let set = self.eval(&of.0)?;
                let mut count = 0;
                for element in elements(&set)? {
                    count += u64::from(self.holds(&of.1, [element])?);
                }
                count
            }
            Count::Len(of) => self.size(of)?,
            _ => return wrong("not a number"),
        })
    }

    /// The size of a set or map.
    fn size(&mut self, of: &'a Code) -> Step<u64> {
        self.look(of, |value| match &value.bare {
            Bare::Map(entries) => Ok(entries.len() as u64),
            _ => Ok(elements(value)?.len() as u64),
        })
    }

    /// The values of a sort that occur in the states of a system, now or at the start: each once,
    /// in the order of compiled code.
    fn values(&mut self, system: usize, wanted: &Sort) -> Step<Vec<AnyValue>> {
        let (of, mut values) = (self.sight.subjects.system(system)?, vec![]);
        let processes: Vec<Pid> = self.processes(Domain::System(system))?.iter().collect();
        for state in processes.iter().flat_map(|p| [&of.now[p.index()], &of.first[p.index()]]) {
            occurrences(&state.0, &self.program.typed.source.state, wanted, &mut |value| {
                if !values.contains(value) {
                    values.push(value.clone());
                }
            });
        }
        Ok(values)
    }
}

/// Whether all elements of `a` are in `b`, both in order.
fn is_subset(a: &[AnyValue], b: &[AnyValue]) -> bool {
    let mut rest = b.iter();
    a.iter().all(|value| rest.any(|other| other == value))
}
