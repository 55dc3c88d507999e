// expect: prove => exit 0
// The proof assumes `one_writer`, so a log of three members does not use this ordering with
// `writers: 2`.
use heardof::prelude::*;

#[derive(Data)]
pub struct Roles {
    pub writers: usize,
}

#[derive(State)]
#[parameters(Roles)]
#[requests(C)]
pub struct Shared<C> {
    #[output]
    pub log: Vec<C>,
    #[ghost]
    pub requested: Vec<C>,
    pub writes: bool,
}

#[process]
impl<C: Value> Process for Shared<C> {
    type Input = ();
    type Rounds = (Replicate,);
    fn init(_input: (), ctx: &Context<Roles, C>) -> Self {
        Self {
            log: Vec::new(),
            requested: Vec::new(),
            writes: ctx.id().index() < ctx.parameters().writers,
        }
    }
}

pub struct Replicate;

#[round]
impl<C: Value> Round<Shared<C>> for Replicate {
    type Message = Vec<C>;
    fn send(p: &Shared<C>, _ctx: &Context<Roles, C>) -> Outbox<Vec<C>> {
        broadcast(p.log.clone())
    }
    fn update(p: &mut Shared<C>, mailbox: &Mailbox<Vec<C>>, ctx: &Context<Roles, C>) {
        if p.writes {
            if let Some(request) = ctx.request() {
                p.requested.push(request.clone());
                p.log.push(request.clone());
            }
        } else if let Some(log) = mailbox.from(Pid::new(0)) {
            p.log = log.clone();
        }
    }
}

#[pure]
impl<C: Value> ReplicatedLog for Shared<C> {
    type Entry = C;
    fn committed(&self) -> &[C] {
        &self.log
    }
    fn has_requested(&self, entry: &C) -> bool {
        self.requested.contains(entry)
    }
}

#[spec(ReplicatedLog)]
impl<C: Value> Shared<C> {
    #[initial]
    pub fn one_writer(s: &System<Self>) -> bool {
        s.forall(|i| s[i].writes == (i == Pid::new(0)))
    }
    #[invariant]
    pub fn same_writer(s: &System<Self>) -> bool {
        s.forall(|i| s[i].writes == (i == Pid::new(0)))
    }
    #[invariant]
    pub fn copies(s: &System<Self>) -> bool {
        let primary = &s[Pid::new(0)];
        primary.log == primary.requested && s.forall(|i| primary.log.starts_with(&s[i].log))
    }
}
