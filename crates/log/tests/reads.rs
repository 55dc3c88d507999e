//! Stale reads, and reads on a snapshot.

use crate::cluster::{Counters, add, configs, consenting, open};
use heardof_log::Error;

fn count(counters: &Counters) -> Option<u64> {
    counters.counts.get("a").copied()
}

#[test]
fn a_stale_read_needs_no_majority_and_has_the_index_of_its_last_command() {
    let open = |config| consenting(config).keep_entries(1 << 20).open(Counters::default());
    let opening = Vec::from_iter(configs(2).into_iter().map(open));
    let logs = Vec::from_iter(opening.into_iter().map(|log| log.wait().expect("it takes part")));
    let mut entries = logs[0].subscribe(0);
    assert_eq!(add(&logs[0], "a", 5), Ok(5));
    let index = entries.wait().expect("the command is kept").index;

    logs[1].close().wait().expect("it ends");
    let _without_majority = logs[0].read(count);
    let stale = logs[0].read_stale(count).wait().expect("it needs nobody");
    assert_eq!((stale.value, stale.index), (Some(5), index));

    let panicked = logs[0].read_stale(|_| std::panic::resume_unwind(Box::new("a defect")));
    assert_eq!(
        panicked.wait().map(|it| it.value),
        Err::<(), _>(Error::Panicked("a defect".into()))
    );
    assert_eq!(logs[1].read_stale(count).wait(), Err(Error::Closed));
}

#[test]
fn a_snapshot_has_the_answered_commands_and_no_later_ones() {
    let logs = open(&configs(3));
    assert_eq!(add(&logs[0], "a", 1), Ok(1));

    let snapshot = logs[1].read_snapshot().wait().expect("there is a majority");
    assert_eq!(add(&logs[1], "a", 1), Ok(2));
    assert_eq!(count(&snapshot), Some(1));
}
