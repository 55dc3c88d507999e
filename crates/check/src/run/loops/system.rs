//! The states of one initial configuration, and the phases between them: arbitrary ones, settled
//! ones, and those in which an event happens. No process is renamed.
//!
//! Example: for `#[fair] fn times_out(ho, p)` and three processes there are three events. A phase of
//! the second is a settled phase in each round of which `times_out(ho, p1)` holds.

use crate::explore::Halt;
use crate::hash::{FastMap, States, members};
use crate::joint::Numbered;
use crate::live::halted::passed_on;
use crate::options::CheckError;
use crate::predicate::{Disturbance, Rule, of_round};
use crate::run::batch::Worker;
use crate::step::{Stepper, distinct};
use crate::work;
use heardof_core::ir::adversary::{Extension, is_hidden};
use heardof_core::ir::{EVENTUALLY_ALWAYS, Speaks, SpecKind};
use heardof_core::machine::Subject;
use heardof_core::program::Fragment;
use heardof_core::typed::{Expr, Function, NewOp, Node, Spec, Ty};
use heardof_core::{Datum, Pid, Program, round};
use std::rc::Rc;
use std::sync::Arc;

/// The most events: a set of them is a mask.
const MAX_EVENTS: usize = 64;

/// The number of a state.
pub(super) type State = usize;

/// What restricts a phase.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub(super) enum Kind {
    /// Only the `#[safety]` predicates.
    Any,
    /// Also the `eventually_always` predicates.
    Settled,
    /// Also the event with this number.
    Event(usize),
}

/// Something that happens in infinitely many phases of a fair run.
pub(super) struct Event {
    /// As a report shows it.
    pub(super) name: String,
    pub(super) is_good_phase: bool,
    process: Option<usize>,
    /// What it demands of each round of the phase.
    rounds: Vec<Demand>,
}

impl Event {
    /// The rounds of a phase of which it demands something.
    pub(super) fn rounds(&self) -> impl Iterator<Item = usize> {
        (0..self.rounds.len()).filter(|k| !matches!(self.rounds[*k], Demand::Nothing))
    }

    /// Whether it happens in every settled phase.
    pub(super) fn is_certain(&self) -> bool {
        self.rounds().next().is_none()
    }
}

enum Demand {
    Nothing,
    Rule(Box<Numbered>),
    /// A condition on the state before the round, or on both states.
    States(usize, Rc<Fragment>),
}

/// A termination, for one process if it takes one.
pub(super) struct Goal {
    pub(super) spec: usize,
    pub(super) process: Option<usize>,
    /// `None` for a goal without a process, which the machine evaluates.
    code: Option<Fragment>,
}

/// The states of a run, and what restricts the phase that leads to each.
pub(super) type Path = Vec<(Kind, State)>;

pub(super) struct System<'a> {
    pub(super) stepper: Stepper<'a>,
    pub(super) inputs: Vec<Datum>,
    pub(super) firsts: Vec<u32>,
    pub(super) events: Vec<Event>,
    pub(super) states: States,
    program: &'a Program,
    any: Vec<Numbered>,
    settled: Option<Vec<Numbered>>,
    /// The boundary states that arbitrary phases reach, the initial one first.
    reached: Vec<State>,
    /// How many of them have their successors among them.
    expanded: usize,
    /// For each state that arbitrary rounds reach: the state before it.
    parents: FastMap<State, State>,
    rounds: FastMap<(Kind, State), Rc<[State]>>,
    phases: FastMap<State, Rc<[(State, u64)]>>,
    goals: FastMap<(usize, Option<usize>, State), bool>,
    /// The hidden fields with the messages that can arrive late.
    histories: Vec<usize>,
    forgotten: FastMap<u32, u32>,
}

