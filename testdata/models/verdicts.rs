//! The model of `crates/log/src/deployment/panics/inquiry.rs`: a command that panics is left out only if
//! no run has given an answer that depends on it. It holds with late messages and restarts, and each
//! run may have another program.
//!
//! Process 0 stands for the decided log, whose slot 0 has that command. All others are replicas. The
//! log sends each slot once, so a replica that replays it hears late messages.

use heardof::prelude::*;

/// A replica from one start to the next.
#[derive(Data, Copy)]
pub struct Run {
    pub replica: Pid,
    pub life: u64,
}

#[derive(Data, Copy)]
pub enum Kind {
    Command,
    Doubt,
    Vouch,
    Void,
    Executed,
}

/// A `Vouch` names the run that it clears, and all others their proposer.
#[derive(Data, Copy)]
pub struct Entry {
    pub slot: u64,
    pub kind: Kind,
    pub run: Run,
}

#[derive(Data, Copy)]
pub enum Event {
    Write,
    /// What the program of a run does, if it meets the command in this round.
    Panic,
    Abort,
    /// All time-outs pass.
    Wait,
}

#[derive(Data, Copy)]
pub enum Outcome {
    Executed,
    Panicked,
    /// The run has ended, or knows the verdict.
    Over,
}

#[derive(State)]
#[requests(Event)]
pub struct Verdicts {
    pub life: u64,
    pub applied: u64,
    /// It counts from slot 1 on.
    pub outcome: Outcome,
    /// The runs with a command before the first `Doubt` that are not cleared.
    pub suspects: Set<Run>,
    pub doubts: u64,
    /// The log has the own `Doubt`.
    pub is_heard: bool,
    /// The last statement of this run; the last slot of the log.
    pub said: Option<Entry>,
    /// The file `aborted`.
    pub aborted: Option<u64>,

    /// Only the log has these: its records, the slot of the first `Doubt`, and the verdict.
    pub records: Set<(Kind, Run)>,
    pub fence: Option<u64>,
    pub verdict: Option<Kind>,
    #[ghost]
    pub early_commands: Set<(u64, Run)>,

    /// The lives that have answered a command from a state with this one, and those that never will
    /// before the verdict.
    #[ghost]
    pub answered: Set<u64>,
    #[ghost]
    pub innocent: Set<u64>,
    #[sent(Exchange)]
    pub sent: Set<(Pid, Entry)>,
}

type Ctx = Context<(), Event>;

#[pure]
fn log() -> Pid {
    Pid::new(0)
}

#[pure]
fn statement(kind: Kind, run: Run) -> Option<Entry> {
    Some(Entry { slot: 0, kind, run })
}

#[pure]
fn has_judged(p: &Verdicts) -> bool {
    p.said.is_some_and(|said| said.kind == Kind::Void || said.kind == Kind::Executed)
}

#[process]
impl Process for Verdicts {
    type Input = ();
    type Rounds = (Exchange,);
    const LATE_MESSAGES: bool = true;
    fn init(_: (), _ctx: &Ctx) -> Self {
        Verdicts {
            life: 0,
            applied: 0,
            outcome: Outcome::Executed,
            suspects: Set::new(),
            doubts: 0,
            is_heard: false,
            said: None,
            aborted: None,
            records: Set::new(),
            fence: None,
            verdict: None,
            early_commands: Set::new(),
            answered: Set::new(),
            innocent: Set::new(),
            sent: Set::new(),
        }
    }
    fn restart(p: &mut Self, ctx: &Ctx) {
        if ctx.id() != log() {
            p.life += 1;
            p.applied = 0;
            p.outcome = Outcome::Executed;
            p.suspects = Set::new();
            p.doubts = 0;
            p.is_heard = false;
            p.said = None;
        }
    }
}

pub struct Exchange;

