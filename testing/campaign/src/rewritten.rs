//! Checks that rewrites keep the verdicts of the checker and of the prover.
//!
//! Consecutive seeds share a random algorithm, so its verdict is computed once. Each seed applies
//! one to three rewrites to it.

use crate::dice::Dice;
use crate::panics::guarded;
use crate::reading::read;
use crate::rewrite::{Rewrite, RewriteKind};
use crate::synthesize::{Profile, synthesize};
use crate::tree::{Kind, Source};
use heardof_check::{CheckError, Options, check};
use heardof_core::Program;
use heardof_core::ir::Algorithm;
use heardof_prove::lower::lower;
use heardof_prove::prove::{self, Settings, prove};
use heardof_prove::solver::{Choice, SolverError, locate};
use std::collections::{BTreeMap, BTreeSet};
use std::fmt;
use std::time::Duration;

/// How many consecutive seeds rewrite the same algorithm.
pub const SEEDS_PER_ALGORITHM: u64 = 10;
/// The checker looks at 1 to this many processes.
const MAX_PROCESSES: usize = 2;
/// Beyond this many successors the checker's verdict is inconclusive.
const MAX_SUCCESSORS: u64 = 3_000;
/// The prover's time limit for one condition.
const PROVER_TIMEOUT: Duration = Duration::from_millis(200);

/// A random algorithm and the rewrites of one seed.
#[derive(Clone, Debug)]
pub struct Trial {
    /// The algorithm before the rewrites.
    pub original: Source,
    rewrites: Vec<Rewrite>,
}

impl Trial {
    /// The trial of a seed.
    pub fn new(seed: u64) -> Trial {
        let (original, _) = synthesize(seed / SEEDS_PER_ALGORITHM, Profile::Checkable);
        let (mut source, mut rewrites, dice) = (original.clone(), vec![], &mut Dice::new(!seed));
        for _ in 0..*dice.one_of(&[1, 1, 2, 3]) {
            let (rewrite, rewritten) = Rewrite::random(&source, dice);
            rewrites.push(rewrite);
            source = rewritten;
        }
        Trial { original, rewrites }
    }

    /// The same rewrites of a reduced algorithm.
    #[must_use]
    pub fn of(&self, original: Source) -> Trial {
        Trial { original, rewrites: self.rewrites.clone() }
    }

    /// The kinds of its rewrites, in order.
    pub fn kinds(&self) -> Vec<RewriteKind> {
        self.rewrites.iter().map(Rewrite::kind).collect()
    }

    /// The algorithm after those rewrites whose target it has.
    pub fn rewritten(&self) -> Source {
        self.rewrites
            .iter()
            .fold(self.original.clone(), |source, rewrite| rewrite.apply(&source).unwrap_or(source))
    }
}

/// A tool whose verdict has to stay.
#[derive(Clone, Debug)]
pub enum Tool {
    /// `check`, on small systems.
    Checker,
    /// `prove`
    Prover(Settings),
}

/// What a tool says about an algorithm.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum Verdict {
    /// The reader or the evaluator refuses the source with this error.
    Refused(String),
    /// A tool panics or fails with this message.
    Crash(String),
    /// An answer for each number of processes (checker) or each claim (prover). Questions that
    /// exceeded a limit are left out.
    Answers(BTreeMap<String, Answer>),
}

/// A conclusive answer of a tool.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub enum Answer {
    /// Every claim holds, or the claim is proved.
    Holds,
    /// The checker violates these claims.
    Violated(BTreeSet<String>),
    /// The prover refutes a condition of the claim.
    Refuted,
    /// A function of the specification, or `init`, panics.
    Stuck,
    /// The tool does not cover the algorithm.
    NotCovered,
}

/// The kinds of defect.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub enum Change {
    /// Only the rewritten source is refused.
    Refused,
    /// A tool panics on one of the sources.
    Crash,
    /// The tool covers only one of the sources.
    Coverage,
    /// The answers differ.
    Answer,
}

impl fmt::Display for Change {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Change::Refused => "the rewritten source is refused",
            Change::Crash => "a tool crashes",
            Change::Coverage => "a rewrite changes what is covered",
            Change::Answer => "a rewrite changes the verdict",
        })
    }
}

impl Verdict {
    /// Compares this verdict with that of a rewritten source, and returns the number of answers
    /// that both have.
    ///
    /// # Errors
    /// The first difference, with its details.
    pub fn compare(&self, rewritten: &Verdict) -> Result<usize, (Change, String)> {
        match (self, rewritten) {
            (Verdict::Crash(message), _) | (_, Verdict::Crash(message)) => {
                Err((Change::Crash, message.clone()))
            }
            (Verdict::Refused(_), _) => Ok(0),
            (_, Verdict::Refused(error)) => Err((Change::Refused, error.clone())),
            (Verdict::Answers(before), Verdict::Answers(after)) => {
                let pairs: Vec<_> = before
                    .iter()
                    .filter_map(|(question, before)| Some((question, before, after.get(question)?)))
                    .collect();
                let Some((question, before, after)) =
                    pairs.iter().find(|(_, before, after)| before != after)
                else {
                    return Ok(pairs.len());
                };
                let change = if [before, after].contains(&&&Answer::NotCovered) {
                    Change::Coverage
                } else {
                    Change::Answer
                };
                Err((
                    change,
                    format!("{question}: {before:?} before the rewrite, {after:?} after it"),
                ))
            }
        }
    }
}

