//! Decides whether some choices of the model explain all answers of a test so far.
//!
//! Example: `update` picks 1 or 2 into a field that the program does not report. Both states remain
//! possible until a message shows the value, and from then on the other value is a difference.

use crate::case::{Answer, Call, Op, Part, Reaction, Script};
use heardof_core::Datum;
use heardof_core::mailbox::Tape;
use heardof_explorer::scenario::model::Model;
use std::collections::{BTreeMap, BTreeSet};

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

/// A reported value that the model does not allow.
#[derive(Clone, Debug)]
pub struct Difference {
    /// What was reported.
    pub part: Part,
    /// The values that fit everything reported before it.
    pub expected: Vec<Datum>,
    /// Its value.
    pub actual: Datum,
}

pub(crate) enum Rejection {
    Differs(Difference),
    /// There are more than [`MAX_OUTCOMES`].
    TooManyOutcomes,
}

/// The coin and the script of choices in each round so far.
pub(crate) type Decisions = Vec<(bool, Vec<usize>)>;

pub(crate) struct Oracle<'a> {
    model: &'a Model<'a>,
    coins: Coins,
    /// Each state that explains the answers, with one way to reach it. It is never empty.
    possible: Vec<(Datum, Decisions)>,
}

impl<'a> Oracle<'a> {
    pub(crate) fn new(model: &'a Model<'a>, script: &Script, coins: Coins) -> Self {
        Oracle { model, coins, possible: vec![(script.first_state(), vec![])] }
    }

    /// Decisions that explain all answers so far.
    pub(crate) fn explanation(&self) -> &Decisions {
        &self.possible[0].1
    }

    /// Takes the answer to the next call.
    pub(crate) fn accept(
        &mut self,
        script: &Script,
        call: Call,
        answer: &Answer,
    ) -> Result<(), Rejection> {
        let mut outcomes = self.outcomes(script, call).ok_or(Rejection::TooManyOutcomes)?;

        for (part, actual) in answer {
            let allowed = BTreeSet::from_iter(outcomes.keys().map(|(it, _)| it.value(*part)));
            if !allowed.contains(actual) {
                let expected = allowed.into_iter().cloned().collect();
                let difference = Difference { part: *part, expected, actual: actual.clone() };
                return Err(Rejection::Differs(difference));
            }
            outcomes.retain(|(reaction, _), _| reaction.value(*part) == actual);
        }

        // If the model is stuck in every state, the caller's own run of it has ended before.
        if !outcomes.is_empty() {
            self.possible = outcomes.into_iter().map(|((it, _), way)| (it.state, way)).collect();
        }
        Ok(())
    }

    /// By reaction and coin, because the later calls of a round see the same coin.
    fn outcomes(
        &self,
        script: &Script,
        call: Call,
    ) -> Option<BTreeMap<(Reaction, bool), Decisions>> {
        let mut outcomes = BTreeMap::new();
        let mut budget = MAX_OUTCOMES;

        for (state, decisions) in &self.possible {
            for coin in self.sides(script, call, decisions) {
                let mut next = Some(vec![]);
                while let Some(choices) = next {
                    budget = budget.checked_sub(1)?;
                    let tape = Tape::new(choices);
                    let reaction = script.react(self.model.plain(), call, state, coin, &tape);
                    next = tape.next_script();

                    let Ok(reaction) = reaction else { continue };
                    outcomes.entry((reaction, coin)).or_insert_with(|| {
                        let mut decisions = decisions.clone();
                        decisions.extend((call.op == Op::Send).then_some((coin, vec![])));
                        if let Some((_, choices)) = decisions.last_mut() {
                            choices.extend(tape.script());
                        }
                        decisions
                    });
                }
            }
        }
        Some(outcomes)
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
