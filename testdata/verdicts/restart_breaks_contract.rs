// expect: prove --no-infer => exit 1
// A restart of the outer algorithm also hits its component, so the contract of that does not apply.
use heardof::components::*;
use heardof::prelude::*;

#[derive(State)]
pub struct Inner {
    pub x: u64,
}

#[process]
impl Process for Inner {
    type Input = u64;
    type Rounds = (Step,);
    fn init(x: u64, _ctx: &Context) -> Self {
        Self { x }
    }
}

pub struct Step;

#[round]
impl Round<Inner> for Step {
    type Message = ();
    fn send(_p: &Inner, _ctx: &Context) -> Outbox<()> {
        broadcast(())
    }
    fn update(_p: &mut Inner, _mailbox: &Mailbox<()>, _ctx: &Context) {}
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
    pub previous: u64,
}

#[process]
impl Process for Outer {
    type Input = u64;
    type Rounds = RoundsOf<Below>;
    fn init(wish: u64, _ctx: &Context) -> Self {
        Self { wish, inner: None, previous: 0 }
    }
    fn restart(p: &mut Self, _ctx: &Context) {
        p.inner = Some(Inner { x: 0 });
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
    fn update(p: &mut Outer, _ctx: &Context) {
        p.previous = p.wish;
    }
}

#[spec]
impl Outer {
    #[property]
    pub fn is_wish(s: &System<Self>) -> bool {
        s.forall(|i| s[i].inner.as_ref().is_none_or(|inner| inner.x == s[i].wish))
    }
}