impl Tool {
    /// The prover with z3.
    ///
    /// # Errors
    /// If there is no solver.
    pub fn prover() -> Result<Tool, SolverError> {
        Ok(Tool::Prover(Settings {
            solver: locate(&Choice::Z3)?,
            seed: 0,
            timeout: PROVER_TIMEOUT,
            threads: 1,
        }))
    }

    /// The verdict on `source`, which is `original` or a rewrite of it. Claims and rounds have the
    /// names that they have in `original`.
    pub fn verdict(&self, source: &Source, original: &Source) -> Verdict {
        let original_name = |name: &str| {
            let is_it = |symbol: &_| {
                source[*symbol].name == name
                    && matches!(source[*symbol].kind, Kind::SpecFunction | Kind::Type)
            };
            original
                .all_symbols()
                .find(is_it)
                .map_or(name, |symbol| &original[symbol].name)
                .to_string()
        };
        let verdict = || match (read(&source.to_string()), self) {
            (Err(error), _) => Verdict::Refused(error),
            (Ok(algorithm), Tool::Checker) => checked(&algorithm, &original_name),
            (Ok(algorithm), Tool::Prover(settings)) => proved(&algorithm, settings, &original_name),
        };
        guarded(verdict).unwrap_or_else(Verdict::Crash)
    }

    /// Compares the verdicts before and after the rewrites, as [`Verdict::compare`] does.
    ///
    /// # Errors
    /// The first difference, with its details.
    pub fn compare(&self, trial: &Trial) -> Result<usize, (Change, String)> {
        self.verdict(&trial.original, &trial.original)
            .compare(&self.verdict(&trial.rewritten(), &trial.original))
    }
}

fn checked(algorithm: &Algorithm, original_name: &dyn Fn(&str) -> String) -> Verdict {
    let program = match Program::new(algorithm) {
        Ok(program) => program,
        Err(error) => return Verdict::Refused(error.to_string()),
    };
    let mut answers = BTreeMap::new();
    for n in 1..=MAX_PROCESSES {
        let limits = Options {
            limit_asked: Some(MAX_SUCCESSORS),
            limit_states: MAX_SUCCESSORS,
            ..Options::default()
        };
        let answer = match check(
            &program,
            &Options { n: Some(n..=n), phases: Some(2), ..limits },
            &|_| {},
        ) {
            Ok(report) if report.notes.iter().any(|note| note.starts_with("left out")) => break,
            Ok(report) if report.holds() => Answer::Holds,
            Ok(report) => Answer::Violated(
                report
                    .violations
                    .iter()
                    .map(|violation| original_name(&violation.property))
                    .collect(),
            ),
            Err(CheckError::TooLarge { .. }) => break,
            Err(CheckError::Stuck { .. }) => Answer::Stuck,
            Err(_) => Answer::NotCovered,
        };
        answers.insert(format!("n = {n}"), answer);
    }
    Verdict::Answers(answers)
}

fn proved(
    algorithm: &Algorithm,
    settings: &Settings,
    original_name: &dyn Fn(&str) -> String,
) -> Verdict {
    let problem = lower(algorithm, Duration::MAX).problem;
    // A function that is not covered may be missing from the hypotheses of other claims, so their
    // answers say little.
    if problem.uncovered.iter().any(|gap| !gap.name.starts_with("liveness/")) {
        return Verdict::Answers([("coverage".to_string(), Answer::NotCovered)].into());
    }
    let proofs = match prove(&problem, settings, &|_| ()) {
        Ok(proofs) => proofs,
        Err(error) => return Verdict::Crash(error.to_string()),
    };
    // A rewrite changes how a claim is split into conditions, and the names of the conditions that
    // rule out panics.
    let mut claims: BTreeMap<String, Vec<&prove::Verdict>> = BTreeMap::new();
    for proof in &proofs {
        let stem = if proof.name.starts_with("defined/") {
            "defined"
        } else {
            proof.name.split(['.', '#']).next().unwrap_or_default()
        };
        claims
            .entry(stem.split('/').map(original_name).collect::<Vec<_>>().join("/"))
            .or_default()
            .push(&proof.verdict);
    }
    let answer = |verdicts: &[&prove::Verdict]| {
        let is_refuted =
            verdicts.iter().any(|verdict| matches!(verdict, prove::Verdict::Refuted(_)));
        let is_proved = verdicts.iter().all(|verdict| matches!(verdict, prove::Verdict::Proved(_)));
        if is_refuted { Some(Answer::Refuted) } else { is_proved.then_some(Answer::Holds) }
    };
    let mut answers = BTreeMap::from([
        ("coverage".to_string(), Answer::Holds),
        ("defined".to_string(), Answer::Holds),
    ]);
    for (claim, verdicts) in claims {
        match answer(&verdicts) {
            Some(answer) => answers.insert(claim, answer),
            None => answers.remove(&claim),
        };
    }
    Verdict::Answers(answers)
}
