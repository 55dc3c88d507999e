//! Three-replica log on the `omnipaxos` crate.
//! Storage: entries in a Vec; in fsync mode every write also goes to a WAL whose group
//! commit (one fdatasync) happens once per loop turn, before any acknowledgement leaves.

use bytes::Bytes;
use clap::Parser;
use omnipaxos::{
    ClusterConfig, OmniPaxos, OmniPaxosConfig, ServerConfig,
    ballot_leader_election::Ballot,
    messages::{Message, sequence_paxos::PaxosMsg},
    storage::{Entry, NoSnapshot, StopSign, Storage, StorageOp, StorageResult},
    util::LogEntry,
};
use peerbench::{Encoder, NodeArgs, State, net::*, wal::Wal};
use serde::{Deserialize, Serialize};
use std::cell::RefCell;
use std::collections::VecDeque;
use std::rc::Rc;
use std::time::Duration;

#[derive(Clone, Debug, Serialize, Deserialize)]
struct Cmd(Bytes);
impl Entry for Cmd {
    type Snapshot = NoSnapshot;
}

/// How many decided entries `--reuse` keeps in memory.
const KEPT_ENTRIES: usize = 1 << 16;

struct Store {
    log: VecDeque<Cmd>,
    /// The index of the first entry in `log`.
    first: usize,
    kept_entries: usize,
    promise: Option<Ballot>,
    accepted: Option<Ballot>,
    decided: usize,
    compacted: usize,
    stopsign: Option<StopSign>,
    wal: Option<Rc<RefCell<Wal>>>,
}

impl Store {
    fn position(&self, index: usize) -> StorageResult<usize> {
        Ok(index.checked_sub(self.first).ok_or("a replica needs an entry that was dropped")?)
    }
    fn rec(&self, kind: u8, v: &impl Serialize) {
        if let Some(w) = &self.wal {
            w.borrow_mut().append_with(kind, |b| bincode::serialize_into(b, v).unwrap());
        }
    }
}

impl Storage<Cmd> for Store {
    fn write_atomically(&mut self, ops: Vec<StorageOp<Cmd>>) -> StorageResult<()> {
        for op in ops {
            match op {
                StorageOp::AppendEntry(e) => self.append_entry(e)?,
                StorageOp::AppendEntries(e) => self.append_entries(e)?,
                StorageOp::AppendOnPrefix(i, e) => self.append_on_prefix(i, e)?,
                StorageOp::SetPromise(b) => self.set_promise(b)?,
                StorageOp::SetDecidedIndex(i) => self.set_decided_idx(i)?,
                StorageOp::SetAcceptedRound(b) => self.set_accepted_round(b)?,
                StorageOp::SetCompactedIdx(i) => self.set_compacted_idx(i)?,
                StorageOp::Trim(i) => self.trim(i)?,
                StorageOp::SetStopsign(s) => self.set_stopsign(s)?,
                StorageOp::SetSnapshot(s) => self.set_snapshot(s)?,
            }
        }
        Ok(())
    }
    fn append_entry(&mut self, e: Cmd) -> StorageResult<()> {
        if let Some(w) = &self.wal {
            w.borrow_mut().append(1, &e.0);
        }
        self.log.push_back(e);
        Ok(())
    }
    fn append_entries(&mut self, es: Vec<Cmd>) -> StorageResult<()> {
        for e in es {
            self.append_entry(e)?;
        }
        Ok(())
    }
    fn append_on_prefix(&mut self, from: usize, es: Vec<Cmd>) -> StorageResult<()> {
        self.rec(2, &(from as u64));
        self.log.truncate(self.position(from)?);
        self.append_entries(es)
    }
    fn set_promise(&mut self, b: Ballot) -> StorageResult<()> {
        self.rec(3, &b);
        self.promise = Some(b);
        Ok(())
    }
    // the decided index need not be durable: it is learnt again from a majority
    fn set_decided_idx(&mut self, i: usize) -> StorageResult<()> {
        let obsolete = self.decided.saturating_sub(self.kept_entries).saturating_sub(self.first);
        if obsolete > 0 {
            self.log.drain(..obsolete);
            self.first += obsolete;
        }
        self.decided = i;
        Ok(())
    }
    fn get_decided_idx(&self) -> StorageResult<usize> {
        Ok(self.decided)
    }
    fn set_accepted_round(&mut self, b: Ballot) -> StorageResult<()> {
        self.rec(4, &b);
        self.accepted = Some(b);
        Ok(())
    }
    fn get_accepted_round(&self) -> StorageResult<Option<Ballot>> {
        Ok(self.accepted)
    }
    fn get_entries(&self, from: usize, to: usize) -> StorageResult<Vec<Cmd>> {
        let range = self.position(from)?..self.position(to)?;
        if range.is_empty() || range.end > self.log.len() {
            return Ok(vec![]);
        }
        Ok(self.log.range(range).cloned().collect())
    }
    fn get_log_len(&self) -> StorageResult<usize> {
        Ok(self.first + self.log.len())
    }
    fn get_suffix(&self, from: usize) -> StorageResult<Vec<Cmd>> {
        self.get_entries(from, self.get_log_len()?)
    }
    fn get_promise(&self) -> StorageResult<Option<Ballot>> {
        Ok(self.promise)
    }
    fn set_stopsign(&mut self, s: Option<StopSign>) -> StorageResult<()> {
        self.stopsign = s;
        Ok(())
    }
    fn get_stopsign(&self) -> StorageResult<Option<StopSign>> {
        Ok(self.stopsign.clone())
    }
    fn trim(&mut self, _: usize) -> StorageResult<()> {
        Ok(())
    }
    fn set_compacted_idx(&mut self, i: usize) -> StorageResult<()> {
        self.compacted = i;
        Ok(())
    }
    fn get_compacted_idx(&self) -> StorageResult<usize> {
        Ok(self.compacted)
    }
    fn set_snapshot(&mut self, _: Option<NoSnapshot>) -> StorageResult<()> {
        Ok(())
    }
    fn get_snapshot(&self) -> StorageResult<Option<NoSnapshot>> {
        Ok(None)
    }
}

