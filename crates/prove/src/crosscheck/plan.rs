//! Lists the formulas to compare, and finds those in the conditions that cannot be compared.

use crate::condition::Condition;
use crate::lower::Lowering;
use crate::lower::record::{
    Carrier, Coding, Fact, Induction, Meaning, Record, Recursion, Selector, Source, Translated,
    Whole,
};
use crate::origin::Origin;
use crate::term::{Fun, Term, TermNode, Terms, Var};
use crate::written::Written;
use heardof_core::Machine;
use heardof_core::ir::adversary::has_late_messages;
use heardof_core::ir::components::is_generated;
use heardof_core::ir::sorts::Ty;
use heardof_core::ir::{Algorithm, SpecKind};
use heardof_core::typed::{Builtin, Effects, Expr, NewOp, Node, SetOp, Typed};
use std::collections::{BTreeMap, BTreeSet};
use std::ops::RangeInclusive;

/// The evaluator cannot be interrupted, so systems are kept so small that nested closures take at
/// most about this many iterations.
const MAX_ITERATIONS: f64 = 1e7;

/// Something to compare.
pub(super) struct Item<'a> {
    pub(super) name: String,
    /// What it translates. A fact has no source: it must hold everywhere.
    pub(super) source: Option<Source>,
    /// Conjunctions. For `init` and rounds each must allow every step; otherwise each is a complete
    /// translation.
    pub(super) conjunctions: Vec<Vec<Term>>,
    /// If all of these hold, the source is defined.
    pub(super) obligations: Vec<Term>,
    /// For `init` and rounds: the axioms of all their auxiliary symbols, which must hold together
    /// with the step.
    pub(super) axioms: Vec<&'a Fact>,
    /// The copies of the state that it mentions.
    pub(super) copies: RangeInclusive<usize>,
}

/// An axiom about an auxiliary symbol.
pub(super) struct Definition {
    pub(super) formula: Term,
    /// The outermost variables that are the symbol's arguments; empty if the axiom has no such
    /// form.
    pub(super) parameters: Vec<Var>,
}

/// Everything about an algorithm's formulas that does not depend on an execution.
pub(super) struct Plan<'a> {
    pub(super) algorithm: &'a Algorithm,
    pub(super) terms: &'a Terms,
    record: &'a Record,
    pub(super) items: Vec<Item<'a>>,
    /// The names of hypotheses and goals that belong to no item.
    pub(super) without_counterpart: Vec<String>,
    /// By the number of the symbol.
    meanings: Vec<Option<&'a Meaning>>,
    definitions: BTreeMap<Fun, Vec<Definition>>,
    /// The definitions of the states of loops, by the number of the symbol.
    pub(super) recursions: Vec<Option<Recursion>>,
    /// The numbers in the algorithm's source, in order.
    pub(super) literals: Vec<u64>,
    pub(super) max_processes: usize,
    pub(super) has_requests: bool,
    /// Whether some rotation is over a ring whose size need not be n, or some process is named by a
    /// number.
    pub(super) has_rings: bool,
    /// Whether formulas may quantify over places, keys or ranges, or choose from them.
    pub(super) has_collections: bool,
    /// Whether the state has the messages that were sent so far.
    pub(super) has_histories: bool,
    /// Evaluates the ranks.
    pub(super) written: Option<Written>,
}

