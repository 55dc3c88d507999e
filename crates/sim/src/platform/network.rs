//! The simulated network. Frames with votes may be lost, duplicated, damaged and reordered.
//! Connections deliver their bytes in order, or break. Both share the bandwidth of a limited link.
//!
//! Open connections can also die silently, while new ones work. For frames, the network then applies
//! the [`Redial`] of the real transport.

use super::{Limits, MS, Random};
use heardof_core::Pid;
use heardof_node::redial::{Redial, Step};
use std::collections::BTreeMap;

/// A connection breaks when its bytes are held up for longer than this.
const MAX_STALL: u64 = 500 * MS;
/// A frame is lost if so many bytes wait for its link: the buffers of a process and its system.
const MAX_QUEUED_BYTES: u64 = 12 << 20;
/// A limited connection delivers so many bytes at once.
const PIECE_BYTES: usize = 16 << 10;

/// The links that are cut for a while.
#[derive(Clone, Copy, Debug)]
pub enum Cut {
    /// Two parts: the hosts whose bits are set, and the others.
    Split(u64),
    /// The same, with one host that reaches both.
    Bridge(u64, usize),
    /// One host can neither send nor receive.
    Isolate(usize),
    /// The first does not hear the second.
    OneWay(usize, usize),
    /// One host can send but not receive.
    Deaf(usize),
    /// The links of one host come and go.
    Flap(usize),
    /// What is sent to one host arrives at the end, all at once.
    Clog(usize),
}

/// The ports at which connections die.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum DeadPorts {
    /// Those of the frames.
    Peers,
    /// The client addresses, as far as other hosts have called there.
    Clients,
    /// Both.
    All,
}

impl DeadPorts {
    /// Any of them.
    pub fn draw(random: &mut Random) -> DeadPorts {
        random.pick(&[DeadPorts::Peers, DeadPorts::Clients, DeadPorts::All])
    }
}

/// How the network behaves. Shares are in hundredths.
#[derive(Clone, Debug, Default)]
pub struct Weather {
    /// The least time that a packet takes, in nanoseconds.
    pub min_delay: u64,
    /// How much longer it may take.
    pub jitter: u64,
    /// Frames that are lost.
    pub loss: u64,
    /// Frames that arrive twice.
    pub twice: u64,
    /// Frames that arrive again long after.
    pub stale: u64,
    /// Frames that have a wrong bit.
    pub flipped: u64,
    /// And when it ends.
    pub cut: Option<(u64, Cut)>,
}

impl Weather {
    /// Short delays, and no faults.
    pub fn calm() -> Weather {
        Weather { min_delay: MS / 20, jitter: MS / 5, ..Weather::default() }
    }

    /// When the cut ends that keeps `from` from reaching `to` now.
    fn blocked_until(&self, now: u64, from: usize, to: usize) -> Option<u64> {
        let (until, cut) = self.cut.filter(|(until, _)| now < *until)?;
        let side = |mask: u64, host: usize| mask >> host & 1;
        let hears = match cut {
            Cut::Split(mask) => side(mask, from) == side(mask, to),
            Cut::Bridge(mask, both) => {
                from == both || to == both || side(mask, from) == side(mask, to)
            }
            Cut::Isolate(one) => from != one && to != one,
            Cut::OneWay(deaf, other) => (from, to) != (other, deaf),
            Cut::Deaf(one) | Cut::Clog(one) => to != one,
            Cut::Flap(one) if (from == one || to == one) && now / (5 * MS) % 2 == 1 => {
                return Some(now.next_multiple_of(10 * MS));
            }
            Cut::Flap(_) => true,
        };
        (!hears).then_some(until)
    }
}

/// One end of a connection. The other end has the index `end ^ 1`.
pub type End = usize;

/// The state of one [`End`].
#[derive(Default)]
pub struct Socket {
    /// `None` for a client or an operator, whom no cut affects.
    host: Option<usize>,
    /// Bytes that have arrived and are not consumed.
    pub received: Vec<u8>,
    /// The other end has closed, or cannot be reached.
    pub is_broken: bool,
    is_closed: bool,
    /// Nothing arrives here any more, not even the end.
    is_dead: bool,
    /// When the last bytes that are on their way here arrive.
    arrives_at: u64,
}

/// Who has sent a frame. A real process says that when it opens its connection.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Sender {
    /// Its machine.
    pub host: usize,
    /// Its id in the cluster.
    pub process: Pid,
    /// Tells it from other processes with that id.
    pub run: Option<u64>,
}

/// What has arrived at a server.
pub enum Input {
    /// A frame of a peer.
    Frame(Sender, Vec<u8>),
    /// A new connection.
    Accepted(End),
    /// A connection has received bytes, or is broken.
    Readable(End),
}

