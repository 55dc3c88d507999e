//! Turns what the rates draw into a round: it fits the turns to the predicates, adds forged messages,
//! and may select each turn by its outcome. That decides only what is likely:
//! [`System::step`] decides what is admitted.
//!
//! Example: of sixteen forged votes, fifteen are ignored. A process takes either of the two outcomes
//! equally often.

use super::local::{Local, Sent, Update};
use super::point::Point;
use super::rates::Rates;
use super::system::{Step, System};
use super::turn::{Hearing, Message, Move, Turn};
use crate::hash::members;
use crate::random::Random;
use heardof_core::{Datum, Pid};
use std::rc::Rc;

/// The rounds that are proposed until the assumptions admit one. Later ones have fewer faults, and
/// the last has none.
const PROPOSALS: usize = 5;

/// One of so many further lies to a process differs from the first one.
const INDEPENDENT_LIES: usize = 4;

/// The work for drawing a turn, and for looking up its outcome.
const WORK_PER_CANDIDATE: u64 = 300;

/// The turns of a process that are tried to find all its outcomes.
const CANDIDATES_FOR_ALL: usize = 24;

/// A next state of a process, and a turn that leads to it.
pub(super) struct Outcome {
    pub(super) next: Rc<Local>,
    pub(super) turn: Turn,
}

/// By process.
pub(super) type Outcomes = Vec<Vec<Outcome>>;

/// A round that the assumptions admit, if one of a few proposals is that.
pub(super) fn random_step(
    system: &mut System<'_>,
    rates: &mut Rates,
    at: &Rc<Point>,
    random: &mut Random,
) -> Option<Step> {
    (0..PROPOSALS).find_map(|attempt| {
        if attempt > 0 && system.predicates.is_some() {
            rates.retry(random);
        }

        let mut chosen = rates.draw(at, random);
        let is_delivered =
            |random: &mut Random| attempt > 1 && random.below(PROPOSALS - 2) < attempt - 1;
        let mut proposal = Proposal::new(system, rates, at, &chosen);
        for p in members(at.active()).map(Pid::new) {
            let turn = &mut chosen[p.index()];
            if is_delivered(random) {
                turn.remove_faults();
            }
            proposal.complete((p, turn), random)?;
        }
        Some(system.step(at, chosen)).filter(|step| !matches!(step, Step::Excluded))
    })
}

/// The next round, which the caller may still change.
pub(super) fn proposed(
    system: &mut System<'_>,
    rates: &mut Rates,
    at: &Point,
    random: &mut Random,
) -> Move {
    let mut chosen = rates.draw(at, random);
    let mut proposal = Proposal::new(system, rates, at, &chosen);
    for p in members(at.active()) {
        // The step is excluded if no turn fits.
        _ = proposal.complete((Pid::new(p), &mut chosen[p]), random);
    }
    chosen
}

/// What is sent in the next round, and most outcomes of each process. `None` if it has none.
pub(super) fn outcomes(
    system: &mut System<'_>,
    rates: &mut Rates,
    at: &Point,
    random: &mut Random,
) -> Option<(Vec<Option<Sent>>, Outcomes)> {
    let chosen = rates.draw(at, random);
    let mut proposal = Proposal::new(system, rates, at, &chosen);
    let of_process =
        |(p, turn): (usize, Turn)| match at.active() >> p & 1 == 1 && proposal.sent.is_some() {
            true => proposal.outcomes((Pid::new(p), &turn), (CANDIDATES_FOR_ALL, true), random),
            false => Some(vec![Outcome { next: at.locals[p].clone(), turn }]),
        };
    let outcomes = chosen.into_iter().enumerate().map(of_process).collect::<Option<_>>()?;
    Some((proposal.sent.unwrap_or_default(), outcomes))
}

/// One round that is being proposed.
struct Proposal<'p, 'a> {
    system: &'p mut System<'a>,
    rates: &'p Rates,
    at: &'p Point,
    /// `None` if no turn depends on it, or if `send` panics.
    sent: Option<Vec<Option<Sent>>>,
}