impl<'a> Plan<'a> {
    pub(super) fn new(lowering: &'a Lowering, machine: &'a dyn Machine) -> Plan<'a> {
        let algorithm = machine.algorithm();
        let (terms, record) = (&lowering.problem.terms, &lowering.record);
        let meanings = terms.symbols().map(|(fun, _)| record.meanings.get(&fun)).collect();
        // An algorithm that is not well typed has no formulas.
        let typed = machine.typed_program();
        let program = typed.as_deref().ok();
        let reads_requests = |program: &Typed| {
            program.all_functions().any(|function| function.effects().contains(Effects::REQUEST))
        };
        let has = |test: &dyn Fn(&Expr) -> bool| {
            program.into_iter().flat_map(bodies).any(|body| body.any(test))
        };
        let depth = program.map_or(0, |program| nesting(program, &Vec::from_iter(bodies(program))));
        let mut plan = Plan {
            algorithm,
            terms,
            record,
            items: vec![],
            without_counterpart: vec![],
            meanings,
            definitions: BTreeMap::new(),
            recursions: recursions(terms, record),
            literals: program.map(literals).unwrap_or_default(),
            has_requests: program.is_some_and(reads_requests),
            has_rings: record
                .meanings
                .values()
                .any(|meaning| matches!(meaning, Meaning::Rotation { has_ring: true, .. }))
                || has(&|e| e.call_of(NewOp::Pid).is_some()),
            has_collections: has(&is_collection) || record.meanings.values().any(is_in_collection),
            written: Written::new(algorithm),
            has_histories: has_late_messages(algorithm),
            max_processes: MAX_ITERATIONS.powf(1.0 / depth.max(1) as f64) as usize,
        };
        for fact in record.facts.iter().filter(|fact| !record.meanings.contains_key(&fact.about)) {
            let definition =
                Definition { formula: fact.formula, parameters: parameters(terms, fact) };
            plan.definitions.entry(fact.about).or_default().push(definition);
        }
        let conditions: Vec<&Condition> =
            lowering.problem.conditions.iter().flat_map(|c| c.steps.iter().chain([c])).collect();
        let translations: Vec<Item<'a>> = record
            .sources
            .translated
            .iter()
            .filter_map(|(source, of)| plan.translation(*source, of))
            .collect();
        // Facts come first: a wrong one is the cause if a translation disagrees as well.
        plan.items = plan.facts(&conditions, &translations);
        plan.items.extend(translations);
        for induction in &record.sources.inductions {
            plan.items.extend(plan.loop_steps(induction));
        }
        plan.without_counterpart = plan.unlisted(&conditions);
        plan
    }

    /// What a symbol stands for; `None` if it is auxiliary.
    pub(super) fn meaning(&self, fun: Fun) -> Option<&'a Meaning> {
        self.meanings[fun.0 as usize]
    }
    /// The collection whose code a symbol stands for.
    pub(super) fn coding(&self, fun: Fun) -> Option<&'a Coding> {
        self.record.sources.codings.iter().find(|coding| coding.about == fun)
    }
    /// The axioms about a symbol.
    pub(super) fn definitions(&self, fun: Fun) -> &[Definition] {
        self.definitions.get(&fun).map_or(&[], Vec::as_slice)
    }
    /// Whether the lowering got through a function. One that exceeded its limits may take the
    /// evaluator arbitrarily long, too.
    pub(super) fn is_translated(&self, source: Source) -> bool {
        self.record.sources.translated.contains_key(&source)
    }

    fn translation(&self, source: Source, translated: &Translated) -> Option<Item<'a>> {
        let round = |round: usize| self.algorithm.rounds[round].name.as_str();
        let name = match source {
            Source::Init => Origin::InitialStates.to_string(),
            Source::Halted => "halted".into(),
            Source::Coordinator => "coordinator".into(),
            Source::Round { round: k, .. } => Origin::Round(round(k)).to_string(),
            Source::Unblocked { round: k, .. } => Origin::Unblocked(round(k)).to_string(),
            Source::RoundNumber { .. } => Origin::Sort("round").to_string(),
            Source::Signatures(Carrier::State { field, .. }) => {
                format!("signatures in {}", self.algorithm.fields[field].name)
            }
            Source::Signatures(Carrier::Forged { round: k, .. }) => {
                format!("signatures in forged messages of {}", round(k))
            }
            // A helper is compared as a part of the functions that call it. Nothing calls the
            // clauses of a contract.
            Source::Spec { spec, .. }
                if matches!(
                    self.algorithm.specs[spec].kind,
                    SpecKind::Helper | SpecKind::Sometimes
                ) && !is_generated(&self.algorithm.specs[spec].name) =>
            {
                return None;
            }
            Source::Spec { spec, .. } => self.algorithm.specs[spec].name.clone(),
        };
        // A hypothesis contains a formula as a whole, and goals contain its conjuncts.
        let mut conjunctions: Vec<Vec<Term>> =
            translated.formulas.iter().map(|formula| vec![*formula]).collect();
        for parts in translated.formulas.iter().flat_map(|formula| self.splits(*formula)) {
            if !conjunctions.contains(parts) {
                conjunctions.push(parts.clone());
            }
        }
        let owed = |obligation: &Term| {
            self.splits(*obligation).next().cloned().unwrap_or_else(|| vec![*obligation])
        };
        let obligations: Vec<Term> = translated.obligations.iter().flat_map(owed).collect();
        let all = [translated.formulas.as_slice(), &obligations].concat();
        let (axioms, copies) = match source {
            Source::Init => (self.axioms(&all), 0..=0),
            Source::Round { step, .. } => (self.axioms(&all), step..=step + 1),
            _ => (vec![], self.copies(&all)),
        };
        Some(Item { name, source: Some(source), conjunctions, obligations, axioms, copies })
    }

    /// The steps of inferred loop invariants, which hold in all states.
    fn loop_steps(&self, induction: &Induction) -> Option<Item<'a>> {
        let steps = induction.steps.iter();
        let goals: Vec<Term> =
            steps.flat_map(|step| self.splits(*step)).flatten().copied().collect();
        (!goals.is_empty()).then(|| Item {
            name: format!("steps of the loop in line {}", induction.at.line),
            source: None,
            copies: self.copies(&goals),
            conjunctions: vec![goals],
            obligations: vec![],
            axioms: vec![],
        })
    }

    /// Whether it is a round of a component, whose own proof shows that it is defined.
    pub(super) fn is_abstracted(&self, item: &Item<'_>) -> bool {
        item.source.is_some_and(|source| self.record.sources.abstracted.contains(&source))
    }

    /// Whether the formulas of a step may allow more than the algorithm does.
    pub(super) fn is_approximate(&self, item: &Item<'_>) -> bool {
        let mut formulas = item.conjunctions.concat();
        formulas.extend(item.axioms.iter().map(|axiom| axiom.formula));
        let mut approximations = self.record.sources.approximations.iter();
        self.is_abstracted(item)
            || approximations.any(|(symbol, _)| self.terms.occurring(&formulas).contains(symbol))
    }

    /// The ways in which a goal was split into the goals of conditions.
    fn splits(&self, goal: Term) -> impl Iterator<Item = &'a Vec<Term>> + use<'a> {
        self.record
            .sources
            .splits
            .iter()
            .filter(move |(whole, _)| *whole == goal)
            .map(|(_, parts)| parts)
    }

    /// The facts that conditions assume, except the axioms that are checked together with a step.
    fn facts(&self, conditions: &[&Condition], translations: &[Item<'a>]) -> Vec<Item<'a>> {
        let mut assumed: BTreeSet<Term> =
            conditions.iter().flat_map(|c| &c.hypotheses).map(|h| h.formula).collect();
        translations
            .iter()
            .flat_map(|item| &item.axioms)
            .for_each(|axiom| _ = assumed.remove(&axiom.formula));
        // A fact that is a translation need not hold in arbitrary states.
        let restrictions =
            translations.iter().filter(|item| matches!(item.source, Some(Source::Signatures(_))));
        restrictions
            .flat_map(|item| item.conjunctions.iter().flatten())
            .for_each(|formula| _ = assumed.remove(formula));
        let item = |fact: &Fact| Item {
            name: fact.label.clone(),
            source: None,
            conjunctions: vec![vec![fact.formula]],
            obligations: self.obligations_of_rank(fact),
            axioms: vec![],
            copies: self.copies(&[fact.formula]),
        };
        self.record.facts.iter().filter(|fact| assumed.remove(&fact.formula)).map(item).collect()
    }

    /// What must hold for the rank to be defined, if the fact defines one.
    fn obligations_of_rank(&self, fact: &Fact) -> Vec<Term> {
        let Some(Meaning::Part { of: Whole::Rank { spec: rank, .. }, .. }) =
            self.meaning(fact.about)
        else {
            return vec![];
        };

        let is_own = |source: &Source| matches!(source, Source::Spec { spec, .. } if spec == rank);
        let own = self.record.sources.translated.iter().filter(|(source, _)| is_own(source));
        own.flat_map(|(_, translated)| translated.obligations.clone()).collect()
    }

    /// The axioms of the auxiliary symbols in the formulas, and of those in these axioms, in the
    /// order of their creation.
    fn axioms(&self, formulas: &[Term]) -> Vec<&'a Fact> {
        let (mut found, mut pending) = (BTreeSet::new(), formulas.to_vec());
        while !pending.is_empty() {
            let axioms =
                self.terms.occurring(&pending).into_iter().flat_map(|fun| self.definitions(fun));
            pending = axioms
                .map(|definition| definition.formula)
                .filter(|formula| found.insert(*formula))
                .collect();
        }
        self.record.facts.iter().filter(|fact| found.remove(&fact.formula)).collect()
    }

    fn copies(&self, formulas: &[Term]) -> RangeInclusive<usize> {
        let axioms = self.axioms(formulas).into_iter().map(|axiom| axiom.formula);
        let all: Vec<Term> = formulas.iter().copied().chain(axioms).collect();
        let copy = |fun| match *self.meaning(fun)? {
            Meaning::Kernel { copy }
            | Meaning::Part { of: Whole::State { copy } | Whole::Rank { copy, .. }, .. } => {
                Some(copy)
            }
            Meaning::Heard { step } | Meaning::Coin { step } | Meaning::Altered { step } => {
                Some(step)
            }
            Meaning::Part { of: Whole::Request { step } | Whole::Forged { step, .. }, .. } => {
                Some(step)
            }
            _ => None,
        };
        let copies: BTreeSet<usize> =
            self.terms.occurring(&all).into_iter().filter_map(copy).collect();
        copies.first().copied().unwrap_or(0)..=copies.last().copied().unwrap_or(0)
    }

    /// The names of the hypotheses and goals that no item contains.
    fn unlisted(&self, conditions: &[&Condition]) -> Vec<String> {
        let mut listed: BTreeSet<Term> = BTreeSet::new();
        for item in &self.items {
            listed.extend(item.conjunctions.iter().flatten().chain(&item.obligations));
            listed.extend(item.axioms.iter().map(|axiom| axiom.formula));
        }
        // An obligation that several conditions owe is split anew for each, with other names for
        // its variables.
        let obligations =
            self.record.sources.translated.values().flat_map(|translated| &translated.obligations);
        listed.extend(obligations.flat_map(|obligation| self.splits(*obligation)).flatten());
        // These are compared conjunct by conjunct.
        listed.extend(&self.record.sources.merged);
        // A guarded translation is compared without its premise.
        for guarded in &self.record.sources.guarded {
            listed.extend(self.splits(*guarded).flatten().chain([guarded]));
        }
        let mut names = vec![];
        for condition in conditions {
            let formulas = condition
                .hypotheses
                .iter()
                .map(|h| (h.formula, &h.label))
                .chain([(condition.goal, &condition.name)]);
            names.extend(
                formulas
                    .filter(|(formula, _)| listed.insert(*formula))
                    .map(|(_, name)| name.clone()),
            );
        }
        names
    }
}

