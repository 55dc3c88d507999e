//! The prover against checker, interpreter and certificate checker.

use super::explored::{Broken, Explored};
use super::simulated::simulated;
use super::{Fault, Findings, Judge, Uses};
use crate::panics::guarded;
use heardof_certify::check_condition;
use heardof_core::ir::{Algorithm, SpecKind};
use heardof_core::machine::Interpreted;
use heardof_prove::certificate;
use heardof_prove::condition::{Condition, Problem, Uncovered};
use heardof_prove::crosscheck::{Options, cross_check};
use heardof_prove::lower::{Lowering, lower};
use heardof_prove::origin::Origin;
use heardof_prove::prove::{Proof, Settings, Shortcuts, Unknown, Verdict, prove, prove_each};
use heardof_prove::refutation::{Replay, replay};
use heardof_prove::term::Terms;
use heardof_prove::vacuity::{Consistency, consistency};
use heardof_prove::ways::Ways;
use std::collections::BTreeSet;
use std::time::Duration;

/// The executions in which formulas are evaluated.
const RUNS: usize = 8;

/// A text while it is judged.
type Judged<'a> = (&'a Algorithm, Explored, Findings);

impl Judge {
    /// The conditions of each text, and what the prover says of them. Where it fails, they are
    /// none.
    pub(super) fn problems(&self, all: &mut [Judged<'_>]) -> Vec<(Problem, Vec<Proof>)> {
        let mut problems = vec![];
        for (algorithm, _, findings) in all.iter_mut() {
            let lowering = guarded(|| lower(algorithm, Duration::MAX));
            lowering.iter().for_each(|lowering| cross_checked(algorithm, lowering, findings));
            problems.push(lowering.map(|lowering| lowering.problem).unwrap_or_else(|panic| {
                findings.faults.push(Fault::new("prove panics", panic));
                nothing()
            }));
        }
        let settings =
            Settings { solver: self.solver.clone(), seed: 0, timeout: self.timeout, threads: 1 };
        let together = guarded(|| {
            let mut proofs = vec![];
            prove_each(&problems, &settings, Shortcuts::default(), &|_, _| (), &mut |_, found| {
                proofs.push(found)
            })
            .map(|()| proofs)
        });
        if let Ok(Ok(proofs)) = together {
            // A thread that panics ends the answers early.
            if proofs.len() == problems.len() {
                return problems.into_iter().zip(proofs).collect();
            }
        }
        let alone = |(problem, (_, _, findings)): (Problem, &mut Judged<'_>)| {
            let fault = match guarded(|| prove(&problem, &settings, &|_| ())) {
                Ok(Ok(proofs)) => return (problem, proofs),
                Ok(Err(error)) => Fault::new("prove fails", error.to_string()),
                Err(panic) => Fault::new("prove panics", panic),
            };
            findings.faults.push(fault);
            (nothing(), vec![])
        };
        problems.into_iter().zip(all).map(alone).collect()
    }

    /// Compares what the prover says with everything else.
    pub(super) fn proved(
        &self,
        algorithm: &Algorithm,
        (problem, proofs): (&Problem, &[Proof]),
        explored: &Explored,
        findings: &mut Findings,
    ) {
        findings.figures.conditions += proofs.len();
        findings.figures.uncovered += usize::from(!problem.uncovered.is_empty());
        let violated: BTreeSet<_> = explored.broken.iter().map(|broken| &broken.name).collect();
        findings.figures.violated += violated.len();

        let machine = Interpreted::new(algorithm.clone());
        for (condition, proof) in problem.conditions.iter().zip(proofs) {
            for axiom in axioms(condition) {
                *findings.axioms.entry(axiom.into()).or_default() +=
                    Uses { conditions: 1, proved: is_proved(proof).into() };
            }
            match &proof.verdict {
                Verdict::Proved(_) => {
                    findings.figures.proved += 1;
                    self.certified(problem, condition, proof, findings);
                }
                Verdict::Refuted(model) => {
                    findings.figures.refuted += 1;
                    if condition.name.starts_with("loop/step") {
                        let kind = "an inferred loop invariant is not inductive";
                        findings.faults.push(Fault::new(kind, &condition.name));
                    }
                    match guarded(|| replay(problem, &machine, condition, model, Duration::MAX)) {
                        Ok(Replay::Same) => findings.figures.replayed += 1,
                        Ok(Replay::Not(_)) => {}
                        Ok(Replay::Different(how)) => {
                            findings.faults.push(Fault::new(
                                "a counterexample is no step",
                                format!("{}: {how}", condition.name),
                            ));
                        }
                        Err(panic) => findings.faults.push(Fault::new("replay panics", panic)),
                    }
                }
                Verdict::Unknown(_) => {}
            }
        }
        let mut found = Claims { algorithm, problem, proofs }.compare(explored);
        if !found.is_empty() {
            found = Claims { algorithm, problem, proofs: &self.not_vacuous(problem, proofs) }
                .compare(explored);
        }
        findings.figures.compared += proofs.iter().filter(|proof| is_proved(proof)).count();
        findings.faults.extend(found);
        let claims = Claims { algorithm, problem, proofs };
        if !proofs.is_empty() && claims.all(&["initial/", "inductive/", "lemma/", "defined/"]) {
            simulated(algorithm, &|name| claims.claims(name), findings);
        }
    }

    /// The same proofs, but for those from hypotheses that contradict each other: `prove` calls
    /// them vacuous, which takes time to find out.
    fn not_vacuous(&self, problem: &Problem, proofs: &[Proof]) -> Vec<Proof> {
        let settings =
            Settings { solver: self.solver.clone(), seed: 0, timeout: self.timeout, threads: 1 };
        let found = guarded(|| consistency(problem, &settings, &|_, _| ()));
        let Ok(Ok(found)) = found else { return proofs.to_vec() };
        let judged = |(proof, found): (&Proof, &Consistency)| match found {
            Consistency::Contradictory => Proof {
                verdict: Verdict::Unknown(Unknown::Stopped("vacuous".into())),
                ..proof.clone()
            },
            _ => proof.clone(),
        };
        proofs.iter().zip(&found).map(judged).collect()
    }

    fn certified(
        &self,
        problem: &Problem,
        condition: &Condition,
        proof: &Proof,
        findings: &mut Findings,
    ) {
        for (of, text) in proof.certificates(condition) {
            // What is proved round by round has a certificate for each round.
            let step = condition.steps.iter().find(|step| step.name == of).unwrap_or(condition);
            let asked = certificate::condition(&problem.terms, step);
            match check_condition(&text, &asked, &self.certifier) {
                Ok(_) => findings.figures.certificates += 1,
                // A solver that needs longer is no defect.
                Err(rejected) if rejected.why.contains("took longer") => {}
                Err(rejected) => findings
                    .faults
                    .push(Fault::new("a certificate is rejected", format!("{of}: {rejected}"))),
            }
        }
    }
}

/// Compares the formulas with the evaluator in both directions: they allow its steps, and no
/// others.
fn cross_checked(algorithm: &Algorithm, lowering: &Lowering, findings: &mut Findings) {
    match guarded(|| {
        cross_check(
            lowering,
            &Interpreted::new(algorithm.clone()),
            &Options::default().runs(RUNS).exact(),
        )
    }) {
        Ok(Ok(report)) => findings.figures.evaluated += report.comparisons(),
        Ok(Err(disagreement)) => findings
            .faults
            .push(Fault::new("a formula means something else", disagreement.to_string())),
        Err(panic) => findings.faults.push(Fault::new("an evaluation panics", panic)),
    }
}

/// The names of the axioms that a condition assumes, without the numbers of their instances.
fn axioms(condition: &Condition) -> BTreeSet<&str> {
    let names = condition.hypotheses.iter().filter_map(|hypothesis| match hypothesis.origin() {
        Origin::Axiom(name) => Some(name.trim_end_matches(|c: char| !c.is_alphabetic())),
        _ => None,
    });
    names.collect()
}

/// No conditions.
fn nothing() -> Problem {
    Problem {
        terms: Terms::new(),
        conditions: vec![],
        assumed: vec![],
        uncovered: vec![],
        ways: Ways::new(),
    }
}

/// What is proved, as claims about the text.
struct Claims<'a> {
    algorithm: &'a Algorithm,
    problem: &'a Problem,
    proofs: &'a [Proof],
}

