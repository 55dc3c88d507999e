//! Three-replica log on `openraft` 0.10 (alpha), tokio TCP transport, bincode,
//! with its pipelined stream of append requests. In fsync mode a WAL thread groups whatever
//! is queued into one fdatasync.

use bytes::Bytes;
use clap::Parser;
use futures_util::{Stream, StreamExt, TryStreamExt};
use openraft::base::{BoxFuture, BoxStream};
use openraft::entry::RaftEntry;
use openraft::errors::{NetworkError, RPCError, ReplicationClosed, StreamingError};
use openraft::network::{RPCOption, RaftNetworkFactory, RaftNetworkV2};
use openraft::raft::*;
use openraft::storage::*;
use openraft::{alias::*, *};
use peerbench::buffer::ReadBuffer;
use peerbench::{ASK_DIGEST, ASK_LEADER, Encoder, NOT_LEADER, NodeArgs, State, wal::Wal};
use serde::{Deserialize, Serialize, de::DeserializeOwned};
use std::fmt::Debug;
use std::future::Future;
use std::io;
use std::marker::PhantomData;
use std::net::SocketAddr;
use std::ops::{Bound, RangeBounds};
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::sync::{Arc, Mutex, mpsc};
use tokio::io::{AsyncRead, AsyncReadExt, AsyncWriteExt, BufReader};
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::mpsc::{UnboundedSender, unbounded_channel};

#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Cmd(Bytes);
impl std::fmt::Display for Cmd {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "{} B", self.0.len())
    }
}

pub struct Reply<T>(UnboundedSender<u64>, u64, PhantomData<fn(T)>);
impl<T: OptionalSend + 'static> openraft::raft::responder::Responder<C, T> for Reply<T> {
    fn on_complete(self, result: T) {
        // only a committed and applied write is acknowledged
        if let Some(Ok(_)) = (&result as &dyn std::any::Any).downcast_ref::<ClientWriteResult<C>>()
        {
            let _ = self.0.send(self.1);
        }
    }
}

#[derive(Debug, Clone, Copy, Default, Eq, PartialEq, Ord, PartialOrd)]
pub struct C;
type LeaderId = openraft::impls::leader_id_adv::LeaderId<u64, u64>;
impl RaftTypeConfig for C {
    type D = Cmd;
    type R = ();
    type NodeId = u64;
    type Node = ();
    type Term = u64;
    type LeaderId = LeaderId;
    type Vote = openraft::impls::Vote<LeaderId>;
    type Payload = EntryPayload<Cmd, u64, ()>;
    type Entry = DefaultEntryOf<C>;
    type Responder<T>
        = Reply<T>
    where
        T: OptionalSend + 'static;
    type Batch<T>
        = openraft::impls::InlineBatch<T>
    where
        T: OptionalSend + 'static;
    type AsyncRuntime = openraft::impls::TokioRuntime;
    type ErrorSource = openraft::AnyError;
}
type Id = u64;
type Ent = EntryOf<C>;
type EntriesAndVote = (Vec<Ent>, Option<VoteOf<C>>);
type Applied = (State, Option<LogIdOf<C>>, StoredMembershipOf<C>);

#[derive(Clone)]
struct Store {
    log: Arc<Mutex<EntriesAndVote>>,
    wal: Option<mpsc::Sender<(Vec<u8>, Done)>>,
}
enum Done {
    Log(IOFlushed<C>),
    Vote(tokio::sync::oneshot::Sender<()>),
}

fn wal_thread(mut wal: Wal) -> mpsc::Sender<(Vec<u8>, Done)> {
    let (tx, rx) = mpsc::channel::<(Vec<u8>, Done)>();
    std::thread::spawn(move || {
        while let Ok((b, d)) = rx.recv() {
            let mut done = vec![d];
            wal.append(1, &b);
            while let Ok((b, d)) = rx.try_recv() {
                wal.append(1, &b);
                done.push(d);
            }
            wal.sync().expect("wal");
            for d in done {
                match d {
                    Done::Log(cb) => cb.io_completed(Ok(())),
                    Done::Vote(tx) => drop(tx.send(())),
                }
            }
        }
    });
    tx
}

