//! Prints what happens in a counterexample to a condition: one step, or whole phases.
//!
//! Example: for `inductive/Exchange/locked`, a row for each process and the false part of `locked`.

use crate::show::table;
use heardof_prove::finite::broken::Broken;
use heardof_prove::refutation::{Explanation, Story};
use serde_json::{Value, json};

/// The table of the processes, and the false part of the function `about`, which has the comment
/// `doc`.
pub(super) fn broken_step(explanation: &Explanation, about: &str, doc: &str) -> Vec<String> {
    let mut lines = indented_table(&explanation.table);
    match &explanation.broken {
        Ok(broken) => {
            let doc = if doc.is_empty() { String::new() } else { format!(", “{doc}”") };
            lines.push(format!("  broken: part of `{about}`{doc}"));
            lines.extend(broken.lines().iter().map(|line| format!("    {line}")));
        }
        Err(why) => lines.push(format!("  broken: `{about}`; the failing part is unknown: {why}")),
    }
    lines
}

/// The phases of a story, round by round.
pub(super) fn told(story: &Story) -> Vec<String> {
    let mut lines = vec![format!("  {}", story.summary)];
    for episode in &story.episodes {
        lines.push(format!("  {}:", episode.heading));
        lines.extend(indented_table(&episode.state));
        lines.extend(episode.rounds.iter().map(|line| format!("    {line}")));
    }
    lines
}

pub(super) fn broken_json(broken: &Broken) -> Value {
    let with = broken.with.iter().map(|(name, value)| (name.clone(), json!(value)));
    json!({
        "with": Value::Object(with.collect()), "premises": broken.premises, "part": broken.part, "figures": broken.figures,
        "because": broken.because.iter().map(broken_json).collect::<Vec<_>>(), "other_choices": broken.others,
    })
}

fn indented_table(rows: &[Vec<String>]) -> Vec<String> {
    table(rows).lines().map(|line| format!("    {line}")).collect()
}
