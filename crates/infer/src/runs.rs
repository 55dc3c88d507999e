//! Long random runs of the algorithm itself, against which each new clause is tested.
//!
//! Their numbers are not bounded like those of a small system, and they refute a false clause much
//! faster than a failed induction. Atoms are evaluated on demand, and only the rows that refute a
//! clause reach the search.
//!
//! Example: "two counters differ by at most 3" holds wherever numbers end at 3, and fails here.

use crate::histories::{History, without_histories};
use crate::probes::with;
use crate::rows::{Literal, Row};
use crate::scale::Scale;
use crate::term::{I, J, K, Term};
use heardof_check::Violation;
use heardof_core::ir::adversary::Extension;
use heardof_core::ir::{Algorithm, Speaks, SpecKind, SpecText, schedule};
use heardof_core::machine::Subject;
use heardof_core::program::{Fragment, Program};
use heardof_core::round::Run;
use heardof_core::system::SystemData;
use heardof_core::typed::{Spec, SystemOp, Typed};
use heardof_core::{Datum, Machine, Pid, Sort};
use heardof_prove::witness::random_runs;
use rustc_hash::{FxBuildHasher, FxHashMap, FxHashSet};
use std::collections::BTreeSet;
use std::hash::BuildHasher;
use std::rc::Rc;

/// The phases of the runs, in turn. Of a long run, only some states are kept.
const PHASES: [usize; 16] = [4, 5, 6, 12, 4, 5, 7, 4, 5, 16, 4, 6, 5, 8, 5, 48];
/// About so many phases of one run are kept.
const KEPT_PHASES: usize = 12;
/// The most work for the runs of one size, in propagations.
const MAX_WORK: u64 = 20_000_000;
/// The most points of one size, for each round. The second half is for states with a rare outline.
const MAX_POINTS: usize = 60_000;
/// An outline is rare until so many states have it.
const RARE: usize = 2;
/// Of the keys of a state, and of the messages on a link, the first and so many of the last count.
const LATEST: usize = 4;
/// The work of evaluating an atom, and of one message of a run, in propagations.
const EVALUATION_WORK: u64 = 8;
const MESSAGE_WORK: u64 = 20;

/// How much of the work and the points a size gets, as a divisor.
#[derive(Clone, Copy)]
pub(crate) enum Share {
    Whole = 1,
    Part = 4,
}

/// What an atom or a point has besides two processes.
#[derive(Clone, Copy, PartialEq, Eq, Hash)]
enum Element {
    None,
    Key,
    /// A message of this round.
    Message(usize),
}

/// Values of the variables in one state.
struct Point {
    state: usize,
    processes: [Pid; 2],
    element: Element,
    value: Datum,
    /// For each set of variables, the first point of the state that agrees on them.
    first: [u32; 8],
}

/// An atom as code.
struct Probe {
    code: Fragment,
    element: Element,
    /// The sort of that element.
    sort: Option<Sort>,
    /// Whether it reads i, j and the element, as bits.
    variables: usize,
    /// By round and point, its value if that was needed.
    known: Vec<Vec<Option<bool>>>,
}

impl Probe {
    fn new(program: &Program, spec: &Spec, term: &Term, histories: &[History]) -> Option<Probe> {
        let typed = program.typed();
        let pair =
            spec.function.body.as_ref().ok()?.call_of(SystemOp::ForallPairs)?[1].closure()?;
        let element = match histories.iter().find(|it| term.mentions(&it.variable)) {
            Some(history) => Element::Message(history.round),
            None if term.mentions(&K) => Element::Key,
            None => Element::None,
        };
        let inner = match element {
            Element::None => None,
            _ => pair.body.call_of(SystemOp::ForallValue)?[1].closure(),
        };

        let patterns = [pair].into_iter().chain(inner).flat_map(|closure| &closure.params);
        let values = Vec::from_iter(patterns.flat_map(|(pattern, _)| pattern.variables()).cloned());
        let body = &inner.unwrap_or(pair).body;
        let [i, j] = [I, J].map(|process| usize::from(term.mentions(&process)));
        Some(Probe {
            code: Fragment::new(program, Speaks::State, &spec.function.params, &values, body),
            element,
            sort: inner.and_then(|closure| typed.sort(&closure.params[0].1)),
            variables: i | j << 1 | usize::from(inner.is_some()) << 2,
            known: vec![vec![]; typed.rounds.len()],
        })
    }
}

pub(crate) struct Runs {
    /// The algorithm with the constants of `scale`, and the same with the atoms.
    typed: Rc<Typed>,
    program: Program,
    scale: Scale,
    key: Option<Sort>,
    probes: Vec<Probe>,
    states: Vec<SystemData>,
    /// By the round that follows.
    points: Vec<Vec<Point>>,
    work: u64,
}

