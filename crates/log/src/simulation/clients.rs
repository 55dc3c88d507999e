//! The clients of one simulated replica. They use the handle of a typed log, or connections to a
//! bare one.

use super::MS;
use super::application::{Access, Later, poll};
use super::attempts::Attempt;
use super::ledger::{Answer, Command, REPLY, parse_reply, request};
use super::oracle::Oracle;
use super::stale_reads::StaleReader;
use super::subscribers::Subscriber;
use crate::{Error, Pending, RequestError};
use heardof_sim::platform::{End, Network};
use std::collections::VecDeque;
use std::task::Poll;

const CLIENTS: usize = 2;
const KEYS: u64 = 4;
/// A bare client gives up one in so many operations, after this time.
const OPERATIONS_PER_DEADLINE: usize = 3;
const PATIENCE: u64 = 300 * MS;

/// One in so many plain reads takes a snapshot.
const READS_PER_SNAPSHOT: usize = 4;

/// An operation without an answer.
struct Open {
    operation: usize,
    is_read: bool,
    call: Call,
}

enum Call {
    /// In the bare protocol. The client closes its connection at this time.
    Sent(u64),
    Pending(Pending<Answer>),
    Snapshot(Later<Answer>),
    Cancellable(Attempt),
    /// A read that the client gives up at this time.
    Impatient(Later<Answer>, u64),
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
    pub(super) subscriber: Subscriber,
    stale_reader: StaleReader,
    /// How many operations were answered.
    pub(super) answers: u64,
}

impl Clients {
    pub(super) fn new(host: usize, access: Access) -> Clients {
        Clients {
            host,
            access,
            clients: Default::default(),
            subscriber: Subscriber::Absent,
            stale_reader: StaleReader::default(),
            answers: 0,
        }
    }

    /// Whether all operations before this one are answered.
    pub(super) fn are_answered_before(&self, operation: usize) -> bool {
        self.clients
            .iter()
            .all(|client| client.open.front().is_none_or(|open| open.operation >= operation))
    }

    /// When a client has its next operation, or cancels one.
    pub(super) fn next_at(&self) -> u64 {
        let times = self
            .clients
            .iter()
            .map(|client| client.open.front().map_or(client.next_at, Open::deadline));
        if matches!(self.access, Access::Handle(_) | Access::Connections) {
            times.min().unwrap_or(u64::MAX)
        } else {
            u64::MAX
        }
    }

    /// Begins and cancels the operations that are due. A client sometimes has several at once.
    pub(super) fn call(&mut self, network: &mut Network, oracle: &mut Oracle, max_pause: u64) {
        let now = network.now;
        for client in &mut self.clients {
            if let Some(open) = client.open.pop_front_if(|open| open.deadline() <= now) {
                open.abandon(now, oracle);
                if let Some(end) = client.connection.take() {
                    network.close(end);
                    client.open.clear();
                }
            } else if client.open.is_empty() && client.next_at <= now {
                client.next_at = now + MS / 10 + network.random.below(max_pause);
                for _ in 0..network.random.pick(&[1, 1, 1, 1, 3]) {
                    let open = client.begin(self.host, &self.access, network, oracle);
                    client.open.push_back(open);
                }
            }
        }
        if let Access::Handle(log) = &self.access {
            self.subscriber.act(&**log, &mut network.random, oracle);
            self.stale_reader.act(&**log, now);
        }
    }

    /// The process has ended. Its clients go on elsewhere.
    pub(super) fn abandon(mut self, now: u64, oracle: &mut Oracle) {
        self.subscriber.leave(oracle);
        self.clients
            .into_iter()
            .flat_map(|client| client.open)
            .for_each(|open| open.abandon(now, oracle));
    }

