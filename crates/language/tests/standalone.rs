//! An algorithm compiles and runs without the tools.

#![allow(unreachable_pub, reason = "a program exports nothing")]

extern crate heardof_language as heardof;

#[path = "../../../algorithms/src/one_third_rule.rs"]
mod one_third_rule;

use heardof::prelude::*;
use one_third_rule::{Exchange, OneThirdRule};

#[test]
fn an_algorithm_needs_only_the_model() {
    let ctx = Context::new(Pid::new(0), 3, 0, Phase::new(0), Pid::new(0), ());
    let mailbox: Mailbox<u64> = Pid::all(3).map(|sender| (sender, 2)).collect();
    let mut process = OneThirdRule::init(1, &ctx);

    Exchange::update(&mut process, &mailbox, &ctx);

    assert_eq!(process.decision, Some(2));
}
