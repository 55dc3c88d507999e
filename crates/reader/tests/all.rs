//! The tests of the reader that know it from outside.

mod fail;
mod guesses;
mod meaning;
mod missing;
mod unused;
mod wrong;
