//! Answers one request. For example, `POST /queries/holder` passes the guard and the limits, and
//! goes to the backend.

use super::Backend;
use super::connections::{ConnectionId, Connections};
use super::guard::Guard;
use super::memory::{Bodies, Share};
use super::rejection::Rejection;
use crate::wire::{COMMANDS, JSON, KEY, QUERIES, SEQUENCE};
use heardof_log::RequestId;
use http_body_util::{BodyExt, Full, LengthLimitError, Limited};
use hyper::body::{Body, Bytes, Incoming};
use hyper::header::{self, HeaderMap, HeaderValue};
use hyper::http::request::Parts;
use hyper::{Method, Request, StatusCode};
use std::cell::{OnceCell, RefCell};
use std::time::Duration;
use tokio::task::AbortHandle;
use tokio::time::{Instant, timeout};

/// How long a client may take for the body of a request.
const BODY_TIMEOUT: Duration = Duration::from_secs(10);
const STARTING: &str = "the replica is starting";

type Response = hyper::Response<Full<Bytes>>;

/// Ends the task of a connection when it is dropped.
pub(super) struct Task(pub(super) AbortHandle);

impl Drop for Task {
    fn drop(&mut self) {
        self.0.abort();
    }
}

/// An answer, which counts until its connection has sent it.
struct Unsent {
    json: Vec<u8>,
    _share: Share,
}

impl AsRef<[u8]> for Unsent {
    fn as_ref(&self) -> &[u8] {
        &self.json
    }
}

/// What the connections of a listener share.
pub(super) struct Routes {
    pub(super) guard: Guard,
    pub(super) max_request_bytes: usize,
    /// Empty until the replica takes part.
    pub(super) backend: OnceCell<Box<dyn Backend>>,
    pub(super) connections: RefCell<Connections<Task>>,
    pub(super) requests: RefCell<Bodies<ConnectionId>>,
    pub(super) answers: RefCell<Bodies<ConnectionId>>,
    pub(super) started: Instant,
}

impl Routes {
    pub(super) async fn answer(&self, from: ConnectionId, request: Request<Incoming>) -> Response {
        let (head, body) = request.into_parts();
        let path = head.uri.path();

        let (allowed, response) = match (path, path.strip_prefix(QUERIES)) {
            ("/health" | "/ready" | "/metrics", _) => ("GET, HEAD", self.monitor(&head)),
            (COMMANDS, _) => ("POST", self.execute(from, &head, None, body).await),
            (_, Some(name)) => ("GET, POST", self.execute(from, &head, Some(name), body).await),
            _ => {
                let why = "expected /commands, /queries/NAME, /ready, /health or /metrics";
                ("", Err(Rejection::not_executed(StatusCode::NOT_FOUND, why)))
            }
        };
        response.unwrap_or_else(|rejection| rejected(&rejection, allowed))
    }

    fn monitor(&self, head: &Parts) -> Result<Response, Rejection> {
        self.guard.admit_monitor(&head.headers)?;
        if ![Method::GET, Method::HEAD].contains(&head.method) {
            return Err(Rejection::not_executed(StatusCode::METHOD_NOT_ALLOWED, "expected GET"));
        }

        let not_ready = |why: &str| (StatusCode::SERVICE_UNAVAILABLE, format!("{why}\n"));
        let (status, text) = match (head.uri.path(), self.backend.get()) {
            ("/health", _) => (StatusCode::OK, "it runs\n".into()),
            ("/metrics", Some(backend)) => (StatusCode::OK, backend.metrics().to_string()),
            (_, Some(backend)) => match backend.status().health {
                health if health.is_ready => (StatusCode::OK, "it takes part\n".into()),
                health => not_ready(health.waits_for().as_deref().unwrap_or("it is not ready")),
            },
            (_, None) => not_ready(STARTING),
        };
        Ok(response(status, "text/plain; version=0.0.4", text.into()))
    }

    /// Executes a command, or the query with this name.
    async fn execute(
        &self,
        from: ConnectionId,
        head: &Parts,
        query: Option<&str>,
        body: Incoming,
    ) -> Result<Response, Rejection> {
        self.guard.admit(&head.headers)?;
        check_form(head, query.is_some(), &body)?;
        let id = request_id(&head.headers)?;
        let json = self.read(from, body).await?;

        let backend = self.backend.get().ok_or_else(|| unavailable(STARTING))?;
        if !self.connections.borrow_mut().begin_request(from) {
            return Err(unavailable("the replica has as many open requests as it can"));
        }

        let answer = match query {
            Some(name) => backend.query(name, if json.is_empty() { b"null" } else { &json }),
            None => backend.command(id.as_ref(), &json),
        };
        // The log has its own limit on the commands that wait.
        drop(json);
        let answer = async { answer?.await }.await;
        self.connections.borrow_mut().end_request(from, self.started.elapsed());

        let json = answer?;
        let close = |other| self.connections.borrow_mut().remove(other);
        let share = self.answers.borrow_mut().displace(from, json.len(), close);
        Ok(response(StatusCode::OK, JSON, Bytes::from_owner(Unsent { json, _share: share })))
    }

