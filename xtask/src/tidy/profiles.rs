//! The rule on Cargo profiles: `release`, and every profile that inherits from it, fully optimises
//! the code that runs in production.
//!
//! For example, `opt-level = 0` under `[profile.release.package."*"]` is a finding, because it
//! applies to `ring` and `rustls`. Build scripts and procedural macros (`build-override`) do not
//! run in production, and may have any level.

use super::Finding;
use toml::{Table, Value};

/// The crates that read, analyse and prove algorithms. They may have any level but 0.
const ANALYSES: &str = "heardof-certify heardof-infer heardof-ir heardof-logic heardof-prove \
    heardof-reader heardof-syntax syn@3";

/// The crates that take no noticeable part of any command's time. They may be unoptimised.
const COLD: &str = "annotate-snippets axum axum-core clap_builder clap_complete console deranged futures-util \
    heardof-cli heardof-compare heardof-explorer heardof-harness heardof-mutate \
    indicatif rcgen strsim time toml toml_parser winnow yasna";

/// The findings in one manifest.
pub(crate) fn check(file: &str, manifest: &str) -> Vec<Finding> {
    let finding = |line, what| Finding { file: file.into(), line, what };
    let table: Table = match manifest.parse() {
        Ok(table) => table,
        Err(error) => return vec![finding(1, format!("invalid TOML: {error}"))],
    };
    let Some(profiles) = table.get("profile").and_then(Value::as_table) else { return vec![] };
    let mut findings = vec![];
    for (name, profile) in profiles.iter().filter(|(name, _)| inherits_release(profiles, name)) {
        let line = 1 + manifest
            .lines()
            .position(|line| line.starts_with(&format!("[profile.{name}")))
            .unwrap_or(0);
        let overrides = profile.get("package").and_then(Value::as_table).into_iter().flatten();
        let overrides = overrides.map(|(package, settings)| (package.as_str(), settings));
        for (package, settings) in [("*", profile)].into_iter().chain(overrides) {
            let Some(level) = settings.get("opt-level") else { continue };
            let required = match package {
                _ if COLD.split_whitespace().any(|cold| cold == package) => 0,
                _ if ANALYSES.split_whitespace().any(|analysis| analysis == package) => 1,
                _ => 3,
            };

            // The levels "s" and "z" optimise for size, and count as 1.
            if level.as_integer().unwrap_or(1) < required {
                let what = format!(
                    "profile `{name}` compiles `{package}` with opt-level {level}; it needs at \
                     least {required}"
                );
                findings.push(finding(line, what));
            }
        }
    }
    findings
}

fn inherits_release(profiles: &Table, name: &str) -> bool {
    let ancestors =
        std::iter::successors(Some(name), |name| profiles.get(*name)?.get("inherits")?.as_str());
    // The limit ends a cycle of profiles.
    ancestors.take(profiles.len() + 1).any(|name| name == "release")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn release_profiles_optimise_production_code() {
        let cases = [
            ("[profile.release.package.\"*\"]\nopt-level = 0", 1),
            ("[profile.release.package]\nring = { opt-level = 1 }\nimbl.opt-level = \"s\"", 2),
            ("[profile.release.package.heardof-log]\nopt-level = 2", 1),
            ("[profile.release.package.heardof-prove]\nopt-level = 0", 1),
            ("[profile.release.package]\nheardof-reader.opt-level = 0\nsyn.opt-level = 0", 2),
            ("[profile.release]\nopt-level = 1", 1),
            ("[profile.production]\ninherits = \"release\"\npackage.rustls.opt-level = 0", 1),
            ("[profile.release", 1),
            (
                "[profile.release.package]\nheardof-prove = { opt-level = 2 }\nring = { opt-level \
                 = 3 }\nmio = { debug = true }",
                0,
            ),
            ("[profile.release.build-override]\nopt-level = 0", 0),
            ("[profile.dev.package.\"*\"]\nopt-level = 0", 0),
            ("[profile.cycle]\ninherits = \"cycle\"\nopt-level = 0", 0),
        ];
        for (manifest, findings) in cases {
            assert_eq!(check("Cargo.toml", manifest).len(), findings, "{manifest}");
        }
    }
}
