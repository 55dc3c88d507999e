//! `installed`: installs `heardof` from the packages alone, and uses it as a newcomer does.
//!
//! For example, `check FILE` has to work without our profile's overflow checks. The only setting is
//! a patch that names the unpacked crates. They are outside the workspace, so that neither Cargo nor
//! the program finds it.

use crate::Fallible;
use crate::files::{output, write};
use crate::manifest::{self, cargo};
use crate::package::unpack_all;
use crate::production::finish;
use fs_err as fs;
use std::env;
use std::path::{Path, PathBuf};
use std::process::Command;

const COMMANDS: [&str; 5] = [
    "demo",
    "manual introduction",
    "new service",
    "check service/src/algorithm.rs -n 3 --phases 2",
    "prove service/src/algorithm.rs --rustc --timeout 10m",
];

/// Returns the installed program. After a failure the temporary directory stays.
pub(crate) fn run(root: &Path) -> Fallible<PathBuf> {
    let home = env::temp_dir().join(format!("heardof-installed-{}", std::process::id()));
    fs::create_dir(&home)?;
    let packages = unpack_all(root, &home.join("crates"))?;
    let patches = packages.iter().map(|(name, _)| format!("{name}.path = 'crates/{name}'\n"));
    let patches = format!("[patch.crates-io]\n{}", String::from_iter(patches));
    write(&home.join(".cargo/config.toml"), patches)?;

    // The program finds the solver of the `target` directory that contains it.
    let prefix = manifest::target_directory(root)?.join("installed");
    println!("installed: building the packages in {}", home.display());
    let mut install = cargo(&home);
    install.args(["install", "--quiet", "--locked", "--force", "--path=crates/heardof-catalogue"]);
    finish(install.arg("--root").arg(&prefix).env("CARGO_TARGET_DIR", prefix.join("build")))?;

    let program = prefix.join("bin/heardof");
    for line in COMMANDS {
        println!("installed: heardof {line}");
        let mut command = Command::new(&program);
        // The comparison with rustc builds in the cache, and needs the patch there.
        command.current_dir(&home).env("XDG_CACHE_HOME", home.join("cache"));
        finish(command.args(line.split(' ')))?;
    }

    let tree = output(cargo(&home.join("service")).args(["tree", "--quiet", "--edges=normal"]))?;
    if !tree.contains("heardof-log ") || tree.contains("heardof-algorithms ") {
        return Err(format!(
            "expected a new crate with the log and without the catalogue:\n{tree}"
        )
        .into());
    }
    fs::remove_dir_all(&home)?;
    Ok(program)
}
