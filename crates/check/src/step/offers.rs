//! Late messages and restarts, for an algorithm with an [`Extension`].
//!
//! A restart is a request, so it is a [`Draw`](super::Draw). Late messages would be too many requests: each
//! sender has one for every combination of its receivers. So they are chosen by receiver, as forged
//! messages are. In a situation, what q sends to p is then the number of an *offer*: the current
//! message, if there is one, and the earlier ones that differ from it.
//!
//! Example: p0 has sent 1 and 2 to p1, and now sends 2. If p1 hears p0, its mailbox has 2 or 1.

use super::Setting;
use super::barrier::Barrier;
use super::draw::Draws;
use crate::fault::Heard;
use crate::hash::{FastMap, Interner};
use crate::options::MAX_N;
use heardof_core::ir::adversary::{Choices, Extension};
use heardof_core::{Datum, Pid};
use std::rc::Rc;

/// The name of an offer among the messages. No Rust type has it.
const OFFER: &str = "$offer";

/// The most earlier messages from one process to another, and the most mailboxes of one process with
/// all senders, that are enumerated.
const MAX_EARLIER: usize = 64;
const MAX_MAILBOXES: u128 = 1 << 12;

/// A sample takes so many earlier messages of each sender, and so many late ones in a mailbox.
const SAMPLED_EARLIER: usize = 4;
const SAMPLED_LATE: usize = 2;

/// Message numbers + 1. Without a current message, `current` is 0.
struct Offer {
    current: u32,
    earlier: Rc<[u32]>,
    /// The most late messages in a mailbox, because the run has had the others.
    budget: usize,
}

/// What one stepper knows about the extension of its algorithm.
pub(super) struct Adversary {
    pub(super) extension: Extension,
    /// By message number + 1.
    offers: FastMap<u32, Offer>,
    /// See [`Adversary::first_equivalent`].
    by_messages: FastMap<Vec<u32>, u32>,
    /// Whether only a sample of the late messages is offered.
    pub(super) is_sampled: bool,
    /// A search leaves out the late messages of the present step.
    pub(super) is_punctual: bool,
    /// The draws without a restart.
    pub(super) without_restart: Draws,
    pub(super) barrier: Option<Barrier>,
    /// By local state: its late messages so far, and whether it has just restarted.
    pub(super) marks: Vec<(u64, bool)>,
    /// By row: whether it satisfies the limits on restarts.
    pub(super) within_limits: FastMap<Vec<u32>, bool>,
}

impl Adversary {
    pub(super) fn new(set: &Setting<'_>) -> Option<Adversary> {
        let extension = Extension::of(set.machine.algorithm())?;

        let without_restart = Draws::unless(set.requests, |choices| choices.restarts);
        let barrier = Barrier::new(set, &extension);

        let (offers, by_messages, within_limits) = Default::default();
        Some(Adversary {
            extension,
            offers,
            by_messages,
            is_sampled: false,
            is_punctual: false,
            without_restart,
            barrier,
            marks: vec![],
            within_limits,
        })
    }

    /// Replaces each of the `sent` messages by an offer, if `state` has sent others in round `k`.
    pub(super) fn offer(
        &mut self,
        messages: &mut Interner<Datum>,
        (k, state): (usize, &Datum),
        sent: &mut [u32],
    ) {
        let history = self.extension.sent(k, state);
        for (receiver, number) in sent.iter_mut().enumerate() {
            let current = number.checked_sub(1).map(|m| messages.value(m).clone());
            let to_receiver = history.iter().filter(|(q, _)| q.index() == receiver);
            let others = to_receiver.map(|(_, m)| *m).filter(|m| Some(*m) != current.as_ref());
            let mut others = Vec::from_iter(others);
            if self.is_sampled && others.len() > SAMPLED_EARLIER {
                // The greatest messages are usually the newest.
                let last = others.len() - 1;
                others = vec![others[0], others[last / 2], others[last - 1], others[last]];
            }
            let others = Vec::from_iter(others.into_iter().cloned());
            if others.is_empty() {
                continue;
            }

            let earlier = others.iter().map(|m| messages.number_of(m) + 1).collect();
            let parts = vec![current.map_or(Datum::NONE, Datum::some), Datum::set(others)];
            let offer = messages.number(Datum::Struct(OFFER, &["0", "1"], parts.into())) + 1;
            self.offers.insert(offer, Offer { current: *number, earlier, budget: MAX_N });
            *number = offer;
        }
    }

    /// The entry `incoming` for a run that may have only `budget` more late messages. It has a number
    /// of its own, so that no cache confuses the two.
    pub(super) fn bounded(
        &mut self,
        messages: &mut Interner<Datum>,
        incoming: u32,
        budget: usize,
    ) -> u32 {
        let Some(Offer { current, earlier, .. }) = self.offers.get(&incoming) else {
            return incoming;
        };
        let offer = Offer { current: *current, earlier: earlier.clone(), budget };

        let parts = vec![messages.value(incoming - 1).clone(), Datum::nat(budget)];
        let number = messages.number(Datum::Struct(OFFER, &["0", "1"], parts.into())) + 1;
        self.offers.insert(number, offer);
        number
    }

