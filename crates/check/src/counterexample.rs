//! From a path of canonical states to a run that a person can follow and a machine can replay.
//!
//! The exploration keeps states up to renaming. Here the renaming is undone: starting from the
//! inputs, each round picks heard-of sets that lead to a state which is the next one of the path up
//! to renaming, with as few messages altered and then as many heard as possible.

use crate::fault::Heard;
use crate::fault::signed::knowledge;
use crate::hash::States;
use crate::joint::Numbered;
use crate::options::MAX_N;
use crate::predicate::set_of;
use crate::step::{Clients, Draw, Draws, Obstacle, Situation, Stepper, Viewed, sort_free};
use heardof_core::history::{Calls, Object};
use heardof_core::ir::Speaks;
use heardof_core::machine::{Machine, Stuck, Subject};
use heardof_core::round::{self, Run};
use heardof_core::system::SystemData;
use heardof_core::{Datum, Pid, Set};

/// A run that ends in a violation.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Counterexample {
    /// The number of processes.
    pub n: usize,
    /// It has at least its first system, which lacks the local states if there is no run to show.
    /// The inputs and states of Byzantine processes mean nothing.
    pub path: Run,
    /// One for each round of the path.
    pub rounds: Vec<Labels>,
    /// A process whose step is stuck after the last round, and why.
    pub stuck: Option<(Pid, Stuck)>,
}

/// What the checker knows of a round besides its acts.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct Labels {
    /// Whether it belongs to a good phase.
    pub good: bool,
    /// The processes whose coin may matter.
    pub tossed: Set<Pid>,
}

/// A round that is still to be appended to a run.
pub(crate) struct Round {
    pub(crate) acts: Vec<round::Act>,
    pub(crate) labels: Labels,
    pub(crate) active: Set<Pid>,
    pub(crate) after: Vec<Datum>,
}

/// Why a counterexample is no run of a machine.
#[derive(Clone, PartialEq, Eq, Debug, thiserror::Error)]
pub enum ReplayError {
    /// The checker does not explore this machine.
    #[error(transparent)]
    Unsupported(#[from] crate::CheckError),
    /// A function has no result.
    #[error("round {0}: {1}")]
    Stuck(usize, Stuck),
    /// A Byzantine process is heard, and no message of it is given.
    #[error("round {0}: the message from Byzantine {1} to {2} is missing")]
    MissingForgery(usize, Pid, Pid),
    /// The adversary cannot sign a message.
    #[error("round {0}: {1} lacks a signature for {2}")]
    Unsigned(usize, Pid, Datum),
    /// The round leads to the first states, and the run has the second.
    #[error("round {0} leads to {1:?}, not to {2:?}")]
    OtherStates(usize, Vec<Datum>, Vec<Datum>),
}

impl Counterexample {
    /// A run without rounds.
    pub fn new(inputs: Vec<Datum>, start: SystemData) -> Counterexample {
        let n = start.now.len();
        let path = Run { inputs, states: vec![start], acts: vec![] };
        Counterexample { n, path, rounds: vec![], stuck: None }
    }

    /// The same before the first round, in the local states `first`.
    pub(crate) fn starting(
        (n, parameters, byzantine): (usize, Datum, Set<Pid>),
        inputs: Vec<Datum>,
        first: Vec<Datum>,
    ) -> Counterexample {
        let (now, kernel) = (first.clone(), Pid::all(n).collect());
        let start = SystemData { now, first, round: 0, parameters, kernel, byzantine };
        Counterexample { n, ..Counterexample::new(inputs, start) }
    }

    pub(crate) fn push(&mut self, Round { acts, labels, active, after }: Round) {
        let last = self.end();
        let kernel = last.kernel.filter(|q| active.all(|p| acts[p.index()].heard.contains(q)));
        let next = SystemData { now: after, round: last.round + 1, kernel, ..last.clone() };

        self.path.states.push(next);
        self.path.acts.push(acts);
        self.rounds.push(labels);
    }

    /// Appends the first rounds of `run`, which begins where this one ends. `None` if a function of
    /// `machine` is stuck in it.
    pub(crate) fn append(&mut self, machine: &dyn Machine, run: &Run, rounds: usize) -> Option<()> {
        for (acts, [before, after]) in run.acts.iter().zip(run.states.array_windows()).take(rounds)
        {
            let active =
                round::Round::after(machine, before).ok()?.active(&before.byzantine).ok()?;
            let tossed = Pid::all(acts.len()).filter(|p| acts[p.index()].coin).collect();
            let labels = Labels { good: false, tossed };
            self.push(Round { acts: acts.clone(), labels, active, after: after.now.clone() });
        }
        Some(())
    }

