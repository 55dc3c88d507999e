// expect: prove => exit 0
// The proof assumes `primary_heard`. `ready` contains a `Block` that is never returned, so the log
// refuses this ordering.
use heardof::prelude::*;

#[pure]
const WAITS: bool = false;

#[derive(State)]
#[requests(C)]
pub struct Shared<C> {
    #[output]
    pub log: Vec<C>,
    #[ghost]
    pub requested: Vec<C>,
}

#[process]
impl<C: Value> Process for Shared<C> {
    type Input = ();
    type Rounds = (Replicate,);
    fn init(_input: (), _ctx: &Context<(), C>) -> Self {
        Self { log: Vec::new(), requested: Vec::new() }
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
        match mailbox.from(Pid::new(0)) {
            Some(log) if ctx.id() != Pid::new(0) => p.log = log.clone(),
            _ => {
                if let Some(request) = ctx.request() {
                    p.requested.push(request.clone());
                    p.log.push(request.clone());
                }
            }
        }
    }
    fn ready(_p: &Shared<C>, mailbox: &Mailbox<Vec<C>>, ctx: &Context<(), C>) -> Progress {
        if mailbox.len() == ctx.n() {
            Progress::GoAhead
        } else if WAITS {
            Progress::Block
        } else {
            Progress::Deadline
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
    #[safety]
    pub fn primary_heard(ho: &HeardOf<Self>) -> bool {
        ho.forall(|i| ho.of(i).contains(&Pid::new(0)))
    }
    #[invariant]
    pub fn copies(s: &System<Self>) -> bool {
        let primary = &s[Pid::new(0)];
        primary.log == primary.requested && s.forall(|i| primary.log.starts_with(&s[i].log))
    }
}
