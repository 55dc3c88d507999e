//! Algorithms with signatures, over TLS, beside a member that equivocates and forges.

use crate::support::{Site, all, assert_says};
use heardof::prelude::*;
use heardof_algorithms::{Hotstuff, Tendermint};
use heardof_core::describe::{Described, describe};
use heardof_core::value::digest_bytes;
use heardof_net::{FaultyOptions, Options, make_certificates, run_faulty};
use heardof_node::faulty::{Behaviour, Lie};
use heardof_runtime::TransportKind;
use std::sync::atomic::{AtomicBool, Ordering::Relaxed};
use std::time::Duration;

const INSTANCES: u64 = 8;

/// Ends the faulty member, also if the test fails.
struct Stop<'a>(&'a AtomicBool);

impl Drop for Stop<'_> {
    fn drop(&mut self) {
        self.0.store(true, Relaxed);
    }
}

pub fn site(name: &str) -> Site {
    let mut site = Site::new(name, 4);
    site.cluster = site.cluster.clone().with_parameter("f", "1");
    site.cluster.transport = TransportKind::Tls;
    make_certificates(&site.cluster).unwrap();
    site
}

/// The faulty member is p0, the coordinator of phase 0.
fn agree_beside_a_faulty_member<P: Described<Input = u64>>(
    name: &str,
    decision: fn(&P) -> Option<u64>,
) {
    let site = site(name);
    let fingerprint = digest_bytes(
        format!("{:016x} runtime 1 instances", describe::<P>().unwrap().fingerprint()).as_bytes(),
    );
    let mut options =
        FaultyOptions::new(Options::new(fingerprint), Behaviour::new(&[Lie::Twins, Lie::Forge], 1));
    options.checks_amnesia = true;
    let (stopped, cluster) = (AtomicBool::new(false), &site.cluster);
    let lies =
        std::thread::scope(|scope| {
            let stop = Stop(&stopped);
            let inputs = |_, twin: usize| Some(100 + twin as u64);
            let (options, stopped) = (&options, &stopped);
            let faulty = scope.spawn(move || {
                run_faulty::<P>(cluster, Pid::new(0), options, &inputs, &|| stopped.load(Relaxed))
            });
            let correct = all((1..4)
                .map(|id| site.in_memory::<P>(id).start_instances(move |_| Some(id as u64)))
                .collect());
            for instance in 0..INSTANCES {
                let states = all(correct
                    .iter()
                    .zip(1..)
                    .map(|(process, input)| process.propose(instance, input))
                    .collect());
                assert!(
                    states.iter().all(|state| decision(state).is_some()
                        && decision(state) == decision(&states[0])),
                    "{states:?}"
                );
            }
            drop(stop);
            faulty.join().unwrap().unwrap()
        });
    assert!(lies[&Lie::Twins] > 0, "{lies:?}");
}

#[test]
fn hotstuff_agrees_beside_a_faulty_member() {
    agree_beside_a_faulty_member::<Hotstuff<u64>>("hotstuff", |state| state.decision);
}

#[test]
fn tendermint_agrees_beside_a_faulty_member() {
    agree_beside_a_faulty_member::<Tendermint<u64>>("tendermint", |state| state.decision);
}

#[test]
fn the_members_take_turns_as_the_first_leader() {
    for (rotates, expected) in [(true, [0, 1, 2, 3, 0]), (false, [0; 5])] {
        let mut site = site(&format!("rotates-{rotates}"));
        // No leader loses its turn on a busy machine.
        site.cluster.round_timeout = Duration::from_secs(5);
        let members = site.all(|id| {
            let builder = site.in_memory::<Hotstuff<u64>>(id);
            let builder = if rotates { builder } else { builder.without_rotation() };
            builder.start_instances(move |_| Some(id as u64))
        });

        let winners = [0, 1, 2, 3, 4].map(|k| members[2].propose(k, 2).wait().unwrap().decision);
        assert_eq!(winners, expected.map(Some));
    }
}

#[test]
fn processes_with_different_public_keys_refuse_each_other() {
    let [own, other] = ["own-keys", "other-keys"].map(site);
    let mut foreign = own.cluster.clone();
    foreign.certificates.clone_from(&other.cluster.certificates);
    let fingerprint = |cluster| {
        heardof_net::frame_header::<Hotstuff<u64>>(cluster, Pid::new(0), 1).unwrap().fingerprint
    };
    assert_ne!(fingerprint(&own.cluster), fingerprint(&foreign));
}

#[test]
fn a_process_without_its_signing_key_does_not_start() {
    let site = site("keyless");
    std::fs::remove_file(site.cluster.certificates.join("p1.sign")).unwrap();
    assert_says(site.in_memory::<Hotstuff<u64>>(1).start_instances(|_| None), "p1.sign");
}
