//! Removes the proof from the source of an algorithm, so that inference has to find one.
//!
//! For example, `one_third_rule.rs` keeps its rounds and its problem, and loses `locked`.

/// The attributes of invariants, lemmas and liveness functions.
const MARKS: [&str; 5] = ["#[invariant", "#[lemma", "#[liveness", "#[progress", "#[termination"];

/// The source without these functions and their comments. It must be formatted by rustfmt.
pub(crate) fn without_proof(source: &str) -> String {
    let mut kept: Vec<&str> = vec![];
    let mut lines = source.lines();
    while let Some(line) = lines.next() {
        let code = line.trim_start();
        if !MARKS.iter().any(|mark| code.starts_with(mark)) {
            kept.push(line);
            continue;
        }

        let is_preamble = |line: &mut &str| line.trim_start().starts_with(['/', '#']);
        while kept.pop_if(is_preamble).is_some() {}

        let indent = &line[..line.len() - code.len()];
        lines.find(|line| line.strip_prefix(indent) == Some("}")).expect("the function ends");
    }
    kept.join("\n") + "\n"
}
