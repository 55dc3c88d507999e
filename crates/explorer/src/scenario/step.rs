//! Executes one round of a scenario on a machine.
//!
//! The heard-of sets are those of the checker: a correct process that sends nothing counts as heard
//! unless its link is cut, and a faulty process is heard only where a message is forged. Example:
//! with `lose p1 to p0`, HO(p0) is every running process but p1.

mod disturbances;

pub(crate) use disturbances::{earlier_messages, last_sent};

use super::findings::{Finding, Kind, Point, Reached, Values};
use super::model::{Model, value};
use super::text::{link_statement, pick_statement};
use super::{Choices, Link, Transition};
use heardof_core::heard_of::HeardOfData;
use heardof_core::ir::adversary::Extension;
use heardof_core::machine::{Machine, Stuck};
use heardof_core::mailbox::Mailbox;
use heardof_core::round::{self, Act};
use heardof_core::signatures::Knowledge;
use heardof_core::system::SystemData;
use heardof_core::trace::inadmissible;
use heardof_core::{Datum, Faults, Outbox, Pid, Progress, Set};
use std::collections::BTreeMap;

/// A point of a run: the start, or the end of a round.
#[derive(Clone, Debug)]
pub struct Frame {
    /// A process without a next state keeps its state.
    pub state: SystemData,
    /// `None` at the start.
    pub round: Option<Round>,
    pub values: Values,
    pub findings: Vec<Finding>,
}

/// What happened in a round. The lists have one entry for each process.
#[derive(Clone, Debug)]
pub struct Round {
    pub coordinator: Pid,
    pub sets: HeardOfData,
    /// The processes that are down.
    pub crashed: Set<Pid>,
    /// The requests that the machine gets. Those of an extended machine also carry the late
    /// messages and the restarts.
    pub requests: Vec<Option<Datum>>,
    /// What is sent in this round, whatever arrives in its place.
    pub outboxes: Vec<Option<Outbox<Datum>>>,
    pub mailboxes: Vec<Mailbox<Datum>>,
    /// Whether the process has read its coin.
    pub tossed: Vec<bool>,
    /// How the process has resolved ties and choices. It is empty if there was none.
    pub scripts: Vec<Vec<usize>>,
    /// A function of some process has no result, so the run ends.
    pub is_stuck: bool,
}

/// One result of `update`.
pub struct Outcome {
    pub script: Vec<usize>,
    pub state: Result<Datum, Stuck>,
}

impl Frame {
    /// The first process whose `ready` blocks in the round that has led here from `before`.
    pub(super) fn first_blocked(&self, machine: &dyn Machine, before: &SystemData) -> Option<Pid> {
        let round = self.round.as_ref().filter(|round| !round.is_stuck)?;
        round.sets.active.iter().copied().find(|p| round.blocks(machine, before, *p))
    }

    pub(crate) fn point(&self) -> super::clients::Point<'_> {
        (&self.state, self.round.as_ref().map(Round::taken))
    }

    pub fn is_stuck(&self) -> bool {
        self.round.as_ref().is_some_and(|round| round.is_stuck)
    }

    /// The processes that are down.
    pub fn crashed(&self) -> Set<Pid> {
        self.round.as_ref().map_or_else(Set::new, |round| round.crashed.clone())
    }

    /// Whether it breaks an assumption of the algorithm.
    pub fn is_outside(&self) -> bool {
        self.findings.iter().any(|finding| finding.kind == Kind::Outside)
    }
}

impl Round {
    /// What the correct process `from` sends to `to`.
    pub fn sent(&self, from: Pid, to: Pid) -> Option<&Datum> {
        self.outboxes[from.index()].as_ref()?.message_to(to)
    }

    /// Whether `to` receives something else from `from` than a correct process sent.
    pub fn is_forged(&self, from: Pid, to: Pid) -> bool {
        self.sets.heard[to.index()].contains(&from) && !self.sets.safe[to.index()].contains(&from)
    }

