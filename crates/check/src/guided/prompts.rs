//! Rounds with one event that has an effect, for processes that have nothing left to do.
//!
//! Example: a command has an effect only at the leader, so it is tried at one process after another.

use super::point::Point;
use super::proposal::proposed;
use super::rates::{Events, Rates};
use super::system::{Step, System};
use super::turn::Move;
use crate::hash::members;
use crate::random::Random;
use heardof_core::Pid;
use std::rc::Rc;

/// One of so many requests of a calm run goes to the minority if it has an effect there.
const MINORITY_FIRST: usize = 4;

/// A restart is so many times rarer than another kind of event. Most designs limit their number, and
/// early ones would leave none for the states in which they matter.
const RESTART_RARITY: usize = 2;

/// So many requests of a kind are tried as a repetition.
const MAX_REPEATS: usize = 3;

/// What draws the next round of a run.
pub(super) struct Prompter<'p, 'a> {
    pub(super) system: &'p mut System<'a>,
    pub(super) events: &'p Events,
    pub(super) rates: &'p mut Rates,
    pub(super) random: &'p mut Random,
}

impl Prompter<'_, '_> {
    /// A round with any kind of event, of which each kind of request is one. `None` if the drawn
    /// kind has no effect.
    pub(super) fn event(&mut self, at: &Rc<Point>) -> Option<Step> {
        let Events { kinds, has_late_messages, has_restarts, .. } = self.events;
        let others = usize::from(*has_late_messages) + usize::from(*has_restarts);
        match self.random.below((kinds.len() + others).max(1)).checked_sub(kinds.len()) {
            None => self.request(at),
            Some(0) if *has_late_messages => self.old_message(at, None),
            Some(_) if *has_restarts && self.random.one_in(RESTART_RARITY) => {
                Some(self.restart(at))
            }
            Some(_) => self.request(at),
        }
    }

    /// A round with a request or an old message, and without a restart.
    pub(super) fn harmless_event(&mut self, at: &Rc<Point>) -> Option<Step> {
        let is_late =
            self.events.has_late_messages && self.random.one_in(self.events.kinds.len().max(1) + 1);
        is_late.then(|| self.old_message(at, None)).flatten().or_else(|| self.request(at))
    }

    /// A round with one request that has an effect, if the drawn kind has such a request.
    fn request(&mut self, at: &Rc<Point>) -> Option<Step> {
        let Events { n, kinds, .. } = self.events;
        let kind = kinds.get(self.random.below(kinds.len().max(1)))?;

        let mut order = Vec::from_iter(members(self.events.all()));
        order.rotate_left(self.random.below(*n));
        let is_minority_first = self.random.one_in(MINORITY_FIRST);
        order.sort_by_key(|p| (self.rates.majority >> p & 1 == 1) == is_minority_first);

        let requests = order.into_iter().map(|p| (p, kind.start + self.random.below(kind.len())));
        let requests = Vec::from_iter(requests);
        self.first_with_effect(at, requests)
    }

    /// A round in which `p` gets a request of the same kind as this one, or else of any kind.
    pub(super) fn repetition(
        &mut self,
        at: &Rc<Point>,
        (p, request): (Pid, Option<usize>),
    ) -> Option<Step> {
        let kinds = &self.events.kinds;
        let kind = match request {
            Some(request) => kinds.iter().find(|kind| kind.contains(&request))?,
            None => kinds.get(self.random.below(kinds.len().max(1)))?,
        };
        let first = self.random.below(kind.len());
        let requests =
            (0..kind.len().min(MAX_REPEATS)).map(|k| kind.start + (first + k) % kind.len());
        self.first_with_effect(at, requests.map(|request| (p.index(), request)).collect())
    }

    /// A round in which old messages arrive that change their receiver, across any partition. That is
    /// this `receiver`, or any process.
    pub(super) fn old_message(&mut self, at: &Rc<Point>, receiver: Option<Pid>) -> Option<Step> {
        let mut order = Vec::from_iter(members(at.active()).map(Pid::new));
        order.retain(|p| receiver.is_none_or(|receiver| receiver == *p));
        let first = self.random.below(order.len().max(1));
        order.rotate_left(first);
        let with_effect = |to| Some((to, self.system.effective_old_messages(at, to, self.random)?));
        let (to, messages) = order.into_iter().find_map(with_effect)?;

        let mut chosen = self.usual(at);
        let turn = &mut chosen[to.index()];
        turn.lost = messages.iter().fold(turn.lost, |lost, (from, _)| lost & !(1 << from.index()));
        turn.late = messages;
        Some(self.system.step(at, chosen)).filter(|step| !matches!(step, Step::Excluded))
    }

    /// A round after which one process restarts.
    fn restart(&mut self, at: &Rc<Point>) -> Step {
        let mut chosen = self.usual(at);
        chosen[self.random.below(self.events.n)].restarts = true;
        self.system.step(at, chosen)
    }

    fn usual(&mut self, at: &Point) -> Move {
        proposed(self.system, self.rates, at, self.random)
    }

    /// Tries `requests`, each with its process, one at a time.
    fn first_with_effect(&mut self, at: &Rc<Point>, requests: Vec<(usize, usize)>) -> Option<Step> {
        let mut usual = self.usual(at);
        usual.iter_mut().for_each(|turn| turn.request = None);

        requests.into_iter().find_map(|(p, request)| {
            let mut chosen = usual.clone();
            chosen[p].request = Some(request);
            match self.system.step(at, chosen) {
                Step::To(next) if next.has_states_of(at) => None,
                Step::Excluded => None,
                step => Some(step),
            }
        })
    }
}
