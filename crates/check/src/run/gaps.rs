//! Applies the [rule of coverage](heardof_core::coverage) to the claims of a check.
//!
//! Example: no finished system of a bank has a client. By default its claims are then unknown. With
//! `-n 2` they hold, and a note says what is left out.

use super::batch::{Batch, Outcome};
use super::cases::admissible;
use super::contents::Contents;
use super::search::probes::{short_checks, small_services, small_systems};
use super::{Report, facts};
use crate::fault::possible;
use crate::limits::Signals;
use crate::note::Note;
use crate::options::{MAX_N, Options};
use crate::requirement::{Assessment, Reason, Requirement, Status};
use crate::work::PER_SECOND;
use heardof_core::coverage::{Claim, Element, Gap};
use heardof_core::ir::adversary::Extension;
use heardof_core::ir::{Speaks, SpecKind, schedule};
use heardof_core::machine::{Interpreted, Machine};
use heardof_core::typed::Typed;
use heardof_core::{Datum, Faults};
use std::cell::OnceCell;

/// The work for each short check beside an induction.
const WORK_FOR_RUNS: u64 = PER_SECOND / 2;

/// Why the runs lack an element.
enum Cause {
    /// No admitted parameters have it.
    Constraints,
    /// The caller's bounds leave no room for it.
    Options,
    /// No run of any length has it, and no assumption is involved.
    Algorithm,
    /// The search has ended before it.
    Budget,
    /// These assumptions may prevent it.
    Assumptions(Vec<usize>),
}

/// A size with its parameters, which a check has finished.
struct System {
    n: usize,
    parameters: Datum,
    has_all_rounds: bool,
}

/// Makes each claim unknown that holds only of runs which lack a declared element.
pub(super) fn apply(batch: Batch<'_>, rows: &[Outcome], assessment: &mut Assessment<Report>) {
    let Assessment { report, requirements, contents, .. } = assessment;
    let Some(program) = batch.text.program().ok().filter(|_| !batch.options.goals_only) else {
        return;
    };

    let system = |row: &Outcome| System {
        n: row.figures.n,
        parameters: row.figures.parameters.clone(),
        has_all_rounds: row.figures.rounds.is_none(),
    };
    let systems = rows.iter().map(system).collect();
    let audit = Audit {
        batch,
        systems,
        typed: program.typed(),
        seen: contents_of(rows),
        has_histories: true,
        served_elsewhere: OnceCell::new(),
    };
    let notes = audit.judge(requirements);
    *contents = audit.covered();
    if report.violations.is_empty() {
        return report.notes.extend(notes.into_iter().map(Note::Scope));
    }

    // The violation may have ended the check before it reached the element.
    for requirement in requirements {
        if requirement.gap.take_if(|gap| gap.assumptions.is_empty()).is_some() {
            requirement.status = Status::Unknown(Reason::OtherViolation);
        }
    }
}

/// The same for an induction. It takes every step that the assumptions admit, so it needs runs only
/// for an element that one of them may prevent. Returns notes for its report.
pub(crate) fn apply_to_induction<R>(
    machine: &dyn Machine,
    options: &Options,
    assessment: &mut Assessment<R>,
) -> Vec<String> {
    let text = Interpreted::of(machine);
    let has_claim = assessment.requirements.iter().any(|it| it.status == Status::Holds);
    let Some(program) = text.program().ok().filter(|_| has_claim) else { return vec![] };
    let options = &Options { liveness: false, ..options.clone() };
    let facts = &facts(machine, options);
    // The induction may have used up the time limit. The work of these runs is bounded.
    let batch = Batch::new(machine, &text, facts, options, Signals::default());

    let sizes = assessment.scope.iter().map(|scope| scope.n);
    let systems = sizes.clone().flat_map(|n| {
        let all = admissible(machine, facts, options, n).unwrap_or_default();
        all.into_iter().map(move |parameters| System { n, parameters, has_all_rounds: true })
    });
    let typed = program.typed();
    let mut audit = Audit {
        batch,
        systems: systems.collect(),
        typed,
        seen: Contents::default(),
        has_histories: false,
        served_elsewhere: OnceCell::new(),
    };

    let mut predicates = typed.specs.iter().filter(|spec| spec.kind == SpecKind::Safety);
    let is_memoryless = predicates.all(|spec| spec.speaks == Speaks::Heard);
    let mut checks = sizes.flat_map(|n| short_checks(batch, n, WORK_FOR_RUNS));
    for element in Element::declared(typed, &facts.sizes) {
        let fit = audit.fit(&element);
        // An induction has no history.
        if fit.is_empty() || audit.is_switched_off(&element) || element.is_of_clients() {
            continue;
        }

        let is_tolerated =
            is_fault(&element) && is_memoryless && fit.iter().any(|system| audit.tolerates(system));
        if is_tolerated || element.obstacles(typed, Claim::Safety).is_empty() {
            audit.seen.grant(element);
            continue;
        }
        while !audit.seen.get(Claim::Safety, &element).is_final()
            && let Some(rows) = checks.next()
        {
            audit.seen.merge(&contents_of(&rows));
        }
    }

    assessment.contents = audit.covered();
    audit.judge(&mut assessment.requirements)
}

