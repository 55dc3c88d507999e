//! The texts of the catalogue: what the tools read in them, and say of them.

mod describe;
mod enforced;
mod explain;
mod fingerprints;
mod identities;
mod listing;
mod mutants;
mod published;
mod stable_log;
mod threads;
mod transfer;
