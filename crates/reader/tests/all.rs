//! The tests of the reader that know it from outside.

mod fail;
mod meaning;
mod wrong;
