//! Every kind of branch. Each logs its own number, so the state shows which ones were taken.

use heardof::prelude::*;

#[derive(State)]
pub struct Branches {
    pub x: u8,
    pub log: Vec<u8>,
}

#[process]
impl Process for Branches {
    type Input = u8;
    type Rounds = (Walk,);
    fn init(input: u8, _ctx: &Context) -> Self {
        Self { x: input, log: Vec::new() }
    }
}

fn halve(x: u8, log: &mut Vec<u8>) -> Option<u8> {
    let rest = x.checked_sub(3)?;
    log.push(1);
    Some(rest / 2)
}

pub struct Walk;

#[round]
impl Round<Branches> for Walk {
    type Message = u8;
    fn send(p: &Branches, _ctx: &Context) -> Outbox<u8> {
        broadcast(p.x)
    }
    fn update(p: &mut Branches, _mailbox: &Mailbox<u8>, _ctx: &Context) {
        // <img> stays text.
        if p.x == 0 {
            p.log.push(2);
        } else if p.x == 1 {
            p.log.push(3);
            return;
        } else {
            /* φ */ p.log.push(4);
        }
        for k in 0..p.x {
            if k == 4 {
                p.log.push(5);
                break;
            }
            p.log.push(6);
        }
        match p.x {
            0..=2 => p.log.push(7),
            3..=4 => p.log.push(8),
            5 => return,
            _ => p.log.push(9),
        }
        let Some(half) = halve(p.x, &mut p.log) else {
            p.log.push(10);
            return;
        };
        match half {
            0 if p.x == 3 => p.log.push(11),
            0 => p.log.push(12),
            _ => p.log.push(13),
        }
    }
}

#[spec]
impl Branches {}
