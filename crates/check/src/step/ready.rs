//! The heard-of sets on which `ready` keeps one process in its round.
//!
//! Example: with three processes that broadcast, a `ready` that waits for a majority blocks on the
//! empty set and on the three singletons.

use super::{Draw, Situation, Stepper, subsets};
use crate::fault::Heard;
use crate::hash::FastMap;
use heardof_core::machine::Stuck;
use heardof_core::mailbox::{Mailbox, Tape};
use heardof_core::typed::Effects;
use heardof_core::{Datum, Pid, Progress};
use std::rc::Rc;

/// A heard-of set, the senders in it whose messages are not forged, and a coin.
type Hearing = (u64, u64, bool);

/// Results of `ready`.
#[derive(Default)]
pub(super) struct Cache {
    /// For a process, its state and the messages addressed to it: the sorted hearings on which it
    /// blocks.
    by_process: FastMap<[u64; 4], Rc<Vec<Hearing>>>,
    /// For a mailbox and a draw: how many processes must be heard before the process may leave.
    by_mailbox: FastMap<Vec<u32>, usize>,
}

impl Stepper<'_> {
    /// The hearings on which `p` blocks for some request, some tie or some forged messages.
    pub(crate) fn blocking(
        &mut self,
        p: Pid,
        s: &Situation,
        local: u32,
    ) -> Result<Rc<Vec<Hearing>>, Stuck> {
        self.signals.poll()?;
        let dependence = self.dependences[s.round % self.rounds].ready;
        // Forged messages are tailored to the whole state of their receiver.
        let local = match self.set.fault.is_benign() {
            true => self.locals.representative(dependence.fields, local),
            false => local,
        };
        let draws = s.draws[p.index()];
        let messages = u64::from(s.incoming_numbers[p.index()]);
        let key = [
            (s.round as u64) << 32 | p.index() as u64,
            u64::from(local) << 32 | messages,
            s.active,
            draws.0,
        ];
        if let Some(found) = self.waiting.by_process.get(&key) {
            return Ok(found.clone());
        }
        let all = (0..=self.set.requests.len())
            .flat_map(|request| [false, true].map(|coin| Draw { coin, request }));
        let mut possible: Vec<Draw> = all.filter(|draw| draws.contains(*draw)).collect();
        if !dependence.effects.contains(Effects::REQUEST) {
            let with = |coin| possible.iter().find(|draw| draw.coin == coin).copied();
            possible = [false, true].into_iter().filter_map(with).collect();
        }
        let mut hearings = vec![];
        for mask in subsets(self.speaking(s)) {
            let present = (mask | 1 << p.index()).count_ones() as usize;
            for safe in self.safes(mask) {
                self.signals.poll()?;
                for mailbox in self.mailboxes(p.index(), s, local, mask, safe) {
                    for draw in &possible {
                        if self.needed(p, s, local, &mailbox, *draw)? > present {
                            hearings.push((mask, safe, draw.coin));
                        }
                    }
                }
            }
        }
        let hearings = Rc::new(super::distinct(hearings));
        self.waiting.by_process.insert(key, hearings.clone());
        Ok(hearings)
    }

    /// How many processes have to be in the round before `p` may leave it with these messages;
    /// `usize::MAX` if it blocks.
    fn needed(
        &mut self,
        p: Pid,
        s: &Situation,
        local: u32,
        heard: &[Heard],
        draw: Draw,
    ) -> Result<usize, Stuck> {
        let apart = self.told_apart(s.round)?;
        let dependence = self.dependences[s.round % self.rounds].ready;
        let coin = dependence.effects.contains(Effects::COIN).then_some(draw.coin);
        let mut key = self.mailbox_key((p, local), s, heard, coin, apart, dependence)?;
        key.push(draw.request as u32);
        if let Some(found) = self.waiting.by_mailbox.get(&key) {
            return Ok(*found);
        }
        let mut mailbox: Mailbox<Datum> =
            heard.iter().map(|(q, m)| (Pid::new(*q), self.messages.value(m - 1).clone())).collect();

        // The key omits who has sent which message, so the result must cover every tie.
        let mut needed = 0;
        let mut script = Some(vec![]);
        while let Some(next) = script {
            self.signals.poll()?;
            let tape = Tape::new(next);
            mailbox = mailbox.with_ties(tape.clone());
            let moment = self.moment(p, s.round, draw)?;
            let state = self.locals.value(local);
            let progress =
                self.set.machine.ready(s.round % self.rounds, state, &mailbox, &moment)?;

            needed = needed.max(match progress {
                Progress::Block => usize::MAX,
                // A process that has all n messages leaves the round at once.
                Progress::Sync(processes) if heard.len() < self.set.n => processes,
                Progress::Sync(_) | Progress::GoAhead | Progress::Deadline => 0,
            });
            script = tape.next_script();
        }
        self.waiting.by_mailbox.insert(key, needed);
        Ok(needed)
    }
}
