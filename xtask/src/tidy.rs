//! The architecture invariants as tests on the text of the project.
//!
//! Each rule looks at one file or manifest and returns findings; [`run`] walks the tree. A rule
//! that cannot fail is worthless, so the tests below feed every rule a text that breaks it.

mod layers;
mod profiles;
mod sharing;
mod structure;

use crate::Fallible;
use fs_err as fs;
use std::fmt;
use std::path::{Path, PathBuf};

/// A violation: where and what.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) struct Finding {
    file: String,
    line: usize,
    what: String,
}

impl fmt::Display for Finding {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}:{}: {}", self.file, self.line, self.what)
    }
}

/// A module longer than this is two modules.
const MODULE_LINES: usize = 760;
/// An algorithm with its documentation and specification.
const ALGORITHM_LINES: usize = 460;

/// Words that only some folders may use: (word, folders where it is at home, why).
const AT_HOME: [(&str, &[&str], &str); 10] = [
    (
        "TcpListener",
        &[
            "crates/net/",
            "crates/cli/src/explore/server.rs",
            "crates/service/src/http/",
            "examples/counter/",
            "examples/inventory/",
            "examples/kv/",
            "examples/sqlite/",
            "crates/cli/template/",
            "crates/log/examples/",
            "crates/runtime/examples/",
        ],
        "only net opens sockets",
    ),
    (
        "TcpStream",
        &[
            "crates/net/",
            "crates/service/src/client/",
            "crates/service/src/http/",
            "crates/cli/template/",
            "crates/log/examples/",
            "crates/runtime/examples/",
        ],
        "only net opens sockets",
    ),
    ("UdpSocket", &["crates/net/", "examples/raft-election/src/bin/"], "only net opens sockets"),
    (
        "Instant::now",
        &[
            "crates/net/",
            "crates/cli/",
            "crates/service/src/client",
            "crates/service/src/http/listener.rs",
            "algorithms/catalogue/examples/",
            "examples/raft-election/src/bin/",
            "testing/campaign/src/main.rs",
            "testing/test-support/src/wait.rs",
            "crates/log/examples/harness/drive.rs",
            "crates/logic/src/clock.rs",
            "crates/prove/examples/",
            "crates/runtime/examples/objects.rs",
        ],
        "only drivers read the clock; below them, time is an argument",
    ),
    (
        "Command::new(",
        &[
            "crates/cli/",
            "algorithms/catalogue/examples/",
            "crates/logic/src/solver/",
            "crates/certify/src/script.rs",
            "testing/campaign/src/compiled/rustc.rs",
            "testing/canaries/src/axioms.rs",
            "testing/canaries/src/readings.rs",
            "testing/canaries/src/tools.rs",
            "testing/test-support/",
        ],
        "only the command line and the drivers of solvers and rustc start processes",
    ),
    (
        "SystemTime",
        &["crates/net/src/clock.rs"],
        "wall clocks jump, so use them only for calendar time",
    ),
    ("todo!(", &[], "no placeholders"),
    (".handle_offer(", PROPOSER, "only `Proposer` offers requests"),
    (".is_retry_due(", PROPOSER, "only `Proposer` retries requests"),
    (".is_stream_durable(", PROPOSER, "only `Proposer` decides which entries are reported"),
];

/// `Proposer`, the file that defines the node's methods for it, and a simulated node that forwards
/// them.
const PROPOSER: &[&str] = &[
    "crates/node/src/proposer.rs",
    "crates/node/src/node/extended.rs",
    "crates/log/src/simulation/failing_node.rs",
];

/// The folders whose crates are not published.
const NO_PACKAGES: [&str; 3] = ["testing/", "examples/", "xtask/"];

/// The crates without I/O.
const WITHOUT_IO: [&str; 6] = ["builtins", "core", "explorer", "ir", "judge", "model"];

/// What those crates must not name.
const IO: [&str; 7] =
    ["time::Instant", "std::thread", "std::net", "std::fs", "std::io", "std::env", "println!"];

/// All findings in the project at `root`.
pub(crate) fn run(root: &Path) -> Fallible<Vec<Finding>> {
    let mut findings = vec![];
    let architecture = fs::read_to_string(root.join("ARCHITECTURE.md"))?;
    let files = files(root)?;

    for manifest in files.iter().filter(|file| file.ends_with("Cargo.toml")) {
        let file = relative(root, manifest);
        let text = fs::read_to_string(manifest)?;
        findings.extend(layers::check(&file, &text, &architecture));
        findings.extend(injects(&file, &text));
        findings.extend(profiles::check(&file, &text));
    }

    let mut sources = vec![];
    for file in files.into_iter().filter(|file| !file.ends_with("Cargo.toml")) {
        let text = fs::read_to_string(&file)?;
        findings.extend(source(&relative(root, &file), &text));
        findings.extend(packaged(&relative(root, &file), &text));
        sources.push((relative(root, &file), text));
    }
    findings.extend(structure::check(&sources));
    findings.extend(documents(root));
    findings.extend(sharing::check(root)?);
    Ok(findings)
}

