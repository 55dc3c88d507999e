//! The report of `prove` on a refuted condition: the counterexample, which part of the goal it
//! breaks, whether the program takes that step, whether runs of few processes show the same
//! violation, and advice for the author of the invariant.
//!
//! A counterexample to induction is a state that satisfies the invariants; whether a run reaches
//! it, the prover does not know. The checker knows for small n, and its answer distinguishes a
//! wrong algorithm from an invariant that is too weak. Only a claim that a run violates is called
//! refuted in the text; the others are not proved.

mod ranks;
mod steps;

use crate::check::for_proof::Violations;
use crate::check::watchdog::{Limits, default_memory_limit};
use crate::registry::Entry;
use crate::show::program;
use crate::stage::{stage, times};
use heardof_check::cuts::Cuts;
use heardof_check::limits::Cause;
use heardof_check::run::search::Origin;
use heardof_check::scope::{Scope, describe};
use heardof_check::{
    Interrupt, Monitor, Options, Search, Violation, ViolationKind, assess, least_room, search,
};
use heardof_core::Sort;
use heardof_core::ir::calls::UNAFFECTED;
use heardof_core::ir::components::is_composed;
use heardof_core::ir::growth::{Growth, Place};
use heardof_core::ir::{ExprNode, SpecKind};
use heardof_core::machine::Machine;
use heardof_prove::condition::{Condition, ConditionKind, Problem};
use heardof_prove::effort::SLACK;
use heardof_prove::finite::Model;
use heardof_prove::name::Topic;
use heardof_prove::prove::{Proof, Verdict};
use heardof_prove::refutation::{self, Explanation, Replay};
use serde_json::{Value, json};
use std::time::Duration;
use steps::{broken_json, broken_step, told};

/// A refuted condition, explained.
#[derive(Clone)]
pub(crate) struct Refuted {
    name: String,
    /// The function of the specification that it is about, and what its author wrote above it.
    about: String,
    doc: String,
    explanation: Explanation,
    replay: Replay,
    /// A process overflows on a number that is forged or may grow fast.
    is_overflow: bool,
    /// What runs show; none where the counterexample is a first state already.
    runs: Option<Runs>,
    /// Whether a run violates the claim of the condition.
    has_run: bool,
    /// The program takes the step of the counterexample from an initial state.
    is_initial: bool,
    advice: String,
}

/// What the checker found.
#[derive(Clone, Default)]
struct Runs {
    /// The command that checks the algorithm, without bounds.
    command: String,
    /// Up to how many processes.
    upto: usize,
    /// The bounds within which it was exhaustive.
    scope: Vec<Scope>,
    /// What it left out within them.
    cuts: Cuts,
    /// A run for each violated claim, with the command that shows it.
    violated: Vec<(Violation, String)>,
    /// Why it did not look, or not further.
    obstacle: Option<String>,
}

/// Explains every refuted condition, and returns the violating runs, including the `known` ones.
/// `timeout` limits each explanation, each replay, and the runs of the checker.
pub(crate) fn refuted(
    entry: &Entry,
    problem: &Problem,
    proofs: &[Proof],
    known: &[(Violation, String)],
    timeout: Duration,
) -> (Vec<Refuted>, Option<Violations>) {
    let pairs = || {
        problem.conditions.iter().zip(proofs).filter_map(|(condition, proof)| {
            match &proof.verdict {
                Verdict::Refuted(model) => Some((condition, &**model)),
                _ => None,
            }
        })
    };
    let later: Vec<(&Condition, &Model)> =
        pairs().filter(|(c, _)| c.kind != ConditionKind::Initial).collect();
    // Where a summary is too weak, only a run can show that the claim is false.
    let unconfirmed = proofs.iter().any(Proof::has_weak_summary).then_some(USUAL_PROCESSES);
    let largest = later.iter().map(|(_, model)| model.n as usize).chain(unconfirmed).max();
    let live = later.iter().any(|(c, _)| c.kind == ConditionKind::Liveness);
    let limits =
        Limits { time: Some(timeout.saturating_mul(SLACK)), memory: default_memory_limit() };
    let command = format!("{} check {}", program(), entry.argument());
    let start = Runs { violated: known.to_vec(), command, ..Runs::default() };
    let runs = match largest {
        Some(largest) => {
            let _stage = stage(&entry.name, "searching for a violating run", timeout);
            limits.enforce(|interrupt| runs(start, &*entry.machine, largest, live, interrupt))
        }
        None => start,
    };

    let undefined: Vec<&Condition> =
        later.iter().map(|(c, _)| *c).filter(|c| c.kind == ConditionKind::Defined).collect();
    let explained = |(condition, model): (&Condition, _)| {
        let activity = format!("explaining the counterexample to {}", condition.name);
        // The explanation and the replay each have the timeout.
        let _stage = stage(&entry.name, &activity, times(timeout, 2));

        // An initial state is a run.
        let has_run =
            condition.kind == ConditionKind::Initial || runs.violate(condition, &undefined);
        Refuted { has_run, ..one(entry, problem, condition, model, Some(&runs), timeout) }
    };
    (pairs().map(explained).collect(), Violations::new(entry, runs.real().cloned().collect()))
}