impl<'a> System<'a> {
    /// `None` if no run begins with these inputs.
    pub(super) fn new(worker: Worker<'a>, inputs: &[Datum]) -> Result<Option<Self>, CheckError> {
        let Worker { mut stepper, phases, .. } = worker;
        let stuck = |why| CheckError::Stuck { function: "init".into(), why };
        let program = stepper.set.text.program().map_err(stuck)?;
        let (row, firsts) = stepper.start(inputs).map_err(stuck)?;
        if !round::may_begin(stepper.set.machine, &stepper.system(&row, &firsts)).map_err(stuck)? {
            return Ok(None);
        }

        let a = &program.typed().source;
        let has_own_rules = a.specs.iter().any(|spec| {
            matches!(spec.kind, SpecKind::Liveness { .. }) && !spec.kind.is_eventually_always()
        });
        let (stages, mut events) = (phases.good.len(), vec![]);
        for (stage, rules) in phases.stages.iter().zip(phases.good) {
            let demand =
                |rule| if has_own_rules { Demand::Rule(Box::new(rule)) } else { Demand::Nothing };
            let of_stage = if stages > 1 { format!(" of stage {stage}") } else { String::new() };
            events.push(Event {
                name: format!("a good phase{of_stage}"),
                is_good_phase: true,
                process: None,
                rounds: rules.into_iter().map(demand).collect(),
            });
        }
        events.extend(fair_events(program, stepper.following(), (stages + 2) * stepper.rounds)?);
        if events.len() > MAX_EVENTS {
            let what = format!("more than {MAX_EVENTS} fair events; lower -n");
            return Err(CheckError::Unsupported { what });
        }

        let histories = Extension::of(a).map_or(vec![], |it| it.histories().to_vec());
        let is_history = |name: &str| is_hidden(name) && histories.iter().any(|it| it == name);
        let mut states = States::new(stepper.width());
        let start = states.insert(&row).0;
        Ok(Some(System {
            histories: (0..a.fields.len()).filter(|k| is_history(a.fields[*k].name)).collect(),
            stepper,
            inputs: inputs.to_vec(),
            firsts,
            events,
            states,
            program,
            any: phases.any,
            settled: phases.lasting,
            reached: vec![start],
            expanded: 0,
            parents: FastMap::from_iter([(start, start)]),
            rounds: FastMap::default(),
            phases: FastMap::default(),
            goals: FastMap::default(),
            forgotten: FastMap::default(),
        }))
    }

    /// The boundary states that the arbitrary phases so far reach.
    pub(super) fn reached(&self) -> &[State] {
        &self.reached
    }

    /// Whether these are all that any run reaches.
    pub(super) fn is_closed(&self) -> bool {
        self.expanded == self.reached.len()
    }

    /// Adds one arbitrary phase.
    pub(super) fn deepen(&mut self) -> Result<(), Halt> {
        let mut layer = self.reached[self.expanded..].to_vec();
        for _ in 0..self.stepper.rounds {
            for from in std::mem::take(&mut layer) {
                for to in self.successors(Kind::Any, from)? {
                    self.parents.entry(to).or_insert_with(|| {
                        layer.push(to);
                        from
                    });
                }
            }
        }
        self.expanded = self.reached.len();
        self.reached.extend(layer);
        Ok(())
    }

    /// The states after each round of a shortest run to `state`, which arbitrary phases reach.
    pub(super) fn run_to(&self, mut state: State) -> Vec<State> {
        let mut run = vec![];
        while self.parents[&state] != state {
            run.push(state);
            state = self.parents[&state];
        }
        run.reverse();
        run
    }

    pub(super) fn goal(&self, spec: usize, process: Option<usize>) -> Result<Goal, Halt> {
        let compiled = |p| {
            let Function { params, body, .. } =
                instance(&self.program.typed().specs[spec], Some(p));
            let body =
                body.map_err(|why| Halt::Spec(spec, heardof_core::machine::Stuck::Sort(why)))?;
            Ok(Fragment::new(self.program, Speaks::State, &params, &[], &body))
        };
        Ok(Goal { spec, process, code: process.map(compiled).transpose()? })
    }

