//! The life cycle of a replica: start-up, one server for each epoch, shutdown.

use crate::admin::{Access, Admin};
use crate::directory::{Directory, holder};
use crate::server::Parts;
use crate::{
    Config, Disk, Event, Incarnations, Location, Members, Protocol, Replica, Server, Setup, StateMachine, new_number, problem, server,
};
use heardof_core::Pid;
use heardof_net::{Address, Cluster, NetError, Scheduler, Served, TransportKind};
use std::net::SocketAddr;

/// How a replica enters the cluster.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum Start {
    /// It is one of the configured replicas, or of those that its folder knows.
    Member,
    /// It is added to running replicas, one of which has this client address. It needs a folder.
    Join(Address),
    /// It follows those replicas without a vote, and has no folder.
    Learner(Address),
}

/// Replicates `machine` for clients that speak `protocol`, until this replica is removed from the others, or [asked to end](Setup::ends).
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
/// let setup = Setup::new(0, addresses(7100), addresses(7200));
/// heardof_log::run(&setup, Sum::default(), Lines)?;
/// # Ok::<(), heardof_net::NetError>(())
/// ```
///
/// # Errors
/// Those of the environment, such as a port in use, and of a set-up that makes no sense.
pub fn run<S: StateMachine, F: Protocol>(setup: &Setup, machine: S, protocol: F) -> Result<Served, NetError> {
    run_as(&setup.into(), &Start::Member, machine, protocol)
}

/// Joins the cluster of the replica at `client_address`, then continues as [`run`]. `setup` must list only this replica, and have a storage
/// folder.
///
/// # Errors
/// As for [`run`]; also if no replica answers there, or the request is refused.
pub fn join<S: StateMachine, F: Protocol>(setup: &Setup, client_address: SocketAddr, machine: S, protocol: F) -> Result<Served, NetError> {
    run_as(&setup.into(), &Start::Join(client_address.into()), machine, protocol)
}

/// The same as [`run`] and [`join`], with all settings.
///
/// # Errors
/// As for those; also if the state of this replica differs from that of a majority.
pub fn run_as<S: StateMachine, F: Protocol>(config: &Config, start: &Start, machine: S, protocol: F) -> Result<Served, NetError> {
    let admission = Admission::ask(config, start)?;
    Scheduler::block_on(async |scheduler| admission.run(&scheduler, config, machine, protocol).await)
}

/// Makes the replica in a folder the only member, after most others are lost for good. Commands that only those had stored are lost with
/// them. No replica may run meanwhile. Returns how many slots the folder had.
///
/// # Errors
/// If the folder has no log of this replica, is in use, or cannot be written.
pub fn recover<S: StateMachine>(config: &Config, machine: S) -> Result<u64, NetError> {
    let own = Admission::ask(config, &Start::Member)?.own;
    let empty = || problem(own.name(), "expected a storage folder with a log to recover, found none");
    let folder = config.storage.as_deref().filter(|folder| Disk::exists(folder)).ok_or_else(empty)?;
    let (disk, mut replica) = server::open(Pid::new(0), 1, new_number(), (own.identity(), Some(folder)), machine)?;
    let kept = replica.go_on_alone(own.member(0));
    disk.filter(|_| kept > 0).ok_or_else(empty)?.replace(&mut replica).map(|()| kept)
}

/// What a replica knows of its cluster before it opens its folder.
pub(crate) struct Admission {
    own: Location,
    members: Members,
    /// The locations in the configuration, and those that a running replica has reported.
    given: Vec<Location>,
    reported: Vec<Location>,
    standing: Standing,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Standing {
    /// An earlier incarnation may have voted.
    Member,
    /// It has become a member in this incarnation.
    Joined,
    Learner,
}

impl Admission {
    /// Asks running replicas, if it is to start that way, which blocks.
    pub(crate) fn ask(config: &Config, start: &Start) -> Result<Admission, NetError> {
        let given = config.locations().map_err(|why| problem("configuration", why))?;
        let own = given[config.me].clone();
        let (Start::Join(address) | Start::Learner(address)) = start else {
            let members = Members { epoch: 0, list: given.iter().map(|location| location.member(0)).collect() };
            return Ok(Admission { own, members, given, reported: vec![], standing: Standing::Member });
        };
        let admin = Admin::new(&Access::of(&config.secret, config.certificates.as_deref())?, address.clone());
        let failed = |error| problem(address, error);
        let reported = admin.progress().map_err(failed)?.into_iter().filter_map(|replica| replica.location).collect();
        let (members, standing) = if let Start::Join(_) = start {
            let member = own.member(new_number());
            let folder = config.storage.as_deref();
            // A member that cannot start would count towards every majority.
            folder.map(|folder| Disk::lock(folder, Pid::new(0))).transpose()?;
            let members = admin.add(member, folder.is_some_and(Disk::exists)).map_err(failed)?;
            let standing = if members.list.contains(&member) { Standing::Joined } else { Standing::Member };
            (members, standing)
        } else {
            let members = admin.members().map_err(failed)?;
            if members.list.is_empty() {
                return Err(problem(address, "this replica has just joined, and does not know the members yet"));
            }
            if config.storage.is_some() || members.place(own.identity()).is_some() {
                return Err(problem(own.name(), "expected a learner without a storage folder, and with a name that no member has"));
            }
            (members, Standing::Learner)
        };
        Ok(Admission { own, members, given, reported, standing })
    }

