//! All settings of one replica. [`Config`] cannot get more fields, so the later ones are here; [`Builder`](crate::Builder) sets them.

use crate::Config;
use crate::events::EventSink;
use crate::replica::RETAINED;
use std::ops::Deref;
use std::sync::Arc;

/// Returns true to stop a replica.
pub(crate) type StopCondition = Arc<dyn Fn() -> bool + Send + Sync>;

#[derive(Clone)]
pub(crate) struct Settings {
    pub(crate) config: Config,
    /// Includes [`Config::on_event`], unless a closure has replaced that.
    pub(crate) events: EventSink,
    pub(crate) stops: StopCondition,
    /// How many bytes of applied commands are kept for subscriptions.
    pub(crate) kept_entries: usize,
    /// How many bytes of slots are kept at least for replicas that are behind.
    pub(crate) retained_log: usize,
}

impl From<Config> for Settings {
    fn from(config: Config) -> Settings {
        let name = config.locations().map_or(String::new(), |all| all[config.me].name());
        let (events, stops) = (EventSink::new(&name, Arc::new(config.on_event)), Arc::new(config.ends));
        Settings { config, events, stops, kept_entries: 0, retained_log: RETAINED }
    }
}

impl Deref for Settings {
    type Target = Config;
    fn deref(&self) -> &Config {
        &self.config
    }
}
