//! The check on a small workspace, in which the items of crate `old` move to crate `new`.

use super::*;

const ITEMS: &str = "
    pub mod module { pub enum Kind { A } }
    pub mod globbed { pub fn function() {} }
    #[derive(Clone)] pub struct Single(u8);
    impl Single { pub fn method(&self) {} }
    pub trait Open {}
    #[macro_export] macro_rules! exported { () => {} }";
const REEXPORTS: &str = "
    pub use new::{module, Single, Open};
    pub use new::exported;
    pub mod globbed { pub use new::globbed::*; }";
const GATED: &str = "
    #[cfg(feature = \"cli\")] pub fn with_cli() {}
    #[cfg(feature = \"sqlite\")] pub fn with_sqlite() {}
    #[cfg(feature = \"testing\")] pub fn with_testing() {}
    #[cfg_attr(not(feature = \"doc-internals\"), doc(hidden))] pub fn internal() {}";

/// The merged rustdoc JSON of a workspace with these two libraries.
fn api(directory: &Path, version: &str, old: &str, new: &str) -> Result<PathBuf, String> {
    let manifest = |name: &str, rest: &str| {
        format!("package = {{ name = '{name}', version = '{version}', edition = '2024' }}\n{rest}")
    };
    let rest = "
        dependencies.new.path = 'new'
        features = { cli = [], sqlite = [], testing = [], doc-internals = [] }
        [workspace]";
    empty_directory(directory)?;
    write(&directory.join("Cargo.toml"), manifest("old", rest))?;
    write(&directory.join("src/lib.rs"), old)?;
    write(&directory.join("new/Cargo.toml"), manifest("new", ""))?;
    write(&directory.join("new/src/lib.rs"), new)?;

    let [target, crates, merged] =
        ["target", "crates", "api.json"].map(|name| directory.join(name));
    finish(cargo(directory, &target)?.args(["generate-lockfile", "--quiet", "--offline"]))?;
    document(directory, &target, &crates)?;
    merge::files(&crates, &merged)?;
    Ok(merged)
}

#[test]
#[ignore = "slow"]
fn a_moved_item_passes_and_a_break_in_it_fails() -> Result<(), String> {
    let root = Path::new(env!("CARGO_MANIFEST_DIR")).join("..");
    let directory = root.join("target/tmp/semver");
    let tool = install(&Cache::open(&root)?)?;
    let baseline = api(&directory.join("baseline"), "0.1.0", &format!("{ITEMS} {GATED}"), "")?;
    let compare = |old: &str, new: &str| {
        // Left to itself, the tool would permit every break in this version.
        let current = api(&directory.join("current"), "0.2.0", old, new)?;
        comparison(&tool, &baseline, &current).output().map_err(at(&tool))
    };

    let deprecated = ITEMS.replace("pub fn", "#[deprecated] pub fn");
    let moved = compare(&format!("{REEXPORTS} {GATED}"), &deprecated)?;
    assert!(moved.status.success(), "{moved:?}");

    let breaks = [
        ("{ A }", "{ A, B }", "enum_variant_added"),
        ("function()", "function(_: u8)", "function_parameter_count_changed"),
        ("Single(u8)", "Single(*const u8)", "auto_trait_impl_removed"),
        ("#[derive(Clone)]", "", "derive_trait_impl_removed"),
        ("fn method", "fn renamed", "inherent_method_missing"),
        ("Open {}", "Open { fn required(); }", "trait_method_added"),
        ("pub use new::exported;", "", "declarative_macro_missing"),
        ("pub fn with_cli", "fn with_cli", "old::with_cli"),
        ("pub fn with_sqlite", "fn with_sqlite", "old::with_sqlite"),
        ("pub fn with_testing", "fn with_testing", "old::with_testing"),
        ("pub fn internal", "fn internal", "old::internal"),
    ];
    let edit =
        |text: String| breaks.iter().fold(text, |text, (from, to, _)| text.replace(from, to));
    let broken = compare(&edit(format!("{REEXPORTS} {GATED}")), &edit(ITEMS.into()))?;
    let report = String::from_utf8_lossy(&broken.stdout);
    assert!(!broken.status.success());
    for (_, _, expected) in breaks {
        assert!(report.contains(expected), "expected {expected} in\n{report}");
    }
    Ok(())
}
