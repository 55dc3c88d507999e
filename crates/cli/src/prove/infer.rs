//! Inference for `prove`: runs the search, and the checker if the search fails, and reports both.
//!
//! The verdict comes from the ordinary proof of the algorithm with the inferred functions added. A
//! run of the checker can only lower it.

use super::components::contracts;
use super::judgement::Judgement;
use super::stored::Stored;
use super::{cross_check, write};
use crate::check::for_proof::Violations;
use crate::registry::{Entry, Registry};
use crate::show::{now, program};
use crate::stage::{stage, uninterrupted};
use crate::{Failure, Verdict, args};
use heardof_check::scope::counted;
use heardof_core::ir::{Algorithm, SpecKind};
use heardof_infer::source::{as_claims, joined, sent_fields};
use heardof_infer::{End, Found, Settings, find};
use heardof_prove::lower::NO_ORDER;
use heardof_prove::prove;
use heardof_prove::requirement::{Requirement, Status};
use heardof_prove::ways::Ways;
use serde_json::{Value, json};
use std::cell::RefCell;
use std::time::Duration;

/// The work for one condition during the search. Most conditions that are proved at all take a
/// fraction of this.
const CONDITION: Duration = Duration::from_secs(3);
/// The time for the checker beside a slow search, and after one that has failed.
const CHECKS: [Duration; 2] = [Duration::from_secs(3), Duration::from_secs(15)];
/// The search looks at its budget between its steps. This is the most work of the last one.
const LAST_STEP: Duration = Duration::from_secs(60);

/// The outcome of the inference for one algorithm.
pub(crate) struct Inferred {
    found: Found,
    /// The algorithm with the inferred functions, if there are some.
    extended: Option<Entry>,
    violations: Option<Violations>,
    storage: Storage,
    pub time: Duration,
}

/// Where the inferred functions are, or can be put.
enum Storage {
    /// In this file. If that is the source, it now has this algorithm.
    Written(String, Option<Box<Algorithm>>),
    /// `--write` had nothing to add to this file.
    Unchanged(String),
    /// `--write` would add them to the source, or else to this file beside it.
    Writable(Option<String>),
    PrintedOnly,
}

