//! Reports to the operator which peers a process refuses, and why.
//!
//! ```text
//!   frame of another world ──► has it a greeting? ──► what differs: cluster, algorithm, version, size, parameters
//!                                    └─► no: the peer is told who speaks here, so that it says who it is; after a second it is told of anyway
//! ```
//!
//! Each peer is reported once per reason, for a limited number of reasons, so invalid traffic
//! cannot flood the log. A service whose members change can exempt the frames that it
//! [expects](crate::Service::expects), and the refusals that do not
//! [last](crate::Extensions::change_period).

use crate::Endpoint;
use crate::clock::now;
use heardof_core::Pid;
use heardof_core::process::Process;
use heardof_core::trace::algorithm_name;
use heardof_core::value::{decode_all, encoded};
use heardof_node::wire::{self, Header, VERSION};
use std::collections::VecDeque;
use std::fmt;
use std::net::SocketAddr;
use std::time::{Duration, Instant};

/// How many reasons are reported for each peer, and for all unknown senders together.
pub(crate) const REASONS: usize = 8;

/// How long a refused peer has to send its greeting, and the interval between hellos to it.
pub(crate) const GREETING: Duration = Duration::from_secs(1);

/// How many characters of a text of another process are shown.
const SHOWN: usize = 100;

/// A peer that this process refuses.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Refused {
    /// Its id; `None` if it has not identified itself as a process of the cluster.
    pub peer: Option<Pid>,
    /// Where it is.
    pub address: SocketAddr,
    /// Why it is refused.
    pub why: Why,
}

/// Why a peer is refused. Strings from the peer are cut to 100 characters.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum Why {
    /// Its frames have another version.
    Version {
        /// Which.
        found: u8,
    },
    /// It runs a release before 0.1.7.
    EarlierRelease,
    /// It belongs to another cluster.
    Cluster {
        /// The cluster of this process.
        expected: String,
        /// The cluster of the peer.
        found: String,
    },
    /// It runs another algorithm.
    Algorithm {
        /// What runs here.
        expected: String,
        /// What runs there.
        found: String,
    },
    /// It runs another version of the algorithm.
    Fingerprint {
        /// The algorithm.
        algorithm: String,
        /// The fingerprint of this process.
        expected: u64,
        /// The fingerprint of the peer.
        found: u64,
    },
    /// Its cluster file has another number of processes.
    Size {
        /// How many there are here.
        expected: usize,
        /// How many there are there.
        found: usize,
    },
    /// It runs the algorithm with other parameters.
    Parameters {
        /// The parameters of this process.
        expected: String,
        /// The parameters of the peer.
        found: String,
    },
    /// Its cluster or fingerprint differs, and no greeting explains how.
    Unknown,
    /// It claims to be another process.
    Claims {
        /// The claimed id.
        claims: Pid,
    },
    /// Its bytes are not valid frames.
    NoFrames,
    /// No process of the cluster has its address.
    Stranger,
    /// Its certificate, or how it uses it, is not accepted.
    Certificate {
        /// By TLS, for this reason.
        why: String,
    },
    /// Its certificate is valid, but not for the expected process.
    Holder {
        /// The names that were expected and found.
        why: String,
    },
    /// It does not accept the certificate of this process.
    RefusesUs {
        /// The reason, from its TLS alert.
        why: String,
    },
}

impl Refused {
    /// Strangers have as many ports as they like.
    fn repeats(&self, other: &Refused) -> bool {
        self.peer == other.peer
            && self.why == other.why
            && (self.peer.is_some() || self.address.ip() == other.address.ip())
    }
}

impl fmt::Display for Refused {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.peer {
            Some(peer) => write!(f, "{peer} at {} ", self.address)?,
            None => write!(f, "a sender at {} ", self.address)?,
        }
        self.why.fmt(f)
    }
}

impl Why {
    /// Whether a change of the members or of their addresses can cause it.
    fn may_pass(&self) -> bool {
        matches!(self, Why::Claims { .. } | Why::Holder { .. } | Why::RefusesUs { .. })
    }
}