    /// The process whose crash cuts this link. No process hears a crashed one, which hears none
    /// either. But a `#[safety]` predicate restricts the heard-of sets of all processes, so there a
    /// crashed one goes on listening, as in the Heard-Of papers.
    pub fn crashed_end(&self, model: &Model<'_>, from: Pid, to: Pid) -> Option<Pid> {
        let receiver = (!model.has_safety_predicate).then_some(to);
        [from].into_iter().chain(receiver).find(|p| self.crashed.contains(p))
    }

    /// Makes the calls of `send` and `update` at `p` again, on a machine that observes them.
    pub fn repeat_calls(&self, machine: &dyn Machine, before: &SystemData, p: Pid) {
        let (round, act) = (self.plain(machine, before), self.act(p));
        let _ = round.send(p, &act);

        // If a `send` had no result, no process has called `update`.
        if self.sets.active.all(|q| self.outboxes[q.index()].is_some()) {
            round.update(p, &act, &self.mailboxes[p.index()]);
        }
    }

    pub(crate) fn plain<'a>(
        &self,
        machine: &'a dyn Machine,
        before: &'a SystemData,
    ) -> round::Round<'a> {
        let SystemData { parameters, round, now, .. } = before;
        round::Round::led_by(self.coordinator, machine, parameters, *round, now)
    }

    fn taken(&self) -> super::clients::Taken<'_> {
        let act = |(p, heard): (Pid, &Set<Pid>)| {
            let mut act = self.act(p);
            act.heard.clone_from(heard);
            act
        };
        super::clients::Taken {
            coordinator: self.coordinator,
            active: if self.is_stuck { Set::new() } else { self.sets.active.clone() },
            acts: Pid::all(self.sets.heard.len()).zip(&self.sets.heard).map(act).collect(),
            mailboxes: &self.mailboxes,
        }
    }

    /// What `p` is given, apart from the messages in its mailbox.
    pub(crate) fn act(&self, p: Pid) -> Act {
        let mut act =
            Act::new(Set::new(), self.sets.coins[p.index()], self.requests[p.index()].clone());
        act.ties.clone_from(&self.scripts[p.index()]);
        act
    }

    /// Whether `ready` returns `Block` for the mailbox of `p`. The model goes on, and a real process
    /// does not.
    pub(crate) fn blocks(&self, machine: &dyn Machine, before: &SystemData, p: Pid) -> bool {
        let (round, act) = (self.plain(machine, before), self.act(p));
        let (state, mailbox) = (&before.now[p.index()], &self.mailboxes[p.index()]);
        machine.ready(round.place, state, mailbox, &round.moment(p, &act)) == Ok(Progress::Block)
    }

    /// The results of `update` at `p` for every way to resolve ties and choices, in the order of
    /// their scripts.
    pub fn outcomes<'a>(
        &'a self,
        machine: &'a dyn Machine,
        before: &'a SystemData,
        p: Pid,
    ) -> impl Iterator<Item = Outcome> + 'a {
        let all =
            self.plain(machine, before).outcomes(p, self.act(p), self.mailboxes[p.index()].clone());
        all.map(|outcome| Outcome { script: outcome.tape.script(), state: outcome.state })
    }
}

