//! Applies the [rule of coverage](heardof_core::coverage) to a proof: each declared element that an
//! assumption can prevent needs a run that contains it and goes on.
//!
//! Example: if a predicate admits no round with a writer, the runs of the stores are no witness.

use super::clients::Served;
use super::event::Event;
use super::model::{Fuel, Model, Point};
use super::starts::{self, Start};
use super::walk::Walk;
use super::{EFFORTS, FUEL_PER_START, horizon};
use heardof_core::coverage::{Claim, Element, Evidence, Gap, Impact, Sizes};
use heardof_core::{Datum, Faults, Pid};
use std::cell::OnceCell;

/// The work that may be wasted on one element at one size, at the lowest effort.
const FUEL_PER_SIZE: usize = 20_000;
/// The most values of the parameters for one size, at the lowest effort.
const MAX_SYSTEMS: usize = 4;
/// The phases in which most runs try an event. Every fourth run goes beyond the constants.
const SHORT_PHASES: usize = 6;

pub(super) struct Elements<'a> {
    model: &'a Model<'a>,
    sizes: Sizes,
    /// The declared elements for which some admitted system has room.
    admitted: Vec<Element>,
}

impl<'a> Elements<'a> {
    pub(super) fn new(model: &'a Model<'a>) -> Self {
        let sizes = Sizes::of(&model.typed.source, &|n| starts::with_all_roles(model, n, 1));
        let mut elements = Elements { model, sizes, admitted: vec![] };

        let mut declared = Element::declared(model.typed, &elements.sizes);
        declared.retain(|element| {
            EFFORTS.iter().any(|effort| elements.systems(element, *effort).next().is_some())
        });
        elements.admitted = declared;
        elements
    }

    /// The declared elements that the constraints on the parameters admit, and the others.
    pub(super) fn admitted_and_excluded(&self) -> (Vec<Element>, Vec<Element>) {
        let mut excluded = Element::declared(self.model.typed, &self.sizes);
        excluded.retain(|element| !self.admitted.contains(element));
        excluded.extend(self.sizes.excluded().into_iter().map(|role| Element::Roles(vec![role])));
        (self.admitted.clone(), excluded)
    }

    /// Fails at the first element that leaves a gap for `claim`. Returns those that have no run and
    /// leave none, each with the reason.
    pub(super) fn cover(&self, claim: Claim) -> Result<Vec<(Element, &'static str)>, Gap> {
        let typed = self.model.typed;
        let mut unseen = vec![];
        let served = OnceCell::new();
        for element in &self.admitted {
            let obstacles = element.obstacles(typed, claim);
            // Good phases that cannot react to an event are as reachable with it as without.
            let is_repeated = obstacles == element.obstacles(typed, Claim::Safety);
            if claim == Claim::Liveness && (is_repeated || matches!(element, Element::RestartOf(_)))
            {
                continue;
            }

            let gap = || Gap::new(typed, element.clone(), claim, &obstacles);
            let needs_chance = matches!(element, Element::Request | Element::LateMessage);
            let why = if element.is_of_clients() {
                served
                    .get_or_init(|| Served::of(self.model, self.systems(&Element::Request, 1)))
                    .excuse(element)
                    .map_err(|()| gap())?
            } else if !obstacles.is_empty() || needs_chance {
                let evidence = self.evidence(element, claim);
                match element.excuse(evidence) {
                    None if evidence.is_covered() => None,
                    // No assumption is to blame for what no run has without them either.
                    None if needs_chance && self.is_absent_anyway(element, claim) => {
                        Some("the runs that were tried have no use for one")
                    }
                    excuse => Some(excuse.ok_or_else(gap)?),
                }
            } else {
                None
            };
            unseen.extend(why.map(|why| (element.clone(), why)));
        }
        Ok(unseen)
    }

    fn evidence(&self, element: &Element, claim: Claim) -> Evidence {
        let mut evidence = element.initial_evidence(self.model.typed);
        for effort in EFFORTS {
            self.search(element, claim, effort, &mut evidence);
            if evidence.is_covered() && element.excuse(evidence).is_none() {
                break;
            }
        }
        evidence
    }

