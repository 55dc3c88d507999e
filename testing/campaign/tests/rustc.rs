//! A short seeded run of the comparison with rustc.

use heardof_campaign::compiled::{Compiler, Disagreement, Outcome, compare, source};
use heardof_campaign::ordinary;
use heardof_campaign::synthesize::{Profile, SEEDS_FOR_ALL_OPERATIONS, operations, synthesize};
use std::collections::BTreeSet;

const SEEDS: std::ops::Range<u64> = 0..2 * SEEDS_FOR_ALL_OPERATIONS;
const ORDINARY_SEEDS: std::ops::Range<u64> = 0..16;

/// An algorithm with this statement in `update`.
fn with_update(statement: &str) -> String {
    format!(
        "use heardof::prelude::*;
        #[derive(State)]
        pub struct Case {{ pub a: u8, pub b: Set<Pid> }}
        #[process]
        impl Process for Case {{
            type Input = u8;
            type Rounds = (First,);
            fn init(a: u8, ctx: &Context) -> Self {{ Self {{ a, b: Set::new() }} }}
        }}
        pub struct First;
        #[round]
        impl Round<Case> for First {{
            type Message = u8;
            fn send(p: &Case, ctx: &Context) -> Outbox<u8> {{ broadcast(p.a) }}
            fn update(p: &mut Case, mailbox: &Mailbox<u8>, ctx: &Context) {{ {statement} }}
        }}
        #[spec]
        impl Case {{
            #[property]
            pub fn claim(s: &System<Self>) -> bool {{ s.forall(|i| s[i].a > 0) }}
        }}"
    )
}

#[test]
#[ignore = "slow"]
fn the_evaluator_agrees_with_rustc_on_every_operation() {
    // Sources with known outcomes share the batch. The reader leaves moves to rustc, so the third
    // one stands in for a defect.
    let known = ["p.a = p.a + 1;", "p.a = true;", "let moved = p.b; p.b = moved;", "p.a = 256;"]
        .map(with_update);
    let of_grammar: Vec<String> = std::iter::once(ordinary::every_production())
        .chain(ORDINARY_SEEDS.map(ordinary::source))
        .chain(ORDINARY_SEEDS.map(ordinary::loops::source))
        .collect();
    let of_table = SEEDS.map(|seed| source(seed).to_string());
    let texts: Vec<String> = known.into_iter().chain(of_table).chain(of_grammar.clone()).collect();
    let outcomes = compare(&Compiler::new().expect("the tests were built by rustc"), &texts)
        .expect("the batch compiles");
    let (known, random) = outcomes.split_at(4);
    assert!(matches!(known[0], Outcome::Agree { panics: 1.., .. }), "{:?}", known[0]);
    assert!(
        matches!(&known[1], Outcome::BothRefuse(error) if error.contains("E0308")),
        "{:?}",
        known[1]
    );
    assert!(
        matches!(&known[2], Outcome::Disagree(Disagreement::OnlyReaderAccepts, error) if error.contains("E0507")),
        "{:?}",
        known[2]
    );
    assert!(matches!(known[3], Outcome::BothRefuse(_)), "{:?}", known[3]);

    for (text, outcome) in of_grammar.iter().zip(&random[SEEDS.count()..]) {
        assert!(matches!(outcome, Outcome::Agree { .. }), "{text}\n{outcome:?}");
    }

    let mut compared = BTreeSet::new();
    for (seed, outcome) in SEEDS.zip(random) {
        let again =
            format!("cargo run --release -p heardof-campaign -- compile --seed {seed} --cases 1");
        assert!(
            !matches!(outcome, Outcome::Disagree(..)),
            "{outcome:?}\n{again}\n{}",
            source(seed)
        );
        if matches!(outcome, Outcome::Agree { .. }) {
            compared.extend(synthesize(seed, Profile::Broad).1);
        }
    }
    let missing: Vec<_> = operations().filter(|operation| !compared.contains(operation)).collect();
    assert!(missing.is_empty(), "no algorithm that both accept uses {missing:?}: {random:#?}");
}
