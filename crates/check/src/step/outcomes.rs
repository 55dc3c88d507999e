//! The distinct outcomes of one process: its possible mailboxes, and the resulting states.
//!
//! Two tables: by the messages addressed to the process, and by what is actually heard (heard-of
//! sets that the algorithm cannot distinguish share it). Both hold the results of the
//! [representatives](super::locals) of local states. [`super::seats`] is the cache before them.

use super::{Clients, Draw, Draws, NOBODY, Next, Situation, Stepper, Summary, Viewed, subsets};
use crate::fault::Heard;
use crate::footprint::Dependence;
use crate::hash::FastMap;
use crate::injected_bug::{Bug, injected};
use crate::predicate::Rule;
use crate::work;
use heardof_core::ir::adversary::Choices;
use heardof_core::machine::{Moment, Stuck};
use heardof_core::mailbox::{Mailbox, Tape, Unread};
use heardof_core::typed::Effects;
use heardof_core::{Datum, Pid};
use std::rc::Rc;

/// A way to hear, and what it leads to.
#[derive(Clone, Debug)]
pub(crate) struct Choice {
    /// The heard-of set.
    pub mask: u64,
    /// Of it the senders whose message is heard as it was sent.
    pub safe: u64,
    /// The coin; `None` if the algorithm does not read it.
    pub coin: Option<bool>,
    /// The numbers of the possible next local states, one for each way to forge, to break ties (and
    /// to toss, if the coin is `None`); or [`STUCK`].
    pub outcomes: Vec<u32>,
    /// Why there is no next state. That matters only where the others hear what makes this heard-of
    /// set admissible.
    pub stuck: Option<Stuck>,
}

/// In the place of a next state, of a process by itself and in the system: there is none.
pub(crate) const STUCK: u32 = u32::MAX;

/// Choices that do not depend on what others hear: if one is stuck, its process is.
pub(crate) fn going_on(choices: &[Choice]) -> Result<(), Stuck> {
    choices.iter().find_map(|choice| choice.stuck.clone()).map_or(Ok(()), Err)
}

/// The results of `update`.
#[derive(Default)]
pub(super) struct Cache {
    /// On one mailbox.
    by_mailbox: FastMap<Vec<u32>, Updated>,
    /// On all mailboxes that the messages addressed to a process allow.
    by_messages: FastMap<Vec<u32>, Rc<Vec<u32>>>,
    /// Some state needs a request of the application.
    has_taken_request: bool,
}

/// The results of `update` on one mailbox.
#[derive(Clone)]
struct Updated {
    /// The next local states.
    locals: Rc<Vec<u32>>,
    /// No run has read the mailbox, so every other mailbox has the same results.
    ignores_mailbox: bool,
}

/// Runs of `update`: the next local state, and how ties were broken.
pub(crate) type Runs = Vec<(u32, Vec<usize>)>;

