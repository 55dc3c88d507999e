//! Why a request has no answer, as a status code and an outcome. For example, a command that the log
//! has taken but not decided in time gets 504 and `unknown`.

use crate::wire::{Outcome, Problem};
use heardof_log::RequestError;
use hyper::StatusCode;
use std::fmt::Display;

#[derive(Debug)]
pub(crate) struct Rejection {
    pub(super) status: StatusCode,
    pub(super) problem: Problem,
}

impl Rejection {
    /// For a request that the log never got, or has certainly not executed.
    pub(crate) fn not_executed(status: StatusCode, why: impl Display) -> Rejection {
        Rejection::new(status, Outcome::NotExecuted, why)
    }

    /// For an answer that JSON cannot express.
    pub(crate) fn unwritable(outcome: Outcome, why: impl Display) -> Rejection {
        let why = format!("the answer cannot be written as JSON: {why}");
        Rejection::new(StatusCode::INTERNAL_SERVER_ERROR, outcome, why)
    }

    pub(crate) fn of_command(error: &RequestError) -> Rejection {
        let (status, outcome) = match error {
            // Only the log knows when a command has certainly had no effect.
            _ if error.is_not_executed() => (status_without_effect(error), Outcome::NotExecuted),
            RequestError::IdReused => (StatusCode::CONFLICT, Outcome::Unknown),
            RequestError::TooOld => (StatusCode::GONE, Outcome::Unknown),
            RequestError::AnswerLost => (StatusCode::GONE, Outcome::Executed),
            _ => (StatusCode::GATEWAY_TIMEOUT, Outcome::Unknown),
        };
        Rejection::new(status, outcome, error)
    }

    /// A query changes nothing, whatever becomes of it.
    pub(crate) fn of_query(error: &RequestError) -> Rejection {
        let status = status_without_effect(error);
        match error {
            RequestError::Unknown => Rejection::not_executed(status, "no majority has answered"),
            _ => Rejection::not_executed(status, error),
        }
    }

    fn new(status: StatusCode, outcome: Outcome, why: impl Display) -> Rejection {
        Rejection { status, problem: Problem { error: why.to_string(), outcome } }
    }
}

fn status_without_effect(error: &RequestError) -> StatusCode {
    if error.is_transient() {
        StatusCode::SERVICE_UNAVAILABLE
    } else {
        StatusCode::UNPROCESSABLE_ENTITY
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use heardof_log::Error;

    #[test]
    fn only_a_command_without_any_effect_is_not_executed() {
        for (error, status, outcome) in [
            (RequestError::Cancelled, 503, Outcome::NotExecuted),
            (RequestError::Busy, 503, Outcome::NotExecuted),
            (RequestError::TooManyIds, 503, Outcome::NotExecuted),
            (Error::Closed.into(), 503, Outcome::NotExecuted),
            (Error::Panicked("why".into()).into(), 422, Outcome::NotExecuted),
            (Error::Refused("why".into()).into(), 422, Outcome::NotExecuted),
            (Error::Unknown.into(), 504, Outcome::Unknown),
            (RequestError::IdReused, 409, Outcome::Unknown),
            (RequestError::TooOld, 410, Outcome::Unknown),
            (RequestError::AnswerLost, 410, Outcome::Executed),
        ] {
            let found = Rejection::of_command(&error);
            assert_eq!(
                (found.status.as_u16(), found.problem.outcome),
                (status, outcome),
                "{error}"
            );
        }
    }
}
