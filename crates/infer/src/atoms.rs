//! The atoms of clauses: conditions on the processes i, j and perhaps m, and on a key k. They are
//! made from the types, the thresholds and the expressions of an algorithm.
//!
//! | atom | example |
//! |---|---|
//! | a test | `s[i].vote.is_some()`, `s[i].votes.contains_key(&k)` |
//! | a comparison | `s[j].decision.is(&s[i].x)`, `s[i].ts < Some(s.phase())`, `s[j].log.starts_with(&s[i].applied)` |
//! | a common prefix | `s[i].log.get(..s[i].commit) == s[j].log.get(..s[i].commit)` |
//! | a threshold | `2 * s.count(\|q\| s[i].ts < s[q].ts) > s.n()`, also over inputs |
//! | a number of values | `s.image(\|q\| s[q].vote.clone()).len() <= s.parameters().k` |
//! | an origin | `s.exists(\|q\| s[i].x == s.initially(q).x)` |
//! | unanimity | `s.forall_pairs(\|q, r\| s[q].x == s[r].x)` |
//! | a distance | `s[i].x <= s[j].x + s[j].width`, `s.kernel().len() + s.round() <= s.n()` |
//! | a property | its body |
//!
//! A literal has a cost, which is low for what people write and the prover proves easily, and a
//! [`Tier`].

mod bounds;
mod collections;
mod conjunctions;
mod design;
mod images;
mod laws;
mod messages;
mod operand;
mod phrases;
mod processes;
mod relation;
mod roles;
mod sorts;
mod threshold;
mod usage;
mod vocabulary;

pub(crate) use crate::probes::Span;
pub(crate) use operand::BODY;
pub(crate) use vocabulary::halted;

use crate::probes::functions;
use crate::rust::{self, mentions};
use crate::survey::Survey;
use crate::written::Property;
use heardof_core::Sort;
use heardof_core::typed::Typed;
use heardof_prove::lower::open::Open;
use operand::{Form, Operand, Root};
use relation::{Texts, call, equal, included, less, near, negated};
use sorts::{Inclusion, Sorts};
use std::collections::BTreeSet;
use threshold::Threshold;

/// The most operands. Atoms grow with their square.
const MAX_OPERANDS: usize = 96;

/// A property costs more than a short clause, which is easier to prove.
const PROPERTY_COST: u32 = 40;

/// Which atoms there are. Each pass of the inference has one of these.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(crate) enum Breadth {
    /// Those that the types suggest, for two processes and for those that the program names.
    Types,
    /// Also the expressions of the program, processes with stored ids, and counts of conjunctions.
    Program,
    /// Those of the types and the expressions, and those about old messages, roles and timers. Its
    /// clauses are tested in long runs.
    Design,
    /// Those of the types and the expressions, for three processes.
    Triples,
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

/// What atoms are made for, and from what besides the typed program.
#[derive(Clone, Copy)]
pub(crate) struct Scope<'a> {
    pub span: Span,
    pub breadth: Breadth,
    pub properties: &'a [Property],
}

/// Arrays have the negation of the atom first, and then the atom.
#[derive(Clone, Debug)]
pub(crate) struct Atom {
    pub texts: Texts,
    /// For the names of invariants.
    pub words: [String; 2],
    /// The names of its operands.
    pub subjects: Vec<String>,
    pub kind: Kind,
    /// Whether an operand has the sort of a type parameter.
    pub is_generic: bool,
    pub costs: [Option<(u32, Tier)>; 2],
    /// If it says that a collection has the key: the quantifier over its keys, around [`BODY`].
    pub binder: Option<String>,
    /// If it uses a value that is the same for all processes: the definition of that, around
    /// [`BODY`]. It belongs outside of all quantifiers.
    pub definition: Option<String>,
    /// If it compares the sizes of two sets: the statement about their elements that implies it.
    /// The search takes both together, and the prover gets a lemma for each.
    pub reason: Option<String>,
    /// If it is a property, and so a whole clause.
    pub property: Option<Property>,
    /// If it speaks of an old message from i to j: the round of that.
    pub message: Option<usize>,
}

impl Atom {
    /// The atom as an expression of its own.
    pub fn closed(&self) -> String {
        if let Some(reason) = &self.reason {
            return format!("{reason} && {}", self.texts[1]);
        }
        self.definition.as_ref().map_or_else(
            || self.texts[1].clone(),
            |definition| definition.replace(BODY, &self.texts[1]),
        )
    }
    pub fn is_keyed(&self) -> bool {
        mentions(&self.texts[1], "k")
    }
}

