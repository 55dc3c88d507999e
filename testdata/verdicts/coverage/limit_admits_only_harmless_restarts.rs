// expect: check --induction -n 2 => exit 3
// Only a process that has never voted may restart.
use heardof::prelude::*;

#[derive(State, Default)]
pub struct N {
    voted: bool,
    #[ghost]
    ever: bool,
    #[restarts]
    r: usize,
}
#[process]
impl Process for N {
    type Input = ();
    type Rounds = (R,);
    fn init(input: (), ctx: &Context<()>) -> Self {
        Self::default()
    }
    fn restart(p: &mut Self, ctx: &Context<()>) {
        p.voted = false;
    }
}
pub struct R;
#[round]
impl Round<N> for R {
    type Message = ();
    fn send(p: &N, ctx: &Context<()>) -> Outbox<()> {
        broadcast(())
    }
    fn update(p: &mut N, mb: &Mailbox<()>, ctx: &Context<()>) {
        if 2 * mb.len() > ctx.n() {
            p.voted = true;
            p.ever = true;
        }
    }
}
#[spec]
impl N {
    #[invariant]
    pub fn wanted(s: &System<Self>) -> bool {
        s.forall(|i| s[i].voted == s[i].ever)
    }
    #[restart_limit]
    pub fn few(s: &System<Self>) -> bool {
        s.forall(|i| s[i].r == 0 || !s[i].ever)
    }
}
