//! Proofs by ranks against the checker, and the checker against a plain search for fair loops.
//!
//! Example: `ranks --seed 7 --cases 1` calls [`compare`] on `source(7)`.

mod source;

pub use source::source;

use crate::fair_loops::plain;
use crate::features::Disagreement;
use crate::panics::guarded;
use crate::reading::read_without_problems;
use heardof_check::{Monitor, Options, Status, assess};
use heardof_core::{Interpreted, Machine};
use heardof_prove::crosscheck::{self, cross_check};
use heardof_prove::lower::{Revision, lower_machine};
use heardof_prove::prove::{Settings, Shortcuts, Verdict, prove_each};
use heardof_prove::requirement::{self, Outcome};
use std::time::Duration;

const GOAL: &str = "goal";
/// The size at which the checker and the plain search are compared.
const PLAIN_SIZE: usize = 2;
/// The other sizes at which a proved goal is checked.
const FURTHER_SIZES: [usize; 2] = [1, 3];
/// The most work for a condition. Nearly all take a few hundredths of a second, valid or not.
const TIMEOUT: Duration = Duration::from_secs(5);
/// The executions of the cross-check.
const EXECUTIONS: usize = 6;

/// What all tools agree on.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Agreement {
    /// The rank proves the goal, and the checker confirms it in fair runs.
    Proved,
    /// The goal holds with two processes, but the rank does not prove it.
    Holds,
    /// There is a fair loop, and no proof.
    Violated,
    /// There is no fair loop, and the checker has an objection to the assumptions.
    Undecided,
}

fn disagreement(kind: &'static str) -> impl Fn(String) -> Disagreement {
    move |details| Disagreement { kind, details }
}

/// Runs the three tools on a text of [`source`].
///
/// # Errors
/// The first difference, a panic of a tool, or why a tool refuses the text.
pub fn compare(text: &str, settings: &Settings) -> Result<Agreement, Disagreement> {
    let algorithm = read_without_problems(text).map_err(disagreement("the text is refused"))?;
    let machine = Interpreted::new(algorithm);
    let checked = |n| checked(&machine, n).map_err(disagreement("the check fails"));

    let status = checked(PLAIN_SIZE)?;
    let loops =
        guarded(|| plain(&machine, PLAIN_SIZE)).map_err(disagreement("the search fails"))?;
    let has_loop = loops.map(|loops| loops[GOAL]);
    if has_loop != Some(status == Status::Violated) {
        let details = format!("{status:?}, and a fair loop: {has_loop:?}");
        return Err(disagreement("the checker and the plain search differ")(details));
    }

    let is_proved = is_proved(&machine, settings).map_err(disagreement("the prover fails"))?;
    if is_proved {
        let refutes = |n| disagreement("the checker refutes a proved goal")(format!("n = {n}"));
        if status == Status::Violated {
            return Err(refutes(PLAIN_SIZE));
        }
        for n in FURTHER_SIZES {
            if checked(n)? == Status::Violated {
                return Err(refutes(n));
            }
        }
    }

    Ok(match status {
        Status::Violated => Agreement::Violated,
        Status::Holds if is_proved => Agreement::Proved,
        Status::Holds => Agreement::Holds,
        _ => Agreement::Undecided,
    })
}

/// The checker's verdict on the goal. Its counterexample has to replay.
fn checked(machine: &Interpreted, n: usize) -> Result<Status, String> {
    let options = Options { n: Some(n..=n), ..Options::default() };
    let assessment = guarded(|| assess(machine, &options, Monitor::default()))?;
    let assessment = assessment.map_err(|error| error.to_string())?;

    for violation in assessment.report.violations.iter().filter(|it| it.property == GOAL) {
        violation.run.replay(machine).map_err(|error| format!("no replay: {error}"))?;
    }
    let goal = assessment.requirements.into_iter().find(|it| it.name == GOAL);
    goal.map(|goal| goal.status).ok_or_else(|| "the goal has no verdict".into())
}

/// Whether the conditions alone prove the goal. Neither a witness nor a run may veto them here.
fn is_proved(machine: &dyn Machine, settings: &Settings) -> Result<bool, String> {
    let lowering = guarded(|| lower_machine(machine, Duration::MAX, Revision::Current))?;
    if let Some(gap) = lowering.problem.uncovered.first() {
        return Err(format!("not covered: {gap}"));
    }
    let executions = crosscheck::Options::default().runs(EXECUTIONS);
    guarded(|| cross_check(&lowering, machine, &executions))?.map_err(|it| it.to_string())?;

    let settings = &Settings { timeout: TIMEOUT, ..settings.clone() };
    let shortcuts = Shortcuts { stop_at_refutation: true, ..Shortcuts::default() };
    let (problems, mut proofs) = (std::slice::from_ref(&lowering.problem), vec![]);
    let mut ended = |_, found| proofs = found;
    guarded(|| prove_each(problems, settings, shortcuts, &|_, _| (), &mut ended))?
        .map_err(|error| error.to_string())?;

    let outcome = |name: &str| {
        let proof = proofs.iter().find(|proof| proof.name == name)?;
        matches!(proof.verdict, Verdict::Proved(_)).then_some(Outcome::Proved)
    };
    let mut verdicts = lowering.requirements.judge(&outcome).into_iter();
    Ok(verdicts.any(|(it, status)| it.name == GOAL && status == requirement::Status::Proved))
}