/// A predicate, whose subject is the peer.
impl fmt::Display for Why {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Why::Version { found } => write!(
                f,
                "speaks another version of the protocol: expected {VERSION}, found {found}"
            ),
            Why::EarlierRelease => f.write_str(
                "runs a release before 0.1.7: upgrade the cluster to 0.1.7 first, or stop all \
                 processes and start them with this release",
            ),
            Why::Cluster { expected, found } => {
                write!(f, "belongs to another cluster: expected {expected:?}, found {found:?}")
            }
            Why::Algorithm { expected, found } => {
                write!(f, "runs another algorithm: expected {expected}, found {found}")
            }
            Why::Fingerprint { algorithm, expected, found } => {
                write!(
                    f,
                    "runs another version of {algorithm}: expected fingerprint {expected:016x}, \
                     found {found:016x}"
                )
            }
            Why::Size { expected, found } => write!(
                f,
                "has a cluster file of another size: expected {expected} processes, found {found}"
            ),
            Why::Parameters { expected, found } => {
                write!(f, "runs with other parameters: expected {expected}, found {found}")
            }
            Why::Unknown => f.write_str(
                "differs in algorithm, version, cluster or parameters; it has not reported which",
            ),
            Why::Claims { claims } => write!(f, "claims to be {claims}"),
            Why::NoFrames => f.write_str("sends no valid frames: does it use another transport?"),
            Why::Stranger => f.write_str("is unknown: expected an address of the cluster file"),
            Why::Certificate { why } | Why::Holder { why } => write!(f, "is refused: {why}"),
            Why::RefusesUs { why } => write!(f, "refuses the certificate of this process: {why}"),
        }
    }
}

/// What a process says of itself when it says hello.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) struct Greeting {
    cluster: String,
    algorithm: String,
    pub(crate) fingerprint: u64,
    n: usize,
    parameters: String,
}

impl Greeting {
    pub(crate) fn of<P: Process>(
        cluster: &str,
        fingerprint: u64,
        n: usize,
        parameters: &str,
    ) -> Greeting {
        Greeting {
            cluster: shown(cluster),
            algorithm: algorithm_name::<P>(),
            fingerprint,
            n,
            parameters: shown(parameters),
        }
    }

    pub(crate) fn bytes(&self) -> Vec<u8> {
        encoded(&(
            self.cluster.clone(),
            self.algorithm.clone(),
            self.fingerprint,
            self.n,
            self.parameters.clone(),
        ))
    }

    fn read(bytes: &[u8]) -> Option<Greeting> {
        let (cluster, algorithm, fingerprint, n, parameters): (String, String, u64, usize, String) =
            decode_all(bytes).ok()?;
        Some(Greeting {
            cluster: shown(&cluster),
            algorithm: shown(&algorithm),
            fingerprint,
            n,
            parameters: shown(&parameters),
        })
    }

    /// What makes `theirs` another world.
    fn differs(&self, theirs: Greeting) -> Why {
        let Greeting { cluster, algorithm, fingerprint, n, parameters } = self.clone();
        if cluster != theirs.cluster {
            Why::Cluster { expected: cluster, found: theirs.cluster }
        } else if algorithm != theirs.algorithm {
            Why::Algorithm { expected: algorithm, found: theirs.algorithm }
        } else if fingerprint != theirs.fingerprint {
            Why::Fingerprint { algorithm, expected: fingerprint, found: theirs.fingerprint }
        } else if n != theirs.n {
            Why::Size { expected: n, found: theirs.n }
        } else if parameters != theirs.parameters {
            Why::Parameters { expected: parameters, found: theirs.parameters }
        } else {
            Why::Unknown
        }
    }
}

/// A text of another process may be long, and do things to a terminal.
fn shown(text: &str) -> String {
    text.chars().map(|c| if c.is_control() { '\u{fffd}' } else { c }).take(SHOWN).collect()
}

/// What is known of a peer whose frames are refused.
#[derive(Debug, Default)]
struct Peer {
    /// Version, cluster and fingerprint of its frames, and whether it was told of them.
    worlds: Vec<((u8, u64, u64), bool)>,
    /// When it was first refused, and when the next hello to it is due.
    since: Option<(Instant, Instant)>,
}

