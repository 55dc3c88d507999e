//! Reads the frames of one connection. The first one shows who is at its other end: for example, a
//! call for p1 ends when p2 answers it.

use super::introduction::{Introduction, Opening};
use super::traffic::Traffic;
use super::{LENGTH, READ};
use crate::error::would_block;
use crate::refused::{Losses, Origin, Receiver, Remote, Why};
use crate::stream::{LossTimeout, Stream};
use heardof_core::Pid;
use heardof_node::limits::MAX_FRAME;
use std::io::{self, ErrorKind, Read, Write};
use std::net::SocketAddr;
use std::time::Instant;

/// A connection with a peer, or with a caller that has not identified itself yet.
pub(super) struct Connection {
    pub(super) stream: Stream,
    /// `None` unless this process has called.
    pub(super) loss_timeout: Option<LossTimeout>,
    /// Where the peer is. The system does not tell any more once both sides have ended the
    /// connection.
    pub(super) address: SocketAddr,
    /// The process that was called, or that has called.
    pub(super) with: Option<Pid>,
    /// Who has sent the first frame.
    pub(super) remote: Option<Remote>,
    /// What its last conclusive frame has shown.
    pub(super) origin: Origin,
    /// This process has called.
    pub(super) called: bool,
    /// The beginning of a frame, and since when it is there.
    pub(super) half: Vec<u8>,
    pub(super) since: Instant,
    /// The system takes nothing since then, if so.
    pub(super) blocked: Option<Instant>,
    /// It may have more to read.
    pub(super) more: bool,
    /// The peer has closed it: there is an end to be read.
    pub(super) closed: bool,
    pub(super) traffic: Traffic,
    /// The first bytes of a probe, while its TLS handshake lasts.
    pub(super) unsent: Vec<u8>,
}

/// What reading needs besides the connection.
pub(super) struct Reading<'a> {
    pub(super) buffer: &'a mut [u8],
    pub(super) now: Instant,
    pub(super) n: usize,
    pub(super) opening: &'a Opening,
    pub(super) losses: &'a mut Losses,
}

impl Connection {
    pub(super) fn new(
        stream: Stream,
        address: SocketAddr,
        with: Option<Pid>,
        now: Instant,
    ) -> Connection {
        Connection {
            stream,
            loss_timeout: None,
            address,
            with,
            remote: None,
            origin: Origin::Unknown,
            called: with.is_some(),
            half: vec![],
            since: now,
            blocked: None,
            more: false,
            closed: false,
            traffic: Traffic::default(),
            unsent: vec![],
        }
    }

    /// Hands over the frames that are there; true if there may be more. An error ends the
    /// connection.
    #[inline]
    pub(super) fn read(
        &mut self,
        reading: &mut Reading<'_>,
        receiver: &mut impl Receiver,
    ) -> io::Result<bool> {
        for _ in 0..READ.1 {
            let had = self.half.len();
            reading.buffer[..had].copy_from_slice(&self.half);
            let space = had + READ.0;
            let got = match self.stream.read(&mut reading.buffer[had..space]) {
                Ok(0) => return Err(ErrorKind::UnexpectedEof.into()),
                Ok(got) => got,
                Err(error) if would_block(&error) => return Ok(false),
                Err(error) if error.kind() == ErrorKind::Interrupted => continue,
                Err(error) => return Err(error),
            };
            self.traffic.note_read(got);
            let used = self.frames(had + got, reading, receiver)?;
            // On a narrow link, a frame of a peer may take longer than a stall.
            if used > 0 || had == 0 || self.origin == Origin::Peer {
                self.since = reading.now;
            }
            self.half.clear();
            self.half.extend_from_slice(&reading.buffer[used..had + got]);
            if got < READ.0 && !self.closed {
                // Less than there was room for: that was all. The system tells when there is more.
                return Ok(false);
            }
        }
        Ok(true)
    }

    /// Hands over the frames in the first `filled` bytes of the buffer; how many bytes they took.
    #[inline]
    fn frames(
        &mut self,
        filled: usize,
        reading: &mut Reading<'_>,
        receiver: &mut impl Receiver,
    ) -> io::Result<usize> {
        let mut rest = &reading.buffer[..filled];
        while let Some((length, after)) = rest.split_first_chunk::<LENGTH>() {
            let length = u32::from_le_bytes(*length) as usize;
            if !(1..=MAX_FRAME).contains(&length) {
                if length == 0 && self.remote.is_some() {
                    // A receipt.
                    rest = after;
                    continue;
                }
                return Err(self.refuse(self.with, Why::NoFrames, reading.losses));
            }
            let Some((bytes, after)) = after.split_at_checked(length) else { break };
            rest = after;

            let remote = match self.remote {
                Some(remote) => remote,
                None => match self.identify(
                    bytes,
                    reading.n,
                    reading.opening,
                    reading.losses,
                    receiver,
                )? {
                    // An introduction is not for the node.
                    Remote { run: Some(_), .. } => continue,
                    remote => remote,
                },
            };
            match receiver.frame(remote, bytes) {
                Some(Origin::Unknown) => {}
                Some(origin) => self.origin = origin,
                None => return Err(ErrorKind::ConnectionAborted.into()),
            }
        }
        Ok(filled - rest.len())
    }

    /// Learns from the first frame who is at the other end, and answers an introduction.
    #[cold]
    fn identify(
        &mut self,
        frame: &[u8],
        n: usize,
        opening: &Opening,
        losses: &mut Losses,
        receiver: &impl Receiver,
    ) -> io::Result<Remote> {
        let process = match self.stream.hello(frame, n) {
            Ok(process) if self.with.is_none_or(|called| called == process) => process,
            // The ids of another configuration mean other processes.
            _ if !opening.is_of_cluster(frame) && receiver.expects(frame) => {
                return Err(ErrorKind::ConnectionAborted.into());
            }
            Ok(claims) => return Err(self.refuse(self.with, Why::Claims { claims }, losses)),
            Err((holder, why)) => return Err(self.refuse(self.with.or(holder), why, losses)),
        };

        // The frames of another cluster go to the node, which reports what differs.
        let introduction = Introduction::read(frame);
        if opening.is_of_cluster(frame) {
            let Some(theirs) = introduction else {
                return Err(self.refuse(Some(process), Why::EarlierRelease, losses));
            };
            if !self.called {
                self.begin_with(&opening.introduction(process));
                if theirs.receiver != opening.process() {
                    // Its frames are for another process. The caller reports that.
                    return Err(ErrorKind::ConnectionAborted.into());
                }
            }
        }

        let remote = Remote { process, run: introduction.map(|theirs| theirs.run) };
        self.with = Some(process);
        self.remote = Some(remote);
        Ok(remote)
    }

    /// Sends the first frame, for which a new connection has room.
    pub(super) fn begin_with(&mut self, frame: &[u8]) {
        self.unsent = [&(frame.len() as u32).to_le_bytes()[..], frame].concat();
        self.write_first_frame();
    }

    /// If the write fails, either TLS is not established yet, or the peer is gone and what it has
    /// sent can still be read.
    #[cold]
    pub(super) fn write_first_frame(&mut self) {
        if !self.stream.write_all(&self.unsent).is_err_and(|error| would_block(&error))
            || !self.called
        {
            self.unsent = vec![];
        }
    }

    /// What came is refused, and the connection ends.
    #[cold]
    fn refuse(&self, peer: Option<Pid>, why: Why, losses: &mut Losses) -> io::Error {
        losses.refuse(peer, self.address, why);
        ErrorKind::InvalidData.into()
    }
}
