//! Gives the symbols of formulas their values in a part of an execution.
//!
//! Every scalar is an `i64`: a truth value is 0 or 1, a process is its index, a lattice element is
//! its index in the [`Universe`], and a set of processes is a bit mask.

use super::Obstacle;
use super::codes::Codes;
use super::parts::{Found, find, has_key_like, scalar};
use super::run::{Run, Step, scalars};
use crate::lower::record::{
    LEAST_LARGE, Leaf, Meaning, Reserved, Rotation, Selector, Whole, lattices,
};
use crate::term::{Fun, Sort};
use heardof_core::context::Coin;
use heardof_core::system::SystemData;
use heardof_core::{Datum, Phase, Pid, Set};
use std::collections::BTreeSet;
use std::fmt::Write;
use std::ops::RangeInclusive;

/// The largest lattice whose elements are enumerated.
const MAX_ELEMENTS: usize = 64;

/// The values over which quantifiers range in an execution, besides those that a formula computes.
pub(super) struct Universe {
    /// The counts and values in the states.
    pub(super) numbers: Vec<i64>,
    /// The phases up to the last one, and those in the states.
    pub(super) phases: Vec<i64>,
    /// The lattice elements, closed under join. Empty if the lattice is not one of sets, or is too
    /// large.
    pub(super) elements: Vec<BTreeSet<Datum>>,
    pub(super) codes: Codes,
}

impl Universe {
    /// Keys of collections may also come from what the processes are given, be tags, or be counts
    /// that are phases.
    pub(super) fn of(run: &Run<'_>, has_collections: bool) -> Universe {
        let last_phase = (run.first_round + run.states.len()) / run.rounds_per_phase();
        let (mut numbers, mut phases) =
            (BTreeSet::new(), (0..=last_phase as i64).collect::<BTreeSet<i64>>());
        for state in run.states.iter().flat_map(|system| &system.now).chain(&run.first) {
            scalars(state, &mut |part| match part {
                Datum::Phase(_) => phases.extend(scalar(part).ok()),
                Datum::Nat(_) | Datum::Int(_) | Datum::Text(_) => numbers.extend(scalar(part).ok()),
                _ => {}
            });
        }
        if has_collections {
            let of_steps = run.steps.iter().flat_map(|step| {
                step.requests.iter().chain(step.forged.iter().flatten()).chain(&step.after)
            });
            numbers.extend(
                numbers_in(
                    of_steps
                        .chain(run.states.iter().flat_map(|system| &system.now))
                        .chain(&run.inputs)
                        .chain([&run.parameters]),
                )
                .into_iter()
                .chain(phases)
                .chain(-1..=1),
            );
            phases = numbers.clone();
        }
        Universe {
            numbers: numbers.into_iter().collect(),
            phases: phases.into_iter().collect(),
            codes: Codes::default(),
            elements: elements(run).unwrap_or_default(),
        }
    }
}

/// The numbers, phases and tags in some values.
fn numbers_in<'d>(values: impl Iterator<Item = &'d Datum>) -> BTreeSet<i64> {
    let mut numbers = BTreeSet::new();
    for value in values {
        scalars(value, &mut |part| match part {
            Datum::Variant(tag, ..) => _ = numbers.insert((*tag).into()),
            Datum::Phase(_) | Datum::Nat(_) | Datum::Int(_) | Datum::Text(_) => {
                numbers.extend(scalar(part).ok())
            }
            _ => {}
        });
    }
    numbers
}

fn elements(run: &Run<'_>) -> Option<Vec<BTreeSet<Datum>>> {
    let algorithm = run.machine.algorithm();
    let request = heardof_core::Sort::Option(Box::new(algorithm.request.clone()));
    let mut found = BTreeSet::new();
    for lattice in lattices(algorithm) {
        let mut collect = |value: &Datum, sort| {
            value.occurrences(sort, &lattice, &mut |element| _ = found.insert(element.clone()))
        };
        collect(&run.parameters, &algorithm.parameters);
        run.inputs.iter().for_each(|input| collect(input, &algorithm.input));
        run.states
            .iter()
            .flat_map(|system| &system.now)
            .for_each(|state| collect(state, &algorithm.state));
        for step in &run.steps {
            step.requests.iter().for_each(|value| collect(value, &request));
            let message = &algorithm.rounds[step.ho.round % run.rounds_per_phase()].message;
            step.forged.iter().flatten().for_each(|value| collect(value, message));
        }
    }
    let mut closed = BTreeSet::from([BTreeSet::new()]);
    for element in found {
        let Datum::Set(element) = element else { return None };
        let joins: Vec<BTreeSet<Datum>> =
            closed.iter().map(|other| element.union(other).cloned().collect()).collect();
        closed.extend(joins);
        if closed.len() > MAX_ELEMENTS {
            return None;
        }
    }
    Some(closed.into_iter().collect())
}

