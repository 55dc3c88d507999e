//! The program `heardof`, as a user runs it.

mod as_written;
mod bad_input;
mod certificates;
mod components;
mod demo;
mod documents;
mod edits;
mod evidence;
mod explore;
mod faults_proved;
mod faulty;
mod files;
mod ghosts;
mod help;
mod incomplete;
mod inference;
mod iterating;
mod long_lived;
#[cfg(unix)]
mod lookups;
mod loops;
mod modelling;
mod mutants_proved;
mod new;
mod prover_verdicts;
mod records;
mod releases;
mod reports;
mod restarts;
mod roles;
mod rustc;
mod simulated;
mod simulated_services;
mod smoke;
mod table;
mod verdicts;
