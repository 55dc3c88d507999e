//! What is in `deploy/` fits the sources as they are.

use std::path::Path;

fn read(path: &str) -> String {
    std::fs::read_to_string(Path::new(env!("CARGO_MANIFEST_DIR")).join(path)).expect("it is there")
}

/// The values of a setting, in the order of the file.
fn values<'a>(text: &'a str, name: &str) -> Vec<&'a str> {
    text.lines().filter_map(|line| line.strip_prefix(name)?.strip_prefix('=')).collect()
}

/// Without one of them cargo does not read the others.
#[test]
fn the_image_is_built_from_all_members_of_the_workspace() {
    let (workspace, container) = (read("../../Cargo.toml"), read("deploy/Containerfile"));
    let copied: Vec<&str> = container
        .lines()
        .filter_map(|line| line.strip_prefix("COPY ")?.split(' ').next())
        .collect();
    let workspace: toml::Table = workspace.parse().expect("it is TOML");
    for member in workspace["workspace"]["members"].as_array().expect("a list") {
        let member = member.as_str().expect("a path");
        assert!(
            copied.contains(&member.split('/').next().expect("a folder")),
            "{member} is not copied"
        );
    }
    let version = workspace["workspace"]["package"]["rust-version"].as_str().expect("a version");
    assert!(
        container.contains(&format!("/rust:{version}-")),
        "the image has another compiler than {version}"
    );
}

#[test]
fn the_service_is_started_again_and_reads_what_belongs_to_root() {
    let (service, secrets) = (read("deploy/heardof-store.service"), read("deploy/secrets.conf"));
    assert_eq!(values(&service, "StartLimitIntervalSec"), ["0"]);
    let credentials = values(&secrets, "LoadCredential");
    let command = values(&secrets, "ExecStart").pop().expect("a command");
    assert!(command.starts_with(values(&service, "ExecStart")[0]), "the same, and more");
    let (own, address) = (([127, 0, 0, 1], 7100).into(), ([127, 0, 0, 1], 6380).into());
    let certificate = heardof_log::Location::plain(own, address).certificate_names()[0]
        .replace(".heardof-store", "");
    for file in [
        "password".into(),
        "ca.pem".into(),
        format!("{certificate}.pem"),
        format!("{certificate}.key"),
    ] {
        let given =
            credentials.iter().find(|credential| credential.starts_with(&format!("{file}:")));
        assert!(
            given.is_some_and(|given| given.ends_with(&format!("/{file}"))),
            "{file} is not given to the service"
        );
    }
}

#[test]
fn no_file_consents_to_a_new_cluster_at_every_start() {
    let directory = Path::new(env!("CARGO_MANIFEST_DIR")).join("deploy");
    for file in std::fs::read_dir(directory).expect("it is there") {
        let path = file.expect("it is listed").path();
        let text = std::fs::read_to_string(&path).expect("it is text");
        let mut settings = text.lines().filter(|line| !line.trim_start().starts_with('#'));
        let consents = |line: &str| line.contains("new-cluster") || line.contains("NEW_CLUSTER");
        assert!(!settings.any(consents), "{}", path.display());
    }
}

#[test]
fn a_removed_replica_stays_down_and_no_open_port_is_published() {
    let service = read("deploy/heardof-store.service");
    assert_eq!(values(&service, "Restart"), ["on-failure"]);
    assert!(values(&service, "ExecStart")[0].contains(" --exit-zero-if-removed"));

    let compose = read("deploy/compose.yaml");
    let counts = ["ports:", "ports: [\"127.0.0.1:"].map(|text| compose.matches(text).count());
    assert_eq!(counts, [3, 3]);
    let counts =
        ["\"--password\"", "\"--certificates\"", "insecure"].map(|it| compose.matches(it).count());
    assert_eq!(counts, [3, 3, 0]);
}
