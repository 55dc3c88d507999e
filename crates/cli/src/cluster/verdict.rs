//! Judges a run of a local cluster by the algorithm's own specification.
//!
//! A run has *problems* if it differs from the model or refutes a claim, and *doubts* if it shows
//! too little to pass. Example: two of three processes of Raft are killed. Nothing is violated, but
//! nothing is committed either, so the run is inconclusive.

use super::process::Process;
use super::progress::Progress;
use super::{LongRun, Plan};
use crate::Verdict;
use crate::replay::{some_rounds, violations};
use crate::run::assumed;
use heardof_core::ir::typed::Constructor;
use heardof_core::ir::{Speaks, SpecKind};
use heardof_core::machine::Subject;
use heardof_core::trace::{Findings, Outside, Trace};
use heardof_drivers::json_values::to_json;
use heardof_node::limits::HISTORY_ROUNDS;
use heardof_sim::Judgement;

/// What a run shows.
#[derive(Default)]
pub(crate) struct Assessment {
    pub problems: Vec<String>,
    pub doubts: Vec<String>,
    /// What limits the result without changing it.
    pub notes: Vec<String>,
    /// What can be said if there is neither a problem nor a doubt.
    pub success: &'static str,
}

impl Assessment {
    /// Adds what the clients saw. They saw it also where an assumption failed.
    pub(crate) fn add_history(&mut self, judgement: &Judgement, found: &Findings) {
        let Judgement { answers, linearizable, violation, .. } = judgement;
        if let Some(violation) = violation {
            let excuse =
                found.outside.as_ref().map_or(String::new(), |outside| format!("; {outside}"));
            self.problems.insert(0, format!("{violation}{excuse}"));
        } else if *answers == 0 {
            self.doubts.push("nothing was tested: no call was answered".into());
        } else if linearizable < answers {
            self.doubts.push("too many calls stayed open to judge all answers".into());
        }
    }

    pub(crate) fn verdict(&self) -> Verdict {
        Verdict::of(self.problems.is_empty()).and(if self.doubts.is_empty() {
            Verdict::Holds
        } else {
            Verdict::Undecided
        })
    }
}

/// The first assumption that the run violates, unless that is in `tail`: the rounds after the first
/// process has ended as planned.
fn broken_assumption(found: &Findings, tail: usize) -> Option<&Outside> {
    found.outside.as_ref().filter(|outside| match outside {
        Outside::Predicate { round, .. } | Outside::Absent { round, .. } => *round < tail,
        _ => true,
    })
}

