//! A short seeded run of the rewrites.

use heardof_campaign::reading::read;
use heardof_campaign::reduce;
use heardof_campaign::rewritten::{Answer, Change, SEEDS_PER_ALGORITHM, Tool, Trial, Verdict};
use heardof_test_support::not_tested;
use std::collections::BTreeSet;

/// Compares the verdicts of a seed, and returns the answers that were kept.
fn kept(tool: &Tool, seed: u64) -> Vec<Answer> {
    let trial = Trial::new(seed);
    let (original, rewritten) = (&trial.original, trial.rewritten());
    let before = tool.verdict(original, original);
    if let Err(difference) = before.compare(&tool.verdict(&rewritten, original)) {
        let again = format!(
            "cargo run --release -p heardof-campaign -- rewrite --seed {seed} --cases 1 \
             --prove-every 1"
        );
        panic!("{difference:?}\n{again}\n{original}\n{rewritten}");
    }
    let Verdict::Answers(answers) = before else { return vec![] };
    // These two hold even if nothing was proved.
    answers
        .into_iter()
        .filter(|(name, _)| name != "coverage" && name != "defined")
        .map(|(_, answer)| answer)
        .collect()
}

/// One seed of each of the first algorithms.
fn seeds(count: u64) -> impl Iterator<Item = u64> + Clone {
    (0..count).map(|k| k * SEEDS_PER_ALGORITHM)
}

#[test]
#[ignore = "slow"]
fn rewrites_keep_the_verdict_of_the_checker() {
    let seeds = seeds(80);
    let answers: Vec<Answer> = seeds.clone().flat_map(|seed| kept(&Tool::Checker, seed)).collect();
    let holds = answers.iter().filter(|answer| **answer == Answer::Holds).count();
    let violated = answers.iter().filter(|answer| matches!(answer, Answer::Violated(_))).count();
    assert!(holds >= 10 && violated >= 10, "{holds} hold and {violated} are violated");
    let kinds: BTreeSet<_> = seeds.flat_map(|seed| Trial::new(seed).kinds()).collect();
    assert_eq!(kinds.len(), 6, "{kinds:?}");
}

#[test]
#[ignore = "slow"]
fn rewrites_keep_the_verdict_of_the_prover() {
    let Ok(prover) = Tool::prover().map_err(not_tested) else { return };
    let answers: BTreeSet<Answer> = seeds(6).flat_map(|seed| kept(&prover, seed)).collect();
    assert!(answers.contains(&Answer::Holds) && answers.contains(&Answer::Refuted), "{answers:?}");
}

#[test]
fn a_changed_verdict_is_a_disagreement() {
    let verdict = |answer: Answer| Verdict::Answers([("n = 1".to_string(), answer)].into());
    for (after, expected) in [
        (verdict(Answer::Holds), Ok(1)),
        (Verdict::Answers([].into()), Ok(0)),
        (verdict(Answer::Stuck), Err(Change::Answer)),
        (verdict(Answer::NotCovered), Err(Change::Coverage)),
        (Verdict::Refused(String::new()), Err(Change::Refused)),
        (Verdict::Crash(String::new()), Err(Change::Crash)),
    ] {
        assert_eq!(
            verdict(Answer::Holds).compare(&after).map_err(|(change, _)| change),
            expected,
            "{after:?}"
        );
    }
}

#[test]
fn reduction_keeps_what_shows_the_disagreement() {
    let original = Trial::new(0).original;
    let shows = |text: String| text.contains("never_seen");
    let reduced = reduce(original.clone(), 1, &|| false, &mut |sources| {
        sources.iter().position(|source| shows(source.to_string()))
    })
    .to_string();
    assert!(
        shows(reduced.clone()) && read(&reduced).is_ok() && !reduced.contains("fn claim"),
        "{reduced}"
    );
    assert!(
        original.to_string().contains("p.seen = true") && !reduced.contains("p.seen = true"),
        "{reduced}"
    );
}
