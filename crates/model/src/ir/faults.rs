//! What an algorithm declares about late messages and restarts.
//!
//! Example: `#[sent(Ask)] calls: ..` is the entry `("Ask", "calls")` of [`Adversary::histories`].

use super::Algorithm;

/// What the adversary may do besides choosing heard-of sets, and the fields that record it.
#[derive(Clone, Default, PartialEq, Eq, Hash, Debug)]
pub struct Adversary {
    /// Messages may arrive late.
    pub is_late: bool,
    /// The most late messages in a run, for a bounded check.
    pub max_late: Option<u8>,
    /// The algorithm has the helper [`RESTART`](super::reserved::RESTART).
    pub may_restart: bool,
    /// The fields with `#[sent(..)]`, each behind the name of its round.
    pub histories: Vec<(String, String)>,
    /// The fields with `#[restarts]`.
    pub counters: Vec<String>,
}

impl Adversary {
    /// That of `algorithm`. If it declares none, this one can do nothing.
    pub fn of(algorithm: &Algorithm) -> Adversary {
        algorithm.adversary.clone().unwrap_or_default()
    }

    /// The field with the history of the round at `position`: the user's, or a hidden one.
    pub fn history(&self, algorithm: &Algorithm, position: usize) -> String {
        let name = &algorithm.rounds[position].name;
        let own = self.histories.iter().find(|(round, _)| round == name);
        own.map_or_else(|| format!("$sent{position}"), |(_, field)| field.clone())
    }
}
