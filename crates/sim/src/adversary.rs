//! The lies of a run: which members are faulty, how the network alters messages, and what the
//! correct processes were told.
//!
//! Example: with f = 1 and the seed 7, p2 is faulty and has twins. Every payload that it sends is
//! kept until the oracle has judged the run.

use crate::chance::Chance;
use crate::coverage::Coverage;
use crate::oracle::{Forged, Recording};
use heardof_core::process::{Faults, Process};
use heardof_core::value::digest_bytes;
use heardof_core::{Pid, Set};
use heardof_node::faulty::{Behaviour, Forger, Lie, Route};
use heardof_node::limits::MAX_FRAME;
use heardof_node::wire::{self, Section, SectionKind};
use std::collections::BTreeMap;
use std::fmt;

/// Who lies in a run, and how.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
#[non_exhaustive]
pub struct Liars {
    /// The faulty members.
    pub members: Set<Pid>,
    /// Their lies, or [`Lie::Alter`] for value faults.
    pub lies: Vec<Lie>,
    /// How many messages to one process the network may alter in a round.
    pub altered: usize,
}

impl Liars {
    /// As many liars as `faults` allows, with some of the `allowed` lies.
    pub(crate) fn draw(seed: u64, n: usize, faults: Faults, allowed: &[Lie]) -> Liars {
        let mut chance = Chance::of(seed, 9200);
        let of_members: Vec<Lie> =
            allowed.iter().copied().filter(|lie| Lie::OF_MEMBERS.contains(lie)).collect();
        match faults {
            Faults::Byzantine { at_most } if at_most > 0 && n > 1 && !of_members.is_empty() => {
                let certain = *chance.of_these(&of_members);
                let lies = of_members
                    .into_iter()
                    .filter(|lie| chance.permille(400) || *lie == certain)
                    .collect();
                let mut members = Set::new();
                while members.len() < at_most.min(n - 1) {
                    members.insert(Pid::new(chance.below(n as u64) as usize));
                }
                Liars { members, lies, altered: 0 }
            }
            Faults::Value { at_most } if at_most > 0 && allowed.contains(&Lie::Alter) => {
                Liars { members: Set::new(), lies: vec![Lie::Alter], altered: at_most }
            }
            _ => Liars::default(),
        }
    }

    /// The behaviour of each faulty member.
    pub(crate) fn behaviour(&self, seed: u64) -> Behaviour {
        let mut behaviour = Behaviour::new(&self.lies, seed);
        behaviour.accomplices = self.members.clone();
        behaviour
    }
}

impl fmt::Display for Liars {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let members: Vec<String> = self.members.iter().map(Pid::to_string).collect();
        let lies: Vec<&str> = self.lies.iter().map(|lie| lie.name()).collect();
        match self.altered {
            0 if members.is_empty() => f.write_str("no faulty member"),
            0 => write!(f, "faulty: {} ({})", members.join(", "), lies.join(", ")),
            altered => write!(f, "altered messages: up to {altered} for each receiver and round"),
        }
    }
}

/// Alters frames, and keeps the payloads that the model cannot compute.
pub(crate) struct Adversary<'a> {
    pub(crate) liars: &'a Liars,
    n: usize,
    seed: u64,
    forger: Forger,
    /// The probability that the network alters a message that it may alter, in thousandths.
    share: u32,
    altered: u64,
    sent: BTreeMap<Route, Vec<Vec<u8>>>,
}

