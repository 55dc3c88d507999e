//! What is in stock.

use heardof_log::{Entry, State};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

/// How many there are of each item.
#[derive(Clone, Default, Serialize, Deserialize)]
pub struct Inventory {
    pub stock: BTreeMap<String, u32>,
}

#[derive(Serialize, Deserialize)]
pub enum Command {
    Add { item: String, count: u32 },
    Reserve { item: String, count: u32 },
}

/// There are fewer than were to be reserved.
#[derive(Serialize, Deserialize)]
pub struct TooFew;

impl State for Inventory {
    type Command = Command;
    type Answer = Result<u32, TooFew>;

    fn apply(&mut self, command: Command, _entry: &Entry) -> Result<u32, TooFew> {
        match command {
            Command::Add { item, count } => {
                let stock = self.stock.entry(item).or_default();
                *stock = stock.saturating_add(count);
                Ok(*stock)
            }
            Command::Reserve { item, count } => {
                let stock = self.stock.get_mut(&item).ok_or(TooFew)?;
                *stock = stock.checked_sub(count).ok_or(TooFew)?;
                Ok(*stock)
            }
        }
    }
}
