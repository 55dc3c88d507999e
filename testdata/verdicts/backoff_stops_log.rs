// expect: prove => exit 1
// `patience` overflows after 64 rounds in which a member is missing, at all other members at once.
use heardof::prelude::*;

#[derive(State)]
#[requests(C)]
pub struct Shared<C> {
    #[output]
    pub log: Vec<C>,
    #[ghost]
    pub requested: Vec<C>,
    pub patience: u64,
}

#[process]
impl<C: Value> Process for Shared<C> {
    type Input = ();
    type Rounds = (Replicate,);
    fn init(_input: (), _ctx: &Context<(), C>) -> Self {
        Self { log: Vec::new(), requested: Vec::new(), patience: 1 }
    }
}

pub struct Replicate;

#[round]
impl<C: Value> Round<Shared<C>> for Replicate {
    type Message = Vec<C>;
    fn send(p: &Shared<C>, _ctx: &Context<(), C>) -> Outbox<Vec<C>> {
        broadcast(p.log.clone())
    }
    fn update(p: &mut Shared<C>, mailbox: &Mailbox<Vec<C>>, ctx: &Context<(), C>) {
        p.patience = if mailbox.len() < ctx.n() { 2 * p.patience } else { 1 };
        if ctx.id() == Pid::new(0) {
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
    #[invariant]
    pub fn copies(s: &System<Self>) -> bool {
        let primary = &s[Pid::new(0)];
        primary.log == primary.requested && s.forall(|i| primary.log.starts_with(&s[i].log))
    }
}
