//! The tests of the reader that know it from outside.

#![allow(unreachable_pub, reason = "a program exports nothing")]

mod fail;
mod guesses;
mod meaning;
mod missing;
mod unused;
mod wrong;