/// Whether one of the runs violates the claim of `condition`.
pub(crate) fn is_violated(condition: &Condition, runs: &Violations) -> bool {
    Runs { violated: runs.found().to_vec(), ..Runs::default() }.violate(condition, &[])
}

fn one(
    entry: &Entry,
    problem: &Problem,
    condition: &Condition,
    model: &Model,
    runs: Option<&Runs>,
    timeout: Duration,
) -> Refuted {
    let algorithm = entry.machine.algorithm();
    let about = about(&condition.name);
    let explanation = refutation::explain(problem, algorithm, condition, model, timeout);
    let runs = runs.filter(|_| condition.kind != ConditionKind::Initial).cloned();
    let replay = refutation::replay(problem, &*entry.machine, condition, model, timeout);
    let is_initial = replay == Replay::Same
        && matches!(condition.kind, ConditionKind::Inductive | ConditionKind::Property)
        && refutation::starts_initially(problem, &*entry.machine, condition, model);
    Refuted {
        name: condition.name.clone(),
        doc: algorithm.spec(&about).map_or(String::new(), |spec| spec.doc.replace('\n', " ")),
        replay,
        is_initial,
        is_overflow: refutation::is_forged_overflow(problem, condition, model),
        has_run: false,
        advice: advice(entry, problem, condition, &about, &explanation, runs.as_ref(), is_initial),
        about,
        explanation,
        runs,
    }
}

/// What to do about a calculation that may grow fast.
pub(crate) const GROWTH_ADVICE: &str = "this number of 64 bits may grow fast enough to overflow: bound it \
                                 with `min` where it is stored, or by a guard or an invariant here, \
                                 or use saturating arithmetic (`saturating_add`, `saturating_mul`)";

/// Whether a condition demands a bound on such a calculation.
pub(crate) fn is_about_growth(entry: &Entry, condition: &str) -> bool {
    let Some((operation, line)) = Topic::of(condition).and_then(Topic::operation) else {
        return false;
    };
    let is_in_line = |place: &Place| place.line == line;
    ["add", "sub", "mul", "length"].contains(&operation)
        && Growth::of(&entry.program()).fast_places().iter().any(is_in_line)
}

/// `locked`, for `inductive/Exchange/locked.2`.
pub(crate) fn about(name: &str) -> String {
    Topic::of(name).map_or_else(|| name.into(), Topic::short)
}

/// Whether a component requires the condition of this name.
fn is_of_component(name: &str) -> bool {
    matches!(Topic::of(name), Some(Topic::Component { .. }))
}

/// The most successors at one size for which a larger one is still looked at, as large as the
/// counterexample and beyond: some tenths of a second. Figures, not a clock, so that the same is
/// said everywhere.
const ENOUGH: (u64, u64) = (100_000, 5_000);
/// Successors before a size is given up: the one after a small one may be enormous.
const MOST: u64 = 1_000_000;
/// The same where the state has collections, whose successors cost several times as much.
const MOST_WITH_COLLECTIONS: u64 = 50_000;
/// States of one first configuration before a size is given up.
const MOST_STATES: u64 = 200_000;
/// How many processes most counterexamples need.
const USUAL_PROCESSES: usize = 3;
/// The most processes.
const MOST_PROCESSES: usize = 7;
const DEFAULT_PHASES: Origin = Origin::Bounds { phases: None };
/// The budget for a search beyond the default phases.
const SEARCH_BUDGET: Duration = Duration::from_millis(500);

