//! A short campaign: the tools agree on some random texts, and one with an injected disagreement is
//! found and made short.

use heardof_campaign::cases::{Drawn, Sources};
use heardof_campaign::oracle::{Figures, Judge};
use heardof_campaign::reading::read;
use heardof_campaign::shrink;
use heardof_test_support::not_tested;
use std::time::Duration;

/// Random texts, and the time for each of their conditions.
const CASES: u64 = 24;
const LOOP_CASES: u64 = 8;
const TIMEOUT: Duration = Duration::from_millis(100);

#[test]
#[ignore = "slow"]
fn the_tools_agree_on_random_texts() {
    let Ok(judge) = Judge::new(TIMEOUT).map_err(not_tested) else { return };
    let (sources, mut figures) = (Sources::default(), Figures::default());
    let mut seeds = 0..CASES;
    let batches =
        std::iter::from_fn(|| Some(sources.batch(&mut seeds)).filter(|batch| !batch.is_empty()));
    let cases: Vec<_> = batches.flatten().collect();
    let algorithms: Vec<_> = cases.iter().map(|drawn| &drawn.algorithm).collect();
    for (Drawn { seed, case, .. }, findings) in cases.iter().zip(judge.judge_all(&algorithms)) {
        let again = format!("cargo run --release -p heardof-campaign -- --seed {seed} --cases 1");
        assert!(findings.faults.is_empty(), "{:?}\n{again}\n{}", findings.faults, case.text);
        figures += findings.figures;
    }
    assert!(
        figures.conditions > 40 && figures.evaluated > 500 && figures.simulated > 0,
        "{figures:?}"
    );
}

#[test]
#[ignore = "slow"]
fn the_tools_agree_on_random_loops() {
    let Ok(judge) = Judge::new(TIMEOUT).map_err(not_tested) else { return };
    let mut figures = Figures::default();
    let mut proved_with_summary = 0;
    for Drawn { seed, case, algorithm } in Sources::loops().batch(&mut (0..LOOP_CASES)) {
        let findings = judge.judge(&algorithm);
        let again = format!("cargo run -p heardof-campaign -- --loops --seed {seed} --cases 1");
        assert!(findings.faults.is_empty(), "{:?}\n{again}\n{}", findings.faults, case.text);

        figures += findings.figures;
        proved_with_summary += findings.axioms.get("summary").map_or(0, |uses| uses.proved);
    }
    assert!(proved_with_summary > 0 && figures.violated > 0, "{figures:?}");
}

/// A formula also doubles the value of an option that is none. No state has such a value, and none
/// contradicts it.
#[test]
fn a_calculation_on_nothing_is_no_fault() {
    let Ok(judge) = Judge::new(TIMEOUT).map_err(not_tested) else { return };
    let text = "use heardof::prelude::*;
        #[derive(State)]
        pub struct Case { pub a: Option<u8> }
        #[process]
        impl Process for Case {
            type Input = u8;
            type Rounds = (First,);
            fn init(_input: u8, _ctx: &Context) -> Self { Self { a: None } }
        }
        pub struct First;
        #[round]
        impl Round<Case> for First {
            type Message = Pid;
            fn send(_p: &Case, ctx: &Context) -> Outbox<Pid> { broadcast(ctx.id()) }
            fn update(p: &mut Case, _mailbox: &Mailbox<Pid>, _ctx: &Context) { p.a = p.a.map(|v| v \
                + v); }
        }
        #[spec]
        impl Case {
            #[property]
            pub fn stays(_old: &System<Self>, _new: &System<Self>) -> bool { true }
        }";
    let algorithm = read(text).expect("it is an algorithm");
    let findings = judge.judge_all(&[&algorithm]);
    assert!(
        findings
            .iter()
            .all(|findings| findings.faults.is_empty() && findings.figures.evaluated > 0),
        "{:?}",
        findings[0].faults
    );
}

#[test]
#[ignore = "slow"]
fn a_seed_is_a_text() {
    let sources = Sources::default();
    let texts = |seeds: std::ops::Range<u64>| {
        seeds.filter_map(|seed| sources.case(seed)).map(|case| case.text).collect::<Vec<_>>()
    };
    assert_eq!(texts(0..20), texts(0..20));
    assert_ne!(texts(0..20), texts(20..40));
}

/// What shows the fault here is a word of the text; all else goes.
#[test]
#[ignore = "slow"]
fn shrinking_leaves_what_matters() {
    let text = include_str!("../../../testdata/soundness/three_rounds.rs");
    let short = shrink(text, &mut |text| text.contains("Second") && text.contains("#[property]"));
    assert!(
        read(&short).is_ok() && short.contains("Second") && !short.contains("Third"),
        "{short}"
    );
    assert!(short.lines().count() < text.lines().count() * 2 / 3, "{short}");
}
