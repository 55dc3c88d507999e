//! What the successors of a state depend on besides its local states: the active processes, the
//! messages sent, the kernel.
//!
//! Many states send the same messages. What a situation means for each process is numbered once, so
//! that outcomes can be looked up; the messages are listed only if they are not. A state finds its
//! situation by a row of its own, one word for what each process sends. Where coins or requests
//! decide what is sent, a state has several.
//!
//! Worked example: in LastVoting's second round only the coordinator sends, so the thousands of
//! states with the same vote are in one situation, whatever the estimates and timestamps of the
//! others are.

use super::draw::{Draws, Sent};
use super::offers::Adversary;
use super::signed::SignedForgeries;
use super::{Setting, Stepper, StuckAt};
use crate::fault::signed::TooMany;
use crate::hash::{FastMap, Interner, States};
use crate::options::MAX_N;
use crate::predicate::{Disturbance, View, set_of};
use crate::work;
use heardof_core::heard_of::HeardOfData;
use heardof_core::machine::Stuck;
use heardof_core::system::SystemData;
use heardof_core::{Datum, Pid};
use std::rc::Rc;

/// Situations remembered at a time; when there are more, all are forgotten: they are worked out
/// again as they come up.
const REMEMBERED: usize = 1 << 18;

/// Situations whose messages stay listed.
const LISTED: usize = 1 << 8;

/// A situation as numbers. They are valid until [`Stepper::inboxes`] is called again.
#[derive(Clone, Copy, Default)]
pub(crate) struct Inboxes {
    /// For each process the number of its *inbox*: all that its own outcomes depend on.
    pub numbers: [u32; MAX_N],
    /// The round, from 0.
    pub round: usize,
    /// The round of the phase.
    pub step: usize,
    /// The processes that follow the text and have not halted.
    pub active: u64,
    /// The kernel of earlier rounds.
    pub kernel: u64,
    /// What the round shares with those in which `update` and `ready` have the same results.
    pub(super) epoch: u32,
    /// The processes for which the messages matter only if their `update` reads them.
    pub(super) may_be_deaf: u64,
    situation: usize,
}

/// Everything about a row, but for its local states, that its successors depend on.
pub(crate) struct Situation {
    /// The round, from 0.
    pub round: usize,
    /// The processes that follow the text and have not halted.
    pub active: u64,
    /// The kernel of earlier rounds.
    pub kernel: u64,
    /// For each process, what each other sends it: message number + 1, or 0. With late
    /// messages it may be an [offer](super::offers).
    pub incoming: Vec<Rc<[u32]>>,
    /// For each process, a number that identifies its list together with `signed_forgeries`.
    pub incoming_numbers: Vec<u32>,
    /// The number of the list of forgeries, if the messages of the round have signatures.
    pub signed_forgeries: Option<u32>,
    /// For each process, the coins and requests with which it sends this.
    pub draws: Vec<Draws>,
}

/// Why a row has no situation.
#[derive(Debug)]
pub(crate) enum Obstacle {
    /// A function of a process is stuck.
    Stuck(StuckAt),
    /// The signatures that exist, or late messages, give too many forged messages or mailboxes: at
    /// least this many.
    Forgeries(u128),
}

impl From<StuckAt> for Obstacle {
    fn from(at: StuckAt) -> Self {
        Obstacle::Stuck(at)
    }
}

/// The situations seen so far.
pub(super) struct Situations {
    /// What a process sends.
    sent: Interner<Sent>,
    /// By epoch and name, then by class of local states: what it sends, as a word; 0: not known
    /// yet.
    words: Vec<Vec<u32>>,
    /// For each process: the last round and process number, and their word.
    last_words: [(u32, u32, u32); MAX_N],
    /// What a process may send, as words, where that is left to its coin or request.
    several: Vec<Rc<[u32]>>,
    /// What a process is sent by each, and the list of forgeries.
    incoming: States,
    inboxes: Interner<[u32; 5]>,
    /// A row for each situation: the words of the processes, the round, the kernel, and with
    /// signatures the list of forgeries plus one.
    keys: States,
    /// For each situation, the inboxes of its processes.
    numbers: Vec<u32>,
    last: Option<Inboxes>,
    /// A direct-mapped cache by the number of the situation.
    listed: Vec<Option<(usize, Rc<Situation>)>>,
    key: Vec<u32>,
    limit: usize,
    pub(super) signed: SignedForgeries,
    /// `None` unless messages may be late or processes may restart.
    pub(super) adversary: Option<Adversary>,
    /// By a word and a restriction of the adversary: the word of what remains.
    restricted: FastMap<(u32, Disturbance), u32>,
    /// The same by the number of late messages that are left.
    bounded: FastMap<(u32, usize), u32>,
}

