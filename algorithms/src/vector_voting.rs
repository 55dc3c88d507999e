//! Vector consensus from copies of LastVoting.

use heardof::components::*;
use heardof::prelude::*;
use heardof_algorithms::last_voting::{LastVoting, Leader};

/// Vector consensus [Doudou, Schiper, PODC 1998] under benign faults: one copy of LastVoting for
/// each process decides on its input, or on `None` if some process has not heard that in time.
#[derive(State)]
pub struct VectorVoting<V> {
    /// The input.
    pub x: V,
    /// The inputs that this process heard in the first round.
    pub heard: Map<Pid, Option<V>>,
    /// The consensus on the input of each process.
    pub copies: Map<Pid, LastVoting<Option<V>>>,
    /// The decisions of all copies.
    #[output]
    pub decision: Option<Map<Pid, Option<V>>>,
}

#[process]
impl<V: Value> Process for VectorVoting<V> {
    type Input = V;
    type Rounds = Chain<(Announce,), CopiesOf<Agree>>;
    fn init(input: V, _ctx: &Context) -> Self {
        Self { x: input, heard: Map::new(), copies: Map::new(), decision: None }
    }
}

/// In the first phase, inputs go to all.
pub struct Announce;
/// The rounds of all copies.
pub struct Agree;

#[round]
impl<V: Value> Round<VectorVoting<V>> for Announce {
    type Message = V;
    fn send(p: &VectorVoting<V>, ctx: &Context) -> Outbox<V> {
        if ctx.phase().is_first() { broadcast(p.x.clone()) } else { silent() }
    }
    fn update(p: &mut VectorVoting<V>, mailbox: &Mailbox<V>, ctx: &Context) {
        if ctx.phase().is_first() {
            p.heard = Map::on(&ctx.processes(), |q| mailbox.from(*q).cloned());
        }
    }
    fn ready(_p: &VectorVoting<V>, mailbox: &Mailbox<V>, ctx: &Context) -> Progress {
        let is_done = !ctx.phase().is_first() || mailbox.len() == ctx.n();
        if is_done { Progress::GoAhead } else { Progress::Deadline }
    }
}

#[round]
impl<V: Value> Copies<VectorVoting<V>> for Agree {
    type Key = Pid;
    type Algorithm = LastVoting<Option<V>>;
    fn state(p: &VectorVoting<V>) -> &Map<Pid, Self::Algorithm> {
        &p.copies
    }
    fn state_mut(p: &mut VectorVoting<V>) -> &mut Map<Pid, Self::Algorithm> {
        &mut p.copies
    }
    fn keys(processes: &Set<Pid>, _parameters: &()) -> Set<Pid> {
        processes.clone()
    }
    fn input(p: &VectorVoting<V>, key: &Pid) -> Option<V> {
        p.heard.get(key).cloned().flatten()
    }
    fn parameters(_parameters: &(), key: &Pid) -> Leader {
        // All copies have the coordinators of the outer algorithm, whatever `first` is.
        Leader { first: *key, shortcut: true }
    }
    fn update(p: &mut VectorVoting<V>, ctx: &Context) {
        if ctx.processes().all(|q| agreed(p, *q).is_some()) {
            p.decision = Some(Map::on(&ctx.processes(), |q| agreed(p, *q).flatten()));
        }
    }
}

/// The output of the copy for `q`.
#[pure]
fn agreed<V: Value>(p: &VectorVoting<V>, q: Pid) -> Option<Option<V>> {
    p.copies.get(&q).and_then(|copy| copy.decision.clone())
}

#[spec]
impl<V: Value> VectorVoting<V> {
    /// No two processes decide differently.
    #[property]
    pub fn agreement(s: &System<Self>) -> bool {
        s.forall_pairs(|i, j| {
            s[i].decision.is_none() || s[j].decision.is_none() || s[i].decision == s[j].decision
        })
    }
    /// A decision has an entry for each process: its input, or `None`.
    #[property]
    pub fn validity(s: &System<Self>) -> bool {
        s.forall_pairs(|i, q| {
            s[i].decision.as_ref().is_none_or(|vector| {
                vector.get(&q).is_some_and(|v| v.is_none() || v.is(&s.initially(q).x))
            })
        })
    }
    /// No process changes its decision.
    #[property]
    pub fn irrevocability(old: &System<Self>, new: &System<Self>) -> bool {
        new.forall(|i| old[i].decision.is_none() || new[i].decision == old[i].decision)
    }
    /// A process decides the outputs of its copies, as soon as it has all.
    #[invariant(always)]
    pub fn follows(s: &System<Self>) -> bool {
        s.forall(|i| s[i].decision.is_some() || s.exists(|q| agreed(&s[i], q).is_none()))
            && s.forall_pairs(|i, q| {
                s[i].decision.as_ref().is_none_or(|vector| {
                    vector.contains_key(&q) && vector.get(&q).cloned() == agreed(&s[i], q)
                })
            })
    }
    /// A process has heard only the inputs.
    #[invariant(always)]
    pub fn from_inputs(s: &System<Self>) -> bool {
        s.forall(|i| s[i].x == s.initially(i).x)
            && s.forall_pairs(|i, q| {
                s[i].heard.get(&q).is_none_or(|v| v.is_none() || v.is(&s[q].x))
            })
    }
    /// Every process hears the coordinator, and the coordinator hears a majority.
    #[liveness(rounds(Agree))]
    pub fn good_round(ho: &HeardOf<Self>) -> bool {
        ho.kernel().contains(&ho.coordinator()) && 2 * ho.of(ho.coordinator()).len() > ho.n()
    }
    /// Every process decides.
    #[termination]
    pub fn termination(s: &System<Self>) -> bool {
        s.forall(|i| s[i].decision.is_some())
    }
}
