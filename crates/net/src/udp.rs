//! Frames as UDP datagrams. The source address identifies the sender, because a process sends from
//! its listening socket.

use crate::error::would_block;
use crate::refused::{Losses, Why};
use heardof_core::Pid;
use heardof_node::limits::MAX_FRAME;
use mio::net::UdpSocket;
use mio::{Interest, Registry, Token};
use socket2::SockRef;
use std::collections::BTreeMap;
use std::io;
use std::net::SocketAddr;

/// How many datagrams are taken in one turn; timers and others have their turn, too.
pub(crate) const DATAGRAMS_PER_TURN: usize = 256;
/// The requested size of each socket buffer. A large message travels in bursts of 2 MB, and one lost
/// datagram loses all of it.
const SOCKET_BUFFER: usize = 4 << 20;

pub(crate) struct Udp {
    socket: UdpSocket,
    addresses: Vec<SocketAddr>,
    known: BTreeMap<SocketAddr, Pid>,
    buffer: Vec<u8>,
    /// The last turn ended before the datagrams did.
    more: bool,
}

impl Udp {
    /// Binds the own address.
    pub(crate) fn open(addresses: &[SocketAddr], me: Pid, registry: &Registry) -> io::Result<Udp> {
        let mut socket = UdpSocket::bind(addresses[me.index()])?;
        // The system may grant less, which only loses more datagrams.
        let _ = SockRef::from(&socket).set_recv_buffer_size(SOCKET_BUFFER);
        let _ = SockRef::from(&socket).set_send_buffer_size(SOCKET_BUFFER);

        registry.register(&mut socket, Token(0), Interest::READABLE)?;
        let known = Pid::all(addresses.len()).map(|q| (addresses[q.index()], q)).collect();
        // One byte more than the longest frame, so that a longer datagram is seen to be too long.
        Ok(Udp {
            socket,
            addresses: addresses.to_vec(),
            known,
            buffer: vec![0; MAX_FRAME + 1],
            more: false,
        })
    }

    pub(crate) fn has_more(&self) -> bool {
        self.more
    }

    pub(crate) fn receive(
        &mut self,
        is_ready: bool,
        losses: &mut Losses,
        frame: &mut impl FnMut(Pid, &[u8]),
    ) {
        if !is_ready && !self.more {
            return;
        }
        for _ in 0..DATAGRAMS_PER_TURN {
            match self.socket.recv_from(&mut self.buffer) {
                Ok((length, source)) => match self.known.get(&source) {
                    Some(from) => frame(*from, &self.buffer[..length]),
                    None => losses.refuse(None, source, Why::Stranger),
                },
                Err(error) if would_block(&error) => return self.more = false,
                // Interruptions, and ICMP's word that a peer is not there (yet): silence.
                Err(_) => {}
            }
        }
        self.more = true;
    }

    pub(crate) fn send(&mut self, to: Pid, frame: &[u8], losses: &mut Losses) {
        // A datagram that cannot be sent is a lost one; the rounds know what to do.
        let sent = self.socket.send_to(frame, self.addresses[to.index()]);
        losses.overflow += u64::from(sent.is_err_and(|error| would_block(&error)));
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Linux's default buffer holds three of these datagrams, and its default limit twice as many.
    #[test]
    fn a_burst_waits_for_a_busy_receiver() {
        const BURST: usize = 6;
        let poll = mio::Poll::new().unwrap();
        let addresses = crate::reserve_addresses(1).unwrap().leak();
        let mut udp = Udp::open(&addresses, Pid::new(0), poll.registry()).unwrap();
        for _ in 0..BURST {
            udp.socket.send_to(&vec![0; MAX_FRAME], addresses[0]).unwrap();
        }

        let mut received = 0;
        heardof_test_support::wait_until("the whole burst", || {
            received += usize::from(udp.socket.recv_from(&mut udp.buffer).is_ok());
            received == BURST
        });
    }
}
