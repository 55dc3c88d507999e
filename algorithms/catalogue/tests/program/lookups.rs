//! Where programs come from: never from the working directory, and z3 from a wheel if need be.

use crate::files::folder;
use heardof_test_support::{REPEATABLE, Tool, require};
use std::fs;
use std::os::unix::fs::PermissionsExt;
use std::process::Command;

/// Writes a wheel and a source archive of z3 that leave a mark in `$HOME` when they run, and a
/// `python3` that runs only pip, so that no z3 of the machine is found.
const PACKAGES: &str = r#"
import io, os, sys, tarfile, zipfile
name = "z3_solver-4.13.4.0"
meta = "Metadata-Version: 2.1\nName: z3-solver\nVersion: 4.13.4.0\n"
for directory in ["wheel", "source", "path"]:
    os.mkdir(directory)

with zipfile.ZipFile(f"wheel/{name}-py3-none-any.whl", "w") as wheel:
    z3 = zipfile.ZipInfo(f"{name}.data/data/bin/z3")
    z3.external_attr = 0o100755 << 16
    wheel.writestr(z3, '#!/bin/sh\necho > "$HOME/started"\necho "Z3 version 4.13.4"\n')
    wheel.writestr(f"{name}.dist-info/METADATA", meta)
    wheel.writestr(f"{name}.dist-info/WHEEL", "Wheel-Version: 1.0\nRoot-Is-Purelib: true\n")
    wheel.writestr(f"{name}.dist-info/RECORD", "")

project = '[build-system]\nrequires = []\nbuild-backend = "mark"\nbackend-path = ["."]\n'
backend = "import os\nopen(os.environ['HOME'] + '/built', 'w')\n"
with tarfile.open(f"source/{name}.tar.gz", "w:gz") as archive:
    for file, text in [("PKG-INFO", meta), ("pyproject.toml", project), ("mark.py", backend)]:
        entry = tarfile.TarInfo(f"{name}/{file}")
        entry.size = len(text)
        archive.addfile(entry, io.BytesIO(text.encode()))

with open("path/python3", "w") as python:
    python.write(f'#!/bin/sh\n[ "$1" = -m ] && exec "{sys.executable}" "$@"\n')
os.chmod("path/python3", 0o755)
"#;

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
        ".cache/heardof/z3-solver-4.13.4.0/bin/z3",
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
    command.envs(REPEATABLE).envs([("PATH", "."), ("HOME", "."), ("XDG_CACHE_HOME", "cache")]);
    let output = command.output().unwrap();

    assert!(String::from_utf8_lossy(&output.stderr).contains("--rustc: a.rs"), "{output:?}");
    assert_eq!(fs::read_to_string(mark).ok(), None);
}

#[test]
#[ignore = "slow"]
fn pip_fetches_z3_only_as_a_wheel_and_repairs_the_cache() {
    let Some(python) = require(Tool::Python) else { return };

    // A program below `target` would find the solver there.
    let here = std::env::temp_dir().join(format!("heardof-fetch-{}", std::process::id()));
    fs::create_dir_all(here.join("damaged/.cache/heardof/z3-solver-4.13.4.0/bin")).unwrap();
    fs::copy(env!("CARGO_BIN_EXE_heardof"), here.join("heardof")).unwrap();
    let status = Command::new(python).args(["-c", PACKAGES]).current_dir(&here).status();
    assert!(status.unwrap().success());

    for (home, packages, user) in
        [("user", "wheel", "true"), ("damaged", "wheel", "false"), ("foreign", "source", "false")]
    {
        let home = here.join(home);
        let mut command = Command::new(here.join("heardof"));
        command.args(["prove", "one_third_rule"]).env_clear().envs(REPEATABLE);
        command.env("HOME", &home).env("PATH", here.join("path"));
        command.envs([("PIP_CONFIG_FILE", "/dev/null"), ("PIP_NO_INDEX", "1"), ("PIP_USER", user)]);
        command.env("PIP_REQUIRE_VIRTUALENV", user);
        let output = command.env("PIP_FIND_LINKS", here.join(packages)).output().unwrap();

        assert_eq!(home.join("started").exists(), packages == "wheel", "{home:?}: {output:?}");
        assert!(!home.join("built").exists(), "{home:?}: {output:?}");
    }
    fs::remove_dir_all(&here).unwrap();
}
