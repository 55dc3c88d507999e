//! The tests of the simulator that know it from outside.

#![allow(unreachable_pub, reason = "a program exports nothing")]

#[path = "../../../testdata/soundness/after_one.rs"]
mod after_one;
mod components;
mod faulty;
#[path = "../../../testdata/soundness/halts_undecided.rs"]
mod halts_undecided;
#[path = "../../../testdata/soundness/in_step.rs"]
mod in_step;
#[path = "../../../testdata/soundness/kernel.rs"]
mod kernel;
#[path = "../../../testdata/soundness/l1_halted_leaves_too_few.rs"]
mod l1_halted_leaves_too_few;
mod large;
#[path = "../../../testdata/soundness/may_stay_silent.rs"]
mod may_stay_silent;
#[path = "../../../testdata/soundness/no_inputs.rs"]
mod no_inputs;
mod outside;
mod programs;
mod soundness;
mod text;
#[path = "../../../testdata/soundness/ticket.rs"]
mod ticket;
mod twin;
#[path = "../../../testdata/soundness/undefined_claim.rs"]
mod undefined_claim;
mod waited;
