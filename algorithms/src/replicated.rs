//! Any sequential object as a linearizable service, on the replicated log `stable_log`.
//! - Each process is a client and a replica. It puts its id and a number on each call, and answers
//!   the call when it applies that entry of the log.
//! - The log may contain a call twice, so only its first occurrence takes effect.
//! - A process applies one entry in each round, which are five in a phase.
//! - Nothing is compacted: memory grows with the number of calls.
//!
//! `prove` needs no invariant of the object. In a file with `impl Sequential<Op, bool> for Lock`,
//! `heardof::cli!(Replicated<Lock, Op, bool>);` names the service.

use heardof::components::*;
use heardof::objects::*;
use heardof::prelude::*;
use heardof_algorithms::StableLog;

/// An entry of the log.
#[derive(Data)]
pub struct NumberedCall<Op> {
    /// The client, and the number that it has given to the call.
    pub id: (Pid, u64),
    /// What the client has asked for.
    pub operation: Op,
}

/// The object `O` with operations `Op` and answers `A`. It serves while a majority is connected.
#[derive(State)]
#[requests(Op)]
pub struct Replicated<O, Op, A> {
    /// The calls of all clients, in the order in which they take effect.
    pub log: Option<StableLog<NumberedCall<Op>>>,
    /// How many entries it has applied or skipped.
    pub cursor: usize,
    /// The object after these entries.
    pub object: O,
    /// Where each of these calls occurs first.
    pub positions: Map<(Pid, u64), usize>,
    /// The number of its own latest call.
    pub number: u64,
    /// That call, until it is answered.
    pub call: Option<NumberedCall<Op>>,
    /// Whether the log has read that call. It then retries until the call is committed.
    pub is_submitted: bool,
    /// The answer that the last round has given.
    pub result: Option<A>,
    /// The operations of its own calls.
    #[ghost]
    pub started: Map<u64, Op>,
    /// The object before each entry below `cursor`.
    #[ghost]
    pub before: Vec<O>,
}

#[process]
impl<O: Sequential<Op, A>, Op: Value, A: Value> Process for Replicated<O, Op, A> {
    type Input = ();
    type Rounds = RoundsOf<Sequencer>;
    const TRANSFERABLE: bool = false; // It has no outputs.
    fn init(_input: (), _ctx: &Context<(), Op>) -> Self {
        Self {
            log: None,
            cursor: 0,
            object: O::default(),
            positions: Map::new(),
            number: 0,
            call: None,
            is_submitted: false,
            result: None,
            started: Map::new(),
            before: Vec::new(),
        }
    }
}

/// The log orders the calls.
pub struct Sequencer;

#[round]
impl<O: Sequential<Op, A>, Op: Value, A: Value> Component<Replicated<O, Op, A>> for Sequencer {
    type Algorithm = StableLog<NumberedCall<Op>>;
    fn state(p: &Replicated<O, Op, A>) -> &Option<Self::Algorithm> {
        &p.log
    }
    fn state_mut(p: &mut Replicated<O, Op, A>) -> &mut Option<Self::Algorithm> {
        &mut p.log
    }
    fn input(_p: &Replicated<O, Op, A>) {}
    fn request(p: &Replicated<O, Op, A>) -> Option<NumberedCall<Op>> {
        if p.is_submitted { None } else { p.call.clone() }
    }
    fn update(p: &mut Replicated<O, Op, A>, ctx: &Context<(), Op>) {
        p.result = None;
        p.is_submitted |= p.log.as_ref().is_some_and(|log| log.pending == p.call);

        if let Some(entry) = p.log.as_ref().and_then(|log| log.applied.get(p.cursor).cloned()) {
            p.before.push(p.object.clone());
            if !p.positions.contains_key(&entry.id) {
                let answer = p.object.apply(&entry.operation);
                p.positions.insert(entry.id, p.cursor);
                if p.call.as_ref() == Some(&entry) {
                    (p.call, p.result) = (None, Some(answer));
                }
            }
            p.cursor += 1;
        }

        if p.call.is_none()
            && let Some(operation) = ctx.request()
        {
            p.number += 1;
            p.call = Some(NumberedCall { id: (ctx.id(), p.number), operation: operation.clone() });
            p.is_submitted = false;
            p.started.insert(p.number, operation.clone());
        }
    }
}

#[pure]
impl<O: Sequential<Op, A>, Op: Value, A: Value> Linearizable for Replicated<O, Op, A> {
    type Object = O;
    type Answer = A;
    fn initial_object() -> O {
        O::default()
    }
    fn execute(object: &O, operation: &Op) -> (O, A) {
        let mut after = object.clone();
        let answer = after.apply(operation);
        (after, answer)
    }
    fn pending(&self) -> Option<Op> {
        self.call.as_ref().map(|call| call.operation.clone())
    }
    fn answer(&self, next: &Self) -> Option<A> {
        next.result.clone()
    }
}

