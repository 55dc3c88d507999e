use heardof::prelude::*;

#[derive(Data)]
pub struct Crashes { pub f: usize }

/// EIGStop.
#[derive(State)]
#[parameters(Crashes)]
pub struct Eig {
    pub x: u8,
    pub tree: Map<Vec<Pid>, u8>,
    #[output]
    pub decision: Option<u8>,
}

#[process]
impl Process for Eig {
    type Input = u8;
    type Rounds = (Gather,);
    fn init(x: u8, _ctx: &Context<Crashes>) -> Self {
        let mut tree = Map::new();
        tree.insert(vec![], x);
        Self { x, tree, decision: None }
    }
}

pub struct Gather;

#[round]
impl Round<Eig> for Gather {
    type Message = Map<Vec<Pid>, u8>;
    fn send(p: &Eig, _ctx: &Context<Crashes>) -> Outbox<Self::Message> {
        broadcast(p.tree.clone())
    }
    fn update(p: &mut Eig, mailbox: &Mailbox<Self::Message>, ctx: &Context<Crashes>) {
        if p.decision.is_some() { return; }
        for (q, m) in mailbox.iter() {
            for (label, v) in m.iter() {
                if label.len() == ctx.round() && !label.contains(&q) {
                    let mut longer = label.clone();
                    longer.push(q);
                    p.tree.insert(longer, *v);
                }
            }
        }
        if ctx.round() == ctx.parameters().f {
            p.decision = p.tree.values().first().copied();
        }
    }
}

#[pure]
impl CrashConsensus for Eig {
    type Value = u8;
    fn proposal(&self) -> &u8 { &self.x }
    fn decision(&self) -> Option<&u8> { self.decision.as_ref() }
}

#[spec(CrashConsensus)]
impl Eig {
    #[resilience]
    pub fn a_survivor(n: usize, p: &Crashes) -> bool { n > p.f }
    #[safety]
    pub fn crashes(ho: &HeardOf<Self>) -> bool {
        ho.crashes(ho.parameters().f)
    }
}
