//! The model of `crates/log/src/cluster/holders.rs`: no two data directories vote under one name in
//! the same slot. It holds with late messages and restarts, for every window.
//!
//! Process 0 stands for the decided log. All others are directories of one member, any number of
//! which may run at once. Process 1 is the first holder of the name.

use heardof::prelude::*;

/// What a prefix of the log says about the name.
#[derive(Data, Copy)]
pub struct Prefix {
    pub slots: u64,
    pub holder: Pid,
    /// The first slot in which the holder votes.
    pub first: u64,
}

#[derive(Data, Copy)]
pub enum Event {
    /// The log decides a command.
    Append,
    /// The applied slots of a directory become durable.
    Sync,
    /// A directory votes so many slots after those that it has applied.
    Vote(u64),
}

/// A directory votes at most so many slots after the next one.
#[derive(Data, Copy)]
pub struct Window {
    pub ahead: u64,
}

#[derive(State)]
#[parameters(Window)]
#[requests(Event)]
pub struct Holders {
    pub applied: Prefix,
    pub durable: Prefix,
    /// The slot of its last vote, and what it had applied then. Any vote may be the last.
    pub vote: Option<u64>,
    #[ghost]
    pub basis: Prefix,
    #[sent(Exchange)]
    pub sent: Set<(Pid, Prefix)>,
    /// All prefixes of the log.
    #[ghost]
    pub prefixes: Set<Prefix>,
}

type Ctx = Context<Window, Event>;

#[pure]
fn log() -> Pid {
    Pid::new(0)
}

/// The rule: only the holder votes.
#[pure]
fn may_vote(applied: Prefix, directory: Pid, slot: u64) -> bool {
    applied.holder == directory && applied.first <= slot
}

#[process]
impl Process for Holders {
    type Input = ();
    type Rounds = (Exchange,);
    const LATE_MESSAGES: bool = true;
    fn init(_: (), ctx: &Ctx) -> Self {
        let empty = Prefix { slots: 0, holder: log().successor(ctx.n()), first: 0 };
        Holders {
            applied: empty,
            durable: empty,
            vote: None,
            basis: empty,
            sent: Set::new(),
            prefixes: Set::of([empty]),
        }
    }
    fn restart(p: &mut Self, ctx: &Ctx) {
        if ctx.id() != log() {
            p.applied = p.durable;
        }
    }
}

pub struct Exchange;

#[round]
impl Round<Holders> for Exchange {
    /// From the log: slots or a snapshot. From a directory: a claim against that holder.
    type Message = Prefix;
    fn send(p: &Holders, ctx: &Ctx) -> Outbox<Prefix> {
        if ctx.id() == log() {
            broadcast(p.applied)
        } else if p.vote.is_none() && p.applied.holder != ctx.id() {
            to(log(), p.applied)
        } else {
            silent()
        }
    }
    fn update(p: &mut Holders, mailbox: &Mailbox<Prefix>, ctx: &Ctx) {
        let ahead = ctx.parameters().ahead;
        if ctx.id() == log() {
            let slots = p.applied.slots + 1;
            if let Some((claimant, seen)) = mailbox.iter().next() {
                if claimant != log() && seen.first == p.applied.first {
                    p.applied = Prefix { slots, holder: claimant, first: slots + ahead + 1 };
                }
            }
            if ctx.request() == Some(&Event::Append) {
                p.applied.slots = slots;
            }
            p.prefixes.insert(p.applied);
        } else {
            if let Some(later) = mailbox.from(log()) {
                if later.slots > p.applied.slots {
                    p.applied = *later;
                }
            }
            match ctx.request().copied() {
                Some(Event::Sync) => p.durable = p.applied,
                Some(Event::Vote(offset)) => {
                    let slot = p.applied.slots + offset;
                    if offset <= ahead && may_vote(p.applied, ctx.id(), slot) {
                        p.vote = Some(slot);
                        p.basis = p.applied;
                    }
                }
                Some(Event::Append) | None => {}
            }
        }
    }
}

#[spec]
impl Holders {
    #[property]
    pub fn one_voter_for_each_slot(s: &System<Self>) -> bool {
        s.forall_pairs(|i, j| i == j || s[i].vote.is_none() || s[i].vote != s[j].vote)
    }
    /// So a read recognises a superseded directory by the end of its votes.
    #[property]
    pub fn superseded_votes_end_early(s: &System<Self>) -> bool {
        let decided = s[log()].applied;
        s.forall(|i| i == decided.holder || s[i].vote.is_none_or(|slot| slot + 1 < decided.first))
    }
    #[invariant]
    pub fn all_are_prefixes(s: &System<Self>) -> bool {
        let prefixes = &s[log()].prefixes;
        s[log()].sent.all(|(_, prefix)| prefixes.contains(prefix))
            && s.forall(|i| {
                prefixes.contains(&s[i].applied)
                    && prefixes.contains(&s[i].durable)
                    && prefixes.contains(&s[i].basis)
            })
    }
    #[invariant]
    pub fn a_later_holder_begins_beyond_the_window(s: &System<Self>) -> bool {
        let prefixes = &s[log()].prefixes;
        prefixes.all(|early| {
            early.slots <= s[log()].applied.slots
                && prefixes.all(|late| {
                    late.slots < early.slots
                        || late.holder == early.holder
                        || late.first > early.slots + s.parameters().ahead + 1
                })
        })
    }
    #[invariant]
    pub fn votes_follow_the_rule(s: &System<Self>) -> bool {
        s.forall(|i| {
            s[i].vote.is_none_or(|slot| {
                may_vote(s[i].basis, i, slot) && slot <= s[i].basis.slots + s.parameters().ahead
            })
        })
    }
}
