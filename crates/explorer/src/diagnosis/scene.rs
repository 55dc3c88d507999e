//! A round of a run, with what it takes to execute its steps again on other inputs.
//!
//! Example: `scene.current(q, p)` is what q sends to p in this round, even if a late message arrives
//! in its place.

use heardof_core::ir::adversary::Choices;
use heardof_core::machine::{Machine, Stuck};
use heardof_core::round::{Act, Round, Run};
use heardof_core::{Datum, Pid, Set};

pub(super) struct Scene<'a> {
    pub(super) plain: Round<'a>,
    pub(super) acts: &'a [Act],
    /// The processes that are neither Byzantine nor halted.
    pub(super) active: Set<Pid>,
    pub(super) after: &'a [Datum],
}

impl<'a> Scene<'a> {
    /// One for each round of `run`.
    pub(super) fn all(machine: &'a dyn Machine, run: &'a Run) -> Result<Vec<Scene<'a>>, Stuck> {
        let mut scenes = vec![];
        for (acts, [before, after]) in run.acts.iter().zip(run.states.array_windows()) {
            let plain = Round::after(machine, before)?;
            let active = plain.active(&before.byzantine)?;
            scenes.push(Scene { plain, acts, active, after: &after.now });
        }
        Ok(scenes)
    }

    /// The same round on other states.
    pub(super) fn on<'s>(&'s self, states: &'s [Datum]) -> Round<'s> {
        let Round { coordinator, machine, parameters, number, .. } = self.plain;
        Round::led_by(coordinator, machine, parameters, number, states)
    }

    pub(super) fn choices(&self, p: Pid) -> Choices {
        Choices::in_round(self.plain.place, self.acts[p.index()].request.as_ref())
    }

    /// The act of `p` with other choices in its request.
    pub(super) fn changed(&self, p: Pid, change: impl FnOnce(&mut Choices)) -> Act {
        let mut choices = self.choices(p);
        change(&mut choices);

        let mut act = self.acts[p.index()].clone();
        act.request = choices.into_request(self.plain.machine.algorithm(), self.plain.place);
        act
    }

    /// What `from` sends to `to` if it is given `act`.
    pub(super) fn sent(&self, from: Pid, to: Pid, act: &Act) -> Result<Option<Datum>, Stuck> {
        Ok(self.plain.send(from, act)?.message_to(to).cloned())
    }

    /// What `from` sends to `to` now, whatever arrives in its place.
    pub(super) fn current(&self, from: Pid, to: Pid) -> Result<Option<Datum>, Stuck> {
        self.sent(from, to, &self.changed(from, |choices| choices.late.clear()))
    }
}

/// `state` with the values that `fields` have in `source`.
pub(super) fn with_fields_of<'f>(
    state: &Datum,
    fields: impl IntoIterator<Item = &'f str>,
    source: &Datum,
) -> Datum {
    let (Datum::Struct(name, names, values), Datum::Struct(.., others)) = (state, source) else {
        return state.clone();
    };

    let mut values = values.to_vec();
    for k in fields.into_iter().filter_map(|field| names.iter().position(|it| *it == field)) {
        values[k] = others[k].clone();
    }
    Datum::Struct(name, names, values.into())
}
