//! When a call tries again, and what it reports when it gives up. For example, a refusal after an
//! attempt without an answer is `Unknown`, because that attempt may have been executed.

use super::ClientError;
use crate::wire::Outcome;
use std::time::Duration;

/// A paused replica delays a call so long. The time doubles whenever all replicas were tried.
const FIRST_ATTEMPT_TIMEOUT: Duration = Duration::from_secs(1);
/// The pause after all replicas were tried. It doubles likewise.
const FIRST_PAUSE: Duration = Duration::from_millis(50);
const MAX_DOUBLINGS: usize = 3;

/// An attempt without an answer.
#[derive(Debug)]
pub(super) struct Failure {
    pub(super) outcome: Outcome,
    pub(super) scope: Scope,
    pub(super) status: Option<u16>,
    pub(super) why: String,
}

/// Where the same attempt would fail again.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) enum Scope {
    /// Perhaps nowhere.
    Transient,
    /// At this server, as with a wrong certificate.
    Server,
    Everywhere,
}

#[derive(PartialEq, Eq, Debug)]
pub(super) enum Next {
    /// At the next server.
    Retry {
        pause: Duration,
    },
    GiveUp(ClientError),
}

pub(super) struct Retries {
    servers: usize,
    timeout: Duration,
    is_command: bool,
    failures: usize,
    /// How many servers in a row have failed for good.
    unusable: usize,
    may_be_executed: bool,
}

impl Retries {
    pub(super) fn new(servers: usize, timeout: Duration, is_command: bool) -> Retries {
        Retries { servers, timeout, is_command, failures: 0, unusable: 0, may_be_executed: false }
    }

    pub(super) fn attempt_timeout(&self, elapsed: Duration) -> Duration {
        self.doubled(FIRST_ATTEMPT_TIMEOUT).min(self.timeout.saturating_sub(elapsed))
    }

    pub(super) fn after(&mut self, failure: Failure, elapsed: Duration) -> Next {
        let Failure { outcome, scope, status, why } = failure;
        let is_last_server = (self.failures + 1).is_multiple_of(self.servers);
        let pause = if is_last_server { self.doubled(FIRST_PAUSE) } else { Duration::ZERO };

        self.failures += 1;
        self.unusable = if scope == Scope::Server { self.unusable + 1 } else { 0 };
        self.may_be_executed |= self.is_command && outcome != Outcome::NotExecuted;

        let is_hopeless = scope == Scope::Everywhere || self.unusable == self.servers;
        if !is_hopeless && elapsed + pause < self.timeout {
            return Next::Retry { pause };
        }
        Next::GiveUp(match outcome {
            Outcome::Executed => ClientError::AnswerLost(why),
            _ if self.may_be_executed => ClientError::Unknown(why),
            _ => ClientError::NotExecuted { status, why },
        })
    }

    fn doubled(&self, first: Duration) -> Duration {
        first * (1 << (self.failures / self.servers).min(MAX_DOUBLINGS))
    }
}

#[cfg(test)]
mod tests {
    use super::Scope::{Everywhere, Server, Transient};
    use super::*;
    use crate::wire::Outcome::{Executed, NotExecuted, Unknown};

    /// With two servers, each attempt takes one of five seconds.
    fn ending(is_command: bool, attempts: &[(Outcome, Scope)]) -> Option<String> {
        let mut retries = Retries::new(2, Duration::from_secs(5), is_command);
        (1..).zip(attempts).find_map(|(second, &(outcome, scope))| {
            let failure = Failure { outcome, scope, status: None, why: second.to_string() };
            match retries.after(failure, Duration::from_secs(second)) {
                Next::Retry { .. } => None,
                Next::GiveUp(error) => Some(error.to_string()),
            }
        })
    }

    #[test]
    fn a_command_is_not_executed_only_if_none_of_its_attempts_is() {
        let (refused, lost) = ((NotExecuted, Transient), (Unknown, Transient));
        for (attempts, expected) in [
            (&[refused; 9][..], "not executed: 5"),
            (&[refused, (NotExecuted, Everywhere)], "not executed: 2"),
            (&[(NotExecuted, Server); 9], "not executed: 2"),
            (&[lost, (NotExecuted, Everywhere)], "unknown whether the command was executed: 2"),
            (
                &[lost, refused, refused, refused, refused],
                "unknown whether the command was executed: 5",
            ),
            (&[lost, (Executed, Everywhere)], "executed, but the answer is lost: 2"),
        ] {
            assert_eq!(ending(true, attempts).as_deref(), Some(expected));
        }
        assert_eq!(ending(false, &[lost; 9]).as_deref(), Some("not executed: 5"));
    }
}
