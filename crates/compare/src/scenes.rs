//! Makes scenes: at random, as rounds of a run, from a solver's model, or as variants of another.
//!
//! For example, a variant keeps `term: 7` in a state and draws its `log` again.

use heardof_core::heard_of::HeardOfData;
use heardof_core::ir::Algorithm;
use heardof_core::machine::Stuck;
use heardof_core::round::{self, Act, Round};
use heardof_core::system::SystemData;
use heardof_core::{Datum, Machine, Mailbox, Phase, Pid, Set, Sort};
use heardof_harness::{Actor, Scene};
use heardof_prove::crosscheck::Sampler;
use heardof_prove::refutation::Witness;
use std::sync::Arc;

/// In a larger system only the last processes hear something and are called.
pub(crate) const MAX_ACTORS: usize = 8;
/// The latest phase of a random scene. Quantifiers over phases iterate up to it.
const MAX_PHASE: u64 = 64;
/// The percentage of the parts of a value that a variant draws again.
const VARIED_PERCENT: usize = 15;

/// Which numbers a scene contains.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Numbers {
    Small,
    /// Those of the cross-check: also literals, and the ends of narrow words.
    Usual,
    Extreme,
}

pub(crate) struct Generator<'a> {
    algorithm: &'a Algorithm,
    sampler: Sampler<'a>,
}

impl<'a> Generator<'a> {
    pub(crate) fn new(algorithm: &'a Algorithm, sampler: Sampler<'a>, numbers: Numbers) -> Self {
        let sampler = match numbers {
            Numbers::Small => sampler.small(),
            Numbers::Usual => sampler,
            Numbers::Extreme => sampler.extreme(),
        };
        Generator { algorithm, sampler }
    }

    /// Any states and any messages, in the round at this position of some phase.
    pub(crate) fn scene(&mut self, position: usize) -> Scene {
        let literal = self.sampler.near_literal(MAX_PHASE).filter(|_| self.sampler.percent(20));
        self.sampler.phase = literal.map_or_else(|| self.sampler.below(4), |phase| phase as usize);

        let has_liars = self.algorithm.faults.is_some() && self.sampler.percent(50);
        let system = SystemData {
            now: self.states(),
            first: self.states(),
            round: self.sampler.phase * self.algorithm.rounds.len() + position,
            parameters: self.sampler.value(&self.algorithm.parameters),
            kernel: self.sampler.processes(70),
            byzantine: self.sampler.processes(if has_liars { 30 } else { 0 }),
        };
        let mut scene = self.around(system);

        scene.systems[1].now = self.states();
        for sets in &mut scene.heard {
            sets.active = sets.active.intersection(&self.sampler.processes(90));
            for safe in sets.safe.iter_mut().filter(|safe| !safe.is_empty()) {
                *safe = safe.intersection(&self.sampler.processes(80));
            }
        }

        let sort = &self.algorithm.rounds[position].message;
        for actor in &mut scene.actors {
            let senders = scene.heard[0].heard[actor.id.index()].iter();
            actor.mailbox = senders.map(|sender| (*sender, self.sampler.value(sort))).collect();
        }
        scene
    }

    /// The first round of a run, before its [execution](execute). `None` if `init` is stuck.
    pub(crate) fn first(&mut self, machine: &dyn Machine) -> Option<Scene> {
        let system = SystemData {
            now: self.states(),
            first: vec![],
            round: 0,
            parameters: self.sampler.value(&self.algorithm.parameters),
            kernel: Pid::all(self.sampler.n).collect(),
            byzantine: Set::new(),
        };
        let mut scene = self.coordinated(machine, system);

        let init = |(k, actor): (usize, &Actor)| machine.init(&actor.input, &scene.moment(k)).ok();
        let states: Vec<Datum> =
            scene.actors.iter().enumerate().map(init).collect::<Option<_>>()?;
        for system in &mut scene.systems {
            system.now.clone_from(&states);
            system.first.clone_from(&states);
        }
        Some(scene)
    }

