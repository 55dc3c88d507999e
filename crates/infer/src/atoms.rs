//! The atoms of clauses: conditions on the processes i, j and perhaps m, and on a key k.
//!
//! A [`Recipe`] lists the *sources* of operands, such as fields, and the *families* of atoms that
//! are made of them, such as comparisons. To add a family, write a function like `wholes` in
//! `atoms/comparisons.rs`, and list it in [`FAMILIES`] or in one recipe. An atom that is ill typed or
//! has no formula is dropped later.
//!
//! A literal has a [`Tier`] and a cost, which is low for what people write and the prover proves
//! easily: about 10 for a comparison, 20 for a count, and 40 for a whole property.

mod bounds;
mod collections;
mod comparisons;
mod conjunctions;
mod design;
mod images;
mod laws;
mod messages;
mod operand;
mod phrases;
mod processes;
mod program;
mod relation;
mod roles;
mod sorts;
mod threshold;
mod usage;
mod vocabulary;

pub(crate) use crate::probes::Span;
pub(crate) use vocabulary::halted;

use crate::histories::History;
use crate::probes::functions;
use crate::survey::Survey;
use crate::term::{BODY, I, J, K, M, NEW, Node, OLD, Q, S, Term, path, state};
use crate::written::Property;
use bounds::Constants;
use heardof_core::Sort;
use heardof_core::typed::Typed;
use heardof_prove::lower::open::Open;
use operand::{Operand, Root};
use processes::{constants, lasting, named, stored};
use rustc_hash::FxHashSet;
use sorts::{Keys, Sorts};
use std::rc::Rc;
use threshold::Threshold;
use vocabulary::{Vocabulary, globals, initial_states, inputs, predicates, states, variables};
use {phrases::phrases, vocabulary::members, vocabulary::roles};

/// The most operands. Atoms grow with their square.
const MAX_OPERANDS: usize = 96;

/// A property costs more than a short clause, which is easier to prove.
const PROPERTY_COST: u32 = 40;

type Source = fn(&Vocabulary<'_>) -> Vec<Operand>;
type Family = fn(&mut Generator, &Placed);

/// Which atoms a pass has.
pub(crate) struct Recipe {
    keys: Keys,
    /// The highest that it needs.
    tier: Tier,
    /// Each sees the operands of the earlier ones.
    sources: &'static [&'static [Source]],
    place: fn(&mut Generator, Vocabulary<'_>) -> Placed,
    families: &'static [&'static [Family]],
}

/// What all passes without long runs have, and the lemmas too.
const SOURCES: &[Source] = &[states, initial_states, variables, globals, roles, constants];
const FAMILIES: &[Family] = &[Generator::quantifiers, Generator::wholes];

/// Those that the types suggest, for two processes and for those that the program names.
pub(crate) const TYPES: Recipe = Recipe {
    keys: Keys::Plain,
    tier: Tier::Extended,
    sources: &[SOURCES, &[named]],
    place: Generator::place_all,
    families: &[&[Generator::relations], FAMILIES],
};

/// Also the expressions of the program, processes with stored ids, and counts of conjunctions.
pub(crate) const PROGRAM: Recipe = Recipe {
    sources: &[SOURCES, &[predicates, phrases, named, stored]],
    families: &[&[Generator::relations], FAMILIES, &[Generator::conjunctions]],
    ..TYPES
};

/// Those of the types and the expressions, for three processes. The third can be any named one.
pub(crate) const TRIPLES: Recipe = Recipe {
    sources: &[SOURCES, &[predicates, phrases]],
    families: &[&[Generator::relations_of_three], FAMILIES],
    ..TYPES
};

/// Also those about old messages, roles and timers. They need a [`Survey`].
pub(crate) const DESIGN: Recipe = Recipe {
    keys: Keys::Nested,
    tier: Tier::Inputs,
    sources: &[
        &[states, inputs, variables, globals, members],
        &[|it| lasting(it.typed), predicates, phrases, named],
    ],
    place: Generator::place_by_usage,
    families: &[
        &[Generator::relations, Generator::idle_tests, Generator::bounds],
        &[|it, placed| it.sums(&placed.subjects, &placed.both), Generator::whole_relations],
        &[Generator::messages, Generator::events, Generator::maxima, Generator::quorums],
    ],
};

