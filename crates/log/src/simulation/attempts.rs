//! Requests that a client may cancel. One with an id is tried again at any replica, also after it
//! was answered.

use super::MS;
use super::application::Handle;
use super::ledger::{Answer, Command};
use super::oracle::{Oracle, Retry};
use crate::{Request, RequestError, RequestId};
use heardof_sim::platform::Random;

/// How many clients count their requests.
const COUNTING_CLIENTS: usize = 3;

/// The limit on request keys at a host. The fourth has a low one, and its refusals must be those of
/// all replicas. Scripts submit their keys to the first three.
pub(super) fn max_keys(host: usize) -> usize {
    if host == 3 { 4 * COUNTING_CLIENTS } else { RequestId::MAX_KEPT }
}

/// A request without an outcome.
pub(super) struct Attempt {
    pub(super) request: Request<Answer>,
    /// When the client cancels it.
    pub(super) deadline: u64,
    pub(super) purpose: Purpose,
}

pub(super) enum Purpose {
    Anonymous,
    Once(Retry),
    /// Another command has been executed with its id.
    ReusedId,
}

impl Attempt {
    fn new(request: Request<Answer>, purpose: Purpose, now: u64, random: &mut Random) -> Attempt {
        let patience = random.pick(&[MS / 100, MS, 5 * MS, 100 * MS, 1000 * MS, 1000 * MS]);
        Attempt { request, deadline: now + random.below(patience), purpose }
    }

    /// The first attempt of an operation.
    pub(super) fn first(
        log: &dyn Handle,
        (operation, command): (usize, Command),
        now: u64,
        random: &mut Random,
    ) -> Attempt {
        let id = match random.below(6) {
            0 | 1 => {
                return Attempt::new(log.submit(None, command), Purpose::Anonymous, now, random);
            }
            2 => RequestId::new(format!("key {operation}"), 0),
            _ => RequestId::new(format!("{}", operation % COUNTING_CLIENTS), operation as u64),
        };
        let request = log.submit(Some(&id), command);
        Attempt::new(
            request,
            Purpose::Once(Retry { operation, command, id, may_be_executed: false, answer: None }),
            now,
            random,
        )
    }

    /// Takes up a request that any client has left. Returns the operation, too.
    pub(super) fn next(
        log: &dyn Handle,
        now: u64,
        random: &mut Random,
        oracle: &mut Oracle,
    ) -> Option<(usize, Attempt)> {
        let retry =
            oracle.retries.pop_front().filter(|retry| !oracle.is_stale(retry.operation, now))?;
        if retry.answer.is_some() && random.one_in(4) {
            let (operation, command) = oracle.call(now, retry.command.key, 1, false);
            oracle.refuse(operation);
            return Some((
                operation,
                Attempt::new(log.submit(Some(&retry.id), command), Purpose::ReusedId, now, random),
            ));
        }
        oracle.reopen(retry.operation);
        Some((
            retry.operation,
            Attempt::new(
                log.submit(Some(&retry.id), retry.command),
                Purpose::Once(retry),
                now,
                random,
            ),
        ))
    }
}

impl Purpose {
    /// Checks the outcome of an attempt, and leaves the request for another one.
    pub(super) fn conclude(
        self,
        operation: usize,
        outcome: Result<Answer, RequestError>,
        now: u64,
        oracle: &mut Oracle,
    ) {
        use RequestError::{Busy, Cancelled, IdReused, NotExecuted, TooManyIds, TooOld, Unknown};
        let is_wide = matches!(&self, Purpose::Once(retry) if retry.command.is_wide());
        let outcome = match outcome {
            Err(IdReused) if is_wide && oracle.has_wide_commands => Err(Unknown),
            outcome => outcome,
        };

        match (&outcome, &self) {
            (Err(Cancelled), _) => oracle.count("cancelled requests"),
            (Err(Unknown), _) => oracle.count("unknown outcomes"),
            (Err(IdReused), Purpose::ReusedId) => oracle.count("reused ids"),
            (Err(TooOld), Purpose::ReusedId) => {}
            (Err(TooManyIds), Purpose::Once(Retry { id, answer, .. })) => {
                assert!(answer.is_none() || oracle.is_suspended, "the limit stops the kept {id}");
                oracle.count("refused request keys");
            }
            (Err(TooOld), Purpose::Once(_)) => {
                assert!(
                    oracle.operations() as u64 > operation as u64 + RequestId::WINDOW
                        || oracle.is_stale(operation, now),
                    "a request within the window is too old"
                );
            }
            (Ok(_), Purpose::Anonymous | Purpose::Once(_)) | (Err(Busy | NotExecuted(_)), _) => {}
            _ => assert!(oracle.is_suspended, "a request has the unexpected outcome {outcome:?}"),
        }
        match (self, outcome) {
            (Purpose::ReusedId, _) | (Purpose::Anonymous, Err(Unknown)) => {}
            (Purpose::Anonymous, Ok(answer)) => oracle.answer(now, operation, false, answer),
            (Purpose::Anonymous, Err(_)) => oracle.refuse(operation),
            (Purpose::Once(Retry { answer: Some(first), .. }), Ok(answer)) => {
                assert!(
                    answer == first || oracle.is_suspended,
                    "a repeated request gets the first answer"
                );
                oracle.count("repeated answers");
            }
            (Purpose::Once(retry), Ok(answer)) => {
                if retry.may_be_executed {
                    oracle.count("answers after an unknown outcome");
                }
                oracle.answer(now, operation, false, answer);
                // Half of the answers are lost on their way to the caller.
                if answer.hash % 2 == 0 {
                    oracle.retries.push_back(Retry {
                        may_be_executed: true,
                        answer: Some(answer),
                        ..retry
                    });
                }
            }
            (Purpose::Once(mut retry), Err(error)) => {
                retry.may_be_executed |= error == Unknown;
                if !retry.may_be_executed {
                    oracle.refuse(operation);
                }
                if error != TooOld {
                    oracle.retries.push_back(retry);
                }
            }
        }
    }
}
