//! The command line of a service, for a program that brings its own protocol for clients.
//!
//! [`main`] gives a [`Program`] the options and the configuration file of a replica, signals, the
//! event log, and the operator's commands. For example, `heardof-store` is such a program, and
//! so is every `Service`.

mod backup;
mod config;
mod error;
mod help;
mod lines;
mod options;
mod requests;
mod serve;
mod settings;
mod text_file;

pub use help::Description;
pub use serve::Replica;

use error::Error;
use heardof_log::admin::Admin;
use heardof_log::{Builder, Config, Copies, Location, Restored};
use heardof_net::{Issuance, NetError};
use options::{Options, Task};
use std::path::Path;
use std::process::ExitCode;

/// The exit code of every failure.
const FAILURE: u8 = 2;

/// Why a program exits with code 2. Its text is printed after `error:`.
pub type Failure = Box<dyn std::error::Error + Send + Sync>;

/// What differs between services: the state, and how clients reach it. Each builder has the
/// settings of the command line.
pub trait Program {
    /// The name and the help of the program.
    fn description(&self) -> Description;

    /// Called before anything that executes commands: serving, a restore and a recovery.
    ///
    /// # Errors
    /// If the program must not execute any.
    fn check(&self) -> Result<(), Failure> {
        Ok(())
    }

    /// Adds the program's own settings to a builder, for every task.
    fn configure(&self, builder: Builder) -> Builder {
        builder
    }

    /// Runs the replica until it ends.
    ///
    /// # Errors
    /// Unless it has ended in order.
    fn serve(self, replica: Replica) -> Result<(), Failure>;

    /// [Restores](Builder::restore) this backup.
    ///
    /// # Errors
    /// Those of that function.
    fn restore(self, builder: Builder, backup: &Path) -> Result<Restored, Failure>;

    /// [Recovers](Builder::recover_with) the data directory. Returns how many slots were kept.
    ///
    /// # Errors
    /// Those of that function.
    fn recover(self, builder: Builder, copies: Copies) -> Result<u64, Failure>;
}

/// Does what the command line of this process asks for.
pub fn main(program: impl Program) -> ExitCode {
    let arguments = Vec::from_iter(std::env::args_os().skip(1));
    let options = match Options::read(&arguments, &program.description()) {
        Ok(options) => options,
        Err(message) => {
            // The reader of the help may have closed the pipe.
            let _ = message.print();
            return if message.use_stderr() { ExitCode::from(FAILURE) } else { ExitCode::SUCCESS };
        }
    };
    if let Some(warning) = options.warning() {
        eprintln!("warning: {warning}");
    }
    match options.task().and_then(|task| run(task, program)) {
        Ok(()) => ExitCode::SUCCESS,
        Err(error) => {
            let cause = match &error {
                Error::Replica(cause) => Some(cause),
                Error::Program(failure) => failure.downcast_ref(),
                _ => None,
            };
            let is_refused = matches!(cause, Some(NetError::Refused { .. }));
            let remedy =
                if is_refused { "; see `heardof manual recovery#find-the-cause`" } else { "" };
            eprintln!("error: {error}{remedy}");
            ExitCode::from(FAILURE)
        }
    }
}

fn run(task: Task, program: impl Program) -> Result<(), Error> {
    if matches!(task, Task::Serve(_) | Task::Restore { .. } | Task::Recover { .. }) {
        program.check()?;
    }
    let builder = |config| program.configure(Builder::new(config));

    match task {
        Task::Serve(serving) => serve::serve(serving, program),
        Task::Request { address, access, request } => {
            requests::send(&Admin::new(&access, address.clone()), &request)
                .map_err(|source| Error::Request { address, source })
        }
        Task::Restore { file, config } => backup::restore(&file, builder(config), program),
        Task::VerifyBackup { file } => backup::verify(&file),
        Task::Recover { folder, copies, skips, config } => {
            let copies =
                skips.skip_command.into_iter().fold(Copies::new(copies), Copies::skip_command);
            let copies =
                skips.assume_unfinished.into_iter().fold(copies, Copies::assume_unfinished);
            recover(&folder, copies, builder(config), program)
        }
        Task::Inspect { folder, replicas } => inspect(&folder, &builder(replicas)),
        Task::Certify { folder, replicas, issuance } => certify(&folder, &replicas, issuance),
    }
}

fn inspect(folder: &str, builder: &Builder) -> Result<(), Error> {
    println!("{}", builder.inspect(folder)?);
    Ok(())
}

fn recover(
    folder: &str,
    copies: Copies,
    builder: Builder,
    program: impl Program,
) -> Result<(), Error> {
    let slots = program.recover(builder, copies)?;
    println!(
        "{folder}: recovered up to slot {slots}. This replica is the only member now: start it, \
         then the others with empty folders. One that does not list this replica needs --join"
    );
    Ok(())
}

fn certify(folder: &str, replicas: &Config, issuance: Issuance) -> Result<(), Error> {
    let locations = replicas.locations().map_err(Error::Replicas)?;
    let names: Vec<_> = locations.iter().map(Location::certificate_names).collect();
    issuance.issue(Path::new(folder), &names)?;

    let stems = names.iter().flat_map(|names| names.first()?.split('.').next());
    for (location, stem) in locations.iter().zip(stems) {
        // Scripts read the standard output as a list of files.
        println!("{folder}/{stem}.pem");
        eprintln!("note: {stem}.pem and its .key are for the member {}", location.name());
    }
    eprintln!("note: the certificates are {issuance} (--days)");
    eprintln!(
        "note: give each member its two files and ca.pem, in the folder that it gets as \
         --certificates; clients need only ca.pem"
    );
    let key = heardof_net::authority_key(Path::new(folder));
    eprintln!("note: keep {} offline: only --certify needs it", key.display());
    Ok(())
}
