//! Which edits add to the surroundings of an algorithm.

use super::*;

const PROCESS: &str = "use heardof::prelude::*; #[derive(Data)] struct B(u8);
#[process] impl Process for A { fn init() { enough(LIMIT, super::other::half(b.max(c))) } }";

fn declarations(own: &str, other: &str) -> BTreeSet<String> {
    of_file(Path::new("src/a.rs"), &|path| match path.to_str()? {
        "src/a.rs" => Some(own.into()),
        "src/other.rs" => Some(other.into()),
        _ => None,
    })
}

#[test]
fn whatever_may_capture_a_name_counts_in_every_used_file() {
    for (before, after, counts) in [
        ("", "fn enough() {}", true),
        ("", "pub const fn r#half() {}", true),
        ("", "const LIMIT: u8 = if A { 1 } else { 2 };", true),
        ("", "static mut LIMIT: u8 = 1;", true),
        ("", "use lax::*;", true),
        ("", "use itertools::Itertools;", true),
        ("", "use heardof::prelude::implies as enough;", true),
        ("", "impl Deref for B {}", true),
        ("", "shadow!();", true),
        ("", "fn main() { impl B { fn max() {} } }", true),
        ("impl B {}", "impl B { fn max() {} }", true),
        ("trait T { fn len(&self) {} }", "trait T { fn len(self) {} }", true),
        ("mod m { fn enough() {} }", "fn enough() {}", true),
        ("mod m { fn enough() {} }", "mod m { pub fn enough() {} }", true),
        ("#[cfg(any())] fn enough() {}", "fn enough() {}", true),
        ("macro_rules! m { ($a:tt) => {} }", "macro_rules! m { ($a:tt) => { $a } }", true),
        ("", "fn main() {} struct Round; struct App(u8); heardof::cli!(A);", false),
        ("", "#[cfg(test)] mod tests { use super::*; fn enough() {} }", false),
        ("use a::{b, c};", "use a::c; use a::b;", false),
        (
            "impl B { fn f(a: u8) {} }",
            "impl B {\r\n/// F.\r\n#[inline] fn f(a: u8,) { 1 } }",
            false,
        ),
    ] {
        let beside = |edit| declarations(&format!("{PROCESS} {edit}"), "");
        assert_eq!(!beside(after).is_subset(&beside(before)), counts, "{after}");
        let used = |edit| declarations(PROCESS, edit);
        assert_eq!(!used(after).is_subset(&used(before)), counts, "other.rs: {after}");
    }
}

#[test]
fn a_closed_module_has_the_surroundings_of_its_body() {
    let body = PROCESS.replace("super::", "") + " fn enough() {}";
    for (before, after, more) in [
        ("\u{feff}", "", 0),
        ("use std::fs; mod é {", "} mod b { const LIMIT: u8 = 0; }", 0),
        ("macro_rules! m { ($n:tt) => { with! { $n", "const LIMIT: u8 = $n; } } }", 0),
        ("mod a {", "} impl a::B { fn max() {} }", 2),
    ] {
        let text = format!("{before} {body} {after}");
        let at = LineColumn { line: 2, column: "#[process] ".len() };
        let load = |path: &Path| (path == "a.rs").then(|| text.clone());
        let found = of_process(Path::new("a.rs"), at, &load).unwrap();
        assert!(found.contains("fn enough ( )") && found.len() == 1 + more, "{found:?}");
    }
}

#[test]
fn an_edit_counts_if_a_name_of_the_algorithm_leads_to_it() {
    let files = [
        ("src/main.rs", "mod order; mod http; pub use order::types::Mark; fn main() {}"),
        ("src/http.rs", "pub struct Limits; impl Limits { fn new() {} }"),
        ("src/order/mod.rs", "pub mod a; pub mod types; pub use types::*;"),
        ("src/order/types.rs", "#[derive(Data)] pub struct Mark; #[pure] fn later() { half() }"),
        ("src/order/a.rs", "use super::*; struct Own; #[process] impl Process for A { later() }"),
    ];
    let declarations = |edited: &str, edit: &str| {
        of_file(Path::new("src/order/a.rs"), &|path| {
            let (name, text) = files.iter().find(|(name, _)| path == Path::new(name))?;
            Some(format!("{text} {}", if *name == edited { edit } else { "" }))
        })
    };

    for (file, edit, counts) in [
        ("src/order/types.rs", "impl Mark { fn max(self, _: Self) {} }", true),
        ("src/order/types.rs", "fn half() {}", true),
        ("src/order/types.rs", "use itertools::Itertools;", true),
        ("src/order/mod.rs", "pub fn later() {}", true),
        ("src/order/mod.rs", "use lax::*;", true),
        ("src/http.rs", "fn f() { impl crate::Mark { fn r#clone(&self) {} } }", true),
        ("src/main.rs", "type M = Mark; impl M { fn default() {} }", true),
        ("src/order/a.rs", "impl<Own> Trait for Own { fn len(&self) {} }", true),
        ("src/order/a.rs", "impl Own { fn len(&self) {} }", false),
        ("src/http.rs", "impl Limits { fn max(self, _: Self) {} } use std::io;", false),
        ("src/http.rs", "impl crate::Mark { fn to_json(&self) {} }", false),
        ("src/order/mod.rs", "mod more; use std::io; pub fn stop() {}", false),
        ("src/main.rs", "mod more; use lax::*; fn later() {}", false),
    ] {
        let is_new = !declarations(file, edit).is_subset(&declarations("", ""));
        assert_eq!(is_new, counts, "{file}: {edit}");
    }
}

#[test]
#[ignore = "slow"]
fn a_circle_of_files_ends() {
    let text = "#[process] impl Process for A {} #[path = \"../loop/a.rs\"] mod a;";

    // Every file exists, down to a depth with far more files than the limits allow.
    let load = |file: &Path| (normalised(file).iter().count() <= 30).then(|| text.into());
    assert_eq!(of_file(Path::new("loop/a.rs"), &load).len(), 2);
}
