//! From the solver's answers to the verdict on an algorithm. Every "proved" of `prove` comes from
//! [`judge`].

use super::adversary::vacuity_timeout;
use super::assumptions::Assumptions;
use super::components::{Usage, Verdicts};
use super::execution::Execution;
use super::hint::Hint;
use super::second::{self, Opinion};
use super::witness;
use super::words::{means, word};
use crate::check::for_proof::Violations;
use crate::refuted::{self, Refuted};
use crate::registry::Entry;
use crate::stage::{stage, times};
use crate::{Failure, Verdict, args};
use heardof_check::Violation;
use heardof_prove::condition::Problem;
use heardof_prove::crosscheck::Report;
use heardof_prove::prove::{self, Proof, Settings};
use heardof_prove::requirement::{Outcome, Requirement, Requirements, Status};
use heardof_prove::vacuity::{self, Consistency};
use heardof_prove::witness::Witnesses;
use std::collections::BTreeMap;
use std::time::Duration;

/// The timeout of the test for vacuity if the proof has failed anyway.
const TIMEOUT_AFTER_FAILURE: Duration = Duration::from_millis(500);

/// What the prover found for one algorithm.
#[derive(Clone, Copy)]
pub(crate) struct Attempted<'a> {
    pub entry: &'a Entry,
    /// Its conditions, or those that `--only` selects.
    pub problem: &'a Problem,
    pub requirements: &'a Requirements,
    /// The cross-check that the formulas have passed.
    pub cross_check: &'a Report,
    /// In the order of the conditions.
    pub proofs: &'a [Proof],
    /// Whether each of them is from an earlier run.
    pub reused: &'a [bool],
    /// The violations that the checker has already found, each with its command.
    pub known_runs: &'a [(Violation, String)],
    /// The verdicts on its components.
    pub earlier: &'a Verdicts,
}

/// The verdicts on one algorithm.
pub(crate) struct Judgement<'a> {
    /// In the order of the conditions.
    pub conditions: Vec<Judged<'a>>,
    /// Every marked function, in the order of the specification.
    pub requirements: Vec<(&'a Requirement, Status)>,
    /// The runs that violate the specification.
    pub runs: Option<Violations>,
    /// The runs within the assumptions.
    pub witnesses: Option<Witnesses>,
    /// It is made if nothing else stands against the proof, or if a number may overflow.
    pub execution: Option<Execution>,
    pub assumptions: Assumptions,
    /// Whether the specification states anything about the algorithm's runs.
    pub has_claim: bool,
    pub cross_check: &'a Report,
    pub components: Vec<Usage>,
    pub verdict: Verdict,
}

/// Judges each condition, then each requirement, then the algorithm.
pub(crate) fn judge<'a>(
    attempted: Attempted<'a>,
    args: &args::Prove,
    settings: &Settings,
) -> Result<Judgement<'a>, Failure> {
    let Attempted {
        entry,
        problem,
        requirements,
        cross_check,
        proofs,
        reused,
        known_runs,
        earlier,
    } = attempted;
    let consistency = consistency(attempted, args, settings)?;
    let mut conditions: Vec<Judged<'_>> = proofs
        .iter()
        .zip(consistency)
        .zip(reused)
        .map(|((proof, c), is_reused)| Judged::new(proof, *is_reused, c, args.vacuity))
        .collect();
    if args.solver == args::SolverChoice::Both {
        conditions
            .iter_mut()
            .zip(opinions(attempted, settings)?)
            .for_each(|(judged, opinion)| judged.add_opinion(opinion));
    }

    let is_needed = args.only.is_none() && known_runs.is_empty();
    let execution = is_needed.then(|| execute(attempted, &conditions, settings)).flatten();
    let mut known_runs = known_runs.to_vec();
    known_runs.extend(execution.iter().flat_map(|execution| execution.runs(entry)));

    let (failed, runs) = refuted::refuted(entry, problem, proofs, &known_runs, settings.timeout);
    for refuted in failed {
        if let Some(judged) =
            conditions.iter_mut().find(|judged| judged.proof.name == refuted.name())
        {
            judged.refuted = Some(refuted);
        }
    }
    for (judged, condition) in conditions.iter_mut().zip(&problem.conditions) {
        let is_violated = |runs| refuted::is_violated(condition, runs);
        if judged.proof.has_weak_summary() && runs.as_ref().is_some_and(is_violated) {
            judged.verdict = Verdict::Violated;
            judged.word = "REFUTED";
            judged.means = "a run of the checker violates its claim".into();
        }
    }
    let outcomes: BTreeMap<&str, Outcome> =
        conditions.iter().map(|judged| (judged.proof.name.as_str(), judged.outcome())).collect();
    let has_claim = requirements.has_claim();
    let mut requirements = requirements.judge(&|name| outcomes.get(name).copied());
    earlier.withhold(entry, &mut requirements);
    execution.iter().for_each(|execution| execution.withhold(&mut requirements));
    let witnesses = withhold_unfounded(&mut requirements, entry, cross_check, settings.timeout);
    // With `--only` the verdict is about the selected conditions.
    let established =
        args.only.is_some() || requirements.iter().all(|(_, status)| status.is_settled());
    let complete =
        has_claim && established && problem.uncovered.is_empty() && cross_check.confirms_a_step();
    let verdict = conditions
        .iter()
        .fold(if complete { Verdict::Holds } else { Verdict::Undecided }, |all, judged| {
            all.and(judged.verdict)
        });
    // A run that violates a requirement decides, even if the condition at fault is unknown.
    let has_run = |(requirement, _): &(&Requirement, _)| {
        let mut found = runs.iter().flat_map(|runs| runs.found());
        found.any(|(violation, _)| violation.property == requirement.name)
    };
    let verdict =
        verdict.and(Verdict::of(args.only.is_some() || !requirements.iter().any(has_run)));
    let verdict = execution.iter().fold(verdict, |all, execution| all.and(execution.verdict()));
    Ok(Judgement {
        conditions,
        requirements,
        runs,
        witnesses,
        execution,
        assumptions: Assumptions::of(entry),
        has_claim,
        cross_check,
        components: earlier.usage(entry, problem),
        verdict,
    })
}

