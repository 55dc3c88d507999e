//! A lock server at which every waiting client gets its turn.

use heardof::prelude::*;

#[pure]
const SERVER: Pid = Pid::new(0);

#[derive(Data, Copy, Default)]
pub enum Step {
    #[default]
    Idle,
    Holding,
    Waiting,
}

#[derive(State, Default)]
pub struct Node {
    pub step: Step,
    pub holder: Option<Pid>,
    pub batch: Set<Pid>,
}

#[process]
impl Process for Node {
    type Input = ();
    type Rounds = (Report, Grant);
    fn init(_: (), _: &Context) -> Self {
        Self::default()
    }
}

pub struct Report;

#[round]
impl Round<Node> for Report {
    type Message = Step;
    fn send(p: &Node, _: &Context) -> Outbox<Step> {
        to(SERVER, p.step)
    }
    fn update(p: &mut Node, mailbox: &Mailbox<Step>, _: &Context) {
        if p.holder.is_none_or(|holder| mailbox.get(holder) == Some(&Step::Idle)) {
            let waiting = mailbox.senders().filter(|q| mailbox.get(*q) == Some(&Step::Waiting));
            if p.batch.is_empty() {
                p.batch = waiting;
            }
            p.holder = p.batch.first().copied();
            if let Some(holder) = p.holder {
                p.batch.remove(&holder);
            }
        }
    }
}

pub struct Grant;

#[round]
impl Round<Node> for Grant {
    type Message = ();
    fn send(p: &Node, _: &Context) -> Outbox<()> {
        p.holder.map_or_else(silent, |holder| to(holder, ()))
    }
    fn update(p: &mut Node, mailbox: &Mailbox<()>, ctx: &Context) {
        p.step = match p.step {
            Step::Idle if ctx.coin() => Step::Waiting,
            Step::Waiting if mailbox.contains_key(&SERVER) => Step::Holding,
            Step::Holding if ctx.coin() => Step::Idle,
            step => step,
        };
    }
}

#[spec]
impl Node {
    #[termination]
    pub fn served(s: &System<Self>, p: Pid) -> bool {
        s[p].step != Step::Waiting
    }
    #[liveness(eventually_always)]
    pub fn connected(ho: &HeardOf<Self>) -> bool {
        ho.min_len() == ho.n()
    }
    #[fair(rounds(Grant))]
    pub fn releases(ho: &HeardOf<Self>, q: Pid) -> bool {
        ho.coin(q)
    }
    #[rank(served)]
    pub fn turn(s: &System<Self>, p: Pid) -> (bool, usize, usize, Option<Pid>) {
        let (holder, batch) = (s[SERVER].holder, &s[SERVER].batch);
        let steps_of_holder = match holder.map(|holder| s[holder].step) {
            Some(Step::Waiting) => 2,
            Some(Step::Holding) => 1,
            _ => 0,
        };
        (!batch.contains(&p), batch.len(), steps_of_holder, holder)
    }
}
