//! The model of `crates/log/src/deployment/lineage.rs`: only the results of the reference program
//! count. It holds with late messages and restarts, and each run may have another program.
//!
//! Process 0 stands for the decided log, and all others are replicas. Each slot has one command.
//! Any program may become the reference after any slot. The model has no operator who accepts a
//! replay.

use heardof::prelude::*;

/// A command adds `step` to the state, and the sum is its answer.
#[derive(Data, Copy)]
pub struct Program {
    pub step: u64,
}

/// A state, and the number of slots that have led to it.
#[derive(Data, Copy)]
pub struct Point {
    pub slots: u64,
    pub state: u64,
}

#[derive(Data, Copy)]
pub enum Message {
    /// A slot with its number, and its reference program.
    Slot(u64, Program),
    /// A copy of the state, or the answer to a command that was passed on.
    Result(Point),
}

#[derive(Data, Copy)]
pub enum Event {
    /// The log gets a slot with this reference program.
    Decide(Program),
    /// The next run of a replica gets this program.
    Deploy(Program),
    Store,
}

#[derive(State)]
#[parameters(Program)]
#[requests(Event)]
pub struct Programs {
    /// For the log, this is the reference program of its last slot.
    pub program: Program,
    pub deployed: Program,
    pub at: Point,
    /// Otherwise the state is a cache.
    pub is_exact: bool,
    pub stored: Point,

    /// Only the log has this: what the reference program of each slot makes of the state before.
    #[ghost]
    pub history: Set<Point>,
    /// The answers that clients have seen.
    #[ghost]
    pub shown: Set<Point>,
    #[sent(Exchange)]
    pub sent: Set<(Pid, Message)>,
}

type Ctx = Context<Program, Event>;

#[pure]
fn log() -> Pid {
    Pid::new(0)
}

#[pure]
fn applied(point: Point, program: Program) -> Point {
    Point { slots: point.slots + 1, state: point.state + program.step }
}

#[process]
impl Process for Programs {
    type Input = ();
    type Rounds = (Exchange,);
    const LATE_MESSAGES: bool = true;
    fn init(_: (), ctx: &Ctx) -> Self {
        let (first, start) = (*ctx.parameters(), Point { slots: 0, state: 0 });
        let mut history = Set::new();
        history.insert(start);
        Programs {
            program: first,
            deployed: first,
            at: start,
            is_exact: true,
            stored: start,
            history,
            shown: Set::new(),
            sent: Set::new(),
        }
    }
    fn restart(p: &mut Self, ctx: &Ctx) {
        if ctx.id() != log() {
            p.program = p.deployed;
            p.at = p.stored;
            p.is_exact = true;
        }
    }
}

pub struct Exchange;

#[round]
impl Round<Programs> for Exchange {
    type Message = Message;
    fn send(p: &Programs, ctx: &Ctx) -> Outbox<Message> {
        if p.at.slots == 0 || !p.is_exact {
            silent()
        } else if ctx.id() == log() {
            broadcast(Message::Slot(p.at.slots - 1, p.program))
        } else {
            broadcast(Message::Result(p.at))
        }
    }
    fn update(p: &mut Programs, mailbox: &Mailbox<Message>, ctx: &Ctx) {
        let event = ctx.request().copied();
        if ctx.id() == log() {
            if let Some(Event::Decide(program)) = event {
                p.program = program;
                p.at = applied(p.at, program);
                p.history.insert(p.at);
            }
        } else {
            if let Some(Event::Deploy(program)) = event {
                p.deployed = program;
            }

            if let Some(Message::Slot(number, reference)) = mailbox.from(log()) {
                if *number == p.at.slots {
                    p.at = applied(p.at, p.program);
                    p.is_exact &= *reference == p.program;
                }
            }

            let other = mailbox.iter().find(|(sender, _)| *sender != log());
            if let Some((_, Message::Result(point))) = other {
                p.shown.insert(*point);
                if !p.is_exact {
                    p.at = *point;
                    p.is_exact = true;
                }
            }

            if p.is_exact {
                p.shown.insert(p.at);
                if event == Some(Event::Store) {
                    p.stored = p.at;
                }
            }
        }
    }
}

/// Whether reference programs alone have computed this.
#[pure]
fn counts(s: &System<Programs>, point: Point) -> bool {
    s[log()].history.contains(&point)
}

#[pure]
fn is_true(s: &System<Programs>, message: Message) -> bool {
    match message {
        Message::Slot(number, reference) => {
            let points = &s[log()].history;
            number < s[log()].at.slots
                && points.all(|it| it.slots != number || counts(s, applied(*it, reference)))
        }
        Message::Result(point) => counts(s, point),
    }
}

#[spec]
impl Programs {
    #[property]
    pub fn the_reference_has_computed_every_answer(s: &System<Self>) -> bool {
        s.forall(|i| s[i].shown.all(|point| counts(s, *point)))
    }
    #[invariant]
    pub fn what_is_shown_counts(s: &System<Self>) -> bool {
        s.forall(|i| s[i].shown.all(|point| counts(s, *point)))
    }
    #[invariant]
    pub fn the_reference_has_computed_what_is_sent_or_stored(s: &System<Self>) -> bool {
        s.forall(|i| counts(s, s[i].stored) && s[i].sent.all(|(_, message)| is_true(s, *message)))
    }
    /// This includes the state from which a successor begins.
    #[invariant]
    pub fn the_reference_has_computed_every_exact_state(s: &System<Self>) -> bool {
        s.forall(|i| !s[i].is_exact || counts(s, s[i].at))
    }
    #[invariant]
    pub fn a_command_has_one_result(s: &System<Self>) -> bool {
        let decided = &s[log()];
        decided.history.all(|one| {
            one.slots <= decided.at.slots
                && decided.history.all(|other| one.slots != other.slots || *one == *other)
        })
    }
    #[invariant]
    pub fn the_log_has_its_last_slot(s: &System<Self>) -> bool {
        let decided = &s[log()];
        decided.is_exact
            && (decided.at.slots == 0
                || is_true(s, Message::Slot(decided.at.slots - 1, decided.program)))
    }
}
