//! Proposes the rounds and the inputs of random walks. It decides only what is likely:
//! `round::take` decides what is admitted.
//!
//! Independent losses rarely break a quorum protocol. So the network keeps one behaviour for some
//! rounds, and sets of processes have sizes at the thresholds of the algorithm.
//!
//! Example: with five processes and majorities, a partition separates three processes from two.

use super::random::Random;
use super::round::{Act, Move};
use crate::joint::Numbered;
use crate::step::{Situation, Stepper, Viewed};
use heardof_core::{Datum, Pid};

/// Proposals for one round before a walk ends. Later ones lose fewer messages, which most
/// predicates prefer.
pub(super) const ATTEMPTS: usize = 6;

/// The heard-of sets that are compared for a process that does not follow the network.
const CANDIDATES: usize = 4;

/// How the network behaves.
#[derive(Clone, Copy)]
enum Network {
    Reliable,
    /// Messages arrive within this set and within its complement.
    Partition(u64),
    /// Every process hears this set.
    Senders(u64),
    /// This set hears all processes, and the others hear only themselves.
    Receivers(u64),
    /// Each process takes one of its distinct outcomes, however few heard-of sets lead to it.
    Arbitrary,
}

/// A behaviour of the network that lasts for a whole run, as far as the predicates admit it.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Regime {
    /// No message is lost.
    Reliable,
    /// No process hears the last one.
    OneMissing,
    /// Every process hears only itself.
    Isolation,
    /// It changes every few rounds.
    Changing,
}

pub(super) struct Adversary {
    n: usize,
    quorums: Vec<usize>,
    network: Network,
    /// The network changes within a phase once in so many rounds.
    stability: usize,
    pub(super) regime: Regime,
}

/// One round that is being proposed.
struct Proposal<'a, 'm> {
    stepper: &'a mut Stepper<'m>,
    s: &'a Situation,
    rule: &'a Numbered,
    view: Viewed<'a>,
    row: &'a [u32],
}

impl Adversary {
    pub(super) fn new(n: usize, quorums: Vec<usize>) -> Adversary {
        Adversary { n, quorums, network: Network::Reliable, stability: 1, regime: Regime::Changing }
    }

    /// Chooses another behaviour of the network.
    pub(super) fn change(&mut self, random: &mut Random) {
        let set = self.set((1 << self.n) - 1, random);
        self.network = match random.below(8) {
            0 => Network::Reliable,
            1..=3 => Network::Partition(set),
            4 => Network::Senders(set),
            5 => Network::Receivers(set),
            _ => Network::Arbitrary,
        };
        self.stability = *random.pick(&[2, 4, 16]);
    }

    /// A subset of `mask`: mostly one that is just a quorum or just not.
    pub(super) fn set(&self, mask: u64, random: &mut Random) -> u64 {
        let size =
            if random.one_in(3) { random.below(self.n + 1) } else { *random.pick(&self.quorums) };
        random.subset(mask, size)
    }

    /// A move from `row`; `None` if the rule admits nothing for some process.
    pub(super) fn propose(
        &mut self,
        stepper: &mut Stepper<'_>,
        row: &[u32],
        firsts: &[u32],
        rule: &Numbered,
        attempt: usize,
        random: &mut Random,
    ) -> Option<Move> {
        let is_new_phase = stepper.rounds > 1 && stepper.round(row).is_multiple_of(stepper.rounds);
        if attempt > 0 || random.one_in(if is_new_phase { 2 } else { self.stability }) {
            self.change(random);
        }
        let is_steady = attempt == 0 && self.regime != Regime::Changing;
        self.network = match self.regime {
            _ if !is_steady => self.network,
            Regime::OneMissing => Network::Senders((1 << (self.n - 1)) - 1),
            Regime::Isolation => Network::Receivers(0),
            Regime::Reliable | Regime::Changing => Network::Reliable,
        };

        let mut chosen =
            Move { way: random.below(u32::MAX as usize), acts: vec![Act::default(); self.n] };
        // `take` reports a `send` that is stuck.
        let Ok((s, _)) = stepper.situation(row, chosen.way, rule.rule.disturbance) else {
            return Some(chosen);
        };
        let system = rule.rule.reads_state.then(|| stepper.system(row, firsts));
        let (speaking, byzantine) = (stepper.speaking(&s), stepper.set.fault.byzantine);
        let view = Viewed { system: system.as_ref() };
        // `take` reports a `ready` that is stuck even in a state that the guards exclude.
        let Some(rule) = stepper.past_guards(&s, rule, &view) else {
            return Some(chosen).filter(|_| attempt == 0);
        };
        let mut proposal = Proposal { stepper, s: &s, rule, view, row };
        let common = rule.rule.uniform.then(|| self.set(speaking, random));
        for p in (0..self.n).filter(|p| s.active >> p & 1 == 1) {
            let is_delivered = attempt > 1 && random.below(ATTEMPTS - 2) < attempt - 1;
            let by_network = match self.network {
                _ if common.is_some() => {
                    if attempt + 1 == ATTEMPTS {
                        Some(speaking)
                    } else {
                        common
                    }
                }
                _ if is_delivered => Some(speaking),
                _ if !is_steady && random.one_in(2 * self.n) => None,
                Network::Reliable => Some(speaking),
                // A Byzantine process talks to both sides.
                Network::Partition(side) => {
                    Some(if side >> p & 1 == 1 { side } else { !side } | byzantine)
                }
                Network::Senders(set) => Some(set),
                Network::Receivers(set) => Some(if set >> p & 1 == 1 { speaking } else { 1 << p }),
                Network::Arbitrary => None,
            };
            let mut acts = vec![];
            if let Some(mask) = by_network {
                proposal.add(p, mask & speaking, &mut acts, random);
            }
            if acts.is_empty() {
                for candidate in 0..CANDIDATES {
                    let mask = if candidate == 0 { speaking } else { self.set(speaking, random) };
                    proposal.add(p, mask, &mut acts, random);
                }
            }
            if acts.is_empty() {
                proposal.add_all(p, &mut acts, random);
            }
            chosen.acts[p] = *acts.get(random.below(acts.len().max(1)))?;
        }
        Some(chosen)
    }
}