/// Infers invariants if the arguments ask for it, if the algorithm has none, or if it is an object.
/// The search takes at most half of the `remaining` time, and leaves the rest to the proof.
pub(crate) fn of(
    registry: &Registry,
    entry: &Entry,
    args: &args::Prove,
    prover: &prove::Settings,
    remaining: Option<Duration>,
) -> Result<Option<Inferred>, Failure> {
    let (start, algorithm) = (now(), entry.machine.algorithm());
    let has_invariants = algorithm.specs.iter().any(|it| matches!(it.kind, SpecKind::Invariant(_)));
    let is_default = !args.inference.no_infer
        && args.only.is_none()
        && (!has_invariants || algorithm.is_object());
    let file =
        (args.inference.write && !entry.is_component()).then(|| write::file(entry)).transpose()?;
    let is_asked = (args.inference.infer || args.inference.write) && !entry.is_component();
    if !(is_asked || is_default) {
        return Ok(None);
    }
    // The proof with inferred functions runs on the interpreter, so compiled code is compared with
    // the formulas here. A file may have a function that would keep the search from ending.
    let lowering = cross_check::lower(entry, args.timeout);
    // The search would translate the algorithm again, up to the same limit.
    let is_interrupted = lowering.problem.uncovered.iter().any(|gap| gap.is_interruption());
    // No invariant helps with the only property.
    let is_out_of_reach = lowering.problem.uncovered.iter().any(|gap| gap.reason == NO_ORDER)
        && algorithm.specs.iter().filter(|spec| spec.kind == SpecKind::Property).count() == 1;
    if is_interrupted
        || is_out_of_reach && !is_asked
        || !lowering.requirements.has_claim()
        || (entry.is_compiled || entry.file.is_some())
            && cross_check::of_entry(registry, entry, &lowering, args.timeout).is_err()
    {
        return Ok(None);
    }
    let prove::Settings { solver, seed, timeout, threads } = prover.clone();
    let budget = args.inference.budget.unwrap_or(timeout.saturating_mul(2));
    let budget = remaining.map_or(budget, |time| budget.min(time / 2));
    let work = budget.saturating_add(CHECKS[0] + CHECKS[1] + LAST_STEP);
    let stage = stage(&entry.name, "inferring invariants", work);
    let violations = RefCell::new(None);
    let progress = |news: String| stage.detail(&news);
    let interpreted = entry.extended(algorithm.clone());
    let check = |time: Duration| {
        let mut violations = violations.borrow_mut();
        *violations = violations
            .take()
            .or_else(|| Violations::search(&interpreted, time.min(budget), threads, stage.bar()));
        violations.is_some()
    };
    let settings = Settings { solver, seed, threads, condition: timeout.min(CONDITION), budget };
    let texts: Vec<&str> = entry.sources.iter().map(|(_, text)| text.as_str()).collect();
    let is_hopeless = || check(CHECKS[0]);
    let found = find(algorithm, &texts, &settings, &progress, &is_hopeless);
    if found.as_ref().is_ok_and(|found| !matches!(found.end, End::Complete | End::Unsupported(_))) {
        check(CHECKS[1]);
    }
    drop(stage);
    let (mut found, violations) =
        (found.map_err(|e| Failure::usage(e.to_string()))?, violations.into_inner());
    let command = format!("{} prove {}", program(), entry.argument());
    let sampled = found.runs.iter().map(|run| (run.clone(), command.clone())).collect();
    let violations = violations.or_else(|| Violations::new(&interpreted, sampled));

    // The invariants of a wrong algorithm only distract from its run.
    if violations.is_some() {
        found.functions.clear();
    }
    let writing = uninterrupted();
    let storage = store(registry, entry, file, &mut found)?;
    drop(writing);

    let extended = (!found.functions.is_empty()).then(|| entry.extended(found.algorithm.clone()));
    Ok(Some(Inferred { found, extended, violations, storage, time: start.elapsed() }))
}

/// Writes the functions if `--write` has named the `file` of the entry.
fn store(
    registry: &Registry,
    entry: &Entry,
    file: Option<&str>,
    found: &mut Found,
) -> Result<Storage, Failure> {
    let functions = source_of(&found.algorithm, &found.functions);
    let needs_fields = !sent_fields(entry.machine.algorithm(), &functions).is_empty();
    let is_general = entry.fixed().is_empty();
    let beside = Stored::of(entry)?.filter(|it| is_general && (needs_fields || !it.is_empty()));
    let name = |stored: &Stored| stored.path().display().to_string();

    Ok(match (file, beside) {
        (None, _) if write::file(entry).is_err() || !is_general => Storage::PrintedOnly,
        (None, beside) => Storage::Writable(beside.as_ref().map(name)),
        (Some(file), _) if functions.is_empty() => Storage::Unchanged(file.into()),
        (Some(_), Some(stored)) => {
            stored.append(&functions)?;
            Storage::Written(name(&stored), None)
        }
        (Some(file), None) => {
            let rewritten = write::add(registry, entry, &functions)?;
            found.algorithm = contracts(&rewritten)?;
            Storage::Written(file.into(), Some(Box::new(rewritten)))
        }
    })
}

/// The functions as they stand in the `#[spec]` block.
fn source_of(algorithm: &Algorithm, functions: &[heardof_infer::Function]) -> String {
    if algorithm.is_object() { as_claims(functions) } else { joined(functions) }
}

