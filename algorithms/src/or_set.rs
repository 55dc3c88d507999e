//! An observed-remove set without tombstones: a replicated set in which an add wins over a
//! concurrent remove.
//!
//! Differences from the paper:
//!
//! - Replicas exchange whole states, never operations. They take turns: in each phase the
//!   coordinator sends its state.
//! - A remove advances the clock, too. A clock therefore identifies the operations that a replica
//!   knows, which the specification uses.
//! - An add replaces all entries of its element, not only those of the same replica.

use heardof::prelude::*;

/// What the application asks of a replica.
#[derive(Data)]
pub enum Operation<E> {
    /// Insert the element.
    Add(E),
    /// Undo the adds of the element that this replica has observed.
    Remove(E),
}

/// The identity of an operation.
#[derive(Data, Copy)]
pub struct Dot {
    /// Where it was executed.
    pub replica: Pid,
    /// Its number among the operations of that replica, from 1.
    pub counter: u64,
}

/// The state that replicas exchange.
#[derive(Data)]
pub struct Replica<E> {
    /// The adds that are in effect, and their elements.
    pub entries: Map<Dot, E>,
    /// How many operations of each replica are known.
    pub clock: Map<Pid, u64>,
}

#[pure]
impl<E: Value> Replica<E> {
    /// Whether the element is in the set.
    pub fn has(&self, element: &E) -> bool {
        self.entries.iter().any(|(_, other)| other == element)
    }
    /// How many operations of `replica` are known.
    pub fn known(&self, replica: Pid) -> u64 {
        self.clock.get(&replica).copied().unwrap_or(0)
    }
    /// Whether the operation is known.
    pub fn has_seen(&self, dot: &Dot) -> bool {
        dot.counter <= self.known(dot.replica)
    }
    /// Whether an add is known and undone. The clock takes the place of a tombstone.
    pub fn has_removed(&self, dot: &Dot) -> bool {
        self.has_seen(dot) && !self.entries.contains_key(dot)
    }
    /// Learns the operations that `other` knows.
    pub fn absorb(&mut self, other: &Self) {
        let mut entries = self.entries.merge(&other.entries);
        entries.retain(|dot, _| !self.has_removed(dot) && !other.has_removed(dot));
        self.entries = entries;
        self.clock = Map::on(&self.clock.keys().union(&other.clock.keys()), |q| {
            self.known(*q).max(other.known(*q))
        });
    }
}

/// The optimised OR-Set [Bieniusa et al., An optimized conflict-free replicated set, 2012]. It
/// needs no quorum.
#[derive(State)]
#[requests(Operation<E>)]
pub struct OrSet<E> {
    /// The local copy of the set.
    pub set: Replica<E>,
    /// The elements that this replica has added, by counter.
    #[ghost]
    pub added: Map<u64, E>,
    /// The adds that this replica has undone, each with the counter of the operation that did so.
    #[ghost]
    pub undone: Map<Dot, u64>,
}

#[process]
impl<E: Value> Process for OrSet<E> {
    type Input = ();
    type Rounds = (Execute, Gossip);
    fn init(_input: (), _ctx: &Context<(), Operation<E>>) -> Self {
        Self {
            set: Replica { entries: Map::new(), clock: Map::new() },
            added: Map::new(),
            undone: Map::new(),
        }
    }
}

/// Every replica executes a request, without any message.
pub struct Execute;
/// Every replica merges the state of the coordinator.
pub struct Gossip;

#[round]
impl<E: Value> Round<OrSet<E>> for Execute {
    type Message = ();
    fn send(_p: &OrSet<E>, _ctx: &Context<(), Operation<E>>) -> Outbox<()> {
        silent()
    }
    fn update(p: &mut OrSet<E>, _mailbox: &Mailbox<()>, ctx: &Context<(), Operation<E>>) {
        let (element, is_add) = match ctx.request() {
            Some(Operation::Add(element)) => (element, true),
            Some(Operation::Remove(element)) => (element, false),
            None => return,
        };
        let counter = p.set.known(ctx.id()) + 1;
        p.set.clock.insert(ctx.id(), counter);
        let observed = p.set.entries.keys().filter(|dot| p.set.entries.get(dot) == Some(element));
        p.undone = p.undone.merge(&Map::on(&observed, |_| counter));
        p.set.entries.retain(|_, other| other != element);
        if is_add {
            p.set.entries.insert(Dot { replica: ctx.id(), counter }, element.clone());
            p.added.insert(counter, element.clone());
        }
    }
    fn ready(_p: &OrSet<E>, _mailbox: &Mailbox<()>, _ctx: &Context<(), Operation<E>>) -> Progress {
        Progress::GoAhead
    }
}