impl Claims<'_> {
    /// Whether there are conditions of this name, with or without a number behind it, and all are
    /// proved.
    fn proved(&self, stem: &str) -> bool {
        let named = |proof: &&Proof| {
            proof
                .name
                .strip_prefix(stem)
                .is_some_and(|rest| rest.is_empty() || rest.starts_with(['.', '#']))
        };
        let mut those = self.proofs.iter().filter(named).peekable();
        those.peek().is_some() && those.all(is_proved)
    }
    /// Whether there is none that is not proved, or not covered, among those whose names begin so.
    fn all(&self, beginnings: &[&str]) -> bool {
        let begins = |name: &str| beginnings.iter().any(|beginning| name.starts_with(beginning));
        // The reason stands behind the name, which may be that of all such conditions.
        let gap = |gap: &Uncovered| gap.is_total() || begins(&format!("{}/", gap.name));
        self.proofs.iter().filter(|proof| begins(&proof.name)).all(is_proved)
            && !self.problem.uncovered.iter().any(gap)
    }
    /// Whether all proof obligations of a function are proved. If a process has no next state, any
    /// of its functions may be undefined, and so may a predicate that constrains its heard-of set.
    fn defined(&self, function: &str) -> bool {
        let limits = |kind: &SpecKind| matches!(kind, SpecKind::Safety | SpecKind::Liveness { .. });
        let claims = |name: &str| {
            self.algorithm.specs.iter().any(|spec| spec.name == name && !limits(&spec.kind))
        };
        let is_it = |part: &str| if function == "stuck" { !claims(part) } else { part == function };
        let about = |name: &str| {
            let owed = name.strip_prefix("defined/").and_then(|rest| rest.split(':').next());
            owed.and_then(|of| of.split('/').next_back()).is_some_and(is_it)
        };
        let gap = |gap: &Uncovered| gap.is_total() || about(&gap.name) || gap.name == function;
        self.proofs.iter().filter(|proof| about(&proof.name)).all(is_proved)
            && !self.problem.uncovered.iter().any(gap)
    }
    fn compare(&self, explored: &Explored) -> Vec<Fault> {
        // Runs end where something is not defined, and what is proved holds up to there. But a
        // rotation over too many processes gives one that does not exist, and the run goes on.
        let exist = self.all(&["defined/coordinator"])
            && self.proofs.iter().filter(|proof| proof.name.contains(":ring@")).all(is_proved);
        let mut faults = vec![];
        for Broken { name, stuck, how, condition, needs } in &explored.broken {
            let claimed = match condition {
                _ if *stuck => self.defined(name),
                Some(condition) => self.proved(condition),
                None => self.claims(name),
            };
            if claimed && self.all(needs) && self.all(&["lemma/"]) && exist {
                let kind =
                    if *stuck { "proved to be defined, and is stuck" } else { "proved, and false" };
                faults.push(Fault::new(kind, format!("`{name}`, {how}")));
            }
        }
        faults
    }
    /// Whether everything that is said of a claim is proved.
    fn claims(&self, name: &str) -> bool {
        let about = |condition: &str| {
            condition.split('/').any(|part| part.split(['.', '#']).next() == Some(name))
        };
        let mut those = self.proofs.iter().filter(|proof| about(&proof.name)).peekable();
        let ladder = self
            .proofs
            .iter()
            .any(|proof| proof.name.starts_with("liveness/") && about(&proof.name));
        // The reason stands behind the name.
        let gap = |gap: &Uncovered| gap.is_total() || about(&gap.name);
        those.peek().is_some()
            && those.all(is_proved)
            && !self.problem.uncovered.iter().any(gap)
            && (!ladder || self.all(&["liveness/"]))
    }
}

fn is_proved(proof: &Proof) -> bool {
    matches!(proof.verdict, Verdict::Proved(_))
}
