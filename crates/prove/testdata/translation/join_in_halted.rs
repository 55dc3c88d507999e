//! `halted` computes a join, which differs from process to process. `in_step` is false: one process may halt while another goes on.

use heardof::prelude::*;

#[derive(State)]
pub struct Covered<L> {
    pub low: L,
    pub high: L,
    pub moved: bool,
}

#[process]
impl<L: JoinSemilattice> Process for Covered<L> {
    type Input = (L, L);
    type Rounds = (Move,);
    fn init(input: (L, L), _ctx: &Context) -> Self {
        Self { low: input.0, high: input.1, moved: false }
    }
    fn halted(&self) -> bool {
        self.low.join(&self.high) == self.high
    }
}

pub struct Move;

#[round]
impl<L: JoinSemilattice> Round<Covered<L>> for Move {
    type Message = ();
    fn send(_p: &Covered<L>, _ctx: &Context) -> Outbox<()> {
        silent()
    }
    fn update(p: &mut Covered<L>, _mailbox: &Mailbox<()>, _ctx: &Context) {
        p.moved = true;
    }
}

#[spec]
impl<L: JoinSemilattice> Covered<L> {
    #[invariant]
    pub fn in_step(s: &System<Self>) -> bool {
        s.forall_pairs(|i, j| s[i].moved == s[j].moved)
    }
}
