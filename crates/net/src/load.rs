//! Load for a benchmark: one process keeps a fixed number of instances in flight, and all processes
//! decide each of them.
//!
//! ```text
//!   proposer   ▓▓▓▓▓▓▓▓ in flight ─► decided ─► as many new ones, in the same turn
//!   the others join what they hear of
//! ```
//!
//! Nothing is batched: every value has an instance of its own. The latency of an instance is the
//! time from its proposal until the proposer knows the decision.

use crate::clock::cpu_time;
use crate::{Cluster, NetError, ServeOptions, Served, Service, serve};
use hdrhistogram::Histogram;
use heardof_core::Pid;
use heardof_core::process::Process;
use heardof_node::{Alarm, App, InstanceId, Join, Node};
use std::collections::{BTreeSet, VecDeque};
use std::time::Duration;

/// A process ends when the load has, and it has heard nothing for so long.
const QUIET: Duration = Duration::from_millis(300);

/// How much, and for how long.
#[derive(Clone, Copy, Debug)]
pub struct Load {
    /// The process that proposes.
    pub proposer: Pid,
    /// How many instances run at once.
    pub in_flight: u64,
    /// How long new ones are proposed.
    pub lasts: Duration,
    /// How long to wait for the first, and after the last.
    pub patience: Duration,
}

/// What one process measured.
#[derive(Clone, Debug)]
pub struct Measured {
    /// Instances decided here.
    pub decided: u64,
    /// From the first proposal or message until the last decision.
    pub elapsed: Duration,
    /// CPU time of the process meanwhile, if the system tells.
    pub cpu: Option<Duration>,
    /// An order-independent digest of all decisions. It must be equal at all processes.
    pub digest: u64,
    /// Nanoseconds from proposal to decision; empty except at the proposer.
    pub latency: Histogram<u64>,
    /// Alarms of instances.
    pub alarms: u64,
    /// What the node counted.
    pub served: Served,
}

/// The algorithm under load: what a process proposes in an instance, or would, and a digest of what
/// was decided.
pub struct Workload<P: Process> {
    /// The input of a process in an instance. Use distinct inputs for a realistic load.
    pub input: fn(InstanceId, Pid) -> P::Input,
    /// The digest of the outputs in a state.
    pub decision: fn(&P) -> u64,
}

struct Bench<'a, P: Process> {
    load: Load,
    workload: &'a Workload<P>,
    parameters: P::Parameters,
    me: Pid,
    round_timeout: Duration,
    /// All instances before are decided here.
    floor: InstanceId,
    /// Whether those that follow are.
    decided: VecDeque<bool>,
    /// The instances that have ended without a decision.
    halted: BTreeSet<InstanceId>,
    count: u64,
    proposed: InstanceId,
    /// When the instances from `floor` on were proposed.
    proposed_at: VecDeque<u64>,
    /// When those were that have been decided since the last turn.
    fresh: Vec<u64>,
    digest: u64,
    latency: Histogram<u64>,
    now: u64,
    alarms: u64,
    /// When it began, and the CPU time of the process then.
    begun: Option<(u64, Option<Duration>)>,
    /// The decisions that the last turn knew, and when there were new ones.
    last: (u64, u64),
    /// The frames that the last turn knew, and when there were new ones.
    heard: (u64, u64),
}