#[round]
impl Round<Verdicts> for Exchange {
    type Message = Entry;
    fn send(p: &Verdicts, ctx: &Ctx) -> Outbox<Entry> {
        let own = Run { replica: ctx.id(), life: p.life };
        match p.said {
            Some(entry) if ctx.id() == log() => broadcast(entry),
            _ if ctx.id() != log() && ctx.request() == Some(&Event::Write) => {
                to(log(), Entry { slot: 0, kind: Kind::Command, run: own })
            }
            Some(entry) => to(log(), entry),
            None => silent(),
        }
    }
    fn update(p: &mut Verdicts, mailbox: &Mailbox<Entry>, ctx: &Ctx) {
        let event = ctx.request().copied();
        let own = Run { replica: ctx.id(), life: p.life };
        if ctx.id() == log() {
            if let Some((_, entry)) = mailbox.iter().find(|(sender, _)| *sender != log()) {
                let is_new = !p.records.contains(&(entry.kind, entry.run));
                let is_due = entry.kind != Kind::Vouch || p.fence.is_some();
                if p.verdict.is_none() && is_new && is_due {
                    match entry.kind {
                        Kind::Command if p.fence.is_none() => {
                            p.early_commands.insert((p.applied, entry.run));
                        }
                        Kind::Doubt if p.fence.is_none() => p.fence = Some(p.applied),
                        Kind::Void | Kind::Executed => p.verdict = Some(entry.kind),
                        _ => {}
                    }
                    p.records.insert((entry.kind, entry.run));
                    p.said = Some(Entry { slot: p.applied, kind: entry.kind, run: entry.run });
                    p.applied += 1;
                }
            }
        } else if p.outcome != Outcome::Over {
            let has_waited = event == Some(Event::Wait) && p.is_heard;

            if let Some(entry) = mailbox.from(log()).filter(|entry| entry.slot == p.applied) {
                p.applied += 1;
                if entry.slot == 0 && event == Some(Event::Abort) {
                    p.innocent.insert(p.life);
                    p.aborted = Some(p.life);
                    p.outcome = Outcome::Over;
                } else if entry.slot == 0 && event == Some(Event::Panic) {
                    p.innocent.insert(p.life);
                    p.outcome = Outcome::Panicked;
                    p.said = statement(Kind::Doubt, own);
                }

                let has_executed = p.outcome == Outcome::Executed;
                match entry.kind {
                    // After the first `Doubt` a run holds its answers back.
                    Kind::Command if p.doubts > 0 => {}
                    Kind::Command => {
                        p.suspects.insert(entry.run);
                        if has_executed && entry.run == own {
                            p.answered.insert(p.life);
                        }
                    }
                    Kind::Doubt => {
                        if has_executed && p.doubts == 0 {
                            p.said = statement(Kind::Executed, own);
                        }
                        p.doubts += 1;
                        p.is_heard |= entry.run == own;
                        p.suspects.remove(&entry.run);
                    }
                    Kind::Vouch => {
                        p.suspects.remove(&entry.run);
                    }
                    Kind::Void | Kind::Executed => p.outcome = Outcome::Over,
                }
            }

            if p.is_heard && !has_judged(p) && p.outcome == Outcome::Panicked {
                if let Some(life) = p.aborted {
                    let run = Run { replica: ctx.id(), life };
                    if p.suspects.contains(&run) {
                        p.suspects.remove(&run);
                        p.said = statement(Kind::Vouch, run);
                    }
                }

                let is_unopposed = has_waited || p.doubts + 1 >= ctx.n() as u64;
                if p.suspects.is_empty() {
                    if is_unopposed && 2 * p.doubts + 1 > ctx.n() as u64 {
                        p.said = statement(Kind::Void, own);
                    }
                } else if has_waited {
                    p.outcome = Outcome::Over;
                }
            }
        }
    }
}

#[pure]
fn is_innocent(s: &System<Verdicts>, run: Run) -> bool {
    s[run.replica].innocent.contains(&run.life)
}

