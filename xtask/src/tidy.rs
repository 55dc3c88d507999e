//! The architecture invariants as tests on the text of the project.
//!
//! Each rule looks at one file or manifest and returns findings; [`run`] walks the tree. A rule
//! that cannot fail is worthless, so the tests below feed every rule a text that breaks it.

mod profiles;
mod structure;

use std::fmt;
use std::fs;
use std::io;
use std::path::{Path, PathBuf};

/// A violation: where and what.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Finding {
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
const MODULE_LINES: usize = 600;
/// An algorithm with its documentation and specification.
const ALGORITHM_LINES: usize = 300;

/// Which crates of the project a crate may depend on.
const ARROWS: [(&str, &[&str]); 27] = [
    ("builtins", &[]),
    ("core", &["heardof-builtins"]),
    ("syntax", &["heardof-builtins"]),
    ("macros", &["heardof-syntax"]),
    ("reader", &["heardof-core", "heardof-syntax"]),
    ("heardof", &["heardof-core", "heardof-macros", "heardof-cli"]),
    ("parallel", &[]),
    ("check", &["heardof-core", "heardof-parallel"]),
    ("logic", &[]),
    ("prove", &["heardof-core", "heardof-logic", "heardof-parallel"]),
    (
        "infer",
        &["heardof-core", "heardof-check", "heardof-logic", "heardof-prove", "heardof-syntax"],
    ),
    ("certify", &[]),
    (
        "../testing/campaign",
        &[
            "heardof",
            "heardof-builtins",
            "heardof-core",
            "heardof-algorithms",
            "heardof-reader",
            "heardof-check",
            "heardof-prove",
            "heardof-certify",
            "heardof-sim",
        ],
    ),
    ("node", &["heardof-core"]),
    ("net", &["heardof-core", "heardof-node"]),
    ("sim", &["heardof-core", "heardof-node", "heardof-parallel"]),
    (
        "log",
        &["heardof-core", "heardof-algorithms", "heardof-node", "heardof-net", "heardof-linear"],
    ),
    (
        "cli",
        &[
            "heardof-core",
            "heardof-check",
            "heardof-prove",
            "heardof-infer",
            "heardof-certify",
            "heardof-node",
            "heardof-net",
            "heardof-parallel",
            "heardof-reader",
            "heardof-sim",
        ],
    ),
    (
        "../testing/canaries",
        &[
            "heardof",
            "heardof-algorithms",
            "heardof-campaign",
            "heardof-certify",
            "heardof-check",
            "heardof-core",
            "heardof-node",
            "heardof-prove",
            "heardof-sim",
            "heardof-log",
            "heardof-logic",
        ],
    ),
    ("linear", &[]),
    ("runtime", &["heardof-core", "heardof-node", "heardof-net", "heardof-log"]),
    ("store", &["heardof-core", "heardof-net", "heardof-log"]),
    ("smr", &["heardof-linear", "heardof-log", "heardof-store"]),
    ("../testing/test-support", &[]),
    ("../testing/upgrade", &["heardof-log"]),
    ("../algorithms", &["heardof"]),
    ("../algorithms/catalogue", &["heardof", "heardof-algorithms"]),
];

/// Words that only some folders may use: (word, folders where it is at home, why).
const AT_HOME: [(&str, &[&str], &str); 7] = [
    (
        "TcpListener",
        &[
            "crates/net/",
            "crates/cli/src/explore/server.rs",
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
            "crates/cli/template/",
            "crates/log/examples/",
            "crates/runtime/examples/",
        ],
        "only net opens sockets",
    ),
    ("UdpSocket", &["crates/net/"], "only net opens sockets"),
    (
        "Instant::now",
        &[
            "crates/net/",
            "crates/cli/",
            "algorithms/catalogue/examples/",
            "testing/campaign/src/main.rs",
            "crates/log/examples/harness/drive.rs",
            "crates/logic/src/clock.rs",
            "crates/prove/examples/",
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
];

/// Crates that are tools of this project, and no packages.
const NO_PACKAGES: [&str; 7] = [
    "testing/campaign/",
    "testing/canaries/",
    "testing/test-support/",
    "testing/upgrade/",
    "testing/stripped/",
    "examples/",
    "xtask/",
];

/// What core must not even name.
const NOT_IN_CORE: [&str; 6] =
    ["std::time", "std::thread", "std::net", "std::fs", "std::io", "std::env"];

/// The modules of core that make up the model, and the tools' modules, which they must not use.
const MODEL: [&str; 10] = [
    "context", "datum", "heard_of", "lockstep", "mailbox", "pid", "process", "set", "system",
    "value",
];
const NOT_IN_MODEL: [&str; 7] =
    ["ir::Algorithm", "ir::Expr", "typed::", "program::", "machine::", "semantics::", "describe::"];

/// All findings in the project at `root`.
pub fn run(root: &Path) -> io::Result<Vec<Finding>> {
    let mut findings = vec![];
    for (name, allowed) in ARROWS {
        let manifest = root.join("crates").join(name).join("Cargo.toml");
        findings.extend(arrows(
            &relative(root, &manifest),
            &fs::read_to_string(&manifest)?,
            allowed,
        ));
    }
    for folder in ARROWS.map(|(name, _)| name).iter().chain(&[
        "..",
        "../xtask",
        "../testing/stripped",
        "../examples",
        "../examples/token",
        "../examples/inventory",
        "../examples/sqlite",
        "../fuzz",
    ]) {
        let manifest = root.join("crates").join(folder).join("Cargo.toml");
        let (file, text) = (relative(root, &manifest), fs::read_to_string(&manifest)?);
        findings.extend(injects(&file, &text));
        findings.extend(profiles::check(&file, &text));
    }
    let mut sources = vec![];
    for file in rust_files(root)? {
        let text = fs::read_to_string(&file)?;
        findings.extend(source(&relative(root, &file), &text));
        findings.extend(packaged(&relative(root, &file), &text));
        sources.push((relative(root, &file), text));
    }
    findings.extend(structure::check(&sources));
    findings.extend(documents(root));
    Ok(findings)
}

fn relative(root: &Path, file: &Path) -> String {
    let shown = file.strip_prefix(root).unwrap_or(file).to_string_lossy().replace('\\', "/");
    shown.replace("crates/../", "")
}

fn rust_files(root: &Path) -> io::Result<Vec<PathBuf>> {
    let mut found = vec![];
    let mut folders = vec![
        root.join("crates"),
        root.join("testing"),
        root.join("algorithms"),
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
            } else if path.extension().is_some_and(|e| e == "rs") {
                found.push(path);
            }
        }
    }
    found.sort();
    Ok(found)
}

