//! Addresses for clusters on one machine.

use socket2::{Domain, Socket, Type};
use std::io;
use std::net::{Ipv4Addr, SocketAddr, UdpSocket};
use std::ops::Deref;

/// Ports below the ephemeral range. Otherwise an outgoing connection could take a port while its
/// listener restarts, even the connection that is trying to reach that listener.
const PORTS: std::ops::Range<u16> = 10_000..32_000;

/// Loopback addresses that are reserved: as long as this value lives, no other call of
/// [`reserve_addresses`], in any process, returns them. Processes of a cluster can listen at them,
/// over UDP and TCP alike, end, and listen again.
///
/// Only Linux reserves them. On other systems they were free a moment ago, and any process can bind
/// them.
pub struct ReservedAddresses {
    addresses: Vec<SocketAddr>,
    reserved: Vec<Socket>,
}

impl ReservedAddresses {
    /// The addresses, reserved until this process ends.
    pub fn leak(self) -> Vec<SocketAddr> {
        self.reserved.into_iter().for_each(std::mem::forget);
        self.addresses
    }
}

impl Deref for ReservedAddresses {
    type Target = [SocketAddr];
    fn deref(&self) -> &[SocketAddr] {
        &self.addresses
    }
}

/// Reserves `count` random loopback addresses whose ports are free for both UDP and TCP.
///
/// # Errors
/// If too few ports are free.
pub fn reserve_addresses(count: usize) -> io::Result<ReservedAddresses> {
    let start = crate::random_seed() as usize % PORTS.len();
    let ports = (0..PORTS.len())
        .map(|k| PORTS.start + ((start + k) % PORTS.len()) as u16)
        .map(|port| SocketAddr::from((Ipv4Addr::LOCALHOST, port)));
    let (addresses, reserved): (Vec<_>, Vec<_>) =
        ports.filter_map(|address| Some((address, reserve(address).ok()?))).take(count).unzip();
    if addresses.len() < count {
        return Err(io::ErrorKind::AddrInUse.into());
    }
    Ok(ReservedAddresses {
        addresses,
        reserved: if cfg!(target_os = "linux") { reserved } else { vec![] },
    })
}

/// A socket that is bound and never listens. Linux lets a listener bind the same port if both
/// sockets set `SO_REUSEADDR`. This one sets it only after binding, so it never gets a port that is
/// in use or reserved in the same way.
fn reserve(address: SocketAddr) -> io::Result<Socket> {
    let socket = Socket::new(Domain::IPV4, Type::STREAM, None)?;
    socket.bind(&address.into())?;
    socket.set_reuse_address(true)?;
    UdpSocket::bind(address)?;
    Ok(socket)
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::net::TcpListener;

    #[test]
    fn addresses_are_reserved_and_can_be_bound_again_and_again() {
        let addresses = reserve_addresses(5).unwrap();
        for _ in 0..2 {
            let sockets: Vec<_> = addresses
                .iter()
                .map(|a| (UdpSocket::bind(a).unwrap(), TcpListener::bind(a).unwrap()))
                .collect();
            assert_eq!(sockets.len(), 5);
            assert!(TcpListener::bind(addresses[0]).is_err(), "somebody listens there");
        }
        if cfg!(target_os = "linux") {
            assert!(
                addresses.iter().all(|address| reserve(*address).is_err()),
                "nobody else gets them"
            );
            let (first, kept) = (addresses[0], addresses.leak());
            assert!(reserve(first).is_err() && kept.len() == 5, "until the process ends");
        }
    }
}
