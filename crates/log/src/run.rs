//! The life cycle of a replica: start-up, one server for each epoch, shutdown.

mod admission;
mod inspection;
mod old_cluster;
mod recovery;
mod restore;
mod salvage;
mod skip;
mod survey;

pub(crate) use admission::Admission;
#[cfg(any(test, feature = "testing"))]
pub(crate) use admission::Contact;
pub use inspection::Inspection;
pub(crate) use inspection::inspect;
#[cfg(test)]
pub(crate) use inspection::inspect_in;
pub(crate) use old_cluster::ask_replicas;
pub use recovery::Copies;
pub(crate) use recovery::recover;
#[cfg(any(test, feature = "testing"))]
pub(crate) use recovery::{Sources, recover_directory};
pub(crate) use restore::{Founding, restore};
pub use restore::{RestoreError, Restored};
#[cfg(any(test, feature = "testing"))]
pub(crate) use skip::Skip;

use crate::apply::bare::Bare;
use crate::cluster::log_time::{Downtime, Steady};
use crate::config::exposure;
use crate::config::settings::Settings;
use crate::disk::Disk;
use crate::error::ReplicaError;
use crate::machine::InnerMachine;
use crate::machine::Milestone;
use crate::note::clock::ClockFile;
use crate::operation::CloseOnDrop;
use crate::platform::environment::Environment;
use crate::server::{Beginning, Ending, Parts, Segmented, Server};
use crate::{Event, Location, Members, Protocol, Setup, StateMachine};
use heardof_core::Pid;
use heardof_net::{
    Address, Cluster, NetError, Protection, Scheduler, Served, TransportKind, serve_on,
};

/// How a replica enters the cluster.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum Start {
    /// It is one of the configured replicas, or of those that its folder knows.
    Member,
    /// It follows running replicas, one of which has this client address, and is added to them when
    /// it has caught up. It needs a folder.
    Join(Address),
    /// It follows those replicas without a vote, and has no folder.
    Learner(Address),
}

/// Replicates `machine` for clients that speak `protocol`, until this replica is removed from the
/// others, or [asked to end](crate::Config::ends). [`Builder::run`](crate::Builder::run) also joins a
/// cluster, and has further settings.
///
/// A sum that any number of clients add to, a number a line:
///
/// ```no_run
/// use heardof_log::{ReplicaHandle, Protocol, Setup, StateMachine};
///
/// #[derive(Default)]
/// struct Sum(i64);
///
/// impl StateMachine for Sum {
///     fn apply(&mut self, command: &[u8], answer: &mut Vec<u8>) {
///         let number = std::str::from_utf8(command).ok().and_then(|text| text.trim().parse().ok());
///         self.0 += number.unwrap_or(0);
///         answer.extend_from_slice(format!("{}\n", self.0).as_bytes());
///     }
///     fn snapshot(&self, out: &mut Vec<u8>) {
///         out.extend_from_slice(&self.0.to_le_bytes());
///     }
///     fn restore(&mut self, snapshot: &[u8]) -> bool {
///         snapshot.try_into().map(|bytes| self.0 = i64::from_le_bytes(bytes)).is_ok()
///     }
/// }
///
/// struct Lines;
///
/// impl Protocol for Lines {
///     type Connection = ();
///     fn hear(&mut self, (): &mut (), bytes: &[u8], replica: &mut dyn ReplicaHandle) -> Option<usize> {
///         let whole = bytes.iter().rposition(|byte| *byte == b'\n').map_or(0, |end| end + 1);
///         bytes[..whole].split_inclusive(|byte| *byte == b'\n').for_each(|line| replica.submit(line));
///         // A line that is too long is refused: `submit` does that, and nobody waits for the end of one.
///         (bytes.len() - whole <= heardof_log::MAX_COMMAND).then_some(whole)
///     }
///     fn answer(&mut self, (): &mut (), answer: &[u8], out: &mut Vec<u8>) {
///         out.extend_from_slice(answer);
///     }
/// }
///
/// let addresses = |port: u16| (port..port + 3).map(|port| ([127, 0, 0, 1], port).into()).collect();
/// let mut setup = Setup::new(0, addresses(7100), addresses(7200));
/// setup.storage = Some("data".into());
/// heardof_log::run(&setup, Sum::default(), Lines)?; // The first start needs HEARDOF_NEW_CLUSTER=1.
/// # Ok::<(), heardof_log::NetError>(())
/// ```
///
/// # Errors
/// Those of the environment, such as a port in use, and of a set-up that makes no sense.
pub fn run<S: StateMachine, F: Protocol>(
    setup: &Setup,
    machine: S,
    protocol: F,
) -> Result<Served, NetError> {
    serve(&setup.clone().into(), &Start::Member, machine, protocol)
}

pub(crate) fn serve<S: StateMachine, F: Protocol>(
    config: &Settings,
    start: &Start,
    machine: S,
    protocol: F,
) -> Result<Served, NetError> {
    if !protocol.authenticates_clients() {
        exposure::check_tls(config, None)
            .and_then(|()| exposure::check_open_protocol(config))
            .map_err(|why| ReplicaError::Config(why).into_public("configuration"))?;
    }
    let admission = Admission::ask(&Environment::os(), config, start)
        .map_err(|error| error.into_public("configuration"))?;
    let machine = Bare::new(machine, config.events.clone());
    let served = Scheduler::block_on(async |scheduler| {
        replicate(&scheduler, &admission, config, machine, protocol).await
    });
    served.map_err(|error| error.into_public(admission.own.name()))
}

