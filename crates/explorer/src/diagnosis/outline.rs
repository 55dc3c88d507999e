//! The steps of a run that are worth showing, each with its causes.
//!
//! For a violation of safety these are the steps of its [short run](super::short_run).
//!
//! Example: a leader's `role` needs one vote, that the voter's step, and that the leader's time-out.
//! The vote of the third server is left out.

use super::causes::{Causes, Message, causes, message, predicates_read_coins};
use super::outboxes::sending_rounds;
use super::scene::{Scene, with_fields_of};
use super::short_run::{Goal, Omission, ShortRun, Taken, chosen_values};
use super::{Reason, outboxes};
use heardof_check::{Counterexample, ReplayError, Violation, ViolationKind};
use heardof_core::history::Object;
use heardof_core::ir::adversary::is_hidden;
use heardof_core::machine::{Interpreted, Machine, Stuck};
use heardof_core::{Datum, Pid, Sort};

/// A run with more steps of single processes is not shortened.
const MAX_SHORTENED_STEPS: usize = 1_000;

#[derive(Clone, PartialEq, Debug)]
pub struct Outline {
    /// By the index of the round, and by process.
    pub steps: Vec<Vec<Option<Step>>>,
    /// Of each round.
    pub coordinators: Vec<Pid>,
    /// The fields that no step shows.
    pub outboxes: Vec<&'static str>,
    /// How many steps with a change or a cause are left out; `None` if the run is not shortened.
    pub left_out: Option<usize>,
}

#[derive(Clone, PartialEq, Debug)]
pub struct Step {
    pub causes: Causes,
    /// The results of `choose_from`. They are missing in an algorithm with native functions.
    pub chosen: Vec<Datum>,
    /// The state before the step, with the changes that these causes make outside the outboxes.
    pub after: Datum,
    /// The state before the step, with what its causes keep from happening to the fields that are
    /// sent. It differs if the step replaces a message by an equal one.
    pub unrenewed: Datum,
    /// Whether the step also fills an outbox.
    pub fills_outbox: bool,
    /// Whether the real step changes further fields outside the outboxes.
    pub is_partial: bool,
    /// The senders whose late message has already arrived in an earlier round.
    pub duplicates: Vec<Pid>,
    /// Whether its coin is true and is no cause, in a loop whose assumptions read coins.
    pub has_idle_coin: bool,
}

/// Why a run has no outline.
#[derive(Clone, PartialEq, Debug, thiserror::Error)]
pub enum OutlineError {
    #[error(transparent)]
    Replay(#[from] ReplayError),
    #[error("{0}")]
    Stuck(Stuck),
}

impl Outline {
    /// All steps with a change or a cause.
    pub fn of_run(machine: &dyn Machine, run: &Counterexample) -> Result<Outline, OutlineError> {
        Outline::new(machine, (run, None), None, None)
    }

    /// The steps that a violation of safety needs, or else all. `reason` is its own.
    pub(super) fn of_violation(
        machine: &dyn Machine,
        Violation { property, kind, run, loop_start, .. }: &Violation,
        reason: Option<&Reason>,
    ) -> Result<Outline, OutlineError> {
        let algorithm = machine.algorithm();
        let spec = algorithm.specs.iter().position(|spec| spec.name == *property);
        let object = || Object::of(&*machine.typed_program().ok()?).ok()?;

        let goal = match (kind, spec) {
            _ if run.n * run.rounds.len() > MAX_SHORTENED_STEPS => None,
            // The views show every operation of an object.
            _ if algorithm.is_object() => None,
            // What keeps a run from terminating is often a step that does not happen. A
            // counterexample to induction is only one round.
            (ViolationKind::Liveness | ViolationKind::Stuck | ViolationKind::Induction, _)
            | (_, None) => None,
            _ if spec == algorithm.linearizable() => object().map(Box::new).map(Goal::History),
            (_, Some(spec)) => reason.map(|reason| Goal::Claim(spec, &reason.reads)),
        };
        Outline::new(machine, (run, *loop_start), reason, goal)
    }

