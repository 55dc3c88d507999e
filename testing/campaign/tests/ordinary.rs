//! The grammar of ordinary Rust has every operation that the generator from the table lacks.

use heardof_builtins::{Builtin, Derived};
use heardof_campaign::ordinary::{every_production, loops};
use heardof_campaign::reading::read;
use heardof_campaign::synthesize::operations;
use heardof_core::typed::Resolution;
use std::collections::BTreeSet;

/// The campaign skips a source that cannot be read, so a wrong production would go unnoticed.
#[test]
#[ignore = "slow"]
fn every_source_with_loops_is_read() {
    for seed in 0..100 {
        let text = loops::source(seed);
        if let Err(error) = read(&text) {
            panic!("seed {seed}: {error}\n{text}");
        }
    }
}

#[test]
fn the_grammar_uses_every_operation() {
    let (mut primitive, mut derived): (BTreeSet<Builtin>, BTreeSet<Derived>) =
        (operations().collect(), BTreeSet::new());
    let text = every_production();
    let algorithm = read(&text).unwrap_or_else(|error| panic!("{text}\n{error}"));
    let resolution = Resolution::of(&algorithm).expect("the reader has accepted it");
    for body in algorithm.all_functions().filter_map(|function| function.body.as_ref().ok()) {
        body.walk(&mut |e| {
            primitive.extend(resolution.builtin(e));
            derived.extend(resolution.derived(e));
        });
    }
    let missing_primitive: Vec<_> =
        Builtin::ALL.iter().filter(|op| op.is_public() && !primitive.contains(op)).collect();
    let missing_derived: Vec<_> = Derived::ALL.iter().filter(|op| !derived.contains(op)).collect();
    assert!(
        missing_primitive.is_empty() && missing_derived.is_empty(),
        "{missing_primitive:?} {missing_derived:?}"
    );
}
