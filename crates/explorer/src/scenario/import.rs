//! Turns the runs of checker and prover into scenarios.
//!
//! Example: a round of a counterexample in which p0 hears {p0, p2} becomes `lose p1 to p0`, or
//! `cut p1 to p0` if p1 sends it nothing.

use super::findings::Kind;
use super::model::Model;
use super::run::Run;
use super::start::{examples, input_texts, parameter_texts};
use super::step::{Frame, earlier_messages, last_sent};
use super::{
    Choices, ConversionError, Earlier, LateSetup, Link, MAX_PROCESSES, MAX_ROUNDS, Origin,
    Scenario, Sent, Setup, Subject, Transition,
};
use heardof_check::run::onward::forgeable;
use heardof_check::{Counterexample, Values, Violation, ViolationKind};
use heardof_core::ir::adversary::{self, Extension, is_hidden, visible};
use heardof_core::ir::{Algorithm, schedule};
use heardof_core::round::Act;
use heardof_core::system::SystemData;
use heardof_core::{Datum, Map, Phase, Pid, Set};
use heardof_prove::refutation::Witness;
use std::collections::{BTreeMap, BTreeSet};

/// The most rounds that are tried in search of the one in which a process is stuck.
const MAX_ATTEMPTS: usize = 50_000;

/// The most sets of late messages that are tried in that search.
const MAX_LATE_SETS: usize = 1000;

/// What a process is given in a round.
#[derive(Clone, Default)]
pub struct Given {
    pub heard: Set<Pid>,
    pub forged: Map<Pid, Datum>,
    pub coin: bool,
    pub request: Option<Datum>,
    pub ties: Vec<usize>,
    /// By sender: the earlier message that arrives if the sender is heard.
    pub late: Map<Pid, Datum>,
    pub restarts: bool,
}

/// Takes the late messages and the restarts out of the requests of an extended machine.
fn unpacked(model: &Model<'_>, round: usize, acts: Vec<Act>) -> Vec<Given> {
    let place = round % model.algorithm().rounds.len();
    let given = |Act { heard, forged, coin, request, ties, .. }| Given {
        heard,
        forged,
        coin,
        request,
        ties,
        ..Given::default()
    };
    let mut given = Vec::from_iter(acts.into_iter().map(given));
    for p in Pid::all(given.len()) {
        let chosen = adversary::Choices::in_round(place, given[p.index()].request.as_ref());
        given[p.index()].request = chosen.request;
        given[p.index()].restarts = chosen.restarts;
        for (to, message) in chosen.late {
            if let Some(receiver) = given.get_mut(to.index()) {
                receiver.late.insert(p, message);
            }
        }
    }
    given
}

/// A run without rounds.
pub fn begin(model: &Model<'_>, subject: &Subject, setup: Setup) -> Result<Run, ConversionError> {
    begin_with_late(model, subject, setup, LateSetup::default())
}

fn begin_with_late(
    model: &Model<'_>,
    subject: &Subject,
    setup: Setup,
    late: LateSetup,
) -> Result<Run, ConversionError> {
    if setup.n > MAX_PROCESSES {
        return Err(ConversionError(format!(
            "the run has {} processes, and a scenario has at most {MAX_PROCESSES}",
            setup.n
        )));
    }

    let subject = subject.clone();
    Ok(Run::new(model, Scenario { subject, setup, late, ..Default::default() }))
}

