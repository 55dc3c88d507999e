//! The same [benchmark](harness) through a handle: a thread for each client proposes typed commands and waits for their answers.

mod harness;
#[path = "harness/payload.rs"]
mod payload;

use harness::{ASK_DIGEST, ASK_LEADER, Fold, NOT_LEADER};
use heardof_log::{Config, Entry, Log, State};
use payload::Payload;
use std::io::{Read, Write};
use std::net::{TcpListener, TcpStream};

impl State for Fold {
    type Command = Payload;
    type Answer = ();
    fn apply(&mut self, command: Payload, _: &Entry) {
        self.add(&command.0);
    }
}

fn serve(log: &Log<Fold>, mut client: TcpStream) -> Option<()> {
    client.set_nodelay(true).ok()?;
    let (mut buffer, mut filled, mut out) = (vec![0; 1 << 20], 0, vec![]);
    loop {
        filled += client.read(&mut buffer[filled..]).ok().filter(|count| *count > 0)?;
        let (mut rest, mut payloads) = (&buffer[..filled], vec![]);
        while let Some(request) = harness::request(&mut rest) {
            let (id, payload) = request.split_first_chunk()?;
            let answer = match u64::from_le_bytes(*id) {
                ASK_LEADER if log.status().leads => ASK_LEADER,
                ASK_LEADER => NOT_LEADER,
                ASK_DIGEST => log.read(|state| state.fold ^ state.count).wait().ok()?,
                id => {
                    payloads.push(payload);
                    id
                }
            };
            out.extend_from_slice(&answer.to_le_bytes());
        }
        let answers = log.propose_all(payloads.iter().map(|payload| Payload(payload.to_vec())));
        let used = filled - rest.len();
        buffer.copy_within(used..filled, 0);
        filled -= used;
        // The last one first: then the thread sleeps once.
        answers.into_iter().rev().try_for_each(|answer| answer.wait()).ok()?;
        client.write_all(&out).ok()?;
        out.clear();
    }
}

fn main() -> Result<(), Box<dyn std::error::Error>> {
    let config = harness::config()?;
    let listener = TcpListener::bind(config.client_addresses[config.me].to_string())?;
    // The client port is taken, so both addresses of the replica share the other one.
    let at = |service: &str| config.peer_addresses.iter().map(|port| format!("{port}/{service}").parse()).collect::<Result<_, _>>();
    let log = Log::open(Config { peer_addresses: at("votes")?, client_addresses: at("log")?, ..config }).wait()?;
    for client in listener.incoming() {
        let (log, client) = (log.clone(), client?);
        std::thread::spawn(move || serve(&log, client));
    }
    Ok(())
}