fn bounds(r: impl RangeBounds<u64>, len: usize) -> (usize, usize) {
    let a = match r.start_bound() {
        Bound::Included(x) => *x,
        Bound::Excluded(x) => *x + 1,
        Bound::Unbounded => 0,
    };
    let b = match r.end_bound() {
        Bound::Included(x) => *x + 1,
        Bound::Excluded(x) => *x,
        Bound::Unbounded => len as u64,
    };
    let b = (b as usize).min(len);
    ((a as usize).min(b), b)
}

impl RaftLogReader<C> for Store {
    async fn try_get_log_entries<RB: RangeBounds<u64> + Clone + Debug + OptionalSend>(
        &mut self,
        range: RB,
    ) -> Result<Vec<Ent>, io::Error> {
        let l = self.log.lock().unwrap();
        let (a, b) = bounds(range, l.0.len());
        Ok(l.0[a..b].to_vec())
    }
    async fn read_vote(&mut self) -> Result<Option<VoteOf<C>>, io::Error> {
        Ok(self.log.lock().unwrap().1)
    }
}

impl RaftLogStorage<C> for Store {
    type LogReader = Self;
    async fn get_log_state(&mut self) -> Result<LogState<C>, io::Error> {
        let last = self.log.lock().unwrap().0.last().map(|e| e.log_id());
        Ok(LogState { last_purged_log_id: None, last_log_id: last })
    }
    async fn get_log_reader(&mut self) -> Self {
        self.clone()
    }
    async fn save_vote(&mut self, v: &VoteOf<C>) -> Result<(), io::Error> {
        self.log.lock().unwrap().1 = Some(*v);
        if let Some(w) = &self.wal {
            let (tx, rx) = tokio::sync::oneshot::channel();
            let _ = w.send((bincode::serialize(v).unwrap(), Done::Vote(tx)));
            let _ = rx.await;
        }
        Ok(())
    }
    async fn append<I>(&mut self, entries: I, cb: IOFlushed<C>) -> Result<(), io::Error>
    where
        I: IntoIterator<Item = Ent> + OptionalSend,
        I::IntoIter: OptionalSend,
    {
        let mut bytes = Vec::new();
        {
            let mut l = self.log.lock().unwrap();
            for e in entries {
                if self.wal.is_some() {
                    bincode::serialize_into(&mut bytes, &e).unwrap();
                }
                l.0.push(e);
            }
        }
        match &self.wal {
            Some(w) => drop(w.send((bytes, Done::Log(cb)))),
            None => cb.io_completed(Ok(())),
        }
        Ok(())
    }
    async fn truncate_after(&mut self, last: Option<LogIdOf<C>>) -> Result<(), io::Error> {
        self.log.lock().unwrap().0.truncate(last.map_or(0, |l| l.index as usize + 1));
        Ok(())
    }
    async fn purge(&mut self, _: LogIdOf<C>) -> Result<(), io::Error> {
        Ok(())
    }
}

#[derive(Clone)]
struct Machine(Arc<Mutex<Applied>>);

impl RaftSnapshotBuilder<C> for Machine {
    type SnapshotData = Vec<u8>;
    async fn build_snapshot(&mut self) -> Result<SnapshotOf<C, Vec<u8>>, io::Error> {
        unreachable!("snapshot policy is Never")
    }
}