/// The choices that give each process `given` in the round after `run`, and their frame. They have
/// no statement without an effect.
pub fn choices(model: &Model<'_>, run: &Run, given: &[Given]) -> Option<(Choices, Frame)> {
    let mut choices = Choices::default();
    let index = run.scenario().rounds.len();
    let number = run.scenario().setup.first_round() + index;
    for (to, mine) in Pid::all(given.len()).zip(given) {
        choices.links.extend(
            Pid::all(given.len())
                .filter(|from| !mine.heard.contains(from))
                .map(|from| ((from, to), Link::Cut)),
        );
        choices.links.extend(
            mine.forged
                .iter()
                .map(|(from, message)| ((*from, to), Link::Forged(message.to_string()))),
        );
        choices.coins.extend((mine.coin && model.reads_coin(number)).then_some(to));
        choices.requests.extend(
            mine.request
                .iter()
                .filter(|_| model.reads_request(number))
                .map(|request| (to, request.to_string())),
        );
        choices.pick(to, &mine.ties);

        for (from, message) in mine.late.iter().filter(|(from, _)| mine.heard.contains(from)) {
            let earlier = Earlier::Message(message.to_string());
            choices.links.insert((*from, to), Link::Late(earlier));
        }
        choices.restarts.extend(mine.restarts.then_some(to));
    }

    // The checker knows only heard-of sets, so it may use the links of a crashed process.
    for p in run.frames().get(index)?.crashed().iter() {
        let is_heard = given.iter().any(|other| other.heard.contains(p));
        let listens_again = !model.has_safety_predicate && !given[p.index()].heard.is_empty();
        choices
            .transitions
            .extend((is_heard || listens_again).then_some((*p, Transition::Recover)));
    }

    let frame = run.attempt(model, index, &choices)?;
    let round = frame.round.as_ref()?;
    let is_active = |p: &Pid| round.sets.active.contains(p);
    choices
        .links
        .retain(|(from, to), link| is_active(to) && (is_active(from) || *link != Link::Cut));
    let carrying = choices
        .links
        .iter_mut()
        .filter(|((from, to), link)| **link == Link::Cut && round.sent(*from, *to).is_some());
    carrying.for_each(|(_, link)| *link = Link::Lost);
    choices
        .coins
        .retain(|p| round.tossed[p.index()] || model.predicates_read_coins || round.is_stuck);
    choices.requests.retain(|p, _| is_active(p));
    choices.restarts.retain(is_active);

    // The prover may choose a message that was never sent, which the machine ignores.
    let late = round.late();
    choices.links.retain(|ends, link| link.earlier().is_none() || late.contains_key(ends));

    // A phase still names the message after an edit has changed its text.
    for (ends, message) in &late {
        let phase = last_sent(model.algorithm(), &run.frames()[..=index], *ends, message);
        choices.links.extend(phase.map(|phase| (*ends, Link::Late(Earlier::Phase(phase)))));
    }
    Some((choices, frame))
}

/// Appends a round to `run`.
pub fn append(
    model: &Model<'_>,
    run: &mut Run,
    choices: Option<Choices>,
) -> Result<(), ConversionError> {
    let index = run.scenario().rounds.len();
    if run.scenario().setup.first_round() + index >= MAX_ROUNDS {
        return Err(ConversionError(format!("a scenario has at most {MAX_ROUNDS} rounds")));
    }
    let Some(choices) =
        choices.filter(|_| run.frames().get(index).is_some_and(|last| !last.is_stuck()))
    else {
        let report = run.report(model);
        let last = report
            .findings
            .iter()
            .rfind(|(_, finding)| finding.kind != Kind::Note && finding.function.is_none());
        return Err(ConversionError(format!(
            "the run cannot continue {}",
            last.map_or(String::new(), |last| run.sentence(model, last))
        )));
    };
    run.set(model, index, choices);
    Ok(())
}

/// Appends the rounds of a run of the checker, and compares their states with the checker's.
pub(crate) fn extend(
    model: &Model<'_>,
    run: &mut Run,
    found: &Counterexample,
) -> Result<(), ConversionError> {
    for (acts, [before, after]) in found.path.acts.iter().zip(found.path.states.array_windows()) {
        let given = unpacked(model, before.round, acts.clone());
        let choices = choices(model, run, &given);
        append(model, run, choices.map(|(choices, _)| choices))?;
        let now = &run.frames().last().expect("a round was appended").state.now;
        if let Some(p) = Pid::all(found.n)
            .find(|p| !before.byzantine.contains(p) && now[p.index()] != after.now[p.index()])
        {
            return Err(ConversionError(format!(
                "in round {}, {p} has another state than in the checker; this is a defect",
                before.round
            )));
        }
    }
    match found.stuck.as_ref().and_then(|(p, _)| stopping(model, run, *p)) {
        Some(choices) => append(model, run, Some(choices)),
        None => Ok(()),
    }
}

