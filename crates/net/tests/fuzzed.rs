//! What the fuzzer begins with and what it has found, without a fuzzer: see `fuzz/src/lib.rs`.
//! `BLESS=1` writes the seeds.

use crate::cluster_files;
use crate::frames;
use crate::logs;
use crate::replay::replay;
use crate::traces;

#[test]
fn frames_do_no_harm() {
    replay("frames", frames::seeds(), frames::run);
}

#[test]
fn logs_are_read_or_refused() {
    replay("logs", logs::seeds(), logs::run);
}

#[test]
fn cluster_files_are_read_or_refused() {
    replay("cluster_files", cluster_files::seeds(), cluster_files::run);
}

#[test]
fn recordings_are_read_or_refused() {
    replay("traces", traces::seeds(), traces::run);
}
