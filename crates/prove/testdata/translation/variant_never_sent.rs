//! A chosen message is replaced by a variant that is never sent, and compared with another value of that variant. `never` is false.

use heardof::prelude::*;

#[derive(Data)]
pub enum Note {
    Sent(u64),
    Own(u64),
}

#[derive(State)]
pub struct Notes {
    pub x: u64,
    pub y: u64,
    pub differ: bool,
}

#[process]
impl Process for Notes {
    type Input = (u64, u64);
    type Rounds = (Exchange,);
    fn init(input: (u64, u64), _ctx: &Context) -> Self {
        Self { x: input.0, y: input.1, differ: false }
    }
}

pub struct Exchange;

#[round]
impl Round<Notes> for Exchange {
    type Message = Note;
    fn send(p: &Notes, _ctx: &Context) -> Outbox<Note> {
        broadcast(Note::Sent(p.x))
    }
    fn update(p: &mut Notes, mailbox: &Mailbox<Note>, _ctx: &Context) {
        let note = mailbox.min().cloned().unwrap_or(Note::Own(p.x));
        p.differ = mailbox.is_empty() && note != Note::Own(p.y);
    }
}

#[spec]
impl Notes {
    #[invariant]
    pub fn never(s: &System<Self>) -> bool {
        s.forall(|i| !s[i].differ)
    }
}
