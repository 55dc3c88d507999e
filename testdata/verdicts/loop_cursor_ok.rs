// expect: prove --no-infer => exit 0
// The loop removes each key that its cursor reaches, so all keys stay above the cursor.
use heardof::prelude::*;
use std::collections::BTreeSet;

#[derive(State, Default)]
pub struct P {
    pub done: u64,
    pub above: BTreeSet<u64>,
}

#[process]
impl Process for P {
    type Input = ();
    type Rounds = (A,);
    fn init(_: (), _: &Context) -> Self {
        Self::default()
    }
}

pub struct A;

#[round]
impl Round<P> for A {
    type Message = ();
    fn send(_: &P, _: &Context) -> Outbox<()> {
        silent()
    }
    fn update(p: &mut P, _: &Mailbox<()>, ctx: &Context) {
        let mut done = p.done;
        let mut above = p.above.clone();
        above.insert(if ctx.coin() { done + 1 } else { done + 2 });
        for _ in 0..ctx.n() {
            if above.remove(&(done + 1)) {
                done += 1;
            }
        }
        p.done = done;
        p.above = above;
    }
}

#[spec]
impl P {
    #[invariant]
    pub fn ahead(s: &System<Self>) -> bool {
        s.forall(|i| s[i].above.iter().all(|&k| s[i].done < k))
    }
    #[property]
    pub fn not_done(s: &System<Self>) -> bool {
        s.forall(|i| !s[i].above.contains(&s[i].done))
    }
}
