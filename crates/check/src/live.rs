//! Liveness: the sequence of stages (the *ladder*), and exact leads-to under good phases.
//!
//! A good phase is one whose rounds satisfy every `#[safety]` predicate and the `#[liveness]`
//! predicates that apply to them. From every reachable state at a phase boundary: a good phase
//! leads from stage k − 1 to stage k (and through the waypoints of stage k); a stage, once reached,
//! is stable under any phase; the last stage implies `#[termination]`. Independently of the ladder,
//! consecutive good phases are run from *all* reachable states until every state has terminated;
//! their number is the reported bound. If states store the round number, none repeats, and a run
//! that has not terminated at the last explored round is only a suspicion ([`Failure::certain`]).
//!
//! The phases between good ones are arbitrary, except that they satisfy the `eventually_always`
//! predicates. If there are no others, good phases follow each other directly, and stages need not
//! be stable.
//!
//! Worked example: One-Third Rule has two stages, and the measured bound is 2: a good round makes
//! all estimates equal, another decides.

pub(crate) mod cycle;
pub(crate) mod halted;
mod lasting;

use crate::explore::{Explored, Halt};
use crate::hash::States;
use crate::joint::Numbered;
use crate::judge::Judge;
use crate::requirement::{Coverage, Reason};
use crate::step::Stepper;
use cycle::recurring;
use heardof_core::ir::{Algorithm, SpecKind, SpecText};
use heardof_core::machine::Subject;
use heardof_core::typed::Constructor;
use std::collections::BTreeSet;

/// The rules of a good phase, one for each stage, round by round; and of any phase.
pub(crate) struct Phases {
    /// The stage numbers that the specification mentions, in order. Other fields refer to a stage
    /// by its index in this list.
    pub stages: Vec<usize>,
    /// Good phases: `good[stage][k]`.
    pub good: Vec<Vec<Numbered>>,
    /// Any phase.
    pub any: Vec<Numbered>,
    /// A phase that satisfies the `eventually_always` predicates, if there are some.
    pub lasting: Option<Vec<Numbered>>,
}

impl Phases {
    /// The rules of a good phase of a stage, or of a phase between good ones.
    pub(crate) fn rules(&self, stage: Option<usize>) -> &[Numbered] {
        stage.map_or(self.lasting.as_ref().unwrap_or(&self.any), |stage| &self.good[stage])
    }

    /// The rules of a good phase that directly follows so many others.
    pub(crate) fn consecutive(&self, earlier: usize) -> &[Numbered] {
        &self.good[earlier.min(self.good.len() - 1)]
    }
}

/// What was found about liveness, over all reachable states of one exploration.
#[derive(Default)]
pub(crate) struct Liveness {
    /// The largest number of good phases in a row after which some run had not terminated, plus
    /// one.
    pub bound: usize,
    /// The stages whose good phase some state admits.
    pub admitted: BTreeSet<usize>,
    /// What was evaluated, and what was left undecided.
    pub(crate) coverage: Coverage,
    /// States at a phase boundary, not terminated, from which the predicates admit no phase at all:
    /// with and without a decision.
    pub blocked: [u64; 2],
    /// What failed.
    pub failures: Vec<Failure>,
}

/// A failure of liveness.
pub(crate) struct Failure {
    /// What failed.
    pub what: Failed,
    /// The state from which.
    pub state: usize,
    /// The phases after it, as rows after each round.
    pub rounds: Vec<Vec<u32>>,
    /// The stage whose good phase it was; `None` for a phase between good ones.
    pub stage: Option<usize>,
    /// Whether the failure stands however many phases are explored.
    pub certain: bool,
}

impl Failure {
    /// A certain failure.
    fn new(what: Failed, state: usize, rounds: Vec<Vec<u32>>, stage: Option<usize>) -> Failure {
        Failure { what, state, rounds, stage, certain: true }
    }
}

/// What failed.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) enum Failed {
    /// A good phase did not lead to this progress predicate.
    Step(usize),
    /// This progress predicate, once reached, was lost in a phase that need not be good.
    Stable(usize),
    /// The last stage does not imply this `#[termination]`.
    Termination(usize),
    /// However many good phases, this `#[termination]` does not come.
    Never(usize),
    /// No good phase can come any more, as too many have halted, and this `#[termination]` does not
    /// hold.
    Left(usize),
    /// `ready` blocks the next good round, and this `#[termination]` does not hold.
    Blocked(usize),
}

