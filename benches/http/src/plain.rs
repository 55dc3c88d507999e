//! The table of `object.rs` in plain Rust.

use heardof_log::{Entry, State};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

#[derive(Serialize, Deserialize)]
pub enum Op {
    Put { key: u64, value: u64 },
}

#[derive(Clone, Default, Serialize, Deserialize)]
pub struct Table {
    values: BTreeMap<u64, u64>,
    revision: u64,
}

impl State for Table {
    type Command = Op;
    type Answer = u64;

    fn apply(&mut self, Op::Put { key, value }: Op, _: &Entry) -> u64 {
        self.values.insert(key, value);
        self.revision += 1;
        self.revision
    }
}
