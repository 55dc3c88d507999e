//! Evaluates specification functions on rows, using cached verdicts where possible.
//!
//! Worked example: LastVoting's `adopted` reads a process and the coordinator, so its verdict on a
//! state is n look-ups. Agreement reads two processes: n (n + 1) / 2 look-ups. `anchored`
//! quantifies over values and phases and counts: it is evaluated, once for each multiset of local
//! states, and not at all where its first alternative, `s.forall(|i| s[i].decision.is_none())`,
//! holds by look-up. A key contains only the [`Footprint`] of its formula: agreement is evaluated
//! once for each pair of decisions.

mod due;
mod recent;
mod table;
#[cfg(test)]
mod tests;
mod two_state;
mod whole;

use crate::error::is_panic;
use crate::footprint::{Fields, Footprint, Scope};
use crate::formula::{Conjunct, Reads, anonymous, conjuncts, each_process};
use crate::hash::members;
use crate::options::MAX_N;
use crate::step::{Clients, Rows, Stepper, Systems};
use crate::text::Facts;
use crate::work;
use heardof_core::ir::{Algorithm, Boundary, SpecKind, SpecText};
use heardof_core::machine::{Interpreted, Machine, Stuck, Subject};
use heardof_core::program::Fragment;
use heardof_core::typed::{Effects, Function};
use heardof_core::{Pid, Program};
use table::{EVERYBODY, Key, SAME, Verdicts, key};
use whole::{ByAtoms, Table};

pub(crate) use due::{Steps, Together};

/// All specification functions of an algorithm, prepared.
pub(crate) struct Judge<'a> {
    algorithm: &'a Algorithm,
    /// For each specification function: its conjuncts, if it speaks of one state and has a text.
    pub parts: Vec<Vec<Conjunct>>,
    steps: Vec<Option<(Fragment, Footprint)>>,
    /// For each specification function: what all of it depends on.
    footprints: Vec<Footprint>,
    /// For each specification function: it is or calls native code, so only the machine can
    /// evaluate it.
    native: Vec<bool>,
    /// For each specification function: no process has a name of its own in it.
    anonymous: Vec<bool>,
    /// For each specification function the number of its first table; then the number of the tables
    /// for functions taken together.
    tables: Vec<usize>,
    verdicts: Verdicts,
    /// For each specification function: its verdicts as a whole.
    wholes: Vec<(Table, ByAtoms)>,
    /// Changes with the first states.
    exploration: u64,
    /// The key of a verdict on a whole formula, kept to reuse its memory.
    whole_key: Vec<u32>,
    /// Rows come again with the same local states.
    rows_recur: bool,
}

/// The place of a table in [`Together`].
fn place(reads: Reads) -> Option<usize> {
    match reads {
        Reads::One => Some(0),
        Reads::Leader => Some(1),
        Reads::Two => Some(2),
        Reads::Whole => None,
    }
}

/// Where verdicts on a row are kept, and what they depend on besides its words.
#[derive(Clone, Copy)]
pub(crate) struct VerdictKey {
    /// The page of each [`Scope`].
    pages: [usize; 3],
    apart: u64,
    /// The processes that specifications speak of: those that follow the text.
    following: u64,
}

impl VerdictKey {
    fn processes(self) -> impl Iterator<Item = usize> {
        members(self.following)
    }
    fn page(self, scope: Scope) -> usize {
        self.pages[scope as usize]
    }
    fn class(self, p: usize) -> u32 {
        if self.apart >> p & 1 == 1 { p as u32 } else { EVERYBODY }
    }
    fn classes(self, p: usize, q: usize) -> (u32, u32) {
        (self.class(p), if p == q { SAME } else { self.class(q) })
    }
    /// The page and the key of a verdict of `table` on processes of these classes, whose words are
    /// already projected.
    fn locate(
        self,
        table: usize,
        scope: Scope,
        classes: (u32, u32),
        words: (u32, u32),
    ) -> (usize, Key) {
        (self.page(scope), key(table, if scope == Scope::Fields { (0, 0) } else { classes }, words))
    }
}

