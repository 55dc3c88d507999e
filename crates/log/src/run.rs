//! The life of a replica: its start, one server for each epoch, its end.

use crate::{Event, Incarnations, Member, Members, Protocol, Server, StateMachine, admin, new_number, server};
use heardof_core::Pid;
use heardof_net::{Cluster, NetError, Served, TransportKind};
use std::net::SocketAddr;
use std::path::PathBuf;
use std::time::Duration;

/// A replica and the others.
#[derive(Clone, Debug)]
pub struct Setup {
    /// Which of them this is.
    pub me: usize,
    /// Where they speak with each other.
    pub peers: Vec<SocketAddr>,
    /// Where they let clients in.
    pub doors: Vec<SocketAddr>,
    /// How long a silent leader is waited for.
    pub timeout: Duration,
    /// The folder in which this replica keeps what it must not forget. `None`: its memory has to do, and what all lose at once is lost.
    pub storage: Option<PathBuf>,
    /// What replicas say to each other at the clients' addresses, so that no client can pass for one; empty: nothing. Not for the addresses of peers:
    /// nobody else may reach those, unless connections are secured.
    pub secret: String,
    /// The folder with the certificate of this replica, by [`certificate_names`], and that of the authority. All connections are secured then: replicas
    /// show each other their certificates, clients see them and need none.
    pub certificates: Option<PathBuf>,
    /// Whether the replica is to end. It answers what it has taken, and has another one lead before.
    pub ends: fn() -> bool,
    /// Is told what happens.
    pub tell: fn(&Event),
}

impl Setup {
    /// Fifty milliseconds.
    pub const TIMEOUT: Duration = Duration::from_millis(50);

    /// Replica `me` of those that speak with each other at `peers`, and let clients in at `doors`: in memory, in a private network, until it is killed.
    pub fn new(me: usize, peers: Vec<SocketAddr>, doors: Vec<SocketAddr>) -> Setup {
        let (timeout, secret) = (Setup::TIMEOUT, String::new());
        Setup { me, peers, doors, timeout, storage: None, secret, certificates: None, ends: || false, tell: |_| () }
    }

    /// The cluster of these replicas.
    fn cluster(&self, members: &Members) -> Result<Cluster, NetError> {
        let mut cluster = Cluster::parse("set-up", &members.cluster_file(self.timeout))?;
        if let Some(folder) = &self.certificates {
            (cluster.transport, cluster.certificates) = (TransportKind::Tls, folder.clone());
            cluster.holders =
                members.list.iter().flat_map(|member| certificate_names(member.peer, member.door).into_iter().next()).collect();
        }
        Ok(cluster)
    }
}

/// What the certificate of a replica is for. The first name is who it is: its place among the others may change, its address does not. Clients insist on
/// the address at which they have called, or that of this machine.
pub fn certificate_names(peer: SocketAddr, door: SocketAddr) -> Vec<String> {
    let name = peer.to_string().replace(['.', ':'], "-").replace(['[', ']'], "");
    let mut names = vec![format!("replica-{name}.heardof-store"), door.ip().to_string(), peer.ip().to_string(), "localhost".into()];
    names.dedup();
    names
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
    take_part(setup, &Members::first(&setup.peers, &setup.doors), false, (machine, protocol))
}

/// Joins the replicas of which one lets clients in at `door`, and then does the same as [`run`]. `setup` knows of no other replica than this one, and
/// has a disk.
///
/// # Errors
/// As for [`run`]; also if nobody is there, or does not let it in.
pub fn join<S: StateMachine, F: Protocol>(setup: &Setup, door: SocketAddr, machine: S, protocol: F) -> Result<Served, NetError> {
    let own = Member { peer: setup.peers[setup.me], door: setup.doors[setup.me], life: new_number() };
    let access = admin::Access::of(&setup.secret, setup.certificates.as_deref())?;
    let members = admin::join(&access, door, own).map_err(NetError::Network)?;
    take_part(setup, &members, members.list.contains(&own), (machine, protocol))
}

/// `is_new`: it has joined in this life.
fn take_part<S: StateMachine, F: Protocol>(
    setup: &Setup,
    members: &Members,
    is_new: bool,
    (machine, protocol): (S, F),
) -> Result<Served, NetError> {
    let own = setup.peers[setup.me];
    let place = |members: &Members| members.place(own).map(Pid::new);
    let me = place(members).unwrap_or(Pid::new(0));
    let (mut disk, replica) = server::open(me, members.list.len(), new_number(), (own, setup.storage.as_deref()), machine)?;
    let has_past = !replica.members().list.is_empty();
    let (mut replica, mut members) = replica.rejoin(members, own);
    if is_new && !has_past {
        replica.begin_log(Incarnations::default());
    }
    if let Some(disk) = &mut disk {
        disk.begin(&mut replica)?;
    }
    let (mut kept, mut served) = (Some((replica, disk, protocol)), None);
    while let (Some(me), Some((replica, disk, protocol))) = (place(&members), kept.take()) {
        let (ended, (replica, disk, protocol)) = Server::run(&setup.cluster(&members)?, me, (&members, setup), (replica, disk, protocol))?;
        served = Some(ended);
        if !replica.has_left_epoch() {
            break;
        }
        members = replica.members().clone();
        (setup.tell)(
            &Event::info("members").with("slot", replica.applied()).with("epoch", members.epoch).with("replicas", members.list.len()),
        );
        if let Some(me) = place(&members) {
            kept = Some((replica.next_epoch(me, new_number()), disk, protocol));
        }
    }
    served.ok_or_else(|| NetError::Network(std::io::Error::other(format!("{own} has been removed from the replicas"))))
}