    /// Proposes a command on which the defective program panics. Returns its operation and its
    /// answer.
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
        self.stale_reader.collect(oracle);
        for client in &mut self.clients {
            while let Some(outcome) = client.next_outcome(network) {
                let Open { operation, is_read, call } =
                    client.open.pop_front().expect("it has an outcome");
                match (call, outcome) {
                    (Call::Cancellable(attempt), outcome) => {
                        attempt.purpose.conclude(operation, outcome, network.now, oracle)
                    }
                    (_, Ok(answer)) => {
                        let is_in_order = answer.count >= client.seen + u32::from(!is_read);
                        assert!(
                            is_in_order || client.connection.is_none() || oracle.is_suspended,
                            "a connection is answered in order"
                        );
                        (client.seen, self.answers) = (answer.count, self.answers + 1);
                        oracle.answer(network.now, operation, is_read, answer);
                    }
                    (_, Err(RequestError::NotExecuted(_))) => oracle.refuse(operation),
                    (_, Err(_)) => oracle.count("unknown outcomes"),
                }
            }
            if let Some(end) = client.connection.take_if(|end| network.sockets[*end].is_broken) {
                network.close(end);
                client.next_at = network.now + 20 * MS;
            }
        }
    }
}

impl Open {
    fn deadline(&self) -> u64 {
        match &self.call {
            Call::Cancellable(Attempt { deadline, .. })
            | Call::Impatient(_, deadline)
            | Call::Sent(deadline) => *deadline,
            Call::Pending(_) | Call::Snapshot(_) => u64::MAX,
        }
    }

    fn abandon(self, now: u64, oracle: &mut Oracle) {
        match self.call {
            Call::Cancellable(Attempt { request, purpose, .. }) => {
                purpose.conclude(self.operation, request.cancel(), now, oracle);
            }
            Call::Impatient(..) => oracle.count("expired reads"),
            Call::Sent(_) | Call::Pending(_) | Call::Snapshot(_) => {}
        }
    }
}

impl Client {
    fn begin(
        &mut self,
        host: usize,
        access: &Access,
        network: &mut Network,
        oracle: &mut Oracle,
    ) -> Open {
        let (now, random) = (network.now, &mut network.random);
        if let Access::Handle(log) = access
            && random.one_in(3)
            && let Some((operation, attempt)) = Attempt::next(&**log, now, random, oracle)
        {
            return Open { operation, is_read: false, call: Call::Cancellable(attempt) };
        }
        let (key, amount, is_read) =
            (random.below(KEYS) as u8, random.below(3) as u8, random.one_in(3));
        let (operation, command) = oracle.call(now, key, amount, is_read);
        let call = match access {
            Access::Handle(log) if is_read && random.one_in(3) => {
                let patience = random.pick(&[MS / 100, MS, 100 * MS]);
                Call::Impatient(
                    log.read_unless_dropped(key, oracle.expired_reads_run.clone()),
                    now + random.below(patience),
                )
            }
            Access::Handle(log) if is_read && operation.is_multiple_of(READS_PER_SNAPSHOT) => {
                oracle.count("reads on a snapshot");
                Call::Snapshot(log.read_snapshot(key))
            }
            Access::Handle(log) if is_read => Call::Pending(log.read(key)),
            Access::Handle(log) if random.one_in(2) => Call::Pending(log.propose(command)),
            Access::Handle(log) => {
                Call::Cancellable(Attempt::first(&**log, (operation, command), now, random))
            }
            _ => {
                let end = *self.connection.get_or_insert_with(|| network.connect(None, host));
                network.send(end, request(is_read, command));
                let is_impatient = operation.is_multiple_of(OPERATIONS_PER_DEADLINE);
                Call::Sent(if is_impatient { now + PATIENCE } else { u64::MAX })
            }
        };
        Open { operation, is_read, call }
    }

    /// The outcome of the oldest open operation, if it is known.
    fn next_outcome(&mut self, network: &mut Network) -> Option<Result<Answer, RequestError>> {
        let polled = match &mut self.open.front_mut()?.call {
            Call::Pending(pending) => poll(pending).map_err(Error::into),
            Call::Impatient(read, _) | Call::Snapshot(read) => poll(read).map_err(Error::into),
            Call::Cancellable(attempt) => poll(&mut attempt.request),
            Call::Sent(_) => return self.next_reply(network),
        };
        if let Poll::Ready(outcome) = polled { Some(outcome) } else { None }
    }

    fn next_reply(&mut self, network: &mut Network) -> Option<Result<Answer, RequestError>> {
        let socket = &mut network.sockets[self.connection?];
        let Some(answer) = socket.received.first_chunk().map(parse_reply) else {
            return socket.is_broken.then_some(Err(RequestError::Unknown));
        };
        socket.received.drain(..REPLY);
        Some(Ok(answer))
    }
}