impl RaftStateMachine<C> for Machine {
    type SnapshotData = Vec<u8>;
    type SnapshotBuilder = Self;
    async fn applied_state(
        &mut self,
    ) -> Result<(Option<LogIdOf<C>>, StoredMembershipOf<C>), io::Error> {
        let m = self.0.lock().unwrap();
        Ok((m.1, m.2.clone()))
    }
    async fn apply<S>(&mut self, mut entries: S) -> Result<(), io::Error>
    where
        S: Stream<Item = Result<EntryResponder<C>, io::Error>> + Unpin + OptionalSend,
    {
        while let Some((e, responder)) = entries.try_next().await? {
            let mut m = self.0.lock().unwrap();
            m.1 = Some(e.log_id);
            match e.payload {
                EntryPayload::Normal(c) => m.0.apply(&c.0),
                EntryPayload::Membership(x) => {
                    m.2 = StoredMembershipOf::<C>::new(Some(e.log_id), x)
                }
                EntryPayload::Blank => {}
            }
            drop(m);
            if let Some(r) = responder {
                r.send(());
            }
        }
        Ok(())
    }
    async fn get_snapshot_builder(&mut self) -> Self {
        self.clone()
    }
    async fn install_snapshot(
        &mut self,
        _: &SnapshotMetaOf<C>,
        _: Vec<u8>,
    ) -> Result<(), io::Error> {
        unreachable!("snapshot policy is Never")
    }
    async fn get_current_snapshot(&mut self) -> Result<Option<SnapshotOf<C, Vec<u8>>>, io::Error> {
        Ok(None)
    }
}

#[derive(Serialize, Deserialize)]
enum Rpc {
    /// From here on the connection carries append requests one way and results the other.
    Stream,
    Append(AppendEntriesRequest<C>),
    Vote(VoteRequest<C>),
    PreVote(VoteRequest<C>),
}

async fn read_msg<R: DeserializeOwned>(
    s: &mut (impl AsyncRead + Unpin),
    buf: &mut Vec<u8>,
) -> io::Result<R> {
    let n = s.read_u32_le().await? as usize;
    buf.resize(n, 0);
    s.read_exact(buf).await?;
    bincode::deserialize(buf).map_err(io::Error::other)
}
fn frame(v: &impl Serialize) -> Vec<u8> {
    let mut b = vec![0u8; 4];
    bincode::serialize_into(&mut b, v).unwrap();
    let n = (b.len() - 4) as u32;
    b[..4].copy_from_slice(&n.to_le_bytes());
    b
}
async fn dial(addr: SocketAddr) -> io::Result<TcpStream> {
    let s = TcpStream::connect(addr).await?;
    s.set_nodelay(true)?;
    Ok(s)
}

struct Link {
    addr: SocketAddr,
    sock: Option<BufReader<TcpStream>>,
    buf: Vec<u8>,
}
impl Link {
    async fn call<R: DeserializeOwned>(&mut self, rpc: Rpc) -> Result<R, RPCError<C>> {
        let go = async {
            let mut s = match self.sock.take() {
                Some(s) => s,
                None => BufReader::new(dial(self.addr).await?),
            };
            s.write_all(&frame(&rpc)).await?;
            let r = read_msg(&mut s, &mut self.buf).await?;
            self.sock = Some(s);
            Ok::<R, io::Error>(r)
        };
        go.await.map_err(|e| RPCError::Network(NetworkError::new(&e)))
    }
}

