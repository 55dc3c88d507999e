use super::*;

fn program(has_http: bool) -> Description {
    Description {
        name: "demo",
        version: "1.2.3 (a1b2c3d4)",
        about: "A replica",
        short_example: "the short example".into(),
        example: "the long example".into(),
        details: "the details".into(),
        has_http,
    }
}

/// The task in one line, or the message. `TWO` and `ONE` stand for the address lists of so many
/// replicas, and `FILE` for the example of a configuration file.
fn outcome(line: &str) -> String {
    let expand = |word| match word {
        "TWO" => vec!["--peers", "a=db1:1,db2:1", "--clients", "db1:2,db2:2"],
        "ONE" => vec!["--peers", "db3:1", "--clients", "db3:2"],
        "FILE" => vec!["../store/deploy/heardof-store.toml"],
        "''" => vec![""],
        word => vec![word],
    };
    let arguments: Vec<OsString> =
        line.split_whitespace().flat_map(expand).map(Into::into).collect();
    let replica = |config: &Config| {
        let Config { me, peer_addresses, storage, timeout, compare_every, .. } = config;
        format!("{me} of {} in {storage:?}, {timeout:?}, {compare_every:?}", peer_addresses.len())
    };
    match Options::read(&arguments, &program(line.contains("--http"))).map(Options::task) {
        Ok(Ok(Task::Serve(Serving { http: Some(address), .. }))) => format!("HTTP at {address}"),
        Ok(Ok(Task::Serve(Serving { hold: Some(release), .. }))) => format!("hold {release}"),
        Ok(Ok(Task::Serve(Serving { config, start: Start::Member, .. }))) => {
            format!("serve {}", replica(&config))
        }
        Ok(Ok(Task::Serve(Serving { config, start: Start::Join(at), .. }))) => {
            format!("join {at} as {}", replica(&config))
        }
        Ok(Ok(Task::Serve(Serving { config, start: Start::Learner(at), .. }))) => {
            format!("follow {at} as {}", replica(&config))
        }
        Ok(Ok(Task::Request { address, request, .. })) => format!("{request:?} at {address}"),
        Ok(Ok(Task::Recover { config, copies, .. })) => {
            format!("recover {} with {copies:?}", replica(&config))
        }
        Ok(Ok(Task::Inspect { folder, replicas })) => {
            format!("inspect {folder} among {}", replicas.peer_addresses.len())
        }
        Ok(Ok(Task::Certify { folder, replicas, .. })) => {
            format!("certify {} in {folder}", replicas.peer_addresses.len())
        }
        Ok(Ok(Task::Restore { file, config })) => format!("restore {file} as {}", replica(&config)),
        Ok(Ok(Task::VerifyBackup { file })) => format!("verify {file}"),
        Ok(Err(error)) => format!("error: {error}"),
        Err(error) => error.to_string(),
    }
}

#[track_caller]
fn begin_with(cases: &[(&str, &str)]) {
    for (line, expected) in cases {
        let outcome = outcome(line);
        assert!(outcome.starts_with(expected), "{line}\nexpected: {expected}\nfound: {outcome}");
    }
}

