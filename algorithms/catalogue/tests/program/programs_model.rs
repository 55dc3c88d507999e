//! The model of the rules by which clients see only the results of the reference program.

use crate::files::{folder, run};

const MODEL: &str = include_str!("../../../../testdata/models/programs.rs");
const RULE: &str = "if p.is_confirmed && p.result != PANIC {";

#[test]
#[ignore = "slow"]
fn no_result_changes_silently_unless_a_replay_counts() {
    // Release 0.1.6 answers from whatever state its program has replayed.
    let trusting = MODEL.replace(RULE, "if p.applied > 0 && p.result != PANIC {");

    for (source, line, code, words) in [
        (MODEL, "prove a.rs --no-infer", 0, "all proved"),
        (&trusting, "check a.rs -n 2 --phases 3", 1, "violated: no_result_changes_silently"),
    ] {
        let here = folder("programs");
        std::fs::write(here.join("a.rs"), source).expect("the folder is writable");

        let (found, output) = run(&here, line, "");
        assert!(found == Some(code) && output.contains(words), "{line}: {found:?}: {output}");
    }
}
