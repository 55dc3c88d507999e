//! The client of a service. It gives each command an id, and repeats it at one replica after another
//! until it has an answer: for example, a command whose replica is killed is still executed once.

mod retries;
mod server;

use crate::wire::{COMMANDS, QUERIES, QueryReply, Reply, is_query_name};
use heardof_log::{RequestId, internal};
use hyper::body::Bytes;
use hyper::header::HeaderValue;
use retries::{Next, Retries};
use serde::{Serialize, de::DeserializeOwned};
use server::{Connection, Message, Server};
use std::fmt;
use std::marker::PhantomData;
use std::path::PathBuf;
use std::pin::Pin;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::{Arc, Mutex};
use std::time::Duration;
use tokio::time::{Instant, sleep};

const DEFAULT_TIMEOUT: Duration = Duration::from_secs(30);

/// Sends commands `C`, whose answers are `A`, and queries. Clones share their connections, and any
/// number of threads and tasks can call at once.
///
/// ```no_run
/// use heardof_service::{Client, ClientConfig};
///
/// let config = ClientConfig::new(["http://127.0.0.1:8000", "http://127.0.0.1:8001"]);
/// let client = Client::<u64, u64>::new(config)?;
/// let total = client.command(&5).wait()?.answer;
/// let later: u64 = client.query("total", &()).wait()?;
/// # Ok::<(), heardof_service::ClientError>(())
/// ```
pub struct Client<C, A>(Arc<Shared>, PhantomData<fn(C) -> A>);

/// Where a [`Client`] finds its service.
#[derive(Clone)]
#[must_use]
pub struct ClientConfig {
    urls: Vec<String>,
    password: Option<String>,
    authority: Option<PathBuf>,
    timeout: Duration,
}

/// Why a [`Client`] has no answer.
#[derive(Clone, PartialEq, Eq, Debug, thiserror::Error)]
#[non_exhaustive]
pub enum ClientError {
    /// The configuration or an argument is invalid. Nothing was sent.
    #[error("{0}")]
    Invalid(String),
    /// No attempt of this call has changed the state, and none will.
    #[error("not executed: {why}")]
    NotExecuted {
        /// The status code of the last attempt, if it got one.
        status: Option<u16>,
        /// The address and the error of the last attempt.
        why: String,
    },
    /// The command may have been executed, or may still be.
    #[error("unknown whether the command was executed: {0}")]
    Unknown(String),
    /// The request was executed, but its answer is not kept, or is not of the expected type.
    #[error("executed, but the answer is lost: {0}")]
    AnswerLost(String),
}

/// An answer that is still to come: `.await` it in async code of any runtime, or
/// [`wait`](Call::wait) for it in a thread. The request goes on when this is dropped.
#[must_use = "without the answer it is unknown whether the request succeeded"]
#[derive(Debug)]
pub struct Call<T>(oneshot::Receiver<Result<Bytes, ClientError>>, Decode<T>);

type Decode<T> = fn(&[u8]) -> serde_json::Result<T>;

struct Shared {
    servers: Vec<Server>,
    /// The index of the server that has answered last.
    preferred: AtomicUsize,
    /// Those without a call.
    sessions: Mutex<Vec<Session>>,
    timeout: Duration,
    runtime: tokio::runtime::Handle,
    /// The thread of the runtime ends when this is dropped.
    _running: oneshot::Sender<()>,
}

/// It has one call at a time, so its ids never leave the window that the log keeps.
struct Session {
    next_id: RequestId,
    /// With the index of its server.
    connection: Option<(usize, Connection)>,
}

/// How the log recognises a repetition.
enum Identity {
    /// A query needs none.
    None,
    OfSession,
    Key(RequestId),
}

impl ClientConfig {
    /// The URLs of the replicas, such as `http://127.0.0.1:8000` or `https://db1:8000`.
    pub fn new(urls: impl IntoIterator<Item = impl Into<String>>) -> ClientConfig {
        let urls = urls.into_iter().map(Into::into).collect();
        ClientConfig { urls, password: None, authority: None, timeout: DEFAULT_TIMEOUT }
    }

