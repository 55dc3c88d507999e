//! Random runs of a small system. Every invariant must allow the rows of their states, which spares
//! the search most false clauses.
//!
//! The solver takes each step: it is given the state, and as many of the adversary's random choices
//! as the communication predicates allow.

use super::circuit::Wire;
use super::instance::{Instance, Stage};
use super::sat::Answer;
use heardof_prove::term::{Fun, Role, Sort};
use rand_xoshiro::SplitMix64;
use rand_xoshiro::rand_core::{RngCore, SeedableRng};

/// The chances in 16 that a message is heard. A round takes one of them.
const DELIVERY: [u64; 6] = [16, 16, 14, 12, 10, 7];
/// How many conflicts a step resolves by giving up one choice. After each further conflict it gives
/// up half of the later choices.
const CAREFUL_RETRIES: usize = 16;

/// Takes random steps. The same seed gives the same runs.
pub(crate) struct Walker(SplitMix64);

impl Default for Walker {
    fn default() -> Walker {
        Walker(SplitMix64::seed_from_u64(0))
    }
}

impl Walker {
    fn below(&mut self, bound: u64) -> u64 {
        self.0.next_u64() % bound
    }

    /// Makes a random initial state the last assignment of `instance`. Returns whether there is
    /// one.
    pub(crate) fn start(&mut self, instance: &mut Instance<'_>) -> bool {
        let open = instance.open;
        let is_fixed =
            |fun: Fun| open.terms.symbol(fun).role == Role::Given && !is_choice(instance, fun);
        let wishes = self.wishes(instance, &is_fixed);
        satisfy(instance, Stage::Initial, vec![], wishes)
    }

    /// Takes `round` from the state of the last assignment: an initial one if `is_first`, otherwise
    /// the one after its round. Returns whether the round is possible within the ranges of the
    /// numbers.
    pub(crate) fn step(
        &mut self,
        instance: &mut Instance<'_>,
        round: usize,
        is_first: bool,
    ) -> bool {
        let state = state(instance, round, is_first);
        let wishes = self.wishes(instance, &|fun| is_choice(instance, fun));
        satisfy(instance, Stage::Through(round), state, wishes)
    }

    /// A random value for each entry of some functions, in a random order.
    fn wishes(&mut self, instance: &Instance<'_>, wanted: &dyn Fn(Fun) -> bool) -> Vec<[Wire; 2]> {
        let delivery = DELIVERY[self.below(DELIVERY.len() as u64) as usize];
        // With few values, messages agree and quorums form.
        let most = 1 + self.below(4) as usize;
        let mut wishes = vec![];
        for (fun, table) in instance.grounder.tables.iter().filter(|(fun, _)| wanted(**fun)) {
            for number in table.values().map(|entry| entry.number()) {
                let is_value = instance.open.terms.symbol(*fun).result == Sort::Value;
                let values: Vec<i64> =
                    number.values().take(if is_value { most } else { usize::MAX }).collect();
                let is_heard = instance.open.symbols.heard == Some(*fun);
                let value = if is_heard {
                    i64::from(self.below(16) < delivery)
                } else {
                    values[self.below(values.len() as u64) as usize]
                };
                wishes.push(number.bounds(value));
                let (last, other) = (wishes.len() - 1, self.below(wishes.len() as u64) as usize);
                wishes.swap(last, other);
            }
        }
        wishes
    }
}

fn is_choice(instance: &Instance<'_>, fun: Fun) -> bool {
    instance.open.symbols.choices.contains(&fun) || instance.open.symbols.heard == Some(fun)
}

/// The wires that fix the state before `round`, and all that is constant in a run.
fn state(instance: &mut Instance<'_>, round: usize, is_first: bool) -> Vec<Wire> {
    let (open, symbols) = (instance.open, &instance.open.symbols);
    let mut moves = vec![];
    let is_kept = |fun: Fun| {
        matches!(open.terms.symbol(fun).role, Role::State | Role::Given)
            && !is_choice(instance, fun)
    };
    let kept = instance.grounder.tables.iter().filter(|(fun, _)| is_kept(**fun));
    let tables = kept.map(|(fun, table)| (*fun, Vec::from_iter(table.keys().cloned())));
    for (fun, keys) in Vec::from_iter(tables) {
        let source = symbols.successors.get(&fun).copied().filter(|_| !is_first).unwrap_or(fun);
        let advances =
            !is_first && (symbols.round == Some(fun) || symbols.phase == Some(fun) && round == 0);
        for key in keys {
            let [from, to] = [source, fun].map(|it| instance.grounder.entry(it, &key).number());
            moves.push((from, i64::from(advances), to));
        }
    }
    let end = moves.iter().map(|(from, ..)| from.end()).max().unwrap_or(0);
    let nodes = instance.evaluate(end);
    let wires = moves.iter().flat_map(|(from, step, to)| to.bounds(from.value(nodes) + step));
    wires.filter(|wire| *wire != Wire::TRUE).collect()
}

/// Finds an assignment with the `fixed` wires, and with most of the wishes.
fn satisfy(
    instance: &mut Instance<'_>,
    stage: Stage,
    mut fixed: Vec<Wire>,
    mut wishes: Vec<[Wire; 2]>,
) -> bool {
    let Ok(hypotheses) = instance.hypotheses(stage) else { return false };
    fixed.extend(hypotheses);
    for retry in 0.. {
        let core = match instance.solve(stage, &[&fixed[..], wishes.as_flattened()].concat()) {
            Answer::Satisfiable => return true,
            Answer::GivenUp => break,
            Answer::Unsatisfiable(core) => core,
        };
        let position = core.last().and_then(|position| position.checked_sub(fixed.len()));
        let Some(last) = position.map(|position| position / 2) else { break };
        wishes.remove(last);
        if retry >= CAREFUL_RETRIES {
            wishes.truncate(last + (wishes.len() - last) / 2);
        }
    }
    false
}
