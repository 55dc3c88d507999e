//! The conditions of a `#[rank]`. `docs/reasons/prover.md` shows that they imply the goal.
//!
//! Both are about *lasting* phases, which satisfy the `eventually_always` predicates, and at whose
//! boundaries the invariants and all stages hold and the goal does not.
//!
//! - `liveness/never_rises/GOAL`: no such phase raises the rank.
//! - `liveness/falls/GOAL`: of several such phases, one for each event, that start with the same
//!   rank, one changes it. So each value of the rank has an event that lowers it from every state.
//!
//! Worked example: with two events and one round, `falls` has the steps from copy 0 to 1 and from
//! copy 2 to 3. Nothing relates copy 1 to copy 2, and any number of phases lies between them.

use super::conditions::{Assembly, Draft, When};
use super::dependencies::Basis;
use super::eval::{Eval, trouble};
use super::sources::Source;
use super::symbols::{Declared, Symbols};
use super::value::{Value, at_most, equal};
use super::world::{Fact, Lowered, Place, Provenance, Trouble, World};
use crate::condition::ConditionKind;
use crate::eliminate::eliminate;
use crate::injected_bug::{Bug, injected};
use crate::keys;
use crate::name::Topic;
use crate::origin::Origin;
use crate::ranking::{
    Actor, Event, GOAL_PROCESS, PHASES_PER_EVENT, Ranking, demands_more, has_rank,
};
use crate::requirement::Subject;
use crate::term::{Fun, Role, Sort, Term, TermNode, Terms};
use heardof_core::Sort as Data;
use heardof_core::ir::adversary::Extension;
use heardof_core::ir::{EVENTUALLY_ALWAYS, Pos, Speaks};
use heardof_core::typed::Effects;

/// One lasting phase in a condition.
struct Phase {
    /// That the goal holds at one of its boundaries.
    reaches_goal: Term,
    before: Value,
    after: Value,
}

