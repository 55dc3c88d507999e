//! Explains a refuted condition: the processes before and after, what is broken, and whether the
//! program takes the same step.
//!
//! Worked example, One-Third Rule with an invariant that is too weak:
//!
//! ```text
//! process  x  decision        hears
//! p0       0  Some(0)         {p0}
//! p1       1  None → Some(1)  {p1, p2}
//! broken: for i = p0, j = p1, where has_decision′(i), has_decision′(j): decision′(p0) = decision′(p1)  (0 = 1)
//! ```
//!
//! A field that no formula of the condition mentions can be anything, and is not shown.

mod choices;
mod given;
mod numbered;
mod phases;
mod read;
mod replay;
mod scale;

pub use phases::{Episode, Story};
pub use replay::witness::{Act, Witness, starts_initially, witness};
pub use replay::{Replay, is_forged_overflow, replay};

use crate::condition::{Condition, Problem};
use crate::finite::Model;
use crate::finite::broken::{self, Broken};
use crate::limit;
use crate::lower::record::{LARGE, Nested, Reserved};
use crate::notation::field_label;
use crate::origin::Origin;
use crate::pieces::goals;
use crate::prove::limits;
use crate::term::{Role, Sort, Term, Wording};
use choices::Chosen;
use given::Given;
use heardof_core::ir::Algorithm;
use heardof_core::ir::adversary::{Extension, is_hidden};
use read::Reader;
use scale::Scale;
use std::collections::BTreeSet;
use std::time::Duration;

/// What a refutation shows.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Explanation {
    /// What does not depend on a process: `n`, `phase`, parameters, the coordinator.
    pub constants: Vec<(String, String)>,
    /// The names of the constants whose value is a table of several values.
    pub tabulated: Vec<String>,
    /// A heading and a row for each process.
    pub table: Vec<Vec<String>>,
    /// For a condition over whole phases: what reports show in place of the table and `broken`.
    pub story: Option<Story>,
    /// The part of the goal that is false, or why it could not be found.
    pub broken: Result<Broken, String>,
    /// Fields of the state that decide what the condition does, and that no invariant assumed in it
    /// mentions.
    pub unmentioned: Vec<String>,
    /// Pairs of fields that decide what the condition does, one of them in its goal, and that no
    /// part of an invariant mentions together.
    pub unrelated: Vec<(String, String)>,
    /// The invariants assumed.
    pub invariants: Vec<String>,
}

/// Explains a counterexample to a condition. The search for the broken part of the goal ends after
/// `timeout`, as time on an idle machine.
pub fn explain(
    problem: &Problem,
    algorithm: &Algorithm,
    condition: &Condition,
    model: &Model,
    timeout: Duration,
) -> Explanation {
    let model = &*numbered::numbered(&problem.terms, model);
    let reader = Reader { terms: &problem.terms, model };
    let broken = match limit::within(limits(timeout, Duration::ZERO), || {
        broken::broken(&problem.terms, model, condition.goal)
    }) {
        Ok(Ok(Some(broken))) => Ok(broken),
        Ok(Ok(None)) => Err("the goal holds".into()),
        Ok(Err(why)) => Err(why.to_string()),
        Err(exceeded) => Err(exceeded.to_string()),
    };
    let assumed = |h: &&crate::condition::Hypothesis| matches!(h.origin(), Origin::Invariant(_));
    let invariants: Vec<Term> =
        condition.hypotheses.iter().filter(assumed).map(|h| h.formula).collect();
    let uses = Uses::new(problem, algorithm, condition, &invariants);
    let (constants, tabulated) = constants(reader, algorithm);
    let mut explanation = Explanation {
        constants,
        tabulated,
        table: table(reader, algorithm),
        story: phases::story(reader, algorithm, condition),
        broken,
        unmentioned: uses.unmentioned(),
        unrelated: uses.unrelated(),
        invariants: condition
            .hypotheses
            .iter()
            .filter_map(|h| h.origin().invariant())
            .map(String::from)
            .collect(),
    };
    if explanation.story.is_some() {
        explanation.constants.retain(|(name, _)| phases::is_of_source(reader, name));
    }
    if let Some(scale) = Scale::of(&problem.terms, model) {
        explanation.constants.retain(|(name, _)| name != LARGE);
        let texts = explanation
            .constants
            .iter_mut()
            .map(|(_, value)| value)
            .chain(explanation.table.iter_mut().flatten());
        texts.for_each(|text| *text = scale.text(text));
        explanation.broken.iter_mut().for_each(|broken| scale.translate(broken));
    }
    explanation
}

