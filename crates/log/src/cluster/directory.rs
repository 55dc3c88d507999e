//! The addresses of the replicas. The log decides the [`Members`](crate::Members) but not their
//! addresses, so a replica can move without a majority.
//!
//! A replica knows addresses from its configuration and from heartbeats. It keeps both in the file
//! `addresses` of its folder:
//!
//! ```text
//!   addresses 1
//!   given a=10.0.0.1:7100 10.0.0.1:6380     the configuration of the last start
//!   known a=10.0.0.9:7100 10.0.0.9:6380     counts until the configuration of this replica's entry changes
//! ```

use crate::Member;
use crate::platform::fs::FileSystem;
use heardof_core::Pid;
use heardof_core::value::digest_bytes;
use heardof_net::{Address, Endpoint, NetError};
use heardof_node::storage::Owner;
use std::collections::BTreeMap;
use std::fmt;
use std::io;
use std::net::{IpAddr, Ipv6Addr, SocketAddr};
use std::path::{Path, PathBuf};
use std::sync::Arc;

const FORMAT: &str = "addresses 1";
/// The upper half of the identities of names: the prefix that is reserved for discarded traffic
/// (RFC 6666).
const NAMED: u128 = 0x0100 << 48;

/// A replica and its addresses.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Location {
    /// Its name, which stays when it moves. `None`: its peer address is its name.
    pub name: Option<String>,
    /// Where it votes with the other replicas.
    pub peers: Address,
    /// Where it accepts clients, and requests of other replicas.
    pub clients: Address,
}

/// The identifier of the named replica in [`Member::peer`], in its folder and in its certificate.
/// These hold a socket address, so any other name is mapped to an address that no machine has.
pub fn identity(name: &str) -> SocketAddr {
    let digest = digest_bytes(name.to_ascii_lowercase().as_bytes());
    name.parse().unwrap_or_else(|_| (Ipv6Addr::from(NAMED << 64 | u128::from(digest)), 1).into())
}

impl Location {
    /// Reads `NAME=ADDRESS` or `ADDRESS`, and the client address.
    ///
    /// # Errors
    /// A message, if the name or an address is invalid.
    pub fn parse(peers: &str, clients: &str) -> Result<Location, String> {
        let (name, peers) = peers
            .split_once('=')
            .map_or((None, peers), |(name, peers)| (Some(name.to_string()), peers));
        let location = Location { name, peers: peers.parse()?, clients: clients.parse()? };
        location.check().map(|()| location)
    }

    pub(crate) fn check(&self) -> Result<(), String> {
        let is_name = |name: &str| {
            (1..=512).contains(&name.len())
                && name.bytes().all(|c| c.is_ascii_alphanumeric() || b"-._:/[]%@".contains(&c))
        };
        match &self.name {
            Some(name) if !is_name(name) => Err(format!(
                "{name:?}: expected a name of letters, digits and dashes, or an earlier address"
            )),
            _ => Ok(()),
        }
    }

    /// Its name, or its peer address if it has none.
    pub fn name(&self) -> String {
        self.name.clone().unwrap_or_else(|| self.peers.to_string())
    }

    /// The [`identity`] of its name.
    pub fn identity(&self) -> SocketAddr {
        identity(&self.name())
    }

    /// The names in its certificate: its identity, and the hosts to which clients connect.
    pub fn certificate_names(&self) -> Vec<String> {
        let mut names = vec![
            // The replica `p0@demo` is a process of a cluster file.
            match self.name.as_ref().and_then(|name| name.split_once('@')) {
                Some((process, cluster)) => format!("{process}.{cluster}"),
                None => holder(self.identity()),
            },
            self.clients.host(),
            self.peers.host(),
            "localhost".into(),
        ];
        names.dedup();
        names
    }

    pub(crate) fn member(&self, life: u64) -> Member {
        Member {
            peer: self.identity(),
            door: self.clients.plain().unwrap_or_else(|| self.identity()),
            life,
        }
    }

    /// The owner of its files. The identity of a replica stays the same, whereas its process id
    /// changes with the members.
    pub(crate) fn owner(&self) -> Owner {
        Owner {
            cluster: digest_bytes(self.identity().to_string().as_bytes()),
            fingerprint: crate::fingerprint(),
            process: Pid::new(0),
        }
    }