/// The frame after one more round. A choice that does not apply is reported and left out, so the
/// result is always a step of the machine. `frames` are the run so far, from its start.
pub(super) fn step(
    model: &Model<'_>,
    machine: &dyn Machine,
    frames: &[Frame],
    choices: &Choices,
) -> Frame {
    let previous = frames.last().expect("a run has a first frame");
    let (before, n) = (&previous.state, previous.state.now.len());
    model.evaluated.update(|rounds| rounds + 1);
    let sets = HeardOfData {
        heard: vec![Set::new(); n],
        safe: vec![Set::new(); n],
        coins: Pid::all(n).map(|p| choices.coins.contains(&p)).collect(),
        active: Set::new(),
        byzantine: before.byzantine.clone(),
        round: before.round,
        kernel_before: before.kernel.clone(),
        parameters: before.parameters.clone(),
    };
    let (requests, outboxes, mailboxes) =
        (vec![None; n], vec![None; n], vec![Mailbox::default(); n]);
    let (tossed, scripts) = (vec![false; n], vec![vec![]; n]);
    let round = Round {
        coordinator: Pid::new(0),
        sets,
        crashed: previous.crashed(),
        requests,
        outboxes,
        mailboxes,
        tossed,
        scripts,
        is_stuck: false,
    };
    let mut step = Step {
        model,
        machine,
        extension: Extension::of(machine.algorithm()),
        frames,
        before,
        choices,
        requests: vec![None; n],
        late: BTreeMap::new(),
        restarted: Set::new(),
        round,
        findings: vec![],
    };
    let now = step.execute();
    let calm = Some(step.late.is_empty() && step.restarted.is_empty());
    let Step { round, mut findings, .. } = step;
    let kernel = before
        .kernel
        .filter(|q| round.sets.active.all(|p| round.sets.heard[p.index()].contains(q)));
    let state = SystemData { now, round: before.round + 1, kernel, ..before.clone() };
    let reached = Reached::Round {
        before,
        heard: &round.sets,
        earlier: previous.round.as_ref().map(|earlier| &earlier.sets),
    };
    let linearizable = model.clients.as_ref().and_then(|clients| {
        let run = frames.iter().map(Frame::point).chain([(&state, Some(round.taken()))]);
        clients.judge(machine, &Vec::from_iter(run))
    });
    let (values, judged) = Point { state: (!round.is_stuck).then_some(&state), reached }.judge(
        machine,
        &choices.expected,
        calm,
        linearizable,
    );
    findings.extend(judged);
    findings.sort_by_key(|finding| finding.kind);
    Frame { state, round: Some(round), values, findings }
}

struct Step<'a> {
    model: &'a Model<'a>,
    machine: &'a dyn Machine,
    extension: Option<Extension>,
    /// The run so far.
    frames: &'a [Frame],
    before: &'a SystemData,
    choices: &'a Choices,
    /// The requests of the application.
    requests: Vec<Option<Datum>>,
    /// By sender and receiver: the messages that arrive in place of the current ones.
    late: BTreeMap<(Pid, Pid), Datum>,
    /// The processes that restart after their `update`.
    restarted: Set<Pid>,
    round: Round,
    findings: Vec<Finding>,
}

