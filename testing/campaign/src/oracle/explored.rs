//! The checker against itself.

use super::{Fault, Findings};
use crate::panics::guarded;
use crate::reduced::is_one_failure;
use heardof_check::{CheckError, Options, Report, ViolationKind, check, induction};
use heardof_core::datum::Bounds;
use heardof_core::ir::{Algorithm, Expr, ExprNode, Speaks, SpecKind};
use heardof_core::machine::{Interpreted, Machine, Stuck};
use heardof_core::program::Program;
use std::collections::BTreeSet;

/// Successors to generate for one number of processes.
const LIMIT: u64 = 3_000;
/// What has this weight is not explored with one process more.
const HEAVY: u64 = 300;
/// Combinations of local states to look at for one number of processes.
const COMBINATIONS: f64 = 2_500.0;
/// With more states than this, a state with a map is not enumerated for one more process.
const MAX_UNCOUNTED_STATES: u64 = 16;

/// What the interpreter says of a text that rustc would refuse, and that can be read all the same.
const ILL_TYPED: &str = "a value of the wrong sort";

/// Something that explorations show to be false, or without a result.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(crate) struct Broken {
    /// The claim or the function.
    pub name: String,
    /// Whether it has no result, rather than being false.
    pub stuck: bool,
    /// In words, with the number of processes.
    pub how: String,
    /// The condition that says that it is not so; none: all that have to do with it together do.
    pub condition: Option<String>,
    /// What has to be proved for the state to be one that the claim covers: conditions whose names
    /// begin so.
    pub needs: &'static [&'static str],
}

/// Of any state that can be reached.
const REACHED: &[&str] = &["initial/", "inductive/", "lemma/"];
/// Of a first state.
const FIRST: &[&str] = &["initial/"];

/// What explorations show.
#[derive(Default, Debug)]
pub(crate) struct Explored {
    /// Violations, and functions without a result.
    pub broken: BTreeSet<Broken>,
}

/// That no count passes 2^64 is an assumption of proofs; these numbers are near enough.
const LARGE: u64 = 1 << 32;

/// Whether a text has numbers with which counts may pass 2^64.
pub(crate) fn is_large(algorithm: &Algorithm) -> bool {
    let large = |e: &Expr| matches!(e.node, ExprNode::Nat(k) if k >= LARGE);
    algorithm.all_functions().any(|f| f.body.as_ref().is_ok_and(|body| body.any(&large)))
}

fn is_invariant(algorithm: &Algorithm, name: &str) -> bool {
    algorithm
        .specs
        .iter()
        .any(|spec| spec.name == name && matches!(spec.kind, SpecKind::Invariant(_)))
}

fn is_of_a_step(algorithm: &Algorithm, name: &str) -> bool {
    algorithm.specs.iter().any(|spec| spec.name == name && spec.speaks == Speaks::Step)
}

/// Explores with up to three processes, both ways.
pub(crate) fn explored(algorithm: &Algorithm, findings: &mut Findings) -> Explored {
    let machine = Interpreted::new(algorithm.clone());
    let program = match Program::new(algorithm) {
        Ok(program) => program,
        Err(error) => {
            findings
                .faults
                .push(Fault::new("a text that can be read does not run", error.to_string()));
            return Explored::default();
        }
    };
    let mut explored = Explored::default();
    for n in 1..=3 {
        let look = |reduce: bool| {
            let options = Options {
                n: Some(n..=n),
                reduce,
                limit_asked: Some(LIMIT),
                limit_states: LIMIT,
                ..Options::default()
            };
            guarded(|| check(&program, &options, &|_| {}))
        };
        let (reduced, whole) = match (look(true), look(false)) {
            (Ok(reduced), Ok(whole)) => (reduced, whole),
            (Err(panic), _) | (_, Err(panic)) => {
                findings.faults.push(Fault::new("check panics", panic));
                return explored;
            }
        };
        let (left, right) = (verdict(&reduced), verdict(&whole));
        if let (Some(left), Some(right)) = (&left, &right)
            && left != right
            && !is_one_failure(&reduced, &whole)
        {
            findings.faults.push(Fault::new(
                "reduction changes the verdict",
                format!("n = {n}: {left:?}, and without it {right:?}"),
            ));
        }
        for report in [&reduced, &whole] {
            explored.note(n, report, &machine, findings);
        }
        if left.is_none() || right.is_none() || whole.is_ok_and(|report| weight(&report) > HEAVY) {
            break;
        }
    }
    without_stages(algorithm, findings);
    (1..=2).take_while(|n| explored.induction(*n, algorithm, &machine, findings)).for_each(drop);
    if is_large(algorithm) {
        let overflow = Stuck::Overflow.to_string();
        explored.broken.retain(|broken| !broken.how.contains(&overflow));
    }
    explored
}

