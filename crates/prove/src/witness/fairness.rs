//! The fair events of a system, and whether one happens in a round.
//!
//! Example: with three processes, `#[fair] fn times_out(ho, p)` gives three events.

use super::model::{Model, Point};
use crate::lower::is_asked;
use heardof_core::Pid;
use heardof_core::ir::{Speaks, SpecKind};
use heardof_core::machine::Subject;
use heardof_core::system::SystemData;
use heardof_core::typed::Effects;

/// A `#[fair]` function, with a process if it takes one.
#[derive(Clone, Copy)]
pub(super) struct FairEvent {
    spec: usize,
    process: Option<Pid>,
}

impl FairEvent {
    pub(super) fn all(model: &Model<'_>, system: &SystemData) -> Vec<FairEvent> {
        let correct = Pid::all(system.now.len()).filter(|p| !system.byzantine.contains(p));
        let correct = Vec::from_iter(correct.map(Some));

        let mut events = vec![];
        for (spec, function) in model.typed.specs.iter().enumerate() {
            let SpecKind::Fair { is_for_each, .. } = function.kind else { continue };
            let processes = if is_for_each { correct.as_slice() } else { &[None] };
            events.extend(processes.iter().map(|process| FairEvent { spec, process: *process }));
        }
        events
    }

    /// `times_out(p1)`
    pub(super) fn name(self, model: &Model<'_>) -> String {
        let name = &model.typed.specs[self.spec].name;
        self.process.map_or(name.clone(), |process| format!("{name}({process})"))
    }

    /// What its function reads.
    pub(super) fn effects(self, model: &Model<'_>) -> Effects {
        model.typed.specs[self.spec].function.effects()
    }

    /// Whether the round from `old` to `new` is as the event demands.
    pub(super) fn admits(self, model: &Model<'_>, old: &Point, new: &Point) -> bool {
        let (function, round) = (&model.typed.specs[self.spec], old.system.round % model.rounds());
        let has_halted = self.process.is_some_and(|process| !old.active.contains(&process));
        if has_halted || !is_asked(&function.kind, round, &model.typed.rounds[round].name) {
            return true;
        }

        let (Some(written), Some(ho)) = (&model.written, &new.previous) else { return false };
        let subject = match function.speaks {
            Speaks::State => Subject::State(&old.system),
            Speaks::Step => Subject::Step(&old.system, &new.system),
            Speaks::StateHeard => Subject::StateHeard(&old.system, ho),
            _ => Subject::Heard(ho),
        };
        written.holds(self.spec, subject, self.process)
    }
}
