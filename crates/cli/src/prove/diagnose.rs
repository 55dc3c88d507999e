//! The next step for an unknown condition: which sizes were searched, which case of its goal is
//! open, and which lemmas complete its proof. A hint never changes a verdict.
//!
//! For example, a goal that a majority still has some property is proved from the lemma that no
//! process loses that property.

mod clause;
mod lemmas;
mod oracle;

use super::hint::{Hint, Lemma, Step, TESTED_PROCESSES};
use super::judgement::Judged;
use crate::args;
use crate::stage::{stage, times};
use clause::{Clause, implication};
use heardof_prove::condition::{Condition, Problem};
use heardof_prove::origin::Origin;
use heardof_prove::prove::{self, Proof, Settings, Unknown, Verdict};
use heardof_prove::term::Term;
use heardof_prove::{keys, limit};
use oracle::{Oracle, Search};
use std::convert::Infallible;
use std::time::Duration;

/// How many conditions of an algorithm get a hint. `--only` selects others.
const MAX_HINTS: usize = 4;
/// How many lemmas are shown that were not found to suffice.
const MAX_UNCERTAIN_LEMMAS: usize = 3;
/// The largest system that is examined.
const MAX_PROCESSES: u32 = 6;
/// The work for one question is a quarter of the timeout, within these bounds.
const MIN_QUESTION: Duration = Duration::from_millis(500);
const MAX_QUESTION: Duration = Duration::from_secs(2);
/// Each search ends after the work of this many questions.
const QUESTIONS_FOR_SIZES: u32 = 3;
const QUESTIONS_FOR_CASES: u32 = 4;
const QUESTIONS_FOR_LEMMAS: u32 = 6;
/// All searches for one hint. Each of the seven may end with one more question.
const QUESTIONS_FOR_HINT: u32 =
    QUESTIONS_FOR_SIZES + 2 * (1 + QUESTIONS_FOR_CASES + QUESTIONS_FOR_LEMMAS) + 7;

