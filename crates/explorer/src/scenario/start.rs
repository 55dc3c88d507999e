//! The first state of a scenario, and a setup for a user who has given none.
//!
//! Example: Tendermint starts with n = 4, because three processes tolerate no faulty member.

use super::adversary::{having_sent, unchecked_claims, with_hidden_fields};
use super::findings::{Finding, Kind, Point, Reached};
use super::model::{Model, value};
use super::step::{Frame, step};
use super::text::sent_statement;
use super::{Choices, LateSetup, MAX_PROCESSES, Origin, Sent, Setup};
use heardof_core::datum::leak_names;
use heardof_core::ir::adversary::Extension;
use heardof_core::ir::{Algorithm, schedule};
use heardof_core::machine::Machine;
use heardof_core::round::{Act, Round};
use heardof_core::system::SystemData;
use heardof_core::{Bounds, Datum, Faults, Phase, Pid, Sort};
use heardof_sim::Chance;
use std::collections::{BTreeMap, BTreeSet};

/// The sizes that are tried if the user gives none.
const SIZES: [usize; 9] = [3, 4, 5, 6, 7, 8, 9, 2, 1];

/// How many input vectors are drawn in search of one that satisfies `#[initial]`.
const DRAWS: usize = 1000;

/// The most parameters of one size that are tried in search of some with which a round ends.
const MAX_TRIED_PARAMETERS: usize = 64;

/// The most values of a sort that are enumerated.
const MAX_VALUES: u128 = 4096;

/// The frame before the first round, or why there is none.
pub(super) fn start(model: &Model<'_>, setup: &Setup, late: &LateSetup) -> Result<Frame, Finding> {
    if let Err(refusal) = model.extended(late.bound) {
        return Err(Finding::new(Kind::Inapplicable, refusal.to_string()));
    }

    let machine = model.machine(setup, late.bound);
    let given = parameters(model, setup)?;
    let faults = model.plain().faults(&given).map_err(|why| Finding::stuck("`faults`", &why))?;
    let tolerated =
        if let Faults::Byzantine { at_most } = faults { at_most.min(setup.n - 1) } else { 0 };
    if setup.faulty.len() > tolerated {
        let why = format!(
            "with these parameters, the algorithm tolerates {tolerated} faulty members, not {}",
            setup.faulty.len()
        );
        return Err(Finding::inapplicable("faulty", why));
    }
    let parameters = match setup.coordinators.first_key_value() {
        _ if schedule::is_scheduled(machine.algorithm()) => {
            schedule::with_schedule(&given, &coordinators(model, setup, &given)?)
        }
        Some((phase, p)) => {
            return Err(Finding::inapplicable(
                format_args!("coordinator {p} in phase {phase}"),
                "the algorithm chooses its coordinator",
            ));
        }
        None => given,
    };
    let (byzantine, kernel) = (setup.faulty.iter().copied().collect(), Pid::all(setup.n).collect());
    let mut state = SystemData {
        now: vec![],
        first: vec![],
        round: setup.first_round(),
        parameters,
        kernel,
        byzantine,
    };
    if let Some(origin) = &setup.origin {
        assume(model, setup, origin, &mut state)?;
        add_hidden_fields(machine.algorithm(), &mut state);
        add_histories(machine.algorithm(), &late.sent, &mut state.now)?;
    } else {
        state.first = of_each(setup, |p| init(machine, setup, &state.parameters, p))?;
        state.now = state.first.clone();
    }
    let reached = if setup.origin.is_some() { Reached::Assumed } else { Reached::Initially };
    let (values, mut findings) =
        Point { state: Some(&state), reached }.judge(machine, &setup.expected, None, None);
    let unchecked = unchecked_claims(model.algorithm(), machine.algorithm());
    findings.extend(unchecked.map(|text| Finding::new(Kind::Note, text)));
    findings.sort_by_key(|finding| finding.kind);
    Ok(Frame { state, round: None, values, findings })
}

