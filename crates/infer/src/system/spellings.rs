//! Equivalent spellings of the benchmark's designs give the same atoms.

use super::System;
use crate::atoms::{Span, key_sort};
use crate::budget::Budget;
use crate::pass::{DESIGN, PROGRAM, Scope};
use crate::scale::Scale;
use crate::survey::Survey;
use heardof_core::ir::adversary;
use heardof_core::typed::Typed;
use heardof_test_support::by_tier;
use std::collections::BTreeSet;
use std::time::Duration;

const SUITE: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../../testdata/suite");
const PROBLEMS: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../language/src/problems.rs");
const SUFFIX: &str = "_with_a_much_longer_name";

/// Every field, and every variable of the same name.
fn long_names(text: &str) -> String {
    let fields = text.lines().filter_map(|line| line.trim().strip_prefix("pub ")?.split_once(": "));
    let fields = BTreeSet::from_iter(fields.map(|(name, _)| name));
    let pieces = text.split_inclusive(|c: char| !c.is_alphanumeric() && c != '_');
    let mut result = String::new();
    for (word, end) in pieces.map(|it| it.split_at(it.floor_char_boundary(it.len() - 1))) {
        let is_field = fields.contains(word) && end != "(" && !result.ends_with("#[");
        result.extend([word, if is_field { SUFFIX } else { "" }, end]);
    }
    result
}

/// Helpers for the conditions, the increments and the number of processes.
fn helpers(text: &str) -> String {
    let line =
        |line: &str| match line.trim().strip_prefix("p.").and_then(|it| it.split_once(" += ")) {
            Some((field, step))
                if text.contains(&format!("pub {field}: u64")) && step.ends_with(';') =>
            {
                format!("p.{field} = sum_of(p.{field}, {});\n", step.trim_end_matches(';'))
            }
            _ => match line.trim().strip_prefix("if ").and_then(|it| it.strip_suffix(" {")) {
                Some(test) if !test.contains("let ") => format!("if is_true({test}) {{\n"),
                _ => format!("{line}\n"),
            },
        };
    String::from_iter(text.lines().map(line)).replace("ctx.n()", "size(ctx.n())")
        + "#[pure] fn sum_of(a: u64, b: u64) -> u64 { a + b }
           #[pure] fn is_true(test: bool) -> bool { test }
           #[pure] fn size(n: usize) -> usize { n }"
}

fn methods(text: &str) -> String {
    let mut pieces = text.split(".count(Role::");
    let first = String::from_iter(pieces.next());
    let text =
        pieces.fold(first, |all, it| all + ".members(Role::" + &it.replacen(')', ").len()", 1));
    text.replace("mailbox.len()", "mailbox.senders().len()")
        .replace("ctx.is_coordinator()", "(ctx.id() == ctx.coordinator())")
}

/// Those of the two passes that have all families, each with its costs.
fn atoms(text: &str) -> BTreeSet<String> {
    let problems = std::fs::read_to_string(PROBLEMS).unwrap();
    let mut reading =
        heardof_reader::read("design.rs".as_ref(), &|_| Ok(text.into()), &problems).unwrap();
    assert!(reading.errors.is_empty(), "{:?}", reading.errors);
    let algorithm = reading.algorithms.remove(0).algorithm;
    let algorithm = adversary::extended(&algorithm).unwrap().unwrap_or(algorithm);

    let key = key_sort(&Typed::new(&algorithm).unwrap(), &DESIGN.atoms);
    let survey = Survey::new(&algorithm, Scale::down(&algorithm).unwrap_or_default(), key);
    let budget = Budget::start(Duration::MAX, &|_| {}, &|| false);
    let atoms = [(&PROGRAM, None), (&DESIGN, survey)].map(|(pass, mut survey)| {
        let scope = Scope { span: Span::State, pass, properties: &[] };
        System::with_functions(&algorithm, scope, &mut survey, &budget).unwrap().0.atoms
    });
    let shown = atoms.iter().flatten().map(|atom| format!("{} {:?}", atom.term, atom.costs));
    shown.map(|atom| methods(&atom.replace(SUFFIX, ""))).collect()
}

/// Some of the atoms that only one spelling of a design has.
fn differences(name: &str) -> Vec<String> {
    let text = std::fs::read_to_string(format!("{SUITE}/{name}")).unwrap();
    let original = atoms(&text);
    let others = [long_names, helpers, methods].map(|respell| respell(&text));

    let mut found = vec![];
    for own in others.iter().filter(|it| **it != text).map(|it| atoms(it)) {
        found.extend(own.symmetric_difference(&original).take(6).map(|it| format!("{name}: {it}")));
    }
    found
}

/// A design can take a minute, so only the deep tier has all of them.
#[test]
#[ignore = "slow"]
fn designs_have_the_same_atoms_in_every_spelling() {
    let files = std::fs::read_dir(SUITE).unwrap().map(|it| it.unwrap().file_name());
    let files = files.map(|it| it.into_string().unwrap()).filter(|it| it.ends_with(".rs"));
    let names = by_tier(vec!["redlock.rs".to_string()], files.collect());

    let found = Vec::from_iter(names.iter().flat_map(|name| differences(name)));
    assert!(found.is_empty(), "{found:#?}");
}