/// The word of a process that sends nothing by the text: halted or Byzantine; what others send has
/// the words from 2 on.
const HALTED: u32 = 1;

/// What is set in the word of a process that may send several things; the rest is their number.
const SEVERAL: u32 = 1 << 31;

impl Situations {
    /// None yet.
    pub(super) fn new(set: &Setting<'_>) -> Self {
        let width = set.n + 2;
        let signed = SignedForgeries::new(set);
        let key_width = width + usize::from(!signed.rounds.is_empty());
        Situations {
            sent: Interner::default(),
            words: vec![],
            last_words: [(0, 0, 0); MAX_N],
            several: vec![],
            incoming: States::new(width - 1),
            inboxes: Interner::default(),
            keys: States::new(key_width),
            numbers: vec![],
            last: None,
            listed: vec![None; LISTED],
            key: vec![0; key_width],
            limit: REMEMBERED,
            signed,
            adversary: Adversary::new(set),
            restricted: FastMap::default(),
            bounded: FastMap::default(),
        }
    }

    /// All that a process with this word may send; `None` if it has halted.
    pub(super) fn sendings(&self, word: u32) -> Option<Vec<Sent>> {
        let sent = |word: &u32| self.sent.value(word - 2).clone();
        match word {
            HALTED => None,
            _ if word & SEVERAL == 0 => Some(vec![sent(&word)]),
            _ => Some(self.several[(word & !SEVERAL) as usize].iter().map(sent).collect()),
        }
    }

    /// The number of what a process is sent by each, without forgeries.
    pub(super) fn list_number(&mut self, incoming: &[u32]) -> u32 {
        let mut list = [0; MAX_N + 1];
        list[..incoming.len()].copy_from_slice(incoming);
        self.incoming.insert(&list[..=incoming.len()]).0 as u32
    }

    /// The word of a process without what `disturbance` excludes.
    fn restrict(&mut self, word: u32, disturbance: Disturbance, requests: &[Datum]) -> u32 {
        use Disturbance::{Any, Calm, LateMessages, Restarts, WithoutRequests};
        if word == HALTED {
            return word;
        }

        *self.restricted.entry((word, disturbance)).or_insert_with(|| {
            let (messages, Draws(draws)) = self.sent.value(word - 2);
            let messages = match (&self.adversary, disturbance) {
                (Some(adversary), Restarts | Calm) => {
                    messages.iter().map(|message| adversary.current(*message)).collect()
                }
                _ => messages.clone(),
            };
            let Draws(allowed) = match disturbance {
                Any | Restarts => Draws::ALL,
                Calm | LateMessages => Draws::unless(requests, |choices| choices.restarts),
                WithoutRequests => Draws::unless(requests, |choices| choices.request.is_some()),
            };
            2 + self.sent.number((messages, Draws(draws & allowed)))
        })
    }

    /// The word of a process in a run that may have only `budget` more late messages.
    fn bound(&mut self, word: u32, budget: usize, messages: &mut Interner<Datum>) -> u32 {
        let Some(adversary) = self.adversary.as_mut().filter(|_| word != HALTED) else {
            return word;
        };

        *self.bounded.entry((word, budget)).or_insert_with(|| {
            let (sent, draws) = self.sent.value(word - 2).clone();
            let sent = sent.iter().map(|offer| adversary.bounded(messages, *offer, budget));
            2 + self.sent.number((sent.collect(), draws))
        })
    }

    /// What each of `n` processes sends to `p` in a situation, then its list of forgeries plus one.
    fn messages_to(&self, situation: usize, n: usize, p: usize) -> [u32; MAX_N + 1] {
        let key = self.keys.row(situation);
        let mut messages = [0; MAX_N + 1];
        for (message, word) in messages.iter_mut().zip(&key[..n]) {
            *message = if *word == HALTED { 0 } else { self.sent.value(word - 2).0[p] };
        }
        messages[n] = key.get(n + 2).copied().unwrap_or(0);
        messages
    }

    /// The draws with which `p` sends its messages in a situation.
    fn draws(&self, situation: usize, p: usize) -> Draws {
        match self.keys.row(situation)[p] {
            HALTED => Draws::ALL,
            word => self.sent.value(word - 2).1,
        }
    }

