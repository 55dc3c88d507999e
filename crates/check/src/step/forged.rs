//! What a process may hear where messages are forged.

use super::tailored::Tailored;
use super::{Setting, Situation, Stepper, subsets};
use crate::fault::{Heard, extremes};
use heardof_core::Datum;

/// The forged messages of one stepper, as message numbers + 1.
pub(super) struct Forgeries {
    /// For each round of the phase; empty until they are first asked for.
    enumerated: Vec<Vec<u32>>,
    pub(super) tailored: Tailored,
}

impl Forgeries {
    pub(super) fn new(set: &Setting<'_>) -> Forgeries {
        Forgeries { enumerated: vec![], tailored: Tailored::new(set) }
    }
}

impl Stepper<'_> {
    /// The processes that may be heard: those that have not halted, and those that follow no text.
    pub(crate) fn speaking(&self, s: &Situation) -> u64 {
        s.active | self.set.fault.byzantine
    }

    /// The sets SHO(p) that go with a set HO(p): everything as it was sent first.
    pub(crate) fn safes(&self, mask: u64) -> Vec<u64> {
        let fault = self.set.fault;
        let followers = mask & !fault.byzantine;
        if fault.alter == 0 {
            return vec![followers];
        }
        let mut altered: Vec<u64> =
            subsets(followers).filter(|set| set.count_ones() as usize <= fault.alter).collect();
        altered.sort_by_key(|set| (set.count_ones(), *set));
        altered.into_iter().map(|set| followers & !set).collect()
    }

    /// What `p` may find in its mailbox when it hears `mask`, of it `safe` as sent: one mailbox,
    /// or, where messages are forged or late, one for each way to do so. None where something is forged and
    /// nothing differs from what was sent.
    pub(crate) fn mailboxes(
        &mut self,
        p: usize,
        s: &Situation,
        local: u32,
        mask: u64,
        safe: u64,
    ) -> Vec<Vec<Heard>> {
        let incoming = s.incoming[p].clone();
        // The extension refuses late messages together with forged ones.
        if let Some(adversary) = self.situations.adversary.as_ref().filter(|_| mask == safe) {
            return adversary.mailboxes(&incoming, mask, &|| self.signals.stopped());
        }

        let mut all: Vec<Vec<Heard>> = vec![Vec::with_capacity(self.set.n)];
        for q in (0..self.set.n).filter(|q| mask >> q & 1 == 1) {
            if safe >> q & 1 == 1 {
                all.iter_mut()
                    .filter(|_| incoming[q] > 0)
                    .for_each(|mailbox| mailbox.push((q, incoming[q])));
                continue;
            }
            let forged = self.forged(p, s, local, incoming[q]);
            let with =
                |mailbox: &Vec<Heard>, m: &u32| mailbox.iter().copied().chain([(q, *m)]).collect();
            let going_on = |_: &&Vec<Heard>| !self.signals.stopped();
            all = all
                .iter()
                .take_while(going_on)
                .flat_map(|mailbox| forged.iter().map(move |m| with(mailbox, m)))
                .collect();
        }
        all
    }

    /// The numbers of the messages that `p` may hear in the state `local` instead of `sent`.
    fn forged(&mut self, p: usize, s: &Situation, local: u32, sent: u32) -> Vec<u32> {
        let incoming = &*s.incoming[p];
        let k = s.round % self.rounds;
        if self.forgeries.enumerated.is_empty() {
            let messages = &mut self.messages;
            let number = |values: &Vec<Datum>| {
                values.iter().map(|m| messages.number(m.clone()) + 1).collect()
            };
            self.forgeries.enumerated = self.set.fault.forgeries.iter().map(number).collect();
        }
        let mut all = s.signed_forgeries.map_or_else(
            || self.forgeries.enumerated[k].clone(),
            |list| self.situations.signed.lists.value(list).to_vec(),
        );
        for m in incoming {
            if *m > 0 && !all.contains(m) {
                all.push(*m);
            }
        }
        self.add_tailored(p, s, local, &mut all);
        let sorts = self.set.facts.extreme_sorts(k);
        if !sorts.is_empty() && s.signed_forgeries.is_none() {
            // Messages with a map or a string are in no enumeration. Another number would
            // invalidate a signature.
            let received = incoming
                .iter()
                .filter(|m| **m > 0)
                .map(|m| self.messages.value(m - 1).clone())
                .collect();
            for message in
                extremes::added(received, &self.set.machine.algorithm().rounds[k].message, sorts)
            {
                let m = self.messages.number(message) + 1;
                all.extend((!all.contains(&m)).then_some(m));
            }
        }
        all.retain(|m| *m != sent);
        all
    }

    /// How many pairs of HO(p) and SHO(p) there are for a process in a situation, if nothing
    /// restricts them.
    pub(crate) fn unrestricted_pairs(&mut self, p: usize, s: &Situation, local: u32) -> u128 {
        let fault = self.set.fault;
        if fault.is_benign() {
            return 1 << s.active.count_ones();
        }
        let incoming = s.incoming[p].clone();
        // For each number of altered messages.
        let mut pairs = vec![0u128; fault.alter + 1];
        pairs[0] = 1;
        let speaking = self.speaking(s);
        for q in (0..self.set.n).filter(|q| speaking >> q & 1 == 1) {
            let forgeable = !self.forged(p, s, local, incoming[q]).is_empty();
            let byzantine = fault.byzantine >> q & 1 == 1;
            for k in (0..pairs.len()).rev() {
                let altered = if k > 0 && forgeable && !byzantine { pairs[k - 1] } else { 0 };
                pairs[k] = pairs[k] * if byzantine && !forgeable { 1 } else { 2 } + altered;
            }
        }
        pairs.iter().sum()
    }
}
