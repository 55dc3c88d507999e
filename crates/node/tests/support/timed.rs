//! A replicated log on links and disks of given speeds, in virtual time. For example, with a delay
//! of 100 ms on all links, `load(&[0], SECOND)` measures the writes of a client at p0.

use heardof::prelude::*;
use heardof_algorithms::StableLog;
use heardof_core::describe::describe;
use heardof_node::storage::Entry;
use heardof_node::wire::{self, SectionKind};
use heardof_node::{Attempt, Config, LongLived, NoApp, Node, Output};
use std::collections::BTreeMap;
use std::sync::LazyLock;

pub const MS: u64 = 1_000_000;
pub const SECOND: u64 = 1000 * MS;

type Log = StableLog<String>;

static SETTINGS: LazyLock<LongLived> =
    LazyLock::new(|| LongLived::of(&describe::<Log>().unwrap()).with_deferred_syncs());

/// One direction of a link. It keeps the order of frames.
#[derive(Clone, Copy, Default)]
pub struct Link {
    pub delay: u64,
    pub nanos_per_byte: u64,
    pub is_cut: bool,
    free_at: u64,
}

pub struct Member {
    node: Node<Log>,
    pub sync_time: u64,
    pub syncs: usize,
    disk: BTreeMap<u64, Entry>,
    /// The key, round and bytes of the entries that are being synced, and when that ends.
    syncing: Vec<(u64, u64, Vec<u8>)>,
    synced_at: u64,
    /// The entries that the application has seen.
    pub reported: Vec<String>,
    /// The open write of its client, and when it began.
    write: Option<(String, u64)>,
    latencies: Vec<u64>,
    /// The last round in which it has sent a message.
    spoke_in: Option<u64>,
}

pub struct Cluster {
    pub members: Vec<Member>,
    /// By sender and receiver.
    pub links: Vec<Vec<Link>>,
    /// The length of a command, besides its unique prefix.
    pub padding: usize,
    /// How long a member is silent for each byte of a fragmented message that it encodes.
    pub encoding_nanos_per_byte: u64,
    /// Sender, receiver and bytes, by time of arrival and serial number.
    frames: BTreeMap<(u64, u64), (usize, usize, Vec<u8>)>,
    serial: u64,
    now: u64,
}

fn node(me: usize, n: usize) -> Node<Log> {
    let config = Config { park: true, ..Config::new("test", 0, Pid::new(me), n) };
    Node::long_lived(config, *SETTINGS).unwrap()
}

/// The length of the messages whose first fragment is in this frame.
fn begun_bytes(frame: &[u8]) -> u64 {
    let total = |section: wire::Section<'_>| match (section.kind, section.payload) {
        (SectionKind::Here, &[4, _, a, b, c, d, 0, 0, 0, 0, ..]) => {
            u32::from_le_bytes([a, b, c, d])
        }
        _ => 0,
    };
    wire::sections(frame).map(total).map(u64::from).sum()
}

impl Cluster {
    /// A cluster with default settings, in which p0 leads.
    pub fn new(n: usize, round_trip: u64, sync_time: u64) -> Cluster {
        let member = |me| {
            let mut node = node(me, n);
            node.handle_propose(0, 0, (), (), &mut NoApp).unwrap();
            node.handle_start(0, &mut NoApp);
            Member {
                node,
                sync_time,
                syncs: 0,
                disk: BTreeMap::new(),
                syncing: vec![],
                synced_at: 0,
                reported: vec![],
                write: None,
                latencies: vec![],
                spoke_in: None,
            }
        };
        let mut cluster = Cluster {
            members: (0..n).map(member).collect(),
            links: vec![vec![Link { delay: round_trip / 2, ..Link::default() }; n]; n],
            padding: 0,
            encoding_nanos_per_byte: 0,
            frames: BTreeMap::new(),
            serial: 0,
            now: 0,
        };

        (0..3).for_each(|_| _ = cluster.write(0));
        assert_eq!(cluster.leader(0), Some(Pid::new(0)));
        cluster
    }

    pub fn leader(&self, p: usize) -> Option<Pid> {
        self.members[p].node.state(0).unwrap().leader
    }

    /// Changes all links of `p`.
    pub fn around(&mut self, p: usize, change: impl Fn(&mut Link)) {
        for q in 0..self.members.len() {
            change(&mut self.links[p][q]);
            change(&mut self.links[q][p]);
        }
    }

    /// The latency of one write.
    pub fn write(&mut self, p: usize) -> u64 {
        let limit = self.now + 20 * SECOND;
        self.submit(p);
        while self.members[p].write.is_some() {
            assert!(self.now < limit, "the write at p{p} does not commit");
            self.step(limit);
        }
        self.members[p].latencies.pop().unwrap()
    }

    /// Runs a client with one write at a time at each of `writers`. Returns their sorted latencies,
    /// with the age of the write that is still open.
    pub fn load(&mut self, writers: &[usize], duration: u64) -> Vec<Vec<u64>> {
        let end = self.now + duration;
        while self.now < end {
            writers.iter().for_each(|p| self.submit(*p));
            self.step(end);
        }

        let latencies = |p: &usize| {
            let member = &mut self.members[*p];
            let mut all = std::mem::take(&mut member.latencies);
            all.extend(member.write.as_ref().map(|(_, began)| end - began));
            all.sort_unstable();
            all
        };
        writers.iter().map(latencies).collect()
    }

