//! p0 appends requests, and the others copy its log. A process halts at 12 entries. The samples
//! contain the fingerprint of this algorithm.

use heardof::prelude::*;

#[derive(State)]
#[requests(C)]
pub struct Notebook<C> {
    #[output]
    pub log: Vec<C>,
}

#[process]
impl<C: Value> Process for Notebook<C> {
    type Input = ();
    type Rounds = (Show,);
    const TRANSFERABLE: bool = false;
    fn init(_: (), _: &Context<(), C>) -> Self {
        Self { log: Vec::new() }
    }
    fn halted(&self) -> bool {
        self.log.len() >= 12
    }
}

pub struct Show;

#[round]
impl<C: Value> Round<Notebook<C>> for Show {
    type Message = Vec<C>;
    fn send(p: &Notebook<C>, _: &Context<(), C>) -> Outbox<Vec<C>> {
        broadcast(p.log.clone())
    }
    fn update(p: &mut Notebook<C>, mailbox: &Mailbox<Vec<C>>, ctx: &Context<(), C>) {
        if ctx.id() == Pid::new(0) {
            if let Some(request) = ctx.request() {
                p.log.push(request.clone());
            }
        } else if let Some(log) = mailbox.from(Pid::new(0)) {
            p.log = log.clone();
        }
    }
}

#[spec]
impl<C: Value> Notebook<C> {
    #[property]
    pub fn prefix_agreement(s: &System<Self>) -> bool {
        s.forall_pairs(|i, j| s[i].log.starts_with(&s[j].log) || s[j].log.starts_with(&s[i].log))
    }
    #[property]
    pub fn append_only(old: &System<Self>, new: &System<Self>) -> bool {
        new.forall(|i| new[i].log.starts_with(&old[i].log))
    }
    #[invariant(always)]
    pub fn copies(s: &System<Self>) -> bool {
        s.forall(|i| s[Pid::new(0)].log.starts_with(&s[i].log))
    }
}
