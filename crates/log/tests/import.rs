//! A log that begins with the commands of another system.

use crate::cluster::{Command, Counters, add, consenting, open};
use crate::members::{folder, with_disks};
use heardof_log::{Config, Log, RestoreError};

fn import(config: &Config, last: Result<Command, &str>) -> Result<u64, RestoreError> {
    let commands = [Ok(Command::Add("a".into(), 5)), last];
    consenting(config.clone()).import(Counters::default(), commands)
}

fn take(amount: u64) -> Command {
    Command::Take("a".into(), amount)
}

#[test]
fn an_import_that_fails_writes_nothing() {
    let folder = folder("failed-import");
    let config = with_disks(3, &folder).remove(1);
    assert!(matches!(import(&config, Ok(take(1))), Err(RestoreError::SeveralMembers(3))));

    for (last, expected) in [(Err("unreadable"), "unreadable"), (Ok(take(6)), "a has 5")] {
        let error = import(&config.alone(), last).unwrap_err();
        assert!(
            matches!(&error, RestoreError::Command { index: 1, why } if why.contains(expected)),
            "{error}"
        );
    }
    assert!(!folder.exists() && !config.has_log());
}

#[test]
#[ignore = "slow"]
fn imported_commands_count_once_and_reach_a_joiner() {
    let configs = with_disks(2, &folder("import"));
    assert_eq!(import(&configs[1].alone(), Ok(take(1))).unwrap(), 2);
    assert!(configs[1].has_log());
    let again = import(&configs[1].alone(), Ok(take(1)));
    assert!(matches!(again, Err(RestoreError::DirectoryNotEmpty { .. })));

    let _first = open(&configs[1..]);
    let joined = Log::join(configs[0].clone(), configs[0].client_addresses[1].clone());
    assert_eq!(add(&joined.wait().unwrap(), "a", 10), Ok(14));
}
