//! Several problems at once: each ends in its turn, with an answer for each of its conditions.

use heardof_algorithms::{FloodMin, OneThirdRule};
use heardof_core::{Described, Machine, Native};
use heardof_prove::condition::Problem;
use heardof_prove::lower::lower;
use heardof_prove::prove::{Settings, Shortcuts, Verdict, prove_each};
use heardof_prove::solver::{Choice, locate};
use heardof_test_support::not_tested;
use std::sync::Mutex;
use std::time::Duration;

fn problem<P: Described>(only: &str) -> Problem {
    let mut problem =
        lower(Native::<P>::new().expect("it has a text").algorithm(), Duration::MAX).problem;
    problem.conditions.retain(|c| c.name.starts_with(only));
    problem
}

#[test]
fn problems_end_in_their_order_with_all_answers() {
    if let Err(error) = locate(&Choice::Z3) {
        return not_tested(error);
    }
    let problems = [
        problem::<OneThirdRule<u64>>("initial"),
        problem::<OneThirdRule<u64>>("no such"),
        problem::<FloodMin<u64>>("initial"),
    ];
    assert!(
        problems[0].conditions.len() > 1 && problems[2].conditions.len() > 1,
        "nothing is tested"
    );
    for threads in [1, 3] {
        let settings =
            Settings { solver: Choice::Z3, seed: 0, timeout: Duration::from_secs(60), threads };
        let (told, mut ended) = (Mutex::new(0), vec![]);
        let done = |_, _: &_| *told.lock().expect("nobody panics") += 1;
        prove_each(&problems, &settings, Shortcuts::default(), &done, &mut |which, proofs| {
            ended.push((which, proofs))
        })
        .expect("the solver answers");
        let mut wanted = 0;
        for (k, ((which, proofs), problem)) in ended.iter().zip(&problems).enumerate() {
            assert_eq!(*which, k);
            assert!(
                proofs
                    .iter()
                    .map(|proof| &proof.name)
                    .eq(problem.conditions.iter().map(|c| &c.name)),
                "problem {k}"
            );
            assert!(
                proofs.iter().all(|proof| matches!(proof.verdict, Verdict::Proved(_))),
                "problem {k}"
            );
            wanted += proofs.len();
        }
        assert_eq!(
            (ended.len(), told.into_inner().expect("nobody panics")),
            (problems.len(), wanted)
        );
    }
}

#[test]
fn a_solver_that_is_not_there_ends_the_run() {
    let settings = Settings {
        solver: Choice::At("/nowhere/z3".into()),
        seed: 0,
        timeout: Duration::from_secs(1),
        threads: 2,
    };
    let failed = prove_each(
        &[problem::<FloodMin<u64>>("initial")],
        &settings,
        Shortcuts::default(),
        &|_, _| (),
        &mut |_, _| panic!("nothing can end"),
    );
    assert!(failed.expect_err("there is no solver").to_string().contains("/nowhere/z3"));
}