impl<'p, 'a> Proposal<'p, 'a> {
    fn new(system: &'p mut System<'a>, rates: &'p Rates, at: &'p Point, chosen: &[Turn]) -> Self {
        let is_needed = system.forgeries.is_some() || rates.selects_outcomes();
        let sent = is_needed.then(|| system.sent(at, chosen).ok()).flatten();
        Proposal { system, rates, at, sent }
    }

    /// Makes `turn` one of a few candidates, each distinct outcome with the same chance. `None` if
    /// the predicates admit nothing for `p`.
    fn complete(&mut self, (p, turn): (Pid, &mut Turn), random: &mut Random) -> Option<()> {
        let is_arbitrary = self.rates.is_arbitrary(random);
        let count = self.rates.candidates(is_arbitrary);
        if count == 1 || self.sent.is_none() {
            return self.fit((p, turn), random);
        }

        // Forged messages have no order of their own, but the states that they cause have.
        let mut outcomes = self.outcomes((p, turn), (count, is_arbitrary), random)?;
        outcomes.sort_by(|a, b| a.next.state.cmp(&b.next.state));
        *turn = outcomes.swap_remove(self.rates.position(p, outcomes.len(), random)).turn;
        Some(())
    }

    /// The distinct outcomes of so many candidates, each with its simplest turn. These differ from
    /// the `drawn` one in their forged messages, or are arbitrary.
    fn outcomes(
        &mut self,
        (p, drawn): (Pid, &Turn),
        (count, are_arbitrary): (usize, bool),
        random: &mut Random,
    ) -> Option<Vec<Outcome>> {
        let active = self.at.active();
        let size = |turn: &Turn| (turn.deviations(), (turn.lost & active).count_ones());
        let mut outcomes: Vec<Outcome> = vec![];
        for number in 0..count {
            let mut turn = match are_arbitrary && number > 0 {
                true => self.rates.arbitrary(self.at, (p, drawn), random),
                false => drawn.clone(),
            };
            self.fit((p, &mut turn), random)?;

            self.system.meter.spend(WORK_PER_CANDIDATE);
            let Ok(Update { next, .. }) =
                self.system.update(self.at, self.sent.as_ref()?, (p, &turn))
            else {
                // A turn that panics is the best candidate. It counts as one with a new outcome.
                return Some(vec![Outcome {
                    next: self.system.locals.local(Datum::Unit, None),
                    turn,
                }]);
            };
            match outcomes.iter_mut().find(|known| known.next.digest == next.digest) {
                Some(known) if size(&turn) < size(&known.turn) => known.turn = turn,
                Some(_) => {}
                None => outcomes.push(Outcome { next, turn }),
            }
        }
        Some(outcomes)
    }

    /// Adds the forged messages of a turn, and what the predicates demand.
    fn fit(&mut self, (p, turn): (Pid, &mut Turn), random: &mut Random) -> Option<()> {
        let Proposal { system, rates, at, sent } = self;
        if system.predicates.is_none() && system.forgeries.is_none() {
            return Some(());
        }

        let arriving = at.active() & !turn.lost;
        let lying = rates.liars(arriving, random);
        let mut hearing =
            Hearing { heard: arriving | lying, safe: arriving & !lying, coin: turn.coin };
        if let Some(predicates) = &mut system.predicates {
            hearing = predicates.nearest(at, (p, hearing), random)?;
        }
        turn.lost = !hearing.heard;
        turn.coin = hearing.coin;

        let Some((forgeries, sent)) = system.forgeries.as_mut().zip(sent.as_ref()) else {
            return Some(());
        };
        let sent_by = |q: usize| sent[q].as_ref()?[p.index()].as_ref();
        let incoming: Vec<&Message> = (0..sent.len()).filter_map(sent_by).collect();

        let mut lie = None;
        for q in members(hearing.heard & !hearing.safe) {
            if lie.is_none() || random.one_in(INDEPENDENT_LIES) {
                lie = forgeries.draw(at, (p, &incoming), random);
            }
            let is_new = |lie: &&Message| sent_by(q).is_none_or(|sent| sent.digest != lie.digest);
            turn.forged.extend(lie.as_ref().filter(is_new).map(|lie| (Pid::new(q), lie.clone())));
        }
        Some(())
    }
}
