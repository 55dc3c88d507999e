//! An algorithm as formulas, with the atoms that are of use for it.
//!
//! An atom is dropped if it is ill typed, may be undefined, relates numbers of different
//! dimensions, or has the formula of an earlier one.

#[cfg(test)]
mod spellings;
#[cfg(test)]
mod tests;

use crate::atoms::{Atom, Kind, Tier, atoms, halted};
use crate::budget::Budget;
use crate::finite::{Dimensions, Instance, Layout, MessageVariable, Size, subterms};
use crate::pass::{Pass, Scope, Sizes};
use crate::probes::{functions, with};
use crate::rows::{Grammar, Key, Literal};
use crate::runs::Runs;
use crate::survey::{MAX_PROCESSES, Survey};
use crate::term::{self, I, J, K};
use heardof_check::run::role_sizes;
use heardof_core::ir::{Algorithm, Boundary, SpecKind, SpecText};
use heardof_core::typed::Typed;
use heardof_prove::condition::ConditionKind;
use heardof_prove::lower::open::{Open, OpenAtom, open};
use heardof_prove::origin::Origin;
use heardof_prove::slice::counts_values;
use heardof_prove::solver::Choice;
use heardof_prove::term::{Sort, Term, TermNode};
use std::cell::{Cell, RefCell};
use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

/// The most atoms that are lowered. The dearest are the first to go, but no property.
const MAX_ATOMS: usize = 5000;
/// The work of reading and lowering one atom.
const ATOM_WORK: Duration = Duration::from_micros(300);
/// No further small system is built once their circuits have so many nodes together.
const MAX_NODES: usize = 1_500_000;
/// The most nodes of a small system that is also built with wide ranges.
const WIDENED_NODES: usize = 50_000;
/// The same for one that is also built with a further process.
const ENLARGED_NODES: usize = 15_000;

pub(crate) struct System {
    /// Each of its atoms has a formula.
    pub open: Open,
    pub atoms: Vec<Atom>,
    pub pass: &'static Pass,
    layout: Layout,
    /// The long runs of a survey, until the search takes them.
    runs: Option<RefCell<Vec<Runs>>>,
    /// The sizes that have turned out too large, and the work that this took.
    too_large: RefCell<Vec<Size>>,
    wasted: Cell<u64>,
    pub dimensions: Dimensions,
    /// That i has halted, and that j has, as far as these are atoms.
    pub halted: Vec<(term::Term, Literal)>,
    /// That some number among the parameters is not 0, for each of them.
    nonzero: Vec<Term>,
    /// The fewest processes among which each role has two.
    contended: i64,
    /// For [`Sizes::Surveyed`], the sizes with which the search begins.
    sizes: Vec<Size>,
}

impl System {
    /// # Errors
    /// Why the algorithm has no formulas.
    pub(crate) fn new(
        algorithm: &Algorithm,
        scope: Scope<'_>,
        budget: &Budget<'_>,
    ) -> Result<System, String> {
        Ok(System::with_functions(algorithm, scope, &mut None, budget)?.0)
    }

