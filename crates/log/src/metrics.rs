//! The metrics of a replica, and their text for Prometheus.

use crate::{Figures, Health, Progress, Role};
use std::fmt;
use std::sync::Arc;

/// One measurement. It is a counter if its name ends in `_total`, and a gauge otherwise.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub struct Sample {
    /// Its name, without the prefix `heardof_`.
    pub name: &'static str,
    /// Its value.
    pub value: u64,
    /// What it measures.
    pub help: &'static str,
}

/// The metrics of a replica. They are displayed in the text format of Prometheus.
#[derive(Clone, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub struct Metrics {
    samples: Vec<Sample>,
    replicas: Arc<[Progress]>,
}

impl Metrics {
    /// The metrics that every replica has. A [`Log`](crate::Log::metrics) adds those of its
    /// requests.
    pub fn new(of: &Figures, health: &Health) -> Metrics {
        Metrics { samples: vec![], replicas: health.replicas.clone() }.with([
            ("slots_applied_total", of.applied, "Slots of the log that are applied."),
            ("replicas", of.replicas as u64, "Members of the cluster, as known to this replica."),
            ("changes_total", of.epoch, "Membership changes."),
            ("leads", of.leads.into(), "1 if this replica leads."),
            ("takes_part", of.takes_part.into(), "1 if this replica votes."),
            ("connections", of.connections as u64, "Connections of clients and replicas."),
            ("commands_open", of.open, "Commands of this replica's clients that are in flight."),
            ("disk_full_total", of.full_disk, "How often the disk was full."),
            (
                "ready",
                health.is_ready.into(),
                "1 if this replica has the state and reaches a majority that votes.",
            ),
            (
                "verified_slot",
                health.verified.unwrap_or(0),
                "The last slot at which a majority had the state of this replica.",
            ),
            (
                "replicas_differing",
                health.differing as u64,
                "Replicas whose state differed from this one's at the last comparison.",
            ),
        ])
    }

    pub(crate) fn with(
        mut self,
        more: impl IntoIterator<Item = (&'static str, u64, &'static str)>,
    ) -> Metrics {
        self.samples.extend(more.into_iter().map(|(name, value, help)| Sample {
            name,
            value,
            help,
        }));
        self
    }

    /// The measurements of this replica. Those of the other replicas are in its [`Health`].
    pub fn samples(&self) -> &[Sample] {
        &self.samples
    }

    /// The value of the sample with this name.
    pub fn get(&self, name: &str) -> Option<u64> {
        self.samples.iter().find(|sample| sample.name == name).map(|sample| sample.value)
    }

    /// Writes a gauge with a line for each replica. Names contain nothing that a label would have
    /// to escape.
    fn by_replica(
        &self,
        f: &mut fmt::Formatter<'_>,
        name: &str,
        help: &str,
        value: fn(&Progress) -> Option<u64>,
    ) -> fmt::Result {
        writeln!(f, "# HELP heardof_{name} {help}\n# TYPE heardof_{name} gauge")?;
        let mut known =
            self.replicas.iter().filter_map(|replica| Some((replica.name(), value(replica)?)));
        known.try_for_each(|(replica, value)| {
            writeln!(f, "heardof_{name}{{replica=\"{replica}\"}} {value}")
        })
    }
}

impl fmt::Display for Metrics {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        for Sample { name, value, help } in &self.samples {
            let kind = if name.ends_with("_total") { "counter" } else { "gauge" };
            writeln!(
                f,
                "# HELP heardof_{name} {help}\n# TYPE heardof_{name} {kind}\nheardof_{name} \
                 {value}"
            )?;
        }
        self.by_replica(f, "replica_up", "1 if that replica answers.", |of| {
            Some((of.role != Role::Silent).into())
        })?;
        self.by_replica(
            f,
            "replica_slots_behind",
            "Slots by which that replica lags the furthest.",
            |of| of.behind,
        )
    }
}
