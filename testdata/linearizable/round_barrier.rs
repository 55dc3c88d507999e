//! The model of `crates/node/src/barrier.rs`: a call is read in a later round than every answer that
//! a client has seen before the call arrived. It holds with late messages and restarts.
//!
//! The *frontier* of a process is the first round of the served algorithm that it has not entered.
//! Processes advance it independently. The rounds of this model are just steps in real time. Every
//! process takes calls, and only the members of the barrier count for its majorities.

use heardof::prelude::*;
use heardof::roles::Roles;

#[derive(Data, Copy)]
pub enum Role {
    Member,
    Other,
}

#[derive(Data, Copy)]
pub enum Event {
    /// The process enters a round.
    Enter,
    /// Its rounds become durable.
    Sync,
    /// The algorithm has an answer of the round before this one.
    Answer(u64),
    /// Calls arrive, and share a new question.
    Ask,
    /// The algorithm could read the watched calls in this round.
    Read(u64),
}

#[derive(Data, Copy)]
pub struct Report {
    pub frontier: u64,
    pub question: u64,
    /// The receiver's question that the sender has heard before it took `frontier`.
    pub reply: u64,
}

/// The property is about the calls that arrive in the step `moment`, which is arbitrary.
#[derive(Data)]
pub struct Watch {
    pub moment: usize,
    pub roles: Roles<Role>,
}

#[derive(State, Default)]
#[parameters(Watch)]
#[requests(Event)]
pub struct RoundBarrier {
    pub frontier: u64,
    pub durable: u64,
    /// No life of a process uses a question of an earlier one.
    pub question: u64,
    /// For each peer: its last question, the latest own one that it has replied to, and its
    /// highest frontier.
    pub asked: Map<Pid, u64>,
    pub replied: Map<Pid, u64>,
    pub known: Map<Pid, u64>,
    /// The question of the watched calls; 0 if there are none.
    pub watched: u64,
    /// The round that has read them.
    pub read_in: Option<u64>,
    /// One more than the round of the latest answer that has left.
    pub answered: u64,
    /// `answered` and `durable` after the step `moment`.
    #[ghost]
    pub answered_before: u64,
    #[ghost]
    pub durable_before: u64,
    #[sent(Exchange)]
    pub reports: Set<(Pid, Report)>,
}

type Ctx = Context<Watch, Event>;

#[pure]
fn of(numbers: &Map<Pid, u64>, q: Pid) -> u64 {
    numbers.get(&q).copied().unwrap_or(0)
}

#[pure]
fn is_member(watch: &Watch, q: Pid) -> bool {
    watch.roles.is(q, Role::Member)
}

#[pure]
fn is_majority(watch: &Watch, members: usize) -> bool {
    2 * members > watch.roles.count(Role::Member)
}

#[process]
impl Process for RoundBarrier {
    type Input = ();
    type Rounds = (Exchange,);
    const LATE_MESSAGES: bool = true;
    fn init(_: (), _: &Ctx) -> Self {
        Self::default()
    }
    fn restart(p: &mut Self, _: &Ctx) {
        p.frontier = p.durable;
        p.asked = Map::new();
        p.replied = Map::new();
        p.known = Map::new();
        p.watched = 0;
        p.read_in = None;
    }
}

pub struct Exchange;

