//! `package`: packages the published crates into `target/package`, and checks the archives.
//!
//! For example, a crate fails if it includes a file that its `include` list omits. Cargo's own
//! verification builds each package separately; here one `cargo check` covers them all.

use crate::Fallible;
use crate::files::{at, empty_directory, output, write};
use crate::manifest::{self, cargo};
use crate::production::finish;
use fs_err as fs;
use std::path::Path;
use std::process::Command;
use toml::{Table, Value};

/// The limit of a compressed package. A larger one probably contains test data.
const MAX_PACKAGE_BYTES: u64 = 1 << 20;
/// Each package must contain these files of the root directory.
const SHARED_FILES: [&str; 3] = ["LICENSE-APACHE", "LICENSE-MIT", "README.md"];
/// Each package must have the workspace's value of these fields.
const SHARED_FIELDS: [&str; 4] = ["license", "repository", "rust-version", "version"];
const REQUIRED_FIELDS: [&str; 5] = ["categories", "description", "include", "keywords", "readme"];

/// Returns what is wrong with the packages.
pub(crate) fn run(root: &Path) -> Fallible<Vec<String>> {
    let workspace = manifest::read(root)?;
    let shared = workspace.get("workspace").and_then(|section| section.get("package"));
    let shared = shared.ok_or("Cargo.toml has no section `workspace.package`")?;
    let target = manifest::target_directory(root)?;
    let unpacked = target.join("unpacked");
    let packages = unpack_all(root, &unpacked)?;
    let names: Vec<&str> = packages.iter().map(|(name, _)| name.as_str()).collect();

    let mut findings = vec![];
    for (name, bytes) in &packages {
        let directory = unpacked.join(name);
        println!("{name:<24} {:>5} KiB", bytes.div_ceil(1024));

        let mut problems = content_problems(root, &directory, *bytes);
        problems.extend(manifest_problems(&manifest::read(&directory)?, shared, &names));
        findings.extend(problems.iter().map(|problem| format!("{name}: {problem}")));
    }
    if !findings.is_empty() {
        return Ok(findings);
    }

    println!("package: type-checking the unpacked packages");
    write_workspace(root, &unpacked, &names)?;
    let mut check = cargo(&unpacked);
    check.args(["check", "--quiet", "--workspace", "--all-features"]);
    Ok(finish(check.env("CARGO_TARGET_DIR", &target))
        .err()
        .iter()
        .map(ToString::to_string)
        .collect())
}

/// Packages each published crate, and unpacks it into `unpacked/NAME`. Returns the names, each with
/// the bytes of its archive.
pub(crate) fn unpack_all(root: &Path, unpacked: &Path) -> Fallible<Vec<(String, u64)>> {
    let target = manifest::target_directory(root)?;
    let packages = published(root)?;

    println!("package: packaging {} crates", packages.len());
    let mut command = cargo(root);
    command.args(["package", "--quiet", "--locked", "--no-verify", "--allow-dirty"]);
    command.args(packages.iter().flat_map(|package| ["-p", &package.name]));
    finish(command.env("CARGO_TARGET_DIR", &target))?;

    empty_directory(unpacked)?;
    let mut sizes = vec![];
    for Package { name, version } in packages {
        let archive = target.join(format!("package/{name}-{version}.crate"));
        unpack(&archive, &unpacked.join(&name))?;
        sizes.push((name, fs::metadata(&archive)?.len()));
    }
    Ok(sizes)
}

struct Package {
    name: String,
    version: String,
}

/// The members of the workspace without `publish = false`.
fn published(root: &Path) -> Fallible<Vec<Package>> {
    let metadata = output(cargo(root).args(["metadata", "--no-deps", "--format-version=1"]))?;
    let metadata: serde_json::Value = serde_json::from_str(&metadata).map_err(at(root))?;

    let members = metadata["packages"].as_array().ok_or("`cargo metadata` lists no packages")?;
    let text = |value: &serde_json::Value| value.as_str().unwrap_or_default().to_string();
    Ok(members
        .iter()
        .filter(|member| member["publish"] != serde_json::json!([]))
        .map(|member| Package { name: text(&member["name"]), version: text(&member["version"]) })
        .collect())
}