impl<'a> Judge<'a> {
    /// Prepares the specification of an algorithm. Parts of it are evaluated by `text`.
    pub(crate) fn new(text: &'a Interpreted) -> Self {
        let a = text.algorithm();
        let readable = |k: usize| {
            let program = text.program().ok()?;
            Some((program, &program.typed().specs[k].function))
                .filter(|(_, function)| !function.effects().contains(Effects::NATIVE))
        };
        let (mut parts, mut steps, mut native, mut nameless) = (vec![], vec![], vec![], vec![]);
        for (k, SpecText { kind, function: written, .. }) in a.specs.iter().enumerate() {
            let function = readable(k);
            parts.push(
                function
                    .filter(|_| is_state(kind, &written.params))
                    .map_or(vec![], |(program, f)| conjuncts(program, f)),
            );
            steps.push(
                function
                    .filter(|_| is_step(kind, &written.params))
                    .and_then(|(program, f)| each_process(program, f)),
            );
            native.push(function.is_none());
            nameless.push(function.is_some_and(|(_, f)| anonymous(f)));
        }
        let footprint = |k: usize| {
            let of = |(program, f): (&Program, &Function)| {
                Some(Footprint::of(program.typed(), f.body.as_ref().ok()?, &[]))
            };
            readable(k).and_then(of).unwrap_or(Footprint::EVERYTHING)
        };
        // Two tables for each conjunct: itself, and its first alternative.
        let mut tables = vec![0];
        for parts in &parts {
            tables.push(tables[tables.len() - 1] + (2 * parts.len()).max(1));
        }
        Judge {
            algorithm: a,
            parts,
            steps,
            footprints: (0..a.specs.len()).map(footprint).collect(),
            native,
            anonymous: nameless,
            tables,
            verdicts: Verdicts::default(),
            wholes: a.specs.iter().map(|_| Default::default()).collect(),
            exploration: 0,
            whole_key: vec![],
            rows_recur: true,
        }
    }

    /// From now on these are the first states.
    pub(crate) fn begin(&mut self, facts: &Facts, firsts: &[u32], byzantine: u64) {
        // Where first and current states cannot meet, it does not matter whose first state is
        // which, and perhaps not how often one occurs.
        let following = firsts.iter().enumerate().filter(|(p, _)| byzantine >> p & 1 == 0);
        let mut firsts: Vec<u32> = following.map(|(_, first)| *first).collect();
        if facts.split {
            firsts.sort_unstable();
        }
        if facts.first_as_set {
            firsts.dedup();
        }
        self.verdicts.begin(firsts);
        self.exploration += 1;
    }

    /// From now on no row comes twice: verdicts on whole formulas are not worth keeping.
    pub(crate) fn rows_are_new(&mut self) {
        self.rows_recur = false;
    }

    /// From now on the first states differ from state to state: a conjunct that reads the first
    /// state of another process than those it quantifies over is no table over local states any
    /// more.
    pub(crate) fn firsts_vary(&mut self) {
        self.parts.iter_mut().flatten().for_each(Conjunct::firsts_vary);
    }

    /// The functions over one state that are due before round `k` of the phase, with what makes
    /// them due.
    pub(crate) fn due(&self, k: usize, wanted: impl Fn(&SpecKind) -> bool) -> Vec<usize> {
        let name = &self.algorithm.rounds[k].name;
        let here = |kind: &SpecKind| match kind {
            SpecKind::Invariant(Boundary::Phase) => k == 0,
            SpecKind::Invariant(Boundary::Before(rounds)) => rounds.contains(name),
            _ => true,
        };
        let specs = self.algorithm.specs.iter().enumerate();
        specs
            .filter(|(_, s)| {
                wanted(&s.kind) && is_state(&s.kind, &s.function.params) && here(&s.kind)
            })
            .map(|(k, _)| k)
            .collect()
    }

    /// The properties over a state and its successor by round `k`; with `lemmas`, these too: they
    /// argue rather than demand.
    pub(crate) fn step_properties(&self, k: usize, lemmas: bool) -> Vec<usize> {
        let name = &self.algorithm.rounds[k].name;
        let due = |s: &SpecText| match &s.kind {
            SpecKind::Lemma { rounds } => lemmas && (rounds.is_empty() || rounds.contains(name)),
            _ => true,
        };
        let specs = self.algorithm.specs.iter().enumerate().filter(|(_, s)| due(s));
        specs.filter(|(_, s)| is_step(&s.kind, &s.function.params)).map(|(k, _)| k).collect()
    }

