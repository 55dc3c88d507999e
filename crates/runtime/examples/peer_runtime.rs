//! The catalogue's `stable_log` in the [side-by-side benchmark](harness): a thread for each client
//! submits typed commands and waits for their answers. Every process applies the committed commands
//! on its own thread.

#![allow(unreachable_pub, reason = "a program exports nothing")]

#[path = "../../log/examples/harness/buffer.rs"]
mod buffer;
#[path = "../../log/examples/harness/mod.rs"]
mod harness;
#[path = "../../log/examples/harness/payload.rs"]
mod payload;
#[path = "../../log/examples/harness/threads.rs"]
mod threads;

use harness::Operation;
use heardof_algorithms::StableLog;
use heardof_log::Pending;
use heardof_runtime::{Batch, Cluster, Runtime, TransportKind};
use payload::{Command, Folded, Payload};
use std::net::TcpListener;
use std::sync::{Arc, Mutex};

type Log<C> = Runtime<StableLog<Batch<C>>>;

struct Member<C: Command> {
    log: Log<C>,
    state: Arc<Mutex<Folded<C>>>,
    me: usize,
}

impl<C: Command> threads::Replica for Member<C> {
    type Answer = u64;

    /// A new cluster elects the process that gets the first command.
    fn leads(&self) -> Option<bool> {
        let leader = self.log.read(|state| state.leader).wait().ok()?;
        Some(leader.is_none_or(|leader| leader.index() == self.me))
    }

    fn digest(&self) -> Option<u64> {
        self.state.lock().map(|state| state.digest()).ok()
    }

    fn submit(&self, payloads: &[&[u8]]) -> Vec<Pending<u64>> {
        self.log.submit_all(payloads.iter().copied().map(C::from_payload))
    }
}

fn main() -> Result<(), Box<dyn std::error::Error>> {
    if harness::has_flag("--structs") { serve::<Operation>() } else { serve::<Payload>() }
}

fn serve<C: Command>() -> Result<(), Box<dyn std::error::Error>> {
    let config = harness::config()?;
    let listener = TcpListener::bind(config.client_addresses[config.me].to_string())?;
    let addresses = config
        .peer_addresses
        .iter()
        .map(|address| address.to_string().parse())
        .collect::<Result<_, _>>()?;
    let mut cluster = Cluster::local("peers", TransportKind::Tcp, addresses);
    cluster.round_timeout = harness::timer(cluster.round_timeout);

    let builder = Log::<C>::builder(cluster, config.me).in_memory().new_cluster();
    let log = config
        .storage
        .into_iter()
        .fold(builder, |builder, directory| builder.storage(directory))
        .start(())
        .wait()?;
    let state = Arc::new(Mutex::new(Folded::new()));
    let applied = state.clone();
    let _applying =
        log.apply(0, move |_, command| applied.lock().expect("no holder panics").add(&command));
    Ok(threads::serve(&Member { log, state, me: config.me }, &listener)?)
}