    /// Whether the element is missing, or has no effect, also without the assumptions.
    fn is_absent_anyway(&self, element: &Element, claim: Claim) -> bool {
        let model = &self.model.unassuming();
        let free = Elements { model, sizes: self.sizes.clone(), admitted: vec![] };
        claim == Claim::Safety
            && (element.obstacles(model.typed, claim).is_empty()
                || !free.evidence(element, claim).is_covered())
    }

    /// Each size that has room for the element, with such parameters. A single process comes last.
    fn systems(
        &self,
        element: &Element,
        effort: usize,
    ) -> impl Iterator<Item = (usize, Vec<Datum>)> {
        let mut sizes = starts::sizes(self.model, effort);
        sizes.extend([self.sizes.least(), self.sizes.contended()]);
        if self.model.typed.faults.is_some() {
            sizes.extend(1..=Sizes::MAX);
        }
        sizes.sort_by_key(|n| (*n == 1, *n));
        sizes.dedup();

        sizes.into_iter().filter_map(move |n| {
            let mut all = starts::with_all_roles(self.model, n, effort);
            all.retain(|parameters| self.has_room(element, n, parameters));
            (!all.is_empty()).then_some((n, all))
        })
    }

    fn has_room(&self, element: &Element, n: usize, parameters: &Datum) -> bool {
        let faults = self.model.machine.faults(&self.model.led_by(parameters, 0, Pid::new(0)));
        element.fits(&self.sizes, n, parameters, faults.unwrap_or(Faults::Benign))
    }

    fn search(&self, element: &Element, claim: Claim, effort: usize, evidence: &mut Evidence) {
        let mut searched = 0;
        for (n, parameters) in self.systems(element, effort) {
            let stride = parameters.len().div_ceil(MAX_SYSTEMS * effort);
            let drawn = parameters.iter().step_by(stride);
            let mut starts =
                Vec::from_iter(drawn.flat_map(|one| starts::draw(self.model, n, one, effort)));
            // A single process counts only if no larger system has an initial state.
            if starts.is_empty() || n == 1 && searched > 0 {
                continue;
            }

            searched += 1;
            if *element == Element::ByzantineProcess {
                starts.retain(|start| !start.system.byzantine.is_empty());
            }
            let fuel = &mut Fuel::new(FUEL_PER_SIZE * effort);
            for (seed, start) in starts.iter().cycle().enumerate() {
                let attempt = Attempt { model: self.model, start, seed, claim };
                attempt.run(element, fuel, evidence);
                if evidence.is_final() {
                    return;
                }
                if !fuel.spend(n) {
                    break;
                }
            }
        }
    }
}

/// One run from one initial state.
struct Attempt<'a> {
    model: &'a Model<'a>,
    start: &'a Start,
    seed: usize,
    claim: Claim,
}

impl Attempt<'_> {
    fn run(&self, element: &Element, fuel: &mut Fuel, evidence: &mut Evidence) -> Option<()> {
        let Attempt { model, start, seed, .. } = *self;
        let mut at = model.point(start.system.clone(), None)?;
        let Some(mut event) = Event::new(model, element, self.claim, seed) else {
            evidence.record(Impact::State, || self.goes_on(at, fuel));
            return Some(());
        };

        let mut walk = Walk::new(model, &start.system, seed);
        let is_long = seed % 4 == 3;
        let phases = if is_long { horizon::phases(model, &start.system) } else { SHORT_PHASES };
        for _ in 0..phases * model.rounds() {
            if let Some((impact, next)) = event.after(&at) {
                let is_free = element.obstacles(model.typed, self.claim).is_empty();
                evidence.record(impact, || {
                    is_free || model.is_within_limits(&next) && self.goes_on(next, fuel)
                });
            }

            let work = horizon::work(model, &at.system) / model.rounds();
            if evidence.is_final() || at.active.is_empty() || !fuel.spend_work(work) {
                break;
            }
            at = walk.wander(at, fuel)?;
        }
        Some(())
    }

    fn goes_on(&self, from: Point, fuel: &mut Fuel) -> bool {
        let mut walk = Walk::new(self.model, &self.start.system, self.seed + 1);
        fuel.lend((FUEL_PER_START / 4) << (self.seed % 4), |fuel| {
            let Some(from) = walk.finish_phase(from, fuel) else { return false };
            match self.claim {
                Claim::Liveness => walk.good_run_from(from, self.seed % 3 != 2, fuel).is_some(),
                _ => walk.lasting_run_from(from, fuel).is_some(),
            }
        })
    }
}