/// Runs with more and more processes, then with more phases.
fn runs(
    mut runs: Runs,
    machine: &dyn Machine,
    largest: usize,
    liveness: bool,
    interrupt: &Interrupt,
) -> Runs {
    let monitor = Monitor::default().interrupted_by(interrupt);
    let has_collections = has_collections(machine);
    let most = if has_collections { MOST_WITH_COLLECTIONS } else { MOST };
    for n in 1..=MOST_PROCESSES {
        let options = Options {
            n: Some(n..=n),
            liveness,
            limit_states: MOST_STATES,
            limit_asked: Some(most),
            ..Options::default()
        };
        let (report, incomplete, scope, cuts) = match assess(machine, &options, monitor) {
            Ok(assessment) => {
                (assessment.report, assessment.incomplete, assessment.scope, assessment.cuts)
            }
            // With so few processes the specification demands nothing.
            Err(heardof_check::CheckError::NoParameters { .. }) => continue,
            Err(error) => {
                runs.obstacle = Some(error.to_string());
                break;
            }
        };
        runs.add(report.violations, DEFAULT_PHASES);
        if incomplete.is_some() || report.figures.is_empty() {
            let by_limit = incomplete
                .filter(|incomplete| incomplete.cause != Cause::Budget)
                .map(|incomplete| incomplete.to_string());
            runs.obstacle = Some(by_limit.unwrap_or_else(|| format!("n = {n} takes too long")));
            break;
        }
        runs.upto = n;
        if !scope.is_empty() {
            runs.cuts.domains = cuts.domains;
        }
        runs.cuts.without_runs.extend(cuts.without_runs);
        runs.scope.extend(scope);
        let generated: u64 = report.figures.iter().map(|f| f.generated).sum();
        // The adversary's choices make each further process much more expensive.
        let is_known_wrong = has_collections
            && runs.find(|kind, _| kind == ViolationKind::Property).is_some()
            || machine.algorithm().adversary.is_some() && runs.real().next().is_some();
        if is_known_wrong || generated > if n < largest { ENOUGH.0 } else { ENOUGH.1 } {
            break;
        }
    }
    if runs.violated.is_empty()
        && runs.upto < largest
        && let Some((_, found)) = least_room(machine, runs.upto, monitor)
    {
        runs.add(found, DEFAULT_PHASES);
    }
    if runs.violated.is_empty() && runs.scope.iter().any(|scope| scope.phases.is_some()) {
        match search(
            machine,
            &Options { liveness, ..Options::default() },
            Search::new(SEARCH_BUDGET),
            monitor,
        ) {
            Ok(searched) => runs.add(searched.assessment.report.violations, searched.origin),
            Err(error) => runs.obstacle = Some(error.to_string()),
        }
    }
    runs
}

/// Whether the state has a sequence, a map or a set of records.
fn has_collections(machine: &dyn Machine) -> bool {
    let is_record =
        |element: &Sort| matches!(element, Sort::Tuple(_) | Sort::Struct(..) | Sort::Enum(..));
    machine.algorithm().state.any(&|sort| {
        matches!(sort, Sort::Map(..)) || matches!(sort, Sort::Set(element) if is_record(element))
    })
}