/// The functions with a `wanted` mark.
pub(crate) fn marked(a: &Algorithm, wanted: impl Fn(&SpecKind) -> bool) -> Vec<usize> {
    (0..a.specs.len()).filter(|k| wanted(&a.specs[*k].kind)).collect()
}

/// The progress predicates that hold at the end of the good phase of stage `number`. A stage
/// without any is trivially true.
pub(crate) fn at_end(a: &Algorithm, number: usize) -> Vec<usize> {
    marked(
        a,
        |kind| matches!(kind, SpecKind::Progress { stage, before } if *stage == number && before.is_empty()),
    )
}

/// The progress predicates that hold before round `k` of the good phase of stage `number`.
fn waypoints(a: &Algorithm, number: usize, k: usize) -> Vec<usize> {
    marked(
        a,
        |kind| matches!(kind, SpecKind::Progress { stage, before } if *stage == number && before.contains(&a.rounds[k].name)),
    )
}

/// Whether stages of progress argue for termination.
pub(crate) fn has_ladder(a: &Algorithm) -> bool {
    a.specs
        .iter()
        .any(|spec| matches!(&spec.kind, SpecKind::Progress { before, .. } if before.is_empty()))
}

/// Whether only the search for fair loops can decide the termination `goal`. Good phases alone do
/// not lead to it, or the stages need not imply it.
pub(crate) fn needs_loops(a: &Algorithm, goal: usize) -> bool {
    let SpecText { name, kind, .. } = &a.specs[goal];
    let is_rank = |it: &SpecText| matches!(&it.kind, SpecKind::Rank { goal, .. } if goal == name);
    kind.is_for_each() || a.has_fairness() || has_ladder(a) && a.specs.iter().any(is_rank)
}

/// The terminations that this module decides.
pub(crate) fn terminations(a: &Algorithm) -> Vec<usize> {
    marked(a, SpecKind::is_goal).into_iter().filter(|goal| !needs_loops(a, *goal)).collect()
}

/// How far to look.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Reach {
    /// The rounds explored, where the text tells them apart.
    pub rounds: usize,
    /// Phases after these in which those that too many have left may find a good one.
    pub patience: usize,
    /// At the stages as well.
    pub ladder: bool,
    /// At `ready` as well.
    pub ready: bool,
}

/// A set of rows after some rounds, each with the row before it.
struct Layer {
    rows: States,
    parents: Vec<u32>,
}

impl Liveness {
    /// Looks at all reachable states of `explored`.
    pub(crate) fn of(
        stepper: &mut Stepper<'_>,
        judge: &mut Judge<'_>,
        phases: &Phases,
        explored: &Explored,
        reach: Reach,
    ) -> Result<Liveness, Halt> {
        let mut live = Liveness::default();
        let a = stepper.set.machine.algorithm();
        let terminations = terminations(a);
        let mut others = marked(a, SpecKind::is_goal);
        others.retain(|goal| needs_loops(a, *goal));
        live.coverage.examined.extend(&others);
        others.iter().for_each(|goal| live.coverage.doubt(*goal, Reason::Bounded));
        let boundary: Vec<usize> = (0..explored.states.len())
            .filter(|k| stepper.round(explored.states.row(*k)).is_multiple_of(stepper.rounds))
            .collect();
        if reach.ladder {
            live.ladder(stepper, judge, phases, explored, &boundary, reach.rounds)?;
        }
        // Each termination has to be reached, but not all in the same state.
        let (mut bound, mut blocked) = (0, [0; 2]);
        for spec in &terminations {
            (live.bound, live.blocked) = (0, [0; 2]);
            live.leads_to(stepper, judge, phases, explored, &boundary, &[*spec], reach)?;
            (bound, blocked) =
                (bound.max(live.bound), [0, 1].map(|k| blocked[k].max(live.blocked[k])));
        }
        (live.bound, live.blocked) = (bound, blocked);
        // A good phase begins only after the phase before it has ended, good or not.
        for row in
            (0..explored.states.len()).filter(|_| reach.ready).map(|k| explored.states.row(k))
        {
            Halt::poll(stepper)?;
            let has_goal = !terminations.is_empty() || !others.is_empty();
            if has_goal && stepper.is_deadlocked(row).unwrap_or(false) {
                let state = stepper.system(row, &explored.firsts);
                for goal in &others {
                    if stepper.set.machine.holds(*goal, Subject::State(&state)) != Ok(true) {
                        live.coverage.doubt(*goal, Reason::Deadlock);
                    }
                }
                for spec in &terminations {
                    if !all_hold(stepper, judge, &[*spec], row, &explored.firsts)? {
                        live.coverage.doubt(*spec, Reason::Deadlock);
                    }
                }
            }
        }
        let laddered = reach.ladder && has_ladder(a);
        // `leads_to` has covered consecutive good phases.
        if !laddered && !stepper.set.facts.uses_round && !a.has_consecutive_good_phases() {
            live.goes_round(stepper, judge, phases, explored, &boundary, &terminations)?;
        }
        for spec in terminations.iter().copied() {
            if lasting::may_end(stepper, judge, phases, explored, &boundary, spec, reach.rounds)? {
                live.coverage.doubt(spec, Reason::GoodPhasesEnd);
            }
        }
        let is_blocked =
            live.failures.iter().any(|failure| matches!(failure.what, Failed::Blocked(_)));
        live.coverage.doubt_all(
            a,
            |kind| is_blocked && matches!(kind, SpecKind::Progress { .. }),
            Reason::Blocked,
        );
        // If there was no stage to reach and no process to wait for, no good phase was run.
        for (stage, rules) in phases.good.iter().enumerate() {
            for row in boundary.iter().map(|state| explored.states.row(*state)) {
                if live.admitted.contains(&stage) {
                    break;
                }
                if has_room(stepper, row, reach.rounds)
                    && halted::after_phase(stepper, rules, explored, row)?.len() > 0
                {
                    live.admitted.insert(stage);
                }
            }
        }
        Ok(live)
    }