struct Op {
    op: OmniPaxos<Cmd, Store>,
    out: Vec<Message<Cmd>>,
    applied: usize,
    pending: VecDeque<(u32, u64)>,
    sm: State,
    encoder: Encoder,
    wal: Option<Rc<RefCell<Wal>>>,
}

fn send(net: &mut Net, m: &Message<Cmd>) {
    net.send(m.get_receiver(), |b| bincode::serialize_into(b, m).expect("encode"));
}

impl Node for Op {
    fn on_peer(&mut self, _: u64, d: &[u8]) {
        self.op.handle_incoming(bincode::deserialize(d).expect("decode"));
    }
    fn on_client(&mut self, conn: u32, id: u64, payload: &[u8]) {
        let command = Cmd(Bytes::copy_from_slice(self.encoder.entry(payload)));
        // Only one replica has clients, so all entries that it decides from now on are theirs.
        if self.op.append(command).is_ok() {
            self.pending.push_back((conn, id));
        }
    }
    fn is_leader(&self) -> bool {
        matches!(self.op.get_current_leader(), Some((l, true)) if l == self.op.get_pid())
    }
    fn digest(&self) -> u64 {
        self.sm.digest()
    }
    fn tick(&mut self) {
        self.op.tick();
    }
    fn step(&mut self, net: &mut Net) {
        self.op.take_outgoing_messages(&mut self.out);
        if let Some(w) = self.wal.clone().filter(|w| w.borrow().dirty()) {
            // new entries may travel while this node's own copy is being made durable;
            // promises and acknowledgements wait for the disk
            let early = |m: &Message<Cmd>| matches!(m, Message::SequencePaxos(p) if matches!(p.msg, PaxosMsg::AcceptDecide(_)));
            for m in self.out.iter().filter(|m| early(m)) {
                send(net, m);
            }
            self.out.retain(|m| !early(m));
            net.flush();
            w.borrow_mut().sync().expect("wal");
        }
        for m in self.out.drain(..) {
            send(net, &m);
        }
        if self.op.get_decided_idx() > self.applied {
            for e in self.op.read_decided_suffix(self.applied).unwrap_or_default() {
                if let LogEntry::Decided(c) = e {
                    self.sm.apply(&c.0);
                    if let Some((conn, id)) = self.pending.pop_front() {
                        net.reply(conn, id);
                    }
                }
                self.applied += 1;
            }
        }
    }
}

fn main() {
    let a = NodeArgs::parse();
    let net = Net::start(&a).expect("net");
    let wal = a.wal().map(|wal| Rc::new(RefCell::new(wal)));
    let store = Store {
        log: VecDeque::new(),
        first: 0,
        kept_entries: if a.reuse { KEPT_ENTRIES } else { usize::MAX },
        promise: None,
        accepted: None,
        decided: 0,
        compacted: 0,
        stopsign: None,
        wal: wal.clone(),
    };
    let cfg = OmniPaxosConfig {
        cluster_config: ClusterConfig {
            configuration_id: 1,
            nodes: vec![1, 2, 3],
            flexible_quorum: None,
        },
        server_config: ServerConfig {
            pid: a.id,
            // Rare ticks keep an idle cluster cheap, and the filling of a file causes no election.
            election_tick_timeout: if a.slow_timers { 1 } else { 5 },
            resend_message_tick_timeout: 20,
            ..Default::default()
        },
    };
    let op = cfg.build(store).expect("config");
    net.run(
        Op {
            op,
            out: vec![],
            applied: 0,
            pending: VecDeque::new(),
            sm: a.state(),
            encoder: a.encoder(),
            wal,
        },
        Duration::from_millis(a.timer(100)),
    )
}