impl Runs {
    /// Notes what runs violate, each claim once.
    fn add(&mut self, violations: Vec<Violation>, origin: Origin) {
        for violation in violations {
            if self
                .find(|kind, name| kind == violation.kind && name == violation.property)
                .is_none()
            {
                let command = format!("{}{}", self.command, bounds(origin, violation.run.n));
                self.violated.push((violation, command));
            }
        }
    }
    /// The first of these that is violated: its name, and the command that shows the run.
    fn find(&self, wanted: impl Fn(ViolationKind, &str) -> bool) -> Option<(&str, &str)> {
        self.violated
            .iter()
            .find(|(violation, _)| wanted(violation.kind, &violation.property))
            .map(|(violation, command)| (violation.property.as_str(), command.as_str()))
    }
    /// The violations, without the assumptions that nothing satisfies.
    fn real(&self) -> impl Iterator<Item = &(Violation, String)> {
        self.violated.iter().filter(|(violation, _)| violation.kind != ViolationKind::Vacuous)
    }
    /// Whether a run violates the claim of `condition`. `undefined` are the conditions of all
    /// operations that may fail.
    fn violate(&self, condition: &Condition, undefined: &[&Condition]) -> bool {
        let about = about(&condition.name);
        let shows = |violation: &Violation| match (condition.kind, violation.kind) {
            (ConditionKind::Defined, ViolationKind::Stuck) => {
                match violation.explanation.split_once("(line ") {
                    Some((_, place)) => {
                        let line =
                            condition.topic().and_then(Topic::operation).map(|(_, line)| line);
                        place.split(',').next().and_then(|it| it.parse().ok()) == line
                    }
                    // An overflow has no line.
                    None => undefined.len() == 1,
                }
            }
            (_, ViolationKind::Stuck) => false,
            (ConditionKind::Liveness, ViolationKind::Liveness) if about == "ready" => {
                violation.blocked.is_some()
            }
            _ => violation.property == about,
        };
        self.real().any(|(violation, _)| shows(violation))
    }
    fn text(&self) -> String {
        let obstacle = self.obstacle.as_ref().map_or(String::new(), |why| format!(" ({why})"));
        // A smaller system may fail in a longer run.
        let one = |(Violation { kind, property, run, .. }, _): &(Violation, String)| match *kind {
            ViolationKind::Stuck => format!("an operation with n = {}", run.n),
            _ => format!("the {kind} `{property}` with n = {}", run.n),
        };
        let violated: Vec<String> = self.real().map(one).collect();
        match describe(&self.scope) {
            _ if !violated.is_empty() => format!("runs break {}{obstacle}", violated.join(", ")),
            Some(bounds) => {
                let bounds = self.cuts.after(bounds);
                format!("no run breaks a property or an invariant for {bounds}{obstacle}")
            }
            None => self.obstacle.clone().unwrap_or_else(|| "not checked".into()),
        }
    }
}

/// The arguments with which `check` shows a violation with `n` processes.
fn bounds(origin: Origin, n: usize) -> String {
    match origin {
        Origin::Bounds { phases: None } => format!(" -n {n}"),
        Origin::Bounds { phases: Some(phases) } => format!(" -n {n} --phases {phases}"),
        Origin::Safety { phases, has_one_value, .. } => {
            let values = if has_one_value { " --values 1" } else { "" };
            format!("{}{values} --no-liveness", bounds(Origin::Bounds { phases }, n))
        }
        _ => String::new(),
    }
}

/// What to do about it.
fn advice(
    entry: &Entry,
    problem: &Problem,
    condition: &Condition,
    about: &str,
    explanation: &Explanation,
    runs: Option<&Runs>,
    is_initial: bool,
) -> String {
    let command = |check: &str| format!("`{check}` shows the run");
    let found =
        |wanted: &dyn Fn(ViolationKind, &str) -> bool| runs.and_then(|runs| runs.find(wanted));
    if condition.kind == ConditionKind::Initial {
        return format!(
            "`{about}` does not hold at the start: weaken it so that initial states satisfy it, \
             or change `init`"
        );
    }
    if is_about_growth(entry, &condition.name) {
        return GROWTH_ADVICE.into();
    }
    if is_of_component(&condition.name) {
        return match about.rsplit('.').next() {
            Some("unstarted") => "let `init` leave the field of the component empty".into(),
            Some("input_stays") => "keep the input in a field that no `update` changes after the \
                                    start of the component"
                .into(),
            _ => format!(
                "the component requires `{about}`: give the outer algorithm an assumption or an \
                 invariant that implies it"
            ),
        };
    }
    let itself = found(&|kind, name| kind == ViolationKind::Property && name == about);
    if let Some((name, check)) = itself.or_else(|| {
        found(&|kind, _| kind == ViolationKind::Property || kind == ViolationKind::Stuck)
    }) {
        let what = if name == "stuck" {
            "gets stuck".into()
        } else {
            format!("breaks the property `{name}`")
        };
        return format!(
            "the algorithm or its specification is wrong: no invariant helps when a run {what}; {}",
            command(check)
        );
    }
    if let Some((_, check)) = found(&|kind, name| kind == ViolationKind::Invariant && name == about)
    {
        return format!(
            "`{about}` is not true of the algorithm: weaken it to what all runs satisfy, or \
             repair the algorithm; {}",
            command(check)
        );
    }
    let stall = found(&|kind, name| kind == ViolationKind::Liveness && name == about);
    if let Some(advice) = ranks::advice(condition, stall.map(|(_, check)| check)) {
        return advice;
    }
    if condition.kind == ConditionKind::Liveness
        && let Some((name, check)) =
            found(&|kind, _| kind == ViolationKind::Liveness || kind == ViolationKind::Vacuous)
    {
        return format!(
            "good phases do not lead to `{name}` in all runs: change the stage, the predicate or \
             the algorithm; {}",
            command(check)
        );
    }
    if condition.kind == ConditionKind::Liveness
        && about == "ready"
        && entry.machine.algorithm().spec(about).is_none()
    {
        return "a process waits for ever in this good round: make `ready` wait for less, or \
                promise more in the `#[liveness]` predicate"
            .into();
    }
    if matches!(condition.topic(), Some(Topic::Defined { operation: "pid", .. })) {
        return "`Pid::new` needs a number below n: test the number first, bound it by an \
                invariant, or write `successor(ctx.n())` for the next process of a ring"
            .into();
    }
    if let Some(round) = untranslated_round(entry, problem) {
        return format!(
            "the round `{round}` has no formula, so no invariant can be proved: rewrite the place \
             that is listed as not covered, or rely on `check`"
        );
    }
    if is_initial {
        return format!(
            "no invariant can exclude an initial state: repair the algorithm, weaken `{about}`, or \
             exclude this case with `#[initial]` or `#[safety]`"
        );
    }
    strengthening(entry, condition, about, explanation, runs)
}

