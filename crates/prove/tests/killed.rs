//! A solver that has to be killed.

#[path = "../../logic/src/solver/impostor.rs"]
mod impostor;

use heardof_prove::condition::{Condition, ConditionKind, Problem};
use heardof_prove::prove::{Settings, Verdict, prove};
use heardof_prove::solver::Choice;
use impostor::{LISTEN, forget, impostor};
use std::time::Duration;

#[test]
#[ignore = "slow"]
fn a_solver_that_does_not_stop_costs_a_condition_and_not_the_run() {
    let cancels = format!(
        "echo '(error \"line 1 column 7: push canceled\")'; echo heardof-answered-1; {LISTEN}"
    );
    let mut terms = heardof_prove::term::Terms::new();
    let (n, one) = (terms.n(), terms.int(1));
    let goal = terms.lt(one, n);
    let condition = Condition {
        name: "c".into(),
        kind: ConditionKind::Property,
        hypotheses: vec![],
        goal,
        steps: vec![],
        missing: vec![],
    };
    let problem = Problem {
        terms,
        conditions: vec![condition],
        assumed: vec![],
        uncovered: vec![],
        ways: Default::default(),
    };
    for (name, then) in [("endless", LISTEN), ("cancels", &cancels)] {
        let choice = impostor(name, "Z3 version 4.13.0", then);
        let settings = Settings {
            solver: choice.clone(),
            seed: 0,
            timeout: Duration::from_millis(20),
            threads: 1,
        };
        let proofs = prove(&problem, &settings, &|_| {});
        forget(&choice);
        let proofs = proofs.expect("the run goes on");
        let Verdict::Unknown(why) = &proofs[0].verdict else {
            panic!("{name}: {:?}", proofs[0].verdict)
        };
        assert!(why.to_string().contains("has been killed"), "{name}: {why}");
    }
}
