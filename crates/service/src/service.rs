//! A typed state as a program. For example, `Service::new(state).run()` is a whole `main`.

use crate::backend::{self, Query, ServedLog, Typed};
use crate::http::Listener;
use crate::shell::{self, Description, Failure, Program, Replica};
use crate::wire::is_query_name;
use heardof::{objects::Sequential, prelude::Value};
use heardof_log::{Builder, Copies, Error, Proved, Restored, State, WithReceipts};
use serde::{Serialize, de::DeserializeOwned};
use std::collections::BTreeMap;
use std::path::Path;
use std::process::ExitCode;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

const DEFAULT_REQUEST_BYTES: usize = 1 << 20;
/// How often the service looks for a signal.
const SIGNAL_INTERVAL: Duration = Duration::from_millis(100);

const SHORT_EXAMPLE: &str = "\
Example: PROGRAM --id 0 --peers 127.0.0.1:7100 --clients 127.0.0.1:7200 \\
             --http 127.0.0.1:8000 --storage data --new-cluster";

const EXAMPLE: &str = "\
Example, each in a terminal of its own:
  PROGRAM --id 0 --peers 127.0.0.1:7100,127.0.0.1:7101,127.0.0.1:7102 \\
      --clients 127.0.0.1:7200,127.0.0.1:7201,127.0.0.1:7202 \\
      --http 127.0.0.1:8000 --storage data0 --new-cluster
  PROGRAM --id 1 ..the same lists.. --http 127.0.0.1:8001 --storage data1
  PROGRAM --id 2 ..the same lists.. --http 127.0.0.1:8002 --storage data2
  curl 127.0.0.1:8001/ready";

const DETAILS: &str = "\
Clients send JSON to any replica: POST /commands, and GET or POST /queries/NAME. A command with \
the header Idempotency-Key is executed once. /ready, /health and /metrics need no password.";

/// A state of the log with its queries, which [`run`](Service::run) serves over HTTP. `View` is
/// what a query reads: the state, or the object in it.
#[must_use = "a service starts nothing by itself"]
pub struct Service<S: State, View = S> {
    /// An error if the program must not execute commands.
    initial: Result<S, String>,
    view: fn(&S) -> &View,
    queries: BTreeMap<&'static str, Query<S>>,
    configure: Box<dyn Fn(Builder) -> Builder>,
    max_request_bytes: usize,
    version: &'static str,
}

/// The service of an object that `heardof prove FILE --record` has proved:
/// `proved::<Lock, Op, Answer>(include_bytes!("main.proof")).run()`.
///
/// The operations are its commands. Its queries read the object, and wrap the object's types in
/// [`Named`](crate::Named). If the record is empty or stale, the program refuses to serve, to restore
/// and to recover, and names the remedy.
pub fn proved<O: Sequential<Op, A>, Op: Value, A: Value>(
    record: &[u8],
) -> Service<Proved<O, Op, A>, O> {
    Service::viewing(Proved::new(record).map_err(|why| why.to_string()), |state| state)
}

impl<S: State> Service<S> {
    /// A service whose log begins with this state.
    pub fn new(initial: S) -> Service<S> {
        Service::viewing(Ok(initial), |state| state)
    }
}