fn relative(root: &Path, file: &Path) -> String {
    file.strip_prefix(root).unwrap_or(file).to_string_lossy().replace('\\', "/")
}

/// The Rust files and the manifests.
fn files(root: &Path) -> Fallible<Vec<PathBuf>> {
    let mut found = vec![root.join("Cargo.toml"), root.join("fuzz/Cargo.toml")];
    let mut folders = vec![
        root.join("crates"),
        root.join("testing"),
        root.join("algorithms"),
        root.join("site/src"),
        root.join("xtask"),
        root.join("examples"),
    ];
    while let Some(folder) = folders.pop() {
        if !folder.is_dir() {
            continue;
        }
        for entry in fs::read_dir(folder)? {
            let path = entry?.path();
            if path.is_dir() && !path.ends_with("target") {
                folders.push(path);
            } else if path.extension().is_some_and(|e| e == "rs") || path.ends_with("Cargo.toml") {
                found.push(path);
            }
        }
    }
    found.sort();
    Ok(found)
}

/// Only the crate that searches for injected bugs may enable them: Cargo unifies features across
/// all crates of a build.
fn injects(file: &str, manifest: &str) -> Vec<Finding> {
    let wants =
        |line: &str| line.contains("\"canaries\"") || line.contains("heardof-node/canaries");
    let wanting = manifest
        .lines()
        .enumerate()
        .filter(|(_, line)| wants(line) && !file.starts_with("testing/canaries/"));
    wanting
        .map(|(k, _)| Finding {
            file: file.into(),
            line: k + 1,
            what: "only `testing/canaries` injects bugs".into(),
        })
        .collect()
}

/// The rules for one Rust file.
fn source(file: &str, text: &str) -> Vec<Finding> {
    let is_test = file.contains("/tests/") || file.contains("/testdata/");
    let is_without_io = !is_test
        && !file.ends_with("/tests.rs")
        && WITHOUT_IO.iter().any(|name| file.starts_with(&format!("crates/{name}/src/")));
    let is_algorithm = file.starts_with("algorithms/src/")
        && !["lib.rs", "main.rs"].iter().any(|f| file.ends_with(f))
        && !file.contains("/bin/");
    let mut findings = vec![];
    let mut report =
        |line: usize, what: String| findings.push(Finding { file: file.into(), line, what });
    let lines = text.lines().count();
    let limit = if is_algorithm { ALGORITHM_LINES } else { MODULE_LINES };
    if lines > limit && !is_test {
        report(lines, format!("{lines} lines, more than {limit}: split it"));
    }
    for (k, line) in text.lines().enumerate() {
        let code = line.split("//").next().unwrap_or_default();
        for (word, homes, why) in AT_HOME {
            if code.contains(word)
                && !homes.iter().any(|h| file.starts_with(h))
                && !is_test
                && !file.starts_with("xtask/")
            {
                report(k + 1, format!("`{word}`: {why}"));
            }
        }
        for word in IO.iter().filter(|word| is_without_io && code.contains(**word)) {
            report(k + 1, format!("`{word}` in a crate without clock, thread, file or socket"));
        }
        if file.starts_with("crates/macros/src/")
            && code.contains("::heardof::")
            && !code.contains("::heardof::__private")
        {
            report(k + 1, "macros emit only paths under `::heardof::__private`".into());
        }
        // One algorithm may go on where another ends.
        let is_ours = |code: &str| {
            code == "use heardof::prelude::*;"
                || [
                    "use crate::",
                    "use heardof::roles::",
                    "use heardof::signatures::",
                    "use heardof::components::",
                    "use heardof::objects::",
                    "use heardof_algorithms::",
                ]
                .iter()
                .any(|start| code.starts_with(start))
        };
        if is_algorithm && code.trim_start().starts_with("use ") && !is_ours(code.trim()) {
            report(
                k + 1,
                "an algorithm imports `heardof::prelude::*`, `heardof::signatures`, \
                 `heardof::roles`, `heardof::components`, `heardof::objects`, other algorithms, \
                 and nothing else"
                    .into(),
            );
        }
        let names_them = file.starts_with("xtask/");
        if !names_them && code.contains("#[ignore") && !code.contains(r#"#[ignore = "slow"]"#) {
            report(k + 1, "the only reason to ignore a test is \"slow\"".into());
        }
        if (is_test || file.ends_with("/tests.rs"))
            && ["thread::sleep", "park_timeout"].iter().any(|delay| code.contains(delay))
        {
            report(k + 1, "a test waits for a condition, with `heardof_test_support`".into());
        }
        if !names_them && code.contains("NOT TESTED") && !file.starts_with("testing/test-support/")
        {
            report(k + 1, "skip a test with `heardof_test_support`, so that it fails in CI".into());
        }
    }
    findings
}

