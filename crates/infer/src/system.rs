//! An algorithm as formulas, with the atoms that are of use for it.
//!
//! An atom is dropped if it is ill typed, may be undefined, relates numbers of different
//! dimensions, or has the formula of an earlier one.

#[cfg(test)]
mod tests;

use crate::atoms::{Atom, Breadth, Scope, Span, Tier, atoms, halted};
use crate::budget::Budget;
use crate::finite::{Dimensions, Instance, Size};
use crate::rows::{Grammar, Key, Literal};
use crate::rust;
use heardof_check::run::role_sizes;
use heardof_core::ir::{Algorithm, SpecText};
use heardof_core::typed::Typed;
use heardof_lean::LeanSort;
use heardof_prove::lower::open::{Open, OpenAtom, open};
use heardof_prove::slice::counts_values;
use heardof_prove::term::{Sort, Term, TermNode};
use std::collections::BTreeSet;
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
    /// How each atom uses the key.
    keys: Vec<Key>,
    pub dimensions: Dimensions,
    /// That i has halted, and that j has, as far as these are atoms.
    pub halted: Vec<(&'static str, Literal)>,
    /// That some number among the parameters is not 0, for each of them.
    nonzero: Vec<Term>,
    /// The fewest processes among which each role has two.
    contended: i64,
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
        let dimensions = Dimensions::of(&open);
        let mut seen = BTreeSet::new();
        let is_useful = |atom: &Atom, formula: Term| {
            !matches!(open.terms.node(formula), TermNode::Bool(_))
                && dimensions.admit(&open.terms, formula, atom.is_generic)
        };
        let lowered = atoms
            .into_iter()
            .zip(&open.atoms)
            .filter_map(|(atom, formulas)| Some((atom, (*formulas)?)));
        let kept = lowered.filter(|(atom, formulas)| {
            let formula = formulas.before.unwrap_or(formulas.after[0]);
            is_useful(atom, formula) && (seen.insert(formula) || atom.binder.is_some())
        });
        let (atoms, formulas): (Vec<Atom>, Vec<_>) =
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
        let keys = keys(&open, &dimensions, &atoms);
        let contended = role_sizes(algorithm, &[]).contended() as i64;
        Ok(System { open, atoms, breadth, keys, dimensions, halted, nonzero, contended })
    }

    /// The small systems in ascending order: up to five processes, and the first larger ones in
    /// which a further parameter, such as the number of faults, can be positive.
    pub fn instances(&self) -> Vec<Instance<'_>> {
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
        has_room.then(|| Instance::new(&self.open, &self.dimensions, size).ok())?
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
            keys: self.keys.clone(),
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
    let function = |(number, condition): (usize, &String)| {
        let mut body = condition.clone();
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
