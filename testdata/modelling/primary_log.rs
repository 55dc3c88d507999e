//! The smallest `ReplicatedLog`: a fixed primary appends its requests, and the others copy its log.
use heardof::prelude::*;

#[derive(Data)]
pub struct Roles {
    pub primary: Pid,
}

#[derive(State)]
#[parameters(Roles)]
#[requests(u8)]
pub struct PrimaryLog {
    #[output]
    pub log: Vec<u8>,
    #[ghost]
    pub requested: Vec<u8>,
}

#[process]
impl Process for PrimaryLog {
    type Input = ();
    type Rounds = (Replicate,);
    const TRANSFERABLE: bool = false;
    fn init(_input: (), _ctx: &Context<Roles, u8>) -> Self {
        Self { log: Vec::new(), requested: Vec::new() }
    }
}

pub struct Replicate;

#[round]
impl Round<PrimaryLog> for Replicate {
    type Message = Vec<u8>;
    fn send(p: &PrimaryLog, _ctx: &Context<Roles, u8>) -> Outbox<Vec<u8>> {
        broadcast(p.log.clone())
    }
    fn update(p: &mut PrimaryLog, mailbox: &Mailbox<Vec<u8>>, ctx: &Context<Roles, u8>) {
        if ctx.id() != ctx.parameters().primary {
            p.log = mailbox.from(ctx.parameters().primary).cloned().unwrap_or(p.log.clone());
        } else if let Some(request) = ctx.request() {
            p.requested.push(*request);
            p.log.push(*request);
        }
    }
}

#[pure]
impl ReplicatedLog for PrimaryLog {
    type Entry = u8;
    fn committed(&self) -> &[u8] {
        &self.log
    }
    fn has_requested(&self, entry: &u8) -> bool {
        self.requested.contains(entry)
    }
}

#[spec(ReplicatedLog)]
impl PrimaryLog {
    #[invariant]
    pub fn copies(s: &System<Self>) -> bool {
        let primary = &s[s.parameters().primary];
        primary.log == primary.requested && s.forall(|i| primary.log.starts_with(&s[i].log))
    }
}
