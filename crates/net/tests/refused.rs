//! Refused peers, which both sides report by name, and processes with TLS.

use crate::support::with_enough_time;
use heardof_algorithms::{ByzantineBenOr, LastVoting, OneThirdRule};
use heardof_core::Pid;
use heardof_core::spec::Specified;
use heardof_net::{
    AUTHORITY, Cluster, Event, Issuance, NetError, Options, Outcome, TransportKind,
    make_certificates, reserve_addresses, run,
};
use std::fs;
use std::path::PathBuf;
use std::time::Duration;

fn cluster(name: &str, transport: TransportKind, n: usize) -> Cluster {
    let mut cluster =
        Cluster::local(name, transport, reserve_addresses(n).expect("free ports").leak());
    cluster.round_timeout = Duration::from_millis(20);
    if transport == TransportKind::Tls {
        cluster.certificates = certificates(name);
        make_certificates(&cluster).expect("made");
    }
    cluster
}

/// An empty folder.
fn certificates(name: &str) -> PathBuf {
    let folder = PathBuf::from(env!("CARGO_TARGET_TMPDIR")).join("refused").join(name);
    if folder.exists() {
        fs::remove_dir_all(&folder).expect("removed");
    }
    folder
}

/// The result of a process, and the peers that it refused.
type Ran = (Result<Outcome, NetError>, Vec<String>);

/// Runs some processes of a cluster at once: each with its own cluster file, input and fingerprint.
/// They have time to say and to decide what is expected.
fn go<P: Specified>(
    processes: &[(&Cluster, usize, P::Input, u64)],
    is_as_expected: impl Fn(&[Ran]) -> bool,
) -> Vec<Ran> {
    let one = |(cluster, k, input, print): &(&Cluster, usize, P::Input, u64), time| {
        let options = Options {
            wait: time,
            gather: time / 4,
            linger: time,
            time_limit: Some(20 * time),
            ..Options::new(*print)
        };
        let mut refused = vec![];
        let ran = run::<P>(cluster, Pid::new(*k), input.clone(), &options, &mut |news| {
            if let Event::Refused(peer) = news {
                refused.push(peer.to_string());
            }
        });
        (ran, refused)
    };
    let all = |time| {
        std::thread::scope(|scope| {
            let threads: Vec<_> =
                processes.iter().map(|process| scope.spawn(move || one(process, time))).collect();
            threads.into_iter().map(|thread| thread.join().expect("no panic")).collect()
        })
    };
    with_enough_time(all, |ran: &Vec<Ran>| is_as_expected(ran))
}

fn has_decided(ran: &Ran) -> bool {
    ran.0.as_ref().is_ok_and(|outcome| outcome.outputs.len() == 1)
}

fn says(ran: &Ran, expected: &str) -> bool {
    ran.1.iter().any(|line| line.contains(expected))
}

/// The same until these processes, by their place in the list, have said this of others.
#[track_caller]
fn refuse<P: Specified>(
    processes: &[(&Cluster, usize, P::Input, u64)],
    expected: &[(usize, &str)],
) -> Vec<Ran> {
    let ran =
        go::<P>(processes, |ran| expected.iter().all(|(place, what)| says(&ran[*place], what)));
    for (place, what) in expected {
        assert!(says(&ran[*place], what), "expected `{what}` in {:#?}", ran[*place].1);
    }
    ran
}

#[test]
fn processes_with_certificates_decide() {
    let cluster = cluster("secured", TransportKind::Tls, 4);
    let ran =
        go::<OneThirdRule<u64>>(&[0, 1, 2, 3].map(|k| (&cluster, k, 7 - k as u64 % 2, 1)), |ran| {
            ran.iter().all(has_decided)
        });
    for (outcome, refused) in &ran {
        let outcome = outcome.as_ref().expect("runs");
        assert_eq!(
            (outcome.outputs.len(), &outcome.outputs[0].1, &refused[..]),
            (1, &ran[0].0.as_ref().expect("runs").outputs[0].1, &[][..])
        );
    }
}

