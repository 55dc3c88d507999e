//! The check on a small workspace, in which the items of crate `old` move to crate `new`.

use super::*;

const ITEMS: &str = "
    pub mod module { pub enum Kind { A } }
    pub mod globbed { pub fn function() {} }
    #[derive(Clone)] pub struct Single(u8);
    impl Single { pub fn method(&self) {} }
    pub trait Open {}
    pub struct Record { pub first: u8 }
    #[non_exhaustive] pub struct Settings { pub limit: u8 }
    #[non_exhaustive] pub enum Cause { Known(u8) }
    pub enum Level { Low, High }
    pub fn removed() {}
    pub fn typed(record: &Record) -> Vec<Level> { vec![] }
    pub fn returning() -> Option<Single> { None }
    pub fn generic<T: Clone + Ord>(value: T) {}
    pub fn borrowing<T: ?Sized>(value: &T) {}
    pub const fn constant() {}
    pub const LIMIT: u32 = 1;
    pub type Pair = (u8, u8);
    pub trait Object { fn call(&self); fn provided(&self) {} }
    impl Object for Record { fn call(&self) {} }
    impl Iterator for Level { type Item = u8; fn next(&mut self) -> Option<u8> { None } }
    pub fn documented() {}
    #[macro_export] macro_rules! exported { () => {} }";
const REEXPORTS: &str = "
    pub use new::{module, Single, Open, Record, Cause, Level, Pair, Object, LIMIT};
    pub use new::{removed, typed, returning, generic, borrowing, constant, documented};
    pub type Settings = new::Settings;
    pub use new::exported;
    pub mod globbed { pub use new::globbed::*; }";
const GATED: &str = "
    #[cfg(feature = \"cli\")] pub fn with_cli() {}
    #[cfg(feature = \"sqlite\")] pub fn with_sqlite() {}
    #[cfg(feature = \"testing\")] pub fn with_testing() {}
    #[cfg_attr(not(feature = \"doc-internals\"), doc(hidden))] pub fn internal() {}";

/// Changes after which every program still compiles.
const HARMLESS: [(&str, &str); 7] = [
    ("pub fn", "#[deprecated] pub fn"),
    ("{ pub limit: u8 }", "{ pub limit: u8, pub other: u8 }"),
    ("Known(u8)", "Known(u8), Other"),
    ("<T: Clone + Ord>(value: T)", "<U>(renamed: U) where U: Ord"),
    ("method(&self)", "method(self: &Single)"),
    ("fn call(&self);", "fn call(&self) {} fn added(&self) {}"),
    (
        "impl Object for Record { fn call(&self) {} }",
        "pub trait Marker {} impl Marker for Record {} impl<M: Marker> Object for M {}",
    ),
];

/// Each edit, and how its report begins.
const BREAKS: [(&str, &str, &str); 27] = [
    ("{ A }", "{ A, B }", "Kind\n  was: is matched with A =>"),
    ("function()", "function(_: u8)", "function\n  was: fn()\n  now: fn(u8)"),
    ("Single(u8)", "Single(*const u8)", "impl marker::Send for new::Single\n"),
    ("#[derive(Clone)]", "", "impl clone::Clone for new::Single\n"),
    ("fn method", "fn renamed", "Single::method\n"),
    ("Open {}", "Open { fn required(); }", "Open\n  was: is dyn compatible\n  was: is implemented"),
    ("pub use new::exported;", "", "old::exported\n"),
    ("pub fn with_cli", "fn with_cli", "old::with_cli\n"),
    ("pub fn with_sqlite", "fn with_sqlite", "old::with_sqlite\n"),
    ("pub fn with_testing", "fn with_testing", "old::with_testing\n"),
    ("pub fn internal", "fn internal", "old::internal\n"),
    ("{removed, ", "{", "old::removed\n  was: fn()\n  now: missing"),
    ("{ pub first: u8 }", "{ pub first: u8, pub second: u8 }", "was: is built from { first }"),
    ("(record: &Record)", "(record: &mut Record)", "old::typed\n  was: fn(&new::Record)"),
    ("Option<Single>", "Option<Record>", "old::returning\n"),
    ("pub limit: u8", "pub limit: u16", "Settings::limit\n  was: field u8\n  now: field u16"),
    ("Known(u8)", "Known(u8, u8)", "Cause::Known\n  was: is built from (0)"),
    ("Low, High", "High, Low", "Level::High\n  was: is cast to 1"),
    ("pub enum Level", "#[non_exhaustive] pub enum Level", "Level\n  was: is matched"),
    ("Clone + Ord", "Clone + Ord + Send", "old::generic\n"),
    ("<T: ?Sized>", "<T>", "old::borrowing\n"),
    ("const fn", "fn", "old::constant\n  was: is const"),
    ("LIMIT: u32", "LIMIT: u64", "old::LIMIT\n"),
    ("Pair = (u8, u8)", "Pair = [u8; 2]", "old::Pair\n"),
    ("fn provided(&self) {}", "fn provided(&self, _: u8) {}", "Object::provided\n"),
    ("u8; fn next(&mut self) -> Option<u8>", "i8; fn next(&mut self) -> Option<i8>", "Item = u8"),
    ("pub fn documented", "#[doc(hidden)] pub fn documented", "old::documented\n"),
];

/// The API of a workspace with these two libraries.
fn api(directory: &Path, old: &str, new: &str) -> Result<Exports, String> {
    let manifest = |name: &str, rest: &str| {
        format!("package = {{ name = '{name}', version = '0.1.0', edition = '2024' }}\n{rest}")
    };
    let rest = "
        dependencies.new.path = 'new'
        features = { cli = [], sqlite = [], testing = [], doc-internals = [] }
        [workspace]";
    empty_directory(directory)?;
    write(&directory.join("Cargo.toml"), manifest("old", rest))?;
    write(&directory.join("src/lib.rs"), old)?;
    write(&directory.join("new/Cargo.toml"), manifest("new", ""))?;
    write(&directory.join("new/src/lib.rs"), format!("#![allow(warnings)] {new}"))?;

    let target = directory.join("target");
    let crates = directory.join("crates");
    finish(cargo(directory, &target)?.args(["generate-lockfile", "--quiet", "--offline"]))?;
    document(directory, &target, &crates)?;
    merge::files(&crates).map(Exports::new)
}

#[test]
#[ignore = "slow"]
fn a_moved_item_passes_and_a_break_in_it_fails() -> Result<(), String> {
    let directory = Path::new(env!("CARGO_MANIFEST_DIR")).join("../target/tmp/semver");
    let report = |edit: &dyn Fn(String) -> String| {
        let baseline = api(&directory, &format!("{ITEMS} {GATED}"), "")?;
        let current = api(&directory, &edit(format!("{REEXPORTS} {GATED}")), &edit(ITEMS.into()))?;
        let (_, breaks) = compare(baseline, &current);
        Ok::<_, String>(String::from_iter(breaks.iter().map(|found| format!("{found}\n"))))
    };

    assert_eq!(report(&|text| HARMLESS.iter().fold(text, |it, (a, b)| it.replace(a, b)))?, "");

    let broken = report(&|text| BREAKS.iter().fold(text, |it, (a, b, _)| it.replace(a, b)))?;
    for (_, _, expected) in BREAKS {
        assert!(broken.contains(expected), "expected {expected} in\n{broken}");
    }
    Ok(())
}