    /// Also returns the function of each atom.
    fn with_functions(
        algorithm: &Algorithm,
        scope: Scope<'_>,
        survey: &mut Option<Survey>,
        budget: &Budget<'_>,
    ) -> Result<(System, Vec<SpecText>), String> {
        let Scope { span, pass, properties } = scope;
        let scale = survey.as_ref().map(|survey| survey.scale().clone()).unwrap_or_default();
        let typed = Typed::new(algorithm).map_err(|error| error.to_string())?;
        let mut atoms = atoms(&typed, &open(algorithm, 0)?, &pass.atoms, span, properties, survey);
        if atoms.len() > MAX_ATOMS {
            atoms.sort_by_key(|atom| {
                let cost = atom.costs.iter().flatten().map(|(cost, tier)| (*tier, *cost)).min();
                cost.filter(|_| atom.property.is_none())
            });
            atoms.truncate(MAX_ATOMS);
        }
        budget.spend(ATOM_WORK * atoms.len() as u32);

        let terms: Vec<_> = atoms.iter().map(Atom::closed).collect();
        let read = atoms.into_iter().zip(functions(algorithm, &terms, span));
        let (atoms, mut functions): (Vec<Atom>, Vec<SpecText>) =
            read.filter_map(|(atom, function)| Some((atom, function?))).unzip();
        // A property may index a sequence, because the proof needs it to be defined anyway.
        for (_, function) in atoms.iter().zip(&mut functions).filter(|it| it.0.property.is_some()) {
            function.kind = SpecKind::Invariant(Boundary::Always);
        }

        let mut open = open(&scale.apply(with(algorithm, &functions)), atoms.len())?;
        let dimensions = Dimensions::of(&open);
        let dimensions =
            if pass.sizes == Sizes::Surveyed { dimensions.widened() } else { dimensions };
        let mut seen = BTreeSet::new();
        let is_useful = |atom: &Atom, formula: Term| {
            !matches!(open.terms.node(formula), TermNode::Bool(_))
                && dimensions.admit(&open.terms, formula, atom.is_generic)
        };
        let lowered = atoms.into_iter().zip(functions).zip(open.atoms.iter().copied());
        let kept = lowered.filter(|((atom, _), formulas)| {
            let Some(formulas) = formulas else { return false };
            let formula = formulas.before.unwrap_or(formulas.after[0]);
            is_useful(atom, formula) && (seen.insert(formula) || atom.binder.is_some())
        });
        let ((atoms, functions), formulas): ((Vec<Atom>, Vec<_>), Vec<_>) = kept.unzip();
        open.atoms = formulas;
        let numbers: Vec<_> =
            open.symbols.parameters.keys().copied().filter(|fun| is_count(&open, *fun)).collect();
        let terms = &mut open.terms;
        let nonzero =
            numbers.into_iter().map(|fun| (terms.int(0), terms.constant(fun))).collect::<Vec<_>>();
        let nonzero = nonzero.into_iter().map(|(zero, number)| terms.lt(zero, number)).collect();
        let has_halted = |process| {
            let atom = halted(&typed, &process)
                .and_then(|term| atoms.iter().position(|atom| atom.term == term))?;
            Some((process, Literal { atom, positive: true }))
        };
        let halted = [I, J].into_iter().filter_map(has_halted).collect();
        let layout = Layout {
            keys: keys(&open, &dimensions, &atoms),
            variables: message_variables(&open, &atoms),
            solver: None,
        };
        let contended = role_sizes(algorithm, &[]).contended() as i64;
        let system = System {
            open,
            atoms,
            pass,
            layout,
            runs: None,
            too_large: RefCell::default(),
            wasted: Cell::new(0),
            dimensions,
            halted,
            nonzero,
            contended,
            sizes: vec![],
        };
        Ok((system, functions))
    }

    /// The system for a pass with long runs, which may need the solver for its numbers.
    pub(crate) fn surveyed(
        algorithm: &Algorithm,
        scope: Scope<'_>,
        survey: Survey,
        solver: &Choice,
        budget: &Budget<'_>,
    ) -> Result<System, String> {
        let mut lent = Some(survey);
        let (mut system, functions) = System::with_functions(algorithm, scope, &mut lent, budget)?;
        let survey = lent.expect("the atoms give it back");
        system.layout.solver = system.dimensions.has_large_constants().then(|| solver.clone());

        let (usual, larger) = survey.sizes();
        system.sizes.extend(usual.iter().map(|&n| Size { n, longest: 2 }));
        system.sizes.extend(larger.first().map(|&n| Size { n, longest: 1 }));

        let terms = Vec::from_iter(system.atoms.iter().map(|atom| &atom.term));
        system.runs = Some(survey.into_runs(&terms, &functions, system.has_quorums()).into());
        Ok(system)
    }

