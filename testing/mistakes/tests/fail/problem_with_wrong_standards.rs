//! Standard properties with a wrong name, too few methods, and an unknown method.

mod base;
use base::*;

#[problem]
pub trait Choice: Process {
    fn chosen(&self) -> Option<bool>;
    standard!(termination(chosen));
    standard!(agrement(chosen));
    standard!(validity(chosen));
    standard!(agreement(decision));
}

fn main() {}