/// The operands with processes in the place of `@` and `$`: what families make atoms of.
#[derive(Default)]
struct Placed {
    /// Still with `@` and `$`.
    operands: Vec<Operand>,
    /// Those of i and of j.
    both: Vec<Operand>,
    /// Those among them that an operand of q is compared with. The others give mirror images.
    subjects: Vec<Operand>,
    /// Those of a process q that an atom quantifies over or counts.
    of_q: Vec<Operand>,
    /// The rest is empty without a survey. These [are idle](usage) at i or j.
    idle: Vec<Operand>,
    /// The local times of i and j, which `both` lacks.
    times: Vec<Operand>,
    /// That a deadline of q outlasts one of i.
    deadlines: Vec<relation::Test>,
    /// `of_q`, and the entries of the ghost sequences of q.
    with_events: Vec<Operand>,
    histories: Vec<History>,
    roles: Vec<roles::Role>,
}

/// The search begins with few literals, and admits more for the goals that these do not prove.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(crate) enum Tier {
    Core,
    /// Also those about initial states.
    Inputs,
    Extended,
}

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Kind {
    /// That an option has a value, or a collection a key.
    Presence,
    /// Any other condition that reads well as a premise.
    Test,
    Comparison,
    /// A count that rounds can change. These are the hardest for the prover.
    Count,
    /// A bound on a number of values, which only lemmas have.
    Sizes,
}

/// Arrays have the negation of the atom first, and then the atom.
#[derive(Clone, Debug)]
pub(crate) struct Atom {
    pub term: Term,
    /// For the names of invariants.
    pub words: [String; 2],
    /// The names of its operands.
    pub subjects: Vec<String>,
    pub kind: Kind,
    /// Whether an operand has the sort of a type parameter.
    pub is_generic: bool,
    pub costs: [Cost; 2],
    /// If it says that a collection has the key: the quantifier over its keys, around `BODY`.
    pub binder: Option<Term>,
    /// If it uses a value that is the same for all processes: the definition of that, around
    /// `BODY`. It belongs outside of all quantifiers.
    pub definition: Option<Term>,
    /// If it compares the sizes of two sets: the statement about their elements that implies it.
    /// The search takes both together, and the prover gets a lemma for each.
    pub reason: Option<Term>,
    /// If it is a property, and so a whole clause.
    pub property: Option<Property>,
    /// If it speaks of an old message from i to j: the round of that.
    pub message: Option<usize>,
}

impl Atom {
    /// The atom as an expression of its own.
    pub(crate) fn closed(&self) -> Term {
        match (&self.reason, &self.definition) {
            (Some(reason), _) => reason.and(&self.term),
            (_, Some(definition)) => definition.replace(&BODY, &self.term),
            _ => self.term.clone(),
        }
    }
}

/// `None` if no clause has the literal.
type Cost = Option<(u32, Tier)>;

const fn core(cost: u32) -> Cost {
    Some((cost, Tier::Core))
}
const fn extended(cost: u32) -> Cost {
    Some((cost, Tier::Extended))
}

/// The sort of the variable k.
pub(crate) fn key_sort(typed: &Typed, recipe: &Recipe) -> Option<Sort> {
    Sorts::of(typed, recipe.keys).key().cloned()
}

/// Whether a round or the specification names a process by its id.
pub(crate) fn names_process(typed: &Typed) -> bool {
    !lasting(typed).is_empty()
}

/// Whether the adversary chooses the rate of a clock.
pub(crate) fn has_drift(typed: &Typed) -> bool {
    let bodies = program::bodies(typed, typed.all_functions());
    Constants::of(typed, &bodies, &Sorts::of(typed, Keys::Plain)).has_drift()
}

