//! Starts a replica with settings that a [`Config`] cannot hold.

use crate::settings::Settings;
use crate::{Config, Error, Event, Log, Pending, Protocol, Replicated, Start, StateMachine};
use heardof_net::{NetError, Served};
use std::fmt;
use std::sync::Arc;

/// Starts a replica. Its callbacks are closures, so they can capture.
///
/// ```no_run
/// # use heardof_log::{Builder, Config, Entry, State};
/// # #[derive(Clone, Default, serde::Serialize, serde::Deserialize)]
/// # struct Counter(u64);
/// # impl State for Counter {
/// #     type Command = u64;
/// #     type Answer = ();
/// #     fn apply(&mut self, amount: u64, _: &Entry) { self.0 += amount; }
/// # }
/// let (events, received) = std::sync::mpsc::channel();
/// let config = Config::parse(0, "db1:7100,db2:7100,db3:7100", "db1:7200,db2:7200,db3:7200")?;
/// let log = Builder::new(config).on_event(move |event| _ = events.send(event.clone())).open(Counter::default()).wait()?;
/// # Ok::<(), Box<dyn std::error::Error>>(())
/// ```
#[derive(Clone)]
#[must_use = "a builder starts nothing by itself"]
#[non_exhaustive]
pub struct Builder {
    pub(crate) settings: Settings,
    pub(crate) start: Start,
}

impl Builder {
    /// A member with this configuration.
    pub fn new(config: Config) -> Builder {
        Builder { settings: config.into(), start: Start::Member }
    }

    /// Sets how the replica enters the cluster.
    pub fn start(self, start: Start) -> Builder {
        Builder { start, ..self }
    }

    /// Replaces [`Config::on_event`]. The closure runs on the replica's thread. `tracing` gets the events in any case.
    pub fn on_event(mut self, on_event: impl Fn(&Event) + Send + Sync + 'static) -> Builder {
        self.settings.events.set_callback(Arc::new(on_event));
        self
    }

    /// Replaces [`Config::ends`]. The replica calls the closure in every turn of its loop.
    pub fn stop_when(mut self, stops: impl Fn() -> bool + Send + Sync + 'static) -> Builder {
        self.settings.stops = Arc::new(stops);
        self
    }

    /// Keeps so many bytes of the last applied commands in memory, for [subscriptions](Log::subscribe). By default none are kept. Each
    /// command counts with 80 bytes more than its encoding.
    pub fn keep_entries(mut self, bytes: usize) -> Builder {
        self.settings.kept_entries = bytes;
        self
    }

    /// Keeps at least so many bytes of the log in memory for replicas that are behind, and twice as many while one of them receives a
    /// snapshot. That must hold what is written during the transfer. The default is 64 MB, and the minimum 1 MB.
    pub fn retain_log(mut self, bytes: usize) -> Builder {
        self.settings.retained_log = bytes.clamp(1 << 20, usize::MAX / 4);
        self
    }

    /// Starts the replica of a log that begins with this state, as [`Log::start`] does.
    ///
    /// # Errors
    /// Those of that function.
    pub fn open<S: Replicated>(self, state: S) -> Pending<Log<S>> {
        Log::launch(self.settings, self.start, state)
    }

    /// [Recovers](crate::recover) the folder of a log that began with this state, as [`Log::recover`] does.
    ///
    /// # Errors
    /// Those of that function.
    pub fn recover<S: Replicated>(self, state: S) -> Result<u64, Error> {
        crate::handle::with_machine(&self.settings, state, |machine| crate::recover(&self.settings, machine))
    }

    /// Replicates `machine` for clients that speak `protocol`, as [`run_as`](crate::run_as) does.
    ///
    /// # Errors
    /// Those of that function.
    pub fn run<S: StateMachine, F: Protocol>(self, machine: S, protocol: F) -> Result<Served, NetError> {
        crate::run::run_with(&self.settings, &self.start, machine, protocol)
    }
}

impl fmt::Debug for Builder {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Builder").field("config", &self.settings.config).field("start", &self.start).finish_non_exhaustive()
    }
}