/// Whether a statement is true.
#[pure]
fn is_true(s: &System<Verdicts>, kind: Kind, run: Run) -> bool {
    match kind {
        Kind::Doubt | Kind::Vouch => is_innocent(s, run),
        Kind::Void => {
            s[log()].fence.is_some()
                && s[log()].early_commands.all(|(_, suspect)| is_innocent(s, *suspect))
        }
        Kind::Command | Kind::Executed => true,
    }
}

/// Whether the log has decided this.
#[pure]
fn is_decided(decided: &Verdicts, entry: Entry) -> bool {
    let is_early = decided.fence.is_none_or(|fence| entry.slot < fence);
    entry.slot < decided.applied
        && (entry.kind != Kind::Doubt || !is_early)
        && (entry.kind == Kind::Doubt || decided.fence != Some(entry.slot))
        && (entry.kind != Kind::Command
            || !is_early
            || decided.early_commands.contains(&(entry.slot, entry.run)))
        && decided.early_commands.all(|(slot, run)| {
            *slot != entry.slot || entry.kind == Kind::Command && entry.run == *run
        })
}

#[spec]
impl Verdicts {
    #[property]
    pub fn no_answered_command_is_left_out(s: &System<Self>) -> bool {
        s[log()].verdict != Some(Kind::Void) || s.forall(|i| s[i].answered.is_empty())
    }
    #[invariant]
    pub fn the_log_sends_its_slots(s: &System<Self>) -> bool {
        let decided = &s[log()];
        decided.sent.all(|(_, entry)| is_decided(decided, *entry))
            && decided.said.is_none_or(|entry| is_decided(decided, entry))
            && decided.fence.is_none_or(|fence| fence < decided.applied)
            && decided.early_commands.all(|(slot, _)| {
                *slot < decided.applied && decided.fence.is_none_or(|fence| *slot < fence)
            })
    }
    #[invariant]
    pub fn replicas_have_prefixes(s: &System<Self>) -> bool {
        let decided = &s[log()];
        s.forall(|i| {
            i == log()
                || s[i].applied <= decided.applied
                    && (s[i].doubts > 0) == decided.fence.is_some_and(|fence| fence < s[i].applied)
                    && (!s[i].is_heard || s[i].doubts > 0)
                    && decided.early_commands.all(|(slot, run)| {
                        *slot >= s[i].applied || s[i].suspects.contains(run) || is_innocent(s, *run)
                    })
        })
    }
    #[invariant]
    pub fn who_has_answered_is_a_suspect(s: &System<Self>) -> bool {
        s.forall(|i| {
            s[i].answered.all(|life| {
                let run = Run { replica: i, life: *life };
                i != log()
                    && !s[i].innocent.contains(life)
                    && *life <= s[i].life
                    && s[log()].early_commands.any(|(slot, suspect)| {
                        *suspect == run && (*life < s[i].life || *slot < s[i].applied)
                    })
            })
        })
    }
    #[invariant]
    pub fn the_innocent_stay_so(s: &System<Self>) -> bool {
        s.forall(|i| {
            let is_innocent = s[i].innocent.contains(&s[i].life);
            let may_answer = s[i].outcome == Outcome::Executed && s[i].doubts == 0;
            s[i].innocent.all(|life| *life <= s[i].life)
                && s[i].aborted.is_none_or(|life| s[i].innocent.contains(&life))
                && !(is_innocent && may_answer)
        })
    }
    #[invariant]
    pub fn all_statements_are_true(s: &System<Self>) -> bool {
        s.forall(|i| {
            s[i].said.is_none_or(|entry| is_true(s, entry.kind, entry.run))
                && s[i].sent.all(|(_, entry)| is_true(s, entry.kind, entry.run))
        })
    }
    #[invariant]
    pub fn the_verdict_is_true(s: &System<Self>) -> bool {
        s[log()].verdict != Some(Kind::Void)
            || is_true(s, Kind::Void, Run { replica: log(), life: 0 })
    }
}
