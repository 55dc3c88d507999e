mod redial;

use super::Opening;
use crate::refused::{Origin, Receiver, Remote, Why};
use crate::tls::{Callee, Tls};
use crate::transport::Transport;
use crate::{Cluster, Endpoint, TransportKind, make_certificates, reserve_addresses};
use heardof_core::Pid;
use heardof_node::wire::{self, Header};
use std::io::{Read, Write};
use std::net::{SocketAddr, TcpListener, TcpStream};
use std::time::{Duration, Instant};

/// After so many, each of which waits for some milliseconds if nothing happens, nothing will: far
/// more than any test needs.
const TURNS: usize = 10_000;

fn with_length(frame: &[u8]) -> Vec<u8> {
    [&(frame.len() as u32).to_le_bytes(), frame].concat()
}

fn header(sender: usize) -> Header {
    Header { cluster: 1, fingerprint: 1, sender: Pid::new(sender) }
}

fn hello(sender: usize) -> Vec<u8> {
    with_length(&wire::frame(&header(sender), &[]))
}

/// The first frames of a call for p0.
fn call(sender: usize) -> Vec<u8> {
    let introduction = Opening::new(header(sender), &[], 7).introduction(Pid::new(0));
    [with_length(&introduction), hello(sender)].concat()
}

fn open(cluster: &Cluster, me: usize, run: u64) -> Transport {
    let opening = Opening::new(header(me), &[], run);
    Transport::open(cluster, opening, &Default::default()).expect("it listens")
}

/// Passes on the frames of all runs but one.
struct Except<F>(Option<u64>, F);

impl<F: FnMut(Pid, &[u8]) -> Origin> Receiver for Except<F> {
    fn frame(&mut self, from: Remote, bytes: &[u8]) -> Option<Origin> {
        self.admits(from).then(|| (self.1)(from.process, bytes))
    }

    fn admits(&self, remote: Remote) -> bool {
        self.0.is_none() || remote.run != self.0
    }
}

fn receive(transport: &mut Transport, now: Instant, frame: impl FnMut(Pid, &[u8]) -> Origin) {
    transport.receive(now, &mut Except(None, frame));
}

/// One turn, in which the process sends `to` a vote. Returns whether it has received one.
fn vote(transport: &mut Transport, to: Option<usize>, refused_run: Option<u64>) -> bool {
    let mut has_vote = false;
    let take = |_: Pid, frame: &[u8]| {
        has_vote |= frame == b"a vote";
        Origin::Peer
    };
    let woken = transport.wait(Duration::from_millis(1)).expect("the system tells");
    transport.receive(woken, &mut Except(refused_run, take));

    to.into_iter().for_each(|to| transport.send(Pid::new(to), b"a vote"));
    transport.flush();
    has_vote
}

/// The cluster as p0 knows it, whose address of p1 is outdated.
fn misled(cluster: &Cluster, outdated: SocketAddr) -> Cluster {
    let mut misled = cluster.clone();
    misled.endpoints = cluster.addresses.iter().map(|address| Endpoint::from(*address)).collect();
    misled.endpoints[1].set(&outdated.into());
    misled
}

/// Whether p0 hears p1, which connects now.
fn hears(transport: &mut Transport, cluster: &Cluster) -> bool {
    let mut peer = TcpStream::connect(cluster.addresses[0]).expect("it listens");
    peer.write_all(&call(1)).expect("written");
    let mut heard = false;
    for _ in 0..TURNS {
        let woken = transport.wait(Duration::from_millis(10)).expect("the system tells");
        receive(transport, woken, |from, _| {
            heard |= from == Pid::new(1);
            Origin::Peer
        });
        if heard {
            break;
        }
    }
    heard
}

/// Losing the first frame costs a round time-out: followers first talk to each other when their
/// leader is gone.
#[test]
fn what_is_said_first_is_heard() {
    let frame = |cluster, sender| {
        wire::frame(&Header { cluster, fingerprint: 1, sender: Pid::new(sender) }, &[])
    };
    for speakers in [vec![0], vec![1], vec![0, 1]] {
        let cluster = Cluster::local(
            "first",
            TransportKind::Tcp,
            reserve_addresses(2).expect("free ports").leak(),
        );
        let mut both = [0, 1].map(|me| open(&cluster, me, 7));
        for me in &speakers {
            both[*me].send(Pid::new(1 - me), &frame(2, *me));
        }
        let mut heard = vec![];
        for turn in 0..TURNS {
            let transport = &mut both[turn % 2];
            let woken = transport.wait(Duration::from_millis(5)).expect("the system tells");
            receive(transport, woken, |from, said| {
                heard.extend((said == frame(2, from.index())).then_some(from.index()));
                Origin::Peer
            });
            transport.flush();
            if heard.len() == speakers.len() {
                break;
            }
        }
        heard.sort_unstable();
        assert_eq!(heard, speakers);
    }
}

