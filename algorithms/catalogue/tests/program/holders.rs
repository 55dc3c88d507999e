//! The model of the rule by which a data directory gets the vote of a member, and of its witness.

use crate::files::{folder, run};

const MODEL: &str = include_str!("../../../../testdata/models/holders.rs");
const RULE: &str = "applied.holder == directory && applied.first <= slot";
const RECORD: &str = "p.records.insert(directory, *new);";

#[test]
#[ignore = "slow"]
fn both_rules_are_proved_and_needed() {
    // Without claims, a new directory waits beyond the window, and nothing stops the first.
    let unrecorded = MODEL.replace(RULE, &format!("directory.index() == 1 || {RULE}"));
    // Copies and heartbeats only enlarge that search.
    let unrecorded = unrecorded.replace("(Exchange, Heartbeat)", "(Exchange,)");
    let unrecorded = unrecorded.replace("=> p.copy = p.durable", "=> {}");

    let forgetful = MODEL.replace(RECORD, &format!("p.records = Map::new(); {RECORD}"));

    for (source, line, code, words) in [
        (MODEL, "prove a.rs --no-infer", 0, "all proved"),
        (&unrecorded, "check a.rs -n 3 --phases 3", 1, "violated: one_voter_for_each_slot"),
        (
            &forgetful,
            "check a.rs -n 3 --phases 2 --param ahead=0",
            1,
            "violated: a_record_continues",
        ),
    ] {
        let here = folder("holders");
        std::fs::write(here.join("a.rs"), source).expect("the folder is writable");

        let (found, output) = run(&here, line, "");
        assert!(found == Some(code) && output.contains(words), "{line}: {found:?}: {output}");
    }
}
