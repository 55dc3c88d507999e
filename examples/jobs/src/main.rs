//! A job scheduler with leases and retries. `cargo run -- --help` shows how to start it.
//!
//! ```text
//! curl --json '{"Push":{}}' -H 'Idempotency-Key: mail-7' 127.0.0.1:8000/commands
//! curl --json '{"Lease":{"millis":5000}}' 127.0.0.1:8001/commands
//! curl 127.0.0.1:8002/queries/counts
//! ```

use heardof_log::{Entry, State};
use heardof_service::Service;
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, VecDeque};
use std::time::Duration;

/// A job is dropped when so many of its leases have expired.
const MAX_ATTEMPTS: u32 = 3;

#[derive(Clone, Default, Serialize, Deserialize)]
struct Scheduler {
    /// How often each job was leased. Its id is the index of its `Push`.
    attempts: BTreeMap<u64, u32>,
    waiting: VecDeque<u64>,
    /// When the lease of each running job ends.
    leases: BTreeMap<u64, Duration>,
}

#[derive(Serialize, Deserialize)]
enum Command {
    Push {
        #[serde(default)]
        is_urgent: bool,
    },
    Lease {
        millis: u32,
    },
    Finish(Job),
    Cancel {
        id: u64,
    },
}

#[derive(Serialize, Deserialize)]
struct Job {
    id: u64,
    attempt: u32,
}

impl State for Scheduler {
    type Command = Command;
    /// `None` if no job fits the command.
    type Answer = Option<Job>;

    fn apply(&mut self, command: Command, entry: &Entry) -> Option<Job> {
        // A command may overtake the timer.
        self.on_timer(entry);

        match command {
            Command::Push { is_urgent } => {
                self.attempts.insert(entry.index, 0);
                self.waiting.insert(if is_urgent { 0 } else { self.waiting.len() }, entry.index);
                Some(Job { id: entry.index, attempt: 0 })
            }
            Command::Lease { millis } => {
                let id = self.waiting.pop_front()?;
                self.leases.insert(id, entry.time + Duration::from_millis(millis.into()));
                let attempts = self.attempts.get_mut(&id)?;
                *attempts += 1;
                Some(Job { id, attempt: *attempts })
            }
            Command::Finish(job) => {
                self.attempts.get(&job.id).filter(|attempts| **attempts == job.attempt)?;
                self.leases.remove(&job.id)?;
                self.attempts.remove(&job.id).map(|_| job)
            }
            Command::Cancel { id } => {
                self.waiting.retain(|other| *other != id);
                self.leases.remove(&id);
                self.attempts.remove(&id).map(|attempt| Job { id, attempt })
            }
        }
    }

    fn due(&self) -> Option<Duration> {
        self.leases.values().min().copied()
    }

    fn on_timer(&mut self, entry: &Entry) {
        for (id, _) in self.leases.extract_if(.., |_, end| *end <= entry.time) {
            if self.attempts[&id] < MAX_ATTEMPTS {
                self.waiting.push_back(id);
            } else {
                self.attempts.remove(&id);
            }
        }
    }
}

fn main() -> std::process::ExitCode {
    Service::new(Scheduler::default())
        .query("counts", |jobs, ()| {
            BTreeMap::from([("waiting", jobs.waiting.len()), ("running", jobs.leases.len())])
        })
        .query("share", |jobs, workers: usize| jobs.waiting.len().checked_div(workers))
        .timed_query("millis_left", |jobs, id: u64, now| {
            Some(jobs.leases.get(&id)?.saturating_sub(now).as_millis() as u64)
        })
        .run()
}
