//! Whether memory, disk and restart time depend on the length of the log. Three members with
//! `stable_log` and a state of constant size run in this program: `longevity DIRECTORY 10000000`.
//! It reports after each tenth of the commands, which have 1 KB. Needs Linux.

use heardof_algorithms::StableLog;
use heardof_log::{Batches, Builder, Config, Entry, Log, State};
use heardof_net::{reserve_addresses, unix_time};
use std::path::Path;

type Result<T> = std::result::Result<T, Box<dyn std::error::Error>>;

const MEMBERS: usize = 3;
const IN_FLIGHT: u64 = 1000;
const REPORTS: u64 = 10;

#[derive(Clone, Default, serde::Serialize, serde::Deserialize)]
struct Count(u64);

impl State for Count {
    type Command = String;
    type Answer = ();
    fn apply(&mut self, _: String, _: &Entry) {
        self.0 += 1;
    }
}

/// Returns when all members have answered a read with this count.
fn open(builders: &[Builder], count: u64) -> Result<Vec<Log<Count>>> {
    let opening: Vec<_> = builders.iter().map(|builder| builder.clone().open(Count(0))).collect();
    let mut logs = vec![];
    for log in opening {
        let log = log.wait()?;
        assert_eq!(log.read(|state| state.0).wait()?, count);
        logs.push(log);
    }
    Ok(logs)
}

/// Files that vanish meanwhile do not count.
fn disk_bytes(directory: &Path) -> Result<u64> {
    let files = std::fs::read_dir(directory)?.flatten();
    Ok(files.filter_map(|file| file.metadata().ok()).map(|file| file.len()).sum())
}

fn peak_memory() -> Result<String> {
    let status = std::fs::read_to_string("/proc/self/status")?;
    let peak = status.lines().find_map(|line| line.strip_prefix("VmHWM:"));
    Ok(peak.ok_or("the system reports no peak")?.trim().into())
}

fn main() -> Result<()> {
    let words: Vec<String> = std::env::args().skip(1).collect();
    let [directory, commands] = &words[..] else {
        return Err("expected NEW-DIRECTORY COMMANDS".into());
    };
    let commands: u64 = commands.parse()?;
    let directory = Path::new(directory);
    std::fs::create_dir(directory)?;

    let addresses = reserve_addresses(2 * MEMBERS)?.leak();
    let (peers, clients) = addresses.split_at(MEMBERS);
    let builder = |me: usize| {
        let storage = Some(directory.join(me.to_string()));
        let config = Config { storage, ..Config::new(me, peers.to_vec(), clients.to_vec()) };
        Builder::new(config).in_memory().new_cluster().ordered_by::<StableLog<Batches>>()
    };
    let builders: Vec<Builder> = (0..MEMBERS).map(builder).collect();

    // A restart would hide a leak, so only the first and the last report have one.
    let mut logs = open(&builders, 0)?;
    let mut count = 0;
    let mut peak_disk = 0_u64;
    for report in 1..=REPORTS {
        while count < commands * report / REPORTS {
            for answer in logs[0].propose_all((0..IN_FLIGHT).map(|_| "x".repeat(1000))) {
                answer.wait()?;
            }
            count += IN_FLIGHT;
            peak_disk = peak_disk.max(disk_bytes(&directory.join("0"))?);
        }

        assert_eq!(logs[0].status().health.ordering(), "stable_log");
        if report == 1 || report == REPORTS {
            logs.drain(..).try_for_each(|log| log.close().wait())?;
            let began = unix_time();
            logs = open(&builders, count)?;
            println!("{count} commands: all restart in {} ms", unix_time().saturating_sub(began));
        }
        println!(
            "{count} commands: peak memory of all {}, peak disk of one {} MB",
            peak_memory()?,
            peak_disk >> 20
        );
    }
    Ok(logs.iter().try_for_each(|log| log.close().wait())?)
}