/// Whether a symbol says nothing that the names of processes and numbers do not.
fn is_reserved(name: &str) -> bool {
    Reserved::all().any(|reserved| reserved.name() == name) || Nested::named(name).is_some()
}

/// What is no function of a process, and no part of a field.
/// [`Explanation::constants`] and [`Explanation::tabulated`].
fn constants(reader: Reader<'_>, algorithm: &Algorithm) -> (Vec<(String, String)>, Vec<String>) {
    let of_fields: BTreeSet<String> = algorithm
        .fields
        .iter()
        .flat_map(|field| Reader::symbols(field.name, &field.sort))
        .collect();
    let wording = Wording { primes: true, ..Wording::default() };
    let mut out = vec![("n".to_string(), reader.model.n.to_string())];
    let mut tabulated = vec![];
    let given = Given::all(reader, algorithm);
    let mut of_given: BTreeSet<String> = given.iter().flat_map(Given::symbols).collect();
    let extension = Extension::of(algorithm);
    of_given.extend(chosen(reader, algorithm, extension.as_ref()).flat_map(|step| step.symbols()));
    out.extend(given.iter().flat_map(|given| given.constants(reader)));
    for (fun, table) in &reader.model.tables {
        let symbol = reader.terms.symbol(*fun);
        match symbol.arguments.as_slice() {
            _ if of_given.contains(&symbol.name) => {}
            // Each use of a constant process may have its own symbol, with arguments.
            _ if let Some(name) = reader.terms.constant_name(*fun) => {
                let value = table.values().next().filter(|_| out.iter().all(|(n, _)| n != name));
                let value = value.map(|p| reader.model.element(reader.terms, symbol.result, p));
                out.extend(value.map(|value| (name.to_string(), value)));
            }
            [] => {
                let value = table
                    .values()
                    .next()
                    .map(|value| reader.model.element(reader.terms, symbol.result, value));
                out.extend(value.map(|value| (wording.symbol(&symbol.name), value)));
            }
            [Sort::Process] => {}
            [Sort::Process, ..]
                if of_fields.contains(symbol.name.trim_end_matches('_'))
                    && symbol.role != Role::Aggregate => {}
            _ if is_reserved(&symbol.name) => {}
            _ => {
                let entries = reader.model.entries(reader.terms, *fun, table);
                let name = wording.symbol(&symbol.name);
                if entries.exceptions.is_empty() {
                    // The value is the same everywhere.
                    out.push((name, entries.usual.unwrap_or_default()));
                } else {
                    tabulated.push(name.clone());
                    out.push((name, entries.to_string()));
                }
            }
        }
    }
    (out, tabulated)
}

/// How often a name is primed in a condition over several rounds.
const MOST_COPIES: usize = 17;

/// What the adversary chooses in each step, if the algorithm is extended.
fn chosen<'a>(
    reader: Reader<'a>,
    algorithm: &'a Algorithm,
    extension: Option<&'a Extension>,
) -> impl Iterator<Item = Chosen<'a>> {
    let of_step = move |step| Some(Chosen { reader, algorithm, extension: extension?, step });
    (0..MOST_COPIES).filter_map(of_step)
}

