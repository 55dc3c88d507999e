// expect: prove => exit 1 3
// A forged input makes the component reserve 256 GB.
use heardof::components::*;
use heardof::prelude::*;

#[derive(State)]

pub struct Inner {
    pub x: u64,
    pub y: u64,
    pub v: Vec<[u64; 8]>,
}
#[process]
impl Process for Inner {
    type Input = u64;
    type Rounds = (Step,);
    fn init(x: u64, ctx: &Context) -> Self {
        Self { x: x, y: 0, v: Vec::new() }
    }
    fn faults(_q: &()) -> Faults {
        Faults::Byzantine { at_most: 1 }
    }
}
pub struct Step;
#[round]
impl Round<Inner> for Step {
    type Message = ();
    fn send(p: &Inner, ctx: &Context) -> Outbox<()> {
        broadcast(())
    }
    fn update(p: &mut Inner, mailbox: &Mailbox<()>, ctx: &Context) {
        if ctx.n() >= 9 {
            p.v = Vec::with_capacity(p.x as usize);
        }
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
    pub z: u64,
    pub bad: bool,
    pub inner: Option<Inner>,
}
#[process]
impl Process for Outer {
    type Input = u64;
    type Rounds = Chain<(Learn,), RoundsOf<Below>>;
    fn init(wish: u64, ctx: &Context) -> Self {
        Self { wish, z: 0, bad: false, inner: None }
    }
    fn faults(_q: &()) -> Faults {
        Faults::Byzantine { at_most: 1 }
    }
}
pub struct Learn;
#[round]
impl Round<Outer> for Learn {
    type Message = u64;
    fn send(p: &Outer, ctx: &Context) -> Outbox<u64> {
        broadcast(p.wish)
    }
    fn update(p: &mut Outer, mailbox: &Mailbox<u64>, ctx: &Context) {
        if ctx.phase().is_first() {
            p.z = mailbox.max().copied().unwrap_or(0);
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
        p.z.min(4_000_000_000)
    }
}
#[spec]
impl Outer {
    #[invariant(always)]
    pub fn never_bad(s: &System<Self>) -> bool {
        s.forall(|i| !s[i].bad)
    }
}
