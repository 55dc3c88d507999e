//! Texts from rules with alternatives.
//!
//! `@name` stands for a random alternative of the rule `name`. Arguments follow in backticks,
//! separated by `;`, and replace `$0`, `$1` and so on in the alternative.
//!
//! Example: with the rule `("has", ["$0.vote == Some($1)"])`, the text ``@has`s[i];j` `` becomes
//! `s[i].vote == Some(j)`.

use crate::dice::Dice;
use std::collections::BTreeMap;

/// A name and its alternatives.
pub(crate) type Rule = (&'static str, &'static [&'static str]);

/// Rules that are not recursive.
#[derive(Default)]
pub(crate) struct Grammar {
    rules: BTreeMap<&'static str, Vec<&'static str>>,
}

impl Grammar {
    /// Adds alternatives, also to rules that have some.
    pub(crate) fn add(&mut self, rules: &[Rule]) {
        for (name, alternatives) in rules {
            self.rules.entry(name).or_default().extend_from_slice(alternatives);
        }
    }

    /// `text` with every reference replaced.
    pub(crate) fn expand(&self, text: &str, dice: &mut Dice) -> String {
        let Some((before, reference)) = text.split_once('@') else { return text.into() };
        let end = reference.find(|c: char| !c.is_ascii_lowercase() && c != '_');
        let (name, rest) = reference.split_at(end.unwrap_or(reference.len()));
        let quoted = rest.strip_prefix('`').and_then(|quoted| quoted.split_once('`'));
        let (arguments, rest) = quoted.unwrap_or(("", rest));

        let mut alternative = dice.one_of(&self.rules[name]).to_string();
        for (k, argument) in arguments.split(';').enumerate() {
            alternative = alternative.replace(&format!("${k}"), argument);
        }

        let replacement = self.expand(&alternative, dice);
        format!("{before}{replacement}{}", self.expand(rest, dice))
    }
}