impl<'a> Adversary<'a> {
    /// `None` if the run has no lies.
    pub(crate) fn new<P: Process>(liars: &'a Liars, n: usize, seed: u64) -> Option<Adversary<'a>> {
        (!liars.lies.is_empty()).then(|| {
            let share = if liars.altered > 0 {
                *Chance::of(seed, 9201).of_these(&[100, 500, 1000])
            } else {
                0
            };
            Adversary {
                liars,
                n,
                seed,
                forger: Forger::new::<P>(n, seed),
                share,
                altered: 0,
                sent: BTreeMap::new(),
            }
        })
    }

    /// The network alters no more messages. Faulty members keep lying.
    pub(crate) fn heal(&mut self) {
        self.share = 0;
    }

    /// Sees a frame before the network does, and may change it.
    pub(crate) fn intercept(&mut self, from: Pid, to: Pid, frame: &mut Vec<u8>) {
        if self.liars.members.contains(&from) {
            for section in
                wire::sections(frame).filter(|section| section.kind == SectionKind::Message)
            {
                routes(&section, from, to).for_each(|route| self.keep(route, section.payload));
            }
        } else if self.share > 0
            && let Some(altered) = self.alter(from, to, frame)
        {
            *frame = altered;
        }
    }

    fn keep(&mut self, route: Route, payload: &[u8]) {
        let payloads = self.sent.entry(route).or_default();
        if !payloads.iter().any(|known| known == payload) {
            payloads.push(payload.to_vec());
        }
    }

    /// The frame with some messages altered; `None` if none is, or if the result is too long.
    fn alter(&mut self, from: Pid, to: Pid, frame: &[u8]) -> Option<Vec<u8>> {
        let (decoded, mut body, before) = (wire::decode(frame).ok()?, vec![], self.altered);
        for section in decoded.sections {
            for route in routes(&section, from, to) {
                let is_message = section.kind == SectionKind::Message;
                let forged = (is_message && self.may_alter(route))
                    .then(|| self.forger.forge(route, Some(section.payload)))
                    .flatten();
                let forged = forged.filter(|forged| forged != section.payload);
                if let Some(forged) = &forged {
                    self.keep(route, forged);
                    self.altered += 1;
                }
                let payload = forged.as_deref().unwrap_or(section.payload);
                wire::put_section(
                    &mut body,
                    &Section { instance: route.instance, count: 1, payload, ..section },
                );
            }
        }
        Some(wire::frame(&decoded.header, &body))
            .filter(|frame| self.altered > before && frame.len() <= MAX_FRAME)
    }

    /// In each round, a receiver has a few consecutive senders whose messages may be altered.
    fn may_alter(&self, route: Route) -> bool {
        let keys = [route.instance, route.round, route.to.index() as u64];
        let mut chance = Chance::of(
            keys.into_iter().fold(self.seed, |seed, key| Chance::of(seed, key).bits()),
            9202,
        );
        (route.from.index() + chance.below(self.n as u64) as usize) % self.n < self.liars.altered
            && chance.permille(self.share)
    }

    pub(crate) fn count(&self, coverage: &mut Coverage) {
        coverage.count_lie(Lie::Alter, self.altered);
    }

    /// The forged and altered messages that the processes of an instance have recorded.
    pub(crate) fn forged(&self, instance: u64, recordings: &[Recording]) -> Forged {
        let mut forged = Forged { faulty: self.liars.members.clone(), ..Forged::default() };
        for (to, recording) in Pid::all(self.n).zip(recordings) {
            for (record, (from, digest)) in recording
                .rounds
                .iter()
                .flat_map(|record| record.heard.iter().map(move |heard| (record, heard)))
            {
                let route = Route::new(instance, record.round as u64, *from, to);
                // Signatures follow the message in its payload.
                let mut messages =
                    self.sent.get(&route).into_iter().flatten().filter_map(|payload| {
                        let (_, length) = self.forger.decode(route.round, payload)?;
                        Some(&payload[..length])
                    });
                if let Some(message) = messages.find(|message| digest_bytes(message) == *digest) {
                    forged.messages.insert((record.round, to, *from), message.to_vec());
                }
            }
        }
        forged
    }
}

fn routes(section: &Section<'_>, from: Pid, to: Pid) -> impl Iterator<Item = Route> + use<> {
    let Section { instance, count, round, .. } = *section;
    (0..u64::from(count)).map(move |k| Route::new(instance + k, round, from, to))
}
