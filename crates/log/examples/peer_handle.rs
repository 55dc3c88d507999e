//! The same [benchmark](harness) through a handle: Tokio tasks propose typed commands and await
//! their answers.
//!
//! The replica runs on the thread of these tasks. With `--own-thread` it has a thread of its own.
//! With `--stable-log` the catalogue's `stable_log` orders the commands. With `--threads` the clients
//! are served as in `peer_runtime.rs`, without tasks.

#![allow(unreachable_pub, reason = "a program exports nothing")]

#[path = "harness/buffer.rs"]
mod buffer;
#[path = "harness/drive.rs"]
mod drive;
mod harness;
#[path = "harness/payload.rs"]
mod payload;
#[path = "harness/threads.rs"]
mod threads;

use buffer::ReadBuffer;
use drive::drive;
use harness::{ASK_DIGEST, ASK_LEADER, NOT_LEADER, Operation, has_flag};
use heardof_algorithms::StableLog;
use heardof_log::{Batches, Builder, Config, Log, Pending};
use payload::{Command, Folded, Payload};
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpListener;
use tokio::net::tcp::{OwnedReadHalf, OwnedWriteHalf};
use tokio::sync::mpsc::{Receiver, Sender, channel};

/// How many reads of one client may have unanswered requests.
const MAX_OPEN_READS: usize = 1024;

impl<C: Command> threads::Replica for Log<Folded<C>> {
    type Answer = ();

    fn leads(&self) -> Option<bool> {
        Some(self.status().leads)
    }

    fn digest(&self) -> Option<u64> {
        self.read(Folded::digest).wait().ok()
    }

    fn submit(&self, payloads: &[&[u8]]) -> Vec<Pending<()>> {
        let mut answers = self.propose_all(payloads.iter().copied().map(C::from_payload));
        answers.reverse();
        answers
    }
}

/// The replies to the requests of one read, and the commands that must be applied before they are
/// sent.
type Replies = (Vec<u8>, Vec<Pending<()>>);

async fn read_requests<C: Command>(
    log: Log<Folded<C>>,
    mut client: OwnedReadHalf,
    replies: Sender<Replies>,
) -> Option<()> {
    let (mut buffer, mut filled) = (ReadBuffer::new(1 << 20), 0);
    loop {
        filled += client.read(&mut buffer[filled..]).await.ok().filter(|count| *count > 0)?;
        let (mut rest, mut payloads, mut out) = (&buffer[..filled], vec![], vec![]);
        while let Some(request) = harness::request(&mut rest) {
            let (id, payload) = request.split_first_chunk()?;
            let reply = match u64::from_le_bytes(*id) {
                ASK_LEADER if log.status().leads => ASK_LEADER,
                ASK_LEADER => NOT_LEADER,
                ASK_DIGEST => log.read(Folded::digest).await.ok()?,
                id => {
                    payloads.push(payload);
                    id
                }
            };
            out.extend_from_slice(&reply.to_le_bytes());
        }
        let answers = log.propose_all(payloads.iter().copied().map(C::from_payload));
        replies.send((out, answers)).await.ok()?;
        let used = filled - rest.len();
        buffer.copy_within(used..filled, 0);
        filled -= used;
    }
}

async fn write_replies(mut client: OwnedWriteHalf, mut replies: Receiver<Replies>) -> Option<()> {
    loop {
        let (out, answers) = replies.recv().await?;
        // The last one first: then the task is woken once.
        for answer in answers.into_iter().rev() {
            answer.await.ok()?;
        }
        client.write_all(&out).await.ok()?;
    }
}

async fn serve<C: Command>() -> Result<(), Box<dyn std::error::Error>> {
    let config = harness::config()?;
    let listener = TcpListener::bind(config.client_addresses[config.me].to_string()).await?;
    // The client port is taken, so both addresses of the replica share the other one.
    let at = |service: &str| {
        config
            .peer_addresses
            .iter()
            .map(|port| format!("{port}/{service}").parse())
            .collect::<Result<_, _>>()
    };
    let mut builder = Builder::new(Config {
        peer_addresses: at("votes")?,
        client_addresses: at("log")?,
        ..config
    })
    .in_memory()
    .new_cluster();
    if has_flag("--stable-log") {
        builder = builder.ordered_by::<StableLog<Batches>>();
    }
    if has_flag("--threads") {
        let listener = listener.into_std()?;
        listener.set_nonblocking(false)?;
        return Ok(threads::serve(&builder.open(Folded::<C>::new()).await?, &listener)?);
    }

    let log = if has_flag("--own-thread") {
        builder.open(Folded::<C>::new()).await?
    } else {
        let (replica, log) = builder.open_local(Folded::<C>::new())?;
        tokio::task::spawn_local(drive(replica));
        log.await?
    };
    loop {
        let (client, _) = listener.accept().await?;
        client.set_nodelay(true)?;
        let ((reader, writer), (sender, receiver)) = (client.into_split(), channel(MAX_OPEN_READS));
        tokio::task::spawn_local(read_requests(log.clone(), reader, sender));
        tokio::task::spawn_local(write_replies(writer, receiver));
    }
}

#[tokio::main(flavor = "current_thread")]
async fn main() -> Result<(), Box<dyn std::error::Error>> {
    let tasks = tokio::task::LocalSet::new();
    if has_flag("--structs") {
        tasks.run_until(serve::<Operation>()).await
    } else {
        tasks.run_until(serve::<Payload>()).await
    }
}
