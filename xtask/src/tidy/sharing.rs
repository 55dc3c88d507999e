//! The rule on features: `cargo test` reuses the libraries that `cargo run` has built.
//!
//! For example, a dev-dependency that switches on a feature of `serde` is a finding. The program
//! then has to ask for that feature too.

use super::Finding;
use crate::Fallible;
use crate::files::output;
use crate::manifest::cargo;
use serde_json::Value;
use std::collections::BTreeSet;
use std::path::Path;

const PROGRAM: &str = "algorithms/catalogue/Cargo.toml";
/// The tests compile all algorithms, and the program only a few. Only the program depends on them.
const EXEMPT: &str = "heardof_algorithms ";

/// The findings in the workspace.
pub(crate) fn check(root: &Path) -> Fallible<Vec<Finding>> {
    // This is what `cargo run` builds.
    let of_program = libraries(root, &["build", "--bin=heardof"])?;
    Ok(findings(&of_program, &libraries(root, &["test"])?))
}

/// The libraries that a command of Cargo compiles, each with its features.
fn libraries(root: &Path, command: &[&str]) -> Fallible<BTreeSet<String>> {
    // The graph is unstable. `cargo tree` confuses the features of a build script's libraries.
    let mut cargo = cargo(root);
    cargo.args(command).args(["--locked", "--unit-graph", "-Zunstable-options"]);
    let graph = output(cargo.env("RUSTC_BOOTSTRAP", "1"))?;

    let graph: Value = graph.parse().map_err(|error| format!("the graph of units: {error}"))?;
    let units = graph["units"].as_array().ok_or("the graph has no units")?;
    let is_library = |unit: &&Value| unit["mode"] == "build" && unit["target"]["kind"][0] == "lib";
    let describe = |unit: &Value| {
        format!("{} {}", unit["target"]["name"].as_str().unwrap_or_default(), unit["features"])
    };
    Ok(units.iter().filter(is_library).map(describe).collect())
}

fn findings(of_program: &BTreeSet<String>, of_tests: &BTreeSet<String>) -> Vec<Finding> {
    let finding = |library| Finding {
        file: PROGRAM.into(),
        line: 1,
        what: format!("`cargo test` builds {library} again with more features; ask for them here"),
    };

    let rebuilt = of_program.difference(of_tests);
    rebuilt.filter(|library| !library.starts_with(EXEMPT)).map(finding).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_another_set_of_features_is_a_finding() {
        let set = |libraries: [&str; 2]| BTreeSet::from(libraries.map(String::from));
        let of_tests = set(["serde [alloc,std]", "mio [net]"]);

        assert_eq!(findings(&set(["mio [net]", "heardof_algorithms []"]), &of_tests).len(), 0);
        assert_eq!(findings(&set(["mio [net]", "serde [std]"]), &of_tests).len(), 1);
    }
}
