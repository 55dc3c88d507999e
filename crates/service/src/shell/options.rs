//! Parses the command line into the task that it asks for: `--members db1:6380` is a
//! [`Task::Request`].

use super::error::Error;
use super::settings::{Flags, Listen, Settings, address, required};
use super::{Description, config, help};
use clap::error::{ContextKind, ErrorKind};
use clap::{CommandFactory, FromArgMatches, Parser};
use heardof_log::admin::Access;
use heardof_log::{Address, Config, Release, Start};
use heardof_net::Issuance;
use std::ffi::OsString;
use std::path::Path;

/// What the program does.
#[derive(Debug)]
pub(crate) enum Task {
    Serve(Serving),
    Request { address: Address, access: Access, request: Request },
    Recover { folder: String, copies: Vec<String>, skips: Skips, config: Config },
    Inspect { folder: String, replicas: Config },
    Certify { folder: String, replicas: Config, issuance: Issuance },
    Restore { file: String, config: Config },
    VerifyBackup { file: String },
}

/// How the program runs a replica.
#[derive(Debug)]
pub(crate) struct Serving {
    pub config: Config,
    pub start: Start,
    pub listen: Listen,
    pub http: Option<Address>,
    pub hold: Option<Release>,
    pub transfer_share: Option<u8>,
    pub operators: Vec<String>,
    pub flags: Flags,
}

/// What the program asks of a running replica.
#[derive(Debug)]
pub(crate) enum Request {
    Members,
    Remove { name: String },
    TransferLeader { name: String },
    Snapshot,
    Backup { file: String },
    ReloadCertificates,
    FinalizeFormats,
}

#[derive(Parser, Debug)]
#[command(
    max_term_width = help::MAX_COLUMNS,
    args_override_self = true
)]
pub(crate) struct Options {
    /// A configuration file; options on the command line override it
    #[arg(long, value_name = "FILE")]
    config: Option<String>,
    #[command(flatten)]
    settings: Settings,
    /// Join a cluster through a member's client address; --peers and --clients are the new
    /// replica's own addresses
    #[arg(long, value_name = "ADDRESS", help_heading = "The replica")]
    join: Option<String>,
    /// Like --join, but as a learner, which serves clients, does not vote and has no folder
    #[arg(long, value_name = "ADDRESS", help_heading = "The replica")]
    follow: Option<String>,
    #[command(flatten)]
    flags: Flags,
    #[command(flatten)]
    requests: Requests,
    #[command(flatten)]
    offline: Offline,
    #[arg(skip)]
    has_http: bool,
}

#[derive(clap::Args, Debug)]
#[command(next_help_heading = "Requests to the running replica at a client address")]
struct Requests {
    /// List the replicas and how far each is behind, as that replica sees them
    #[arg(long, value_name = "ADDRESS")]
    members: Option<String>,
    /// With --members: remove the replica with this name; it then exits
    #[arg(long, value_name = "NAME")]
    remove: Option<String>,
    /// With --members: make the replica with this name the leader
    #[arg(long, value_name = "NAME")]
    transfer_leader: Option<String>,
    /// Make that replica write a snapshot to its folder, which replaces its journals
    #[arg(long, value_name = "ADDRESS")]
    snapshot: Option<String>,
    /// Fetch a backup with every write that was acknowledged before this command began
    #[arg(long, value_name = "ADDRESS")]
    backup: Option<String>,
    /// With --backup: the file to write, on this machine
    #[arg(long, value_name = "FILE")]
    to: Option<String>,
    /// Make that replica read its certificates again, as SIGHUP does, and report the result
    #[arg(long, value_name = "ADDRESS")]
    reload_certificates: Option<String>,
    /// End the --hold-formats of a cluster of 0.1.7 for good: no replica can return to an older
    /// release
    #[arg(long, value_name = "ADDRESS")]
    finalize_formats: Option<String>,
}

