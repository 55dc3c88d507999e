//! Four members of a runtime of release 0.1.5, with signed batches. All have announced version 2 of
//! the commands, and p2 and p3 version 3. Command 1 is an `Open` from before the announcements.

use super::minutes::Minutes;
use super::runtimes::signing_cluster;
use super::{wait, wait_all};
use heardof_runtime::{Batch, Runtime};
use heardof_test_support::{Sample, wait_until};
use serde::{Deserialize, Serialize};

#[derive(Serialize, Deserialize, PartialEq, Debug)]
enum First {
    Lock,
}

#[derive(Serialize, Deserialize, PartialEq, Debug)]
enum Second {
    Lock,
    Open,
}

#[derive(Serialize, Deserialize, PartialEq, Debug)]
enum Third {
    Lock,
    Open,
    Melt,
}

#[test]
#[ignore = "slow"]
fn versions_that_0_1_5_announced_still_count() {
    let sample = Sample::unpack("0.1.5", "versions");
    let cluster = signing_cluster(&sample, "vault");
    let start_second = |id: usize| {
        Runtime::<Minutes<Batch<Second>>>::builder(cluster.clone(), id)
            .require_signatures()
            .earlier_commands::<First>()
            .storage(sample.join(id.to_string()))
            .on_event(|_| ())
            .start(())
    };

    for id in 0..4 {
        let alone = wait(start_second(id));
        let mut commands = alone.commands();
        for expected in [(0, Second::Lock), (2, Second::Open), (3, Second::Lock)] {
            assert_eq!(commands.wait().unwrap(), expected, "p{id}");
        }
        assert_eq!(alone.command_version(), 2);
        wait(alone.close());
    }

    // Only the stored announcements of p2 and p3 make a quorum with that of p0.
    let third = Runtime::<Minutes<Batch<Third>>>::builder(cluster.clone(), 0)
        .require_signatures()
        .earlier_commands::<First>()
        .earlier_commands::<Second>()
        .storage(sample.join("0"))
        .on_event(|_| ());
    let new = wait(third.start(()));
    let old = wait_all((1..4).map(start_second));
    wait_until("version 3 is in force", || new.command_version() == 3);

    assert_eq!(wait(new.submit(Third::Melt)), 5);
    assert!(old[0].commands().from(5).wait().is_err(), "version 2 cannot read it");
    wait_all(old.iter().map(Runtime::close).chain([new.close()]));
}
