//! The load generator of all systems. Each client has one connection and one write at a time.

use crate::Fallible;
use crate::system::{System, Write};
use http_body_util::{BodyExt, Full};
use hyper::body::Bytes;
use hyper::client::conn::http1::{SendRequest, handshake};
use hyper::http::request::Builder;
use hyper_util::rt::TokioIo;
use std::net::SocketAddr;
use std::ops::Range;
use std::time::Duration;
use tokio::net::TcpStream;
use tokio::time::{Instant, sleep, timeout};

const KEYS: u64 = 10_000;
const WARM_UP: Duration = Duration::from_secs(2);
/// How long a cluster may take to start, and its clients to finish.
const PATIENCE: Duration = Duration::from_secs(60);

struct Connection {
    sender: SendRequest<Full<Bytes>>,
    host: String,
}

impl Connection {
    async fn open(address: SocketAddr) -> Fallible<Connection> {
        let stream = TcpStream::connect(address).await?;
        stream.set_nodelay(true)?;
        let (sender, driver) = handshake(TokioIo::new(stream)).await?;
        tokio::spawn(driver);
        Ok(Connection { sender, host: address.to_string() })
    }

    /// Any status but 200 is an error.
    async fn ask(&mut self, (head, body): (Builder, String)) -> Fallible<Bytes> {
        let head = head.header("host", &self.host).header("content-type", "application/json");
        self.sender.ready().await?;
        let response = self.sender.send_request(head.body(body.into())?).await?;

        let status = response.status();
        let body = response.into_body().collect().await?.to_bytes();
        if status != 200 {
            return Err(format!("{status}: {}", String::from_utf8_lossy(&body)).into());
        }
        Ok(body)
    }
}

/// Returns the latencies of the writes that were answered within `duration`, after a warm-up.
pub async fn run(
    system: System,
    addresses: &[SocketAddr],
    clients: usize,
    duration: Duration,
) -> Fallible<Vec<Duration>> {
    for address in addresses {
        let ready = timeout(PATIENCE, await_ready(system, *address)).await;
        ready.map_err(|_| format!("{address} does not become ready"))?;
    }

    let begin = Instant::now() + WARM_UP;
    let tasks = Vec::from_iter((0..clients).zip(addresses.iter().cycle()).map(|(id, address)| {
        let client = client(system, id, *address, begin..begin + duration);
        tokio::spawn(timeout(duration + PATIENCE, client))
    }));
    let (mut answered, mut latencies) = (0, vec![]);
    for task in tasks {
        let (writes, measured) = task.await???;
        answered += writes;
        latencies.extend(measured);
    }

    // Each answer stands for exactly one executed write.
    let last = system.request(Write { client: clients, sequence: 0, key: 0 });
    let revision = system.revision(&Connection::open(addresses[0]).await?.ask(last).await?);
    if revision != Some(answered + 1) {
        return Err(format!("{answered} writes were answered; the next is {revision:?}").into());
    }
    Ok(latencies)
}

async fn await_ready(system: System, address: SocketAddr) {
    let probe = async || {
        let request = (hyper::Request::get(system.probe()), String::new());
        Connection::open(address).await?.ask(request).await
    };
    while probe().await.is_err() {
        sleep(Duration::from_millis(50)).await;
    }
}

/// Returns the number of all its writes, and the latencies of those in the window.
async fn client(
    system: System,
    client: usize,
    address: SocketAddr,
    window: Range<Instant>,
) -> Fallible<(u64, Vec<Duration>)> {
    let mut connection = Connection::open(address).await?;
    let (mut sequence, mut latencies) = (0, vec![]);

    let mut sent = Instant::now();
    while sent < window.end {
        let key = (sequence * 7919 + client as u64 * 157) % KEYS;
        connection.ask(system.request(Write { client, sequence, key })).await?;
        sequence += 1;

        let answered = Instant::now();
        latencies.extend(window.contains(&answered).then(|| answered - sent));
        sent = answered;
    }
    Ok((sequence, latencies))
}