fn parameters(model: &Model<'_>, setup: &Setup) -> Result<Datum, Finding> {
    let known = model.parameters();
    if let Some((name, text)) =
        setup.parameters.iter().find(|(name, _)| known.iter().all(|(known, _)| known != name))
    {
        let names = Vec::from_iter(known.iter().map(|(name, _)| format!("`{name}`"))).join(", ");
        let hint = if known.is_empty() { names } else { format!("; it has {names}") };
        return Err(Finding::inapplicable(
            format_args!("parameter {name} = {text}"),
            format_args!("the algorithm has no such parameter{hint}"),
        ));
    }
    let read = |(name, sort): &(&str, &Sort)| {
        given(format_args!("parameter {name}"), setup.parameters.get(*name), sort, setup.n)
    };
    let mut values = known.iter().map(read).collect::<Result<Vec<_>, _>>()?;
    Ok(match &model.algorithm().parameters {
        Sort::Struct(name, fields) => Datum::Struct(name, leak_names(fields), values.into()),
        _ => values.pop().unwrap_or(Datum::Unit),
    })
}

/// The value of the statement `what = text`. Only a `()` may be left out.
fn given(
    what: std::fmt::Arguments<'_>,
    text: Option<&String>,
    sort: &Sort,
    n: usize,
) -> Result<Datum, Finding> {
    match text {
        Some(text) => value(text, sort, n)
            .map_err(|why| Finding::inapplicable(format_args!("{what} = {text}"), why)),
        None if *sort == Sort::Unit => Ok(Datum::Unit),
        None => {
            Err(Finding::new(Kind::Inapplicable, format!("`{what}` is missing: expected a {sort}")))
        }
    }
}

/// The coordinators of the phases up to the last one that the scenario names.
fn coordinators(model: &Model<'_>, setup: &Setup, parameters: &Datum) -> Result<Vec<Pid>, Finding> {
    let own = |phase| {
        model
            .plain()
            .coordinator(Phase::new(phase), setup.n, parameters)
            .map_err(|why| Finding::stuck("`coordinator`", &why))
    };
    let phases = setup.coordinators.last_key_value().map_or(0, |(phase, _)| phase + 1);
    (0..phases)
        .map(|phase| setup.coordinators.get(&phase).map_or_else(|| own(phase), |p| Ok(*p)))
        .collect()
}

/// A state for each process. A faulty process gets that of a correct one, which nothing reads.
fn of_each(
    setup: &Setup,
    state: impl Fn(Pid) -> Result<Datum, Finding>,
) -> Result<Vec<Datum>, Finding> {
    let correct = Pid::all(setup.n)
        .find(|p| !setup.faulty.contains(p))
        .expect("fewer than n processes are faulty");
    Pid::all(setup.n).map(|p| state(if setup.faulty.contains(&p) { correct } else { p })).collect()
}

fn init(
    machine: &dyn Machine,
    setup: &Setup,
    parameters: &Datum,
    id: Pid,
) -> Result<Datum, Finding> {
    let n = setup.n;
    let input =
        given(format_args!("input {id}"), setup.inputs.get(&id), &machine.algorithm().input, n)?;
    // `init` has no states yet, and needs only their number.
    let (states, act) = (vec![Datum::Unit; n], Act::default());
    let round = Round::new(machine, parameters, 0, &states);
    let at = round.map_err(|why| Finding::stuck("`coordinator`", &why))?.moment(id, &act);
    let state = machine
        .init(&input, &at)
        .map_err(|why| Finding::stuck(format_args!("`init` of {id}"), &why))?;
    if at.drew.get() {
        Err(Finding::new(Kind::Inapplicable, "`init` reads a coin, which a scenario cannot choose"))
    } else {
        Ok(state)
    }
}

