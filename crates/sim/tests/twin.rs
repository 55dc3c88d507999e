//! The oracle and `heardof_core::trace::replay` drive the same execution, from values and from texts.
//! Both have to say the same of every recording: of simulated runs as they are, and of recordings in
//! which something was changed.

use crate::programs::program;
use heardof_algorithms::{BenOr, FloodMin, LastVoting, OneThirdRule};
use heardof_core::Pid;
use heardof_core::describe::Described;
use heardof_core::program::TextProcess;
use heardof_core::trace::{Trace, replay};
use heardof_sim::oracle::{Findings, Oracle, Recording};
use heardof_sim::{Choices, Swarm, traces};
use proptest::prelude::*;

const INSTANCES: u64 = 6;

/// What is changed in a recording: something of this kind, at this process, round and message, as
/// far as there are so many.
type Change = (u8, usize, usize, usize);

fn change(traces: &mut [Trace], told: &str, (kind, p, round, place): Change) {
    let n = traces.len();
    let Trace { rounds, sending, forwarded, .. } = &mut traces[p % n];
    let last = rounds.len();
    if kind == 0 {
        return forwarded.push(("decision".into(), told.into()));
    }
    let Some(record) = rounds.get_mut(round % last.max(1)) else { return };
    let heard = record.heard.len();
    match kind {
        1 => record.state ^= 1 << place,
        2 if heard > 0 => record.heard[place % heard].1 ^= 1,
        3 if heard > 0 => drop(record.heard.remove(place % heard)),
        4 => {
            let q = Pid::new(place % n);
            if let Err(at) = record.heard.binary_search_by_key(&q, |(q, _)| *q) {
                record.heard.insert(at, (q, heardof_core::value::digest(&1_u64)));
            }
        }
        5 => record.coin = record.coin.map_or(Some(true), |coin| (!coin).then_some(true)),
        6 => {
            rounds.truncate(round % last);
            *sending = None;
        }
        7 => {
            // Another process went through this.
            let other = traces[place % n].rounds.get(round % last).cloned();
            traces[p % n].rounds[round % last] =
                other.unwrap_or_else(|| traces[p % n].rounds[0].clone());
        }
        _ => {}
    }
}

fn recording(Trace { rounds, sending, forwarded, recovered, .. }: Trace) -> Recording {
    Recording { rounds, sending, forwarded, recovered, lost: 0 }
}

/// Judges an instance of a run by both; what they say, if it is the same. `told` is a decision, as
/// text.
fn both<P: Described>(
    seed: u64,
    instance: usize,
    told: &str,
    changes: &[Change],
) -> Result<Findings, TestCaseError> {
    program::<P>().in_force(|| both_of_the_text(seed, instance, told, changes))
}

fn both_of_the_text(
    seed: u64,
    instance: usize,
    told: &str,
    changes: &[Change],
) -> Result<Findings, TestCaseError> {
    type P = TextProcess;
    let swarm = Swarm { slots: INSTANCES, sizes: vec![3, 4, 5], ..Swarm::default() };
    let (plan, choices) = (swarm.plan(seed), Choices::<P>::all(&swarm.sizes, 2));
    let (mut traces, alive, _) = traces(&plan, &choices, instance);
    changes.iter().for_each(|one| change(&mut traces, told, *one));
    let slow = replay::<P>(&traces, traces[0].header.fingerprint)
        .map_err(|why| TestCaseError::fail(why.to_string()))?;
    let task = choices.task(&plan);
    let recordings: Vec<Recording> = traces.into_iter().map(recording).collect();
    let quick =
        Oracle::<P>::default().judge(&task.inputs[instance], &task.parameters, &recordings, &alive);
    match &quick.mismatch {
        Some(mismatch) => {
            let found = slow.mismatches.iter().any(|m| {
                (m.process, m.round, &m.what) == (mismatch.process, mismatch.round, &mismatch.what)
            });
            prop_assert!(found, "only one says {}; the other {:?}", mismatch, slow.mismatches);
        }
        None => {
            prop_assert_eq!(
                (slow.mismatches, slow.process_rounds as u64),
                (vec![], quick.process_rounds)
            );
            let violated = slow
                .predicates
                .iter()
                .filter_map(|p| Some((p.name.as_str(), *p.violated.first()?)));
            prop_assert_eq!(violated.collect::<Vec<_>>(), quick.outside.clone());
        }
    }
    Ok(quick)
}

fn changes() -> impl Strategy<Value = Vec<Change>> {
    proptest::collection::vec((0u8..8, 0usize..5, 0usize..6, 0usize..5), 0..3)
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 256, failure_persistence: None, ..ProptestConfig::default() })]
    #[test]
    #[ignore = "slow"]
    fn the_oracle_and_its_slow_twin_agree(seed: u64, instance in 0..INSTANCES as usize, changes in changes()) {
        both::<OneThirdRule<u64>>(seed, instance, "Some(1)", &changes)?;
        both::<LastVoting<u64>>(seed, instance, "Some(1)", &changes)?;
        both::<BenOr>(seed, instance, "Some(true)", &changes)?;
        both::<FloodMin<u64>>(seed, instance, "Some(1)", &changes)?;
    }
}

/// The property above says something: both verdicts are common.
#[test]
#[ignore = "slow"]
fn damage_shows_and_what_is_whole_is_accepted() {
    let judged = |seed, changes: &[Change]| {
        both::<BenOr>(seed, 3, "Some(true)", changes).expect("they agree")
    };
    let whole = (0..50).map(|seed| judged(seed, &[]));
    assert!(
        whole.clone().all(|found| found.mismatch.is_none())
            && whole.map(|found| found.process_rounds).sum::<u64>() > 100
    );
    for kind in 0..8 {
        let damaged =
            (0..200).filter(|seed| judged(*seed, &[(kind, 1, 1, 2)]).mismatch.is_some()).count();
        assert!(damaged > 5, "change {kind} shows in {damaged} of 200 runs");
    }
}