impl Assembly<'_> {
    /// The conditions of a goal that has a rank.
    pub(super) fn ranked(&mut self, ranking: &Ranking) {
        let claim = self.name(ranking.goal);
        self.claimed.insert(ranking.rank);

        let mut draft = self.before(0);
        let goal = self.never_rises(&mut draft, ranking);
        self.conclude(ranking, Topic::NeverRises { claim }, &draft, goal);

        let mut draft = self.before(0);
        let goal = self.falls(&mut draft, ranking);
        self.conclude(ranking, Topic::Falls { claim }, &draft, goal);
    }

    fn conclude(
        &mut self,
        ranking: &Ranking,
        topic: Topic<'_>,
        draft: &Draft,
        goal: Lowered<Term>,
    ) {
        // The cross-check compares its parts: the goal and the facts that define the rank.
        let goal = goal.map(|goal| self.world.terms.renamed(goal));
        self.world.sources.guarded.extend(goal.as_ref().ok());

        let (subject, function) = (Subject::Spec(ranking.goal), self.name(ranking.rank));
        self.prove(subject, topic, ConditionKind::Liveness, draft, goal, function);
    }

    /// A conjunct for each component: it does not rise unless an earlier one changes.
    fn never_rises(&mut self, draft: &mut Draft, ranking: &Ranking) -> Lowered<Term> {
        let events = if injected(Bug::RankMayRise) { ranking.events.as_slice() } else { &[] };
        let Phase { reaches_goal, before, after } = self.assume_phase(draft, ranking, 0, events)?;

        let terms = &mut self.world.terms;
        let (mut excuses, mut conjuncts) = (vec![reaches_goal], vec![]);
        for (old, new) in components(&before).into_iter().zip(components(&after)) {
            let is_kept = at_most(terms, new, old).map_err(misfit)?;
            conjuncts.push(terms.or(excuses.iter().copied().chain([is_kept])));
            let is_same = equal(terms, new, old).map_err(misfit)?;
            excuses.push(terms.not(is_same));
        }
        if injected(Bug::OnlyFirstComponent) {
            conjuncts.truncate(1);
        }
        Ok(terms.and(conjuncts))
    }

    /// The rank never rises, so it falls unless all boundaries have the same.
    fn falls(&mut self, draft: &mut Draft, ranking: &Ranking) -> Lowered<Term> {
        let mut phases = Vec::from_iter(ranking.events.chunks(1));
        if phases.is_empty() || injected(Bug::EventsCoincide) {
            phases = vec![&ranking.events];
        }

        let first = self.rank(ranking, Place::HERE)?;
        let mut cases = vec![];
        for (number, events) in phases.into_iter().enumerate() {
            let Phase { reaches_goal, before, after } =
                self.assume_phase(draft, ranking, number, events)?;

            cases.push(reaches_goal);
            for rank in [before, after].iter().filter(|rank| **rank != first) {
                let is_same = equal(&mut self.world.terms, rank, &first).map_err(misfit)?;
                cases.push(self.world.terms.not(is_same));
            }
        }
        let goal = self.world.terms.or(cases);

        // Either case of this flag usually needs only one round, and each round another search.
        let Some(flag) = self.flag_within_phase(ranking) else { return Ok(goal) };
        let terms = &mut self.world.terms;
        let conjuncts = [flag, terms.not(flag)].map(|case| terms.or([case, goal]));
        Ok(terms.and(conjuncts))
    }

    /// The first `bool` in the rank before the last round, if that rank has symbols.
    fn flag_within_phase(&mut self, ranking: &Ranking) -> Option<Term> {
        let copy = Some(self.algorithm.rounds.len() - 1).filter(|copy| *copy > 0)?;
        let (symbols, _) = self.world.ranks.values.get(&(ranking.rank, copy))?;
        let rank = symbols.at(&mut self.world.terms, &[]);
        components(&rank).into_iter().find_map(|component| match component {
            Value::Scalar(flag) if self.world.terms.sort(*flag) == Sort::Bool => Some(*flag),
            _ => None,
        })
    }

    /// Assumes the lasting phase with this `number` in its condition, in which `events` happen.
    fn assume_phase(
        &mut self,
        draft: &mut Draft,
        ranking: &Ranking,
        number: usize,
        events: &[Event],
    ) -> Lowered<Phase> {
        let length = self.algorithm.rounds.len();
        let first = number * PHASES_PER_EVENT * length;
        let [start, end] = [first, first + length].map(|step| self.world.before_round(0, step));
        let stages = Vec::from_iter(self.stages().into_iter().flat_map(|stage| self.at_end(stage)));

        // The phase starts with all stages, so it passes the waypoints of those that it is good for.
        let mut climbed = self.stages();
        climbed.retain(|&stage| {
            events.contains(&Event::Good { stage }) || !demands_more(&self.algorithm.source, stage)
        });

        for k in 0..length {
            let (step, place) = (first + k, self.world.before_round(k, first + k));
            self.assume_specs(draft, Origin::Invariant, &self.invariants(k), place);
            self.assume_signatures(draft, step);
            if k > 0 {
                let waypoints = climbed.iter().flat_map(|stage| self.waypoints(*stage, k));
                self.assume_specs(draft, Origin::Progress, &Vec::from_iter(waypoints), place);
                self.mention_places(draft, ranking, place)?;
            }
            self.assume_round(draft, k, step, &self.good(EVENTUALLY_ALWAYS, k))?;
            self.assume_lemmas(draft, k, step);
            for event in events {
                self.assume_event(draft, ranking, *event, k, step)?;
            }
        }
        self.assume_specs(draft, Origin::Invariant, &self.invariants(0), end);

        let process = self.process_of(ranking.goal);
        if let Some(correct) = process.and_then(|process| self.world.correct(process)) {
            self.world.sources.guarded.insert(correct);
            draft.assume(Origin::Other("the process is correct"), Basis::Assumption, correct);
        }

        let mut goals = vec![];
        for place in [start, end] {
            self.assume_specs(draft, Origin::Progress, &stages, place);
            goals.push(self.instance(ranking.goal, When::At(place), process)?);
        }
        let reaches_goal = self.world.terms.or(goals);
        let (before, after) = (self.rank(ranking, start)?, self.rank(ranking, end)?);
        self.compare_counts(ranking, (start, &before), (end, &after));
        Ok(Phase { reaches_goal, before, after })
    }

    /// Adds a law for each component that counts processes: a subset is no larger, and it has the
    /// same size only if it is the whole. Most such ranks then need no other counting.
    fn compare_counts(&mut self, ranking: &Ranking, old: (Place, &Value), new: (Place, &Value)) {
        // The second condition has the laws of its first phase already.
        let sets =
            [old, new].map(|(it, _)| self.world.ranks.counted.remove(&(ranking.rank, it.copy)));
        let [Some(old_sets), Some(new_sets)] = sets else { return };

        let terms = &mut self.world.terms;
        let sizes = components(old.1).into_iter().zip(components(new.1));
        for (sets, sizes) in old_sets.into_iter().zip(new_sets).zip(sizes) {
            let ((Some(a), Some(b)), (Value::Scalar(of_a), Value::Scalar(of_b))) = (sets, sizes)
            else {
                continue;
            };

            let (shrinks, stays) = (terms.subset(b, a), terms.subset(a, b));
            let (is_no_larger, is_equal) = (terms.le(*of_b, *of_a), terms.eq(*of_b, *of_a));
            let is_whole = terms.implies(is_equal, stays);
            let consequences = terms.and([is_no_larger, is_whole]);
            let law = terms.implies(shrinks, consequences);
            let law = terms.renamed(law);

            let (label, formula) = (Origin::Axiom("subsets").to_string(), eliminate(terms, law));
            let fact = |about| Fact { about, label: label.clone(), formula };
            self.world.facts.extend(terms.occurring(&[*of_b]).into_iter().map(fact));
        }
    }

    /// Defines the rank between two rounds if it searches a collection. The engine then has a term
    /// for the place that it finds there, and need not carry a key through several rounds.
    fn mention_places(
        &mut self,
        draft: &mut Draft,
        ranking: &Ranking,
        place: Place,
    ) -> Lowered<()> {
        let first = [self.definition(ranking, Place::HERE)?];
        let terms = &self.world.terms;
        let is_computed = |symbol: &Fun| terms.symbol(*symbol).role == Role::Aggregate;
        let searches =
            keys::occur(terms, &first) && terms.occurring(&first).iter().any(is_computed);

        // The cross-check compares a fact in every round, where the phase may be another.
        let time = Effects::ROUND | Effects::PHASE | Effects::COORDINATOR;
        if searches && !self.algorithm.specs[ranking.rank].function.effects().intersects(time) {
            let formula = self.definition(ranking, place)?;
            draft.assume(Origin::Axiom(&ranking.symbol), Basis::Definition, formula);
        }
        Ok(())
    }

    /// Assumes what an event says of round `k`, executed as step `step`.
    fn assume_event(
        &mut self,
        draft: &mut Draft,
        ranking: &Ranking,
        event: Event,
        k: usize,
        step: usize,
    ) -> Lowered<()> {
        let place = self.world.before_round(k, step);
        let (spec, actor) = match event {
            Event::Fair { spec, actor } => (spec, actor),
            Event::Good { stage } => {
                self.assume_specs(draft, Origin::Liveness, &self.good(stage, k), place);
                return Ok(());
            }
        };

        let function = &self.algorithm.specs[spec];
        if !super::is_asked(&function.kind, k, &self.algorithm.rounds[k].name) {
            return Ok(());
        }
        let when = match function.speaks {
            Speaks::Step => When::Step(place, self.world.after_round(k, step)),
            _ => When::At(place),
        };

        let actor = actor.map(|actor| self.actor(ranking, actor)).transpose()?;
        let mut parts = vec![self.instance(spec, when, actor.map(|(_, process)| process))?];
        if function.demands_calm() && Extension::of(&self.algorithm.source).is_some() {
            parts.push(self.calm(step)?);
        }

        // Nothing is assumed of a process that is absent, Byzantine or halted.
        let mut premises = vec![];
        if let Some((is_present, process)) = actor {
            premises.extend([is_present, Eval::new(&mut self.world).counts(place, process)?]);
        }
        let terms = &mut self.world.terms;
        let (premise, happens) = (terms.and(premises), terms.and(parts));
        let formula = terms.implies(premise, happens);
        let formula = terms.renamed(formula);
        self.world.sources.guarded.insert(formula);
        draft.assume(Origin::Liveness(&function.name), Basis::Assumption, formula);
        Ok(())
    }

    /// Whether there is such a process, and which it is.
    fn actor(&mut self, ranking: &Ranking, actor: Actor) -> Lowered<(Term, Term)> {
        let always = self.world.terms.bool(true);
        let Actor::InRank(position) = actor else { return Ok((always, self.world.goal_process())) };

        // All phases of the condition start with this rank, or its goal holds anyway.
        let rank = self.rank(ranking, Place::HERE)?;
        Ok(processes_in(&mut self.world.terms, &rank, always)[position])
    }

    /// The process of the goal, if this function takes one.
    fn process_of(&mut self, spec: usize) -> Option<Term> {
        self.algorithm.specs[spec].kind.is_for_each().then(|| self.world.goal_process())
    }

    /// What a function says of `process`, or what it says without one.
    fn instance(&mut self, spec: usize, when: When, process: Option<Term>) -> Lowered<Term> {
        let of_all = self.spec(spec, when)?;
        let Some(process) = process else { return Ok(of_all) };

        let variable = self.world.terms.variable("p", Sort::Process);
        let p = self.world.terms.var(variable);
        let mut eval = Eval::new(&mut self.world);
        eval.scope.push(variable);
        let domain = match (self.algorithm.specs[spec].speaks, when) {
            (Speaks::Heard | Speaks::StateHeard, When::At(place)) => eval.counts(place, p)?,
            _ => eval.follows(p),
        };
        eval.assume(domain);
        let holds = eval.as_written(spec, when, Some(p))?;
        let holds = eval.as_scalar(Pos::default(), holds)?;

        // The cross-check compares the instances of all processes with the function.
        let terms = &mut self.world.terms;
        let body = terms.implies(domain, holds);
        let closed = terms.forall(&[variable], body);
        self.world.sources.note(Source::Spec { spec, when }, &[closed], []);

        let instance = Value::Scalar(holds).substituted(terms, &[(variable, process)]);
        let Value::Scalar(instance) = instance else { unreachable!("only terms are replaced") };
        Ok(eliminate(terms, instance))
    }

    /// The rank at a place, as symbols.
    fn rank(&mut self, ranking: &Ranking, place: Place) -> Lowered<Value> {
        self.definition(ranking, place)?;
        let (symbols, _) = &self.world.ranks.values[&(ranking.rank, place.copy)];
        Ok(symbols.at(&mut self.world.terms, &[]))
    }

    /// The fact that defines these symbols.
    fn definition(&mut self, ranking: &Ranking, place: Place) -> Lowered<Term> {
        let key = (ranking.rank, place.copy);
        if let Some((_, formula)) = self.world.ranks.values.get(&key) {
            return Ok(*formula);
        }

        let process = self.process_of(ranking.rank);
        let mut eval = Eval::new(&mut self.world);
        if let Some(process) = process {
            let follows = eval.follows(process);
            eval.assume(follows);
        }
        let value = eval.as_written(ranking.rank, When::At(place), process)?;

        let terms = &mut self.world.terms;
        let name = (ranking.symbol.as_str(), &*"'".repeat(place.copy));
        let constant = Declared { arguments: &[], role: Role::Given };
        let symbols = Symbols::declare(terms, name, &ranking.sort, constant);
        let named = symbols.at(terms, &[]);
        let formula = equal(terms, &named, &value).map_err(misfit)?;
        let formula = eliminate(terms, formula);

        // Proofs assume that no counter overflows, so its distance from that end bounds nothing.
        if self.world.ranges.large.is_some_and(|large| terms.occurring(&[formula]).contains(&large))
        {
            let why = "a rank must not depend on the largest number of 64 bits";
            return trouble(Pos::default(), why);
        }

        let mut leaves = vec![];
        named.map(&mut |leaf| {
            leaves.push(leaf);
            leaf
        });
        let label = Origin::Axiom(&ranking.symbol).to_string();
        let fact = |about| Fact { about, label: label.clone(), formula };
        self.world.facts.extend(terms.occurring(&leaves).into_iter().map(fact));
        let counted = components(&value).into_iter().map(|it| counted_set(terms, it)).collect();
        self.world.ranks.counted.insert(key, counted);
        self.world.ranks.values.insert(key, (symbols, formula));
        Ok(formula)
    }
}

