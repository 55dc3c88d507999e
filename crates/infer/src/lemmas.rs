//! Lemmas that split the proof of a condition about a round in two: what the round does to
//! processes, and what follows from that.
//!
//! A lemma is a clause over the state before the round and the new states of the processes i and j.
//! The lemmas of a condition imply its goal without the relation of the round. The search is that
//! for invariants without the recursion: a lemma follows from the round or it does not.
//!
//! A goal that counts values first gets lemmas from which it follows with the round, when the sizes
//! of images are arbitrary numbers. These spell out the counting, which the prover does badly.
//!
//! Example: that a majority stays above a decided value follows from "the proposal of i only grows"
//! and "i decides only what a majority has proposed".

use crate::atoms::{Atom, Kind, Span, Tier};
use crate::attempt::has_round;
use crate::budget::{Account, Budget};
use crate::finite::{Instance, Outcome, Question, Side, Stage};
use crate::naming::{self, Function};
use crate::pass::{self, Scope};
use crate::rows::{Allowed, Grammar, Literal};
use crate::system::System;
use crate::term::{self, Node, OLD};
use heardof_core::ir::Algorithm;
use heardof_prove::lower::open::OpenGoal;
use heardof_prove::origin::Origin;
use heardof_prove::slice::counts_values;
use heardof_prove::term::Term;
use std::collections::{BTreeMap, BTreeSet};

/// The work for the lemmas of one condition, in propagations.
const WORK: u64 = 60_000_000;
/// No lemma costs so much.
const MAX_COST: u32 = 80;
/// The most lemmas of one condition. More would be harder to read than the round.
const MAX_LEMMAS: usize = 6;

/// Which conditions get lemmas.
#[derive(Clone, Copy)]
pub(crate) enum Wanted<'a> {
    /// All that count values, and only for that counting.
    Counting,
    Named(&'a [&'a str]),
}

/// Lemmas for those of the wanted conditions of `algorithm` that have some. None of them has a
/// body among `rejected`.
pub(crate) fn lemmas(
    algorithm: &Algorithm,
    wanted: Wanted<'_>,
    rejected: &BTreeSet<String>,
    budget: &Budget<'_>,
) -> Vec<Function> {
    let scope = Scope { span: Span::Step, pass: &pass::TYPES, properties: &[] };
    let Ok(system) = System::new(algorithm, scope, budget) else { return vec![] };
    let (excluded, max_literals) = match wanted {
        Wanted::Counting => (Kind::Count, 3),
        Wanted::Named(_) => (Kind::Sizes, 4),
    };
    let grammar = system.grammar(Tier::Extended, &[], |atom| atom.kind != excluded);
    let steps = Steps::new(&system.atoms);
    // Without the old state a clause would only repeat the goal.
    let is_useful = |clause: &[Literal]| {
        let is_old_state = |it: &term::Term| {
            it.is(&Node::Index) && it.parts()[0] == OLD || *it == OLD.get("kernel")
        };
        let is_old = |literal: &Literal| system.atoms[literal.atom].term.count(&is_old_state) > 0;
        let is_law = |literal: &Literal| system.atoms[literal.atom].kind == Kind::Sizes;
        let is_rejected =
            |step: &Vec<Literal>| rejected.contains(&naming::body(&steps.atoms, Span::Step, step));
        clause.iter().any(|literal| is_old(literal) || is_law(literal))
            && !steps.of(clause).iter().any(is_rejected)
    };
    let (rounds, instances) = (system.open.rounds.len(), system.instances());
    let grammar = Grammar { max_literals, ..grammar };
    let mut search = Search {
        instances,
        grammar,
        allowed: vec![Allowed::default(); rounds],
        valid: vec![vec![]; rounds],
        is_useful: &is_useful,
        account: budget.account(),
        work: 0,
    };
    let mut found: BTreeMap<Vec<Literal>, BTreeSet<usize>> = BTreeMap::new();
    for goal in system.open.goals.iter().filter(|goal| has_round(&goal.condition)) {
        let stage = match wanted {
            Wanted::Counting if counts_values(&system.open.terms, goal.condition.goal) => {
                Stage::Uncounted(goal.round)
            }
            Wanted::Named(names) if names.contains(&goal.condition.name.as_str()) => {
                Stage::Around(goal.round)
            }
            _ => continue,
        };
        for lemma in search.split(goal, stage).unwrap_or_default() {
            found.entry(lemma).or_default().insert(goal.round);
        }
    }

    let chains: Vec<_> = found.keys().map(|lemma| steps.of(lemma)).collect();
    let mut clauses = vec![];
    for (chain, rounds) in chains.iter().zip(found.values()) {
        clauses.extend(chain.iter().map(|step| (&step[..], rounds.clone())));
    }
    naming::functions(algorithm, &steps.atoms, Span::Step, &clauses)
}