    /// Whether `goal` holds in `state`, or a halted process passes on the outputs that it asks for.
    pub(super) fn has_reached(&mut self, goal: &Goal, state: State) -> Result<bool, Halt> {
        if let Some(known) = self.goals.get(&(goal.spec, goal.process, state)) {
            return Ok(*known);
        }

        Halt::poll(&self.stepper)?;
        let row = self.states.row(state);
        let system = self.stepper.system(row, &self.firsts);
        let subject = Subject::State(&system);
        let holds = match &goal.code {
            Some(code) => self.stepper.signals.fragment(|| code.holds(self.program, subject, &[])),
            None => self.stepper.set.machine.holds(goal.spec, subject),
        };
        let holds = holds.map_err(|why| Halt::Spec(goal.spec, why))?
            || self.program.typed().halted.is_some() && passed_on(&mut self.stepper, row)?;
        self.goals.insert((goal.spec, goal.process, state), holds);
        Ok(holds)
    }

    /// The states after a settled phase, each with the events that can happen on the way to it.
    pub(super) fn edges(&mut self, from: State) -> Result<Rc<[(State, u64)]>, Halt> {
        if let Some(known) = self.phases.get(&from) {
            return Ok(known.clone());
        }

        let mut edges = Vec::from_iter(self.phase(Kind::Settled, from)?.iter().map(|it| (*it, 0)));
        for event in 0..self.events.len() {
            for to in self.phase(Kind::Event(event), from)? {
                let place = edges.binary_search_by_key(&to, |(state, _)| *state);
                edges[place.expect("a phase with an event is a settled phase")].1 |= 1 << event;
            }
        }
        self.phases.insert(from, edges.as_slice().into());
        Ok(edges.into())
    }

    /// The states after a phase, in order, as [`System::settling`] gives them.
    pub(super) fn phase(&mut self, kind: Kind, from: State) -> Result<Vec<State>, Halt> {
        let mut layer = vec![from];
        for _ in 0..self.stepper.rounds {
            for state in std::mem::take(&mut layer) {
                layer.extend(self.round(kind, state)?.iter());
            }
            self.stepper.signals.spend(work::LOOKUP * layer.len() as u64);
            layer = distinct(layer);
        }
        Ok(distinct(layer.into_iter().map(|state| self.settling(state)).collect()))
    }

    /// The states after each round of a phase whose last state satisfies `is_end`.
    pub(super) fn rounds_to(
        &mut self,
        kind: Kind,
        from: State,
        is_end: &dyn Fn(&mut Self, State) -> bool,
    ) -> Result<Option<Vec<State>>, Halt> {
        let mut runs = vec![vec![from]];
        for _ in 0..self.stepper.rounds {
            let mut seen = std::collections::BTreeSet::new();
            for run in std::mem::take(&mut runs) {
                let next = self.round(kind, run[run.len() - 1])?;
                let new = next.iter().filter(|it| seen.insert(**it));
                runs.extend(new.map(|it| [&run[..], &[*it]].concat()));
            }
        }
        Ok(runs
            .into_iter()
            .find(|run| is_end(self, run[run.len() - 1]))
            .map(|run| run[1..].to_vec()))
    }

    /// The state that stands for `state` in a settled run. If no message is late from then on, it
    /// has forgotten the old ones.
    pub(super) fn settling(&mut self, state: State) -> State {
        let is_calm = |rule: &Numbered| rule.rule.disturbance == Disturbance::Calm;
        let stays_calm = self.settled.as_ref().is_some_and(|rules| rules.iter().all(is_calm));
        if stays_calm { self.forgetting(state) } else { state }
    }

