//! Removes the faults and requests that a violation does not need.
//!
//! The checker picks a path of states first, and then the calmest rounds along it. So a fault
//! remains wherever it has changed a state, even one that does not matter.
//!
//! Example: a restart clears the next statement of an idle client. Without it the client sends that
//! statement, the server chooses the same client as before, and the same row is skipped.

use super::findings::{Finding, Kind, Point, Reached};
use crate::diagnosis::notes::is_linearizable;
use heardof_check::{Counterexample, Violation, ViolationKind};
use heardof_core::heard_of::HeardOfData;
use heardof_core::ir::adversary::{Choices, Extension, overwritten, visible};
use heardof_core::machine::Machine;
use heardof_core::round::{self, Act, Outcome, Round};
use heardof_core::{Datum, Pid};

/// The most steps of single processes that are executed for one violation.
const MAX_STEPS: usize = 30_000;

/// So many results of one `update` are compared with the state of the original run.
const MAX_OUTCOMES: usize = 64;

/// A violation of the same claim in as many rounds, from which no single fault or request can be
/// removed. It gives up after much work, or unless it `has_time`. `machine` is that of the run.
pub(crate) fn without_needless_faults(
    machine: &dyn Machine,
    violation: &Violation,
    has_time: &dyn Fn() -> bool,
) -> Violation {
    let Some(mut shrinker) = Shrinker::new(machine, violation) else { return violation.clone() };

    // One removal may allow another that has failed before.
    let mut has_improved = true;
    while std::mem::take(&mut has_improved) {
        for edit in Edit::all(shrinker.editable_rounds(), violation.run.n) {
            if shrinker.steps < MAX_STEPS && has_time() {
                has_improved |= shrinker.attempt(edit).is_some();
            }
        }
    }
    Violation { run: shrinker.best, ..violation.clone() }
}

/// What an edited run has to keep.
#[derive(Clone, Copy)]
enum Goal {
    /// This claim is false at the end, and not before.
    Claim(usize),
    /// No order explains the answers of the clients.
    History,
    /// The states from the round with this index on. They cause a panic, or begin good phases.
    StatesFrom(usize),
}

/// A removal at the process `at`, in the round with index `k`.
#[derive(Clone, Copy)]
struct Edit {
    k: usize,
    at: Pid,
    removal: Removal,
}

#[derive(Clone, Copy)]
enum Removal {
    Restart,
    /// The current message of this sender arrives instead.
    Late(Pid),
    /// Nothing arrives instead.
    LateAndCurrent(Pid),
    Forgery(Pid),
    Request,
    Loss(Pid),
}

impl Edit {
    /// The graver faults come first, and the later rounds.
    fn all(rounds: usize, n: usize) -> impl Iterator<Item = Edit> {
        let mut removals = vec![Removal::Restart];
        removals.extend(
            Pid::all(n)
                .flat_map(|q| [Removal::Late(q), Removal::LateAndCurrent(q), Removal::Forgery(q)]),
        );
        removals.push(Removal::Request);
        removals.extend(Pid::all(n).map(Removal::Loss));

        let steps = move || (0..rounds).rev().flat_map(move |k| Pid::all(n).map(move |p| (k, p)));
        let everywhere = move |removal| steps().map(move |(k, at)| Edit { k, at, removal });
        removals.into_iter().flat_map(everywhere)
    }
}

struct Shrinker<'a> {
    machine: &'a dyn Machine,
    goal: Goal,
    best: Counterexample,
    steps: usize,
}

