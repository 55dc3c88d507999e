//! What a suite has to cover, and which of it is still open.
//!
//! Mistakes of real code are often no mutants of the model, because its structure differs. So each
//! branch is also wanted in each kind of state. Example: "a stale request is ignored" is wanted at a
//! follower, a candidate and a leader, and with and without a vote.

use super::case::{Case, Op, fields};
use super::mutants::Mutants;
use super::oracle::Coins;
use crate::outcomes::Part;
use heardof_check::run::search::survey::LocalSetup;
use heardof_core::coverage::{Element, Sizes};
use heardof_core::ir::adversary;
use heardof_core::program::branches::Mark;
use heardof_core::typed::Typed;
use heardof_core::{Datum, Faults, Pid, Program, roles};
use heardof_explorer::explore::marks;
use heardof_explorer::scenario::model::Model;
use std::collections::BTreeSet;
use std::ops::Range;
use std::sync::Arc;

/// Up to this size, each process has to take each branch: a model may give jobs to fixed ids.
const MAX_NAMED_PROCESSES: usize = 3;

/// The last phases of a few long tests, in which a wrong field has time to reach a message. They
/// are ranges because the search extends a run beyond the step that was wanted.
const LONG_TESTS: [Range<usize>; 4] = [8..12, 12..16, 20..24, 44..48];

/// The indices of a role and of a branch. A program may implement only one of the roles.
type RoleBranch = (Option<u32>, usize);

/// Fields and mutants are indices.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(super) enum Goal {
    /// The branch is taken in a system of this size, and in a small one by this process.
    Branch { branch: RoleBranch, n: usize, id: Option<Pid> },
    /// It is taken while a field has a value of this [`kind`], which the call changes or keeps.
    /// If `is_alone`, no second message can hide the effect of the first.
    Situation { branch: RoleBranch, field: usize, kind: u32, changes: bool, is_alone: bool },
    /// A declared element occurs in this round of the phase, which changes the state or keeps it.
    Element { element: Element, place: usize, changes: bool },
    /// A test ends in this one of [`LONG_TESTS`].
    Length(usize),
    /// The mutant fails if it reports everything.
    Mutant(usize),
    /// It fails if it reports only its messages.
    Messages(usize),
}

pub(super) struct Goals<'a> {
    model: &'a Model<'a>,
    mutants: &'a Mutants,
    sizes: &'a Sizes,
    /// The model with a mark in each branch.
    marked: Program,
    /// They are ordered by address, so no result may depend on their order.
    marks: Vec<Mark>,
    covered: BTreeSet<Goal>,
}

impl<'a> Goals<'a> {
    pub(super) fn new(
        model: &'a Model<'a>,
        typed: &Arc<Typed>,
        mutants: &'a Mutants,
        sizes: &'a Sizes,
    ) -> Self {
        let rounds = typed.rounds.iter().flat_map(|round| [&round.send, &round.update]);
        let functions = rounds.chain([&typed.init]).chain(adversary::restart(typed));
        let marks = marks(typed, &Vec::from_iter(functions));

        let marked = Program::marking(typed.clone(), &marks);
        let marks = marks.into_values().collect();
        Goals { model, mutants, sizes, marked, marks, covered: BTreeSet::new() }
    }

    pub(super) fn has(&self, goal: &Goal) -> bool {
        self.covered.contains(goal)
    }

    pub(super) fn has_element(&self, wanted: &Element) -> bool {
        let is_wanted =
            |goal: &Goal| matches!(goal, Goal::Element { element, .. } if element == wanted);
        self.covered.iter().any(is_wanted)
    }