    /// The message that is sent now, given an entry of a situation's `incoming`.
    pub(super) fn current(&self, incoming: u32) -> u32 {
        self.offers.get(&incoming).map_or(incoming, |offer| offer.current)
    }

    /// The first entry of `incoming` that was found to offer the same messages, whichever of them is
    /// sent now. If any message may be lost, and late ones are not counted, the two are equivalent.
    pub(super) fn first_equivalent(&mut self, incoming: u32) -> u32 {
        if self.extension.max_late().is_some() {
            return incoming;
        }

        let earlier = self.offers.get(&incoming).map_or(&[][..], |offer| &offer.earlier);
        let current = Some(self.current(incoming)).filter(|message| *message != 0);
        let mut messages = Vec::from_iter(earlier.iter().copied().chain(current));
        messages.sort_unstable();
        messages.dedup();
        *self.by_messages.entry(messages).or_insert(incoming)
    }

    /// The senders of the late messages among `heard`.
    pub(super) fn late<'a>(
        &'a self,
        incoming: &'a [u32],
        heard: &'a [Heard],
    ) -> impl Iterator<Item = &'a Heard> {
        heard.iter().filter(|(q, message)| *message != self.current(incoming[*q]))
    }

    fn max_in_mailbox(&self, incoming: &[u32]) -> usize {
        let of_run = self.extension.max_late().map_or(MAX_N, usize::from);
        let budgets = incoming.iter().filter_map(|number| Some(self.offers.get(number)?.budget));
        budgets.fold(of_run.min(if self.is_sampled { SAMPLED_LATE } else { MAX_N }), usize::min)
    }

    /// The number of the mailboxes of a process that hears all of `incoming`, if they are too many.
    pub(super) fn excess(&self, incoming: &[u32]) -> Option<u128> {
        // By the number of late messages in them.
        let mut mailboxes = [0u128; MAX_N + 1];
        mailboxes[0] = 1;

        let max_late = self.max_in_mailbox(incoming);
        let mut has_long_history = false;
        for offer in incoming.iter().filter_map(|number| self.offers.get(number)) {
            has_long_history |= offer.earlier.len() > MAX_EARLIER;
            for late in (1..=max_late).rev() {
                let more = mailboxes[late - 1].saturating_mul(offer.earlier.len() as u128);
                mailboxes[late] = mailboxes[late].saturating_add(more);
            }
        }

        let count = mailboxes.into_iter().fold(0, u128::saturating_add);
        (has_long_history || count > MAX_MAILBOXES).then_some(count)
    }

    /// Every mailbox with the messages of the senders in `mask`, first the one without late ones.
    pub(super) fn mailboxes(
        &self,
        incoming: &[u32],
        mask: u64,
        is_stopped: &dyn Fn() -> bool,
    ) -> Vec<Vec<Heard>> {
        let max_late = self.max_in_mailbox(incoming);
        let mut all = vec![(0, vec![])];

        for q in crate::hash::members(mask) {
            let mut with_late = vec![];
            let earlier = self.offers.get(&incoming[q]).map_or(&[][..], |offer| &offer.earlier);
            for (late, mailbox) in all.iter().filter(|(late, _)| *late < max_late && !is_stopped())
            {
                let with = |m: &u32| (late + 1, [&mailbox[..], &[(q, *m)]].concat());
                with_late.extend(earlier.iter().map(with));
            }

            let current = self.current(incoming[q]);
            for (_, mailbox) in all.iter_mut().filter(|_| current != 0) {
                mailbox.push((q, current));
            }
            all.append(&mut with_late);
        }

        all.sort_by_key(|(late, _)| *late);
        all.into_iter().map(|(_, mailbox)| mailbox).collect()
    }

    /// How many of `heard` count against the bound on late messages; 0 without a bound.
    pub(super) fn delayed(&self, incoming: &[u32], heard: &[Heard]) -> u8 {
        // A mailbox has at most `MAX_N` messages.
        self.extension.max_late().map_or(0, |_| self.late(incoming, heard).count() as u8)
    }

    /// `request` for a process that receives this many late messages.
    pub(super) fn counting(&self, request: Option<&Datum>, delayed: u8) -> Option<Datum> {
        let mut choices = Choices::of(request);
        choices.delayed = delayed;
        self.extension.request(0, &choices)
    }

    /// Makes the `requests` of a round say that `p` hears `heard`. The late messages are choices of
    /// their senders.
    pub(super) fn record(
        &self,
        messages: &Interner<Datum>,
        (k, p): (usize, usize),
        (incoming, heard): (&[u32], &[Heard]),
        requests: &mut [Option<Datum>],
    ) {
        let mut change = |q: usize, apply: &dyn Fn(&mut Choices)| {
            let mut choices = Choices::of(requests[q].as_ref());
            apply(&mut choices);
            requests[q] = self.extension.request(k, &choices);
        };

        change(p, &|choices| choices.delayed = self.delayed(incoming, heard));
        for (q, message) in self.late(incoming, heard) {
            let message = messages.value(message - 1);
            change(*q, &|choices| drop(choices.late.insert(Pid::new(p), message.clone())));
        }
    }
}
