//! The file `log-clock`, by which a start counts the time since the last run. For example, a replica
//! is down for a minute while its machine runs on, and the steady clock shows that minute.
//!
//! ```text
//!   log-clock 1 CHECKSUM
//!   CLUSTER INCARNATION BOOT NANOSECONDS SLOT MILLISECONDS
//! ```
//!
//! At that steady time of that boot, this run had this [`Reading`]. An old file is as true as a new
//! one, so it is overwritten without a sync. A directory without the file is from an earlier release.

use super::Note;
use crate::cluster::ClusterId;
use crate::cluster::log_time::{Downtime, Reading, Steady};
use crate::platform::environment::Environment;
use std::io::{self, ErrorKind};
use std::path::Path;

const NAME: &str = "log-clock";
const FORMAT: u8 = 1;
const BODY_BYTES: usize = 160;
/// How often it is written while slots are applied, and otherwise, in milliseconds.
const BUSY_PERIOD: u64 = 1000;
const IDLE_PERIOD: u64 = 10_000;

pub(crate) struct ClockFile {
    note: Note,
    boot: Option<u64>,
    exists: bool,
    /// What this run has last written, and when.
    written: Option<(Reading, Steady)>,
}

impl ClockFile {
    pub(crate) fn new(env: &Environment, directory: &Path) -> ClockFile {
        let note = Note::new(env.files.clone(), directory, NAME);
        let exists = !matches!(note.read(FORMAT), Ok(None));
        ClockFile { note, boot: env.system.boot_id(), exists, written: None }
    }

    pub(crate) fn downtime(&self, cluster: Option<ClusterId>, now: Steady) -> Downtime {
        let body = self.note.read(FORMAT).ok().flatten().and_then(|it| String::from_utf8(it).ok());
        let found = body.and_then(|body| self.parse(&body, cluster?, now));
        found.unwrap_or(if self.exists { Downtime::Unknown } else { Downtime::ByWallClocks })
    }

    fn parse(&self, body: &str, cluster: ClusterId, now: Steady) -> Option<Downtime> {
        let words = Vec::from_iter(body.split_whitespace());
        let [id, incarnation, boot, at, ref reading @ ..] = words[..] else { return None };
        if id != cluster.to_string() {
            return None;
        }

        // The steady clocks of two boots have nothing in common.
        let is_same_boot = self.boot.is_some() && self.boot == boot.parse().ok();
        let at = if is_same_boot { Steady(at.parse().ok()?).min(now) } else { now };
        let (incarnation, reading) = (incarnation.parse().ok()?, Reading::parse(reading)?);
        Some(Downtime::Since { incarnation, reading, at })
    }

    /// Writes the reading if that is due. A failure only makes leases last longer after a restart.
    pub(crate) fn store(
        &mut self,
        (cluster, incarnation): (ClusterId, u64),
        (reading, now): (Reading, Steady),
        is_last: bool,
    ) {
        let is_due = self.written.is_none_or(|(before, at)| {
            let period = if before.slot == reading.slot { IDLE_PERIOD } else { BUSY_PERIOD };
            is_last || before.is_starting != reading.is_starting || now.millis_since(at) >= period
        });
        // A run that is starting may know less than the last one.
        if !is_due || self.exists && reading.is_starting {
            return;
        }

        let boot = self.boot.map_or("-".into(), |boot| boot.to_string());
        let line = format!("{cluster} {incarnation} {boot} {} {reading}", now.0);
        let body = format!("{line:BODY_BYTES$}");
        if self.exists {
            _ = self.note.overwrite(FORMAT, body.as_bytes());
        } else {
            self.exists = self.note.write(FORMAT, body.as_bytes()).is_ok();
        }
        self.written = Some((reading, now));
    }

    /// Prepares a directory for a restore: the age of the backup counts only if `by_wall_clocks`.
    pub(crate) fn reset(self, by_wall_clocks: bool) -> io::Result<()> {
        if !by_wall_clocks {
            return self.note.write(FORMAT, &[]);
        }
        match self.note.files.remove(&self.note.path) {
            Err(error) if error.kind() == ErrorKind::NotFound => Ok(()),
            removed => removed,
        }
    }
}