impl RaftNetworkV2<C> for Link {
    type SnapshotData = Vec<u8>;
    async fn append_entries(
        &mut self,
        r: AppendEntriesRequest<C>,
        _: RPCOption,
    ) -> Result<AppendEntriesResponse<C>, RPCError<C>> {
        self.call(Rpc::Append(r)).await
    }
    fn stream_append<'s, S>(
        &'s mut self,
        mut input: S,
        _: RPCOption,
    ) -> BoxFuture<'s, Result<BoxStream<'s, Result<StreamAppendResult<C>, RPCError<C>>>, RPCError<C>>>
    where
        S: Stream<Item = AppendEntriesRequest<C>> + OptionalSend + Unpin + 'static,
    {
        let addr = self.addr;
        Box::pin(async move {
            let net = |e: io::Error| RPCError::Network(NetworkError::new(&e));
            let s = dial(addr).await.map_err(net)?;
            let (r, mut w) = s.into_split();
            w.write_all(&frame(&Rpc::Stream)).await.map_err(net)?;
            let sent = Arc::new((AtomicU64::new(0), AtomicBool::new(false)));
            let sent2 = sent.clone();
            let writer = tokio::spawn(async move {
                while let Some(req) = input.next().await {
                    sent2.0.fetch_add(1, Ordering::SeqCst);
                    if w.write_all(&frame(&req)).await.is_err() {
                        return;
                    }
                }
                sent2.1.store(true, Ordering::SeqCst);
            });
            let (tx, rx) = tokio::sync::mpsc::channel(64);
            tokio::spawn(async move {
                let mut r = BufReader::new(r);
                let mut buf = vec![];
                let mut got = 0;
                loop {
                    let m = read_msg::<StreamAppendResult<C>>(&mut r, &mut buf).await;
                    got += m.is_ok() as u64;
                    // the leader ended the stream and has every answer: a clean end, not an error
                    if m.is_err()
                        && sent.1.load(Ordering::SeqCst)
                        && sent.0.load(Ordering::SeqCst) == got
                    {
                        break;
                    }
                    let end = !matches!(m, Ok(Ok(_)));
                    let m = m.map_err(|e| RPCError::Network(NetworkError::new(&e)));
                    if tx.send(m).await.is_err() || end {
                        break;
                    }
                }
                writer.abort();
            });
            let out: BoxStream<'s, _> = Box::pin(tokio_stream::wrappers::ReceiverStream::new(rx));
            Ok(out)
        })
    }
    async fn vote(
        &mut self,
        r: VoteRequest<C>,
        _: RPCOption,
    ) -> Result<VoteResponse<C>, RPCError<C>> {
        self.call(Rpc::Vote(r)).await
    }
    async fn pre_vote(
        &mut self,
        r: VoteRequest<C>,
        _: RPCOption,
    ) -> Result<VoteResponse<C>, RPCError<C>> {
        self.call(Rpc::PreVote(r)).await
    }
    async fn full_snapshot(
        &mut self,
        _: VoteOf<C>,
        _: SnapshotOf<C, Vec<u8>>,
        _: impl Future<Output = ReplicationClosed> + OptionalSend + 'static,
        _: RPCOption,
    ) -> Result<SnapshotResponse<C>, StreamingError<C>> {
        unreachable!("snapshot policy is Never")
    }
}
struct Links(Vec<SocketAddr>);
impl RaftNetworkFactory<C> for Links {
    type Network = Link;
    async fn new_client(&mut self, target: Id, _: &()) -> Link {
        Link { addr: self.0[target as usize - 1], sock: None, buf: vec![] }
    }
}

/// A `BufReader` cannot be aligned like a `ReadBuffer`. From 128 KB on, glibc gives it the slow offset.
const PEER_BUFFER_BYTES: usize = 120 << 10;

type R = Raft<C, Machine>;

async fn serve_peer(s: TcpStream, raft: R) -> io::Result<()> {
    s.set_nodelay(true)?;
    let mut s = BufReader::with_capacity(PEER_BUFFER_BYTES, s);
    let mut buf = vec![];
    loop {
        let out = match read_msg(&mut s, &mut buf).await? {
            Rpc::Stream => return serve_stream(s, raft).await,
            Rpc::Append(r) => frame(&raft.append_entries(r).await.map_err(io::Error::other)?),
            Rpc::Vote(r) => frame(&raft.vote(r).await.map_err(io::Error::other)?),
            Rpc::PreVote(r) => frame(&raft.pre_vote(r).await.map_err(io::Error::other)?),
        };
        s.write_all(&out).await?;
    }
}

async fn serve_stream(s: BufReader<TcpStream>, raft: R) -> io::Result<()> {
    // the leader waits for no answer before its first request, so some may be buffered already
    let early = std::io::Cursor::new(s.buffer().to_vec());
    let (r, mut w) = s.into_inner().into_split();
    let r = early.chain(r);
    let input = futures_util::stream::unfold(
        (BufReader::with_capacity(PEER_BUFFER_BYTES, r), vec![]),
        |(mut r, mut buf)| async {
            let m = read_msg::<AppendEntriesRequest<C>>(&mut r, &mut buf).await.ok()?;
            Some((m, (r, buf)))
        },
    );
    let mut results = Box::pin(raft.stream_append(input));
    while let Some(x) = results.next().await {
        w.write_all(&frame(&x.map_err(io::Error::other)?)).await?;
    }
    Ok(())
}

