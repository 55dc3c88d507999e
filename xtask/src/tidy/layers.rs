//! The rule on dependencies: a published crate uses only the crates that its row in
//! ARCHITECTURE.md lists.
//!
//! Example: the row of `crates/node` ends with `| core |`, so `heardof-net` is a finding there.

use super::Finding;
use toml::{Table, Value};

/// These crates have no third-party dependency either.
const SELF_CONTAINED: [&str; 4] = ["crates/builtins", "crates/core", "crates/ir", "crates/model"];

/// The findings in one manifest.
pub(crate) fn check(file: &str, manifest: &str, architecture: &str) -> Vec<Finding> {
    let folder = file.trim_end_matches("/Cargo.toml");
    if !["crates", "algorithms"].iter().any(|published| folder.starts_with(published)) {
        return vec![];
    }

    let finding = |what| Finding { file: file.into(), line: 1, what };
    let row = architecture.lines().find(|line| line.starts_with(&format!("| `{folder}` |")));
    let Some(allowed) = row.and_then(|row| row.rsplit('|').nth(1)) else {
        return vec![finding("ARCHITECTURE.md has no row for this crate".into())];
    };
    let manifest: Table = match manifest.parse() {
        Ok(manifest) => manifest,
        Err(error) => return vec![finding(format!("invalid TOML: {error}"))],
    };

    let is_allowed = |name: &str| {
        let is_listed =
            allowed.split(',').any(|each| each.trim() == name.trim_start_matches("heardof-"));
        if name.starts_with("heardof") { is_listed } else { !SELF_CONTAINED.contains(&folder) }
    };
    let dependencies = manifest.get("dependencies").and_then(Value::as_table);
    dependencies
        .into_iter()
        .flat_map(Table::keys)
        .filter(|name| !is_allowed(name))
        .map(|name| finding(format!("ARCHITECTURE.md allows no dependency on `{name}`")))
        .collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_crate_uses_only_what_its_row_lists() {
        let architecture =
            "| `crates/core` | runs | ir, model |\n| `crates/check` | checks | core |";
        let cases = [
            ("core", "heardof-model = '1'\n[dev-dependencies]\nproptest = '1'", 0),
            ("core", "serde = '1'", 1),
            ("check", "heardof-core.workspace = true\nclap = '1'", 0),
            ("check", "heardof-node.workspace = true", 1),
            ("unlisted", "", 1),
        ];

        for (name, dependencies, expected) in cases {
            let file = format!("crates/{name}/Cargo.toml");
            let manifest = format!("[dependencies]\n{dependencies}");
            assert_eq!(check(&file, &manifest, architecture).len(), expected, "{manifest}");
        }
    }
}
