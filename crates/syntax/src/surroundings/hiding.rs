//! Inherent functions that hide one which every value has. An `impl` needs no import, so they count
//! in every file of the crate. For example, after `impl Mark { fn max(..) }` no `a.max(b)` on a
//! `Mark` calls `Ord::max`.

use super::files::{self, Load};
use super::tokens::{self, Item, Token, items};
use crate::lower::builtins::ERASED;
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
}

/// All of them in the crate that contains `file`.
pub fn in_crate(file: &Path, load: Load<'_>) -> Vec<Hiding> {
    let mut found = vec![];
    for (file, text) in files::of_crate(file, load) {
        let words = text.split(|c: char| !c.is_alphanumeric() && c != '_');
        let words = Vec::from_iter(words.filter(|word| !["", "r"].contains(word)));
        if words.windows(2).any(|pair| pair[0] == "fn" && hides(pair[1])) {
            add(&tokens::of_text(&text), &file, &mut found);
        }
    }
    found
}

fn hides(name: &str) -> bool {
    OF_TRAITS.contains(&name) || ERASED.contains(&name)
}

fn add(scope: &[Token], file: &Path, found: &mut Vec<Hiding>) {
    let all = items(scope);
    for item in &all {
        let inner = item.tokens.iter().filter_map(Token::in_braces);
        inner.for_each(|block| add(block, file, found));

        let is_inherent = item.keyword() == "impl" && !item.head().contains(&"for");
        let declaration = item.owner_among(&all);
        if !is_inherent || item.is_marked() || declaration.is_some_and(|it| !it.is_marked()) {
            continue;
        }

        let members = items(item.body().unwrap_or_default());
        let functions = members.into_iter().filter(|member| member.keyword() == "fn");
        for name in functions.map(Item::name).filter(|name| hides(name)) {
            found.push(Hiding {
                file: file.into(),
                owner: item.owner().concat(),
                name: name.into(),
                is_beside_type: declaration.is_some(),
            });
        }
    }
}
