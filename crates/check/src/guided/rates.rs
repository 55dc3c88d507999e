//! The adversary of one run. It draws a rate for each kind of event, over orders of magnitude.
//!
//! With one rate for all, a run is either too calm for any fault or too noisy for any progress.
//! Requests are rare in most runs, because each one makes the states larger.
//!
//! Some runs are *calm*: a majority has no faults, and gets a request or an old message whenever it has
//! nothing to do. That is how a damaged state becomes a violation, for example by an election and a commit.
//! Others are *steady*: each process keeps its habits. Independent draws cancel each other out, so they
//! never let two clocks drift apart.
//!
//! Example: one run has many time-outs and no loss, and the next a lasting partition and no restart.
//!
//! Source: A. Groce, C. Zhang, E. Eide, Y. Chen, J. Regehr: Swarm testing. ISSTA 2012.

use super::digest::variant;
use super::network::{Network, Regime};
use super::point::Point;
use super::system::System;
use super::turn::{FIRST_TIES, LAST_TIES, Move, Turn};
use crate::quorums::boundaries;
use crate::random::Random;
use heardof_core::Pid;
use heardof_core::typed::Effects;
use std::ops::Range;
use std::rc::Rc;

// An event happens once in so many chances; 0 stands for never.
const LOSSES: &[usize] = &[2, 3, 4, 8, 16, 0, 0];
const PARTITIONS: &[usize] = &[2, 4, 8, 16, 0, 0];
const LATE_MESSAGES: &[usize] = &[4, 8, 16, 32, 0, 0];
const RESTARTS: &[usize] = &[8, 16, 16, 32, 64, 0, 0, 0];
const COINS: &[usize] = &[2, 4, 8, 16, 32, 64, 0];
const TIES: &[usize] = &[1, 1, 1, 4, 16, 0];
const ARBITRARY_TURNS: &[usize] = &[1, 4, 8, 0];
const SILENCES: &[usize] = &[2, 4, 0, 0];
/// For each kind, with three processes and one round in a phase.
const REQUESTS: &[usize] = &[16, 32, 64];
const STEADY_REQUESTS: &[usize] = &[1, 1, 4, 16];

/// One of so many runs has so many times the requests.
const BUSY: usize = 8;

/// The seeds of ties and choices. With few, more steps are cached.
const TIE_SEEDS: usize = 32;

/// The turns whose outcomes are compared: arbitrary ones, or those with other forged messages.
const ARBITRARY_CANDIDATES: usize = 4;
const FORGED_CANDIDATES: &[usize] = &[2, 4, 8, 16];

/// The events that an algorithm has.
pub(super) struct Events {
    pub(super) n: usize,
    rounds: usize,
    pub(super) has_late_messages: bool,
    pub(super) has_restarts: bool,
    has_coins: bool,
    has_ties: bool,
    /// Whether any event may happen in any round.
    pub(super) has_handlers: bool,
    is_uniform: bool,
    /// What `send` reads of its context.
    sending: Effects,
    byzantine: u64,
    /// The most messages to one process that are altered in a round.
    alter: usize,
    /// See [`boundaries`].
    pub(super) quorums: Vec<usize>,
    /// The indices of the requests of each variant.
    pub(super) kinds: Vec<Range<usize>>,
}

#[derive(Clone, Copy)]
struct Rate(usize);

/// What a process usually draws.
#[derive(Clone, Copy)]
struct Habit {
    coin: bool,
    ties: u8,
}

pub(super) struct Rates {
    events: Rc<Events>,
    loss: Rate,
    late: Rate,
    restart: Rate,
    /// Of a new network.
    change: Rate,
    /// Of a coin, and of ties and choices, that differ from the habit.
    coin: Rate,
    ties: Rate,
    /// Of a turn that ignores the other rates.
    arbitrary: Rate,
    /// Of a Byzantine process that says nothing, and of a mailbox without altered messages.
    silence: Rate,
    /// The sets of requests from which one is drawn, each with its rate.
    requests: Vec<(Range<usize>, Rate)>,
    network: Network,
    /// By process.
    habits: Vec<Habit>,
    forged_candidates: usize,
    is_steady: bool,
    /// The processes that a calm run prompts, as a mask; none in other runs.
    pub(super) majority: u64,
}

