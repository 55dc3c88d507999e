//! A native function may read anything: it runs compiled, and everything that needs its IR is
//! disabled.

use heardof::prelude::*;
use heardof_check::{Options, Report, check};
use heardof_core::machine::Native;

/// A value, and whether something was noticed.
#[derive(State)]
pub struct Watch {
    /// The value.
    pub x: bool,
    /// Whether it was.
    pub seen: bool,
}

#[process]
impl Process for Watch {
    type Input = bool;
    type Rounds = (Look,);
    fn init(input: bool, _ctx: &Context) -> Self {
        Self { x: input, seen: false }
    }
}

/// Process 0 notices another value than its own.
pub struct Look;

#[round]
#[native("shows a native round")]
impl Round<Watch> for Look {
    type Message = bool;
    fn send(p: &Watch, _ctx: &Context) -> Outbox<bool> {
        broadcast(p.x)
    }
    fn update(p: &mut Watch, mailbox: &Mailbox<bool>, ctx: &Context) {
        if ctx.id().index() == 0 && p.x && mailbox.any(|m| !*m) {
            p.seen = true;
        }
    }
}

#[spec]
impl Watch {
    /// False: only process 0 can tell.
    #[property]
    pub fn unseen(s: &System<Self>) -> bool {
        s.forall(|i| !s[i].seen)
    }
}

/// Whether it is late.
#[derive(State)]
pub struct Clock {
    /// Whether it is.
    pub late: bool,
}

#[process]
impl Process for Clock {
    type Input = ();
    type Rounds = (Tick,);
    fn init(_input: (), _ctx: &Context) -> Self {
        Self { late: false }
    }
}

/// It is late in the second round.
pub struct Tick;

#[round]
#[native("shows a native round")]
impl Round<Clock> for Tick {
    type Message = ();
    fn send(_p: &Clock, _ctx: &Context) -> Outbox<()> {
        broadcast(())
    }
    fn update(p: &mut Clock, _mailbox: &Mailbox<()>, ctx: &Context) {
        p.late = ctx.round() == 1;
    }
}

#[spec]
impl Clock {
    /// False after two rounds.
    #[property]
    pub fn early(s: &System<Self>) -> bool {
        s.forall(|i| !s[i].late)
    }
}

/// Whether it was asked for something.
#[derive(State)]
pub struct Asked {
    /// Whether it was.
    pub asked: bool,
}

#[process]
impl Process for Asked {
    type Input = ();
    type Rounds = (Listen,);
    fn init(_input: (), _ctx: &Context) -> Self {
        Self { asked: false }
    }
}

/// Notes a request.
pub struct Listen;

#[round]
#[native("shows a native round")]
impl Round<Asked> for Listen {
    type Message = ();
    fn send(_p: &Asked, _ctx: &Context) -> Outbox<()> {
        broadcast(())
    }
    fn update(p: &mut Asked, _mailbox: &Mailbox<()>, ctx: &Context) {
        p.asked = p.asked || ctx.request().is_some();
    }
}

#[spec]
impl Asked {
    /// False as soon as a process gets a request.
    #[property]
    pub fn unasked(s: &System<Self>) -> bool {
        s.forall(|i| !s[i].asked)
    }
}

/// Changes its value in every round.
#[derive(State)]
pub struct Flip {
    /// The value.
    pub x: bool,
}

#[process]
impl Process for Flip {
    type Input = bool;
    type Rounds = (Change,);
    fn init(input: bool, _ctx: &Context) -> Self {
        Self { x: input }
    }
}

/// The change.
pub struct Change;

#[round]
impl Round<Flip> for Change {
    type Message = ();
    fn send(_p: &Flip, _ctx: &Context) -> Outbox<()> {
        broadcast(())
    }
    fn update(p: &mut Flip, _mailbox: &Mailbox<()>, _ctx: &Context) {
        p.x = !p.x;
    }
}

#[spec]
impl Flip {
    /// False after one round: the first states are those of the same processes.
    #[native("shows a native property")]
    #[property]
    pub fn unchanged(s: &System<Self>) -> bool {
        s.forall(|i| s[i].x == s.initially(i).x)
    }
}

fn report<P: heardof_core::Described>() -> Report {
    let machine = Native::<P>::new().expect("a description");
    check(&machine, &Options { n: Some(1..=3), ..Options::default() }, &|_| {}).expect("few states")
}

#[test]
fn what_native_code_reads_is_not_left_out() {
    for (report, violated, n) in [
        (report::<Watch>(), "unseen", 2),
        (report::<Clock>(), "early", 1),
        (report::<Asked>(), "unasked", 1),
        (report::<Flip>(), "unchanged", 1),
    ] {
        let found: Vec<(&str, usize)> =
            report.violations.iter().map(|v| (v.property.as_str(), v.run.n)).collect();
        assert_eq!(found, [(violated, n)], "{:?}", report.notes);
    }
}