/// The value of a symbol.
pub(super) enum Reading {
    Scalar(i64),
    /// A set of anything but processes, in order.
    Set(Vec<i64>),
    /// The symbol stands for something absent in a state that the formulas determine, so they may
    /// choose its value.
    Open,
}

/// An execution from one state on, which is copy 0 of the formulas.
#[derive(Clone, Copy)]
pub(super) struct Window<'a> {
    pub(super) run: &'a Run<'a>,
    pub(super) universe: &'a Universe,
    pub(super) offset: usize,
    /// A copy of the state that is the result of `init` or of a round, and its value.
    pub(super) result: Option<(usize, &'a [Datum])>,
}

impl<'a> Window<'a> {
    pub(super) fn round(&self) -> usize {
        self.run.first_round + self.offset
    }
    pub(super) fn system(&self, copy: usize) -> Result<&'a SystemData, Obstacle> {
        self.run.states.get(self.offset + copy).ok_or(Obstacle::NotReached)
    }
    pub(super) fn numbers_of_result(&self) -> Vec<i64> {
        numbers_in(self.result.iter().flat_map(|(_, states)| *states)).into_iter().collect()
    }
    pub(super) fn step(&self, step: usize) -> Result<&'a Step, Obstacle> {
        self.run.steps.get(self.offset + step).ok_or(Obstacle::NotReached)
    }

    /// The value of the symbol `fun`, whose results have this sort.
    pub(super) fn read(
        &self,
        (fun, sort): (Fun, Sort),
        meaning: &Meaning,
        arguments: &[i64],
    ) -> Result<Reading, Obstacle> {
        let run = self.run;
        let process = |k: usize| arguments[k] as usize;
        Ok(Reading::Scalar(match *meaning {
            Meaning::N => run.n as i64,
            Meaning::Phase => (self.round() / run.rounds_per_phase()) as i64,
            Meaning::Round => self.round() as i64,
            Meaning::Kernel { copy } => mask(&self.system(copy)?.kernel),
            Meaning::Heard { step } => mask(&self.step(step)?.ho.heard[process(0)]),
            Meaning::Coin { step } => self.step(step)?.ho.coins[process(0)].into(),
            Meaning::Altered { step } => {
                let ho = &self.step(step)?.ho;
                (mask(&ho.heard[process(1)]) & !mask(&ho.safe[process(1)])) >> process(0) & 1
            }
            Meaning::Faulty => mask(&run.byzantine) >> process(0) & 1,
            Meaning::GoalProcess => run.goal_process().index() as i64,
            Meaning::Skipped => 0,
            Meaning::Large if run.largest_number() >= LEAST_LARGE.unsigned_abs() => {
                return Err(Obstacle::Overflow);
            }
            Meaning::Large => LEAST_LARGE,
            // A negative phase is the content of an absent option, and any process will do for it.
            Meaning::Coordinator => run
                .coordinator(arguments[0].max(0) as usize)
                .map_err(|_| Obstacle::Undefined)?
                .index() as i64,
            Meaning::Rotation { rotation, has_ring } => self.rotate(rotation, has_ring, arguments),
            Meaning::Below => {
                let element = |k: usize| {
                    self.universe.elements.get(arguments[k] as usize).ok_or(Obstacle::Unsupported)
                };
                element(0)?.is_subset(element(1)?).into()
            }
            Meaning::Reserved(Reserved::Index | Reserved::Conversion(..)) => arguments[0],
            Meaning::Nested(ref nested) => self.universe.codes.value(nested, arguments),
            Meaning::Operation(operation) => {
                operation.apply(arguments).ok_or(Obstacle::Overflow)?
            }
            Meaning::Part { of, ref path, leaf } => {
                return self.part((fun, sort), (of, path, leaf), arguments);
            }
        }))
    }

    /// Whether the symbol tests for a key in a field, and no key has the `known` arguments.
    pub(super) fn lacks_key(
        &self,
        meaning: &Meaning,
        known: &[Option<i64>],
    ) -> Result<bool, Obstacle> {
        let Meaning::Part { of: of @ Whole::State { .. }, path, leaf: Leaf::IsPresent } = meaning
        else {
            return Ok(false);
        };
        let ([Selector::Field(_), Selector::Key(sort)], [Some(process), pattern @ ..]) =
            (&path[..], known)
        else {
            return Ok(false);
        };

        let codes = &self.universe.codes;
        match find(self.whole(*of, &[*process])?, &path[..1], &[], codes)? {
            Found::Part(collection) => Ok(!has_key_like(collection, sort, pattern, codes)?),
            Found::LastAbsent | Found::Absent => Ok(false),
        }
    }

    fn part(
        &self,
        (fun, sort): (Fun, Sort),
        (of, path, leaf): (Whole, &[Selector], Leaf),
        arguments: &[i64],
    ) -> Result<Reading, Obstacle> {
        let keys = match of {
            Whole::Parameters | Whole::Rank { .. } => arguments,
            Whole::State { .. } | Whole::Input | Whole::Request { .. } => &arguments[1..],
            Whole::Forged { .. } => &arguments[2..],
        };
        let is_result = matches!((of, self.result), (Whole::State { copy }, Some((result, _))) if copy == result);
        let in_collection = path.iter().any(Selector::enters_collection);
        match (find(self.whole(of, arguments)?, path, keys, &self.universe.codes)?, of) {
            (Found::Part(_), _) if leaf == Leaf::IsPresent => Ok(Reading::Scalar(1)),
            (Found::LastAbsent, _) if leaf == Leaf::IsPresent => Ok(Reading::Scalar(0)),
            (Found::Part(part), _) => self.encode(part, leaf, sort),
            // A frame copies what is absent from a collection. No other formula of a round says
            // anything of it.
            (_, Whole::State { copy: copy @ 1.. }) if in_collection && is_result => {
                self.part((fun, sort), (Whole::State { copy: copy - 1 }, path, leaf), arguments)
            }
            // A map inside of something absent is finite as well.
            _ if leaf == Leaf::IsPresent => Ok(Reading::Scalar(0)),
            _ if in_collection => Ok(self.arbitrary(Fun(path.len() as u32), sort, arguments)),
            _ if is_result => Ok(Reading::Open),
            _ => Ok(self.arbitrary(fun, sort, arguments)),
        }
    }

    fn whole(&self, of: Whole, arguments: &[i64]) -> Result<&'a Datum, Obstacle> {
        let process = |k: usize| arguments[k] as usize;
        Ok(match (of, self.result) {
            (Whole::State { copy }, Some((result, states))) if copy == result => {
                &states[process(0)]
            }
            (Whole::State { copy }, _) => &self.system(copy)?.now[process(0)],
            (Whole::Rank { spec, copy }, _) => {
                let ranks = self.run.ranks.get(self.offset + copy).ok_or(Obstacle::NotReached)?;
                ranks.get(&spec).ok_or(Obstacle::Undefined)?
            }
            (Whole::Parameters, _) => &self.run.parameters,
            (Whole::Input, _) => &self.run.inputs[process(0)],
            (Whole::Request { step }, _) => &self.step(step)?.requests[process(0)],
            (Whole::Forged { round, step }, _) => {
                let step = self.step(step)?;
                let forged = step
                    .forged
                    .get(process(1))
                    .filter(|_| step.ho.round % self.run.rounds_per_phase() == round);
                &forged.ok_or(Obstacle::NotReached)?[process(0)]
            }
        })
    }

    fn encode(&self, part: &Datum, leaf: Leaf, sort: Sort) -> Result<Reading, Obstacle> {
        Ok(Reading::Scalar(match (leaf, part) {
            (Leaf::IsSome, Datum::Option(content)) => content.is_some().into(),
            (Leaf::OptionalNumber, Datum::Option(content)) => {
                content.as_deref().map_or(Ok(-1), scalar)?
            }
            (Leaf::Length, _) => part.as_sequence().ok_or(Obstacle::Unsupported)?.len() as i64,
            (Leaf::Tag, Datum::Variant(index, ..)) => (*index).into(),
            (Leaf::Value, Datum::Set(set)) => match sort {
                Sort::Opaque(_) => {
                    self.universe.elements.binary_search(set).map_err(|_| Obstacle::Unsupported)?
                        as i64
                }
                Sort::ProcessSet => {
                    set.iter().map(|p| Ok(1 << scalar(p)?)).sum::<Result<i64, Obstacle>>()?
                }
                _ => return Ok(Reading::Set(set.iter().map(scalar).collect::<Result<_, _>>()?)),
            },
            (Leaf::Value, _) if !matches!(sort, Sort::Opaque(_)) => scalar(part)?,
            _ => return Err(Obstacle::Unsupported),
        }))
    }

    /// A value for something absent. No formula may depend on it, so it varies and is often outside
    /// the range of its type.
    fn arbitrary(&self, fun: Fun, sort: Sort, arguments: &[i64]) -> Reading {
        let seed = arguments.iter().fold(self.run.salt ^ u64::from(fun.0), |seed, argument| {
            Coin::scramble(seed) ^ *argument as u64
        });
        let below = |bound: usize| (Coin::scramble(seed) % bound.max(1) as u64) as i64;
        Reading::Scalar(match sort {
            Sort::Bool => below(2),
            Sort::Process => below(self.run.n),
            Sort::ProcessSet => below(1 << self.run.n),
            Sort::Opaque(_) => below(self.universe.elements.len()),
            Sort::Int | Sort::Value | Sort::Time => below(5) - 2,
            Sort::ValueSet | Sort::IntSet | Sort::TimeSet | Sort::OpaqueSet(_) => {
                return Reading::Set((0..below(3)).collect());
            }
        })
    }

    /// Outside the domain of the rotation the result is arbitrary: the obligation about its ring is
    /// false there, or control is elsewhere.
    fn rotate(&self, rotation: Rotation, has_ring: bool, arguments: &[i64]) -> i64 {
        let n = self.run.n;
        let ring = arguments
            .last()
            .filter(|_| has_ring)
            .map_or(n, |ring| (*ring).clamp(1, n as i64) as usize);
        let phase = Phase::new(arguments[0].max(0) as usize);
        let result = match rotation {
            Rotation::Rotate => phase.rotate(ring),
            Rotation::RotateFrom => phase.rotate_from(Pid::new(arguments[1] as usize), ring),
            Rotation::Successor => Pid::new(arguments[0] as usize).successor(ring),
        };
        result.index() as i64
    }

    /// The states and steps of these copies, for a report.
    pub(super) fn describe(&self, copies: RangeInclusive<usize>) -> String {
        let run = self.run;
        let mut lines = vec![format!("n = {}", run.n)];
        lines.extend(
            (run.parameters != Datum::Unit).then(|| format!("parameters: {}", run.parameters)),
        );
        lines
            .extend((!run.byzantine.is_empty()).then(|| format!("Byzantine: {:?}", run.byzantine)));
        lines.push(format!(
            "inputs: {}",
            run.inputs.iter().map(Datum::to_string).collect::<Vec<_>>().join(", ")
        ));
        for copy in copies {
            if let Some((_, states)) = self.result.filter(|(result, _)| *result == copy) {
                lines.push("result:".into());
                lines.extend(
                    Pid::all(run.n).zip(states).map(|(p, state)| format!("  {p}: {state}")),
                );
                continue;
            }
            let round = self.round() + copy;
            let name = &run.machine.algorithm().rounds[round % run.rounds_per_phase()].name;
            let Ok(system) = self.system(copy) else {
                lines.push(format!("before round {round} ({name})"));
                break;
            };
            lines.push(format!(
                "before round {round} ({name}), with the kernel {:?}:",
                system.kernel
            ));
            for p in Pid::all(run.n) {
                lines.push(format!("  {p}: {}", system.now[p.index()]));
                lines.extend(
                    self.step(copy).ok().map(|step| format!("      {}", adversary(step, p))),
                );
            }
        }
        lines.iter().map(|line| format!("  {line}")).collect::<Vec<_>>().join("\n")
    }
}

/// What a process is given in a step.
fn adversary(step: &Step, p: Pid) -> String {
    let (heard, safe) = (&step.ho.heard[p.index()], &step.ho.safe[p.index()]);
    let mut text = format!("hears {heard:?}");
    if safe != heard {
        _ = write!(text, ", altered {:?}", heard.difference(safe));
    }
    if let Ok(mailboxes) = &step.mailboxes {
        let messages: Vec<String> =
            mailboxes[p.index()].iter().map(|(q, message)| format!("{q}: {message}")).collect();
        _ = write!(text, ", mailbox {{{}}}", messages.join(", "));
    }
    _ = write!(text, ", coin {}", step.ho.coins[p.index()]);
    if let Datum::Option(Some(request)) = &step.requests[p.index()] {
        _ = write!(text, ", request {request}");
    }
    text
}

fn mask(processes: &Set<Pid>) -> i64 {
    processes.iter().map(|p| 1 << p.index()).sum()
}
