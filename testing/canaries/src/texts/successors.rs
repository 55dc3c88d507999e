//! Every process broadcasts its id and a number, and checks those that it hears.
//!
//! In the model every id is one of the cluster. The sum overflows for the largest number, which
//! only a faulty process sends.

use heardof::prelude::*;

/// How many processes may be Byzantine.
#[derive(Data)]
pub struct Faulty {
    /// At most so many.
    pub f: usize,
}

/// A process that checks its messages.
#[derive(State)]
#[parameters(Faulty)]
pub struct Successors {
    /// Whether all of them passed.
    #[output]
    pub are_valid: Option<bool>,
}

#[process]
impl Process for Successors {
    type Input = ();
    type Rounds = (Name,);
    fn init(_input: (), _ctx: &Context<Faulty>) -> Self {
        Self { are_valid: None }
    }
    fn faults(q: &Faulty) -> Faults {
        Faults::Byzantine { at_most: q.f }
    }
}

/// Every process broadcasts its id.
pub struct Name;

#[round]
impl Round<Successors> for Name {
    type Message = (Pid, u64);
    fn send(_p: &Successors, ctx: &Context<Faulty>) -> Outbox<(Pid, u64)> {
        broadcast((ctx.id(), 0))
    }
    fn update(p: &mut Successors, mailbox: &Mailbox<(Pid, u64)>, ctx: &Context<Faulty>) {
        p.are_valid = Some(mailbox.all(|m| ctx.processes().contains(&m.0) && m.1 + 1 > m.1));
    }
}

#[spec]
impl Successors {
    /// Fewer than a third of the processes are faulty.
    #[resilience]
    pub fn enough(n: usize, q: &Faulty) -> bool {
        n > 3 * q.f
    }
    /// Every message passes.
    #[property]
    pub fn valid(s: &System<Self>) -> bool {
        s.forall(|i| s[i].are_valid != Some(false))
    }
}
