//! The data of the example of release 0.1.2. Its one replica counted 20 sales, wrote a backup,
//! counted 10 more, and was killed.

use super::{ENTRY, Scripts, stamped};
use crate::database::Database;
use crate::http::PATIENCE;
use crate::tables::{self, Answer, Command};
use heardof_log::sqlite::Sqlite;
use heardof_log::{Builder, Config, DiskState, Log, OnDisk};
use heardof_test_support::Sample;

#[test]
#[ignore = "slow"]
fn the_database_journal_and_backup_of_0_1_2_open() {
    let sample = Sample::unpack("0.1.2", "sqlite");

    for (name, sales) in [("0", 30), ("restored", 20)] {
        let addresses = heardof_net::reserve_addresses(2).unwrap().leak();
        let peer = format!("a={}", addresses[0]);
        let mut config = Config::parse(0, &peer, &addresses[1].to_string()).unwrap();
        config.storage = Some(sample.join(name).join("log"));

        let state = || OnDisk::new(Database::open(&sample.join(name).join("sqlite")).unwrap());
        if name == "restored" {
            Builder::new(config.clone()).restore(sample.join("backup"), state()).unwrap();
        }
        let log = Log::open_with(config, state()).timeout(PATIENCE).wait().unwrap();

        let sum = log.propose(Command::Add { name: "sales".into(), amount: 1 }).timeout(PATIENCE);
        assert_eq!(sum.wait().unwrap(), Answer::Sum(sales + 1));

        let letter = log.read(|database| tables::document(&database.connection, "letter"));
        assert_eq!(letter.timeout(PATIENCE).wait().unwrap(), Ok(Some("Dear Sir".into())));
        log.close().wait().unwrap();

        // The earlier example has acknowledged such commands.
        let directory = sample.join(name).join("sqlite");
        for script in ["SELECT date()", "try SELECT random()", "CREATE TEMP TABLE t (a)"] {
            let result =
                Sqlite::<Scripts>::open(&directory).unwrap().apply(script.into(), &stamped(None));
            assert!(result.unwrap_err().to_string().contains("IS_UPGRADE_COMPLETE"), "{script}");

            let mut upgraded = Sqlite::<Scripts<true>>::open(&directory).unwrap();
            assert!(upgraded.apply(script.into(), &stamped(None)).is_ok(), "{script}");
            drop(upgraded);

            // It cannot have executed a command with a stamp.
            let mut database = Sqlite::<Scripts>::open(&directory).unwrap();
            assert!(database.apply(script.into(), &ENTRY).is_ok(), "{script}");
        }
    }
}