async fn serve_client(
    s: TcpStream,
    raft: R,
    me: Id,
    sm: Machine,
    mut encoder: Encoder,
) -> io::Result<()> {
    s.set_nodelay(true)?;
    let (mut r, mut w) = s.into_split();
    let (tx, mut rx) = unbounded_channel::<u64>();
    tokio::spawn(async move {
        let (mut ids, mut out) = (Vec::new(), Vec::new());
        while rx.recv_many(&mut ids, 1024).await > 0 {
            out.clear();
            for id in ids.drain(..) {
                out.extend_from_slice(&id.to_le_bytes());
            }
            if w.write_all(&out).await.is_err() {
                break;
            }
        }
    });
    let mut buf = ReadBuffer::new(256 << 10);
    let mut have = 0;
    loop {
        let k = r.read(&mut buf[have..]).await?;
        if k == 0 {
            return Ok(());
        }
        have += k;
        let mut p = 0;
        while have - p >= 4 {
            let len = u32::from_le_bytes(buf[p..p + 4].try_into().unwrap()) as usize;
            if have - p - 4 < len {
                break;
            }
            let f = &buf[p + 4..p + 4 + len];
            let id = u64::from_le_bytes(f[..8].try_into().unwrap());
            match id {
                ASK_LEADER => {
                    let yes = raft.current_leader().await == Some(me);
                    let _ = tx.send(if yes { ASK_LEADER } else { NOT_LEADER });
                }
                ASK_DIGEST => drop(tx.send(sm.0.lock().unwrap().0.digest())),
                _ => {
                    let c = Cmd(Bytes::copy_from_slice(encoder.entry(&f[8..])));
                    let _ = raft.client_write_ff(c, Some(Reply(tx.clone(), id, PhantomData))).await;
                }
            }
            p += 4 + len;
        }
        buf.copy_within(p..have, 0);
        have -= p;
    }
}

async fn run(a: NodeArgs) {
    let cfg = Config {
        cluster_name: "bench".into(),
        heartbeat_interval: a.timer(100),
        election_timeout_min: a.timer(300),
        election_timeout_max: a.timer(600),
        max_payload_entries: 1024,
        snapshot_policy: SnapshotPolicy::Never,
        ..Default::default()
    };
    let wal = a.wal().map(wal_thread);
    let store = Store { log: Default::default(), wal };
    let sm = Machine(Arc::new(Mutex::new((a.state(), None, Default::default()))));
    let pl = TcpListener::bind(a.peers[a.id as usize - 1]).await.expect("bind");
    let cl = TcpListener::bind(a.clients[a.id as usize - 1]).await.expect("bind");
    let cfg = Arc::new(cfg.validate().expect("config"));
    let raft: R =
        Raft::new(a.id, cfg, Links(a.peers.clone()), store, sm.clone()).await.expect("raft");
    let r2 = raft.clone();
    tokio::spawn(async move {
        while let Ok((s, _)) = pl.accept().await {
            tokio::spawn(serve_peer(s, r2.clone()));
        }
    });
    if a.id == 1 {
        tokio::time::sleep(std::time::Duration::from_millis(300)).await;
        let ids: std::collections::BTreeSet<u64> = [1, 2, 3].into();
        raft.initialize(ids).await.expect("initialize");
    }
    while let Ok((s, _)) = cl.accept().await {
        tokio::spawn(serve_client(s, raft.clone(), a.id, sm.clone(), a.encoder()));
    }
}

fn main() {
    // One thread takes less CPU time than two workers.
    tokio::runtime::Builder::new_current_thread()
        .enable_all()
        .build()
        .expect("runtime")
        .block_on(run(NodeArgs::parse()));
}
