//! The tests of the certificate checker that know it from outside.

#![allow(unreachable_pub, reason = "a program exports nothing")]

mod campaign;
mod certificates;
#[path = "../examples/corruptions/corrupt.rs"]
mod corrupt;
mod corruption;
#[path = "support/models.rs"]
mod models;
#[path = "support/solvers.rs"]
mod solvers;
mod sums;
mod support;