impl Proposal<'_, '_> {
    /// Adds the outcomes of `p` when it hears `mask`.
    fn add(&mut self, p: usize, mask: u64, acts: &mut Vec<Act>, random: &mut Random) {
        let Proposal { stepper, s, rule, view, row } = self;
        let altered = match stepper.set.fault.alter {
            0 => 0,
            most => {
                let count = random.below(most + 2).min(most);
                random.subset(mask & s.active, count)
            }
        };
        let safe = mask & s.active & !altered;
        let toss = rule.rule.coins && random.one_in(2);
        let coin = if s.draws[p].tosses(toss) { toss } else { !toss };
        let (local, read_coin) = (stepper.now(row[p]), rule.rule.coins.then_some(coin));
        match stepper.choice(
            Pid::new(p),
            s,
            local,
            (mask, safe),
            read_coin,
            &rule.rule,
            rule.number,
            view,
        ) {
            Ok(choice) => choice
                .iter()
                .flat_map(|c| &c.outcomes)
                .for_each(|local| keep(acts, Act { mask, safe, coin, local: *local }, random)),
            // `take` reports a predicate that is stuck.
            Err(_) => acts.push(Act { mask, safe, coin, local }),
        }
    }

    /// Adds the outcomes of `p` under every heard-of set, for predicates that admit few of them.
    fn add_all(&mut self, p: usize, acts: &mut Vec<Act>, random: &mut Random) {
        let Proposal { stepper, s, rule, view, row } = self;
        let Ok(choices) = stepper.choices(Pid::new(p), s, row[p], &rule.rule, rule.number, view)
        else {
            return;
        };
        for choice in choices.iter() {
            for local in &choice.outcomes {
                keep(
                    acts,
                    Act {
                        mask: choice.mask,
                        safe: choice.safe,
                        coin: choice.coin == Some(true),
                        local: *local,
                    },
                    random,
                );
            }
        }
    }
}

/// Keeps one act for each next local state.
fn keep(acts: &mut Vec<Act>, act: Act, random: &mut Random) {
    match acts.iter_mut().find(|known| known.local == act.local) {
        Some(known) if random.one_in(2) => *known = act,
        Some(_) => {}
        None => acts.push(act),
    }
}

/// Inputs for `n` processes: independent ones, equal ones, or two values that split the processes
/// at a quorum.
pub(crate) fn inputs(
    values: &[Datum],
    n: usize,
    byzantine: u64,
    quorums: &[usize],
    random: &mut Random,
) -> Vec<Datum> {
    let size = match random.below(6) {
        0 | 1 => None,
        2 => Some(n),
        3 => Some(random.below(n + 1)),
        _ => Some(*random.pick(quorums)),
    };
    let side = size.map(|size| random.subset((1 << n) - 1, size));
    let first = random.below(values.len());
    let second = (first + 1 + random.below((values.len() - 1).max(1))) % values.len();
    let index = |p: usize| match side {
        // As in the exhaustive search, the first value stands for the input of a Byzantine process.
        _ if byzantine >> p & 1 == 1 => 0,
        Some(side) if side >> p & 1 == 1 => first,
        Some(_) => second,
        None => random.below(values.len()),
    };
    (0..n).map(index).map(|k| values[k].clone()).collect()
}
