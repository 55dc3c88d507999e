//! A lock service with fencing tokens.
use heardof::objects::*;
use heardof::prelude::*;
use heardof_algorithms::Replicated;

#[derive(Data, Copy)]
pub enum Op {
    Acquire(u8),
    Release(u8),
}

#[derive(Data, Default)]
pub struct Lock {
    holder: Option<u8>,
    tokens: u64,
}

#[pure]
impl Sequential<Op, Option<u64>> for Lock {
    /// The answer is the token of the holder, if the operation succeeds.
    fn apply(&mut self, operation: &Op) -> Option<u64> {
        match *operation {
            Op::Acquire(owner) if self.holder.is_none() => {
                self.holder = Some(owner);
                self.tokens += 1;
            }
            Op::Release(owner) if self.holder == Some(owner) => self.holder = None,
            _ => return None,
        }
        Some(self.tokens)
    }
}

heardof::cli!(Replicated<Lock, Op, Option<u64>>);