/// Adds hints to the first conditions that have neither a proof nor a counterexample.
pub(crate) fn add_hints(
    algorithm: &str,
    problem: &Problem,
    judged: &mut [Judged<'_>],
    args: &args::Prove,
    settings: &Settings,
) {
    let unknown = problem.conditions.iter().zip(judged).filter(|(_, judged)| is_open(judged));
    let unknown = Vec::from_iter(unknown.take(MAX_HINTS));
    if unknown.is_empty() || args.aids.no_hints {
        return;
    }

    let timeout = (settings.timeout / 4).clamp(MIN_QUESTION, MAX_QUESTION);
    let stage =
        stage(algorithm, "searching for hints", times(timeout * QUESTIONS_FOR_HINT, unknown.len()));
    let work = |(): &mut (), (condition, judged): (&Condition, &mut Judged<'_>)| {
        stage.detail(&condition.name);
        let settings = Settings { timeout, threads: 1, ..settings.clone() };
        let mut oracle = Oracle::new(problem, condition, settings);
        // Each search has its own deadline. These limits guard against huge formulas.
        let limits = prove::limits(timeout * 4 * QUESTIONS_FOR_LEMMAS, Duration::ZERO);
        judged.hint = limit::within(limits, || hint(&mut oracle, judged.proof)).ok();
        Ok::<_, Infallible>(())
    };
    let Ok(_) = heardof_parallel::map(settings.threads, unknown, || Ok(()), work);
}

/// Prints the hints, and says how to get the others.
pub(crate) fn print_hints(judged: &[Judged<'_>]) {
    let texts = judged.iter().filter_map(|j| Some(j.hint.as_ref()?.text(&j.proof.name)));
    let texts = Vec::from_iter(texts);
    texts.iter().for_each(|text| print!("\n{text}"));

    if let Some(next) = judged.iter().filter(|j| is_open(j)).nth(MAX_HINTS)
        && !texts.is_empty()
    {
        println!("\nhelp: for a hint on another condition, add `--only {}`", next.proof.name);
    }
}

/// A condition that lacks a hypothesis already names it.
fn is_open(judged: &Judged<'_>) -> bool {
    matches!(&judged.proof.verdict, Verdict::Unknown(why) if !matches!(why, Unknown::NotCovered { .. }))
        && !judged.proof.is_abandoned()
        && !judged.is_vacuous()
}

fn hint(oracle: &mut Oracle<'_>, proof: &Proof) -> Hint {
    let condition = oracle.condition;
    let mut formulas = Vec::from_iter(condition.hypotheses.iter().map(|h| h.formula));
    formulas.push(condition.goal);
    let mut hint = Hint {
        goal: oracle.terms.display(condition.goal),
        open_case: vec![],
        searched_up_to: 0,
        has_collections: keys::occur(&oracle.terms, &formulas),
        needs: vec![],
        step: Step::Wait,
    };

    oracle.allow(QUESTIONS_FOR_SIZES);
    for n in 1..=MAX_PROCESSES {
        match oracle.search(condition.goal, n) {
            Search::Excluded(core) => {
                let is_written = |origin: &Origin<'_>| {
                    !matches!(
                        origin,
                        Origin::Sort(_) | Origin::Order(_) | Origin::Axiom(_) | Origin::Frame(_)
                    )
                };
                let origins = core.into_iter().map(|h| h.origin()).filter(is_written);
                hint.needs = origins.map(|origin| origin.to_string()).collect();
                hint.searched_up_to = n;
            }
            Search::Empty => {}
            Search::Open
                if condition.missing.is_empty() && oracle.has_counterexample(condition.goal, n) =>
            {
                return Hint { step: Step::Refute(n), ..hint };
            }
            Search::Open => break,
        }
    }

    oracle.allow(1);
    if oracle.proves(&[], condition.goal) {
        return hint;
    }
    let goal = Clause::of(&mut oracle.terms, condition.goal);
    let cases = narrow(oracle, goal.clone());
    hint.open_case =
        cases.open.iter().flatten().map(|premise| oracle.terms.display(*premise)).collect();

    hint.step = match only_round(condition) {
        _ if proof.has_weak_summary() => Step::StrengthenSummary,
        Some(round) => suggest_lemmas(oracle, &goal, cases, round.into()),
        None => Step::Restate(condition.kind),
    };
    hint
}

/// The round of a condition that is about a single step.
fn only_round(condition: &Condition) -> Option<&str> {
    let mut rounds = condition.hypotheses.iter().filter_map(|h| match h.origin() {
        Origin::Round(name) => Some(name),
        _ => None,
    });
    rounds.next().filter(|_| rounds.next().is_none())
}

/// A goal, split into cases.
struct Cases {
    proved: Vec<Term>,
    /// The premises of the remaining case, unless that is proved as well.
    open: Option<Vec<Term>>,
}

/// Splits off the cases that are proved.
fn narrow(oracle: &mut Oracle<'_>, mut open: Clause) -> Cases {
    let mut premises = vec![];
    let mut proved = vec![];
    let hypotheses = Vec::from_iter(oracle.condition.hypotheses.iter().map(|h| h.formula));
    oracle.allow(QUESTIONS_FOR_CASES);
    for easy in open.easy_cases(&mut oracle.terms, &hypotheses) {
        let premise = oracle.terms.not(easy);
        let is_implied = |side| {
            let claim = implication(&mut oracle.terms, &premises, side);
            matches!(oracle.search(claim, TESTED_PROCESSES), Search::Excluded(_))
        };
        // Such a split would leave one of its cases empty.
        if [easy, premise].into_iter().any(is_implied) {
            continue;
        }

        let case = open.assuming(&mut oracle.terms, easy).formula(&mut oracle.terms);
        if oracle.proves(&[], case) {
            open = open.assuming(&mut oracle.terms, premise);
            premises.push(premise);
            proved.push(case);
        }
    }

    oracle.allow(1);
    let rest = open.formula(&mut oracle.terms);
    if !premises.is_empty() && oracle.proves(&[], rest) {
        proved.push(rest);
        return Cases { proved, open: None };
    }
    Cases { proved, open: Some(premises) }
}

/// Few lemmas without a small counterexample, and from which the goal is proved if possible.
fn suggest_lemmas(oracle: &mut Oracle<'_>, goal: &Clause, cases: Cases, round: String) -> Step {
    oracle.allow(QUESTIONS_FOR_LEMMAS);
    let mut kept = cases.proved;
    if let Some(open) = &cases.open {
        kept.extend(lemmas::plausible(oracle, goal, open));
    }

    oracle.allow(QUESTIONS_FOR_LEMMAS);
    if !oracle.proves_goal(&kept) {
        let closest = &kept[kept.len().saturating_sub(MAX_UNCERTAIN_LEMMAS)..];
        return Step::WriteLemma { round, lemmas: judge_lemmas(oracle, closest) };
    }
    // The last candidates are closest to the goal, and so the least help.
    for k in (0..kept.len()).rev() {
        let others = [&kept[..k], &kept[k + 1..]].concat();
        if oracle.proves_goal(&others) {
            kept = others;
        }
    }

    if kept.is_empty() {
        Step::Wait
    } else {
        Step::AddLemmas { round, lemmas: judge_lemmas(oracle, &kept) }
    }
}

/// Tries to prove each lemma from the proved ones before it.
fn judge_lemmas(oracle: &mut Oracle<'_>, lemmas: &[Term]) -> Vec<Lemma> {
    oracle.allow(QUESTIONS_FOR_CASES);
    let mut proved = vec![];
    let lemma = |&formula: &Term| {
        let is_proved = oracle.proves(&proved, formula);
        proved.extend(is_proved.then_some(formula));
        Lemma { formula: oracle.terms.display(formula), is_proved }
    };
    lemmas.iter().map(lemma).collect()
}
