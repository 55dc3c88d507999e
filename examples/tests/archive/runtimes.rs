//! Runtimes of releases 0.1.4 and 0.1.5 with four members that sign: chains of decisions, and a log.
//! The chains depend on the fingerprint of `tendermint`.

use super::minutes::Minutes;
use super::{wait, wait_all};
use crate::http::PATIENCE;
use heardof_algorithms::Tendermint;
use heardof_net::reserve_addresses;
use heardof_runtime::{Batch, CertificateError, Cluster, DecisionCertificate, Error, Instances};
use heardof_runtime::{Payload, Runtime, Verifier};
use heardof_test_support::Sample;
use std::path::Path;
use std::{fs, slice};

type Chain = Tendermint<Payload<String>>;

/// The heights below this one are released.
const FIRST_KEPT: u64 = 10;
/// p3 lacks the decisions from this height on.
const FIRST_MISSED: u64 = 290;
/// Only p0 and p1 have proposed at this height, so it is undecided.
const OPEN: u64 = 300;
/// One more decided height.
const FAR: u64 = 1 << 40;

/// The public halves of test keys whose seeds repeat one letter in Base64.
const TEST_KEYS: [(&str, &str); 4] = [
    ("A", "O2onvM62pC1io6jQKm8Nc2UyFXcd4kOmOsBIoYtZ2ik="),
    ("B", "Jio6y5udJvE+S8PdbOALzQ+spd9O1B/yEeZ/IuVyZE8="),
    ("C", "MdceqifU0JcbyZlzxvrCzgZqVBK3fEvJ9qSs4wTGKb4="),
    ("D", "eGhphTxlA5JmeMw5Ibx1OZcuUyNazZ/iBYRMYBgjQEc="),
];

#[test]
#[ignore = "slow"]
fn decisions_and_certificates_of_0_1_4_reopen() {
    let sample = Sample::unpack("0.1.4", "chain");
    let cluster = signing_cluster(&sample, "chain");
    let start = |id: usize| {
        Runtime::<Chain>::builder(cluster.clone(), id)
            .storage(sample.join(id.to_string()))
            .validate(|height, block: &String| block.starts_with(&format!("{height}:")))
            .on_event(|_| ())
            .start_instances(|_| None)
    };

    let verifier = Verifier::<Chain>::of_cluster(&cluster).unwrap();
    let stored = fs::read(sample.join("certificate")).unwrap();
    let stored = DecisionCertificate::from_bytes(&stored).unwrap();
    assert_block(verifier.verify(4, &stored).unwrap().decision, 4);
    assert_eq!(
        verifier.verify(5, &stored).err(),
        Some(CertificateError::OtherInstance { found: 4 })
    );

    for (id, end) in [OPEN, OPEN, OPEN, FIRST_MISSED].into_iter().enumerate() {
        let alone = wait(start(id));
        for height in (FIRST_KEPT..end).chain([FAR]) {
            assert_decides(slice::from_ref(&alone), height, format!("{height}: other"));

            let certificate = wait(alone.certificate(height));
            assert_block(verifier.verify(height, &certificate).unwrap().decision, height);
        }

        let released = FIRST_KEPT - 1;
        let answer = alone.propose(released, Payload::new(&block(released)).unwrap()).wait();
        assert!(matches!(answer, Err(Error::Refused(_))), "p{id} refuses a released height");
        wait(alone.close());
    }

    // p0 and p1 continue the open height with their stored input, so p2 completes a quorum.
    let members = wait_all((0..4).map(start));
    assert_decides(&members[2..3], OPEN, block(OPEN));
    for height in FIRST_MISSED..=OPEN {
        assert_decides(&members[3..], height, format!("{height}: late"));
    }

    assert_decides(&members, OPEN + 1, block(OPEN + 1));
    wait_all(members.iter().map(Runtime::close));
}

