//! The model of `crates/log/src/cluster/holders.rs` and `witness.rs`: no two data directories vote
//! under one name in the same slot, and a witness accepts no copy that lacks what it has heard. Both
//! hold with late messages and restarts, for every window.
//!
//! Process 0 stands for the decided log, and is the witness. All others are directories of one
//! member, any number of which may run at once. Process 1 is the first holder of the name.

use heardof::prelude::*;

/// What a prefix of the log says about the name.
#[derive(Data, Copy)]
pub struct Prefix {
    pub slots: u64,
    pub holder: Pid,
    /// The first slot in which the holder votes.
    pub first: u64,
}

/// A start of a directory, and how many slots it has found.
#[derive(Data, Copy)]
pub struct Run {
    pub number: u64,
    pub found: u64,
}

/// What a heartbeat says about its directory.
#[derive(Data, Copy)]
pub struct Confirmation {
    pub run: Run,
    pub stored: u64,
}

#[derive(Data, Copy)]
pub enum Event {
    /// The log decides a command.
    Append,
    /// The applied slots of a directory become durable.
    Sync,
    /// A directory votes so many slots after those that it has applied.
    Vote(u64),
    /// A directory is copied.
    Backup,
    /// It starts from that copy.
    Revert,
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
    pub copy: Prefix,
    pub run: Run,
    /// The slot of its last vote, and what it had applied then. Any vote may be the last.
    pub vote: Option<u64>,
    #[ghost]
    pub basis: Prefix,
    #[sent(Exchange)]
    pub sent: Set<(Pid, Prefix)>,
    /// All prefixes of the log.
    #[ghost]
    pub prefixes: Set<Prefix>,
    /// What the witness remembers of each directory, and all that it has accepted.
    pub records: Map<Pid, Confirmation>,
    #[ghost]
    pub accepted: Set<(Pid, Confirmation)>,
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

/// The rule of the witness: another run has found all that was confirmed.
#[pure]
fn continues(known: Confirmation, new: Confirmation) -> bool {
    known.stored <= if known.run == new.run { new.stored } else { new.run.found }
}

#[process]
impl Process for Holders {
    type Input = ();
    type Rounds = (Exchange, Heartbeat);
    const LATE_MESSAGES: bool = true;
    fn init(_: (), ctx: &Ctx) -> Self {
        let empty = Prefix { slots: 0, holder: log().successor(ctx.n()), first: 0 };
        Holders {
            applied: empty,
            durable: empty,
            copy: empty,
            run: Run { number: 0, found: 0 },
            vote: None,
            basis: empty,
            sent: Set::new(),
            prefixes: Set::of([empty]),
            records: Map::new(),
            accepted: Set::new(),
        }
    }
    fn restart(p: &mut Self, ctx: &Ctx) {
        if ctx.id() != log() {
            p.applied = p.durable;
            p.run = Run { number: p.run.number + 1, found: p.durable.slots };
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
                Some(Event::Backup) => p.copy = p.durable,
                Some(Event::Revert) => {
                    p.durable = p.copy;
                    p.applied = p.copy;
                    p.run = Run { number: p.run.number + 1, found: p.copy.slots };
                }
                Some(Event::Append) | None => {}
            }
        }
    }
}

pub struct Heartbeat;

#[round]
impl Round<Holders> for Heartbeat {
    type Message = Confirmation;
    fn send(p: &Holders, ctx: &Ctx) -> Outbox<Confirmation> {
        if ctx.id() == log() {
            silent()
        } else {
            to(log(), Confirmation { run: p.run, stored: p.durable.slots })
        }
    }
    fn update(p: &mut Holders, mailbox: &Mailbox<Confirmation>, _: &Ctx) {
        if let Some((directory, new)) = mailbox.iter().next() {
            let is_continued = p.records.get(&directory).is_none_or(|known| continues(*known, *new));
            if is_continued && new.run.found <= new.stored {
                p.records.insert(directory, *new);
                p.accepted.insert((directory, *new));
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
    /// Of two runs that the witness has accepted, one has begun with all that the other has confirmed.
    #[property]
    pub fn no_run_forgets(s: &System<Self>) -> bool {
        Self::are_runs_ordered(s)
    }
    fn are_runs_ordered(s: &System<Self>) -> bool {
        let accepted = &s[log()].accepted;
        accepted.all(|(i, a)| {
            accepted.all(|(j, b)| {
                i != j || a.run == b.run || a.stored <= b.run.found || b.stored <= a.run.found
            })
        })
    }
    #[invariant(always)]
    pub fn runs_stay_ordered(s: &System<Self>) -> bool {
        Self::are_runs_ordered(s)
    }
    #[invariant(always)]
    pub fn a_record_continues_all_confirmations(s: &System<Self>) -> bool {
        s[log()].accepted.all(|(i, earlier)| {
            let record = s[log()].records.get(i);
            record.is_some_and(|last| continues(*earlier, *last) && last.run.found <= last.stored)
        })
    }
    #[invariant(always)]
    pub fn all_are_prefixes(s: &System<Self>) -> bool {
        let prefixes = &s[log()].prefixes;
        s[log()].sent.all(|(_, prefix)| prefixes.contains(prefix))
            && s.forall(|i| {
                prefixes.contains(&s[i].applied)
                    && prefixes.contains(&s[i].durable)
                    && prefixes.contains(&s[i].copy)
                    && prefixes.contains(&s[i].basis)
            })
    }
    #[invariant(always)]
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
    #[invariant(always)]
    pub fn votes_follow_the_rule(s: &System<Self>) -> bool {
        s.forall(|i| {
            s[i].vote.is_none_or(|slot| {
                may_vote(s[i].basis, i, slot) && slot <= s[i].basis.slots + s.parameters().ahead
            })
        })
    }
}