/// Executes the algorithm if its conditions are valid, or if a long run may show an overflow.
fn execute(
    Attempted { entry, problem, earlier, .. }: Attempted<'_>,
    conditions: &[Judged<'_>],
    settings: &Settings,
) -> Option<Execution> {
    let mut open = conditions.iter().filter(|judged| judged.verdict != Verdict::Holds).peekable();
    let is_complete = open.peek().is_none() && problem.uncovered.is_empty();
    let is_wanted = is_complete && earlier.are_components_proved(entry)
        || open.any(|judged| refuted::is_about_growth(entry, &judged.proof.name));
    is_wanted.then(|| Execution::of(entry, problem, settings.timeout))
}

/// What is known of the hypotheses of each condition. Those of a refuted or abandoned one are not
/// searched: its verdict stays.
fn consistency(
    Attempted { entry, problem, proofs, .. }: Attempted<'_>,
    args: &args::Prove,
    settings: &Settings,
) -> Result<Vec<Consistency>, Failure> {
    let matters = |proof: &Proof| {
        !proof.is_abandoned() && !matches!(proof.verdict, prove::Verdict::Refuted(_))
    };
    let conditions = problem
        .conditions
        .iter()
        .zip(proofs)
        .filter(|(_, proof)| matters(proof))
        .map(|(c, _)| c.clone())
        .collect();
    let mut settings = settings.clone();
    if !args.vacuity {
        settings.timeout = vacuity_timeout(entry, settings.timeout);
    }
    if !args.vacuity && !proofs.iter().all(|p| matches!(p.verdict, prove::Verdict::Proved(_))) {
        settings.timeout = settings.timeout.min(TIMEOUT_AFTER_FAILURE);
    }

    let found = test_vacuity(entry, &Problem { conditions, ..problem.clone() }, &settings)?;
    let mut found = found.into_iter();
    let of = |proof| {
        matters(proof)
            .then(|| found.next())
            .flatten()
            .unwrap_or_else(|| Consistency::Unknown("not searched".into()))
    };
    Ok(proofs.iter().map(of).collect())
}

/// What is known of the hypotheses of each condition, as a stage of the command.
pub(crate) fn test_vacuity(
    entry: &Entry,
    problem: &Problem,
    settings: &Settings,
) -> Result<Vec<Consistency>, Failure> {
    let work = vacuity::max_work(problem, settings);
    let stage = stage(&entry.name, "testing the hypotheses for vacuity", work);
    let progress = |k, total| stage.detail(&format!("{k} of {total}"));
    vacuity::consistency(problem, settings, &progress).map_err(|e| Failure::usage(e.to_string()))
}

/// Turns "proved" into "unknown" if valid conditions are no evidence: no step was cross-checked, or
/// a witness is missing. Witnesses are searched for only if something is proved.
pub(crate) fn withhold_unfounded(
    requirements: &mut [(&Requirement, Status)],
    entry: &Entry,
    cross_check: &Report,
    timeout: Duration,
) -> Option<Witnesses> {
    let statuses = requirements.iter_mut().map(|(_, status)| status);
    let mut proved = statuses.filter(|status| **status == Status::Proved).peekable();
    proved.peek()?;
    if !cross_check.confirms_a_step() {
        let reason = "no step of the algorithm was cross-checked";
        proved.for_each(|status| *status = Status::Unknown(reason.into()));
        return None;
    }

    let witnesses = witness::of_entry(entry, timeout);
    witnesses.withhold(requirements);
    Some(witnesses)
}

fn opinions(
    Attempted { entry, problem, proofs, .. }: Attempted<'_>,
    settings: &Settings,
) -> Result<Vec<Opinion>, Failure> {
    let count: usize = problem.conditions.iter().map(|c| c.steps.len().max(1)).sum();
    let work = times(settings.timeout.max(Duration::from_secs(1)), count);
    let stage = stage(&entry.name, &format!("confirming the proofs with {}", second::NAME), work);

    let total = proofs.len();
    second::opinions(problem, proofs, settings, &|k| stage.detail(&format!("{k} of {total}")))
}

/// The verdict on one condition.
pub(crate) struct Judged<'a> {
    pub proof: &'a Proof,
    pub verdict: Verdict,
    pub word: &'static str,
    /// By what means, or what is in the way.
    pub means: String,
    /// The counterexample.
    pub refuted: Option<Refuted>,
    /// Whether the report shows a step that breaks its property in place of the counterexample.
    pub is_superseded: bool,
    /// What a second solver says of the proof, when one was asked.
    pub second: Option<Opinion>,
    /// Whether an earlier run has found the proof.
    pub is_reused: bool,
    /// The next step, if it is unknown.
    pub hint: Option<Hint>,
}

