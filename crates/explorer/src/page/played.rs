//! Example runs for pictures: an algorithm under many faults, and under none.

use super::story::Run;
use super::tell::{Given, Part, Teller, rounds_read, texts};
use heardof_check::fault::size;
use heardof_core::datum::Datum;
use heardof_core::heard_of::HeardOfData;
use heardof_core::ir::{Algorithm, SpecKind, adversary};
use heardof_core::machine::{Interpreted, Machine, Stuck, Subject};
use heardof_core::process::Faults;
use heardof_core::round::Act;
use heardof_core::system::SystemData;
use heardof_core::typed::Effects;
use heardof_core::{Bounds, Map, Pid, Set};
use heardof_sim::Chance;

/// So many rounds are played at most.
const MOST: usize = 24;
/// So many of an algorithm that never ends.
const ENOUGH: usize = 8;
/// How often a bad round is drawn anew that the predicates of every round forbid.
const DRAWS: usize = 300;
/// Of more messages than that none is drawn to lie with.
const LIES: u128 = 100_000;

/// What a run begins with.
#[derive(Clone, Debug)]
pub struct Start {
    pub parameters: Datum,
    /// One for each process.
    pub inputs: Vec<Datum>,
}

/// The adversary's choices for a round: the heard-of set of each process, and the forged messages
/// that it receives.
struct Heard {
    heard: Vec<Set<Pid>>,
    forged: Vec<Map<Pid, Datum>>,
}

struct Play<'a> {
    machine: &'a dyn Machine,
    n: usize,
    parameters: &'a Datum,
    first: Vec<Datum>,
    liar: Option<Pid>,
    /// How many wrong messages a process may hear in a round.
    corrupted: usize,
    kernel: Set<Pid>,
    earlier: Option<HeardOfData>,
    chance: Chance,
}

/// Whether every process has to decide eventually.
pub fn terminates(a: &Algorithm) -> bool {
    a.specs.iter().any(|spec| spec.kind == SpecKind::Termination)
}

/// A run that begins with `bad` rounds with as many faults as the predicates of every round allow;
/// later rounds have none. It ends when all processes have decided.
pub fn played(machine: &dyn Machine, start: &Start, bad: usize, seed: u64) -> Result<Run, Stuck> {
    // Only the extension fills the `#[sent]` fields.
    let extended = adversary::extended(machine.algorithm());
    if let Some(extended) = extended.map_err(|error| Stuck::Sort(error.to_string()))? {
        return played(&Interpreted::new(extended), start, bad, seed);
    }

    let (n, parameters) = (start.inputs.len(), &start.parameters);
    let mut teller = Teller::new(machine, n, parameters, vec![None; n]);
    let first = heardof_core::round::start(machine, parameters, &start.inputs)?.now;
    let faults = if bad > 0 { machine.faults(parameters)? } else { Faults::Benign };
    let liar = matches!(faults, Faults::Byzantine { at_most: 1.. }).then(|| Pid::new(n - 1));
    let corrupted = if let Faults::Value { at_most } = faults { at_most } else { 0 };
    let mut play = Play {
        machine,
        n,
        parameters,
        first,
        liar,
        corrupted,
        kernel: Pid::all(n).collect(),
        earlier: None,
        chance: Chance::of(seed, 0),
    };
    for p in Pid::all(n) {
        let follows = (Some(p) != liar).then(|| play.first[p.index()].clone());
        teller.run.processes[p.index()].start = texts(follows.as_ref());
        teller.run.processes[p.index()].byzantine = follows.is_none();
        teller.states[p.index()] = follows;
    }
    let tosses = rounds_read(machine, Effects::COIN);
    let ends = terminates(machine.algorithm());
    let most = if ends { MOST } else { ENOUGH + bad };
    for number in 0..most {
        let active = play.active(&teller.states)?;
        let decided = |p: &Pid| {
            teller.run.decided(p.index(), &texts(teller.states[p.index()].as_ref())).is_some()
        };
        if active.is_empty()
            || ends && number > bad && Pid::all(n).filter(|p| Some(*p) != liar).all(|p| decided(&p))
        {
            break;
        }
        let round = play.round(number, number < bad, &active, &teller.states)?;
        let given = |(p, (heard, forged)): (Pid, (Set<Pid>, Map<Pid, Datum>))| {
            let coin = play.earlier.as_ref().filter(|_| tosses).map(|round| round.coins[p.index()]);
            Given {
                part: if Some(p) == liar { Part::Away } else { Part::Acts },
                act: Act::new(heard, coin == Some(true), None).with(forged, vec![]),
                has_tossed: coin.is_some(),
                ..Given::default()
            }
        };
        let given: Vec<Given> =
            Pid::all(n).zip(round.heard.into_iter().zip(round.forged)).map(given).collect();
        teller.round(number, &given)?;
    }
    Ok(teller.finish())
}

