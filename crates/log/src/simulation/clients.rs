//! The clients of one simulated replica. They use the handle of a typed log, or connections to a bare one.

use super::MS;
use super::ledger::{Answer, Command, Ledger, REPLY, parse_reply, request};
use super::network::{End, Network};
use super::oracle::Oracle;
use crate::{Error, Log, Pending};
use std::collections::VecDeque;
use std::pin::Pin;
use std::task::{Context, Poll, Waker};

const CLIENTS: usize = 2;
const KEYS: u64 = 4;

/// How the clients reach their replica.
pub(super) enum Access {
    Opening(Pending<Log<Ledger>>),
    Handle(Log<Ledger>),
    Connections,
    Stopped,
}

/// An operation without an answer.
struct Open {
    operation: usize,
    is_read: bool,
    /// `None` in the bare protocol.
    pending: Option<Pending<Answer>>,
}

#[derive(Default)]
struct Client {
    open: VecDeque<Open>,
    connection: Option<End>,
    /// How many commands it has seen in its last answer.
    seen: u32,
    next_at: u64,
}

pub(super) struct Clients {
    host: usize,
    pub(super) access: Access,
    clients: [Client; CLIENTS],
    /// How many operations were answered.
    pub(super) answers: u64,
}

pub(super) fn poll<T>(pending: &mut Pending<T>) -> Poll<Result<T, Error>> {
    Pin::new(pending).poll(&mut Context::from_waker(Waker::noop()))
}

impl Clients {
    pub(super) fn new(host: usize, access: Access) -> Clients {
        Clients { host, access, clients: Default::default(), answers: 0 }
    }

    /// Whether all operations before this one are answered.
    pub(super) fn are_answered_before(&self, operation: usize) -> bool {
        self.clients.iter().all(|client| client.open.front().is_none_or(|open| open.operation >= operation))
    }

    /// When a client has its next operation.
    pub(super) fn next_at(&self) -> u64 {
        let idle = self.clients.iter().filter(|client| client.open.is_empty()).map(|client| client.next_at);
        if matches!(self.access, Access::Handle(_) | Access::Connections) { idle.min().unwrap_or(u64::MAX) } else { u64::MAX }
    }

    /// Begins the operations that are due. A client sometimes has several at once.
    pub(super) fn call(&mut self, network: &mut Network, oracle: &mut Oracle, max_pause: u64) {
        let now = network.now;
        for client in self.clients.iter_mut().filter(|client| client.open.is_empty() && client.next_at <= now) {
            client.next_at = now + MS / 10 + network.random.below(max_pause);
            for _ in 0..network.random.pick(&[1, 1, 1, 1, 3]) {
                let (key, amount, is_read) = (network.random.below(KEYS) as u8, network.random.below(3) as u8, network.random.one_in(3));
                let (operation, command) = oracle.call(now, key, amount, is_read);
                let pending = match &self.access {
                    Access::Handle(log) if is_read => Some(log.read(move |ledger| ledger.answer(key))),
                    Access::Handle(log) => Some(log.propose(command)),
                    _ => {
                        let end = *client.connection.get_or_insert_with(|| network.connect(None, self.host));
                        network.send(end, request(is_read, command));
                        None
                    }
                };
                client.open.push_back(Open { operation, is_read, pending });
            }
        }
    }

    /// Proposes a command on which the defective program panics. Returns its operation and its answer.
    pub(super) fn poison(&self, now: u64, oracle: &mut Oracle) -> Option<(usize, Pending<Answer>)> {
        let Access::Handle(log) = &self.access else { return None };
        let (operation, command) = oracle.call(now, 0, 1, false);
        Some((operation, log.propose(Command { is_poisoned: true, ..command })))
    }

    /// Takes the answers that have arrived.
    pub(super) fn collect(&mut self, network: &mut Network, oracle: &mut Oracle) {
        if let Access::Opening(opening) = &mut self.access
            && let Poll::Ready(opened) = poll(opening)
        {
            self.access = opened.map_or(Access::Stopped, Access::Handle);
        }
        for client in &mut self.clients {
            while let Some(outcome) = client.next_outcome(network) {
                let Open { operation, is_read, .. } = client.open.pop_front().expect("it has an outcome");
                match outcome {
                    Ok(answer) => {
                        let is_in_order = answer.count >= client.seen + u32::from(!is_read);
                        assert!(is_in_order || client.connection.is_none() || oracle.is_suspended, "a connection is answered in order");
                        (client.seen, self.answers) = (answer.count, self.answers + 1);
                        oracle.answer(network.now, operation, is_read, answer);
                    }
                    Err(error) if error.is_not_executed() => oracle.refuse(operation),
                    Err(_) => oracle.count("unknown outcomes"),
                }
            }
            if let Some(end) = client.connection.take_if(|end| network.sockets[*end].is_broken) {
                network.close(end);
                client.next_at = network.now + 20 * MS;
            }
        }
    }
}

impl Client {
    /// The outcome of the oldest open operation, if it is known.
    fn next_outcome(&mut self, network: &mut Network) -> Option<Result<Answer, Error>> {
        if let Some(pending) = &mut self.open.front_mut()?.pending {
            return if let Poll::Ready(outcome) = poll(pending) { Some(outcome) } else { None };
        }
        let socket = &mut network.sockets[self.connection?];
        let Some(answer) = socket.received.first_chunk().map(parse_reply) else { return socket.is_broken.then_some(Err(Error::Unknown)) };
        socket.received.drain(..REPLY);
        Some(Ok(answer))
    }
}