    /// Keeps the first `rounds` rounds.
    pub(crate) fn truncate(&mut self, rounds: usize) {
        self.path.states.truncate(rounds + 1);
        self.path.acts.truncate(rounds);
        self.rounds.truncate(rounds);
    }

    /// The system before the first round.
    pub fn start(&self) -> &SystemData {
        &self.path.states[0]
    }

    /// The system after the last round.
    pub fn end(&self) -> &SystemData {
        &self.path.states[self.rounds.len()]
    }

    /// The last state or the last step.
    pub fn subject(&self, speaks: Speaks) -> Option<Subject<'_>> {
        match (speaks, &self.path.states[..]) {
            (Speaks::State, [.., last]) if !last.now.is_empty() => Some(Subject::State(last)),
            (Speaks::Step, [.., old, new]) => Some(Subject::Step(old, new)),
            _ => None,
        }
    }

    /// The states before the round with index `k`; with the number of rounds, the last states.
    pub fn states_before(&self, k: usize) -> &[Datum] {
        &self.path.states[k].now
    }

    /// The coin of `p` in the round with index `k`, if it may matter.
    pub fn coin(&self, k: usize, p: Pid) -> Option<bool> {
        self.rounds[k].tossed.contains(&p).then_some(self.path.acts[k][p.index()].coin)
    }

    /// Runs it again on `machine`.
    pub fn replay(&self, machine: &dyn Machine) -> Result<(), ReplayError> {
        if let Some(explored) = crate::coordinators::explored_machine(machine)? {
            return self.replay(&explored);
        }

        for (acts, [before, after]) in self.path.acts.iter().zip(self.path.states.array_windows()) {
            let stuck = |why| ReplayError::Stuck(before.round, why);
            let plain = round::Round::after(machine, before).map_err(stuck)?;
            let active = plain.active(&before.byzantine).map_err(stuck)?;
            for p in active.iter() {
                check_forgeries(plain, &before.byzantine, *p, &acts[p.index()])?;
            }

            let found = plain.execute(&mut acts.clone(), &active).map_err(stuck)?;
            if found != after.now {
                return Err(ReplayError::OtherStates(before.round, found, after.now.clone()));
            }
        }
        Ok(())
    }

    /// What each round means for the clients, if the algorithm is `Linearizable`.
    pub fn calls(&self, machine: &dyn Machine) -> Option<Vec<Vec<Calls>>> {
        let object = Object::of(&*machine.typed_program().ok()?).ok()??;
        Calls::of_run(&object, machine, &self.path).ok()
    }

    /// How many messages were altered, over all rounds; what Byzantine processes say is not
    /// counted.
    pub fn altered(&self) -> usize {
        let forged = self.path.acts.iter().flatten().flat_map(|act| act.forged.iter());
        forged.filter(|(q, _)| !self.start().byzantine.contains(q)).count()
    }

    /// How many messages of processes that still speak were not heard, over all rounds.
    pub fn dropped(&self) -> usize {
        let of_round = |acts: &Vec<round::Act>| {
            let speaking = acts.iter().filter(|act| !act.heard.is_empty()).count();
            let missed = acts.iter().map(|act| self.n.saturating_sub(act.heard.len()));
            missed.sum::<usize>().min(speaking * self.n)
        };
        self.path.acts.iter().map(of_round).sum()
    }
}

/// Fails unless the adversary has supplied, and can sign, what the Byzantine processes say to `p`.
pub fn check_forgeries(
    round::Round { machine, parameters, number, place, before, .. }: round::Round<'_>,
    byzantine: &Set<Pid>,
    p: Pid,
    act: &round::Act,
) -> Result<(), ReplayError> {
    let sort = &machine.algorithm().rounds[place].message;
    for q in act.heard.iter().copied() {
        match act.forged.get(&q) {
            Some(it) if !knowledge(machine, parameters, before, byzantine).admits(sort, it) => {
                return Err(ReplayError::Unsigned(number, q, it.clone()));
            }
            None if byzantine.contains(&q) => {
                return Err(ReplayError::MissingForgery(number, q, p));
            }
            _ => {}
        }
    }
    Ok(())
}

