//! Decisions on the disk: restarts, catching up, releases and certificates.

use crate::support::{Site, all, assert_says};
use heardof::prelude::Pid;
use heardof_algorithms::{OneThirdRule, PbftNormal, Tendermint};
use heardof_core::describe::describe;
use heardof_core::value::digest_bytes;
use heardof_net::{Extensions, ServeOptions, Service, make_certificates, serve};
use heardof_node::{App, Join, Node};
use heardof_runtime::{
    CertificateError, DecisionCertificate, Event, Instances, Pending, Runtime, TransportKind,
    Verifier,
};
use heardof_test_support::{wait_for, wait_until};
use std::ops::Range;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering::Relaxed};
use std::time::Duration;

type Pbft = PbftNormal<u64>;
type Member = Runtime<Pbft, Instances>;

fn site(name: &str) -> Site {
    let mut site = Site::new(name, 4);
    site.cluster = site.cluster.clone().with_parameter("f", "1").with_parameter("primary", "p0");
    site.cluster.transport = TransportKind::Tls;
    // This algorithm has no view change, so it needs its messages in time.
    site.cluster.round_timeout = Duration::from_millis(500);
    make_certificates(&site.cluster).unwrap();
    site
}

/// Instance k decides k.
fn start(site: &Site, id: usize) -> Pending<Member> {
    site.on_disk(id).start_instances(Some)
}

fn decide(member: &Member, instances: impl Iterator<Item = u64> + Clone) {
    let states = all(instances.clone().map(|k| member.propose(k, k)).collect());
    assert!(states.iter().map(|state| state.committed).eq(instances.map(Some)));
}

fn close(members: impl IntoIterator<Item = Member>) {
    all(members.into_iter().map(|member| member.close()).collect());
}

/// The member has these decisions and their certificates, whatever its peers do.
fn assert_certifies(site: &Site, member: &Member, instances: impl Iterator<Item = u64>) {
    let verifier = Verifier::<Pbft>::of_cluster(&site.cluster).unwrap();
    for instance in instances {
        let bytes = member.certificate(instance).wait().unwrap().to_bytes();
        let certificate = DecisionCertificate::from_bytes(&bytes).unwrap();
        assert_eq!(verifier.verify(instance, &certificate).unwrap().committed, Some(instance));
        assert_eq!(member.propose(instance, 0).wait().unwrap().committed, Some(instance));
    }
}

#[test]
fn a_missing_certificate_has_its_reason() {
    let site = site("uncertified");
    let members = site.all(|id| start(&site, id));
    let hasty = members[0].with_timeout(Duration::from_millis(50));

    assert_says(hasty.certificate(7), "instance 7: it is not decided here");
    assert_says(members[0].certificate(u64::MAX), "is reserved");
}

/// Three running members, and the directory of p3, which has missed these instances.
fn without_p3(site: &Site, missed: impl Iterator<Item = u64> + Clone) -> Vec<Member> {
    let mut members = site.all(|id| start(site, id));
    members.iter().for_each(|member| decide(member, 0..1));
    close(members.pop());
    members.iter().for_each(|member| decide(member, missed.clone()));
    members
}

#[test]
#[ignore = "slow"]
fn a_member_is_ready_when_it_has_fetched_what_it_missed_and_then_needs_no_peer() {
    let site = site("fetches");
    let missed = (1..300).chain((1..40).map(|k| k << 40));
    let members = without_p3(&site, missed.clone());

    let late = start(&site, 3).wait().unwrap();
    wait_until("p3 is behind", || late.health().is_behind && !late.health().is_ready);
    wait_until("p3 is ready", || late.health().is_ready);
    close(members.into_iter().chain([late]));
    assert_certifies(&site, &start(&site, 3).wait().unwrap(), missed);
}

#[test]
#[ignore = "slow"]
fn a_member_says_that_its_peers_have_released_what_it_lacks() {
    let site = site("unobtainable");
    let members = without_p3(&site, 1..20);
    all(members.iter().map(|member| member.release(10)).collect());

    let (sender, events) = std::sync::mpsc::channel();
    let builder = site.on_disk::<Pbft>(3).on_event(move |event| _ = sender.send(event.clone()));
    let late = builder.start_instances(Some).wait().unwrap();
    assert_says(late.propose(1, 1), "cannot catch up: instance 1 was released by p0, p1, p2");
    let is_reported = |event: &Event| matches!(event, Event::Unobtainable { instance: 1, .. });
    wait_for("the event", || events.try_iter().find(is_reported));
    assert!(late.health().is_behind && !late.health().is_ready);

    late.release(10).wait().unwrap();
    wait_until("p3 is ready", || late.health().is_ready);
    assert_certifies(&site, &late, 10..20);
}

#[test]
#[ignore = "slow"]
fn a_damaged_decision_is_fetched_again_and_missing_files_are_refused() {
    let site = site("damaged");
    let mut members = site.all(|id| start(&site, id));
    decide(&members[0], 0..1);
    assert_certifies(&site, &members[3], 0..1);
    let log = site.directory.join("3/p3.log");
    let has_moved = |log: Vec<u8>| log.windows(8).any(|bytes| bytes == b"moved to");
    wait_until("the instance leaves the log", || has_moved(std::fs::read(&log).unwrap()));
    close(members.pop());

    let segment = site.directory.join("3/p3.decisions.0");
    let mut bytes = std::fs::read(&segment).unwrap();
    bytes[20] ^= 1;
    std::fs::write(&segment, bytes).unwrap();
    let repaired = start(&site, 3).wait().unwrap();
    assert_certifies(&site, &repaired, 0..1);
    close([repaired]);

    std::fs::remove_file(site.directory.join("3/p3.decisions")).unwrap();
    assert_says(start(&site, 3), "this file is missing");
}

