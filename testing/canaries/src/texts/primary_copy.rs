//! A register on one process, which answers without hearing the others. So only the node keeps its
//! answers from getting ahead of their rounds.

use heardof::prelude::*;

/// A request is `Some(value)` to write, and `None` to read. Only p0 takes writes.
#[derive(State, Default)]
#[requests(Option<u8>)]
pub struct PrimaryCopy {
    /// The register, at p0.
    pub value: u8,
    /// The operation of the last round, and its answer.
    pub done: Option<(Option<u8>, u8)>,
}

#[process]
impl Process for PrimaryCopy {
    type Input = ();
    type Rounds = (Publish,);
    fn init(_: (), _: &Context<(), Option<u8>>) -> Self {
        Self::default()
    }
}

/// Every process learns the value of p0.
pub struct Publish;

#[round]
impl Round<PrimaryCopy> for Publish {
    type Message = u8;
    fn send(p: &PrimaryCopy, _: &Context<(), Option<u8>>) -> Outbox<u8> {
        broadcast(p.value)
    }
    /// In one round of eight, p0 waits for the others. With more than three processes, the others
    /// always wait, so that a majority lags.
    fn ready(_: &PrimaryCopy, mailbox: &Mailbox<u8>, ctx: &Context<(), Option<u8>>) -> Progress {
        let lags = ctx.n() > 3 && ctx.id() != Pid::new(0);
        let is_quick = !lags && ctx.round() % 8 < 7 && mailbox.get(Pid::new(0)).is_some();
        if is_quick || mailbox.len() == ctx.n() {
            Progress::GoAhead
        } else if ctx.n() > 3 {
            Progress::Block
        } else {
            Progress::Deadline
        }
    }
    fn update(p: &mut PrimaryCopy, mailbox: &Mailbox<u8>, ctx: &Context<(), Option<u8>>) {
        p.done = None;
        // p0 takes requests when it is furthest ahead.
        if ctx.id() == Pid::new(0) && ctx.round() % 8 < 4 {
            return;
        }
        let Some(&current) = mailbox.get(Pid::new(0)) else { return };
        match ctx.request().copied() {
            Some(None) => p.done = Some((None, current)),
            Some(Some(value)) if ctx.id() == Pid::new(0) => {
                p.value = value;
                p.done = Some((Some(value), value));
            }
            _ => {}
        }
    }
}

#[pure]
impl Linearizable for PrimaryCopy {
    type Object = u8;
    type Answer = u8;
    fn initial_object() -> u8 {
        0
    }
    fn execute(register: &u8, write: &Option<u8>) -> (u8, u8) {
        let value = write.unwrap_or(*register);
        (value, value)
    }
    fn pending(&self) -> Option<Option<u8>> {
        self.done.map(|(operation, _)| operation)
    }
    fn answer(&self, _next: &Self) -> Option<u8> {
        self.done.map(|(_, answer)| answer)
    }
}

#[spec(Linearizable)]
impl PrimaryCopy {}