#[test]
#[ignore = "slow"]
fn signed_batches_and_a_vote_for_a_seal_of_0_1_4_reopen() {
    let sample = Sample::unpack("0.1.4", "signed");
    let cluster = signing_cluster(&sample, "minutes");
    let start = |id: usize| {
        Runtime::<Minutes<Batch<String>>>::builder(cluster.clone(), id)
            .require_signatures()
            .storage(sample.join(id.to_string()))
            .on_event(|_| ())
            .start(())
    };

    for id in 0..4 {
        let alone = wait(start(id));
        let mut commands = alone.commands();
        for index in 0..8 {
            assert!(commands.wait().unwrap() == (index, block(index)), "command {index} at p{id}");
        }
        wait(alone.close());
    }

    let members = wait_all((0..4).map(start));
    assert_eq!(wait(members[1].submit("new".into())), 8);

    // A seal needs two votes: the stored one of p3, and that of p2. It succeeds at the first.
    let second = members[2].seal().timeout(PATIENCE).wait();
    assert!(second.unwrap_err().to_string().contains("p3 has sealed"));
    wait(members[3].seal());
    assert_eq!(members[3].commands().until_seal().unwrap().count(), 9);
    wait_all(members.iter().map(Runtime::close));
}

/// Each member has accepted only its own block, `old0` to `old3`, so height 0 is undecided.
#[test]
#[ignore = "slow"]
fn an_unchecked_proposal_ends_a_height_at_which_0_1_5_halted() {
    let sample = Sample::unpack("0.1.5", "halted");
    let cluster = signing_cluster(&sample, "vault");
    let members = wait_all((0..4).map(|id| {
        Runtime::<Chain>::builder(cluster.clone(), id)
            .storage(sample.join(id.to_string()))
            .validate(|_, block: &String| block == "new")
            .on_event(|_| ())
            .start_instances(|_| None)
    }));

    let new = Payload::new(&"new".to_string()).unwrap();
    let states = wait_all(members.iter().map(|member| member.propose_unchecked(0, new.clone())));
    assert!(states.iter().all(|state| state.decision == states[0].decision));
    assert!(states[0].decision.as_ref().unwrap().get().unwrap().starts_with("old"));

    wait_all(members.iter().map(|member| member.propose(1, new.clone())));
    wait_all(members.iter().map(Runtime::close));
}

/// Writes the test keys into `directory`, and returns a cluster that uses them.
pub fn signing_cluster(directory: &Path, name: &str) -> Cluster {
    let pem =
        |kind, body| format!("-----BEGIN {kind} KEY-----\n{body}\n-----END {kind} KEY-----\n");
    let mut signers = String::new();
    for (id, (seed, public)) in TEST_KEYS.iter().enumerate() {
        let private = pem("PRIVATE", format!("MC4CAQAwBQYDK2VwBCIEI{}", seed.repeat(43)));
        let file = directory.join(format!("p{id}.sign"));
        fs::write(&file, private).unwrap();
        fs::set_permissions(file, std::os::unix::fs::PermissionsExt::from_mode(0o600)).unwrap();
        signers += &pem("PUBLIC", format!("MCowBQYDK2VwAyEA{public}"));
    }
    fs::write(directory.join("signers.pem"), signers).unwrap();

    let settings = "assume = ['authentic_links']\nparameters.f = 1\n";
    let mut cluster = cluster(name, TEST_KEYS.len(), settings);
    cluster.certificates = directory.into();
    cluster
}

/// A cluster with disks on free ports. `settings` are further lines of its file.
pub fn cluster(name: &str, members: usize, settings: &str) -> Cluster {
    let mut text = format!(
        "cluster = '{name}'\ntransport = 'tcp'\nrecovery = 'disk'\nround_timeout = '200ms'\n\
         {settings}"
    );
    for (id, address) in reserve_addresses(members).unwrap().leak().iter().enumerate() {
        text += &format!("[[process]]\nid = {id}\naddress = '{address}'\n");
    }
    Cluster::parse("cluster.toml", &text).unwrap()
}

/// Every other block is long enough to be stored under its digest.
fn block(height: u64) -> String {
    format!("{height}:{}", " page".repeat(if height.is_multiple_of(2) { 2000 } else { 1 }))
}

/// The members propose `input`, and get the [`block`] of that height.
fn assert_decides(members: &[Runtime<Chain, Instances>], height: u64, input: String) {
    let input = Payload::new(&input).unwrap();
    for state in wait_all(members.iter().map(|member| member.propose(height, input.clone()))) {
        assert_block(state.decision, height);
    }
}

#[track_caller]
fn assert_block(decision: Option<Payload<String>>, height: u64) {
    assert!(decision.unwrap().get().unwrap() == block(height), "the block at height {height}");
}
