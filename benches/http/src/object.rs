//! The table as a proved object. After an edit: `heardof prove benches/http/src/object.rs --record`.

use heardof::objects::*;
use heardof::prelude::*;

#[derive(Data, Copy)]
pub enum Op {
    Put { key: u64, value: u64 },
}

#[derive(Data, Default)]
pub struct Table {
    values: Map<u64, u64>,
    revision: u64,
}

#[pure]
impl Sequential<Op, u64> for Table {
    fn apply(&mut self, operation: &Op) -> u64 {
        match *operation {
            Op::Put { key, value } => {
                self.values.insert(key, value);
            }
        }
        self.revision += 1;
        self.revision
    }
}

#[spec]
impl Table {
    #[property]
    pub fn revisions_rise(old: &Table, new: &Table) -> bool {
        old.revision <= new.revision
    }
}
