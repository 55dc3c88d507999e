//! Sends an operator's request to a running replica, and prints the result.

use super::backup;
use super::error::RequestError;
use super::options::Request;
use heardof_log::admin::Admin;
use heardof_log::{Location, Members, Progress, Role};

pub(crate) fn send(admin: &Admin, request: &Request) -> Result<(), RequestError> {
    match request {
        Request::Members => {
            let progress = admin.progress()?;
            print_members(&admin.members()?, &progress);
        }
        Request::Remove { name } => {
            // Ask first: the replica that answers may be the one that is removed.
            let progress = admin.progress()?;
            if !progress.is_empty()
                && progress.iter().all(|replica| replica.identity != heardof_log::identity(name))
            {
                eprintln!("warning: {name} is not a member");
            }
            print_members(&admin.remove(name)?, &progress);
        }
        Request::TransferLeader { name } => {
            admin.transfer_leadership(name)?;
            println!("{name} is the leader");
        }
        Request::Snapshot => println!("wrote a snapshot at slot {}", admin.snapshot()?),
        Request::Backup { file } => backup::fetch(admin, file)?,
        Request::ReloadCertificates => {
            admin.reload_certificates()?;
            println!("reloaded the certificates");
        }
        Request::FinalizeFormats => {
            admin.finalize_formats()?;
            println!("the formats are final: no replica can return to an earlier release");
        }
    }
    Ok(())
}

/// Prints the epoch, the members, and then the learners.
fn print_members(members: &Members, progress: &[Progress]) {
    let line = |replica: &Progress, life: u64| {
        let location = replica
            .location
            .as_ref()
            .map_or_else(|| format!("{} ?", replica.identity), Location::to_string);
        format!(
            "{location} {life} {} behind={}{}",
            replica.role.name(),
            replica.behind.map_or("?".into(), |slots| slots.to_string()),
            replica.program.map_or(String::new(), |program| format!(" {program}"))
        )
    };
    println!("epoch {}", members.epoch);
    for member in &members.list {
        let replica = progress.iter().find(|replica| replica.identity == member.peer);
        println!(
            "{}",
            replica.map_or_else(|| member.to_string(), |replica| line(replica, member.life))
        );
    }
    progress
        .iter()
        .filter(|replica| replica.role == Role::Learner)
        .for_each(|replica| println!("{}", line(replica, 0)));
}