impl Runs {
    /// No runs and no atoms yet. `key` is the sort of the variable k.
    pub(crate) fn new(algorithm: &Algorithm, scale: Scale, key: Option<Sort>) -> Option<Runs> {
        let typed = Typed::new(&scale.apply(algorithm.clone())).ok()?;
        let program = program(&typed, &typed.source)?;
        let points = typed.rounds.iter().map(|_| vec![]).collect();
        let typed = Rc::new(typed);
        Some(Runs { typed, program, scale, key, probes: vec![], states: vec![], points, work: 0 })
    }

    /// Replaces the atoms. They and `algorithm` have the real constants.
    pub(crate) fn load(
        &mut self,
        algorithm: &Algorithm,
        terms: &[&Term],
        atoms: &[SpecText],
    ) -> Option<()> {
        let program = program(&self.typed, &self.scale.apply(with(algorithm, atoms)))?;
        let histories = History::all(algorithm);
        let specs = program.typed().specs[algorithm.specs.len()..].iter().zip(terms);
        let probes = specs.map(|(spec, term)| Probe::new(&program, spec, term, &histories));

        self.probes = probes.collect::<Option<_>>()?;
        self.program = program;
        Some(())
    }

    /// Whether the constraints admit `n` processes.
    pub(crate) fn exist(&self, n: i64) -> bool {
        let mut has_start = false;
        random_runs(&self.typed, n as usize, &mut |_| {
            has_start = true;
            None
        });
        has_start
    }

    /// The work so far, in propagations.
    pub(crate) fn work(&self) -> u64 {
        self.work
    }

    /// About `count` rows from all runs.
    pub(crate) fn sample(&mut self, round: usize, count: usize) -> Vec<Row> {
        self.spread(round, count).map(|point| self.row(round, point)).collect()
    }

    fn spread(&self, round: usize, count: usize) -> impl Iterator<Item = usize> + use<> {
        let total = self.points[round].len();
        (0..total).step_by((total / count) | 1)
    }

    /// The first and the last row that violate a clause before a round.
    pub(crate) fn refute(&mut self, round: usize, clause: &[Literal]) -> Vec<Row> {
        let mut clause = clause.to_vec();
        clause.sort_by_key(|literal| self.probes[literal.atom].variables.count_ones());

        let total = self.points[round].len();
        let mut violations = (0..total).filter(|point| {
            self.work += u64::from(point % 8 == 0);
            clause
                .iter()
                .all(|literal| self.recall(literal.atom, round, *point) != literal.positive)
        });
        let ends = [violations.next(), violations.next_back()];
        ends.into_iter().flatten().map(|point| self.row(round, point)).collect()
    }

    /// Before how many rounds an atom holds at one of about `count` points from all runs.
    pub(crate) fn rounds_with(&mut self, atom: usize, count: usize) -> usize {
        let rounds = 0..self.points.len();
        let has_atom = |round: &usize| {
            self.spread(*round, count).any(|point| self.recall(atom, *round, point))
        };
        rounds.filter(has_atom).count()
    }

    /// The properties of one state that some run violates.
    pub(crate) fn violated(&mut self) -> Vec<String> {
        let mut names = vec![];
        for spec in &self.program.typed().specs[..self.typed.specs.len()] {
            if (&spec.kind, spec.speaks) == (&SpecKind::Property, Speaks::State)
                && let Ok(body) = &spec.function.body
            {
                let code =
                    Fragment::new(&self.program, spec.speaks, &spec.function.params, &[], body);
                let fails =
                    |state| code.holds(&self.program, Subject::State(state), &[]) == Ok(false);
                names.extend(self.states.iter().any(fails).then(|| spec.name.clone()));
                self.work += self.points.iter().map(Vec::len).sum::<usize>() as u64;
            }
        }
        names
    }

    /// The run that violates a property which [`Runs::violated`] has named, up to that state.
    pub(crate) fn violation(&self, name: &str) -> Option<Violation> {
        let spec = self.typed.specs.iter().position(|spec| spec.name == name)?;
        let fails =
            |state: &SystemData| self.program.holds(spec, Subject::State(state)) == Ok(false);
        let n = self.states.iter().find(|state| fails(state))?.now.len();

        // The runs are seeded, so the one with that state comes again.
        let mut found = None;
        random_runs(&self.typed, n, &mut |mut run| {
            if let Some(rounds) = run.states.iter().position(fails) {
                run.acts.truncate(rounds);
                found = Violation::of_run(&self.program, name, &run);
                return None;
            }
            PHASES.into_iter().max()
        });
        found
    }

