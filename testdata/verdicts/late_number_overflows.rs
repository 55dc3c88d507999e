// expect: prove --no-infer --timeout 3s => exit 1 3
// A late message is no input, so it may have more bits than one. After 10^6 phases, the current
// message is 0 and a late one overflows. No execution gets that far.
use heardof::prelude::*;

#[derive(State)]
pub struct P {
    pub fast: u64,
    pub big: u64,
    pub age: u64,
    pub got: u64,
}

#[process]
impl Process for P {
    type Input = ();
    type Rounds = (A,);
    fn init(_: (), _: &Context) -> Self {
        Self { fast: 1, big: 0, age: 0, got: 0 }
    }
    const LATE_MESSAGES: bool = true;
}

pub struct A;

#[round]
impl Round<P> for A {
    type Message = u64;
    fn send(p: &P, _ctx: &Context) -> Outbox<u64> {
        broadcast(p.big)
    }
    fn update(p: &mut P, mailbox: &Mailbox<u64>, ctx: &Context) {
        if let Some(m) = mailbox.get(ctx.id())
            && p.big == 0
        {
            p.got = *m + 1;
        }
        p.age += 1;
        p.fast = p.fast.saturating_add(p.fast);
        p.big = if p.age > 1_000_000 && p.big == 0 { p.fast } else { 0 };
    }
}

#[spec]
impl P {
    #[invariant(always)]
    pub fn counts(s: &System<Self>) -> bool {
        s.forall(|i| s[i].age as usize == s.round())
    }
}
