//! A plain search for fair loops, which shares neither steps nor graph algorithms with the checker.
//!
//! It executes every choice of the adversary in every state, and evaluates each predicate on the
//! result. The states without the goal are then pruned until each that is left can reach every event
//! among them. A fair loop exists if some state remains.
//!
//! Example: a process that finishes if its coin is true has no fair loop under the fair `ho.coin(p)`.

use heardof_core::heard_of::HeardOfData;
use heardof_core::ir::{EVENTUALLY_ALWAYS, Speaks, SpecKind};
use heardof_core::machine::Subject;
use heardof_core::program::Fragment;
use heardof_core::round::{self, Act, Round};
use heardof_core::system::SystemData;
use heardof_core::typed::Spec;
use heardof_core::{Datum, Interpreted, Machine, Pid, Program, Set};
use std::collections::{BTreeMap, BTreeSet};

/// The most states at phase boundaries.
const MAX_STATES: usize = 5_000;

type State = Vec<Datum>;

/// The end of a phase, and for each [`Condition`] whether it has held throughout.
type Outcome = (State, Vec<bool>);

/// A marked function, for one process if it takes one.
struct Condition<'a> {
    spec: &'a Spec,
    process: Option<Pid>,
    code: Fragment,
}

impl Condition<'_> {
    fn holds(&self, program: &Program, subject: Subject<'_>) -> bool {
        self.code.holds(program, subject, self.process.as_slice()).expect("it does not panic")
    }

    fn applies_to(&self, round: &str) -> bool {
        match &self.spec.kind {
            SpecKind::Fair { rounds, .. } | SpecKind::Liveness { rounds, .. } => {
                rounds.is_empty() || rounds.iter().any(|name| name == round)
            }
            kind => *kind == SpecKind::Safety,
        }
    }
}

/// For each `#[termination]` function: whether a fair run with `n` processes ends in a loop without
/// it. `None` if there are too many states.
///
/// The algorithm has no inputs, parameters, requests, choices, stages or faults other than losses.
/// It does not halt, and reads neither round nor coordinator.
pub fn plain(machine: &dyn Machine, n: usize) -> Option<BTreeMap<String, bool>> {
    let text = Interpreted::of(machine);
    let program = text.program().expect("the algorithm is typed");
    let conditions = conditions(program, n);
    let start = round::start(machine, &Datum::Unit, &vec![Datum::Unit; n]).expect("`init` ends");
    let search = Search { machine, program, conditions: &conditions, start: &start };

    let (mut phases, mut open) = (BTreeMap::new(), vec![start.now.clone()]);
    while let Some(state) = open.pop() {
        if phases.len() > MAX_STATES {
            return None;
        }
        phases.entry(state).or_insert_with_key(|state| {
            let outcomes = search.phase(state);
            open.extend(outcomes.iter().map(|(next, _)| next.clone()));
            outcomes
        });
    }

    let mut verdicts = BTreeMap::new();
    for goal in conditions.iter().filter(|it| it.spec.kind.is_goal()) {
        let is_open =
            |state: &&State| !goal.holds(program, Subject::State(&search.system(state, 0)));
        let has_loop = search.has_fair_loop(&phases, phases.keys().filter(is_open).collect());
        *verdicts.entry(goal.spec.name.clone()).or_default() |= has_loop;
    }
    Some(verdicts)
}

fn conditions(program: &Program, n: usize) -> Vec<Condition<'_>> {
    let mut all = vec![];
    for spec in &program.typed().specs {
        let is_predicate = matches!(
            spec.kind,
            SpecKind::Safety | SpecKind::Liveness { .. } | SpecKind::Fair { .. }
        );
        if !is_predicate && !spec.kind.is_goal() {
            continue;
        }

        let written = spec.written();
        let (subjects, values) = written.params.split_at(spec.function.params.len());
        let body = written.body.as_ref().expect("it is not native");
        let processes =
            if values.is_empty() { vec![None] } else { Pid::all(n).map(Some).collect() };
        all.extend(processes.into_iter().map(|process| {
            let code = Fragment::new(program, spec.speaks, subjects, values, body);
            Condition { spec, process, code }
        }));
    }
    all
}

struct Search<'a> {
    machine: &'a dyn Machine,
    program: &'a Program,
    conditions: &'a [Condition<'a>],
    start: &'a SystemData,
}

