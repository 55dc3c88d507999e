//! Algorithms as texts: what is only run, and not compared with its compiled form, is not compiled
//! for the simulator.

use heardof_core::program::Program;
use heardof_core::{Described, describe};
use std::any::type_name;
use std::collections::BTreeMap;
use std::sync::{Mutex, PoisonError};

/// The program of an algorithm's text, made once.
pub fn program<P: Described>() -> &'static Program {
    static PROGRAMS: Mutex<BTreeMap<&str, &Program>> = Mutex::new(BTreeMap::new());
    let made = || {
        Program::new(&describe::<P>().expect("it has a description"))
            .expect("its sorts fit")
            .permanent()
    };
    PROGRAMS
        .lock()
        .unwrap_or_else(PoisonError::into_inner)
        .entry(type_name::<P>())
        .or_insert_with(made)
}
