//! Runs every command once on a small input, so that the quick tier leaves none out.

use super::files::{folder, run};
use std::fs;

/// A command line and a part of its output. Later lines read the files of earlier ones.
const LINES: [(&str, &str); 20] = [
    ("new guestbook", "created the crate"),
    ("list one_third_rule", "Consensus"),
    ("explain one_third_rule", "Exchange"),
    ("check one_third_rule -n 1..3", "holds"),
    ("explore one_third_rule --save run.scenario", "written: run.scenario"),
    ("replay run.scenario", "passes"),
    ("prove two_phase_commit --certificates proofs", "all proved"),
    ("certify proofs", "accepted"),
    ("solve formula.smt2", "unsat"),
    ("mutants two_phase_commit", "killed"),
    ("conform two_phase_commit --budget 50ms", "written: two_phase_commit-suite"),
    ("judge register calls.edn", "linearizable"),
    ("simulate one_third_rule --seeds 20", "no run fails"),
    (
        "run one_third_rule --cluster cluster.toml --id 0 --input 7 --in-memory",
        "decision = Some(7)",
    ),
    ("cluster one_third_rule -n 3", "0 mismatches"),
    ("certificates --cluster cluster.toml", "ca.pem"),
    ("bench slot_voting --in-flight 1 --lasts 300ms", "in flight"),
    ("manual install", "# Install"),
    ("completions bash", "_heardof"),
    ("help check", "--induction"),
];

#[test]
fn every_command_runs() {
    let here = folder("smoke");
    let socket = std::net::UdpSocket::bind("127.0.0.1:0").expect("a port is free");
    let address = socket.local_addr().expect("it is bound");
    drop(socket);

    let cluster = format!(
        "cluster = 'smoke'\ntransport = 'udp'\nround_timeout = '50ms'\n\
         [[process]]\nid = 0\naddress = '{address}'\n"
    );
    let formula = "(declare-const x Int) (assert (< x x)) (check-sat)";
    let calls = "{:process 0, :type :invoke, :f :read}\n{:process 0, :type :ok, :value nil}\n";
    fs::write(here.join("calls.edn"), calls).expect("the folder is writable");
    fs::write(here.join("cluster.toml"), cluster).expect("the folder is writable");
    fs::write(here.join("formula.smt2"), formula).expect("the folder is writable");

    let failures: Vec<String> = LINES
        .iter()
        .filter_map(|(line, expected)| {
            let (code, output) = run(&here, line, "");
            let passes = code == Some(0) && output.contains(expected);
            (!passes).then(|| format!("heardof {line}: {code:?}\n{output}"))
        })
        .collect();
    assert!(failures.is_empty(), "{}", failures.join("\n"));
}

#[test]
fn certificates_are_replaced_only_by_a_renewal_with_a_lifetime() {
    let here = folder("smoke-renewal");
    let cluster = "cluster = 'smoke'\ntransport = 'tls'\n\
                   [[process]]\nid = 0\naddress = '127.0.0.1:7100'\n";
    fs::write(here.join("cluster.toml"), cluster).expect("the folder is writable");

    for (options, expected_code, expected) in [
        ("--days 30", 0, "valid for 30 days"),
        ("--days 30", 2, "--renew"),
        ("--renew", 2, "--days"),
        ("--renew --days 60", 0, "valid for 60 days"),
    ] {
        let line = format!("certificates --cluster cluster.toml {options}");
        let (code, output) = run(&here, &line, "");
        assert!(code == Some(expected_code) && output.contains(expected), "{line}: {output}");
    }
}

#[test]
fn certificates_and_run_refuse_the_same_cluster_names() {
    let longest_label = "a".repeat(63);
    let too_long_label = "a".repeat(64);
    let accepted = ["demo", "Demo-1.example", "my_cluster", "1.a", &longest_label];
    let refused = ["", "demo.", ".demo", "a..b", "my cluster", "-a", "a-", "a.1", &too_long_label];

    for name in accepted.iter().chain(&refused) {
        let here = folder("smoke-names");
        let address = std::net::TcpListener::bind("127.0.0.1:0").and_then(|it| it.local_addr());
        let address = address.expect("a port is free");
        let run_with = |transport, command| {
            let cluster = format!(
                "cluster = '{name}'\ntransport = '{transport}'\nround_timeout = '50ms'\n\
                 [[process]]\nid = 0\naddress = '{address}'\n"
            );
            fs::write(here.join("cluster.toml"), cluster).expect("the folder is writable");
            run(&here, &format!("{command} --cluster cluster.toml"), "")
        };
        let is_refused = refused.contains(name);
        let expected = Some(if is_refused { 2 } else { 0 });

        let (code, output) = run_with("tls", "certificates");
        assert_eq!(code, expected, "{name:?}: {output}");

        if is_refused {
            assert!(output.contains("expected a cluster name"), "{name:?}: {output}");
            assert!(!here.join("certificates").exists(), "{name:?}");
            // Without TLS any name will do, so `run` gets its files.
            assert_eq!(run_with("tcp", "certificates").0, Some(0), "{name:?}");
        }

        let (code, output) = run_with("tls", "run one_third_rule --id 0 --input 7 --in-memory");
        assert_eq!(code, expected, "{name:?}: {output}");
    }
}

#[test]
fn every_command_has_a_line() {
    let commands = super::help::commands();

    // `demo.rs` runs the demo.
    let tested = LINES.iter().filter_map(|(line, _)| line.split(' ').next()).chain(["demo"]);
    assert_eq!(commands, tested.map(String::from).collect());
}