/// The dependencies of a manifest on crates of the project, against those allowed; core has no
/// third-party dependency.
fn arrows(file: &str, manifest: &str, allowed: &[&str]) -> Vec<Finding> {
    let mut section = "";
    let mut findings = vec![];
    for (k, line) in manifest.lines().enumerate() {
        if line.starts_with('[') {
            section = line;
        }
        let name = line.split(['.', '=', ' ']).next().unwrap_or_default();
        if section != "[dependencies]" || name.is_empty() || line.starts_with(['[', '#']) {
            continue;
        }
        let ours = name.starts_with("heardof");
        let core = file.starts_with("crates/core/");
        if (ours || core) && !allowed.contains(&name) {
            findings.push(Finding {
                file: file.into(),
                line: k + 1,
                what: format!("ARCHITECTURE.md allows no dependency on `{name}`"),
            });
        }
    }
    findings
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
        if file.starts_with("crates/core/src/") {
            for word in NOT_IN_CORE.iter().filter(|w| code.contains(**w)) {
                report(
                    k + 1,
                    format!("`{word}` in core, which has no clock, thread, file or socket"),
                );
            }
        }
        if MODEL.iter().any(|module| file == format!("crates/core/src/{module}.rs"))
            && NOT_IN_MODEL.iter().any(|w| code.contains(w))
        {
            report(k + 1, "the model does not use the tools' representation".into());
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
                || ["use crate::", "use heardof::signatures::"]
                    .iter()
                    .any(|start| code.starts_with(start))
        };
        if is_algorithm && code.trim_start().starts_with("use ") && !is_ours(code.trim()) {
            report(
                k + 1,
                "an algorithm imports `heardof::prelude::*`, `heardof::signatures`, other \
                 algorithms, and nothing else"
                    .into(),
            );
        }
        let names_them = file.starts_with("xtask/");
        if !names_them && (code.contains("#[ignore") || (is_test && code.contains("thread::sleep")))
        {
            report(k + 1, "no ignored tests, no sleeping tests".into());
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
            ("crates/core/src/a.rs", "use std::thread;", "in core"),
            ("crates/core/src/mailbox.rs", "use crate::typed::Expr;", "the model does not use"),
            ("crates/macros/src/a.rs", "quote!(::heardof::Value)", "__private"),
            ("algorithms/src/a.rs", "use std::fmt;", "nothing else"),
            ("crates/core/tests/a.rs", "#[ignore]", "no ignored tests"),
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
            !packaged("crates/cli/src/a.rs", "include_str!(\"../../heardof/src/problems.rs\")")
                .is_empty()
        );
        assert!(
            !injects(
                "crates/sim/Cargo.toml",
                "heardof-node = { workspace = true, features = [\"canaries\"] }"
            )
            .is_empty()
        );
        assert!(!arrows("crates/core/Cargo.toml", "[dependencies]\nserde = \"1\"", &[]).is_empty());
        assert!(
            !arrows(
                "crates/check/Cargo.toml",
                "[dependencies]\nheardof-node.workspace = true",
                &["heardof-core"]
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
        let manifest = "[dependencies]\nheardof-core.workspace = true\nclap.workspace = \
                        true\n[dev-dependencies]\nproptest = \"1\"";
        assert_eq!(arrows("crates/check/Cargo.toml", manifest, &["heardof-core"]), []);
    }

    #[test]
    fn the_project_is_tidy() {
        let findings = run(&PathBuf::from(env!("CARGO_MANIFEST_DIR")).join("..")).unwrap();
        assert!(
            findings.is_empty(),
            "{}",
            findings.iter().map(|f| format!("{f}\n")).collect::<String>()
        );
    }
}
