// expect: prove => exit 3
// The predicate has `<` for `>`, so no process reads a request.
use heardof::prelude::*;

#[derive(State, Default)]
#[requests(bool)]
pub struct N {
    bad: bool,
}
#[process]
impl Process for N {
    type Input = ();
    type Rounds = (R,);
    fn init(input: (), ctx: &Context<(), bool>) -> Self {
        Self::default()
    }
}
pub struct R;
#[round]
impl Round<N> for R {
    type Message = ();
    fn send(p: &N, ctx: &Context<(), bool>) -> Outbox<()> {
        broadcast(())
    }
    fn update(p: &mut N, mb: &Mailbox<()>, ctx: &Context<(), bool>) {
        if 2 * mb.len() > ctx.n() && ctx.request().is_some() {
            p.bad = true;
        }
    }
}
#[spec]
impl N {
    #[property]
    pub fn wanted(s: &System<Self>) -> bool {
        s.forall(|i| !s[i].bad)
    }
    #[safety]
    pub fn majority(ho: &HeardOf<Self>) -> bool {
        ho.forall(|i| 2 * ho.of(i).len() < ho.n())
    }
}
