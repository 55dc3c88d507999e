//! Operating replicas: the configuration file, certificates, signals, metrics.

use crate::cluster::{
    Client, Cluster, PATIENCE, STORE, folder, now, silence, spawned, succeeds, under_watched_load,
};
use heardof_linear::broken;
use heardof_log::{Location, admin};
use heardof_net::{Access, Channel, Protection};
use heardof_test_support::wait_until;
use std::process::{Command, Stdio};

#[test]
fn the_example_of_a_configuration_starts() {
    let (folder, mut cluster) = (folder("config"), Cluster::new(3));
    let mut example = include_str!("../../deploy/heardof-store.toml").to_string();
    for id in 0..3 {
        example = example.replace(&format!("127.0.0.1:710{id}"), &cluster.peers[id].to_string());
        example = example
            .replace(&format!("127.0.0.1:638{id}"), &cluster.client_addresses[id].to_string());
    }
    for id in 0..3 {
        // On a machine of its own, each has one folder.
        let file = folder.join(id.to_string()).with_extension("toml");
        std::fs::write(&file, example.replace("\"data\"", &format!("\"data{id}\"")))
            .expect("there is room");
        let mut command = Command::new(env!("CARGO_BIN_EXE_heardof-store"));
        cluster.replicas.push(spawned(
            command
                .arg("--config")
                .arg(file)
                .args(["--id", &id.to_string()])
                .args((id == 0).then_some("--new-cluster")),
        ));
    }
    let mut client =
        Client::new(cluster.client_addresses[1], now() + PATIENCE).expect("it lets clients in");
    assert_eq!(client.ask("SET greeting hello").as_deref(), Some("+OK"));
    assert!(folder.join("data2").join("lock").exists(), "its folder is beside the file");
}

#[test]
fn what_is_wrong_in_a_configuration_has_a_line() {
    let file = folder("wrong").join("store.toml");
    for (text, expected) in [
        (
            "id = 0\ntimeout = \"long\"\n",
            "store.toml:2: invalid type: string \"long\", expected u64",
        ),
        ("id = 0\ncolour = 1\n", "store.toml:2: unknown field `colour`"),
        (
            "id = 0\n\n[[replica]]\npeers = \"here\"\n",
            "store.toml:4: here: expected an address such as",
        ),
    ] {
        std::fs::write(&file, text).expect("there is room");
        let ended = Command::new(env!("CARGO_BIN_EXE_heardof-store"))
            .arg("--config")
            .arg(&file)
            .output()
            .expect("it starts");
        let said = String::from_utf8_lossy(&ended.stderr);
        assert!(ended.status.code() == Some(2) && said.contains(expected), "{said}");
    }
}

/// An answer over TLS, as far as this.
fn asked(cluster: &Cluster, access: &Access, request: &str, end: &str) -> Option<String> {
    let whole = |answer: &[u8]| String::from_utf8_lossy(answer).contains(end);
    let address = cluster.client_addresses[1].into();
    Channel::open(&address, Some(access), PATIENCE)
        .and_then(|mut channel| channel.ask(request.as_bytes(), whole))
        .ok()
        .and_then(|text| String::from_utf8(text).ok())
}

