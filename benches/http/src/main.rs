//! Measures small, synced writes through HTTP. The same executable is also each of our replicas.
//!
//! Example: `cargo run --release -p heardof-http-bench -- --etcd /opt/etcd/bin/etcd`.

mod load;
mod object;
mod plain;
mod system;

use clap::Parser;
use heardof_service::Service;
use std::path::PathBuf;
use std::process::ExitCode;
use std::time::Duration;
use system::{ROLE, System};

type Fallible<T> = Result<T, Box<dyn std::error::Error + Send + Sync>>;

/// Small, synced writes through HTTP: a plain state and a proved object, beside etcd's JSON gateway
#[derive(Parser)]
struct Options {
    /// The rows of the table
    #[arg(long, value_delimiter = ',', default_value = "etcd,plain,proved")]
    systems: Vec<System>,
    /// The program etcd
    #[arg(long, default_value = "etcd")]
    etcd: PathBuf,
    /// A directory on the disk to measure
    #[arg(long, default_value = "target")]
    dir: PathBuf,
    /// How many clients write at once
    #[arg(long, default_value_t = 64)]
    clients: usize,
    /// How often each system is measured, each time with a new cluster
    #[arg(long, default_value_t = 5, value_parser = clap::value_parser!(u8).range(1..))]
    rounds: u8,
    /// The length of one measurement
    #[arg(long, default_value_t = 5)]
    seconds: u64,
}

#[derive(Clone, Default)]
struct Row {
    /// Writes per second, of each round.
    rates: Vec<f64>,
    latencies: Vec<Duration>,
}

fn main() -> ExitCode {
    match std::env::var(ROLE).as_deref() {
        Ok("plain") => Service::new(plain::Table::default()).run(),
        Ok("proved") => {
            heardof_service::proved::<object::Table, _, _>(include_bytes!("object.proof")).run()
        }
        _ => compare(&Options::parse())
            .inspect_err(|error| eprintln!("error: {error}"))
            .map_or(ExitCode::FAILURE, |()| ExitCode::SUCCESS),
    }
}

fn compare(options: &Options) -> Fallible<()> {
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build()?;
    let duration = Duration::from_secs(options.seconds);
    let mut rows = vec![Row::default(); options.systems.len()];
    std::fs::create_dir_all(&options.dir)?;

    // The systems take turns, so that a change in the machine's speed affects all of them.
    for round in 1..=options.rounds {
        for (system, row) in options.systems.iter().zip(&mut rows) {
            let directory = tempfile::tempdir_in(&options.dir)?;
            let cluster = system.start(&options.etcd, directory.path())?;
            let load = load::run(*system, &cluster.addresses, options.clients, duration);
            let latencies =
                runtime.block_on(load).map_err(|why| format!("{}: {why}", system.name()))?;
            if latencies.is_empty() {
                return Err(format!("{}: no write was answered in time", system.name()).into());
            }

            let rate = latencies.len() as f64 / duration.as_secs_f64();
            eprintln!("round {round}: {} {rate:.0} writes/s", system.name());
            row.rates.push(rate);
            row.latencies.extend(latencies);
        }
    }
    print_table(&options.systems, rows);
    Ok(())
}

fn print_table(systems: &[System], rows: Vec<Row>) {
    println!("| system | writes/s, median | range | to the row above | p50, ms | p99, ms |");
    println!("|---|---|---|---|---|---|");

    let mut above: Option<f64> = None;
    for (system, Row { mut rates, mut latencies }) in systems.iter().zip(rows) {
        rates.sort_by(f64::total_cmp);
        latencies.sort();
        let [least, median, most] = [0, rates.len() / 2, rates.len() - 1].map(|k| rates[k]);
        let [p50, p99] = [50, 99].map(|p| latencies[latencies.len() * p / 100].as_secs_f64() * 1e3);

        let ratio = above.replace(median).map_or(String::new(), |it| format!("{:.2}", median / it));
        let name = system.name();
        println!(
            "| {name} | {median:.0} | {least:.0} to {most:.0} | {ratio} | {p50:.1} | {p99:.1} |"
        );
    }
}
