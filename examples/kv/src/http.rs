//! The routes: `GET`, `PUT` and `DELETE` of `/KEY`.

use crate::store::Command;
use axum::extract::{Path, State};
use axum::http::StatusCode;

pub type Fallible<T = ()> = Result<T, Box<dyn std::error::Error>>;

/// A linearizable store.
pub trait Service: Clone + Send + Sync + 'static {
    fn write(&self, command: Command) -> impl Future<Output = Fallible> + Send;
    fn get(&self, key: String) -> impl Future<Output = Fallible<Option<String>>> + Send;
    /// Completes with the error that stops this process.
    async fn ended(&self) -> Fallible;
}

type Answer<T = ()> = Result<T, (StatusCode, String)>;

pub async fn serve<S: Service>(service: S, address: &str) -> Fallible {
    let methods = axum::routing::get(get::<S>).put(put::<S>).delete(delete::<S>);
    let routes = axum::Router::new().route("/{key}", methods).with_state(service.clone());
    let listener = tokio::net::TcpListener::bind(address).await?;
    println!("http://{address}");
    tokio::select! {
        served = axum::serve(listener, routes) => Ok(served?),
        ended = service.ended() => ended,
    }
}

async fn get<S: Service>(State(service): State<S>, Path(key): Path<String>) -> Answer<String> {
    service.get(key).await.map_err(unavailable)?.ok_or((StatusCode::NOT_FOUND, String::new()))
}

async fn put<S: Service>(
    State(service): State<S>,
    Path(key): Path<String>,
    value: String,
) -> Answer {
    service.write(Command::Put { key, value }).await.map_err(unavailable)
}

async fn delete<S: Service>(State(service): State<S>, Path(key): Path<String>) -> Answer {
    service.write(Command::Delete { key }).await.map_err(unavailable)
}

fn unavailable(error: impl ToString) -> (StatusCode, String) {
    (StatusCode::SERVICE_UNAVAILABLE, error.to_string())
}