impl Plan<'_> {
    pub(super) fn assess(
        &self,
        processes: &[Process],
        traces: &[Trace],
        found: &Findings,
        timed_out: bool,
    ) -> Assessment {
        let mut assessment =
            Assessment { problems: self.problems(processes, found), ..Assessment::default() };
        match self.long_lived {
            Some(run) => {
                assessment.success = "nothing was violated";
                assessment.problems.extend(self.misreported(processes, found));
                assessment.doubts.extend(timed_out.then(|| {
                    format!(
                        "the run was not over after {:?}, in round {}; see --timeout",
                        self.args.timeout, found.replay.rounds
                    )
                }));
                // Processes leave one by one, so the last rounds satisfy few predicates.
                let ended = found
                    .replay
                    .outcomes
                    .iter()
                    .filter(|outcome| processes[outcome.process.index()].end.is_some());
                let tail = ended.map(|outcome| outcome.rounds).min().unwrap_or(usize::MAX);
                assessment.doubts.extend(broken_assumption(found, tail).map(ToString::to_string));
                assessment.doubts.extend(
                    self.untested(run, processes, traces, found)
                        .map(|why| format!("nothing was tested: {why}")),
                );
                assessment.doubts.extend(self.stranded(processes, found));
                assessment.notes.extend(self.missed_faults(processes));
            }
            None => {
                assessment.problems.extend(self.violated_by_outputs(found));
                self.termination(processes, found, timed_out, &mut assessment);
            }
        }
        assessment
    }

    /// A stall is a problem if the algorithm `claims` to be a `ReplicatedLog` on any network.
    pub(super) fn assess_progress(
        &self,
        progress: Option<Progress>,
        claims: bool,
        assessment: &mut Assessment,
    ) {
        let Assessment { problems, doubts, notes, .. } = assessment;
        match progress {
            Some(Progress::Shown) => {}
            None => notes.push("progress was not tested: no quorum is connected".into()),
            Some(Progress::Open(wait) | Progress::Stalled(wait)) if !self.faults_end() => {
                notes.push(format!("progress was not shown, but the faults never ended: {wait}"));
            }
            Some(Progress::Open(wait)) => {
                notes.push(format!("the run was too short to show progress: {wait}; see --lasts"));
            }
            Some(Progress::Stalled(wait)) => {
                let is_required = claims && assumed(self.entry).is_empty();
                let findings = if is_required { problems } else { doubts };
                findings.push(format!("no progress, although a quorum is connected: {wait}"));
            }
        }
    }

    /// What is wrong whatever the lifetime.
    fn problems(&self, processes: &[Process], found: &Findings) -> Vec<String> {
        let mut problems: Vec<String> = violations(found).collect();
        for (id, p) in processes.iter().enumerate() {
            problems.extend(p.failure().map(|what| format!("p{id} {what}")));
            problems.extend(p.lost.map(|(reported, kept)| {
                format!("p{id} reported the results of {reported} rounds, and recovered {kept}")
            }));
            let changed = p.contradiction().filter(|_| !p.killed);
            problems.extend(changed.map(|(before, now)| {
                format!("p{id} output {before} before a crash and {now} after it")
            }));
        }
        if let Some(first) = found.replay.mismatches.first() {
            let count = found.replay.mismatch_count;
            problems.push(format!(
                "{count} mismatches between the run and its replay in lock-step; the first: \
                 {first}"
            ));
        }
        let assumed = assumed(self.entry);
        for p in found
            .replay
            .predicates
            .iter()
            .filter(|p| !p.violated.is_empty() && !assumed.contains(&p.name))
        {
            problems.push(format!(
                "the enforced predicate {} was violated in rounds {}",
                p.name,
                some_rounds(&p.violated)
            ));
        }
        let below: u64 = processes.iter().map(Process::left_below_ready).sum();
        if below > 0 {
            problems.push(format!("{below} rounds ended while `ready` returned `Block`"));
        }
        problems
    }

    /// The properties that speak only of outputs, and are false of the outputs that the processes
    /// had in the end, forwarded ones included. They are evaluated also where an assumption failed,
    /// because the application has seen these outputs.
    fn violated_by_outputs(&self, found: &Findings) -> Vec<String> {
        let (algorithm, mut told) = (self.entry.machine.algorithm(), found.last.clone());
        for outcome in &found.replay.outcomes {
            let state = &mut told.now[outcome.process.index()];
            for (field, value) in &outcome.forwarded {
                *state = state
                    .clone()
                    .with_field(field, value.clone())
                    .expect("the replay admits only output fields");
            }
        }
        let mut names = self.entry.program().properties_of_outputs();
        names.retain(|name| {
            !found.claims.iter().any(|claim| claim.name == *name && claim.violated.is_some())
        });
        let specs = algorithm
            .specs
            .iter()
            .enumerate()
            .filter(|(_, spec)| spec.speaks == Speaks::State && names.contains(&spec.name));
        let violated =
            specs.filter(|(k, _)| self.entry.machine.holds(*k, Subject::State(&told)) != Ok(true));
        let excuse = found.outside.as_ref().map_or(String::new(), |outside| format!("; {outside}"));
        violated.map(|(_, spec)| format!("the outputs violate `{}`{excuse}", spec.name)).collect()
    }

    /// Judges the survivors that have no output.
    fn termination(
        &self,
        processes: &[Process],
        found: &Findings,
        timed_out: bool,
        assessment: &mut Assessment,
    ) {
        let algorithm = self.entry.machine.algorithm();
        let survivors = || {
            processes
                .iter()
                .enumerate()
                .filter(|(id, p)| !p.killed && !self.is_faulty(*id) && p.failure().is_none())
        };
        let lacks_output = |p: &Process| {
            p.outputs.is_empty()
                && (p.was_cut_off || algorithm.fields.iter().any(|field| field.output))
        };
        let silent: Vec<String> =
            survivors().filter(|(_, p)| lacks_output(p)).map(|(id, _)| format!("p{id}")).collect();
        let has_output = processes.iter().any(|p| !p.outputs.is_empty() || !p.before.is_empty());
        let broken = found.outside.as_ref().map(ToString::to_string);
        if silent.is_empty() {
            assessment.success =
                if has_output { "all survivors decided" } else { "all survivors halted" };
            assessment.problems.extend(
                timed_out
                    .then(|| format!("not all processes had ended after {:?}", self.args.timeout)),
            );
            assessment.doubts.extend(
                (!has_output && survivors().count() == 0)
                    .then(|| "nothing was tested: no process survived".into()),
            );
            // Processes that have decided leave, which few predicates allow for.
            let tail = found
                .replay
                .outcomes
                .iter()
                .filter(|o| o.end.is_some())
                .map(|o| o.rounds)
                .min()
                .unwrap_or(usize::MAX);
            assessment.notes.extend(broken_assumption(found, tail).map(ToString::to_string));
            return;
        }
        let limit =
            if timed_out { format!(" within {:?}", self.args.timeout) } else { String::new() };
        let fact = format!("{} produced no output{limit}", silent.join(", "));
        let termination = algorithm
            .specs
            .iter()
            .find(|spec| spec.kind == SpecKind::Termination)
            .map(|spec| &spec.name);
        let has_faults = self.args.lasting.loss > 0.0
            || !self.faulty.is_empty()
            || processes.iter().any(|p| p.killed);
        assessment.success = "nothing was violated";
        match (termination, found.terminated, broken) {
            (Some(name), Some(true), _) if !self.entry.program().promises_outputs() => {
                assessment.notes.push(format!("{fact}, but `{name}` holds"))
            }
            (None, _, broken) if has_output => {
                assessment.notes.push(format!("{fact}; the specification does not require one"));
                assessment.notes.extend(broken);
            }
            (_, _, Some(broken)) => assessment.doubts.push(format!("{fact}: {broken}")),
            (None, ..) => assessment.doubts.push(format!("nothing was tested: {fact}")),
            (Some(name), ..) if algorithm.has_fairness() => {
                assessment.doubts.push(format!("{fact}; `{name}` is claimed only for fair runs"));
            }
            (Some(name), ..) if has_faults => {
                assessment.doubts.push(format!(
                    "{fact}; `{name}` needs good phases, which the injected faults may prevent"
                ));
            }
            (Some(name), ..) => assessment.problems.push(format!(
                "{fact}: `{name}` does not hold, although no message or process was lost"
            )),
        }
    }

    /// The outputs that a long-lived process reported up to its normal end must be those of the
    /// model.
    fn misreported(&self, processes: &[Process], found: &Findings) -> Vec<String> {
        let mut problems = vec![];
        for outcome in &found.replay.outcomes {
            let (p, process) = (outcome.process, &processes[outcome.process.index()]);
            let fields = self
                .entry
                .machine
                .algorithm()
                .fields
                .iter()
                .filter(|field| field.output && process.code == Some(0));
            for (field, (_, value, _)) in fields.zip(&outcome.outputs) {
                let is_right = match process.reported.get(field.name) {
                    Some(reported) => *reported == to_json(value, &field.sort),
                    None => {
                        found.last.first[p.index()].field(field.name) == Some(value)
                            || value.as_sequence().is_some_and(<[_]>::is_empty)
                    }
                };
                problems.extend((!is_right).then(|| {
                    format!("{p} reported another `{}` than it has in the replay", field.name)
                }));
            }
        }
        problems
    }

    /// Why a long-lived run shows nothing, if it does not.
    fn untested(
        &self,
        run: LongRun,
        processes: &[Process],
        traces: &[Trace],
        found: &Findings,
    ) -> Option<&'static str> {
        let hears_peer = |trace: &Trace| {
            trace.rounds.iter().flat_map(|round| &round.heard).any(|(q, _)| *q != trace.header.id)
        };
        let has_moved =
            |trace: &Trace| trace.rounds.windows(2).any(|pair| pair[0].state != pair[1].state);
        let has_outputs = self.entry.machine.algorithm().fields.iter().any(|field| field.output);
        let mut outputs = found
            .replay
            .outcomes
            .iter()
            .flat_map(|o| o.outputs.iter().map(|output| (o.process, output)));
        let has_new_output = outputs.any(|(p, (field, value, changed))| {
            changed.is_some() || found.last.first[p.index()].field(field) != Some(value)
        });
        let reasons = [
            (found.replay.rounds == 0, "no process completed a round"),
            (self.args.n() > 1 && !traces.iter().any(hears_peer), "no process heard another"),
            (
                run.has_requests && processes.iter().all(|p| p.requests_read == 0),
                "no request was read",
            ),
            (
                found.last.now == found.last.first && !traces.iter().any(has_moved),
                "no state changed",
            ),
            (has_outputs && !has_new_output, "no process produced an output"),
        ];
        reasons.into_iter().find_map(|(applies, reason)| applies.then_some(reason))
    }

    /// The survivors that `ready` blocks in a round whose messages their peers no longer have.
    fn stranded(&self, processes: &[Process], found: &Findings) -> Vec<String> {
        let typed = self.entry.program();
        if !typed.rounds.iter().any(|round| typed.constructs(&round.ready, Constructor::Block)) {
            return vec![];
        }
        let last = found.replay.rounds;
        let behind = found
            .replay
            .outcomes
            .iter()
            .filter(|o| !processes[o.process.index()].killed && o.end.is_none());
        let why = format!(
            "`ready` blocks, and peers keep the messages of only {HISTORY_ROUNDS} such rounds"
        );
        let behind = behind.filter(|o| o.rounds + HISTORY_ROUNDS < last);
        behind
            .map(|o| format!("{} stayed in round {} of {last}: {why}", o.process, o.rounds))
            .collect()
    }

    /// The faults that were asked for, but for which the run was too short.
    fn missed_faults(&self, processes: &[Process]) -> Vec<String> {
        let spared = self.args.kills.iter().filter(|(id, _)| !processes[*id].killed);
        let mut notes: Vec<String> =
            spared.map(|(id, at)| format!("p{id} had ended before its kill at {at:?}")).collect();
        let (done, wanted) = (
            processes.iter().map(|p| p.restarts).sum::<u64>(),
            self.args.restarts.unwrap_or(0) as u64,
        );
        notes.extend(
            (done < wanted).then(|| format!("the run ended after {done} of {wanted} restarts")),
        );
        notes
    }
}