    /// Adds runs with `n` processes.
    pub(crate) fn explore(&mut self, n: i64, share: Share) {
        let typed = &*self.typed.clone();
        let n = n as usize;
        let share = share as usize;
        let rounds = self.points.len();
        let limit = self.points[0].len() + MAX_POINTS / share;
        let half = limit - MAX_POINTS / share / 2;
        let last_work = self.work + MAX_WORK / share as u64;
        let extension = Extension::of(&typed.source);
        let stored = without_histories(&typed.source);

        let mut seen = FxHashSet::default();
        let mut outlines = FxHashMap::<_, usize>::default();
        let mut lengths = PHASES.into_iter().cycle();
        random_runs(typed, n, &mut |Run { states: run, .. }| {
            self.work += ((run.len() + 1) * (n * n + 4)) as u64 * MESSAGE_WORK;
            let stride = (run.len() / rounds / KEPT_PHASES).max(1);
            for state in run.into_iter().filter(|it| (it.round / rounds).is_multiple_of(stride)) {
                let shapes = BTreeSet::from_iter(state.now.iter().map(outline));
                let alike = outlines.entry((state.round % rounds, shapes)).or_default();
                *alike += 1;

                let is_wanted = self.points[0].len() < half || *alike <= RARE;
                if is_wanted
                    && seen.insert((state.round, state.now.clone(), state.parameters.clone()))
                {
                    let keys = self.key.as_ref().map(|sort| keys(&stored, &state, sort));
                    self.add(state, &keys.unwrap_or_default(), extension.as_ref());
                }
            }
            // Rare states come early, before the outcome of a run is settled.
            let longest = if self.points[0].len() < half { usize::MAX } else { PHASES[0] };
            let has_room = self.points[0].len() < limit && self.work < last_work;
            lengths.next().map(|phases| phases.min(longest)).filter(|_| has_room)
        });
    }

    fn add(&mut self, state: SystemData, keys: &[Datum], extension: Option<&Extension>) {
        let rounds = self.points.len();
        let points = &mut self.points[state.round % rounds];
        let correct = || Pid::all(state.now.len()).filter(|p| !state.byzantine.contains(p));

        let mut firsts = FxHashMap::default();
        for (i, j) in correct().flat_map(|i| correct().map(move |j| (i, j))) {
            let mut elements = Vec::from_iter(keys.iter().map(|key| (Element::Key, key)));
            elements.extend(keys.is_empty().then_some((Element::None, &Datum::Unit)));
            for round in 0..rounds {
                let sent =
                    extension.into_iter().flat_map(|it| it.sent(round, &state.now[i.index()]));
                let to_j = sent.filter(|(to, _)| *to == j).map(|(_, message)| message);
                elements.extend(thinned(to_j).into_iter().map(|it| (Element::Message(round), it)));
            }

            for (element, value) in elements {
                let first = std::array::from_fn(|variables| {
                    let has = |bit: usize| variables >> bit & 1 == 1;
                    let processes = (has(0).then_some(i), has(1).then_some(j));
                    let values = (processes, has(2).then_some((element, value)));
                    *firsts.entry(values).or_insert(points.len() as u32)
                });
                let state = self.states.len();
                let value = value.clone();
                points.push(Point { state, processes: [i, j], element, value, first });
            }
        }
        self.states.push(state);
    }

    fn row(&mut self, round: usize, point: usize) -> Row {
        Row::new((0..self.probes.len()).map(|atom| self.evaluate(atom, round, point)))
    }

    fn recall(&mut self, atom: usize, round: usize, point: usize) -> bool {
        let probe = &mut self.probes[atom];
        let point = self.points[round][point].first[probe.variables] as usize;
        if let Some(Some(value)) = probe.known[round].get(point) {
            return *value;
        }

        probe.known[round].resize(self.points[round].len(), None);
        let value = self.evaluate(atom, round, point);
        *self.probes[atom].known[round][point].insert(value)
    }

    /// An atom is false where its element is missing, as in the small systems.
    fn evaluate(&mut self, atom: usize, round: usize, point: usize) -> bool {
        let probe = &self.probes[atom];
        let point = &self.points[round][point];
        if probe.element != Element::None && probe.element != point.element {
            return false;
        }

        self.work += EVALUATION_WORK;
        let subject = Subject::State(&self.states[point.state]);
        let Some(sort) = probe.sort.clone() else {
            return probe.code.holds(&self.program, subject, &point.processes) == Ok(true);
        };
        let [i, j] = point.processes.map(Datum::Pid);
        let values = [(Sort::Pid, &i), (Sort::Pid, &j), (sort, &point.value)];
        probe.code.value(&self.program, subject, &values, &Sort::Bool) == Ok(Datum::Bool(true))
    }
}

