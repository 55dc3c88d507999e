//! A fixed sequencer appends requests to its log. The others copy it, and deliver it one round later.

use heardof::prelude::*;

#[derive(Data)]
pub struct Roles {
    pub sequencer: Pid,
}

#[derive(State)]
#[parameters(Roles)]
#[requests(C)]
pub struct Sequencer<C> {
    pub log: Vec<C>,
    #[output]
    pub delivered: Vec<C>,
}

#[process]
impl<C: Value> Process for Sequencer<C> {
    type Input = ();
    type Rounds = (Spread,);
    const TRANSFERABLE: bool = false;
    fn init(_input: (), _ctx: &Context<Roles, C>) -> Self {
        Self { log: Vec::new(), delivered: Vec::new() }
    }
}

pub struct Spread;

#[round]
impl<C: Value> Round<Sequencer<C>> for Spread {
    type Message = Vec<C>;
    fn send(p: &Sequencer<C>, _ctx: &Context<Roles, C>) -> Outbox<Vec<C>> {
        broadcast(p.log.clone())
    }
    fn update(p: &mut Sequencer<C>, mailbox: &Mailbox<Vec<C>>, ctx: &Context<Roles, C>) {
        p.delivered = p.log.clone();
        if ctx.id() == ctx.parameters().sequencer {
            if let Some(command) = ctx.request() {
                p.log.push(command.clone());
            }
        } else if let Some(log) = mailbox.from(ctx.parameters().sequencer) {
            p.log = log.clone();
        }
    }
}

#[spec]
impl<C: Value> Sequencer<C> {
    #[property]
    pub fn total_order(s: &System<Self>) -> bool {
        s.forall_pairs(|i, j| s[i].delivered.starts_with(&s[j].delivered) || s[j].delivered.starts_with(&s[i].delivered))
    }
    #[property]
    pub fn append_only(old: &System<Self>, new: &System<Self>) -> bool {
        new.forall(|i| new[i].delivered.starts_with(&old[i].delivered))
    }
}