/// A way for one process to act in a round.
struct Act {
    process: usize,
    mask: u64,
    safe: u64,
    coin: Option<bool>,
    /// Its next number, without the mark.
    proc: u32,
    /// Its next local state, with the mark.
    local: u32,
    /// The fewest late messages and restarts that it needs.
    disturbances: usize,
}

/// How a process reaches a local state.
pub(crate) struct Way {
    pub(crate) mailbox: Vec<Heard>,
    pub(crate) draw: Draw,
    pub(crate) has_drawn: bool,
    pub(crate) ties: Vec<usize>,
}

impl Act {
    /// How little the adversary does here: an altered or late message, or a restart, weighs more
    /// than all that can be lost.
    fn calm(&self, byzantine: u64) -> i64 {
        const ALTERED: i64 = (MAX_N * MAX_N) as i64;
        let altered = self.mask & !self.safe & !byzantine;
        let faults = i64::from(altered.count_ones()) + self.disturbances as i64;
        i64::from(self.mask.count_ones()) - ALTERED * faults
    }
}

/// A round that the search by `Stepper::concrete` found.
pub(crate) struct Concrete {
    /// The successor, processes in the order of the row.
    pub(crate) row: Vec<u32>,
    /// The round.
    pub(crate) round: Round,
}

/// How many combinations are looked through for the one with fewest messages altered and most
/// heard.
const SEARCH_LIMIT: usize = 200_000;

/// What a process needs from outside to panic.
#[derive(Clone, PartialEq, Debug, Default)]
pub(crate) struct PanicCauses {
    pub(crate) forged: Vec<(Pid, Datum)>,
    pub(crate) request: Option<Datum>,
}

