//! The model of the rule by which a data directory gets the vote of a member.

use crate::files::{folder, run};

const MODEL: &str = include_str!("../../../../testdata/models/holders.rs");
const RULE: &str = "applied.holder == directory && applied.first <= slot";

#[test]
#[ignore = "slow"]
fn one_directory_votes_unless_the_old_one_goes_on() {
    // Without claims, a new directory waits beyond the window, and nothing stops the first.
    let unrecorded = MODEL.replace(RULE, &format!("directory.index() == 1 || {RULE}"));

    for (source, line, code, words) in [
        (MODEL, "prove a.rs --no-infer", 0, "all proved"),
        (&unrecorded, "check a.rs -n 3 --phases 3", 1, "violated: one_voter_for_each_slot"),
    ] {
        let here = folder("holders");
        std::fs::write(here.join("a.rs"), source).expect("the folder is writable");

        let (found, output) = run(&here, line, "");
        assert!(found == Some(code) && output.contains(words), "{line}: {found:?}: {output}");
    }
}