#[test]
fn versions_refuse_each_other_by_name() {
    std::thread::scope(|scope| {
        let all = [TransportKind::Udp, TransportKind::Tcp, TransportKind::Tls];
        let threads =
            all.map(|transport| scope.spawn(move || versions_refuse_each_other(transport)));
        threads.into_iter().for_each(|thread| thread.join().expect("over all transports"));
    });
}

fn versions_refuse_each_other(transport: TransportKind) {
    let cluster = cluster("versions", transport, 2);
    let ran =
        go::<OneThirdRule<u64>>(&[(&cluster, 0, 5, 0x123), (&cluster, 1, 5, 0x89ab)], |ran| {
            ran.iter().all(|(_, refused)| !refused.is_empty())
        });
    for (k, (expected, found)) in [(0x123, 0x89ab), (0x89ab, 0x123)].into_iter().enumerate() {
        let (other, address) = (1 - k, cluster.addresses[1 - k]);
        let line = format!(
            "p{other} at {address} runs another version of one_third_rule: expected fingerprint \
             {expected:016x}, found {found:016x}"
        );
        assert_eq!(ran[k].1, [line], "once, over {transport}");
        assert!(matches!(ran[k].0, Err(NetError::Alone { .. })), "they do not hear each other");
    }
}

#[test]
fn other_clusters_algorithms_and_parameters_are_named() {
    let one = cluster("one", TransportKind::Tcp, 2)
        .with_parameter("first", "p0")
        .with_parameter("shortcut", "true");
    let mut other = one.clone();
    other.name = "two".into();
    let names = [
        "belongs to another cluster: expected \"one\", found \"two\"",
        "belongs to another cluster: expected \"two\", found \"one\"",
    ];
    refuse::<LastVoting<u64>>(
        &[(&one, 0, 5, 1), (&other, 1, 5, 1)],
        &[(0, names[0]), (1, names[1])],
    );
    let other = one.clone().with_parameter("first", "p1");
    let parameters = "runs with other parameters: expected Leader { first: p0, shortcut: true }, \
                      found Leader { first: p1, shortcut: true }";
    refuse::<LastVoting<u64>>(&[(&one, 0, 5, 1), (&other, 1, 5, 1)], &[(0, parameters)]);
}

#[test]
fn a_certificate_of_another_process_is_refused() {
    let cluster = cluster("swapped", TransportKind::Tls, 5)
        .with_parameter("first", "p0")
        .with_parameter("shortcut", "true");
    // p3 is at the address of p1, and no process is at that of p3. The other three decide.
    let mut swapped = cluster.clone();
    swapped.addresses.swap(1, 3);
    let processes = [0, 2, 4, 3].map(|k| (if k == 3 { &swapped } else { &cluster }, k, 5, 1));
    let address = cluster.addresses[1];
    let refused = format!(
        "p1 at {address} is refused: expected a certificate for p1.swapped, found one for \
         p3.swapped"
    );
    let is_as_expected = |ran: &[Ran]| says(&ran[0], &refused) && ran[..3].iter().all(has_decided);
    let ran = go::<LastVoting<u64>>(&processes, is_as_expected);
    assert!(is_as_expected(&ran), "expected three decisions, and `{refused}`: {ran:#?}");
}

/// Two processes decide only together.
fn assert_connected(first: &Cluster, second: &Cluster) {
    let have_decided = |ran: &[Ran]| ran.iter().all(has_decided);
    let ran = go::<OneThirdRule<u64>>(&[(first, 0, 5, 1), (second, 1, 5, 1)], have_decided);
    assert!(have_decided(&ran), "{ran:#?}");
}

