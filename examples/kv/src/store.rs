//! The replicated state and its commands.

use heardof_log::{Entry, State};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

#[derive(Clone, Default, Serialize, Deserialize)]
pub struct Store {
    values: BTreeMap<String, String>,
}

#[derive(Serialize, Deserialize)]
pub enum Command {
    Put { key: String, value: String },
    Delete { key: String },
    // Only a runtime commits its reads: see `earlier.rs`.
    Read,
}

impl Store {
    pub fn get(&self, key: &str) -> Option<String> {
        self.values.get(key).cloned()
    }

    pub fn execute(&mut self, command: Command) {
        match command {
            Command::Put { key, value } => _ = self.values.insert(key, value),
            Command::Delete { key } => _ = self.values.remove(&key),
            Command::Read => {}
        }
    }
}

impl State for Store {
    type Command = Command;
    type Answer = ();
    fn apply(&mut self, command: Command, _entry: &Entry) {
        self.execute(command);
    }
}