#[test]
fn nobody_takes_the_places_of_others() {
    let cluster = Cluster::local(
        "places",
        TransportKind::Tcp,
        reserve_addresses(3).expect("free ports").leak(),
    );
    let mut transport = open(&cluster, 0, 7);
    let connect = || TcpStream::connect(cluster.addresses[0]).expect("it listens");
    // Gone before they are read: what they said and their end come at once.
    for _ in 0..3 * super::CONNECTIONS_PER_PEER + 1 {
        connect().write_all(&call(2)).expect("written");
    }
    assert!(hears(&mut transport, &cluster), "who has gone leaves room");
    let silent: Vec<TcpStream> = (0..40).map(|_| connect()).collect();
    assert!(hears(&mut transport, &cluster), "who says nothing gives way");
    let loud: Vec<TcpStream> = (0..40).map(|_| connect()).collect();
    loud.iter().for_each(|mut peer| peer.write_all(&call(2)).expect("written"));
    assert!(hears(&mut transport, &cluster), "a process has so many places, and no more");
    drop((silent, loud));
}

#[test]
fn who_has_gone_is_refused_by_address() {
    let mut cluster = Cluster::local(
        "gone",
        TransportKind::Tls,
        reserve_addresses(2).expect("free ports").leak(),
    );
    cluster.certificates =
        std::env::temp_dir().join(format!("heardof-gone-{}", std::process::id()));
    make_certificates(&cluster).expect("made");
    let mut transport = open(&cluster, 0, 7);
    std::fs::remove_dir_all(&cluster.certificates).expect("removed");
    let mut peer = TcpStream::connect(cluster.addresses[0]).expect("it listens");
    let address = peer.local_addr().expect("it is connected");
    peer.write_all(&call(1)).expect("written");
    // Before what it said is read.
    drop(peer);
    for _ in 0..TURNS {
        let woken = transport.wait(Duration::from_millis(10)).expect("the system tells");
        receive(&mut transport, woken, |_, _| Origin::Peer);
        if !transport.losses.refused.is_empty() {
            break;
        }
    }
    let refused: Vec<_> = transport
        .losses
        .refused
        .iter()
        .map(|refused| (refused.address, refused.why.clone()))
        .collect();
    assert_eq!(refused, [(address, Why::Certificate { why: "it does not speak TLS".into() })]);
}

#[test]
fn a_peer_without_an_introduction_is_refused_whoever_calls() {
    for is_caller in [true, false] {
        let addresses = reserve_addresses(2).expect("free ports").leak();
        let cluster = Cluster::local("earlier", TransportKind::Tcp, addresses);
        let mut transport = open(&cluster, 0, 7);
        let listener = TcpListener::bind(cluster.addresses[1]).expect("it is reserved");
        let mut peer = if is_caller {
            TcpStream::connect(cluster.addresses[0]).expect("it listens")
        } else {
            vote(&mut transport, Some(1), None);
            listener.accept().expect("it was called").0
        };
        peer.write_all(&[hello(1), with_length(b"a vote")].concat()).expect("written");

        assert!((0..TURNS).any(|_| {
            assert!(!vote(&mut transport, None, None), "p0 takes a frame of the peer");
            !transport.losses.refused.is_empty()
        }));
        assert_eq!(transport.losses.refused[0].why, Why::EarlierRelease);
    }
}

#[test]
fn a_certificate_and_the_hello_have_to_agree() {
    let mut cluster = Cluster::local(
        "agree",
        TransportKind::Tls,
        reserve_addresses(3).expect("free ports").leak(),
    );
    cluster.certificates =
        std::env::temp_dir().join(format!("heardof-agree-{}", std::process::id()));
    make_certificates(&cluster).expect("made");
    let mut transport = open(&cluster, 0, 7);
    let tls =
        Tls::open(&cluster, Pid::new(2), &Default::default()).expect("certificates are there");
    std::fs::remove_dir_all(&cluster.certificates).expect("removed");
    // p2 speaks as p1, then as itself.
    for (claims, expected) in [(1, vec![Why::Claims { claims: Pid::new(1) }]), (2, vec![])] {
        let socket = mio::net::TcpStream::connect(cluster.addresses[0]).expect("it listens");
        let (mut peer, mut said, mut heard) =
            (tls.call(socket, &Callee::Process(Pid::new(0))), false, vec![]);
        for _ in 0..TURNS {
            // Nothing to read yet, or nothing more after a refusal.
            let _ = peer.read(&mut [0]);
            said = said || peer.write(&call(claims)).is_ok();
            let woken = transport.wait(Duration::from_millis(1)).expect("the system tells");
            receive(&mut transport, woken, |from, _| {
                heard.push(from);
                Origin::Peer
            });
            if !heard.is_empty() || !transport.losses.refused.is_empty() {
                break;
            }
        }
        assert!(transport.losses.refused.iter().all(|refused| refused.peer == Some(Pid::new(2))));
        assert_eq!(
            transport.losses.refused.drain(..).map(|refused| refused.why).collect::<Vec<_>>(),
            expected
        );
        assert_eq!(heard, if claims == 2 { vec![Pid::new(2)] } else { vec![] });
    }
}

