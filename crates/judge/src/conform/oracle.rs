//! Decides whether some choices of the model explain all answers of a test so far.
//!
//! Example: the program tosses its own coin in `send`. Both sides stay possible through the `update` of
//! that round, until an answer shows one.

use super::case::{Answer, Call, Op, Reaction, Script};
use crate::outcomes::{Decision, Difference, Outcomes, TooMany};
use heardof_core::Datum;
use heardof_explorer::scenario::model::Model;

/// The most results of one call, over all states that are still possible.
const MAX_OUTCOMES: usize = 1 << 14;

/// Who tosses the coins.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Coins {
    /// The implementation uses those of the test.
    Given,
    /// It tosses its own, so either side is allowed.
    Own,
}

pub(super) enum Rejection {
    Differs(Difference),
    /// There are more than [`MAX_OUTCOMES`].
    TooManyOutcomes,
}

/// The coin and the script of choices in each round so far.
pub(super) type Decisions = Vec<(bool, Vec<usize>)>;

/// A reaction, its decision, and the index of the state before it.
type Outcome = (Reaction, Decision, usize);

pub(super) struct Oracle<'a> {
    model: &'a Model<'a>,
    coins: Coins,
    /// Each state that explains the answers, with one way to reach it. It is never empty.
    possible: Vec<(Datum, Decisions)>,
}

impl<'a> Oracle<'a> {
    pub(super) fn new(model: &'a Model<'a>, script: &Script, coins: Coins) -> Self {
        Oracle { model, coins, possible: vec![(script.first_state(), vec![])] }
    }

    /// Decisions that explain all answers so far.
    pub(super) fn explanation(&self) -> &Decisions {
        &self.possible[0].1
    }

    /// Takes the answer to the next call.
    pub(super) fn accept(
        &mut self,
        script: &Script,
        call: Call,
        answer: &Answer,
    ) -> Result<(), Rejection> {
        let mut outcomes =
            self.outcomes(script, call).map_err(|TooMany| Rejection::TooManyOutcomes)?;
        for (part, actual) in answer {
            let compared = outcomes.compare(*part, actual, |(reaction, ..)| reaction.value(*part));
            compared.map_err(Rejection::Differs)?;
        }

        // The later calls of a round see the same coin.
        let key = |(reaction, decision, _): &Outcome| (reaction.clone(), decision.coin);
        outcomes.all.sort_by_cached_key(key);
        let next = |(reaction, Decision { coin, script }, origin): Outcome| {
            let mut decisions = self.possible[origin].1.clone();
            decisions.extend((call.op == Op::Send).then_some((coin, vec![])));
            if let Some((_, choices)) = decisions.last_mut() {
                choices.extend(script);
            }
            (reaction.state, decisions)
        };

        // If the model is stuck in every state, the caller's own run of it has ended before.
        if !outcomes.all.is_empty() {
            self.possible = outcomes.distinct(key).into_iter().map(next).collect();
        }
        Ok(())
    }

    fn outcomes(&self, script: &Script, call: Call) -> Result<Outcomes<Outcome>, TooMany> {
        let mut outcomes = Outcomes::new(MAX_OUTCOMES);
        for (origin, (state, decisions)) in self.possible.iter().enumerate() {
            outcomes.explore(
                &self.sides(script, call, decisions),
                |coin, tape| script.react(self.model.plain(), call, state, coin, tape),
                |decision, reaction| (reaction, decision, origin),
            )?;
        }
        Ok(outcomes)
    }

    /// The sides of the coin that a call may see.
    fn sides(&self, script: &Script, call: Call, decisions: &Decisions) -> Vec<bool> {
        let step = &script.steps[call.step];
        match call.op {
            Op::Send if self.coins == Coins::Own && self.model.reads_coin(step.round) => {
                vec![false, true]
            }
            Op::Init | Op::Send => vec![step.coin],
            Op::Update | Op::Restart => vec![decisions[call.step].0],
        }
    }
}
