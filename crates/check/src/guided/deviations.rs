//! Visits states in the order of the events and the new numbers that they need. Losses are free.
//!
//! Runs with few such deviations are few, so this search reaches far more phases than an exhaustive
//! one. The successors of a state are the combinations of sampled outcomes of its processes.
//!
//! Few runs send the same messages, but an old message matters only as something that may still arrive.
//! So a state is visited again only if its run has sent a message that none of its earlier runs has.
//! Many rounds ignore old messages, because these have an old term or nonce. The messages of a round
//! count only once a late one has made a difference there.
//!
//! Example: a bug of Viewstamped Replication needs seven phases, but only one timeout, two restarts
//! and one write.
//!
//! Sources: M. Emmi, S. Qadeer, Z. Rakamarić: Delay-bounded scheduling. POPL 2011. N. Lipovetzky,
//! H. Geffner: Width and serialization of classical planning problems. ECAI 2012.

use super::End;
use super::digest::Digest;
use super::local::{Local, Sent};
use super::point::Point;
use super::proposal::{Outcome, Outcomes, outcomes};
use super::rates::{Events, Rates};
use super::system::System;
use super::turn::Turn;
use crate::domain::number_of;
use crate::hash::FastMap;
use crate::random::Random;
use crate::work;
use heardof_core::{Datum, Pid};
use std::collections::VecDeque;
use std::hash::Hasher;
use std::rc::Rc;

/// The search begins again after so many states. Each keeps its outcomes.
const MAX_STATES: usize = 1 << 17;

/// So many successors in the queues take the memory of one such state.
const SUCCESSORS_PER_STATE: usize = 64;

/// The most successors of a state.
const MAX_SUCCESSORS: usize = 512;

/// A round is not taken if it costs more.
const MAX_PRICE_PER_ROUND: usize = 3;

/// What a deviation of each kind counts.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) struct Prices {
    /// A request, a forged or late message, a restart, or another result of a coin, tie or choice.
    event: usize,
    /// A number or a length that no process has had, such as a new term. These make states differ without
    /// end, although most bugs need few of them.
    number: usize,
}

impl Prices {
    pub(crate) const FEW_EVENTS: Prices = Prices { event: 1, number: 2 };
    /// Bugs of late messages and restarts need many events.
    pub(crate) const FEW_NUMBERS: Prices = Prices { event: 0, number: 1 };
}

/// A set of sent messages, by their digests modulo 128. A collision only skips more states.
type Messages = u128;

pub(super) struct Deviations {
    prices: Prices,
    /// The successors that wait for their visit, by price. Each is a number of a combination.
    queues: Vec<VecDeque<(Rc<Expansion>, usize)>>,
    /// For each visited state: the messages of all runs to it.
    visited: FastMap<Digest, Messages>,
    /// The visits after which the search begins again.
    left: usize,
    /// The rounds of the phase whose messages count, as a mask.
    open_rounds: u64,
    /// The [`numbers`] of local states.
    numbers: FastMap<Digest, u64>,
}

/// A visited state.
struct Expansion {
    point: Rc<Point>,
    outcomes: Outcomes,
    /// Those that may be late after its round.
    messages: Messages,
    /// The [`numbers`] of its run.
    numbers: u64,
    /// What its successors have in common.
    context: Digest,
}

impl Deviations {
    pub(super) fn new(prices: Prices) -> Deviations {
        let (queues, visited, numbers) = Default::default();
        Deviations { prices, queues, visited, left: 0, open_rounds: 0, numbers }
    }

    /// Whether the search needs another first state.
    pub(super) fn is_over(&self) -> bool {
        self.left == 0 || self.queues.iter().all(VecDeque::is_empty)
    }

