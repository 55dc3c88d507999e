//! Finds the fields that only hold messages until they are sent. A report shows those messages where
//! they arrive.
//!
//! Such a field is no flag. Each round that sends it also restores its first value if nothing
//! happens, and no round lets it affect another field. The states of a run serve as examples.
//!
//! Example: `outbox` and `reply` qualify. The `vote` of LastVoting does not: only `send` reads it,
//! but it stays for a later round.

use super::scene::with_fields_of;
use heardof_core::ir::adversary::{Extension, is_hidden, visible};
use heardof_core::machine::{Machine, Stuck};
use heardof_core::round::{Act, Round};
use heardof_core::system::SystemData;
use heardof_core::typed::{Expr, Node, Ty};
use heardof_core::{Datum, Mailbox, Pid, Sort};

/// So many states in which a field is filled are examined.
const MAX_EXAMPLES: usize = 64;

/// The outboxes of `machine` that these systems fill, and the `#[sent]` fields.
pub fn outboxes<'s>(
    machine: &dyn Machine,
    systems: impl IntoIterator<Item = &'s SystemData> + Clone,
) -> Vec<&'static str> {
    let algorithm = machine.algorithm();
    let extension = Extension::of(algorithm);
    let histories = extension.as_ref().map_or(&[][..], Extension::histories);

    let is_outbox = |field: &str| {
        let is_sent = sending_rounds(machine, field);
        let candidate = Candidate { machine, histories, field, is_sent: &is_sent };
        is_sent.contains(&true) && candidate.only_holds_messages(systems.clone()) == Ok(true)
    };

    let written = algorithm.fields.iter().filter(|field| !is_hidden(field.name) && !field.output);
    let found = written.filter(|field| {
        histories.iter().any(|history| history == field.name)
            || field.sort != Sort::Bool && is_outbox(field.name)
    });
    found.map(|field| field.name).collect()
}

/// For each round of the phase, whether its `send` reads the field.
pub(super) fn sending_rounds(machine: &dyn Machine, field: &str) -> Vec<bool> {
    let Ok(typed) = machine.typed_program() else { return vec![] };
    let state = Ty::of(&typed.source.state);
    let reads =
        |e: &Expr| matches!(&e.node, Node::Field(of, it) if of.ty == state && it.name == field);
    let sends = typed.rounds.iter().map(|round| typed.reachable([&round.send]));
    sends.map(|bodies| bodies.iter().any(|body| body.any(&reads))).collect()
}

struct Candidate<'a> {
    machine: &'a dyn Machine,
    histories: &'a [String],
    field: &'a str,
    /// For each round of the phase.
    is_sent: &'a [bool],
}

impl Candidate<'_> {
    fn only_holds_messages<'s>(
        &self,
        systems: impl IntoIterator<Item = &'s SystemData>,
    ) -> Result<bool, Stuck> {
        let locals =
            systems.into_iter().flat_map(|it| Pid::all(it.now.len()).map(move |p| (it, p)));
        let is_filled = |(system, p): &(&SystemData, Pid)| {
            let state = &system.now[p.index()];
            !system.byzantine.contains(p)
                && state.field(self.field) != system.first[p.index()].field(self.field)
                && self.machine.halted(state) == Ok(false)
        };
        let examples = Vec::from_iter(locals.filter(is_filled).take(MAX_EXAMPLES));

        for (system, p) in &examples {
            if !self.is_only_sent(system, *p)? {
                return Ok(false);
            }
        }
        Ok(!examples.is_empty())
    }

    /// Follows `p` up to the next round that sends the field, without messages and requests.
    fn is_only_sent(&self, system: &SystemData, p: Pid) -> Result<bool, Stuck> {
        let first = &system.first[p.index()];
        let emptied = |state: &Datum| with_fields_of(state, [self.field], first);
        // What was sent also enters the histories of late messages.
        let others = |state: &Datum| {
            let ignored = self.histories.iter().map(String::as_str);
            visible(&with_fields_of(&emptied(state), ignored, first))
        };

        let mut state = system.now[p.index()].clone();
        for number in system.round.. {
            let idle = |state: Datum| {
                let states = vec![state; system.now.len()];
                let round = Round::new(self.machine, &system.parameters, number, &states)?;
                round.update(p, &Act::default(), &Mailbox::default()).state
            };
            let without = idle(emptied(&state))?;
            state = idle(state)?;

            if others(&state) != others(&without) {
                return Ok(false);
            } else if self.is_sent[number % self.is_sent.len()] {
                break;
            }
        }
        Ok(state.field(self.field) == first.field(self.field))
    }
}