impl Step<'_> {
    fn n(&self) -> usize {
        self.before.now.len()
    }

    fn place(&self) -> usize {
        self.before.round % self.machine.algorithm().rounds.len()
    }

    /// The result of a function of the algorithm. Without one, the round is stuck.
    fn unless_stuck<T>(
        &mut self,
        what: std::fmt::Arguments<'_>,
        result: Result<T, Stuck>,
    ) -> Option<T> {
        self.round.is_stuck |= result.is_err();
        result.map_err(|why| self.findings.push(Finding::stuck(what, &why))).ok()
    }

    fn note(&mut self, statement: impl std::fmt::Display, why: impl std::fmt::Display) {
        self.findings.push(Finding::new(Kind::Note, format!("`{statement}` has no effect: {why}")));
    }

    /// Returns the next states.
    fn execute(&mut self) -> Vec<Datum> {
        let (machine, before) = (self.machine, self.before);
        let coordinator = round::Round::after(machine, before).map(|round| round.coordinator);
        self.round.coordinator =
            self.unless_stuck(format_args!("`coordinator`"), coordinator).unwrap_or(Pid::new(0));
        let faults = self
            .unless_stuck(format_args!("`faults`"), machine.faults(&before.parameters))
            .unwrap_or(Faults::Benign);
        for p in Pid::all(self.n()).filter(|p| !before.byzantine.contains(p)) {
            if self.unless_stuck(
                format_args!("`halted` of {p}"),
                machine.halted(&before.now[p.index()]),
            ) == Some(false)
            {
                self.round.sets.active.insert(p);
            }
        }
        self.crash_and_recover();
        self.read_requests();
        self.read_restarts();
        self.pass_choices();

        let active = self.round.sets.active.clone();
        active.iter().for_each(|p| self.send(*p));
        self.read_late_messages();
        self.pass_choices();

        active.iter().for_each(|p| self.deliver(*p, faults));
        let mut now = before.now.clone();
        // Without all messages, the results of `update` would mean nothing.
        if !self.round.is_stuck {
            for p in active.iter().copied() {
                now[p.index()] = self.update(p).unwrap_or_else(|| before.now[p.index()].clone());
            }
            self.report_unused();
        }
        now
    }

    fn crash_and_recover(&mut self) {
        for (p, transition) in &self.choices.transitions {
            let statement = format!("{transition} {p}");
            match (transition, self.round.crashed.contains(p)) {
                _ if !self.round.sets.active.contains(p) => {
                    self.note(statement, format_args!("{p} takes no step"));
                }
                (Transition::Crash, false) => self.round.crashed.insert(*p),
                (Transition::Recover, true) => self.round.crashed.remove(p),
                (Transition::Crash, true) => self.note(statement, format_args!("{p} is down")),
                (Transition::Recover, false) => {
                    self.note(statement, format_args!("{p} is running"))
                }
            }
        }
    }

    fn read_requests(&mut self) {
        for (p, text) in &self.choices.requests {
            let is_read = self.model.reads_request(self.before.round);
            let request = if is_read {
                value(text, &self.model.algorithm().request, self.n())
            } else {
                Err("the round reads no request".into())
            };
            match request {
                Ok(request) => self.requests[p.index()] = Some(request),
                Err(why) => self
                    .findings
                    .push(Finding::inapplicable(format_args!("request {p} = {text}"), why)),
            }
        }
    }

    fn send(&mut self, p: Pid) {
        let act = self.round.act(p);
        let at = self.round.plain(self.machine, self.before).moment(p, &act);
        let (outbox, tossed) =
            (self.machine.send(self.place(), &self.before.now[p.index()], &at), at.drew.get());
        self.round.tossed[p.index()] = tossed;
        self.round.outboxes[p.index()] = self.unless_stuck(format_args!("`send` of {p}"), outbox);
    }

    /// Fills the mailbox and the heard-of sets of `to`.
    fn deliver(&mut self, to: Pid, faults: Faults) {
        for from in Pid::all(self.n()) {
            let forged = match self.choices.links.get(&(from, to)) {
                _ if self.round.crashed_end(self.model, from, to).is_some() => continue,
                Some(Link::Lost | Link::Cut) => continue,
                Some(link @ Link::Forged(text)) => {
                    let inapplicable =
                        |why| Finding::inapplicable(link_statement(from, &[to], link), why);
                    self.forgery(from, text, faults)
                        .map_err(|why| self.findings.push(inapplicable(why)))
                        .ok()
                }
                Some(Link::Late(_)) | None => None,
            };
            let sent = self.arriving(from, to);
            let is_safe =
                self.round.sets.active.contains(&from) && (forged.is_none() || forged == sent);
            if is_safe {
                self.round.sets.safe[to.index()].insert(from);
            }
            if is_safe || forged.is_some() {
                self.round.sets.heard[to.index()].insert(from);
            }
            if let Some(message) = forged.or(sent) {
                self.round.mailboxes[to.index()].deliver(from, message);
            }
        }
        let altered = Pid::all(self.n()).filter(|from| self.round.is_forged(*from, to)).count();
        if let Faults::Value { at_most } = faults
            && altered > at_most
        {
            let text = format!(
                "{to} receives {altered} altered messages, and the algorithm tolerates {at_most}"
            );
            self.findings.push(Finding::new(Kind::Outside, text));
        }
    }

    /// The message `text`, if the adversary can send it in the name of `from`.
    fn forgery(&self, from: Pid, text: &str, faults: Faults) -> Result<Datum, String> {
        let (algorithm, before) = (self.model.algorithm(), self.before);
        let f = match faults {
            Faults::Byzantine { at_most } if before.byzantine.contains(&from) => at_most,
            Faults::Value { .. } if self.round.sets.active.contains(&from) => 0,
            Faults::Value { .. } => return Err(format!("{from} has halted")),
            Faults::Byzantine { .. } => return Err(format!("{from} is not faulty")),
            Faults::Benign => return Err("the algorithm assumes that no message is forged".into()),
        };
        let sort = &algorithm.rounds[self.place()].message;
        let message = value(text, sort, self.n())?;
        let refusal = inadmissible(
            &message,
            sort,
            self.n(),
            &Knowledge::new(&algorithm.state, &before.now, &before.byzantine, f),
        );
        refusal.map_or(Ok(message), |expected| Err(format!("the model expects {expected}")))
    }

    fn update(&mut self, p: Pid) -> Option<Datum> {
        let round = self.round.plain(self.machine, self.before);
        let mut act = self.round.act(p);
        act.ties = self.choices.picks.get(&p).cloned().unwrap_or_default();
        let (mailbox, at) = (&self.round.mailboxes[p.index()], round.moment(p, &act));

        // A file may have a native `ready`, which no state depends on.
        let ready = self.machine.ready(self.place(), &round.before[p.index()], mailbox, &at);
        let ready = ready.err().filter(|why| !matches!(why, Stuck::Native(_)));
        let outcome = round.update(p, &act, mailbox);
        self.round.tossed[p.index()] |= at.drew.get() || outcome.has_tossed;
        self.round.scripts[p.index()] = outcome.tape.script();
        self.unless_stuck(format_args!("`ready` of {p}"), ready.map_or(Ok(()), Err))?;
        match self.machine.algorithm().is_object() {
            true => self.unless_stuck(format_args!("the step of the object"), outcome.state),
            false => self.unless_stuck(format_args!("`update` of {p}"), outcome.state),
        }
    }

    /// Reports the choices that the round has not consumed.
    fn report_unused(&mut self) {
        let (choices, active) = (self.choices, self.round.sets.active.clone());
        for ((from, to), link) in &choices.links {
            match link {
                Link::Lost if self.round.sent(*from, *to).is_none() => {
                    self.note(
                        link_statement(*from, &[*to], link),
                        format_args!("{from} sends {to} nothing"),
                    );
                }
                Link::Forged(_) if let Some(p) = self.round.crashed_end(self.model, *from, *to) => {
                    self.note(link_statement(*from, &[*to], link), format_args!("{p} is down"));
                }
                Link::Lost | Link::Forged(_) if !active.contains(to) => {
                    self.note(
                        link_statement(*from, &[*to], link),
                        format_args!("{to} takes no step"),
                    );
                }
                _ => {}
            }
        }
        for p in &choices.coins {
            if !self.model.reads_coin(self.before.round) {
                self.findings.push(Finding::inapplicable(
                    format_args!("coin {p} = true"),
                    "the round reads no coin",
                ));
            } else if !self.round.tossed[p.index()] && !self.model.predicates_read_coins {
                self.note(
                    format_args!("coin {p} = true"),
                    format_args!("{p} does not read its coin"),
                );
            }
        }
        for (p, text) in choices.requests.iter().filter(|(p, _)| !active.contains(p)) {
            self.note(format_args!("request {p} = {text}"), format_args!("{p} takes no step"));
        }
        for (p, script) in choices
            .picks
            .iter()
            .filter(|(p, script)| !self.round.scripts[p.index()].starts_with(script))
        {
            self.findings.push(Finding::inapplicable(
                pick_statement(*p, script),
                format_args!("{p} has no such choice"),
            ));
        }
    }
}
