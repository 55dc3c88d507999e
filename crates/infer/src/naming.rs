//! Clauses as functions that a person can read: implications under quantifiers, with names made of
//! their words.
//!
//! Example: `!s[i].vote.is_some() || i == s.coordinator()` becomes `coordinator_if_vote`, with the
//! body `s.forall(|i| implies(s[i].vote.is_some(), i == s.coordinator()))`.

mod layout;

use crate::atoms::{Atom, Kind, Span};
use crate::rows::Literal;
use crate::rust;
use crate::term::{BODY, I, IGNORED, J, K, M, NEW, OLD, S, Term, forall_pairs, path};
use heardof_core::describe::snake_case;
use heardof_core::ir::Algorithm;
use heardof_core::ir::components::written_name;
use layout::Body;
use std::collections::BTreeSet;

/// A name has further words only while it is shorter than this.
const NAME_LENGTH: usize = 40;
/// The variables of a clause, in the order in which it uses them.
const PROCESSES: [Term; 3] = [I, J, M];

/// An inferred invariant, lemma or progress predicate.
#[derive(Clone, Debug)]
pub struct Function {
    /// Its name.
    pub name: String,
    /// Formatted Rust for a `#[spec]` block, with its mark.
    pub source: String,
    /// What it says, on one line.
    pub(crate) body: String,
}

/// A function for each clause, which is about these rounds. The names differ from each other, and
/// from all in `algorithm`.
pub(crate) fn functions(
    algorithm: &Algorithm,
    atoms: &[Atom],
    span: Span,
    clauses: &[(&[Literal], BTreeSet<usize>)],
) -> Vec<Function> {
    let with_mark = |(literals, rounds): &(&[Literal], BTreeSet<usize>)| {
        // A mark names a component as a whole, so the proof may refute the clause in a further round.
        let mut rounds: Vec<&str> =
            rounds.iter().map(|round| written_name(&algorithm.rounds[*round].name)).collect();
        rounds.dedup();
        (literals.to_vec(), mark(algorithm, span, &rounds))
    };
    marked(algorithm, atoms, span, clauses.iter().map(with_mark).collect())
}

/// The same with a progress predicate for each literal, which has this stage.
pub(crate) fn progress(
    algorithm: &Algorithm,
    atoms: &[Atom],
    literals: &[(Literal, usize)],
) -> Vec<Function> {
    let with_mark = |(literal, stage): &(Literal, usize)| {
        (vec![*literal], format!("progress(stage = {stage})"))
    };
    marked(algorithm, atoms, Span::State, literals.iter().map(with_mark).collect())
}

fn marked(
    algorithm: &Algorithm,
    atoms: &[Atom],
    span: Span,
    clauses: Vec<(Vec<Literal>, String)>,
) -> Vec<Function> {
    let mut taken: BTreeSet<String> =
        algorithm.all_functions().map(|function| function.name.clone()).collect();
    let function = |(literals, mark): (Vec<Literal>, String)| {
        let clause = Clause::new(atoms, &literals);
        let stem = clause.name();
        let numbered = (2..).map(|number| format!("{stem}_{number}"));
        let is_free = |name: &String| rust::member(name) == *name && !taken.contains(name);
        let mut names = std::iter::once(stem.clone()).chain(numbered);
        let name = names.find(is_free).expect("there are infinitely many names");
        taken.insert(name.clone());
        let body = clause.body(span);
        let whole = body.whole();
        let systems = if span == Span::State { vec![S] } else { vec![OLD, NEW] };
        let parameter = |system: &Term| {
            format!("{}{system}: &System<Self>", if whole.mentions(system) { "" } else { "_" })
        };
        let parameters = Vec::from_iter(systems.iter().map(parameter));

        let source = match literals[..] {
            [only] if let Some(property) = &atoms[only.atom].property => {
                layout::copy(&mark, &name, property)
            }
            _ => layout::function(&mark, &name, &parameters, &body),
        };
        Function { source, body: whole.to_string(), name }
    };
    clauses.into_iter().map(function).collect()
}

/// What a clause says, on one line.
pub(crate) fn body(atoms: &[Atom], span: Span, literals: &[Literal]) -> String {
    Clause::new(atoms, literals).body(span).whole().to_string()
}

