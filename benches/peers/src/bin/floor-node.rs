//! Replication without consensus: node 1 batches commands to two followers, which append and
//! acknowledge cumulatively; node 1 applies and replies at a majority. There is no
//! election, no term, no conflict check: no consensus logic at all.

use clap::Parser;
use peerbench::{Encoder, NodeArgs, State, net::*, wal::Wal};
use std::collections::VecDeque;
use std::time::Duration;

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
    ack_due: bool,
    beat: bool,
    sm: State,
    encoder: Encoder,
    wal: Option<Wal>,
}

impl Floor {
    fn append(&mut self, payload: &[u8]) {
        self.offs.push_back(self.log.len());
        self.log.extend_from_slice(&(payload.len() as u32).to_le_bytes());
        self.log.extend_from_slice(payload);
        self.next += 1;
        if let Some(w) = &mut self.wal {
            w.append(1, payload);
        }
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
            self.log.clear();
            self.sent_off = 0;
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
            self.ack_due = true;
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
            if let Some(w) = self.wal.as_mut().filter(|w| w.dirty()) {
                net.flush();
                w.sync().unwrap();
            }
            self.synced = self.next;
            let mut m = [self.synced, self.acked[2], self.acked[3]];
            m.sort_unstable();
            let mut pend = std::mem::take(&mut self.pending);
            self.apply_to(m[1], || {
                if let Some((c, id)) = pend.pop_front() {
                    net.reply(c, id);
                }
            });
            self.pending = pend;
        } else if self.ack_due {
            if let Some(w) = &mut self.wal {
                w.sync().unwrap();
            }
            self.ack_due = false;
            let upto = self.next;
            net.send(1, |b| b.extend_from_slice(&upto.to_le_bytes()));
        }
    }
}

fn main() {
    let a = NodeArgs::parse();
    let net = Net::start(&a).expect("net");
    let wal = a.wal();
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
        ack_due: false,
        beat: false,
        sm: a.state(),
        encoder: a.encoder(),
        wal,
    };
    net.run(f, Duration::from_millis(a.timer(100)))
}