    fn new(
        machine: &dyn Machine,
        (run, loop_start): (&Counterexample, Option<usize>),
        reason: Option<&Reason>,
        goal: Option<Goal<'_>>,
    ) -> Result<Outline, OutlineError> {
        run.replay(machine)?;
        let scenes = &Scene::all(machine, &run.path).map_err(OutlineError::Stuck)?;

        let mut outboxes = outboxes(machine, &run.path.states);
        outboxes.retain(|field| reason.is_none_or(|reason| !reason.reads_field(field)));
        let fields = machine.algorithm().fields.iter().map(|field| field.name);
        let fields = Vec::from_iter(fields.filter(|it| !is_hidden(it) && !outboxes.contains(it)));

        let is_collection = |sort: &Sort| {
            matches!(sort, Sort::Set(_) | Sort::Map(..)) || sort.as_sequence().is_some()
        };
        let queues = machine.algorithm().fields.iter().filter(|it| it.sort.any(&is_collection));
        let is_sent =
            |it: &&str| fields.contains(it) && sending_rounds(machine, it).contains(&true);
        let sent = queues.map(|field| field.name).filter(is_sent).collect();

        let text = Interpreted::of(machine);
        let assumes_coins = machine.typed_program().is_ok_and(|it| predicates_read_coins(&it));
        let idle_coins_from = loop_start.filter(|_| assumes_coins);
        let narrator = Narrator { run, scenes, text, fields, sent, outboxes, idle_coins_from };
        narrator.outline(goal).map_err(OutlineError::Stuck)
    }
}

struct Narrator<'a> {
    run: &'a Counterexample,
    scenes: &'a [Scene<'a>],
    /// The same algorithm, in the evaluator.
    text: Interpreted,
    /// The written fields that are no outboxes.
    fields: Vec<&'static str>,
    /// The collections among them that `send` reads.
    sent: Vec<&'static str>,
    outboxes: Vec<&'static str>,
    /// The index of the round from which every true coin is shown.
    idle_coins_from: Option<usize>,
}

