//! Reports what a verdict does not cover, and withholds a pass unless `--allow` names it.
//!
//! Example: `not read: 1 record that is cut off, at p0.log:17`.

use crate::Verdict;
use crate::args::{self, Allowance};
use heardof_check::scope::counted;
use heardof_judge::{File, Gap, Gaps, Omission};
use serde_json::{Value, json};
use std::collections::BTreeSet;

/// Its allowance, the name of that, and its heading in a report.
fn words(omission: Omission) -> (Allowance, &'static str, &'static str) {
    match omission {
        Omission::Unread => (Allowance::Unread, "unread", "not read"),
        Omission::Uncompared => (Allowance::Uncompared, "uncompared", "never compared"),
        Omission::Assumed => (Allowance::Assumed, "assumed", "assumed"),
    }
}

fn description(gap: Gap, count: usize) -> String {
    let (noun, rest) = match gap {
        Gap::CutOff => ("record", "cut off"),
        Gap::Zeros => ("file", "with zero bytes, which may stand for lost records"),
        Gap::Suspect => ("line", "with what may be a damaged record"),
        Gap::NoRecord => ("file", "without a record"),
        Gap::NoLog => ("log", "missing, of the `n` in `init`"),
        Gap::EndSkipped => ("call", "whose end may be in a skipped line"),
        Gap::NoResult => ("answer", "without a result in \"value\""),
        Gap::OtherResult => ("answer", "with a \"value\" that the operation does not return"),
        Gap::EndMissing => ("call", "whose client goes on without its end, as if after \"info\""),
        Gap::SimilarKeys => ("key", "missing or like another but for quotes, as a separate object"),
        Gap::Unsent => ("message", "sent after the end of the sender's log"),
        Gap::Repeated => ("message", "repeating one whose record has no \"round\""),
    };
    format!("{} {rest}", counted(count, noun))
}

pub(super) fn lines(files: &[File], gaps: &Gaps) -> Vec<String> {
    let skipped = (gaps.skipped_lines > 0)
        .then(|| format!("skipped: {} without a record", counted(gaps.skipped_lines, "line")));
    let each = gaps.all().map(|(gap, count, line)| {
        let first = if count > 1 { "the first " } else { "" };
        let place = line.map_or(String::new(), |line| format!(", {first}at {}", line.shown(files)));
        format!("{}: {}{place}", words(gap.omission()).2, description(gap, count))
    });
    skipped.into_iter().chain(each).collect()
}

pub(super) fn figures(files: &[File], gaps: &Gaps) -> Value {
    let each = gaps.all().map(|(gap, count, line)| {
        json!({
            "kind": words(gap.omission()).1, "count": count, "what": description(gap, count),
            "line": line.map(|line| line.shown(files)),
        })
    });
    each.collect()
}

/// The verdict and its line, if the model explains all that was compared. `claim` says so.
pub(super) fn pass(claim: String, gaps: &Gaps, args: &args::Judge) -> (Verdict, String) {
    let omissions = BTreeSet::from_iter(gaps.all().map(|(gap, ..)| gap.omission()));
    let names = Vec::from_iter(omissions.iter().map(|it| words(*it).1)).join(",");

    if omissions.is_empty() {
        (Verdict::Holds, claim)
    } else if omissions.iter().all(|it| args.allow.contains(&words(*it).0)) {
        (Verdict::Holds, format!("{claim}, with --allow {names}"))
    } else {
        let help = format!("repair the recording, or add --allow {names}");
        (
            Verdict::Undecided,
            format!("UNDECIDED: no violation was found, but the input is not all covered; {help}"),
        )
    }
}