impl Stepper<'_> {
    /// A round from `row` to a state that `target` is the canonical form of (or, if `exact`, to
    /// that very row).
    pub(crate) fn concrete(
        &mut self,
        row: &[u32],
        firsts: &[u32],
        rule: &Numbered,
        target: &[u32],
        exact: bool,
        good: bool,
    ) -> Result<Option<Concrete>, Stuck> {
        let mut way = 0;
        loop {
            let (s, ways) = self.situation(row, way, rule.rule.disturbance).map_err(
                |obstacle| match obstacle {
                    Obstacle::Stuck(at) => at.why,
                    Obstacle::Forgeries(_) => {
                        Stuck::Sort("a state of the run has too many forged messages".into())
                    }
                },
            )?;
            let found = self.concrete_in(&s, row, firsts, rule, target, exact, good)?;
            way += 1;
            if found.is_some() || way == ways {
                return Ok(found);
            }
        }
    }

    /// The fewest forged messages with which `update` of `p` is stuck in `row`, and the request
    /// if it needs one.
    pub(crate) fn stopping_causes(
        &mut self,
        row: &[u32],
        firsts: &[u32],
        rule: &Numbered,
        p: Pid,
    ) -> Option<PanicCauses> {
        let needs_none = self.set.fault.is_benign() && self.set.requests.is_empty();
        let situation = self.situation(row, 0, rule.rule.disturbance);
        let (s, _) = situation.ok().filter(|_| !needs_none)?;
        let system = self.system(row, firsts);
        let choices = self
            .choices(
                p,
                &s,
                row[p.index()],
                &rule.rule,
                rule.number,
                &Viewed { system: Some(&system) },
            )
            .ok()?;
        let choice = choices
            .iter()
            .filter(|choice| choice.stuck.is_some())
            .min_by_key(|choice| (choice.mask & !choice.safe).count_ones())?;
        let draws = (0..=self.set.requests.len())
            .flat_map(|request| [false, true].map(|coin| Draw { coin, request }));
        let draws: Vec<Draw> = draws
            .filter(|draw| {
                s.draws[p.index()].contains(*draw) && choice.coin.is_none_or(|c| c == draw.coin)
            })
            .collect();
        let local = self.now(row[p.index()]);
        let mailboxes = self.mailboxes(p.index(), &s, local, choice.mask, choice.safe);
        let (mailbox, draw) = mailboxes.iter().find_map(|mailbox| {
            let is_stuck = |draw: &&Draw| self.runs(p, &s, local, mailbox, **draw).is_err();
            Some((mailbox, draws.iter().find(is_stuck)?))
        })?;

        let forged = mailbox.iter().filter(|(q, _)| choice.safe >> q & 1 == 0);
        let forged = forged.map(|(q, m)| (Pid::new(*q), self.messages.value(m - 1).clone()));
        let request = draw.request.checked_sub(1).map(|k| self.set.requests[k].clone());
        Some(PanicCauses { forged: forged.collect(), request })
    }

    #[expect(
        clippy::too_many_arguments,
        reason = "a situation, a state, a rule, and where the round leads"
    )]
    fn concrete_in(
        &mut self,
        s: &Situation,
        row: &[u32],
        firsts: &[u32],
        rule: &Numbered,
        target: &[u32],
        exact: bool,
        good: bool,
    ) -> Result<Option<Concrete>, Stuck> {
        let n = self.set.n;
        let system = self.system(row, firsts);
        let view = Viewed { system: Some(&system) };
        let next_round = self.next_round(s.round);
        let apart = self.placed(next_round)?;
        let byzantine = self.set.fault.byzantine;
        let active: Vec<usize> = (0..n).filter(|p| s.active >> p & 1 == 1).collect();
        let mut acts: Vec<Vec<Act>> = vec![];
        for p in &active {
            let choices = self.choices(Pid::new(*p), s, row[*p], &rule.rule, rule.number, &view)?;
            let mut mine: Vec<Act> = vec![];
            for choice in choices.iter() {
                for local in choice.outcomes.iter().filter(|_| choice.stuck.is_none()) {
                    let plain = self.locals.marked(*local, 0);
                    let proc = self.moved(row[*p], plain);
                    let mut act = Act {
                        process: *p,
                        mask: choice.mask,
                        safe: choice.safe,
                        coin: choice.coin,
                        proc,
                        local: *local,
                        disturbances: 0,
                    };
                    if self.is_disturbed() {
                        let way = self.way(row, s, &act)?;
                        act.disturbances =
                            way.map_or(0, |way| self.disturbances(s, *p, &way.mailbox, way.draw));
                    }
                    mine.push(act);
                }
            }
            mine.sort_by_key(|a| std::cmp::Reverse(a.calm(byzantine)));
            let independent = rule.rule.is_local() && !self.set.facts.uses_kernel;
            if independent {
                let mut seen = vec![];
                mine.retain(|a| !seen.contains(&a.local) && (seen.push(a.local), true).1);
            }
            acts.push(mine);
        }
        let renamings = match exact {
            true => Some(vec![target.to_vec()]),
            false => self.renames_ids().then(|| offered(&self.renamings(target), row, s, &acts)),
        };
        let mut search = Search {
            stepper: self,
            s,
            rule,
            view: &view,
            acts: &acts,
            target,
            renamings,
            apart,
            next_round,
            best: None,
            budget: SEARCH_LIMIT,
        };
        search.go(&mut vec![], row)?;
        let Some((_, chosen)) = search.best else { return Ok(None) };
        let chosen: Vec<&Act> = chosen.iter().zip(&acts).map(|(k, a)| &a[*k]).collect();
        self.show(row, s, &chosen, good, None).map(Some)
    }

    /// The round from `row` to `next` in which each process has the heard-of set, the safe set and
    /// the coin of `hears`. One process may have a `fixed` way.
    pub(crate) fn with_sets(
        &mut self,
        row: &[u32],
        s: &Situation,
        next: &[u32],
        hears: &dyn Fn(usize) -> (u64, u64, Option<bool>),
        fixed: Option<(usize, Way)>,
    ) -> Result<Round, Stuck> {
        let act = |process: usize| {
            let (mask, safe, coin) = hears(process);
            let proc = next[process];
            Act { process, mask, safe, coin, proc, local: self.now(proc), disturbances: 0 }
        };
        let acts = Vec::from_iter(crate::hash::members(s.active).map(act));
        Ok(self.show(row, s, &Vec::from_iter(&acts), false, fixed)?.round)
    }

    /// The first way to perform `act`, with as few late messages as possible.
    fn way(&mut self, row: &[u32], s: &Situation, act: &Act) -> Result<Option<Way>, Stuck> {
        let p = act.process;
        let before = self.now(row[p]);
        let draws = (0..=self.set.requests.len())
            .flat_map(|request| [false, true].map(|coin| Draw { coin, request }));
        let fits =
            |draw: &Draw| act.coin.is_none_or(|c| c == draw.coin) && s.draws[p].contains(*draw);
        let draws: Vec<Draw> = draws.filter(fits).collect();

        for mailbox in self.mailboxes(p, s, before, act.mask, act.safe) {
            for draw in draws.iter().copied() {
                let (runs, has_drawn) = self.runs(Pid::new(p), s, before, &mailbox, draw)?;
                if let Some((_, ties)) = runs.into_iter().find(|(local, _)| *local == act.local) {
                    return Ok(Some(Way { mailbox, draw, has_drawn, ties }));
                }
            }
        }
        Ok(None)
    }

    fn show(
        &mut self,
        row: &[u32],
        s: &Situation,
        chosen: &[&Act],
        good: bool,
        mut fixed: Option<(usize, Way)>,
    ) -> Result<Concrete, Stuck> {
        let n = self.set.n;
        let mut next = row.to_vec();
        next[n] = self.next_round(s.round) as u32;
        let mut acts = vec![round::Act::default(); n];
        let mut labels = Labels { good, tossed: Set::new() };
        let mut requests = vec![None; n];
        let mut kernel = s.kernel;
        let mut mailboxes = vec![];
        for act in chosen {
            let p = act.process;
            next[p] = self.moved(row[p], act.local);
            kernel &= act.mask;
            acts[p].heard = set_of(act.mask);
            let way = match fixed.take_if(|(process, _)| *process == p) {
                Some((_, way)) => Some(way),
                None => self.way(row, s, act)?,
            };
            let Some(Way { mailbox, draw, has_drawn, ties: script }) = way else {
                continue;
            };

            acts[p].ties = script;
            // What is sent may depend on it, too.
            let is_fixed = !s.draws[p].contains(Draw { coin: !draw.coin, ..draw });
            let may_matter = if self.is_disturbed() { is_fixed } else { s.draws[p] != Draws::ALL };
            // A predicate may need a true coin that no process reads.
            if has_drawn || may_matter || act.coin == Some(true) {
                acts[p].coin = draw.coin;
                labels.tossed.insert(Pid::new(p));
            }
            requests[p] = draw.request.checked_sub(1).map(|k| self.set.requests[k].clone());
            let instead = mailbox.iter().filter(|(q, _)| act.safe >> q & 1 == 0);
            acts[p].forged =
                instead.map(|(q, m)| (Pid::new(*q), self.messages.value(m - 1).clone())).collect();
            mailboxes.push((p, mailbox));
        }
        for (p, mailbox) in &mailboxes {
            self.record_late(s, *p, mailbox, &mut requests);
        }
        acts.iter_mut().zip(requests).for_each(|(act, request)| act.request = request);

        if self.set.facts.uses_kernel {
            next[n + 1] = kernel as u32;
        }
        Clients::track(self, row, &mut next);
        let after =
            next[..n].iter().map(|proc| self.locals.value(self.now(*proc)).clone()).collect();
        Ok(Concrete { row: next, round: Round { acts, labels, active: set_of(s.active), after } })
    }
}