/// A round that the prover cannot translate.
fn untranslated_round<'a>(entry: &'a Entry, problem: &Problem) -> Option<&'a str> {
    let mut rounds = entry.machine.algorithm().rounds.iter().map(|round| round.name.as_str());
    rounds.find(|round| problem.uncovered.iter().any(|gap| gap.name == format!("defined/{round}")))
}

/// An `#[initial]` function that restricts one of these fields.
fn initial_assumption<'a>(entry: &'a Entry, fields: &[String]) -> Option<&'a str> {
    let is_field =
        |node: &ExprNode| matches!(node, ExprNode::Field(_, name) if fields.contains(name));
    let restricting = entry.machine.algorithm().specs.iter().find(|spec| {
        spec.kind == SpecKind::Initial
            && spec.function.body.as_ref().is_ok_and(|body| body.any(&|e| is_field(&e.node)))
    });
    restricting.map(|spec| spec.name.as_str())
}

/// The advice where no run shows a mistake.
fn strengthening(
    entry: &Entry,
    condition: &Condition,
    about: &str,
    explanation: &Explanation,
    runs: Option<&Runs>,
) -> String {
    let mut stronger = stronger(explanation);
    let algorithm = entry.machine.algorithm();
    if is_composed(algorithm) && algorithm.adversary.is_some() {
        stronger.insert_str(0, "With late messages or restarts, no component has a contract. ");
    } else if is_composed(algorithm) {
        stronger.insert_str(0, "Of a component, the proof knows only the properties. ");
    }
    if let Some(name) = initial_assumption(entry, &explanation.unmentioned) {
        stronger += &format!(
            ". `{name}` is assumed of the initial states only: if it stays true, state it as an \
             invariant too"
        );
    }
    if has_collections(&*entry.machine)
        && runs.is_some_and(|runs| runs.scope.iter().any(|scope| scope.phases.is_some()))
    {
        let end = if stronger.ends_with('?') { "" } else { "." };
        let n = heardof_check::run::role_sizes(algorithm, entry.fixed()).contended().max(3);
        let size = if algorithm.is_object() { String::new() } else { format!("`-n {n}` and ") };
        stronger = format!(
            "{stronger}{end} The algorithm may also be wrong in a longer run: try `check` with \
             {size}more `--phases`"
        );
    }
    if matches!(condition.topic(), Some(Topic::Consecutive { .. })) {
        return format!(
            "two good phases in a row do not reach `{about}` from this state: if it takes more, \
             add a `#[rank({about})]` or one `#[progress]` stage for each; if no run reaches the \
             state, strengthen the invariants. {stronger}"
        );
    }
    match condition.kind {
        ConditionKind::Property => {
            format!(
                "the invariants do not imply `{about}`: strengthen them so that they exclude the \
                 state above. {stronger}"
            )
        }
        ConditionKind::Enforced => format!(
            "`ready` ends the round too early for `{about}`: make it block longer, or assume less"
        ),
        ConditionKind::Helper => {
            format!("`{about}` breaks its contract: change its body or the contract")
        }
        ConditionKind::Defined if is_about_renewal(entry, condition) => format!(
            "a request that equals the pending operation has an effect here, and so starts a \
             second call, which the properties of the order cannot see: read \
             `ctx.request()` only while no operation is pending. {stronger}"
        ),
        ConditionKind::Defined => format!(
            "strengthen the invariants so that they exclude the state above, or guard the \
             operation so that it is always defined. {stronger}"
        ),
        ConditionKind::Liveness => {
            format!(
                "the previous stage, the invariants and the predicate do not suffice for \
                 `{about}`: strengthen one. {stronger}"
            )
        }
        ConditionKind::Inductive | ConditionKind::Initial => format!(
            "this state satisfies the invariants, but no run is known to reach it: strengthen the \
             invariants so that they exclude it. {stronger}"
        ),
    }
}

