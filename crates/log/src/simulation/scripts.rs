//! The regression tests of the log, by subject. Each builds its situation with the steps of
//! [`script`](super::script).
//!
//! For example, `cargo test --profile edit -p heardof-log --lib scripts::membership` runs one file.
//! With `HEARDOF_TRACE=1` and `-- --nocapture`, a script prints the events of its replicas.

mod clocks;
mod deployments;
mod identity;
mod links;
mod membership;
mod recovery;
mod requests;
mod routes;
mod segments;
mod stalls;
mod storage;
mod voting;
