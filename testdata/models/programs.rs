//! The model of `crates/log/src/deployment/lineage.rs`: clients see only the results of the reference
//! program. It holds with late messages and restarts, and each run may have another program.
//!
//! Process 0 stands for the decided log. Its slot 0 has a command, and every later slot a takeover,
//! which begins the term with that number. All other processes are replicas.

use heardof::prelude::*;

/// The result of a command that panics.
const PANIC: u64 = 0;

/// Two programs may give the same result for the command, or different ones.
#[derive(Data, Copy)]
pub struct Program {
    pub is_next: bool,
    pub result: u64,
}

/// A slot of the log. Slot 0 names the first reference program, and no run.
#[derive(Data, Copy)]
pub struct Term {
    pub number: u64,
    /// A replica, and its life.
    pub run: (Pid, u64),
    /// What the state of that run has for the command. The shipped record needs no such field.
    pub result: u64,
    /// An authority of the term before has confirmed that, so the run reports nothing unchecked.
    pub is_checked: bool,
}

#[derive(Data, Copy)]
pub enum Message {
    /// A proposal to the log, or a slot from it.
    Slot(Term),
    /// What an authority has in a term: the hash of its answers, or a copy of its state.
    Attestation(u64, u64),
}

#[derive(Data, Copy)]
pub enum Event {
    /// The next run gets this program.
    Deploy(Program),
    TakeOver,
    /// The replica takes the next attestation as a copy of the state.
    Fetch,
}

#[derive(State)]
#[parameters(Program)]
#[requests(Event)]
pub struct Programs {
    pub life: u64,
    pub program: Program,
    pub deployed: Program,
    pub applied: u64,
    /// These count from slot 1 on. An authority needs no confirmation.
    pub result: u64,
    pub is_authority: bool,
    pub is_confirmed: bool,

    /// Only the log has these: its last slot, and the result of each term.
    pub last: Term,
    pub results: Set<(u64, u64)>,
    pub are_all_checked: bool,

    /// The results that clients have seen, each with its term.
    #[ghost]
    pub shown: Set<(u64, u64)>,
    #[sent(Exchange)]
    pub sent: Set<(Pid, Message)>,
}

type Ctx = Context<Program, Event>;

#[pure]
fn log() -> Pid {
    Pid::new(0)
}

#[process]
impl Process for Programs {
    type Input = ();
    type Rounds = (Exchange,);
    const LATE_MESSAGES: bool = true;
    fn init(_: (), ctx: &Ctx) -> Self {
        let first = *ctx.parameters();
        let mut results = Set::new();
        results.insert((0, first.result));
        Programs {
            life: 0,
            program: first,
            deployed: first,
            applied: 0,
            result: PANIC,
            is_authority: false,
            is_confirmed: false,
            last: Term { number: 0, run: (log(), 0), result: first.result, is_checked: true },
            results,
            are_all_checked: true,
            shown: Set::new(),
            sent: Set::new(),
        }
    }
    fn restart(p: &mut Self, ctx: &Ctx) {
        if ctx.id() != log() {
            p.life += 1;
            p.program = p.deployed;
            p.applied = 0;
            p.result = PANIC;
            p.is_authority = false;
            p.is_confirmed = false;
        }
    }
}

pub struct Exchange;

