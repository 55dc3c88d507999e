//! SWIM (Das, Gupta, Motivala 2002): probes, suspicion, incarnation numbers and piggybacked gossip; no indirect probes.
//! Expected: `check` holds.
use heardof::prelude::*;

#[derive(Data, Copy)]
pub enum Status { Alive, Suspect, Dead }

#[derive(Data, Copy)]
pub struct Entry { pub incarnation: u32, pub status: Status }

type View = Map<Pid, Entry>;

#[derive(State)]
pub struct Swim { pub view: View, pub target: Option<Pid>, pub pinged_by: Set<Pid> }

#[pure]
impl Swim {
    fn merge(&mut self, other: &View, me: Pid) {
        for (q, theirs) in other.iter() {
            let mine = self.view.entry(*q).or_insert(*theirs);
            *mine = (*mine).max(*theirs);
        }
        if let Some(own) = self.view.get_mut(&me) && own.status != Status::Alive {
            own.incarnation += 1;
            own.status = Status::Alive;
        }
    }
}

#[process]
impl Process for Swim {
    type Input = ();
    type Rounds = (Ping, Ack);
    fn init(_: (), ctx: &Context) -> Self {
        let view = (0..ctx.n()).map(|i| (Pid::new(i), Entry { incarnation: 0, status: Status::Alive })).collect();
        Self { view, target: None, pinged_by: Set::new() }
    }
}

pub struct Ping;
#[round]
impl Round<Swim> for Ping {
    type Message = View;
    fn send(p: &Swim, _ctx: &Context) -> Outbox<View> {
        p.target.map_or_else(silent, |q| to(q, p.view.clone()))
    }
    fn update(p: &mut Swim, mailbox: &Mailbox<View>, ctx: &Context) {
        p.pinged_by = mailbox.senders();
        for view in mailbox.values() {
            p.merge(view, ctx.id());
        }
    }
}

pub struct Ack;
#[round]
impl Round<Swim> for Ack {
    type Message = View;
    fn send(p: &Swim, _ctx: &Context) -> Outbox<View> {
        to_all(&p.pinged_by, p.view.clone())
    }
    fn update(p: &mut Swim, mailbox: &Mailbox<View>, ctx: &Context) {
        if let Some(q) = p.target {
            match mailbox.from(q) {
                Some(view) => p.merge(view, ctx.id()),
                None => {
                    let e = p.view.get_mut(&q).expect("every member has an entry");
                    e.status = if e.status == Status::Alive { Status::Suspect } else { Status::Dead };
                }
            }
        }
        p.pinged_by.clear();
        let others: Set<Pid> = p.view.keys().filter(|q| *q != ctx.id());
        p.target = ctx.choose_from(&others);
    }
}

#[spec]
impl Swim {
    /// Only a member raises its own incarnation.
    #[property]
    pub fn owner_is_ahead(s: &System<Self>) -> bool {
        s.forall(|i| s.forall(|j| s[i].view[&j].incarnation <= s[j].view[&j].incarnation))
    }

    // The proof.

    /// An assumption. Without it, `merge` overflows when a member refutes its 2^32nd suspicion.
    #[safety]
    pub fn incarnations_remain(s: &System<Self>, _ho: &HeardOf<Self>) -> bool {
        s.forall(|i| s[i].view.get(&i).is_none_or(|own| own.incarnation < u32::MAX))
    }
    /// Every view has every member, with an incarnation that the member has reached.
    #[invariant(always)]
    pub fn complete_and_behind(s: &System<Self>) -> bool {
        s.forall_pairs(|i, j| match (s[i].view.get(&j), s[j].view.get(&j)) {
            (Some(copy), Some(own)) => copy.incarnation <= own.incarnation,
            _ => false,
        })
    }
    /// A member neither probes nor suspects itself.
    #[invariant(always)]
    pub fn trusts_itself(s: &System<Self>) -> bool {
        s.forall(|i| {
            s[i].target != Some(i)
                && s[i].view.get(&i).is_some_and(|own| own.status == Status::Alive)
        })
    }
}
