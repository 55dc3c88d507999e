//! The options that describe a replica, such as `--id 0`. The configuration file has a key for each.
//!
//! A value is parsed when a command uses it. So one set of options, in a file or in the entry point of a container, serves all commands.

use super::error::Error;
use super::text_file::read_text;
use heardof_log::{Address, Config, Release, Start, UnknownRelease};
use heardof_net::Protection;
use std::path::Path;
use std::time::Duration;

#[derive(clap::Args, Clone, Default, PartialEq, Eq, Debug)]
#[command(next_help_heading = "The replica")]
pub(crate) struct Settings {
    /// The index of this replica in the address lists, from 0
    #[arg(long, value_name = "NUMBER")]
    pub id: Option<String>,
    /// The addresses for traffic between replicas: HOST:PORT, or NAME=HOST:PORT for a replica that
    /// may move. A replica without a name is named by its address, so OLD=NEW moves it
    #[arg(long, value_name = "ADDRESS,..")]
    pub peers: Option<String>,
    /// The addresses at which the replicas accept clients
    #[arg(long, value_name = "ADDRESS,..")]
    pub clients: Option<String>,
    /// Where this replica listens for other replicas, if not at its entry of --peers, such as 0.0.0.0:7100
    #[arg(long, value_name = "ADDRESS")]
    pub listen_peers: Option<String>,
    /// Where this replica listens for clients, if not at its entry of --clients
    #[arg(long, value_name = "ADDRESS")]
    pub listen_clients: Option<String>,
    /// The folder for this replica's journals and snapshots
    #[arg(long, value_name = "FOLDER")]
    pub storage: Option<String>,
    /// A file with the password with which clients (AUTH) and replicas authenticate. A client
    /// address beyond loopback needs it
    #[arg(long, value_name = "FILE")]
    pub password: Option<String>,
    /// A folder with certificates: all connections are secured (TLS 1.3). Any address beyond
    /// loopback needs it
    #[arg(long, value_name = "FOLDER")]
    pub certificates: Option<String>,
    /// A silent leader is replaced after four of these: milliseconds, or a time such as 2s [default: 50]
    #[arg(long, value_name = "MILLISECONDS")]
    pub timeout: Option<String>,
    /// How often the replicas compare their states: seconds, or a time such as 5m; 0: never [default: 300]
    #[arg(long, value_name = "SECONDS")]
    pub compare: Option<String>,
    /// For what percentage of the time writes may wait for a replica that catches up, 0 to 90
    /// [default: 20]
    #[arg(long, value_name = "PERCENT")]
    pub transfer_share: Option<String>,
    /// With --certificates: the DNS names of further certificates that may operate the cluster.
    /// Those of replicas always may
    #[arg(long, value_name = "NAME,..")]
    pub operators: Option<String>,
    /// This release holds no older formats. With a RELEASE before 0.1.7 it refuses a directory
    /// whose formats are not final, which keeps the way back; else it finalises them
    #[arg(long, value_name = "RELEASE")]
    pub hold_formats: Option<String>,
    /// Only a program that serves HTTP has this option.
    #[arg(skip)]
    pub http: Option<String>,
}

/// The settings of a replica that only the command line has.
#[derive(clap::Args, Clone, Copy, Debug)]
#[command(next_help_heading = "The replica")]
pub(crate) struct Flags {
    /// Found a cluster if all replicas have empty folders. Give it only at the first start.
    /// HEARDOF_NEW_CLUSTER=1 does the same
    #[arg(long)]
    pub new_cluster: bool,
    /// Run without --storage: all data is lost if a majority stops
    #[arg(long)]
    pub in_memory: bool,
    /// Run beyond loopback without --certificates or --password, with secrets that all users can
    /// read, or beside the authority's key. HEARDOF_INSECURE=1 does the same
    #[arg(long)]
    pub insecure: bool,
    /// Exit with 0 also if the replica was removed before this start, so that a service manager
    /// does not start it again
    #[arg(long)]
    pub exit_zero_if_removed: bool,
}

impl Flags {
    pub(crate) fn protection(self) -> Protection {
        if self.insecure { Protection::Waived } else { Protection::default() }
    }
}

/// The addresses that a replica binds in place of those that it advertises.
#[derive(Debug)]
pub(crate) struct Listen {
    pub peers: Option<Address>,
    pub clients: Option<Address>,
}

impl Settings {
    /// Takes the values that are not set from `defaults`.
    pub(crate) fn or(self, defaults: Settings) -> Settings {
        Settings {
            id: self.id.or(defaults.id),
            peers: self.peers.or(defaults.peers),
            clients: self.clients.or(defaults.clients),
            listen_peers: self.listen_peers.or(defaults.listen_peers),
            listen_clients: self.listen_clients.or(defaults.listen_clients),
            storage: self.storage.or(defaults.storage),
            password: self.password.or(defaults.password),
            certificates: self.certificates.or(defaults.certificates),
            timeout: self.timeout.or(defaults.timeout),
            compare: self.compare.or(defaults.compare),
            transfer_share: self.transfer_share.or(defaults.transfer_share),
            operators: self.operators.or(defaults.operators),
            hold_formats: self.hold_formats.or(defaults.hold_formats),
            http: self.http.or(defaults.http),
        }
    }