/// As many phases as the checker follows a run that does not terminate.
const MANY: usize = 20;

/// What terminates stage by stage terminates: the checker has to see that without being told the
/// stages.
fn without_stages(algorithm: &Algorithm, findings: &mut Findings) {
    let is = |wanted: fn(&SpecKind) -> bool| algorithm.specs.iter().any(|spec| wanted(&spec.kind));

    if !is(|kind| matches!(kind, SpecKind::Progress { .. }))
        || !is(|kind| *kind == SpecKind::Termination)
        || is(|kind| matches!(kind, SpecKind::Liveness { stage: Some(1..), .. }))
    {
        return;
    }
    let mut told_less = algorithm.clone();
    told_less.specs.retain(|spec| !matches!(spec.kind, SpecKind::Progress { .. }));
    for n in 1..=2 {
        let look = |algorithm: &Algorithm, phases: Option<usize>| {
            let options = Options {
                n: Some(n..=n),
                phases,
                limit_asked: Some(LIMIT),
                limit_states: LIMIT,
                ..Options::default()
            };
            guarded(|| check(&Interpreted::new(algorithm.clone()), &options, &|_| {}))
        };
        let (Ok(staged), Ok(bare)) = (look(algorithm, Some(MANY)), look(&told_less, None)) else {
            return;
        };
        if verdict(&staged) != Some(BTreeSet::new()) {
            return;
        }
        // That no phase can be good is said only where phases are not counted.
        let is_vacuous = |name: &String| {
            bare.iter()
                .flat_map(|report| &report.violations)
                .any(|v| v.kind == ViolationKind::Vacuous && v.property == *name)
        };
        let broken: BTreeSet<String> = verdict(&bare)
            .unwrap_or_default()
            .into_iter()
            .filter(|name| !is_vacuous(name))
            .collect();
        if !broken.is_empty() {
            let what = format!("n = {n}: {broken:?} only without the stages of progress");
            findings.faults.push(Fault::new("a termination is violated without its stages", what));
        }
    }
}

/// How much was explored, parameters counted twice: with one process more there are more of them,
/// too.
fn weight(report: &Report) -> u64 {
    report.figures.iter().map(|figures| figures.generated).sum::<u64>()
        * report.figures.len() as u64
}

/// What is violated, or why nothing is said; none where it would take too long.
fn verdict(result: &Result<Report, CheckError>) -> Option<BTreeSet<String>> {
    match result {
        Ok(report) if report.notes.iter().any(|note| note.starts_with("left out")) => None,
        Ok(report) => Some(report.violations.iter().map(|v| v.property.clone()).collect()),
        Err(CheckError::TooLarge { .. }) => None,
        // Which function is asked first depends on what is to be told apart.
        Err(CheckError::Stuck { .. }) => Some(["stuck".to_string()].into()),
        Err(error) => Some([error.to_string()].into()),
    }
}

