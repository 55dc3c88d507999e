//! Moves take exactly the steps of the exhaustive engine, under every kind of predicate and fault.

use super::*;
use crate::options::Options;
use crate::run::cases::{admissible, cases};
use crate::run::{facts, phases};
use crate::step::Setting;
use heardof_core::machine::Interpreted;
use std::collections::BTreeSet;
use std::path::Path;

/// Proposals from each state. They reach every successor of these small systems.
const PROPOSALS: usize = 20_000;

/// The source, and the number of processes.
const SOURCES: [(&str, usize); 12] = [
    ("algorithms/src/uniform_voting.rs", 3),
    ("algorithms/src/ben_or.rs", 3),
    ("algorithms/src/last_voting.rs", 2),
    ("algorithms/src/flood_min.rs", 3),
    ("algorithms/src/ate.rs", 3),
    ("algorithms/src/ute.rs", 3),
    ("testdata/protocols/ibft_small_quorum.rs", 4),
    ("testdata/soundness/coin_send.rs", 2),
    ("testdata/soundness/requests.rs", 2),
    ("testdata/soundness/common_ground.rs", 3),
    ("testdata/soundness/nobody_deaf.rs", 3),
    ("testdata/soundness/gone_leader.rs", 2),
];

fn read(source: &str) -> Interpreted {
    let root = Path::new(env!("CARGO_MANIFEST_DIR")).join("../..");
    let (path, problems) = (
        root.join(source),
        std::fs::read_to_string(root.join("crates/language/src/problems.rs"))
            .expect("the file exists"),
    );
    let mut reading = heardof_reader::read(&path, &|path: &Path| std::fs::read(path), &problems)
        .expect("the file exists");
    Interpreted::new(reading.algorithms.remove(0).algorithm)
}

#[test]
fn the_steps_of_moves_are_the_successors_of_the_exhaustive_search() {
    let (options, mut random) = (Options { reduce: false, ..Options::default() }, Random::new(0));
    for (source, n) in SOURCES {
        let text = read(source);
        let (facts, rules) = (facts(&text, &options), phases(&text).expect(source).any);
        let parameters = admissible(&text, &facts, &options, n).expect(source).pop().expect(source);
        let case =
            cases(&text, &facts, &options, n, &parameters).expect(source).pop().expect(source);
        let (size, inputs) =
            (&case.size, case.inputs.iter().nth(case.inputs.len() / 3).expect(source));
        let (fault, requests) = (&size.fault, &size.requests);
        let set = Setting {
            machine: &text,
            text: &text,
            facts: &facts,
            n,
            parameters: &parameters,
            phases: size.phases,
            fault,
            bounds: &size.bounds,
            requests,
            origin: None,
        };
        let mut stepper = Stepper::new(set);
        let rounds = size.phases * rules.len();
        let reach = Reach {
            rounds,
            depth: Some(0),
            states: 1,
            hurry: false,
            goals_only: true,
            budget: None,
        };
        let first = explore(&mut stepper, &mut Judge::new(&text), &rules, &inputs, reach)
            .expect(source)
            .expect(source);
        let mut row = first.states.row(0).to_vec();
        for round in 0..rounds.min(4) {
            let (rule, mut expected, mut taken) =
                (&rules[round % rules.len()], BTreeSet::new(), BTreeSet::new());
            stepper
                .successors(&row, &first.firsts, rule, &mut |next, _| {
                    _ = expected.insert(next.to_vec())
                })
                .expect(source);
            // Most arbitrary moves violate the predicates.
            for proposal in 0..PROPOSALS {
                let arbitrary = |_| round::Act {
                    mask: random.below(1 << n) as u64,
                    safe: random.below(1 << n) as u64,
                    coin: random.one_in(2),
                    local: 0,
                };
                let arbitrary = Move { acts: (0..n).map(arbitrary).collect(), way: proposal };
                let (s, _) =
                    stepper.situation(&row, proposal, rule.rule.disturbance).expect(source);
                let acts = round::random_acts(
                    &mut stepper,
                    (&row, &first.firsts),
                    (&s, rule),
                    &mut random,
                );
                for chosen in
                    acts.map(|acts| Move { acts, way: proposal }).into_iter().chain([arbitrary])
                {
                    taken.extend(
                        round::take(&mut stepper, &row, &first.firsts, rule, &chosen)
                            .expect(source),
                    );
                }
                if proposal > 200 && taken.len() >= expected.len() {
                    break;
                }
            }
            assert_eq!(taken, expected, "{source}, round {round}");
            let Some(next) = expected.iter().nth(random.below(expected.len().max(1))) else {
                break;
            };
            row.clone_from(next);
        }
    }
}
