//! The file of proof records, format `proof 2`. Each `algorithm` line begins a record.
//!
//! ```text
//! proof 2
//!
//! algorithm replicated_log
//! prover 2
//! surroundings 3 89abcdef01234567
//! command heardof prove src/algorithm.rs --record
//! fingerprint 5c0de1f2a3b4c5d6
//! digest 0123456789abcdef
//! generic C 0 4 9
//! parameter f=1
//! proved prefix_agreement one_leader
//! lock-step one_leader
//! assumes late messages are discarded (enforced by the node)
//! ```

use super::source::Generic;
use super::{Record, SURROUNDINGS_VERSION, Surroundings};
use std::fmt;

const HEADER: &str = "proof 2";
/// The first format is the same without the line `prover`.
const HEADERS: [&str; 2] = ["proof 1", HEADER];

/// The records of one file, at most one for each name.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct Records(Vec<Record>);

/// Why a file has no proof records.
#[derive(Clone, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub enum FormatError {
    /// It has no line `proof 2`: it is another kind of file, or has a later format.
    Header,
    /// The line with this number is damaged.
    Line(usize),
}

impl Records {
    /// Reads UTF-8 or UTF-16, with any line ends. An empty file has no records.
    ///
    /// # Errors
    /// At the first line that is not understood, because it might restrict the proof.
    pub fn parse(bytes: &[u8]) -> Result<Records, FormatError> {
        let (text, ..) = encoding_rs::UTF_8.decode(bytes);
        let lines = (1..).zip(text.lines().map(str::trim));
        let lines = Vec::from_iter(lines.filter(|(_, l)| !l.is_empty() && !l.starts_with('#')));
        match lines.first() {
            None => {}
            Some((_, line)) if HEADERS.contains(line) => {}
            Some((number, _)) if lines.iter().any(|(_, line)| HEADERS.contains(line)) => {
                return Err(FormatError::Line(*number));
            }
            Some(_) => return Err(FormatError::Header),
        }

        let mut records = Records::default();
        for (number, line) in lines.into_iter().skip(1) {
            records.add_line(line).ok_or(FormatError::Line(number))?;
        }
        Ok(records)
    }

    fn add_line(&mut self, line: &str) -> Option<()> {
        let (key, value) = line.split_once(' ')?;
        if key == "algorithm" && self.get(value).is_none() {
            self.0.push(Record { algorithm: value.into(), ..Record::default() });
            return Some(());
        }

        let record = self.0.last_mut()?;
        match key {
            "surroundings" => {
                let mut words = value.split(' ');
                let version = words.next()?.parse().ok();
                let version = version.filter(|it| (1..=SURROUNDINGS_VERSION).contains(it))?;
                let digests = words.map(|word| u64::from_str_radix(word, 16).ok());
                record.surroundings =
                    Some(Surroundings { version, digests: digests.collect::<Option<_>>()? });
            }
            "prover" => record.prover = Some(value.parse().ok()?),
            "command" => record.command = value.into(),
            "fingerprint" => record.fingerprint = u64::from_str_radix(value, 16).ok()?,
            "digest" => record.digest = u64::from_str_radix(value, 16).ok()?,
            "generic" => {
                let mut words = value.split(' ');
                let name = words.next()?.into();
                let places = words.map(|word| word.parse().ok()).collect::<Option<_>>()?;
                record.generics.push(Generic { name, places });
            }
            "parameter" => {
                let (name, value) = value.split_once('=')?;
                record.parameters.push((name.into(), value.into()));
            }
            "inferred" => record.inferred.push(value.into()),
            "proved" => record.proved.extend(value.split(' ').map(String::from)),
            "lock-step" => record.lock_step.extend(value.split(' ').map(String::from)),
            "assumes" => record.assumptions.push(value.into()),
            _ => return None,
        }
        Some(())
    }

    /// The record of the algorithm with this name.
    pub fn get(&self, algorithm: &str) -> Option<&Record> {
        self.0.iter().find(|record| record.algorithm == algorithm)
    }

    /// All records, in the order of the file.
    pub fn all(&self) -> &[Record] {
        &self.0
    }

    /// Adds a record, or replaces the one with its name.
    pub fn insert(&mut self, record: Record) {
        match self.0.iter_mut().find(|known| known.algorithm == record.algorithm) {
            Some(known) => *known = record,
            None => self.0.push(record),
        }
    }
}

impl fmt::Display for Records {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        writeln!(f, "{HEADER}\n# Written by `heardof prove`. Commit it with the source.")?;
        for record in &self.0 {
            writeln!(f, "\nalgorithm {}", record.algorithm)?;
            record.prover.iter().try_for_each(|version| writeln!(f, "prover {version}"))?;
            if let Some(Surroundings { version, digests }) = &record.surroundings {
                let digests = String::from_iter(digests.iter().map(|each| format!(" {each:016x}")));
                writeln!(f, "surroundings {version}{digests}")?;
            }
            writeln!(f, "command {}", record.command)?;
            writeln!(f, "fingerprint {:016x}\ndigest {:016x}", record.fingerprint, record.digest)?;
            for Generic { name, places } in &record.generics {
                let places = String::from_iter(places.iter().map(|place| format!(" {place}")));
                writeln!(f, "generic {name}{places}")?;
            }

            // The claims follow what restricts them, so a truncated file claims no more.
            for (name, value) in &record.parameters {
                writeln!(f, "parameter {name}={value}")?;
            }
            record.inferred.iter().try_for_each(|each| writeln!(f, "inferred {each}"))?;
            if !record.proved.is_empty() {
                writeln!(f, "proved {}", record.proved.join(" "))?;
            }
            if !record.lock_step.is_empty() {
                writeln!(f, "lock-step {}", record.lock_step.join(" "))?;
            }
            record.assumptions.iter().try_for_each(|each| writeln!(f, "assumes {each}"))?;
        }
        Ok(())
    }
}

impl fmt::Display for FormatError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            FormatError::Header => write!(f, "expected `{HEADER}` in the first line"),
            FormatError::Line(number) => write!(f, "line {number} is damaged"),
        }
    }
}

impl std::error::Error for FormatError {}
