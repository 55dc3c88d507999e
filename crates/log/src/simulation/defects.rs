//! What is wrong with the simulated store of a host, for example an error from its third `commit`.

use crate::StorageError;
use crate::state::fault::StorageStep;
use std::collections::BTreeSet;
use std::ops::Range;

#[derive(Clone, Default)]
pub(super) struct Defects {
    pub(super) error: Option<PlannedError>,
    pub(super) deviation: Option<Deviation>,
    /// Its contents and some of its answers depend on this.
    pub(super) layout: u64,
    /// How many errors it has returned, how many views for snapshots were written, and how many
    /// snapshots it has installed.
    pub(super) errors: u64,
    pub(super) written_views: u64,
    pub(super) installs: u64,
    /// What it stamps its commands with, and the stamps that it has executed.
    pub(super) stamp: Option<u64>,
    pub(super) seen_stamps: BTreeSet<Option<u64>>,
    /// The id of a command that it cannot finish.
    #[cfg(test)]
    pub(super) obstacle: Option<(u32, Obstacle)>,
}

#[cfg(test)]
#[derive(Clone)]
pub(super) enum Obstacle {
    Error,
    Panic,
    /// Until the operator kills this process.
    Hang(std::sync::Arc<super::system::Process>),
}

/// A method can fail before and after its effect, and so can the view or file that it returns.
#[derive(Clone, Debug)]
pub(super) struct PlannedError {
    pub(super) step: StorageStep,
    /// At which of the next such points it fails.
    pub(super) points: Range<u64>,
    pub(super) panics: bool,
}

/// How a store differs from the others, and by how much.
#[derive(Clone, Copy, Debug)]
pub(super) enum Deviation {
    /// Only in commands that change nothing, which no client checks.
    Answers(u64),
    Contents(u64),
    Damage,
}

impl Defects {
    /// A point at which this method may fail.
    pub(super) fn pass(&mut self, step: StorageStep) -> Result<(), StorageError> {
        let Some(error) = self.error.as_mut().filter(|error| error.step == step) else {
            return Ok(());
        };
        let fails = error.points.contains(&0);
        error.points = error.points.start.saturating_sub(1)..error.points.end.saturating_sub(1);
        if !fails {
            return Ok(());
        }

        self.errors += 1;
        if error.panics {
            // This does not call the panic hook, which would print.
            std::panic::resume_unwind(Box::new("a planned panic"));
        }
        Err("a planned error".into())
    }
}
