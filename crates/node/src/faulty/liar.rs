//! Decides what a faulty member sends: which sections of its twins, to whom and when, and which
//! sections of its own.
//!
//! Example: p1 shows that it has entered round 4. The liar answers with a forged message of round
//! 5, which arrives before the genuine one, with messages of rounds 3 and 2, and with a false
//! decision.

use super::dice::{Dice, Topic};
use super::forger::{Forger, Route};
use super::lie::{Behaviour, Lie};
use super::outgoing::Outgoing;
use crate::limits::MAX_ROUNDS_AHEAD;
use crate::wire::{Header, Section, SectionKind};
use crate::{Config, InstanceId};
use heardof_core::Pid;
use heardof_core::value::digest_bytes;
use std::collections::BTreeMap;

/// For how many pairs of instance and peer the round is remembered. The lowest instances are
/// forgotten first.
const REMEMBERED_ROUNDS: usize = 1 << 16;

/// A message is delayed by at most this many round time-outs.
const LONGEST_DELAY: u64 = 2;

pub(super) struct Liar {
    me: Pid,
    n: usize,
    round_timeout: u64,
    behaviour: Behaviour,
    dice: Dice,
    pub(super) forger: Forger,
    outgoing: Outgoing,
    /// The highest round in which each correct peer was seen.
    reached: BTreeMap<(InstanceId, Pid), u64>,
    times: BTreeMap<Lie, u64>,
}

impl Liar {
    pub(super) fn new(config: &Config, behaviour: Behaviour, forger: Forger) -> Liar {
        let header = Header {
            cluster: digest_bytes(config.cluster.as_bytes()),
            fingerprint: config.fingerprint,
            sender: config.me,
        };
        Liar {
            me: config.me,
            n: config.n,
            round_timeout: config.timing.round_timeout,
            dice: Dice(behaviour.seed),
            behaviour,
            forger,
            outgoing: Outgoing::new(header),
            reached: BTreeMap::new(),
            times: BTreeMap::new(),
        }
    }

    pub(super) fn advance(&mut self, now: u64) {
        self.outgoing.advance(now);
    }
    pub(super) fn pass_hello(&mut self, to: Pid, frame: &[u8]) {
        self.outgoing.put_hello(to, frame);
    }
    pub(super) fn poll_transmit(&mut self, frame: &mut Vec<u8>) -> Option<Pid> {
        self.outgoing.poll_transmit(frame)
    }
    pub(super) fn poll_timer(&self) -> Option<u64> {
        self.outgoing.poll_timer()
    }
    pub(super) fn times(&self, lie: Lie) -> u64 {
        self.times.get(&lie).copied().unwrap_or(0)
    }

    /// Handles a section that a twin sends.
    pub(super) fn rewrite(&mut self, twin: usize, to: Pid, section: &Section<'_>) {
        // Both twins need their signals to be admitted to the cluster.
        if section.kind == SectionKind::Here {
            return self.outgoing.put(to, 0, section);
        }
        for instance in instances(section) {
            let route = Route::new(instance, section.round, self.me, to);
            if self.twin_for(route) != twin {
                continue;
            }
            self.count(Lie::Twins, twin > 0);
            let is_message = section.kind == SectionKind::Message;
            let forged = (is_message && self.forges(route))
                .then(|| self.forger.forge(route, Some(section.payload)))
                .flatten();
            self.count(Lie::Forge, forged.is_some());
            self.send_selectively(
                route,
                section.kind,
                forged.as_deref().unwrap_or(section.payload),
            );
        }
    }

    /// Handles a section that a peer has sent.
    pub(super) fn observe(&mut self, from: Pid, section: &Section<'_>) {
        if self.behaviour.accomplices.contains(&from) {
            return;
        }
        for instance in instances(section) {
            if section.kind == SectionKind::Message {
                self.forger.observe(instance, section.round, section.payload);
            }
            let reached = self.reached.get(&(instance, from)).copied();
            if section.kind == SectionKind::Decision || reached >= Some(section.round) {
                continue;
            }
            if self.reached.len() >= REMEMBERED_ROUNDS {
                self.reached.pop_first();
            }
            self.reached.insert((instance, from), section.round);
            let route = Route::new(instance, section.round, self.me, from);
            // The forgery for this round was sent when the peer was seen in the round before.
            if reached.is_none_or(|reached| reached + 1 < section.round) {
                self.send_forged(route);
            }
            self.send_forged(Route { round: section.round.saturating_add(1), ..route });
            self.send_stale(route);
            self.send_claims(route);
        }
    }

    fn has(&self, lie: Lie) -> bool {
        self.behaviour.lies.contains(&lie)
    }

