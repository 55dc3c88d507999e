//! The `#[sent]` fields that inferred functions read.
//!
//! Example: for `s[i].sent_ask`, the state needs `#[sent(Ask)] pub sent_ask: Set<(Pid, u64)>`.

use crate::histories::History;
use crate::rust;
use heardof_core::ir::Algorithm;
use heardof_core::typed::Ty;
use std::fmt;

/// A `#[sent]` field that the state lacks. It is displayed as its declaration.
#[derive(Clone, Debug)]
pub struct SentField {
    round: String,
    name: String,
    message: String,
}

impl fmt::Display for SentField {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "#[sent({})] pub {}: Set<(Pid, {})>", self.round, self.name, self.message)
    }
}

/// The fields that the functions of `source` read, and that `algorithm` does not declare.
pub fn sent_fields(algorithm: &Algorithm, source: &str) -> Vec<SentField> {
    let mut specs = rust::read(source).unwrap_or_default();
    let mut histories = History::all(algorithm);
    histories.retain(|history| specs.iter_mut().any(|spec| history.resolve(spec)));

    let field = |history: History| SentField {
        round: algorithm.rounds[history.round].name.clone(),
        name: history.field,
        message: Ty::of(&history.message).to_string(),
    };
    histories.into_iter().map(field).collect()
}
