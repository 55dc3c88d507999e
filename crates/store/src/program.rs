//! The program `heardof-store`: it runs the task that its command line asks for.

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

use crate::Store;
use error::Error;
use heardof_log::admin::Admin;
use heardof_log::{Builder, Config, Copies, Location};
use heardof_net::Issuance;
use options::{Options, Task};
use std::path::Path;
use std::process::ExitCode;

/// The exit code of every failure.
const FAILURE: u8 = 2;

/// Does what the command line asks for. `version` is the result of `heardof_bundle::version!`.
pub fn main(version: &'static str) -> ExitCode {
    let arguments = Vec::from_iter(std::env::args_os().skip(1));
    let options = match Options::read(&arguments, version) {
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
    match options.task().and_then(run) {
        Ok(()) => ExitCode::SUCCESS,
        Err(error) => {
            let is_refused = matches!(error, Error::Replica(heardof_net::NetError::Refused { .. }));
            let remedy =
                if is_refused { "; see `heardof manual recovery#find-the-cause`" } else { "" };
            eprintln!("error: {error}{remedy}");
            ExitCode::from(FAILURE)
        }
    }
}

fn run(task: Task) -> Result<(), Error> {
    match task {
        Task::Serve { config, start, listen, hold, transfer_share, operators, flags } => {
            serve::serve(config, start, listen, hold, transfer_share, operators, flags)
        }
        Task::Request { address, access, request } => {
            requests::send(&Admin::new(&access, address.clone()), &request)
                .map_err(|source| Error::Request { address, source })
        }
        Task::Restore { file, config } => backup::restore(&file, config),
        Task::VerifyBackup { file } => backup::verify(&file),
        Task::Recover { folder, copies, skips, config } => {
            let copies =
                skips.skip_command.into_iter().fold(Copies::new(copies), Copies::skip_command);
            let copies =
                skips.assume_unfinished.into_iter().fold(copies, Copies::assume_unfinished);
            recover(&folder, copies, config)
        }
        Task::Inspect { folder, replicas } => inspect(&folder, replicas),
        Task::Certify { folder, replicas, issuance } => certify(&folder, &replicas, issuance),
    }
}

fn inspect(folder: &str, replicas: Config) -> Result<(), Error> {
    println!("{}", Builder::new(replicas).inspect(folder)?);
    Ok(())
}

fn recover(folder: &str, copies: Copies, config: Config) -> Result<(), Error> {
    let slots = Builder::new(config).recover_machine(copies, Store::default())?;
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
