//! The seed at which the search for each injected bug begins, because it has found that bug before.
//!
//! For example, with the line `log Twice 17` in `known-seeds.txt`, `log-canaries` begins with seed
//! 17. After a change of the simulation the search may have to go on. It then prints the new line,
//! and with `BLESS=1` it writes it.

use std::collections::BTreeMap;
use std::fs;

const FILE: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/known-seeds.txt");

/// Where a bug is injected. Some bugs of the node are searched for in several simulations.
#[derive(Clone, Copy, Debug)]
pub enum Subject {
    /// The simulation of `heardof simulate`.
    Node,
    /// The simulation of the log.
    Log,
    /// The simulation of the runtime.
    Runtime,
    /// The campaign of random algorithms.
    Tools,
}

/// The line of one bug.
#[derive(Debug)]
pub struct KnownSeed {
    key: String,
    seed: Option<u64>,
}

impl KnownSeed {
    /// Reads the file.
    ///
    /// # Panics
    /// If it is missing or malformed.
    pub fn of(subject: Subject, bug: &str) -> KnownSeed {
        let key = format!("{} {bug}", format!("{subject:?}").to_lowercase());
        KnownSeed { seed: read().remove(&key), key }
    }

    /// The first seed of the search.
    pub fn first(&self) -> u64 {
        self.seed.unwrap_or(0)
    }

    /// Takes the seed that has found the bug this time.
    ///
    /// # Panics
    /// If the file cannot be written.
    pub fn confirm(&self, seed: u64) {
        if self.seed == Some(seed) {
            return;
        }
        if std::env::var_os("BLESS").is_none() {
            return println!("known-seeds.txt lacks `{} {seed}`; BLESS=1 writes it", self.key);
        }

        let mut seeds = read();
        seeds.insert(self.key.clone(), seed);
        let lines = seeds.iter().map(|(key, seed)| format!("{key} {seed}\n"));
        fs::write(FILE, String::from_iter(lines)).expect("known-seeds.txt is writable");
    }
}

fn read() -> BTreeMap<String, u64> {
    let entry = |line: &str| {
        let (key, seed) = line.rsplit_once(' ')?;
        Some((key.to_string(), seed.parse().ok()?))
    };
    let text = fs::read_to_string(FILE).expect("known-seeds.txt is readable");
    let entries = text.lines().map(entry).collect::<Option<_>>();
    entries.expect("each line of known-seeds.txt ends with a seed")
}