/// Whether `about` names the prover's own assertion that a repeated request has no effect.
fn is_about_renewal(entry: &Entry, condition: &Condition) -> bool {
    let Some(("assert", line)) = condition.topic().and_then(Topic::operation) else { return false };

    let helper = entry.machine.algorithm().function(UNAFFECTED);
    let body = helper.and_then(|helper| helper.body.as_ref().ok());
    body.is_some_and(|body| body.any(&|e| e.at.line == line))
}

/// In which direction the invariants are too weak.
fn stronger(explanation: &Explanation) -> String {
    let quoted = |names: &[String]| {
        names.iter().map(|name| format!("`{name}`")).collect::<Vec<_>>().join(", ")
    };
    match (&explanation.invariants[..], &explanation.unmentioned[..], &explanation.unrelated[..]) {
        ([], ..) => "No invariant is assumed here: state one that all runs satisfy".into(),
        (_, [], [(a, b), ..]) => format!(
            "No invariant assumed here relates `{a}` and `{b}`: state which values occur together"
        ),
        (invariants, [], []) => {
            format!(
                "The invariants assumed ({}) admit this state: which of its values never occur \
                 together?",
                quoted(invariants)
            )
        }
        (_, fields, _) => format!(
            "No invariant assumed here mentions {}, on which the goal depends: add one that does",
            quoted(fields)
        ),
    }
}

impl Refuted {
    /// Explains another counterexample for the same algorithm, without running the checker again.
    pub(crate) fn another(
        &self,
        entry: &Entry,
        problem: &Problem,
        condition: &Condition,
        model: &Model,
        timeout: Duration,
    ) -> Refuted {
        let explained = one(entry, problem, condition, model, self.runs.as_ref(), timeout);
        Refuted { has_run: condition.kind == ConditionKind::Initial, ..explained }
    }

    /// For people.
    pub(crate) fn text(&self) -> String {
        let verdict = if self.has_run { "refuted" } else { "not proved" };
        let name = &self.name;
        format!(
            "{name} is {verdict}: its hypotheses hold here, its goal does not\n{}",
            self.details()
        )
    }

    /// The text without its first line.
    pub(crate) fn details(&self) -> String {
        let mut lines: Vec<String> = vec![];
        if !self.has_run && self.is_initial {
            lines.push("  this state is initial, so the first round can break the claim".into());
        } else if !self.has_run && !is_of_component(&self.name) {
            lines.push("  no run is known to reach this state, so the claim may be true".into());
        }
        let (plain, tables): (Vec<_>, Vec<_>) = self
            .explanation
            .constants
            .iter()
            .partition(|(name, _)| !self.explanation.tabulated.contains(name));
        lines.push(format!(
            "  {}",
            plain
                .iter()
                .map(|(name, value)| format!("{name} = {value}"))
                .collect::<Vec<_>>()
                .join(", ")
        ));
        lines.extend(tables.iter().map(|(name, value)| format!("  {name}: {value}")));
        lines.extend(match &self.explanation.story {
            Some(story) => told(story),
            None => broken_step(&self.explanation, &self.about, &self.doc),
        });
        lines.push(match &self.replay {
            Replay::Same if self.is_overflow => {
                "  replayed: the program overflows in this round".into()
            }
            Replay::Same => "  replayed: the program takes the same step".into(),
            Replay::Different(why) => format!(
                "  replayed: THE PROGRAM TAKES ANOTHER STEP, which is a bug in the prover: {why}"
            ),
            Replay::Not(why) => format!("  not replayed: {why}"),
        });
        lines.extend(self.runs.iter().map(|runs| format!("  checked: {}", runs.text())));
        lines.push(format!("  what to do: {}", self.advice));
        lines.join("\n") + "\n"
    }

