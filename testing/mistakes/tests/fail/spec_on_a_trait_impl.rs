//! `#[spec]` on the implementation of a trait.

mod base;
use base::*;

#[spec]
impl AsRef<u64> for X {
    fn as_ref(&self) -> &u64 {
        &self.x
    }
}

fn main() {}