    /// Numbers the inboxes of the next situation. Unless `are_named`, processes with the same
    /// messages share their inbox.
    fn add(&mut self, at: &Inboxes, n: usize, are_named: bool) {
        for p in 0..n {
            let messages = self.messages_to(at.situation, n, p);
            let (list, _) = self.incoming.insert(&messages[..=n]);
            let Draws(draws) = self.draws(at.situation, p);
            let processes = at.active << 16 | at.kernel;
            let name = if are_named { p } else { n };
            let place = u64::from(at.epoch) * (n as u64 + 1) + name as u64;
            let inbox = [place, processes, list as u64, draws >> 32, draws];
            self.numbers.push(self.inboxes.number(inbox.map(|word| word as u32)));
        }
    }
}

impl Stepper<'_> {
    fn is_halted(&mut self, local: u32) -> Result<bool, Stuck> {
        let k = local as usize;
        if self.halted.len() <= k {
            self.halted.resize(k + 1, None);
        }
        if let Some(halted) = self.halted[k] {
            return Ok(halted);
        }
        let halted = self.set.machine.halted(self.locals.value(local))?;
        self.halted[k] = Some(halted);
        Ok(halted)
    }

    /// The processes of a row that follow the text and have not halted.
    pub(crate) fn active(&mut self, row: &[u32]) -> Result<u64, Stuck> {
        let mut mask = 0;
        let follow = |p: &usize| self.set.fault.byzantine >> p & 1 == 0;
        for (p, proc) in row[..self.set.n].iter().enumerate().filter(|(p, _)| follow(p)) {
            if !self.is_halted(self.now(*proc))? {
                mask |= 1 << p;
            }
        }
        Ok(mask)
    }

    /// What `p` sends in this local state, as a word: [`HALTED`], 2 + the number of what it sends
    /// to each, or [`SEVERAL`] of these.
    pub(super) fn word(&mut self, p: Pid, round: usize, local: u32) -> Result<u32, Stuck> {
        let dependence = self.dependences[round % self.rounds].send;
        // A message may be addressed to `ctx.id()`, so senders are not interchangeable if the
        // algorithm reads the id.
        let apart = self.told_apart(round)?;
        let is_named = dependence.reads_identity()
            && (self.set.facts.knows_itself() || apart >> p.index() & 1 == 1);
        let name = if is_named { p.index() } else { self.set.n };

        // A process that has halted needs no coordinator.
        let epoch = match self.epoch(round, dependence) {
            Ok(epoch) => epoch,
            Err(why) => return if self.is_halted(local)? { Ok(HALTED) } else { Err(why) },
        };
        let table = epoch * (self.set.n + 1) + name;
        let class = self.locals.class(dependence.fields, local) as usize;
        if let Some(word) =
            self.situations.words.get(table).and_then(|t| t.get(class)).filter(|word| **word > 0)
        {
            return Ok(*word);
        }

        let word = if self.is_halted(local)? { HALTED } else { self.send(p, round, local)? };
        let words = &mut self.situations.words;
        if words.len() <= table {
            words.resize(table + 1, vec![]);
        }
        if words[table].len() <= class {
            words[table].resize(class + 1, 0);
        }
        words[table][class] = word;
        Ok(word)
    }

    /// The word of a process that has not halted.
    fn send(&mut self, p: Pid, round: usize, local: u32) -> Result<u32, Stuck> {
        let sends = self.sends(p, round, local)?;
        let Situations { sent, several, .. } = &mut self.situations;
        let words: Vec<u32> = sends.into_iter().map(|way| 2 + sent.number(way)).collect();
        if let [word] = words.as_slice() {
            return Ok(*word);
        }
        several.push(words.into());
        Ok(SEVERAL | (several.len() - 1) as u32)
    }

    /// What the successors of `row` depend on, and in how many ways its processes may send: `way`
    /// is below this number, and 0 is the only one where nothing that is sent depends on coins or
    /// requests.
    pub(crate) fn situation(
        &mut self,
        row: &[u32],
        way: usize,
        disturbance: Disturbance,
    ) -> Result<(Rc<Situation>, usize), Obstacle> {
        let (at, ways) = self.inboxes(row, way, disturbance)?;
        Ok((self.listed(&at), ways))
    }

    /// The same as numbers.
    #[inline]
    pub(crate) fn inboxes(
        &mut self,
        row: &[u32],
        way: usize,
        disturbance: Disturbance,
    ) -> Result<(Inboxes, usize), Obstacle> {
        let (round, n) = (self.round(row), self.set.n);
        self.told_apart(round).map_err(|why| StuckAt { process: Pid::new(0), why })?;

        let (left, barred, budget) = match self.is_disturbed() {
            true => (self.remaining(row, disturbance), self.barred(row), self.budget(row)),
            false => (disturbance, 0, None),
        };

        let (mut ways, mut rest) = (1usize, way);
        let mut is_last = true;
        let mut put = |situations: &mut Situations, place: usize, word: u32| {
            is_last &= std::mem::replace(&mut situations.key[place], word) == word;
        };
        // After an error the key is that of no situation.
        let last = self.situations.last.take();
        for (p, proc) in row[..n].iter().copied().enumerate() {
            let mut word = match self.situations.last_words[p] {
                _ if self.set.fault.byzantine >> p & 1 == 1 => HALTED,
                (then, same, word @ 1..) if (then, same) == (row[n], proc) => word,
                _ => {
                    let process = Pid::new(p);
                    let word = self.word(process, round, self.now(proc));
                    let word = word.map_err(|why| StuckAt { process, why })?;
                    self.situations.last_words[p] = (row[n], proc, word);
                    word
                }
            };
            if word & SEVERAL != 0 {
                let words = &self.situations.several[(word & !SEVERAL) as usize];
                word = words[rest % words.len()];
                (ways, rest) = (words.len().saturating_mul(ways), rest / words.len());
            }
            if left != Disturbance::Any {
                word = self.situations.restrict(word, left, self.set.requests);
            }
            if barred >> p & 1 == 1 {
                word = self.situations.restrict(word, Disturbance::LateMessages, self.set.requests);
            }
            if let Some(budget) = budget {
                word = self.situations.bound(word, budget, &mut self.messages);
            }
            put(&mut self.situations, p, word);
        }

        let kernel = self.kernel(row);
        put(&mut self.situations, n, round as u32);
        put(&mut self.situations, n + 1, kernel as u32);
        if !self.situations.signed.rounds.is_empty() {
            let forgeries =
                self.signed_forgeries(row).map_err(|TooMany(count)| Obstacle::Forgeries(count))?;
            put(&mut self.situations, n + 2, forgeries.map_or(0, |list| list + 1));
        }

        let at = match last {
            Some(last) if is_last => last,
            _ => self.look_up(round, kernel, last.filter(|last| last.round == round)),
        };
        if let Some(adversary) =
            self.situations.adversary.as_ref().filter(|_| !is_last || last.is_none())
        {
            let excess =
                |p| adversary.excess(&self.situations.messages_to(at.situation, n, p)[..n]);
            (0..n).find_map(excess).map_or(Ok(()), |count| Err(Obstacle::Forgeries(count)))?;
        }

        self.situations.last = Some(at);
        Ok((at, ways))
    }

    /// The situation of the current key. `other` is one of the same round.
    fn look_up(&mut self, round: usize, kernel: u64, other: Option<Inboxes>) -> Inboxes {
        if self.situations.keys.len() >= self.situations.limit {
            self.forget_situations();
        }
        let step = other.map_or_else(|| round % self.rounds, |other| other.step);
        let dependence = self.seat_dependence(step);
        let epoch = other.map_or_else(
            // If there is no coordinator, all processes have halted and have no outcomes.
            || self.epoch(round, dependence).unwrap_or(round) as u32,
            |other| other.epoch,
        );

        let (known, n) = (&mut self.situations, self.set.n);
        let (situation, is_new) = known.keys.insert(&known.key);
        let active = (0..n).filter(|p| known.key[*p] != HALTED).map(|p| 1 << p).sum();

        let is_plain =
            self.set.fault.is_benign() && self.set.facts.ready_may_panic >> step & 1 == 0;
        let is_free = |p: &usize| is_plain && known.draws(situation, *p) == Draws::ALL;
        let may_be_deaf = (0..n).filter(is_free).map(|p| 1 << p).sum();

        let numbers = [0; MAX_N];
        let mut at =
            Inboxes { numbers, round, step, active, kernel, epoch, may_be_deaf, situation };
        if is_new {
            self.signals.spend(2 * work::LOOKUP * n as u64);
            known.add(&at, n, dependence.reads_identity());
        }
        let numbers = &known.numbers[situation * n..][..n];
        at.numbers.iter_mut().zip(numbers).for_each(|(number, known)| *number = *known);
        at
    }

    /// The situation with its messages.
    pub(crate) fn listed(&mut self, at: &Inboxes) -> Rc<Situation> {
        let (known, n) = (&mut self.situations, self.set.n);
        if let Some((number, situation)) = &known.listed[at.situation % LISTED]
            && *number == at.situation
        {
            return situation.clone();
        }

        let messages = |p: usize| known.messages_to(at.situation, n, p);
        let list = |p: usize| known.inboxes.value(at.numbers[p])[2];
        let situation = Rc::new(Situation {
            round: at.round,
            active: at.active,
            kernel: at.kernel,
            incoming: (0..n).map(|p| messages(p)[..n].into()).collect(),
            incoming_numbers: (0..n).map(list).collect(),
            signed_forgeries: messages(0)[n].checked_sub(1),
            draws: (0..n).map(|p| known.draws(at.situation, p)).collect(),
        });
        known.listed[at.situation % LISTED] = Some((at.situation, situation.clone()));
        situation
    }

    /// The draws with which `p` sends its messages.
    #[inline]
    pub(crate) fn draws(&self, at: &Inboxes, p: usize) -> Draws {
        self.situations.draws(at.situation, p)
    }

    /// Forgets the situations and all that is remembered by their numbers.
    fn forget_situations(&mut self) {
        self.situations.keys = States::new(self.situations.key.len());
        self.situations.numbers.clear();
        self.situations.listed.fill(None);
        self.situations.inboxes = Interner::default();
        self.seats.clear();
    }
}

