//! Raft's changes of the membership, one server at a time.
//!
//! Differences from the dissertation:
//!
//! - A term is a phase, and its only candidate is the coordinator. A leader sends its whole log,
//!   twice in its term.
//! - Every entry is a configuration. An entry that repeats the members is a no-op. Initially all
//!   processes are members.
//! - A leader does not remove itself, and a new server does not catch up before it joins. Only
//!   leaders learn what is committed.

use heardof::prelude::*;

/// An entry of the log. Its configuration is in force as soon as it is appended.
#[derive(Data)]
pub struct Entry {
    /// The term of the leader that created it.
    pub term: Phase,
    /// The servers that vote.
    pub members: Set<Pid>,
}

/// The last term and the length of a log. The greater is more up to date.
pub type Position = (Option<Phase>, usize);

/// Single-server changes [Ongaro, Consensus: bridging theory and practice, 2014, Section 4.1] with
/// the [correction](https://github.com/atomix/copycat/issues/23) of 2015. A request names the
/// server to add or to remove.
#[derive(State)]
#[requests(Pid)]
pub struct RaftMembership {
    /// The log.
    pub log: Vec<Entry>,
    /// It has won the election of this term.
    pub leader: bool,
    /// The log as it was when this process last committed it.
    #[output]
    pub committed: Vec<Entry>,
}

#[pure]
impl RaftMembership {
    /// The latest configuration.
    pub fn members(&self, ctx: &Context<(), Pid>) -> Set<Pid> {
        self.log.last().map_or(ctx.processes(), |entry| entry.members.clone())
    }
    /// The end of the log.
    pub fn position(&self) -> Position {
        (self.log.last().map(|entry| entry.term), self.log.len())
    }
}

#[process]
impl Process for RaftMembership {
    type Input = ();
    type Rounds = (Elect, Append, Commit, Append, Commit);
    /// The log keeps growing.
    const TRANSFERABLE: bool = false;
    fn init(_input: (), _ctx: &Context<(), Pid>) -> Self {
        Self { log: Vec::new(), leader: false, committed: Vec::new() }
    }
}

/// The candidate needs a majority of its own configuration whose logs are not ahead of its own.
pub struct Elect;
/// Followers take the log of the leader.
pub struct Append;
/// The leader commits what a majority of the latest configuration has. Then it may begin the next
/// change.
pub struct Commit;

#[round]
impl Round<RaftMembership> for Elect {
    type Message = Position;
    fn send(p: &RaftMembership, ctx: &Context<(), Pid>) -> Outbox<Position> {
        to(ctx.coordinator(), p.position())
    }
    fn update(p: &mut RaftMembership, mailbox: &Mailbox<Position>, ctx: &Context<(), Pid>) {
        let members = p.members(ctx);
        let votes =
            members.count(|q| mailbox.from(*q).is_some_and(|position| *position <= p.position()));
        p.leader = members.contains(&ctx.id()) && 2 * votes > members.len();
        // The no-op has to be committed before the first change. That disables the uncommitted
        // changes of earlier leaders.
        if p.leader {
            p.log.push(Entry { term: ctx.phase(), members });
        }
    }
}

#[round]
impl Round<RaftMembership> for Append {
    type Message = Vec<Entry>;
    fn send(p: &RaftMembership, ctx: &Context<(), Pid>) -> Outbox<Vec<Entry>> {
        if p.leader && p.position().0 == Some(ctx.phase()) {
            broadcast(p.log.clone())
        } else {
            silent()
        }
    }
    fn update(p: &mut RaftMembership, mailbox: &Mailbox<Vec<Entry>>, ctx: &Context<(), Pid>) {
        if let Some(log) = mailbox.from(ctx.coordinator()) {
            p.log = log.clone();
        }
    }
}

#[round]
impl Round<RaftMembership> for Commit {
    type Message = Position;
    fn send(p: &RaftMembership, ctx: &Context<(), Pid>) -> Outbox<Position> {
        to(ctx.coordinator(), p.position())
    }
    fn update(p: &mut RaftMembership, mailbox: &Mailbox<Position>, ctx: &Context<(), Pid>) {
        if !p.leader {
            return;
        }
        let mut members = p.members(ctx);
        let copies = members.count(|q| mailbox.from(*q) == Some(&(Some(ctx.phase()), p.log.len())));
        if 2 * copies > members.len() {
            p.committed = p.log.clone();
        }
        if p.committed == p.log
            && let Some(&server) = ctx.request()
            && server != ctx.id()
        {
            if members.contains(&server) {
                members.remove(&server);
            } else {
                members.insert(server);
            }
            p.log.push(Entry { term: ctx.phase(), members });
        }
    }
}

#[spec]
impl RaftMembership {
    /// A leader has every committed entry.
    #[property]
    pub fn leader_completeness(s: &System<Self>) -> bool {
        s.forall_pairs(|i, j| implies(s[i].leader, s[i].log.starts_with(&s[j].committed)))
    }
}