    /// Records what the tests of a run cover, and returns whether something is new. It runs only
    /// the mutants whose index `is_tried`.
    pub(super) fn cover(&mut self, cases: &[Case], is_tried: &dyn Fn(usize) -> bool) -> bool {
        let known = self.covered.len();
        let only_messages = |_, part| matches!(part, Part::Messages(_));

        for case in cases {
            self.covered.extend(self.open_in(case));

            for (k, mutant) in self.mutants.iter().enumerate().filter(|(k, _)| is_tried(*k)) {
                if self.has(&Goal::Mutant(k))
                    || mutant.fails(self.model, case, &|_, _| true, Coins::Given)
                {
                    self.covered.insert(Goal::Mutant(k));
                    let is_new = !self.has(&Goal::Messages(k))
                        && mutant.fails(self.model, case, &only_messages, Coins::Given);
                    self.covered.extend(is_new.then_some(Goal::Messages(k)));
                }
            }
        }
        self.covered.len() > known
    }

    /// The open goals that `case` covers, other than mutants.
    pub(super) fn open_in(&self, Case { script, .. }: &Case) -> Vec<Goal> {
        let algorithm = self.model.algorithm();
        let LocalSetup { id, n, ref parameters, .. } = script.setup;
        let role = roles::assignment(parameters).and_then(|each| each.get(&Datum::Pid(id)));
        let role = role.map(|role| kind(role, id));

        let mut open = vec![];
        let mut add = |goal| open.extend((!self.has(&goal)).then_some(goal));
        let mut before = script.first_state();

        let last_phase = script.steps.last().map_or(0, |step| step.round / algorithm.rounds.len());
        if let Some(index) = LONG_TESTS.iter().position(|phases| phases.contains(&last_phase)) {
            add(Goal::Length(index));
        }

        // The model has a result for each call of a case.
        for (call, reaction) in script.play(&self.marked).flatten() {
            let step = &script.steps[call.step];
            let is_alone = call.op != Op::Update || step.mailbox.len() <= 1;
            let values = fields(&before).iter().zip(fields(&reaction.state)).enumerate();
            let values = values.filter(|(field, _)| !algorithm.fields[*field].ghost);
            let facets = values.map(|(k, (old, new))| (k, kind(old, id), old != new));
            let facets = Vec::from_iter(facets);

            for branch in (0..self.marks.len()).filter(|k| self.marks[*k].take()) {
                let branch = (role, branch);
                add(Goal::Branch { branch, n, id: (n <= MAX_NAMED_PROCESSES).then_some(id) });
                for &(field, kind, changes) in &facets {
                    add(Goal::Situation { branch, field, kind, changes, is_alone: false });
                    if is_alone {
                        add(Goal::Situation { branch, field, kind, changes, is_alone });
                    }
                }
            }

            let elements = match call.op {
                Op::Init => vec![Some(Element::Roles(self.sizes.roles_in(parameters)))],
                Op::Send => vec![],
                Op::Update => vec![
                    step.request.as_ref().map(|_| Element::Request),
                    step.has_late.then_some(Element::LateMessage),
                    step.has_forged.then(|| match self.model.plain().faults(parameters) {
                        Ok(Faults::Value { .. }) => Element::AlteredMessage,
                        _ => Element::ByzantineProcess,
                    }),
                ],
                Op::Restart => vec![Some(Element::Restart)],
            };
            let changes = facets.iter().any(|(_, _, changes)| *changes);
            for element in elements.into_iter().flatten() {
                add(Goal::Element { element, place: script.place(algorithm, call), changes });
            }
            before = reaction.state;
        }
        open
    }
}

/// A coarse class of a value at the process `own`: its variant, or whether it is zero, empty, or
/// the process itself.
fn kind(value: &Datum, own: Pid) -> u32 {
    if let Some(elements) = value.as_sequence() {
        return elements.is_empty().into();
    }
    match value.as_btree().unwrap_or(value) {
        Datum::Bool(flag) => (*flag).into(),
        Datum::Nat(number) => (*number == 0).into(),
        Datum::Pid(p) => (*p == own).into(),
        Datum::Option(Some(inner)) => 1 + kind(inner, own),
        Datum::Variant(index, ..) => *index,
        Datum::Set(elements) => elements.is_empty().into(),
        Datum::Map(entries) => entries.is_empty().into(),
        _ => 0,
    }
}
