// expect: prove => exit 1 3
// A faulty process sends `u64::MAX`, which becomes the component's input, and `x + 1` panics.
use heardof::components::*;
use heardof::prelude::*;

#[derive(State)]
pub struct Inner {
    pub x: u64,
    pub next: u64,
}

#[process]
impl Process for Inner {
    type Input = u64;
    type Rounds = (Step,);
    fn init(x: u64, _ctx: &Context) -> Self {
        Self { x, next: 0 }
    }
    fn faults(_parameters: &()) -> Faults {
        Faults::Byzantine { at_most: 1 }
    }
}

pub struct Step;

#[round]
impl Round<Inner> for Step {
    type Message = ();
    fn send(_p: &Inner, _ctx: &Context) -> Outbox<()> {
        broadcast(())
    }
    fn update(p: &mut Inner, _mailbox: &Mailbox<()>, _ctx: &Context) {
        p.next = p.x + 1;
    }
}

#[spec]
impl Inner {
    #[property]
    pub fn keeps(s: &System<Self>) -> bool {
        s.forall(|i| s[i].x == s.initially(i).x)
    }
    #[invariant]
    pub fn kept(s: &System<Self>) -> bool {
        s.forall(|i| s[i].x == s.initially(i).x)
    }
}

#[derive(State)]
pub struct Outer {
    pub wish: u64,
    pub inner: Option<Inner>,
}

#[process]
impl Process for Outer {
    type Input = u64;
    type Rounds = Chain<(Learn,), RoundsOf<Below>>;
    fn init(wish: u64, _ctx: &Context) -> Self {
        Self { wish, inner: None }
    }
    fn faults(_parameters: &()) -> Faults {
        Faults::Byzantine { at_most: 1 }
    }
}

pub struct Learn;

#[round]
impl Round<Outer> for Learn {
    type Message = u64;
    fn send(p: &Outer, _ctx: &Context) -> Outbox<u64> {
        broadcast(p.wish)
    }
    fn update(p: &mut Outer, mailbox: &Mailbox<u64>, ctx: &Context) {
        if ctx.phase().is_first() {
            p.wish = mailbox.max().copied().unwrap_or(p.wish);
        }
    }
}

pub struct Below;

#[round]
impl Component<Outer> for Below {
    type Algorithm = Inner;
    fn state(p: &Outer) -> &Option<Inner> {
        &p.inner
    }
    fn state_mut(p: &mut Outer) -> &mut Option<Inner> {
        &mut p.inner
    }
    fn input(p: &Outer) -> u64 {
        p.wish
    }
}

#[spec]
impl Outer {
    #[property]
    pub fn follows(s: &System<Self>) -> bool {
        s.forall(|i| s[i].inner.as_ref().is_none_or(|inner| inner.x == s[i].wish))
    }
}