/// Those of `targets` that each process by itself can reach from `row`. `acts` has a list for each
/// active process.
fn offered(targets: &States, row: &[u32], s: &Situation, acts: &[Vec<Act>]) -> Vec<Vec<u32>> {
    let is_offered = |target: &&[u32]| {
        let mut inactive = (0..s.incoming.len()).filter(|p| s.active >> p & 1 == 0);
        inactive.all(|p| target[p] == row[p])
            && acts.iter().all(|acts| acts.iter().any(|act| target[act.process] == act.proc))
    };
    (0..targets.len()).map(|k| targets.row(k)).filter(is_offered).map(<[u32]>::to_vec).collect()
}

struct Search<'a, 'b> {
    stepper: &'a mut Stepper<'b>,
    s: &'a Situation,
    rule: &'a Numbered,
    view: &'a Viewed<'a>,
    acts: &'a [Vec<Act>],
    target: &'a [u32],
    /// The rows that stand for `target`; `None`: those that give it when they are sorted.
    renamings: Option<Vec<Vec<u32>>>,
    apart: u64,
    next_round: usize,
    best: Option<(i64, Vec<usize>)>,
    budget: usize,
}

impl Search<'_, '_> {
    fn go(&mut self, chosen: &mut Vec<usize>, row: &[u32]) -> Result<(), Stuck> {
        self.stepper.signals.poll()?;
        if self.budget == 0 && self.best.is_some() {
            return Ok(());
        }
        let k = chosen.len();
        if k == self.acts.len() {
            return self.leaf(chosen, row);
        }
        let byzantine = self.stepper.set.fault.byzantine;
        let calm: i64 = chosen.iter().zip(self.acts).map(|(c, a)| a[*c].calm(byzantine)).sum();
        for number in 0..self.acts[k].len() {
            let act = &self.acts[k][number];
            let later =
                self.acts[k + 1..].iter().map(|a| a.first().map_or(0, |a| a.calm(byzantine)));
            let most = calm + act.calm(byzantine) + later.sum::<i64>();
            if self.best.as_ref().is_some_and(|(best, _)| most <= *best) {
                continue;
            }
            let possible = if let Some(rows) = &self.renamings {
                let so_far = || chosen.iter().zip(self.acts).map(|(c, a)| &a[*c]).chain([act]);
                rows.iter().any(|row| so_far().all(|act| row[act.process] == act.proc))
            } else if self.apart >> act.process & 1 == 1 {
                self.target[act.process] == act.proc
            } else {
                self.wanted(chosen, act)
            };
            let uniform =
                !self.rule.rule.uniform || k == 0 || self.acts[0][chosen[0]].mask == act.mask;
            if possible && uniform && self.related(chosen, number)? {
                self.budget = self.budget.saturating_sub(1);
                chosen.push(number);
                self.go(chosen, row)?;
                chosen.pop();
            }
        }
        Ok(())
    }