#[test]
fn certificates_are_renewed_one_process_at_a_time() {
    let renewed = cluster("renewed", TransportKind::Tls, 2);
    let mut old = renewed.clone();
    old.certificates = certificates("not-renewed");
    fs::create_dir_all(&old.certificates).expect("created");
    let files = [AUTHORITY, "signers.pem", "p1.sign", "p1.pem", "p1.key"];
    for file in files {
        fs::copy(renewed.certificates.join(file), old.certificates.join(file)).expect("copied");
    }

    let error = Issuance::default().renew(&old).expect_err("a process cannot sign").to_string();
    assert!(error.contains("ca.key"), "{error}");
    Issuance::default().valid_for_days(1).renew(&renewed).expect("renewed");
    let read = |cluster: &Cluster, file| fs::read(cluster.certificates.join(file)).expect("read");
    let are_kept = files.map(|file| read(&old, file) == read(&renewed, file));
    assert_eq!(are_kept, [true, true, true, false, false]);

    assert_connected(&renewed, &old);
}

#[test]
fn an_authority_is_replaced_while_both_are_trusted() {
    let old = cluster("replaced", TransportKind::Tls, 2);
    let mut new = old.clone();
    new.certificates = certificates("replacement");
    make_certificates(&new).expect("made");

    let files = [&old, &new].map(|cluster| cluster.certificates.join(AUTHORITY));
    let both = files.each_ref().map(|file| fs::read(file).expect("read")).concat();
    files.iter().for_each(|file| fs::write(file, &both).expect("written"));
    assert_connected(&old, &new);
}

#[test]
fn a_foreign_certificate_is_refused() {
    let ours = cluster("ours", TransportKind::Tls, 2);
    // The same names, by another authority.
    let mut theirs = ours.clone();
    theirs.certificates = certificates("theirs");
    make_certificates(&theirs).expect("made");
    let refused = |k: usize| {
        format!(
            "p{k} at {} is refused: its certificate is not signed by this cluster's authority",
            ours.addresses[k]
        )
    };
    let ran = refuse::<OneThirdRule<u64>>(
        &[(&ours, 0, 5, 1), (&theirs, 1, 5, 1)],
        &[(0, &refused(1)), (1, &refused(0))],
    );
    assert!(
        ran.iter().all(|(outcome, _)| matches!(outcome, Err(NetError::Alone { .. }))),
        "{ran:#?}"
    );
    // It trusts all peers, and no peer trusts it.
    fs::copy(ours.certificates.join(AUTHORITY), theirs.certificates.join(AUTHORITY))
        .expect("copied");
    let refused = format!("p0 at {} refuses the certificate of this process", ours.addresses[0]);
    refuse::<OneThirdRule<u64>>(&[(&ours, 0, 5, 1), (&theirs, 1, 5, 1)], &[(1, &refused)]);
}

#[test]
fn who_does_not_speak_tls_is_refused() {
    let secured = cluster("secured-only", TransportKind::Tls, 2);
    let mut plain = secured.clone();
    plain.transport = TransportKind::Tcp;
    let expected = [
        (0, "is refused: it does not speak TLS"),
        (1, "sends no valid frames: does it use another transport?"),
    ];
    refuse::<OneThirdRule<u64>>(&[(&secured, 0, 5, 1), (&plain, 1, 5, 1)], &expected);
}

#[test]
fn processes_that_may_lie_need_links_that_tell_who_speaks() {
    let mut plain = cluster("liars", TransportKind::Tcp, 6).with_parameter("t", "1");
    let options = Options { time_limit: Some(Duration::from_millis(1)), ..Options::new(1) };
    let start = |cluster: &Cluster| {
        run::<ByzantineBenOr>(cluster, Pid::new(0), true, &options, &mut |_| ())
            .map(|outcome| outcome.ending)
    };
    let error = start(&plain).expect_err("anybody could speak as anybody").to_string();
    assert!(
        error.contains(
            "byzantine_ben_or tolerates Byzantine processes, but over tcp one can impersonate \
             another"
        ),
        "{error}"
    );
    assert!(start(&plain.clone().with_parameter("t", "0")).is_ok(), "nobody lies");
    assert!(
        start(&cluster("liars-secured", TransportKind::Tls, 6).with_parameter("t", "1")).is_ok()
    );
    plain.assume = vec!["authentic_links".into()];
    assert!(start(&plain).is_ok());
}