/// What a frame shows about its sender.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Origin {
    /// The node has accepted the frame.
    Peer,
    /// The frame is intact, and has the name of another cluster.
    OtherCluster,
    /// Nothing. A hello keeps the configured name after its cluster is renamed, so a renamed node
    /// refuses those of its peers, too.
    Unknown,
}

/// The process at the other end of a link.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub struct Remote {
    /// Its id.
    pub process: Pid,
    /// Tells it from other processes with that id; `None` over UDP.
    pub run: Option<u64>,
}

impl Remote {
    /// That run of that process.
    pub fn new(process: Pid, run: Option<u64>) -> Remote {
        Remote { process, run }
    }
}

/// Takes the frames of a transport, and decides with whom that stays connected.
pub(crate) trait Receiver {
    /// `None` if the sender is not admitted, which ends its connection.
    fn frame(&mut self, from: Remote, bytes: &[u8]) -> Option<Origin>;
    fn admits(&self, remote: Remote) -> bool;
    /// Whether it is no news that this frame is refused.
    fn expects(&self, _frame: &[u8]) -> bool {
        false
    }
}

/// All refused senders.
pub(crate) struct Refusals {
    header: Header,
    greeting: Greeting,
    addresses: Vec<SocketAddr>,
    endpoints: Vec<Endpoint>,
    peers: Vec<Peer>,
    /// For how long a refusal that [may pass](Why::may_pass) has to recur.
    change_period: Duration,
    /// Those that have not lasted so long, with their first and last times.
    recent: Vec<(Refused, Instant, Instant)>,
    told: Vec<Refused>,
    news: VecDeque<Refused>,
    /// The peers to which a hello is due.
    greet: Vec<Pid>,
}

impl Refusals {
    pub(crate) fn new(header: Header, greeting: Greeting, addresses: &[SocketAddr]) -> Refusals {
        let peers = addresses.iter().map(|_| Peer::default()).collect();
        Refusals {
            header,
            greeting,
            addresses: addresses.to_vec(),
            endpoints: vec![],
            peers,
            change_period: Duration::ZERO,
            recent: vec![],
            told: vec![],
            news: VecDeque::new(),
            greet: vec![],
        }
    }

    /// Reports the peers that have host names at the addresses of these names.
    pub(crate) fn with_endpoints(self, endpoints: &[Endpoint]) -> Refusals {
        Refusals { endpoints: endpoints.to_vec(), ..self }
    }

    /// The next refusal to report.
    pub(crate) fn next(&mut self) -> Option<Refused> {
        self.news.pop_front()
    }

    /// Takes the peers to which a hello is due.
    pub(crate) fn greet(&mut self) -> Vec<Pid> {
        std::mem::take(&mut self.greet)
    }

    pub(crate) fn set_change_period(&mut self, period: Duration) {
        self.change_period = period;
    }

    /// Whether this refusal has recurred for the change period, without a pause of that length.
    fn has_lasted(&mut self, refused: &Refused, now: Instant) -> bool {
        let period = self.change_period;
        self.recent.retain(|(_, _, last)| now - *last < period);
        match self.recent.iter_mut().find(|(other, ..)| other.repeats(refused)) {
            Some((_, first, last)) => {
                *last = now;
                now - *first >= period
            }
            None => {
                if self.recent.len() < REASONS * self.peers.len() {
                    self.recent.push((refused.clone(), now, now));
                }
                period.is_zero()
            }
        }
    }

    /// Queues a refusal for reporting, unless it is known, may pass, or exceeds the limit.
    pub(crate) fn tell(&mut self, refused: Refused) {
        if refused.why.may_pass() && !self.has_lasted(&refused, now()) {
            return;
        }

        let is_known = self.told.iter().any(|other| other.repeats(&refused));
        if !is_known
            && self.told.iter().filter(|other| other.peer == refused.peer).count() < REASONS
        {
            self.told.push(refused.clone());
            self.news.push_back(refused);
        }
    }

    /// The origin of a frame that the node has refused.
    #[cold]
    pub(crate) fn origin(&self, bytes: &[u8]) -> Origin {
        match wire::decode(bytes) {
            Ok(frame) if frame.header.cluster != self.header.cluster => Origin::OtherCluster,
            _ => Origin::Unknown,
        }
    }