    /// The round after `scene`, before its execution.
    pub(crate) fn next(&mut self, machine: &dyn Machine, scene: &Scene) -> Scene {
        self.coordinated(machine, scene.systems[1].clone())
    }

    /// The round that a solver has found.
    pub(crate) fn witnessed(&mut self, machine: &dyn Machine, witness: Witness) -> Scene {
        let mut scene = self.coordinated(machine, witness.state);
        let named = witness.coordinators.iter().find(|(phase, _)| *phase == scene.phase.number());
        scene.coordinator = named.map_or(scene.coordinator, |(_, coordinator)| *coordinator);

        let sets = &mut scene.heard[0];
        for (k, (act, input)) in witness.round.into_iter().zip(witness.inputs).enumerate() {
            let mailbox: Mailbox<Datum> = act.forged.iter().map(|(q, m)| (*q, m.clone())).collect();
            sets.safe[k] = act.heard.difference(&mailbox.senders());
            sets.heard[k] = act.heard;
            sets.coins[k] = act.coin;
            scene.actors[k] = Actor { id: Pid::new(k), input, request: act.request, mailbox };
        }

        // The call that is stuck is compared like any other.
        let _ = execute(machine, &mut scene);
        scene
    }

    /// A scene in which most values are those of `scene`.
    pub(crate) fn varied(&mut self, scene: &Scene) -> Scene {
        let algorithm = self.algorithm;
        let mut scene = scene.clone();
        self.sampler.phase = scene.phase.number();

        let mut parameters = scene.parameters().clone();
        self.vary(&algorithm.parameters, &mut parameters);
        for (system, sets) in scene.systems.iter_mut().zip(&mut scene.heard) {
            system.parameters = parameters.clone();
            sets.parameters = parameters.clone();
            sets.coins.iter_mut().for_each(|coin| *coin ^= self.sampler.percent(VARIED_PERCENT));
        }

        for state in scene.systems.iter_mut().flat_map(|system| &mut system.now) {
            self.vary(&algorithm.state, state);
        }
        for actor in &mut scene.actors {
            self.vary(&algorithm.input, &mut actor.input);
            actor.request.iter_mut().for_each(|request| self.vary(&algorithm.request, request));

            let sort = &algorithm.rounds[scene.position].message;
            let received = std::mem::take(&mut actor.mailbox);
            for sender in Pid::all(self.sampler.n) {
                let mut message =
                    match (received.from(sender), self.sampler.percent(VARIED_PERCENT)) {
                        (Some(message), false) => message.clone(),
                        (None, true) => self.sampler.value(sort),
                        _ => continue,
                    };
                self.vary(sort, &mut message);
                actor.mailbox.deliver(sender, message);
            }
        }
        scene
    }

    fn vary(&mut self, sort: &Sort, value: &mut Datum) {
        // Roles are drawn as a whole, so that every process keeps one.
        let is_product =
            matches!(sort, Sort::Struct(..) | Sort::Tuple(_)) && sort.as_roles().is_none();
        if !is_product && self.sampler.percent(VARIED_PERCENT) {
            *value = self.sampler.value(sort);
            return;
        }

        let (sorts, parts): (Vec<&Sort>, _) = match (sort, value) {
            _ if sort.as_roles().is_some() => return,
            (Sort::Option(sort), Datum::Option(Some(content))) => {
                return self.vary(sort, Arc::make_mut(content));
            }
            (Sort::Tuple(sorts), Datum::Tuple(parts)) => (sorts.iter().collect(), parts),
            // A sequence.
            (Sort::Map(_, element), Datum::Struct(_, _, parts)) => {
                (vec![&**element; parts.len()], parts)
            }
            (Sort::Struct(_, fields), Datum::Struct(_, _, parts)) => {
                (fields.iter().map(|(_, sort)| sort).collect(), parts)
            }
            (Sort::Enum(_, variants), Datum::Variant(k, _, _, parts)) => {
                (variants[*k as usize].1.iter().map(|(_, sort)| sort).collect(), parts)
            }
            _ => return,
        };
        for (sort, part) in sorts.into_iter().zip(Arc::make_mut(parts)) {
            self.vary(sort, part);
        }
    }