#[test]
fn command_lines_of_earlier_releases_keep_their_meaning() {
    begin_with(&[
        ("--id 1 TWO", "serve 1 of 2 in None, 50ms, 300s"),
        (
            "--compare 0 --timeout 200 --storage data TWO --id +1",
            "serve 1 of 2 in Some(\"data\"), 200ms, 0ns",
        ),
        ("--id none --timeout long --id 0 ONE TWO --timeout 7", "serve 0 of 2 in None, 7ms"),
        ("--id 0 TWO --storage -data", "serve 0 of 2 in Some(\"-data\")"),
        ("--id 0 TWO --storage --version", "serve 0 of 2 in Some(\"--version\")"),
        ("--storage -- --id 0 TWO", "serve 0 of 2 in Some(\"--\")"),
        ("--storage '' --id 0 TWO", "serve 0 of 2 in Some(\"\")"),
        ("--id 0 TWO --remove a", "serve 0 of 2"),
        ("--config FILE", "serve 0 of 3 in Some(\"../store/deploy/data\"), 50ms, 300s"),
        (
            "--id 2 --storage here --config none --config FILE --compare 9",
            "serve 2 of 3 in Some(\"here\"), 50ms, 9s",
        ),
        ("--join db1:2 ONE --storage data --id 7", "join db1:2 as 0 of 1 in Some(\"data\")"),
        (
            "--config FILE --join db1:2 ONE",
            "join db1:2 as 0 of 1 in Some(\"../store/deploy/data\")",
        ),
        ("--follow db1:2 ONE", "follow db1:2 as 0 of 1 in None"),
        ("--members db1:2", "Members at db1:2"),
        (
            "--storage /data --id none --timeout long --recover data --join none --members db1:2",
            "Members at db1:2",
        ),
        ("--remove a --members db1:2 --remove b", "Remove { name: \"b\" } at db1:2"),
        ("--config FILE --id 2 --recover other", "recover 2 of 3 in Some(\"other\")"),
        ("--certify keys TWO", "certify 2 in keys"),
        (
            "--members none --password none --recover data --certify keys --config FILE",
            "certify 3 in keys",
        ),
    ]);
}

#[test]
fn errors_name_the_option_and_what_was_expected() {
    begin_with(&[
        ("--colour red", "error: --colour: expected one of --id, --peers, --clients, "),
        ("--id 0 TWO extra", "error: extra: expected one of --id, "),
        ("TWO --id", "error: --id: expected a value after it; --help shows an example"),
        ("TWO", "error: --id is missing"),
        ("--id 0", "error: --peers is missing"),
        ("--id 2 TWO", "error: --id 2: expected 0 to 1"),
        ("--id -1 TWO", "error: --id -1: expected 0 to 1"),
        (
            "--id 0 TWO --clients db1:2",
            "error: --peers, --clients: expected as many client addresses",
        ),
        ("--id 0 TWO --timeout 1.5", "error: --timeout 1.5: expected milliseconds"),
        ("--id 0 TWO --compare often", "error: --compare often: expected seconds"),
        ("--id 0 TWO --password none", "error: --password none: "),
        ("--config none", "error: none: "),
        ("--members here", "error: --members here: expected an address"),
        ("--join db1:2 ONE", "error: --join: expected one address"),
        ("--join db1:2 TWO --storage data", "error: --join: expected one address"),
        ("--follow db1:2 ONE --storage data", "error: --follow: expected one address"),
        ("--follow db1:2 --join db1:2 ONE", "error: --follow: expected one address"),
    ]);
    assert!(outcome("--storge data").contains("; the most similar is --storage;"));
}

#[test]
fn a_replica_serves_http_at_the_only_address_or_at_its_own() {
    begin_with(&[
        ("--id 1 TWO --http db2:3", "HTTP at db2:3"),
        ("--id 1 TWO --http db1:3,db2:3", "HTTP at db2:3"),
        ("--id 0 ONE --http db1:3,db2:3", "error: --http: expected the address of this replica"),
        ("--id 0 ONE --http 8000", "error: --http 8000: expected an address"),
    ]);
}

#[test]
fn help_wins_at_any_position() {
    let long = outcome("--help");
    let short = outcome("-h");
    assert!(long.contains("the long example") && !short.contains("long example"), "{long}{short}");

    for line in ["--colour --help", "--id 0 TWO --help", "-h --help"] {
        assert_eq!(outcome(line), long, "{line}");
    }
    for line in ["", "--storage -h"] {
        assert_eq!(outcome(line), short, "{line}");
    }
}