/// What a file of a package takes from outside of it: the package would not build. Tests are not
/// packaged.
fn packaged(file: &str, text: &str) -> Vec<Finding> {
    let Some((_, inside)) = file
        .split_once("/src/")
        .filter(|_| !NO_PACKAGES.iter().any(|folder| file.starts_with(folder)))
        .filter(|_| !file.ends_with("/tests.rs"))
    else {
        return vec![];
    };
    let out = "../".repeat(inside.split('/').count() + 1);
    let ours = text.lines().enumerate().take_while(|(_, line)| !line.starts_with("#[cfg(test)]"));
    let taken = ours.filter(|(_, line)| {
        (line.contains("include_") || line.starts_with("#[path")) && line.contains(&out)
    });
    taken
        .map(|(k, _)| Finding {
            file: file.into(),
            line: k + 1,
            what: "includes a file outside the package".into(),
        })
        .collect()
}

/// The documents every reader looks for.
fn documents(root: &Path) -> Vec<Finding> {
    let wanted = [
        "README.md",
        "ARCHITECTURE.md",
        "STYLE.md",
        "CHANGELOG.md",
        "LICENSE-MIT",
        "LICENSE-APACHE",
        "docs/book/src/SUMMARY.md",
        "deny.toml",
        "clippy.toml",
    ];
    let missing = wanted.iter().filter(|f| !root.join(f).is_file());
    missing.map(|f| Finding { file: f.to_string(), line: 1, what: "is missing".into() }).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_rule_can_fail() {
        let cases = [
            ("crates/node/src/a.rs", "let s = UdpSocket::bind(a);", "only net opens sockets"),
            ("crates/check/src/a.rs", "let t = Instant::now();", "time is an argument"),
            ("crates/net/src/a.rs", "std::process::Command::new(x)", "only the command line"),
            ("crates/net/src/a.rs", "let t = SystemTime::now();", "wall clocks jump"),
            ("crates/log/src/a.rs", "node.is_stream_durable()", "only `Proposer`"),
            ("crates/core/src/a.rs", "use std::thread;", "without clock"),
            ("crates/log/tests/a.rs", "park_timeout(delay);", "waits for a condition"),
            ("crates/macros/src/a.rs", "quote!(::heardof::Value)", "__private"),
            ("algorithms/src/a.rs", "use std::fmt;", "nothing else"),
            ("crates/core/tests/a.rs", "#[ignore]", "the only reason"),
            ("crates/core/tests/a.rs", "return println!(\"NOT TESTED: no cvc5\");", "fails in CI"),
        ];
        for (file, text, expected) in cases {
            let findings = source(file, text);
            assert!(
                findings.iter().any(|f| f.what.contains(expected)),
                "{file}: {text}: {findings:?}"
            );
        }
        assert!(documents(Path::new("no such folder")).iter().any(|f| f.file == "LICENSE-MIT"));
        assert!(!source("crates/core/src/long.rs", &"\n".repeat(MODULE_LINES + 1)).is_empty());
        assert!(
            !packaged("crates/cli/src/a.rs", "include_str!(\"../../language/src/problems.rs\")")
                .is_empty()
        );
        assert!(
            !injects(
                "crates/sim/Cargo.toml",
                "heardof-node = { workspace = true, features = [\"canaries\"] }"
            )
            .is_empty()
        );
    }

    #[test]
    fn what_is_allowed_passes() {
        assert_eq!(
            source("crates/net/src/a.rs", "let s = UdpSocket::bind(a); // std::process::Command"),
            []
        );
        assert_eq!(source("algorithms/src/a.rs", "use crate::b::B;\nuse heardof::prelude::*;"), []);
        assert_eq!(packaged("crates/cli/src/a/b.rs", "include_str!(\"../../testdata/a.txt\")"), []);
    }
}