    fn count(&mut self, lie: Lie, is_told: bool) {
        *self.times.entry(lie).or_default() += u64::from(is_told);
    }

    fn of_message(&self, topic: Topic, route: Route) -> Dice {
        self.dice.of(topic, &[route.instance, route.round, route.to.index() as u64])
    }

    /// The twin that a receiver hears. In one instance of three, the halves of the cluster change
    /// with each phase.
    fn twin_for(&self, route: Route) -> usize {
        if !self.has(Lie::Twins) {
            return 0;
        }
        let changes = self.dice.of(Topic::Side, &[route.instance]).one_in(3);
        let phase = if changes { route.round / self.forger.rounds_per_phase() } else { 0 };
        self.dice.of(Topic::Side, &[route.instance, phase]).half(route.to.index(), self.n)
    }

    fn forges(&self, route: Route) -> bool {
        self.has(Lie::Forge)
            && self
                .of_message(Topic::Rate, route)
                .one_in(self.dice.of(Topic::Rate, &[route.instance]).pick(&[1, 1, 2, 8]))
    }

    /// After how many nanoseconds a section is sent. `None`: never.
    fn delay(&self, route: Route) -> Option<u64> {
        if !self.has(Lie::Favour) {
            return Some(0);
        }
        let (mut of_instance, mut dice) =
            (self.dice.of(Topic::Timing, &[route.instance]), self.of_message(Topic::Timing, route));
        let is_sent = match of_instance.below(6) {
            0 => of_instance.half(route.to.index(), self.n) == 0,
            1 => dice.one_in(2),
            2 => return Some(dice.below(2) * dice.below(LONGEST_DELAY * self.round_timeout)),
            3 => false,
            // It helps everyone for some rounds, then one process for a round, and then none.
            _ => {
                let last = of_instance.below(2 * self.forger.rounds_per_phase());
                route.round < last
                    || route.round == last
                        && route.to.index() as u64 == of_instance.below(self.n as u64)
            }
        };
        is_sent.then_some(0)
    }

    fn send_selectively(&mut self, route: Route, kind: SectionKind, payload: &[u8]) {
        let delay = self.delay(route);
        self.count(Lie::Favour, delay != Some(0));
        if let Some(delay) = delay {
            self.outgoing.put(route.to, delay, &section(route, kind, payload));
        }
    }

    /// Sends a message whether or not the algorithm sends one in that round.
    fn send_forged(&mut self, route: Route) {
        if let Some(payload) = self.forges(route).then(|| self.forger.forge(route, None)).flatten()
        {
            self.count(Lie::Forge, true);
            self.send_selectively(route, SectionKind::Message, &payload);
        }
    }

    /// Sends recent payloads as messages of past rounds: they look late, and may have signatures
    /// from the future of their round.
    fn send_stale(&mut self, route: Route) {
        if !self.has(Lie::Favour) || !self.dice.of(Topic::Stale, &[route.instance]).one_in(2) {
            return;
        }
        let mut dice = self.of_message(Topic::Stale, route);
        for round in [1, 2].into_iter().filter_map(|back| route.round.checked_sub(back)) {
            let payload = self.forger.genuine(route.instance, round, &mut dice).unwrap_or_default();
            self.outgoing.put(
                route.to,
                0,
                &section(Route { round, ..route }, SectionKind::Message, payload),
            );
            self.count(Lie::Favour, true);
        }
    }

    fn send_claims(&mut self, route: Route) {
        if !self.has(Lie::Claim) {
            return;
        }
        let mut dice = self.of_message(Topic::Claim, route);
        if let Some(payload) =
            dice.one_in(2).then(|| self.forger.decision(route.instance)).flatten()
        {
            self.outgoing.put(route.to, 0, &section(route, SectionKind::Decision, &payload));
            self.count(Lie::Claim, true);
        }
        if dice.one_in(3) {
            let ahead =
                dice.pick(&[1, 2, self.forger.rounds_per_phase(), 40, MAX_ROUNDS_AHEAD, u64::MAX]);
            let claimed = Route { round: route.round.saturating_add(ahead), ..route };
            self.outgoing.put(
                route.to,
                0,
                &section(claimed, dice.pick(&[SectionKind::Ask, SectionKind::Pull]), &[]),
            );
            self.count(Lie::Claim, true);
        }
    }
}

fn instances(section: &Section<'_>) -> impl Iterator<Item = InstanceId> + use<> {
    let first = section.instance;
    (0..u64::from(section.count)).map(move |k| first + k)
}

fn section(route: Route, kind: SectionKind, payload: &[u8]) -> Section<'_> {
    Section { kind, instance: route.instance, count: 1, round: route.round, payload }
}
