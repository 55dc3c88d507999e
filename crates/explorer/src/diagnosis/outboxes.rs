//! Finds the fields that only hold messages until they are sent. A report shows those messages where
//! they arrive.
//!
//! Such a field is read by `send`, returns to its first value within a phase in which nothing
//! happens, and affects no other field. The run decides the last two conditions.
//!
//! Example: `outbox` and `reply` qualify. The estimate `x` of One-Third Rule does not: only `send`
//! reads it, but it stays.

use super::trace::{round_on, states_with, with_field_of};
use heardof_check::Counterexample;
use heardof_core::ir::adversary::{Extension, is_hidden, visible};
use heardof_core::machine::{Machine, Stuck};
use heardof_core::round::{Act, Round};
use heardof_core::typed::{Expr, Node, Ty};
use heardof_core::{Mailbox, Pid};

/// So many states in which a field is filled are examined.
const MAX_EXAMPLES: usize = 64;

/// The outboxes of this run of `machine`, and the `#[sent]` fields.
pub fn outboxes(machine: &dyn Machine, run: &Counterexample) -> Vec<&'static str> {
    let algorithm = machine.algorithm();
    let Ok(typed) = machine.typed_program() else { return vec![] };
    let extension = Extension::of(algorithm);
    let histories = extension.as_ref().map_or(&[][..], Extension::histories);

    let bodies = typed.reachable(typed.rounds.iter().map(|round| &round.send));
    let state = Ty::of(&algorithm.state);
    let is_sent = |field: &str| {
        let reads =
            |e: &Expr| matches!(&e.node, Node::Field(of, it) if of.ty == state && it.name == field);
        bodies.iter().any(|body| body.any(&reads))
    };

    let written = algorithm.fields.iter().filter(|field| !is_hidden(field.name) && !field.output);
    let is_outbox = |field: &&str| {
        histories.iter().any(|history| history == field)
            || is_sent(field) && only_holds_messages(machine, run, field) == Ok(true)
    };
    written.map(|field| field.name).filter(is_outbox).collect()
}

fn only_holds_messages(
    machine: &dyn Machine,
    run: &Counterexample,
    field: &str,
) -> Result<bool, Stuck> {
    let steps = (0..run.rounds.len()).flat_map(|k| Pid::all(run.n).map(move |p| (k, p)));
    let is_filled = |(k, p): &(usize, Pid)| {
        let state = &run.states_before(*k)[p.index()];
        !run.byzantine.contains(p)
            && state.field(field) != run.initially[p.index()].field(field)
            && machine.halted(state) == Ok(false)
    };
    let examples = Vec::from_iter(steps.filter(is_filled).take(MAX_EXAMPLES));

    for step in &examples {
        if !is_emptied(machine, run, *step, field)? || has_effect(machine, run, *step, field)? {
            return Ok(false);
        }
    }
    Ok(!examples.is_empty())
}

/// Whether a phase without messages and requests gives the field its first value.
fn is_emptied(
    machine: &dyn Machine,
    run: &Counterexample,
    (k, p): (usize, Pid),
    field: &str,
) -> Result<bool, Stuck> {
    let coordinator = round_on(machine, run, k, run.states_before(k))?.coordinator;
    let first = run.rounds[k].number;

    let mut states = run.states_before(k).to_vec();
    for number in first..first + machine.algorithm().rounds.len() {
        let round = Round::led_by(coordinator, machine, &run.parameters, number, &states);
        states[p.index()] = round.update(p, &Act::default(), &Mailbox::default()).state?;
        if states[p.index()].field(field) == run.initially[p.index()].field(field) {
            return Ok(true);
        }
    }
    Ok(false)
}

/// Whether another field would be different after this step if the field had its first value.
fn has_effect(
    machine: &dyn Machine,
    run: &Counterexample,
    (k, p): (usize, Pid),
    field: &str,
) -> Result<bool, Stuck> {
    let acts = run.rounds[k].acts();
    let mailbox = round_on(machine, run, k, run.states_before(k))?.mailbox(p, &acts)?;

    let empty = with_field_of(&run.states_before(k)[p.index()], field, &run.initially[p.index()]);
    let states = states_with(run, k, p, empty);
    let after = round_on(machine, run, k, &states)?.update(p, &acts[p.index()], &mailbox).state?;

    // What was sent also enters the histories of late messages.
    let real = &run.rounds[k].after[p.index()];
    let extension = Extension::of(machine.algorithm());
    let histories = extension.iter().flat_map(Extension::histories).map(String::as_str);
    let restored = histories.chain([field]).fold(after, |it, name| with_field_of(&it, name, real));
    Ok(visible(&restored) != visible(real))
}
