//! An algorithm as formulas, with the atoms that are of use for it.
//!
//! An atom is dropped if it is ill typed, may be undefined, relates numbers of different
//! dimensions, or has the formula of an earlier one.

#[cfg(test)]
mod tests;

use crate::atoms::{Atom, Breadth, Kind, Scope, Span, Tier, atoms, halted};
use crate::budget::Budget;
use crate::finite::{Dimensions, Instance, Layout, MessageVariable, Size, subterms};
use crate::histories::History;
use crate::runs::Runs;
use heardof_prove::origin::Origin;
use heardof_prove::solver::Choice;

use crate::rows::{Grammar, Key, Literal};
use crate::rust;
use crate::written::Property;
use heardof_check::run::role_sizes;
use heardof_core::ir::{Algorithm, SpecText};
use heardof_core::typed::Typed;
use heardof_lean::LeanSort;
use heardof_prove::condition::ConditionKind;
use heardof_prove::lower::open::{Open, OpenAtom, open};
use heardof_prove::slice::counts_values;
use heardof_prove::term::{Sort, Term, TermNode};
use std::cell::{Cell, RefCell};
use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

/// The most atoms that are lowered. The dearest are the first to go.
const MAX_ATOMS: usize = 5000;
/// The work of reading and lowering one atom.
const ATOM_WORK: Duration = Duration::from_micros(300);
/// No further small system is built once their circuits have so many nodes together.
const MAX_NODES: usize = 1_500_000;
/// The most processes of a small system.
pub(crate) const MAX_PROCESSES: i64 = 8;

pub(crate) struct System {
    /// Each of its atoms has a formula.
    pub open: Open,
    pub atoms: Vec<Atom>,
    pub breadth: Breadth,
    layout: Layout,
    /// For [`Breadth::Design`], the algorithm with a function for each atom.
    probed: Option<Algorithm>,
    /// The sizes that have turned out too large, and the work that this took.
    too_large: RefCell<Vec<Size>>,
    wasted: Cell<u64>,
    pub dimensions: Dimensions,
    /// That i has halted, and that j has, as far as these are atoms.
    pub halted: Vec<(&'static str, Literal)>,
    /// That some number among the parameters is not 0, for each of them.
    nonzero: Vec<Term>,
    /// The fewest processes among which each role has two.
    contended: i64,
    /// For [`Breadth::Design`], the numbers of processes that have runs.
    admitted: Vec<i64>,
}

impl System {
    /// # Errors
    /// Why the algorithm has no formulas.
    pub fn new(
        algorithm: &Algorithm,
        scope: Scope<'_>,
        budget: &Budget<'_>,
    ) -> Result<System, String> {
        let Scope { span, breadth, .. } = scope;
        let typed = Typed::new(algorithm).map_err(|error| error.to_string())?;
        let is_valid = |conditions: &[String]| {
            functions(algorithm, conditions, Span::State).iter().map(Option::is_some).collect()
        };
        let mut atoms = atoms(&typed, &open(algorithm, 0)?, scope, &is_valid);
        if atoms.len() > MAX_ATOMS {
            atoms.lean_sort_by_key(|atom| {
                atom.costs.iter().flatten().map(|(cost, tier)| (*tier, *cost)).min()
            });
            atoms.truncate(MAX_ATOMS);
        }
        budget.spend(ATOM_WORK * atoms.len() as u32);

        let texts: Vec<String> = atoms.iter().map(Atom::closed).collect();
        let read = atoms.into_iter().zip(functions(algorithm, &texts, span));
        let (atoms, functions): (Vec<Atom>, Vec<SpecText>) =
            read.filter_map(|(atom, function)| Some((atom, function?))).unzip();
        let mut open = open(&with(algorithm, &functions), atoms.len())?;
        let is_design = breadth == Breadth::Design;
        let dimensions = Dimensions::of(&open);
        let dimensions = if is_design { dimensions.for_design() } else { dimensions };
        let mut seen = BTreeSet::new();
        let is_useful = |atom: &Atom, formula: Term| {
            !matches!(open.terms.node(formula), TermNode::Bool(_))
                && dimensions.admit(&open.terms, formula, atom.is_generic)
        };
        let lowered = atoms
            .into_iter()
            .zip(functions)
            .zip(&open.atoms)
            .filter_map(|(atom, formulas)| Some((atom, (*formulas)?)));
        let kept = lowered.filter(|((atom, _), formulas)| {
            let formula = formulas.before.unwrap_or(formulas.after[0]);
            is_useful(atom, formula) && (seen.insert(formula) || atom.binder.is_some())
        });
        let ((atoms, functions), formulas): ((Vec<Atom>, Vec<_>), Vec<_>) =
            kept.map(|(atom, formulas)| (atom, Some(formulas))).unzip();
        open.atoms = formulas;
        let numbers: Vec<_> =
            open.symbols.parameters.keys().copied().filter(|fun| is_count(&open, *fun)).collect();
        let terms = &mut open.terms;
        let nonzero =
            numbers.into_iter().map(|fun| (terms.int(0), terms.constant(fun))).collect::<Vec<_>>();
        let nonzero = nonzero.into_iter().map(|(zero, number)| terms.lt(zero, number)).collect();
        let has_halted = |process| {
            let atom = halted(&typed, process)
                .and_then(|text| atoms.iter().position(|atom| atom.texts[1] == text))?;
            Some((process, Literal { atom, positive: true }))
        };
        let halted = ["i", "j"].into_iter().filter_map(has_halted).collect();
        let layout = Layout {
            keys: keys(&open, &dimensions, &atoms),
            variables: message_variables(&open, &atoms),
            solver: None,
        };
        let probed = is_design.then(|| with(algorithm, &functions));
        let admitted =
            (1..=MAX_PROCESSES).filter(|n| is_design && Runs::exist(&typed, *n)).collect();
        let contended = role_sizes(algorithm, &[]).contended() as i64;
        Ok(System {
            open,
            atoms,
            breadth,
            layout,
            probed,
            too_large: RefCell::default(),
            wasted: Cell::new(0),
            dimensions,
            halted,
            nonzero,
            contended,
            admitted,
        })
    }

