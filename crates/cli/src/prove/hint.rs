//! A hint as text and as JSON, for example `no counterexample found: n ≤ 4, with small numbers`.
//!
//! The search in small systems also bounds intermediate results, so it can miss a small state. No
//! line calls a formula true because of it.

use heardof_prove::condition::ConditionKind;
use serde_json::{Value, json};

/// A suggested lemma was tested in systems of up to this many processes.
pub(crate) const TESTED_PROCESSES: u32 = 3;
/// A longer formula is cut in the text. JSON has all of it.
const MAX_FORMULA_CHARS: usize = 1200;

/// What is known of an unknown condition.
pub(crate) struct Hint {
    pub goal: String,
    /// The goal is proved wherever one of these is false.
    pub open_case: Vec<String>,
    /// The search has found models of the hypotheses with this many processes, and no
    /// counterexample with as many or fewer. 0 if there is no such size.
    pub searched_up_to: u32,
    pub has_collections: bool,
    /// The hypotheses that it has used for the largest of these sizes.
    pub needs: Vec<String>,
    pub step: Step,
}

/// What the user can do.
pub(crate) enum Step {
    /// Another attempt has found a proof.
    Wait,
    /// There is a counterexample with this many processes.
    Refute(u32),
    /// The goal is proved from these lemmas.
    AddLemmas { round: String, lemmas: Vec<Lemma> },
    /// These lemmas, if any, were not shown to suffice.
    WriteLemma { round: String, lemmas: Vec<Lemma> },
    /// The summary of a loop or an operation allows a counterexample.
    StrengthenSummary,
    /// The condition is not about one round, so no lemma applies.
    Restate(ConditionKind),
}

pub(crate) struct Lemma {
    pub formula: String,
    /// From the hypotheses and the lemmas before it.
    pub is_proved: bool,
}

impl Hint {
    pub(crate) fn text(&self, condition: &str) -> String {
        let mut lines = vec![format!("{condition} is unknown")];
        lines.push(format!("open goal: {}", shortened(&self.goal)));
        for (k, premise) in self.open_case.iter().enumerate() {
            let head = if k == 0 { "proved except where" } else { "  and" };
            lines.push(format!("{head}: {}", shortened(premise)));
        }

        let collections = if self.has_collections { " and short collections" } else { "" };
        lines.push(match self.searched_up_to {
            0 => "small systems: the search covered none, so the goal may be false".into(),
            n => format!("no counterexample found: n ≤ {n}, with small numbers{collections}"),
        });
        if !self.needs.is_empty() {
            lines.push(format!("that search used: {}", self.needs.join(", ")));
        }

        lines.push(format!("what to do: {}", self.advice()));
        for Lemma { formula, is_proved } in self.lemmas() {
            let evidence = match is_proved {
                true => "valid for every n".into(),
                false => format!("not proved; no counterexample found for n ≤ {TESTED_PROCESSES}"),
            };
            lines.push(format!("  - {}\n      ({evidence})", shortened(formula)));
        }
        lines.join("\n  ") + "\n"
    }

    /// The field `hint` of a condition in `--json`.
    pub(crate) fn json(&self) -> Value {
        let lemma = |lemma: &Lemma| json!({ "formula": lemma.formula, "valid": lemma.is_proved });
        json!({
            "goal": self.goal,
            "open_case": self.open_case,
            "true_up_to": self.searched_up_to,
            "follows_from": self.needs,
            "what_to_do": self.advice(),
            "lemmas": self.lemmas().iter().map(lemma).collect::<Value>(),
        })
    }

    fn lemmas(&self) -> &[Lemma] {
        match &self.step {
            Step::AddLemmas { lemmas, .. } | Step::WriteLemma { lemmas, .. } => lemmas,
            _ => &[],
        }
    }

    fn advice(&self) -> String {
        match &self.step {
            Step::Wait => "raise --timeout: another attempt has found a proof".into(),
            Step::Refute(n) => format!(
                "no lemma helps, because the formulas have a counterexample with n = {n}; if \
                 `check -n {n}` finds no violation, strengthen the invariants"
            ),
            Step::AddLemmas { round, .. } => format!(
                "add a `#[lemma(rounds({round}))]` for each formula below, with `old[i].x` for \
                 x(i) and `new[i].x` for x′(i); the goal is proved from them"
            ),
            Step::StrengthenSummary => "in the code that the table names, state with \
                `debug_assert!` what the open case needs; if `check` finds a violation, correct \
                that first"
                .into(),
            Step::WriteLemma { round, lemmas } if !lemmas.is_empty() => format!(
                "add a `#[lemma(rounds({round}))]` about the open case, or raise --timeout; these \
                 may help, but were not shown to suffice"
            ),
            Step::WriteLemma { round, .. } => format!(
                "add a `#[lemma(rounds({round}))]` that states, without a count, how the round \
                 changes the fields of the goal in the open case, or raise --timeout"
            ),
            Step::Restate(ConditionKind::Liveness) => {
                "add a `#[progress]` function for an intermediate step, or raise --timeout".into()
            }
            Step::Restate(ConditionKind::Property | ConditionKind::Defined) => {
                "state the goal as an `#[invariant]`, so that it is proved by induction over the \
                 rounds, or raise --timeout"
                    .into()
            }
            Step::Restate(_) => {
                "split the claim, state it without a count, or raise --timeout".into()
            }
        }
    }
}

fn shortened(formula: &str) -> String {
    match formula.char_indices().nth(MAX_FORMULA_CHARS) {
        Some((end, _)) => format!("{} .. (--json has the rest)", &formula[..end]),
        None => formula.into(),
    }
}
