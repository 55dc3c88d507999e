// expect: prove --no-infer => exit 0
// An invariant about the history bounds every late message.
use heardof::prelude::*;

#[derive(State)]
pub struct P {
    pub wait: u64,
    #[sent(A)]
    pub sent: Set<(Pid, u64)>,
}

#[process]
impl Process for P {
    type Input = ();
    type Rounds = (A,);
    fn init(_: (), _: &Context) -> Self {
        Self { wait: 1, sent: Set::new() }
    }
    const LATE_MESSAGES: bool = true;
}

pub struct A;

#[round]
impl Round<P> for A {
    type Message = u64;
    fn send(p: &P, _ctx: &Context) -> Outbox<u64> {
        broadcast(p.wait)
    }
    fn update(p: &mut P, mailbox: &Mailbox<u64>, ctx: &Context) {
        if let Some(m) = mailbox.get(ctx.id())
            && p.wait < 100
        {
            p.wait = *m + *m;
        }
    }
}

#[spec]
impl P {
    #[invariant(always)]
    pub fn small(s: &System<Self>) -> bool {
        s.forall(|i| s[i].wait < 200 && s[i].sent.iter().all(|&(_, m)| m < 100 || s[i].wait >= 100))
    }
}