fn unpack(archive: &Path, directory: &Path) -> Fallible<()> {
    fs::create_dir_all(directory)?;
    // Packaged files have a fixed time. Without `-m`, Cargo would reuse the previous check.
    let mut tar = Command::new("tar");
    finish(tar.arg("-xzmf").arg(archive).arg("--strip-components=1").current_dir(directory))
}

fn content_problems(root: &Path, directory: &Path, bytes: u64) -> Vec<String> {
    let mut problems = vec![];
    if bytes > MAX_PACKAGE_BYTES {
        problems.push(format!("{bytes} bytes, more than {MAX_PACKAGE_BYTES}"));
    }
    for file in SHARED_FILES {
        match (fs::read(root.join(file)), fs::read(directory.join(file))) {
            (Ok(original), Ok(copy)) if original == copy => {}
            _ => problems.push(format!("{file} is not packaged; link to the root's file")),
        }
    }
    problems
}

/// Checks a packaged manifest, in which Cargo has resolved all inherited values.
fn manifest_problems(manifest: &Table, shared: &Value, published: &[&str]) -> Vec<String> {
    let field = |name| manifest.get("package").and_then(|package| package.get(name));
    let mut problems = vec![];
    for name in REQUIRED_FIELDS {
        // Cargo writes `readme = false` if there is none.
        if field(name).is_none_or(Value::is_bool) {
            problems.push(format!("`{name}` is missing"));
        }
    }
    for name in SHARED_FIELDS {
        if field(name).is_none() || field(name) != shared.get(name) {
            problems.push(format!("`{name}.workspace = true` is missing"));
        }
    }

    let sections = ["dependencies", "build-dependencies"];
    let dependencies = sections.iter().filter_map(|name| manifest.get(*name)?.as_table()).flatten();
    for (name, dependency) in dependencies.filter(|(name, _)| published.contains(&name.as_str())) {
        let version = dependency.get("version").and_then(Value::as_str);
        if !version.is_some_and(|version| version.starts_with('=')) {
            problems.push(format!("the version of `{name}` is not pinned with `=`"));
        }
    }
    problems
}

/// Makes the unpacked packages a workspace, in which they stand in for those of the registry. It
/// has our lock file and profiles, so it shares third-party artifacts with our workspace.
fn write_workspace(root: &Path, unpacked: &Path, names: &[&str]) -> Fallible<()> {
    let profiles = manifest::profiles(root)?;
    let patches: String = names.iter().map(|name| format!("{name}.path = {name:?}\n")).collect();
    let manifest = format!(
        "[workspace]\nresolver = \"3\"\nmembers = {names:?}\n[patch.crates-io]\n{patches}{profiles}"
    );

    write(&unpacked.join("Cargo.toml"), manifest)?;
    fs::copy(root.join("Cargo.lock"), unpacked.join("Cargo.lock"))?;
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    const COMPLETE: &str = "dependencies = { ours.version = '=1.0.0', other.version = '1' }
        [package]
        categories = ['a']
        description = 'b'
        include = ['/src']
        keywords = ['c']
        license = 'MIT'
        readme = 'README.md'
        repository = ''
        rust-version = '1.95'
        version = '1.0.0'";

    #[test]
    fn incomplete_manifests_are_reported() {
        let shared = &COMPLETE.parse::<Table>().unwrap()["package"];
        for (old, new, expected) in [
            ("", "", ""),
            ("description = 'b'", "", "`description` is missing"),
            ("'README.md'", "false", "`readme` is missing"),
            ("'MIT'", "'ISC'", "`license.workspace = true` is missing"),
            ("'=1.0.0'", "'1.0.0'", "the version of `ours` is not pinned with `=`"),
        ] {
            let manifest = COMPLETE.replace(old, new).parse().unwrap();
            assert_eq!(manifest_problems(&manifest, shared, &["ours"]).concat(), expected);
        }
    }

    #[test]
    fn missing_files_and_large_packages_are_reported() {
        let xtask = Path::new(env!("CARGO_MANIFEST_DIR"));
        let root = xtask.join("..");
        assert_eq!(content_problems(&root, &root, MAX_PACKAGE_BYTES).len(), 0);
        assert_eq!(content_problems(&root, &root, MAX_PACKAGE_BYTES + 1).len(), 1);
        assert_eq!(content_problems(&root, xtask, 0).len(), SHARED_FILES.len());
    }
}
