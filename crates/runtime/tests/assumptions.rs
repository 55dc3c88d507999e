//! A process starts only if the assumptions that it can check are true, and reports the others.

use crate::support::{Site, assert_says};
use heardof::prelude::*;
use heardof_runtime::Event;
use std::sync::mpsc;

/// Its specification assumes that p0 alone starts with the token.
#[derive(State)]
pub struct Token {
    pub holds: bool,
}

#[process]
impl Process for Token {
    type Input = ();
    type Rounds = (Keep,);
    fn init(_input: (), ctx: &Context) -> Self {
        Self { holds: ctx.id().index().is_multiple_of(2) }
    }
}

pub struct Keep;

#[round]
impl Round<Token> for Keep {
    type Message = ();
    fn send(_p: &Token, _ctx: &Context) -> Outbox<()> {
        broadcast(())
    }
    fn update(_p: &mut Token, _mailbox: &Mailbox<()>, _ctx: &Context) {}
}

#[spec]
impl Token {
    #[resilience]
    pub fn several(n: usize, _parameters: &()) -> bool {
        n > 1
    }
    #[initial]
    pub fn one_token(s: &System<Self>) -> bool {
        s.count(|i| s[i].holds) == 1
    }
}

/// The same, but the inputs decide who starts with the token.
#[derive(State)]
pub struct Given {
    pub holds: bool,
}

#[process]
impl Process for Given {
    type Input = bool;
    type Rounds = (Stay,);
    fn init(holds: bool, _ctx: &Context) -> Self {
        Self { holds }
    }
}

pub struct Stay;

#[round]
impl Round<Given> for Stay {
    type Message = ();
    fn send(_p: &Given, _ctx: &Context) -> Outbox<()> {
        broadcast(())
    }
    fn update(_p: &mut Given, _mailbox: &Mailbox<()>, _ctx: &Context) {}
}

#[spec]
impl Given {
    #[initial]
    pub fn one_token(s: &System<Self>) -> bool {
        s.count(|i| s[i].holds) == 1
    }
}

#[test]
fn a_false_assumption_prevents_the_start() {
    for (n, words) in [(1, "`several` excludes 1 member "), (3, "`one_token` excludes 3 members")] {
        let site = Site::new("assumed", n);
        assert_says(site.in_memory::<Token>(0).start(()), words);
    }

    let site = Site::new("assumed", 2);
    site.all(|id| site.in_memory::<Token>(id).start(()));
}

#[test]
fn an_assumption_about_all_inputs_is_reported() {
    let site = Site::new("unchecked", 1);
    let (sender, events) = mpsc::channel();
    let builder = site.in_memory::<Given>(0).on_event(move |event| _ = sender.send(event.clone()));
    let _process = builder.start(true).wait().unwrap();

    let unchecked = events.try_iter().find(|event| matches!(event, Event::Unchecked(_)));
    let text = unchecked.expect("it is reported").to_string();
    assert!(text.contains("the proof assumes `one_token` of the first states"), "{text}");
}
