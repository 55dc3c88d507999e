// expect: check -n 1 => exit 2: the component `Below` (Inner) uses `Block`, `Sync` or `choose_from`, which copies cannot
// `d` is false in Rust. Copies store only whether `ready` goes ahead, so they cannot name `Block`.
use heardof::components::*;
use heardof::prelude::*;
#[derive(State)]
pub struct Inner {
    pub x: u64,
    pub d: bool,
}
#[process]
impl Process for Inner {
    type Input = u64;
    type Rounds = (Step,);
    fn init(x: u64, ctx: &Context) -> Self {
        Self { x, d: Progress::Block == Progress::Deadline }
    }
}
#[spec]
impl Inner {
    #[property]
    pub fn f4(s: &System<Self>) -> bool {
        true
    }
}
pub struct Step;
#[round]
impl Round<Inner> for Step {
    type Message = ();
    fn send(p: &Inner, ctx: &Context) -> Outbox<()> {
        broadcast(())
    }
    fn update(p: &mut Inner, mailbox: &Mailbox<()>, ctx: &Context) {}
}
#[derive(State)]
pub struct Outer {
    pub x: u64,
    pub b: bool,
    pub c: Map<bool, Inner>,
}
#[process]
impl Process for Outer {
    type Input = u64;
    type Rounds = CopiesOf<Below>;
    fn init(x: u64, ctx: &Context) -> Self {
        Self { x, b: false, c: Map::new() }
    }
}
#[spec]
impl Outer {
    #[property]
    pub fn f5(s: &System<Self>) -> bool {
        s.forall(|i| s[i].c.iter().all(|(_, c)| c.d))
    }
}
pub struct Below;
#[round]
impl Copies<Outer> for Below {
    type Algorithm = Inner;
    type Key = bool;
    fn keys(all: &Set<Pid>, q: &()) -> Set<bool> {
        Set::of([false, true])
    }
    fn state(p: &Outer) -> &Map<bool, Inner> {
        &p.c
    }
    fn state_mut(p: &mut Outer) -> &mut Map<bool, Inner> {
        &mut p.c
    }
    fn input(p: &Outer, key: &bool) -> u64 {
        p.x
    }
}
