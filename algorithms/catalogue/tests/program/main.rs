//! The program `heardof`, as a user runs it.

mod bad_input;
mod documents;
mod files;
mod mutants_proved;
mod restarts;
mod simulated;
mod table;
