//! Looks for the cluster that a restore or a recovery would run beside, before anything is written.
//! For example, `--recover` at c asks a and b, and is refused because both vote.
//!
//! A cluster that has none of the configured addresses does not count, so a backup or a copy can be
//! tried elsewhere. The new replica [looks again](crate::cluster::probation) when it starts.

use crate::admin::Admin;
use crate::cluster::probation::{RunningCluster, RunningClusters};
use crate::progress::Heartbeat;
use crate::{Address, Config, Location};
use heardof_net::Protection;

/// Asks the replicas at these client addresses, and returns the heartbeats of those that answer.
pub(crate) type Ask<'a> = &'a dyn Fn(&Config, &[Address]) -> Vec<Heartbeat>;

/// An [`Ask`] on sockets. It takes at most as long as one request of an operator.
pub(crate) fn ask_replicas(config: &Config, addresses: &[Address]) -> Vec<Heartbeat> {
    // An exposed key must not switch this check off. The start of the replica refuses it.
    let admin = |at: &Address| Admin::with_protection(config, Protection::Waived, at.clone());
    let admins = addresses.iter().flat_map(admin);
    std::thread::scope(|scope| {
        let asking = Vec::from_iter(admins.map(|admin| scope.spawn(move || admin.heartbeat())));
        asking.into_iter().filter_map(|thread| thread.join().ok()?.ok()).collect()
    })
}

/// `stored` are the members in the backup or the data directory, as far as it has their addresses.
pub(super) fn refuse_running(
    ask: Ask<'_>,
    config: &Config,
    stored: &[Location],
) -> Result<(), RunningCluster> {
    let is_configured = |member: &Location| {
        config.peer_addresses.contains(&member.peers)
            || config.client_addresses.contains(&member.clients)
    };

    let mut addresses = config.client_addresses.clone();
    if stored.iter().any(is_configured) {
        let further = stored.iter().map(|member| member.clients.clone());
        addresses.extend(further.filter(|address| !config.client_addresses.contains(address)));
    }
    // Whatever listens at the own address cannot do so beside the new replica.
    addresses.remove(config.me);

    let mut running = RunningClusters::default();
    let is_in_the_way = |beat: &&Heartbeat| {
        beat.replicas.iter().filter_map(|replica| replica.location.as_ref()).any(is_configured)
    };
    let beats = ask(config, &addresses);
    let found = beats.iter().filter(is_in_the_way).find_map(|it| it.add_voters_to(&mut running));
    found.map_or(Ok(()), Err)
}
