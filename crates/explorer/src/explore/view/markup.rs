//! The controls of the page. Every text of a user passes through `escaped`.
//!
//! Example: `button(&Action::Next, "Next", "ArrowRight", "Show the next round")`.

use crate::page::{cut, escaped};
use heardof_core::{Datum, Sort};
use serde::Serialize;

/// The most characters of a value. A longer one is cut in the middle, so that the end of a log
/// stays visible.
const MAX_CHARS: usize = 600;

/// The attribute that makes an element send `action`.
pub(crate) fn act(action: &impl Serialize) -> String {
    format!(
        "data-act=\"{}\"",
        escaped(&serde_json::to_string(action).expect("an action has only strings and numbers"))
    )
}

/// A button, which the `key` presses too, unless it is empty.
pub(crate) fn button(action: &impl Serialize, label: &str, key: &str, title: &str) -> String {
    let (attribute, hint) = if key.is_empty() {
        Default::default()
    } else {
        (format!(" data-key=\"{key}\""), format!(" ({key})"))
    };
    format!("<button {}{attribute} title=\"{title}{hint}\">{label}</button>", act(action))
}

/// A field for a value of `sort`, with the suggestions of the list that has this id.
pub(crate) fn field(
    action: &impl Serialize,
    label: &str,
    value: Option<&String>,
    sort: &Sort,
    list: &str,
) -> String {
    let (label, value, sort) =
        (escaped(label), escaped(value.map_or("", String::as_str)), escaped(&sort.to_string()));
    format!(
        "<input {} aria-label=\"{label}\" title=\"{label}: a {sort}\" value=\"{value}\" \
         placeholder=\"none\" list=\"{list}\" autocomplete=\"off\" spellcheck=\"false\">",
        act(action)
    )
}

/// A choice among values, each with its label.
pub(crate) fn select(
    action: &impl Serialize,
    label: &str,
    chosen: &str,
    options: impl Iterator<Item = (String, String)>,
) -> String {
    let option = |(value, label): (String, String)| {
        format!(
            "<option value=\"{}\"{}>{}</option>",
            escaped(&value),
            if value == chosen { " selected" } else { "" },
            escaped(&cut(&label, 80))
        )
    };
    format!(
        "<select {} aria-label=\"{label}\">{}</select>",
        act(action),
        options.map(option).collect::<String>()
    )
}

pub(crate) fn suggestions(id: &str, values: &[Datum]) -> String {
    let options: String = values
        .iter()
        .take(32)
        .map(|value| format!("<option value=\"{}\">", escaped(&value.to_string())))
        .collect();
    format!("<datalist id=\"{id}\">{options}</datalist>")
}

/// A value as escaped text.
pub(crate) fn shown(value: &Datum) -> String {
    shortened(&value.to_string())
}

/// The text of a value, escaped.
pub(crate) fn shortened(text: &str) -> String {
    match text
        .char_indices()
        .nth_back(MAX_CHARS / 2)
        .filter(|_| text.chars().nth(MAX_CHARS).is_some())
    {
        Some((tail, _)) => escaped(&format!("{}{}", cut(text, MAX_CHARS / 2), &text[tail..])),
        None => escaped(text),
    }
}