    /// A replica without a name, at these IP addresses.
    pub fn plain(peers: SocketAddr, clients: SocketAddr) -> Location {
        Location { name: None, peers: peers.into(), clients: clients.into() }
    }

    /// Where a member is that has never moved, if the log contains that.
    pub(crate) fn of(member: &Member) -> Option<Location> {
        let is_named = |address: SocketAddr| matches!(address.ip(), IpAddr::V6(ip) if ip.to_bits() >> 64 == NAMED);
        (!is_named(member.peer) && !is_named(member.door))
            .then(|| Location::plain(member.peer, member.door))
    }

    /// Whether its [`Member`] contains all of it.
    fn is_plain(&self) -> bool {
        self.name.is_none() && self.peers.plain().is_some() && self.clients.plain().is_some()
    }
}

impl fmt::Display for Location {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.name.iter().try_for_each(|name| write!(f, "{name}="))?;
        write!(f, "{} {}", self.peers, self.clients)
    }
}

/// The name by which a certificate proves an identity.
pub(crate) fn holder(identity: SocketAddr) -> String {
    format!(
        "replica-{}.heardof-store",
        identity.to_string().replace(['.', ':'], "-").replace(['[', ']'], "")
    )
}

/// The identity whose [`holder`] has this name.
pub(crate) fn identity_of_holder(name: &str) -> Option<SocketAddr> {
    let address = name.strip_prefix("replica-")?.strip_suffix(".heardof-store")?;
    let (host, port) = address.rsplit_once('-')?;

    let dotted = host.replace('-', ".");
    let forms = [
        format!("{dotted}:{port}"),
        format!("[{}]:{port}", dotted.replacen("..ffff.", "::ffff:", 1)),
        format!("[{}]:{port}", host.replace('-', ":")),
    ];
    forms.iter().find_map(|form| form.parse().ok())
}

/// The locations that do not follow from the members.
#[derive(Default)]
pub(crate) struct Directory {
    known: BTreeMap<SocketAddr, Location>,
    /// What was known before this start.
    earlier: BTreeMap<SocketAddr, Location>,
    is_storing_suspended: bool,
    given: Vec<Location>,
    /// The client address that this replica was told to join.
    contact: Option<Address>,
    file: Option<(Arc<dyn FileSystem>, PathBuf)>,
}

/// Where the connections to a replica go.
#[derive(Default)]
pub(crate) struct Endpoints {
    pub(crate) peers: Endpoint,
    pub(crate) clients: Endpoint,
}

impl Endpoints {
    pub(crate) fn set(&self, location: &Location) {
        self.peers.set(&location.peers);
        self.clients.set(&location.clients);
    }
}

impl Directory {
    /// What the folder has stored, and what is new in the configuration.
    pub(crate) fn open(
        files: &Arc<dyn FileSystem>,
        folder: Option<&Path>,
        given: Vec<Location>,
    ) -> Result<Directory, NetError> {
        let mut directory = Directory::default();
        if let Some(path) = folder.map(|folder| folder.join("addresses")) {
            let wrong = || {
                io::Error::other(format!(
                    "expected the format `{FORMAT}`; delete this file to use the configured \
                     addresses"
                ))
            };
            let parse = |bytes: Vec<u8>| {
                directory.read(&encoding_rs::UTF_8.decode(&bytes).0).ok_or_else(wrong)
            };
            let read = files.read(&path).and_then(|bytes| bytes.map_or(Ok(()), parse));
            read.map_err(|error| NetError::File { path: path.clone(), error })?;
            directory.file = Some((files.clone(), path));
            directory.earlier = directory.known.clone();
        }
        let before = std::mem::replace(&mut directory.given, given.clone());
        given
            .iter()
            .filter(|location| !before.contains(location))
            .for_each(|location| _ = directory.learn(location));
        Ok(directory)
    }

    fn read(&mut self, text: &str) -> Option<()> {
        let mut lines = text.lines();
        lines.next().filter(|line| *line == FORMAT)?;
        for line in lines {
            let [kind, peers, clients] = line.split(' ').collect::<Vec<_>>()[..] else {
                return None;
            };
            let location = Location::parse(peers, clients).ok()?;
            match kind {
                "given" => self.given.push(location),
                "known" => _ = self.known.insert(location.identity(), location),
                _ => return None,
            }
        }
        Some(())
    }