#[round]
impl Round<Programs> for Exchange {
    type Message = Message;
    fn send(p: &Programs, ctx: &Ctx) -> Outbox<Message> {
        let has_result = p.applied > 0 && p.result != PANIC;
        if ctx.id() == log() {
            broadcast(Message::Slot(p.last))
        } else if has_result && ctx.request() == Some(&Event::TakeOver) {
            let run = (ctx.id(), p.life);
            let term = Term { number: p.applied, run, result: p.result, is_checked: p.is_confirmed };
            to(log(), Message::Slot(term))
        } else if has_result && p.is_authority {
            broadcast(Message::Attestation(p.applied - 1, p.result))
        } else {
            silent()
        }
    }
    fn update(p: &mut Programs, mailbox: &Mailbox<Message>, ctx: &Ctx) {
        let event = ctx.request().copied();
        let other = mailbox.iter().find(|(sender, _)| *sender != log());
        if ctx.id() == log() {
            // Of several takeovers from one term, only the first counts.
            if let Some((_, Message::Slot(term))) = other {
                if term.number == p.last.number + 1 {
                    p.last = *term;
                    p.results.insert((term.number, term.result));
                    p.are_all_checked &= term.is_checked;
                }
            }
        } else {
            if let Some(Event::Deploy(program)) = event {
                p.deployed = program;
            }

            if let Some(Message::Slot(term)) = mailbox.from(log()) {
                if term.number == p.applied {
                    if term.number == 0 {
                        p.result = p.program.result;
                        p.is_authority = p.program == *ctx.parameters();
                    } else {
                        let is_own = term.run == (ctx.id(), p.life);
                        p.is_authority = is_own && term.result == p.result;
                    }
                    p.is_confirmed = p.is_authority;
                    p.applied += 1;
                }
            }

            if let Some((_, Message::Attestation(term, result))) = other {
                if *term + 1 == p.applied {
                    if event == Some(Event::Fetch) {
                        p.result = *result;
                    }
                    p.is_confirmed |= p.result == *result;
                }
            }

            if p.is_confirmed && p.result != PANIC {
                p.shown.insert((p.applied - 1, p.result));
            }
        }
    }
}

/// Whether this is the result of that term.
#[pure]
fn is_reference(s: &System<Programs>, number: u64, result: u64) -> bool {
    s[log()].results.contains(&(number, result))
}

#[pure]
fn is_true(s: &System<Programs>, sender: Pid, message: Message) -> bool {
    match message {
        Message::Slot(term) if sender == log() => is_reference(s, term.number, term.result),
        Message::Slot(term) => {
            term.number > 0 && (!term.is_checked || is_reference(s, term.number - 1, term.result))
        }
        Message::Attestation(number, result) => is_reference(s, number, result),
    }
}

#[spec]
impl Programs {
    /// A result changes only by a takeover that reports an unchecked command.
    #[property]
    pub fn no_result_changes_silently(s: &System<Self>) -> bool {
        !s[log()].are_all_checked
            || s.forall(|i| s[i].shown.all(|(_, result)| *result == s.parameters().result))
    }
    #[property]
    pub fn all_replicas_show_one_result_in_a_term(s: &System<Self>) -> bool {
        s.forall_pairs(|i, j| {
            s[i].shown.all(|(term, result)| {
                s[j].shown.all(|(other, its)| *term != *other || *result == *its)
            })
        })
    }
    /// So an authority may leave such a command out, without the word of any other run.
    #[property]
    pub fn nobody_has_shown_what_panics_in_the_reference(s: &System<Self>) -> bool {
        s.parameters().result != PANIC
            || s[log()].last.number > 0
            || s.forall(|i| s[i].shown.is_empty())
    }
    #[invariant]
    pub fn the_terms_are_a_chain(s: &System<Self>) -> bool {
        let decided = &s[log()];
        let first = s.parameters().result;
        is_reference(s, 0, first)
            && is_reference(s, decided.last.number, decided.last.result)
            && decided.results.all(|(number, result)| {
                *number <= decided.last.number
                    && (!decided.are_all_checked || *result == first)
                    && decided.results.all(|(other, its)| *number != *other || *result == *its)
            })
    }
    #[invariant]
    pub fn all_messages_are_true(s: &System<Self>) -> bool {
        s.forall(|i| s[i].sent.all(|(_, message)| is_true(s, i, *message)))
    }
    #[invariant]
    pub fn what_is_confirmed_is_the_reference(s: &System<Self>) -> bool {
        s.forall(|i| {
            (!s[i].is_authority || s[i].is_confirmed)
                && (!s[i].is_confirmed
                    || s[i].applied > 0 && is_reference(s, s[i].applied - 1, s[i].result))
                && s[i].shown.all(|(term, result)| {
                    *result != PANIC && is_reference(s, *term, *result)
                })
        })
    }
}