/// Connects a server to the network and the clock for one epoch: [`serve_on`] with sockets, or the
/// simulation.
pub(crate) trait Driver {
    async fn serve<S: InnerMachine, F: Protocol>(
        &self,
        server: &mut Server<S, F>,
        cluster: &Cluster,
    ) -> Result<Served, NetError>;
}

impl Driver for Scheduler {
    async fn serve<S: InnerMachine, F: Protocol>(
        &self,
        server: &mut Server<S, F>,
        cluster: &Cluster,
    ) -> Result<Served, NetError> {
        let (me, options, clients) = (server.me(), server.options(), server.client_address());
        serve_on(self, cluster, me, (&options, clients.as_ref()), &mut Segmented::new(server)).await
    }
}

/// Runs one server after the other, until the replica is removed, fails, or is asked to end.
pub(crate) async fn replicate<S: InnerMachine, F: Protocol>(
    driver: &impl Driver,
    admission: &Admission,
    config: &Settings,
    machine: S,
    protocol: F,
) -> Result<Served, ReplicaError> {
    let Admission { env, own, .. } = admission;
    let _operations = CloseOnDrop(&config.control);
    config.listen.check(own).map_err(ReplicaError::Config)?;
    config.orderings.check().map_err(ReplicaError::Config)?;
    // A refusal creates no directory.
    let has_log = || config.storage.as_ref().is_some_and(|directory| Disk::exists(env, directory));
    config.orderings.check_recorded(|_| has_log()).map_err(ReplicaError::Config)?;
    if let Some(why) = config.orderings.preferred.unproved() {
        config.events.emit(&Event::warn(crate::events::UNPROVED).with("why", why));
    }
    for why in config.orderings.outdated() {
        config.events.emit(&Event::warn("outdated_proof").with("why", why));
    }
    if config.storage.is_none() && !config.is_in_memory && admission.start == Start::Member {
        return Err(ReplicaError::NoStorage);
    }
    let report_removal = |error: &ReplicaError| {
        if matches!(error, ReplicaError::Removed) {
            config.events.emit(&Event::warn("not_a_member").with("why", error));
        }
    };

    let (mut replica, disk, mut members) =
        admission.open(config, machine).inspect_err(report_removal)?;
    config
        .orderings
        .check_recorded(|id| replica.chain.has_run(id))
        .map_err(ReplicaError::Config)?;
    let downtime = disk.as_ref().map_or(Downtime::Unknown, |disk| {
        let cluster = replica.charter().map(|charter| charter.id);
        ClockFile::new(env, disk.directory()).downtime(cluster, Steady(env.system.steady_time()))
    });
    replica.start_clock(env.system.clone(), downtime);

    let mut me = replica.place().0;
    let mut parts: Parts<S, F> = (replica, disk, protocol);
    let mut directory = admission.directory(config, &mut parts.0, &members)?;
    exposure::warning(config).inspect(|warning| config.events.emit(warning));
    let mut beginning = Beginning::Start;
    loop {
        let mut cluster = cluster(config, &mut members, me, own)?;
        let mut server = Server::new(env, me, members, config, directory, beginning, parts);
        cluster.endpoints = server.peer_endpoints();
        let served = driver.serve(&mut server, &cluster).await?;
        let (ending, (mut replica, disk, protocol), learned) =
            server.finish().inspect_err(report_removal)?;
        (members, beginning) = match &ending {
            Ending::Requested => {
                replica.note_milestone(Milestone::Closed);
                return Ok(served);
            }
            Ending::NextEpoch => (replica.members().clone(), Beginning::ChangeOfMembers),
            Ending::Redirected(later, beginning) => (later.clone(), *beginning),
        };
        let event = Event::info("members").with("slot", replica.applied());
        config
            .events
            .emit(&event.with("epoch", members.epoch).with("replicas", members.list.len()));
        admission.join_if_restored(config, &mut replica, &members);
        let Some(next) = admission.place(&replica, &members) else {
            if replica.knows_place() {
                report_removal(&ReplicaError::Removed);
            } else {
                let why = "the cluster does not list this replica; to add it, move its data \
                           directory aside, and join with an empty one";
                config.events.emit(&Event::warn("not_a_member").with("why", why));
            }
            return Ok(served);
        };
        let replica = match ending {
            Ending::Redirected(..) => replica.skip_to_epoch(next, &members, env.system.random()),
            _ => replica.next_epoch(next, env.system.random()),
        };
        (me, directory, parts) = (next, learned, (replica, disk, protocol));
    }
}

/// The cluster of an epoch. A learner adds itself to the members, for it listens at its addresses,
/// too.
fn cluster(
    config: &Settings,
    members: &mut Members,
    me: Pid,
    own: &Location,
) -> Result<Cluster, NetError> {
    if me.index() == members.list.len() {
        members.list.push(own.member(0));
    }
    let mut cluster = Cluster::parse("set-up", &members.cluster_file(config.timeout))?;
    if let Some(folder) = &config.certificates {
        (cluster.transport, cluster.certificates) = (TransportKind::Tls, folder.clone());
        cluster.holders =
            members.list.iter().map(|member| config.certificate_holder(member.peer)).collect();
        cluster.protection = config.protection;
    } else {
        // These addresses are identities. The admission has checked the real ones.
        cluster.protection = Protection::Waived;
    }
    Ok(cluster)
}