impl Stepper<'_> {
    /// The next local states of `p` when it hears `mask`, of it `safe` as sent: one for each way to
    /// forge the others, each coin (if `coin` is `None` and it asks) and each way to break ties.
    /// None at all: nothing can be heard instead of what was sent.
    fn updates(
        &mut self,
        p: Pid,
        s: &Situation,
        local: u32,
        (mask, safe): (u64, u64),
        coin: Option<bool>,
        apart: u64,
    ) -> Result<Option<Rc<Vec<u32>>>, Stuck> {
        self.signals.poll()?;
        let mailboxes = self.mailboxes(p.index(), s, local, mask, safe);
        if let [mailbox] = mailboxes.as_slice() {
            return Ok(Some(self.update(p, s, local, mailbox, coin, apart)?.locals));
        }
        let mut results = vec![];
        for mailbox in &mailboxes {
            results.extend_from_slice(&self.update(p, s, local, mailbox, coin, apart)?.locals);
        }
        Ok((!mailboxes.is_empty()).then(|| Rc::new(distinct(results))))
    }

    /// The next local states of `p` when it hears exactly these messages: one for each coin, each
    /// request and each way to break ties.
    fn update(
        &mut self,
        p: Pid,
        s: &Situation,
        local: u32,
        heard: &[Heard],
        coin: Option<bool>,
        apart: u64,
    ) -> Result<Updated, Stuck> {
        let dependence = self.dependences[s.round % self.rounds].update;
        let representative = self.locals.representative(dependence.fields, local);
        let mut key = self.mailbox_key((p, representative), s, heard, coin, apart, dependence)?;
        if let Some(adversary) = &self.situations.adversary {
            key.push(adversary.delayed(&s.incoming[p.index()], heard).into());
        }
        let mut updated = match self.updates.by_mailbox.get(&key) {
            Some(found) => found.clone(),
            None => {
                let updated = self.evaluate_update(p, s, representative, heard, coin)?;
                self.updates.by_mailbox.insert(key, updated.clone());
                updated
            }
        };

        if representative != local {
            self.signals.spend(work::PATCH * updated.locals.len() as u64);
            let patched = |next: &u32| self.locals.patched(local, dependence.fields, *next);
            updated.locals = Rc::new(distinct(updated.locals.iter().map(patched).collect()));
        }
        Ok(updated)
    }

    /// The same without the cache.
    fn evaluate_update(
        &mut self,
        p: Pid,
        s: &Situation,
        local: u32,
        heard: &[Heard],
        coin: Option<bool>,
    ) -> Result<Updated, Stuck> {
        let mut results = vec![];
        let draws = s.draws[p.index()];
        let effects = self.dependences[s.round % self.rounds].update.effects;
        let reads_request = effects.contains(Effects::REQUEST);
        let mut ignores_mailbox = true;
        // For each side of the coin: `update` has run with it, and another request cannot change
        // the result.
        let mut is_covered = [false; 2];
        for request in 0..=self.set.requests.len() {
            for toss in [false, true] {
                let draw = Draw { coin: toss, request };
                if coin.is_some_and(|c| c != toss)
                    || !draws.contains(draw) && !injected(Bug::TwoCoins)
                {
                    continue;
                }
                if is_covered[usize::from(toss)] {
                    continue;
                }
                let (runs, drew, unread) = self.observed_runs(p, s, local, heard, draw)?;
                ignores_mailbox &= unread.mailbox;
                // Whether an operation was requested depends on the request, be it read or not.
                let starts = |(next, _): &(u32, _)| Clients::has_start(self, local, *next);
                if (!reads_request || unread.request) && !runs.iter().any(starts) {
                    is_covered[usize::from(toss)] = true;
                    is_covered[usize::from(!toss)] |= !drew;
                }
                if request > 0 && !self.updates.has_taken_request {
                    let is_asked =
                        Choices::of(Some(&self.set.requests[request - 1])).request.is_some();
                    self.updates.has_taken_request =
                        is_asked && runs.iter().any(|(next, _)| !results.contains(next));
                }
                results.extend(runs.into_iter().map(|(local, _)| local));
                if !drew && coin.is_none() {
                    break;
                }
            }
        }
        Ok(Updated { locals: Rc::new(distinct(results)), ignores_mailbox })
    }

    /// Whether a request of the application has led to a state that its round does not reach
    /// without one.
    pub(crate) fn has_taken_request(&self) -> bool {
        self.updates.has_taken_request
    }

    /// Every run of `update` with these messages, this coin and this request: the next local state
    /// and how ties were broken; and whether the coin was looked at.
    pub(crate) fn runs(
        &mut self,
        p: Pid,
        s: &Situation,
        local: u32,
        heard: &[Heard],
        draw: Draw,
    ) -> Result<(Runs, bool), Stuck> {
        self.observed_runs(p, s, local, heard, draw).map(|(runs, drew, _)| (runs, drew))
    }

    /// The same, and what none of the runs has read.
    fn observed_runs(
        &mut self,
        p: Pid,
        s: &Situation,
        local: u32,
        heard: &[Heard],
        draw: Draw,
    ) -> Result<(Runs, bool, Unread), Stuck> {
        let mut unread = Unread::default();
        (unread.mailbox, unread.request) =
            (self.set.facts.shares_results, self.set.facts.shares_results);
        let mut mailbox: Mailbox<Datum> =
            heard.iter().map(|(q, m)| (Pid::new(*q), self.messages.value(m - 1).clone())).collect();
        let counting = self.situations.adversary.as_ref().and_then(|adversary| {
            let delayed = adversary.delayed(&s.incoming[p.index()], heard);
            let request = draw.request.checked_sub(1).map(|k| &self.set.requests[k]);
            (delayed > 0).then(|| adversary.counting(request, delayed))?
        });

        let (mut results, mut drew, mut script) = (vec![], false, Some(vec![]));
        while let Some(next) = script {
            self.signals.poll()?;
            let tape = Tape::new(next);
            let moment = self.moment(p, s.round, draw)?;
            let moment = Moment { request: counting.as_ref().or(moment.request), ..moment };
            mailbox = mailbox.with_ties(tape.clone());
            let state = self.set.machine.update(
                s.round % self.rounds,
                self.locals.value(local),
                &mailbox,
                &moment,
            )?;
            drew |= moment.drew.get();
            unread.mailbox &= tape.unread().mailbox;
            let is_read = !tape.unread().request || self.may_send_call(s.round);
            unread.request &= !is_read;

            let mut next = self.locals.number_near(Some(local), state);
            next = Clients::marked(self, (local, next), &moment, &mailbox, is_read);
            results.push((next, tape.script()));
            script = tape.next_script();
        }
        Ok((results, drew, unread))
    }

    /// Whether a request may start a call of a client by changing only what is sent.
    fn may_send_call(&self, round: usize) -> bool {
        self.clients.is_some()
            && self.dependences[round % self.rounds].send.effects.contains(Effects::REQUEST)
    }

    /// Calls that a function with this dependence cannot tell apart have the same key.
    pub(super) fn mailbox_key(
        &mut self,
        (p, local): (Pid, u32),
        s: &Situation,
        heard: &[Heard],
        coin: Option<bool>,
        apart: u64,
        dependence: Dependence,
    ) -> Result<Vec<u32>, Stuck> {
        let epoch = self.epoch(s.round, dependence)?;
        let is_named = apart >> p.index() & 1 == 1 && dependence.reads_identity();
        let name = if is_named { p.index() as u32 } else { NOBODY };
        let toss = coin.map_or(2, u32::from);

        let mut key = Vec::with_capacity(heard.len() + 9);
        key.extend([epoch as u32, name, local, toss]);
        let Draws(draws) = s.draws[p.index()];
        if draws != Draws::ALL.0 {
            key[3] += 3;
            key.extend([draws as u32, (draws >> 32) as u32]);
        }
        let start = key.len();
        for (q, m) in heard {
            let known = apart >> q & 1 == 1 || (*q == p.index() && self.set.facts.knows_itself());
            key.push(if known { (*q as u32 + 1) << 24 | m } else { *m });
        }
        key[start..].sort_unstable();
        Ok(key)
    }

    /// What `p` may do under the heard-of sets that a rule on single processes admits.
    pub(crate) fn next_locals(
        &mut self,
        p: Pid,
        s: &Situation,
        proc: u32,
        rule: &Rule,
        rule_number: u32,
        view: &Viewed<'_>,
    ) -> Result<Next, Stuck> {
        if rule.is_trivial() {
            let Updated { locals, ignores_mailbox } = self.unrestricted(p, s, self.now(proc))?;
            // There are at most 3^n.
            let pairs = self.unrestricted_pairs(p.index(), s, self.now(proc)) as u32;
            let summary = Summary::Assignments(pairs);
            return Ok(Next { summary, locals, is_deaf: ignores_mailbox });
        }

        let choices = self.choices(p, s, proc, rule, rule_number, view)?;
        going_on(&choices)?;
        let locals = distinct(choices.iter().flat_map(|c| c.outcomes.iter().copied()).collect());
        // Coins aside: the choices for one heard-of set follow each other.
        let sets = choices.chunk_by(|a, b| (a.mask, a.safe) == (b.mask, b.safe)).count();
        let summary = Summary::Assignments(sets as u32);
        Ok(Next { summary, locals: Rc::new(locals), is_deaf: false })
    }

    /// The next local states of `p` under any heard-of set.
    fn unrestricted(&mut self, p: Pid, s: &Situation, local: u32) -> Result<Updated, Stuck> {
        let apart = self.told_apart(s.round)?;
        let alone = self.update(p, s, local, &[], None, apart)?;
        if alone.ignores_mailbox {
            return Ok(alone);
        }
        // A message may be made up in the name of a silent process, but not of a halted one.
        let is_silent = |q: &usize| {
            !self.set.fault.is_benign()
                && self.speaking(s) >> q & 1 == 1
                && s.incoming[p.index()][*q] == 0
        };
        let silent = (0..self.set.n).filter(is_silent).fold(0u64, |mask, q| mask | 1 << q);
        let sent: Vec<Heard> =
            s.incoming[p.index()].iter().copied().enumerate().filter(|(_, m)| *m > 0).collect();
        // Forged messages depend on more than `update` does.
        let dependence = if self.set.fault.is_benign() {
            self.dependences[s.round % self.rounds].update
        } else {
            Dependence::EVERYTHING
        };
        let mut key = self.mailbox_key((p, local), s, &sent, None, apart, dependence)?;
        key.extend([silent.count_ones(), (silent & apart) as u32, s.signed_forgeries.unwrap_or(0)]);
        if let Some(found) = self.updates.by_messages.get(&key) {
            return Ok(Updated { locals: found.clone(), ignores_mailbox: false });
        }
        let mut locals = vec![];
        for mask in self.distinct_masks(p, s, apart) {
            for safe in self.safes(mask) {
                let found = self.updates(p, s, local, (mask, safe), None, apart)?;
                found.iter().for_each(|found| locals.extend_from_slice(found));
            }
        }
        let locals = Rc::new(distinct(locals));
        self.updates.by_messages.insert(key, locals.clone());
        Ok(Updated { locals, ignores_mailbox: false })
    }

    /// Heard-of sets that lead to every distinct mailbox: of interchangeable senders of the same
    /// message only how many are heard matters.
    fn distinct_masks(&self, p: Pid, s: &Situation, apart: u64) -> Vec<u64> {
        let mut groups: Vec<(u64, u32, Vec<usize>)> = vec![];
        let fault = self.set.fault;
        for q in (0..self.set.n).filter(|q| self.speaking(s) >> q & 1 == 1) {
            let m = s.incoming[p.index()][q];
            let own = q == p.index() && self.set.facts.knows_itself();
            let byzantine = fault.byzantine >> q & 1 == 1;
            let anonymous = if byzantine { u64::MAX } else { 0 };
            let name = if apart >> q & 1 == 1 || own { q as u64 + 1 } else { anonymous };
            match groups.iter_mut().find(|(n, msg, _)| (*n, *msg) == (name, m)) {
                Some((_, _, members)) => members.push(q),
                None if m > 0 || byzantine || fault.alter > 0 => groups.push((name, m, vec![q])),
                None => {}
            }
        }
        let mut masks = vec![0];
        for (_, _, members) in groups {
            let prefixes: Vec<u64> =
                (0..=members.len()).map(|k| members[..k].iter().map(|q| 1 << q).sum()).collect();
            masks = masks.iter().flat_map(|m| prefixes.iter().map(move |p| m | p)).collect();
        }
        masks
    }

    /// Every admitted way for `p` to hear, and what it leads to.
    pub(crate) fn choices(
        &mut self,
        p: Pid,
        s: &Situation,
        proc: u32,
        rule: &Rule,
        rule_number: u32,
        view: &Viewed<'_>,
    ) -> Result<Rc<Vec<Choice>>, Stuck> {
        let local = self.now(proc);
        let pair = |high: u32, low: u32| u64::from(high) << 32 | u64::from(low);
        let key = [
            pair(rule_number, s.round as u32),
            pair(p.index() as u32, local),
            pair(s.active as u32, s.kernel as u32),
            u64::from(s.incoming_numbers[p.index()]),
            s.draws[p.index()].0,
        ];
        if let Some(found) = self.all_choices.get(&key).filter(|_| !rule.reads_state) {
            return Ok(found.clone());
        }
        let coins: &[Option<bool>] = if rule.coins { &[Some(false), Some(true)] } else { &[None] };
        let draws = s.draws[p.index()];
        let coins: Vec<Option<bool>> = coins
            .iter()
            .copied()
            .filter(|coin| coin.is_none_or(|coin| draws.tosses(coin) || injected(Bug::TwoCoins)))
            .collect();
        let mut choices = vec![];
        for mask in subsets(self.speaking(s)) {
            self.signals.poll()?;
            for safe in self.safes(mask) {
                for coin in coins.iter().copied() {
                    choices.extend(self.choice(
                        p,
                        s,
                        local,
                        (mask, safe),
                        coin,
                        rule,
                        rule_number,
                        view,
                    )?);
                }
            }
        }
        let choices = Rc::new(choices);
        if !rule.reads_state {
            self.all_choices.insert(key, choices.clone());
        }
        Ok(choices)
    }

    /// One of the [`choices`](Self::choices) of `p` in the local state `local`; `None` if the rule
    /// or the fault model excludes it. Random walks call this for single heard-of sets.
    #[expect(
        clippy::too_many_arguments,
        reason = "a process, what it hears and its coin, in a situation and under a rule"
    )]
    pub(crate) fn choice(
        &mut self,
        p: Pid,
        s: &Situation,
        local: u32,
        (mask, safe): (u64, u64),
        coin: Option<bool>,
        rule: &Rule,
        rule_number: u32,
        view: &Viewed<'_>,
    ) -> Result<Option<Choice>, Stuck> {
        if !self.admitted(p, s, (mask, safe), coin, rule, rule_number, view)? {
            return Ok(None);
        }
        let apart = self.told_apart(s.round)?;
        Ok(match self.updates(p, s, local, (mask, safe), coin, apart) {
            Ok(found) => found.map(|found| Choice {
                mask,
                safe,
                coin,
                outcomes: found.to_vec(),
                stuck: None,
            }),
            Err(why) => Some(Choice { mask, safe, coin, outcomes: vec![STUCK], stuck: Some(why) }),
        })
    }

    #[expect(
        clippy::too_many_arguments,
        reason = "a condition on a process, what it hears and its coin, in a situation"
    )]
    fn admitted(
        &mut self,
        p: Pid,
        s: &Situation,
        (mask, safe): (u64, u64),
        coin: Option<bool>,
        rule: &Rule,
        number: u32,
        view: &Viewed<'_>,
    ) -> Result<bool, Stuck> {
        let pair = |high: u64, low: u64| (high << 16 | low) as u32;
        let who = pair(p.index() as u64, coin.map_or(2, u64::from));
        let words = [number, s.round as u32, who, pair(s.active, s.kernel), pair(mask, safe)];
        let known = self.admitted.get(&words).copied();
        if known == Some(false) || (known == Some(true) && !rule.reads_state) {
            return Ok(known == Some(true));
        }

        self.signals.spend(work::FRAGMENT * rule.conditions_on_one());
        let heard = view.heard(s, &|_| (mask, safe), &|_| coin == Some(true), &self.set);
        let admits = |of_state| rule.admits_one(self.set.text, view.with(&heard), p, of_state);
        let admitted = match known {
            Some(admitted) => admitted,
            None => admits(false)? && (!rule.is_bound() || admits(true)?),
        };
        self.admitted.insert(words, admitted);
        Ok(admitted && (!rule.reads_state || admits(true)?))
    }
}

/// Sorted, without repeats.
pub(crate) fn distinct<T: Ord>(mut numbers: Vec<T>) -> Vec<T> {
    numbers.sort_unstable();
    numbers.dedup();
    numbers
}