fn contents_of(rows: &[Outcome]) -> Contents {
    let mut contents = Contents::default();
    rows.iter().for_each(|row| contents.merge(&row.contents));
    contents
}

fn is_fault(element: &Element) -> bool {
    matches!(element, Element::ByzantineProcess | Element::AlteredMessage)
}

struct Audit<'a> {
    batch: Batch<'a>,
    systems: Vec<System>,
    typed: &'a Typed,
    seen: Contents,
    has_histories: bool,
    served_elsewhere: OnceCell<Contents>,
}

impl Audit<'_> {
    /// The declared elements that the runs contain.
    fn covered(&self) -> Vec<Element> {
        let mut elements = Element::declared(self.typed, &self.batch.facts.sizes);
        elements.retain(|element| {
            let evidence = self.seen.get(Claim::Safety, element);
            evidence.is_covered() && element.excuse(evidence).is_none()
        });
        elements
    }

    /// Withholds the claims that have a gap. Returns notes on what is excluded on purpose.
    fn judge(&self, requirements: &mut [Requirement]) -> Vec<String> {
        let sizes = &self.batch.facts.sizes;
        let mut notes = vec![];
        let mut note = |claim: Claim, element: &Element, why: &str| {
            let of = if claim == Claim::Liveness { " for liveness" } else { "" };
            notes.push(format!("NOT CHECKED{of}: runs with {element}, because {why}"));
        };
        for role in sizes.excluded() {
            note(Claim::Safety, &Element::Roles(vec![role]), "no admitted parameters have it");
        }

        let is_filled = self.systems.iter().any(|system| sizes.fills(&system.parameters));
        for element in Element::declared(self.typed, sizes) {
            let excuse = element.excuse(self.seen.get(Claim::Safety, &element));
            let lacks = |claim: &Claim| match claim {
                _ if element.is_of_clients() && !self.has_histories => false,
                Claim::Liveness
                    if element.is_of_clients() || matches!(element, Element::RestartOf(_)) =>
                {
                    false
                }
                _ => excuse.is_some() || !self.seen.get(*claim, &element).is_covered(),
            };
            let Some(claim) = [Claim::Safety, Claim::Liveness].into_iter().find(lacks) else {
                continue;
            };

            let gap =
                |assumptions: &[usize]| Gap::new(self.typed, element.clone(), claim, assumptions);
            let is_affected =
                |it: &Requirement| it.status == Status::Holds && gap(&[]).affects(&it.kind);
            if !requirements.iter().any(is_affected) {
                continue;
            }

            let mut withhold = |assumptions: &[usize]| {
                for requirement in requirements.iter_mut().filter(|it| is_affected(it)) {
                    requirement.status = Status::Unknown(Reason::Gap);
                    requirement.gap = Some(gap(assumptions));
                }
            };
            if let Some(why) = excuse.filter(|_| !self.fit(&element).is_empty()) {
                note(claim, &element, why);
                continue;
            }
            match self.cause(&element, claim) {
                Cause::Constraints => note(claim, &element, "no admitted parameters have it"),
                // The note on the roles says it all.
                Cause::Options if !matches!(element, Element::Roles(_)) && !is_filled => {}
                Cause::Options => note(claim, &element, "the given bounds exclude them"),
                Cause::Algorithm => note(claim, &element, "the algorithm has none"),
                Cause::Budget => withhold(&[]),
                Cause::Assumptions(specs) => withhold(&specs),
            }
        }
        notes
    }

    /// The systems that have room for the element.
    fn fit(&self, element: &Element) -> Vec<&System> {
        let is_fit = |system: &&System| self.has_room(element, system.n, &system.parameters);
        self.systems.iter().filter(is_fit).collect()
    }

    fn is_switched_off(&self, element: &Element) -> bool {
        *element == Element::LateMessage
            && Extension::of(&self.typed.source).is_some_and(|it| it.max_late() == Some(0))
    }

    /// Whether the predicates admit a forged message. A system with faults is often too large for
    /// a look at its runs.
    fn tolerates(&self, System { n, parameters, .. }: &System) -> bool {
        possible(self.batch.machine, &self.of_machine(parameters), *n) != Ok(false)
    }

    fn cause(&self, element: &Element, claim: Claim) -> Cause {
        let Options { n, phases, parameters, .. } = self.batch.options;
        let has_given_systems = n.is_some() || !parameters.is_empty();
        let has_given_bounds = has_given_systems || phases.is_some();

        let fit = self.fit(element);
        if fit.is_empty() {
            return match has_given_systems {
                true => Cause::Options,
                false if self.is_admitted(element) => Cause::Budget,
                false => Cause::Constraints,
            };
        }

        let obstacles = element.obstacles(self.typed, claim);
        if self.is_switched_off(element) {
            Cause::Options
        } else if element.is_of_clients() {
            // The default phases are not the caller's choice.
            let is_chosen =
                phases.is_some() || has_given_systems && *element != Element::Succession;
            match is_chosen && self.is_covered_elsewhere(element, claim, &fit) {
                true => Cause::Options,
                false => Cause::Budget,
            }
        } else if !obstacles.is_empty() {
            match has_given_bounds && self.is_covered_elsewhere(element, claim, &fit) {
                true => Cause::Options,
                false => Cause::Assumptions(obstacles),
            }
        } else if fit.iter().all(|system| system.has_all_rounds) {
            Cause::Algorithm
        } else if has_given_bounds {
            Cause::Options
        } else {
            Cause::Budget
        }
    }

    /// Whether the parameters of a system allow for the element.
    fn has_room(&self, element: &Element, n: usize, parameters: &Datum) -> bool {
        let faults = self.batch.machine.faults(&self.of_machine(parameters));
        element.fits(&self.batch.facts.sizes, n, parameters, faults.unwrap_or(Faults::Benign))
    }

    /// The parameters of a row, in the form that the machine takes.
    fn of_machine(&self, parameters: &Datum) -> Datum {
        match schedule::is_scheduled(self.batch.machine.algorithm()) {
            true => schedule::with_schedule(schedule::given(parameters), &[]),
            false => parameters.clone(),
        }
    }

    /// Whether the constraints may admit a system with room for the element.
    fn is_admitted(&self, element: &Element) -> bool {
        let Batch { machine, facts, options, .. } = self.batch;
        (1..=MAX_N).any(|n| match admissible(machine, facts, options, n) {
            Ok(all) => all.iter().any(|parameters| self.has_room(element, n, parameters)),
            Err(_) => true,
        })
    }

    /// Whether the assumptions admit the element beyond the bounds of the `fit` systems.
    fn is_covered_elsewhere(&self, element: &Element, claim: Claim, fit: &[&System]) -> bool {
        let Batch { machine, facts, .. } = self.batch;
        let open = &Options { liveness: claim == Claim::Liveness, ..Options::default() };

        if is_fault(element) && !fit.iter().any(|system| self.tolerates(system)) {
            return matches!(open.first_faulty(machine, facts), Ok(Some(_)));
        }

        let mut evidence = self.seen.get(claim, element);
        let batch = Batch { options: open, ..self.batch };
        if element.is_of_clients() {
            // What a check shows only together with a violation excuses nothing.
            let all = || contents_of(&Vec::from_iter(small_services(batch).flatten()));
            evidence.merge(self.served_elsewhere.get_or_init(all).get(claim, element));
            return evidence.is_covered();
        }
        small_systems(batch).any(|rows| {
            evidence.merge(contents_of(&rows).get(claim, element));
            evidence.is_covered()
        })
    }
}
