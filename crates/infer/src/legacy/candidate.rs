//! Candidates at boundaries, and algorithms that have them for invariants.

use crate::legacy::build::operation;
use crate::legacy::surface;
use crate::legacy::templates::TEMPLATES;
use crate::legacy::vocabulary::Vocabulary;
use crate::rust;
use heardof_core::ir::sorts::{self, SortError};
use heardof_core::ir::{Algorithm, Boundary, Expr, Function, SpecKind, SpecText};
use heardof_core::typed::Effects;
use std::collections::{BTreeMap, BTreeSet};

/// A formula that may be an invariant.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Candidate {
    /// Its name as a function.
    pub name: String,
    /// The number of its template in [`TEMPLATES`].
    pub template: usize,
    /// What it says of a system `s`.
    pub formula: Expr,
}

/// A candidate before a round: its number, and the number of the round.
pub type Item = (usize, usize);

/// All instances of all templates; of equal formulas the first. A name that the specification has
/// already gets a tail.
#[inline]
pub fn candidates(bare: &Algorithm, words: &Vocabulary) -> Vec<Candidate> {
    let mut out: Vec<Candidate> = vec![];
    for (template, shape) in TEMPLATES.iter().enumerate() {
        for (name, formula) in shape.fill(words) {
            if !out.iter().any(|c| c.formula == formula) {
                let taken = bare.spec(&name).is_some() || bare.function(&name).is_some();
                let name = if taken { format!("{name}_inferred") } else { name };
                out.push(Candidate { name, template, formula });
            }
        }
    }
    out
}

/// What a formula costs: its nodes, and a surcharge for every cardinality, which is the hardest
/// thing to prove with. Of two formulas that do the same the cheaper one is taken.
#[inline]
pub fn cost(formula: &Expr) -> usize {
    let mut cost = 0;
    formula.walk(&mut |e| {
        let counts = operation(e).is_some_and(|op| op.effects().contains(Effects::COUNTS));
        cost += if counts { COUNTING } else { 1 };
    });
    cost
}

/// The cost of a cardinality.
const COUNTING: usize = 40;

/// Whether a function of the specification argues rather than demands: those are taken out before
/// anything is inferred.
#[inline]
fn argues(kind: &SpecKind) -> bool {
    matches!(
        kind,
        SpecKind::Invariant(_)
            | SpecKind::Lemma { .. }
            | SpecKind::Liveness { .. }
            | SpecKind::Progress { .. }
            | SpecKind::Termination
    )
}

/// The algorithm without invariants and without liveness.
#[inline]
pub fn bare(a: &Algorithm) -> Algorithm {
    let mut a = a.clone();
    a.specs.retain(|s| !argues(&s.kind));
    a
}

/// The name of an item as an invariant.
#[inline]
pub fn name_of((candidate, round): Item) -> String {
    format!("c{candidate}r{round}")
}

/// The item of this name.
#[inline]
pub fn item_of(name: &str) -> Option<Item> {
    let (candidate, round) = name.strip_prefix('c')?.split_once('r')?;
    Some((candidate.parse().ok()?, round.parse().ok()?))
}

/// The algorithm with these items for invariants, each before its round only; without `properties`,
/// nothing is demanded.
///
/// # Errors
/// A template whose formula has no sort here: a defect of the template.
#[inline]
pub fn with_items(
    bare: &Algorithm,
    candidates: &[Candidate],
    items: impl IntoIterator<Item = Item>,
    properties: bool,
) -> Result<Algorithm, SortError> {
    let mut a = bare.clone();
    a.specs.retain(|s| properties || s.kind != SpecKind::Property);
    for item in items {
        let boundary = Boundary::Before(vec![bare.rounds[item.1].name.clone()]);
        a.specs.push(invariant(name_of(item), boundary, candidates[item.0].formula.clone()));
    }
    sorts::infer(&mut a)?;
    Ok(a)
}

/// A specification function over one state.
#[inline]
fn invariant(name: String, boundary: Boundary, formula: Expr) -> SpecText {
    let function = Function { name, params: vec!["s".into()], body: Ok(formula) };
    rust::spec_text(SpecKind::Invariant(boundary), function)
}

/// Items as a person would write them: one function for each formula, with all its boundaries.
#[inline]
pub fn merged(bare: &Algorithm, candidates: &[Candidate], items: &BTreeSet<Item>) -> Vec<SpecText> {
    let mut rounds: BTreeMap<usize, Vec<usize>> = BTreeMap::new();
    items.iter().for_each(|(c, k)| rounds.entry(*c).or_default().push(*k));
    let all = bare.rounds.len();
    let boundary = |rounds: &[usize]| match rounds {
        [0] => Boundary::Phase,
        rounds if rounds.len() == all => Boundary::Always,
        rounds => Boundary::Before(rounds.iter().map(|k| bare.rounds[*k].name.clone()).collect()),
    };
    let function = |(c, rounds): (usize, Vec<usize>)| {
        invariant(candidates[c].name.clone(), boundary(&rounds), candidates[c].formula.clone())
    };
    rounds.into_iter().map(function).collect()
}

/// A specification function as source, with its mark.
#[inline]
pub fn source(spec: &SpecText) -> String {
    let mark = match &spec.kind {
        SpecKind::Invariant(Boundary::Phase) => "#[invariant]".to_string(),
        SpecKind::Invariant(Boundary::Always) => "#[invariant(always)]".into(),
        SpecKind::Invariant(Boundary::Before(rounds)) => {
            format!("#[invariant(before({}))]", rounds.join(", "))
        }
        _ => String::new(),
    };
    let body = spec.function.body.as_ref().map_or_else(Clone::clone, |it| surface::body(it, 4));
    format!("{mark}\npub fn {}(s: &System<Self>) -> bool {{\n{body}\n}}", spec.name)
}