    /// Whether it has what only the atoms of the pass for designs describe well: late messages,
    /// large constants, a summarised loop, or a claim that some collection has an entry.
    pub(crate) fn suggests_design(&self) -> bool {
        let terms = &self.open.terms;
        let conditions = || self.open.goals.iter().map(|goal| &goal.condition);
        let claims_entry = |term| match terms.node(term) {
            TermNode::Exists(variables, _) => {
                variables.iter().any(|it| terms.variable_sort(*it).is_number())
            }
            _ => false,
        };
        let claims = conditions().filter(|it| it.kind == ConditionKind::Property).map(|it| it.goal);

        !self.open.symbols.histories.is_empty()
            || self.dimensions.has_large_constants()
            || self.dimensions.has_large_keys()
            || conditions()
                .flat_map(|it| &it.hypotheses)
                .any(|h| matches!(h.origin(), Origin::Iterations(_)))
            || self.dimensions.has_keys()
                && subterms(terms, &Vec::from_iter(claims)).into_iter().any(claims_entry)
    }

    /// The long runs, if it has a survey. Only the first call gets them.
    pub(crate) fn take_runs(&self) -> Option<Vec<Runs>> {
        self.runs.as_ref().map(RefCell::take)
    }

    /// The work for the small systems that were too large, in propagations.
    pub(crate) fn wasted(&self) -> u64 {
        self.wasted.get()
    }

    fn has_quorums(&self) -> bool {
        self.atoms.iter().any(|atom| atom.kind == Kind::Count)
    }

    /// The first sizes, and a small one of them again with wide ranges. Without that, only the
    /// prover would find what a step beyond the ranges breaks, and much more slowly.
    fn surveyed_instances(&self) -> Vec<Instance<'_>> {
        let mut instances = vec![];
        for size in &self.sizes {
            // In the least system with a quorum, some clauses hold only for want of another voter.
            let is_cheap = instances.iter().all(|it: &Instance<'_>| it.nodes() <= ENLARGED_NODES);
            if size.longest > 1 || is_cheap || self.has_quorums() {
                instances.extend(self.instance(*size, &instances));
            }
        }

        // Counts make each question expensive.
        let small = instances.iter().rfind(|it| it.size.longest > 1 && it.nodes() <= WIDENED_NODES);
        if let Some(Size { n, .. }) = small.map(|it| it.size)
            && (!self.has_quorums() || self.dimensions.has_offsets())
        {
            instances.extend(self.instance(Size { n, longest: 3 }, &instances));
        }
        instances
    }

    /// The small systems. There are none if all that have an initial state are too large, because
    /// every clause would hold in the others.
    pub(crate) fn instances(&self) -> Vec<Instance<'_>> {
        let mut instances = match self.pass.sizes {
            Sizes::Surveyed => self.surveyed_instances(),
            Sizes::UpTo(largest) => self.usual_instances(largest),
        };

