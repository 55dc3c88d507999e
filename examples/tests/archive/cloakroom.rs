//! An object with timers. The proof record of release 0.2.0 has the hashes of this file.

use heardof::objects::*;
use heardof::prelude::*;

#[derive(Data)]
pub enum Op {
    Leave { coat: String, millis: u32 },
    Fetch { coat: String },
}

#[derive(Data, Copy)]
pub struct Ticket {
    pub hook: u64,
    pub ends: u64,
}

#[derive(Data, Default)]
pub struct Cloakroom {
    now: u64,
    last_hook: u64,
    pub coats: Map<String, Ticket>,
    /// When coats were taken off their hooks, because their tickets had ended.
    pub clearances: Vec<u64>,
}

#[pure]
impl Sequential<Op, Option<Ticket>> for Cloakroom {
    fn advance(&mut self, now: u64) {
        self.now = now;
        if self.coats.iter().any(|(_, ticket)| ticket.ends <= now) {
            self.clearances.push(now);
        }
        self.coats.retain(|_, ticket| now < ticket.ends);
    }

    fn due(&self) -> Option<u64> {
        self.coats.iter().map(|(_, ticket)| ticket.ends).min()
    }

    fn apply(&mut self, operation: &Op) -> Option<Ticket> {
        match operation {
            Op::Leave { coat, millis } if !self.coats.contains_key(coat) => {
                self.last_hook += 1;
                let ticket = Ticket { hook: self.last_hook, ends: self.now + u64::from(*millis) };
                self.coats.insert(coat.clone(), ticket);
                Some(ticket)
            }
            Op::Leave { .. } => None,
            Op::Fetch { coat } => {
                let ticket = self.coats.get(coat).copied();
                self.coats.remove(coat);
                ticket
            }
        }
    }
}

#[spec]
impl Cloakroom {
    #[property]
    fn one_coat_on_a_hook(room: &Cloakroom) -> bool {
        room.coats.iter().all(|(a, x)| room.coats.iter().all(|(b, y)| a == b || x.hook != y.hook))
    }
}
