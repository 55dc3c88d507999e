//! A command's result depends only on the database and the command. One replica never reopens its
//! database, reads between the commands and commits rarely. The other reopens after each command.
//!
//! `SQL_SEEDS=100 SQL_COMMANDS=1000` makes a campaign of the slow test.

use super::random::seeds;
use super::{Database, apply_seeded, bytes, commit, contents, generate, open, run};
use heardof_log::DiskState;
use heardof_log::testing::Kit;
use heardof_test_support::{by_tier, setting};

/// Returns the number of accepted commands.
fn compare(seed: u64, commands: usize) -> usize {
    let mut random = heardof_log::testing::Random::new(seed);
    let (_directory, mut kept) = open();
    let (directory, mut reopened) = open();
    let mut accepted = 0;

    for k in 0..commands {
        while random.one_in(4) {
            let _ = run(&kept.connection, &generate::read(&mut random));
        }

        let script = generate::extended_command(&mut random);
        let place = format!("SQL_SEED={seed}, command {k}: {script}");
        let answer = apply_seeded(&mut kept, &script, k as u64);
        assert_eq!(answer, apply_seeded(&mut reopened, &script, k as u64), "{place}");
        accepted += usize::from(answer.is_ok());

        commit(&mut reopened).expect(&place);
        drop(reopened);
        reopened = Database::open(directory.path()).expect(&place);

        if random.one_in(30) || k + 1 == commands {
            commit(&mut kept).expect(&place);
            let is_equal = contents(&kept).expect(&place) == contents(&reopened).expect(&place);
            assert!(is_equal, "the contents differ: {place}");
            bytes(kept.snapshot().unwrap()).expect(&place);
        }
    }
    accepted
}

#[test]
fn a_few_commands_do_not_depend_on_the_connection() {
    assert!(compare(1000, 40) > 0);
}

#[test]
#[ignore = "slow"]
fn a_replica_that_always_reopens_equals_one_that_never_does() {
    let commands = setting("SQL_COMMANDS", by_tier(400, 1000));
    for seed in seeds() {
        let accepted = compare(seed, commands);
        println!("seed {seed}: {accepted} of {commands} commands accepted");
        assert!(accepted > commands / 10);
    }
}

#[test]
#[ignore = "slow"]
fn the_adapter_passes_the_same_comparison_of_the_test_kit() {
    let schema = "SELECT name, sql FROM sqlite_schema | SELECT * FROM t0";
    Kit::on_disk(Database::open, move |database| run(&database.connection, schema).ok())
        .generate(generate::extended_command)
        .reads(|database: &Database, random| _ = run(&database.connection, &generate::read(random)))
        .seeds(0..1)
        .commands_per_seed(200)
        .compare_reopened()
        .unwrap();
}