    /// Whether the target has one more free process in this state than were chosen already.
    fn wanted(&self, chosen: &[usize], act: &Act) -> bool {
        let n = self.stepper.set.n;
        let taken = chosen
            .iter()
            .zip(self.acts)
            .filter(|(c, a)| a[**c].proc == act.proc && self.apart >> a[**c].process & 1 == 0)
            .count();
        let offered =
            (0..n).filter(|p| self.apart >> p & 1 == 0 && self.target[*p] == act.proc).count();
        taken < offered
    }

    fn related(&mut self, chosen: &[usize], number: usize) -> Result<bool, Stuck> {
        if self.rule.rule.two.is_empty() {
            return Ok(true);
        }
        let act = &self.acts[chosen.len()][number];
        for (c, acts) in chosen.iter().zip(self.acts) {
            let other = &acts[*c];
            let of = |r: usize| if r == act.process { act } else { other };
            let heard = self.view.heard(
                self.s,
                &|r| (of(r).mask, of(r).safe),
                &|r| of(r).coin == Some(true),
                &self.stepper.set,
            );
            let view = self.view.with(&heard);
            if !self.rule.rule.admits_two(
                self.stepper.set.text,
                view,
                Pid::new(other.process),
                Pid::new(act.process),
            )? {
                return Ok(false);
            }
        }
        Ok(true)
    }

    fn leaf(&mut self, chosen: &[usize], row: &[u32]) -> Result<(), Stuck> {
        let n = self.stepper.set.n;
        let acts: Vec<&Act> = chosen.iter().zip(self.acts).map(|(c, a)| &a[*c]).collect();
        let mut next = row.to_vec();
        next[n] = self.next_round as u32;
        acts.iter().for_each(|a| next[a.process] = self.stepper.moved(a.proc, a.local));
        let with_kernel = self.stepper.set.facts.uses_kernel;
        if with_kernel {
            next[n + 1] = acts.iter().fold(self.s.kernel, |k, a| k & a.mask) as u32;
        }
        Clients::track(self.stepper, row, &mut next);
        let is_target = match &self.renamings {
            Some(rows) => rows.contains(&next),
            None => {
                sort_free(&mut next, n, self.apart, with_kernel);
                next == self.target
            }
        };
        if !is_target {
            return Ok(());
        }
        if !self.rule.rule.whole.is_empty() || !self.rule.rule.kernel.is_empty() {
            let find = |r: usize| acts.iter().find(|a| a.process == r);
            let masks = |r: usize| find(r).map_or((0, 0), |a| (a.mask, a.safe));
            let heard = self.view.heard(
                self.s,
                &masks,
                &|r| find(r).is_some_and(|a| a.coin == Some(true)),
                &self.stepper.set,
            );
            if !self.rule.rule.admits_whole(self.stepper.set.text, self.view.with(&heard))? {
                return Ok(());
            }
        }
        let byzantine = self.stepper.set.fault.byzantine;
        let calm = acts.iter().map(|a| a.calm(byzantine)).sum();
        if self.best.as_ref().is_none_or(|(best, _)| calm > *best) {
            self.best = Some((calm, chosen.to_vec()));
        }
        Ok(())
    }
}
