//! Runtimes on loopback.

#![allow(unreachable_pub, reason = "a program exports nothing")]

mod assumptions;
mod blocks;
mod byzantine;
mod calls;
mod carry_over;
mod decisions;
mod founding;
mod ghosts;
mod instances;
mod ledger;
mod log;
mod proofs;
mod repair;
mod requests;
mod safeguards;
mod signed_log;
mod size_limits;
mod stable_log;
mod store;
mod support;
