//! Where a process listens: `10.0.0.7:7100`, `db1.example:7100`, or `db1.example:7100/orders` on a
//! port that services share.

use crate::clock::now;
use heardof_core::value::digest_bytes;
use std::net::{SocketAddr, ToSocketAddrs};
use std::str::FromStr;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant};
use std::{fmt, io};

/// A host name is looked up at most once in this time.
const LOOK_UP_AGAIN: Duration = Duration::from_millis(100);

/// The first bytes of a connection to a shared port, which select the service.
pub(crate) type Tag = [u8; 8];

/// An IP address or a host name, a port, and the name of a service if the port is shared.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Address {
    host: Host,
    service: Option<String>,
}

#[derive(Clone, PartialEq, Eq, Debug)]
enum Host {
    Ip(SocketAddr),
    Name(String, u16),
}

impl Address {
    /// The socket address, if there is neither a host name nor a service name.
    pub fn plain(&self) -> Option<SocketAddr> {
        if let (Host::Ip(address), None) = (&self.host, &self.service) {
            Some(*address)
        } else {
            None
        }
    }

    /// The IP address or the host name.
    pub fn host(&self) -> String {
        match &self.host {
            Host::Ip(address) => address.ip().to_string(),
            Host::Name(name, _) => name.clone(),
        }
    }

    /// The socket address, with `0.0.0.0` in the place of a host name.
    pub(crate) fn unresolved(&self) -> SocketAddr {
        match self.host {
            Host::Ip(address) => address,
            Host::Name(_, port) => ([0; 4], port).into(),
        }
    }

    /// The name of the service, if the port is shared.
    pub fn service(&self) -> Option<&str> {
        self.service.as_deref()
    }

    /// Whether it is `0.0.0.0` or `::`, at which a process can listen and no other machine can call
    /// it.
    pub fn is_unspecified(&self) -> bool {
        matches!(self.host, Host::Ip(address) if address.ip().is_unspecified())
    }

    /// Whether only this machine can reach it. Any other host name than `localhost` may lead
    /// elsewhere at the next look-up.
    pub fn is_loopback(&self) -> bool {
        match &self.host {
            Host::Ip(address) => address.ip().to_canonical().is_loopback(),
            Host::Name(name, _) => name == "localhost",
        }
    }

    /// Looks the host up, which may block: at least one address, IPv4 first.
    pub(crate) fn resolve(&self) -> io::Result<Vec<SocketAddr>> {
        let (name, port) = match &self.host {
            Host::Ip(address) => return Ok(vec![*address]),
            Host::Name(name, port) => (name.as_str(), *port),
        };
        let mut found: Vec<_> = (name, port)
            .to_socket_addrs()
            .map_err(|error| io::Error::other(format!("{name}: {error}")))?
            .collect();
        found.sort();
        if found.is_empty() {
            Err(io::Error::other(format!("{name} has no IP address")))
        } else {
            Ok(found)
        }
    }

    pub(crate) fn tag(&self) -> Option<Tag> {
        self.service.as_ref().map(|service| digest_bytes(service.as_bytes()).to_le_bytes())
    }
}

impl From<SocketAddr> for Address {
    fn from(address: SocketAddr) -> Address {
        Address { host: Host::Ip(address), service: None }
    }
}

impl FromStr for Address {
    type Err = String;
    fn from_str(text: &str) -> Result<Address, String> {
        let is_name = |name: &str| {
            (1..=253).contains(&name.len())
                && name.bytes().all(|c| c.is_ascii_alphanumeric() || b"-._".contains(&c))
        };
        let (host, service) =
            text.split_once('/').map_or((text, None), |(host, service)| (host, Some(service)));
        let named = || {
            // Digits alone are a mistyped IP address.
            let (name, port) = host
                .rsplit_once(':')
                .filter(|(name, _)| is_name(name) && name.contains(char::is_alphabetic))?;
            Some(Host::Name(name.to_ascii_lowercase(), port.parse().ok()?))
        };
        let host =
            host.parse().ok().map(Host::Ip).or_else(named).filter(|_| service.is_none_or(is_name));
        let host = host.ok_or_else(|| {
            format!("{text}: expected an address such as 127.0.0.1:7100 or db1.example:7100")
        })?;
        Ok(Address { host, service: service.map(String::from) })
    }
}

impl fmt::Display for Address {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match &self.host {
            Host::Ip(address) => write!(f, "{address}")?,
            Host::Name(name, port) => write!(f, "{name}:{port}")?,
        }
        self.service.iter().try_for_each(|service| write!(f, "/{service}"))
    }
}

