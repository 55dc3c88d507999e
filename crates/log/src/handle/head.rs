//! What is replicated besides the state of the program.

use super::completed::Completed;
use super::panics::Panics;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

/// Format 2 stores the names of these fields, and format 1 their order. The optional ones are
/// always empty in format 1.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub(crate) struct Head {
    pub(crate) time: u64,
    /// How many commands have panicked.
    pub(crate) panicked: u64,
    pub(crate) proposers: BTreeMap<u64, Proposer>,
    /// When proposers were last looked through.
    pub(super) looked: u64,
    #[serde(default, skip_serializing_if = "Panics::is_empty")]
    pub(crate) panics: Panics,
    /// The name has the number of the format of request ids.
    #[serde(rename = "requests 1", default, skip_serializing_if = "Completed::is_empty")]
    pub(crate) completed: Completed,
    /// No executed command has a greater index. Only a replica that keeps entries for subscriptions
    /// stores it: earlier releases refuse it.
    #[serde(rename = "index 1", default, skip_serializing_if = "Option::is_none")]
    pub(crate) last_index: Option<u64>,
}

/// What is known of the commands of one run of a program.
#[derive(Clone, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
pub(crate) struct Proposer {
    /// The number of the last part that was executed.
    pub(crate) last: u64,
    /// When that was.
    pub(super) time: u64,
    /// The parts of a command whose last one is still to come.
    pub(super) parts: Vec<u8>,
}