fn mark(algorithm: &Algorithm, span: Span, rounds: &[&str]) -> String {
    // A round may occur several times in a phase.
    let is_everywhere =
        algorithm.rounds.iter().all(|round| rounds.contains(&written_name(&round.name)));
    match span {
        Span::Step if is_everywhere => "lemma".into(),
        Span::Step => format!("lemma(rounds({}))", rounds.join(", ")),
        Span::State if algorithm.rounds.len() == 1 => "invariant".into(),
        Span::State if is_everywhere => "invariant(always)".into(),
        Span::State => format!("invariant(before({}))", rounds.join(", ")),
    }
}

/// A clause as an implication.
struct Clause<'a> {
    /// The atom whose collection the key ranges over.
    guard: Option<&'a Atom>,
    premises: Vec<&'a Atom>,
    /// Each with the index of its sign.
    conclusions: Vec<(&'a Atom, usize)>,
}

impl<'a> Clause<'a> {
    fn new(atoms: &'a [Atom], literals: &[Literal]) -> Clause<'a> {
        let signed = |literal: &Literal| (&atoms[literal.atom], usize::from(literal.positive));
        let mut literals = Vec::from_iter(literals.iter().map(signed));
        let guard = literals.iter().position(|(atom, sign)| atom.binder.is_some() && *sign == 0);
        let guard = guard.map(|position| literals.remove(position).0);
        let is_premise =
            |(atom, sign): &(&Atom, usize)| *sign == 0 && atom.kind != Kind::Comparison;
        let (mut premises, mut conclusions): (Vec<_>, Vec<_>) =
            literals.into_iter().partition(is_premise);
        if conclusions.is_empty() {
            conclusions.extend(premises.pop());
        }
        let premises = premises.into_iter().map(|(atom, _)| atom).collect();
        Clause { guard, premises, conclusions }
    }

    fn body(&self, span: Span) -> Body {
        let system = if span == Span::State { S } else { OLD };
        let literal = |(atom, sign): &(&Atom, usize)| match sign {
            0 => atom.term.negated(),
            _ => atom.term.clone(),
        };
        let premises = self.premises.iter().map(|atom| atom.term.clone()).collect();
        let conclusions = self.conclusions.iter().map(literal).collect();
        let mut body = Body { wrappers: vec![], premises, conclusions };
        if let Some(Atom { binder: Some(binder), message, subjects, .. }) = self.guard {
            let variable = if message.is_some() { path(&subjects[0]) } else { K };
            body.wrap(&match body.whole().mentions(&variable) {
                true => binder.clone(),
                false => binder.replace(&K.reference(), &IGNORED).replace(&variable, &IGNORED),
            });
        }

        let whole = body.whole();
        let used = Vec::from_iter(PROCESSES.into_iter().filter(|process| whole.mentions(process)));
        used.iter().zip(PROCESSES).for_each(|(process, name)| body.rename(process, &name));
        if used.len() == 3 {
            body.wrap(&system.with("forall", &M, &BODY));
        }
        match used.len() {
            0 => {}
            1 => body.wrap(&system.with("forall", &I, &BODY)),
            _ => body.wrap(&forall_pairs(&I, &J, &BODY).replace(&S, &system)),
        }

        for definition in self.conclusions.iter().filter_map(|(atom, _)| atom.definition.as_ref()) {
            if !body.wrappers.contains(definition) {
                body.wrap(definition);
            }
        }
        body
    }

    fn name(&self) -> String {
        let concluded: Vec<&String> =
            self.conclusions.iter().flat_map(|(atom, _)| &atom.subjects).collect();
        // That an option has a value goes without saying if the conclusion speaks of this value.
        let is_telling = |atom: &&&Atom| {
            atom.kind != Kind::Presence
                || !concluded.iter().any(|subject| subject.starts_with(&atom.subjects[0]))
        };
        let premises =
            self.guard.iter().chain(&self.premises).filter(is_telling).map(|atom| &atom.words[1]);
        let conclusions = self.conclusions.iter().map(|(atom, sign)| &atom.words[*sign]);
        let joints = |first, later| std::iter::once(first).chain(std::iter::repeat(later));
        let conclusions = joints("", "_or_").zip(conclusions);
        let premises = joints("_if_", "_and_").zip(premises);
        let (mut name, mut used) = (String::new(), BTreeSet::new());
        for (joint, word) in conclusions.chain(premises) {
            if name.len() < NAME_LENGTH && used.insert(word) {
                name = format!("{name}{joint}{word}");
            }
        }
        let words: Vec<String> =
            name.split('_').filter(|word| !word.is_empty()).map(snake_case).collect();
        if words.is_empty() { "unreachable".into() } else { words.join("_") }
    }
}