    /// The address lists alone.
    pub(crate) fn replicas(&self) -> Result<Config, Error> {
        Config::parse(0, required("--peers", &self.peers)?, required("--clients", &self.clients)?)
            .map_err(Error::Replicas)
    }

    /// The configuration of this replica. One that joins or follows lists only itself, so it ignores `--id`.
    pub(crate) fn replica(&self, start: &Start, protection: Protection) -> Result<Config, Error> {
        let defaults = self.replicas()?;
        let count = defaults.peer_addresses.len();
        let id = if *start == Start::Member { required("--id", &self.id)? } else { "0" };
        let out_of_range = || Error::Value {
            option: "--id",
            value: id.into(),
            expected: format!("0 to {}", count - 1),
        };
        Ok(Config {
            me: id.parse().ok().filter(|me| *me < count).ok_or_else(out_of_range)?,
            timeout: duration("--timeout", &self.timeout, ("milliseconds", Duration::from_millis))?
                .unwrap_or(defaults.timeout),
            compare_every: duration("--compare", &self.compare, ("seconds", Duration::from_secs))?
                .unwrap_or(defaults.compare_every),
            storage: self.storage.as_ref().map(Into::into),
            secret: self.secret(protection)?,
            certificates: self.certificates.as_ref().map(Into::into),
            ..defaults
        })
    }

    /// The configuration of a restored replica. The old credentials only serve to ask the old
    /// members whether they still run, so they may be lost.
    pub(crate) fn restored(&self) -> Result<Config, Error> {
        Ok(Config {
            storage: Some(required("--storage", &self.storage)?.into()),
            secret: self.secret(Protection::Waived).unwrap_or_default(),
            certificates: self.certificates.as_ref().map(Into::into),
            ..self.replicas()?
        })
    }

    pub(crate) fn listen(&self) -> Result<Listen, Error> {
        Ok(Listen {
            peers: address("--listen-peers", &self.listen_peers)?,
            clients: address("--listen-clients", &self.listen_clients)?,
        })
    }

    /// Where this replica serves HTTP: at the only address, or at its own in a list for all.
    pub(crate) fn http(&self, config: &Config) -> Result<Option<Address>, Error> {
        let Some(list) = &self.http else { return Ok(None) };
        let entries = Vec::from_iter(list.split(',').map(str::trim));
        let own = match entries[..] {
            [only] => only,
            _ if entries.len() == config.peer_addresses.len() => entries[config.me],
            _ => {
                let expected = "the address of this replica, or one for each entry of --peers";
                return Err(Error::Combination { option: "--http", expected });
            }
        };
        address("--http", &Some(own.to_string()).filter(|own| !own.is_empty()))
    }

    pub(crate) fn transfer_share(&self) -> Result<Option<u8>, Error> {
        let parse = |value: &String| {
            let percent = value.trim_end_matches('%').parse().ok().filter(|percent| *percent <= 90);
            percent.ok_or_else(|| Error::Value {
                option: "--transfer-share",
                value: value.clone(),
                expected: "0 to 90".into(),
            })
        };
        self.transfer_share.as_ref().map(parse).transpose()
    }

    pub(crate) fn operators(&self) -> Result<Vec<String>, Error> {
        let Some(list) = &self.operators else { return Ok(vec![]) };
        let names = list.split(',').map(str::trim).filter(|name| !name.is_empty());
        let names: Vec<String> = names.map(String::from).collect();

        if !names.is_empty() && self.certificates.is_none() {
            return Err(Error::Combination { option: "--operators", expected: "--certificates" });
        }
        Ok(names)
    }

    pub(crate) fn hold(&self) -> Result<Option<Release>, Error> {
        let parse = |value: &String| {
            value
                .parse()
                .map_err(|source: UnknownRelease| Error::Release { value: value.clone(), source })
        };
        self.hold_formats.as_ref().map(parse).transpose()
    }

    /// The content of the password file; empty without one.
    pub(crate) fn secret(&self, protection: Protection) -> Result<String, Error> {
        let Some(path) = &self.password else { return Ok(String::new()) };
        protection.check_secret(Path::new(path))?;
        let text = read_text(Path::new(path))
            .map_err(|source| Error::ReadPassword { path: path.clone(), source })?;
        match text.trim() {
            "" => Err(Error::EmptyPassword),
            password => Ok(password.into()),
        }
    }
}

pub(crate) fn required<'a>(
    option: &'static str,
    value: &'a Option<String>,
) -> Result<&'a str, Error> {
    value.as_deref().ok_or(Error::Missing(option))
}

pub(crate) fn address(
    option: &'static str,
    value: &Option<String>,
) -> Result<Option<Address>, Error> {
    value
        .as_ref()
        .map(|address| address.parse().map_err(|problem| Error::Address { option, problem }))
        .transpose()
}

/// The name of the unit that a bare number has, and the conversion from it.
type DefaultUnit = (&'static str, fn(u64) -> Duration);

fn duration(
    option: &'static str,
    value: &Option<String>,
    (unit, from_number): DefaultUnit,
) -> Result<Option<Duration>, Error> {
    let Some(text) = value else { return Ok(None) };
    let time = text.parse().map(from_number).ok().or_else(|| humantime::parse_duration(text).ok());
    time.map(Some).ok_or_else(|| Error::Value {
        option,
        value: text.clone(),
        expected: format!("{unit}, or a time such as 200ms or 5m"),
    })
}