    /// Writes the file, if there is anything to remember.
    pub(crate) fn store(&self) -> io::Result<()> {
        let is_due = !self.known.is_empty() && !self.is_storing_suspended;
        let Some((files, path)) = self.file.as_ref().filter(|_| is_due) else { return Ok(()) };
        let given = self.given.iter().map(|location| format!("given {location}\n"));
        let known = self.known.values().map(|location| format!("known {location}\n"));
        files.replace(
            path,
            format!("{FORMAT}\n{}", given.chain(known).collect::<String>()).as_bytes(),
        )
    }

    /// The file keeps the addresses from before this start.
    pub(crate) fn suspend_storing(&mut self) {
        self.is_storing_suspended = true;
    }

    /// Returns whether storing was suspended.
    pub(crate) fn resume_storing(&mut self) -> bool {
        std::mem::take(&mut self.is_storing_suspended)
    }

    /// Whether a member has another peer address than before this start.
    pub(crate) fn has_moved(&self, member: &Member) -> bool {
        let earlier = self.earlier.get(&member.peer).cloned().or_else(|| Location::of(member));
        earlier.zip(self.locate(member)).is_some_and(|(earlier, now)| earlier.peers != now.peers)
    }

    pub(crate) fn set_contact(&mut self, contact: Address) {
        self.contact = Some(contact);
    }

    pub(crate) fn contact(&self) -> Option<&Address> {
        self.contact.as_ref()
    }

    /// The locations in the configuration.
    pub(crate) fn given(&self) -> &[Location] {
        &self.given
    }

    pub(crate) fn locations(&self) -> impl Iterator<Item = &Location> {
        self.known.values()
    }

    pub(crate) fn locate(&self, member: &Member) -> Option<Location> {
        self.known.get(&member.peer).cloned().or_else(|| Location::of(member))
    }

    pub(crate) fn name(&self, member: &Member) -> String {
        self.locate(member).map_or_else(|| member.peer.to_string(), |location| location.name())
    }

    /// Returns whether that is new. A plain location counts only where a replica has moved back:
    /// behind proxies each replica has its own list.
    pub(crate) fn learn(&mut self, location: &Location) -> bool {
        let is_new = self
            .known
            .get(&location.identity())
            .map_or(!location.is_plain(), |known| known != location);
        if is_new {
            self.known.insert(location.identity(), location.clone());
        }
        is_new
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_certificate_leads_back_to_its_identity() {
        for name in
            ["a", "DB-One.example", "10.0.0.7:1", "[::1]:2", "[fd00::]:3", "[::ffff:1.2.3.4]:5"]
        {
            assert_eq!(identity_of_holder(&holder(identity(name))), Some(identity(name)), "{name}");
        }
    }

    #[test]
    fn a_learned_address_counts_until_the_configuration_changes() {
        let folder = std::env::temp_dir().join(format!("heardof-directory-{}", std::process::id()));
        std::fs::create_dir_all(&folder).expect("there is room");
        let files = crate::platform::environment::Environment::os().files;
        let at = |host: &str| {
            Location::parse(&format!("a={host}:1"), &format!("{host}:2")).expect("addresses")
        };
        // One start after the other: what is configured, what counts, and what a heartbeat brings.
        for (given, expected, learned) in
            [("one", "one", "two"), ("one", "two", "two"), ("three", "three", "three")]
        {
            let mut directory =
                Directory::open(&files, Some(&folder), vec![at(given)]).expect("its own file");
            assert_eq!(directory.locate(&at("any").member(0)), Some(at(expected)));
            assert_eq!(directory.learn(&at(learned)), learned != expected);
            directory.store().expect("there is room");
        }
        std::fs::write(folder.join("addresses"), "addresses 2\n").expect("there is room");
        assert!(
            Directory::open(&files, Some(&folder), vec![])
                .is_err_and(|error| error.to_string().contains(FORMAT))
        );
        std::fs::remove_dir_all(folder).expect("it is there");
    }
}