impl<S: State, View: 'static> Service<S, View> {
    fn viewing(initial: Result<S, String>, view: fn(&S) -> &View) -> Self {
        Service {
            initial,
            view,
            queries: BTreeMap::new(),
            configure: Box::new(|builder| builder),
            max_request_bytes: DEFAULT_REQUEST_BYTES,
            version: concat!("on Heardof ", env!("CARGO_PKG_VERSION")),
        }
    }

    /// Serves `read` at `/queries/NAME`, as a linearizable [read](heardof_log::Log::read). Its
    /// argument is the body of the request; `()` needs none.
    ///
    /// # Panics
    /// If the name is taken, or does not consist of ASCII letters, digits, `-` and `_`.
    pub fn query<Argument, T>(
        self,
        name: &'static str,
        read: impl Fn(&View, Argument) -> T + Send + Sync + 'static,
    ) -> Self
    where
        Argument: DeserializeOwned + Send + 'static,
        T: Serialize + Send + 'static,
    {
        let (read, view) = (Arc::new(read), self.view);
        let query = backend::query(move |log, argument| {
            let read = read.clone();
            log.read(move |state| read(view(state), argument))
        });
        self.with_query(name, query)
    }

    /// Like [`query`](Service::query), and `read` also gets the
    /// [log's time](heardof_log::Log::read_timed). In an idle log that costs a write.
    ///
    /// # Panics
    /// As that function does.
    pub fn timed_query<Argument, T>(
        self,
        name: &'static str,
        read: impl Fn(&View, Argument, Duration) -> T + Send + Sync + 'static,
    ) -> Self
    where
        Argument: DeserializeOwned + Send + 'static,
        T: Serialize + Send + 'static,
    {
        let (read, view) = (Arc::new(read), self.view);
        let query = backend::query(move |log, argument| {
            let read = read.clone();
            log.read_timed(move |state, now| read(view(state), argument, now))
        });
        self.with_query(name, query)
    }

    /// Adds settings that the command line does not have:
    /// `configure(|builder| builder.max_request_keys(10_000))`.
    pub fn configure(self, configure: impl Fn(Builder) -> Builder + 'static) -> Self {
        let earlier = self.configure;
        Service { configure: Box::new(move |builder| configure(earlier(builder))), ..self }
    }

    /// Refuses a request whose body has more bytes. The default is 1 MiB.
    pub fn max_request_bytes(self, max_request_bytes: usize) -> Self {
        Service { max_request_bytes, ..self }
    }

    /// Sets what `--version` prints, such as `env!("CARGO_PKG_VERSION")`.
    pub fn version(self, version: &'static str) -> Self {
        Service { version, ..self }
    }

    /// Does what the command line of this process asks for, and blocks until that is done. Return
    /// the result from `main`, which must not be `async`.
    #[must_use = "it tells whether the program has failed"]
    pub fn run(self) -> ExitCode {
        shell::main(HttpProgram(self))
    }

    fn with_query(mut self, name: &'static str, query: Query<S>) -> Self {
        assert!(is_query_name(name), "the query {name:?} needs a name of a-z, A-Z, 0-9, - and _");
        assert!(self.queries.insert(name, query).is_none(), "two queries are named {name:?}");
        self
    }
}

impl<S: State, View> std::fmt::Debug for Service<S, View> {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Service").field("queries", &self.queries.keys()).finish_non_exhaustive()
    }
}

struct HttpProgram<S: State, View>(Service<S, View>);

impl<S: State, View> Program for HttpProgram<S, View> {
    fn description(&self) -> Description {
        let path = std::env::args_os().next().unwrap_or_default();
        let name = Path::new(&path).file_name().and_then(|name| name.to_str()).unwrap_or("service");
        Description {
            // The parser of arguments needs it for the rest of the process.
            name: name.to_string().leak(),
            version: self.0.version,
            about: "One replica of a service: any HTTP client can use any replica",
            short_example: SHORT_EXAMPLE.replace("PROGRAM", name),
            example: EXAMPLE.replace("PROGRAM", name),
            details: DETAILS.into(),
            has_http: true,
        }
    }

    fn check(&self) -> Result<(), Failure> {
        self.0.initial.as_ref().map(drop).map_err(|why| why.as_str().into())
    }

    fn configure(&self, builder: Builder) -> Builder {
        (self.0.configure)(builder)
    }

    fn serve(self, replica: Replica) -> Result<(), Failure> {
        let Service { initial, queries, max_request_bytes, .. } = self.0;
        let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build()?;

        tokio::task::LocalSet::new().block_on(&runtime, async {
            // A wrong address is refused before the replica writes anything.
            let listener = Listener::bind(&replica, max_request_bytes).await?;
            let opening = replica.builder.open(WithReceipts(initial?));
            let life = async {
                let log = opening.await?;
                listener.attach(Box::new(Typed { log: log.clone(), queries }));
                ending(&log, &replica.stop).await
            };

            let ending = tokio::select! {
                ending = life => ending,
                never = listener.accept() => match never {},
            };
            listener.drain().await;
            match ending {
                Ok(()) | Err(Error::Closed) => Ok(()),
                Err(error) => Err(failure(error)),
            }
        })
    }

    fn restore(self, builder: Builder, backup: &Path) -> Result<Restored, Failure> {
        Ok(builder.restore(backup, WithReceipts(self.0.initial?))?)
    }

    fn recover(self, builder: Builder, copies: Copies) -> Result<u64, Failure> {
        builder.recover_with(copies, WithReceipts(self.0.initial?)).map_err(failure)
    }
}

/// Completes when the replica has ended.
async fn ending<S: State>(log: &ServedLog<S>, stop: &AtomicBool) -> Result<(), Error> {
    let mut status = log.watch();
    let mut ticks = tokio::time::interval(SIGNAL_INTERVAL);
    // A replica sees the signal itself, unless it hangs. Then `close` fails, and the process ends.
    while !stop.load(Ordering::Relaxed) {
        tokio::select! {
            changed = status.changed() => drop(changed?),
            _ = ticks.tick() => {}
        }
    }
    log.close().await
}

/// The operator needs the cause, and not what a request would be told.
fn failure(error: Error) -> Failure {
    match error {
        Error::Failed(cause) => cause.into(),
        other => other.into(),
    }
}