    /// For programs.
    pub(crate) fn json(&self) -> Value {
        let [head, rows @ ..] = self.explanation.table.as_slice() else { return Value::Null };
        let row = |row: &Vec<String>| {
            Value::Object(head.iter().cloned().zip(row.iter().map(|cell| json!(cell))).collect())
        };
        let constants =
            self.explanation.constants.iter().map(|(name, value)| (name.clone(), json!(value)));
        let replay = match &self.replay {
            Replay::Same => json!({ "same": true }),
            Replay::Different(why) => json!({ "same": false, "why": why }),
            Replay::Not(why) => json!({ "same": null, "why": why }),
        };
        let runs = self.runs.as_ref().map(|runs| {
            let violated: Vec<Value> = runs.violated.iter().map(|(v, _)| json!({ "kind": v.kind.word(), "name": v.property, "n": v.run.n })).collect();
            json!({ "n": runs.upto, "bounds": crate::check::bounds::to_json(&runs.scope), "violated": violated, "obstacle": runs.obstacle })
        });
        json!({
            "about": self.about, "constants": Value::Object(constants.collect()), "processes": rows.iter().map(row).collect::<Vec<_>>(),
            "broken": self.explanation.broken.as_ref().map_or_else(|why| json!({ "unknown": why }), broken_json), "replay": replay,
            "checked": runs, "unmentioned": self.explanation.unmentioned, "unrelated": self.explanation.unrelated, "advice": self.advice,
            "has_run": self.has_run, "is_initial": self.is_initial, "story": self.explanation.story.as_ref().map(told),
        })
    }
    /// Whether a run violates the claim of the condition.
    pub(crate) fn has_run(&self) -> bool {
        self.has_run
    }
    /// The condition's name.
    pub(crate) fn name(&self) -> &str {
        &self.name
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use heardof_core::machine::Interpreted;
    use std::path::Path;

    fn outlasts() -> Interpreted {
        let path =
            Path::new(env!("CARGO_MANIFEST_DIR")).join("../../testdata/soundness/outlasts.rs");
        let problems = include_str!("../../language/src/problems.rs");
        let mut reading = heardof_reader::read(&path, &|path: &Path| std::fs::read(path), problems)
            .expect("the file is there");
        Interpreted::new(reading.algorithms.remove(0).algorithm)
    }

    #[test]
    fn what_is_violated_is_named_once() {
        let options = Options { n: Some(1..=1), ..Options::default() };
        let found =
            heardof_check::check(&outlasts(), &options, &|_| ()).expect("a report").violations;
        let mut runs = Runs::default();
        runs.add(found.clone(), DEFAULT_PHASES);
        runs.add(found, DEFAULT_PHASES);
        assert_eq!(
            runs.violated.iter().map(|(v, _)| (v.property.as_str(), v.run.n)).collect::<Vec<_>>(),
            [("stays", 1)]
        );
    }

    /// With three processes there are hundreds of first configurations, and hundreds of states from
    /// each.
    #[test]
    fn a_size_that_takes_long_is_given_up() {
        let runs = runs(Runs::default(), &outlasts(), 1, false, &Interrupt::new());
        assert_eq!((runs.upto, runs.obstacle.as_deref()), (2, Some("n = 3 takes too long")));
        assert_eq!(runs.find(|_, name| name == "stays"), Some(("stays", " -n 1")));
    }

    #[test]
    fn a_limit_ends_the_runs_and_is_named() {
        let interrupt = Interrupt::new();
        interrupt.raise(heardof_check::Limit::Memory);
        assert_eq!(
            runs(Runs::default(), &outlasts(), 3, false, &interrupt).text(),
            "the memory limit was reached at n = 1"
        );
    }
}
