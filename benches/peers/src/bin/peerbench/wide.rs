//! `--wide`: loads other than one near client at the leader, as the rows of one table.

use crate::options::{Load, Options, Storage};
use crate::report::{self, rounded};
use crate::scheduling::Scheduling;
use crate::timing;
use anyhow::Result;

const USUAL: Load = Load { clients: 1, at_follower: false, bytes: 128, round_trip: 0 };
const LARGE: Load = Load { bytes: 16 << 10, ..USUAL };

/// Each load with its name and its commands in flight.
const ROWS: [(&str, Load, usize); 8] = [
    ("8 clients", Load { clients: 8, ..USUAL }, 512),
    ("a client at a follower", Load { at_follower: true, ..USUAL }, 1),
    ("a client at a follower", Load { at_follower: true, ..USUAL }, 512),
    ("16 KB", LARGE, 64),
    ("20 ms", Load { round_trip: 20, ..USUAL }, 512),
    ("100 ms", Load { round_trip: 100, ..USUAL }, 512),
    ("16 KB, 20 ms", Load { round_trip: 20, ..LARGE }, 128),
    ("16 KB, 100 ms", Load { round_trip: 100, ..LARGE }, 128),
];

/// The ratio of each system to the base, and the rate of that.
pub fn table(options: &Options, storage: Storage, scheduling: Scheduling) -> Result<String> {
    let subjects = options.subjects();
    let base = report::base(&subjects);
    let others = Vec::from_iter(subjects.into_iter().filter(|subject| *subject != base));

    let names = String::from_iter(others.iter().map(|subject| format!(" {subject} |")));
    let rule = "|---".repeat(others.len() + 3);
    let mut table = format!("| load | in flight |{names} {base}, per second |\n{rule}|\n");

    for (name, load, window) in ROWS {
        eprintln!("{name}");
        let options = Options { load, windows: vec![window], ..options.clone() };
        let samples = scheduling.run(|| timing::measure(&options, storage))?;

        let measured = options.subjects();
        let cells = String::from_iter(others.iter().map(|subject| {
            if [*subject, base].iter().all(|subject| measured.contains(subject)) {
                format!(" {} |", samples.ratio(*subject, base, window))
            } else {
                " refuses |".into()
            }
        }));
        let rate = samples.rate(base, window).map_or("refuses".into(), rounded);
        table += &format!("| {name} | {window} |{cells} {rate} |\n");
    }
    Ok(table + "\n")
}