    fn recovered(&self, p: usize) -> Node<Log> {
        let mut node = node(p, self.members.len());
        for (key, entry) in &self.members[p].disk {
            node.recover(*key, entry, &mut NoApp).unwrap();
        }
        node
    }

    /// Whether some member would have applied these entries after a power loss of all.
    fn is_on_a_disk(&self, entries: &[String]) -> bool {
        (0..self.members.len())
            .any(|q| self.recovered(q).state(0).unwrap().applied.starts_with(entries))
    }

    /// The entries in the state of `p`.
    pub fn applied(&self, p: usize) -> &[String] {
        &self.members[p].node.state(0).unwrap().applied
    }

    /// Restarts `p` with what it has synced. Returns how many rounds it has lost.
    pub fn lose_power(&mut self, p: usize) -> u64 {
        assert!(self.is_on_a_disk(&self.members[p].reported), "p{p} has lost an output");

        let mut node = self.recovered(p);
        let member = &mut self.members[p];
        assert!(node.round(0) >= member.spoke_in, "p{p} has lost the cause of a message");

        let lost = member.node.round(0).unwrap() - node.round(0).unwrap();
        node.handle_start(self.now, &mut NoApp);
        member.node = node;
        member.syncing.clear();
        member.write = None;
        self.settle(p);
        lost
    }

    fn submit(&mut self, p: usize) {
        let member = &mut self.members[p];
        if member.write.is_none() {
            self.serial += 1;
            let command = format!("{}{}", self.serial, " ".repeat(self.padding));
            member.node.handle_offer(self.now, Some(command.clone()), Attempt::First, &mut NoApp);
            member.write = Some((command, self.now));
            self.settle(p);
        }
    }

    /// Handles the next event, unless it comes after `limit`.
    fn step(&mut self, limit: u64) {
        let due = |member: &Member| {
            let synced_at = if member.syncing.is_empty() { u64::MAX } else { member.synced_at };
            member.node.poll_timer().unwrap_or(u64::MAX).min(synced_at)
        };
        let (wake_at, p) = self.members.iter().map(due).zip(0..).min().unwrap();
        let arrival = self.frames.keys().next().map_or(u64::MAX, |(at, _)| *at);
        self.now = self.now.max(wake_at.min(arrival).min(limit));

        if wake_at <= self.now {
            self.members[p].wake(self.now);
            self.settle(p);
        } else if arrival <= self.now {
            let (_, (from, to, frame)) = self.frames.pop_first().unwrap();
            self.members[to].node.handle_frame(self.now, Pid::new(from), &frame, &mut NoApp);
            self.settle(to);
        }
    }

    fn settle(&mut self, p: usize) {
        let member = &mut self.members[p];
        member.serve_client(self.now);
        member.begin_sync(self.now);

        let mut frame = vec![];
        let next_frame = || member.node.poll_transmit(&mut frame).map(|to| (to, frame.clone()));
        let frames: Vec<_> = std::iter::from_fn(next_frame).collect();
        let encoded: u64 = frames.iter().map(|(_, frame)| begun_bytes(frame)).sum();
        for link in &mut self.links[p] {
            link.free_at = link.free_at.max(self.now) + encoded * self.encoding_nanos_per_byte;
        }

        for (to, frame) in frames {
            let messages = wire::sections(&frame).filter(|part| part.kind == SectionKind::Message);
            member.spoke_in = member.spoke_in.max(messages.map(|message| message.round).max());

            let link = &mut self.links[p][to.index()];
            if !link.is_cut {
                link.free_at += frame.len() as u64 * link.nanos_per_byte;
                self.serial += 1;
                self.frames
                    .insert((link.free_at + link.delay, self.serial), (p, to.index(), frame));
            }
        }
    }
}

impl Member {
    fn wake(&mut self, now: u64) {
        if self.synced_at <= now {
            for (key, round, bytes) in self.syncing.drain(..) {
                self.disk.insert(key, Entry::State { round, bytes });
                assert!(self.node.handle_durable(now, key, round, &mut NoApp));
            }
        }
        self.node.handle_timer(now, &mut NoApp);
    }

    fn serve_client(&mut self, now: u64) {
        let new =
            self.node.state(0).unwrap().applied.get(self.reported.len()..).unwrap_or_default();
        if !new.is_empty() && !self.node.is_stream_durable() {
            self.node.request_sync();
            return;
        }

        self.reported.extend_from_slice(new);
        if let Some((_, began)) = self.write.take_if(|(command, _)| new.contains(command)) {
            self.latencies.push(now - began);
            self.node.handle_offer(now, None, Attempt::Retry, &mut NoApp);
        }
        if let Some((command, _)) = self.write.as_ref().filter(|_| self.node.is_retry_due(now)) {
            self.node.handle_offer(now, Some(command.clone()), Attempt::Retry, &mut NoApp);
        }
    }

    fn begin_sync(&mut self, now: u64) {
        if !self.syncing.is_empty() {
            return;
        }
        while let Some((key, output)) = self.node.poll_output() {
            let Output::Persist { round, bytes } = output else { panic!("{output:?}") };
            self.syncing.push((key, round, bytes));
        }
        self.syncs += usize::from(!self.syncing.is_empty());
        self.synced_at = now + self.sync_time;
    }
}