    async fn read(&self, from: ConnectionId, body: Incoming) -> Result<Bytes, Rejection> {
        let limit = self.max_request_bytes;
        let too_large = || {
            let why = format!("expected a body of at most {limit} bytes");
            Rejection::not_executed(StatusCode::PAYLOAD_TOO_LARGE, why)
        };
        if body.size_hint().lower() > limit as u64 {
            return Err(too_large());
        }

        // A body without a length may reach the limit.
        let bytes = body.size_hint().exact().map_or(limit, |bytes| bytes as usize);
        let share = self.requests.borrow_mut().admit(from, bytes);
        let _share = share.ok_or_else(|| unavailable("too many large requests are under way"))?;

        match timeout(BODY_TIMEOUT, Limited::new(body, limit).collect()).await {
            Ok(Ok(body)) => Ok(body.to_bytes()),
            Ok(Err(error)) if error.is::<LengthLimitError>() => Err(too_large()),
            Ok(Err(error)) => Err(bad_request(&format!("the body is incomplete: {error}"))),
            Err(_) => {
                let why = format!("expected the whole body within {BODY_TIMEOUT:?}");
                Err(Rejection::not_executed(StatusCode::REQUEST_TIMEOUT, why))
            }
        }
    }
}

/// Refuses what would be ignored, and what a form in a browser can send.
fn check_form(head: &Parts, is_query: bool, body: &Incoming) -> Result<(), Rejection> {
    if head.method != Method::POST && !(is_query && head.method == Method::GET) {
        let why = if is_query { "expected GET or POST" } else { "expected POST" };
        return Err(Rejection::not_executed(StatusCode::METHOD_NOT_ALLOWED, why));
    }
    if head.uri.query().is_some() {
        return Err(bad_request("expected no `?` in the URL; send arguments as JSON in the body"));
    }

    let content_type = head.headers.get(header::CONTENT_TYPE).and_then(|it| it.to_str().ok());
    let media_type = content_type.and_then(|it| it.split(';').next()).unwrap_or_default();
    if media_type.trim().eq_ignore_ascii_case(JSON) || (is_query && body.is_end_stream()) {
        return Ok(());
    }
    let why = "expected the header `Content-Type: application/json`, as `curl --json` sends it";
    Err(Rejection::not_executed(StatusCode::UNSUPPORTED_MEDIA_TYPE, why))
}

fn request_id(headers: &HeaderMap) -> Result<Option<RequestId>, Rejection> {
    let single = |name| {
        let mut values = headers.get_all(name).iter().map(HeaderValue::to_str);
        match (values.next().transpose(), values.next()) {
            (Ok(value), None) => Ok(value),
            _ => Err(bad_request(&format!("expected one header `{name}`, in ASCII"))),
        }
    };

    match (single(KEY)?, single(SEQUENCE)?.map(str::parse)) {
        (None, None) => Ok(None),
        (Some(key), _) if !(1..=RequestId::MAX_CLIENT).contains(&key.len()) => Err(bad_request(
            &format!("expected an Idempotency-Key of 1 to {} bytes", RequestId::MAX_CLIENT),
        )),
        (Some(key), None) => Ok(Some(RequestId::new(key, 0))),
        (Some(key), Some(Ok(sequence))) => Ok(Some(RequestId::new(key, sequence))),
        (Some(_), Some(Err(_))) => Err(bad_request("expected a number as Idempotency-Sequence")),
        (None, Some(_)) => Err(bad_request("expected an Idempotency-Key with the sequence number")),
    }
}

fn unavailable(why: &str) -> Rejection {
    Rejection::not_executed(StatusCode::SERVICE_UNAVAILABLE, why)
}

fn bad_request(why: &str) -> Rejection {
    Rejection::not_executed(StatusCode::BAD_REQUEST, why)
}

/// `allowed` lists the methods of the path.
fn rejected(rejection: &Rejection, allowed: &'static str) -> Response {
    let mut json = serde_json::to_vec(&rejection.problem).expect("it has only strings");
    json.push(b'\n');

    let mut response = response(rejection.status, JSON, json.into());
    let (name, value) = match rejection.status {
        StatusCode::UNAUTHORIZED => (header::WWW_AUTHENTICATE, "Bearer"),
        StatusCode::METHOD_NOT_ALLOWED => (header::ALLOW, allowed),
        _ => return response,
    };
    response.headers_mut().insert(name, HeaderValue::from_static(value));
    response
}

fn response(status: StatusCode, content_type: &'static str, body: Bytes) -> Response {
    let mut response = Response::new(body.into());
    *response.status_mut() = status;

    let headers = response.headers_mut();
    headers.insert(header::CONTENT_TYPE, HeaderValue::from_static(content_type));
    // A cached answer to a query would not be linearizable.
    headers.insert(header::CACHE_CONTROL, HeaderValue::from_static("no-store"));
    response
}
