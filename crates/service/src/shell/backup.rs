//! The commands on backups: `--backup`, `--verify-backup` and `--restore`.

use super::Program;
use super::error::Error;
use heardof_log::admin::Admin;
use heardof_log::{Backup, Builder, OperationError, internal};
use heardof_net::Deadline;
use std::io::Write;
use std::time::Duration;

/// The least time between two lines of progress.
const PROGRESS_INTERVAL: Duration = Duration::from_secs(1);

/// Reports progress on standard error, so that standard output has only the result.
pub(crate) fn fetch(admin: &Admin, file: &str) -> Result<(), OperationError> {
    let mut next_report = Deadline::after(PROGRESS_INTERVAL);
    let backup = admin.backup_with_progress(file, |bytes| {
        if next_report.remaining().is_none() {
            // A closed terminal must not abort the backup.
            let _ = writeln!(
                std::io::stderr(),
                "{file}: received {:.1} MB",
                bytes as f64 / f64::from(1 << 20)
            );
            next_report = Deadline::after(PROGRESS_INTERVAL);
        }
    })?;
    println!("{file}: {}", describe(&backup));
    Ok(())
}

pub(crate) fn verify(file: &str) -> Result<(), Error> {
    println!("{file}: {}", describe(&Backup::verify(file)?));
    Ok(())
}

pub(crate) fn restore(file: &str, builder: Builder, program: impl Program) -> Result<(), Error> {
    let restored = program.restore(builder, file.as_ref())?;
    println!("{file}: {}", describe(&restored.backup));
    println!(
        "restored as the new cluster {}. Start this replica, then the others with empty folders. \
         One that does not list this replica needs --join",
        restored.cluster
    );
    Ok(())
}

fn describe(backup: &Backup) -> String {
    let cluster =
        backup.cluster.map(|cluster| format!(" of cluster {cluster}")).unwrap_or_default();
    // The clock of the log starts with its first command.
    let date = if backup.time.is_zero() {
        "before any command".into()
    } else {
        internal::date(backup.time.as_millis() as u64)
    };
    format!("backup{cluster} at slot {}, {date}, {} bytes", backup.slot, backup.bytes)
}
