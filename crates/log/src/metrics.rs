//! The metrics of a replica, and their text for Prometheus.

use crate::meters::{Histogram, Meters, seconds};
use crate::{Formats, Health, Progress, Role};
use std::fmt;
use std::sync::Arc;
use std::time::Duration;

/// The state of a replica, for its operator.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub struct Figures {
    /// How many slots of the log it has applied.
    pub applied: u64,
    /// How many replicas there are, as far as it knows.
    pub replicas: usize,
    /// How often they have changed.
    pub epoch: u64,
    /// Whether it leads.
    pub leads: bool,
    /// Whether it takes part: a replica that has just started may have to learn how far the others
    /// are.
    pub takes_part: bool,
    /// How many connections there are, those with other replicas included.
    pub connections: usize,
    /// How many commands of its clients are under way.
    pub open: u64,
    /// How often there was no room on the disk.
    pub full_disk: u64,
}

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

impl Sample {
    /// The name without its unit and the value, if that unit is a fraction of a second.
    fn as_duration(&self) -> Option<(&'static str, Duration)> {
        match self.name.rsplit_once('_')? {
            (stem, "microseconds") => Some((stem, Duration::from_micros(self.value))),
            (stem, "milliseconds") => Some((stem, Duration::from_millis(self.value))),
            _ => None,
        }
    }
}

/// The metrics of a replica. They are displayed in the text format of Prometheus.
#[derive(Clone, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub struct Metrics {
    samples: Vec<Sample>,
    histograms: Vec<Histogram>,
    replicas: Arc<[Progress]>,
    /// The name and the fingerprint of the ordering.
    ordering: (String, u64),
}

impl Metrics {
    /// The metrics that every replica has. A [`Log`](crate::Log::metrics) and a
    /// [`ReplicaHandle`](crate::ReplicaHandle::metrics) add those of its requests.
    pub fn new(of: &Figures, health: &Health) -> Metrics {
        let ordering = (health.ordering().to_string(), health.ordering_fingerprint().unwrap_or(0));
        let load = &health.load;
        let replicas = health.replicas.clone();
        Metrics { samples: vec![], histograms: vec![], replicas, ordering }.with([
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
                "1 if this replica reaches a majority that votes, has caught up, and has its state \
                 on disk.",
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
            (
                "sync_microseconds",
                load.sync / 1000,
                "The duration of a recent sync of the journal.",
            ),
            (
                "timeout_microseconds",
                load.timeout / 1000,
                "The current time-out, without transfers.",
            ),
            (
                "slow_turns_total",
                load.slow_turns,
                "How often syncs and commands have blocked this replica for an eighth of the \
                 configured time-out.",
            ),
            (
                "link_queued_bytes",
                load.queued_bytes,
                "Bytes of long messages that other replicas have not received yet.",
            ),
            (
                "members_lost",
                load.lost_members,
                "Members whose answers or votes do not reach this replica.",
            ),
            (
                "unproved",
                health.is_unproved().into(),
                "1 if no proof record covers the current or the preferred ordering.",
            ),
            (
                "formats_held",
                matches!(health.formats(), Formats::Held(_)).into(),
                "1 if the cluster holds the formats of an earlier release.",
            ),
            (
                "formats_final",
                (health.formats() == Formats::Final).into(),
                "1 if no replica can return to an earlier release.",
            ),
            ("segment_first_slot", health.segment(), "The first slot of the current segment."),
            ("seals_total", load.seals, "How often this replica has entered another segment."),
            (
                "stalled",
                load.has_stalled.into(),
                "1 if the algorithm commits nothing although a majority answers.",
            ),
            ("stalls_total", load.stalls, "How often that has begun."),
            (
                "ordering_abandoned",
                health.abandoned.is_some().into(),
                "1 if the log has left the algorithm that this replica prefers, because it failed.",
            ),
            (
                "clock_offset_milliseconds",
                load.clocks.log.unsigned_abs(),
                "How far the clock of the log is from the wall clocks of a majority.",
            ),
            (
                "clock_error_milliseconds",
                load.clocks.own.unsigned_abs(),
                "How far the wall clock of this machine is from those of a majority.",
            ),
        ])
        .with(load.certificate_expiry.map(|end| {
            ("certificate_expiry_seconds", end, "When its certificate expires, in seconds since 1970.")
        }))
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

    /// Adds what the clients have seen.
    pub(crate) fn with_meters(mut self, meters: &Meters) -> Metrics {
        let Meters { commands, reads, syncs, errors, abandoned, .. } = meters;
        self.histograms = vec![
            commands.read("command_duration_seconds", "How long commands have taken here."),
            reads.read("read_duration_seconds", "How long reads have taken here."),
            syncs.read("sync_duration_seconds", "How long syncs of the journal have taken."),
        ];

        self.with([
            ("request_errors_total", errors.get(), "Requests that have ended with an error."),
            (
                "requests_abandoned_total",
                abandoned.get(),
                "Requests whose callers have given up before the answer.",
            ),
        ])
    }

    /// The latencies of commands, reads and syncs.
    pub fn histograms(&self) -> &[Histogram] {
        &self.histograms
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
        for sample @ Sample { name, value, help } in &self.samples {
            let kind = if name.ends_with("_total") { "counter" } else { "gauge" };
            writeln!(
                f,
                "# HELP heardof_{name} {help}\n# TYPE heardof_{name} {kind}\nheardof_{name} \
                 {value}"
            )?;

            // The unit of Prometheus is the second.
            if let Some((stem, duration)) = sample.as_duration() {
                let name = format!("heardof_{stem}_seconds");
                let value = seconds(duration);
                writeln!(f, "# HELP {name} {help}\n# TYPE {name} {kind}\n{name} {value}")?;
            }
        }
        self.histograms.iter().try_for_each(|histogram| write!(f, "{histogram}"))?;

        // A seal may have brought any name.
        let (name, fingerprint) = &self.ordering;
        let name = name.replace('\\', "\\\\").replace('"', "\\\"").replace('\n', "\\n");
        writeln!(
            f,
            "# HELP heardof_ordering What orders the current segment.\n# TYPE heardof_ordering \
             gauge\nheardof_ordering{{name=\"{name}\",fingerprint=\"{fingerprint:016x}\"}} 1"
        )?;
        self.by_replica(f, "replica_up", "1 if that replica answers.", |of| {
            Some((of.role != Role::Silent).into())
        })?;
        self.by_replica(
            f,
            "replica_slots_behind",
            "Slots by which that replica lags the furthest.",
            |of| of.behind,
        )?;

        if self.replicas.iter().all(|replica| replica.program.is_none()) {
            return Ok(());
        }
        let help = "The program of that replica, and the one whose results count.";
        writeln!(f, "# HELP heardof_replica_program {help}\n# TYPE heardof_replica_program gauge")?;
        for replica in self.replicas.iter() {
            let Some(it) = replica.program else { continue };
            let programs = format!("program=\"{}\",reference=\"{}\"", it.id, it.reference_name());
            writeln!(f, "heardof_replica_program{{replica=\"{}\",{programs}}} 1", replica.name())?;
        }
        self.by_replica(
            f,
            "replica_differences",
            "How often that replica has had other results than the reference program.",
            |of| Some(of.program?.differences),
        )
    }
}