/// The code for the states that the runs of `typed` have.
fn program(typed: &Typed, algorithm: &Algorithm) -> Option<Program> {
    let scheduled = typed.has_arbitrary_coordinator().then(|| schedule::scheduled(algorithm));
    Program::new(scheduled.transpose().ok()?.as_ref().unwrap_or(algorithm)).ok()
}

/// A hash of a value without its numbers and ids, and without the repetitions in its collections.
fn outline(value: &Datum) -> u64 {
    let of_items = |items: &mut dyn Iterator<Item = &Datum>| {
        FxBuildHasher.hash_one(BTreeSet::from_iter(items.map(outline)))
    };
    let of_parts = |tag: u32, parts: &[Datum]| {
        let add = |hash, part| FxBuildHasher.hash_one((hash, outline(part)));
        parts.iter().fold(u64::from(tag), add)
    };
    match value {
        _ if let Some(items) = value.as_sequence() => of_items(&mut items.iter()),
        Datum::Set(items) => of_items(&mut items.iter()),
        Datum::Map(entries) => of_items(&mut entries.values()),
        Datum::Bool(truth) => u64::from(*truth),
        Datum::Option(Some(content)) => of_parts(1, std::slice::from_ref(content)),
        Datum::Tuple(parts) | Datum::Struct(_, _, parts) => of_parts(1, parts),
        Datum::Variant(index, _, _, parts) => of_parts(index + 1, parts),
        _ => 0,
    }
}

/// Some of the keys of this sort that the collections of a state have.
fn keys(sort: &Sort, state: &SystemData, key: &Sort) -> Vec<Datum> {
    let mut found = BTreeSet::new();
    let mut pending = Vec::from_iter(state.now.iter().map(|own| (sort, own)));
    while let Some(pair) = pending.pop() {
        match pair {
            (Sort::Set(own), Datum::Set(set)) => {
                found.extend(set.iter().filter_map(|element| key_in(own, element, key)));
            }
            (sort, value)
                if let Some((entry, items)) = sort.as_sequence().zip(value.as_sequence()) =>
            {
                found.extend((0..items.len()).map(Datum::nat).filter(|_| *key == Sort::Nat));
                pending.extend(items.iter().map(|item| (entry, item)));
            }
            (Sort::Map(own, entry), Datum::Map(map)) => {
                found.extend(map.keys().filter_map(|element| key_in(own, element, key)));
                pending.extend(map.values().map(|value| (&**entry, value)));
            }
            (Sort::Option(content), Datum::Option(Some(value))) => pending.push((content, value)),
            (Sort::Tuple(sorts), Datum::Tuple(parts)) => pending.extend(sorts.iter().zip(&**parts)),
            (Sort::Struct(_, fields), Datum::Struct(_, _, parts)) => {
                pending.extend(fields.iter().map(|(_, sort)| sort).zip(&**parts));
            }
            (Sort::Enum(_, variants), Datum::Variant(index, _, _, parts)) => {
                pending
                    .extend(variants[*index as usize].1.iter().map(|(_, sort)| sort).zip(&**parts));
            }
            _ => {}
        }
    }
    thinned(found.iter()).into_iter().cloned().collect()
}

/// An element of a collection, or that part of it which has the sort `key`.
fn key_in(sort: &Sort, element: &Datum, key: &Sort) -> Option<Datum> {
    match (sort, element) {
        (Sort::Tuple(sorts), Datum::Tuple(parts)) if sorts.contains(&Sort::Pid) => {
            Some(parts[sorts.iter().position(|own| own == key)?].clone())
        }
        _ => (sort == key).then(|| element.clone()),
    }
}

fn thinned<'a>(values: impl Iterator<Item = &'a Datum>) -> Vec<&'a Datum> {
    // Each variant of a message has its own latest ones.
    fn variant(value: &Datum) -> Option<u32> {
        match value {
            Datum::Variant(index, ..) => Some(*index),
            Datum::Tuple(parts) | Datum::Struct(_, _, parts) => variant(parts.first()?),
            _ => None,
        }
    }

    let all = Vec::from_iter(values);
    let mut kept = vec![];
    for alike in all.chunk_by(|a, b| variant(a) == variant(b)) {
        kept.push(alike[0]);
        kept.extend(alike[1..].iter().rev().take(LATEST));
    }
    kept
}