#[test]
fn conventional_forms_are_accepted() {
    begin_with(&[
        ("--version", "demo 1.2.3 (a1b2c3d4)"),
        ("--id=1 --peers=a=db1:1,b=db2:1 --clients=db1:2,db2:2", "serve 1 of 2"),
        ("--id 0 TWO --timeout 2s --compare=5m", "serve 0 of 2 in None, 2s, 300s"),
    ]);
}

#[test]
fn an_operation_is_never_ignored() {
    begin_with(&[
        (
            "--id 0 TWO --with b --recover a --with c",
            "recover 0 of 2 in Some(\"a\"), 50ms, 300s with [\"b\", \"c\"]",
        ),
        ("--id 0 TWO --with b", "error: --with: expected --recover with it"),
        ("--inspect a", "inspect a among 0"),
        ("--inspect a --config FILE", "inspect a among 3"),
        ("--inspect a --recover a", "error: --inspect and --recover are different commands"),
        ("--members db1:2 --transfer-leader a", "TransferLeader { name: \"a\" } at db1:2"),
        ("--storage /data --config FILE --snapshot db1:2", "Snapshot at db1:2"),
        ("--backup db1:2 --to copy", "Backup { file: \"copy\" } at db1:2"),
        ("--reload-certificates db1:2", "ReloadCertificates at db1:2"),
        ("--finalize-formats db1:2", "FinalizeFormats at db1:2"),
        ("--finalize-formats db1:2 --snapshot db1:2", "error: --snapshot and --finalize-formats"),
        ("--config FILE --hold-formats 0.1.3", "hold 0.1.3"),
        ("--config FILE --hold-formats 0.1.4", "hold 0.1.4"),
        ("--config FILE --hold-formats 0.1.5", "hold 0.1.5"),
        ("--config FILE --hold-formats 0.1.6", "hold 0.1.6"),
        ("--config FILE --hold-formats 0.1.2", "error: --hold-formats 0.1.2: expected a release"),
        ("--verify-backup copy", "verify copy"),
        (
            "--config FILE --id 2 --restore copy ONE",
            "restore copy as 0 of 1 in Some(\"../store/deploy/data\")",
        ),
        ("--id 0 TWO --days 5", "error: --days: expected --certify"),
        ("--id 0 TWO --in-memory --storage data", "error: --in-memory: expected no --storage"),
        ("--restore copy ONE", "error: --storage is missing"),
        ("--backup db1:2", "error: --to is missing"),
        ("--backup copy --to db1:2", "error: --backup copy: expected an address"),
        ("--config FILE --to copy", "error: --to: expected --backup"),
        ("--config FILE --transfer-leader a", "error: --transfer-leader: expected --members"),
        (
            "--members db1:2 --transfer-leader a --remove b",
            "error: --transfer-leader and --remove are different commands",
        ),
        (
            "--members db1:2 --snapshot db1:2",
            "error: --snapshot and --members are different commands",
        ),
        (
            "--snapshot db1:2 --backup db1:2 --to copy",
            "error: --snapshot and --backup are different commands",
        ),
        (
            "--restore copy --join db1:2 ONE --storage data",
            "error: --restore and --join are different commands",
        ),
        ("--id 0 TWO --listen-peers 7100", "error: --listen-peers 7100: expected an address"),
    ]);
}

#[test]
fn every_flag_has_its_help_and_is_in_the_book() {
    let directory = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../docs/book/src");
    let files =
        std::fs::read_dir(directory).expect("the book").map(|it| it.expect("a file").path());
    let pages = files.filter(|path| path.extension().is_some_and(|it| it == "md"));
    let book = String::from_iter(pages.map(|page| std::fs::read_to_string(page).expect("text")));
    let words = Vec::from_iter(book.split(|it: char| !it.is_ascii_alphanumeric() && it != '-'));

    for option in help::describe(Options::command(), &program(true)).get_arguments() {
        let flag = format!("--{}", option.get_long().expect("every option is a long flag"));
        assert!(option.get_help().is_some(), "{flag} lacks its help");
        assert!(words.contains(&&*flag), "no page of the book names {flag}");
    }
}
