//! An error with its place and a way out.

use heardof_core::ir::Pos;
use proc_macro2::LineColumn;

/// What is wrong at a place of a file, and what to do about it.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub struct Diagnostic {
    /// The number of the file in [`Reading::files`](crate::Reading::files).
    pub file: usize,
    /// Where it begins.
    pub from: Pos,
    /// The place behind its end.
    pub to: Pos,
    /// What is wrong.
    pub message: String,
    /// The way out.
    pub help: String,
}

/// What `syn` counts from column 0.
pub(crate) fn position(at: LineColumn) -> Pos {
    Pos {
        line: u32::try_from(at.line).unwrap_or(u32::MAX),
        column: u32::try_from(at.column + 1).unwrap_or(u32::MAX),
    }
}

impl Diagnostic {
    /// The errors in `error`, whose messages carry their way out on a line `help: ..`.
    pub fn of(file: usize, error: syn::Error) -> impl Iterator<Item = Diagnostic> {
        error.into_iter().map(move |error| {
            let (text, span) = (error.to_string(), error.span());
            let (message, help) = text.split_once("\nhelp: ").unwrap_or((&text, ""));
            let help = if help.is_empty() { way_out(message) } else { help.to_string() };
            Diagnostic {
                file,
                from: position(span.start()),
                to: position(span.end()),
                message: message.to_string(),
                help,
            }
        })
    }
}

/// A way out of an error of the parser, which has none itself.
fn way_out(message: &str) -> String {
    match message.strip_prefix("expected ") {
        Some(what) if !what.contains("one of") => {
            format!("write {what} here, or look for what is missing before this place")
        }
        Some(_) => "write one of these, or look for what is missing before this place".to_string(),
        None if message.starts_with("unexpected end") => {
            "write what is missing before the closing bracket".to_string()
        }
        None => "this is not Rust: look for a missing or superfluous character at or before this \
                 place"
            .to_string(),
    }
}
