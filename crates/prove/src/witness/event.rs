//! Proposes rounds with a request, a restart, a late message or an altered one. Each is executed
//! with and without its event, which shows the impact.
//!
//! Example: a restart before the first vote changes nothing, and one after it loses the vote.

use super::adversary::Tactic;
use super::model::{Model, Point};
use crate::crosscheck::Sampler;
use heardof_core::coverage::{Claim, Element, Impact, has_role};
use heardof_core::heard_of::HeardOfData;
use heardof_core::ir::adversary::{Choices, Extension, given_request};
use heardof_core::{Datum, Pid};

/// The heard-of sets that are proposed for one round.
const PROPOSALS: usize = 8;

pub(super) struct Event<'a> {
    model: &'a Model<'a>,
    element: &'a Element,
    extension: Option<Extension>,
    random: Sampler<'a>,
}

/// The choices of one round.
#[derive(Clone)]
struct Round {
    ho: HeardOfData,
    choices: Vec<Choices>,
}

impl<'a> Event<'a> {
    /// `None` if the element belongs to a system, and not to a round.
    pub(super) fn new(
        model: &'a Model<'a>,
        element: &'a Element,
        claim: Claim,
        seed: usize,
    ) -> Option<Self> {
        let extension = Extension::of(&model.typed.source);
        let random = Sampler::new(2, seed as u64, 1, &[]);
        let is_event = match element {
            Element::Roles(_) => false,
            // A predicate may admit the process, and none of its messages.
            Element::ByzantineProcess => {
                claim == Claim::Safety && model.any.rounds.iter().any(|all| !all.is_empty())
            }
            _ => true,
        };
        is_event.then_some(Event { model, element, extension, random })
    }

    /// The state after a round with the event that the predicates admit. The limits may exclude it.
    pub(super) fn after(&mut self, at: &Point) -> Option<(Impact, Point)> {
        let (plain, eventful) = (0..PROPOSALS).find_map(|_| self.propose(at))?;
        let ties = Tactic::Random(self.random.bits());
        if *self.element == Element::ByzantineProcess {
            // A correct algorithm may ignore every lie, so it suffices that one is heard.
            return Some((Impact::State, self.execute(at, eventful, ties)?));
        }

        let without = self.execute(at, plain, ties)?.system.now;
        let next = self.execute(at, eventful, ties)?;

        let mut real = self.model.typed.source.fields.iter().filter(|field| !field.ghost);
        let affected = match self.element {
            Element::RestartOf(_) => self.candidates(at),
            _ => Pid::all(without.len()).collect(),
        };
        let pairs = || affected.iter().map(|p| (&without[p.index()], &next.system.now[p.index()]));
        let impact = if real.any(|it| pairs().any(|(a, b)| a.field(it.name) != b.field(it.name))) {
            Impact::State
        } else if without != next.system.now {
            Impact::Ghosts
        } else {
            Impact::Nothing
        };
        Some((impact, next))
    }

    /// The processes at which the event counts.
    fn candidates(&self, at: &Point) -> Vec<Pid> {
        let counts = |p: &Pid| match self.element {
            Element::RestartOf(role) => has_role(&at.system.parameters, *p, role),
            _ => true,
        };
        at.active.iter().copied().filter(counts).collect()
    }

    /// A round without the event, and the same round with it.
    fn propose(&mut self, at: &Point) -> Option<(Round, Round)> {
        let model = self.model;
        let n = at.system.now.len();
        let random = Tactic::Random(self.random.bits());
        let tactic = *self.random.one_of(&[Tactic::Quiet, Tactic::Busy, random, random]);
        let sampler = &mut random.sampler(model, n);
        let ho = tactic.heard_of(model, at, sampler);
        let plain = Round { ho, choices: vec![Choices::default(); n] };

        // A limit may admit only that all restart together.
        let one = self.pick(self.candidates(at))?;
        let share = *self.random.one_of(&[0, 0, 0, 50, 100]);
        let mut eventful = plain.clone();
        for p in at.active.iter().copied() {
            if p == one || self.random.percent(share) {
                self.add(at, p, &mut eventful, sampler)?;
            }
        }

        let predicates = &model.any.rounds[at.system.round % model.rounds()];
        model.admits(predicates, at, &eventful.ho).then_some((plain, eventful))
    }

    /// Lets the event happen to `p`.
    fn add(
        &mut self,
        at: &Point,
        p: Pid,
        round: &mut Round,
        values: &mut Sampler<'_>,
    ) -> Option<()> {
        let Round { ho, choices } = round;
        let own = &mut choices[p.index()];
        match self.element {
            Element::Request => {
                own.request = Some(values.value(given_request(&self.model.typed.source)));
            }
            Element::Restart | Element::RestartOf(_) => own.restarts = true,
            Element::LateMessage => {
                let k = at.system.round % self.model.rounds();
                let mut sent = self.extension.as_ref()?.sent(k, &at.system.now[p.index()]);
                sent.retain(|(receiver, _)| ho.heard[receiver.index()].contains(&p));
                let (receiver, message) = self.pick(sent)?;
                own.late.insert(receiver, message.clone());
            }
            Element::AlteredMessage => {
                let heard = &ho.heard[p.index()];
                let sender = self.pick(heard.iter().copied().collect())?;
                ho.safe[p.index()] = heard.filter(|q| *q != sender);
            }
            Element::ByzantineProcess => {
                ho.heard[p.index()].insert(self.pick(ho.byzantine.iter().copied().collect())?);
            }
            _ => return None,
        }
        Some(())
    }

    fn pick<T>(&mut self, items: Vec<T>) -> Option<T> {
        let position = self.random.below(items.len().max(1));
        items.into_iter().nth(position)
    }

    fn execute(&self, at: &Point, Round { ho, choices }: Round, ties: Tactic) -> Option<Point> {
        let place = at.system.round % self.model.rounds();
        let request = |choices: Choices| choices.into_request(&self.model.typed.source, place);
        let requests: Vec<Option<Datum>> = choices.into_iter().map(request).collect();
        self.model.execute(&at.system, ho, &requests, &mut ties.sampler(self.model, requests.len()))
    }
}
