//! A whole log in virtual time, for the tests here and for `crates/canaries`.

mod counters;
mod disk;
mod lockstep;
mod network;
mod snapshots;
mod storm;

pub use storm::run;

use counters::{COMMAND, Counter, Counters};
use disk::Disk;
use heardof_algorithms::SlotVoting;
use heardof_core::Pid;
use heardof_core::trace::Record;
use heardof_linear::{Operation, broken};
use heardof_log::{Batch, ForwardReason, Incarnations, Member, Members, Past, Replica, VOTES};
use heardof_node::storage::Owner;
use heardof_node::{Config, Node, Output, Timing};
use lockstep::Recordings;
pub use network::Cut;
use network::Network;
use snapshots::{Snapshots, Transfer};
use std::cmp::Reverse;
use std::collections::{BTreeMap, BinaryHeap, VecDeque};

pub const MS: u64 = 1_000_000;
pub const TIMEOUT: u64 = 50 * MS;
/// Clients of each replica, and keys of all.
const CLIENTS: u32 = 3;
/// How many slots a replica may take part in at once: see `heardof_log::Replica`.
const WINDOW: usize = 64;
const KEYS: u64 = 4;

/// What is under way. Places are those of the world.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
enum Flight {
    /// From the process with this id.
    Frame(usize, Vec<u8>),
    Commands(ForwardReason, u64, Vec<u8>),
    /// The log from a slot on is asked for.
    Ask(usize, u64),
    Decided(u64, Vec<u8>),
    Snapshot(Transfer),
    /// What time it is in the log.
    Time(u64),
    /// Before which slot may it have voted? With the number of the question.
    Reach(usize, u64),
    Reached(usize, u64, u64),
    /// The write with this number ends.
    Written(u64),
}

/// A replica with its clients.
pub struct Host {
    node: Node<SlotVoting<Batch>>,
    pub replica: Replica<Counters>,
    pub alive: bool,
    /// Where the processes of its cluster are, and which of them it is.
    places: Vec<usize>,
    me: Pid,
    /// Until then it does nothing.
    paused: u64,
    looked: u64,
    /// How often it has asked for the log: another one each time.
    asks: usize,
    asks_for_slots_at: u64,
    /// What each client waits for, as places in the history.
    waits: Vec<VecDeque<usize>>,
    /// Its first command there: another client had the place before.
    first: Vec<u32>,
    disk: Option<Disk>,
    snapshots: Snapshots,
    /// By how much its clock is off, in milliseconds, and how fast it goes, in hundredths more than it should.
    pub skew: u64,
    drift: u64,
    /// It takes so long at most for each event, and until then others wait that came before.
    slow: u64,
    queue: u64,
}

pub struct World {
    pub hosts: Vec<Host>,
    /// The initial members.
    first: Members,
    /// The newest members that any replica has known. It may have forgotten them since, and then learns them again.
    members: Members,
    /// The membership changes that leaders were asked for.
    to_be: Vec<Members>,
    pub now: u64,
    bits: u64,
    pub net: Network,
    /// How long a disk takes at most.
    disks: u64,
    flights: BinaryHeap<Reverse<(u64, u64, usize, Flight)>>,
    sent: u64,
    history: Vec<Operation<Counter>>,
    /// The last sum that each client has seen of a key: it can only grow.
    last: BTreeMap<(usize, u32, u64), u32>,
    recordings: Recordings,
    /// Before which slot each epoch has ended.
    ends: BTreeMap<u64, u64>,
    /// The longest time without an answer to any client, after the first answer.
    pub silence: u64,
    answered: u64,
    restarts: u64,
}

/// The replica in a place, as the others know it. Replicas that are there from the beginning have no life of their own.
fn member(place: usize, life: u64) -> Member {
    let at = |port: usize| ([127, 0, 0, 1], port as u16).into();
    Member { peer: at(1000 + place), door: at(2000 + place), life }
}

fn place_of(member: &Member) -> usize {
    usize::from(member.peer.port()) - 1000
}

fn owner(place: usize) -> Owner {
    Owner { cluster: 1, fingerprint: 2, process: Pid::new(place) }
}