impl Events {
    pub(super) fn of(system: &System<'_>) -> Events {
        let mut kinds: Vec<Range<usize>> = vec![];
        for alike in system.locals.requests.chunk_by(|a, b| variant(a) == variant(b)) {
            let start = kinds.last().map_or(0, |kind| kind.end);
            kinds.push(start..start + alike.len());
        }

        let extension = system.locals.extension.as_ref();
        let setting = system.setting;
        Events {
            n: setting.n,
            rounds: system.rounds(),
            has_late_messages: extension.is_some_and(|it| it.has_late_messages()),
            has_restarts: extension.is_some_and(|it| it.may_restart()),
            has_coins: system.locals.reads(Effects::COIN),
            has_ties: system.locals.reads(Effects::TIE),
            has_handlers: system.rounds() == 1 && (extension.is_some() || !kinds.is_empty()),
            is_uniform: system.predicates.as_ref().is_some_and(|it| it.are_uniform()),
            sending: system.locals.read_by_send(),
            byzantine: setting.fault.byzantine,
            alter: setting.fault.alter,
            quorums: boundaries(setting.text, setting.n),
            kinds,
        }
    }

    pub(super) fn all(&self) -> u64 {
        (1 << self.n) - 1
    }

    /// A set of processes, mostly one that is just a quorum or just not.
    pub(super) fn side(&self, random: &mut Random) -> u64 {
        let size =
            if random.one_in(3) { random.below(self.n + 1) } else { *random.pick(&self.quorums) };
        random.subset(self.all(), size)
    }

    fn network(&self, random: &mut Random) -> Network {
        let side = self.side(random);
        match random.one_in(8) {
            true => Network::default(),
            false if self.is_uniform => Network::senders(side),
            false => Network::around(side, self.n, random),
        }
    }

    /// What `q` has sent to `p` in this round of a random earlier phase.
    fn late(&self, at: &Point, (q, p): (Pid, Pid), turn: &mut Turn, random: &mut Random) {
        let old = || at.old_messages(self.rounds, (q, p));
        let message = old().nth(random.below(old().count().max(1)));
        turn.late.extend(message.map(|message| (q, message.clone())));
    }
}

impl Rate {
    const NEVER: Rate = Rate(0);

    fn occurs(self, random: &mut Random) -> bool {
        self.0 != 0 && random.one_in(self.0)
    }
}

impl Rates {
    /// A run that `continues` another more often begins with a partition.
    pub(super) fn new(events: &Rc<Events>, continues: bool, random: &mut Random) -> Rates {
        let is_divided = random.one_in(if continues { 2 } else { 3 });
        let network = if is_divided { events.network(random) } else { Network::default() };
        let habit = Habit { coin: events.has_coins && random.one_in(2), ties: FIRST_TIES };
        let forged_candidates = *random.pick(FORGED_CANDIDATES);

        // With longer phases, most rounds ignore requests.
        let speed = 3 * events.rounds.pow(2) * if random.one_in(BUSY) { BUSY } else { 1 };
        let mut request = || Rate((random.pick(REQUESTS) * events.n.max(3) / speed).max(2));
        let requests = events.kinds.iter().map(|kind| (kind.clone(), request())).collect();

        let mut rate = |is_offered, rates| Rate(if is_offered { *random.pick(rates) } else { 0 });
        Rates {
            events: events.clone(),
            loss: rate(!events.is_uniform, LOSSES),
            late: rate(events.has_late_messages, LATE_MESSAGES),
            restart: rate(events.has_restarts, RESTARTS),
            change: rate(true, PARTITIONS),
            coin: rate(events.has_coins, COINS),
            ties: rate(events.has_ties, TIES),
            // A handler reacts to nearly every event, so arbitrary turns would only be noise.
            arbitrary: rate(!events.has_handlers && !events.is_uniform, ARBITRARY_TURNS),
            silence: rate(true, SILENCES),
            requests,
            network,
            habits: vec![habit; events.n],
            forged_candidates,
            is_steady: false,
            majority: 0,
        }
    }

    /// No faults, except that a minority is cut off.
    pub(super) fn calm(events: &Rc<Events>, random: &mut Random) -> Rates {
        let most = (events.n - 1) / 2;
        let size = if random.one_in(3) { random.below(most + 1) } else { most };
        let minority = random.subset(events.all(), size);

        let mut rates = Rates::new(events, true, random).without_faults();
        if events.rounds == 1 && random.one_in(2) {
            rates.requests.clear();
        }
        Rates {
            network: Network::partition(minority, 0),
            majority: events.all() & !minority,
            ..rates
        }
    }

