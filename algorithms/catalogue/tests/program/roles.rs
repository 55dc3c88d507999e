//! Roles in cluster files, scenarios and pictures, and the reduction within a role. The verdicts are
//! in `testdata/modelling/cases.txt`.

use crate::files::{folder, run};
use std::fs;
use std::path::{Path, PathBuf};

const PUBLISH: &str = include_str!("../../../../testdata/modelling/roles.rs");
const BACKUP_QUEUE: &str = include_str!("../../../../testdata/linearizable/backup_queue.rs");
const WAL_FENCE_BUG: &str = include_str!("../../../../testdata/systems/wal_fence_bug.rs");

fn project(name: &str, source: &str) -> PathBuf {
    let here = folder(&format!("roles_{name}"));
    fs::write(here.join("p.rs"), source).expect("the folder is writable");
    here
}

#[track_caller]
fn expect(here: &Path, line: &str, code: i32, text: &str) {
    let (found, printed) = run(here, line, "");
    let command = format!("cd {} && heardof {line}", here.display());
    assert!(found == Some(code) && printed.contains(text), "{command}: {found:?}\n{printed}");
}

#[test]
fn a_cluster_file_gives_each_process_a_known_role() {
    let here = project("cluster", PUBLISH);
    let (store, reader) = ("role = 'Store'", "role = 'Reader'");
    let expected = "process 1: expected role = \"Store\" or \"Reader\", found";
    let cases = [
        ("p.rs", "", [store, ""], format!("{expected} none")),
        ("p.rs", "", [store, "role = 'Writer'"], format!("{expected} \"Writer\"")),
        ("p.rs", "roles = '[Store]'", ["", ""], "roles: p1 has no role".into()),
        ("p.rs", "roles = '[Store, Reader]'", [store, reader], "[parameters] has `roles`".into()),
        ("one_third_rule", "", [store, reader], "the algorithm has no roles".into()),
    ];

    for (algorithm, parameters, roles, message) in cases {
        let mut file = format!("cluster = 'roles'\n[parameters]\n{parameters}\n");
        for (id, role) in roles.iter().enumerate() {
            file += &format!("[[process]]\nid = {id}\naddress = '127.0.0.1:700{id}'\n{role}\n");
        }
        fs::write(here.join("c.toml"), file).expect("the folder is writable");
        expect(&here, &format!("run {algorithm} --cluster c.toml --id 0 --in-memory"), 2, &message);
    }
}

#[test]
fn a_barrier_has_roles_of_processes_and_never_changes() {
    let here = project("barrier", BACKUP_QUEUE);
    fs::write(here.join("other.rs"), PUBLISH).expect("the folder is writable");
    let addresses = heardof_net::reserve_addresses(3).expect("ports are free").leak();

    for (algorithm, barrier, code, message) in [
        ("p.rs", "'Server'", 2, r#""Backup" or "Client" or "Owner"; found "Server""#),
        ("p.rs", "[]", 2, "found none"),
        ("p.rs", "3", 2, "expected a role such as"),
        ("other.rs", "'Owner'", 2, "is not `Linearizable`"),
        ("p.rs", "['Owner', 'Backup']", 0, ""),
        ("p.rs", "['Backup', 'Owner']", 0, ""),
        ("p.rs", "'Owner'", 2, "the barrier or the signing keys"),
    ] {
        let mut file = format!("cluster = 'queue'\nrecovery = 'disk'\nbarrier = {barrier}\n");
        for (id, role) in ["Owner", "Backup", "Client"].into_iter().enumerate() {
            let address = addresses[id];
            file += &format!("[[process]]\nid = {id}\naddress = '{address}'\nrole = '{role}'\n");
        }
        fs::write(here.join("c.toml"), file).expect("the folder is writable");
        let line = format!(
            "run {algorithm} --cluster c.toml --id 0 --storage data --new-cluster --time-limit 10ms"
        );
        expect(&here, &line, code, message);
    }
}

#[test]
fn a_scenario_gives_each_process_a_role() {
    let here = project("scenario", PUBLISH);
    let replay = |roles: &str, code, text| {
        let scenario = format!(
            "heardof scenario 1\nalgorithm node from p.rs\nprocesses 2\nparameter roles = {roles}\n\
             input p0 = true\ninput p1 = false\nphase 0 Publish\n"
        );
        fs::write(here.join("a.scenario"), scenario).expect("the folder is writable");
        expect(&here, "replay a.scenario p.rs --html a.html", code, text);
    };

    replay("[Store]", 3, "p1 has no role");
    replay("[Store, Store]", 3, "sizes");
    replay("[Reader, Store]", 0, "a.scenario");
    let page = fs::read_to_string(here.join("a.html")).expect("the page was written");
    assert!(page.contains("(role)") && page.contains("Reader"), "{page}");
}

#[test]
#[ignore = "slow"]
fn the_processes_of_a_role_are_interchangeable() {
    let here = project("reduction", WAL_FENCE_BUG);
    let states = |flags: &str| {
        let line =
            format!("check p.rs --roles Store,Writer,Writer,Writer --phases 3 --json{flags}");
        let (code, printed) = run(&here, &line, "");
        assert_eq!(code, Some(0), "{printed}");

        let report: serde_json::Value = printed.parse().expect("it prints JSON");
        report["algorithms"][0]["figures"][0]["states"].as_u64().expect("a number of states")
    };

    // Three writers have six orders.
    let (reduced, all) = (states(""), states(" --no-reduction"));
    assert!(3 * reduced < all && all <= 6 * reduced, "{reduced} of {all} states");
}
