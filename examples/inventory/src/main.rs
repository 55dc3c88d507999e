//! An inventory over HTTP that survives the loss of a server. Start three of them, each in a
//! terminal of its own. Each keeps its data in `data/ID`:
//!
//! ```text
//! cargo run --release -- 127.0.0.1:8000 0 127.0.0.1:7100,127.0.0.1:7101,127.0.0.1:7102 127.0.0.1:7200,127.0.0.1:7201,127.0.0.1:7202
//! curl -X POST 127.0.0.1:8000/chair/add/5
//! curl 127.0.0.1:8001/chair
//! ```
//!
//! Set `HEARDOF_NEW_CLUSTER=1` for the first start of the cluster, and for no later one.

mod state;

use axum::extract::{Path, State};
use axum::http::StatusCode;
use axum::routing::{get, post};
use heardof_log::{Builder, Config, Error, Log};
use signal_hook::consts::{SIGINT, SIGTERM};
use state::{Command, Inventory, TooFew};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

type Answer = Result<String, (StatusCode, String)>;

#[tokio::main(flavor = "current_thread")]
async fn main() -> Result<(), Box<dyn std::error::Error>> {
    let words: Vec<String> = std::env::args().skip(1).collect();
    let [http, me, peers, clients] = &words[..] else {
        return Err("expected HTTP-ADDRESS ID PEERS CLIENTS".into());
    };

    let stop = Arc::new(AtomicBool::new(false));
    for signal in [SIGINT, SIGTERM] {
        signal_hook::flag::register(signal, stop.clone())?;
    }

    let mut config = Config::parse(me.parse()?, peers, clients)?;
    config.storage = Some(format!("data/{me}").into());
    let builder = Builder::new(config).stop_when(move || stop.load(Ordering::Relaxed));
    let log = builder.open(Inventory::default()).await?;
    let mut status = log.watch();

    let routes = axum::Router::new()
        .route("/{item}", get(count))
        .route("/{item}/add/{count}", post(add))
        .route("/{item}/reserve/{count}", post(reserve))
        .with_state(log);
    let listener = tokio::net::TcpListener::bind(http).await?;
    println!("http://{http}");
    tokio::spawn(axum::serve(listener, routes).into_future());

    // The process exits when its replica has stopped: after a signal, or because the disk fails.
    loop {
        match status.changed().await {
            Ok(_) => {}
            Err(Error::Closed) => return Ok(()),
            Err(error) => return Err(error.into()),
        }
    }
}

async fn count(State(log): State<Log<Inventory>>, Path(item): Path<String>) -> Answer {
    log.read(move |inventory| inventory.stock.get(&item).copied().unwrap_or(0))
        .await
        .map(|count| count.to_string())
        .map_err(unavailable)
}

async fn add(
    State(log): State<Log<Inventory>>,
    Path((item, count)): Path<(String, u32)>,
) -> Answer {
    answer(log.propose(Command::Add { item, count }).await)
}

async fn reserve(
    State(log): State<Log<Inventory>>,
    Path((item, count)): Path<(String, u32)>,
) -> Answer {
    answer(log.propose(Command::Reserve { item, count }).await)
}

fn answer(answer: Result<Result<u32, TooFew>, Error>) -> Answer {
    match answer.map_err(unavailable)? {
        Ok(left) => Ok(left.to_string()),
        Err(TooFew) => Err((StatusCode::CONFLICT, "too few in stock".into())),
    }
}

fn unavailable(error: Error) -> (StatusCode, String) {
    (StatusCode::SERVICE_UNAVAILABLE, error.to_string())
}
