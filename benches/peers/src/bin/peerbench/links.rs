//! Gives the links between replicas a round trip. `links.c` sends their connections to proxies in
//! this process, which delay each direction by half of it. The client connects directly.

use anyhow::Result;
use std::io::{self, Read, Write};
use std::net::{Ipv4Addr, Shutdown, SocketAddr, TcpListener, TcpStream};
use std::process::Command;
use std::sync::{Arc, OnceLock, Weak, mpsc};
use std::thread::{sleep, spawn};
use std::time::{Duration, Instant};

pub const LIBRARY: &str = concat!(env!("OUT_DIR"), "/links.so");
const READ_BYTES: usize = 256 << 10;

/// The delay of one direction. There is none until it is set.
type Delay = OnceLock<Duration>;

/// The proxies of a cluster. Dropping it closes their ports.
pub struct Links {
    delay: Arc<Delay>,
    /// Each address of a replica, with that of its proxy.
    proxies: Vec<(SocketAddr, SocketAddr)>,
}

impl Links {
    pub fn start(addresses: &[SocketAddr]) -> Result<Links> {
        let mut links = Links { delay: Arc::default(), proxies: vec![] };
        for &address in addresses {
            let listener = TcpListener::bind((Ipv4Addr::LOCALHOST, 0))?;
            links.proxies.push((address, listener.local_addr()?));

            let delay = Arc::downgrade(&links.delay);
            spawn(move || accept(&listener, address, &delay));
        }
        Ok(links)
    }

    /// The replica also has to preload the [`LIBRARY`].
    pub fn attach(&self, replica: &mut Command) {
        let pair =
            |(to, proxy): &(SocketAddr, SocketAddr)| format!("{}:{} ", to.port(), proxy.port());
        replica.env("PEERBENCH_PROXIES", String::from_iter(self.proxies.iter().map(pair)));
    }

    pub fn set_round_trip(&self, round_trip: Duration) {
        self.delay.set(round_trip / 2).expect("a cluster has one round trip");
    }
}

impl Drop for Links {
    fn drop(&mut self) {
        // Each proxy notices the end at its next connection.
        self.delay = Arc::default();
        self.proxies.iter().for_each(|(_, proxy)| drop(TcpStream::connect(proxy)));
    }
}

fn accept(listener: &TcpListener, address: SocketAddr, delay: &Weak<Delay>) -> Option<()> {
    loop {
        let (caller, _) = listener.accept().ok()?;
        // The caller takes itself for connected, although the replica may not listen yet.
        let callee = loop {
            delay.upgrade()?;
            match TcpStream::connect(address) {
                Ok(callee) => break callee,
                Err(_) => sleep(Duration::from_millis(10)),
            }
        };

        let (caller, callee) = (Arc::new(caller), Arc::new(callee));
        for (source, sink) in [(caller.clone(), callee.clone()), (callee, caller)] {
            let delay = delay.clone();
            spawn(move || forward(&source, sink, &delay));
        }
    }
}

fn forward(mut source: &TcpStream, sink: Arc<TcpStream>, delay: &Weak<Delay>) -> io::Result<()> {
    sink.set_nodelay(true)?;
    let (sender, in_flight) = mpsc::channel::<(Instant, Vec<u8>)>();
    spawn(move || {
        let delivered = in_flight.into_iter().try_for_each(|(due, bytes)| {
            sleep(due.saturating_duration_since(Instant::now()));
            (&*sink).write_all(&bytes)
        });
        // A caller may close its side, and still wait for answers.
        sink.shutdown(if delivered.is_ok() { Shutdown::Write } else { Shutdown::Both })
    });

    let mut buffer = vec![0; READ_BYTES];
    loop {
        let count = source.read(&mut buffer)?;
        let delay = delay.upgrade().and_then(|delay| delay.get().copied()).unwrap_or_default();
        if count == 0 || sender.send((Instant::now() + delay, buffer[..count].to_vec())).is_err() {
            return Ok(());
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_preloaded_program_waits_for_the_round_trip() -> Result<()> {
        let listener = TcpListener::bind((Ipv4Addr::LOCALHOST, 0))?;
        let address = listener.local_addr()?;
        spawn(move || listener.accept().and_then(|(echo, _)| io::copy(&mut &echo, &mut &echo)));

        let round_trip = Duration::from_millis(300);
        let links = Links::start(&[address])?;
        links.set_round_trip(round_trip);
        let script = format!("exec 3<>/dev/tcp/127.0.0.1/{}; echo a >&3; read <&3", address.port());
        let mut bash = Command::new("bash");
        links.attach(bash.args(["-c", &script]).env("LD_PRELOAD", LIBRARY));

        let start = Instant::now();
        assert!(bash.status()?.success());
        assert!(start.elapsed() >= round_trip);
        Ok(())
    }
}
