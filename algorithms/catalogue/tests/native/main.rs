//! Compiled algorithms do what their texts say.

mod cases;
mod compiled;
mod differential;
mod figures;
mod read;
mod reads;
mod replicated;
mod space;
mod stripped;