impl Eval<'_, '_> {
    /// The result of a function of the specification as it was written.
    fn as_written(&mut self, spec: usize, when: When, process: Option<Term>) -> Lowered<Value> {
        let spec = &self.world.algorithm.specs[spec];
        let Some((parameter, body)) = spec.written_body() else {
            return trouble(Pos::default(), format!("`{}` is native", spec.name));
        };

        let subjects = self.subjects(spec.speaks, when)?;
        let parameters = spec.function.params.iter().chain(parameter);
        let arguments = subjects.into_iter().chain(process.map(Value::Scalar));
        parameters.zip(arguments).for_each(|(variable, value)| self.declare(variable, value));
        self.eval(body)
    }
}

impl World<'_> {
    fn goal_process(&mut self) -> Term {
        let declare = || self.terms.declare(GOAL_PROCESS, &[], Sort::Process, Role::Given);
        let symbol = *self.ranks.process.get_or_insert_with(declare);
        self.terms.constant(symbol)
    }

    /// The phases or rounds before `place` that it does not count: any number before the phase of a
    /// later event. Other conditions that reach so far have none, which is a special case.
    pub(super) fn skipped(&mut self, place: Place, unit: &'static str, sort: Sort) -> Option<Term> {
        let event = place.phases / PHASES_PER_EVENT;
        if event == 0 || !has_rank(&self.algorithm.source) {
            return None;
        }

        if !self.ranks.skipped.contains_key(&(event, unit)) {
            let name = format!("skipped_{unit}s_{event}");
            let symbol = self.terms.declare(&name, &[], sort, Role::Given);
            self.ranges(&Symbols::Scalar(symbol), &Data::Nat, &[], Provenance::Trusted);
            self.ranks.skipped.insert((event, unit), symbol);
        }
        Some(self.terms.constant(self.ranks.skipped[&(event, unit)]))
    }
}