    /// Checks each stage of progress: a good phase reaches it, every phase keeps it, and the last
    /// one implies termination.
    fn ladder(
        &mut self,
        stepper: &mut Stepper<'_>,
        judge: &mut Judge<'_>,
        phases: &Phases,
        explored: &Explored,
        boundary: &[usize],
        rounds: usize,
    ) -> Result<(), Halt> {
        let a = stepper.set.machine.algorithm();
        let has_progress = |number: usize| {
            a.specs
                .iter()
                .any(|s| matches!(s.kind, SpecKind::Progress { stage, .. } if stage == number))
        };
        let with_room = |stepper: &Stepper<'_>, states: &[usize]| -> Vec<usize> {
            states
                .iter()
                .copied()
                .filter(|k| has_room(stepper, explored.states.row(*k), rounds))
                .collect()
        };
        let mut reached = vec![];
        for (stage, number) in
            phases.stages.iter().copied().enumerate().filter(|(_, number)| has_progress(*number))
        {
            let from = satisfying(
                stepper,
                judge,
                explored,
                boundary,
                &at_end(a, number.saturating_sub(1)),
            )?;
            let (from, end) = (with_room(stepper, &from), at_end(a, number));
            self.climb(stepper, judge, phases, explored, &from, Some(stage), &end)?;
            reached = satisfying(stepper, judge, explored, boundary, &end)?;
            if !end.is_empty() && !a.has_consecutive_good_phases() {
                let from = with_room(stepper, &reached);
                self.climb(stepper, judge, phases, explored, &from, None, &end)?;
            }
        }
        for spec in terminations(a).into_iter().filter(|_| has_ladder(a)) {
            for state in reached.iter().copied() {
                if !all_hold(stepper, judge, &[spec], explored.states.row(state), &explored.firsts)?
                {
                    self.fail(Failure::new(Failed::Termination(spec), state, vec![], None));
                }
            }
        }
        Ok(())
    }

    /// Looks for runs in which good phases come again and again, with others between them, and a
    /// termination never does.
    fn goes_round(
        &mut self,
        stepper: &mut Stepper<'_>,
        judge: &mut Judge<'_>,
        phases: &Phases,
        explored: &Explored,
        boundary: &[usize],
        terminations: &[usize],
    ) -> Result<(), Halt> {
        for spec in terminations {
            if self.failures.iter().any(|f| {
                [Failed::Never(*spec), Failed::Left(*spec), Failed::Blocked(*spec)]
                    .contains(&f.what)
            }) {
                continue;
            }
            let mut open = vec![];
            for state in boundary {
                if !all_hold(
                    stepper,
                    judge,
                    &[*spec],
                    explored.states.row(*state),
                    &explored.firsts,
                )? {
                    open.push(*state);
                }
            }
            if let Some(found) = recurring(stepper, phases, explored, &open)? {
                self.fail(Failure {
                    what: Failed::Never(*spec),
                    state: found.state,
                    rounds: found.rounds,
                    stage: Some(0),
                    certain: true,
                });
            }
        }
        Ok(())
    }

    fn fail(&mut self, failure: Failure) {
        if !self.failures.iter().any(|f| f.what == failure.what) {
            self.failures.push(failure);
        }
    }

    /// Runs one phase from `from`, checking waypoints on the way if it is a good one, and `end` at
    /// its end.
    #[expect(
        clippy::too_many_arguments,
        reason = "a phase, where it starts and what must hold at its end"
    )]
    fn climb(
        &mut self,
        stepper: &mut Stepper<'_>,
        judge: &mut Judge<'_>,
        phases: &Phases,
        explored: &Explored,
        from: &[usize],
        stage: Option<usize>,
        end: &[usize],
    ) -> Result<(), Halt> {
        let a = stepper.set.machine.algorithm();
        let rules = phases.rules(stage);
        let mut first = States::new(stepper.width());
        from.iter().for_each(|k| {
            first.insert(explored.states.row(*k));
        });
        let mut layers = vec![Layer { rows: first, parents: vec![] }];
        for k in 0..=rules.len() {
            if k > 0 {
                layers.push(advance(
                    stepper,
                    &layers[k - 1].rows,
                    &explored.firsts,
                    &rules[k - 1],
                )?);
            }
            let rows = &layers[k].rows;
            // With a `#[termination]`, `leads_to` evaluates `ready`.
            if stage.is_some() && k < rules.len() && terminations(a).is_empty() {
                for row in (0..rows.len()).map(|row| rows.row(row)) {
                    let reason = match stepper.waiting(row, &explored.firsts, &rules[k]) {
                        Ok(Some(_)) if !halted::passed_on(stepper, row)? => Reason::Blocked,
                        Ok(_) => continue,
                        Err(trouble) => Halt::unless_stuck(trouble).map(|_| Reason::Ready)?,
                    };
                    self.coverage.doubt_all(
                        a,
                        |kind| matches!(kind, SpecKind::Progress { .. }),
                        reason,
                    );
                    break;
                }
            }
            let due = if k == rules.len() {
                end.to_vec()
            } else {
                stage.map_or(vec![], |stage| waypoints(a, phases.stages[stage], k))
            };
            if let (Some(stage), true) = (stage, rows.len() > 0) {
                self.coverage.examined.extend(&due);
                self.admitted.extend((k == rules.len()).then_some(stage));
            }
            for row in 0..rows.len() {
                for spec in &due {
                    if !all_hold(stepper, judge, &[*spec], rows.row(row), &explored.firsts)? {
                        let what = if stage.is_some() {
                            Failed::Step(*spec)
                        } else {
                            Failed::Stable(*spec)
                        };
                        let (start, rounds) = trace(&layers, row);
                        let state = explored.states.get(&start).unwrap_or(0);
                        self.fail(Failure::new(what, state, rounds, stage));
                    }
                }
            }
        }
        Ok(())
    }

    /// Records a failure for each termination that does not hold in a row of the last layer from
    /// which `ready` blocks the good round.
    #[expect(
        clippy::too_many_arguments,
        reason = "a good round, the rows before it, and what is to come about"
    )]
    fn blocked_by_ready(
        &mut self,
        stepper: &mut Stepper<'_>,
        judge: &mut Judge<'_>,
        explored: &Explored,
        layers: &[Layer],
        rule: &Numbered,
        stage: usize,
        terminations: &[usize],
    ) -> Result<(), Halt> {
        let rows = &layers[layers.len() - 1].rows;
        for k in 0..rows.len() {
            match stepper.waiting(rows.row(k), &explored.firsts, rule) {
                Ok(None) => {}
                // The waiting process gets the decision from one that has halted.
                Ok(Some(_)) if halted::passed_on(stepper, rows.row(k))? => {}
                Ok(Some(_)) => {
                    for spec in terminations {
                        if !all_hold(stepper, judge, &[*spec], rows.row(k), &explored.firsts)? {
                            let (start, rounds) = trace(layers, k);
                            let state = explored.states.get(&start).unwrap_or(0);
                            self.fail(Failure::new(
                                Failed::Blocked(*spec),
                                state,
                                rounds,
                                Some(stage),
                            ));
                        }
                    }
                }
                Err(trouble) => {
                    Halt::unless_stuck(trouble)?;
                    terminations.iter().for_each(|spec| self.coverage.doubt(*spec, Reason::Ready));
                    break;
                }
            }
        }
        Ok(())
    }

    /// Counts the dead ends that have not terminated, by whether some process has halted. A dead
    /// end is a failure if no process passes on a decision.
    fn count_blocked(
        &mut self,
        stepper: &mut Stepper<'_>,
        judge: &mut Judge<'_>,
        explored: &Explored,
        terminations: &[usize],
        waiting: &[usize],
    ) -> Result<(), Halt> {
        let uses_round = stepper.set.facts.uses_round;
        // States in which no halted process passes on a decision, and whether more phases cannot
        // help them.
        let (mut untold, mut told) = (vec![], 0);
        for state in waiting {
            match halted::passed_on(stepper, explored.states.row(*state))? {
                true => told += 1,
                false => untold.push((*state, !uses_round)),
            }
        }
        for dead in &explored.dead_ends {
            let row = explored.states.row(*dead).to_vec();
            if !all_hold(stepper, judge, terminations, &row, &explored.firsts)? {
                let active = stepper.active(&row).map_err(|why| Halt::Function("halted", why))?;
                let following = stepper.set.n as u32 - stepper.set.fault.byzantine.count_ones();
                let nobody_halted = active.count_ones() == following;
                self.blocked[usize::from(nobody_halted)] += 1;
                // If `ready` enforces the predicates, a node reaches this state and waits there for
                // ever.
                let k = stepper.round(&row) % stepper.rounds;
                let waits = stepper.set.text.program().is_ok_and(|p| {
                    p.typed().constructs(&p.typed().rounds[k].ready, Constructor::Block)
                });
                terminations
                    .iter()
                    .filter(|_| nobody_halted && waits)
                    .for_each(|spec| self.coverage.doubt(*spec, Reason::RunsEnd));
                if !nobody_halted && !halted::passed_on(stepper, &row)? {
                    untold.push((*dead, true));
                }
            }
        }
        // Further on there may be phases for which enough are left.
        if self.blocked[0] == 0 && !uses_round {
            self.blocked[0] = told;
        }
        untold.sort_by_key(|(_, certain)| !certain);
        for (state, certain) in untold {
            for spec in terminations {
                if !all_hold(
                    stepper,
                    judge,
                    &[*spec],
                    explored.states.row(state),
                    &explored.firsts,
                )? {
                    self.fail(Failure {
                        certain,
                        ..Failure::new(Failed::Left(*spec), state, vec![], None)
                    });
                }
            }
        }
        Ok(())
    }

    #[expect(
        clippy::too_many_arguments,
        reason = "all reachable states, the phases, and what is to come about"
    )]
    fn leads_to(
        &mut self,
        stepper: &mut Stepper<'_>,
        judge: &mut Judge<'_>,
        phases: &Phases,
        explored: &Explored,
        boundary: &[usize],
        terminations: &[usize],
        Reach { rounds, patience, ready, .. }: Reach,
    ) -> Result<(), Halt> {
        if terminations.is_empty() || phases.good.is_empty() {
            return Ok(());
        }
        let uses_round = stepper.set.facts.uses_round;
        let last = rounds + patience * stepper.rounds;
        self.coverage.examined.extend(terminations);
        let (mut left, mut open) = (States::new(stepper.width()), vec![]);
        for k in boundary {
            let row = explored.states.row(*k);
            if has_room(stepper, row, rounds)
                && !all_hold(stepper, judge, terminations, row, &explored.firsts)?
            {
                left.insert(row);
                open.push(*k);
            }
        }
        let waiting =
            halted::left_waiting(stepper, judge, phases, explored, &open, terminations, last)?;
        self.count_blocked(stepper, judge, explored, terminations, &waiting.states)?;
        terminations
            .iter()
            .filter(|_| waiting.gave_up)
            .for_each(|spec| self.coverage.doubt(*spec, Reason::Bounded));
        // Without stages only the shrinking of the set bounds the number of phases.
        let stages = phases.good.len();
        while left.len() > 0 {
            let stage = self.bound.min(stages - 1);
            let mut layers = vec![Layer { rows: left, parents: vec![] }];
            for rule in &phases.good[stage] {
                if ready {
                    self.blocked_by_ready(
                        stepper,
                        judge,
                        explored,
                        &layers,
                        rule,
                        stage,
                        terminations,
                    )?;
                }
                let next = advance(
                    stepper,
                    &layers.last().expect("never empty").rows,
                    &explored.firsts,
                    rule,
                )?;
                layers.push(next);
            }
            self.bound += 1;
            let end = &layers.last().expect("never empty").rows;
            self.admitted.extend((end.len() > 0).then_some(stage));
            let mut after = States::new(stepper.width());
            let mut witness = None;
            for k in 0..end.len() {
                let row = end.row(k).to_vec();
                if !all_hold(stepper, judge, terminations, &row, &explored.firsts)? {
                    witness = Some(k);
                    if has_room(stepper, &row, rounds) {
                        after.insert(&row);
                    }
                }
            }
            // A phase that is good for an early stage need not change anything where that stage is
            // reached. What stays the same goes round, and so does a path of more phases than there
            // are states.
            let before = &layers[0].rows;
            let same = after.len() == before.len()
                && (0..after.len()).all(|k| before.get(after.row(k)).is_some());
            let settled = self.bound >= stages && (same || self.bound > stages + boundary.len());
            let failed = match witness {
                Some(_) if uses_round => self.bound >= stages,
                Some(_) => settled,
                None => false,
            };
            if let (true, Some(k)) = (failed, witness) {
                let (start, rounds) = trace(&layers, k);
                let row = layers.last().expect("never empty").rows.row(k).to_vec();
                for spec in terminations {
                    if !all_hold(stepper, judge, &[*spec], &row, &explored.firsts)? {
                        let state = explored.states.get(&start).unwrap_or(0);
                        let (rounds, stage) = (rounds.clone(), Some(stage));
                        self.fail(Failure {
                            certain: !uses_round,
                            ..Failure::new(Failed::Never(*spec), state, rounds, stage)
                        });
                    }
                }
                return Ok(());
            }
            left = after;
        }
        Ok(())
    }
}