/// A next round within the assumptions in which a process is stuck. The checker's run ends before
/// it, and names only the process.
fn stopping(model: &Model<'_>, run: &Run, p: Pid) -> Option<Choices> {
    let (state, machine) = (&run.frames().last()?.state, run.machine(model));
    let (n, or_none) = (state.now.len(), |values: Vec<Datum>| {
        [None].into_iter().chain(values.into_iter().map(Some)).collect::<Vec<_>>()
    });
    let requests = or_none(if model.reads_request(state.round) {
        examples(&model.algorithm().request, n)
    } else {
        vec![]
    });
    let forgeries = or_none(if state.byzantine.is_empty() {
        vec![]
    } else {
        forgeable(machine, state, Values::Fixed(2))
    });
    let coins = if model.reads_coin(state.round) { &[false, true][..] } else { &[false] };
    let given = |mask: usize, coin: bool, request: &Option<Datum>, forgery: &Option<Datum>| {
        let heard: Set<Pid> = Pid::all(n).filter(|q| mask >> q.index() & 1 == 1).collect();
        let forged = heard
            .intersection(&state.byzantine)
            .iter()
            .filter_map(|q| Some((*q, forgery.clone()?)))
            .collect();
        Given { heard, forged, coin, request: request.clone(), ..Given::default() }
    };
    let draws = forgeries.iter().flat_map(|forgery| {
        requests.iter().flat_map(move |request| coins.iter().map(move |c| (*c, request, forgery)))
    });
    let rounds = draws.flat_map(|(coin, request, forgery)| {
        (0..1 << n).rev().flat_map(move |mask| {
            let (own, all) =
                (given(mask, coin, request, forgery), given(usize::MAX, coin, request, forgery));
            [
                Pid::all(n).map(|q| if q == p { own.clone() } else { all.clone() }).collect(),
                vec![own; n],
            ]
        })
    });
    let rounds =
        disturbances(machine.algorithm(), run, p).into_iter().flat_map(|(late, restarts)| {
            rounds.clone().map(move |mut given: Vec<Given>| {
                given[p.index()].late = late.clone();
                given[p.index()].restarts = restarts;
                given
            })
        });
    rounds.take(MAX_ATTEMPTS).find_map(|given| {
        let (mut choices, frame) =
            choices(model, run, &given).filter(|(_, frame)| !frame.is_outside())?;
        let round = frame.round.as_ref()?;
        if !round.is_stuck {
            choices.pick(
                p,
                &round
                    .outcomes(machine, state, p)
                    .take(MAX_PROCESSES)
                    .find(|outcome| outcome.state.is_err())?
                    .script,
            );
        }
        Some(choices)
    })
}

/// The late messages that `p` can get in the round after `run`, each set with and without a
/// restart. The smallest sets come first.
fn disturbances(algorithm: &Algorithm, run: &Run, p: Pid) -> Vec<(Map<Pid, Datum>, bool)> {
    let mut sets = vec![Map::new()];
    for from in Pid::all(run.scenario().setup.n) {
        let without = sets.clone();
        for (_, message) in earlier_messages(algorithm, run.frames(), (from, p), MAX_LATE_SETS) {
            sets.extend(without.iter().cloned().map(|mut set| {
                set.insert(from, message.clone());
                set
            }));
            sets.sort_by_key(Map::len);
            sets.truncate(MAX_LATE_SETS);
        }
    }

    let may_restart = Extension::of(algorithm).is_some_and(|extension| extension.may_restart());
    let restarts = if may_restart { &[false, true][..] } else { &[false] };
    sets.iter().flat_map(|set| restarts.iter().map(|restarts| (set.clone(), *restarts))).collect()
}

/// The messages in the histories of `state` that no field of the written algorithm shows.
fn hidden_messages(algorithm: &Algorithm, state: &SystemData) -> BTreeSet<Sent> {
    let mut all = BTreeSet::new();
    let Some(extension) = Extension::of(algorithm) else { return all };

    let histories = extension.histories().iter().enumerate();
    for (place, _) in histories.filter(|(_, field)| is_hidden(field)) {
        for (from, local) in Pid::all(state.now.len()).zip(&state.now) {
            let sent = extension.sent(place, local).into_iter();
            all.extend(sent.map(|(to, m)| Sent { place, from, to, message: m.to_string() }));
        }
    }
    all
}