/// The atoms of an algorithm, whose lowering without atoms is `open`.
pub(crate) fn atoms(
    typed: &Typed,
    open: &Open,
    recipe: &Recipe,
    span: Span,
    properties: &[Property],
    survey: &mut Option<Survey>,
) -> Vec<Atom> {
    let vocabulary = vocabulary(typed, open, recipe);
    let scale = survey.as_ref().map(|it| it.scale().clone()).unwrap_or_default();
    let constants = Constants::of(typed, &vocabulary.bodies, &vocabulary.sorts);
    let mut generator = Generator {
        span,
        sorts: vocabulary.sorts.clone(),
        constants: Rc::new(constants.for_scale(&scale)),
        thresholds: threshold::thresholds(&typed.source, open),
        limits: threshold::limits(&typed.source, open),
        counted: images::counted_sorts(typed),
        is_benign: !open.symbols.is_byzantine && open.symbols.altered.is_none(),
        survey: survey.take(),
        atoms: vec![],
    };

    let placed = (recipe.place)(&mut generator, vocabulary);
    recipe.families.concat().iter().for_each(|family| family(&mut generator, &placed));
    let is_in_tier =
        |atom: &Atom| atom.costs.iter().flatten().any(|(_, tier)| *tier <= recipe.tier);
    generator.atoms.retain(is_in_tier);
    properties.iter().for_each(|property| generator.property(property));
    generator.images(&placed);

    for atom in generator.atoms.iter_mut().filter(|_| span == Span::Step) {
        let others = [&mut atom.binder, &mut atom.definition, &mut atom.reason];
        let terms = others.into_iter().flatten().chain([&mut atom.term]);
        terms.for_each(|term| *term = term.replace(&S, &OLD));
    }
    *survey = generator.survey;
    generator.atoms
}

/// The well-typed operands of all sources.
fn vocabulary<'a>(typed: &'a Typed, open: &'a Open, recipe: &Recipe) -> Vocabulary<'a> {
    let bodies = program::bodies(typed, typed.all_functions());
    let sorts = Sorts::of(typed, recipe.keys);
    let roles = roles::all(typed, &bodies, open);
    let mut all = Vocabulary { typed, open, bodies, sorts, roles, operands: vec![] };
    recipe.sources.concat().iter().for_each(|source| all.operands.extend(source(&all)));

    let probe = |operand: &Operand| match operand.at(&I, &J) {
        Operand { root: Root::Variable, .. } => path("true"),
        Operand { term, .. } => term.equals(&term),
    };
    let probes = Vec::from_iter(all.operands.iter().map(probe));
    let mut valid = functions(&typed.source, &probes, Span::State).into_iter();
    all.operands.retain(|_| valid.next().flatten().is_some());
    all
}

fn drop_largest(operands: &mut Vec<Operand>) {
    while operands.len() > MAX_OPERANDS {
        let largest = (0..operands.len()).max_by_key(|k| operands[*k].term.count(&|_| true));
        operands.remove(largest.expect("there are operands"));
    }
}

/// The operands for each of these pairs of processes, without repetitions.
fn placed(operands: &[Operand], pairs: &[[Term; 2]]) -> Vec<Operand> {
    distinct(pairs.iter().flat_map(|[own, other]| operands.iter().map(|it| it.at(own, other))))
}

fn distinct(operands: impl IntoIterator<Item = Operand>) -> Vec<Operand> {
    let mut seen = FxHashSet::default();
    operands.into_iter().filter(|operand| seen.insert(operand.term.clone())).collect()
}

/// The atoms so far, and what all families know of the algorithm.
struct Generator {
    span: Span,
    sorts: Sorts,
    constants: Rc<Constants>,
    thresholds: Vec<Threshold>,
    /// The thresholds for numbers of values, and the sorts of these values.
    limits: Vec<Threshold>,
    counted: Vec<Sort>,
    is_benign: bool,
    survey: Option<Survey>,
    atoms: Vec<Atom>,
}