enum Packet {
    /// For the server that listened when it was sent.
    Frame {
        to: usize,
        server: u64,
        from: Sender,
        bytes: Vec<u8>,
    },
    Connect(End),
    Bytes(End, Vec<u8>),
    Reset(End),
}

/// The ports of a host.
#[derive(Default)]
pub struct Ports {
    /// The number of the server that listens.
    pub server: Option<u64>,
    /// What the server has not handled yet.
    pub inbox: Vec<Input>,
}

/// A limited link, in one direction. Its frames and each of its connections have a queue, and
/// share the bandwidth as TCP does.
#[derive(Default)]
struct Link {
    /// When the last byte of each queue has left. That of the frames has no end.
    idle_at: BTreeMap<Option<End>, u64>,
    /// When the last frame arrives.
    frame_at: u64,
}

/// The hosts, their connections, and the packets on their way.
#[derive(Default)]
pub struct Network {
    /// The virtual time, in nanoseconds.
    pub now: u64,
    /// The current delays and faults.
    pub weather: Weather,
    /// Decides the fate of each packet.
    pub random: Random,
    /// By [`End`].
    pub sockets: Vec<Socket>,
    /// By host.
    pub ports: BTreeMap<usize, Ports>,
    /// By host. While there are any, frames keep their order, as on a connection.
    pub limits: Vec<Limits>,
    /// Connections between hosts deliver nothing before this time, so frames overtake them.
    pub stalled_until: u64,
    /// What hosts have sent each other.
    pub sent_bytes: u64,
    /// The hosts that neither send nor receive frames. Their connections work.
    blocked: Vec<usize>,
    /// The senders and receivers between which nothing passes, and what their connections hold back.
    broken: Vec<(usize, usize)>,
    parked: Vec<(End, Packet)>,
    /// The senders and receivers whose frames use a dead connection.
    dead_lines: BTreeMap<(usize, usize), Redial>,
    /// The hosts without power, each with the remote ends that do not know that they are broken.
    powerless: BTreeMap<usize, Vec<End>>,
    /// By sender and receiver.
    links: BTreeMap<(usize, usize), Link>,
    /// By time of arrival, and then in the order of sending.
    packets: BTreeMap<(u64, u64), Packet>,
    count: u64,
}

/// Whether frames on this way use the new connections of `caller`, to one callee or to all. A callee
/// with the higher number may keep its own call.
fn is_replaced((from, to): (usize, usize), caller: usize, callee: Option<usize>) -> bool {
    let is_called = |host| callee.is_none_or(|callee| callee == host);
    from == caller && is_called(to) || to == caller && is_called(from) && from < caller
}

impl Network {
    fn schedule(&mut self, at: u64, packet: Packet) {
        self.count += 1;
        self.packets.insert((at, self.count), packet);
    }

    fn delay(&mut self) -> u64 {
        self.weather.min_delay + self.random.below(self.weather.jitter)
    }

    fn limits_of(&self, (from, to): (usize, usize)) -> Limits {
        let of = |host: usize| self.limits.get(host).copied().unwrap_or_default();
        of(from).combined(of(to))
    }

    /// Queues bytes that may leave at this time. Returns when the link has delivered them.
    fn enqueue(
        &mut self,
        link: (usize, usize),
        queue: Option<End>,
        leaves: u64,
        bytes: usize,
    ) -> u64 {
        let Limits { round_trip, byte_time, .. } = self.limits_of(link);
        self.sent_bytes += bytes as u64;
        if byte_time == 0 {
            return leaves + round_trip / 2;
        }

        let queues = &mut self.links.entry(link).or_default().idle_at;
        let begins = queues.remove(&queue).unwrap_or(0).max(leaves);
        queues.retain(|_, idle_at| *idle_at > self.now);

        // Other queues take their share for as long as they are busy.
        let alone = bytes as u64 * byte_time;
        let shared = queues.values().map(|idle_at| idle_at.saturating_sub(begins).min(alone));
        let ends = begins + alone + shared.sum::<u64>();
        queues.insert(queue, ends);
        ends + round_trip / 2
    }

    fn is_full(&self, link: (usize, usize)) -> bool {
        let byte_time = self.limits_of(link).byte_time;
        let idle_at = self.links.get(&link).and_then(|link| link.idle_at.get(&None));
        byte_time > 0 && idle_at.is_some_and(|at| *at > self.now + MAX_QUEUED_BYTES * byte_time)
    }

    /// Ends all limits. Bytes that are queued keep their time of arrival.
    pub fn lift_limits(&mut self) {
        self.limits.fill(Limits::default());
    }