/// The state before the round, for predicates that read it.
#[derive(Clone, Copy)]
pub(crate) struct Viewed<'a> {
    /// The untyped system, where some predicate reads it.
    pub system: Option<&'a SystemData>,
}

impl<'a> Viewed<'a> {
    /// What a predicate is evaluated on.
    pub(crate) fn with<'b>(&self, heard: &'b HeardOfData) -> View<'b>
    where
        'a: 'b,
    {
        View { system: self.system, heard }
    }

    /// Heard-of sets in a situation, as untyped data; `masks` gives HO(q) and SHO(q).
    pub(crate) fn heard(
        &self,
        s: &Situation,
        masks: &dyn Fn(usize) -> (u64, u64),
        coin: &dyn Fn(usize) -> bool,
        set: &Setting<'_>,
    ) -> HeardOfData {
        let speaking = s.active | set.fault.byzantine;
        let of = |q: usize| if s.active >> q & 1 == 1 { masks(q) } else { (0, 0) };
        HeardOfData {
            heard: (0..set.n).map(|q| set_of(of(q).0 & speaking)).collect(),
            safe: (0..set.n).map(|q| set_of(of(q).1 & s.active)).collect(),
            coins: (0..set.n).map(coin).collect(),
            active: set_of(s.active),
            byzantine: set_of(set.fault.byzantine),
            round: s.round,
            kernel_before: set_of(s.kernel),
            parameters: set.parameters.clone(),
        }
    }
}

