// expect: prove => exit 1
use heardof::prelude::*;

#[pure]
pub fn wait_unless(enough: bool) -> Progress { if enough { Progress::GoAhead } else { Progress::Block } }

#[derive(State)]
pub struct P { pub bad: bool }

#[process]
impl Process for P {
    type Input = bool;
    type Rounds = (A,);
    fn init(input: bool, ctx: &Context) -> Self { Self { bad: false } }
}

pub struct A;

#[round]
impl Round<P> for A {
    type Message = bool;
    fn send(p: &P, ctx: &Context) -> Outbox<bool> { broadcast(true) }
    fn update(p: &mut P, mailbox: &Mailbox<bool>, ctx: &Context) { p.bad = 2 * mailbox.len() <= ctx.n(); }
    fn ready(p: &P, mailbox: &Mailbox<bool>, ctx: &Context) -> Progress { wait_unless(!mailbox.is_empty()) }
}

#[spec]
impl P {
    #[invariant(always)]
    pub fn never_bad(s: &System<Self>) -> bool {
        s.forall(|i| !s[i].bad)
    }
    #[property]
    pub fn claim(s: &System<Self>) -> bool {
        s.forall(|i| !s[i].bad)
    }
    #[safety]
    pub fn net(ho: &HeardOf<Self>) -> bool {
        2 * ho.min_len() > ho.n()
    }
}