/// The rows one round after those of `rows`.
fn advance(
    stepper: &mut Stepper<'_>,
    rows: &States,
    firsts: &[u32],
    rule: &Numbered,
) -> Result<Layer, Halt> {
    let mut next = Layer { rows: States::new(stepper.width()), parents: vec![] };
    for k in 0..rows.len() {
        after(stepper, rows.row(k), firsts, rule, &mut |canonical| {
            if next.rows.insert(canonical).1 {
                next.parents.push(k as u32);
            }
        })?;
    }
    Ok(next)
}

/// Calls `emit` with the rows one round after `row`; a row may come more than once.
fn after(
    stepper: &mut Stepper<'_>,
    row: &[u32],
    firsts: &[u32],
    rule: &Numbered,
    emit: &mut dyn FnMut(&[u32]),
) -> Result<(), Halt> {
    if let Err(trouble) = stepper.successors(row, firsts, rule, &mut |_, canonical| emit(canonical))
    {
        Halt::poll(stepper)?;
        // The exploration found no stuck step, but it evaluates neither `#[liveness]` predicates
        // nor rounds after the explored ones.
        return Err(Halt::Function(
            "a round of the liveness check",
            Halt::unless_stuck(trouble)?.why,
        ));
    }
    Halt::poll(stepper)
}