impl Inferred {
    /// What is to be proved in place of `original`.
    pub(crate) fn entry<'a>(&'a self, original: &'a Entry) -> &'a Entry {
        self.extended.as_ref().unwrap_or(original)
    }
    pub(crate) fn ways(&self) -> Ways {
        self.found.ways.clone()
    }
    pub(crate) fn is_complete(&self) -> bool {
        self.found.end == End::Complete
    }
    pub(crate) fn has_functions(&self) -> bool {
        self.extended.is_some()
    }
    /// The algorithm in the file, if the inferred functions were added to it.
    pub(crate) fn rewritten(&self) -> Option<&Algorithm> {
        if let Storage::Written(_, algorithm) = &self.storage { algorithm.as_deref() } else { None }
    }
    /// The source of the inferred functions, unless they are in a file.
    pub(crate) fn unwritten(&self) -> String {
        if let Storage::Written(..) = self.storage {
            String::new()
        } else {
            joined(&self.found.functions)
        }
    }
    /// The runs that the checker has found, each with its command.
    pub(crate) fn runs(&self) -> &[(heardof_check::Violation, String)] {
        self.violations.as_ref().map_or(&[], Violations::found)
    }
    pub(crate) fn violations(&self) -> Option<&Violations> {
        self.violations.as_ref()
    }
    /// The best verdict that the checker and the runs of the search leave possible.
    pub(crate) fn verdict(&self) -> Verdict {
        Verdict::of(self.violations.is_none() && !matches!(self.found.end, End::Violated(_)))
    }

    /// `4 inferred invariants and 1 lemma`
    fn amount(&self) -> String {
        let Found { functions, algorithm, .. } = &self.found;
        let count = |test: fn(&SpecKind) -> bool| {
            let specs = functions.iter().filter_map(|function| algorithm.spec(&function.name));
            specs.filter(|spec| test(&spec.kind)).count()
        };
        let amounts = [
            (count(|kind| matches!(kind, SpecKind::Invariant(_))), "invariant"),
            (count(|kind| matches!(kind, SpecKind::Lemma { .. })), "lemma"),
            (count(|kind| matches!(kind, SpecKind::Progress { .. })), "progress predicate"),
        ];

        let mut parts = vec![];
        for (amount, noun) in amounts.into_iter().filter(|(amount, _)| *amount > 0) {
            let adjective = if parts.is_empty() { "inferred " } else { "" };
            parts.push(counted(amount, &format!("{adjective}{noun}")));
        }
        parts.join(" and ")
    }
    /// What the last line of the proof ends with.
    pub(crate) fn summary(&self) -> String {
        if self.has_functions() { format!(", with {}", self.amount()) } else { String::new() }
    }

    /// The inferred functions below a heading, if there are some.
    pub(crate) fn functions_text(&self) -> String {
        if !self.has_functions() {
            return String::new();
        }
        let place = match &self.storage {
            Storage::Written(file, _) => format!(", written to {file}"),
            Storage::Writable(Some(file)) => format!(", which --write adds to {file}"),
            Storage::Unchanged(_) | Storage::Writable(None) => {
                ", which --write adds to the file".into()
            }
            Storage::PrintedOnly => ", for the `#[spec]` block".into(),
        };
        let source = source_of(&self.found.algorithm, &self.found.functions);
        let fields = sent_fields(&self.found.algorithm, &source);
        let notes =
            fields.iter().map(|field| format!("    // In the source they need `{field}`.\n"));
        format!("{}{place}:\n\n{}{source}", self.amount(), String::from_iter(notes))
    }

    /// Where the inferred functions are, or how to get them.
    pub(crate) fn next_step(&self) -> Option<String> {
        Some(match &self.storage {
            Storage::Unchanged(file) => format!("--write had nothing to add to {file}"),
            _ if !self.has_functions() => return None,
            Storage::Written(file, _) => format!("review the {}, written to {file}", self.amount()),
            Storage::Writable(beside) => {
                let file = beside.as_deref().unwrap_or("the file");
                format!("--write adds the {} to {file}", self.amount())
            }
            Storage::PrintedOnly => format!("copy the {} from the whole report", self.amount()),
        })
    }

    /// Whether an inferred function restricts the late messages of some round.
    pub(crate) fn reads_sent_fields(&self) -> bool {
        !sent_fields(&self.found.algorithm, &joined(&self.found.functions)).is_empty()
    }