type Costs = [Option<(u32, Tier)>; 2];

const fn core(cost: u32) -> Option<(u32, Tier)> {
    Some((cost, Tier::Core))
}
const fn extended(cost: u32) -> Option<(u32, Tier)> {
    Some((cost, Tier::Extended))
}

/// The sort of the variable k in the atoms of a design.
pub(crate) fn key_sort(typed: &Typed) -> Option<Sort> {
    Sorts::of(typed, Breadth::Design).key().cloned()
}

/// Whether a round or the specification names a process by its id.
pub(crate) fn names_process(typed: &Typed) -> bool {
    !processes::constants(typed, Breadth::Design).is_empty()
}

/// Whether the adversary chooses the rate of a clock.
pub(crate) fn has_drift(typed: &Typed) -> bool {
    bounds::Constants::of(typed, &Sorts::of(typed, Breadth::Design)).has_drift()
}

/// The atoms of an algorithm, whose lowering without atoms is `open`. A design has a survey.
pub(crate) fn atoms(
    typed: &Typed,
    open: &Open,
    Scope { span, breadth, properties }: Scope<'_>,
    survey: Option<&mut Survey<'_>>,
) -> Vec<Atom> {
    let sorts = Sorts::of(typed, breadth);
    let mut operands = vocabulary::operands(typed, &sorts, open, breadth);
    let probe = |operand: &Operand| {
        if operand.root == Root::Variable {
            "true".into()
        } else {
            format!("({0}) == ({0})", operand.at("i", "j").text)
        }
    };
    let probes = Vec::from_iter(operands.iter().map(probe));
    let mut valid = functions(&typed.source, &probes, Span::State).into_iter();
    operands.retain(|_| valid.next().flatten().is_some());

    let is_benign = !open.symbols.is_byzantine && open.symbols.altered.is_none();
    let mut generator = Generator {
        sorts,
        is_benign,
        thresholds: threshold::thresholds(&typed.source, open),
        limits: threshold::limits(&typed.source, open),
        atoms: vec![],
    };
    if let Some(survey) = survey {
        generator.design(typed, survey, &mut operands);
    } else {
        drop_deepest(&mut operands);
        generator.all(&operands, span, breadth);
        // These would multiply the atoms, which only the long runs make affordable.
        generator.atoms.retain(|atom| !atom.texts[1].contains(".only("));
    }
    properties.iter().for_each(|property| generator.property(property));
    if !generator.limits.is_empty() {
        generator.images(&operands, &images::counted_sorts(typed), span);
    }
    if span == Span::Step {
        let texts = generator.atoms.iter_mut().flat_map(|atom| {
            atom.texts
                .iter_mut()
                .chain(&mut atom.binder)
                .chain(&mut atom.definition)
                .chain(&mut atom.reason)
        });
        texts.for_each(|text| *text = rust::rename(text, "s", "old"));
    }
    generator.atoms
}

fn drop_deepest(operands: &mut Vec<Operand>) {
    while operands.len() > MAX_OPERANDS {
        let longest = (0..operands.len())
            .max_by_key(|k| operands[*k].text.len())
            .expect("there are operands");
        operands.remove(longest);
    }
}

struct Generator {
    sorts: Sorts,
    thresholds: Vec<Threshold>,
    /// The thresholds for numbers of values.
    limits: Vec<Threshold>,
    is_benign: bool,
    atoms: Vec<Atom>,
}

