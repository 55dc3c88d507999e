//! Adds inferred functions to an algorithm, or to the text of its file.
//!
//! Example: [`inserted`] turns `impl A {}` into `impl A {`, the functions, and `}`.

mod claims;
mod fields;

pub use claims::as_claims;
pub use fields::{SentField, sent_fields};

use crate::histories::History;
use crate::{Function, rust};
use heardof_core::ir::{Algorithm, Pos, SpecKind, components, sorts};
use heardof_syntax::visit::Visit;
use proc_macro2::LineColumn;
use syn::spanned::Spanned;

/// Why functions cannot be added.
#[derive(Clone, PartialEq, Eq, Debug, thiserror::Error)]
pub enum SourceError {
    /// The source does not parse, is outside the subset, or is ill typed.
    #[error("{0}")]
    Unreadable(String),
    /// This function is no invariant, lemma or progress predicate, so it could be an assumption.
    #[error("`{0}` is no invariant, lemma or progress predicate")]
    Mark(String),
    /// The algorithm has a function of this name already.
    #[error("the algorithm has a function `{0}` already")]
    Taken(String),
    /// No `impl` names its type at this place.
    #[error("no `#[spec]` block begins at {0}")]
    NoBlock(Pos),
}

/// The sources of functions, one after the other.
pub fn joined<'a>(functions: impl IntoIterator<Item = &'a Function>) -> String {
    functions.into_iter().map(|function| function.source.as_str()).collect()
}

/// The algorithm with the invariants, lemmas and progress predicates of `source` at the end of its
/// specification. They have to be proved like written ones.
///
/// # Errors
/// If `source` has anything else, or does not fit the algorithm.
pub fn extended(algorithm: &Algorithm, source: &str) -> Result<Algorithm, SourceError> {
    let mut extended = algorithm.clone();
    let histories = History::all(algorithm);
    for mut spec in rust::read(source).map_err(SourceError::Unreadable)? {
        if !matches!(
            spec.kind,
            SpecKind::Invariant(_) | SpecKind::Lemma { .. } | SpecKind::Progress { .. }
        ) {
            return Err(SourceError::Mark(spec.name));
        }
        if extended.all_functions().any(|function| function.name == spec.name) {
            return Err(SourceError::Taken(spec.name));
        }
        histories.iter().for_each(|history| _ = history.resolve(&mut spec));
        extended.specs.push(spec);
    }
    components::expand_marks(&mut extended);
    sorts::infer(&mut extended).map_err(|error| SourceError::Unreadable(error.to_string()))?;
    Ok(extended)
}

/// The text of a file with `source` at the end of the block that names its type at `at`. The line
/// ends and a byte-order mark stay. If that block implements a trait, a new `#[spec]` block follows it.
///
/// # Errors
/// If the text does not parse, or has no such block.
pub fn inserted(text: &str, at: Pos, source: &str) -> Result<String, SourceError> {
    let content = text.strip_prefix('\u{feff}').unwrap_or(text);
    let mut finder = BlockFinder { at, found: None };
    finder.visit_file(
        &syn::parse_file(content).map_err(|error| SourceError::Unreadable(error.to_string()))?,
    );
    let (first, end, implementor) = finder.found.ok_or(SourceError::NoBlock(at))?;
    let lines: Vec<&str> = content.split_inclusive('\n').collect();
    let (first, last) = (lines[first - 1], lines[end.line - 1]);
    let column: usize = last.chars().take(end.column).map(char::len_utf8).sum();
    let (before, after) =
        text.split_at(text.len() - content.len() + lines[..end.line - 1].concat().len() + column);
    let (indent, line_end) = (
        &first[..first.len() - first.trim_start().len()],
        if content.contains("\r\n") { "\r\n" } else { "\n" },
    );
    let added: String = source.lines().flat_map(|line| [indent, line, line_end]).collect();
    let before = match implementor {
        Some(ty) => {
            format!("{before}}}{line_end}{line_end}{indent}#[spec]{line_end}{indent}impl {ty} {{")
        }
        None => before.trim_end().into(),
    };
    Ok(format!("{before}{line_end}{added}{indent}{after}"))
}

struct BlockFinder {
    at: Pos,
    /// The line of `impl`, the place of the closing brace, and the type if it implements a trait.
    found: Option<(usize, LineColumn, Option<String>)>,
}

impl Visit<'_> for BlockFinder {
    fn visit_item_impl(&mut self, item: &syn::ItemImpl) {
        let start = item.self_ty.span().start();
        if (start.line, start.column + 1) == (self.at.line as usize, self.at.column as usize) {
            let implementor = item.trait_.as_ref().and_then(|_| item.self_ty.span().source_text());
            let (line, end) = (item.impl_token.span.start().line, item.brace_token.span.close());
            self.found = Some((line, end.start(), implementor));
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_functions_end_the_block_and_the_rest_of_the_file_stays() {
        let table = [
            ("impl T for A {}\n", (1, 12), "impl T for A {}\n\n#[spec]\nimpl A {\n    f\n}\n"),
            ("impl A {}\n// }\n", (1, 6), "impl A {\n    f\n}\n// }\n"),
            (
                "\u{feff}impl B {}\r\nimpl A { // é\r\n}\r\n",
                (2, 6),
                "\u{feff}impl B {}\r\nimpl A { // é\r\n    f\r\n}\r\n",
            ),
            (
                "mod m {\n    impl A { /* é */ }\n}",
                (2, 10),
                "mod m {\n    impl A { /* é */\n        f\n    }\n}",
            ),
        ];
        for (text, (line, column), expected) in table {
            assert_eq!(inserted(text, Pos { line, column }, "    f\n").as_deref(), Ok(expected));
        }
        assert_eq!(
            inserted("impl A {}", Pos::default(), ""),
            Err(SourceError::NoBlock(Pos::default()))
        );
    }
}