#[derive(clap::Args, Debug)]
#[command(next_help_heading = "Commands on files and folders")]
struct Offline {
    /// Create a new cluster from this backup in the empty folder --storage; --peers and --clients
    /// are its only member's addresses
    #[arg(long, value_name = "FILE")]
    restore: Option<String>,
    /// Check that this backup is complete and undamaged
    #[arg(long, value_name = "FILE")]
    verify_backup: Option<String>,
    /// After most disks are lost: make the stopped replica in this folder the only member. Writes
    /// that neither it nor a folder of --with has are lost
    #[arg(long, value_name = "FOLDER")]
    recover: Option<String>,
    /// With --recover: also keep the writes in this folder of another stopped replica, which is
    /// only read. Repeat the option for each folder
    #[arg(long, value_name = "FOLDER")]
    with: Vec<String>,
    #[command(flatten)]
    skips: Skips,
    /// Show the cluster, the replica and the slots in the folder of a stopped replica
    #[arg(long, value_name = "FOLDER")]
    inspect: Option<String>,
    /// Create certificates for these replicas, and a certificate authority if the folder has none.
    /// Its key goes to FOLDER.authority
    #[arg(long, value_name = "FOLDER")]
    certify: Option<String>,
    /// With --certify: the lifetime of the certificates [default: until the year 4096]
    #[arg(long, value_parser = clap::value_parser!(u16).range(1..))]
    days: Option<u16>,
}

// What a recovery leaves out. A doc comment would replace the description of the program.
#[derive(clap::Args, Debug)]
pub(crate) struct Skips {
    /// With --recover: leave out the command with this index, which no member can finish. The events
    /// `command_hazardous`, `command_failed` and `hang` name it. Give the folders of all members
    #[arg(long, value_name = "INDEX")]
    pub skip_command: Vec<u64>,
    /// With --skip-command: skip although no folder shows that the member with this name is stuck at
    /// the command. If it has finished it, writes that it has acknowledged may be lost
    #[arg(long, value_name = "NAME")]
    pub assume_unfinished: Vec<String>,
}

impl Options {
    /// Parses the arguments after the program's name. The error may be the help or the version,
    /// which is no failure.
    ///
    /// A repeated option other than those of a recovery replaces the earlier one,
    /// a value may begin with a hyphen, and `--help`
    /// and `-h` win at any position.
    pub(crate) fn read(
        arguments: &[OsString],
        program: &Description,
    ) -> Result<Options, clap::Error> {
        let command = help::describe(Options::command(), program).no_binary_name(true);
        let mut command = command.mut_args(|option| {
            let has_value = option.get_action().takes_values();
            option.allow_hyphen_values(has_value)
        });
        let has = |flag: &str| arguments.iter().any(|argument| argument == flag);

        let matches = if has("--help") {
            command.try_get_matches_from_mut(["--help"])
        } else if has("-h") || arguments.is_empty() {
            command = help::shorten(command, program);
            command.try_get_matches_from_mut(["-h"])
        } else {
            command.try_get_matches_from_mut(arguments)
        };
        let matches = matches.map_err(|error| with_expectation(error, &command))?;

        let mut options = Options::from_arg_matches(&matches)?;
        if program.has_http {
            options.has_http = true;
            options.settings.http = matches.get_one(help::HTTP).cloned();
        }
        Ok(options)
    }

