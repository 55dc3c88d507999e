//! The adversary of one run. It draws a rate for each kind of event, over orders of magnitude.
//!
//! With one rate for all, a run is either too calm for any fault or too noisy for any progress.
//! Requests are rare in most runs, because each one makes the states larger.
//!
//! Some runs are *calm*: a majority has no faults, and gets a request or an old message whenever it has
//! nothing to do. That is how a damaged state becomes a violation, for example by an election and a commit.
//!
//! Example: one run has many time-outs and no loss, and the next a lasting partition and no restart.
//!
//! Source: A. Groce, C. Zhang, E. Eide, Y. Chen, J. Regehr: Swarm testing. ISSTA 2012.

use super::digest::variant;
use super::point::Point;
use super::system::System;
use super::turn::{Move, Turn};
use crate::walk::Random;
use heardof_core::Pid;
use heardof_core::typed::Effects;
use std::ops::Range;

// An event happens once in so many chances; 0 stands for never.
const LOSSES: &[usize] = &[2, 3, 4, 8, 16, 0, 0];
const PARTITIONS: &[usize] = &[2, 4, 8, 16, 0, 0];
const LATE_MESSAGES: &[usize] = &[4, 8, 16, 32, 0, 0];
const RESTARTS: &[usize] = &[8, 16, 16, 32, 64, 0, 0, 0];
const COINS: &[usize] = &[2, 4, 8, 16, 32, 64, 0];
const TIES: &[usize] = &[1, 1, 1, 4, 16, 0];
/// For each kind, with three processes and one round in a phase.
const REQUESTS: &[usize] = &[16, 32, 64];

/// One of so many runs has so many times the requests.
const BUSY: usize = 8;

/// One of so many requests of a calm run goes to the minority if it has an effect there.
const MINORITY_FIRST: usize = 4;

/// So many requests of a kind are tried as a repetition.
const MAX_REPEATS: usize = 3;

/// The seeds of ties and choices. With few, more steps are cached.
const TIE_SEEDS: usize = 32;

/// The events that an algorithm has.
pub(super) struct Events {
    n: usize,
    rounds: usize,
    has_late_messages: bool,
    has_restarts: bool,
    has_coins: bool,
    has_ties: bool,
    /// The indices of the requests of each variant.
    kinds: Vec<Range<usize>>,
}

/// What the environment can do to processes that are quiet.
#[derive(Clone, Copy)]
pub(super) enum Event {
    Request,
    OldMessage,
    Restart,
}

#[derive(Clone, Copy)]
struct Rate(usize);

/// Two sides that do not hear each other, as masks. A process on neither side is a bridge.
#[derive(Clone, Copy, Default)]
struct Partition([u64; 2]);

pub(super) struct Rates<'e> {
    events: &'e Events,
    loss: Rate,
    late: Rate,
    restart: Rate,
    /// Of a new partition.
    change: Rate,
    /// Of a coin that differs from `usual_coin`.
    coin: Rate,
    usual_coin: bool,
    /// Of other ties and choices than the first ones.
    ties: Rate,
    /// One for each kind.
    requests: Vec<Rate>,
    partition: Partition,
    /// The processes that a calm run prompts; none in other runs.
    majority: Vec<Pid>,
}

impl Events {
    pub(super) fn of(system: &System<'_>) -> Events {
        let mut kinds: Vec<Range<usize>> = vec![];
        for alike in system.locals.requests.chunk_by(|a, b| variant(a) == variant(b)) {
            let start = kinds.last().map_or(0, |kind| kind.end);
            kinds.push(start..start + alike.len());
        }

        let extension = system.locals.extension.as_ref();
        Events {
            n: system.setup.n,
            rounds: system.rounds(),
            has_late_messages: extension.is_some_and(|it| it.has_late_messages()),
            has_restarts: extension.is_some_and(|it| it.may_restart()),
            has_coins: system.locals.reads(Effects::COIN),
            has_ties: system.locals.reads(Effects::TIE),
            kinds,
        }
    }
}

impl Rate {
    fn occurs(self, random: &mut Random) -> bool {
        self.0 != 0 && random.one_in(self.0)
    }
}

impl Partition {
    fn new(n: usize, random: &mut Random) -> Partition {
        let side = random.below(1 << n) as u64;
        let bridge = if random.one_in(2) { 1 << random.below(n) } else { 0 };
        Partition([side & !bridge, !side & !bridge])
    }

    fn separates(self, p: Pid, q: Pid) -> bool {
        let pair = 1 << p.index() | 1 << q.index();
        self.0.iter().all(|side| side & pair != 0)
    }
}

