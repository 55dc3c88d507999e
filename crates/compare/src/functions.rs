//! The functions that the tools call, such as `Collect::update`, and their calls in a scene.

use heardof_core::Machine;
use heardof_core::heard_of::HeardOfData;
use heardof_core::ir::{Algorithm, adversary};
use heardof_core::machine::Subject;
use heardof_core::system::SystemData;
use heardof_core::typed::{self, Expr, Typed};
use heardof_harness::{Answer, Call, Scene};
use heardof_prove::crosscheck::nesting;

/// About the most iterations of nested closures in one call. The compiled code is not optimised.
const MAX_ITERATIONS: f64 = 2e5;

pub(crate) struct Function<'a> {
    pub(crate) name: String,
    /// `None` if it is native, or provided by the language.
    pub(crate) body: Option<&'a Expr>,
    kind: Kind,
    /// The most processes with which it is called.
    max_processes: usize,
}

#[derive(Clone, Copy)]
enum Kind {
    System(Call),
    Process(fn(usize) -> Call),
    /// Of the round at this position.
    Round(usize, fn(usize) -> Call),
    Restart,
}

impl<'a> Function<'a> {
    /// Those that the reader has not found are included: rustc may have found them.
    pub(crate) fn all(typed: &'a Typed) -> Vec<Function<'a>> {
        let mut all = vec![];
        let mut add = |name: &str, written: Option<&'a typed::Function>, kind| {
            let body = written.and_then(|function| function.body.as_ref().ok());
            let depth = nesting(typed, body.as_slice()).max(1);
            let max_processes = MAX_ITERATIONS.powf(1.0 / depth as f64) as usize;
            all.push(Function { name: name.into(), body, kind, max_processes });
        };

        add("faults", typed.faults.as_ref(), Kind::System(Call::Faults));
        add("coordinator", typed.coordinator.as_ref(), Kind::System(Call::Coordinator));
        add("init", Some(&typed.init), Kind::Process(Call::Init));
        add("halted", typed.halted.as_ref(), Kind::Process(Call::Halted));
        for (k, typed::Round { name, send, ready, update, .. }) in typed.rounds.iter().enumerate() {
            add(&format!("{name}::send"), Some(send), Kind::Round(k, Call::Send));
            add(&format!("{name}::ready"), ready.as_ref(), Kind::Round(k, Call::Ready));
            add(&format!("{name}::update"), Some(update), Kind::Round(k, Call::Update));
        }
        for (k, spec) in typed.specs.iter().enumerate() {
            add(&spec.name, Some(&spec.function), Kind::System(Call::Spec(k)));
        }
        add("restart", adversary::restart(typed), Kind::Restart);
        all
    }

    /// Whether it is a `restart` that the reader has not found. Reports do not count that.
    pub(crate) fn is_absent_restart(&self) -> bool {
        self.body.is_none() && matches!(self.kind, Kind::Restart)
    }

    pub(crate) fn is_spec(&self) -> bool {
        matches!(self.kind, Kind::System(Call::Spec(_)))
    }

    pub(crate) fn is_affordable(&self, n: usize) -> bool {
        n <= self.max_processes
    }

    pub(crate) fn calls(&self, scene: &Scene) -> Vec<Call> {
        let actors = 0..scene.actors.len();
        match self.kind {
            _ if !self.is_affordable(scene.n()) => vec![],
            Kind::System(call) => vec![call],
            Kind::Round(position, _) if position != scene.position => vec![],
            Kind::Process(call) | Kind::Round(_, call) => actors.map(call).collect(),
            Kind::Restart => actors.map(Call::Restart).collect(),
        }
    }
}

pub(crate) fn answer(machine: &dyn Machine, scene: &Scene, call: Call) -> Answer {
    let Scene { position, phase, actors, .. } = scene;
    match call {
        Call::Faults => Answer::plain(machine.faults(scene.parameters())),
        Call::Coordinator => {
            Answer::plain(machine.coordinator(*phase, scene.n(), scene.parameters()))
        }
        Call::Init(k) => Answer::init(&scene.moment(k), &|at| machine.init(&actors[k].input, at)),
        Call::Halted(k) => Answer::plain(machine.halted(scene.state(k))),
        Call::Send(k) => {
            Answer::send(&scene.moment(k), &|at| machine.send(*position, scene.state(k), at))
        }
        Call::Ready(k) => Answer::ready(machine.ready(
            *position,
            scene.state(k),
            &actors[k].mailbox,
            &scene.moment(k),
        )),
        Call::Update(k) => Answer::update(&actors[k].mailbox, &scene.moment(k), &|mailbox, at| {
            machine.update(*position, scene.state(k), mailbox, at)
        }),
        Call::Spec(k) => {
            Answer::plain(machine.holds(k, scene.subject(machine.algorithm().specs[k].speaks)))
        }
        Call::Restart(k) => Answer::restart(&scene.moment(k), &|choices, at| {
            machine.restart(scene.state(k), choices, at)
        }),
    }
}

/// The arguments of a call, as the lines of a report.
pub(crate) fn arguments(algorithm: &Algorithm, scene: &Scene, call: Call) -> Vec<String> {
    let context = |k: usize| {
        let at = scene.moment(k);
        let request = at.request.map_or(String::new(), |request| format!(", request {request}"));
        format!("process {}, coordinator {}, coin {}{request}", at.id, at.coordinator, at.coin)
    };
    let state = |k: usize| format!("state: {}", scene.state(k));
    let mailbox = |k: usize| {
        let messages: Vec<String> =
            scene.actors[k].mailbox.iter().map(|(q, m)| format!("{q}: {m}")).collect();
        format!("mailbox: {{{}}}", messages.join(", "))
    };

    let SystemData { round, parameters, .. } = &scene.systems[0];
    let mut lines = vec![format!("n = {}, round {round}, parameters {parameters}", scene.n())];
    lines.extend(match call {
        Call::Faults | Call::Coordinator => vec![],
        Call::Init(k) => {
            vec![context(k), format!("input: {}", scene.actors[k].input)]
        }
        Call::Halted(k) => vec![state(k)],
        Call::Send(k) | Call::Restart(k) => vec![context(k), state(k)],
        Call::Ready(k) | Call::Update(k) => {
            vec![context(k), state(k), mailbox(k)]
        }
        Call::Spec(k) => match scene.subject(algorithm.specs[k].speaks) {
            Subject::State(now) => vec![states(now)],
            Subject::Step(old, new) => vec![states(old), format!("next {}", states(new))],
            Subject::Heard(sets) => vec![heard(sets)],
            Subject::StateHeard(now, sets) => vec![states(now), heard(sets)],
            Subject::HeardTwice(sets, next) => vec![heard(sets), format!("next {}", heard(next))],
            Subject::Size(..) => vec![],
        },
    });
    lines
}

fn states(system: &SystemData) -> String {
    let each: Vec<String> = system.now.iter().map(ToString::to_string).collect();
    format!("states: [{}]", each.join(", "))
}

fn heard(sets: &HeardOfData) -> String {
    format!("heard-of sets: {:?}", sets.heard)
}
