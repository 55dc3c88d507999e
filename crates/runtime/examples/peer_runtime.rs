//! The catalogue's `stable_log` in the [side-by-side benchmark](harness): a thread for each client
//! submits typed commands and waits for their answers. Every process applies the committed commands
//! on its own thread.

#[path = "../../log/examples/harness/mod.rs"]
mod harness;
#[path = "../../log/examples/harness/payload.rs"]
mod payload;

use harness::{ASK_DIGEST, ASK_LEADER, Fold, NOT_LEADER};
use heardof_algorithms::StableLog;
use heardof_runtime::{Batch, Cluster, Runtime, TransportKind};
use payload::Payload;
use std::io::{Read, Write};
use std::net::{TcpListener, TcpStream};
use std::sync::{Arc, Mutex};

type Log = Runtime<StableLog<Batch<Payload>>>;

/// Whether this process leads. A new cluster elects the process that gets the first command.
fn leads(log: &Log, me: usize) -> Option<bool> {
    let leader = log.read(|state| state.leader).wait().ok()?;
    Some(leader.is_none_or(|leader| leader.index() == me))
}

fn ends_within_a_request(mut bytes: &[u8]) -> bool {
    while harness::request(&mut bytes).is_some() {}
    !bytes.is_empty()
}

fn serve(log: &Log, state: &Mutex<Fold>, me: usize, mut client: TcpStream) -> Option<()> {
    client.set_nodelay(true).ok()?;
    let (mut buffer, mut filled, mut out) = (vec![0; 1 << 20], 0, vec![]);
    loop {
        filled += client.read(&mut buffer[filled..]).ok().filter(|count| *count > 0)?;
        // The thread does not read while it waits for answers, so it first takes all that was sent.
        if filled < buffer.len() && ends_within_a_request(&buffer[..filled]) {
            continue;
        }

        let (mut rest, mut payloads) = (&buffer[..filled], vec![]);
        while let Some(request) = harness::request(&mut rest) {
            let (id, payload) = request.split_first_chunk()?;
            let answer = match u64::from_le_bytes(*id) {
                ASK_LEADER if leads(log, me)? => ASK_LEADER,
                ASK_LEADER => NOT_LEADER,
                ASK_DIGEST => state.lock().map(|state| state.fold ^ state.count).ok()?,
                id => {
                    payloads.push(payload);
                    id
                }
            };
            out.extend_from_slice(&answer.to_le_bytes());
        }
        let answers = log.submit_all(payloads.iter().map(|payload| Payload(payload.to_vec())));
        let used = filled - rest.len();
        buffer.copy_within(used..filled, 0);
        filled -= used;
        answers.into_iter().try_for_each(|answer| answer.wait().map(drop)).ok()?;
        client.write_all(&out).ok()?;
        out.clear();
    }
}

fn main() -> Result<(), Box<dyn std::error::Error>> {
    let config = harness::config()?;
    let listener = TcpListener::bind(config.client_addresses[config.me].to_string())?;
    let addresses = config
        .peer_addresses
        .iter()
        .map(|address| address.to_string().parse())
        .collect::<Result<_, _>>()?;
    let builder = Log::builder(Cluster::local("peers", TransportKind::Tcp, addresses), config.me);
    let log = &config
        .storage
        .into_iter()
        .fold(builder, |builder, directory| builder.storage(directory))
        .start(())
        .wait()?;
    let state = &Arc::new(Mutex::new(Fold::default()));
    let applied = state.clone();
    let _applying =
        log.apply(0, move |_, command| applied.lock().expect("no holder panics").add(&command.0));
    std::thread::scope(|scope| {
        listener.incoming().try_for_each(|client| {
            client.map(|client| _ = scope.spawn(move || serve(log, state, config.me, client)))
        })
    })?;
    Ok(())
}
