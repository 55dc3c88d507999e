// expect: prove => exit 1
// Compiled, `subject` returns Some(2).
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
        let mut c = 0u8;
        'a: for _ in 0..2 {
            'r#a: for _ in 0..2 {
                break 'a;
            }
            c += 1;
        }
        c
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
        p.bad = subject() == Some(2);
    }
}
#[spec]
impl P {
    #[invariant(always)]
    pub fn never_bad(s: &System<Self>) -> bool {
        s.forall(|i| !s[i].bad)
    }
}
