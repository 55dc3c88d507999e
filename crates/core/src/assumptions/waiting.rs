//! Whether an algorithm enforces its `#[safety]` predicates by waiting.
//!
//! The prover takes the predicates for assumptions if it sees that no `ready` blocks, and otherwise
//! proves that waiting enforces them. So the node may rely on that proof only if it has seen a
//! `ready` block. For example, `if WAITS { Progress::Block }` does not count if `WAITS` is false.

use crate::machine::{Interpreted, Machine, Moment};
use crate::typed::Typed;
use crate::{Bounds, Datum, Mailbox, Phase, Pid, Progress, Sort};
use std::cell::Cell;

/// The most processes, and the most values of one sort, that are tried.
const MAX_PROCESSES: usize = 4;
const MAX_VALUES: usize = 8;
/// The most values that are enumerated to select these.
const MAX_ENUMERATED: usize = 1 << 12;

/// Whether every `ready` can return `Block`, and an execution of one does.
pub(super) fn waits(typed: &Typed) -> bool {
    if !typed.blocks_in_every_round() {
        return false;
    }

    let a = &typed.source;
    let machine = Interpreted::new(a.clone());
    (1..=MAX_PROCESSES).rev().any(|n| {
        let inputs = samples(&a.input, n);
        let blocks = |parameters: &Datum| {
            let mut first = inputs.iter().flat_map(|input| Pid::all(n).map(move |id| (id, input)));
            first.any(|(id, input)| blocks(&machine, n, parameters, id, input))
        };
        samples(&a.parameters, n).iter().any(blocks)
    })
}

/// Whether a process in its first state blocks in some round of the first two phases, if it hears
/// nothing.
fn blocks(machine: &Interpreted, n: usize, parameters: &Datum, id: Pid, input: &Datum) -> bool {
    let length = machine.algorithm().rounds.len();
    let at = |round: usize| {
        let phase = Phase::new(round / length);
        let coordinator = machine.coordinator(phase, n, parameters).unwrap_or(id);
        let drew = Cell::new(false);
        Moment { id, n, round, phase, coordinator, parameters, coin: false, request: None, drew }
    };

    let Ok(state) = machine.init(input, &at(0)) else { return false };
    let nothing = Mailbox::from_iter([]);
    (0..2 * length).any(|round| {
        machine.ready(round % length, &state, &nothing, &at(round)) == Ok(Progress::Block)
    })
}

/// Some values of a sort: its least one, and others from its whole enumeration.
fn samples(sort: &Sort, n: usize) -> Vec<Datum> {
    let bounds = Bounds { n, values: 2, phases: 1, nat: n };
    let all = sort.try_enumerate(&bounds, MAX_ENUMERATED).unwrap_or_default();
    let step = all.len().div_ceil(MAX_VALUES).max(1);
    sort.least().into_iter().chain(all.into_iter().step_by(step)).collect()
}