    /// Whether a function has to be evaluated as a whole, or some of it: it reads more than tables
    /// know, or it has no text.
    pub(crate) fn is_whole(&self, spec: usize) -> bool {
        self.native[spec] || self.parts[spec].iter().any(|c| c.reads == Reads::Whole)
    }

    /// The fields of the current states that a function reads.
    pub(crate) fn fields(&self, spec: usize) -> Fields {
        self.footprints[spec].fields[0]
    }

    /// Where the verdicts on the rows of a round are kept.
    pub(crate) fn page(
        &mut self,
        stepper: &mut Stepper<'_>,
        round: usize,
    ) -> Result<VerdictKey, Stuck> {
        Ok(VerdictKey {
            pages: self.verdicts.pages(round),
            apart: stepper.told_apart(round)?,
            following: stepper.following(),
        })
    }

    /// The page and the key of a verdict of `table` on processes of these classes and words.
    #[inline]
    fn locate(
        stepper: &mut Stepper<'_>,
        page: VerdictKey,
        (table, footprint): (usize, Footprint),
        classes: (u32, u32),
        (first, second): (u32, Option<u32>),
    ) -> (usize, Key) {
        let Footprint { fields, scope } = usable(stepper, footprint);
        let first = stepper.projected(fields[0], first);
        let second = second.map_or(0, |word| stepper.projected(fields[1], word));
        page.locate(table, scope, classes, (first, second))
    }

    /// Evaluates a function on one row or two as a whole, unless its verdict is cached.
    fn machine_holds(
        &mut self,
        stepper: &mut Stepper<'_>,
        spec: usize,
        old: &[u32],
        new: Option<&[u32]>,
        firsts: &[u32],
    ) -> Result<bool, Stuck> {
        let evaluate = |stepper: &Stepper<'_>| evaluated(stepper, spec, (old, new), firsts);
        let (facts, n) = (stepper.set.facts, stepper.set.n);
        let Footprint { fields: [fields, _], scope } = usable(stepper, self.footprints[spec]);
        let is_nameless = new.is_none()
            && self.anonymous[spec]
            && facts.asymmetric.is_none()
            && !facts.uses_kernel;

        // What the function reads besides current states.
        let mut context = [0; 5];
        let mut words = 0;
        for row in std::iter::once(old).chain(new).filter(|_| scope != Scope::Fields) {
            context[words] = if is_nameless { row[n] / stepper.rounds as u32 } else { row[n] };
            context[words + 1] = row[n + 1];
            words += 2;
        }
        context[words] = self.verdicts.firsts();
        let context = &context[..words + usize::from(scope == Scope::Everything)];

        let (by_fields, by_atoms) = &mut self.wholes[spec];
        let has_atoms = facts.shares_results && (facts.split || scope != Scope::Everything);
        let mut evaluate = |stepper: &mut Stepper<'_>| match has_atoms {
            true => by_atoms.holds(stepper, spec, Rows { old, new, firsts }, context, evaluate),
            false => evaluate(stepper),
        };
        if fields == Fields::ALL && !(is_nameless && self.rows_recur) {
            return evaluate(stepper);
        }

        let key = &mut self.whole_key;
        key.clear();
        for row in std::iter::once(old).chain(new) {
            key.extend(members(stepper.following()).map(|p| stepper.projected(fields, row[p])));
        }
        if is_nameless {
            key.sort_unstable();
        }
        key.extend_from_slice(context);