/// Whether a whole phase from `row` ends within `rounds`.
fn has_room(stepper: &Stepper<'_>, row: &[u32], rounds: usize) -> bool {
    !stepper.set.facts.uses_round || stepper.round(row) + stepper.rounds <= rounds
}

/// Those of `states` in which all `specs` hold.
fn satisfying(
    stepper: &mut Stepper<'_>,
    judge: &mut Judge<'_>,
    explored: &Explored,
    states: &[usize],
    specs: &[usize],
) -> Result<Vec<usize>, Halt> {
    let mut found = vec![];
    for state in states {
        if all_hold(stepper, judge, specs, explored.states.row(*state), &explored.firsts)? {
            found.push(*state);
        }
    }
    Ok(found)
}

fn all_hold(
    stepper: &mut Stepper<'_>,
    judge: &mut Judge<'_>,
    specs: &[usize],
    row: &[u32],
    firsts: &[u32],
) -> Result<bool, Halt> {
    Halt::poll(stepper)?;
    for spec in specs {
        if !judge.holds(stepper, *spec, row, firsts).map_err(|why| Halt::Spec(*spec, why))? {
            return Ok(false);
        }
    }
    Ok(true)
}

/// The row of the first layer and the rows after it up to number `row` of the last.
fn trace(layers: &[Layer], row: usize) -> (Vec<u32>, Vec<Vec<u32>>) {
    let (mut rows, mut at) = (vec![], row);
    for layer in layers.iter().rev() {
        rows.push(layer.rows.row(at).to_vec());
        at = layer.parents.get(at).map_or(at, |p| *p as usize);
    }
    rows.reverse();
    (rows.remove(0), rows)
}
