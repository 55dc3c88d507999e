//! Forges the payloads of messages and decisions. Most forgeries are small changes to genuine
//! messages, because an algorithm ignores nearly all random ones.
//!
//! Example: in one phase, half of the receivers get every message with the value 0 in place of the
//! genuine one, and the others with 2.

use super::dice::{Dice, Topic};
use super::signatures::Signatures;
use super::values::{extreme, inflated, replaced, scalar};
use crate::InstanceId;
use crate::limits::{MAX_FRAME, MAX_MESSAGE};
use crate::wire::{CHECKSUM, HEADER, SECTION_HEADER};
use heardof_core::process::{Process, Round, RoundVisitor, Rounds};
use heardof_core::value::{Value, encoded};
use heardof_core::{Datum, Mailbox, Phase, Pid, Sort};
use std::collections::{BTreeMap, VecDeque};

/// The longest payload that fits into a frame, in bytes.
const MAX_PAYLOAD: usize = MAX_FRAME - HEADER - SECTION_HEADER - CHECKSUM;

/// How many genuine messages of each round of the phase are kept as templates.
const TEMPLATES: usize = 64;

/// Forged values are mostly below this bound, as inputs are.
const SMALL_VALUES: u64 = 3;

/// Of this many instances, eight get values above the limit of a message. Only one gets values
/// below it, which take long to process.
const HUGE_EVERY: u64 = 64;

/// The place of a message in a run.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
#[non_exhaustive]
pub struct Route {
    /// Its instance.
    pub instance: InstanceId,
    /// Its round.
    pub round: u64,
    /// Its sender.
    pub from: Pid,
    /// Its receiver.
    pub to: Pid,
}

impl Route {
    /// The message from one process to another in a round of an instance.
    pub fn new(instance: InstanceId, round: u64, from: Pid, to: Pid) -> Route {
        Route { instance, round, from, to }
    }
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Style {
    /// One value throughout a phase for each half of the cluster.
    Consistent,
    /// Parts of the message are replaced at random.
    Random,
    Extreme,
    /// A genuine message of any sender, phase and instance, byte for byte.
    Replay,
    /// The payload is a byte too short or too long.
    Malformed,
}

/// Returns a part of a message if it is to stay as it is.
type Kept<'a> = &'a dyn Fn(&Datum, &Sort) -> Option<Datum>;

/// Decodes the message at the start of a payload of the round at this position, and gives its
/// length.
type Decoder = fn(usize, &[u8]) -> Option<(Datum, usize)>;

/// Forges payloads for one algorithm.
#[derive(Debug)]
pub struct Forger {
    n: usize,
    dice: Dice,
    /// By round of the phase.
    sorts: Vec<Sort>,
    state: Sort,
    /// By round of the phase: recent genuine payloads, with their instances.
    templates: Vec<VecDeque<(InstanceId, Vec<u8>)>>,
    /// Huge payloads, by round of the phase and number of elements.
    huge: BTreeMap<(usize, u64), Vec<u8>>,
    /// `None` if the algorithm has none.
    pub(super) signatures: Option<Signatures>,
    decode: Decoder,
    encode: fn(usize, &Datum) -> Option<Vec<u8>>,
    encode_decision: fn(&Datum) -> Option<Vec<u8>>,
}

impl Forger {
    /// A forger for `n` processes of the algorithm `P`.
    pub fn new<P: Process>(n: usize, seed: u64) -> Forger {
        Forger {
            n,
            dice: Dice(seed),
            sorts: P::Rounds::messages(),
            state: P::sort(),
            templates: vec![VecDeque::new(); P::Rounds::len()],
            huge: BTreeMap::new(),
            signatures: None,
            decode: |k, payload| P::Rounds::visit(k, &mut Default::default(), Decode(payload)),
            encode: |k, message| P::Rounds::visit(k, &mut Default::default(), Encode(message)),
            encode_decision: |state| Some([vec![1], encoded(&P::from_datum(state)?)].concat()),
        }
    }

    /// The message at the start of a payload of this round, and the length of its encoding.
    pub fn decode(&self, round: u64, payload: &[u8]) -> Option<(Datum, usize)> {
        (self.decode)(self.position(round), payload)
    }