    /// Begins again. Some bugs need rare inputs, so a search that `has_inputs` is often short.
    pub(super) fn begin(
        &mut self,
        (system, events): (&mut System<'_>, &Rc<Events>),
        (first, has_inputs): (&Rc<Point>, bool),
        random: &mut Random,
    ) {
        let left = if has_inputs { MAX_STATES >> (3 + random.below(6)) } else { MAX_STATES };
        *self = Deviations { left, open_rounds: self.open_rounds, ..Deviations::new(self.prices) };
        self.expand((system, events), (first, 0, None), random);
    }

    /// Visits the cheapest successor; `None` if it is known or excluded.
    pub(super) fn visit(
        &mut self,
        system: &mut System<'_>,
        events: &Rc<Events>,
        random: &mut Random,
    ) -> Option<End> {
        let price = self.queues.iter().position(|queue| !queue.is_empty())?;
        let (parent, number) = self.queues[price].pop_front()?;
        let kind = self.new_kind(&parent, number)?;

        let chosen = parent.combination(number).map(|outcome| outcome.turn.clone()).collect();
        let end = system.step(&parent.point, chosen).end()?;
        if let Ok(point) = &end {
            *self.visited.entry(kind).or_default() |= parent.messages;
            self.left = self.left.saturating_sub(1);
            self.expand((system, events), (point, price, Some(&parent)), random);
        }
        Some(end)
    }

    /// Queues the successors of a state, which a run with this `price` reaches from `parent`.
    fn expand(
        &mut self,
        (system, events): (&mut System<'_>, &Rc<Events>),
        (point, price, parent): (&Rc<Point>, usize, Option<&Expansion>),
        random: &mut Random,
    ) {
        let mut rates = Rates::single_events(events, random);
        let Some((sent, outcomes)) = outcomes(system, &mut rates, point, random) else { return };

        let (mut messages, known) = parent.map_or((0, 1), |it| (it.messages, it.numbers));
        let place = point.depth % system.rounds();
        let is_open = self.open_rounds >> (place % 64) & 1 == 1;
        if !is_open && needs_late_message(system, (point, &sent), &outcomes) {
            // The visits so far have ignored the messages of this round.
            self.open_rounds |= 1 << (place % 64);
            self.left = 0;
        }
        for (q, sent) in sent.iter().enumerate().filter(|_| is_open) {
            for (p, message) in sent.iter().flat_map(|sent| sent.iter()).enumerate() {
                let bit = |digest: Digest| 1 << (digest.and((place, q, p)).finish() % 128);
                messages |= message.as_ref().map_or(0, |it| bit(it.digest));
            }
        }

        // Apart from its coordinator, a state counts as the same in every phase.
        let coordinator =
            system.setting.facts.uses_coordinator.then(|| system.coordinator(point.depth + 1));
        let context = Digest::of(&(place, coordinator, point.history.as_ref().map(|it| it.1)));
        let known = point.locals.iter().fold(known, |all, local| all | self.numbers_of(local));
        let costs = Vec::from_iter(outcomes.iter().map(|own| {
            Vec::from_iter(
                own.iter().map(|it| (it.turn.deviations(), self.numbers_of(&it.next) & !known)),
            )
        }));

        let count = outcomes.iter().fold(1, |count: usize, own| count.saturating_mul(own.len()));
        let expansion = Rc::new(Expansion {
            point: point.clone(),
            outcomes,
            messages,
            numbers: known,
            context,
        });
        system.meter.spend(work::CALL + work::PATCH * count.min(MAX_SUCCESSORS) as u64);
        self.left = self.left.saturating_sub(count.min(MAX_SUCCESSORS) / SUCCESSORS_PER_STATE);
        for k in 0..count.min(MAX_SUCCESSORS) {
            let number = if count > MAX_SUCCESSORS { random.below(count) } else { k };
            let (events, numbers) =
                digits(&costs, number).fold((0, 0), |all, it| (all.0 + it.0, all.1 | it.1));
            let more =
                self.prices.event * events + self.prices.number * numbers.count_ones() as usize;

            if more <= MAX_PRICE_PER_ROUND && self.new_kind(&expansion, number).is_some() {
                self.queues.resize(self.queues.len().max(price + more + 1), VecDeque::new());
                self.queues[price + more].push_back((expansion.clone(), number));
            }
        }
    }

    /// The digest of a successor, if it deserves a visit.
    fn new_kind(&self, parent: &Expansion, number: usize) -> Option<Digest> {
        let kind =
            parent.combination(number).fold(parent.context, |kind, it| kind.and(it.next.digest));
        self.visited.get(&kind).is_none_or(|known| parent.messages & !known != 0).then_some(kind)
    }

    fn numbers_of(&mut self, local: &Local) -> u64 {
        *self.numbers.entry(local.digest).or_insert_with(|| numbers(&local.state))
    }
}

impl Expansion {
    fn combination(&self, number: usize) -> impl Iterator<Item = &Outcome> {
        digits(&self.outcomes, number)
    }
}

/// Whether some outcome has one late message, and is another one without it.
fn needs_late_message(
    system: &mut System<'_>,
    (at, sent): (&Point, &[Option<Sent>]),
    outcomes: &[Vec<Outcome>],
) -> bool {
    let mut all = Pid::all(outcomes.len())
        .zip(outcomes)
        .flat_map(|(p, own)| own.iter().map(move |it| (p, it)));
    all.any(|(p, Outcome { next, turn })| {
        let [(sender, _)] = turn.late[..] else { return false };
        [turn.lost, turn.lost | 1 << sender.index()].into_iter().all(|lost| {
            let punctual = Turn { lost, late: vec![], ..turn.clone() };
            system.update(at, sent, (p, &punctual)).is_ok_and(|it| it.next.digest != next.digest)
        })
    })
}

/// One item of each list. Different numbers below the product of their lengths select different ones.
fn digits<T>(lists: &[Vec<T>], mut number: usize) -> impl Iterator<Item = &T> {
    lists.iter().map(move |list| {
        let item = &list[number % list.len()];
        number /= list.len();
        item
    })
}

/// The numbers and lengths in a value, modulo 64, as a mask.
fn numbers(value: &Datum) -> u64 {
    let bit = |number: i128| 1 << number.rem_euclid(64);
    let union = |all, item| all | numbers(item);
    match value {
        Datum::Option(Some(item)) => numbers(item),
        _ if let Some(items) = value.as_sequence() => {
            items.iter().fold(bit(items.len() as i128), union)
        }
        Datum::Tuple(items) | Datum::Struct(_, _, items) | Datum::Variant(_, _, _, items) => {
            items.iter().fold(0, union)
        }
        Datum::Set(items) => items.iter().fold(0, union),
        Datum::Map(items) => items.iter().flat_map(|(key, item)| [key, item]).fold(0, union),
        _ => number_of(value).map_or(0, bit),
    }
}