#[round]
impl Round<RoundBarrier> for Exchange {
    type Message = Report;
    /// A report waits for the disk. A process also reports to itself.
    fn send(p: &RoundBarrier, ctx: &Ctx) -> Outbox<Report> {
        each(&ctx.processes(), |q| {
            Some(Report { frontier: p.durable, question: p.question, reply: of(&p.asked, q) })
        })
    }
    fn update(p: &mut RoundBarrier, mailbox: &Mailbox<Report>, ctx: &Ctx) {
        if let Some((q, report)) = mailbox.iter().next() {
            p.asked.insert(q, report.question);
            p.replied.insert(q, of(&p.replied, q).max(report.reply));
            p.known.insert(q, of(&p.known, q).max(report.frontier));
        }

        let watch = ctx.parameters();
        match ctx.request().copied() {
            Some(Event::Enter) => p.frontier += 1,
            Some(Event::Sync) => p.durable = p.frontier,
            Some(Event::Answer(end)) => {
                let entered =
                    ctx.processes().count(|q| is_member(watch, *q) && of(&p.known, *q) >= end);
                if is_majority(watch, entered) {
                    p.answered = p.answered.max(end);
                }
            }
            Some(Event::Ask) => {
                p.question += 1;
                if ctx.round() == watch.moment {
                    p.watched = p.question;
                }
            }
            Some(Event::Read(round)) => {
                let fresh = ctx.processes().count(|q| {
                    is_member(watch, *q)
                        && of(&p.replied, *q) >= p.watched
                        && of(&p.known, *q) <= round
                });
                if p.watched > 0 && is_majority(watch, fresh) {
                    p.read_in = Some(round);
                }
            }
            None => {}
        }

        if ctx.round() <= watch.moment {
            p.answered_before = p.answered;
            p.durable_before = p.durable;
        }
    }
}

#[spec]
impl RoundBarrier {
    #[resilience]
    pub fn has_members(_n: usize, watch: &Watch) -> bool {
        watch.roles.count(Role::Member) > 0
    }
    /// A call is read after the round of every answer that has left before it arrived.
    #[property]
    pub fn follows_answers(s: &System<Self>) -> bool {
        s.forall_pairs(|i, j| s[i].read_in.is_none_or(|round| round >= s[j].answered_before))
    }
    #[invariant]
    pub fn snapshots(s: &System<Self>) -> bool {
        s.forall(|i| {
            s[i].durable_before <= s[i].durable
                && s[i].durable <= s[i].frontier
                && (s.round() > s.parameters().moment
                    || s[i].watched == 0 && s[i].read_in.is_none())
        })
    }
    /// Nobody knows a frontier that is not durable, or a question that was not asked.
    #[invariant]
    pub fn from_the_past(s: &System<Self>) -> bool {
        s.forall_pairs(|i, j| {
            of(&s[i].known, j) <= s[j].durable
                && of(&s[i].asked, j) <= s[j].question
                && of(&s[i].replied, j) <= s[i].question
        }) && s.forall(|i| {
            s[i].reports.all(|(j, report)| {
                report.frontier <= s[i].durable
                    && report.question <= s[i].question
                    && report.reply <= s[*j].question
            })
        })
    }
    #[invariant]
    pub fn at_a_majority(s: &System<Self>) -> bool {
        let watch = s.parameters();
        s.forall(|i| {
            is_majority(watch, s.count(|j| is_member(watch, j) && s[j].durable >= s[i].answered))
        })
    }
    #[invariant]
    pub fn was_at_a_majority(s: &System<Self>) -> bool {
        let watch = s.parameters();
        s.forall(|i| {
            let end = s[i].answered_before;
            is_majority(watch, s.count(|j| is_member(watch, j) && s[j].durable_before >= end))
        })
    }
    #[invariant]
    pub fn replies_are_fresh(s: &System<Self>) -> bool {
        s.forall_pairs(|i, j| {
            s[i].watched == 0
                || of(&s[i].replied, j) < s[i].watched
                || of(&s[i].known, j) >= s[j].durable_before
        }) && s.forall(|i| {
            s[i].reports.all(|(j, report)| {
                s[*j].watched == 0
                    || report.reply < s[*j].watched
                    || report.frontier >= s[i].durable_before
            })
        })
    }
    #[invariant]
    pub fn read_late(s: &System<Self>) -> bool {
        let watch = s.parameters();
        s.forall(|i| {
            s[i].read_in.is_none_or(|round| {
                is_majority(watch, s.count(|j| is_member(watch, j) && s[j].durable_before <= round))
            })
        })
    }
}