    /// Hardly a fault but a partition, and no requests but those with which any process is prompted.
    pub(super) fn lasting(events: &Rc<Events>, random: &mut Random) -> Rates {
        // Some bugs need a restart between two messages.
        let restart = Rate(if events.has_restarts && random.one_in(8) { 2 * events.n } else { 0 });
        Rates { restart, requests: vec![], majority: events.all(), ..Rates::calm(events, random) }
    }

    /// The same links are down in each round, and each process has a habit. The processes of `side`
    /// often have the opposite one of the others. Without a side, no message is lost.
    pub(super) fn steady(events: &Rc<Events>, side: Option<u64>, random: &mut Random) -> Rates {
        let mut habit =
            || Habit { coin: random.one_in(2), ties: *random.pick(&[FIRST_TIES, LAST_TIES]) };
        let mut habits = Vec::from_iter((0..events.n).map(|_| habit()));
        let common = habits[0];
        let opposite = Habit { coin: !common.coin, ties: FIRST_TIES + LAST_TIES - common.ties };
        match (side, random.below(5)) {
            (None, _) | (_, 0) => habits.fill(common),
            (_, 1) => {}
            (Some(side), _) => {
                habits = (0..events.n)
                    .map(|p| if side >> p & 1 == 1 { common } else { opposite })
                    .collect();
            }
        }

        let count = events.kinds.last().map_or(0, |kind| kind.end);
        let one = random.below(count.max(1));
        let requests = random.pick(&[0..0, one..count.min(one + 1), 0..count]).clone();
        let requests = Some((requests, Rate(*random.pick(STEADY_REQUESTS))));

        let side = side.filter(|_| !random.one_in(10));
        Rates {
            coin: Rate(*random.pick(&[2, 0, 0, 0, 0])),
            ties: Rate(usize::from(random.one_in(6))),
            silence: Rate(random.below(2)),
            requests: requests.into_iter().filter(|(set, _)| !set.is_empty()).collect(),
            network: side
                .map_or_else(Network::default, |side| Network::around(side, events.n, random)),
            habits,
            is_steady: true,
            ..Rates::new(events, true, random).without_faults()
        }
    }

    /// Every kind of event is frequent, and only `regime` loses messages.
    pub(super) fn enduring(events: &Rc<Events>, regime: Regime, random: &mut Random) -> Rates {
        let rate = |is_offered, rate| Rate(if is_offered { rate } else { 0 });
        let is_changing = regime == Regime::Changing;
        Rates {
            loss: rate(is_changing && !events.is_uniform, 2 * events.n),
            late: rate(events.has_late_messages, 16),
            restart: rate(events.has_restarts, 16),
            change: rate(is_changing, 4),
            coin: rate(events.has_coins, 2),
            ties: rate(events.has_ties, 1),
            arbitrary: Rate::NEVER,
            silence: Rate::NEVER,
            requests: events
                .kinds
                .iter()
                .map(|kind| (kind.clone(), Rate(1 + events.kinds.len())))
                .collect(),
            network: Network::of(regime, events.n),
            forged_candidates: 2,
            ..Rates::new(events, false, random)
        }
    }

    /// Every turn is selected by its outcome, and has about one event or none.
    pub(super) fn single_events(events: &Rc<Events>, random: &mut Random) -> Rates {
        let rarity = 2 * events.kinds.len() + usize::from(events.has_restarts) + 1;
        let rate = |is_offered, rate| Rate(if is_offered { rate } else { 0 });
        Rates {
            late: rate(events.has_late_messages, events.n + 1),
            restart: rate(events.has_restarts, rarity + 2),
            arbitrary: Rate(1),
            silence: Rate(2),
            requests: events.kinds.iter().map(|kind| (kind.clone(), Rate(rarity))).collect(),
            ..Rates::enduring(events, Regime::Reliable, random)
        }
    }

    fn without_faults(mut self) -> Rates {
        [self.loss, self.late, self.restart, self.change, self.arbitrary] = [Rate::NEVER; 5];
        self
    }

    /// From now on these links are down.
    pub(super) fn set_network(&mut self, network: Network) {
        self.network = network;
    }