impl Explored {
    fn note(
        &mut self,
        n: usize,
        result: &Result<Report, CheckError>,
        machine: &Interpreted,
        findings: &mut Findings,
    ) {
        match result {
            Ok(report) => {
                for violation in &report.violations {
                    if let Err(error) = violation.run.replay(machine) {
                        findings.faults.push(Fault::new(
                            "a run that is shown is none",
                            format!("n = {n}, `{}`: {error}", violation.property),
                        ));
                    }
                    if violation.kind != ViolationKind::Vacuous
                        && !violation.explanation.contains(ILL_TYPED)
                    {
                        let (name, stuck) =
                            (violation.property.clone(), violation.kind == ViolationKind::Stuck);
                        let needs = if violation.run.rounds.is_empty() { FIRST } else { REACHED };
                        self.broken.insert(Broken {
                            name,
                            stuck,
                            how: format!("n = {n}: {}", violation.explanation),
                            condition: None,
                            needs,
                        });
                    }
                }
            }
            Err(CheckError::Stuck { function, why }) => {
                let how = format!("n = {n}: `{function}` has no result: {why}");
                self.broken.insert(Broken {
                    name: function.clone(),
                    stuck: true,
                    how,
                    condition: None,
                    needs: REACHED,
                });
            }
            Err(error) if error.to_string().contains("defect") => {
                findings
                    .faults
                    .push(Fault::new("the checker reports a defect", format!("n = {n}: {error}")));
            }
            Err(_) => {}
        }
    }

    /// Looks at every state that satisfies the invariants; false where that is too much.
    fn induction(
        &mut self,
        n: usize,
        algorithm: &Algorithm,
        machine: &Interpreted,
        findings: &mut Findings,
    ) -> bool {
        let bounds = Bounds { n, values: 2, phases: 2, nat: n };
        let locals = algorithm.state.enumerate(&bounds).len()
            * algorithm.input.enumerate(&bounds).len().max(1);
        if (locals as f64).powi(n as i32) > COMBINATIONS {
            return false;
        }
        let options = Options { n: Some(n..=n), phases: Some(2), ..Options::default() };
        let report = match guarded(|| induction(machine, &options, &|_, _| {})) {
            Ok(Ok(report)) => report,
            // An invariant is also asked of states that do not satisfy the others.
            Ok(Err(CheckError::Stuck { function, .. })) if is_invariant(algorithm, &function) => {
                return true;
            }
            Ok(Err(CheckError::Stuck { function, why })) => {
                let how = format!(
                    "n = {n}, in a state that satisfies the invariants: `{function}` has no \
                     result: {why}"
                );
                // What speaks of a step is proved to be defined where the invariants hold after it
                // as well.
                let needs: &[&str] =
                    if is_of_a_step(algorithm, &function) { &["inductive/"] } else { &[] };
                self.broken.insert(Broken {
                    name: function,
                    stuck: true,
                    how,
                    condition: None,
                    needs,
                });
                return true;
            }
            Ok(Err(_)) => return false,
            Err(panic) => {
                findings.faults.push(Fault::new("check --induction panics", panic));
                return false;
            }
        };
        // States with a map are not counted in advance, so this size has to predict the next.
        let states: u64 = report.figures.iter().map(|figures| figures.states).sum();
        let has_room = locals > 0 || states <= MAX_UNCOUNTED_STATES;

        for violation in report.violations {
            if violation.explanation.contains(ILL_TYPED) {
                continue;
            }
            let (name, said) = (violation.property, violation.explanation);
            let between = |from: &str, to: &str| {
                said.split_once(from)
                    .and_then(|(_, rest)| rest.split_once(to))
                    .map(|(round, _)| round)
            };
            let condition = if let Some(round) = between("the invariants hold before ", ";") {
                Some(format!("inductive/{round}/{name}"))
            } else if let Some(round) = between("the invariants before ", " do not imply") {
                Some(format!("property/{round}/{name}"))
            } else if said.ends_with("does not hold at the start") {
                Some(format!("initial/{name}"))
            } else if said.ends_with("does not hold of the step") {
                let rounds = &machine.algorithm().rounds;
                let round = &rounds[violation.run.start().round % rounds.len()];
                violation.run.rounds.first().map(|_| format!("property/{}/{name}", round.name))
            } else {
                None
            };
            let stuck = name == "stuck";
            self.broken.insert(Broken {
                name,
                stuck,
                how: format!("n = {n}, in a state that satisfies the invariants: {said}"),
                condition,
                needs: &[],
            });
        }
        has_room
    }
}
