//! The program `heardof`, as a user runs it.

#![allow(unreachable_pub, reason = "a program exports nothing")]

mod as_written;
mod bad_input;
mod certificates;
mod claims;
mod components;
mod conformance;
mod demo;
mod diagnosis;
mod documents;
mod edits;
mod evidence;
mod explore;
mod faults_proved;
mod faulty;
mod files;
mod ghosts;
mod help;
mod holders;
mod incomplete;
mod inference;
mod iterating;
mod judged;
mod leases_model;
mod linearizable;
mod long_lived;
#[cfg(unix)]
mod lookups;
mod loops;
mod modelling;
mod mutants_proved;
mod names;
mod new;
mod programs_model;
mod prover_verdicts;
mod records;
mod releases;
mod reports;
mod restarts;
mod roles;
mod runs;
mod rustc;
mod sampling;
mod simulated;
mod simulated_services;
mod smoke;
mod table;
mod truthful;
mod verdicts;
mod verdicts_model;
