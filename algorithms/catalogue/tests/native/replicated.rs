//! A compiled `Replicated` calls the `apply` of its object, and the `request` of its component.

#[path = "../../../src/replicated.rs"]
mod generic;

use generic::Replicated;
use heardof::objects::*;
use heardof::prelude::*;
use heardof_check::{Options, check};
use heardof_core::ir::calls::has_genuine_order;
use heardof_core::{Machine, Native};

#[derive(Data, Default)]
struct Latch {
    is_set: bool,
}

#[pure]
impl Sequential<(), bool> for Latch {
    fn apply(&mut self, _: &()) -> bool {
        let was_set = self.is_set;
        self.is_set = true;
        was_set
    }
}

#[test]
#[ignore = "slow"]
fn a_compiled_object_answers_and_is_linearizable() {
    let machine = Native::<Replicated<Latch, (), bool>>::new().expect("it is in the subset");
    assert!(has_genuine_order(machine.algorithm()));

    let options = Options { n: Some(1..=2), phases: Some(4), ..Options::default() };
    let report = check(&machine, &options, &|_| ()).expect("the checker covers it");
    assert!(report.violations.is_empty() && !report.figures.is_empty(), "{report:?}");
}