impl Host {
    /// `members` are those of its epoch.
    fn new(place: usize, seed: u64, members: &Members, mut replica: Replica<Counters>, disk: Option<Disk>) -> Host {
        let timing = Timing { round_timeout: TIMEOUT, grace: TIMEOUT / 4, gather: 0 };
        let linger = if seed.is_multiple_of(2) { 10 * MS } else { 0 };
        let votes = if disk.is_some() { VOTES } else { 0 };
        let me = Pid::new(members.place(member(place, 0).peer).expect("it is one of them"));
        let more = Config::new(&members.cluster(), 0, me, members.list.len());
        let config = Config { timing, linger, votes, seed: place as u64, max_finished: 256, max_instances: 256, record: true, ..more };
        replica.records();
        Host {
            node: Node::new(config).expect("it fits"),
            alive: true,
            places: members.list.iter().map(place_of).collect(),
            me,
            paused: 0,
            looked: 0,
            asks: 0,
            asks_for_slots_at: 0,
            waits: vec![VecDeque::new(); CLIENTS as usize],
            first: (0..CLIENTS).map(|session| replica.next(session)).collect(),
            disk,
            snapshots: Snapshots::default(),
            replica,
            skew: 0,
            drift: 0,
            slow: 0,
            queue: 0,
        }
    }

    /// What the clock shows by which it waits.
    fn clock(&self, now: u64) -> u64 {
        now + now / 100 * self.drift
    }

    /// When it is to be woken: it looks up at least ten times in a time-out, as its driver does.
    fn wakes(&self) -> u64 {
        let timer = self.node.poll_timer().map_or(u64::MAX, |timer| timer / (100 + self.drift) * 100 + 100);
        timer.min(self.looked + TIMEOUT / 10).max(self.paused)
    }
}

impl World {
    /// So many replicas, and a network that loses so many of a hundred messages, and delays others. Of three seeds one has disks.
    pub fn new(n: usize, seed: u64, loss: u64, delay: u64) -> World {
        let members = Members { epoch: 0, list: (0..n).map(|place| member(place, 0)).collect() };
        let host = |place: usize| {
            let mut replica = Replica::new(Pid::new(place), n, place as u64, Counters::default()).in_epoch(&members);
            let disk = (seed % 3 == 1).then(|| Disk::new(owner(place), &mut replica));
            Host::new(place, seed, &members, replica, disk)
        };
        World {
            hosts: (0..n).map(host).collect(),
            first: members.clone(),
            members: members.clone(),
            to_be: vec![],
            now: 0,
            bits: seed,
            net: Network { loss, delay, ..Network::default() },
            disks: MS,
            flights: BinaryHeap::new(),
            sent: 0,
            history: vec![],
            last: BTreeMap::new(),
            recordings: Recordings::default(),
            ends: BTreeMap::new(),
            silence: 0,
            answered: 0,
            restarts: 0,
        }
    }

