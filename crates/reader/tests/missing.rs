//! Each method of std that the subset lacks is refused with its hint, and the code in the hint works.

use crate::meaning::{assert_none, reading, text};
use std::process::Command;

const HINTS: &str = include_str!("../../builtins/src/missing.txt");

const ITEMS: &str = "use std::collections::{BTreeMap, BTreeSet};
#[pure] fn test(e: &usize) -> bool { *e % 2 == 0 }
#[pure] fn some(len: usize, n: usize) -> Vec<usize> { (0..len).map(|i| (n >> i) % 4).collect() }
#[pure] fn key(e: &usize) -> usize { *e / 2 }";

/// The variables of the hints, from the number `n`.
const VARIABLES: &str = "let (j, k, x) = (n % 3, n % 5, n % 7 / 2);
let (mut v, mut w) = (some(n % 11 / 2, n), some(n % 13 / 4, n / 2));
let vs = vec![v.clone(), w.clone()];
let mut o = v.first().copied();
let pair = o.zip(Some(k));
let mut s: BTreeSet<usize> = v.iter().copied().collect();
let t: BTreeSet<usize> = w.iter().copied().collect();
let mut m: BTreeMap<usize, usize> = v.iter().copied().enumerate().collect();";

/// Both sides of each line.
fn lines() -> impl Iterator<Item = (&'static str, &'static str)> {
    HINTS.lines().filter(|line| !line.starts_with('#')).filter_map(|line| line.split_once(" => "))
}

/// The code as a block that declares its iterator.
fn block(code: &str) -> String {
    let uses = |name| code.split(|c: char| !c.is_alphabetic()).any(|word| word == name);
    let iterator = if uses("it") {
        "let mut it = v.clone().into_iter();"
    } else if uses("pairs") {
        "let pairs = m.clone().into_iter();"
    } else {
        ""
    };
    format!("{{ {iterator} {code} }}")
}

fn errors(body: &str) -> Vec<String> {
    let source = text(ITEMS, &format!("let n = mailbox.len(); {VARIABLES} {body}"));
    let errors = reading(&[("a.rs", &source)]).errors;
    errors.iter().map(|error| format!("{}: {}", error.message, error.help)).collect()
}

#[test]
#[ignore = "slow"]
fn a_missing_method_is_refused_with_its_hint() {
    assert_none(lines().map(|(left, right)| {
        let calls = match left.split_once(": ") {
            Some((of, names)) => {
                names.split(' ').map(|name| block(&format!("{of}.{name}();"))).collect()
            }
            None => vec![block(&format!("{};", left.trim_end_matches(';')))],
        };
        let errors = errors(&calls.concat());
        let hinted = errors.iter().filter(|error| error.contains(right)).count();
        (hinted != calls.len()).then(|| format!("{left}: {errors:?}"))
    }));
}

#[test]
#[ignore = "slow"]
fn the_code_of_a_hint_is_in_the_subset() {
    let snippets = lines().flat_map(|(left, right)| {
        if left.contains('(') { vec![right] } else { right.split('`').skip(1).step_by(2).collect() }
    });
    let body: String =
        snippets.map(|code| block(&format!("{};", code.trim_end_matches(';')))).collect();
    assert_eq!(errors(&body), [""; 0]);
}

/// A closure that prints the result of `code`, which is `call` or its replacement, and the variables.
fn observed(call: &str, code: &str) -> String {
    let is = |names: &[&str]| names.iter().any(|name| call.contains(name));
    let sort = if is(&["binary_search", "partition_point"]) { "v.sort();" } else { "" };
    let is_iterator = is(&["chunks", "range", "symmetric", "map_while"]);
    let collect = if is_iterator { ".collect::<Vec<_>>()" } else { "" };
    let ty = if is(&["partition(", "pairs"]) {
        "(Vec<_>, Vec<_>)"
    } else if is(&["product"]) {
        "usize"
    } else {
        "_"
    };
    let code = block(code);
    format!(
        "|n| {{ {VARIABLES} {sort} let result: {ty} = ({code}){collect};
            format!(\"{{:?}}\", (result, &v, &w, &o, &s, &m)) }}"
    )
}

#[test]
#[ignore = "slow"]
fn the_code_of_a_hint_has_the_meaning_of_the_method() {
    let mut program = ITEMS.replace("#[pure]", "");
    program += "fn same(call: &str, of_std: fn(usize) -> String, hinted: fn(usize) -> String) {
        let both = |n| Some((std::panic::catch_unwind(|| of_std(n)).ok()?, hinted(n)));
        let results: Vec<_> = (0..500).filter_map(both).collect();
        if results.len() < 20 || results.iter().any(|(a, b)| a != b) { println!(\"{call}\"); }
    }
    fn main() { std::panic::set_hook(Box::new(|_| ()));";
    for (call, code) in lines().filter(|(left, _)| left.contains('(')) {
        program +=
            &format!("same({call:?}, {}, {});\n", observed(call, call), observed(call, code));
    }

    let directory = env!("CARGO_TARGET_TMPDIR");
    std::fs::write(format!("{directory}/hints.rs"), program + "}").expect("the directory exists");
    let compiled = Command::new("rustc")
        .args(["--edition=2024", "-Awarnings", "--out-dir", directory])
        .arg(format!("{directory}/hints.rs"))
        .status();
    assert!(compiled.expect("the tests were built by rustc").success());

    let output = Command::new(format!("{directory}/hints")).output().expect("it was compiled");
    assert!(output.status.success(), "the code of a hint panics");
    assert_eq!(String::from_utf8_lossy(&output.stdout), "");
}