    /// `state` without old messages. The adversary need not use them, so `state` has all its runs.
    pub(super) fn forgetting(&mut self, state: State) -> State {
        if self.histories.is_empty() {
            return state;
        }

        let mut row = self.states.row(state).to_vec();
        for word in &mut row[..self.stepper.set.n] {
            *word = *self.forgotten.entry(*word).or_insert_with(|| {
                let mut local = self.stepper.locals.value(self.stepper.now(*word)).clone();
                if let Datum::Struct(_, _, fields) = &mut local {
                    let fields = Arc::make_mut(fields);
                    self.histories.iter().for_each(|k| fields[*k] = Datum::Set(Arc::default()));
                }
                let local = self.stepper.locals.number(local);
                self.stepper.moved(*word, local)
            });
        }
        self.states.insert(&row).0
    }

    /// Whether `ready` blocks a process in a good phase from `from`, or has no result there.
    pub(super) fn blocks_good_phase(&mut self, from: State) -> Result<bool, Halt> {
        let good = (0..self.events.len()).filter(|event| self.events[*event].is_good_phase);
        for kind in Vec::from_iter(good.map(Kind::Event)) {
            let mut layer = vec![from];
            for _ in 0..self.stepper.rounds {
                for state in std::mem::take(&mut layer) {
                    let waiting = self.with_rule(kind, state, |stepper, row, firsts, rule| {
                        stepper.waiting(row, firsts, rule).map(|waiting| waiting.is_some())
                    });
                    Halt::poll(&self.stepper)?;
                    if waiting.unwrap_or(true)
                        && !passed_on(&mut self.stepper, self.states.row(state))?
                    {
                        return Ok(true);
                    }
                    layer.extend(self.round(kind, state)?.iter());
                }
                layer = distinct(layer);
            }
        }
        Ok(false)
    }

