//! Random migrations of related tables. Each accepted one has to leave the rows that
//! [SQLite's procedure](https://sqlite.org/lang_altertable.html#otheralter) leaves in a plain database.
//!
//! `SQL_MIGRATIONS=10000` makes a campaign of the slow test.

use super::{apply, apply_replayed, commit, open, run};
use heardof_log::testing::Random;
use heardof_test_support::setting;
use rusqlite::Connection;

const TABLES: u64 = 4;
const ACTIONS: [&str; 6] =
    ["CASCADE", "CASCADE", "SET NULL", "SET DEFAULT", "RESTRICT", "NO ACTION"];

/// The columns and options of each table, and the script that creates and fills all.
fn schema(random: &mut Random) -> (Vec<String>, String) {
    let mut definitions = vec![];
    let mut script = vec!["PRAGMA foreign_keys = OFF".to_string()];
    for k in 0..TABLES {
        let definition = format!(
            "(id INTEGER PRIMARY KEY, up DEFAULT 1 REFERENCES r{} ON DELETE {} {}, note) {}",
            random.below(TABLES),
            random.pick(&ACTIONS),
            random.pick(&["", "", "DEFERRABLE INITIALLY DEFERRED"]),
            random.pick(&["", "", "WITHOUT ROWID"]),
        );
        let [one, two] = [(); 2].map(|()| random.pick(&["NULL", "NULL", "1", "2"]));
        script.push(format!(
            "DROP TABLE IF EXISTS r{k} | CREATE TABLE r{k} {definition} \
             | INSERT INTO r{k} VALUES (1, {one}, 'a'), (2, {two}, 'b')"
        ));
        definitions.push(definition);
    }
    (definitions, script.join(" | "))
}

/// The ways to rebuild the table `@` as `#`. The first one is documented.
const FORMS: [&str; 4] = [
    "CREATE TABLE new_@ # | INSERT INTO new_@ SELECT * FROM @ | DROP TABLE @ \
     | ALTER TABLE new_@ RENAME TO @",
    "CREATE TABLE old_@ AS SELECT * FROM @ | /* gone */ drop table if exists main.[@] \
     | CREATE TABLE @ # | INSERT INTO @ SELECT * FROM old_@ | DROP TABLE old_@",
    "ALTER TABLE @ RENAME TO old_@ | CREATE TABLE @ # | INSERT INTO @ SELECT * FROM old_@ \
     | DROP TABLE old_@",
    "columns DROP TABLE @ | CREATE TABLE new_@ # | INSERT INTO new_@ SELECT * FROM @ \
     | DROP TABLE @ | ALTER TABLE new_@ RENAME TO @",
];

/// A migration as somebody may write it, and as it is documented.
fn migration(random: &mut Random, definitions: &[String]) -> [String; 2] {
    let first = random.below(TABLES);
    let mut documented = vec!["PRAGMA foreign_keys = OFF".to_string()];
    let mut rebuilds = vec![];
    for k in (first..=first + random.below(3)).map(|k| k % TABLES) {
        let definition = definitions[k as usize].replace("note", "note NOT NULL");
        let fill = |form: &str| form.replace('@', &format!("r{k}")).replace('#', &definition);
        documented.push(fill(FORMS[0]));
        rebuilds.push(Vec::from_iter(fill(random.pick(&FORMS)).split(" | ").map(String::from)));
    }

    let pragmas = ["foreign_keys = OFF", "defer_foreign_keys = ON", "legacy_alter_table = ON"];
    let chosen = pragmas.iter().filter(|_| random.one_in(4));
    let mut written = Vec::from_iter(chosen.map(|pragma| format!("PRAGMA {pragma}")));
    while !rebuilds.is_empty() {
        let k = random.below(rebuilds.len() as u64) as usize;
        let count = random.pick(&[1, rebuilds[k].len()]);
        written.extend(rebuilds[k].drain(..count));
        rebuilds.retain(|rest| !rest.is_empty());
    }

    let last =
        ["SELECT 1", "ALTER TABLE @ RENAME up TO parent", "INSERT INTO @ VALUES (3, 1, 'c')"];
    let last = random.pick(&last).replace('@', &format!("r{}", random.below(TABLES)));
    [written, documented].map(|script| format!("{} | {last}", script.join(" | ")))
}

fn rows(db: &Connection) -> Vec<String> {
    (0..TABLES).map(|k| run(db, &format!("SELECT * FROM r{k} ORDER BY id")).unwrap()).collect()
}

fn compare(seeds: std::ops::Range<u64>) {
    let (_directory, mut database) = open();
    let plain = Connection::open_in_memory().unwrap();
    let mut accepted = 0;
    let mut losses = 0;

    for seed in seeds.clone() {
        let mut random = heardof_log::testing::Random::new(seed);
        let (definitions, setup) = schema(&mut random);
        let [written, documented] = migration(&mut random, &definitions);
        let place = format!("seed {seed}: {setup}\n{written}");
        apply(&mut database, &setup).expect(&place);
        run(&plain, &setup).unwrap();

        match apply(&mut database, &written) {
            Ok(_) => accepted += 1,
            Err(rejection) => {
                losses += u64::from(rejection.message.contains("PRAGMA foreign_keys = OFF"));
                assert_eq!(rows(&database.connection), rows(&plain), "{place}");
                apply(&mut database, &documented).expect(&place);
            }
        }
        run(&plain, &documented).unwrap();
        assert_eq!(rows(&database.connection), rows(&plain), "{place}");

        if seed % 8 == 0 {
            commit(&mut database).unwrap();
        }
    }

    println!("{seeds:?}: {accepted} accepted, {losses} rejected for the rows that they would lose");
    assert!(accepted > 0 && losses > 0);
}

#[test]
#[ignore = "slow"]
fn an_accepted_migration_leaves_the_rows_of_the_documented_one() {
    compare(0..setting("SQL_MIGRATIONS", 200) as u64);
}

/// Without parameters, the replay of release 0.1.5 is exact.
#[test]
#[ignore = "slow"]
fn watching_finds_the_losses_that_a_replay_finds() {
    let (_directory, mut database) = open();
    apply(&mut database, "CREATE VIRTUAL TABLE f USING fts5 (a)").unwrap();

    let mut losses = 0;
    for seed in 0..setting("SQL_MIGRATIONS", 100) as u64 {
        let mut random = heardof_log::testing::Random::new(seed);
        let (definitions, setup) = schema(&mut random);
        let [written, _] = migration(&mut random, &definitions);
        apply(&mut database, &setup).unwrap();
        commit(&mut database).unwrap();

        // The next statement stores the terms. The error at the end keeps the tables as they are.
        let between = random.pick(&[" | ", " | INSERT INTO f VALUES ('a') | "]);
        let script = written.replace(" | ", between) + " | SELEC";
        let [watched, replayed] = [apply, apply_replayed].map(|apply| {
            apply(&mut database, &script).unwrap_err().message.contains("foreign_keys = OFF")
        });

        let has_unseen_rows = definitions.iter().enumerate().any(|(k, definition)| {
            definition.contains(&format!("REFERENCES r{k}")) && definition.contains("WITHOUT")
        });
        assert!(watched == replayed || watched && has_unseen_rows, "{setup}\n{script}");
        losses += u32::from(replayed);
    }
    assert!(losses > 0);
}
