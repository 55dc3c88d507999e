//! Runs servers of the `raft` crate as an asynchronous cluster, and writes a log for each.
//!
//! ```text
//! cargo run --bin cluster -- 100000 logs
//! heardof judge election.rs logs/p0.log logs/p1.log logs/p2.log
//! ```
//!
//! Each server is a thread with its own timers and its own UDP socket. It loses, repeats and delays
//! some messages, and restarts now and then.

#![expect(clippy::disallowed_methods, reason = "a real cluster has real timers")]

use raft_election::{Fallible, Server};
use rand::Rng;
use rand::rngs::ThreadRng;
use serde_json::{Value, json};
use std::fs::File;
use std::io::{BufWriter, Write};
use std::net::{SocketAddr, UdpSocket};
use std::path::Path;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::{Duration, Instant};

const INPUTS: [&str; 3] = ["Empty"; 3];
const HEARTBEAT: Duration = Duration::from_micros(300);

fn main() -> Fallible<()> {
    let usage = "usage: cluster RECORDS DIRECTORY";
    let [records, directory] = &Vec::from_iter(std::env::args().skip(1))[..] else {
        return Err(usage.into());
    };
    let remaining = &AtomicUsize::new(records.parse().map_err(|_| usage)?);
    std::fs::create_dir_all(directory)?;

    let sockets = INPUTS.iter().map(|_| UdpSocket::bind("127.0.0.1:0"));
    let sockets = sockets.collect::<Result<Vec<_>, _>>()?;
    let peers = &sockets.iter().map(UdpSocket::local_addr).collect::<Result<Vec<_>, _>>()?;

    std::thread::scope(|scope| {
        let start = |(id, socket)| {
            scope.spawn(move || Driver::new(id, socket, peers, directory.as_ref())?.run(remaining))
        };
        let threads = Vec::from_iter(sockets.into_iter().enumerate().map(start));
        threads
            .into_iter()
            .try_for_each(|thread| thread.join().map_err(|_| "a server has panicked")?)
    })
}

struct Driver<'a> {
    server: Server,
    socket: UdpSocket,
    peers: &'a [SocketAddr],
    log: BufWriter<File>,
    random: ThreadRng,
    /// When the next timer fires.
    deadline: Instant,
    /// The messages that are held back, with their receivers.
    delayed: Vec<(SocketAddr, String)>,
}

impl<'a> Driver<'a> {
    fn new(
        id: usize,
        socket: UdpSocket,
        peers: &'a [SocketAddr],
        directory: &Path,
    ) -> Fallible<Self> {
        let init = json!({ "op": "init", "id": id, "n": peers.len(), "input": INPUTS[id] });
        let log = BufWriter::new(File::create(directory.join(format!("p{id}.log")))?);
        let server = Server::new(&init)?;
        let random = rand::thread_rng();
        let deadline = Instant::now();
        socket.set_read_timeout(Some(HEARTBEAT))?;

        let mut driver = Driver { server, socket, peers, log, random, deadline, delayed: vec![] };
        driver.finish(init)?;
        Ok(driver)
    }

    fn run(mut self, remaining: &AtomicUsize) -> Fallible<()> {
        let count = |left: usize| left.checked_sub(1);
        while remaining.fetch_update(Ordering::Relaxed, Ordering::Relaxed, count).is_ok() {
            let record = self.next_event()?;
            if record["op"] == "restart" {
                self.server.restart()?;
            } else {
                self.server.update(&record)?;
            }
            self.finish(record)?;
        }
        Ok(self.log.flush()?)
    }

    /// Waits for a message or a timer.
    fn next_event(&mut self) -> Fallible<Value> {
        if self.random.gen_bool(0.03) {
            return Ok(json!({ "op": "restart" }));
        }

        let mut buffer = [0; 512];
        while Instant::now() < self.deadline {
            let Ok((length, sender)) = self.socket.recv_from(&mut buffer) else { continue };
            let Some(sender) = self.peers.iter().position(|peer| *peer == sender) else { continue };
            let message: Value = serde_json::from_slice(&buffer[..length])?;
            return Ok(json!({ "op": "update", "mailbox": { sender.to_string(): message } }));
        }

        let is_leader = self.server.state()["role"] == "Leader";
        self.deadline = Instant::now() + HEARTBEAT * self.random.gen_range(1..10);
        Ok(json!({ "op": "update", "request": if is_leader { "Heartbeat" } else { "Election" } }))
    }

    /// Logs an event with its results, and only then sends its messages.
    fn finish(&mut self, mut record: Value) -> Fallible<()> {
        let messages = self.server.take_messages();
        let mut state = self.server.state();
        state.as_object_mut().and_then(|fields| fields.remove("outbox"));
        if state["role"] == "Leader" {
            self.deadline = self.deadline.min(Instant::now() + HEARTBEAT);
        }

        record["state"] = state;
        record["messages"] = json!(messages);
        writeln!(self.log, "{record}")?;

        for (receiver, message) in messages {
            let receiver = self.peers[receiver.parse::<usize>()?];
            // None is a loss, and two are a duplicate.
            let copies = [0, 1, 1, 1, 1, 1, 1, 2][self.random.gen_range(0..8)];
            self.delayed.extend(vec![(receiver, message.to_string()); copies]);
        }
        while !self.delayed.is_empty() && self.random.gen_bool(0.5) {
            let (receiver, text) =
                self.delayed.swap_remove(self.random.gen_range(0..self.delayed.len()));
            self.socket.send_to(text.as_bytes(), receiver)?;
        }
        Ok(())
    }
}