impl Search<'_> {
    fn system(&self, state: &State, round: usize) -> SystemData {
        let mut system = self.start.clone();
        (system.now, system.round) = (state.clone(), round);
        system
    }

    /// Whether all conditions whose mark is `wanted` have held.
    fn all_held(&self, held: &[bool], wanted: impl Fn(&SpecKind) -> bool) -> bool {
        self.conditions.iter().zip(held).all(|(it, held)| *held || !wanted(&it.spec.kind))
    }

    fn phase(&self, from: &State) -> BTreeSet<Outcome> {
        let mut outcomes = BTreeSet::from([(from.clone(), vec![true; self.conditions.len()])]);
        for k in 0..self.machine.algorithm().rounds.len() {
            let mut rounds = BTreeMap::new();
            for (state, held) in std::mem::take(&mut outcomes) {
                for (next, holds) in
                    &*rounds.entry(state).or_insert_with_key(|it| self.round(it, k))
                {
                    outcomes.insert((
                        next.clone(),
                        held.iter().zip(holds).map(|(a, b)| a & b).collect(),
                    ));
                }
            }
        }
        outcomes.retain(|(_, held)| self.all_held(held, |kind| *kind == SpecKind::Safety));
        outcomes
    }

    /// Round `k` of the phase, with every heard-of set and coin of every process.
    fn round(&self, state: &State, k: usize) -> BTreeSet<Outcome> {
        let (n, old) = (state.len(), self.system(state, k));
        let round = Round::after(self.machine, &old).expect("`coordinator` ends");
        let name = &self.machine.algorithm().rounds[k].name;

        let outcome = |choices: usize| {
            let act = |p: usize| {
                let bits = choices >> (p * (n + 1));
                let heard = Pid::all(n).filter(|q| bits >> q.index() & 1 == 1).collect();
                Act::new(heard, bits >> n & 1 == 1, None)
            };
            let mut acts = Vec::from_iter((0..n).map(act));
            let next =
                round.execute(&mut acts, &Set::from_iter(Pid::all(n))).expect("the round ends");

            let new = self.system(&next, k + 1);
            let mut heard = HeardOfData::benign(
                acts.iter().map(|it| it.heard.clone()).collect(),
                k,
                Datum::Unit,
            );
            heard.coins = acts.iter().map(|it| it.coin).collect();
            let holds = |condition: &Condition<'_>| {
                let subject = match condition.spec.speaks {
                    Speaks::State => Subject::State(&old),
                    Speaks::Step => Subject::Step(&old, &new),
                    Speaks::Heard => Subject::Heard(&heard),
                    _ => Subject::StateHeard(&old, &heard),
                };
                !condition.applies_to(name) || condition.holds(self.program, subject)
            };
            (next, self.conditions.iter().map(holds).collect())
        };
        (0..1 << (n * (n + 1))).map(outcome).collect()
    }

    fn has_fair_loop<'s>(
        &self,
        phases: &'s BTreeMap<State, BTreeSet<Outcome>>,
        mut states: BTreeSet<&'s State>,
    ) -> bool {
        let is_lasting = |kind: &SpecKind| {
            matches!(kind, SpecKind::Liveness { stage: Some(EVENTUALLY_ALWAYS), .. })
        };
        // `None` is the good phase.
        let is_fair = |k: &usize| matches!(self.conditions[*k].spec.kind, SpecKind::Fair { .. });
        let events = (0..self.conditions.len()).filter(is_fair).map(Some).chain([None]);
        let happens = |event: Option<usize>, held: &[bool]| match event {
            Some(k) => held[k],
            None => self.all_held(held, |kind| matches!(kind, SpecKind::Liveness { .. })),
        };

        loop {
            let before = states.len();
            for event in events.clone() {
                let mut reaching = BTreeSet::new();
                loop {
                    let leads = |(next, held): &Outcome| {
                        self.all_held(held, is_lasting)
                            && (reaching.contains(next)
                                || states.contains(next) && happens(event, held))
                    };
                    let more = BTreeSet::from_iter(
                        states.iter().copied().filter(|it| phases[*it].iter().any(leads)),
                    );
                    if more == reaching {
                        break;
                    }
                    reaching = more;
                }
                states = reaching;
            }
            if states.len() == before {
                return !states.is_empty();
            }
        }
    }
}
