//! The checker's decision diagrams against its rows.

use heardof_campaign::diagrams::{compare, compare_source, source};
use heardof_campaign::reading::read_file;
use heardof_test_support::{by_tier, twins};
use std::path::Path;

/// These test the time limit, so one of their formulas takes for ever.
const ENDLESS: [&str; 3] =
    ["cross_check_outlasts_timeout.rs", "deep_quantifiers_time_limit.rs", "doubling_helpers.rs"];

#[test]
#[ignore = "slow"]
fn random_algorithms_have_the_same_layers_and_verdicts() {
    let mut sizes = 0;
    let mut runs = 0;
    for seed in 0..24 {
        let again =
            format!("cargo run --release -p heardof-campaign -- diagrams --seed {seed} --cases 1");
        let compared = compare_source(&source(seed))
            .unwrap_or_else(|difference| panic!("{difference}\n{again}\n{}", source(seed)));
        sizes += compared.sizes;
        runs += compared.runs;
    }
    assert!(sizes >= 10 && runs >= 10, "{sizes} sizes and {runs} runs were compared");
}

#[test]
#[ignore = "slow"]
fn written_algorithms_have_the_same_layers_and_verdicts() {
    let directories = ["algorithms/log/src", "algorithms/src", "testdata"];
    let mut files = directories.map(|directory| twins::names(directory).unwrap()).concat();
    // The build script of `algorithms` applies its patches, and renames their types.
    let root = Path::new(env!("CARGO_MANIFEST_DIR")).join("../..");
    files.retain(|file| file.starts_with("testdata") || root.join(file).exists());
    files.retain(|file| !ENDLESS.iter().any(|name| file.ends_with(name)));

    let mut eligible = 0;
    for file in files.iter().step_by(by_tier(25, 1)) {
        for algorithm in read_file(&twins::file(file).unwrap()) {
            let compared =
                compare(&algorithm).unwrap_or_else(|difference| panic!("{file}: {difference}"));
            eligible += usize::from(compared.sizes > 0);
        }
    }
    assert!(eligible >= by_tier(10, 400), "only {eligible} algorithms were compared");
}

/// The restart clears `b`, as a round without messages does. Only a barred one shows a change.
#[test]
fn a_restart_that_a_limit_bars_has_the_same_verdict() {
    let source = "
        use heardof::prelude::*;
        #[derive(State)]
        pub struct Case { pub b: bool, #[restarts] pub restarts: usize }
        #[process]
        impl Process for Case {
            type Input = ();
            type Rounds = (Hear,);
            fn init(input: (), ctx: &Context) -> Self { Self { b: false, restarts: 0 } }
            fn restart(p: &mut Self, ctx: &Context) { p.b = false; }
        }
        pub struct Hear;
        #[round]
        impl Round<Case> for Hear {
            type Message = bool;
            fn send(p: &Case, ctx: &Context) -> Outbox<bool> { broadcast(true) }
            fn update(p: &mut Case, mailbox: &Mailbox<bool>, ctx: &Context) {
                p.b = mailbox.any(|m| *m);
            }
        }
        #[spec]
        impl Case {
            #[restart_limit]
            pub fn limit(s: &System<Self>) -> bool { s.count(|i| s[i].restarts > 0) < s.n() }
            #[property]
            pub fn clock(s: &System<Self>) -> bool { s.round() < 1000 }
        }";
    assert!(compare_source(source).unwrap().layers > 0);
}
