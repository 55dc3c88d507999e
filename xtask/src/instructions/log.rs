//! The budgets of the typed log, for a command of 128 bytes and three replicas with disks together.
//! `crates/log/examples/counted.rs` is the load, and `steady.c` makes it repeatable.

use super::Measured;
use super::callgrind::{self, Counts};
use crate::Fallible;
use crate::files::{empty_directory, output};
use std::path::{Path, PathBuf};
use std::process::Command;

/// The most instructions, allocations, system calls and syncs. With one command in flight, they
/// include a check of the sender's run for each frame of the slot, the histograms, the two clock
/// readings by which each replica notices a slow state, and the questions of each turn whether a slot
/// is due and whether a worker syncs.
const BUDGETS: [(Load, [f64; 4]); 5] = [
    (Load::new("slots", "bytes", 1), [69_300.0, 15.5, 15.0, 2.4]),
    (Load::new("slots", "bytes", 512), [4_550.0, 5.3, 0.045, 0.0062]),
    (Load::new("slots", "structs", 512), [8_400.0, 7.0, 0.045, 0.0062]),
    (Load::new("stable_log", "bytes", 1), [112_300.0, 36.0, 14.5, 2.2]),
    (Load::new("stable_log", "bytes", 512), [4_850.0, 5.4, 0.045, 0.0052]),
];
/// The most bytes that a replica writes to its files for a byte of a command, in the steady state.
const WRITE_BUDGETS: [(Load, f64); 2] =
    [(Load::new("slots", "bytes", 512), 1.3), (Load::new("stable_log", "bytes", 512), 1.3)];

/// The bytes of a command on all replicas.
const REPLICATED_BYTES: u64 = 3 * 128;
/// So many commands pass several journal files: 200 MB.
const STEADY_COMMANDS: u64 = 1_600_000;

struct Load {
    ordering: &'static str,
    commands: &'static str,
    in_flight: u64,
}

struct Runner {
    program: PathBuf,
    library: PathBuf,
    data: PathBuf,
}

/// Leaves the profiles in `scratch`.
pub(crate) fn measure(program: PathBuf, scratch: &Path) -> Fallible<Vec<Measured>> {
    let runner = Runner::new(program, scratch)?;
    let mut measured = vec![];

    for (load, budgets) in &BUDGETS {
        let profile =
            scratch.join(format!("{}-{}-{}", load.ordering, load.commands, load.in_flight));
        let mut command = callgrind::command(&profile);
        // So few commands start no background job, whose timing would vary.
        let windows = (16_000 / load.in_flight).min(1000);
        runner.run(command.arg(&runner.program), load, windows / 3, windows)?;

        // The first dump is that of the warm-up.
        let counts = Counts::read(&profile.with_extension("2"))?;
        let totals = [
            ("instructions", counts.instructions),
            ("allocations", counts.allocations),
            ("system calls", counts.system_calls),
            ("syncs", counts.syncs),
        ];
        measured.extend(totals.into_iter().zip(*budgets).map(|((unit, total), budget)| Measured {
            what: format!("{unit} per command, {load}"),
            value: total as f64 / (windows * load.in_flight) as f64,
            budget,
        }));
    }

    for (load, budget) in WRITE_BUDGETS {
        let windows = STEADY_COMMANDS / load.in_flight;
        let mut command = Command::new(&runner.program);
        // A replica postpones snapshots in its first two seconds, so the warm-up must outlast them.
        command.env("NANOSECONDS_PER_READING", "100000");
        let written = runner.run(&mut command, &load, windows, windows)?;
        let value = written as f64 / (windows * load.in_flight * REPLICATED_BYTES) as f64;
        measured.push(Measured { what: format!("write amplification, {load}"), value, budget });
    }
    Ok(measured)
}

impl Load {
    const fn new(ordering: &'static str, commands: &'static str, in_flight: u64) -> Load {
        Load { ordering, commands, in_flight }
    }
}

impl std::fmt::Display for Load {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "{}, {}, {} in flight", self.ordering, self.commands, self.in_flight)
    }
}

impl Runner {
    fn new(program: PathBuf, scratch: &Path) -> Fallible<Runner> {
        let source = concat!(env!("CARGO_MANIFEST_DIR"), "/src/instructions/steady.c");
        let library = scratch.join("steady.so");
        output(Command::new("cc").args(["-O1", "-shared", "-fPIC", source, "-o"]).arg(&library))?;
        Ok(Runner { program, library, data: scratch.join("data") })
    }

    /// Returns the bytes that were written after the warm-up.
    fn run(&self, command: &mut Command, load: &Load, warm_up: u64, windows: u64) -> Fallible<u64> {
        eprintln!("instructions: {windows} windows of {load}");
        command
            .env("LD_PRELOAD", &self.library)
            .arg(&self.data)
            .args([load.ordering, load.commands]);
        command.args([load.in_flight, warm_up, windows].map(|number| number.to_string()));
        let printed = output(command)?;

        empty_directory(&self.data)?;
        Ok(printed
            .trim()
            .parse()
            .map_err(|_| format!("expected a number of bytes, found {printed:?}"))?)
    }
}