/// Runs process `me` under load, with the parameters of the cluster file, until it is over.
pub fn load<P: Process>(
    cluster: &Cluster,
    me: Pid,
    options: &ServeOptions,
    load: Load,
    workload: &Workload<P>,
) -> Result<Measured, NetError> {
    let mut bench = Bench {
        load,
        workload,
        parameters: cluster.parameters()?,
        me,
        round_timeout: cluster.round_timeout,
        floor: 0,
        decided: VecDeque::new(),
        halted: BTreeSet::new(),
        count: 0,
        proposed: 0,
        proposed_at: VecDeque::new(),
        fresh: vec![],
        digest: 0,
        // Up to a minute, to a hundredth.
        latency: Histogram::new_with_bounds(1, 60_000_000_000, 2).expect("bounds that make sense"),
        now: 0,
        alarms: 0,
        begun: None,
        last: (0, 0),
        heard: (0, 0),
    };
    let served = serve(cluster, me, options, &mut bench)?;
    // Since the last decision it has only waited.
    let (ended, (begun, cpu)) = (cpu_time(), bench.begun.unwrap_or_default());
    Ok(Measured {
        decided: bench.count,
        elapsed: Duration::from_nanos(bench.last.1.saturating_sub(begun)),
        cpu: ended.zip(cpu).map(|(ended, begun)| ended.saturating_sub(begun)),
        digest: bench.digest,
        latency: bench.latency,
        alarms: bench.alarms,
        served,
    })
}

impl<P: Process> Bench<'_, P> {
    fn propose(&mut self, node: &mut Node<P>, now: u64) {
        let begun = self.begun.get_or_insert_with(|| (now, cpu_time())).0;
        // Those decided out of order are not in flight any more.
        while now - begun < nanos(self.load.lasts)
            && self.proposed - self.count < self.load.in_flight
        {
            let (id, input) = (self.proposed, (self.workload.input)(self.proposed, self.me));
            self.proposed += 1;
            self.proposed_at.push_back(now);
            self.alarms += u64::from(
                node.handle_propose(now, id, self.parameters.clone(), input, self).is_err(),
            );
        }
    }
}

impl<P: Process> App<P> for Bench<'_, P> {
    fn join(&mut self, instance: InstanceId) -> Join<P> {
        if self.halted.contains(&instance) {
            return Join::Finished;
        }
        let is_over = |k: u64| self.decided.get(k as usize) == Some(&true);
        match instance.checked_sub(self.floor) {
            Some(k) if !is_over(k) => {
                self.begun.get_or_insert_with(|| (self.now, cpu_time()));
                Join::Yes {
                    parameters: self.parameters.clone(),
                    input: (self.workload.input)(instance, self.me),
                }
            }
            _ => Join::Finished,
        }
    }

    fn halted(&mut self, instance: InstanceId) {
        self.halted.insert(instance);
    }
    fn decided(&mut self, instance: InstanceId, outputs: &P, _: Option<Pid>) {
        let k = (instance - self.floor) as usize;
        if self.decided.len() <= k {
            self.decided.resize(k + 1, false);
        }
        self.decided[k] = true;
        self.count += 1;
        self.digest = self.digest.wrapping_add(
            ((self.workload.decision)(outputs) ^ instance).wrapping_mul(0x9e37_79b9_7f4a_7c15),
        );
        self.fresh.extend(self.proposed_at.get(k));
        while self.decided.front() == Some(&true) {
            self.decided.pop_front();
            self.proposed_at.pop_front();
            self.floor += 1;
        }
    }
}

impl<P: Process> Service<P> for Bench<'_, P> {
    fn turn(&mut self, node: &mut Node<P>, now: u64) -> bool {
        self.now = now;
        self.fresh.drain(..).for_each(|at| self.latency.saturating_record(now - at));
        for ((known, at), count) in
            [(&mut self.last, self.count), (&mut self.heard, node.counters().frames_in)]
        {
            if *known != count {
                (*known, *at) = (count, now);
            }
        }
        if self.me == self.load.proposer && !node.is_gathering() {
            self.propose(node, now);
        }
        let Some((begun, _)) = self.begun else { return now < nanos(self.load.patience) };
        // While instances run, a peer may be busy for a whole round.
        let quiet = if node.live() > 0 { QUIET.max(self.round_timeout) } else { QUIET };
        let is_quiet = now - self.heard.1 >= nanos(quiet);
        now - begun < nanos(self.load.lasts)
            || !is_quiet && now - begun < nanos(self.load.lasts + self.load.patience)
    }

    fn alarm(&mut self, _: InstanceId, _: &Alarm) {
        self.alarms += 1;
    }
}

fn nanos(duration: Duration) -> u64 {
    duration.as_nanos() as u64
}
