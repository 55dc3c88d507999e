//! The model of the rule by which no lease ends early.

use crate::files::{folder, run};

const MODEL: &str = include_str!("../../../../testdata/models/leases.rs");

const RESTART: &str = "    /// No wall clock measures the downtime.
    fn restart(p: &mut Self, ctx: &Ctx) {
        if ctx.id() != log() {
            p.clock = p.applied.time;
            p.lease = None;
        }
    }
";

const SHORTCUTS: [(&str, &str); 5] = [
    ("const LATE_MESSAGES: bool = true;", ""),
    ("#[sent(Exchange)]\n    pub sent: Set<(Pid, Report)>,", ""),
    ("sent: Set::new(),", ""),
    ("/// The steady clock advances.\n    Tick,", ""),
    ("ctx.request() == Some(&Event::Tick)", "ctx.id().index() == 1"),
];

/// For so many processes, each replaces a part of the rule. The first three are the rule of 0.1.7.
const TWINS: [(usize, &str, &str); 4] = [
    // A follower keeps what its clock has gained.
    (3, "if is_own {", "if is_own || true {"),
    // The time of a stall is added to a reading that has arrived after it.
    (2, "p.hint = report.reading;", "p.hint = report.reading; p.hint.time += 2;"),
    // Wall clocks measure the downtime.
    (2, "p.clock = p.applied.time;", "p.clock = p.applied.time + 9;"),
    // A reading counts although commands have followed it.
    (3, "p.hint.slots >= p.applied.slots", "true"),
];

#[track_caller]
fn expect(source: &str, line: &str, code: i32, words: &str) {
    let here = folder("leases");
    std::fs::write(here.join("a.rs"), source).expect("the folder is writable");

    let (found, output) = run(&here, line, "");
    assert!(found == Some(code) && output.contains(words), "{line}: {found:?}: {output}");
}

#[test]
#[ignore = "slow"]
fn the_rule_is_proved_and_each_part_is_needed() {
    expect(MODEL, "prove a.rs --no-infer", 0, "all proved");

    // The twins get a smaller search: no late messages, and one clock that runs while all others
    // stand still. Without invariants, the violation is a lease that ends early.
    let (small, _) = MODEL.split_once("    fn is_safe").expect("the invariants begin there");
    let small = SHORTCUTS.iter().fold(format!("{small}}}"), |text, (a, b)| text.replace(a, b));
    for (n, part, wrong) in TWINS {
        // Restarts would only enlarge the search for three processes.
        let twin = small.replace(part, wrong).replace(RESTART, if n == 2 { RESTART } else { "" });
        expect(&twin, &format!("check a.rs -n {n} --phases 6"), 1, "violated: no_lease_ends_early");
    }
}