/// Turns a clause into the lemmas that prove it.
struct Steps {
    /// The atoms of the system, and then their reasons.
    atoms: Vec<Atom>,
    /// For each atom of the system the position of its reason, or else its own.
    reasons: Vec<usize>,
}

impl Steps {
    fn new(atoms: &[Atom]) -> Steps {
        let mut steps = Steps { atoms: atoms.to_vec(), reasons: (0..atoms.len()).collect() };
        for (position, atom) in atoms.iter().enumerate() {
            let Some(reason) = &atom.reason else { continue };
            steps.reasons[position] = steps.atoms.len();
            steps.atoms.push(Atom { term: reason.clone(), ..atom.clone() });
            steps.atoms[position].words[1].insert_str(0, "size_of_");
        }
        steps
    }

    /// The clause of the reasons, if there are any, and directly after it the clause itself.
    fn of(&self, clause: &[Literal]) -> Vec<Vec<Literal>> {
        let reason = |literal: &Literal| Literal { atom: self.reasons[literal.atom], ..*literal };
        let mut steps = vec![clause.iter().map(reason).collect(), clause.to_vec()];
        steps.dedup();
        steps
    }
}

struct Search<'a> {
    instances: Vec<Instance<'a>>,
    grammar: Grammar,
    /// By round, the rows of steps that it can take.
    allowed: Vec<Allowed>,
    /// By round, the clauses that it satisfies in all small systems.
    valid: Vec<Vec<Vec<Literal>>>,
    is_useful: &'a dyn Fn(&[Literal]) -> bool,
    account: Account<'a>,
    work: u64,
}

impl Search<'_> {
    fn work(&self) -> u64 {
        self.work + self.instances.iter().map(Instance::work).sum::<u64>()
    }

    /// Lemmas from which a goal follows at a stage.
    fn split(&mut self, goal: &OpenGoal, stage: Stage) -> Option<Vec<Vec<Literal>>> {
        let OpenGoal { round, condition, .. } = goal;
        let (side, limit) = (Side::after(*round, self.allowed.len()), self.work() + WORK);
        let outside = condition.hypotheses.iter().filter(|h| {
            !matches!(h.origin(), Origin::Round(_) | Origin::Safety(_) | Origin::Kernel)
        });
        let hypotheses: Vec<Term> = outside.map(|hypothesis| hypothesis.formula).collect();
        let ask = |instance: &mut Instance<'_>, lemmas: &[Vec<Literal>]| {
            let assumed: Vec<&[Literal]> = lemmas.iter().map(Vec::as_slice).collect();
            instance.ask(stage, &assumed, side, Question::Formula(&hypotheses, condition.goal))
        };
        let mut lemmas: Vec<Vec<Literal>> = vec![];
        for instance in 0..self.instances.len() {
            while let Outcome::Fails = ask(&mut self.instances[instance], &lemmas) {
                lemmas.push(self.exclude(instance, *round, limit, &condition.name)?);
            }
        }
        lemmas.sort_by_key(|lemma| self.grammar.cost(lemma));
        for position in (0..lemmas.len()).rev() {
            let lemma = lemmas.remove(position);
            if !self.instances.iter_mut().all(|instance| ask(instance, &lemmas).follows()) {
                lemmas.insert(position, lemma);
            }
        }
        (lemmas.len() <= MAX_LEMMAS).then_some(lemmas)
    }

    /// A clause that the round satisfies, and that excludes the pair of states in the last
    /// counterexample.
    fn exclude(
        &mut self,
        instance: usize,
        round: usize,
        limit: u64,
        name: &str,
    ) -> Option<Vec<Literal>> {
        let side = Side::after(round, self.allowed.len());
        let rows = self.instances[instance].rows(side);
        let excludes = |lemma: &&Vec<Literal>| rows.iter().any(|row| row.violates(lemma));
        if let Some(known) = self.valid[round].iter().find(excludes) {
            return Some(known.clone());
        }
        while self.account.goes_on(self.work(), || format!("{name}: lemmas")) && self.work() < limit
        {
            let clause =
                self.grammar.separate(&rows, &self.allowed[round], MAX_COST, &mut self.work)?;
            let fails = |instance: &mut Instance<'_>| {
                let question = Question::Clause(&clause, side);
                let outcome = instance.ask(Stage::Through(round), &[], side, question);
                matches!(outcome, Outcome::Fails).then(|| instance.rows(side))
            };
            match self.instances.iter_mut().find_map(fails) {
                Some(step) => _ = self.allowed[round].extend(step),
                None if (self.is_useful)(&clause) => {
                    self.valid[round].push(clause.clone());
                    return Some(clause);
                }
                None => self.grammar.banned.push(clause),
            }
        }
        None
    }
}
