//! What the protocol of a client may ask of the replica.

use super::connections::{Connections, Flow};
use super::waiting::Waiting;
use crate::batch::MAX_COMMAND;
use crate::disk::Disk;
use crate::machine::InnerMachine;
use crate::meters::{RequestKind, Stopwatch};
use crate::metrics::Metrics;
use crate::progress::Health;
use crate::replica::Replica;
use crate::server::serving::brake::Brake;
use crate::server::{Figures, ReplicaHandle, Wake};
use heardof_core::Pid;
use heardof_core::value::digest_bytes;
use heardof_net::ClientId;
use std::any::Any;
use std::net::SocketAddr;
use std::time::Duration;

/// The replica as one client sees it, for the time of a call.
pub(crate) struct Handle<'a, S> {
    pub(crate) replica: &'a mut Replica<S>,
    pub(crate) me: Pid,
    pub(crate) client: ClientId,
    pub(crate) flow: &'a mut Flow,
    pub(crate) brake: &'a mut Brake,
    pub(crate) waiting: &'a Waiting,
    /// `None` for an embedded program, which times its own requests.
    pub(crate) stopwatch: Option<&'a mut Stopwatch>,
    pub(crate) state: ServerState<'a>,
    pub(crate) calls: Calls,
}

/// What a protocol may learn of the server besides its replica.
#[derive(Clone, Copy)]
pub(crate) struct ServerState<'a> {
    health: &'a Health,
    /// How many connections there are.
    connections: usize,
    /// How often the disk was full.
    full_disk: u64,
    /// So many commands wait that no client is to have more executed.
    is_full: bool,
}

impl<'a> ServerState<'a> {
    pub(crate) fn of<C>(
        disk: Option<&Disk>,
        connections: &Connections<C>,
        health: &'a Health,
    ) -> ServerState<'a> {
        ServerState {
            health,
            connections: connections.all.len(),
            full_disk: disk.map_or(0, |disk| disk.full),
            is_full: connections.is_full,
        }
    }
}

/// What the protocol has called for, besides commands.
#[derive(Default)]
pub(crate) struct Calls {
    /// What the client is sent at once.
    pub(crate) said: Vec<Vec<u8>>,
    /// All commands of the client were answered when that began, so it precedes the next answers.
    pub(crate) is_early: bool,
    /// The client has sent a command that is too long.
    pub(crate) refused: bool,
    /// Which other clients wait no longer.
    pub(crate) woken: Vec<(ClientId, Wake)>,
}

impl<S: InnerMachine> ReplicaHandle for Handle<'_, S> {
    #[inline]
    fn submit(&mut self, command: &[u8]) {
        self.calls.refused |= command.len() > MAX_COMMAND;
        if self.calls.refused {
            return;
        }
        self.flow.open += 1;

        let session = self.flow.session;
        let is_read = self.replica.machine().is_read(command);
        if let Some(stopwatch) = &mut self.stopwatch {
            let kind = if is_read { RequestKind::Read } else { RequestKind::Command };
            stopwatch.begin(session as usize, kind, 1);
        }

        if self.brake.is_holding() && (self.brake.holds(session) || !is_read) {
            return self.brake.hold(session, command);
        }
        self.replica.submit_as(session, command, is_read);
    }
    #[inline]
    fn room(&self) -> usize {
        if self.state.is_full || self.replica.room() == 0 || self.brake.holds(self.flow.session) {
            0
        } else {
            self.flow.most().saturating_sub(self.flow.open)
        }
    }
    fn read_applied(&mut self, read: &[u8]) {
        self.replica.read_applied(read);
    }
    fn view(&self) -> Option<&dyn Any> {
        self.replica.machine().view()
    }
    fn say(&mut self, bytes: &[u8]) {
        self.calls.is_early |= self.flow.open == 0;
        self.calls.said.push(bytes.to_vec());
    }
    fn leads(&self) -> bool {
        self.replica.leader() == self.me
    }
    fn leader(&self) -> Option<SocketAddr> {
        self.replica.members().list.get(self.replica.leader().index()).map(|member| member.peer)
    }
    fn log_time(&self) -> Option<Duration> {
        self.replica.log_time().map(Duration::from_millis)
    }
    fn wake_after(&mut self, wait: Duration) {
        self.flow.wake_after = Some(wait);
    }
    fn figures(&self) -> Figures {
        let (replica, members) = (&*self.replica, self.replica.members());
        Figures {
            applied: replica.applied(),
            replicas: members.list.len(),
            epoch: members.epoch,
            leads: self.leads(),
            takes_part: replica.is_member(),
            connections: self.state.connections,
            open: replica.open(),
            full_disk: self.state.full_disk,
        }
    }
    fn health(&self) -> Option<&Health> {
        Some(self.state.health)
    }
    fn metrics(&self) -> Metrics {
        let metrics = Metrics::new(&self.figures(), self.state.health);
        match &self.stopwatch {
            Some(stopwatch) => metrics.with_meters(stopwatch.meters()),
            None => metrics,
        }
    }
    fn digest(&self) -> u64 {
        let mut state = vec![];
        self.replica.machine().snapshot(&mut state);
        digest_bytes(&state)
    }
    fn client(&self) -> u64 {
        self.client
    }
    fn waiting(&self) -> usize {
        self.waiting.count()
    }
    fn memory(&self) -> Option<u64> {
        let status = std::fs::read_to_string("/proc/self/status").ok()?;
        let resident = status.lines().find_map(|line| line.strip_prefix("VmRSS:"))?;
        let kilobytes: u64 = resident.trim().strip_suffix(" kB")?.parse().ok()?;
        Some(kilobytes * 1024)
    }
    fn unblock(&mut self, client: u64, why: Wake) -> bool {
        let waits = self.waiting.has(client);
        self.calls.woken.extend(waits.then_some((client, why)));
        waits
    }
}