/// The parts of a rank in the order in which they are compared.
fn components(rank: &Value) -> Vec<&Value> {
    match rank {
        Value::Tuple(items) => items.iter().flat_map(components).collect(),
        _ => vec![rank],
    }
}

/// The set of processes whose size `component` is.
fn counted_set(terms: &Terms, component: &Value) -> Option<Term> {
    let Value::Scalar(size) = component else { return None };
    let TermNode::Card(set) = *terms.node(*size) else { return None };
    (terms.sort(set) == Sort::ProcessSet).then_some(set)
}

/// The processes in a rank, in the order of [`crate::ranking::processes`], each after the formula
/// that it is present.
fn processes_in(terms: &mut Terms, rank: &Value, is_present: Term) -> Vec<(Term, Term)> {
    match rank {
        Value::Scalar(leaf) if terms.sort(*leaf) == Sort::Process => vec![(is_present, *leaf)],
        Value::Option { some, value: Some(inner) } => {
            let is_present = terms.and([is_present, *some]);
            processes_in(terms, inner, is_present)
        }
        Value::Tuple(items) => {
            items.iter().flat_map(|item| processes_in(terms, item, is_present)).collect()
        }
        _ => vec![],
    }
}

fn misfit(what: String) -> Trouble {
    Trouble { at: Pos::default(), what }
}
