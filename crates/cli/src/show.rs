//! Tables, JSON and progress bars, the same for every command.

pub(crate) use heardof_explorer::page::grouped;
pub(crate) use heardof_explorer::report::table;
use indicatif::{ProgressBar, ProgressStyle};
use serde_json::{Value, json};
use std::time::{Duration, Instant};

/// The time: here is one of the two places of the project that read a clock.
#[expect(clippy::disallowed_methods, reason = "a command measures how long it takes")]
pub(crate) fn now() -> Instant {
    Instant::now()
}

/// The name of this program, for commands to repeat: `heardof`, or that of a user's own crate.
pub(crate) fn program() -> String {
    let first = std::env::args_os().next().map(std::path::PathBuf::from);
    first
        .and_then(|path| Some(path.file_stem()?.to_string_lossy().into_owned()))
        .unwrap_or_else(|| "heardof".into())
}

/// An empty cell says that it is empty.
pub(crate) fn dash(cell: String) -> String {
    if cell.is_empty() { "–".into() } else { cell }
}

/// What `--json` prints: the verdict and the seconds first, then the figures of the command.
pub(crate) fn json(verdict: crate::Verdict, seconds: f64, figures: Value) -> String {
    let mut out =
        json!({ "verdict": verdict.word(), "seconds": (seconds * 1000.0).round() / 1000.0 });
    if let (Value::Object(out), Value::Object(figures)) = (&mut out, figures) {
        out.extend(figures);
    }
    serde_json::to_string_pretty(&out).expect("JSON values print")
}

/// A spinner with a message on a terminal; silent where output is piped or `quiet`.
pub(crate) fn spinner(quiet: bool) -> ProgressBar {
    if quiet {
        return ProgressBar::hidden();
    }
    let bar = ProgressBar::new_spinner();
    if let Ok(style) = ProgressStyle::with_template("{spinner} {elapsed_precise} {wide_msg}") {
        bar.set_style(style);
    }
    bar.enable_steady_tick(Duration::from_millis(200));
    bar
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn numbers_and_tables() {
        assert_eq!(
            [grouped(0), grouped(999), grouped(1000), grouped(1_234_567)],
            ["0", "999", "1 000", "1 234 567"]
        );
        let rows = [vec!["a".to_string(), "bb".into()], vec!["ccc".into(), "d".into()]];
        assert_eq!(table(&rows), "a    bb\n───  ──\nccc  d\n");
    }
}