    /// Draws another network after a round that the predicates exclude, unless it must last.
    pub(super) fn retry(&mut self, random: &mut Random) {
        if self.change.0 != 0 {
            self.network = self.events.network(random);
        }
    }

    /// The next round, without forged messages.
    pub(super) fn draw(&mut self, at: &Point, random: &mut Random) -> Move {
        // The rounds of a phase belong together.
        let is_new_phase = self.events.rounds > 1 && at.depth.is_multiple_of(self.events.rounds);
        if self.change.occurs(random) || is_new_phase && self.change.0 != 0 && random.one_in(2) {
            self.network = self.events.network(random);
        }
        Pid::all(self.events.n).map(|p| self.turn(at, p, random)).collect()
    }

    fn turn(&self, at: &Point, p: Pid, random: &mut Random) -> Turn {
        let mut turn = Turn { lost: self.network.lost(p), ..Turn::default() };
        for q in Pid::all(self.events.n) {
            if self.loss.occurs(random) {
                turn.lost |= 1 << q.index();
            } else if turn.hears(q) && self.late.occurs(random) {
                self.events.late(at, (q, p), &mut turn, random);
            }
        }

        // No kind of request has priority.
        let (later, earlier) = self.requests.split_at(random.below(self.requests.len().max(1)));
        let kind = earlier.iter().chain(later).find(|(_, rate)| rate.occurs(random));
        turn.request = kind.map(|(kind, _)| kind.start + random.below(kind.len()));

        let habit = self.habits[p.index()];
        turn.restarts = self.restart.occurs(random);
        turn.coin = self.events.has_coins && habit.coin ^ self.coin.occurs(random);
        if self.events.has_ties {
            turn.ties =
                if self.ties.occurs(random) { random.below(TIE_SEEDS) as u8 } else { habit.ties };
        }
        turn
    }

    /// Whether some turns are selected by their outcomes, apart from forged messages.
    pub(super) fn selects_outcomes(&self) -> bool {
        self.arbitrary.0 != 0
    }

    pub(super) fn is_arbitrary(&self, random: &mut Random) -> bool {
        self.arbitrary.occurs(random)
    }

    /// How many turns of a process are compared.
    pub(super) fn candidates(&self, is_arbitrary: bool) -> usize {
        let forges = self.events.byzantine != 0 || self.events.alter != 0;
        let forged = if forges { self.forged_candidates } else { 1 };
        forged.max(if is_arbitrary { ARBITRARY_CANDIDATES } else { 1 })
    }

    /// Any turn in which `p` sends the same as in `drawn`.
    pub(super) fn arbitrary(
        &self,
        at: &Point,
        (p, drawn): (Pid, &Turn),
        random: &mut Random,
    ) -> Turn {
        let events = &self.events;
        let mut turn = self.turn(at, p, random);
        turn.lost = if random.one_in(3) { 0 } else { !events.side(random) };
        turn.late.retain(|(q, _)| turn.lost >> q.index() & 1 == 0);
        if events.has_ties {
            turn.ties = if random.one_in(3) { FIRST_TIES } else { random.below(TIE_SEEDS) as u8 };
        }

        if events.sending.intersects(Effects::COIN) {
            turn.coin = drawn.coin;
        }
        // The `send` of an extension reads the late messages in its request, which are not in a turn.
        if events.sending.intersects(Effects::REQUEST) && !events.has_late_messages {
            turn.request = drawn.request;
        }
        turn
    }

    /// The senders whose messages to one process are forged: Byzantine or `arriving` ones.
    pub(super) fn liars(&self, arriving: u64, random: &mut Random) -> u64 {
        let Events { byzantine, alter, .. } = *self.events;
        if self.silence.occurs(random) {
            return 0;
        }

        let count = if alter == 0 { 0 } else { random.below(alter + 2).min(alter) };
        let speaking = if self.is_steady || !random.one_in(4) {
            byzantine
        } else {
            byzantine & self.events.side(random)
        };
        speaking | random.subset(arriving, count)
    }

    /// Which of so many ordered outcomes `p` takes.
    pub(super) fn position(&self, p: Pid, count: usize, random: &mut Random) -> usize {
        match self.habits[p.index()].ties {
            _ if !self.is_steady || self.ties.occurs(random) => random.below(count),
            LAST_TIES => count - 1,
            _ => 0,
        }
    }
}