    /// The process id of this replica among these members.
    fn place(&self, members: &Members) -> Option<Pid> {
        let place = members.place(self.own.identity());
        if self.standing == Standing::Learner { place.is_none().then_some(members.list.len()) } else { place }.map(Pid::new)
    }

    /// The replica with what its folder has, and the members with which it goes on.
    fn open<S: StateMachine, F>(&self, config: &Config, machine: S, protocol: F) -> Result<(Parts<S, F>, Members), NetError> {
        let (me, n, own) = (self.place(&self.members).unwrap_or(Pid::new(0)), self.members.list.len(), self.own.identity());
        if self.standing == Standing::Learner {
            let mut replica = Replica::restarted(me, n, new_number(), machine).in_epoch(&self.members);
            replica.hold(true);
            return Ok(((replica, None, protocol), self.members.clone()));
        }
        let (mut disk, replica) = server::open(me, n, new_number(), (own, config.storage.as_deref()), machine)?;
        let has_past = !replica.members().list.is_empty();
        let (mut replica, members) = replica.rejoin(&self.members, own);
        if self.standing == Standing::Joined && !has_past {
            replica.begin_log(Incarnations::default());
        }
        if let Some(disk) = &mut disk {
            disk.begin(&mut replica)?;
        }
        Ok(((replica, disk, protocol), members))
    }

    fn directory(&self, config: &Config) -> Result<Directory, NetError> {
        let mut directory = Directory::open(config.storage.as_deref(), self.given.clone())?;
        self.reported.iter().chain([&self.own]).for_each(|location| _ = directory.learn(location));
        // A replica starts on a full disk, too.
        if let Err(error) = directory.store() {
            (config.on_event)(&Event::warn("address").with("why", error));
        }
        Ok(directory)
    }

    /// Runs one server after the other, until the replica is removed or asked to end.
    pub(crate) async fn run<S: StateMachine, F: Protocol>(
        &self,
        scheduler: &Scheduler,
        config: &Config,
        machine: S,
        protocol: F,
    ) -> Result<Served, NetError> {
        let (mut parts, mut members) = self.open(config, machine, protocol)?;
        let mut me = self.place(&members).ok_or_else(|| problem(self.own.name(), "this replica was removed from the cluster"))?;
        let mut directory = self.directory(config)?;
        loop {
            members.list.extend((self.standing == Standing::Learner).then(|| self.own.member(0)));
            let mut cluster = cluster(config, &members)?;
            let mut server = Server::new(me, members, config, directory, parts);
            cluster.endpoints = server.peer_endpoints();
            let served = server.serve(scheduler, &cluster).await?;
            let ((replica, disk, protocol), learned) = server.into_parts();
            if !replica.has_left_epoch() {
                return Ok(served);
            }
            members = replica.members().clone();
            let event = Event::info("members").with("slot", replica.applied());
            (config.on_event)(&event.with("epoch", members.epoch).with("replicas", members.list.len()));
            let Some(next) = self.place(&members) else { return Ok(served) };
            (me, directory, parts) = (next, learned, (replica.next_epoch(next, new_number()), disk, protocol));
        }
    }
}

fn cluster(config: &Config, members: &Members) -> Result<Cluster, NetError> {
    let mut cluster = Cluster::parse("set-up", &members.cluster_file(config.timeout))?;
    if let Some(folder) = &config.certificates {
        (cluster.transport, cluster.certificates) = (TransportKind::Tls, folder.clone());
        cluster.holders = members.list.iter().map(|member| holder(member.peer)).collect();
    }
    Ok(cluster)
}