    /// The system for [`Breadth::Design`], which may need the solver for its numbers.
    pub fn of_design(
        algorithm: &Algorithm,
        properties: &[Property],
        solver: &Choice,
        budget: &Budget<'_>,
    ) -> Result<System, String> {
        let scope = Scope { span: Span::State, breadth: Breadth::Design, properties };
        let mut system = System::new(algorithm, scope, budget)?;
        system.layout.solver = system.dimensions.has_large_constants().then(|| solver.clone());
        Ok(system)
    }

    /// Whether it has what only the atoms of [`Breadth::Design`] describe well: late messages,
    /// large constants, a summarised loop, or a claim that some collection has an entry.
    pub fn suggests_design(&self) -> bool {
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
            || conditions()
                .flat_map(|it| &it.hypotheses)
                .any(|h| matches!(h.origin(), Origin::Iterations(_)))
            || self.dimensions.has_keys()
                && subterms(terms, &Vec::from_iter(claims)).into_iter().any(claims_entry)
    }

    /// For [`Breadth::Design`], long runs with the two largest of these sizes.
    pub fn runs(&self, sizes: impl Iterator<Item = Size>) -> Option<Runs> {
        let sizes = Vec::from_iter(BTreeSet::from_iter(sizes.map(|size| size.n)));
        Runs::new(self.probed.as_ref()?, &self.atoms, &sizes[sizes.len().saturating_sub(2)..])
    }

    /// The work for the small systems that were too large, in propagations.
    pub fn wasted(&self) -> u64 {
        self.wasted.get()
    }

    /// Up to three processes, or up to those among which each role has two, as far as the
    /// constraints admit them. One more if processes are counted.
    fn design_instances(&self) -> Vec<Instance<'_>> {
        let mut instances = vec![];
        // In the least system with a quorum, some clauses hold only for want of another process.
        let counts = self.atoms.iter().any(|atom| atom.kind == Kind::Count);
        let usual = self.contended.max(3);
        let largest = if counts { usual + 1 } else { usual };

        for n in 1..=MAX_PROCESSES {
            if (n <= largest || instances.is_empty()) && self.admitted.contains(&n) {
                let longest = if n <= usual || instances.is_empty() { 2 } else { 1 };
                instances.extend(self.instance(Size { n, longest }, &instances));
            }
        }
        instances
    }

