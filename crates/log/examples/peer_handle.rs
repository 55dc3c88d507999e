//! The same [benchmark](harness) through a handle: Tokio tasks propose typed commands and await
//! their answers.
//!
//! The replica runs on the thread of these tasks. With `--own-thread` it has a thread of its own.
//! With `--stable-log` the catalogue's `stable_log` orders the commands. With `--threads` the clients
//! are served as in `peer_runtime.rs`, without tasks.

#[path = "harness/drive.rs"]
mod drive;
mod harness;
#[path = "harness/payload.rs"]
mod payload;
#[path = "harness/threads.rs"]
mod threads;

use drive::drive;
use harness::{ASK_DIGEST, ASK_LEADER, Fold, NOT_LEADER};
use heardof_algorithms::StableLog;
use heardof_log::{Batches, Builder, Config, Entry, Log, Pending, State};
use payload::Payload;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpListener;
use tokio::net::tcp::{OwnedReadHalf, OwnedWriteHalf};
use tokio::sync::mpsc::{Receiver, Sender, channel};

/// How many reads of one client may have unanswered requests.
const MAX_OPEN_READS: usize = 1024;

impl State for Fold {
    type Command = Payload;
    type Answer = ();
    fn apply(&mut self, command: Payload, _: &Entry) {
        self.add(&command.0);
    }
}

impl threads::Replica for Log<Fold> {
    type Answer = ();

    fn leads(&self) -> Option<bool> {
        Some(self.status().leads)
    }

    fn digest(&self) -> Option<u64> {
        self.read(|state| state.fold ^ state.count).wait().ok()
    }

    fn submit(&self, commands: impl Iterator<Item = Payload>) -> Vec<Pending<()>> {
        let mut answers = self.propose_all(commands);
        answers.reverse();
        answers
    }
}

/// The replies to the requests of one read, and the commands that must be applied before they are
/// sent.
type Replies = (Vec<u8>, Vec<Pending<()>>);

async fn read_requests(
    log: Log<Fold>,
    mut client: OwnedReadHalf,
    replies: Sender<Replies>,
) -> Option<()> {
    let (mut buffer, mut filled) = (vec![0; 1 << 20], 0);
    loop {
        filled += client.read(&mut buffer[filled..]).await.ok().filter(|count| *count > 0)?;
        let (mut rest, mut payloads, mut out) = (&buffer[..filled], vec![], vec![]);
        while let Some(request) = harness::request(&mut rest) {
            let (id, payload) = request.split_first_chunk()?;
            let reply = match u64::from_le_bytes(*id) {
                ASK_LEADER if log.status().leads => ASK_LEADER,
                ASK_LEADER => NOT_LEADER,
                ASK_DIGEST => log.read(|state| state.fold ^ state.count).await.ok()?,
                id => {
                    payloads.push(payload);
                    id
                }
            };
            out.extend_from_slice(&reply.to_le_bytes());
        }
        let answers = log.propose_all(payloads.iter().map(|payload| Payload(payload.to_vec())));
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

async fn serve() -> Result<(), Box<dyn std::error::Error>> {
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
    });
    if std::env::args().any(|word| word == "--stable-log") {
        builder = builder.ordered_by::<StableLog<Batches>>();
    }
    if std::env::args().any(|word| word == "--threads") {
        let listener = listener.into_std()?;
        listener.set_nonblocking(false)?;
        return Ok(threads::serve(&builder.open(Fold::default()).await?, &listener)?);
    }

    let log = if std::env::args().any(|word| word == "--own-thread") {
        builder.open(Fold::default()).await?
    } else {
        let (replica, log) = builder.open_local(Fold::default())?;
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
    tokio::task::LocalSet::new().run_until(serve()).await
}