    /// A warning about an option that has no effect, and that the operator may rely on.
    pub(crate) fn warning(&self) -> Option<&'static str> {
        (self.requests.remove.is_some() && self.requests.members.is_none())
            .then_some("--remove has no effect without --members")
    }

    /// Reads the files that the task needs, and validates the values that it uses.
    pub(crate) fn task(self) -> Result<Task, Error> {
        self.check_commands()?;
        let defaults = self
            .config
            .as_ref()
            .map(|file| config::read(Path::new(file), self.has_http))
            .transpose()?;
        let settings = self.settings.or(defaults.unwrap_or_default());
        let protection = self.flags.protection();
        if let Some(folder) = self.offline.certify {
            let issuance = Issuance::default().with_protection(protection);
            let issuance = self.offline.days.map_or(issuance, |days| issuance.valid_for_days(days));
            return Ok(Task::Certify { folder, replicas: settings.replicas()?, issuance });
        }
        if let Some(file) = self.offline.verify_backup {
            return Ok(Task::VerifyBackup { file });
        }
        if let Some(folder) = self.offline.inspect {
            // The lists only supply names.
            let replicas = match settings.peers {
                Some(_) => settings.replicas()?,
                None => Config::new(0, vec![], vec![]),
            };
            return Ok(Task::Inspect { folder, replicas });
        }
        if let Some(file) = self.offline.restore {
            return Ok(Task::Restore { file, config: settings.restored()? });
        }
        if let Some((address, request)) = self.requests.request()? {
            let certificates = settings.certificates.as_ref().map(Path::new);
            let access = Access::load(&settings.secret(protection)?, certificates, protection)?;
            return Ok(Task::Request { address, access, request });
        }
        if self.flags.in_memory && settings.storage.is_some() {
            return Err(Error::Combination { option: "--in-memory", expected: "no --storage" });
        }
        let start = start(&settings, &self.join, &self.follow)?;
        let config = settings.replica(&start, protection)?;
        if self.flags.new_cluster && start != Start::Member {
            let expected = "neither --join nor --follow";
            return Err(Error::Combination { option: "--new-cluster", expected });
        }
        Ok(match self.offline.recover {
            Some(folder) => Task::Recover {
                config: Config { storage: Some((&folder).into()), ..config },
                copies: self.offline.with,
                skips: self.offline.skips,
                folder,
            },
            None => Task::Serve(Serving {
                http: settings.http(&config)?,
                config,
                start,
                listen: settings.listen()?,
                hold: settings.hold()?,
                transfer_share: settings.transfer_share()?,
                operators: settings.operators()?,
                flags: self.flags,
            }),
        })
    }

    /// Refuses an option that would be ignored. Among the commands of `ranked`, scripts may rely on
    /// the order in [`Options::task`].
    fn check_commands(&self) -> Result<(), Error> {
        let Options { requests, offline, .. } = self;
        if requests.to.is_some() && requests.backup.is_none() {
            return Err(Error::Combination { option: "--to", expected: "--backup with it" });
        }
        if requests.transfer_leader.is_some() && requests.members.is_none() {
            return Err(Error::Combination {
                option: "--transfer-leader",
                expected: "--members with it, for the address of any replica",
            });
        }
        if !offline.with.is_empty() && offline.recover.is_none() {
            return Err(Error::Combination { option: "--with", expected: "--recover with it" });
        }
        if !offline.skips.skip_command.is_empty() && offline.recover.is_none() {
            let expected = "--recover with it";
            return Err(Error::Combination { option: "--skip-command", expected });
        }
        if !offline.skips.assume_unfinished.is_empty() && offline.skips.skip_command.is_empty() {
            let expected = "--skip-command with it";
            return Err(Error::Combination { option: "--assume-unfinished", expected });
        }
        if offline.days.is_some() && offline.certify.is_none() {
            return Err(Error::Combination { option: "--days", expected: "--certify with it" });
        }
        let exclusive = given([
            ("--transfer-leader", requests.transfer_leader.is_some()),
            ("--snapshot", requests.snapshot.is_some()),
            ("--backup", requests.backup.is_some()),
            ("--reload-certificates", requests.reload_certificates.is_some()),
            ("--finalize-formats", requests.finalize_formats.is_some()),
            ("--restore", offline.restore.is_some()),
            ("--verify-backup", offline.verify_backup.is_some()),
            ("--inspect", offline.inspect.is_some()),
        ]);
        let ranked = given([
            ("--certify", offline.certify.is_some()),
            ("--remove", requests.remove.is_some()),
            ("--members", requests.members.is_some() && requests.transfer_leader.is_none()),
            ("--recover", offline.recover.is_some()),
            ("--join", self.join.is_some()),
            ("--follow", self.follow.is_some()),
        ]);
        match (&exclusive[..], &ranked[..]) {
            ([first, second, ..], _) | ([first], [second, ..]) => {
                Err(Error::Conflict(first, second))
            }
            _ => Ok(()),
        }
    }
}

