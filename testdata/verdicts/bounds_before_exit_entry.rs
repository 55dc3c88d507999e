// expect: prove => exit 1
// Compiled, `subject` panics.
use heardof::prelude::*;
use std::collections::{BTreeMap, BTreeSet};
#[derive(Data, Copy, Default)]
pub struct Two {
    pub a: u8,
    pub b: u8,
}
#[derive(Data, Copy)]
pub enum Kind {
    High = 4,
    Low = 2,
}
#[pure]
impl Two {
    fn plus(self, k: u8) -> u8 {
        self.a + k
    }
}
#[pure]
fn bump(x: &mut u8) -> u8 {
    *x += 1;
    *x
}

#[pure]
pub fn subject() -> Option<u8> {
    let got: u8 = {
        let mut v: Vec<Option<u8>> = vec![];
        v[2].get_or_insert(None::<u8>?);
        0
    };
    Some(got)
}
#[derive(State)]
pub struct P {
    pub bad: bool,
    pub t: Option<(Two, Kind)>,
}
#[process]
impl Process for P {
    type Input = ();
    type Rounds = (Step,);
    fn init(i: Self::Input, ctx: &Context) -> Self {
        Self { bad: false, t: None }
    }
}
pub struct Step;
#[round]
impl Round<P> for Step {
    type Message = bool;
    fn send(p: &P, ctx: &Context) -> Outbox<bool> {
        broadcast(true)
    }
    fn update(p: &mut P, mailbox: &Mailbox<bool>, ctx: &Context) {
        let _ = subject();
    }
}
#[spec]
impl P {
    #[invariant(always)]
    pub fn never_bad(s: &System<Self>) -> bool {
        s.forall(|i| !s[i].bad)
    }
}