fn recursions(terms: &Terms, record: &Record) -> Vec<Option<Recursion>> {
    let mut found = vec![None; terms.symbols().count()];
    for recursion in record.sources.inductions.iter().flat_map(|induction| &induction.recursions) {
        if let TermNode::App(symbol, _) = terms.node(recursion.application) {
            found[symbol.0 as usize] = Some(*recursion);
        }
    }
    found
}

/// The outermost variables of an axiom to which it applies its symbol.
fn parameters(terms: &Terms, axiom: &Fact) -> Vec<Var> {
    let TermNode::Forall(outermost, body) = terms.node(axiom.formula) else { return vec![] };
    let variable = |argument: &Term| {
        outermost.iter().copied().find(|v| *terms.node(*argument) == TermNode::Var(*v))
    };
    let (mut seen, mut pending) = (BTreeSet::new(), vec![*body]);
    while let Some(term) = pending.pop() {
        if let TermNode::App(fun, arguments) = terms.node(term)
            && *fun == axiom.about
            && let Some(variables) = arguments.iter().map(variable).collect()
        {
            return variables;
        }
        pending.extend(terms.children(term).into_iter().filter(|child| seen.insert(*child)));
    }
    vec![]
}

fn bodies(program: &Typed) -> impl Iterator<Item = &Expr> {
    program.all_functions().filter_map(|function| function.body.as_ref().ok())
}