    /// Says why the search has ended without a proof, and what may help.
    pub(crate) fn end_text(&self, verdict: Verdict) -> String {
        if verdict == Verdict::Holds || self.violations.is_some() {
            return String::new();
        }

        let list = |names: &[String]| {
            Vec::from_iter(names.iter().map(|name| format!("`{name}`"))).join(", ")
        };
        let lacking = |names: &[String]| match self.has_functions() {
            true => format!("no sufficient invariants were inferred for {}", list(names)),
            false => format!("no invariants were inferred for {}", list(names)),
        };
        let keep = match self.storage {
            Storage::Writable(_) if self.has_functions() => "keep the inferred ones with --write, ",
            _ => "",
        };
        let help = format!(
            "{keep}write an invariant that excludes the counterexample to induction, and let \
             --infer complete the proof"
        );
        match &self.found.end {
            End::Lacking(names) if self.found.left.searched == 0 => format!(
                "{}: even the smallest system is too large for the search\nhelp: write the \
                 invariants, or give the messages and the state fewer parts\n",
                lacking(names)
            ),
            End::Lacking(names) => format!("{}\nhelp: {help}\n", lacking(names)),
            End::OutOfTime(names) => {
                format!("{} in time\nhelp: raise --budget, or {help}\n", lacking(names))
            }
            _ => String::new(),
        }
    }

    /// The same, and the invariants that the prover has failed on.
    pub(crate) fn failure_text(&self, verdict: Verdict) -> String {
        let mut text = self.end_text(verdict);
        if verdict != Verdict::Holds
            && self.violations.is_none()
            && !self.found.conjectured.is_empty()
        {
            let (largest, source) = (
                self.found.left.searched,
                source_of(&self.found.algorithm, &self.found.conjectured),
            );
            text += &format!(
                "these invariants suffice in small systems of up to {largest} processes, but are \
                 NOT PROVED; a lemma may help:\n\n{source}\n"
            );
        }
        text
    }

    /// Adds its fields to the object of the algorithm in `--json`.
    pub(crate) fn add_json(&self, result: &mut Value, entry: &Entry, judgement: &Judgement<'_>) {
        let Found { functions, conjectured, left, end, .. } = &self.found;
        let function = |function: &heardof_infer::Function| json!({ "name": function.name, "source": function.source });
        let property = |(requirement, status): &(&Requirement, Status)| {
            let is_open = |name: &&String| {
                judgement
                    .conditions
                    .iter()
                    .any(|judged| judged.proof.name == **name && !judged.is_proved())
            };
            let open: Vec<&str> =
                requirement.conditions.iter().filter(is_open).map(String::as_str).collect();
            let missing =
                if open.is_empty() { status.reason().into_iter().collect() } else { open };
            json!({ "property": requirement.name, "verdict": if status.is_established() { "proved" } else { "unproved" }, "missing": missing })
        };
        let properties = judgement
            .requirements
            .iter()
            .filter(|(requirement, _)| requirement.kind == SpecKind::Property);
        let end = match end {
            End::Complete => "complete",
            End::OutOfTime(_) => "budget",
            End::Unsupported(_) => "unsupported",
            End::Violated(_) => "violated",
            _ => "no clauses",
        };
        let fields = [
            ("inference", json!(end)),
            ("invariants", functions.iter().map(function).collect()),
            ("conjectured", conjectured.iter().map(function).collect()),
            (
                "violations",
                self.violations.as_ref().map_or(json!([]), |violations| violations.json(entry)),
            ),
            ("properties", properties.map(property).collect()),
            ("candidates", json!(left.drawn)),
            ("reachable", json!(left.drawn)),
            ("states", json!(left.states)),
            ("inductive", json!(left.inductive)),
            ("needed", json!(functions.len())),
            // Scripts may still read these two.
            ("deleted", json!([])),
            ("templates", json!([])),
        ];
        fields.into_iter().for_each(|(field, value)| result[field] = value);
    }
}