    /// The node has not taken this frame.
    #[cold]
    pub(crate) fn frame(&mut self, from: Pid, bytes: &[u8]) {
        let (Some(names), Some(peer)) = (wire::names(bytes), self.peers.get_mut(from.index()))
        else {
            return;
        };
        if names == (VERSION, self.header.cluster, self.header.fingerprint) {
            // The frame is damaged, or names the wrong sender.
            if let Ok(frame) = wire::decode(bytes)
                && frame.header.sender != from
            {
                self.refuse(from, Why::Claims { claims: frame.header.sender });
            }
            return;
        }
        let known = peer.worlds.iter().position(|(known, _)| *known == names);
        if known.map_or(peer.worlds.len() == REASONS, |k| peer.worlds[k].1) {
            return;
        }
        let why = match wire::decode(bytes) {
            Err(wire::WireError::Version { found }) => Some(Why::Version { found }),
            Err(_) => return,
            Ok(frame) => Greeting::read(frame.greeting).map(|theirs| self.greeting.differs(theirs)),
        };
        let now = now();
        let (since, greet_at) = peer.since.get_or_insert((now, now));
        if now >= *greet_at {
            *greet_at = now + GREETING;
            self.greet.push(from);
        }
        let why = why.or((now >= *since + GREETING).then_some(Why::Unknown));
        match known {
            Some(k) => peer.worlds[k].1 = why.is_some(),
            None => peer.worlds.push((names, why.is_some())),
        }
        if let Some(why) = why {
            self.refuse(from, why);
        }
    }

    fn refuse(&mut self, peer: Pid, why: Why) {
        let listed = self.addresses[peer.index()];
        let named = self.endpoints.get(peer.index()).filter(|_| listed.ip().is_unspecified());
        let address = named.and_then(Endpoint::resolved).unwrap_or(listed);
        self.tell(Refused { peer: Some(peer), address, why });
    }
}

/// How many refusals are reported in one turn.
const REFUSED: usize = 16;

/// Network problems that do not stop the process.
#[derive(Debug, Default)]
pub(crate) struct Losses {
    /// Frames dropped because too much waits.
    pub(crate) overflow: u64,
    /// Datagrams and connections refused as not coming from the cluster.
    pub(crate) strangers: u64,
    /// The refusals since the host last drained this list.
    pub(crate) refused: Vec<Refused>,
}