impl Generator {
    fn survey(&mut self) -> &mut Survey {
        self.survey.as_mut().expect("a pass with this family has long runs")
    }

    fn place_all(&mut self, Vocabulary { mut operands, .. }: Vocabulary<'_>) -> Placed {
        drop_largest(&mut operands);
        let at = |own: Term, other| placed(&operands, &[[own.clone(), other], [own.clone(), own]]);
        let mut of_i = at(I, J);
        let mut of_j = at(J, I);
        of_j.retain(|it| it.mentions(&J));
        let mut of_q = at(Q, J);
        of_q.retain(|it| matches!(it.root, Root::State | Root::Initial) && it.mentions(&Q));

        if self.span == Span::Step {
            let is_changed =
                |it: &&Operand| it.root == Root::State || it.term == vocabulary::kernel_size();
            of_j.extend(Vec::from_iter(of_j.iter().filter(is_changed).map(Operand::after)));
            of_i.splice(..0, Vec::from_iter(of_i.iter().filter(is_changed).map(Operand::after)));
        }
        let both = distinct(of_i.iter().cloned().chain(of_j));
        // A clause about two processes has its mirror image. In a lemma they differ.
        let subjects = if self.span == Span::Step { both.clone() } else { of_i };
        Placed { operands, both, subjects, of_q, ..Placed::default() }
    }

    fn property(&mut self, property: &Property) {
        let term = Node::Written(property.atom.clone()).of(&[&S]);
        let word = format!("{}_holds", property.name);
        let atom = self.claim(Kind::Comparison, term, word, &[], core(PROPERTY_COST));
        atom.property = Some(property.clone());
    }

    /// Adds an atom whose negation no clause has. `of` are its operands.
    fn claim(
        &mut self,
        kind: Kind,
        term: Term,
        word: String,
        of: &[&Operand],
        cost: Cost,
    ) -> &mut Atom {
        self.add(kind, term, [String::new(), word], of, [None, cost]);
        self.atoms.last_mut().expect("it was just added")
    }

    /// Adds an atom. The words and the costs are those of its negation, and then its own.
    fn add(
        &mut self,
        kind: Kind,
        term: Term,
        words: [String; 2],
        of: &[&Operand],
        costs: [Cost; 2],
    ) {
        let count = |root| of.iter().filter(|operand| operand.root == root).count() as u32;
        let is_of_j_alone = term.mentions(&J) && !term.mentions(&I);
        let are_unrelated =
            matches!(of, [a, b] if a.dimension.zip(b.dimension).is_some_and(|(a, b)| a != b));
        let surcharge = 3 * count(Root::Initial)
            + 3 * u32::from(are_unrelated)
            + 2 * count(Root::Computed)
            + u32::from(is_of_j_alone)
            + 2 * u32::from(term.mentions(&M))
            + u32::from(term.mentions(&K));
        // A lemma about the new state of one process is the easiest to prove.
        let surcharge = surcharge + 8 * u32::from(term.mentions(&state(&J).replace(&S, &NEW)));

        // What follows from a fact about each successor takes an induction, which the prover lacks.
        let is_neighbour = |id: &&Operand| id.root == Root::Computed && id.sort == Sort::Pid;
        let least = match count(Root::Initial) {
            _ if of.iter().any(is_neighbour) => Tier::Extended,
            0 => Tier::Core,
            _ => Tier::Inputs,
        };
        let costs = costs.map(|cost| cost.map(|(cost, tier)| (cost + surcharge, tier.max(least))));
        let binder = match (of, kind) {
            ([operand], Kind::Presence) => operand.binder.clone(),
            _ => None,
        };
        self.atoms.push(Atom {
            term,
            words,
            subjects: of.iter().map(|operand| operand.name.clone()).collect(),
            kind,
            is_generic: of.iter().any(|operand| self.sorts.is_generic(&operand.sort)),
            costs,
            binder,
            definition: None,
            reason: None,
            property: None,
            message: None,
        });
    }
}
