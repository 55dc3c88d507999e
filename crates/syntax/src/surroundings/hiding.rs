//! Inherent functions that hide one which every value has. An `impl` needs no import, so they count
//! in every file of the crate. For example, after `impl Mark { fn max(..) }` no `a.max(b)` on a
//! `Mark` calls `Ord::max`.

use super::files::{Crates, Load};
use super::tokens::{self, Token, items};
use crate::lower::builtins::ERASED;
use std::cell::LazyCell;
use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

/// What `Ord`, `Clone` and `Default` add to [`ERASED`].
const OF_TRAITS: [&str; 6] = ["min", "max", "clamp", "cmp", "clone_from", "default"];

/// Such a function of a type that may be a value.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct Hiding {
    /// Where it is, without `..`.
    pub file: PathBuf,
    /// The type, as it is written.
    pub owner: String,
    /// The name of the function.
    pub name: String,
    /// Whether the same module declares the type.
    pub is_beside_type: bool,
    /// Whether its `impl` has an attribute of the language.
    pub(super) is_marked: bool,
}

/// All of them in the crates that contain `file`.
pub fn in_crate(file: &Path, load: Load<'_>) -> Vec<Hiding> {
    among(&Crates::of(file, load))
}

pub(super) fn among(Crates { texts, .. }: &Crates) -> Vec<Hiding> {
    let in_macros = LazyCell::new(|| {
        let mut names = BTreeSet::new();
        texts.values().for_each(|text| add_macro_names(&tokens::of_text(text), &mut names));
        names
    });

    let mut found = vec![];
    for (file, text) in texts.iter().filter(|(_, text)| has_inherent_impl(text)) {
        add(&tokens::of_text(text), file, &|| &in_macros, &mut found);
    }
    found
}

fn hides(name: &str) -> bool {
    OF_TRAITS.contains(&name) || ERASED.contains(&name)
}

/// False only if every `impl` is evidently for a trait. Tokens are expensive in a macro.
fn has_inherent_impl(text: &str) -> bool {
    text.match_indices("impl").any(|(at, _)| {
        let head = text[at..].split(['{', ';', '/']).next().unwrap_or_default();
        let is_for_trait = head.contains(" for ") && !head.contains("for <");
        let is_word = !text[at + "impl".len()..].starts_with(char::is_alphanumeric);
        is_word && !is_for_trait
    })
}

/// The hiding names that the calls and definitions of macros contain, other than in a path or a call
/// of a method.
fn add_macro_names(scope: &[Token], names: &mut BTreeSet<String>) {
    for (position, token) in scope.iter().enumerate() {
        let Token::Group(_, inner) = token else { continue };
        let mut before = scope[..position].iter().rev().take(2);
        if !before.any(|token| token.word() == "!") {
            add_macro_names(inner, names);
            continue;
        }

        let words = tokens::words([token]);
        let own = words.windows(2).filter(|pair| ![".", ":"].contains(&pair[0]) && hides(pair[1]));
        names.extend(own.map(|pair| pair[1].to_string()));
    }
}

fn add<'a>(
    scope: &[Token],
    file: &Path,
    in_macros: &dyn Fn() -> &'a BTreeSet<String>,
    found: &mut Vec<Hiding>,
) {
    let all = items(scope);
    for token in all.iter().flat_map(|item| item.all_tokens()) {
        if let Token::Group(_, inner) = token {
            add(inner, file, in_macros, found);
        }
    }

    for item in &all {
        let declaration = item.owner_among(&all);
        // Whoever reads a type also reads the marked functions beside it.
        let is_harmless = declaration.is_some_and(|it| item.is_marked() || !it.is_marked());
        if !item.is_inherent() || is_harmless {
            continue;
        }

        let members = items(item.body().unwrap_or_default());
        let functions = members.iter().filter(|member| member.keyword() == "fn");
        let mut names = BTreeSet::from_iter(functions.map(|function| function.name()));
        // A macro may write a function of any name that it knows.
        let is_written = |token: &Token| ["!", "$"].contains(&token.word());
        if item.body().unwrap_or_default().iter().any(is_written) {
            names.extend(in_macros().iter().map(String::as_str));
        }

        found.extend(names.into_iter().filter(|name| hides(name)).map(|name| Hiding {
            file: file.into(),
            owner: item.owner().concat(),
            name: name.into(),
            is_beside_type: declaration.is_some(),
            is_marked: item.is_marked(),
        }));
    }
}