    /// How long the links still need for the bytes that they have taken.
    pub fn backlog_time(&self) -> u64 {
        let queues = self.links.values().flat_map(|link| link.idle_at.values());
        queues.max().map_or(0, |idle_at| idle_at.saturating_sub(self.now))
    }

    fn chance(&mut self, hundredths: u64) -> bool {
        hundredths > 0 && self.random.below(100) < hundredths
    }

    /// Starts a new server on a host.
    pub fn listen(&mut self, host: usize) {
        self.count += 1;
        self.ports.insert(host, Ports { server: Some(self.count), inbox: vec![] });
        self.dead_lines.retain(|(from, to), _| !is_replaced((*from, *to), host, None));
    }

    /// The server of a host has ended. Connections that it has not looked at yet end with it.
    pub fn stop_listening(&mut self, host: usize) {
        for input in self.ports.remove(&host).unwrap_or_default().inbox {
            if let Input::Accepted(end) = input {
                self.close(end);
            }
        }
    }

    /// Drops the frames from and to these hosts, and no longer those of any other.
    pub(super) fn block_frames(&mut self, hosts: &[usize]) {
        self.blocked = hosts.to_vec();
    }

    /// Lets nothing pass from these senders to these receivers, and mends all other links. Their
    /// connections stay open, and then deliver all that was sent meanwhile.
    pub fn break_links(&mut self, ways: &[(usize, usize)]) {
        self.broken = ways.to_vec();
        for (to, packet) in std::mem::take(&mut self.parked) {
            self.transmit(to, packet);
        }
    }

    /// The proxies of these hosts stop forwarding on their open connections, and close none.
    pub fn kill_connections(&mut self, hosts: &[usize], ports: DeadPorts) {
        if ports != DeadPorts::Peers {
            for [caller, callee] in self.sockets.as_chunks_mut::<2>().0 {
                if caller.host.is_some() && callee.host.is_some_and(|host| hosts.contains(&host)) {
                    caller.is_dead = true;
                    callee.is_dead = true;
                }
            }
        }

        if ports != DeadPorts::Clients {
            for &host in hosts.iter().filter(|host| self.ports.contains_key(host)) {
                let ways = self.ports.keys().flat_map(|&other| [(host, other), (other, host)]);
                ways.for_each(|way| _ = self.dead_lines.entry(way).or_default());
            }
        }
    }

    /// Whether a frame is lost in a dead connection, although a new one would reach its receiver.
    fn uses_dead_line(&mut self, from: usize, to: usize) -> bool {
        let Some(redial) = self.dead_lines.get_mut(&(from, to)) else { return false };
        redial.note_question(self.now);

        let step = redial.review(self.now, 0);
        match step {
            Step::Keep => {}
            Step::Probe => redial.note_probe_answer(self.now),
            Step::Replace => self.dead_lines.retain(|way, _| !is_replaced(*way, from, Some(to))),
        }
        step != Step::Replace
    }

    /// From now on the host neither resets nor refuses a connection.
    pub(super) fn power_off(&mut self, host: usize) {
        self.powerless.entry(host).or_default();
    }

    /// Resets the connections that the host has lost or missed while it had no power.
    pub(super) fn power_on(&mut self, host: usize) {
        for end in self.powerless.remove(&host).unwrap_or_default() {
            self.transmit(end, Packet::Reset(end));
        }
    }

    /// Sends a frame to the server of host `to`, through the weather.
    pub fn send_frame(&mut self, from: Sender, to: usize, frame: &[u8]) {
        let host = from.host;
        let is_blocked = self.blocked.contains(&host) || self.blocked.contains(&to);
        if is_blocked || self.broken.contains(&(host, to)) {
            return;
        }

        let Some(server) = self.ports.get(&to).and_then(|ports| ports.server) else { return };
        let leaves = match (self.weather.blocked_until(self.now, host, to), self.weather.cut) {
            (None, _) => self.now,
            (Some(until), Some((_, Cut::Clog(_)))) => until,
            _ => return,
        };
        if self.is_full((host, to)) || self.uses_dead_line(host, to) {
            return;
        }

        let delivered = self.enqueue((host, to), None, leaves, frame.len());
        let Weather { loss, twice, stale, flipped, .. } = self.weather;
        let copies = [
            (!self.chance(loss)).then_some(0),
            self.chance(twice).then_some(0),
            self.chance(stale).then_some(2000 * MS),
        ];
        for lateness in copies.into_iter().flatten() {
            let mut bytes = frame.to_vec();
            if self.chance(flipped) {
                let bit = self.random.below(8 * bytes.len() as u64) as usize;
                bytes[bit / 8] ^= 1 << (bit % 8);
            }
            let mut at = delivered + self.delay() + self.random.below(lateness);
            if !self.limits.is_empty() {
                let link = self.links.entry((host, to)).or_default();
                at = at.max(link.frame_at);
                link.frame_at = at;
            }
            self.schedule(at, Packet::Frame { to, server, from, bytes });
        }
    }