#[test]
fn with_certificates_nobody_else_speaks_or_listens() {
    let (certificates, others) = (folder("certificates"), folder("other certificates"));
    let mut cluster = Cluster::new(3);
    let names: Vec<_> = cluster
        .peers
        .iter()
        .zip(&cluster.client_addresses)
        .map(|(peer, address)| Location::plain(*peer, *address).certificate_names())
        .collect();
    for folder in [&certificates, &others] {
        heardof_net::issue_certificates(folder, &names[..2]).expect("made");
    }
    heardof_net::issue_certificates(&certificates, &names[2..])
        .expect("one more, by the same authority");
    cluster.options = ["--certificates".into(), certificates.display().to_string()].into();
    let cluster = cluster.started();
    let access =
        Access::all(&certificates, Protection::Required).expect("they are there").remove(0);
    wait_until("they find each other", || {
        asked(&cluster, &access, "SET greeting hello\r\n", "\r\n").as_deref() == Some("+OK\r\n")
    });
    wait_until("it is ready", || {
        asked(&cluster, &access, "GET /ready HTTP/1.1\r\n\r\n", "200 OK").is_some()
    });
    let stranger = Access::all(&others, Protection::Required).expect("they are there").remove(0);
    assert_eq!(asked(&cluster, &stranger, "GET greeting\r\n", "hello"), None, "another authority");
    assert!(
        Client::new(cluster.client_addresses[1], now() + PATIENCE)
            .expect("it listens")
            .ask("GET greeting")
            .is_none_or(|said| !said.contains("hello"))
    );
    // A membership change requires a certificate.
    let of =
        |folder: &std::path::Path| admin::Access::of("", Some(folder)).expect("they are there");
    let members = |access| admin::Admin::new(&access, cluster.client_addresses[0].into()).members();
    assert_eq!(members(of(&certificates)).expect("it answers").list.len(), 3);
    assert!(members(of(&others)).is_err() && members(admin::Access::default()).is_err());
}

/// Rolling restart: each is asked to end, and started again.
#[test]
#[ignore = "slow"]
fn who_is_asked_to_end_hands_over() {
    let mut cluster = Cluster::with(3, Some(folder("signals")));
    let start = now();
    assert!(
        Client::new(cluster.client_addresses[2], start + PATIENCE)
            .and_then(|mut client| client.ask("PING"))
            .is_some(),
        "it answers"
    );
    let client_addresses = cluster.client_addresses.clone();
    let history = under_watched_load(&client_addresses, start, |load| {
        for (id, address) in client_addresses.iter().enumerate() {
            let begun = now();
            cluster.signal(id, "-TERM");
            assert!(cluster.replicas[id].wait().expect("it ends").success());
            let ended = begun.elapsed();
            cluster.replicas[id] = cluster.replica(id);
            let answers =
                Client::new(*address, now() + PATIENCE).and_then(|mut client| client.ask("PING"));
            assert!(answers.is_some(), "replica {id} answers again");
            println!(
                "replica {id} ended after {} ms, and answered again after {} ms",
                ended.as_millis(),
                begun.elapsed().as_millis()
            );
            load.wait_for_answers();
        }
    });
    assert_eq!(broken(&history), None, "a counter whose history is not linearizable");
    let unanswered = history.iter().filter(|o| o.returned.is_none()).count();
    let end = start.elapsed().as_nanos() as u64;
    println!(
        "{} operations, {unanswered} unanswered; nobody was answered for {} ms at most",
        history.len(),
        silence(&history, 0, end)
    );
}

#[test]
fn a_wrong_word_is_an_error() {
    let ended = Command::new(env!("CARGO_BIN_EXE_heardof-store"))
        .args(["--colour", "red"])
        .stdout(Stdio::null())
        .output()
        .expect("it starts");
    assert!(
        ended.status.code() == Some(2)
            && String::from_utf8_lossy(&ended.stderr).contains("--colour: expected one of --id")
    );
}

#[test]
fn the_version_and_the_help_are_no_errors() {
    let version = succeeds(Command::new(STORE).arg("--version"));
    let number = version.trim_end().split(" (").next();
    assert_eq!(number, Some(concat!("heardof-store ", env!("CARGO_PKG_VERSION"))));
    assert!(succeeds(&mut Command::new(STORE)).contains("Usage: heardof-store --id NUMBER"));
}

#[test]
fn the_short_help_fits_a_screen_and_the_long_one_wraps() {
    let help = |flag| succeeds(Command::new(STORE).arg(flag).env("COLUMNS", "80"));
    let short = help("-h");
    let long = help("--help");

    assert!(short.lines().count() <= 24 && short.contains("`--help` shows all"), "{short}");
    assert!(long.contains("--compare <") && !short.contains("--compare <"), "{long}{short}");
    for line in short.lines().chain(long.lines()) {
        assert!(line.chars().count() <= 80, "{line}");
    }
}