/// A setup that starts in `state`.
fn assuming(state: &SystemData) -> Setup {
    let now = |p: Pid| visible(&state.now[p.index()]);
    let first = |p: Pid| visible(&state.first[p.index()]);
    let correct = || Pid::all(state.now.len()).filter(|p| !state.byzantine.contains(p));
    let changed = correct().filter(|p| first(*p) != now(*p));
    let origin = Origin {
        round: state.round,
        states: correct().map(|p| (p, now(p).to_string())).collect(),
        initially: changed.map(|p| (p, first(p).to_string())).collect(),
        missed: Pid::all(state.now.len()).filter(|p| !state.kernel.contains(p)).collect(),
    };
    Setup { origin: Some(origin), ..starting(state, &[]) }
}

/// A setup with the size, the parameters and the faulty members of `state`.
fn starting(state: &SystemData, inputs: &[Datum]) -> Setup {
    let (parameters, inputs) =
        (parameter_texts(&state.parameters), input_texts(inputs.iter().cloned()));
    Setup {
        n: state.now.len(),
        parameters,
        inputs,
        faulty: state.byzantine.iter().copied().collect(),
        ..Setup::default()
    }
}

/// The run of a counterexample that the checker has found from the initial states, on the
/// [extended](Model::extended) machine for `max_late`.
pub fn counterexample(
    model: &Model<'_>,
    subject: &Subject,
    found: &Counterexample,
    max_late: Option<u8>,
) -> Result<Run, ConversionError> {
    let start = found.start();
    let mut setup = Setup { n: found.n, ..starting(start, &found.path.inputs) };
    let machine = model.machine(&setup, max_late);
    if schedule::is_scheduled(machine.algorithm()) {
        let phases = 0..=found.rounds.len() / machine.algorithm().rounds.len();
        let coordinator = |phase| {
            Some((phase, machine.coordinator(Phase::new(phase), found.n, &start.parameters).ok()?))
        };
        setup.coordinators = phases.filter_map(coordinator).collect();
    }

    let late = LateSetup { bound: max_late, ..LateSetup::default() };
    let mut run = begin_with_late(model, subject, setup, late)?;
    extend(model, &mut run, found)?;
    Ok(run)
}

/// The same for a violation. One of liveness expects its claim at the end, and repeats its loop.
pub fn violation(
    model: &Model<'_>,
    subject: &Subject,
    found: &Violation,
    max_late: Option<u8>,
) -> Result<Run, ConversionError> {
    let mut run = counterexample(model, subject, &found.run, max_late)?;
    if found.kind == ViolationKind::Liveness {
        run.expect_liveness(model, found);
    }
    Ok(run)
}

/// The run of a counterexample to induction. If `is_initial`, its state is the first one of its
/// inputs.
pub fn witness(
    model: &Model<'_>,
    subject: &Subject,
    witness: &Witness,
    is_initial: bool,
) -> Result<Run, ConversionError> {
    let state = &witness.state;
    if state.round >= MAX_ROUNDS {
        return Err(ConversionError(format!(
            "it starts in round {}, and a scenario has at most {MAX_ROUNDS} rounds",
            state.round
        )));
    }
    let is_own = |(phase, p): &(usize, Pid)| {
        model.plain().coordinator(Phase::new(*phase), state.now.len(), &state.parameters) == Ok(*p)
    };
    let coordinators: BTreeMap<usize, Pid> =
        witness.coordinators.iter().filter(|named| !is_own(named)).copied().collect();
    let mut run = if is_initial {
        begin(model, subject, starting(state, &witness.inputs))?
    } else {
        let sent = hidden_messages(model.machine(&Setup::default(), None).algorithm(), state);
        let setup = Setup { coordinators, ..assuming(state) };
        begin_with_late(model, subject, setup, LateSetup { sent, ..LateSetup::default() })?
    };
    if !witness.round.is_empty() {
        let choices = choices(model, &run, &unpacked(model, state.round, witness.round.clone()));
        append(model, &mut run, choices.map(|(choices, _)| choices))?;
    }
    Ok(run)
}