#[test]
fn a_caller_of_another_cluster_does_not_get_the_frames_for_a_peer() {
    // A node accepts the hello of a cluster with the same configured name until it is renamed.
    for of_hello in [Origin::Peer, Origin::Unknown] {
        let addresses = reserve_addresses(2).expect("free ports").leak();
        let cluster = Cluster::local("neighbour", TransportKind::Tcp, addresses);
        let [mut own, mut peer] = [0, 1].map(|me| open(&cluster, me, 7));
        let turn = |transport: &mut Transport, origin| {
            let mut has_frame = false;
            let woken = transport.wait(Duration::from_millis(1)).expect("the system tells");
            receive(transport, woken, |_, _| {
                has_frame = true;
                origin
            });
            transport.flush();
            has_frame
        };

        let mut neighbour = TcpStream::connect(cluster.addresses[0]).expect("it listens");
        for (frames, origin) in [(call(1), of_hello), (hello(1), Origin::OtherCluster)] {
            neighbour.write_all(&frames).expect("written");
            assert!((0..TURNS).any(|_| turn(&mut own, origin)));
        }

        let is_delivered = (0..TURNS).any(|_| {
            own.send(Pid::new(1), b"a vote");
            turn(&mut own, Origin::Peer);
            turn(&mut peer, Origin::Peer)
        });
        assert!(is_delivered, "{of_hello:?}");
    }
}

#[test]
fn a_call_that_reaches_another_process_is_repeated() {
    // The address of p1 belongs to p2, or to the caller itself.
    for owner in [2, 0] {
        let addresses = reserve_addresses(3).expect("free ports").leak();
        let cluster = Cluster::local("moved", TransportKind::Tcp, addresses);
        let misled = misled(&cluster, cluster.addresses[owner]);
        let mut caller = open(&misled, 0, 7);
        let [mut wanted, mut other] = [1, 2].map(|me| open(&cluster, me, 7));

        let is_reported = (0..TURNS).any(|_| {
            let is_misdelivered = vote(&mut caller, Some(1), None) || vote(&mut other, None, None);
            assert!(!is_misdelivered, "p{owner} gets a frame for p1");
            !caller.losses.refused.is_empty()
        });
        assert!(is_reported);
        assert_eq!(caller.losses.refused[0].why, Why::Claims { claims: Pid::new(owner) });

        misled.endpoints[1].set(&cluster.addresses[1].into());
        assert!((0..TURNS).any(|_| {
            vote(&mut caller, Some(1), None);
            vote(&mut wanted, None, None)
        }));
    }
}

#[test]
#[ignore = "slow"]
fn a_call_that_carries_nothing_is_repeated() {
    let addresses = reserve_addresses(2).expect("free ports").leak();
    let cluster = Cluster::local("silent", TransportKind::Tcp, addresses);
    let silent = TcpListener::bind("127.0.0.1:0").expect("a free port");
    let misled = misled(&cluster, silent.local_addr().expect("it listens"));
    let mut caller = open(&misled, 0, 7);
    let mut wanted = open(&cluster, 1, 7);

    vote(&mut caller, Some(1), None);
    let _connection = silent.accept().expect("it was called");
    misled.endpoints[1].set(&cluster.addresses[1].into());
    assert!((0..TURNS).any(|_| {
        vote(&mut caller, Some(1), None);
        vote(&mut wanted, None, None)
    }));
}

#[test]
fn a_run_that_is_not_admitted_loses_its_connection() {
    let addresses = reserve_addresses(3).expect("free ports").leak();
    let cluster = Cluster::local("twins", TransportKind::Tcp, addresses[..2].to_vec());
    let elsewhere = Cluster::local("twins", TransportKind::Tcp, vec![addresses[0], addresses[2]]);
    let [mut own, mut member] = [0, 1].map(|me| open(&cluster, me, 7));
    let mut twin = open(&elsewhere, 1, 8);

    // Until p0 knows better, the twin gets the frames for p1.
    assert!((0..TURNS).any(|_| {
        vote(&mut twin, Some(0), None);
        vote(&mut own, None, None)
    }));
    assert!((0..TURNS).any(|_| {
        vote(&mut own, Some(1), None);
        vote(&mut twin, None, None)
    }));

    assert!((0..TURNS).any(|_| {
        assert!(!vote(&mut own, Some(1), Some(8)), "p0 takes a frame of the twin");
        vote(&mut member, None, None)
    }));
}

#[test]
fn a_process_that_may_not_call_answers_calls() {
    let addresses = reserve_addresses(2).expect("free ports").leak();
    let cluster = Cluster::local("passive", TransportKind::Tcp, addresses);
    let [mut passive, mut active] = [0, 1].map(|me| open(&cluster, me, 7));
    passive.allow_calls(false);

    let mut hears = |turns, to| {
        (0..turns).any(|_| {
            vote(&mut passive, Some(1), None);
            vote(&mut active, to, None)
        })
    };
    assert!(!hears(50, None));
    assert!(hears(TURNS, Some(0)));
}
