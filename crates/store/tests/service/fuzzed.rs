//! What the fuzzer begins with and what it has found, without a fuzzer: see `fuzz/src/lib.rs`.
//! `BLESS=1` writes the seeds.

use crate::clients;
use crate::replay;

#[test]
fn clients_do_no_harm() {
    replay::replay("clients", clients::seeds(), clients::run);
}
