//! `Replicated` does not copy its object for the ghost field that its proof needs.

use crate::support::Site;
use heardof::objects::*;
use heardof::prelude::*;
use heardof_algorithms::Replicated;
use heardof_runtime::Runtime;

#[derive(Data, Default)]
pub struct Tally {
    count: u64,
}

#[pure]
impl Sequential<(), u64> for Tally {
    fn apply(&mut self, _operation: &()) -> u64 {
        self.count += 1;
        self.count
    }
}

/// The count and the number of copies, after three further calls.
fn after_calls(process: Runtime<Replicated<Tally, (), u64>>) -> (u64, usize) {
    (0..3).for_each(|_| _ = process.call(()).wait().unwrap());
    let seen = process.read(|p| (p.object.count, p.before.len())).wait().unwrap();
    process.close().wait().unwrap();
    seen
}

#[test]
fn an_object_is_copied_only_if_ghost_state_is_kept() {
    let site = Site::new("ghost-copies", 1);
    let start = || site.on_disk(0).start(()).wait().unwrap();
    let keep = || site.on_disk(0).keep_ghost_state().start(()).wait().unwrap();

    assert_eq!(after_calls(keep()), (3, 3));
    assert_eq!(after_calls(start()), (6, 0));
    assert_eq!(after_calls(start()), (9, 0));
}