    /// Keeps a genuine message as a template.
    pub fn observe(&mut self, instance: InstanceId, round: u64, payload: &[u8]) {
        let k = self.position(round);
        let templates = &mut self.templates[k];
        if !templates.iter().any(|(of, known)| *of == instance && known == payload) {
            templates.truncate(TEMPLATES - 1);
            templates.push_front((instance, payload.to_vec()));
            self.collect_signatures(instance, round, payload);
        }
    }

    fn collect_signatures(&mut self, instance: InstanceId, round: u64, payload: &[u8]) {
        let decoded = self.signatures.as_ref().and_then(|_| self.decode(round, payload));
        if let (Some(signatures), Some((message, length))) = (&mut self.signatures, decoded) {
            signatures.collect(instance, round, &message, &payload[length..]);
        }
    }

    /// A payload in place of `genuine`, or of silence. `None` if no value of the message type was
    /// found.
    pub fn forge(&mut self, route: Route, genuine: Option<&[u8]>) -> Option<Vec<u8>> {
        let Route { instance, round, from, to } = route;
        let mut dice =
            self.dice.of(Topic::Style, &[instance, round, from.index() as u64, to.index() as u64]);
        let style = match self.dice.of(Topic::Style, &[instance]).one_in(2) {
            true => Style::Consistent,
            false => dice.pick(&[
                Style::Consistent,
                Style::Random,
                Style::Random,
                Style::Extreme,
                Style::Replay,
                Style::Malformed,
            ]),
        };
        let (k, n) = (self.position(round), self.n);
        if let Some(payload) = self.template(k, None, &mut dice).filter(|_| style == Style::Replay)
        {
            return Some(payload.to_vec());
        }
        genuine.into_iter().for_each(|payload| self.collect_signatures(instance, round, payload));
        // A changed certificate is nearly always invalid, and with it the message.
        let keeps_certificates = self.signatures.is_some() && !dice.one_in(4);
        let kept = |part: &Datum, sort: &Sort| {
            (keeps_certificates && sort.as_certificate().is_some()).then(|| part.clone())
        };
        let message = self.plausible(route, genuine, &kept, &mut dice)?;
        if let Some(huge) = self.huge(route, &message) {
            return Some(huge);
        }
        let sort = &self.sorts[k];
        let message = match style {
            Style::Consistent => self.consistent(route, &message, &kept),
            Style::Random => replaced(&message, sort, &mut |_, sort| {
                dice.one_in(3).then(|| sort.draw(n, &mut |bound| dice.below(bound)))?
            }),
            Style::Extreme => replaced(&message, sort, &mut |_, sort| {
                extreme(sort, n, &mut dice).filter(|_| !dice.one_in(3))
            }),
            Style::Replay | Style::Malformed => message,
        };
        let mut payload = (self.encode)(k, &message)?;
        self.signatures
            .iter_mut()
            .for_each(|signatures| signatures.attach(instance, round, &message, &mut payload));
        if style == Style::Malformed && (dice.one_in(2) || payload.pop().is_none()) {
            payload.push(0);
        }
        (payload.len() <= MAX_PAYLOAD).then_some(payload)
    }

    /// The payload of a false decision. All forgers with one seed claim the same.
    pub(super) fn decision(&self, instance: InstanceId) -> Option<Vec<u8>> {
        let mut dice = self.dice.of(Topic::Decision, &[instance]);
        let mut draw = |sort: &Sort| sort.draw(self.n, &mut |bound| dice.below(bound));
        let state = draw(&self.state)?;
        let with_outputs = replaced(&state, &self.state, &mut |value, sort| match (value, sort) {
            (Datum::Option(None), Sort::Option(inner)) => draw(inner).map(Datum::some),
            _ => None,
        });
        (self.encode_decision)(&with_outputs).filter(|payload| payload.len() <= MAX_PAYLOAD)
    }

    pub(super) fn rounds_per_phase(&self) -> u64 {
        self.sorts.len() as u64
    }

    /// A genuine payload that fits this round, preferably of this instance.
    pub(super) fn genuine(
        &self,
        instance: InstanceId,
        round: u64,
        dice: &mut Dice,
    ) -> Option<&[u8]> {
        let k = self.position(round);
        self.template(k, Some(instance), dice).or_else(|| self.template(k, None, dice))
    }

    fn position(&self, round: u64) -> usize {
        (round % self.rounds_per_phase()) as usize
    }

