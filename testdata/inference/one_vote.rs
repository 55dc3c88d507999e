//! An election in which every process votes once, for the first coordinator that it hears.

use heardof::prelude::*;

#[derive(State)]
pub struct OneVote {
    pub voted_for: Option<Pid>,
    pub supporters: Set<Pid>,
    pub leads: bool,
}

#[process]
impl Process for OneVote {
    type Input = ();
    type Rounds = (Stand, Answer);
    fn init(_input: (), _ctx: &Context) -> Self {
        Self { voted_for: None, supporters: Set::new(), leads: false }
    }
}

pub struct Stand;
pub struct Answer;

#[round]
impl Round<OneVote> for Stand {
    type Message = ();
    fn send(_p: &OneVote, ctx: &Context) -> Outbox<()> {
        if ctx.is_coordinator() { broadcast(()) } else { silent() }
    }
    fn update(p: &mut OneVote, mailbox: &Mailbox<()>, ctx: &Context) {
        if p.voted_for.is_none() && mailbox.from(ctx.coordinator()).is_some() {
            p.voted_for = Some(ctx.coordinator());
        }
    }
}

#[round]
impl Round<OneVote> for Answer {
    type Message = ();
    fn send(p: &OneVote, _ctx: &Context) -> Outbox<()> {
        match p.voted_for {
            Some(candidate) => to(candidate, ()),
            None => silent(),
        }
    }
    fn update(p: &mut OneVote, mailbox: &Mailbox<()>, ctx: &Context) {
        p.supporters = p.supporters.union(&mailbox.senders());
        if p.supporters.len() > ctx.n() / 2 {
            p.leads = true;
        }
    }
}

#[spec]
impl OneVote {
    #[property]
    pub fn one_leader(s: &System<Self>) -> bool {
        s.forall_pairs(|i, j| implies(s[i].leads && s[j].leads, i == j))
    }
}
