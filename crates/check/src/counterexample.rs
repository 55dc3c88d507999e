//! From a path of canonical states to a run that a person can follow and a machine can replay.
//!
//! The exploration keeps states up to renaming. Here the renaming is undone: starting from the
//! inputs, each round picks heard-of sets that lead to a state which is the next one of the path up
//! to renaming, with as few messages altered and then as many heard as possible.

mod causes;

pub use causes::{Causes, Message, RoundCauses};

use crate::fault::Heard;
use crate::fault::signed::knowledge;
use crate::hash::States;
use crate::joint::Numbered;
use crate::options::MAX_N;
use crate::predicate::set_of;
use crate::step::{Clients, Draw, Draws, Obstacle, Situation, Stepper, Viewed, sort_free};
use heardof_core::history::{Calls, Object};
use heardof_core::ir::adversary::Choices;
use heardof_core::machine::{Machine, Stuck};
use heardof_core::{Datum, Map, Pid, Set, round};

/// A run that ends in a violation.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Counterexample {
    /// The number of processes.
    pub n: usize,
    /// The parameters.
    pub parameters: Datum,
    /// The inputs; empty when the run starts in a state that need not be reachable.
    pub inputs: Vec<Datum>,
    /// The first states.
    pub initially: Vec<Datum>,
    /// The states before the first round shown.
    pub before: Vec<Datum>,
    /// The rounds.
    pub rounds: Vec<Round>,
    /// The processes that do not follow the text: what stands for their inputs and states means
    /// nothing.
    pub byzantine: Set<Pid>,
    /// A process whose step is stuck after the last round shown, and why.
    pub stuck: Option<(Pid, Stuck)>,
}

/// A round of a run.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Round {
    /// Its number, from 0.
    pub number: usize,
    /// The name of the round type.
    pub name: String,
    /// The heard-of set of each process; empty for halted ones.
    pub heard: Vec<Set<Pid>>,
    /// What each process hears instead of what was sent to it, by sender; of Byzantine processes
    /// whatever it hears.
    pub forged: Vec<Map<Pid, Datum>>,
    /// The coin of each process, where it looked at it.
    pub coins: Vec<Option<bool>>,
    /// What the application asks of each process.
    pub requests: Vec<Option<Datum>>,
    /// How `pick`, `max_by_key` and `merge` chose among several candidates, in the order of the
    /// calls; 0 is the smallest process id.
    pub ties: Vec<Vec<usize>>,
    /// Whether it belongs to a good phase.
    pub good: bool,
    /// The states after the round.
    pub after: Vec<Datum>,
}

impl Round {
    /// What each process is given.
    pub fn acts(&self) -> Vec<round::Act> {
        let act = |p: usize| {
            let coin = self.coins[p] == Some(true);
            round::Act::new(self.heard[p].clone(), coin, self.requests[p].clone())
                .with(self.forged[p].clone(), self.ties[p].clone())
        };
        (0..self.heard.len()).map(act).collect()
    }
}

impl Counterexample {
    /// Runs it again on `machine`; an error names the first state that comes out different.
    pub fn replay(&self, machine: &dyn Machine) -> Result<(), String> {
        if let Some(explored) =
            crate::coordinators::explored_machine(machine).map_err(|e| e.to_string())?
        {
            return self.replay(&explored);
        }
        for (k, round) in self.rounds.iter().enumerate() {
            let scene = Scene::new(machine, self, k)?;
            scene.check_forgeries()?;
            let after = scene.plain.execute(&mut round.acts(), &scene.active);
            let after = after.map_err(|why| format!("round {}: {why}", round.number))?;
            if after != round.after {
                return Err(format!(
                    "round {} leads to {after:?}, not to {:?}",
                    round.number, round.after
                ));
            }
        }
        Ok(())
    }

    /// What each round means for the clients, if the algorithm is `Linearizable`.
    pub fn calls(&self, machine: &dyn Machine) -> Option<Vec<Vec<Calls>>> {
        let object = Object::of(&*machine.typed_program().ok()?).ok()??;
        let of = |(k, round): (usize, &Round)| {
            let Scene { plain, acts, active, .. } = Scene::new(machine, self, k).ok()?;
            Calls::of_all(&object, plain, &acts, &active, &round.after).ok()
        };
        self.rounds.iter().enumerate().map(of).collect()
    }

    /// The states before the round with index `k` in [`Counterexample::rounds`]; with the number of
    /// rounds, the last states.
    pub fn states_before(&self, k: usize) -> &[Datum] {
        k.checked_sub(1).map_or(&self.before, |previous| &self.rounds[previous].after)
    }

    /// How many messages were altered, over all rounds; what Byzantine processes say is not
    /// counted.
    pub fn altered(&self) -> usize {
        let of = |forged: &Map<Pid, Datum>| {
            forged.iter().filter(|(q, _)| !self.byzantine.contains(q)).count()
        };
        self.rounds.iter().flat_map(|r| &r.forged).map(of).sum()
    }

    /// How many messages of processes that still speak were not heard, over all rounds.
    pub fn dropped(&self) -> usize {
        let speak = |r: &Round| r.heard.iter().filter(|h| !h.is_empty()).count();
        self.rounds
            .iter()
            .map(|r| {
                r.heard
                    .iter()
                    .map(|h| self.n.saturating_sub(h.len()))
                    .sum::<usize>()
                    .min(speak(r) * self.n)
            })
            .sum()
    }
}