    fn template(&self, k: usize, instance: Option<InstanceId>, dice: &mut Dice) -> Option<&[u8]> {
        let mut fitting = self.templates[k]
            .iter()
            .filter(|(of, _)| instance.is_none_or(|instance| instance == *of));
        let index = dice.below(fitting.clone().count() as u64);
        fitting.nth(index as usize).map(|(_, payload)| payload.as_slice())
    }

    /// The genuine message, or another one that is adapted to its sender and phase, or a random
    /// one.
    fn plausible(
        &self,
        route: Route,
        genuine: Option<&[u8]>,
        kept: Kept<'_>,
        dice: &mut Dice,
    ) -> Option<Datum> {
        if let Some((message, _)) = genuine.and_then(|payload| self.decode(route.round, payload)) {
            return Some(message);
        }
        let sort = &self.sorts[self.position(route.round)];
        let template = self
            .genuine(route.instance, route.round, dice)
            .and_then(|payload| self.decode(route.round, payload));
        let message = template
            .map(|(message, _)| message)
            .or_else(|| sort.draw(self.n, &mut |bound| dice.below(bound)))?;
        let phase = Phase::new((route.round / self.rounds_per_phase()) as usize);
        Some(replaced(&message, sort, &mut |part, sort| match sort {
            Sort::Pid => (!dice.one_in(4)).then_some(Datum::Pid(route.from)),
            Sort::Phase => (!dice.one_in(4)).then_some(Datum::Phase(phase)),
            _ => kept(part, sort),
        }))
    }

    fn consistent(&self, route: Route, message: &Datum, kept: Kept<'_>) -> Datum {
        let mut of_phase =
            self.dice.of(Topic::Value, &[route.instance, route.round / self.rounds_per_phase()]);
        let (value, is_split) = (of_phase.below(SMALL_VALUES), !of_phase.one_in(3));
        let value = (value
            + if is_split { of_phase.half(route.to.index(), self.n) as u64 } else { 0 })
            % SMALL_VALUES;
        replaced(message, &self.sorts[self.position(route.round)], &mut |part, sort| match (
            part, sort,
        ) {
            (Datum::Option(None), Sort::Option(inner)) => scalar(inner, value).map(Datum::some),
            _ => kept(part, sort).or_else(|| scalar(sort, value)),
        })
    }

    /// A payload near one of the limits of size, in the first phase of a few instances, if the
    /// message can grow.
    fn huge(&mut self, route: Route, message: &Datum) -> Option<Vec<u8>> {
        let mut dice = self.dice.of(Topic::Huge, &[route.instance]);
        let wanted = match dice.below(HUGE_EVERY) {
            0..8 => dice.pick(&[MAX_PAYLOAD, MAX_MESSAGE + 800]),
            8 => dice.pick(&[MAX_MESSAGE, MAX_MESSAGE / 8 * 7, MAX_MESSAGE / 2, MAX_MESSAGE / 8]),
            _ => return None,
        };
        if route.round >= self.rounds_per_phase() {
            return None;
        }
        let k = self.position(route.round);
        let with =
            |count: u64| (self.encode)(k, &inflated(message, &self.sorts[k], count, self.n, dice));
        let (one, two) = (with(1)?.len(), with(2)?.len());
        let count = wanted.saturating_sub(one).checked_div(two.saturating_sub(one))? as u64;
        let payload = self
            .huge
            .get(&(k, count))
            .cloned()
            .or_else(|| with(count))
            .filter(|payload| payload.len() <= MAX_PAYLOAD)?;
        Some(self.huge.entry((k, count)).or_insert(payload).clone())
    }
}

struct Decode<'a>(&'a [u8]);

impl<P: Process> RoundVisitor<P> for Decode<'_> {
    type Output = Option<(Datum, usize)>;
    fn visit<R: Round<P>>(self, _: &mut Mailbox<R::Message>) -> Self::Output {
        let mut rest = self.0;
        let message = R::Message::decode(&mut rest).ok()?;
        Some((message.to_datum(), self.0.len() - rest.len()))
    }
}

struct Encode<'a>(&'a Datum);

impl<P: Process> RoundVisitor<P> for Encode<'_> {
    type Output = Option<Vec<u8>>;
    fn visit<R: Round<P>>(self, _: &mut Mailbox<R::Message>) -> Self::Output {
        R::Message::from_datum(self.0).map(|message| encoded(&message))
    }
}