impl Play<'_> {
    /// The processes that are neither Byzantine nor halted.
    fn active(&self, states: &[Option<Datum>]) -> Result<Set<Pid>, Stuck> {
        let mut active = Set::new();
        for (p, state) in Pid::all(self.n).zip(states) {
            if let Some(state) = state
                && !self.machine.halted(state)?
            {
                active.insert(p);
            }
        }
        Ok(active)
    }

    fn round(
        &mut self,
        number: usize,
        is_bad: bool,
        active: &Set<Pid>,
        states: &[Option<Datum>],
    ) -> Result<Heard, Stuck> {
        let lies = self.lies(number)?;
        let coins: Vec<bool> = (0..self.n).map(|_| self.chance.permille(500)).collect();
        let now = states
            .iter()
            .zip(&self.first)
            .map(|(state, first)| state.as_ref().unwrap_or(first).clone())
            .collect();
        let byzantine: Set<Pid> = self.liar.into_iter().collect();
        let system = SystemData {
            now,
            first: self.first.clone(),
            round: number,
            parameters: self.parameters.clone(),
            kernel: self.kernel.clone(),
            byzantine: byzantine.clone(),
        };
        // The last draws let every process hear all processes, or all those that no process has
        // missed.
        let draws = if is_bad { DRAWS } else { 0 };
        for draw in 0..draws + 2 {
            let (loss, crashed) =
                if draw < draws { (300, draw % 2 == 1) } else { (0, draw > draws) };
            let round = self.drawn(active, loss, crashed, if draw < draws { &lies } else { &[] });
            let safe = round.heard.iter().zip(&round.forged).map(|(heard, forged)| {
                heard.filter(|q| forged.get(q).is_none() && Some(*q) != self.liar)
            });
            let heard = HeardOfData {
                safe: safe.collect(),
                heard: round.heard.clone(),
                coins: coins.clone(),
                active: active.clone(),
                byzantine: byzantine.clone(),
                round: number,
                kernel_before: self.kernel.clone(),
                parameters: self.parameters.clone(),
            };
            if draw > draws || self.allowed(&system, &heard)? {
                active
                    .iter()
                    .for_each(|p| self.kernel = self.kernel.intersection(&heard.heard[p.index()]));
                self.earlier = Some(heard);
                return Ok(round);
            }
        }
        unreachable!("the last draw is taken")
    }

    /// What may be said in a round instead of the truth.
    fn lies(&self, number: usize) -> Result<Vec<Datum>, Stuck> {
        let rounds = &self.machine.algorithm().rounds;
        let bounds = Bounds { n: self.n, values: self.n, phases: 2, nat: self.n };
        let message = &rounds[number % rounds.len()].message;
        let wanted = self.liar.is_some() || self.corrupted > 0;
        Ok(if wanted && size(message, &bounds) <= LIES {
            message.enumerate(&bounds)
        } else {
            vec![]
        })
    }

    /// A round in which `loss` of 1 000 messages are lost. `crashed`: it is whole processes that
    /// are not heard, at once or from now on.
    fn drawn(&mut self, active: &Set<Pid>, loss: u32, crashed: bool, lies: &[Datum]) -> Heard {
        let victim = Pid::new(self.chance.below(self.n as u64) as usize);
        let (mut heard, mut forged) = (vec![Set::new(); self.n], vec![Map::new(); self.n]);
        for p in active.iter().copied() {
            for q in active.iter().copied() {
                let is_lost = if crashed {
                    !self.kernel.contains(&q)
                        || loss > 0 && q == victim && self.chance.permille(500)
                } else {
                    self.chance.permille(loss)
                };
                if q == p && !crashed || !is_lost {
                    heard[p.index()].insert(q);
                }
            }
            let liars: Vec<Pid> = match self.liar {
                Some(liar) => vec![liar],
                None => (0..self.corrupted)
                    .map(|_| Pid::new(self.chance.below(self.n as u64) as usize))
                    .collect(),
            };
            for q in liars {
                if lies.is_empty() || self.liar.is_none() && !heard[p.index()].contains(&q) {
                    continue;
                }
                heard[p.index()].insert(q);
                forged[p.index()].insert(q, self.chance.of_these(lies).clone());
            }
        }
        Heard { heard, forged }
    }

    /// Whether the predicates of every round allow this one.
    fn allowed(&self, system: &SystemData, heard: &HeardOfData) -> Result<bool, Stuck> {
        for (k, spec) in self
            .machine
            .algorithm()
            .specs
            .iter()
            .enumerate()
            .filter(|(_, spec)| spec.kind == SpecKind::Safety)
        {
            let Some(of) =
                Subject::of_round(spec.speaks, Some(system), self.earlier.as_ref(), heard)
            else {
                continue;
            };
            if !self.machine.holds(k, of)? {
                return Ok(false);
            }
        }
        Ok(true)
    }
}
