//! Recordings, read and replayed.
//!
//! The input is text. Its lines get the checksums that they should have, so that damage is in what
//! they say; an empty line ends the recording of one process. The text as it is, too, must be read
//! or refused.

use heardof_algorithms::OneThirdRule;
use heardof_core::trace::{Trace, replay};
use heardof_core::value::digest_bytes;
use std::fmt::Write as _;

const PRINT: u64 = 0xfeed;

/// Fails where reading or replaying does.
pub fn run(data: &[u8]) {
    let Ok(text) = std::str::from_utf8(data) else { return };
    let _ = Trace::parse("raw", text);
    let mut traces = vec![];
    for part in text.split("\n\n") {
        let mut sealed = String::new();
        for line in part.lines() {
            let _ = writeln!(sealed, "{line} #{:016x}", digest_bytes(line.as_bytes()));
        }
        match Trace::parse("sealed", &sealed) {
            Ok(trace) => traces.push(trace),
            Err(error) => return assert!(error.line > 0),
        }
    }
    if let Ok(found) = replay::<OneThirdRule<u64>>(&traces, PRINT) {
        assert!(
            found.mismatches.len() <= found.mismatch_count && found.outcomes.len() == traces.len()
        );
    }
}

/// Two processes that decide, and one that came back.
pub fn seeds() -> Vec<(&'static str, Vec<u8>)> {
    let header = |p: u8, n: u8| {
        format!(
            "heardof-trace 1 one_third_rule {PRINT:016x}\ncluster \"x\"\nprocess p{p} of \
             {n}\nparameters ()\ninput 7\n"
        )
    };
    let heard = "heard p0:0000000000000001,p1:0000000000000002";
    let rounds = format!(
        "round 0 state 00000000000000aa coin - {heard} request -\nround 1 state 00000000000000bb \
         coin - heard - request -\n"
    );
    let both = format!(
        "{}{rounds}retired 2\n\n{}{rounds}forwarded 2 decision Some(7)\nretired 2",
        header(0, 2),
        header(1, 2)
    );
    let back = format!(
        "{}sending 0 coin true request -\nrecovered 0\nround 0 state 00000000000000aa coin true \
         heard p0:0000000000000001 request -\nstopped 1",
        header(0, 1)
    );
    vec![("both", both.into()), ("back", back.into())]
}