#[test]
fn a_released_instance_never_starts_again() {
    let site = Site::new("released", 1);
    let start = || site.on_disk::<OneThirdRule<u64>>(0).start_instances(|_| None).wait().unwrap();
    let process = start();
    all([1, 5, 1 << 60].map(|k| process.propose(k, k)).into());
    all([5, 3].map(|below| process.release(below)).into());
    process.close().wait().unwrap();

    let process = start();
    [1, 4].into_iter().for_each(|k| _ = assert_says(process.propose(k, 0), "is released"));
    for instance in [5, 1 << 60] {
        assert_eq!(process.propose(instance, 0).wait().unwrap().decision, Some(instance));
    }
    assert_says(process.certificate(5), "signers.pem");
}

#[test]
fn a_certificate_proves_its_own_decision_alone() {
    let [site, foreign] = ["certified", "other-signers"].map(site);
    let members = site.all(|id| site.in_memory::<Pbft>(id).start_instances(Some));
    decide(&members[0], 7..8);
    let certificate = members[1].certificate(7).wait().unwrap();
    let verifier = Verifier::<Pbft>::of_cluster(&site.cluster).unwrap();
    let decision = verifier.verify(7, &certificate).unwrap();
    assert_eq!((decision.committed, certificate.signers().len()), (Some(7), 2));

    let keys = verifier.public_keys().to_vec();
    let other_keys = Verifier::<Pbft>::of_cluster(&foreign.cluster).unwrap().public_keys().to_vec();
    let error =
        |name, keys, f| Verifier::<Pbft>::new(name, keys, f).unwrap().verify(7, &certificate);
    let invalid = Err(CertificateError::InvalidSignature { signer: certificate.signers()[0] });
    assert_eq!(error("renamed", keys.clone(), 1), invalid);
    assert_eq!(error("certified", other_keys, 1), invalid);
    let too_few = Err(CertificateError::TooFewSigners { found: 2, needed: 3 });
    assert_eq!(error("certified", keys.clone(), 2), too_few);
    assert_eq!(verifier.verify(8, &certificate), Err(CertificateError::OtherInstance { found: 7 }));
    let other_algorithm = Verifier::<Tendermint<u64>>::new("certified", keys.clone(), 1).unwrap();
    assert!(other_algorithm.verify(7, &certificate).is_err());
    assert!(Verifier::<Pbft>::new("certified", vec![keys[0]; 4], 1).is_err());

    let bytes = certificate.to_bytes();
    for at in 0..bytes.len() {
        let mut changed = bytes.clone();
        changed[at] ^= 1;
        for bytes in [&changed, &bytes[..at]] {
            let read = DecisionCertificate::from_bytes(bytes);
            let verified = read.and_then(|read| verifier.verify(read.instance(), &read));
            assert!(verified.is_err() || verified.as_ref() == Ok(&decision), "byte {at}");
        }
    }
}

/// A member as release 0.1.3 has it: its node keeps all instances, in memory and in its log.
struct Earlier<'a> {
    site: &'a Site,
    decided: &'a AtomicU64,
    stops: &'a AtomicBool,
}

impl App<Pbft> for Earlier<'_> {
    fn join(&mut self, instance: u64) -> Join<Pbft> {
        Join::Yes { parameters: self.site.cluster.parameters().unwrap(), input: instance }
    }
    fn decided(&mut self, _: u64, _: &Pbft, _: Option<Pid>) {
        self.decided.fetch_add(1, Relaxed);
    }
}

impl Service<Pbft> for Earlier<'_> {
    fn turn(&mut self, _: &mut Node<Pbft>, _: u64) -> bool {
        !self.stops.load(Relaxed)
    }
    fn extensions(&mut self) -> Extensions {
        let mut extensions = Extensions::default();
        extensions.checks_amnesia = true;
        extensions.is_guarded = true;
        extensions
    }
}

#[test]
#[ignore = "slow"]
fn members_without_stores_take_part_and_keep_their_decisions_in_an_upgrade() {
    const INSTANCES: Range<u64> = 0..20;
    let site = site("upgraded");
    let mode = format!("{:016x} runtime 1 instances", describe::<Pbft>().unwrap().fingerprint());
    let decided = AtomicU64::new(0);
    let stops = AtomicBool::new(false);
    let earlier = |id: usize| {
        let mut options = ServeOptions::new(digest_bytes(mode.as_bytes()));
        options.storage = Some(site.directory.join(id.to_string()));
        let mut service = Earlier { site: &site, decided: &decided, stops: &stops };
        serve(&site.cluster, Pid::new(id), &options, &mut service).unwrap();
    };

    let members = std::thread::scope(|scope| {
        (1..4).for_each(|id| _ = scope.spawn(move || earlier(id)));
        let mixed = std::panic::catch_unwind(std::panic::AssertUnwindSafe(|| {
            let member = start(&site, 0).wait().unwrap();
            decide(&member, INSTANCES);
            wait_until("all have decided", || decided.load(Relaxed) == 3 * INSTANCES.end);
            [member]
        }));
        stops.store(true, Relaxed);
        mixed.unwrap()
    });
    close(members);

    let alone = start(&site, 1).wait().unwrap();
    decide(&alone, INSTANCES);
    let _second = start(&site, 2).wait().unwrap();
    assert_certifies(&site, &alone, INSTANCES);
}
