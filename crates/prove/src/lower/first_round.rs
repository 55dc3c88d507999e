//! All that is assumed of the first round of a run, as one set of hypotheses.
//!
//! No verification condition has them together. Example: `#[initial]` admits only n ≤ 2, and a
//! `#[safety]` predicate demands three messages. Each is satisfiable, but no round ever runs.

use super::conditions::Assembly;
use super::world::Place;
use crate::condition::ConditionKind;
use crate::origin::Origin;
use crate::requirement::Subject;
use crate::term::Sort;
use heardof_core::ir::SpecKind;

impl Assembly<'_> {
    /// A condition whose hypotheses say that a correct process begins a run, if the specification
    /// restricts that. Only the hypotheses are of use.
    pub(super) fn first_round(&mut self) {
        let initial = self.of_kind(|kind| *kind == SpecKind::Initial);
        let safety = self.of_kind(|kind| *kind == SpecKind::Safety);
        if initial.is_empty() && safety.is_empty() {
            return;
        }

        let mut draft = self.starting();
        self.assume_specs(&mut draft, Origin::Initial, &initial, Place::START);
        self.assume_specs(&mut draft, Origin::Safety, &safety, Place::START);

        let variable = self.world.terms.variable("p", Sort::Process);
        let process = self.world.terms.var(variable);
        if let Some(is_correct) = self.world.correct(process) {
            let exists = self.world.terms.exists(&[variable], is_correct);
            draft.assume(Origin::Other("some process is correct"), exists);
        }

        let goal = Ok(self.world.terms.bool(false));
        self.prove(Subject::Algorithm, "first_round", ConditionKind::Initial, &draft, goal, "init");
    }
}
