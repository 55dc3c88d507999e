// expect: prove => exit 1
// The second `Book` computes `0u8 - 1`. The object is proved without the algorithm, where only its
// written type says that `free` is a `u8`.
use heardof::objects::*;
use heardof::prelude::*;
use heardof_algorithms::Replicated;

#[derive(Data, Copy)]
pub enum Op {
    Book,
}

#[derive(Data, Default)]
pub struct Seats {
    is_booked: bool,
}

#[pure]
impl Sequential<Op, u8> for Seats {
    /// The answer is the number of seats that are left.
    fn apply(&mut self, _: &Op) -> u8 {
        let free: u8 = if self.is_booked { 0 } else { 1 };
        self.is_booked = true;
        free - 1
    }
}

heardof::cli!(Replicated<Seats, Op, u8>);