    fn states(&mut self) -> Vec<Datum> {
        (0..self.sampler.n).map(|_| self.sampler.value(&self.algorithm.state)).collect()
    }

    /// As `around`, with the algorithm's own coordinator if that exists.
    fn coordinated(&mut self, machine: &dyn Machine, system: SystemData) -> Scene {
        let scene = self.around(system);
        match machine.coordinator(scene.phase, scene.n(), scene.parameters()) {
            Ok(coordinator) if coordinator.index() < scene.n() => Scene { coordinator, ..scene },
            _ => scene,
        }
    }

    /// A round that starts in `system`, has empty mailboxes, and changes no state.
    fn around(&mut self, system: SystemData) -> Scene {
        let Algorithm { rounds, input, request, .. } = self.algorithm;
        let n = system.now.len();
        let actor = |id| Actor {
            id,
            input: self.sampler.value(input),
            request: self.sampler.percent(60).then(|| self.sampler.value(request)),
            mailbox: Mailbox::default(),
        };
        let actors: Vec<Actor> =
            Pid::all(n).skip(n.saturating_sub(MAX_ACTORS)).map(actor).collect();

        let heard = self.heard(&system, &actors);
        let kernel = system.kernel.intersection(&heard.kernel());
        let next = SystemData { round: system.round + 1, kernel, ..system.clone() };
        Scene {
            heard: [heard, self.heard(&next, &actors)],
            position: system.round % rounds.len(),
            phase: Phase::new(system.round / rounds.len()),
            coordinator: Pid::new(self.sampler.below(n)),
            systems: [system, next],
            actors,
        }
    }

    fn heard(&mut self, system: &SystemData, actors: &[Actor]) -> HeardOfData {
        let n = system.now.len();
        let is_reliable = self.sampler.percent(35);
        let mut heard = vec![Set::new(); n];
        for actor in actors {
            let share = if is_reliable { 100 } else { *self.sampler.one_of(&[0, 40, 75, 100]) };
            heard[actor.id.index()] = self.sampler.processes(share);
        }

        HeardOfData {
            coins: (0..n).map(|_| self.sampler.percent(50)).collect(),
            active: Pid::all(n).filter(|p| !system.byzantine.contains(p)).collect(),
            byzantine: system.byzantine.clone(),
            kernel_before: system.kernel.clone(),
            ..HeardOfData::benign(heard, system.round, system.parameters.clone())
        }
    }
}

/// Delivers what the actors send, and computes their next states.
pub(crate) fn execute(machine: &dyn Machine, scene: &mut Scene) -> Result<(), Stuck> {
    let Scene { systems: [old, new], heard: [sets, _], actors, coordinator, .. } = scene;
    let round = Round::led_by(*coordinator, machine, &old.parameters, old.round, &old.now);
    sets.active = round.active(&sets.byzantine)?;

    // An actor's mailbox has its forged messages so far.
    let mut acts = vec![Act::default(); old.now.len()];
    for Actor { id, request, mailbox, .. } in actors.iter() {
        let heard = sets.safe[id.index()].union(&mailbox.senders());
        let forged = mailbox.iter().map(|(q, message)| (q, message.clone())).collect();
        acts[id.index()] =
            Act::new(heard, sets.coins[id.index()], request.clone()).with(forged, vec![]);
    }

    let running = sets.active.filter(|p| actors.iter().any(|actor| actor.id == *p));
    let outboxes = round.outboxes(&acts, &running)?;
    for Actor { id, mailbox, .. } in actors {
        *mailbox = round::deliver(*id, &acts[id.index()], &outboxes);
    }
    new.now = round.execute(&mut acts, &running)?;
    Ok(())
}
