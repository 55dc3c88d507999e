//! Ordinary Rust that the reader cannot evaluate is an error only if the algorithm uses it.

use crate::meaning::{PROBLEMS, reading, text};
use std::fs;
use std::path::{Path, PathBuf};

const CONDITION: &str = "only a build can evaluate this condition";

#[track_caller]
fn expect(files: &[(&str, &str)], error: Option<&str>) {
    let errors = reading(files).errors;
    let is_expected = match error {
        Some(message) => errors.iter().any(|error| error.message.contains(message)),
        None => errors.is_empty(),
    };
    assert!(
        is_expected,
        "{:?}: {errors:?}",
        Vec::from_iter(files.iter().map(|it| it.1.lines().nth(1).or(Some(it.1))))
    );
}

#[test]
fn a_doubt_counts_when_a_name_leads_to_its_item() {
    let calls_f = "p.bad = f();";
    for (items, body, error) in [
        ("#[cfg(unix)] fn f() -> bool { true } #[cfg(windows)] fn f() -> bool { false }", "", None),
        ("#[cfg(unix)] fn f() -> bool { true }", calls_f, Some(CONDITION)),
        ("#[cfg(unix)] fn g() -> bool { true } fn f() -> bool { g() }", "", None),
        ("#[cfg(unix)] fn g() -> bool { true } fn f() -> bool { g() }", calls_f, Some(CONDITION)),
        ("#[cfg(unix)] fn g() -> bool { true }", "assert!(g());", Some(CONDITION)),
        ("mod m { #[cfg(unix)] pub fn g() -> bool { true } } use m::g as f;", "", None),
        (
            "mod m { #[cfg(unix)] pub fn g() -> bool { true } } use m::g as f;",
            calls_f,
            Some(CONDITION),
        ),
        ("#[cfg(unix)] mod m { pub fn f() -> bool { true } }", "", None),
        ("#[cfg(unix)] mod m { pub fn f() -> bool { true } } use m::*;", calls_f, Some(CONDITION)),
        (
            "#[cfg(unix)] mod m { impl super::W { pub fn f(&self) -> bool { true } } }",
            "p.bad = p.w.f();",
            Some(CONDITION),
        ),
        (
            "type V = W; #[cfg(unix)] impl V { fn f(&self) -> bool { true } }",
            "p.bad = p.w.f();",
            Some(CONDITION),
        ),
        ("#[cfg(unix)] type T = u8; type U = T;", "let _: U = 1;", Some(CONDITION)),
        (
            "#[cfg(unix)] use std::os::unix::net::UnixStream; #[cfg(unix)] struct S; #[cfg(unix)] impl S {}",
            "",
            None,
        ),
        ("#[cfg(unix)] #[pure] fn f() -> bool { true }", "", Some(CONDITION)),
        ("#[derive(Parser)] #[command(version)] struct Args { #[arg(long)] port: u16 }", "", None),
        ("#[instrument] fn f() -> bool { true }", "", None),
        ("#[instrument] fn f() -> bool { true }", calls_f, Some("no attribute `instrument`")),
        (
            "use serde::Serialize; #[derive(Data, Serialize)] #[serde(transparent)] struct S(u8);",
            "",
            None,
        ),
        ("#[derive(Data, Serialize)] struct S(u8);", "", Some("no derive `Serialize`")),
    ] {
        expect(&[("a.rs", &text(items, body))], error);
    }
}

#[test]
fn a_hiding_function_is_found_in_any_file_of_the_crate() {
    let algorithm = text("", "p.w = p.w.clone().max(W { a: true });");
    let max = "pub fn max(self, _: Self) -> Self { self }";
    let hiding = format!("impl crate::a::W {{ {max} }}");
    let refused = Some("`crate::a::W::max`");
    let in_macro = |body: &str| format!("macro_rules! m {{ ($t:tt) => {{ {body} }} }}");
    for (root, other, error) in [
        ("mod a; mod http;", hiding.clone(), refused),
        ("mod a; mod http;", format!("struct Limit; impl Limit {{ {max} }}"), None),
        ("mod a; mod http;", format!("impl crate::a::W {{ {} }}", max.replace("max", "min")), None),
        ("mod a;", hiding.clone(), None),
        ("mod a; fn f() { let path = \"http.rs\"; }", hiding.clone(), None),
        ("mod a; #[cfg_attr(unix, path = \"http.rs\")] mod sys;", hiding.clone(), refused),
        ("mod a; cfg_if::cfg_if! { if #[cfg(unix)] { mod http; } }", hiding.clone(), refused),
        ("mod a; #[cfg_attr(unix, path = \".\")] mod os { mod http; }", hiding.clone(), refused),
        ("mod a; include!(\"http.rs\");", hiding.clone(), refused),
        ("mod a; mod http;", format!("wrap!({hiding});"), refused),
        ("mod a; mod http;", hiding.replace("W {", "W where for<'a> &'a u8: Copy {"), refused),
        ("mod a; mod http;", "impl crate::a::W { pick!(max); }".into(), refused),
        ("mod a; mod http;", "impl crate::a::W { pick!(first); }".into(), None),
        ("mod a; mod http;", in_macro(max) + "impl crate::a::W { m!(u8); }", refused),
        ("mod a; mod http;", in_macro("impl crate::a::W { fn $t() {} }") + "m!(max);", refused),
        ("mod a; mod http;", in_macro(&format!("struct $t; impl $t {{ {max} }}")), None),
    ] {
        expect(
            &[("/src/a.rs", &algorithm), ("/src/main.rs", root), ("/src/http.rs", &other)],
            error,
        );
    }
}