impl Generator {
    fn all(&mut self, operands: &[Operand], span: Span, breadth: Breadth) {
        let at = |process, other| {
            let own = operands
                .iter()
                .filter(|operand| operand.text.contains('$'))
                .map(move |operand| operand.at(process, process));
            operands.iter().map(move |operand| operand.at(process, other)).chain(own)
        };
        let mut of_i: Vec<Operand> = at("i", "j").collect();
        let mut of_j: Vec<Operand> =
            at("j", "i").filter(|operand| mentions(&operand.text, "j")).collect();
        if span == Span::Step {
            let is_changed = |operand: &&Operand| {
                operand.root == Root::State || operand.text == vocabulary::KERNEL_SIZE
            };
            of_j.extend(of_j.iter().filter(is_changed).map(Operand::after).collect::<Vec<_>>());
            of_i.splice(
                ..0,
                of_i.iter().filter(is_changed).map(Operand::after).collect::<Vec<_>>(),
            );
        }
        let both = [&of_i[..], &of_j].concat();
        let mut all = both.clone();
        if breadth == Breadth::Triples {
            let of_m =
                [at("m", "i"), at("m", "j"), at("i", "m"), at("j", "m")].into_iter().flatten();
            all.extend(of_m.filter(|operand| mentions(&operand.text, "m")));
        }
        let mut seen = BTreeSet::new();
        all.retain(|operand| seen.insert(operand.text.clone()));
        self.relations(&all);

        let of_q: Vec<Operand> = at("q", "j")
            .filter(|operand| matches!(operand.root, Root::State | Root::Initial))
            .filter(|operand| mentions(&operand.text, "q"))
            .collect();
        for a in &of_q {
            self.unanimity(a);
            // A clause about two processes has its mirror image, so one of them suffices. In a
            // lemma they differ.
            let subjects = if span == Span::Step { &both } else { &of_i };
            subjects
                .iter()
                .filter(|b| self.are_comparable(a, b))
                .collect::<Vec<_>>()
                .into_iter()
                .for_each(|b| self.quantified(a, b));
        }
        for operand in operands.iter().filter(|operand| operand.root == Root::State) {
            self.of_collection(operand, &of_i);
            self.distances(operand, &both);
        }
        self.kernel(&both);
        if breadth == Breadth::Program {
            self.conjunctions(&of_q, &both);
        }
    }

    /// The atoms without quantifiers.
    fn relations(&mut self, operands: &[Operand]) {
        operands.iter().for_each(|operand| self.tests(operand));
        for (position, a) in operands.iter().enumerate() {
            for b in &operands[position + 1..] {
                if self.are_comparable(a, b) {
                    self.comparisons(a, b);
                }
            }
        }
        self.contents(operands);
    }

    fn property(&mut self, property: &Property) {
        let texts = [String::new(), property.atom.clone()];
        let words = [String::new(), format!("{}_holds", property.name)];
        self.add(Kind::Comparison, texts, words, &[], [None, core(PROPERTY_COST)]);
        self.atoms.last_mut().expect("it was just added").property = Some(property.clone());
    }