impl<'a> Shrinker<'a> {
    /// `None` if the run does not begin in an initial state.
    fn new(machine: &'a dyn Machine, violation: &Violation) -> Option<Shrinker<'a>> {
        let run = &violation.run;
        let algorithm = machine.algorithm();
        if run.path.inputs.is_empty() || run.rounds.is_empty() {
            return None;
        }

        let spec = algorithm.specs.iter().position(|spec| spec.name == violation.property);
        let first_good = run.rounds.iter().position(|round| round.good);
        let goal = match spec
            .filter(|_| !matches!(violation.kind, ViolationKind::Liveness | ViolationKind::Stuck))
        {
            spec @ Some(_) if spec == algorithm.linearizable() => Goal::History,
            Some(spec) => Goal::Claim(spec),
            None => {
                let starts = first_good.into_iter().chain(violation.loop_start);
                // A predicate of the first good round may also read the round before it.
                Goal::StatesFrom(starts.min().map_or(run.rounds.len(), |k| k.saturating_sub(1)))
            }
        };

        let shrinker = Shrinker { machine, goal, best: run.clone(), steps: 0 };
        shrinker.meets_goal(run).then_some(shrinker)
    }

    fn editable_rounds(&self) -> usize {
        if let Goal::StatesFrom(k) = self.goal { k } else { self.best.rounds.len() }
    }

    /// Keeps the edit if the result is a run within the assumptions that meets the goal.
    fn attempt(&mut self, edit: Edit) -> Option<()> {
        let acts = self.edited(edit)?;
        let mut run = self.best.clone();
        run.path.acts[edit.k] = acts;
        for k in edit.k..run.rounds.len() {
            self.steps += run.n;
            self.execute(&mut run, k)?;
        }

        if !self.meets_goal(&run) {
            return None;
        }

        self.steps += 2 * run.n * run.rounds.len();
        let is_admitted = (edit.k..run.rounds.len()).all(|k| self.admits(&run, k) == Some(true));
        // The replay also checks that the adversary still has the signatures that it uses.
        if !is_admitted || run.replay(self.machine).is_err() {
            return None;
        }

        self.best = run;
        Some(())
    }

    /// The acts of the edited round; `None` if it has nothing to remove.
    fn edited(&self, Edit { k, at, removal }: Edit) -> Option<Vec<Act>> {
        let original = &self.best.path.acts[k];
        let plain = Round::after(self.machine, &self.best.path.states[k]).ok()?;
        let active = plain.active(&self.best.start().byzantine).ok()?;
        let choices = |p: Pid| Choices::in_round(plain.place, original[p.index()].request.as_ref());
        let request = |it: Choices| it.into_request(self.machine.algorithm(), plain.place);
        active.contains(&at).then_some(())?;

        let mut acts = original.clone();
        let mut own = choices(at);
        match removal {
            Removal::Restart => std::mem::take(&mut own.restarts).then_some(())?,
            Removal::Request => _ = own.request.take()?,
            Removal::Late(from) | Removal::LateAndCurrent(from) => {
                let mut sender = choices(from);
                sender.late.remove(&at)?;
                match from == at {
                    true => own = sender,
                    false => acts[from.index()].request = request(sender),
                }
                own.delayed = own.delayed.saturating_sub(1);
                if let Removal::LateAndCurrent(_) = removal {
                    acts[at.index()].heard.remove(&from);
                }
            }
            Removal::Forgery(from) => {
                acts[at.index()].forged.get(&from).filter(|_| active.contains(&from))?;
                acts[at.index()].forged.remove(&from);
            }
            Removal::Loss(from) => {
                let is_missed = active.contains(&from) && !acts[at.index()].heard.contains(&from);
                // The message that arrives must not be a late one, which would be a new fault.
                (is_missed && !choices(from).late.contains_key(&at)).then_some(())?;
                plain.send(from, &original[from.index()]).ok()?.message_to(at)?;
                acts[at.index()].heard.insert(from);
            }
        }
        acts[at.index()].request = request(own);
        Some(acts)
    }

    /// Computes the results of the round with index `k` of an edited run. Where a process has a
    /// choice, it takes the state that is closest to its old one.
    fn execute(&self, run: &mut Counterexample, k: usize) -> Option<()> {
        let (earlier, later) = run.path.states.split_at_mut(k + 1);
        let (system, next) = (&earlier[k], &mut later[0]);
        let plain = Round::after(self.machine, system).ok()?;
        let active = plain.active(&system.byzantine).ok()?;
        let original = Round::after(self.machine, &self.best.path.states[k]).ok()?;
        (original.active(&system.byzantine).ok()? == active).then_some(())?;

        let acts = &mut run.path.acts[k];
        if let Some(extension) = Extension::of(self.machine.algorithm()) {
            for (state, act) in system.now.iter().zip(&*acts) {
                let late = Choices::in_round(plain.place, act.request.as_ref()).late;
                let was_sent = |(to, it): (&Pid, &Datum)| {
                    extension.sent(plain.place, state).contains(&(*to, it))
                };
                late.iter().all(was_sent).then_some(())?;
            }
        }

        let outboxes = plain.outboxes(acts, &active).ok()?;
        next.now.clone_from(&system.now);
        next.kernel = system.kernel.filter(|q| active.all(|p| acts[p.index()].heard.contains(q)));
        for p in active.iter().copied() {
            let act = &mut acts[p.index()];
            let mailbox = round::deliver(p, act, &outboxes);
            let old = &self.best.states_before(k + 1)[p.index()];
            let distance =
                |it: &Outcome| it.state.as_ref().map_or(usize::MAX, |it| unequal(it, old));

            let mut outcome = plain.update(p, act, &mailbox);
            if distance(&outcome) > 0 && !outcome.tape.script().is_empty() {
                let others = plain.outcomes(p, act.clone(), mailbox).take(MAX_OUTCOMES);
                outcome = [outcome].into_iter().chain(others).min_by_key(distance)?;
            }

            act.ties = outcome.tape.script();
            if outcome.has_tossed {
                run.rounds[k].tossed.insert(p);
            }
            next.now[p.index()] = outcome.state.ok()?;
        }
        Some(())
    }

    fn meets_goal(&self, run: &Counterexample) -> bool {
        let machine = self.machine;
        let pairs = |first: usize| run.path.states.iter().zip(&self.best.path.states).skip(first);
        let states = |first| pairs(first).flat_map(|(new, old)| new.now.iter().zip(&old.now));

        match self.goal {
            Goal::Claim(spec) => {
                let subject = run.subject(machine.algorithm().specs[spec].speaks);
                // The explanation of the violation quotes what the last restart has overwritten.
                let mut last = states(run.rounds.len());
                subject.is_some_and(|subject| machine.holds(spec, subject) == Ok(false))
                    && last.all(|(new, old)| overwritten(new) == overwritten(old))
            }
            Goal::History => is_linearizable(machine, run) == Some(false),
            // A panic may need an old message.
            Goal::StatesFrom(k) if run.stuck.is_some() => pairs(k).all(|(new, old)| new == old),
            Goal::StatesFrom(k) => {
                pairs(k).all(|(new, old)| new.kernel == old.kernel)
                    && states(k).all(|(new, old)| visible(new) == visible(old))
            }
        }
    }

    /// Whether the assumptions admit the round with index `k`, and the run need not end with it.
    fn admits(&self, run: &Counterexample, k: usize) -> Option<bool> {
        let earlier = k.checked_sub(1).and_then(|previous| self.heard_of(run, previous));
        let (before, heard) = (&run.path.states[k], &self.heard_of(run, k)?);
        let reached = Reached::Round { before, heard, earlier: earlier.as_ref() };
        let (_, findings) = Point { state: Some(&run.path.states[k + 1]), reached }.judge(
            self.machine,
            &[],
            None,
            None,
        );

        let is_last = k + 1 == run.rounds.len();
        let ends_run = |finding: &Finding| match self.goal {
            Goal::Claim(spec) if !is_last => {
                finding.function.as_ref() == Some(&self.machine.algorithm().specs[spec].name)
            }
            _ => false,
        };
        Some(findings.iter().all(|finding| finding.kind != Kind::Outside && !ends_run(finding)))
    }

    /// The round with index `k` as the predicates see it.
    fn heard_of(&self, run: &Counterexample, k: usize) -> Option<HeardOfData> {
        let (system, acts) = (&run.path.states[k], &run.path.acts[k]);
        let safe = |act: &Act| act.heard.filter(|q| act.forged.get(q).is_none());
        Some(HeardOfData {
            heard: acts.iter().map(|act| act.heard.clone()).collect(),
            safe: acts.iter().map(safe).collect(),
            coins: acts.iter().map(|act| act.coin).collect(),
            active: Round::after(self.machine, system).ok()?.active(&system.byzantine).ok()?,
            byzantine: system.byzantine.clone(),
            round: system.round,
            kernel_before: system.kernel.clone(),
            parameters: system.parameters.clone(),
        })
    }
}

/// The number of written fields in which two states differ.
fn unequal(a: &Datum, b: &Datum) -> usize {
    match (visible(a), visible(b)) {
        (Datum::Struct(.., a), Datum::Struct(.., b)) => {
            a.iter().zip(b.iter()).filter(|(a, b)| a != b).count()
        }
        (a, b) => usize::from(a != b),
    }
}
