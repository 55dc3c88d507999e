//! An algorithm and its node behind trait objects. Only this file is compiled for each algorithm:
//! `Raft<Batches>` becomes a `dyn Algorithm`, which makes a `dyn SegmentNode` for each segment.

use super::batches::Batches;
use heardof_algorithms_log::{Raft, StableLog};
use heardof_core::assumptions::{self, Assumption, Violation};
use heardof_core::process::Rounds;
use heardof_core::{Described, Pid, Process};
use heardof_node::meter::Meter;
use heardof_node::proposer::Target;
use heardof_node::storage::Entry;
use heardof_node::{Config, Engine, Hosted, InstanceId, LongLived, NoApp, Node};
use std::any::Any;

const INSTANCE: InstanceId = 0;

/// The entries of a node's journal, with their keys.
pub(crate) type Entries<'a> = &'a mut dyn Iterator<Item = (u64, Entry)>;

pub(super) type LogOf<P> = fn(&P) -> Vec<Batches>;

pub(crate) trait Algorithm: Send + Sync {
    /// Checks its `#[resilience]` and `#[initial]` functions for so many processes.
    fn check(&self, n: usize) -> Result<(), Violation>;

    fn assumptions(&self) -> Vec<Assumption>;

    /// A node that has not started. It continues from `stored`, or from `init` if that is empty.
    fn node(&self, config: Config, stored: Entries<'_>) -> Result<Box<dyn SegmentNode>, String>;

    /// The requests that one of its nodes has accepted, in the order of the log. `None` if that is
    /// unknown: `ReplicatedLog` speaks only of the committed ones.
    fn log(&self, node: &dyn SegmentNode) -> Option<Vec<Batches>>;

    /// Runs the recorded rounds of each process in lock-step, and counts them.
    #[cfg(any(test, feature = "testing"))]
    fn replay(&self, recordings: &[Option<String>]) -> Result<usize, String>;
}

/// A long-lived [`Node`], which documents the methods that have its names.
pub(crate) trait SegmentNode: Engine + Target<Batches> {
    fn note_state_size(&mut self, bytes: usize);
    fn suspect(&mut self, peer: Pid);
    fn allow_sleep(&mut self, may_sleep: bool);
    fn hurry(&mut self);
    fn note_idle_peers(&mut self, are_idle: bool);
    fn is_spare(&self, peer: Pid) -> bool;
    fn reads_in_any_phase(&self) -> bool;
    fn meter(&mut self) -> Meter<'_>;
    /// The current round; `None` if the algorithm has halted or panicked.
    fn round(&self) -> Option<u64>;
    fn rounds_per_phase(&self) -> u64;
    /// Visits the requests in the committed entries from this index on. Returns how many entries
    /// there are in all.
    fn visit_committed(&self, from: usize, visit: &mut dyn FnMut(&Batches)) -> usize;
    /// Visits all requests in the state, in the order of its fields.
    fn visit_state(&self, visit: &mut dyn FnMut(&Batches));
    fn state(&self) -> Option<&dyn Any>;
}

pub(super) struct Compiled<P: Process> {
    pub(super) parameters: P::Parameters,
    pub(super) settings: LongLived,
    pub(super) log: Option<LogOf<P>>,
}

impl<P: Described<Request = Batches, Input = ()>> Algorithm for Compiled<P> {
    fn check(&self, n: usize) -> Result<(), Violation> {
        assumptions::check::<P>(n, &self.parameters)
    }

    fn assumptions(&self) -> Vec<Assumption> {
        assumptions::of::<P>()
    }

    fn node(&self, config: Config, stored: Entries<'_>) -> Result<Box<dyn SegmentNode>, String> {
        let mut node =
            Node::<P>::long_lived(config, self.settings).map_err(|error| error.to_string())?;
        for (key, entry) in stored {
            node.recover(key, &entry, &mut NoApp).map_err(|error| error.to_string())?;
        }
        if node.status(INSTANCE).is_none() {
            node.handle_propose(0, INSTANCE, self.parameters.clone(), (), &mut NoApp)
                .map_err(|error| error.to_string())?;
        }
        // Otherwise it would seem to have committed nothing.
        node.state(INSTANCE).ok_or("its journal leads to no state")?;
        Ok(Box::new(Hosted { node, app: NoApp }))
    }

    fn log(&self, node: &dyn SegmentNode) -> Option<Vec<Batches>> {
        let state = node.state()?;
        self.log.map_or_else(|| catalogue_log(state), |log| state.downcast_ref().map(log))
    }

    #[cfg(any(test, feature = "testing"))]
    fn replay(&self, recordings: &[Option<String>]) -> Result<usize, String> {
        use heardof_core::trace::{Header, Trace, replay};

        let n = recordings.len();
        let mut traces = vec![];
        for (process, lines) in Pid::all(n).zip(recordings) {
            let Some(lines) = lines else { continue };
            let header = Header::of::<P>(0, "segment", process, n, &self.parameters, &());
            let trace = Trace::parse(&process.to_string(), &(header.lines_long_lived() + lines));
            traces.push(trace.map_err(|error| error.to_string())?);
        }

        let replay = replay::<P>(&traces, 0).map_err(|error| error.to_string())?;
        replay.mismatches.first().map_or(Ok(replay.process_rounds), |first| Err(first.to_string()))
    }
}

fn catalogue_log(state: &dyn Any) -> Option<Vec<Batches>> {
    if let Some(raft) = state.downcast_ref::<Raft<Batches>>() {
        return Some(raft.log.iter().map(|entry| entry.command.clone()).collect());
    }
    state.downcast_ref::<StableLog<Batches>>().map(|state| state.log.clone())
}

fn requests(visit: &mut dyn FnMut(&Batches)) -> impl FnMut(&dyn Any) {
    |part| part.downcast_ref().into_iter().for_each(&mut *visit)
}

impl<P: Process<Request = Batches>> SegmentNode for Hosted<P, NoApp> {
    fn note_state_size(&mut self, bytes: usize) {
        self.node.note_state_size(bytes);
    }

    fn suspect(&mut self, peer: Pid) {
        self.node.suspect(peer);
    }

    fn allow_sleep(&mut self, may_sleep: bool) {
        self.node.allow_sleep(may_sleep);
    }

    fn hurry(&mut self) {
        self.node.hurry();
    }

    fn note_idle_peers(&mut self, are_idle: bool) {
        self.node.note_idle_peers(are_idle);
    }

    fn is_spare(&self, peer: Pid) -> bool {
        self.node.is_spare(peer)
    }

    fn reads_in_any_phase(&self) -> bool {
        self.node.reads_in_any_phase()
    }

    fn meter(&mut self) -> Meter<'_> {
        self.node.meter()
    }

    fn round(&self) -> Option<u64> {
        self.node.live_round()
    }

    fn rounds_per_phase(&self) -> u64 {
        P::Rounds::len() as u64
    }

    fn visit_committed(&self, from: usize, visit: &mut dyn FnMut(&Batches)) -> usize {
        let Some(stream) = self.node.state(INSTANCE).and_then(P::heardof_stream) else { return 0 };
        (from..stream.length()).for_each(|index| stream.visit_element(index, &mut requests(visit)));
        stream.length()
    }

    fn visit_state(&self, visit: &mut dyn FnMut(&Batches)) {
        self.node.state(INSTANCE).inspect(|state| state.visit(&mut requests(visit)));
    }

    fn state(&self) -> Option<&dyn Any> {
        self.node.state(INSTANCE).map(|state| state as _)
    }
}
