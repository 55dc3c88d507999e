//! What `simulate` needs to know of an algorithm: how its runs are described, and whether they have
//! tested anything.
//!
//! Example: if Raft never reads a request, its log stays empty. No run fails then, but the verdict
//! is `UNDECIDED`.

use super::{lies, progress};
use crate::registry::Entry;
use crate::show::grouped;
use crate::{Failure, Verdict};
use heardof_core::ir::adversary::{about_histories, lacks_choices};
use heardof_core::ir::lifetime::Lifetime;
use heardof_core::ir::{SpecKind, SpecText};
use heardof_drivers::typed::{Campaign, Fixed, Typed};
use heardof_node::faulty::Lie;
use heardof_node::operations::served_object;
use heardof_sim::campaign::DEFAULT_ROUNDS;
use heardof_sim::run::MAX_PROGRESS_MEMBERS;
use heardof_sim::{Condition, Coverage, FaultKind, LogOutput, Plan, Tally};
use serde_json::{Value, json};
use std::fmt;

/// Runs are evidence only if at least one in so many process-rounds was within the assumptions.
const MAX_ROUNDS_PER_JUDGED: u64 = 20;

/// What runs may inject.
#[derive(Default)]
pub(crate) struct Allowed {
    pub faults: Vec<FaultKind>,
    pub lies: Vec<Lie>,
    pub conditions: Vec<Condition>,
}

/// An algorithm under simulation.
pub(crate) struct Subject<'a> {
    pub entry: &'a Entry,
    pub lifetime: Lifetime,
    /// The length of its first instance, if it is long-lived.
    rounds: usize,
    /// The lies that its runs may have.
    pub lies: Vec<Lie>,
    /// The algorithm with the length that `--rounds` gives, and what `--faults` allows.
    adjusted: Box<dyn Typed>,
    reads_requests: bool,
    /// Whether it has a property, or else an invariant, which then takes its place.
    has_properties: bool,
    has_termination: bool,
    /// Whether the survivors have to decide.
    promises_outputs: bool,
    /// Whether `#[progress]` bounds the good phases until termination.
    has_bound: bool,
    /// The claims that a simulation cannot refute: `#[sometimes]` functions, and a termination
    /// property that has no bound.
    left_to_check: Vec<String>,
}

/// What some runs have found, and how much they have tested.
#[derive(Clone, Default)]
pub(crate) struct Runs {
    pub tally: Tally,
    pub coverage: Coverage,
}

impl Runs {
    pub(crate) fn add(&mut self, other: &Runs) {
        self.tally.add(other.tally.clone());
        self.coverage.add(&other.coverage);
    }

    /// Prints the assumptions that runs violated.
    pub(crate) fn print_assumptions(&self) {
        let coverage = &self.coverage;
        if coverage.violated.is_empty() {
            return;
        }

        let each: Vec<String> = coverage
            .violated
            .iter()
            .map(|(name, runs)| format!("`{name}` in {} runs", grouped((*runs).into())))
            .collect();
        println!(
            "assumptions violated: {}; {} process-rounds were within them",
            each.join(", "),
            grouped(coverage.judged_rounds.into())
        );
    }
}

/// Why runs without a failure are no evidence.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) enum Untested {
    NoRound,
    NoClaim,
    /// Every run violated one of these assumptions before any property was required.
    Discarded(Vec<&'static str>),
    /// Only `judged` of `all` process-rounds were within the assumptions.
    MostlyDiscarded {
        judged: u64,
        all: u64,
        violated: Vec<&'static str>,
    },
    NoRequest,
    NoAnswer,
}

impl fmt::Display for Untested {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Untested::NoRound => f.write_str("no process completed a round, so nothing was tested"),
            Untested::NoClaim => f.write_str(
                "there is no `#[property]` or `#[invariant]`, and no run reached a \
                 `#[termination]`, so only the replay was tested",
            ),
            Untested::Discarded(names) => {
                write!(
                    f,
                    "every run violated an assumption (`{}`), so only the replay was tested",
                    names.join("`, `")
                )
            }
            Untested::MostlyDiscarded { judged, all, violated } => write!(
                f,
                "only {} of {} process-rounds were within the assumptions (`{}`); allow fewer \
                 faults with --faults, or use `check` if the node does not provide an assumption",
                grouped((*judged).into()),
                grouped((*all).into()),
                violated.join("`, `")
            ),
            Untested::NoAnswer => {
                f.write_str("no answer was judged, so `linearizable` was not tested")
            }
            Untested::NoRequest => f.write_str(
                "the algorithm never read a request, so its handling of requests was not tested",
            ),
        }
    }
}

