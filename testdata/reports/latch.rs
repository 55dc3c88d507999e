//! An object that is an enum, whose claims have parameters with other names than in the book.

use heardof::objects::*;
use heardof::prelude::*;

#[derive(Data, Default)]
pub enum Latch {
    #[default]
    Open,
    Held(String, u8),
}

#[pure]
impl Sequential<(String, bool), Result<u8, ()>> for Latch {
    fn apply(&mut self, operation: &(String, bool)) -> Result<u8, ()> {
        let depth = match self.clone() {
            Latch::Open => 1,
            Latch::Held(_, depth) if operation.1 => depth.min(1) + 1,
            Latch::Held(..) => return Err(()),
        };
        *self = Latch::Held(operation.0.clone(), depth);
        Ok(depth)
    }
}

#[spec]
impl Latch {
    fn is_owner(latch: &Latch, name: &String) -> bool {
        matches!(latch, Latch::Held(owner, _) if owner == name)
    }
    #[property]
    fn shallow(latch: &Latch) -> bool {
        !matches!(latch, Latch::Held(_, 2))
    }
    #[property]
    fn exclusive(from: &Latch, _: &Latch, op: &(String, bool), result: &Result<u8, ()>) -> bool {
        *from == Latch::Open || result.is_err() || Self::is_owner(from, &op.0)
    }
}