    /// Calls `work` with the row of `state`, the first states, and the rule of its round.
    pub(super) fn with_rule<T>(
        &mut self,
        kind: Kind,
        state: State,
        work: impl FnOnce(&mut Stepper<'a>, &[u32], &[u32], &Numbered) -> T,
    ) -> T {
        let kind = self.binding(kind, state);
        let row = self.states.row(state);
        let k = self.stepper.round(row) % self.stepper.rounds;
        let rule = match kind {
            Kind::Any => &self.any[k],
            Kind::Event(event) if let Demand::Rule(rule) = &self.events[event].rounds[k] => rule,
            _ => &self.settled.as_ref().unwrap_or(&self.any)[k],
        };
        work(&mut self.stepper, row, &self.firsts, rule)
    }

    /// `kind`, or a weaker one if it demands nothing more of the round after `state`.
    fn binding(&mut self, kind: Kind, state: State) -> Kind {
        let Kind::Event(event) = kind else { return kind };
        let (row, event) = (self.states.row(state), &self.events[event]);
        let demand = &event.rounds[self.stepper.round(row) % self.stepper.rounds];
        let has_halted = |p: usize| self.stepper.active(row).is_ok_and(|it| it >> p & 1 == 0);
        if matches!(demand, Demand::Nothing) || event.process.is_some_and(has_halted) {
            Kind::Settled
        } else {
            kind
        }
    }

    fn round(&mut self, kind: Kind, from: State) -> Result<Rc<[State]>, Halt> {
        let kind = self.binding(kind, from);
        if let Some(known) = self.rounds.get(&(kind, from)) {
            return Ok(known.clone());
        }

        let k = self.stepper.round(self.states.row(from)) % self.stepper.rounds;
        let states: Rc<[State]> = match kind {
            Kind::Event(event)
                if let Demand::States(spec, code) = &self.events[event].rounds[k] =>
            {
                self.satisfying((*spec, &code.clone()), from)?.into()
            }
            _ => self.successors(kind, from)?.into(),
        };
        self.rounds.insert((kind, from), states.clone());
        Ok(states)
    }

    /// The states after those settled rounds of which `code` is true.
    fn satisfying(
        &mut self,
        (spec, code): (usize, &Fragment),
        from: State,
    ) -> Result<Vec<State>, Halt> {
        let old = self.stepper.system(self.states.row(from), &self.firsts);
        let mut kept = vec![];
        for to in self.round(Kind::Settled, from)?.iter().copied() {
            let new = self.stepper.system(self.states.row(to), &self.firsts);
            let subject = match self.program.typed().specs[spec].speaks {
                Speaks::Step => Subject::Step(&old, &new),
                _ => Subject::State(&old),
            };
            self.stepper.signals.spend(work::CALL);
            let holds = self.stepper.signals.fragment(|| code.holds(self.program, subject, &[]));
            kept.extend(holds.map_err(|why| Halt::Spec(spec, why))?.then_some(to));
        }
        Ok(kept)
    }

    fn successors(&mut self, kind: Kind, from: State) -> Result<Vec<State>, Halt> {
        let mut rows = vec![];
        let result = self.with_rule(kind, from, |stepper, row, firsts, rule| {
            stepper.successors(row, firsts, rule, &mut |next, _| rows.extend_from_slice(next))
        });
        Halt::poll(&self.stepper)?;
        if let Err(trouble) = result {
            return Err(Halt::Function("a round", Halt::unless_stuck(trouble)?.why));
        }

        let (known, rows) = (self.states.len(), rows.chunks(self.stepper.width()));
        let states = Vec::from_iter(rows.map(|row| self.states.insert(row).0));
        self.stepper.signals.spend(work::of_rows(
            states.len() as u64,
            self.states.len() - known,
            0,
        ));
        Ok(distinct(states))
    }
}

/// The events of the `#[fair]` functions, for the processes in the mask `following`. Their rules
/// are numbered from `number` on.
fn fair_events(
    program: &Program,
    following: u64,
    mut number: usize,
) -> Result<Vec<Event>, CheckError> {
    let (typed, mut events) = (program.typed(), vec![]);
    for (index, spec) in typed.specs.iter().enumerate() {
        let SpecKind::Fair { rounds: named, is_for_each } = &spec.kind else { continue };
        let unsupported = |why: &str| CheckError::Unsupported {
            what: format!("the predicate `{}` {why}", spec.name),
        };
        let processes =
            if *is_for_each { members(following).map(Some).collect() } else { vec![None] };

        for process in processes {
            let own = Spec { function: instance(spec, process), ..spec.clone() };
            let Function { params, body, .. } = &own.function;
            let body =
                body.as_ref().map_err(|_| unsupported("is native and cannot be analysed"))?;

            let mut rounds = vec![];
            for round in &typed.rounds {
                rounds.push(if !named.is_empty() && !named.contains(&round.name) {
                    Demand::Nothing
                } else if matches!(spec.speaks, Speaks::State | Speaks::Step) {
                    Demand::States(
                        index,
                        Fragment::new(program, spec.speaks, params, &[], body).into(),
                    )
                } else {
                    let settled = of_round(&typed.specs, &round.name, Some(EVENTUALLY_ALWAYS));
                    let rule = Rule::of(program, settled.chain([&own]));
                    let rule = rule.map_err(|error| unsupported(&error.why))?;
                    number += 1;
                    let rule = if spec.demands_calm() { rule.calm() } else { rule };
                    Demand::Rule(Box::new(Numbered::new(rule, number as u32)))
                });
            }

            let argument = process.map_or(String::new(), |p| format!("({})", Pid::new(p)));
            let name = format!("`{}{argument}`", spec.name);
            events.push(Event { name, is_good_phase: false, process, rounds });
        }
    }
    Ok(events)
}

/// The written function of `spec`, with `process` in place of its last parameter.
fn instance(spec: &Spec, process: Option<usize>) -> Function {
    let mut function = spec.written();
    if let (Some(p), Ok(body)) = (process, &mut function.body) {
        let parameter = function.params.pop();
        *body = body.clone().rewritten(&mut |e| match e.variable() == parameter.as_ref() {
            true => {
                let index = Expr::new(Node::Nat(p as u64), Ty::Nat, e.at);
                Expr::new(Node::Builtin(NewOp::Pid.into(), vec![index]), Ty::Pid, e.at)
            }
            false => e,
        });
    }
    function
}