    /// The content of the service's `--password` file. It is sent only with `https`, or to loopback.
    pub fn password(self, password: impl Into<String>) -> ClientConfig {
        ClientConfig { password: Some(password.into()), ..self }
    }

    /// The file `ca.pem` of the cluster, which `https` needs.
    pub fn authority(self, file: impl Into<PathBuf>) -> ClientConfig {
        ClientConfig { authority: Some(file.into()), ..self }
    }

    /// How long a call tries, 30 seconds by default. Keep it below the time for which the state
    /// [keeps ids](heardof_log::Answers).
    pub fn timeout(self, timeout: Duration) -> ClientConfig {
        ClientConfig { timeout, ..self }
    }

    fn servers(&self) -> Result<Vec<Server>, String> {
        if self.urls.is_empty() {
            return Err("expected the URL of at least one replica".into());
        }
        let tls = self.authority.as_deref().map(heardof_net::anonymous_client).transpose();
        let tls = tls.map_err(|error| error.to_string())?;

        let password = self.password.as_deref().map(str::trim);
        self.urls.iter().map(|url| Server::new(url, tls.as_ref(), password)).collect()
    }
}

impl<C: Serialize, A: DeserializeOwned> Client<C, A> {
    /// Starts the thread of the client. It connects with the first call.
    ///
    /// # Errors
    /// If a URL or the authority is invalid, or the password would travel in clear text beyond
    /// loopback.
    pub fn new(config: ClientConfig) -> Result<Self, ClientError> {
        let servers = config.servers().map_err(ClientError::Invalid)?;
        let failed = |error| ClientError::Invalid(format!("cannot start the client: {error}"));

        let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build();
        let runtime = runtime.map_err(failed)?;
        let (running, stopped) = oneshot::channel();
        let shared = Shared {
            // Clients spread over the replicas.
            preferred: (internal::random_number() as usize % servers.len()).into(),
            servers,
            sessions: Mutex::default(),
            timeout: config.timeout,
            runtime: runtime.handle().clone(),
            _running: running,
        };

        let thread = std::thread::Builder::new().name("heardof-client".into());
        thread.spawn(move || runtime.block_on(stopped.into_future())).map_err(failed)?;
        Ok(Client(Arc::new(shared), PhantomData))
    }

    /// Executes a command once, however often it has to be sent.
    pub fn command(&self, command: &C) -> Call<Reply<A>> {
        let target = Ok((COMMANDS.into(), Identity::OfSession));
        self.call(target, command, |json| serde_json::from_slice(json))
    }

    /// Like [`command`](Client::command), with an idempotency key of yours. Another call with this
    /// key gets the first answer, also in another process or after [`ClientError::Unknown`].
    pub fn command_with_key(&self, key: &str, command: &C) -> Call<Reply<A>> {
        // HTTP drops spaces around a header, so two such keys would be one.
        let is_valid = key.is_ascii() && key == key.trim() && HeaderValue::from_str(key).is_ok();
        let target = is_valid.then(|| (COMMANDS.into(), Identity::Key(RequestId::new(key, 0))));
        let target = target.ok_or("expected a key in ASCII, without spaces around it");
        self.call(target, command, |json| serde_json::from_slice(json))
    }

    /// Runs the linearizable query with this name. One without an argument takes `&()`.
    pub fn query<T: DeserializeOwned>(&self, name: &str, argument: &impl Serialize) -> Call<T> {
        let target = is_query_name(name).then(|| (format!("{QUERIES}{name}"), Identity::None));
        let target = target.ok_or("expected a name of ASCII letters, digits, `-` and `_`");
        self.call(
            target,
            argument,
            |json| Ok(serde_json::from_slice::<QueryReply<T>>(json)?.answer),
        )
    }