impl<'a> Judged<'a> {
    /// With `needs_model`, hypotheses that were not shown to be satisfiable leave the condition
    /// undecided.
    fn new(
        proof: &'a Proof,
        is_reused: bool,
        consistency: Consistency,
        needs_model: bool,
    ) -> Judged<'a> {
        let own = match proof.verdict {
            prove::Verdict::Proved(_) => Verdict::Holds,
            prove::Verdict::Refuted(_) => Verdict::Violated,
            prove::Verdict::Unknown(_) => Verdict::Undecided,
        };
        let means = if is_reused { "an earlier run".into() } else { means(proof) };
        let (verdict, word, means) = match consistency {
            // A counterexample satisfies the hypotheses.
            _ if own == Verdict::Violated => (own, word(proof), means),
            Consistency::Contradictory => (
                Verdict::Violated,
                VACUOUS,
                "its hypotheses contradict each other, for every n".into(),
            ),
            Consistency::Unknown(why) if needs_model => (
                Verdict::Undecided,
                word(proof),
                format!("{means}; hypotheses not shown satisfiable: {why}"),
            ),
            Consistency::Unknown(_) | Consistency::Satisfied(_) => (own, word(proof), means),
        };
        Judged {
            proof,
            verdict,
            word,
            means,
            refuted: None,
            is_superseded: false,
            second: None,
            is_reused,
            hint: None,
        }
    }
    /// A proof that the second solver does not confirm is undecided.
    fn add_opinion(&mut self, opinion: Opinion) {
        if let Opinion::Doubted(why) = &opinion {
            self.verdict = self.verdict.and(Verdict::Undecided);
            self.word = if self.is_vacuous() { VACUOUS } else { UNCONFIRMED };
            self.means = format!("{}; {} does not confirm it: {why}", self.means, second::NAME);
        }
        self.second = Some(opinion);
    }
    fn outcome(&self) -> Outcome {
        match self.verdict {
            Verdict::Holds => Outcome::Proved,
            Verdict::Violated if self.is_vacuous() => Outcome::Vacuous,
            Verdict::Violated => Outcome::Refuted,
            Verdict::Undecided => Outcome::Unknown,
        }
    }
    /// Whether it was proved, and from hypotheses that are not known to contradict each other.
    pub(crate) fn is_proved(&self) -> bool {
        matches!(self.proof.verdict, prove::Verdict::Proved(_))
            && !self.is_vacuous()
            && self.word != UNCONFIRMED
    }
    /// Whether it has a counterexample, but no run is known that violates its claim.
    pub(crate) fn lacks_run(&self) -> bool {
        self.refuted.as_ref().is_some_and(|refuted| !refuted.has_run())
    }
    /// The verdict for people. [`Judged::word`] is that for programs.
    pub(crate) fn shown_word(&self) -> &'static str {
        if self.lacks_run() { NOT_PROVED } else { self.word }
    }
    pub(crate) fn is_vacuous(&self) -> bool {
        self.word == VACUOUS
    }
}

pub(crate) const NOT_PROVED: &str = "NOT PROVED";
const VACUOUS: &str = "VACUOUS";
const UNCONFIRMED: &str = "UNCONFIRMED";
