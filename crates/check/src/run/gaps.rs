//! Applies the [rule of coverage](heardof_core::coverage) to the claims of a check.
//!
//! Example: no finished system of a bank has a client. By default its claims are then unknown. With
//! `-n 2` they hold, and a note says what is left out.

use super::batch::{Batch, Outcome};
use super::cases::admissible;
use super::contents::Contents;
use super::search::probes::small_systems;
use super::{Figures, Report};
use crate::fault::possible;
use crate::options::{MAX_N, Options};
use crate::requirement::{Assessment, Reason, Requirement, Status};
use heardof_core::coverage::{Claim, Element, Gap};
use heardof_core::ir::adversary::Extension;
use heardof_core::ir::schedule;
use heardof_core::typed::Typed;
use heardof_core::{Datum, Faults};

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

/// Makes each claim unknown that holds only of runs which lack a declared element.
pub(super) fn apply(batch: Batch<'_>, rows: &[Outcome], assessment: &mut Assessment<Report>) {
    let Assessment { report, requirements, contents, .. } = assessment;
    let is_wanted = !batch.options.goals_only && report.violations.is_empty();
    let Some(program) = batch.text.program().ok().filter(|_| is_wanted) else { return };
    let audit = Audit { batch, rows, typed: program.typed(), seen: contents_of(rows) };

    let mut note = |claim: Claim, element: &Element, why: &str| {
        let of = if claim == Claim::Liveness { " for liveness" } else { "" };
        report.notes.push(format!("NOT CHECKED{of}: runs with {element}, because {why}"));
    };
    for role in batch.facts.sizes.excluded() {
        note(Claim::Safety, &Element::Roles(vec![role]), "no admitted parameters have it");
    }

    let fills = |row: &Outcome| batch.facts.sizes.fills(&row.figures.parameters);
    for element in Element::declared(audit.typed, &batch.facts.sizes) {
        let lacks = |claim: &Claim| !audit.seen.get(*claim, &element).is_covered();
        contents.extend((!lacks(&Claim::Safety)).then(|| element.clone()));
        let Some(claim) = [Claim::Safety, Claim::Liveness].into_iter().find(lacks) else {
            continue;
        };

        let gap =
            |assumptions: &[usize]| Gap::new(audit.typed, element.clone(), claim, assumptions);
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
        match audit.cause(&element, claim) {
            Cause::Constraints => note(claim, &element, "no admitted parameters have it"),
            // The note on the roles says it all.
            Cause::Options if !matches!(element, Element::Roles(_)) && !rows.iter().any(fills) => {}
            Cause::Options => note(claim, &element, "the given bounds exclude them"),
            Cause::Algorithm => note(claim, &element, "the algorithm has none"),
            Cause::Budget => withhold(&[]),
            Cause::Assumptions(specs) => withhold(&specs),
        }
    }
}

fn contents_of(rows: &[Outcome]) -> Contents {
    let mut contents = Contents::default();
    rows.iter().for_each(|row| contents.merge(&row.contents));
    contents
}

struct Audit<'a> {
    batch: Batch<'a>,
    rows: &'a [Outcome],
    typed: &'a Typed,
    seen: Contents,
}

impl Audit<'_> {
    fn cause(&self, element: &Element, claim: Claim) -> Cause {
        let Options { n, phases, parameters, .. } = self.batch.options;
        let has_given_systems = n.is_some() || !parameters.is_empty();
        let has_given_bounds = has_given_systems || phases.is_some();

        let is_fit =
            |row: &&Outcome| self.has_room(element, row.figures.n, &row.figures.parameters);
        let fit = Vec::from_iter(self.rows.iter().filter(is_fit));
        if fit.is_empty() {
            return match has_given_systems {
                true => Cause::Options,
                false if self.is_admitted(element) => Cause::Budget,
                false => Cause::Constraints,
            };
        }

        let is_off = Extension::of(&self.typed.source).is_some_and(|it| it.max_late() == Some(0));
        let obstacles = element.obstacles(self.typed, claim);
        match element {
            Element::LateMessage if is_off => Cause::Options,
            _ if !obstacles.is_empty() => {
                match has_given_bounds && self.is_covered_elsewhere(element, claim, &fit) {
                    true => Cause::Options,
                    false => Cause::Assumptions(obstacles),
                }
            }
            _ if fit.iter().all(|row| row.figures.rounds.is_none()) => Cause::Algorithm,
            _ if has_given_bounds => Cause::Options,
            _ => Cause::Budget,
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

    /// Whether the assumptions admit the element beyond the bounds of the `fit` rows.
    fn is_covered_elsewhere(&self, element: &Element, claim: Claim, fit: &[&Outcome]) -> bool {
        let Batch { machine, facts, .. } = self.batch;
        let open = &Options { liveness: claim == Claim::Liveness, ..Options::default() };

        // A system with faults is often too large for a look at its runs.
        let tolerates = |Figures { n, parameters, .. }: &Figures| {
            possible(machine, &self.of_machine(parameters), *n) != Ok(false)
        };
        if matches!(element, Element::ByzantineProcess | Element::AlteredMessage)
            && !fit.iter().any(|row| tolerates(&row.figures))
        {
            return matches!(open.first_faulty(machine, facts), Ok(Some(_)));
        }

        let mut evidence = self.seen.get(claim, element);
        small_systems(Batch { options: open, ..self.batch }).any(|rows| {
            evidence.merge(contents_of(&rows).get(claim, element));
            evidence.is_covered()
        })
    }
}