/// The address of another process, which may be unknown and may change while a node runs. Clones
/// share it.
#[derive(Clone, Debug, Default)]
pub struct Endpoint(Arc<Mutex<Target>>);

#[derive(Debug, Default)]
struct Target {
    address: Option<Address>,
    /// The result of the last look-up that had one.
    resolved: Vec<SocketAddr>,
    /// How many connections were tried. The addresses of a host take turns.
    calls: usize,
    look_up: LookUp,
}

#[derive(Debug, Default)]
enum LookUp {
    #[default]
    Never,
    Running,
    Ended(Instant),
}

impl Endpoint {
    pub(crate) fn at(address: &Address) -> Endpoint {
        let endpoint = Endpoint::default();
        endpoint.set(address);
        endpoint
    }

    fn target(&self) -> MutexGuard<'_, Target> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// The address, if it is known.
    pub fn address(&self) -> Option<Address> {
        self.target().address.clone()
    }

    /// The first result of the last successful look-up of its host name.
    pub(crate) fn resolved(&self) -> Option<SocketAddr> {
        self.target().resolved.first().copied()
    }

    /// New connections go to this address.
    pub fn set(&self, address: &Address) {
        if self.address().as_ref() != Some(address) {
            *self.target() = Target { address: Some(address.clone()), ..Target::default() };
        }
    }

    /// Where the next connection goes, if that is known. Each call starts a look-up of a host name
    /// and uses the result of the last one, so a node never waits for a name server.
    pub(crate) fn next(&self) -> Option<(SocketAddr, Option<Tag>)> {
        self.next_by(Address::resolve)
    }

    fn next_by(
        &self,
        resolve: fn(&Address) -> io::Result<Vec<SocketAddr>>,
    ) -> Option<(SocketAddr, Option<Tag>)> {
        let mut target = self.target();
        let address = target.address.clone()?;
        let tag = address.tag();
        if let Host::Ip(address) = address.host {
            return Some((address, tag));
        }
        let is_due = match target.look_up {
            LookUp::Never => true,
            LookUp::Running => false,
            LookUp::Ended(at) => now() >= at + LOOK_UP_AGAIN,
        };
        let endpoint = self.clone();
        if is_due
            && std::thread::Builder::new()
                .spawn(move || endpoint.looked_up(&address, resolve(&address)))
                .is_ok()
        {
            target.look_up = LookUp::Running;
        }
        let turn = target.calls.checked_rem(target.resolved.len())?;
        target.calls += 1;
        Some((target.resolved[turn], tag))
    }

    fn looked_up(&self, address: &Address, result: io::Result<Vec<SocketAddr>>) {
        let mut target = self.target();
        if target.address.as_ref() == Some(address) {
            target.look_up = LookUp::Ended(now());
            if let Ok(resolved) = result {
                target.resolved = resolved;
            }
        }
    }
}

impl From<SocketAddr> for Endpoint {
    fn from(address: SocketAddr) -> Endpoint {
        Endpoint::at(&address.into())
    }
}

impl PartialEq for Endpoint {
    fn eq(&self, other: &Endpoint) -> bool {
        self.address() == other.address()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn addresses_are_written_as_they_are_read() {
        for text in
            ["127.0.0.1:7100", "[::1]:1", "db-1.example:7100", "db:1/orders", "127.0.0.1:1/a.b"]
        {
            assert_eq!(
                text.parse::<Address>().map(|address| address.to_string()).as_deref(),
                Ok(text)
            );
        }
        for text in [
            "",
            "db",
            ":1",
            "db:",
            "db:70000",
            "127.0.1:1",
            "a b:1",
            "db:1/",
            "db:1/a b",
            "::1:1",
            "http://db:1",
        ] {
            assert!(text.parse::<Address>().is_err(), "{text}");
        }
    }

    #[test]
    fn connections_follow_a_name_to_its_new_address() {
        let (endpoint, address) = (Endpoint::default(), "db:1".parse().expect("an address"));
        assert_eq!(endpoint.next(), None);
        endpoint.set(&address);
        let arrives = |what, resolve, last: u8| {
            let expected = Some((([127, 0, 0, last], 1).into(), None));
            heardof_test_support::wait_until(what, || endpoint.next_by(resolve) == expected);
        };
        arrives("the name is resolved", |_| Ok(vec![([127, 0, 0, 1], 1).into()]), 1);
        arrives("the new address is used", |_| Ok(vec![([127, 0, 0, 2], 1).into()]), 2);
        endpoint.looked_up(&address, Err(io::ErrorKind::TimedOut.into()));
        arrives(
            "the last address is used without a name server",
            |_| Err(io::ErrorKind::TimedOut.into()),
            2,
        );
    }
}