impl<'a> Subject<'a> {
    pub(crate) fn new(
        entry: &'a Entry,
        rounds: Option<u32>,
        allowed: &Allowed,
    ) -> Result<Subject<'a>, Failure> {
        if entry.machine.algorithm().linearizable().is_some() {
            served_object(&entry.program(), lies::fault_model(entry))
                .map_err(|why| Failure::usage(format!("{}: {why}", entry.name)))?;
        }

        let rounds = rounds.map(|rounds| rounds as usize);
        let fixed = entry.typed.fixed();
        let adjusted = entry.typed.fixing(Fixed {
            parameters: fixed.parameters.clone(),
            rounds: rounds.unwrap_or(fixed.rounds),
            lies: Some(allowed.lies.clone()),
            conditions: Some(allowed.conditions.clone()),
        });

        let a = entry.machine.algorithm();
        let (lifetime, has) = (entry.program().lifetime(), |wanted: &dyn Fn(&SpecKind) -> bool| {
            a.specs.iter().any(|spec| wanted(&spec.kind))
        });
        let promises_outputs = !lifetime.is_long_lived() && entry.program().promises_outputs();
        let has_bound = has(&|kind| matches!(kind, SpecKind::Progress { .. }))
            && has(&|kind| *kind == SpecKind::Termination);
        let unjudged = a.specs.iter().filter(|spec| match spec.kind {
            SpecKind::Termination => (!promises_outputs || a.has_fairness()) && !has_bound,
            ref kind => kind.is_goal(),
        });
        let about_histories = about_histories(&entry.program());
        let is_judged = |spec: &SpecText| {
            matches!(spec.kind, SpecKind::Property | SpecKind::Invariant(_))
                && !about_histories.contains(&spec.name)
        };
        Ok(Subject {
            entry,
            lifetime,
            rounds: rounds.unwrap_or(DEFAULT_ROUNDS),
            lies: lies::of_model(entry, &allowed.lies),
            adjusted,
            reads_requests: entry.program().reads_requests(),
            has_properties: a.specs.iter().any(is_judged),
            has_termination: has(&|kind| *kind == SpecKind::Termination),
            promises_outputs,
            has_bound,
            left_to_check: a
                .sometimes()
                .map(|(_, spec)| spec)
                .chain(unjudged)
                .map(|spec| spec.name.clone())
                .chain(about_histories)
                .collect(),
        })
    }

    fn has_clients(&self) -> bool {
        self.entry.machine.algorithm().linearizable().is_some()
    }

    /// What simulates it.
    pub(crate) fn typed(&self) -> &dyn Typed {
        &*self.adjusted
    }

    pub(crate) fn simulate(&self, campaign: &Campaign<'_>) -> Result<Runs, Failure> {
        self.typed().simulate(campaign).map(|(tally, coverage)| Runs { tally, coverage })
    }

    /// Why runs with this result have tested nothing, if so.
    pub(crate) fn untested(&self, Runs { tally, coverage }: &Runs) -> Option<Untested> {
        let judged_termination =
            tally.bounded > 0 || (self.promises_outputs && tally.pairs > tally.excused);
        let violated = || coverage.violated.keys().copied().collect();

        if tally.failed_runs > 0 {
            None
        } else if tally.process_rounds == 0 {
            Some(Untested::NoRound)
        } else if coverage.judged_rounds == 0 {
            Some(Untested::Discarded(violated()))
        } else if coverage.judged_rounds < tally.process_rounds / MAX_ROUNDS_PER_JUDGED {
            let (judged, all) = (coverage.judged_rounds, tally.process_rounds);
            Some(Untested::MostlyDiscarded { judged, all, violated: violated() })
        } else if !self.has_properties && !judged_termination {
            Some(Untested::NoClaim)
        } else if self.reads_requests && coverage.requests_read == 0 {
            Some(Untested::NoRequest)
        } else if self.has_clients() && coverage.linearizable_answers == 0 {
            Some(Untested::NoAnswer)
        } else {
            None
        }
    }

    /// A plan in words.
    pub(crate) fn describe(&self, plan: &Plan) -> String {
        let who = if plan.hostile { "all processes" } else { "one process" };
        let requests = if self.reads_requests && !self.has_clients() {
            format!("bursts of {} requests to {who}, ", plan.burst)
        } else {
            String::new()
        };
        let liars = if self.lies.is_empty() {
            String::new()
        } else {
            format!("; {}", self.typed().liars(plan))
        };
        if !self.lifetime.is_long_lived() {
            return format!("{requests}{plan}{liars}");
        }
        let disks = if plan.durable { "with disks" } else { "without disks" };
        format!(
            "n = {}, {} instances, {requests}{disks}, faults: {}{liars}",
            plan.n, plan.slots, plan.weather
        )
    }

    /// What each run executes.
    pub(crate) fn each_run(&self, instances: u64) -> String {
        match self.lifetime.is_long_lived() {
            true => format!(
                "{instances} long-lived instances (the first for {} rounds)",
                grouped(self.rounds as u128)
            ),
            false => format!("{instances} instances"),
        }
    }

    /// Prints how often the termination property was judged against its proved bound.
    pub(crate) fn print_bound(&self, tally: &Tally) {
        let (runs, good) =
            (grouped(tally.bounded.into()), "had as many good phases as the proof requires");
        if self.promises_outputs {
            println!(
                "in {runs} runs the first instance {good}, and all processes had decided by then"
            );
        } else if self.has_bound {
            println!(
                "in {runs} runs the first instance {good}, and the termination property held by \
                 then"
            );
        } else if self.has_termination {
            println!(
                "in {runs} runs the termination property held in the first instance; it has no \
                 `#[progress]` that bounds the phases"
            );
        }
    }

    pub(crate) fn print_lies(&self, Runs { coverage, .. }: &Runs) {
        if self.lies.is_empty() {
            return;
        }

        let delivered = grouped(coverage.forged_delivered.into());
        match self.lies[..] {
            [Lie::Alter] => println!("{delivered} altered messages were delivered"),
            _ => println!(
                "{} runs had faulty members; {delivered} of their messages were delivered",
                grouped(coverage.faulty_runs.into())
            ),
        }
    }

    pub(crate) fn print_requests(&self, Runs { coverage, .. }: &Runs) {
        if self.reads_requests {
            println!("{} requests read", grouped(coverage.requests_read.into()));
        }
        if self.has_clients() {
            let [judged, all] = [coverage.linearizable_answers, coverage.answers]
                .map(|count| grouped(count.into()));
            println!("{judged} of {all} answers were shown to be linearizable in real time");
        }
    }

    pub(crate) fn print_progress(&self, runs: &Runs) {
        let progress = &runs.coverage.progress;
        progress::print(progress);

        let has_log = LogOutput::of(&self.entry.program()).is_some();
        if !has_log && LogOutput::is_declared_by(&self.entry.program()) {
            println!(
                "progress was not tested: no `#[output]` is a `Vec` that contains the requests"
            );
        } else if has_log && progress.runs.is_empty() {
            println!(
                "progress was not tested: it needs a run within the assumptions, with a connected \
                 quorum and at most {MAX_PROGRESS_MEMBERS} processes"
            );
        }
    }

    /// Adds the coverage, and why nothing was tested, to a JSON object.
    pub(crate) fn add_json(&self, mut result: Value, runs: &Runs) -> Value {
        let coverage = &runs.coverage;
        result["long_lived"] = json!(self.lifetime.is_long_lived());
        result["requests_read"] = json!(coverage.requests_read);
        result["answers"] = json!(coverage.answers);
        result["linearizable_answers"] = json!(coverage.linearizable_answers);
        result["lock_step_only"] = crate::lock_step::json(self.entry);
        result["judged_process_rounds"] = json!(coverage.judged_rounds);
        result["violated_assumptions"] = json!(coverage.violated);
        result["lies"] = self.lies.iter().map(|lie| lies::json(coverage, *lie)).collect();
        result["faulty_runs"] = json!(coverage.faulty_runs);
        result["forged_delivered"] = json!(coverage.forged_delivered);
        result["progress"] = json!(progress::json(&coverage.progress));
        result["untested"] = json!(self.untested(runs).map(|why| why.to_string()));
        result["left_to_check"] = json!(self.left_to_check);
        result
    }

    /// The verdict on runs with this result.
    pub(crate) fn verdict(&self, runs: &Runs) -> Verdict {
        if self.untested(runs).is_some() {
            Verdict::Undecided
        } else {
            Verdict::of(runs.tally.failed_runs == 0)
        }
    }

    pub(crate) fn print_left_to_check(&self) {
        print!("{}", crate::lock_step::line(self.entry));
        if !self.left_to_check.is_empty() {
            println!("left to check: {}", self.left_to_check.join(", "));
        }
        if lacks_choices(self.entry.machine.algorithm()) {
            println!(
                "note: a node discards late messages and never calls `restart`; only `check` and \
                 `prove` cover these faults"
            );
        }
    }
}
