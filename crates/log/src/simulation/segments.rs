//! Every segment of a run once more, in lock-step. For example, the rounds of a member that has voted
//! twice from `init` are no execution of the model.

use crate::ordering::{Algorithm, Orderings};
use crate::server::Recorded;
use heardof_core::Pid;
use heardof_core::trace::Record;
use std::collections::BTreeMap;
use std::sync::Arc;

/// The recordings of all segments, by first slot.
#[derive(Default)]
pub(super) struct SegmentRecordings(BTreeMap<u64, Recording>);

struct Recording {
    algorithm: Arc<dyn Algorithm>,
    /// The lines of each process that has started.
    processes: Vec<Option<String>>,
}

impl SegmentRecordings {
    pub(super) fn add(&mut self, (me, n): (Pid, usize), orderings: &Orderings, all: Vec<Recorded>) {
        for recorded in all {
            match recorded {
                Recorded::Start { is_resumed: true, .. } => {}
                // This voids the earlier lines, so the replay fails if a peer has heard their rounds.
                Recorded::Start { segment, .. } => {
                    let recording = self.0.entry(segment.first).or_insert_with(|| Recording {
                        algorithm: orderings.find(&segment.ordering).expect("it runs").clone(),
                        processes: vec![None; n],
                    });
                    recording.processes[me.index()] = Some(String::new());
                }
                Recorded::Rounds { first, records } => {
                    let recording = self.0.get_mut(&first);
                    let lines = recording.and_then(|all| all.processes[me.index()].as_mut());
                    lines.expect("it has started").extend(records.iter().map(Record::line));
                }
            }
        }
    }

    pub(super) fn count(&self) -> u64 {
        self.0.len() as u64
    }

    /// Returns how many rounds of processes there were.
    pub(super) fn replay(&self) -> usize {
        let replay = |(first, recording): (&u64, &Recording)| {
            recording
                .algorithm
                .replay(&recording.processes)
                .unwrap_or_else(|why| panic!("segment {first} is no execution of the model: {why}"))
        };
        self.0.iter().map(replay).sum()
    }
}