    fn call<T>(
        &self,
        target: Result<(String, Identity), &str>,
        body: &impl Serialize,
        decode: Decode<T>,
    ) -> Call<T> {
        let (sender, receiver) = oneshot::channel();
        let json = serde_json::to_vec(body)
            .map_err(|error| format!("the request cannot be written as JSON: {error}"));

        // The caller may have stopped waiting.
        match (target.map_err(String::from), json) {
            (Ok((path, identity)), Ok(json)) => {
                let shared = self.0.clone();
                self.0.runtime.spawn(async move {
                    let _ = sender.send(shared.call(path, identity, json.into()).await);
                });
            }
            (Err(why), _) | (_, Err(why)) => _ = sender.send(Err(ClientError::Invalid(why))),
        }
        Call(receiver, decode)
    }
}

impl Shared {
    async fn call(&self, path: String, of: Identity, json: Bytes) -> Result<Bytes, ClientError> {
        let session = internal::lock(&self.sessions).pop();
        let mut session =
            session.unwrap_or_else(|| Session { next_id: RequestId::random(), connection: None });
        let id = match of {
            Identity::None => None,
            Identity::Key(id) => Some(id),
            Identity::OfSession => {
                let next_id = session.next_id.next();
                Some(std::mem::replace(&mut session.next_id, next_id))
            }
        };

        let answer = self.repeat(&Message { path, id, json }, &mut session).await;
        internal::lock(&self.sessions).push(session);
        answer
    }

    async fn repeat(&self, message: &Message, session: &mut Session) -> Result<Bytes, ClientError> {
        let began = Instant::now();
        let mut retries = Retries::new(self.servers.len(), self.timeout, message.id.is_some());
        let mut index = self.preferred.load(Ordering::Relaxed);

        loop {
            let server = &self.servers[index];
            let open = session.connection.take().filter(|(to, _)| *to == index).map(|it| it.1);
            match server.attempt(open, message, retries.attempt_timeout(began.elapsed())).await {
                Ok((answer, connection)) => {
                    self.preferred.store(index, Ordering::Relaxed);
                    session.connection = Some((index, connection));
                    return Ok(answer);
                }
                Err(failure) => match retries.after(failure, began.elapsed()) {
                    Next::Retry { pause } => sleep(pause).await,
                    Next::GiveUp(error) => return Err(error),
                },
            }
            index = (index + 1) % self.servers.len();
        }
    }
}

impl<T> Call<T> {
    /// Blocks this thread until the answer is there, or the client has given up.
    ///
    /// # Errors
    /// Each says whether the command may have been executed.
    pub fn wait(self) -> Result<T, ClientError> {
        finish(self.0.recv(), self.1)
    }
}

impl<T: 'static> IntoFuture for Call<T> {
    type Output = Result<T, ClientError>;
    type IntoFuture = Pin<Box<dyn Future<Output = Self::Output> + Send>>;

    fn into_future(self) -> Self::IntoFuture {
        Box::pin(async move { finish(self.0.await, self.1) })
    }
}

fn finish<T>(
    received: Result<Result<Bytes, ClientError>, oneshot::RecvError>,
    decode: Decode<T>,
) -> Result<T, ClientError> {
    let json = received.map_err(|_| ClientError::Unknown("the client has failed".into()))??;
    decode(&json).map_err(|error| {
        // Another server at that address may answer 200, too.
        match serde_json::from_slice::<QueryReply<serde::de::IgnoredAny>>(&json) {
            Ok(_) => ClientError::AnswerLost(error.to_string()),
            Err(_) => ClientError::Unknown(format!("the answer is not that of a service: {error}")),
        }
    })
}

impl<C, A> Clone for Client<C, A> {
    fn clone(&self) -> Self {
        Client(self.0.clone(), PhantomData)
    }
}

impl<C, A> fmt::Debug for Client<C, A> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Client").finish_non_exhaustive()
    }
}

/// Without the password.
impl fmt::Debug for ClientConfig {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("ClientConfig").field("urls", &self.urls).finish_non_exhaustive()
    }
}
