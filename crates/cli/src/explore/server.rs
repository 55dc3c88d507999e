//! The HTTP server of the page, on the loopback interface.
//!
//! It serves three built-in files and two calls, and nothing from the disk. A thread runs the
//! sockets; the thread of the command owns the session and answers one call at a time. Example: a
//! request with `Host: example.org` gets 403, so a name that resolves to 127.0.0.1 does not give a
//! foreign page access.

use crate::Failure;
use axum::Router;
use axum::body::Bytes;
use axum::extract::{DefaultBodyLimit, Request, State};
use axum::http::{HeaderMap, HeaderValue, StatusCode, header};
use axum::middleware::{Next, from_fn};
use axum::response::{IntoResponse, Response};
use axum::routing::{get, post};
use heardof_explorer::explore::{DOCUMENT, Request as Call, SCRIPT, Session, style};
use heardof_explorer::scenario::MAX_BYTES;
use std::io::{self, Write as _};
use std::net::{Ipv4Addr, TcpListener};
use std::sync::mpsc::{self, Sender};
use tokio::sync::oneshot;

/// A fixed port keeps the URL of a run valid after a restart.
const DEFAULT_PORT: u16 = 7878;

const POLICY: &str = "default-src 'none'; script-src 'self'; style-src 'self'; connect-src \
                      'self'; img-src data:; base-uri 'none'; form-action 'none'; frame-ancestors \
                      'none'";

/// What the session is asked.
enum Question {
    Version,
    Call(Call),
}

type Questions = Sender<(Question, oneshot::Sender<String>)>;

pub(crate) fn listen(port: Option<u16>) -> Result<TcpListener, Failure> {
    let bind = |port| TcpListener::bind((Ipv4Addr::LOCALHOST, port));
    let listener = port.map_or_else(|| bind(DEFAULT_PORT).or_else(|_| bind(0)), bind);
    listener.map_err(|error| {
        Failure::usage(format!(
            "--port {}: {error}; `--port 0` takes a free one",
            port.unwrap_or(0)
        ))
    })
}

/// Serves the page until the process is interrupted.
pub(crate) fn serve(
    listener: TcpListener,
    name: &str,
    session: &mut Session<'_>,
) -> Result<(), Failure> {
    let failed = |error: io::Error| Failure::usage(format!("the page cannot be served: {error}"));
    let (address, (questions, asked)) = (listener.local_addr().map_err(failed)?, mpsc::channel());
    let sockets =
        std::thread::Builder::new().spawn(move || run(listener, questions)).map_err(failed)?;
    println!("{name}: open http://{address}/ in a browser; Ctrl-C ends the server");
    io::stdout().flush().map_err(failed)?;
    for (question, answer) in asked {
        let text = match question {
            Question::Version => session.version().to_string(),
            Question::Call(call) => serde_json::to_string(&session.answer(call))
                .expect("a reply has only strings and numbers"),
        };
        // The page may have been closed meanwhile.
        let _ = answer.send(text);
    }
    sockets.join().unwrap_or_else(|panic| std::panic::resume_unwind(panic)).map_err(failed)
}

fn run(listener: TcpListener, questions: Questions) -> io::Result<()> {
    let file = |kind: &'static str, text: String| get(([(header::CONTENT_TYPE, kind)], text));
    let router = Router::new()
        .route("/", file("text/html; charset=utf-8", DOCUMENT.into()))
        .route("/explore.css", file("text/css; charset=utf-8", style()))
        .route("/explore.js", file("text/javascript; charset=utf-8", SCRIPT.into()))
        .route(
            "/version",
            get(|State(questions): State<Questions>| ask(questions, Question::Version)),
        )
        .route("/call", post(call))
        // A call may have a URL and the text of a scenario, both with escapes.
        .layer(DefaultBodyLimit::max(4 * MAX_BYTES))
        .layer(from_fn(guard))
        .with_state(questions);
    listener.set_nonblocking(true)?;
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build()?;
    runtime
        .block_on(async { axum::serve(tokio::net::TcpListener::from_std(listener)?, router).await })
}

async fn call(State(questions): State<Questions>, headers: HeaderMap, body: Bytes) -> Response {
    // A foreign form cannot send this type.
    if !headers
        .get(header::CONTENT_TYPE)
        .is_some_and(|kind| kind.as_bytes().starts_with(b"application/json"))
    {
        return (StatusCode::UNSUPPORTED_MEDIA_TYPE, "expected application/json").into_response();
    }
    match serde_json::from_slice(&body) {
        Ok(call) => ask(questions, Question::Call(call)).await,
        Err(error) => (StatusCode::BAD_REQUEST, format!("expected a URL and an action: {error}"))
            .into_response(),
    }
}

async fn ask(questions: Questions, question: Question) -> Response {
    let (answer, answered) = oneshot::channel();
    // If the session has ended, `answer` is dropped with the question.
    let _ = questions.send((question, answer));
    match answered.await {
        Ok(text) => ([(header::CONTENT_TYPE, "application/json")], text).into_response(),
        Err(_) => (StatusCode::SERVICE_UNAVAILABLE, "the session has ended").into_response(),
    }
}

/// Why a request is not one of the page itself. Any port is accepted, so that it can be forwarded.
fn refusal(headers: &HeaderMap) -> Option<&'static str> {
    let host = headers.get(header::HOST).and_then(|host| host.to_str().ok()).unwrap_or_default();
    let name = host
        .rsplit_once(':')
        .filter(|(_, port)| port.parse::<u16>().is_ok())
        .map_or(host, |(name, _)| name);
    if !["127.0.0.1", "localhost"].contains(&name) {
        return Some("expected the Host 127.0.0.1 or localhost");
    }
    let is_foreign =
        |origin: &HeaderValue| origin.as_bytes().strip_prefix(b"http://") != Some(host.as_bytes());
    headers
        .get_all(header::ORIGIN)
        .iter()
        .any(is_foreign)
        .then_some("expected the Origin of this page")
}

async fn guard(request: Request, next: Next) -> Response {
    let mut response = match refusal(request.headers()) {
        Some(why) => (StatusCode::FORBIDDEN, why).into_response(),
        None => next.run(request).await,
    };
    for (name, value) in [
        (header::CONTENT_SECURITY_POLICY, POLICY),
        (header::X_CONTENT_TYPE_OPTIONS, "nosniff"),
        (header::CACHE_CONTROL, "no-store"),
    ] {
        response.headers_mut().insert(name, HeaderValue::from_static(value));
    }
    response
}