    /// Opens a connection to the client address of a host, and returns the caller's end.
    pub fn connect(&mut self, from: Option<usize>, to: usize) -> End {
        let end = self.sockets.len();
        self.sockets.extend([from, Some(to)].map(|host| Socket { host, ..Socket::default() }));
        self.transmit(end ^ 1, Packet::Connect(end ^ 1));
        end
    }

    /// Sends bytes to the other end of a connection.
    pub fn send(&mut self, from: End, bytes: Vec<u8>) {
        // On a narrow link, the first bytes arrive long before the last.
        let piece = if self.limits.is_empty() { usize::MAX } else { PIECE_BYTES };
        for piece in bytes.chunks(piece) {
            self.transmit(from ^ 1, Packet::Bytes(from ^ 1, piece.to_vec()));
        }
    }

    /// Closes one end, which breaks the other.
    pub fn close(&mut self, end: End) {
        if !std::mem::replace(&mut self.sockets[end].is_closed, true) {
            self.sockets[end].received = vec![];
            match self.sockets[end].host.and_then(|host| self.powerless.get_mut(&host)) {
                Some(unaware) => unaware.push(end ^ 1),
                None => self.transmit(end ^ 1, Packet::Reset(end ^ 1)),
            }
        }
    }

    /// Resets the connections that one host has opened to another. Their bytes are lost.
    pub fn reset_connections(&mut self, from: usize, to: usize) {
        for caller in (0..self.sockets.len()).step_by(2) {
            if [caller, caller ^ 1].map(|end| self.sockets[end].host) == [Some(from), Some(to)] {
                let is_lost = |end: &End| end / 2 == caller / 2;
                self.packets
                    .retain(|_, sent| !matches!(sent, Packet::Bytes(end, _) if is_lost(end)));
                self.schedule(self.now, Packet::Reset(caller));
                self.schedule(self.now, Packet::Reset(caller ^ 1));
            }
        }
    }

    /// Sends a packet after all earlier ones to the same end.
    fn transmit(&mut self, to: End, packet: Packet) {
        if self.sockets[to].is_dead {
            return;
        }

        let mut at = self.now + MS / 50;
        if let (Some(sender), Some(receiver)) = (self.sockets[to ^ 1].host, self.sockets[to].host) {
            if self.broken.contains(&(sender, receiver)) {
                return self.parked.push((to, packet));
            }

            let leaves = self.weather.blocked_until(self.now, sender, receiver).unwrap_or(self.now);
            let length = if let Packet::Bytes(_, bytes) = &packet { bytes.len() } else { 0 };
            // A lost packet is sent again.
            at = self.enqueue((sender, receiver), Some(to), leaves, length).max(self.stalled_until)
                + self.delay()
                + if self.chance(self.weather.loss / 4) { 20 * MS } else { 0 };
            if leaves > self.now + MAX_STALL {
                self.schedule(self.now + MAX_STALL, Packet::Reset(to ^ 1));
            }
        }
        let socket = &mut self.sockets[to];
        socket.arrives_at = socket.arrives_at.max(at);
        let at = socket.arrives_at;
        self.schedule(at, packet);
    }

    /// When the next packet arrives; `u64::MAX` if there is none.
    pub fn next_arrival(&self) -> u64 {
        self.packets.first_key_value().map_or(u64::MAX, |((at, _), _)| *at)
    }

    /// Delivers the next packet. Returns the host whose server or clients have something to read.
    pub fn deliver(&mut self) -> Option<usize> {
        let (end, input) = match self.packets.pop_first()?.1 {
            Packet::Frame { to, server, from, bytes } => {
                self.ports
                    .get_mut(&to)
                    .filter(|ports| ports.server == Some(server))?
                    .inbox
                    .push(Input::Frame(from, bytes));
                return Some(to);
            }
            Packet::Bytes(end, _) | Packet::Reset(end)
                if self.sockets[end].is_closed || self.sockets[end].is_broken =>
            {
                return None;
            }
            Packet::Connect(end) => (end, Input::Accepted(end)),
            Packet::Bytes(end, bytes) => {
                self.sockets[end].received.extend(bytes);
                (end, Input::Readable(end))
            }
            Packet::Reset(end) => {
                self.sockets[end].is_broken = true;
                (end, Input::Readable(end))
            }
        };
        let Some(host) = self.sockets[end].host else { return self.sockets[end ^ 1].host };
        match self.ports.get_mut(&host) {
            Some(ports) => ports.inbox.push(input),
            None => self.close(end),
        }
        Some(host)
    }
}
