//! The data of earlier versions, which ran in a [`Runtime`]. It is served as before until
//! `--carry-over` makes a log of it. A new service needs nothing of this file.

use crate::http::{Fallible, Service, serve};
use crate::store::{Command, Store};
use heardof_algorithms::{Raft, StableLog};
use heardof_log::{Builder, Config};
use heardof_runtime::{Batch, Cluster, Commands, Described, Runtime};
use std::io::Read;
use std::sync::{Arc, Mutex};

/// What to do with the data.
pub enum Task<'a> {
    /// At this HTTP address.
    Serve(&'a str),
    CarryOver(&'a Config),
}

/// Whether a runtime has used the directory.
pub fn exists(data: &str, id: usize) -> std::io::Result<bool> {
    std::fs::exists(format!("{data}/p{id}.log"))
}

pub async fn run(cluster: &str, id: usize, data: &str, task: Task<'_>) -> Fallible {
    let cluster = Cluster::read(cluster.as_ref())?;
    let trace = format!("{data}/p{id}.trace");
    if has_recorded_raft(&trace) {
        let builder = Runtime::<Raft<_>>::builder(cluster, id).storage(data).record(trace);
        perform(builder.start(()).await?, task).await
    } else {
        let builder = Runtime::<StableLog<_>>::builder(cluster, id).storage(data).record(trace);
        perform(builder.start(()).await?, task).await
    }
}

fn has_recorded_raft(trace: &str) -> bool {
    let mut start = [0; 21];
    let read = std::fs::File::open(trace).and_then(|mut file| file.read_exact(&mut start));
    read.is_ok() && start == *b"heardof-trace 3 raft "
}

async fn perform<P: Described<Request = Batch<Command>>>(
    runtime: Runtime<P>,
    task: Task<'_>,
) -> Fallible {
    match task {
        Task::Serve(address) => {
            eprintln!(
                "this data has no snapshots; to get them, restart one process with `--carry-over`"
            );
            let applied = Mutex::new((runtime.commands(), Store::default()));
            serve(Arc::new(Earlier { runtime, applied }), address).await
        }
        Task::CarryOver(config) => {
            runtime.seal().await?;
            runtime.close().await?;

            let commands = runtime.commands().until_seal()?;
            let count = Builder::new(config.alone()).import(Store::default(), commands)?;
            eprintln!("imported {count} commands; restart the others with `--join {}`", config.me);
            Ok(())
        }
    }
}

struct Earlier<P: Described> {
    runtime: Runtime<P>,
    applied: Mutex<(Commands<Command>, Store)>,
}

impl<P: Described<Request = Batch<Command>>> Service for Arc<Earlier<P>> {
    async fn write(&self, command: Command) -> Fallible {
        self.runtime.submit(command).await?;
        Ok(())
    }

    async fn get(&self, key: String) -> Fallible<Option<String>> {
        // Once this is committed, the process has every write that was acknowledged before.
        self.runtime.submit(Command::Read).await?;

        let (commands, store) = &mut *self.applied.lock().expect("no holder panics");
        while let Some((_index, command)) = commands.try_next()? {
            store.execute(command);
        }
        Ok(store.get(&key))
    }

    async fn ended(&self) -> Fallible {
        Ok(self.runtime.ended().await?)
    }
}
