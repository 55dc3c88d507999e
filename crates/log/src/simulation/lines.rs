//! Where the frames of a simulated replica go. As with sockets, they use the connection that has
//! last been accepted under an id, and otherwise a new one to the member's address.

use crate::injected_bug::{Bug, injected};
use heardof_core::Pid;
use heardof_net::Remote;
use heardof_sim::platform::{Network, Sender};
use std::collections::BTreeSet;

pub(super) struct Lines {
    /// By process id.
    used: Vec<Option<Line>>,
    /// The hosts and servers whose connections have been accepted. They may go on sending.
    accepted: BTreeSet<(usize, u64)>,
}

#[derive(Clone, Copy)]
struct Line {
    host: usize,
    /// The connection ends with this server of that host.
    server: u64,
    /// `None` if the call has reached another process than it was meant for.
    remote: Option<Remote>,
}

/// What a new call would do.
pub(super) enum Call {
    Reaches(usize),
    /// The name of the member leads to this other host.
    Strays(usize),
}

fn server_at(network: &Network, host: usize) -> Option<u64> {
    network.ports.get(&host)?.server
}

pub(super) fn remote_of(sender: Sender) -> Remote {
    Remote::new(sender.process, sender.run)
}

impl Lines {
    pub(super) fn new(n: usize) -> Lines {
        Lines { used: vec![None; n], accepted: BTreeSet::new() }
    }

    /// The node has accepted a frame.
    pub(super) fn note_frame(&mut self, network: &Network, sender: Sender) {
        let Some(server) = server_at(network, sender.host) else { return };
        let is_new = self.accepted.insert((sender.host, server));

        if let Some(line) = self.used.get_mut(sender.process.index())
            && (is_new || line.is_none_or(|line| line.remote.is_none()))
        {
            *line = Some(Line { host: sender.host, server, remote: Some(remote_of(sender)) });
        }
    }

    /// The host that gets a frame for this process, if any does.
    pub(super) fn route(
        &mut self,
        network: &Network,
        to: Pid,
        call: Option<Call>,
        admits: impl Fn(Remote) -> bool,
    ) -> Option<usize> {
        let line = &mut self.used[to.index()];
        line.take_if(|line| {
            server_at(network, line.host) != Some(line.server)
                || line.remote.map_or(!injected(Bug::WrongCalleeKept), |remote| !admits(remote))
        });
        if let Some(line) = line {
            return line.remote.map(|_| line.host);
        }

        match call? {
            Call::Reaches(host) => Some(host),
            Call::Strays(host) => {
                *line = server_at(network, host).map(|server| Line { host, server, remote: None });
                None
            }
        }
    }
}
