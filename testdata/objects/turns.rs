//! Clients take turns of a fixed length. A turn begins when a timer ends the last one, so its end
//! depends on a time that no client sees.

use heardof::objects::*;
use heardof::prelude::*;

#[pure]
const TURN: u64 = 500;

#[derive(Data, Copy)]
pub enum Op {
    /// Starts a turn, or waits for the next one.
    Join,
    /// Adds to the current turn.
    Extend(u64),
    Peek,
}

#[derive(Data, Default)]
pub struct Turns {
    pub now: u64,
    pub ends: Option<u64>,
    pub has_waiter: bool,
}

#[pure]
fn end_of_turn(start: u64) -> u64 {
    start + TURN
}

#[pure]
impl Sequential<Op, Option<u64>> for Turns {
    fn advance(&mut self, now: u64) {
        self.now = now;
        if self.ends.is_some_and(|end| end <= now) {
            self.ends = self.has_waiter.then_some(end_of_turn(now));
            self.has_waiter = false;
        }
    }

    fn due(&self) -> Option<u64> {
        self.ends
    }

    /// The answer is the end of the current turn.
    fn apply(&mut self, operation: &Op) -> Option<u64> {
        match (*operation, self.ends) {
            (Op::Join, None) => self.ends = Some(end_of_turn(self.now)),
            (Op::Join, Some(_)) => self.has_waiter = true,
            (Op::Extend(time), Some(end)) => self.ends = Some(end + time),
            _ => {}
        }
        self.ends
    }
}

#[spec]
impl Turns {
    #[property]
    fn waits_for_a_turn(s: &Turns) -> bool {
        implies(s.has_waiter, s.ends.is_some())
    }

    /// Its proof needs the invariant that `s.now` is the time.
    #[property]
    fn time_goes_on(old: &Self, new: &Self) -> bool {
        old.now <= new.now
    }

    #[sometimes]
    fn passes_on(old: &Self, new: &Self, now: u64) -> bool {
        old.has_waiter && new.ends == Some(end_of_turn(now)) && old.ends < new.ends
    }
}
