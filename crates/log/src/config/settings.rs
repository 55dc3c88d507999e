//! What a [`Builder`](crate::Builder) has collected for one replica: its [`Config`], closures,
//! algorithms and validated limits.
//!
//! Programs write `Config { storage, ..config }`, so every field of a `Config` is public. A setting
//! that has a method of the builder is therefore kept here, where that method is its only setter.

use crate::events::EventSink;
use crate::meters::Meters;
use crate::operation::Control;
use crate::ordering::Orderings;
use crate::program_id::ProgramId;
use crate::remedies::Remedies;
use crate::replica::RETAINED;
use crate::{Address, Config, Location, Release};
use heardof_net::Protection;
use std::ops::Deref;
use std::sync::Arc;

const DEFAULT_TRANSFER_SHARE: u8 = 20;
/// Stored commands with the tags 1 and 2 depend on this number.
pub(crate) const DEFAULT_REQUEST_KEYS: usize = 1_000_000;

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
    /// With so many names of clients in the log, a new request key of this replica is refused.
    pub(crate) max_request_keys: usize,
    /// How many bytes of slots are kept at least for replicas that are behind.
    pub(crate) retained_log: usize,
    /// For what percentage of the time a transfer may hold writes back.
    pub(crate) transfer_share: u8,
    pub(crate) has_large_journals: bool,
    /// The program has chosen to run without a data directory.
    pub(crate) is_in_memory: bool,
    /// The operator consents to found a cluster from empty data directories.
    pub(crate) is_new_cluster: bool,
    /// `None`: the executable and the type of the state identify the program.
    pub(crate) program: Option<ProgramId>,
    pub(crate) remedies: Remedies,
    pub(crate) listen: Listen,
    pub(crate) protection: Protection,
    /// The DNS names of further certificates that may act as an operator.
    pub(crate) operators: Vec<String>,
    pub(crate) orderings: Orderings,
    /// The release whose formats are to be held.
    pub(crate) hold: Option<Release>,
    /// Returns true to reload the certificates.
    pub(crate) reloads: Option<StopCondition>,
    /// Belongs to one run of one replica, so a [`Builder`](crate::Builder), which may be a clone,
    /// replaces it at each start.
    pub(crate) control: Arc<Control>,
    /// They belong to one run, too.
    pub(crate) meters: Arc<Meters>,
}

/// Where a replica listens, if not at the addresses that it advertises.
#[derive(Clone, Default)]
pub(crate) struct Listen {
    pub(crate) peers: Option<Address>,
    pub(crate) clients: Option<Address>,
}

impl Listen {
    pub(crate) fn check(&self, own: &Location) -> Result<(), String> {
        for (listen, advertised) in [(&self.peers, &own.peers), (&self.clients, &own.clients)] {
            match listen {
                Some(listen) if listen.service() != advertised.service() => {
                    return Err(format!(
                        "expected the same service in the listen address {listen} and the \
                         advertised address {advertised}"
                    ));
                }
                Some(_) if advertised.is_unspecified() => {
                    return Err(format!(
                        "expected an advertised address that other replicas can call, found \
                         {advertised}"
                    ));
                }
                _ => {}
            }
        }
        Ok(())
    }
}

impl From<Config> for Settings {
    fn from(config: Config) -> Settings {
        let name = config.locations().map_or(String::new(), |all| all[config.me].name());
        let (events, stops) =
            (EventSink::new(&name, Arc::new(config.on_event)), Arc::new(config.ends));
        Settings {
            config,
            events,
            stops,
            kept_entries: 0,
            max_request_keys: DEFAULT_REQUEST_KEYS,
            retained_log: RETAINED,
            transfer_share: DEFAULT_TRANSFER_SHARE,
            has_large_journals: false,
            is_in_memory: false,
            is_new_cluster: heardof_net::consent::is_in_environment(),
            program: None,
            remedies: Remedies::default(),
            listen: Listen::default(),
            protection: Protection::default(),
            operators: vec![],
            orderings: Orderings::default(),
            hold: None,
            reloads: None,
            control: Arc::default(),
            meters: Arc::default(),
        }
    }
}

impl Settings {
    pub(crate) fn for_new_run(self) -> Settings {
        Settings { control: Arc::default(), meters: Arc::default(), ..self }
    }
}

impl Deref for Settings {
    type Target = Config;
    fn deref(&self) -> &Config {
        &self.config
    }
}
