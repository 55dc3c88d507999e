//! Clusters that an algorithm orders: how the operator changes it, and the replay of each segment in
//! lock-step. For example, a member that has voted twice from `init` is no execution of the model.

use super::TIMEOUT;
use super::world::{Crash, World};
use crate::ordering::{Algorithm, Ordering, Orderings};
use crate::server::Recorded;
use heardof_core::Pid;
use heardof_core::trace::Record;
use std::collections::BTreeMap;
use std::sync::Arc;

/// A few entries, or some dozens.
const SEGMENT_BYTES: [u64; 3] = [1, 4000, 16_000];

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

impl World {
    /// Gives all hosts a program with one of these orderings, before they start.
    pub(super) fn use_orderings(&mut self, orderings: Vec<Ordering>) {
        self.orderings = orderings;
        if !self.orderings.is_empty() {
            let program = self.draw_program();
            self.hosts.iter().for_each(|host| _ = host.machine.orderings.replace(program.clone()));
        }
    }

    fn draw_program(&mut self) -> Orderings {
        let preferred = self.random.below(self.orderings.len() as u64) as usize;
        let program = Orderings {
            preferred: self.orderings[preferred].clone(),
            accepted: self.orderings.clone(),
            segment_bytes: self.random.pick(&SEGMENT_BYTES),
        };
        self.trace(format_args!("{program:?}"));
        program
    }

    /// Restarts all hosts with another program. The switch itself falls into the next fault.
    pub(super) fn change_ordering(&mut self, pending_removals: usize) {
        let members = self.members();
        let may_lose_one = members.len() >= 3 && pending_removals == 0;
        if !self.shape.has_disks && !may_lose_one {
            return;
        }

        let mut program = self.draw_program();
        let is_settled =
            |host| members.contains(&host) || self.oracle.borrow().removed.contains(&host);
        let links_one =
            may_lose_one && (0..self.hosts.len()).all(is_settled) && self.random.one_in(2);
        if links_one {
            self.await_preferred_ordering();
            program.accepted.clear();
        }
        self.count(if links_one {
            "rollouts without the old ordering"
        } else {
            "rollouts with both orderings"
        });

        // A rollout takes seconds, so the highest load would be most of the work of a run.
        let load = self.load;
        self.load = load.map(|pause| pause.max(TIMEOUT));
        for host in 0..self.hosts.len() {
            if links_one || !self.shape.has_disks {
                self.make_whole();
            }
            self.hosts[host].machine.orderings.replace(program.clone());
            if self.hosts[host].is_running() {
                self.crash(host, Crash::Process);
                self.start(host);
                let pause = self.random.below(2 * TIMEOUT);
                self.run_for(pause);
            }
        }
        self.load = load;
    }

    pub(super) fn await_preferred_ordering(&mut self) {
        if self.orderings.is_empty() {
            return;
        }
        let preferred =
            self.hosts[0].machine.orderings.borrow().support(self.members().len()).preferred;
        self.recover("the members do not switch to their ordering", |world| {
            let has_switched = |host: usize| world.hosts[host].view().segment.ordering == preferred;
            world.is_whole() && world.members().into_iter().all(has_switched)
        });
    }
}