        stepper.signals.spend(2 * work::LOOKUP);
        by_fields
            .get(key)
            .map_or_else(|| evaluate(stepper).inspect(|verdict| by_fields.keep(key, *verdict)), Ok)
    }

    /// Whether a function over one state holds in `row`.
    pub(crate) fn holds(
        &mut self,
        stepper: &mut Stepper<'_>,
        spec: usize,
        row: &[u32],
        firsts: &[u32],
    ) -> Result<bool, Stuck> {
        if self.is_whole(spec) {
            return Ok(self.spared(stepper, spec, row, firsts)?
                && self.others_hold(stepper, spec, row, firsts)?
                || self.machine_holds(stepper, spec, row, None, firsts)?);
        }
        self.others_hold(stepper, spec, row, firsts)
    }

    /// Whether a property, an invariant or a lemma holds in `old`, or of the step to `new`. One
    /// that panics does not.
    pub(crate) fn claim_holds(
        &mut self,
        stepper: &mut Stepper<'_>,
        spec: usize,
        (old, new): (&[u32], Option<&[u32]>),
        firsts: &[u32],
    ) -> Result<bool, Stuck> {
        let result = match new {
            Some(new) => self.step_holds(stepper, spec, old, new, firsts),
            None => self.holds(stepper, spec, old, firsts),
        };
        // What is stuck may also be `coordinator`, which the tables ask.
        result.or_else(|why| {
            if is_panic(&why) && evaluated(stepper, spec, (old, new), firsts) != Ok(true) {
                Ok(false)
            } else {
                Err(why)
            }
        })
    }

    /// Whether the conjuncts of `spec` that tables answer hold in `row`.
    fn others_hold(
        &mut self,
        stepper: &mut Stepper<'_>,
        spec: usize,
        row: &[u32],
        firsts: &[u32],
    ) -> Result<bool, Stuck> {
        for part in 0..self.parts[spec].len() {
            if self.parts[spec][part].reads != Reads::Whole
                && !self.part_holds(stepper, spec, part, row, firsts)?
            {
                return Ok(false);
            }
        }
        Ok(true)
    }

    /// Whether all functions of `due` hold in `row`.
    pub(crate) fn all_hold(
        &mut self,
        stepper: &mut Stepper<'_>,
        due: &Together,
        row: &[u32],
        firsts: &[u32],
    ) -> Result<bool, (usize, Stuck)> {
        let changes = due.recent.borrow().changes(stepper, self.exploration, row);
        let changed = |stepper: &Stepper<'_>, footprint: Footprint| {
            let Footprint { fields: [own, others], .. } = usable(stepper, footprint);
            changes.touching(own.union(others)) & stepper.following()
        };

        let first = |why| (due.specs.first().copied().unwrap_or(0), why);
        let page = self.page(stepper, stepper.round(row)).map_err(first)?;
        let [one, led, two] = due.tables;
        for (shape, table) in [(0, one), (1, led)] {
            let Some(table) = table else { continue };
            let mut open = changed(stepper, table.1);
            let mut other = None;
            if shape == 1 && open != 0 {
                other = leader(stepper, row).map_err(first)?;
                let leader = stepper.coordinator(stepper.round(row)).map_err(first)?.index();
                if members(open).any(|p| p == leader) {
                    open = page.following;
                }
            }

            for p in members(open) {
                let at = Self::locate(stepper, page, table, (page.class(p), 0), (row[p], other));
                if !self
                    .verdicts
                    .get(at)
                    .map_or_else(|| self.every(stepper, due, shape, row, firsts, (p, p), at), Ok)?
                {
                    return Ok(false);
                }
            }
        }

        if let Some((table, footprint)) = two
            && let open @ 1.. = changed(stepper, footprint)
        {
            let Footprint { fields: [fields, _], scope } = usable(stepper, footprint);
            let mut projected = [0; MAX_N];
            page.processes().for_each(|p| projected[p] = stepper.projected(fields, row[p]));
            for p in page.processes() {
                let partners = if open >> p & 1 == 1 { page.following } else { open };
                for q in members(partners >> p << p) {
                    let (a, b) = (projected[p], projected[q]);
                    let words = if scope == Scope::Fields { (a.min(b), a.max(b)) } else { (a, b) };
                    let at = page.locate(table, scope, page.classes(p, q), words);
                    if !self
                        .verdicts
                        .get(at)
                        .map_or_else(|| self.every(stepper, due, 2, row, firsts, (p, q), at), Ok)?
                    {
                        return Ok(false);
                    }
                }
            }
        }

        if let Some((spec, part)) = due.only_pair
            && changed(stepper, self.parts[spec][part].footprint) != 0
            && !self
                .pairs_hold(stepper, page, (spec, part), row, firsts)
                .map_err(|why| (spec, why))?
        {
            return Ok(false);
        }

        for spec in &due.whole {
            let at = |why| (*spec, why);
            if (changed(stepper, self.footprints[*spec]) != 0 || page.following == 0)
                && !self.spared(stepper, *spec, row, firsts).map_err(at)?
                && !self.machine_holds(stepper, *spec, row, None, firsts).map_err(at)?
            {
                return Ok(false);
            }
        }

        due.recent.borrow_mut().set(self.exploration, row);
        Ok(true)
    }

    /// Whether the conjuncts of one shape, of all functions of `due`, hold for one process or for
    /// two, both ways round; kept at `location`.
    #[expect(
        clippy::too_many_arguments,
        reason = "conjuncts of a shape, a state, two processes and where the verdict goes"
    )]
    fn every(
        &mut self,
        stepper: &mut Stepper<'_>,
        due: &Together,
        shape: usize,
        row: &[u32],
        firsts: &[u32],
        (p, q): (usize, usize),
        location: (usize, Key),
    ) -> Result<bool, (usize, Stuck)> {
        let mut all = true;
        for spec in &due.specs {
            let at = |why| (*spec, why);
            for part in 0..self.parts[*spec].len() {
                if place(self.parts[*spec][part].reads) != Some(shape) {
                    continue;
                }
                all = all
                    && if shape == 2 {
                        self.two(stepper, *spec, part, row, firsts, p, q).map_err(at)?
                            && self.two(stepper, *spec, part, row, firsts, q, p).map_err(at)?
                    } else {
                        self.one(stepper, *spec, part, row, firsts, p).map_err(at)?
                    };
            }
        }
        self.verdicts.keep(location, all);
        Ok(all)
    }

    /// Whether every conjunct of `spec` that would have to be evaluated as a whole holds by its
    /// first alternative, by table.
    pub(crate) fn spared(
        &mut self,
        stepper: &mut Stepper<'_>,
        spec: usize,
        row: &[u32],
        firsts: &[u32],
    ) -> Result<bool, Stuck> {
        if self.native[spec] {
            return Ok(false);
        }
        let page = self.page(stepper, stepper.round(row))?;
        for part in 0..self.parts[spec].len() {
            if self.parts[spec][part].reads != Reads::Whole {
                continue;
            }
            let Some((_, footprint)) = self.parts[spec][part].unless else { return Ok(false) };
            let table = (self.tables[spec] + 2 * part + 1, footprint);
            for p in page.processes() {
                let at = Self::locate(stepper, page, table, (page.class(p), 0), (row[p], None));
                let Some((body, _)) = &self.parts[spec][part].unless else { return Ok(false) };
                if !self.verdicts.get_or(at, || on_processes(stepper, body, &[p], row, firsts))? {
                    return Ok(false);
                }
            }
        }
        Ok(true)
    }

    /// Whether one conjunct holds in `row`.
    pub(crate) fn part_holds(
        &mut self,
        stepper: &mut Stepper<'_>,
        spec: usize,
        part: usize,
        row: &[u32],
        firsts: &[u32],
    ) -> Result<bool, Stuck> {
        let page = self.page(stepper, stepper.round(row))?;
        match self.parts[spec][part].reads {
            Reads::One | Reads::Leader => {
                for p in page.processes() {
                    if !self.one(stepper, spec, part, row, firsts, p)? {
                        return Ok(false);
                    }
                }
                Ok(true)
            }
            Reads::Two => self.pairs_hold(stepper, page, (spec, part), row, firsts),
            Reads::Whole => on_processes(stepper, &self.parts[spec][part].body, &[], row, firsts),
        }
    }

    /// Whether a conjunct on two processes holds for all ordered pairs.
    fn pairs_hold(
        &mut self,
        stepper: &mut Stepper<'_>,
        page: VerdictKey,
        (spec, part): (usize, usize),
        row: &[u32],
        firsts: &[u32],
    ) -> Result<bool, Stuck> {
        let Conjunct { body, footprint, .. } = &self.parts[spec][part];
        let Footprint { fields, scope } = usable(stepper, *footprint);
        let [left, right] = fields.map(|fields| {
            let mut words = [0; MAX_N];
            page.processes().for_each(|p| words[p] = stepper.projected(fields, row[p]));
            words
        });
        // Processes with equal projections have equal verdicts, unless the conjunct reads their
        // ids.
        let distinct = |words: &[u32; MAX_N]| {
            let is_first = |p: &usize| {
                scope != Scope::Fields
                    || page.processes().find(|q| words[*q] == words[*p]) == Some(*p)
            };
            page.processes().filter(is_first).fold(0, |mask, p| mask | 1 << p)
        };
        let partners = distinct(&right);
        for p in members(distinct(&left)) {
            for q in members(partners) {
                let at = page.locate(
                    self.tables[spec] + 2 * part,
                    scope,
                    page.classes(p, q),
                    (left[p], right[q]),
                );
                if !self
                    .verdicts
                    .get_or(at, || on_processes(stepper, body, &[p, q], row, firsts))?
                {
                    return Ok(false);
                }
            }
        }
        Ok(true)
    }

    /// Whether a conjunct on one process, and perhaps the coordinator, holds for process `p`.
    pub(crate) fn one(
        &mut self,
        stepper: &mut Stepper<'_>,
        spec: usize,
        part: usize,
        row: &[u32],
        firsts: &[u32],
        p: usize,
    ) -> Result<bool, Stuck> {
        let round = stepper.round(row);
        let page = self.page(stepper, round)?;
        let leader = match self.parts[spec][part].reads {
            Reads::Leader => leader(stepper, row)?,
            _ => None,
        };
        let table = (self.tables[spec] + 2 * part, self.parts[spec][part].footprint);
        let at = Self::locate(stepper, page, table, (page.class(p), 0), (row[p], leader));
        self.verdicts
            .get_or(at, || on_processes(stepper, &self.parts[spec][part].body, &[p], row, firsts))
    }

    /// Whether a conjunct on two processes holds for `p` and `q`, in this order.
    #[expect(clippy::too_many_arguments, reason = "a conjunct, a state and two processes")]
    pub(crate) fn two(
        &mut self,
        stepper: &mut Stepper<'_>,
        spec: usize,
        part: usize,
        row: &[u32],
        firsts: &[u32],
        p: usize,
        q: usize,
    ) -> Result<bool, Stuck> {
        let page = self.page(stepper, stepper.round(row))?;
        let table = (self.tables[spec] + 2 * part, self.parts[spec][part].footprint);
        let at = Self::locate(stepper, page, table, page.classes(p, q), (row[p], Some(row[q])));
        self.verdicts.get_or(at, || {
            on_processes(stepper, &self.parts[spec][part].body, &[p, q], row, firsts)
        })
    }
}

