//! Gives the proposer of a command its index and its time. They become a part of the answer, so a
//! retry with the same request id gets the same ones, at any replica.

use super::{Answers, Entry, State};
use serde::{Deserialize, Serialize};
use std::ops::Deref;
use std::time::Duration;

/// An answer, with the place of its command in the log.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Receipt<A> {
    /// What [`State::apply`] has returned.
    pub answer: A,
    /// The [index](Entry::index) of the command.
    pub index: u64,
    /// Its [time](Entry::time).
    pub time: Duration,
}

/// The state `S`, whose commands are answered with a [`Receipt`]. It is stored exactly as `S`.
#[derive(Clone, Default, PartialEq, Eq, Debug, Serialize, Deserialize)]
#[serde(transparent)]
pub struct WithReceipts<S>(pub S);

impl<S> Deref for WithReceipts<S> {
    type Target = S;

    fn deref(&self) -> &S {
        &self.0
    }
}

impl<S: State> State for WithReceipts<S> {
    type Command = S::Command;
    type Answer = Receipt<S::Answer>;
    const VERSION: u16 = S::VERSION;
    const RETIRED_FIELDS: &'static [&'static str] = S::RETIRED_FIELDS;
    const ANSWERS: Answers<Self::Answer> = match S::ANSWERS.0 {
        Some(keeping) => Answers::kept_for(keeping.lifetime),
        None => Answers::NOT_KEPT,
    };

    #[inline]
    fn required_version(command: &S::Command) -> u16 {
        S::required_version(command)
    }

    #[inline]
    fn check(command: &S::Command) -> Result<(), String> {
        S::check(command)
    }

    #[inline]
    fn apply(&mut self, command: S::Command, entry: &Entry) -> Self::Answer {
        Receipt { answer: self.0.apply(command, entry), index: entry.index, time: entry.time }
    }

    #[inline]
    fn due(&self) -> Option<Duration> {
        self.0.due()
    }

    fn on_timer(&mut self, entry: &Entry) {
        self.0.on_timer(entry);
    }
}
