//! What a server needs of a protocol, and what the protocol may ask of the server.

use crate::metrics::{Figures, Metrics};
use crate::progress::Health;
use heardof_net::Waker;
use std::any::Any;
use std::fmt;
use std::net::SocketAddr;
use std::time::Duration;

/// The protocol that a server speaks with its clients.
pub trait Protocol {
    /// The protocol's state for one connection.
    type Connection: Default;
    /// Reads what a client has sent. Returns how many bytes are used, or `None` to close the
    /// connection. Commands that are submitted are executed, and answered in order.
    fn hear(
        &mut self,
        connection: &mut Self::Connection,
        bytes: &[u8],
        replica: &mut dyn ReplicaHandle,
    ) -> Option<usize>;
    /// Appends an answer in the form that the client understands.
    fn answer(&mut self, connection: &mut Self::Connection, answer: &[u8], out: &mut Vec<u8>);
    /// Whether an answer, or what is [said](ReplicaHandle::say) at once, reports an error. The
    /// metric `request_errors_total` counts these.
    fn is_error(&self, _answer: &[u8]) -> bool {
        false
    }
    /// What a connection waits for after such an answer. Until then, no more of what the client
    /// sends is read. See [`StateMachine::appeared`](crate::StateMachine::appeared).
    fn waits<'a>(&self, _connection: &'a Self::Connection) -> Option<Wait<'a>> {
        None
    }
    /// Called when the awaited name may have appeared, or the wait has ended. The connection may
    /// submit a command again.
    fn wake(
        &mut self,
        _connection: &mut Self::Connection,
        _why: Wake,
        _replica: &mut dyn ReplicaHandle,
    ) {
    }
    /// Whether a client gets no data and changes nothing before it has shown credentials. Otherwise
    /// a replica with a client address beyond loopback starts only if it is
    /// [insecure](crate::Builder::insecure).
    fn authenticates_clients(&self) -> bool {
        false
    }
    /// Whether a connection that begins with these bytes is a health check, which is answered at
    /// once and closed. It is served even when the replica has as many clients as it can.
    fn is_health_check(&self, _bytes: &[u8]) -> bool {
        false
    }
    /// How many bytes a connection keeps of what it has used, such as an open transaction. If all
    /// clients together keep more than 256 MB, the replica disconnects the one with the most.
    fn buffered_bytes(&self, _connection: &Self::Connection) -> usize {
        0
    }
    /// The error for a client that the replica does not serve, before its connection is closed.
    fn refusal(&self, _why: Denial<'_>) -> Vec<u8> {
        vec![]
    }
    /// The commands of the program that this replica is part of, if it has any besides those of
    /// clients.
    fn embedded(&mut self) -> Option<&mut dyn Embedded> {
        None
    }
}

/// What a protocol may ask of the replica, on behalf of one client.
pub trait ReplicaHandle {
    /// Submits a command. One of more than [`MAX_COMMAND`](crate::MAX_COMMAND) bytes is refused,
    /// and the connection is closed.
    fn submit(&mut self, command: &[u8]);
    /// How many more commands this client should submit for now. Bytes that the protocol does not
    /// consume are offered again later.
    fn room(&self) -> usize {
        usize::MAX
    }
    /// Gives the state machine a read at once, without asking other replicas, and drops its answer.
    fn read_applied(&mut self, _read: &[u8]) {}
    /// The [view](crate::StateMachine::view) of the state as far as this replica has applied it.
    fn view(&self) -> Option<&dyn Any> {
        None
    }
    /// Sends something to the client at once. That keeps the order of the answers only if all
    /// earlier commands of the client are answered.
    fn say(&mut self, bytes: &[u8]);
    /// Whether this replica leads.
    fn leads(&self) -> bool;
    /// The leader's [identity](crate::identity), if this replica knows it.
    fn leader(&self) -> Option<SocketAddr> {
        None
    }
    /// What the clock of the log shows at this replica, since 1970; `None` while it is starting.
    fn log_time(&self) -> Option<Duration> {
        None
    }
    /// While an [embedded](Embedded::submit) program submits commands: makes the replica ask for
    /// them again within this time.
    fn wake_after(&mut self, _wait: Duration) {}
    /// The state of the replica.
    fn figures(&self) -> Figures;
    /// What it knows of all replicas.
    fn health(&self) -> Option<&Health> {
        None
    }
    /// Its metrics, with the latencies and errors that its clients have seen.
    fn metrics(&self) -> Metrics {
        Metrics::new(&self.figures(), &self.health().cloned().unwrap_or_default())
    }
    /// A digest of the state, for tests.
    fn digest(&self) -> u64;
    /// A number that no other connection of this replica has.
    fn client(&self) -> u64 {
        1
    }
    /// How many clients [wait](Protocol::waits) for something.
    fn waiting(&self) -> usize {
        0
    }
    /// How many bytes of memory the replica takes, if the system reports that.
    fn memory(&self) -> Option<u64> {
        None
    }
    /// A random number.
    fn random(&mut self) -> u64 {
        crate::platform::environment::random_number()
    }
    /// Unblocks another client. Returns whether it was blocked.
    fn unblock(&mut self, _client: u64, _why: Wake) -> bool {
        false
    }
}

/// Why a replica does not serve a client.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub enum Denial<'a> {
    /// It serves no client, for this reason.
    Unavailable(&'a str),
    /// It has as many clients as it can.
    TooManyClients,
    /// The unfinished requests of all clients take too much memory, and this one has the most.
    TooMuchInput,
}

impl fmt::Display for Denial<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Denial::Unavailable(why) => why,
            Denial::TooManyClients => "max number of clients reached",
            Denial::TooMuchInput => "the unfinished requests of all clients exceed 256 MB",
        })
    }
}

/// What a client waits for.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct Wait<'a> {
    /// Its names; none: the client waits for its answers that are under way.
    pub names: Vec<&'a [u8]>,
    /// For how long the client waits; `None`: for ever.
    pub time: Option<Duration>,
}

/// Why a client is woken.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Wake {
    /// What it waits for may be there.
    Ready,
    /// The wait has timed out.
    Over,
    /// Another client has unblocked it.
    Refused,
}

/// A program that embeds a replica.
pub trait Embedded {
    /// The replica takes commands from now on, and `waker` makes it look for them. Called again
    /// when the replicas have changed: then it has forgotten the commands that are not executed,
    /// and the program submits them again.
    fn begin(&mut self, waker: Waker);
    /// Submits requests of this kind, as many as there is [room](ReplicaHandle::room) for. Returns
    /// whether there are more.
    fn submit(&mut self, kind: Requests, replica: &mut dyn ReplicaHandle) -> bool;
    /// The log has stood still for long. Returns true if the program wants some of its open commands
    /// no longer. The replica then forgets all of them, and the program submits the others again.
    /// The forgotten ones may still be executed, so the state has to recognise a repetition.
    fn withdraw(&mut self) -> bool {
        false
    }
    /// The turn sends its answers now.
    fn note_answers(&mut self) {}
    /// The turn has begun and has sent its answers at these times, in nanoseconds.
    fn end_turn(&mut self, _began: u64, _answered_at: u64) {}
    /// Whether the replica is to end, as with [`Config::ends`](crate::Config::ends).
    fn ends(&self) -> bool {
        false
    }
}

/// Requests of a program. Those of one kind are executed in order, and do not wait for the other
/// kind.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Requests {
    /// Commands of any kind.
    Commands,
    /// Those that [change nothing](crate::StateMachine::is_read).
    Reads,
}
