//! Random runs with lost and late messages, requests and restarts, on which inference tests its
//! clauses. No verdict rests on them.
//!
//! Example: one run loses few messages and restarts a process often; in the next, a partition lasts
//! for many rounds.

use super::adversary::Tactic;
use super::model::{Model, Point};
use super::starts::{self, Start};
use crate::crosscheck::Sampler;
use heardof_core::heard_of::HeardOfData;
use heardof_core::ir::adversary::{Choices, Extension, given_request};
use heardof_core::ir::schedule;
use heardof_core::round::Run;
use heardof_core::typed::Typed;
use heardof_core::{Datum, Interpreted, Pid};

/// How many rounds are proposed before a run ends. The last one has full delivery.
const PROPOSALS: usize = 8;
/// The largest percentage of the messages that a round loses at random.
const MAX_LOSS_RATE: usize = 70;
/// The most values of the parameters.
const MAX_SYSTEMS: usize = 12;

/// Gives `visit` runs with `n` processes. It returns how many phases the next run may have, if one
/// is wanted, and is first called with an empty run. With an arbitrary coordinator, these are runs
/// of the [scheduled](schedule::scheduled) algorithm.
pub fn random_runs(typed: &Typed, n: usize, visit: &mut dyn FnMut(Run) -> Option<usize>) {
    let algorithm = match typed.has_arbitrary_coordinator() {
        true => schedule::scheduled(&typed.source),
        false => Ok(typed.source.clone()),
    };
    let Ok(machine) = algorithm.map(Interpreted::new) else { return };
    let model = &Model::new(&machine, typed, &[]);

    let parameters = starts::with_all_roles(model, n, 1);
    let chosen = parameters.iter().step_by(parameters.len().div_ceil(MAX_SYSTEMS).max(1));
    let starts = Vec::from_iter(chosen.flat_map(|given| starts::draw(model, n, given, 1)));
    if starts.is_empty() {
        return;
    }

    let mut run = Run::default();
    for seed in 0.. {
        let Some(phases) = visit(run) else { return };
        run = random_run(model, &starts, seed, phases);
    }
}

/// The run of a seed. It is a prefix of that with more phases.
pub(super) fn random_run(model: &Model<'_>, starts: &[Start], seed: u64, phases: usize) -> Run {
    let mut adversary = Adversary::new(model, starts[0].inputs.len(), seed);
    let start = adversary.random.one_of(starts);
    let points =
        std::iter::successors(model.point(start.system.clone(), None), |at| adversary.step(at));

    let mut run = Run::default();
    run.inputs.clone_from(&start.inputs);
    for Point { system, acts, previous, .. } in points.take(phases * model.rounds()) {
        run.states.push(system);
        run.acts.extend(previous.map(|_| acts));
    }
    run
}

/// The adversary of one run. Its rates are percentages.
struct Adversary<'a> {
    model: &'a Model<'a>,
    extension: Option<Extension>,
    random: Sampler<'a>,
    tactic: Tactic,
    change_rate: usize,
    loss_rate: usize,
    late_rate: usize,
    restart_rate: usize,
    request_rate: usize,
    /// A request, and how often it takes the place of a random one. Then the others are rare.
    usual: (Datum, usize),
}

impl<'a> Adversary<'a> {
    fn new(model: &'a Model<'a>, n: usize, seed: u64) -> Self {
        let mut random = Sampler::new(2, seed, n, &[]);
        Adversary {
            model,
            extension: Extension::of(&model.typed.source),
            tactic: Tactic::Busy,
            change_rate: *random.one_of(&[0, 0, 10, 50]),
            loss_rate: *random.one_of(&[10, 25, 35, 50]),
            late_rate: *random.one_of(&[5, 25, 60]),
            restart_rate: *random.one_of(&[0, 3, 15]),
            request_rate: *random.one_of(&[40, 100, 100]),
            usual: (random.value(given_request(&model.typed.source)), *random.one_of(&[0, 50])),
            random,
        }
    }

    fn step(&mut self, at: &Point) -> Option<Point> {
        let model = self.model;
        let n = self.random.n;
        let round = at.system.round % model.rounds();
        if at.active.is_empty() {
            return None;
        }

        let mut next = (1..=PROPOSALS).find_map(|proposal| {
            let ho = self.heard_of(at, proposal);
            if !model.admits(&model.any.rounds[round], at, &ho) {
                return None;
            }
            let states = at.system.now.iter();
            let requests = Vec::from_iter(states.map(|state| self.request(round, state)));
            let next = model.execute(&at.system, ho, &requests, &mut self.random)?;
            model.is_within_limits(&next).then_some(next)
        })?;

        if round + 1 == model.rounds() {
            let phase = next.system.round / model.rounds();
            let leader = Pid::new(self.random.below(n));
            next.system.parameters = model.led_by(&next.system.parameters, phase, leader);
        }
        Some(next)
    }

    fn heard_of(&mut self, at: &Point, proposal: usize) -> HeardOfData {
        if proposal > 1 || self.random.percent(self.change_rate) {
            let is_calm = proposal == PROPOSALS || self.random.percent(50);
            self.tactic = if is_calm { Tactic::Busy } else { Tactic::Random(self.random.bits()) };
        }
        let sampler = &mut self.tactic.sampler(self.model, self.random.n);
        let mut ho = self.tactic.heard_of(self.model, at, sampler);
        ho.coins.fill_with(|| self.random.percent(50));

        if self.tactic == Tactic::Busy && proposal < PROPOSALS {
            // Rounds without losses let a run get far, and those with many leave a step half done.
            let loss_rate = (self.loss_rate * self.random.below(3)).min(MAX_LOSS_RATE);
            for (heard, safe) in ho.heard.iter_mut().zip(&mut ho.safe) {
                *heard = heard.intersection(&self.random.processes(100 - loss_rate));
                *safe = safe.intersection(heard);
            }
        }
        ho
    }

    fn request(&mut self, round: usize, state: &Datum) -> Option<Datum> {
        let random = &mut self.random;
        let sort = given_request(&self.model.typed.source);
        let request = random.percent(self.request_rate).then(|| {
            let (usual, rate) = &self.usual;
            if random.percent(*rate) { usual.clone() } else { random.value(sort) }
        });
        let Some(extension) = &self.extension else { return request };

        let mut choices = Choices::default();
        choices.request = request;
        choices.restarts = random.percent(self.restart_rate);

        let sent = extension.sent(round, state);
        for receiver in Pid::all(random.n) {
            let own = Vec::from_iter(sent.iter().filter(|(to, _)| *to == receiver));
            if !own.is_empty() && random.percent(self.late_rate) {
                // The largest messages tend to be the recent ones, which receivers still accept.
                let age = random.below(own.len()) >> random.below(4);
                choices.late.insert(receiver, own[own.len() - 1 - age].1.clone());
            }
        }
        extension.request(round, &choices)
    }
}