        let lacks_sizes = !self.too_large.borrow().is_empty();
        if lacks_sizes && !instances.iter_mut().any(Instance::has_initial_state) {
            instances.clear();
        }
        instances
    }

    /// In ascending order: up to `largest` processes, and the first larger ones in which a further
    /// parameter, such as the number of faults, can be positive.
    fn usual_instances(&self, largest: i64) -> Vec<Instance<'_>> {
        let sizes = match self.dimensions.has_keys() {
            true => vec![(1, 2), (2, 2), (3, 2), (2, 3), (4, 1)],
            false => (1..=largest).map(|n| (n, 1)).collect(),
        };
        let mut instances = vec![];
        for &(n, longest) in &sizes {
            instances.extend(self.instance(Size { n, longest }, &instances));
        }
        // Otherwise "there is at most one client" would pass for an invariant.
        if sizes.iter().all(|(n, _)| *n < self.contended) && self.contended <= MAX_PROCESSES {
            instances.extend(self.instance(Size { n: self.contended, longest: 1 }, &[]));
        }

        let mut zero = self.nonzero.clone();
        zero.retain(|formula| !instances.iter_mut().any(|instance| instance.admits(*formula)));
        let largest =
            instances.iter().map(|instance| instance.size.n).max().unwrap_or(MAX_PROCESSES);
        for n in largest + 1..MAX_PROCESSES {
            if zero.is_empty() {
                break;
            }
            let Some(mut instance) = self.instance(Size { n, longest: 1 }, &instances) else {
                break;
            };
            let before = zero.len();
            zero.retain(|formula| !instance.admits(*formula));
            instances.extend((zero.len() < before).then_some(instance));
        }
        instances
    }

    /// `None` if it is too large, or the `others` have used up the memory.
    pub(crate) fn instance(&self, size: Size, others: &[Instance<'_>]) -> Option<Instance<'_>> {
        let has_room = others.iter().map(Instance::nodes).sum::<usize>() < MAX_NODES;
        let mut too_large = self.too_large.borrow_mut();
        if !has_room || too_large.iter().any(|it| it.n <= size.n && it.longest <= size.longest) {
            return None;
        }

        let note = |work: &u64| {
            too_large.push(size);
            self.wasted.set(self.wasted.get() + work);
        };
        Instance::new(&self.open, &self.dimensions, &self.layout, size).inspect_err(note).ok()
    }

    /// Whether a clause limits a number of values.
    pub(crate) fn counts_values(&self, clause: &[Literal]) -> bool {
        let mut formulas = clause.iter().filter_map(|literal| self.open.atoms[literal.atom]);
        formulas.any(|formula| counts_values(&self.open.terms, formula.after[0]))
    }

    /// The clauses of the literals that a tier has and that pass a test.
    pub(crate) fn grammar(
        &self,
        tier: Tier,
        banned: &[Vec<Literal>],
        permits: impl Fn(&Atom) -> bool,
    ) -> Grammar {
        let costs = |atom: &Atom| {
            atom.costs.map(|cost| {
                cost.filter(|(_, own)| *own <= tier && permits(atom)).map(|(cost, _)| cost)
            })
        };
        let positions =
            |test: fn(&Atom) -> bool| (0..self.atoms.len()).filter(move |k| test(&self.atoms[*k]));
        Grammar {
            costs: self.atoms.iter().map(costs).collect(),
            keys: self.layout.keys.clone(),
            guards: positions(|atom| atom.binder.is_some()).collect(),
            wholes: positions(|atom| atom.property.is_some()).collect(),
            max_literals: if tier == Tier::Extended { 5 } else { 4 },
            banned: banned.to_vec(),
            exempt: self.halted.iter().map(|(_, literal)| *literal).collect(),
        }
    }
}

fn keys(open: &Open, dimensions: &Dimensions, atoms: &[Atom]) -> Vec<Key> {
    let mut places = vec![];
    let mut key = |(atom, formulas): (&Atom, &OpenAtom)| {
        if let Some(round) = atom.message {
            return Key::Message(round);
        }
        let Some(variable) = open.key.filter(|_| atom.term.mentions(&K)) else {
            return Key::Absent;
        };
        let Some(place) = dimensions.of_key(&open.terms, formulas.after[0], variable) else {
            return Key::Any;
        };
        if !places.contains(&place) {
            places.push(place);
        }
        places.iter().position(|known| *known == place).map_or(Key::Any, Key::Of)
    };
    atoms.iter().zip(open.atoms.iter().flatten()).map(&mut key).collect()
}

fn message_variables(open: &Open, atoms: &[Atom]) -> BTreeMap<usize, MessageVariable> {
    let variable = |(guard, atom): (usize, &Atom)| {
        let round = atom.message.filter(|_| atom.binder.is_some())?;
        let (&history, _) = open.symbols.histories.iter().find(|(_, (own, _))| *own == round)?;
        let parts = open.messages.get(&atom.subjects[0])?.clone();
        Some((round, MessageVariable { history, parts, guard }))
    };
    atoms.iter().enumerate().filter_map(variable).collect()
}

fn is_count(open: &Open, fun: heardof_prove::term::Fun) -> bool {
    let symbol = open.terms.symbol(fun);
    symbol.result == Sort::Int && symbol.arguments.is_empty()
}