impl Narrator<'_> {
    fn outline(&self, goal: Option<Goal<'_>>) -> Result<Outline, Stuck> {
        let each = |step: &dyn Fn(usize, Pid) -> Result<Option<Step>, Stuck>| {
            let of_round = |k| Pid::all(self.run.n).map(|p| step(k, p)).collect();
            (0..self.scenes.len()).map(of_round).collect::<Result<Vec<Vec<_>>, Stuck>>()
        };
        let mut outline = Outline {
            steps: each(&|k, p| self.whole_step(k, p))?,
            coordinators: self.scenes.iter().map(|scene| scene.plain.coordinator).collect(),
            outboxes: self.outboxes.clone(),
            left_out: None,
        };
        let Some(goal) = goal else { return Ok(outline) };

        let whole = |k: usize, p: Pid| outline.steps[k][p.index()].as_ref().map(|it| &it.causes);
        let lost = |k, p| whole(k, p).map_or(&[][..], |causes| &causes.lost);
        let short = ShortRun::new((self.run, self.scenes), &self.text, &self.fields, goal, &lost)?
            .shortened(&|k, p, it| whole(k, p).is_none_or(|causes| self.may_omit(causes, it)));
        let steps = each(&|k, p| self.short_step(k, p, &short[k][p.index()], whole(k, p)))?;

        let pairs = outline.steps.iter().flatten().zip(steps.iter().flatten());
        outline.left_out = Some(pairs.filter(|(all, it)| all.is_some() && it.is_none()).count());
        outline.steps = steps;
        Ok(outline)
    }

    /// A fault is always shown, and so are the messages among which a tie was broken.
    fn may_omit(&self, whole: &Causes, omission: Omission) -> bool {
        let is_fault = |it: &Message| {
            it.sent_in.is_some() || it.is_forged && !self.run.start().byzantine.contains(&it.from)
        };
        let has_tie = whole.has_choice && whole.chosen.is_empty();

        match omission {
            Omission::Step => {
                !whole.restarts && whole.lost.is_empty() && !whole.messages.iter().any(is_fault)
            }
            Omission::Message(from) => {
                !whole.messages.iter().any(|it| it.from == from && (has_tie || is_fault(it)))
            }
            Omission::Request | Omission::Coin => true,
        }
    }

    /// The step with all its changes; `None` if it has no cause and changes only outboxes.
    fn whole_step(&self, k: usize, p: Pid) -> Result<Option<Step>, Stuck> {
        if !self.scenes[k].active.contains(&p) {
            return Ok(None);
        }

        let step = self.step(k, p, causes(&self.scenes[..=k], p)?, &self.fields)?;
        let is_idle = step.after == self.run.states_before(k)[p.index()];
        Ok((!is_idle || step.causes != Causes::default() || step.has_idle_coin).then_some(step))
    }

    fn short_step(
        &self,
        k: usize,
        p: Pid,
        Taken { inputs, printed, uncaused }: &Taken,
        whole: Option<&Causes>,
    ) -> Result<Option<Step>, Stuck> {
        let Some(inputs) = inputs else { return Ok(None) };
        let scene = &self.scenes[k];
        let whole = whole.cloned().unwrap_or_default();

        let mailbox = scene.plain.mailbox(p, scene.acts)?;
        let heard = mailbox.iter().filter(|(from, _)| inputs.senders.contains(from));
        let causes = Causes {
            messages: heard.map(|(q, it)| message(&self.scenes[..=k], (q, p), it)).collect(),
            coin: if inputs.coin { Some(true) } else { whole.coin.filter(|coin| !coin) },
            request: scene.choices(p).request.filter(|_| inputs.request),
            ..whole
        };
        let mut step = self.step(k, p, causes, printed)?;

        let (before, real) = (&scene.plain.before[p.index()], &scene.after[p.index()]);
        let staying = self.sent.iter().copied().filter(|it| before.field(it) == real.field(it));
        step.unrenewed = with_fields_of(before, staying, uncaused.as_ref().unwrap_or(before));
        Ok(Some(step))
    }

    /// The step that shows the changes of the `printed` fields.
    fn step(&self, k: usize, p: Pid, causes: Causes, printed: &[&str]) -> Result<Step, Stuck> {
        let scene = &self.scenes[k];
        let (before, real) = (&scene.plain.before[p.index()], &scene.after[p.index()]);
        let after = with_fields_of(before, printed.iter().copied(), real);

        let mut chosen = vec![];
        if causes.has_choice {
            let mailbox = scene.plain.mailbox(p, scene.acts)?;
            chosen = chosen_values(&self.text, scene.plain, p, &scene.acts[p.index()], &mailbox);
        }

        let first = &self.run.start().first[p.index()];
        let is_filled = |field: &&str| real.field(field) != first.field(field);
        let is_new = |field: &&str| real.field(field) != before.field(field);
        let late = causes.messages.iter().filter(|message| message.sent_in.is_some());
        Ok(Step {
            fills_outbox: self.outboxes.iter().any(|field| is_filled(field) && is_new(field)),
            is_partial: self.fields.iter().any(|field| after.field(field) != real.field(field)),
            duplicates: late.filter(|it| self.has_arrived(k, p, it)).map(|it| it.from).collect(),
            has_idle_coin: self.idle_coins_from.is_some_and(|first| first <= k)
                && scene.acts[p.index()].coin
                && causes.coin.is_none(),
            unrenewed: before.clone(),
            chosen,
            causes,
            after,
        })
    }

    /// Whether the process has received this message before the round with index `k`.
    fn has_arrived(&self, k: usize, p: Pid, message: &Message) -> bool {
        let place = self.scenes[k].plain.place;
        let earlier = self.scenes[..k].iter().filter(|scene| scene.plain.place == place);
        let mut mailboxes = earlier.filter_map(|scene| scene.plain.mailbox(p, scene.acts).ok());
        mailboxes.any(|mailbox| mailbox.get(message.from) == Some(&message.value))
    }
}
