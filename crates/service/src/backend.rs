//! Translates between JSON and a typed state. For example, `{"Lease":{"millis":500}}` becomes the
//! command of that name, and a field that the command does not have is an error.

use crate::http::{Answer, Backend, Rejection};
use crate::wire::{Outcome, QueryReply, Reply};
use heardof_log::{Log, Metrics, Pending, Receipt, RequestError, RequestId};
use heardof_log::{State, Status, WithReceipts};
use hyper::StatusCode;
use serde::{Serialize, de::DeserializeOwned};
use std::collections::BTreeMap;
use std::time::Duration;
use tokio::time::timeout;

/// How long a request waits for the log.
const TIMEOUT: Duration = Duration::from_secs(5);

pub(crate) type ServedLog<S> = Log<WithReceipts<S>>;
/// Starts a read with the argument in this JSON.
pub(crate) type Query<S> = Box<dyn Fn(&ServedLog<S>, &[u8]) -> Result<Answer, Rejection>>;

pub(crate) struct Typed<S: State> {
    pub(crate) log: ServedLog<S>,
    pub(crate) queries: BTreeMap<&'static str, Query<S>>,
}

impl<S: State> Backend for Typed<S> {
    fn command(&self, id: Option<&RequestId>, json: &[u8]) -> Result<Answer, Rejection> {
        let command = parse("command", json)?;
        let mut request = match id {
            Some(id) => self.log.submit_once(id, command),
            None => self.log.submit(command),
        };

        Ok(Box::pin(async move {
            // `Request::timeout` would wake a thread for each timer.
            let outcome = timeout(TIMEOUT, &mut request).await.unwrap_or_else(|_| request.cancel());
            let Receipt { answer, index, time, .. } =
                outcome.map_err(|error| Rejection::of_command(&error))?;
            write(&Reply { answer, index, time: time.as_millis() as u64 }, Outcome::Executed)
        }))
    }

    fn query(&self, name: &str, json: &[u8]) -> Result<Answer, Rejection> {
        let Some(query) = self.queries.get(name) else {
            let names = Vec::from_iter(self.queries.keys());
            let why = format!("no query has this name; the service has {names:?}");
            return Err(Rejection::not_executed(StatusCode::NOT_FOUND, why));
        };
        query(&self.log, json)
    }

    fn status(&self) -> Status {
        self.log.status()
    }

    fn metrics(&self) -> Metrics {
        self.log.metrics()
    }
}

/// The query that `read` starts.
pub(crate) fn query<S: State, Argument: DeserializeOwned, T: Serialize + 'static>(
    read: impl Fn(&ServedLog<S>, Argument) -> Pending<T> + 'static,
) -> Query<S> {
    Box::new(move |log, json| {
        let pending = read(log, parse("argument", json)?);
        Ok(Box::pin(async move {
            let answer = match timeout(TIMEOUT, pending).await {
                Ok(outcome) => outcome.map_err(RequestError::from),
                Err(_) => Err(RequestError::Unknown),
            };
            let answer = answer.map_err(|error| Rejection::of_query(&error))?;
            write(&QueryReply { answer }, Outcome::NotExecuted)
        }))
    })
}

/// Refuses unknown fields: a misspelt one, or one of a later release, must not be dropped in silence.
fn parse<T: DeserializeOwned>(what: &str, json: &[u8]) -> Result<T, Rejection> {
    let mut unknown = None;
    let mut reader = serde_json::Deserializer::from_slice(json);
    let value = serde_ignored::deserialize(&mut reader, |path| {
        unknown.get_or_insert_with(|| path.to_string());
    });

    let why = match (value.and_then(|value| reader.end().map(|()| value)), unknown) {
        (Ok(value), None) => return Ok(value),
        (Ok(_), Some(path)) => format!("unknown field `{path}`"),
        (Err(error), _) => error.to_string(),
    };
    Err(Rejection::not_executed(StatusCode::BAD_REQUEST, format!("invalid {what}: {why}")))
}

fn write(reply: &impl Serialize, outcome: Outcome) -> Result<Vec<u8>, Rejection> {
    let mut json = serde_json::to_vec(reply).map_err(|why| Rejection::unwritable(outcome, why))?;
    json.push(b'\n');
    Ok(json)
}
