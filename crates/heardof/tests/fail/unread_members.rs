//! Members of an `impl` that no tool would see.

mod base;
use base::*;

macro_rules! nothing {
    () => {};
}

#[spec]
impl X {
    nothing!();
}

fn main() {}
