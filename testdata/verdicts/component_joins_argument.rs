// expect: prove --timeout 5s => exit 1 3
// The union of two sets is neither of them.
use heardof::components::*;
use heardof::prelude::*;
#[derive(State)]
pub struct Inner<V: Value + Ord> {
    pub x: V,
    pub d: bool,
    pub y: Set<Pid>,
}
#[process]
impl<V: Value + Ord> Process for Inner<V> {
    type Input = (V, Set<Pid>);
    type Rounds = (Step,);
    fn init(x: (V, Set<Pid>), ctx: &Context) -> Self {
        Self { x: x.0, y: x.1, d: false }
    }
}
#[spec]
impl<V: Value + Ord> Inner<V> {
    #[property]
    pub fn f4(s: &System<Self>) -> bool {
        s.forall(|i| !s[i].d)
    }
    #[invariant(always)]
    pub fn f5(s: &System<Self>) -> bool {
        s.forall(|i| !s[i].d)
    }
}
pub struct Step;
#[round]
impl<V: Value + Ord> Round<Inner<V>> for Step {
    type Message = Set<Pid>;
    fn send(p: &Inner<V>, ctx: &Context) -> Outbox<Set<Pid>> {
        broadcast(p.y.clone())
    }
    fn update(p: &mut Inner<V>, mailbox: &Mailbox<Set<Pid>>, ctx: &Context) {
        if ctx.n() >= 9 && mailbox.join(|m| m.clone()).is_some_and(|j| !mailbox.any(|m| *m == j)) {
            p.d = true;
        }
    }
}
#[derive(State)]
pub struct Outer {
    pub x: u64,
    pub b: bool,
    pub c: Option<Inner<Set<Pid>>>,
    pub me: Pid,
}
#[process]
impl Process for Outer {
    type Input = u64;
    type Rounds = RoundsOf<Below>;
    fn init(x: u64, ctx: &Context) -> Self {
        Self { x, b: false, c: None, me: ctx.id() }
    }
}
#[spec]
impl Outer {
    #[property]
    pub fn f10(s: &System<Self>) -> bool {
        s.n() < 9 || s.forall(|i| s[i].c.as_ref().is_none_or(|c| !c.d))
    }
}
pub struct Below;
#[round]
impl Component<Outer> for Below {
    type Algorithm = Inner<Set<Pid>>;

    fn state(p: &Outer) -> &Option<Inner<Set<Pid>>> {
        &p.c
    }
    fn state_mut(p: &mut Outer) -> &mut Option<Inner<Set<Pid>>> {
        &mut p.c
    }
    fn input(p: &Outer) -> (Set<Pid>, Set<Pid>) {
        (Set::of([p.me]), Set::of([p.me]))
    }
}