fn is_collection(e: &Expr) -> bool {
    let is_scalar =
        |ty: &Ty| matches!(ty, Ty::Nat | Ty::Word(_) | Ty::Text | Ty::Pid | Ty::Phase | Ty::Var(_));
    matches!(&e.ty, Ty::Set(element) if !is_scalar(element))
        || matches!(e.ty, Ty::Map(..))
        || matches!(e.node, Node::Builtin(Builtin::Set(SetOp::First | SetOp::Map), _))
}

fn is_in_collection(meaning: &Meaning) -> bool {
    matches!(meaning, Meaning::Part { path, .. } if path.iter().any(Selector::enters_collection))
}

/// The numbers in the source, in order.
pub fn literals(program: &Typed) -> Vec<u64> {
    let mut found = BTreeSet::new();
    for body in bodies(program) {
        body.walk(&mut |e| found.extend(if let Node::Nat(k) = e.node { Some(k) } else { None }));
    }
    found.into_iter().collect()
}

/// How deeply closures and loops are nested, through calls. Each level may iterate over the
/// processes.
pub fn nesting(program: &Typed, bodies: &[&Expr]) -> usize {
    fn of(program: &Typed, e: &Expr, helpers: &mut BTreeMap<usize, usize>) -> usize {
        let inner =
            e.children().into_iter().map(|child| of(program, child, helpers)).max().unwrap_or(0);
        match &e.node {
            Node::Lambda(lambda) => inner + lambda.params.len(),
            Node::For(_) => inner + 1,
            Node::Call(callee, _) => {
                if !helpers.contains_key(&callee.index) {
                    let depth = program
                        .function(*callee)
                        .body
                        .as_ref()
                        .map_or(0, |body| of(program, body, helpers));
                    helpers.insert(callee.index, depth);
                }
                inner.max(helpers[&callee.index])
            }
            _ => inner,
        }
    }
    let mut helpers = BTreeMap::new();
    bodies.iter().map(|body| of(program, body, &mut helpers)).max().unwrap_or(0)
}