#[cfg(test)]
mod tests {
    use crate::explore::{Explored, Reach, explore};
    use crate::fault::Fault;
    use crate::judge::Judge;
    use crate::run::phases;
    use crate::step::{Setting, Stepper};
    use crate::text::Facts;
    use heardof_algorithms::LastVoting;
    use heardof_core::machine::{Interpreted, Machine};
    use heardof_core::{Datum, Pid, describe};

    /// LastVoting with two processes and two phases, remembering so many situations.
    fn explored(machine: &Interpreted, limit: Option<usize>) -> Explored {
        let a = machine.algorithm();
        let parameters = Datum::Struct(
            "Leader",
            &["first", "shortcut"],
            vec![Datum::Pid(Pid::new(0)), Datum::Bool(false)].into(),
        );
        let facts = Facts::of(a);
        let (fault, bounds) = (Fault::default(), &crate::Options::default().bounds(2, 2));
        let set = Setting {
            machine,
            text: machine,
            facts: &facts,
            n: 2,
            parameters: &parameters,
            phases: 2,
            fault: &fault,
            bounds,
            requests: &[],
            origin: None,
        };
        let mut stepper = Stepper::new(set);
        stepper.situations.limit = limit.unwrap_or(stepper.situations.limit);
        let reach = Reach {
            rounds: 2 * a.rounds.len(),
            depth: None,
            states: 10_000,
            hurry: false,
            goals_only: false,
            budget: None,
        };
        let rules = phases(machine).expect("its predicates are over one round").any;
        let explored = explore(
            &mut stepper,
            &mut Judge::new(machine),
            &rules,
            &[Datum::Nat(0), Datum::Nat(1)],
            reach,
        );
        explored.expect("it ends").expect("the inputs are allowed")
    }

    #[test]
    fn forgetting_situations_changes_nothing() {
        let machine =
            Interpreted::new(describe::<LastVoting<u64>>().expect("it has a description"));
        let (all, few) = (explored(&machine, None), explored(&machine, Some(1)));
        assert!(all.found.is_empty() && few.found.is_empty());
        let figures = |e: &Explored| (e.states.len(), e.successors, e.generated, e.assignments);
        assert_eq!(figures(&all), figures(&few));
        assert!((0..all.states.len()).all(|k| all.states.row(k) == few.states.row(k)));
    }
}