#[test]
fn a_hiding_function_is_found_under_every_root_and_every_condition() {
    let calls_max = |items| text(items, "p.w = p.w.clone().max(W { a: true });");
    let hiding = "impl crate::a::W { pub fn max(self, _: Self) -> Self { self } }";
    let refused = Some("`crate::a::W::max`");

    for (manifest, root, other, error) in [
        ("[[bin]]\npath = \"src/server.rs\"", "/src/server.rs", hiding.to_string(), refused),
        ("[lib]\r\npath = './src/server.rs'", "/src/server.rs", hiding.to_string(), refused),
        ("[lib]\npath = \"src/server.rs\"", "/src/server.rs", String::new(), None),
        ("[lib]\npath = \"src/s\\u0065rver.rs\"", "/src/server.rs", hiding.to_string(), refused),
        ("[package]", "/src/server.rs", hiding.to_string(), None),
        ("[package]", "/src/main.rs", format!("#[heardof::pure] {hiding}"), refused),
    ] {
        let algorithm = calls_max("");
        let files = [("/src/a.rs", &*algorithm), ("/src/http.rs", &other)];
        let package = [("/Cargo.toml", manifest), (root, "mod a; mod http;")];
        expect(&[files, package].concat(), error);
    }

    let algorithm = calls_max(
        "#[cfg(windows)] #[path = \"windows.rs\"] mod os; #[cfg(unix)] #[path = \"unix.rs\"] mod os;",
    );
    let unix = hiding.replace("crate::a", "super");
    let files = [("/src/a.rs", &*algorithm), ("/src/windows.rs", ""), ("/src/unix.rs", &unix)];
    expect(&files, Some("W::max`"));
}

/// A new package with these files. Roots are found in directories, so it is on disk.
fn package(name: &str, files: &[(&str, &str)]) -> PathBuf {
    let here = Path::new(env!("CARGO_TARGET_TMPDIR")).join("roots").join(name);
    // It is there only if the test ran before.
    let _ = fs::remove_dir_all(&here);
    for (file, text) in [("Cargo.toml", "[package]")].iter().chain(files) {
        let path = here.join(file);
        fs::create_dir_all(path.with_file_name("")).expect("the directory is writable");
        fs::write(path, text).expect("the directory is writable");
    }
    here
}

/// The messages of the errors in a file, and its surroundings.
fn read_from_disk(file: &Path) -> (String, Vec<String>) {
    let load = |path: &Path| fs::read(path);
    let reading = heardof_reader::read(file, &load, PROBLEMS).expect("the file is there");
    let found = heardof_reader::surroundings(&reading.files, &load).expect("a thread starts");
    (reading.errors.into_iter().map(|error| error.message).collect(), Vec::from_iter(found))
}

#[test]
fn a_hiding_function_is_found_under_every_kind_of_target() {
    let algorithm = text("", "p.w = p.w.clone().max(W { a: true });");
    let hiding = "impl crate::a::W { pub fn max(self, _: Self) -> Self { self } }";
    let by_path = |up: &str| format!("#[path = \"{up}src/a.rs\"] mod a; {hiding}");
    let by_name = format!("mod a; {hiding}");

    for (file, root, declarations, other) in [
        ("tests/a.rs", "tests/server.rs", &by_name, ("src/lib.rs", "")),
        ("benches/b/a.rs", "benches/b/main.rs", &by_name, ("src/lib.rs", "")),
        ("a.rs", "build.rs", &by_name, ("src/lib.rs", "")),
        ("src/a.rs", "tests/server.rs", &by_path("../"), ("src/lib.rs", "mod a;")),
        ("src/a.rs", "benches/b/main.rs", &by_path("../../"), ("src/lib.rs", "mod a;")),
        ("src/a.rs", "src/bin/b/main.rs", &by_path("../../../"), ("src/lib.rs", "mod a;")),
        ("src/a.rs", "x/y.rs", &by_path("../"), ("Cargo.toml", "path = '''\nx/y.rs'''")),
        ("in/src/a.rs", "tests/server.rs", &by_path("../in/"), ("in/Cargo.toml", "")),
        ("all/a.rs", "all/server.rs", &by_name, ("x/Cargo.toml", "path = '../all/server.rs'")),
    ] {
        let here = package("hiding", &[(file, &algorithm), (root, declarations), other]);
        let (errors, surroundings) = read_from_disk(&here.join(file));
        assert!(errors.contains("`crate::a::W::max`"), "{root}: {errors}");
        assert!(surroundings.concat().contains("fn max"), "{root}: {surroundings:?}");
    }
}

#[test]
fn paths_are_resolved_in_a_test_only_if_no_program_has_the_file() {
    let algorithm = text("use crate::f;", "p.bad = f();");
    let helper = "use heardof::prelude::*; #[pure] pub fn f() -> bool { true }";
    let root = format!("mod a; {helper}");

    let here = package("paths", &[("tests/a.rs", &algorithm), ("tests/server.rs", &root)]);
    assert_eq!(read_from_disk(&here.join("tests/a.rs")).0, "");

    let test = format!("#[path = \"../src/a.rs\"] {root} use lax::*;");
    let [alone, tested] = ["", &test].map(|test| {
        let files = [("src/a.rs", &*algorithm), ("src/lib.rs", &root), ("tests/t.rs", test)];
        read_from_disk(&package("paths", &files).join("src/a.rs"))
    });
    assert_eq!(alone, tested);
}
