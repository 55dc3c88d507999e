//! Replication without consensus: node 1 batches commands to two followers, which append and
//! acknowledge cumulatively; node 1 applies and replies at a majority. There is no
//! election, no term, no conflict check: no consensus logic at all.

use clap::Parser;
use peerbench::{Encoder, NodeArgs, State, net::*, wal::Wal};
use std::collections::VecDeque;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, mpsc};
use std::time::Duration;

/// How entries become durable.
enum Storage {
    Memory,
    Blocking(Wal),
    /// Another thread gets the new entries and their end, and reports the durable end.
    Thread {
        queue: mpsc::Sender<(Vec<u8>, u64)>,
        durable: Arc<AtomicU64>,
    },
}

impl Storage {
    fn thread(mut wal: Wal, wake: impl Fn() + Send + 'static) -> Storage {
        let (queue, queued) = mpsc::channel::<(Vec<u8>, u64)>();
        let durable = Arc::new(AtomicU64::new(0));
        let reported = durable.clone();

        std::thread::spawn(move || {
            for first in &queued {
                let all = [first].into_iter().chain(queued.try_iter());
                let end = all.fold(0, |_, (entries, end)| {
                    wal.append(1, &entries);
                    end
                });
                wal.sync().expect("the disk works");
                reported.store(end, Ordering::Release);
                wake();
            }
        });
        Storage::Thread { queue, durable }
    }

    /// Sends what is queued, and syncs the new entries, which end at `end`. Returns how many entries
    /// are durable now.
    fn sync(&mut self, entries: &[u8], end: u64, net: &mut Net) -> u64 {
        if !entries.is_empty() {
            net.flush();
            match self {
                Storage::Memory => {}
                Storage::Blocking(wal) => {
                    wal.append(1, entries);
                    wal.sync().expect("the disk works");
                }
                Storage::Thread { queue, .. } => {
                    queue.send((entries.to_vec(), end)).expect("the thread runs");
                }
            }
        }

        match self {
            Storage::Memory | Storage::Blocking(_) => end,
            Storage::Thread { durable, .. } => durable.load(Ordering::Acquire),
        }
    }
}

struct Floor {
    me: u64,
    log: Vec<u8>,          // arena of (u32 length, payload)
    offs: VecDeque<usize>, // start of each not yet applied entry
    next: u64,             // next index to append
    sent: u64,
    sent_off: usize,
    synced: u64,
    acked: [u64; 8],
    applied: u64,
    pending: VecDeque<(u32, u64)>,
    beat: bool,
    sm: State,
    encoder: Encoder,
    storage: Storage,
    /// The bytes of `log` that the storage has.
    stored: usize,
}

impl Floor {
    fn append(&mut self, payload: &[u8]) {
        self.offs.push_back(self.log.len());
        self.log.extend_from_slice(&(payload.len() as u32).to_le_bytes());
        self.log.extend_from_slice(payload);
        self.next += 1;
    }
    fn sync(&mut self, net: &mut Net) -> u64 {
        let from = std::mem::replace(&mut self.stored, self.log.len());
        self.storage.sync(&self.log[from..], self.next, net)
    }
    fn apply_to(&mut self, upto: u64, mut each: impl FnMut()) {
        while self.applied < upto {
            let o = self.offs.pop_front().unwrap();
            let len = u32::from_le_bytes(self.log[o..o + 4].try_into().unwrap()) as usize;
            self.sm.apply(&self.log[o + 4..o + 4 + len]);
            self.applied += 1;
            each();
        }
        if self.offs.is_empty() && self.sent == self.next && self.log.len() > 64 << 20 {
            self.log.drain(..self.stored);
            self.stored = 0;
            self.sent_off = self.log.len();
        }
    }
}

impl Node for Floor {
    fn on_peer(&mut self, from: u64, d: &[u8]) {
        if self.me == 1 {
            self.acked[from as usize] = u64::from_le_bytes(d[..8].try_into().unwrap());
        } else {
            let commit = u64::from_le_bytes(d[..8].try_into().unwrap());
            let mut p = 8;
            while p < d.len() {
                let len = u32::from_le_bytes(d[p..p + 4].try_into().unwrap()) as usize;
                self.append(&d[p + 4..p + 4 + len]);
                p += 4 + len;
            }
            self.sent = self.next;
            self.sent_off = self.log.len();
            self.apply_to(commit.min(self.next), || {});
        }
    }
    fn on_client(&mut self, conn: u32, id: u64, payload: &[u8]) {
        if self.me == 1 {
            self.pending.push_back((conn, id));
            let mut encoder = std::mem::take(&mut self.encoder);
            self.append(encoder.entry(payload));
            self.encoder = encoder;
        }
    }
    fn is_leader(&self) -> bool {
        self.me == 1
    }
    fn digest(&self) -> u64 {
        self.sm.digest()
    }
    fn tick(&mut self) {
        self.beat = true;
    }
    fn step(&mut self, net: &mut Net) {
        if self.me == 1 {
            if self.sent < self.next || std::mem::take(&mut self.beat) {
                // messages of at most about 64 KiB, cut between entries
                let (commit, mut at, end) = (self.applied, self.sent_off, self.log.len());
                loop {
                    let from = at;
                    while at < end && at - from < 64 << 10 {
                        at += 4 + u32::from_le_bytes(self.log[at..at + 4].try_into().unwrap())
                            as usize;
                    }
                    for to in net.peers() {
                        let body = &self.log[from..at];
                        net.send(to, |b| {
                            b.extend_from_slice(&commit.to_le_bytes());
                            b.extend_from_slice(body);
                        });
                    }
                    if at >= end {
                        break;
                    }
                }
                self.sent = self.next;
                self.sent_off = self.log.len();
            }
            self.synced = self.sync(net);
            let mut m = [self.synced, self.acked[2], self.acked[3]];
            m.sort_unstable();
            let mut pend = std::mem::take(&mut self.pending);
            self.apply_to(m[1], || {
                if let Some((c, id)) = pend.pop_front() {
                    net.reply(c, id);
                }
            });
            self.pending = pend;
        } else {
            let upto = self.sync(net);
            if std::mem::replace(&mut self.synced, upto) < upto {
                net.send(1, |b| b.extend_from_slice(&upto.to_le_bytes()));
            }
        }
    }
}

fn main() {
    let a = NodeArgs::parse();
    let net = Net::start(&a).expect("net");
    let storage = match a.wal() {
        Some(wal) if a.sync_thread => Storage::thread(wal, net.waker().expect("net")),
        Some(wal) => Storage::Blocking(wal),
        None => Storage::Memory,
    };
    let f = Floor {
        me: a.id,
        log: Vec::new(),
        offs: VecDeque::new(),
        next: 0,
        sent: 0,
        sent_off: 0,
        synced: 0,
        acked: [0; 8],
        applied: 0,
        pending: VecDeque::new(),
        beat: false,
        sm: a.state(),
        encoder: a.encoder(),
        storage,
        stored: 0,
    };
    net.run(f, Duration::from_millis(a.timer(100)))
}
