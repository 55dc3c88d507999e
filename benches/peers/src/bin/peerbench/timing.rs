//! Timed runs. The clusters of all systems are alive together and get the load in turns, in short
//! slices, so that a slow period of the machine affects all of them.

use crate::client::Extent;
use crate::cluster::{Cluster, REPLICAS};
use crate::options::{Options, Storage};
use crate::report::{Sample, Samples};
use anyhow::{Result, ensure};
use hdrhistogram::Histogram;
use std::thread;
use std::time::{Duration, Instant};

const WARM_UP_WINDOW: usize = 512;
/// The length and the id in front of a payload.
const REQUEST_HEAD_BYTES: u64 = 12;
/// A slice lasts for at least so many round trips, so that its first and last one count little.
const ROUND_TRIPS_PER_SLICE: u64 = 20;
/// The time in which replicas adapt their time-outs to a round trip.
const ADAPTATION: Duration = Duration::from_secs(2);

pub fn measure(options: &Options, storage: Storage) -> Result<Samples> {
    let mut samples = Samples::default();
    let mut order = options.subjects();
    let rounds = Vec::from_iter(1..=options.rounds);

    for rounds in rounds.chunks(options.rounds_per_cluster) {
        let mut clusters = vec![];
        for (position, &subject) in order.iter().enumerate() {
            let mut cluster = Cluster::start(options, storage, subject, position)?;
            cluster.with_logs(|cluster| warm_up(options, storage, cluster))?;
            clusters.push(cluster);
        }
        if options.load.round_trip > 0 {
            let round_trip = Duration::from_millis(options.load.round_trip);
            clusters.iter().flat_map(|it| &it.links).for_each(|it| it.set_round_trip(round_trip));
            thread::sleep(ADAPTATION);
        }

        for round in rounds {
            for &window in &options.windows {
                let results = alternate(options, &mut clusters, window)?;
                let mut rates = vec![];
                for (&subject, sample) in order.iter().zip(results) {
                    rates.push(format!("{subject} {:.0}/s", sample.per_second));
                    samples.add(subject, window, sample);
                }
                let rates = rates.join("; ");
                eprintln!("round {round} of {}, {window} in flight: {rates}", options.rounds);
            }
        }

        for cluster in &mut clusters {
            cluster.with_logs(|cluster| cluster.check_agreement())?;
        }
        order.reverse();
    }
    Ok(samples)
}

/// Takes a new cluster past the files and the memory that it has prepared at its start.
fn warm_up(options: &Options, storage: Storage, cluster: &mut Cluster) -> Result<()> {
    let megabytes = options.warm_up_megabytes / if storage == Storage::Mem { 4 } else { 1 };
    let commands = (megabytes << 20) / (options.load.bytes as u64 + REQUEST_HEAD_BYTES);
    eprintln!("{}: warming up with {megabytes} MB", cluster.subject);

    cluster.settle()?;
    cluster.clients()?[0].run(WARM_UP_WINDOW, Extent::Commands(commands), |_| {})?;
    cluster.disk.wait_until_quiet()?;

    // Unseen syncs would have no latency.
    let counters = cluster.disk.counters()?;
    let is_seen =
        counters.syncs > commands / WARM_UP_WINDOW as u64 && counters.bytes > megabytes << 20;
    ensure!(is_seen || storage == Storage::Mem, "the replicas write or sync unseen by disk.c");
    Ok(())
}

/// One sample of each cluster. The order is reversed from one slice to the next.
fn alternate(options: &Options, clusters: &mut [Cluster], window: usize) -> Result<Vec<Sample>> {
    let shortest = ROUND_TRIPS_PER_SLICE * options.load.round_trip;
    let slices = options.milliseconds.div_ceil(options.slice_milliseconds.max(shortest)) as u32;
    let length = Duration::from_millis(options.milliseconds) / slices;
    let length = length.max(Duration::from_millis(shortest));
    let mut tallies = clusters.iter().map(Tally::new).collect::<Result<Vec<_>>>()?;

    let mut turns = Vec::from_iter(clusters.iter_mut().zip(&mut tallies));
    for _ in 0..slices {
        for (cluster, tally) in &mut turns {
            cluster.with_logs(|cluster| tally.add_slice(cluster, window, length))?;
        }
        turns.reverse();
    }

    clusters.iter().zip(tallies).map(|(cluster, tally)| tally.finish(cluster, options)).collect()
}

/// The sums over the slices of one cluster.
struct Tally {
    start: Instant,
    cpu_at_start: f64,
    disk_at_start: crate::disk::Counters,
    /// In nanoseconds.
    latencies: Histogram<u64>,
    /// The time with commands in flight, and for how long writing went on after it.
    loaded: Duration,
    overhang: Duration,
    /// The CPU time in the cluster's own turns, in seconds.
    cpu: f64,
}

impl Tally {
    fn new(cluster: &Cluster) -> Result<Tally> {
        Ok(Tally {
            start: Instant::now(),
            cpu_at_start: cluster.cpu_seconds()?,
            disk_at_start: cluster.disk.counters()?,
            latencies: Histogram::new_with_bounds(1, 60_000_000_000, 3)?,
            loaded: Duration::ZERO,
            overhang: Duration::ZERO,
            cpu: 0.0,
        })
    }

    fn add_slice(&mut self, cluster: &mut Cluster, window: usize, length: Duration) -> Result<()> {
        let cpu_before = cluster.cpu_seconds()?;
        let clients = cluster.clients()?;
        let share = window / clients.len();
        let mut latencies = vec![Histogram::<u64>::new_from(&self.latencies); clients.len()];

        let start = Instant::now();
        thread::scope(|scope| {
            let runs = clients.iter_mut().zip(&mut latencies).map(|(client, latencies)| {
                let record =
                    |latency: Duration| latencies.saturating_record(latency.as_nanos() as u64);
                scope.spawn(move || client.run(share, Extent::Until(start + length), record))
            });
            Vec::from_iter(runs)
                .into_iter()
                .try_for_each(|run| run.join().expect("no client panics"))
        })?;
        self.loaded += start.elapsed();
        latencies.into_iter().for_each(|latencies| self.latencies += latencies);

        // Background work must not slow down the next system.
        self.overhang += cluster.disk.wait_until_quiet()?;
        self.cpu += cluster.cpu_seconds()? - cpu_before;
        Ok(())
    }

    fn finish(self, cluster: &Cluster, options: &Options) -> Result<Sample> {
        let commands = self.latencies.len() as f64;
        let latency = |quantile| self.latencies.value_at_quantile(quantile) as f64 / 1e3;
        let disk = cluster.disk.counters()?;
        let idle_cpu = (cluster.cpu_seconds()? - self.cpu_at_start - self.cpu).max(0.0);

        Ok(Sample {
            per_second: commands / self.loaded.as_secs_f64(),
            p50: latency(0.5),
            p99: latency(0.99),
            cpu: self.cpu * 1e6 / commands,
            commands,
            command_bytes: commands * (options.load.bytes * REPLICAS) as f64,
            syncs: (disk.syncs - self.disk_at_start.syncs) as f64,
            written: (disk.bytes - self.disk_at_start.bytes) as f64,
            overhang: self.overhang.div_duration_f64(self.loaded),
            idle_load: idle_cpu / (self.start.elapsed() - self.loaded).as_secs_f64(),
        })
    }
}