    /// The small systems in ascending order: up to five processes, and the first larger ones in
    /// which a further parameter, such as the number of faults, can be positive.
    pub fn instances(&self) -> Vec<Instance<'_>> {
        if self.breadth == Breadth::Design {
            return self.design_instances();
        }

        let sizes: &[(i64, i64)] = match (self.dimensions.has_keys(), self.breadth) {
            (true, _) => &[(1, 2), (2, 2), (3, 2), (2, 3), (4, 1)],
            (false, Breadth::Triples) => &[(1, 1), (2, 1), (3, 1), (4, 1)],
            (false, _) => &[(1, 1), (2, 1), (3, 1), (4, 1), (5, 1)],
        };
        let mut instances = vec![];
        for &(n, longest) in sizes {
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
            let Some(mut instance) = (!zero.is_empty())
                .then(|| self.instance(Size { n, longest: 1 }, &instances))
                .flatten()
            else {
                break;
            };
            let before = zero.len();
            zero.retain(|formula| !instance.admits(*formula));
            instances.extend((zero.len() < before).then_some(instance));
        }
        instances
    }

    /// `None` if it is too large, or the `others` have used up the memory.
    pub fn instance(&self, size: Size, others: &[Instance<'_>]) -> Option<Instance<'_>> {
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
    pub fn counts_values(&self, clause: &[Literal]) -> bool {
        let mut formulas = clause.iter().filter_map(|literal| self.open.atoms[literal.atom]);
        formulas.any(|formula| counts_values(&self.open.terms, formula.after[0]))
    }

    /// The clauses of the literals that a tier has and that pass a test.
    pub fn grammar(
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
        Grammar {
            costs: self.atoms.iter().map(costs).collect(),
            keys: self.layout.keys.clone(),
            guards: (0..self.atoms.len())
                .filter(|atom| self.atoms[*atom].binder.is_some())
                .collect(),
            wholes: (0..self.atoms.len())
                .filter(|atom| self.atoms[*atom].property.is_some())
                .collect(),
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
        let Some(variable) = open.key.filter(|_| atom.is_keyed()) else { return Key::Absent };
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

fn with(algorithm: &Algorithm, functions: &[SpecText]) -> Algorithm {
    let mut extended = algorithm.clone();
    extended.specs.extend_from_slice(functions);
    extended
}

/// The conditions as functions in the form that [`open`] takes; `None` for those that are ill
/// typed.
fn functions(algorithm: &Algorithm, conditions: &[String], span: Span) -> Vec<Option<SpecText>> {
    let (system, parameters) = if span == Span::State {
        ("s", "s: &System<Self>")
    } else {
        ("old", "old: &System<Self>, new: &System<Self>")
    };
    let histories = History::all(algorithm);
    let function = |(number, condition): (usize, &String)| {
        let mut body = condition.clone();
        for history in histories.iter().filter(|it| rust::mentions(condition, &it.variable)) {
            // The guard gives the variable its type.
            let typed = format!("let _ = false && {}; {body}", history.guard());
            body = format!("s.forall_value(|{}| {{ {typed} }})", history.variable);
        }
        for (variable, quantifier) in [("k", "forall_value"), ("m", "forall")] {
            if rust::mentions(condition, variable) {
                body = format!("{system}.{quantifier}(|{variable}| {body})");
            }
        }
        rust::read(&format!(
            "fn heardof_atom_{number}({parameters}) -> bool {{ {system}.forall_pairs(|i, j| \
             {body}) }}"
        ))
        .ok()?
        .pop()
    };
    let mut functions: Vec<Option<SpecText>> =
        conditions.iter().enumerate().map(function).collect();
    for function in functions.iter_mut().flatten() {
        histories.iter().for_each(|history| _ = history.resolve(function));
    }
    keep_well_typed(algorithm, &mut functions);
    functions
}

/// Nearly all functions are well typed, so halving finds the others with few checks.
fn keep_well_typed(algorithm: &Algorithm, functions: &mut [Option<SpecText>]) {
    let present: Vec<SpecText> = functions.iter().flatten().cloned().collect();
    if present.is_empty() || Typed::new(&with(algorithm, &present)).is_ok() {
        return;
    }
    if let [only] = functions {
        *only = None;
    } else {
        let (first, second) = functions.split_at_mut(functions.len() / 2);
        [first, second].into_iter().for_each(|half| keep_well_typed(algorithm, half));
    }
}
