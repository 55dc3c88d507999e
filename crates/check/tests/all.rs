//! The integration tests of the checker.

#![allow(unreachable_pub, reason = "a program exports nothing")]

mod assumptions;
mod brute_force;
mod collections;
mod corrupted;
mod diagrams;
mod domains;
mod fairness;
mod forged;
mod limits;
mod modelling;
mod mutants;
mod native;
mod phases;
mod refused;
mod renaming;
mod requirements;
mod runs;
mod search;
mod sketch;
mod sometimes;
mod soundness;
mod spellings;
mod tlc;
mod transfer;
mod trial;
mod twin;
