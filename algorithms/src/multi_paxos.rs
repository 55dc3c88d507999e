//! Multi-Paxos: one election for all slots of a log.
//!
//! Differences from the paper:
//!
//! - A ballot is a phase, and its leader is the coordinator. Acceptors store no promise, because a
//!   message of an earlier phase is never delivered.
//! - A leader proposes once: all slots that it has recovered, and one new slot. Acceptors accept
//!   all of them or none.
//! - The command for the new slot is the leader's input. There are no clients, no no-ops and no
//!   changes of the membership.

use heardof::prelude::*;

/// A position in the log.
pub type Slot = usize;

/// A proposal that an acceptor has accepted.
#[derive(Data)]
pub struct Vote<V> {
    /// The phase of the proposal.
    pub ballot: Phase,
    /// The proposed command.
    pub command: V,
}

/// Multi-Paxos [Lamport, Paxos made simple, 2001, Section 3]: consensus on every slot of a log with
/// fewer than n/2 benign faults.
#[derive(State)]
pub struct MultiPaxos<V> {
    /// What this process appends whenever it leads.
    pub command: V,
    /// The latest vote for each slot.
    pub votes: Map<Slot, Vote<V>>,
    /// The proposals of the current ballot, if this process has made or accepted them.
    pub proposals: Option<Map<Slot, V>>,
    /// The commands that this process knows to be chosen.
    #[output]
    pub chosen: Map<Slot, V>,
}

#[process]
impl<V: Value> Process for MultiPaxos<V> {
    type Input = V;
    type Rounds = (Promise, Accept, Learn);
    /// The log keeps growing.
    const TRANSFERABLE: bool = false;
    fn init(command: V, _ctx: &Context) -> Self {
        Self { command, votes: Map::new(), proposals: None, chosen: Map::new() }
    }
}

/// Phase 1b: acceptors report their votes, and the leader adopts the latest one of each slot.
pub struct Promise;
/// Phase 2a: the leader proposes, and acceptors vote.
pub struct Accept;
/// Phase 2b: acceptors announce what they have accepted. With a majority it is chosen.
pub struct Learn;

#[round]
impl<V: Value> Round<MultiPaxos<V>> for Promise {
    type Message = Map<Slot, Vote<V>>;
    fn send(p: &MultiPaxos<V>, ctx: &Context) -> Outbox<Self::Message> {
        to(ctx.coordinator(), p.votes.clone())
    }
    fn update(p: &mut MultiPaxos<V>, mailbox: &Mailbox<Self::Message>, ctx: &Context) {
        if 2 * mailbox.len() <= ctx.n() {
            return;
        }
        let mut slots = mailbox.join(|votes| votes.keys()).unwrap_or_default();
        let free = slots.last().map_or(0, |slot| slot + 1);
        slots.insert(free);
        p.proposals = Some(Map::on(&slots, |slot| {
            let latest = mailbox.max_by_key(|votes| votes.get(slot).map(|vote| vote.ballot));
            latest
                .and_then(|votes| votes.get(slot))
                .map_or(p.command.clone(), |vote| vote.command.clone())
        }));
    }
}

#[round]
impl<V: Value> Round<MultiPaxos<V>> for Accept {
    type Message = Map<Slot, V>;
    fn send(p: &MultiPaxos<V>, _ctx: &Context) -> Outbox<Self::Message> {
        broadcast_some(&p.proposals)
    }
    fn update(p: &mut MultiPaxos<V>, mailbox: &Mailbox<Self::Message>, ctx: &Context) {
        p.proposals = mailbox.from(ctx.coordinator()).cloned();
        if let Some(proposals) = &p.proposals {
            for (slot, command) in proposals.iter() {
                p.votes.insert(*slot, Vote { ballot: ctx.phase(), command: command.clone() });
            }
        }
    }
}

#[round]
impl<V: Value> Round<MultiPaxos<V>> for Learn {
    type Message = ();
    fn send(p: &MultiPaxos<V>, _ctx: &Context) -> Outbox<()> {
        if p.proposals.is_some() { broadcast(()) } else { silent() }
    }
    fn update(p: &mut MultiPaxos<V>, mailbox: &Mailbox<()>, ctx: &Context) {
        if let Some(proposals) = p.proposals.take()
            && 2 * mailbox.len() > ctx.n()
        {
            p.chosen.extend(proposals);
        }
    }
}

