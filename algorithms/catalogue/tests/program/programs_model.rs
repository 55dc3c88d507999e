//! The model of the rules by which clients see only the results of the reference program.

use crate::files::{folder, run};

const MODEL: &str = include_str!("../../../../testdata/models/programs.rs");
const RULE: &str = "p.is_exact &= *reference == p.program;";

#[test]
#[ignore = "slow"]
fn only_the_reference_counts_unless_a_takeover_promotes_a_cache() {
    // In release 0.1.7, a member that takes over keeps what its own program has computed.
    let trusting = MODEL.replace(RULE, "p.is_exact = *reference == p.program;");

    for (source, line, code, words) in [
        (MODEL, "prove a.rs --no-infer", 0, "all proved"),
        (&trusting, "check a.rs -n 2 --phases 4", 1, "violated: the_reference_has"),
    ] {
        let here = folder("programs");
        std::fs::write(here.join("a.rs"), source).expect("the folder is writable");

        let (found, output) = run(&here, line, "");
        assert!(found == Some(code) && output.contains(words), "{line}: {found:?}: {output}");
    }
}
