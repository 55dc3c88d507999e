//! Adds the `#[sent]` fields that inferred functions read to the text of a file.
//!
//! Example: for `s[i].sent_ask`, the state gets `#[sent(Ask)] pub sent_ask: Set<(Pid, u64)>`, and
//! `Self { x: 0 }` becomes `Self { x: 0, sent_ask: Set::new() }`.

use super::SourceError;
use crate::histories::History;
use crate::rust;
use heardof_core::ir::Algorithm;
use heardof_core::typed::Ty;
use heardof_lean::SortedMap;
use heardof_syntax::visit::{self, Visit};
use proc_macro2::{LineColumn, Span};
use std::fmt;
use syn::spanned::Spanned;

/// A `#[sent]` field that the state lacks. It is displayed as its declaration.
#[derive(Clone, Debug)]
pub struct SentField {
    state: String,
    round: String,
    name: String,
    message: String,
}

impl fmt::Display for SentField {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "#[sent({})] pub {}: Set<(Pid, {})>", self.round, self.name, self.message)
    }
}

/// The fields that the functions of `source` read, and that `algorithm` does not declare.
pub fn sent_fields(algorithm: &Algorithm, source: &str) -> Vec<SentField> {
    let mut specs = rust::read(source).unwrap_or_default();
    let mut histories = History::all(algorithm);
    histories.retain(|history| specs.iter_mut().any(|spec| history.resolve(spec)));

    let field = |history: History| SentField {
        state: algorithm.type_name.to_string(),
        round: algorithm.rounds[history.round].name.clone(),
        name: history.field,
        message: Ty::of(&history.message).to_string(),
    };
    histories.into_iter().map(field).collect()
}

/// The text of a file with these fields in its state, and wherever all fields are listed.
///
/// # Errors
/// If the text does not parse, or does not define the state and the rounds.
pub fn with_fields(text: &str, fields: &[SentField]) -> Result<String, SourceError> {
    fields.iter().try_fold(text.to_string(), |text, field| with_field(&text, field))
}

fn with_field(text: &str, field: &SentField) -> Result<String, SourceError> {
    let content = text.strip_prefix('\u{feff}').unwrap_or(text);
    let file =
        syn::parse_file(content).map_err(|error| SourceError::Unreadable(error.to_string()))?;
    let mut finder = Finder { field, is_in_state: false, message: None, lists: SortedMap::new() };
    finder.visit_file(&file);

    let declarations = finder.lists.values().filter(|(list, _)| *list == List::Declaration).count();
    let Some(message) = finder.message.filter(|_| declarations == 1) else {
        return Err(SourceError::NoField(field.to_string()));
    };

    let lines = Vec::from_iter(content.split_inclusive('\n'));
    let before = |at: LineColumn| String::from_iter(lines[at.line - 1].chars().take(at.column));
    let line_end = if content.contains("\r\n") { "\r\n" } else { "\n" };
    let SentField { round, name, .. } = field;

    // From the end, so that the earlier positions stay valid.
    let mut text = text.to_string();
    let mark = text.len() - content.len();
    while let Some((end, (list, start))) = finder.lists.pop_last() {
        let indent = before(start);
        let gap = if indent.trim().is_empty() { format!("{line_end}{indent}") } else { " ".into() };
        let entry = match list {
            List::Declaration => format!("#[sent({round})]{gap}pub {name}: Set<(Pid, {message})>"),
            List::Value => format!("{name}: Set::new()"),
            List::Pattern => format!("{name}: _"),
        };

        let at = mark + lines[..end.line - 1].concat().len() + before(end).len();
        let rest = text[at..].lines().next().unwrap_or_default();
        if rest.starts_with(", //") {
            text.insert_str(
                at + rest.len(),
                &format!("{line_end}{}{entry},", " ".repeat(start.column)),
            );
        } else {
            text.insert_str(at, &format!(",{gap}{entry}"));
        }
    }
    Ok(text)
}

/// A list of all fields of the state.
#[derive(Clone, Copy, PartialEq)]
enum List {
    Declaration,
    Value,
    Pattern,
}

struct Finder<'a> {
    field: &'a SentField,
    /// Whether `Self` is the state.
    is_in_state: bool,
    /// The type of the round's messages, as it is written.
    message: Option<String>,
    /// By the end of its last entry, each list with the start of that entry.
    lists: SortedMap<LineColumn, (List, LineColumn)>,
}

fn ends_with(path: &syn::Path, name: &str) -> bool {
    path.segments.last().is_some_and(|segment| segment.ident == name)
}

impl Finder<'_> {
    fn is_state(&self, path: &syn::Path) -> bool {
        path.segments.len() == 1
            && (ends_with(path, &self.field.state) || self.is_in_state && ends_with(path, "Self"))
    }

    fn add(&mut self, list: List, last: Option<Span>) {
        self.lists.extend(last.map(|entry| (entry.end(), (list, entry.start()))));
    }
}

impl Visit<'_> for Finder<'_> {
    fn visit_item_struct(&mut self, item: &syn::ItemStruct) {
        if item.ident == self.field.state {
            self.add(List::Declaration, item.fields.iter().next_back().map(Spanned::span));
        }
    }

    fn visit_item_impl(&mut self, item: &syn::ItemImpl) {
        let is_for =
            |name| matches!(&*item.self_ty, syn::Type::Path(ty) if ends_with(&ty.path, name));
        for member in item.items.iter().filter(|_| is_for(&self.field.round)) {
            if let syn::ImplItem::Type(alias) = member
                && alias.ident == "Message"
            {
                self.message = alias.ty.span().source_text();
            }
        }

        let outer = std::mem::replace(&mut self.is_in_state, is_for(&self.field.state));
        visit::visit_item_impl(self, item);
        self.is_in_state = outer;
    }

    fn visit_expr_struct(&mut self, e: &syn::ExprStruct) {
        if self.is_state(&e.path) && e.rest.is_none() {
            self.add(List::Value, e.fields.last().map(Spanned::span));
        }
        visit::visit_expr_struct(self, e);
    }

    fn visit_pat_struct(&mut self, pattern: &syn::PatStruct) {
        if self.is_state(&pattern.path) && pattern.rest.is_none() {
            self.add(List::Pattern, pattern.fields.last().map(Spanned::span));
        }
        visit::visit_pat_struct(self, pattern);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_field_joins_every_complete_list_of_the_state() {
        let [state, round, name, message] = ["A", "R", "sent", "u8"].map(String::from);
        let fields = [SentField { state, round, name, message }];
        let round = "impl Round<A> for R { type Message = M; fn f() { Self { x } } }";
        let table = [
            (
                "\u{feff}struct A {\r\n  é: u8, // c\r\n}",
                "\u{feff}struct A {\r\n  é: u8, // c\r\n  #[sent(R)]\r\n  \
                 pub sent: Set<(Pid, M)>,\r\n}",
            ),
            (
                "struct A { x: u8 } impl A { fn f() { let A { x } = Self { x }; A { x, ..a } } }",
                "struct A { x: u8, #[sent(R)] pub sent: Set<(Pid, M)> } impl A { fn f() { \
                 let A { x, sent: _ } = Self { x, sent: Set::new() }; A { x, ..a } } }",
            ),
        ];

        for (text, expected) in table {
            assert_eq!(
                with_fields(&format!("{text}{round}"), &fields),
                Ok(format!("{expected}{round}"))
            );
        }
        assert_eq!(with_fields(round, &fields), Err(SourceError::NoField(fields[0].to_string())));
    }
}