/// Whether two logs have the same command in every slot that both have.
#[pure]
pub fn compatible<V: Value>(a: &Map<Slot, V>, b: &Map<Slot, V>) -> bool {
    a.iter().all(|(slot, command)| b.get(slot).is_none_or(|other| other == command))
}

#[spec]
impl<V: Value> MultiPaxos<V> {
    /// No two processes learn different commands for a slot.
    #[property]
    pub fn agreement(s: &System<Self>) -> bool {
        s.forall_pairs(|i, j| compatible(&s[i].chosen, &s[j].chosen))
    }
    /// A chosen command is the input of some process.
    #[property]
    pub fn validity(s: &System<Self>) -> bool {
        s.forall(|i| s[i].chosen.iter().all(|(_, command)| Self::is_input(s, command)))
    }
    /// A slot keeps its command.
    #[property]
    pub fn irrevocability(old: &System<Self>, new: &System<Self>) -> bool {
        new.forall(|i| {
            old[i].chosen.iter().all(|(slot, command)| new[i].chosen.get(slot) == Some(command))
        })
    }

    /// Whether some process has started with this command.
    pub fn is_input(s: &System<Self>, command: &V) -> bool {
        s.exists(|j| s.initially(j).command == *command)
    }
    /// The ballot of the latest vote of `i` for a slot.
    pub fn ballot(s: &System<Self>, i: Pid, slot: &Slot) -> Option<Phase> {
        s[i].votes.get(slot).map(|vote| vote.ballot)
    }
    /// Agreement is part of the induction.
    #[invariant(always)]
    pub fn one_command(s: &System<Self>) -> bool {
        s.forall_pairs(|i, j| compatible(&s[i].chosen, &s[j].chosen))
    }
    /// A process has voted for the chosen command, or a majority has voted later: no leader adopts
    /// another command.
    #[invariant(always)]
    pub fn outvoted(s: &System<Self>) -> bool {
        s.forall_pairs(|i, j| {
            s[i].chosen.iter().all(|(slot, command)| {
                s[j].votes.get(slot).is_some_and(|vote| vote.command == *command)
                    || 2 * s.count(|k| Self::ballot(s, k, slot) > Self::ballot(s, j, slot)) > s.n()
            })
        })
    }
    /// All votes are from earlier ballots.
    #[invariant(before(Promise, Accept))]
    pub fn in_the_past(s: &System<Self>) -> bool {
        s.forall(|i| s[i].votes.iter().all(|(_, vote)| vote.ballot < s.phase()))
    }
    /// A ballot begins without proposals.
    #[invariant]
    pub fn no_proposals(s: &System<Self>) -> bool {
        s.forall(|i| s[i].proposals.is_none())
    }
    /// A proposal for a chosen slot repeats its command.
    #[invariant(before(Accept, Learn))]
    pub fn leader_complete(s: &System<Self>) -> bool {
        s.forall_pairs(|i, j| {
            s[j].proposals.as_ref().is_none_or(|proposals| compatible(&s[i].chosen, proposals))
        })
    }
    /// Who has accepted in this ballot has voted for all its proposals. All other votes for their
    /// slots are older.
    #[invariant(before(Learn))]
    pub fn one_ballot(s: &System<Self>) -> bool {
        s.forall_pairs(|i, j| {
            s[i].proposals.as_ref().is_none_or(|proposals| {
                proposals.iter().all(|(slot, command)| match &s[j].proposals {
                    Some(_) => {
                        s[j].votes.get(slot)
                            == Some(&Vote { ballot: s.phase(), command: command.clone() })
                    }
                    None => Self::ballot(s, j, slot) < Some(s.phase()),
                })
            })
        })
    }
    /// No vote is from a later ballot.
    #[invariant(before(Learn))]
    pub fn not_later(s: &System<Self>) -> bool {
        s.forall(|i| s[i].votes.iter().all(|(_, vote)| vote.ballot <= s.phase()))
    }
    /// All commands are inputs.
    #[invariant(always)]
    pub fn from_inputs(s: &System<Self>) -> bool {
        s.forall(|i| {
            s[i].command == s.initially(i).command
                && s[i].votes.iter().all(|(_, vote)| Self::is_input(s, &vote.command))
                && s[i].proposals.as_ref().is_none_or(|proposals| {
                    proposals.iter().all(|(_, command)| Self::is_input(s, command))
                })
                && s[i].chosen.iter().all(|(_, command)| Self::is_input(s, command))
        })
    }
}
