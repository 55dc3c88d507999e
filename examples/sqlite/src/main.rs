//! A SQLite database over HTTP that survives the loss of a server. Start three of them, each in a
//! terminal of its own:
//!
//! ```text
//! cargo run --release -- 127.0.0.1:8000 data0 0 127.0.0.1:7100,127.0.0.1:7101,127.0.0.1:7102 127.0.0.1:7200,127.0.0.1:7201,127.0.0.1:7202
//! curl -X PUT -d 'Dear Sir' 127.0.0.1:8000/documents/letter
//! curl -X POST -H 'request-id: till/1' 127.0.0.1:8001/counters/sales/5      a retry with this id adds nothing
//! curl 127.0.0.1:8002/counters/sales
//! curl 127.0.0.1:8002/changes/0
//! ```
//!
//! Set `HEARDOF_NEW_CLUSTER=1` for the first start of the cluster, and for no later one.
//!
//! A further server joins with its own addresses alone, and the client address of a member as the
//! last argument.

mod database;
mod tables;

use axum::extract::{Path, State};
use axum::http::{HeaderMap, StatusCode};
use axum::routing::{get, post};
use database::Database;
use heardof_log::{
    Builder, Config, Error, OnDisk, RequestError, RequestId, Start, StorageError, SubscriptionError,
};
use signal_hook::consts::{SIGINT, SIGTERM};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;
use tables::{Answer, Command};

type Log = heardof_log::Log<OnDisk<Database>>;
type Response<T = String> = Result<T, (StatusCode, String)>;

const DEADLINE: Duration = Duration::from_secs(10);

#[tokio::main(flavor = "current_thread")]
async fn main() -> Result<(), StorageError> {
    let words: Vec<String> = std::env::args().skip(1).collect();
    let (Some([http, directory, me, peers, clients]), 5..=6) = (words.first_chunk(), words.len())
    else {
        return Err("expected HTTP-ADDRESS DIRECTORY ID PEERS CLIENTS [MEMBER]".into());
    };

    let stop = Arc::new(AtomicBool::new(false));
    for signal in [SIGINT, SIGTERM] {
        signal_hook::flag::register(signal, stop.clone())?;
    }

    let directory = std::path::Path::new(directory);
    let mut config = Config::parse(me.parse()?, peers, clients)?;
    // The leader is silent while it commits.
    (config.storage, config.timeout) = (Some(directory.join("log")), Duration::from_millis(250));
    let start = words.get(5).map_or(Ok(Start::Member), |member| member.parse().map(Start::Join))?;
    let builder = Builder::new(config)
        .start(start)
        .keep_entries(16 << 20)
        .on_event(|event| eprintln!("{event}"))
        .stop_when(move || stop.load(Ordering::Relaxed));
    let log = builder.open(OnDisk::new(Database::open(&directory.join("sqlite"))?)).await?;
    let mut status = log.watch();

    let routes = axum::Router::new()
        .route("/documents/{name}", get(document).put(put))
        .route("/counters/{name}", get(counter))
        .route("/counters/{name}/{amount}", post(add))
        .route("/changes/{after}", get(changes))
        .route("/metrics", get(async |State(log): State<Log>| log.metrics().to_string()))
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

async fn document(State(log): State<Log>, Path(name): Path<String>) -> Response {
    read(&log, move |db| tables::document(db, &name))
        .await?
        .ok_or((StatusCode::NOT_FOUND, "no such document".into()))
}

async fn counter(State(log): State<Log>, Path(name): Path<String>) -> Response {
    Ok(read(&log, move |db| tables::counter(db, &name)).await?.to_string())
}

async fn put(
    State(log): State<Log>,
    Path(name): Path<String>,
    headers: HeaderMap,
    text: String,
) -> Response {
    write(&log, &headers, Command::Put { name, text }).await
}

async fn add(
    State(log): State<Log>,
    Path((name, amount)): Path<(String, i64)>,
    headers: HeaderMap,
) -> Response {
    write(&log, &headers, Command::Add { name, amount }).await
}

/// The next commands after an index, one in each line.
async fn changes(State(log): State<Log>, Path(after): Path<u64>) -> Response {
    let (mut subscription, mut lines) = (log.subscribe(after), String::new());
    while lines.len() < 1 << 20 {
        match subscription.try_next() {
            Ok(Some(applied)) => match applied.command {
                Command::Put { name, .. } => lines += &format!("{} put {name:?}\n", applied.index),
                Command::Add { name, amount } => {
                    lines += &format!("{} add {name:?} {amount}\n", applied.index)
                }
            },
            Ok(None) => break,
            Err(error @ SubscriptionError::Lagged { .. }) => {
                return Err((StatusCode::GONE, error.to_string()));
            }
            Err(error) => return Err((StatusCode::SERVICE_UNAVAILABLE, error.to_string())),
        }
    }
    Ok(lines)
}

async fn read<T: Send + 'static>(
    log: &Log,
    query: impl FnOnce(&rusqlite::Connection) -> rusqlite::Result<T> + Send + 'static,
) -> Response<T> {
    let result = log
        .read(|database| query(&database.connection))
        .timeout(DEADLINE)
        .await
        .map_err(failure)?;
    result.map_err(|error| (StatusCode::INTERNAL_SERVER_ERROR, error.to_string()))
}

async fn write(log: &Log, headers: &HeaderMap, command: Command) -> Response {
    let request = match headers.get("request-id") {
        None => log.submit(command),
        Some(header) => {
            let parts = header.to_str().ok().and_then(|text| text.rsplit_once('/'));
            let id = parts.and_then(|(client, sequence)| {
                Some(RequestId::new(client, sequence.parse().ok()?))
            });
            log.submit_once(
                &id.ok_or((StatusCode::BAD_REQUEST, "expected request-id: CLIENT/NUMBER".into()))?,
                command,
            )
        }
    };
    match request.timeout(DEADLINE).await.map_err(failure)? {
        Answer::Stored => Ok(String::new()),
        Answer::Sum(sum) => Ok(sum.to_string()),
        Answer::Overflow => Err((StatusCode::CONFLICT, "the counter would overflow".into())),
        Answer::Rejected(rejection) => Err((StatusCode::CONFLICT, rejection.message)),
    }
}

fn failure(error: RequestError) -> (StatusCode, String) {
    (
        if error.is_transient() { StatusCode::SERVICE_UNAVAILABLE } else { StatusCode::CONFLICT },
        error.to_string(),
    )
}