fn assume(
    model: &Model<'_>,
    setup: &Setup,
    origin: &Origin,
    state: &mut SystemData,
) -> Result<(), Finding> {
    if let Some((p, text)) = setup.inputs.first_key_value() {
        return Err(Finding::inapplicable(
            format_args!("input {p} = {text}"),
            "the run begins at `start`",
        ));
    }
    let sort = &model.algorithm().state;
    state.now =
        of_each(setup, |p| given(format_args!("state {p}"), origin.states.get(&p), sort, setup.n))?;
    state.first = of_each(setup, |p| {
        given(
            format_args!("initially {p}"),
            origin.initially.get(&p).or(origin.states.get(&p)),
            sort,
            setup.n,
        )
    })?;
    state.kernel.retain(|p| !origin.missed.contains(p));
    Ok(())
}

/// Makes the states of the written algorithm those of `algorithm`, which may be its extension.
fn add_hidden_fields(algorithm: &Algorithm, state: &mut SystemData) {
    for local in state.now.iter_mut().chain(&mut state.first) {
        *local = with_hidden_fields(algorithm, local.clone());
    }
}

/// Puts the messages from before the start into the histories of their senders.
fn add_histories(
    algorithm: &Algorithm,
    sent: &BTreeSet<Sent>,
    states: &mut [Datum],
) -> Result<(), Finding> {
    let extension = Extension::of(algorithm);
    let n = states.len();
    let inapplicable =
        |sent: &Sent, why: &str| Finding::inapplicable(sent_statement(algorithm, sent), why);
    let read = |sent: &&Sent| {
        let message = value(&sent.message, &algorithm.rounds[sent.place].message, n);
        message.map(|message| (sent.to, message)).map_err(|why| inapplicable(sent, &why))
    };

    let all = Vec::from_iter(sent);
    for history in all.chunk_by(|a, b| (a.place, a.from) == (b.place, b.from)) {
        let messages = history.iter().map(read).collect::<Result<Vec<_>, _>>()?;
        let first = history[0];
        let sender = &mut states[first.from.index()];
        *sender = extension
            .as_ref()
            .and_then(|extension| having_sent(extension, sender, first.place, &messages))
            .ok_or_else(|| inapplicable(first, "the run allows no late message"))?;
    }
    Ok(())
}

/// The statements for these parameters.
pub fn parameter_texts(parameters: &Datum) -> BTreeMap<String, String> {
    match schedule::given(parameters) {
        Datum::Unit => BTreeMap::new(),
        Datum::Struct(_, names, values) => names
            .iter()
            .zip(values.iter())
            .map(|(name, value)| (name.to_string(), value.to_string()))
            .collect(),
        other => BTreeMap::from([("value".into(), other.to_string())]),
    }
}

/// The statements for these inputs.
pub fn input_texts(inputs: impl IntoIterator<Item = Datum>) -> BTreeMap<Pid, String> {
    Pid::all(MAX_PROCESSES)
        .zip(inputs)
        .filter(|(_, input)| *input != Datum::Unit)
        .map(|(p, input)| (p, input.to_string()))
        .collect()
}

/// Some values of a sort: all small ones if they are few, else random ones.
pub fn examples(sort: &Sort, n: usize) -> Vec<Datum> {
    let bounds = Bounds { n, values: n.max(2), phases: 1, nat: n };
    if (1..=MAX_VALUES).contains(&sort.count(&bounds)) {
        return sort.enumerate(&bounds);
    }
    let mut chance = Chance::of(1, 0);
    (0..MAX_PROCESSES).filter_map(|_| sort.draw(n, &mut |bound| chance.below(bound))).collect()
}