#[round]
impl<E: Value> Round<OrSet<E>> for Gossip {
    type Message = Replica<E>;
    fn send(p: &OrSet<E>, ctx: &Context<(), Operation<E>>) -> Outbox<Replica<E>> {
        if ctx.is_coordinator() { broadcast(p.set.clone()) } else { silent() }
    }
    fn update(p: &mut OrSet<E>, mailbox: &Mailbox<Replica<E>>, ctx: &Context<(), Operation<E>>) {
        if let Some(other) = mailbox.from(ctx.coordinator()) {
            p.set.absorb(other);
        }
    }
}

#[spec]
impl<E: Value> OrSet<E> {
    /// Replicas that know the same operations have the same entries.
    #[property]
    pub fn convergence(s: &System<Self>) -> bool {
        s.forall_pairs(|i, j| {
            s.exists(|q| s[i].set.known(q) != s[j].set.known(q))
                || s[i].set.entries == s[j].set.entries
        })
    }
    /// An element is in the set if the replica knows an add of it, and no operation that has
    /// observed and undone this add.
    #[property]
    pub fn add_wins(s: &System<Self>) -> bool {
        s.forall_pairs(|i, replica| {
            s[replica].added.iter().all(|(&counter, element)| {
                implies(Self::is_in_effect(s, i, &Dot { replica, counter }), s[i].set.has(element))
            })
        })
    }
    /// An element is in the set only by such an add.
    #[property]
    pub fn removed_stays_removed(s: &System<Self>) -> bool {
        s.forall(|i| {
            let entries = &s[i].set.entries;
            entries.iter().all(|(_, element)| {
                entries.keys().any(|dot| {
                    Self::added(s, dot) == Some(element.clone()) && Self::is_in_effect(s, i, dot)
                })
            })
        })
    }

    /// The element of an operation, if that is an add.
    pub fn added(s: &System<Self>, dot: &Dot) -> Option<E> {
        s[dot.replica].added.get(&dot.counter).cloned()
    }
    /// Whether `i` knows this operation, and none that has undone it.
    pub fn is_in_effect(s: &System<Self>, i: Pid, dot: &Dot) -> bool {
        s[i].set.has_seen(dot)
            && s.forall(|j| s[j].undone.get(dot).is_none_or(|counter| *counter > s[i].set.known(j)))
    }
    /// Every add that is in effect has its entry.
    #[invariant(always)]
    pub fn nothing_lost(s: &System<Self>) -> bool {
        s.forall_pairs(|i, replica| {
            s[replica].added.keys().all(|&counter| {
                let dot = Dot { replica, counter };
                implies(Self::is_in_effect(s, i, &dot), s[i].set.entries.contains_key(&dot))
            })
        })
    }
    /// Every entry is an add that is in effect.
    #[invariant(always)]
    pub fn nothing_stale(s: &System<Self>) -> bool {
        s.forall(|i| {
            s[i].set.entries.iter().all(|(dot, element)| {
                Self::added(s, dot) == Some(element.clone()) && Self::is_in_effect(s, i, dot)
            })
        })
    }
    /// Who knows an operation knows the adds that it has undone.
    #[invariant(always)]
    pub fn causal(s: &System<Self>) -> bool {
        s.forall_pairs(|i, j| {
            s[j].undone.iter().all(|(dot, counter)| {
                implies(*counter <= s[i].set.known(j), s[i].set.has_seen(dot))
            })
        })
    }
    /// No replica knows more operations of another than that one has executed.
    #[invariant(always)]
    pub fn clocks_behind(s: &System<Self>) -> bool {
        s.forall_pairs(|i, j| s[i].set.known(j) <= s[j].set.known(j))
    }
    /// A replica knows its own operations.
    #[invariant(always)]
    pub fn own_operations(s: &System<Self>) -> bool {
        s.forall(|i| {
            s[i].added.keys().all(|counter| *counter <= s[i].set.known(i))
                && s[i].undone.iter().all(|(_, counter)| *counter <= s[i].set.known(i))
        })
    }
}
