//! An algorithm as formulas, with the atoms that are of use for it.
//!
//! An atom is dropped if it is ill typed, may be undefined, relates numbers of different
//! dimensions, or has the formula of an earlier one.

use crate::atoms::{Atom, Span, Tier, atoms, halted};
use crate::finite::{Dimensions, Instance, Size};
use crate::rows::{Grammar, Literal};
use crate::rust;
use heardof_core::ir::{Algorithm, SpecText};
use heardof_core::typed::Typed;
use heardof_lean::LeanSort;
use heardof_prove::lower::open::{Open, open};
use heardof_prove::slice::counts_values;
use heardof_prove::term::{Sort, Term, TermNode};
use std::collections::BTreeSet;

/// The most atoms that are lowered. The dearest are the first to go.
const MAX_ATOMS: usize = 5000;
/// The most processes of a small system.
pub(crate) const MAX_PROCESSES: i64 = 8;

pub(crate) struct System {
    /// Each of its atoms has a formula.
    pub open: Open,
    pub atoms: Vec<Atom>,
    pub dimensions: Dimensions,
    /// That i has halted, and that j has, as far as these are atoms.
    pub halted: Vec<(&'static str, Literal)>,
    /// That some number among the parameters is not 0, for each of them.
    nonzero: Vec<Term>,
}

impl System {
    /// # Errors
    /// Why the algorithm has no formulas.
    pub fn new(algorithm: &Algorithm, span: Span) -> Result<System, String> {
        let typed = Typed::new(algorithm).map_err(|error| error.to_string())?;
        let is_valid = |conditions: &[String]| {
            functions(algorithm, conditions, Span::State).iter().map(Option::is_some).collect()
        };
        let mut atoms = atoms(&typed, &open(algorithm, 0)?, span, &is_valid);
        if atoms.len() > MAX_ATOMS {
            atoms.lean_sort_by_key(|atom| {
                atom.costs.iter().flatten().map(|(cost, tier)| (*tier, *cost)).min()
            });
            atoms.truncate(MAX_ATOMS);
        }
        let texts: Vec<String> = atoms.iter().map(Atom::closed).collect();
        let read = atoms.into_iter().zip(functions(algorithm, &texts, span));
        let (atoms, functions): (Vec<Atom>, Vec<SpecText>) =
            read.filter_map(|(atom, function)| Some((atom, function?))).unzip();
        let mut open = open(&with(algorithm, &functions), atoms.len())?;
        let dimensions = Dimensions::of(&open);
        let mut seen = BTreeSet::new();
        let is_useful = |formula: Term| {
            !matches!(open.terms.node(formula), TermNode::Bool(_))
                && dimensions.admit(&open.terms, formula)
        };
        let lowered = atoms
            .into_iter()
            .zip(&open.atoms)
            .filter_map(|(atom, formulas)| Some((atom, (*formulas)?)));
        let kept = lowered.filter(|(atom, formulas)| {
            let formula = formulas.before.unwrap_or(formulas.after[0]);
            is_useful(formula) && (seen.insert(formula) || atom.binder.is_some())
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
        Ok(System { open, atoms, dimensions, halted, nonzero })
    }

    /// The small systems in ascending order: up to five processes, and the first larger ones in
    /// which a further parameter, such as the number of faults, can be positive.
    pub fn instances(&self) -> Vec<Instance<'_>> {
        let sizes: &[(i64, i64)] = if self.dimensions.has_keys() {
            &[(1, 2), (2, 2), (3, 2), (2, 3), (4, 1)]
        } else {
            &[(1, 1), (2, 1), (3, 1), (4, 1), (5, 1)]
        };
        let mut instances: Vec<Instance<'_>> =
            sizes.iter().filter_map(|&(n, longest)| self.instance(Size { n, longest })).collect();
        let mut zero = self.nonzero.clone();
        zero.retain(|formula| !instances.iter_mut().any(|instance| instance.admits(*formula)));
        let largest =
            instances.iter().map(|instance| instance.size.n).max().unwrap_or(MAX_PROCESSES);
        for n in largest + 1..MAX_PROCESSES {
            let Some(mut instance) =
                (!zero.is_empty()).then(|| self.instance(Size { n, longest: 1 })).flatten()
            else {
                break;
            };
            let before = zero.len();
            zero.retain(|formula| !instance.admits(*formula));
            instances.extend((zero.len() < before).then_some(instance));
        }
        instances
    }
    pub fn instance(&self, size: Size) -> Option<Instance<'_>> {
        Instance::new(&self.open, &self.dimensions, size).ok()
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
            keyed: self.atoms.iter().map(Atom::is_keyed).collect(),
            guards: (0..self.atoms.len())
                .filter(|atom| self.atoms[*atom].binder.is_some())
                .collect(),
            max_literals: if tier == Tier::Extended { 5 } else { 4 },
            banned: banned.to_vec(),
            exempt: self.halted.iter().map(|(_, literal)| *literal).collect(),
        }
    }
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
        let body = if rust::mentions(condition, "k") {
            format!("{system}.forall_value(|k| {condition})")
        } else {
            condition.clone()
        };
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
