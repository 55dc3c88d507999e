//! Runs of handlers that consist of long-lasting decisions. Random rates waste most rounds on states
//! in which nothing happens, or in which too much happens for any progress.
//!
//! A decision is one event that has an effect, and a partition that lasts until the processes are
//! quiet. The event is a request, a restart, or the arrival of a message that was kept back. Some
//! decisions also cut off what follows from the event, after a few rounds.
//!
//! Example: a stale read takes six: an election, a read, an election without the old leader, two
//! reads there, and the echo of the first heartbeat.

use super::End;
use super::network::Network;
use super::point::Point;
use super::prompts::Prompter;
use super::proposal::random_step;
use super::rates::{Events, Rates};
use super::system::{Step, System};
use crate::random::Random;
use heardof_core::Pid;
use std::rc::Rc;

/// The most rounds of a decision.
const MAX_ROUNDS: usize = 8;

/// After one of so many events, the same process gets a request in the same partition. One of so
/// many of these requests is of any kind, and the others are of the last one.
const REPEAT: usize = 2;
const OTHER_KIND: usize = 3;

/// One of so many other events keeps the partition too.
const SAME_PARTITION: usize = 4;

/// The network is cut before one of so many rounds: if the process of the event sends for the first
/// time, if it sends again, and otherwise. A leader does most harm when it reaches only a few.
const CUT_AT_FIRST_SEND: usize = 5;
const CUT_AT_LATER_SEND: usize = 3;
const CUT_OTHERWISE: usize = 8;

/// One of so many cuts loses all messages.
const TOTAL_CUT: usize = 4;

/// How much the decisions of a run vary.
#[derive(Clone, Copy, PartialEq)]
pub(super) enum Mix {
    /// Most are not cut, a repeated request keeps its kind, and any other event has a new partition.
    /// That keeps the states with few decisions few.
    Plain,
    Rich,
}

/// The decisions of one run.
pub(super) struct Decisions {
    events: Rc<Events>,
    mix: Mix,
    rates: Rates,
    /// The process of the last event, and its request.
    last: Option<(Pid, Option<usize>)>,
    is_repeating: bool,
}

impl Decisions {
    pub(super) fn new(events: &Rc<Events>, mix: Mix, random: &mut Random) -> Decisions {
        Decisions {
            events: events.clone(),
            mix,
            rates: Rates::lasting(events, random),
            last: None,
            is_repeating: false,
        }
    }

    /// Whether the next decision repeats the last one.
    pub(super) fn is_repeating(&self) -> bool {
        self.is_repeating
    }

    /// The state after one more decision; `None` if the drawn event has no effect.
    pub(super) fn take(
        &mut self,
        system: &mut System<'_>,
        at: &Rc<Point>,
        random: &mut Random,
    ) -> Option<End> {
        let Decisions { events, mix, rates, last, is_repeating } = self;
        let is_plain = *mix == Mix::Plain;
        let repeated = last.filter(|_| std::mem::take(is_repeating));
        let repetition = repeated.and_then(|(p, request)| {
            let request = request.filter(|_| is_plain || !random.one_in(OTHER_KIND));
            Prompter { system, events, rates, random }.repetition(at, (p, request))
        });
        let event = repetition.or_else(|| {
            if last.is_some() && (is_plain || !random.one_in(SAME_PARTITION)) {
                *rates = Rates::lasting(events, random);
            }
            Prompter { system, events, rates, random }.event(at)
        })?;

        *last = actor(&event);
        *is_repeating = last.is_some_and(|(_, request)| request.is_some() || !is_plain)
            && random.one_in(REPEAT);
        self.settled(system, (at, event), random)
    }

    /// A round with old messages that have an effect, on the process of the last event.
    pub(super) fn probe(
        &mut self,
        system: &mut System<'_>,
        at: &Rc<Point>,
        random: &mut Random,
    ) -> Option<Step> {
        let Decisions { events, rates, last, .. } = self;
        let mut prompter = Prompter { system, events, rates, random };
        events.has_late_messages.then(|| prompter.old_message(at, last.map(|(p, _)| p)))?
    }

    /// The quiet state after the `step` of an event; `None` if it has no effect.
    fn settled(
        &mut self,
        system: &mut System<'_>,
        (start, mut step): (&Rc<Point>, Step),
        random: &mut Random,
    ) -> Option<End> {
        let mut may_cut = self.mix == Mix::Rich || random.one_in(2);
        let mut at = start.clone();
        for round in 0..MAX_ROUNDS {
            match step {
                Step::To(next) if next.has_states_of(&at) => break,
                Step::To(next) => at = next,
                Step::Violates(found) => return Some(Err(found)),
                Step::Excluded => return None,
            }
            if round + 1 == MAX_ROUNDS || system.is_settled(&at) {
                break;
            }

            let is_sending = self.last.is_some_and(|(p, _)| system.is_sending(&at, p));
            let rarity = match (is_sending, round) {
                (true, 0) => CUT_AT_FIRST_SEND,
                (true, _) => CUT_AT_LATER_SEND,
                (false, _) => CUT_OTHERWISE,
            };
            if may_cut && random.one_in(rarity) {
                may_cut = false;
                let network = self.cut(random);
                self.rates.set_network(network);
            }
            step = random_step(system, &mut self.rates, &at, random)?;
        }
        (!Rc::ptr_eq(&at, start)).then_some(Ok(at))
    }

    /// A network in which no message arrives, or the process of the event reaches only a minority.
    fn cut(&self, random: &mut Random) -> Network {
        match self.last {
            Some((p, _)) if self.mix == Mix::Rich && !random.one_in(TOTAL_CUT) => {
                let (own, size) = (1 << p.index(), (self.events.n.max(3) - 3) / 2);
                Network::partition(own | random.subset(self.events.all() & !own, size), 0)
            }
            _ => Network::senders(0),
        }
    }
}

/// The process that has an event in this round, and the index of its request.
fn actor(step: &Step) -> Option<(Pid, Option<usize>)> {
    let Step::To(point) = step else { return None };
    let mut turns = Pid::all(point.locals.len()).zip(&point.edge.as_ref()?.chosen);
    let (p, turn) =
        turns.find(|(_, turn)| turn.request.is_some() || turn.restarts || !turn.late.is_empty())?;
    Some((p, turn.request))
}
