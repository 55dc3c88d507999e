//! Two transports with a proxy between them, in a time that advances with each turn. For example,
//! the proxy stops forwarding on its open connections, and votes pass again within two seconds.

use crate::clock::now;
use crate::refused::{Origin, Receiver, Remote};
use crate::tcp::Opening;
use crate::transport::Transport;
use crate::{Cluster, Endpoint, TransportKind, make_certificates, reserve_addresses};
use heardof_core::Pid;
use heardof_node::wire::Header;
use std::io::{Read, Write};
use std::net::{Shutdown, SocketAddr, TcpListener, TcpStream};
use std::time::{Duration, Instant};

const TURN: Duration = Duration::from_millis(10);
const TURNS_PER_SECOND: usize = 100;

struct Flow {
    ends: [TcpStream; 2],
    is_dead: bool,
}

struct Pair {
    transports: [Transport; 2],
    /// In front of each process, with its real address.
    proxies: [(TcpListener, SocketAddr); 2],
    flows: Vec<Flow>,
    /// How many bytes a flow forwards in a turn.
    bandwidth: usize,
    now: Instant,
    /// By receiver.
    votes: [Votes; 2],
}

#[derive(Default)]
struct Votes(usize);

impl Receiver for Votes {
    fn frame(&mut self, _: Remote, bytes: &[u8]) -> Option<Origin> {
        self.0 += usize::from(bytes.starts_with(b"a vote"));
        Some(Origin::Peer)
    }

    fn admits(&self, _: Remote) -> bool {
        true
    }
}

impl Pair {
    fn new(name: &str, kind: TransportKind) -> Pair {
        let mut cluster = Cluster::local(name, kind, reserve_addresses(2).unwrap().leak());
        let folder = std::env::temp_dir().join(format!("heardof-{name}-{}", std::process::id()));
        if kind == TransportKind::Tls {
            cluster.certificates = folder.join("keys");
            make_certificates(&cluster).unwrap();
        }

        let proxies =
            [0, 1].map(|k| (TcpListener::bind("127.0.0.1:0").unwrap(), cluster.addresses[k]));
        proxies.iter().for_each(|(listener, _)| listener.set_nonblocking(true).unwrap());
        let transports = [0, 1].map(|me| {
            let mut addresses = cluster.addresses.clone();
            addresses[1 - me] = proxies[1 - me].0.local_addr().unwrap();
            cluster.endpoints = addresses.into_iter().map(Endpoint::from).collect();

            let header = Header { cluster: 1, fingerprint: 1, sender: Pid::new(me) };
            Transport::open(&cluster, Opening::new(header, &[], 7), &Default::default()).unwrap()
        });
        let _ = std::fs::remove_dir_all(folder);

        let votes = Default::default();
        Pair { transports, proxies, flows: vec![], bandwidth: 1 << 16, now: now(), votes }
    }

    fn forward(&mut self) {
        for (listener, address) in &self.proxies {
            while let Ok((caller, _)) = listener.accept() {
                let ends = [caller, TcpStream::connect(address).unwrap()];
                ends.iter().for_each(|end| end.set_nonblocking(true).unwrap());
                ends.iter().for_each(|end| end.set_nodelay(true).unwrap());
                self.flows.push(Flow { ends, is_dead: false });
            }
        }

        let mut buffer = vec![0; self.bandwidth];
        for Flow { ends, is_dead } in &mut self.flows {
            for from in [0, 1] {
                let _ = match ends[from].read(&mut buffer) {
                    Ok(0) if !*is_dead => ends[1 - from].shutdown(Shutdown::Write),
                    Ok(count) if !*is_dead => ends[1 - from].write_all(&buffer[..count]),
                    _ => Ok(()),
                };
            }
        }
    }

    /// In each turn these processes run, and each of the `senders` sends the other one a vote.
    fn run(&mut self, turns: usize, running: &[usize], senders: &[usize]) {
        for _ in 0..turns {
            self.now += TURN;
            self.forward();
            for &me in running {
                let transport = &mut self.transports[me];
                transport.wait(Duration::ZERO).unwrap();
                transport.receive(self.now, &mut self.votes[me]);
                if senders.contains(&me) {
                    transport.send(Pid::new(1 - me), b"a vote");
                }
                transport.flush();
            }
        }
    }
}

#[test]
fn dead_connections_are_replaced_whoever_has_called_and_whoever_sends() {
    for kind in [TransportKind::Tcp, TransportKind::Tls] {
        for (caller, senders) in [(0, &[0][..]), (0, &[1]), (1, &[1]), (0, &[0, 1]), (1, &[0, 1])] {
            let mut pair = Pair::new("dead", kind);
            pair.run(TURNS_PER_SECOND / 2, &[0, 1], &[caller]);
            pair.flows.iter_mut().for_each(|flow| flow.is_dead = true);
            pair.run(TURNS_PER_SECOND / 2, &[0, 1], senders);
            let before = pair.votes.each_ref().map(|votes| votes.0);

            pair.run(2 * TURNS_PER_SECOND, &[0, 1], senders);
            let is_heard = |sender: &usize| pair.votes[1 - sender].0 > before[1 - sender];
            assert!(senders.iter().all(is_heard), "{kind}, called by p{caller}: {senders:?}");
        }
    }
}

#[test]
fn a_paused_process_loses_no_frame() {
    let mut pair = Pair::new("paused", TransportKind::Tcp);
    pair.run(TURNS_PER_SECOND, &[0, 1], &[0]);
    pair.run(10 * TURNS_PER_SECOND, &[0], &[0]);
    assert!(pair.flows.len() > 1, "the line is probed");

    pair.run(TURNS_PER_SECOND, &[0, 1], &[0]);
    pair.run(TURNS_PER_SECOND, &[0, 1], &[]);
    assert_eq!(pair.votes[1].0, 12 * TURNS_PER_SECOND);
}

#[test]
fn a_narrow_link_to_a_process_that_only_listens_is_not_even_probed() {
    let mut pair = Pair::new("narrow", TransportKind::Tcp);
    pair.run(TURNS_PER_SECOND, &[0, 1], &[0]);
    pair.bandwidth = 50;
    pair.transports[0].send(Pid::new(1), &b"a vote".repeat(5000));

    pair.run(10 * TURNS_PER_SECOND, &[0, 1], &[]);
    assert_eq!((pair.votes[1].0, pair.flows.len()), (TURNS_PER_SECOND + 1, 1));
}
