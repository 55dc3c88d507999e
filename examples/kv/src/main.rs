//! A key-value service over HTTP on a log that the catalogue's `stable_log` orders. Start three of
//! them, with the ids 0, 1 and 2:
//!
//! ```text
//! cargo run --release -- cluster.toml 0 data 127.0.0.1:8000
//! curl -X PUT -d world 127.0.0.1:8000/hello
//! curl 127.0.0.1:8001/hello
//! ```
//!
//! Set `HEARDOF_NEW_CLUSTER=1` for the first start of the cluster, and for no later one.

mod earlier;
mod http;
mod store;

use earlier::Task;
use heardof_algorithms::StableLog;
use heardof_log::{Batches, Builder, Config, Log, Start};
use http::{Fallible, Service};
use std::time::Duration;
use store::{Command, Store};

const USAGE: &str = "expected CLUSTER-FILE ID DATA-DIRECTORY HTTP-ADDRESS [OPTION]
  --join ID     enters the running cluster of that process
  --carry-over  makes a log of the data of an earlier version; the other processes then join
for example: kv cluster.toml 0 data 127.0.0.1:8000";

/// How long a request waits for a majority.
const TIMEOUT: Duration = Duration::from_secs(30);

impl Service for Log<Store> {
    async fn write(&self, command: Command) -> Fallible {
        Ok(self.submit(command).timeout(TIMEOUT).await?)
    }

    async fn get(&self, key: String) -> Fallible<Option<String>> {
        Ok(self.read(move |store| store.get(&key)).timeout(TIMEOUT).await?)
    }

    async fn ended(&self) -> Fallible {
        let mut status = self.watch();
        loop {
            status.changed().await?;
        }
    }
}

async fn start() -> Fallible {
    let words: Vec<String> = std::env::args().skip(1).collect();
    let words: Vec<&str> = words.iter().map(String::as_str).collect();
    let [cluster, id, data, address, ref option @ ..] = words[..] else {
        return Err(USAGE.into());
    };
    let id = id.parse().map_err(|_| USAGE)?;
    let config = Config::from_cluster_file(cluster, id, format!("{data}/p{id}"))?;

    let is_earlier = !config.has_log() && earlier::exists(data, id)?;
    let start = match option {
        [] if is_earlier => return earlier::run(cluster, id, data, Task::Serve(address)).await,
        [] => Start::Member,
        ["--carry-over"] if is_earlier => {
            earlier::run(cluster, id, data, Task::CarryOver(&config)).await?;
            Start::Member
        }
        ["--carry-over"] if config.has_log() => Start::Member,
        ["--carry-over"] => return Err(format!("{data} has no data of process {id}").into()),
        ["--join", contact] => {
            let contact =
                contact.parse().ok().and_then(|id: usize| config.client_addresses.get(id));
            Start::Join(contact.ok_or("expected the id of a process after --join")?.clone())
        }
        _ => return Err(USAGE.into()),
    };

    let log = Builder::new(config)
        .ordered_by::<StableLog<Batches>>()
        .start(start)
        .on_event(|event| eprintln!("{event}"))
        .open(Store::default())
        .await?;
    http::serve(log, address).await
}

#[tokio::main(flavor = "current_thread")]
async fn main() {
    if let Err(error) = start().await {
        eprintln!("error: {error}");
        std::process::exit(1);
    }
}