    fn add(&mut self, kind: Kind, texts: Texts, words: [String; 2], of: &[&Operand], costs: Costs) {
        let count = |root| of.iter().filter(|operand| operand.root == root).count() as u32;
        let is_of_j_alone = mentions(&texts[1], "j") && !mentions(&texts[1], "i");
        let are_unrelated =
            matches!(of, [a, b] if a.dimension.zip(b.dimension).is_some_and(|(a, b)| a != b));
        let surcharge = 3 * count(Root::Initial)
            + 3 * u32::from(are_unrelated)
            + 2 * count(Root::Computed)
            + u32::from(is_of_j_alone)
            + 2 * u32::from(mentions(&texts[1], "m"))
            + u32::from(mentions(&texts[1], "k"));
        // A lemma about the new state of one process is the easiest to prove.
        let surcharge = surcharge + 8 * u32::from(texts[1].contains("new[j]"));

        // What follows from a fact about each successor takes an induction, which the prover lacks.
        let is_neighbour = |id: &&Operand| id.root == Root::Computed && id.sort == Sort::Pid;
        let least = match count(Root::Initial) {
            _ if of.iter().any(is_neighbour) => Tier::Extended,
            0 => Tier::Core,
            _ => Tier::Inputs,
        };
        let costs = costs.map(|cost| cost.map(|(cost, tier)| (cost + surcharge, tier.max(least))));
        let binder = if let ([operand], Kind::Presence) = (of, kind) {
            operand.binder.clone()
        } else {
            None
        };
        self.atoms.push(Atom {
            texts,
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

    /// The conditions on one operand, each with its kind and its words.
    fn conditions(&self, a: &Operand) -> Vec<(Kind, Texts, [String; 2])> {
        let Operand { text, name, .. } = a;
        let is = |value: &str| {
            let value = if a.is_optional() { format!("Some({value})") } else { value.into() };
            ["!=", "=="].map(|operator| format!("{text} {operator} {value}"))
        };
        let words = |word: &str| [format!("{name}_not_{word}"), format!("{name}_{word}")];
        let mut found = vec![];
        if a.is_optional() || a.binder.is_some() {
            let text = if a.is_optional() { format!("{text}.is_some()") } else { text.clone() };
            found.push((Kind::Presence, call(text), [format!("no_{name}"), name.clone()]));
        }
        match &a.sort {
            _ if a.binder.is_some() || a.root == Root::Variable => {}
            Sort::Bool if a.root == Root::Computed => {
                let texts = [format!("!({text})"), text.clone()];
                found.push((Kind::Test, texts, [format!("not_{name}"), name.clone()]))
            }
            _ if a.root == Root::Computed => {}
            Sort::Bool if !a.is_optional() => {
                found.push((Kind::Test, call(text.clone()), [format!("not_{name}"), name.clone()]))
            }
            Sort::Bool if a.form == Form::Optional => {
                found.extend(["true", "false"].map(|value| (Kind::Test, is(value), words(value))))
            }
            number if self.sorts.is_number(number) && a.form != Form::Borrowed => {
                found.push((Kind::Test, is("0"), words("zero")))
            }
            _ => {}
        }
        found
    }
    fn tests(&mut self, a: &Operand) {
        for (kind, texts, words) in self.conditions(a) {
            let cost = if kind == Kind::Test && a.sort != Sort::Bool { 12 } else { 10 };
            self.add(kind, texts, words, &[a], [core(cost); 2]);
        }
    }

    fn are_comparable(&self, a: &Operand, b: &Operand) -> bool {
        let is_value = |operand: &Operand| operand.form != Form::Test && operand.sort != Sort::Unit;
        // Two flags are related by clauses. Truth values are compared where they are passed on.
        let are_flags = a.sort == Sort::Bool
            && !a.is_optional()
            && !b.is_optional()
            && !a.name.ends_with(&b.name)
            && !b.name.ends_with(&a.name);
        let are_computed = a.root == Root::Computed && b.root == Root::Computed;
        let are_akin = a.dimension.zip(b.dimension).is_none_or(|(a, b)| a.is_akin(b));
        a.sort == b.sort && are_akin && is_value(a) && is_value(b) && !are_flags && !are_computed
    }
    /// The cost of an order. That of a type parameter only breaks ties in most algorithms.
    fn order_cost(&self, sort: &Sort, cost: u32) -> Option<(u32, Tier)> {
        let is_tie_break = self.sorts.is_generic(sort) && !self.sorts.is_number(sort);
        let cost = if *sort == Sort::Pid { cost + 2 } else { cost };
        (if is_tie_break { extended(cost + 4) } else { core(cost) })
            .filter(|_| self.sorts.is_ordered(sort))
    }

    fn comparisons(&mut self, a: &Operand, b: &Operand) {
        let is_one_process = ["i", "j"]
            .iter()
            .any(|process| !mentions(&a.text, process) && !mentions(&b.text, process));
        let words = match (&a.name, &b.name) {
            (a, b) if a == b => [format!("different_{a}"), format!("same_{a}")],
            (a, b) if a == "process" => [format!("not_{b}"), b.clone()],
            (a, b)
                if is_one_process && (*b == format!("initial_{a}") || *a == format!("new_{b}")) =>
            {
                ["changed", "unchanged"]
                    .map(|word| format!("{}_{word}", a.trim_start_matches("new_")))
            }
            (a, b) if is_one_process => [format!("{a}_is_not_{b}"), format!("{a}_is_{b}")],
            (a, b) => [format!("{a}_differs_from_{b}"), format!("{a}_agrees_with_{b}")],
        };
        let is_case =
            [a, b].iter().any(|operand| matches!(operand.root, Root::Global | Root::Variable))
                || a.name == b.name && self.sorts.is_copy(&a.sort);
        // Numbers that advance in large steps skip most values, which explains nothing.
        let is_offset = |it: &&Operand| {
            it.root == Root::Computed && it.dimension.is_some_and(|it| it.has_constants)
        };
        let differ = core(if is_case { 12 } else { 17 }).filter(|_| ![a, b].iter().any(is_offset));
        self.add(Kind::Test, equal(a, b, &self.sorts), words, &[a, b], [differ, core(11)]);
        for (a, b) in [(a, b), (b, a)] {
            let (small, large) = (&a.name, &b.name);
            if let Some(cost) = self.order_cost(&a.sort, 11) {
                let words = [format!("{large}_at_most_{small}"), format!("{small}_below_{large}")];
                self.add(
                    Kind::Comparison,
                    less(a, b, &self.sorts),
                    words,
                    &[a, b],
                    [Some(cost); 2],
                );
            }
            if let Some(inclusion) = self.sorts.inclusion(&a.sort) {
                let words =
                    [format!("{small}_not_within_{large}"), format!("{small}_within_{large}")];
                self.add(
                    Kind::Test,
                    included(a, b, inclusion),
                    words,
                    &[a, b],
                    [core(20), core(11)],
                );
            }
        }
    }

    /// The atoms about all processes q, or enough of them, that mention no other process.
    fn unanimity(&mut self, a: &Operand) {
        let (name, cost) = (&a.name, if a.root == Root::Initial { core(15) } else { extended(16) });
        for (_, texts, [no, yes]) in self.conditions(a) {
            for (texts, word, opposite) in [(texts.clone(), &yes, &no), (negated(texts), &no, &yes)]
            {
                let all =
                    [format!("s.exists(|q| {})", texts[0]), format!("s.forall(|q| {})", texts[1])];
                self.add(
                    Kind::Test,
                    all,
                    [format!("some_{opposite}"), format!("all_{word}")],
                    &[a],
                    [cost, None],
                );
                self.counts(&texts, word, &[a], 19, Tier::Core);
            }
        }
        if a.form == Form::Plain && !mentions(&a.text, "j") && !mentions(&a.text, "k") {
            let other = Operand { text: rust::rename(&a.text, "q", "r"), ..a.clone() };
            let texts =
                call(format!("s.forall_pairs(|q, r| {})", equal(a, &other, &self.sorts)[1]));
            self.add(
                Kind::Test,
                texts,
                [format!("{name}_not_unanimous"), format!("{name}_unanimous")],
                &[a],
                [core(12), None],
            );
        }
    }

    fn counts(&mut self, test: &Texts, word: &str, of: &[&Operand], cost: u32, tier: Tier) {
        // A count of inputs never changes, so it can also be a premise.
        let (kind, negation) = if of[0].root == Root::Initial {
            (Kind::Test, Some((cost, tier)))
        } else {
            (Kind::Count, extended(cost + 8))
        };
        for threshold in self.thresholds.clone() {
            let words = [format!("no_quorum_with_{word}"), format!("quorum_with_{word}")];
            self.add(kind, threshold.of_processes(test), words, of, [negation, Some((cost, tier))]);
        }
    }

    /// The atoms that relate `b` to the operand `a` of some processes q, or of enough of them.
    fn quantified(&mut self, a: &Operand, b: &Operand) {
        let (same, name) = (equal(a, b, &self.sorts), &a.name);
        let word =
            if a.name == b.name { format!("same_{name}") } else { format!("{name}_at_{}", b.name) };
        let mut tests = vec![(same, word, core(19))];
        if let Some(cost) = self.order_cost(&a.sort, 19).filter(|_| b.root != Root::Global) {
            tests.push((less(b, a, &self.sorts), format!("later_{name}"), Some(cost)));
            tests.push((
                negated(less(a, b, &self.sorts)),
                format!("{name}_at_least_{}", b.name),
                Some((cost.0 + 1, cost.1)),
            ));
        }
        let inclusion = self.sorts.inclusion(&a.sort);
        tests.extend(inclusion.map(|inclusion| {
            (included(b, a, inclusion), format!("{name}_above_{}", b.name), core(19))
        }));
        for (test, word, cost) in &tests {
            cost.iter().for_each(|(cost, tier)| self.counts(test, word, &[a, b], *cost, *tier));
        }
        if b.root != Root::State || a.name == b.name {
            return;
        }
        let (origin, cost) = match a.root {
            // Where messages can be altered, it takes a counting argument to trace a value to an
            // input. Of two truth values, unanimity says the same.
            Root::Initial => (
                "inputs",
                if self.is_benign && a.sort != Sort::Bool { core(12) } else { extended(16) },
            ),
            _ => (&a.name[..], extended(18)),
        };
        let mut origins: Vec<(&str, Texts)> = vec![("from", tests.swap_remove(0).0)];
        if self.sorts.is_number(&a.sort) {
            origins.extend([
                ("below", negated(less(a, b, &self.sorts))),
                ("above", negated(less(b, a, &self.sorts))),
            ]);
        }
        origins.extend(inclusion.map(|inclusion| ("within_one_of", included(b, a, inclusion))));
        for (word, [_, test]) in origins {
            let words = [String::new(), format!("{}_{word}_{origin}", b.name)];
            self.add(
                Kind::Comparison,
                call(format!("s.exists(|q| {test})")),
                words,
                &[a, b],
                [None, cost],
            );
        }
        if let (
            Some(inclusion @ (Inclusion::Lattice | Inclusion::Subset)),
            Form::Plain,
            Root::Initial,
        ) = (inclusion, a.form, a.root)
        {
            let all = format!("all_{name}");
            let texts = included(b, &Operand { text: all.clone(), ..a.clone() }, inclusion);
            self.add(
                Kind::Comparison,
                texts,
                [String::new(), format!("{}_from_inputs", b.name)],
                &[a, b],
                [None, core(10)],
            );
            let definition = format!("s.join(|q| {}.clone()).is_some_and(|{all}| {BODY})", a.text);
            self.atoms.last_mut().expect("it was just added").definition = Some(definition);
        }
    }

    /// That a set of processes is a quorum, or that two sequences agree up to some length.
    fn of_collection(&mut self, collection: &Operand, numbers: &[Operand]) {
        let (a, b, name) = (collection.at("i", "j"), collection.at("j", "i"), &collection.name);
        if a.form != Form::Plain {
            return;
        }
        if a.has_processes() {
            for threshold in self.thresholds.clone() {
                let words = [format!("few_{name}"), format!("enough_{name}")];
                self.add(
                    Kind::Count,
                    threshold.of_number(format!("{}.len()", a.text)),
                    words,
                    &[&a],
                    [core(18), core(16)],
                );
            }
        }
        let is_length = |length: &&Operand| {
            length.sort == Sort::Nat
                && length.form == Form::Plain
                && matches!(length.root, Root::State | Root::Variable)
        };
        for length in numbers.iter().filter(is_length).filter(|_| a.sort.as_sequence().is_some()) {
            let end = if length.root == Root::Variable { "k + 1" } else { &length.text };
            let texts = ["!=", "=="].map(|operator| {
                format!("{}.get(..{end}) {operator} {}.get(..{end})", a.text, b.text)
            });
            let words =
                ["differs", "agrees"].map(|word| format!("{name}_{word}_up_to_{}", length.name));
            self.add(Kind::Test, texts, words, &[&a, length], [extended(18), core(13)]);
        }
    }

    fn distances(&mut self, operand: &Operand, numbers: &[Operand]) {
        if !self.sorts.is_number(&operand.sort) || !self.sorts.is_copy(&operand.sort) {
            return;
        }
        let (a, b) = (operand.at("i", "j"), operand.at("j", "i"));
        if a.text == b.text {
            return;
        }
        let is_distance = |d: &&Operand| {
            d.sort == a.sort && d.form == Form::Plain && d.name != a.name && !mentions(&d.text, "i")
        };
        let one = Operand::new("1", "one", a.sort.clone(), Root::Global);
        for distance in numbers
            .iter()
            .filter(is_distance)
            .filter(|d| matches!(d.root, Root::State | Root::Global))
            .chain([&one])
        {
            let words = [String::new(), format!("{}_apart_at_most_{}", a.name, distance.name)];
            self.add(
                Kind::Comparison,
                near(&a, &b, &distance.text),
                words,
                &[&a, distance],
                [None, extended(14)],
            );
        }
    }

    /// Compares the number of processes that some process has missed with other numbers.
    fn kernel(&mut self, numbers: &[Operand]) {
        let Some(kernel) = numbers.iter().find(|operand| operand.text == vocabulary::KERNEL_SIZE)
        else {
            return;
        };
        let is_number = |a: &&Operand| {
            a.sort == Sort::Nat
                && a.form == Form::Plain
                && !mentions(&a.text, "j")
                && !a.name.ends_with("kernel")
        };
        for a in numbers.iter().filter(is_number).filter(|a| a.name != "n") {
            for (operator, word) in [("<=", "at_least"), (">=", "at_most")] {
                let texts =
                    [String::new(), format!("{} + {} {operator} s.n()", kernel.text, a.text)];
                self.add(
                    Kind::Comparison,
                    texts,
                    [String::new(), format!("{word}_{}_crashed", a.name)],
                    &[a],
                    [None, core(14)],
                );
            }
        }
    }
}
