// expect: prove => exit 1
// `never_set` is false for the input `true`. It would follow from a copy of `trivial` that loses
// the receiver of `parameters`.
use heardof::components::*;
use heardof::prelude::*;

#[derive(State)]
pub struct Inner {
    pub x: bool,
}

#[process]
impl Process for Inner {
    type Input = bool;
    type Rounds = (Step,);
    fn init(x: bool, _ctx: &Context) -> Self {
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
    pub fn trivial(s: &System<Self>) -> bool {
        let mut seen = false;
        let _ = {
            seen = true;
            s
        }
        .parameters();
        seen || s.forall(|i| !s[i].x)
    }
}

#[derive(State)]
pub struct Outer {
    pub wish: bool,
    pub inner: Option<Inner>,
}

#[process]
impl Process for Outer {
    type Input = bool;
    type Rounds = RoundsOf<Below>;
    fn init(wish: bool, _ctx: &Context) -> Self {
        Self { wish, inner: None }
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
    fn input(p: &Outer) -> bool {
        p.wish
    }
}

#[spec]
impl Outer {
    #[property]
    pub fn never_set(s: &System<Self>) -> bool {
        s.forall(|i| s[i].inner.as_ref().is_none_or(|inner| !inner.x))
    }
}
