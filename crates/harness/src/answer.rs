//! The result of a call as text, in the same form for compiled code and for the evaluator.
//!
//! For example, `update` may answer `P { x: 1 }, after reading the coin`.

use heardof_model::mailbox::Tape;
use heardof_model::{Datum, MAX_PROCESSES, Mailbox, Moment, Outbox, Progress, Stuck};
use std::fmt;
use std::sync::Arc;

/// With more ways to break the ties of one call, only the node's way is compared.
const MAX_TIE_SCRIPTS: usize = 32;

/// What a function has returned, or why it has not.
pub type Outcome = Result<String, Stuck>;

type Update<'a> = &'a dyn Fn(&Mailbox<Datum>, &Moment<'_>) -> Result<Datum, Stuck>;
type Restart<'a> = &'a dyn Fn(Option<&Arc<Tape>>, &Moment<'_>) -> Result<Datum, Stuck>;

/// What a call has done.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Answer {
    /// The outcome if ties are broken as in a node.
    pub outcome: Outcome,
    /// For `update`, the outcomes of all ways to break ties. Empty if there are too many.
    pub ties: Vec<Outcome>,
}

impl Answer {
    /// The answer of a function without a context.
    pub fn plain(result: Result<impl fmt::Debug, Stuck>) -> Answer {
        Answer { outcome: result.map(|value| format!("{value:?}")), ties: vec![] }
    }

    /// The answer of `init`.
    pub fn init(at: &Moment<'_>, init: &dyn Fn(&Moment<'_>) -> Result<Datum, Stuck>) -> Answer {
        Answer::with_coin(init(at).map(|state| state.to_string()), at)
    }

    /// The answer of `send`.
    pub fn send(
        at: &Moment<'_>,
        send: &dyn Fn(&Moment<'_>) -> Result<Outbox<Datum>, Stuck>,
    ) -> Answer {
        let text = |outbox| match outbox {
            Outbox::Silent => "silent()".to_string(),
            Outbox::Broadcast(message) => format!("broadcast({message})"),
            Outbox::To(receiver, message) => format!("to({receiver}, {message})"),
            Outbox::Each(messages) => {
                let each: Vec<String> = messages.iter().map(|(q, m)| format!("{q}: {m}")).collect();
                format!("each({})", each.join(", "))
            }
        };
        Answer::with_coin(send(at).map(text), at)
    }

    /// The answer of `ready`. The evaluator saturates the count of `Sync` just below 2^64, and no
    /// system can tell counts above its largest size apart.
    pub fn ready(result: Result<Progress, Stuck>) -> Answer {
        Answer::plain(result.map(|progress| match progress {
            Progress::Sync(count) => Progress::Sync(count.min(MAX_PROCESSES + 1)),
            other => other,
        }))
    }

    /// The answer of `update`.
    pub fn update(mailbox: &Mailbox<Datum>, at: &Moment<'_>, update: Update<'_>) -> Answer {
        let answer = Answer::with_coin(update(mailbox, at).map(|state| state.to_string()), at);
        // An evaluator that has reached one of its limits would take as long again.
        if matches!(answer.outcome, Err(Stuck::Sort(_))) {
            return answer;
        }

        let mut ties = vec![];
        let mut script = vec![];
        while ties.len() < MAX_TIE_SCRIPTS {
            let tape = Tape::new(script);
            let state = update(&mailbox.clone().with_ties(tape.clone()), at);
            ties.push(state.map(|state| state.to_string()));

            let Some(next) = tape.next_script() else { return Answer { ties, ..answer } };
            script = next;
        }
        answer
    }

    /// The answer of `restart`, which makes choices like an `update` without messages.
    pub fn restart(at: &Moment<'_>, restart: Restart<'_>) -> Answer {
        Answer::update(&Mailbox::default(), at, &|mailbox, at| restart(mailbox.tape(), at))
    }

    /// The checker tries the other side of a coin only if it was read.
    fn with_coin(outcome: Outcome, at: &Moment<'_>) -> Answer {
        let coin = if at.drew.get() { ", after reading the coin" } else { "" };
        Answer { outcome: outcome.map(|text| text + coin), ties: vec![] }
    }
}