/// A setup with `n` processes and the `fixed` parameters that satisfies the assumptions, if one is
/// found. It prefers a process of each role, parameters without a zero, so that there are faults to
/// choose, and different inputs. Parameters with which `ready` blocks at once come last.
pub fn suggested(model: &Model<'_>, n: Option<usize>, fixed: &[(String, Datum)]) -> Option<Setup> {
    let sizes = n.map_or(SIZES.to_vec(), |n| vec![n]);
    let roles = heardof_check::run::role_sizes(model.algorithm(), fixed);
    let candidates = |n: usize| {
        let admissible: Vec<Datum> =
            crate::parameters::admissible(model.plain(), n, fixed).collect();
        let with_fixed = |all: Datum| {
            fixed.iter().try_fold(all, |all, (name, value)| all.with_field(name, value.clone()))
        };
        let sort = &model.algorithm().parameters;
        let drawn = || {
            examples(sort, n)
                .into_iter()
                .filter(|_| sort.has_text_or_map())
                .filter_map(with_fixed)
                .filter(|all| heardof_core::roles::misfit(all, n).is_none())
                .collect()
        };
        roles.preferred(if admissible.is_empty() { drawn() } else { admissible })
    };
    let attempt = |n: usize, is_wanted: &dyn Fn(&Datum) -> bool, may_block: bool| {
        let mut wanted = candidates(n).into_iter().filter(is_wanted).take(MAX_TRIED_PARAMETERS);
        with_inputs(model, n, &wanted.find(|all| may_block || !blocks_at_once(model, n, all))?)
    };
    let is_demanding = |parameters: &Datum| !crate::parameters::has_zero(parameters);
    let wishes: [&dyn Fn(&Datum) -> bool; 4] =
        [&|it| roles.fills(it) && is_demanding(it), &|it| roles.fills(it), &is_demanding, &|_| {
            true
        }];
    [false, true].into_iter().find_map(|may_block| {
        wishes.into_iter().find_map(|wish| sizes.iter().find_map(|n| attempt(*n, wish, may_block)))
    })
}

/// Whether `ready` blocks a process in a first round without faults.
fn blocks_at_once(model: &Model<'_>, n: usize, parameters: &Datum) -> bool {
    let inputs = input_texts(examples(&model.algorithm().input, n).into_iter().cycle().take(n));
    let setup = Setup { n, parameters: parameter_texts(parameters), inputs, ..Setup::default() };
    let Ok(first) = start(model, &setup, &LateSetup::default()) else { return false };

    let machine = model.machine(&setup, None);
    let next = step(model, machine, std::slice::from_ref(&first), &Choices::default());
    next.first_blocked(machine, &first.state).is_some()
}

fn with_inputs(model: &Model<'_>, n: usize, parameters: &Datum) -> Option<Setup> {
    let (values, mut chance) = (examples(&model.algorithm().input, n), Chance::of(1, n as u64));
    values.first()?;
    let setup = |indices: Vec<usize>| {
        let inputs = input_texts(indices.into_iter().map(|k| values[k % values.len()].clone()));
        Setup { n, parameters: parameter_texts(parameters), inputs, ..Setup::default() }
    };
    // Each draw has one frequent value, because `#[initial]` often asks for equal inputs or for a
    // single special one.
    let mut draw = |_| {
        let (frequent, odds) = (chance.below(values.len() as u64), 1 + chance.below(n as u64));
        (0..n).map(|_| if chance.below(odds) == 0 { chance.below(values.len() as u64) } else { frequent } as usize).collect()
    };
    let is_assumed = |setup: &Setup| {
        start(model, setup, &LateSetup::default()).is_ok_and(|frame| !frame.is_outside())
    };
    let different = setup((0..n).collect());
    // `#[initial]` may also ask for as many faulty members as the algorithm tolerates.
    let tolerated = if let Ok(Faults::Byzantine { at_most }) = model.plain().faults(parameters) {
        at_most.min(n - 1)
    } else {
        0
    };
    let candidates: Vec<Setup> =
        std::iter::once(different.clone()).chain((0..DRAWS).map(&mut draw).map(setup)).collect();
    let with_faulty = candidates
        .iter()
        .map(|setup| Setup { faulty: Pid::all(n).skip(n - tolerated).collect(), ..setup.clone() });
    let found = candidates.iter().cloned().chain(with_faulty).find(is_assumed);
    // The page then says what is wrong with these inputs, and the user chooses others.
    Some(found.unwrap_or(different))
}
