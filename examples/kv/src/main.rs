//! A key-value service over HTTP on the catalogue's `stable_log`. Start three of them, with the
//! ids 0, 1 and 2:
//!
//! ```text
//! cargo run --release -- cluster.toml 0 data 127.0.0.1:8000
//! curl -X PUT -d world 127.0.0.1:8000/hello
//! curl 127.0.0.1:8001/hello
//! ```

use axum::extract::{Path, State};
use axum::http::StatusCode;
use heardof_algorithms::{Raft, StableLog};
use heardof_runtime::{Batch, Builder, Cluster, Commands, Described, Error, Pending, Runtime};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::io::Read;
use std::sync::{Arc, Mutex};

#[derive(Serialize, Deserialize)]
enum Command {
    Put { key: String, value: String },
    Delete { key: String },
    // Changes nothing. Once it is committed, this process has every write that was acknowledged
    // before.
    Read,
}

struct Store {
    submit: Box<dyn Fn(Command) -> Pending<u64> + Send + Sync>,
    applied: Mutex<(Commands<Command>, BTreeMap<String, String>)>,
}

impl Store {
    /// Commits a command, applies all committed ones, and then looks up `key`.
    async fn execute(&self, command: Command, key: &str) -> Result<Option<String>, Error> {
        (self.submit)(command).await?;
        let (commands, values) = &mut *self.applied.lock().expect("no holder panics");
        while let Some((_index, command)) = commands.try_next()? {
            match command {
                Command::Put { key, value } => _ = values.insert(key, value),
                Command::Delete { key } => _ = values.remove(&key),
                Command::Read => {}
            }
        }
        Ok(values.get(key).cloned())
    }
}

type Answer = Result<String, (StatusCode, String)>;

async fn get(State(store): State<Arc<Store>>, Path(key): Path<String>) -> Answer {
    store
        .execute(Command::Read, &key)
        .await
        .map_err(unavailable)?
        .ok_or((StatusCode::NOT_FOUND, String::new()))
}

async fn put(State(store): State<Arc<Store>>, Path(key): Path<String>, value: String) -> Answer {
    store.execute(Command::Put { key, value }, "").await.map(|_| String::new()).map_err(unavailable)
}

async fn delete(State(store): State<Arc<Store>>, Path(key): Path<String>) -> Answer {
    store.execute(Command::Delete { key }, "").await.map(|_| String::new()).map_err(unavailable)
}

fn unavailable(error: Error) -> (StatusCode, String) {
    (StatusCode::SERVICE_UNAVAILABLE, error.to_string())
}

/// Whether the process has begun with `raft`, as this example once did. Data keeps its algorithm.
fn has_recorded_raft(trace: &str) -> bool {
    let mut start = [0; 21];
    let read = std::fs::File::open(trace).and_then(|mut file| file.read_exact(&mut start));
    read.is_ok() && start == *b"heardof-trace 3 raft "
}

async fn start() -> Result<(), Box<dyn std::error::Error>> {
    let words: Vec<String> = std::env::args().skip(1).collect();
    let [cluster, id, data, http] = &words[..] else {
        return Err("expected CLUSTER-FILE ID DATA-DIRECTORY HTTP-ADDRESS".into());
    };
    let cluster = Cluster::read(cluster.as_ref())?;
    let trace = format!("{data}/p{id}.trace");

    if has_recorded_raft(&trace) {
        let builder = Runtime::<Raft<_>>::builder(cluster, id.parse()?);
        serve(builder.storage(data).record(trace), http).await
    } else {
        let builder = Runtime::<StableLog<_>>::builder(cluster, id.parse()?);
        serve(builder.storage(data).record(trace), http).await
    }
}

async fn serve<P: Described<Input = (), Request = Batch<Command>>>(
    builder: Builder<P>,
    http: &str,
) -> Result<(), Box<dyn std::error::Error>> {
    let log = builder.start(()).await?;
    let (ended, applied) = (log.ended(), Mutex::new((log.commands(), BTreeMap::new())));
    let store = Arc::new(Store { submit: Box::new(move |command| log.submit(command)), applied });

    let routes =
        axum::Router::new().route("/{key}", axum::routing::get(get).put(put).delete(delete));
    let listener = tokio::net::TcpListener::bind(http).await?;
    println!("http://{http}");
    tokio::select! {
        served = axum::serve(listener, routes.with_state(store)) => Ok(served?),
        ended = ended => Ok(ended?),
    }
}

#[tokio::main(flavor = "current_thread")]
async fn main() {
    if let Err(error) = start().await {
        eprintln!("error: {error}");
        std::process::exit(1);
    }
}
