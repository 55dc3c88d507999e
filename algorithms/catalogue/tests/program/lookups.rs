//! The working directory supplies no program and no cache.

use crate::files::folder;
use heardof_test_support::REPEATABLE;
use std::fs;
use std::os::unix::fs::PermissionsExt;
use std::process::Command;

#[test]
#[ignore = "slow"]
fn no_program_of_a_download_runs() {
    let here = folder("lookups");
    let mark = here.join("ran");
    for program in [
        "z3",
        "cvc5",
        "rustc",
        "python3",
        "target/solver/bin/z3",
        "cache/heardof/z3-solver-4.13.4.0/bin/z3",
    ] {
        let path = here.join(program);
        fs::create_dir_all(path.with_file_name("")).unwrap();
        fs::write(&path, format!("#!/bin/sh\necho {program} >> '{}'\n", mark.display())).unwrap();
        fs::set_permissions(&path, fs::Permissions::from_mode(0o755)).unwrap();
    }
    fs::write(here.join("a.rs"), include_str!("../../../src/one_third_rule.rs")).unwrap();

    // It looks for z3 and for rustc, and finds no rustc.
    let mut command = Command::new(env!("CARGO_BIN_EXE_heardof"));
    command.args(["check", "a.rs", "-n", "1", "--rustc"]).current_dir(&here).env_clear();
    let output =
        command.envs(REPEATABLE).env("PATH", ".").env("XDG_CACHE_HOME", "cache").output().unwrap();

    assert!(String::from_utf8_lossy(&output.stderr).contains("--rustc: a.rs"), "{output:?}");
    assert_eq!(fs::read_to_string(mark).ok(), None);
}
