use crate::refused::{Origin, Why};
use crate::tls::Tls;
use crate::transport::Transport;
use crate::{Cluster, TransportKind, make_certificates, reserve_addresses};
use heardof_core::Pid;
use heardof_node::wire::{self, Header};
use std::io::{Read, Write};
use std::net::TcpStream;
use std::time::Duration;

/// After so many, each of which waits for some milliseconds if nothing happens, nothing will: far
/// more than any test needs.
const TURNS: usize = 10_000;

fn hello(sender: usize) -> Vec<u8> {
    let frame = wire::frame(&Header { cluster: 1, fingerprint: 1, sender: Pid::new(sender) }, &[]);
    [&(frame.len() as u32).to_le_bytes()[..], &frame].concat()
}

/// Whether p0 hears p1, which connects now.
fn hears(transport: &mut Transport, cluster: &Cluster) -> bool {
    let mut peer = TcpStream::connect(cluster.addresses[0]).expect("it listens");
    peer.write_all(&hello(1)).expect("written");
    let mut heard = false;
    for _ in 0..TURNS {
        let woken = transport.wait(Duration::from_millis(10)).expect("the system tells");
        transport.receive(woken, |from, _| {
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
        let open = |me| {
            Transport::open(&cluster, Pid::new(me), &frame(1, me), &Default::default())
                .expect("it listens")
        };
        let mut both = [open(0), open(1)];
        for me in &speakers {
            both[*me].send(Pid::new(1 - me), &frame(2, *me));
        }
        let mut heard = vec![];
        for turn in 0..TURNS {
            let transport = &mut both[turn % 2];
            let woken = transport.wait(Duration::from_millis(5)).expect("the system tells");
            transport.receive(woken, |from, said| {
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
    let mut transport =
        Transport::open(&cluster, Pid::new(0), &hello(0), &Default::default()).expect("it listens");
    let connect = || TcpStream::connect(cluster.addresses[0]).expect("it listens");
    // Gone before they are read: what they said and their end come at once.
    for _ in 0..3 * super::CONNECTIONS_PER_PEER + 1 {
        connect().write_all(&hello(2)).expect("written");
    }
    assert!(hears(&mut transport, &cluster), "who has gone leaves room");
    let silent: Vec<TcpStream> = (0..40).map(|_| connect()).collect();
    assert!(hears(&mut transport, &cluster), "who says nothing gives way");
    let loud: Vec<TcpStream> = (0..40).map(|_| connect()).collect();
    loud.iter().for_each(|mut peer| peer.write_all(&hello(2)).expect("written"));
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
    let mut transport =
        Transport::open(&cluster, Pid::new(0), &hello(0), &Default::default()).expect("it listens");
    std::fs::remove_dir_all(&cluster.certificates).expect("removed");
    let mut peer = TcpStream::connect(cluster.addresses[0]).expect("it listens");
    let address = peer.local_addr().expect("it is connected");
    peer.write_all(&hello(1)).expect("written");
    // Before what it said is read.
    drop(peer);
    for _ in 0..TURNS {
        let woken = transport.wait(Duration::from_millis(10)).expect("the system tells");
        transport.receive(woken, |_, _| Origin::Peer);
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
fn a_certificate_and_the_hello_have_to_agree() {
    let mut cluster = Cluster::local(
        "agree",
        TransportKind::Tls,
        reserve_addresses(3).expect("free ports").leak(),
    );
    cluster.certificates =
        std::env::temp_dir().join(format!("heardof-agree-{}", std::process::id()));
    make_certificates(&cluster).expect("made");
    let mut transport =
        Transport::open(&cluster, Pid::new(0), &hello(0), &Default::default()).expect("it listens");
    let tls =
        Tls::open(&cluster, Pid::new(2), &Default::default()).expect("certificates are there");
    std::fs::remove_dir_all(&cluster.certificates).expect("removed");
    // p2 speaks as p1, then as itself.
    for (claims, expected) in [(1, vec![Why::Claims { claims: Pid::new(1) }]), (2, vec![])] {
        let socket = mio::net::TcpStream::connect(cluster.addresses[0]).expect("it listens");
        let (mut peer, mut said, mut heard) = (tls.connect(socket, Pid::new(0)), false, vec![]);
        for _ in 0..TURNS {
            // Nothing to read yet, or nothing more after a refusal.
            let _ = peer.read(&mut [0]);
            said = said || peer.write(&hello(claims)).is_ok();
            let woken = transport.wait(Duration::from_millis(1)).expect("the system tells");
            transport.receive(woken, |from, _| {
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
        let [mut own, mut peer] = [0, 1].map(|me| {
            Transport::open(
                &cluster,
                Pid::new(me),
                &hello(me)[super::LENGTH..],
                &Default::default(),
            )
            .expect("it listens")
        });
        let turn = |transport: &mut Transport, origin| {
            let mut has_frame = false;
            let woken = transport.wait(Duration::from_millis(1)).expect("the system tells");
            transport.receive(woken, |_, _| {
                has_frame = true;
                origin
            });
            transport.flush();
            has_frame
        };

        let mut neighbour = TcpStream::connect(cluster.addresses[0]).expect("it listens");
        for origin in [of_hello, Origin::OtherCluster] {
            neighbour.write_all(&hello(1)).expect("written");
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
