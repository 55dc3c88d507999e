//! The program `heardof`, as a user runs it.

mod bad_input;
mod certificates;
mod documents;
mod edits;
mod evidence;
mod explore;
mod faulty;
mod files;
mod ghosts;
mod incomplete;
mod inference;
mod iterating;
mod long_lived;
mod modelling;
mod mutants_proved;
mod new;
mod prover_verdicts;
mod releases;
mod restarts;
mod rustc;
mod simulated;
mod simulated_services;
mod smoke;
mod table;
mod verdicts;