/// The value of a function on one row or two, without tables.
pub(crate) fn evaluated(
    stepper: &Stepper<'_>,
    spec: usize,
    (old, new): (&[u32], Option<&[u32]>),
    firsts: &[u32],
) -> Result<bool, Stuck> {
    if let Some(verdict) = new.and_then(|new| Clients::verdict(stepper, spec, new)) {
        return verdict;
    }
    stepper.set.machine.holds(spec, Systems::of(stepper, Rows { old, new, firsts }).subject())
}

/// The word of the coordinator, unless `coordinator` returns a process that does not exist.
fn leader(stepper: &mut Stepper<'_>, row: &[u32]) -> Result<Option<u32>, Stuck> {
    Ok(row[..stepper.set.n].get(stepper.coordinator(stepper.round(row))?.index()).copied())
}

/// The footprint under which a verdict may be cached.
#[inline]
fn usable(stepper: &Stepper<'_>, footprint: Footprint) -> Footprint {
    let facts = stepper.set.facts;
    // Unless first states are kept apart from the rows, only all fields include them.
    let is_precise = facts.shares_results && (facts.split || footprint.scope != Scope::Everything);
    if is_precise { footprint } else { Footprint::EVERYTHING }
}

/// Evaluates the body of a quantifier on a row, for these processes.
fn on_processes(
    stepper: &Stepper<'_>,
    body: &Fragment,
    processes: &[usize],
    row: &[u32],
    firsts: &[u32],
) -> Result<bool, Stuck> {
    let processes: Vec<Pid> = processes.iter().copied().map(Pid::new).collect();
    let (program, system) = (stepper.set.text.program()?, stepper.system(row, firsts));
    stepper.signals.fragment(|| body.holds(program, Subject::State(&system), &processes))
}

fn is_state(kind: &SpecKind, params: &[String]) -> bool {
    match kind {
        SpecKind::Property => params.len() == 1,
        SpecKind::Invariant(_)
        | SpecKind::Progress { .. }
        | SpecKind::Termination
        | SpecKind::Initial => true,
        _ => false,
    }
}

fn is_step(kind: &SpecKind, params: &[String]) -> bool {
    matches!(kind, SpecKind::Lemma { .. }) || (*kind == SpecKind::Property && params.len() == 2)
}