    pub fn chance(&mut self, below: u64) -> u64 {
        self.bits = self.bits.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1_442_695_040_888_963_407);
        (self.bits >> 33) % below
    }

    fn origin(&self, place: usize) -> u64 {
        1000 + self.sent * 64 + place as u64
    }

    /// A replica loses its memory and starts again, if enough others remember.
    pub fn restart(&mut self, who: usize) {
        let n = self.hosts.len();
        let mut others: Vec<u64> = vec![];
        for k in (0..n).map(|k| (who + 1 + k) % n).take(n - 1) {
            if self.hosts[k].alive && self.hosts[k].replica.is_member() {
                others.push(self.hosts[k].replica.has_applied());
            }
        }
        let enough = n.div_ceil(2);
        if others.len() < enough || n == 1 {
            return;
        }
        // Any of them will do: those that are first to answer.
        let first = self.chance((others.len() - enough + 1) as u64) as usize;
        let members = self.members.clone();
        let mut replica = Replica::restarted(Pid::new(who), n, self.origin(who), Counters::default()).in_epoch(&members);
        replica.take_part_beyond(others[first..first + enough].iter().copied().max().unwrap_or(0));
        self.starts_again(who, Host::new(who, self.bits, &members, replica, None));
    }

    fn starts_again(&mut self, who: usize, host: Host) {
        let Host { skew, drift, slow, .. } = self.hosts[who];
        self.hosts[who] = Host { skew, drift, slow, ..host };
        // What was under way to its last life is not for this one: connections end with a process.
        self.flights.retain(|Reverse((_, _, to, _))| *to != who);
        self.begins(who);
        self.restarts += 1;
    }

    fn begins(&mut self, who: usize) {
        let now = self.hosts[who].clock(self.now);
        let Host { node, replica, .. } = &mut self.hosts[who];
        node.handle_start(now, replica);
    }

    /// A replica crashes and comes back from its disk, which has kept what was synced, and perhaps a part of what was not.
    pub fn comes_back(&mut self, who: usize) {
        let mut disk = self.hosts[who].disk.take().expect("it has one");
        if self.chance(2) == 0 {
            disk.kept();
        }
        if let Some(write) = disk.writes.take() {
            let part = self.chance(write.bytes.len() as u64 + 1) as usize;
            disk.write(&write.bytes[..part]);
        }
        let past = disk.read().expect("nothing but its end is damaged");
        let votes = past.votes.clone();
        let n = self.hosts[who].places.len();
        let mut replica = Replica::recovered(Pid::new(who), n, self.origin(who), Counters::default(), past).expect("its own snapshot");
        let members;
        // Initial members are configured with the first membership; the others ask for the current one.
        let told = if self.first.place(member(who, 0).peer).is_some() { &self.first } else { &self.members };
        (replica, members) = replica.rejoin(told, member(who, 0).peer);
        if members.place(member(who, 0).peer).is_none() {
            // It has been removed meanwhile.
            self.hosts[who].alive = false;
            return;
        }
        disk.begin(&mut replica, votes);
        self.starts_again(who, Host::new(who, self.bits, &members, replica, Some(disk)));
    }

    /// Handles a membership change: a remaining replica continues in the new cluster, a removed one stops when the others can do without
    /// it, and a new one starts.
    fn moves(&mut self, who: usize) {
        let Host { replica, .. } = &self.hosts[who];
        let (next, applied) = (replica.members().clone(), replica.applied());
        if next.epoch > self.members.epoch {
            self.members = next.clone();
        }
        let end = self.ends.entry(next.epoch - 1).or_insert(applied);
        *end = applied.min(*end);
        let Some(me) = next.place(member(who, 0).peer) else {
            let has_moved = |m: &&Member| self.hosts.get(place_of(m)).is_some_and(|host| host.replica.epoch() >= next.epoch);
            let gone = 2 * next.list.iter().filter(has_moved).count() > next.list.len();
            self.hosts[who].alive = !gone;
            return;
        };
        let origin = self.origin(who);
        let nobody = Replica::new(Pid::new(0), 1, 0, Counters::default());
        let Host { replica, disk, paused, skew, drift, slow, .. } = &mut self.hosts[who];
        let (replica, disk) = (std::mem::replace(replica, nobody).next_epoch(Pid::new(me), origin), disk.take());
        let more = (*paused, *skew, *drift, *slow);
        let host = Host::new(who, self.bits, &next, replica, disk);
        self.hosts[who] = Host { paused: more.0, skew: more.1, drift: more.2, slow: more.3, ..host };
        self.begins(who);
        if let Some(new) = next.list.last().filter(|last| place_of(last) == self.hosts.len()) {
            let (place, n) = (place_of(new), next.list.len());
            let replica = Replica::recovered(Pid::new(n - 1), n, self.origin(place), Counters::default(), Past::default());
            let mut replica = replica.expect("there is no snapshot").in_epoch(&next);
            replica.begin_log(Incarnations::default());
            let disk = Disk::new(owner(place), &mut replica);
            self.hosts.push(Host::new(place, self.bits, &next, replica, Some(disk)));
            self.begins(place);
        }
    }

    fn send(&mut self, from: usize, to: usize, flight: Flight) {
        let is_lost = self.chance(100) < self.net.loss;
        let Some(leaves) = self.net.leaves(self.now, from, to).filter(|_| !is_lost) else { return };
        let arrives = |world: &mut World, late: u64, flight: Flight| {
            world.sent += 1;
            let at = leaves + 50_000 + world.chance(world.net.delay) + late;
            world.flights.push(Reverse((at, world.sent, to, flight)));
        };
        if self.chance(100) < self.net.twice {
            arrives(self, 0, flight.clone());
        }
        if self.chance(100) < self.net.stale {
            let late = self.chance(2000 * MS);
            arrives(self, late, flight.clone());
        }
        let flipped = self.chance(100) < self.net.flipped;
        let flight = match flight {
            Flight::Frame(of, mut bytes) if flipped => {
                let at = self.chance(8 * bytes.len() as u64) as usize;
                bytes[at / 8] ^= 1 << (at % 8);
                Flight::Frame(of, bytes)
            }
            other => other,
        };
        arrives(self, 0, flight);
    }

    /// The host has handled something: its clients go on, and what it sends is sent.
    fn turn(&mut self, k: usize, clients_go_on: bool) {
        if clients_go_on {
            self.ask(k);
        }
        let (now, n) = (self.now, self.hosts[k].places.len());
        let host = &mut self.hosts[k];
        let clock = host.clock(now);
        host.looked = now;
        host.replica.set_clock(now / MS + host.skew);
        host.replica.turn(&mut host.node, clock, TIMEOUT / 2);
        self.tell_clients(k);
        let writes = self.write(k);
        self.record(k);
        let Host { node, replica, asks, asks_for_slots_at, places, me, .. } = &mut self.hosts[k];
        let (mut out, mut frame) = (vec![], vec![]);
        while let Some(to) = node.poll_transmit(&mut frame) {
            out.push((to, Flight::Frame(me.index(), frame.clone())));
        }
        while let Some((to, errand, origin, records)) = replica.forward() {
            out.push((to, Flight::Commands(errand, origin, records.to_vec())));
        }
        if !replica.is_member() && now >= *asks_for_slots_at {
            // It wants slots to pass until it may take part.
            *asks_for_slots_at = now + 100 * MS;
            let request = Flight::Commands(ForwardReason::Propose, replica.incarnation(), vec![]);
            out.extend(Pid::all(n).filter(|to| to != me).map(|to| (to, request.clone())));
        }
        if replica.is_behind() && n > 1 {
            *asks += 1;
            out.push((Pid::new((me.index() + 1 + *asks % (n - 1)) % n), Flight::Ask(k, replica.applied())));
        }
        let (question, whom) = replica.questions();
        out.extend(whom.into_iter().map(|to| (to, Flight::Reach(k, question))));
        let out: Vec<_> = out.into_iter().map(|(to, flight)| (places[to.index()], flight)).collect();
        out.into_iter().for_each(|(to, flight)| self.send(k, to, flight));
        if let Some(number) = writes {
            self.sent += 1;
            let at = now + MS / 10 + self.chance(self.disks);
            self.flights.push(Reverse((at, self.sent, k, Flight::Written(number))));
        }
        if self.hosts[k].slow > 0 {
            self.hosts[k].paused = now + self.chance(self.hosts[k].slow);
        }
        if self.hosts[k].replica.has_left_epoch() {
            self.moves(k);
        }
    }

    /// Clients without a command under way have another one, or some at once.
    fn ask(&mut self, k: usize) {
        for client in 0..CLIENTS {
            let together = 1 + self.chance(10) / 8 * self.chance(4);
            for _ in 0..if self.hosts[k].waits[client as usize].is_empty() { together } else { 0 } {
                let (by, key, unique) = (self.chance(3) as u8, self.chance(KEYS) as u8, self.history.len() as u32);
                let host = &mut self.hosts[k];
                host.replica.submit(client, &[&[key, by], &unique.to_le_bytes()[..]].concat());
                host.waits[client as usize].push_back(self.history.len());
                self.history.push(Operation { key: key.into(), input: by, called: self.now, returned: None });
            }
        }
    }

    /// One more client of this host has so many commands executed that change nothing.
    pub fn flood(&mut self, k: usize, count: usize) {
        (0..count).for_each(|_| self.hosts[k].replica.submit(CLIENTS, &[0; COMMAND]));
    }

    fn tell_clients(&mut self, k: usize) {
        let World { hosts, history, last, silence, answered: last_time, now, .. } = self;
        let Host { replica, waits, first, .. } = &mut hosts[k];
        replica.answers(|answers, bytes| {
            for answered in answers {
                if answered.session == CLIENTS || answered.number.wrapping_sub(first[answered.session as usize]) >= 1 << 31 {
                    continue;
                }
                let place = waits[answered.session as usize].pop_front().expect("a command has one answer");
                let sum = u32::from_le_bytes(bytes[answered.from..answered.to].try_into().expect("a sum"));
                let Operation { key, input, .. } = history[place];
                let last = last.entry((k, answered.session, key)).or_default();
                assert!(
                    sum >= *last + u32::from(input),
                    "the commands of a client of {k} are executed in their order: number {place} returns {sum} after {last}"
                );
                *last = sum;
                history[place].returned = Some((*now, sum));
                *silence = (*silence).max(*now - *last_time);
                *last_time = *now;
            }
        });
    }

    /// The number of a write that begins.
    fn write(&mut self, k: usize) -> Option<u64> {
        let Host { replica, disk, .. } = &mut self.hosts[k];
        let disk = disk.as_mut()?;
        let knows = disk.journal.note(replica);
        let mut begins = None;
        if disk.writes.is_none() {
            disk.writes = disk.journal.write(replica);
            disk.number += u64::from(disk.writes.is_some());
            begins = disk.writes.is_some().then_some(disk.number);
        }
        // Start over only while no write is pending: an instance that waits for one would wait forever.
        if !knows && disk.writes.is_none() && disk.keeping.is_none() {
            disk.begin_again(replica);
        }
        begins
    }

    fn record(&mut self, k: usize) {
        let Host { node, replica, places, me, .. } = &mut self.hosts[k];
        for begun in replica.begun() {
            self.recordings.begun(replica.epoch(), (*me, places.len()), begun);
        }
        while let Some((slot, output)) = node.poll_output() {
            if let Output::Record(Record::Round(record)) = output {
                self.recordings.round(replica.epoch(), slot, *me, record);
            }
        }
    }

    fn deliver(&mut self, to: usize, flight: Flight) {
        let kept = self.chance(8) == 0;
        let now = self.hosts[to].clock(self.now);
        let Host { node, replica, disk, places, .. } = &mut self.hosts[to];
        match flight {
            Flight::Written(number) => {
                if let Some(disk) = disk.as_mut().filter(|disk| disk.number == number)
                    && let Some(write) = disk.writes.take()
                {
                    disk.write(&write.bytes);
                    if kept {
                        disk.kept();
                    }
                    for (slot, round) in write.done(replica) {
                        node.handle_durable(now, slot, round, replica);
                    }
                }
            }
            Flight::Frame(from, frame) => node.handle_frame(now, Pid::new(from), &frame, replica),
            Flight::Commands(errand, origin, records) => replica.receive(errand, origin, &records),
            Flight::Decided(slot, batch) => replica.learn(slot, Batch::from_bytes(&batch).expect("a batch")),
            Flight::Snapshot(transfer) => self.transfer(to, transfer),
            Flight::Reach(from, question) => {
                if let Some(reach) = replica.reach() {
                    self.send(to, from, Flight::Reached(to, question, reach));
                }
            }
            Flight::Reached(who, question, reach) => {
                if let Some(who) = places.iter().position(|place| *place == who) {
                    replica.reached(Pid::new(who), question, reach);
                }
            }
            Flight::Ask(from, slot) => self.tell_log(to, from, slot),
            Flight::Time(time) => replica.hear_time(time),
        }
    }

    /// Goes on until this time; `clients_go_on`: they have always another command.
    pub fn until(&mut self, end: u64, clients_go_on: bool) {
        loop {
            let timers = self.hosts.iter().enumerate().filter(|(_, host)| host.alive).map(|(k, host)| (host.wakes().max(self.now + 1), k));
            let (timer, k) = timers.min().expect("somebody is alive");
            let flight = self.flights.peek().map_or(u64::MAX, |Reverse((at, ..))| *at);
            if timer.min(flight) > end {
                self.now = end;
                return;
            }
            self.now = self.now.max(timer.min(flight));
            if flight > timer {
                let clock = self.hosts[k].clock(self.now);
                let Host { node, replica, .. } = &mut self.hosts[k];
                node.handle_timer(clock, replica);
                self.turn(k, clients_go_on);
                continue;
            }
            let Reverse((_, number, to, flight)) = self.flights.pop().expect("peeked");
            let Host { alive, paused, slow, .. } = self.hosts[to];
            if alive && paused <= self.now {
                self.deliver(to, flight);
                self.turn(to, clients_go_on);
            } else if alive && (slow > 0 || matches!(flight, Flight::Written(_))) {
                // The disk does not pause, but its replica does; a slow replica handles every event eventually. Events are scheduled one
                // after the other: retrying all whenever it is free would take quadratic time.
                let free = paused.max(self.hosts[to].queue);
                self.hosts[to].queue = free + slow / 2;
                self.flights.push(Reverse((free, number, to, flight)));
            }
        }
    }

    pub fn start(&mut self) {
        for k in 0..self.hosts.len() {
            self.begins(k);
            self.turn(k, true);
        }
    }

    /// Describes the state of all replicas.
    pub fn told(&self) -> String {
        let tell = |host: &Host| {
            let Host { replica, node, .. } = host;
            let slot = replica.applied();
            let (status, round, epoch) = (node.status(slot), node.round(slot), replica.epoch());
            format!("{}epoch {epoch}, {replica:?}; the slot is {status:?} in round {round:?}", if host.alive { "" } else { "gone: " })
        };
        self.hosts.iter().map(tell).collect::<Vec<_>>().join("\n")
    }

    /// What must hold at any time.
    pub fn check(&self, case: &str) {
        assert_eq!(broken(&self.history), None, "{case}: a key whose history is not linearizable");
        let longest = self.hosts.iter().map(|host| &host.replica.machine().executed).max_by_key(|e| e.len()).expect("there are some");
        for host in &self.hosts {
            let executed = &host.replica.machine().executed;
            assert!(
                longest.starts_with(executed),
                "{case}: replicas execute the same commands in the same order, at the same time of the log"
            );
        }
        let mut once: Vec<_> = longest.iter().map(|(command, _)| command).collect();
        once.sort_unstable();
        once.dedup();
        assert_eq!(once.len(), longest.len(), "{case}: a command is executed once");
    }

    /// Every slot is an execution of the model, and what it decides is in the log, unless the replicas had changed before. How many rounds of
    /// processes there were.
    pub fn replay(&self, case: &str) -> usize {
        let mut log: BTreeMap<u64, &[u8]> = BTreeMap::new();
        for host in &self.hosts {
            let first = (0..=host.replica.applied()).find(|slot| host.replica.log_from(*slot).is_some()).expect("the last one");
            log.extend((first..).zip(host.replica.log_from(first).expect("found")));
        }
        let decided = |epoch: u64, slot: u64, batch: &Batch| {
            let is_void = self.ends.get(&epoch).is_some_and(|end| slot >= *end);
            match log.get(&slot) {
                Some(found) if !is_void && *found != batch.bytes() => Err(format!("it decides {batch:?}, and in the log is {found:?}")),
                _ => Ok(()),
            }
        };
        self.recordings.replay(decided).unwrap_or_else(|what| panic!("{case}: {what}"))
    }

    /// The network heals, and every live replica gets its outstanding answers, catches up and takes part.
    pub fn heal(&mut self, case: &str) {
        (self.net, self.disks) = (Network { delay: 100_000, ..Network::default() }, MS);
        self.hosts.iter_mut().for_each(|host| host.slow = 0);
        for _ in 0..10 {
            self.until(self.now + 40 * TIMEOUT, false);
            let up = || self.hosts.iter().filter(|host| host.alive);
            let at = up().map(|host| host.replica.applied()).max();
            if up().all(|host| host.waits.iter().all(VecDeque::is_empty) && Some(host.replica.applied()) == at && host.replica.is_member())
            {
                break;
            }
        }
        self.check(case);
        let most = self.hosts.iter().filter(|host| host.alive).map(|host| host.replica.applied()).max();
        for (k, host) in self.hosts.iter().enumerate().filter(|(_, host)| host.alive) {
            assert!(host.waits.iter().all(VecDeque::is_empty), "{case}: the clients of {k} have no answers\n{}", self.told());
            assert_eq!(Some(host.replica.applied()), most, "{case}: {k} is behind\n{}", self.told());
            assert!(host.replica.is_member(), "{case}: {k} does not take part\n{}", self.told());
            let live = host.node.live();
            assert!(live <= WINDOW, "{case}: {live} instances run at {k}, and nobody needs so many\n{}", self.told());
        }
    }
}