#[pure]
impl<O: Sequential<Op, A>, Op: Value, A: Value> AtomicObject for Replicated<O, Op, A> {
    fn calls(&self) -> &Map<u64, Op> {
        &self.started
    }
    fn call_number(&self) -> u64 {
        self.number
    }
    fn length(s: &System<Self>, view: Pid) -> usize {
        s[view].cursor
    }
    fn call_at(s: &System<Self>, view: Pid, position: usize) -> Option<(Pid, u64)> {
        let id = s[view].log.as_ref().and_then(|log| log.applied.get(position).map(|it| it.id));
        id.filter(|id| s[view].positions.get(id) == Some(&position))
    }
    fn position_of(s: &System<Self>, view: Pid, call: (Pid, u64)) -> Option<usize> {
        s[view].positions.get(&call).copied()
    }
    fn object_after(s: &System<Self>, view: Pid, positions: usize) -> Option<O> {
        Some(s[view].before.get(positions).unwrap_or(&s[view].object).clone())
    }
}

#[spec(Linearizable, AtomicObject)]
impl<O: Sequential<Op, A>, Op: Value, A: Value> Replicated<O, Op, A> {
    /// The pending call of a process is its latest.
    #[invariant(always)]
    pub fn numbered(s: &System<Self>) -> bool {
        s.forall(|i| {
            let is_latest = |call: &NumberedCall<Op>| call.id == (i, s[i].number);
            s[i].started.iter().all(|(number, _)| *number <= s[i].number)
                && s[i].call.as_ref().is_none_or(|call| is_latest(call) && Self::was_made(s, call))
        })
    }
    /// The log has read only the calls of clients.
    #[invariant(always)]
    pub fn only_calls(s: &System<Self>) -> bool {
        s.forall(|i| {
            let log = s[i].log.as_ref();
            log.is_none_or(|log| log.requested.iter().all(|call| Self::was_made(s, call)))
        })
    }
    /// The cursor stays within the committed entries.
    #[invariant(always)]
    pub fn follows_log(s: &System<Self>) -> bool {
        s.forall(|i| {
            s[i].before.len() == s[i].cursor
                && s[i].cursor <= s[i].log.as_ref().map_or(0, |log| log.applied.len())
        })
    }
    /// `positions` has the first occurrence of each call below the cursor, and nothing else.
    #[invariant(always)]
    pub fn first_occurrences(s: &System<Self>) -> bool {
        s.forall(|i| {
            let p = &s[i];
            let id = |k: usize| Self::entry(p, k).map(|entry| entry.id);
            let first = |k: usize| id(k).and_then(|id| p.positions.get(&id).copied());
            p.positions.iter().all(|(call, k)| *k < p.cursor && id(*k) == Some(*call))
                && (0..p.cursor).all(|k| first(k).is_some_and(|first| first <= k))
        })
    }
    /// The objects result from the first occurrences.
    #[invariant(always)]
    pub fn executed(s: &System<Self>) -> bool {
        s.forall(|i| {
            let p = &s[i];
            let object = |k: usize| p.before.get(k).unwrap_or(&p.object).clone();
            let follows = |k: usize, entry: NumberedCall<Op>| {
                let mut after = object(k);
                if p.positions.get(&entry.id) == Some(&k) {
                    after.apply(&entry.operation);
                }
                object(k + 1) == after
            };
            object(0) == O::default()
                && (0..p.cursor).all(|k| Self::entry(p, k).is_some_and(|entry| follows(k, entry)))
        })
    }
    /// The committed entries are calls from before the round.
    #[lemma]
    pub fn commits_calls(old: &System<Self>, new: &System<Self>) -> bool {
        new.forall(|i| {
            let log = new[i].log.as_ref();
            log.is_none_or(|log| log.applied.iter().all(|call| Self::was_made(old, call)))
        })
    }
    /// The committed entries are calls.
    #[invariant(always)]
    pub fn committed_calls(s: &System<Self>) -> bool {
        s.forall(|i| {
            let log = s[i].log.as_ref();
            log.is_none_or(|log| log.applied.iter().all(|call| Self::was_made(s, call)))
        })
    }
    fn entry(p: &Self, position: usize) -> Option<NumberedCall<Op>> {
        p.log.as_ref().and_then(|log| log.applied.get(position).cloned())
    }
    fn was_made(s: &System<Self>, call: &NumberedCall<Op>) -> bool {
        s[call.id.0].started.get(&call.id.1) == Some(&call.operation)
    }
}
