//! The replaced date functions, against those of plain SQLite.

use super::{apply, open, run};
use heardof_test_support::setting;
use rusqlite::{Connection, StatementStatus};

const CLOCKS: [&str; 8] = [
    "",
    "Z",
    " 00:00:00",
    "T23:59:59.999Z",
    " 10:20:30.501",
    " 24:00:00",
    " 10:60:00",
    " 1x:00:00",
];

#[test]
fn the_date_functions_equal_those_of_sqlite() {
    const CALLS: [&str; 10] = [
        "date(@)",
        "time(@)",
        "datetime(@)",
        "unixepoch(@)",
        "julianday(@)",
        "strftime('%d.%m.%Y %H:%M:%S', @)",
        "strftime('at %s', @)",
        "strftime('%j%%', @)",
        "strftime('%w', @)",
        "strftime('', @)",
    ];
    let mut random = heardof_log::testing::Random::new(0);
    let plain = Connection::open_in_memory().unwrap();
    let (_directory, mut database) = open();

    let edges = ["0", "-1", "253402300799", "253402300800", "-30610224001", "9223372036854775807"];
    let mut times = Vec::from_iter(edges.map(|seconds| format!("{seconds}, 'unixepoch'")));
    for _ in 0..setting("SQL_DATES", 300) {
        let year = random.pick(&[0, 999, 1000, 1900, 1969, 2000, 2023, 2024, 9999]);
        let day = random.pick(&[0, 1, 15, 28, 29, 30, 31, 32]);
        let clock = random.pick(&CLOCKS);
        times.push(format!("'{year:04}-{:02}-{day:02}{clock}'", random.below(14)));
        times.push(format!("{} - 40000000000, 'unixepoch'", random.below(300_000_000_000)));
    }

    for mut time in times {
        while random.one_in(2) {
            let sign = random.pick(&["+", "-", ""]);
            let amount = random.pick(&["", "0", "1", "13", "1.5", "400", "90000", "123456789"]);
            let unit = random.pick(&["second", "minutes", "hour", "days", "months", "year"]);
            time += &match random.below(4) {
                0 => format!(", 'start of {}'", random.pick(&["day", "month", "year", "week"])),
                _ => format!(", '{sign}{amount} {unit}'"),
            };
        }

        let query = format!("SELECT {}", CALLS.join(",").replace('@', &time));
        assert_eq!(apply(&mut database, &query).unwrap(), run(&plain, &query).unwrap(), "{time}");
    }
}

#[test]
fn the_current_time_is_computed_once_for_a_statement() {
    const SCAN: &str = "WITH n(k) AS (VALUES (1) UNION ALL SELECT k + 1 FROM n LIMIT 1000)
        SELECT count(*) FROM n WHERE k < datetime(CURRENT_TIMESTAMP, '-7 days')";
    let steps = |db: &Connection| {
        let mut statement = db.prepare(SCAN).unwrap();
        assert_eq!(statement.query_row([], |row| row.get(0)), Ok(1000));
        statement.get_status(StatementStatus::VmStep)
    };

    let (_directory, database) = open();
    assert_eq!(steps(&database.connection), steps(&Connection::open_in_memory().unwrap()));
}