impl Losses {
    /// A datagram or a connection is of no use.
    #[cold]
    pub(crate) fn refuse(&mut self, peer: Option<Pid>, address: SocketAddr, why: Why) {
        self.strangers += 1;
        if self.refused.len() < REFUSED {
            self.refused.push(Refused { peer, address, why });
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn address(port: u16) -> SocketAddr {
        SocketAddr::from(([127, 0, 0, 1], port))
    }

    fn ours() -> Greeting {
        Greeting {
            cluster: "demo".into(),
            algorithm: "paxos".into(),
            fingerprint: 1,
            n: 3,
            parameters: "()".into(),
        }
    }

    fn header(fingerprint: u64, sender: usize) -> Header {
        Header { cluster: 7, fingerprint, sender: Pid::new(sender) }
    }

    fn refusals() -> Refusals {
        Refusals::new(header(1, 0), ours(), &[7000, 7001, 7002].map(address))
    }

    fn lines(refusals: &mut Refusals) -> Vec<String> {
        std::iter::from_fn(|| refusals.next()).map(|refused| refused.to_string()).collect()
    }

    #[test]
    fn what_differs_is_named_once() {
        let mut refusals = refusals();
        let other = |change: fn(&mut Greeting)| {
            let mut greeting = ours();
            change(&mut greeting);
            greeting
        };
        let cases: [(Greeting, &str); 6] = [
            (
                other(|g| g.cluster = "prod\u{1b}[2J".into()),
                "belongs to another cluster: expected \"demo\", found \"prod\u{fffd}[2J\"",
            ),
            (
                other(|g| g.algorithm = "ben_or".into()),
                "runs another algorithm: expected paxos, found ben_or",
            ),
            (
                other(|g| g.fingerprint = 0x89ab),
                "runs another version of paxos: expected fingerprint 0000000000000001, found \
                 00000000000089ab",
            ),
            (
                other(|g| g.n = 5),
                "has a cluster file of another size: expected 3 processes, found 5",
            ),
            (
                other(|g| g.parameters = "f".repeat(999)),
                "runs with other parameters: expected (), found ffffff",
            ),
            (
                ours(),
                "differs in algorithm, version, cluster or parameters; it has not reported which",
            ),
        ];
        for (k, (theirs, expected)) in cases.iter().enumerate() {
            let hello = wire::hello(&header(100 + k as u64, 2), &theirs.bytes());
            (0..3).for_each(|_| refusals.frame(Pid::new(2), &hello));
            let lines = lines(&mut refusals);
            assert!(
                lines.len() == 1
                    && lines[0].starts_with(&format!("p2 at 127.0.0.1:7002 {expected}")),
                "{lines:?}"
            );
            assert!(lines[0].len() < 300);
        }
        assert_eq!(refusals.greet(), [Pid::new(2)], "once a second");
        assert_eq!(refusals.greet(), []);
    }

    #[test]
    fn who_does_not_say_what_it_runs_has_a_second_to_do_so() {
        let (mut refusals, p1) = (refusals(), Pid::new(1));
        let silent = wire::frame(&header(5, 1), &[]);
        refusals.frame(p1, &silent);
        assert_eq!((refusals.greet(), lines(&mut refusals)), (vec![p1], vec![]));
        refusals.peers[1].since =
            refusals.peers[1].since.map(|(since, next)| (since - GREETING, next - GREETING));
        (0..3).for_each(|_| refusals.frame(p1, &silent));
        assert_eq!((refusals.greet(), lines(&mut refusals).len()), (vec![p1], 1));
    }

    #[test]
    fn other_versions_names_and_strangers() {
        let (mut refusals, p1) = (refusals(), Pid::new(1));
        let mut old = wire::frame(&header(1, 1), &[]);
        old[4] = VERSION - 1;
        refusals.frame(p1, &old);
        refusals.frame(p1, &wire::frame(&header(1, 2), &[]));
        let mut damaged = wire::frame(&header(1, 1), &[]);
        damaged[20] ^= 1;
        refusals.frame(p1, &damaged);
        refusals.frame(p1, b"GET / HTTP/1.1");
        for port in 0..9 {
            refusals.tell(Refused { peer: None, address: address(port), why: Why::Stranger });
        }
        let expected = [
            format!(
                "p1 at 127.0.0.1:7001 speaks another version of the protocol: expected {VERSION}, \
                 found {}",
                VERSION - 1
            ),
            "p1 at 127.0.0.1:7001 claims to be p2".to_string(),
            "a sender at 127.0.0.1:0 is unknown: expected an address of the cluster file"
                .to_string(),
        ];
        assert_eq!(lines(&mut refusals), expected);
    }

    #[test]
    fn a_wrong_position_counts_only_if_it_lasts() {
        let mut refusals = refusals();
        refusals.set_change_period(Duration::from_secs(5));
        let why = Why::Claims { claims: Pid::new(3) };
        let start = now();

        for (second, has_lasted) in [(0, false), (4, false), (9, false), (13, false), (14, true)] {
            let refused = Refused { peer: None, address: address(second), why: why.clone() };
            let at = start + Duration::from_secs(second.into());
            assert_eq!(refusals.has_lasted(&refused, at), has_lasted, "at {second} s");
        }
    }

    #[test]
    fn garbage_makes_no_flood() {
        let mut refusals = refusals();
        for k in 0..10_000 {
            refusals.frame(
                Pid::new(1),
                &wire::hello(&header(1000 + k, 1), &Greeting { fingerprint: k, ..ours() }.bytes()),
            );
            let address = SocketAddr::from(([10, 0, (k >> 8) as u8, k as u8], 1));
            refusals.tell(Refused { peer: None, address, why: Why::Stranger });
        }
        assert_eq!(
            (lines(&mut refusals).len(), refusals.peers[1].worlds.len()),
            (2 * REASONS, REASONS)
        );
    }
}