/// A row for each process: fields from copy to copy, then its heard-of set, then its other symbols.
fn table(reader: Reader<'_>, algorithm: &Algorithm) -> Vec<Vec<String>> {
    let mut rows = vec![vec!["process".to_string()]];
    rows.extend((0..reader.model.n).map(|p| vec![format!("p{p}")]));
    let mut shown: BTreeSet<String> = BTreeSet::new();
    for field in &algorithm.fields {
        let symbols = Reader::symbols(field.name, &field.sort);
        let primes: Vec<String> = (0..MOST_COPIES).map(|copy| "_".repeat(copy)).collect();
        let said = |prime: &&String| {
            symbols.iter().any(|name| reader.symbol(&format!("{name}{prime}")).is_some())
        };
        let copies: Vec<&String> = primes.iter().filter(said).collect();
        shown.extend(copies.iter().flat_map(|prime| {
            symbols.iter().map(move |name| Reserved::avoided(&format!("{name}{prime}")))
        }));
        if copies.is_empty() {
            continue;
        }
        // A goal about the state after the round alone says nothing of the one before.
        let first = copies[0].len();
        rows[0].push(format!("{}{}", field_label(algorithm, field.name), "′".repeat(first)));
        for (p, row) in rows[1..].iter_mut().enumerate() {
            let mut values: Vec<String> = copies
                .iter()
                .map(|prime| {
                    reader.text(
                        field.name,
                        prime,
                        &field.sort,
                        &[crate::finite::Element::Member(p as u32)],
                    )
                })
                .collect();
            values.dedup();
            // A Byzantine process has no state.
            let faulty = reader.is_faulty(heardof_core::Pid::new(p));
            row.push(if faulty { "–".into() } else { values.join(" → ") });
        }
    }
    let all_given = Given::all(reader, algorithm);
    // The roles are listed among the constants.
    shown.extend(all_given.iter().filter(|given| given.is_roles()).flat_map(Given::symbols));
    for given in all_given.into_iter().filter(|given| given.processes == 1) {
        shown.extend(given.symbols());
        (0..).zip(&mut rows[1..]).for_each(|(p, row)| row.push(given.text(reader, &[p])));
        rows[0].push(given.name);
    }
    let extension = Extension::of(algorithm);
    for step in chosen(reader, algorithm, extension.as_ref()) {
        shown.extend(step.symbols());
        for column in step.columns() {
            rows.iter_mut().zip(column).for_each(|(row, cell)| row.push(cell));
        }
    }
    let wording = Wording { primes: true, ..Wording::default() };
    for (fun, table) in &reader.model.tables {
        let symbol = reader.terms.symbol(*fun);
        if symbol.arguments != [Sort::Process]
            || shown.contains(&symbol.name)
            || is_reserved(&symbol.name)
            || reader.terms.constant_name(*fun).is_some()
        {
            continue;
        }
        let name = wording.symbol(&symbol.name);
        rows[0].push(match name.strip_prefix("HO") {
            Some(primes) if symbol.role == Role::Given => format!("hears{primes}"),
            _ => name,
        });
        let cells =
            table.values().map(|value| reader.model.element(reader.terms, symbol.result, value));
        rows[1..].iter_mut().zip(cells).for_each(|(row, cell)| row.push(cell));
    }
    rows
}

/// Where the fields of the state occur in a condition.
struct Uses {
    /// The fields that the goal or the round mentions.
    used: Vec<String>,
    /// Those that the goal mentions.
    aimed: Vec<String>,
    /// For each part of an invariant those that it mentions.
    parts: Vec<Vec<String>>,
}

impl Uses {
    fn new(
        problem: &Problem,
        algorithm: &Algorithm,
        condition: &Condition,
        invariants: &[Term],
    ) -> Uses {
        let mut terms = problem.terms.clone();
        let parts: Vec<Term> =
            invariants.iter().flat_map(|&invariant| goals(&mut terms, invariant)).collect();
        let fields = |formulas: &[Term]| -> Vec<String> {
            let symbols = terms.occurring(formulas).into_iter().map(|fun| terms.symbol(fun));
            let names: BTreeSet<String> =
                symbols.map(|symbol| symbol.name.trim_end_matches('_').to_string()).collect();
            let found = algorithm.fields.iter().filter(|f| {
                Reader::symbols(f.name, &f.sort).iter().any(|name| names.contains(name))
            });
            // No invariant can mention a hidden field.
            found.map(|field| field.name.to_string()).filter(|name| !is_hidden(name)).collect()
        };
        // A goal before the round is about what the invariants say; one after it, about what the
        // round reads.
        let rounds = condition
            .hypotheses
            .iter()
            .filter(|h| matches!(h.origin(), Origin::Round(_) | Origin::Kernel))
            .map(|h| h.formula);
        Uses {
            used: fields(&rounds.chain([condition.goal]).collect::<Vec<_>>()),
            aimed: fields(&[condition.goal]),
            parts: parts.iter().map(|&part| fields(&[part])).collect(),
        }
    }
    fn unmentioned(&self) -> Vec<String> {
        self.used
            .iter()
            .filter(|field| !self.parts.iter().any(|part| part.contains(field)))
            .cloned()
            .collect()
    }
    fn unrelated(&self) -> Vec<(String, String)> {
        let pairs = self.aimed.iter().flat_map(|a| self.used.iter().map(move |b| (a, b)));
        let wanted = |(a, b): &(&String, &String)| {
            (a < b || !self.aimed.contains(b))
                && a != b
                && !self.parts.iter().any(|part| part.contains(a) && part.contains(b))
        };
        pairs.filter(wanted).map(|(a, b)| (a.clone(), b.clone())).collect()
    }
}
