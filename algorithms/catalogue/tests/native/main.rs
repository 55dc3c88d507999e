//! Compiled algorithms do what their texts say.

#![allow(unreachable_pub, reason = "a program exports nothing")]

mod cases;
mod compiled;
mod differential;
mod figures;
mod read;
mod reads;
mod replicated;
mod space;
mod stripped;