impl Requests {
    fn request(self) -> Result<Option<(Address, Request)>, Error> {
        if let Some(address) = address("--snapshot", &self.snapshot)? {
            return Ok(Some((address, Request::Snapshot)));
        }
        if let Some(address) = address("--backup", &self.backup)? {
            return Ok(Some((
                address,
                Request::Backup { file: required("--to", &self.to)?.into() },
            )));
        }
        if let Some(address) = address("--reload-certificates", &self.reload_certificates)? {
            return Ok(Some((address, Request::ReloadCertificates)));
        }
        if let Some(address) = address("--finalize-formats", &self.finalize_formats)? {
            return Ok(Some((address, Request::FinalizeFormats)));
        }
        let request = match (self.remove, self.transfer_leader) {
            (Some(name), _) => Request::Remove { name },
            (None, Some(name)) => Request::TransferLeader { name },
            (None, None) => Request::Members,
        };
        Ok(address("--members", &self.members)?.map(|address| (address, request)))
    }
}

/// The names of the options that are on the command line.
fn given(options: impl IntoIterator<Item = (&'static str, bool)>) -> Vec<&'static str> {
    options.into_iter().filter_map(|(name, is_given)| is_given.then_some(name)).collect()
}

/// How the replica enters the cluster.
fn start(
    settings: &Settings,
    join: &Option<String>,
    follow: &Option<String>,
) -> Result<Start, Error> {
    let (is_alone, has_disk) =
        (settings.replicas()?.peer_addresses.len() == 1, settings.storage.is_some());
    match (address("--join", join)?, address("--follow", follow)?) {
        (None, None) => Ok(Start::Member),
        (Some(member), None) if is_alone && has_disk => Ok(Start::Join(member)),
        (None, Some(member)) if is_alone && !has_disk => Ok(Start::Learner(member)),
        (Some(_), None) => Err(Error::Combination {
            option: "--join",
            expected: "one address for --peers and --clients each, and --storage",
        }),
        (_, Some(_)) => Err(Error::Combination {
            option: "--follow",
            expected: "one address for --peers and --clients each, and neither --storage nor \
                       --join",
        }),
    }
}

/// Words an unknown option and a missing value as all other errors of the program:
/// `OPTION: expected ..`.
fn with_expectation(error: clap::Error, command: &clap::Command) -> clap::Error {
    let Some(argument) = error.get(ContextKind::InvalidArg).map(ToString::to_string) else {
        return error;
    };
    let message = match error.kind() {
        ErrorKind::UnknownArgument => {
            // The options of a replica come first.
            let mut options: Vec<&clap::Arg> = command.get_arguments().collect();
            options.sort_by_key(|option| option.get_help_heading().is_none());
            let names: Vec<String> = options
                .iter()
                .filter_map(|option| Some(format!("--{}", option.get_long()?)))
                .collect();
            let similar = error
                .get(ContextKind::SuggestedArg)
                .map(|name| format!("; the most similar is {name}"));
            format!(
                "{argument}: expected one of {}{}",
                names.join(", "),
                similar.unwrap_or_default()
            )
        }
        // No option has a list of valid values, so the value is missing. The argument is shown as
        // `--id <NUMBER>`.
        ErrorKind::InvalidValue => {
            format!("{}: expected a value after it", argument.split(' ').next().unwrap_or_default())
        }
        _ => return error,
    };
    clap::Error::raw(error.kind(), format!("{message}; --help shows an example\n"))
}

#[cfg(test)]
mod tests;