/// A round of a run, with what it takes to execute the round again.
struct Scene<'a> {
    run: &'a Counterexample,
    round: &'a Round,
    plain: round::Round<'a>,
    acts: Vec<round::Act>,
    /// The processes that are neither Byzantine nor halted.
    active: Set<Pid>,
}

impl<'a> Scene<'a> {
    /// The round with index `k` in `run`.
    fn new(machine: &'a dyn Machine, run: &'a Counterexample, k: usize) -> Result<Self, String> {
        let round = &run.rounds[k];
        let plain = round::Round::new(machine, &run.parameters, round.number, run.states_before(k));
        let plain = plain.map_err(|why| why.to_string())?;
        let active = plain.active(&run.byzantine).map_err(|why| why.to_string())?;
        Ok(Scene { run, round, plain, acts: round.acts(), active })
    }

    /// What `from` sends to `to` if it is given `act`.
    fn sent(&self, from: Pid, to: Pid, act: &round::Act) -> Result<Option<Datum>, String> {
        let outbox = self.plain.send(from, act).map_err(|why| why.to_string())?;
        Ok(outbox.message_to(to).cloned())
    }

    /// What `from` sends to `to` now, whatever arrives in its place.
    fn current(&self, from: Pid, to: Pid) -> Result<Option<Datum>, String> {
        self.sent(from, to, &self.changed(from, |choices| choices.late.clear()))
    }

    fn choices(&self, p: Pid) -> Choices {
        Choices::in_round(self.plain.place, self.acts[p.index()].request.as_ref())
    }

    /// The act of `p` with other choices in its request.
    fn changed(&self, p: Pid, change: fn(&mut Choices)) -> round::Act {
        let mut choices = self.choices(p);
        change(&mut choices);

        let mut act = self.acts[p.index()].clone();
        act.request = choices.into_request(self.plain.machine.algorithm(), self.plain.place);
        act
    }

    /// Fails unless the adversary has supplied, and can sign, what the Byzantine processes say.
    fn check_forgeries(&self) -> Result<(), String> {
        let round::Round { machine, parameters, number, before, .. } = self.plain;
        let knowledge = knowledge(machine, parameters, before, &self.run.byzantine);
        let sort = &machine.algorithm().rounds[self.plain.place].message;

        for (p, act) in self.active.iter().map(|p| (p, &self.acts[p.index()])) {
            for q in act.heard.iter() {
                let flaw = match act.forged.get(q) {
                    Some(forged) if !knowledge.admits(sort, forged) => {
                        format!("{q} lacks a signature for {forged}")
                    }
                    None if self.run.byzantine.contains(q) => {
                        format!("the message from Byzantine {q} to {p} is missing")
                    }
                    _ => continue,
                };
                return Err(format!("round {number}: {flaw}"));
            }
        }
        Ok(())
    }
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
pub struct Concrete {
    /// The successor, processes in the order of the row.
    pub row: Vec<u32>,
    /// The round.
    pub round: Round,
}

/// How many combinations are looked through for the one with fewest messages altered and most
/// heard.
const SEARCH_LIMIT: usize = 200_000;

/// What a process needs from outside to panic.
#[derive(Default)]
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
        let k = s.round % self.rounds;
        let name = self.set.machine.algorithm().rounds[k].name.clone();
        let (mut heard, mut coins, mut ties) =
            (vec![Set::new(); n], vec![None; n], vec![vec![]; n]);
        let (mut forged, mut requests) = (vec![Map::new(); n], vec![None; n]);
        let mut kernel = s.kernel;
        let mut mailboxes = vec![];
        for act in chosen {
            let p = act.process;
            next[p] = self.moved(row[p], act.local);
            kernel &= act.mask;
            heard[p] = set_of(act.mask);
            let way = match fixed.take_if(|(process, _)| *process == p) {
                Some((_, way)) => Some(way),
                None => self.way(row, s, act)?,
            };
            let Some(Way { mailbox, draw, has_drawn, ties: script }) = way else {
                continue;
            };

            ties[p] = script;
            // What is sent may depend on it, too.
            let is_fixed = !s.draws[p].contains(Draw { coin: !draw.coin, ..draw });
            let may_matter = if self.is_disturbed() { is_fixed } else { s.draws[p] != Draws::ALL };
            coins[p] = (has_drawn || may_matter).then_some(draw.coin);
            requests[p] = draw.request.checked_sub(1).map(|k| self.set.requests[k].clone());
            let instead = mailbox.iter().filter(|(q, _)| act.safe >> q & 1 == 0);
            forged[p] =
                instead.map(|(q, m)| (Pid::new(*q), self.messages.value(m - 1).clone())).collect();
            mailboxes.push((p, mailbox));
        }
        for (p, mailbox) in &mailboxes {
            self.record_late(s, *p, mailbox, &mut requests);
        }

        if self.set.facts.uses_kernel {
            next[n + 1] = kernel as u32;
        }
        Clients::track(self, row, &mut next);
        let after =
            next[..n].iter().map(|proc| self.locals.value(self.now(*proc)).clone()).collect();
        Ok(Concrete {
            row: next,
            round: Round {
                number: s.round,
                name,
                heard,
                forged,
                coins,
                requests,
                ties,
                good,
                after,
            },
        })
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