impl<'e> Rates<'e> {
    /// A run that `continues` another more often begins with a partition.
    pub(super) fn new(events: &'e Events, continues: bool, random: &mut Random) -> Rates<'e> {
        let is_divided = random.one_in(if continues { 2 } else { 3 });
        let partition =
            if is_divided { Partition::new(events.n, random) } else { Partition::default() };
        let usual_coin = events.has_coins && random.one_in(2);

        // With longer phases, most rounds ignore requests.
        let speed = 3 * events.rounds.pow(2) * if random.one_in(BUSY) { BUSY } else { 1 };
        let request = |_| Rate((random.pick(REQUESTS) * events.n.max(3) / speed).max(2));
        let requests = events.kinds.iter().map(request).collect();

        let mut rate = |is_offered, rates| Rate(if is_offered { *random.pick(rates) } else { 0 });
        Rates {
            events,
            loss: rate(true, LOSSES),
            late: rate(events.has_late_messages, LATE_MESSAGES),
            restart: rate(events.has_restarts, RESTARTS),
            change: rate(true, PARTITIONS),
            coin: rate(events.has_coins, COINS),
            usual_coin,
            ties: rate(events.has_ties, TIES),
            requests,
            partition,
            majority: vec![],
        }
    }

    /// No faults, except that a minority is cut off.
    pub(super) fn calm(events: &'e Events, random: &mut Random) -> Rates<'e> {
        let most = (events.n - 1) / 2;
        let size = if random.one_in(3) { random.below(most + 1) } else { most };
        let mut majority = Vec::from_iter(Pid::all(events.n));
        let minority = (0..size).map(|_| majority.swap_remove(random.below(majority.len())));
        let minority = minority.map(|p| 1 << p.index()).sum::<u64>();

        let mut rates = Rates::new(events, true, random);
        [rates.loss, rates.late, rates.restart, rates.change] = [Rate(0); 4];
        if events.rounds == 1 && random.one_in(2) {
            rates.requests.fill(Rate(0));
        }
        Rates { partition: Partition([minority, !minority]), majority, ..rates }
    }

    /// No faults but a partition, and no requests but the [`Rates::prompts`].
    pub(super) fn lasting(events: &'e Events, random: &mut Random) -> Rates<'e> {
        let mut rates = Rates::calm(events, random);
        rates.requests.fill(Rate(0));
        rates.majority = Pid::all(events.n).collect();
        rates
    }

    /// From now on no message arrives.
    pub(super) fn lose_all(&mut self) {
        self.loss = Rate(1);
    }

    /// A kind of event that the algorithm has. Each kind of request counts as one.
    pub(super) fn event(&self, random: &mut Random) -> Option<Event> {
        let mut all = vec![Event::Request; self.events.kinds.len()];
        all.extend(self.events.has_late_messages.then_some(Event::OldMessage));
        all.extend(self.events.has_restarts.then_some(Event::Restart));
        all.get(random.below(all.len().max(1))).copied()
    }

    /// The next round, after which one process restarts.
    pub(super) fn restart(&mut self, at: &Point, random: &mut Random) -> Move {
        let mut chosen = self.propose(at, random);
        chosen[random.below(self.events.n)].restarts = true;
        chosen
    }

    /// In a calm run: whether the next event is an old message instead of a request.
    pub(super) fn prompts_late_message(&self, random: &mut Random) -> bool {
        self.events.has_late_messages && random.one_in(self.events.kinds.len().max(1) + 1)
    }

    /// In a calm run: candidates for the next round, each with one request of the same kind. Most
    /// kinds have an effect at few processes, such as a command at the leader.
    pub(super) fn prompts(&mut self, at: &Point, random: &mut Random) -> Vec<Move> {
        if self.majority.is_empty() || self.events.kinds.is_empty() {
            return vec![];
        }

        let kind = random.pick(&self.events.kinds);
        let mut usual = self.propose(at, random);
        usual.iter_mut().for_each(|turn| turn.request = None);

        let first = random.below(self.majority.len());
        self.majority.rotate_left(first);
        let is_minority_first = random.one_in(MINORITY_FIRST);
        let prompt = |p: &Pid| {
            let mut chosen = usual.clone();
            chosen[p.index()].request = Some(kind.start + random.below(kind.len()));
            chosen
        };
        let minority = Pid::all(self.events.n).filter(|p| !self.majority.contains(p));
        let minority = Vec::from_iter(minority);
        match is_minority_first {
            true => minority.iter().chain(&self.majority).map(prompt).collect(),
            false => self.majority.iter().chain(&minority).map(prompt).collect(),
        }
    }

    /// Candidates for the next round, in which `p` gets a request of the same kind as this one.
    pub(super) fn repeats(
        &mut self,
        at: &Point,
        (p, request): (Pid, usize),
        random: &mut Random,
    ) -> Vec<Move> {
        let usual = self.propose(at, random);
        let Some(kind) = self.events.kinds.iter().find(|kind| kind.contains(&request)) else {
            return vec![];
        };

        let first = random.below(kind.len());
        let repeat = |k: usize| {
            let mut chosen = usual.clone();
            chosen[p.index()].request = Some(kind.start + (first + k) % kind.len());
            chosen
        };
        (0..kind.len().min(MAX_REPEATS)).map(repeat).collect()
    }

    /// The next round.
    pub(super) fn propose(&mut self, at: &Point, random: &mut Random) -> Move {
        if self.change.occurs(random) {
            self.partition = Partition::new(self.events.n, random);
        }
        Pid::all(self.events.n).map(|p| self.turn(at, p, random)).collect()
    }

    fn turn(&self, at: &Point, p: Pid, random: &mut Random) -> Turn {
        let Events { n, rounds, kinds, .. } = self.events;
        let mut turn = Turn::default();
        for q in Pid::all(*n) {
            if self.partition.separates(p, q) || self.loss.occurs(random) {
                turn.lost |= 1 << q.index();
            } else if self.late.occurs(random) {
                let old = || at.old_messages(*rounds, (q, p));
                let message = old().nth(random.below(old().count().max(1)));
                turn.late.extend(message.map(|message| (q, message.clone())));
            }
        }

        // No kind of request has priority.
        let first = random.below(kinds.len().max(1));
        let mut order = (first..kinds.len()).chain(0..first);
        let kind = order.find(|k| self.requests[*k].occurs(random)).map(|k| &kinds[k]);
        turn.request = kind.map(|kind| kind.start + random.below(kind.len()));

        turn.restarts = self.restart.occurs(random);
        turn.coin = self.usual_coin ^ self.coin.occurs(random);
        if self.ties.occurs(random) {
            turn.ties = random.below(TIE_SEEDS) as u8;
        }
        turn
    }
}
