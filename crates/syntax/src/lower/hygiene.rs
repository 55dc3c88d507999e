//! From tagged variables to the names of the IR.
//!
//! While a body is translated, each of its variables carries a tag, `x#3;`, so that code can move
//! without capturing a name. At the end the tags go. A variable gets a new name only if it would
//! hide one that is still needed: `(let x#1; ..) (let x#2; ..) x#1;` becomes
//! `(let x ..) (let x_2 ..) x`.

use super::tree::Tree;
use std::collections::{BTreeMap, BTreeSet};

/// The variable `name` of the binder `id`.
pub(crate) fn tagged(name: &str, id: usize) -> String {
    format!("{name}#{id};")
}

/// The name of a variable as it is written.
pub(crate) fn untagged(variable: &str) -> &str {
    variable.split('#').next().unwrap_or(variable)
}

/// Replaces each mutable reference through which something may change by its place. The others stay
/// copies: nothing else can change a place while it is borrowed.
pub(crate) fn resolve_aliases(body: &mut Tree, aliases: &BTreeMap<String, Option<String>>) {
    let mut roots: Vec<String> = vec![];
    body.walk(&mut |node| roots.extend(node.targets().map(|place| place.path()[0].to_string())));
    let mut places = BTreeMap::new();
    while let Some(root) = roots.pop() {
        if let Some(Some(text)) = aliases.get(&root).filter(|_| !places.contains_key(&root))
            && let Some(place) = Tree::parse(text)
        {
            roots.push(place.path()[0].to_string());
            places.insert(root, place);
        }
    }
    substitute(body, &places);
}

fn substitute(tree: &mut Tree, places: &BTreeMap<String, Tree>) {
    while let Some(place) = places.get(&tree.word).filter(|_| tree.is_atom()) {
        *tree = place.clone();
    }
    tree.parts.iter_mut().for_each(|part| substitute(part, places));
}

/// Makes an `Option` of each variable that is declared without a value.
pub(crate) fn resolve_deferred(tree: &mut Tree, deferred: &BTreeSet<String>) {
    let is_deferred = |tree: &Tree| tree.is_atom() && deferred.contains(&tree.word);
    if is_deferred(tree) {
        *tree = Tree::new("method", "", "unwrap", vec![std::mem::take(tree)]);
    } else if tree.head == "set" && is_deferred(&tree.parts[0]) {
        resolve_deferred(&mut tree.parts[1], deferred);
        tree.parts[1] = Tree::some(&tree.at.clone(), std::mem::take(&mut tree.parts[1]));
    } else {
        tree.parts.iter_mut().for_each(|part| resolve_deferred(part, deferred));
    }
}

/// The text of `body` without tags.
pub(crate) fn without_tags(body: &Tree) -> String {
    let mut scopes = Scopes::default();
    scopes.visit(body);
    let text = body.to_string();
    let mut taken: BTreeSet<String> = words(&text).map(|word| untagged(word).to_string()).collect();
    let mut fresh = |variable: &str| {
        let candidates = (2..=taken.len() + 2).map(|k| format!("{}_{k}", untagged(variable)));
        candidates.into_iter().find(|name| taken.insert(name.clone())).unwrap_or_default()
    };
    let renamed: BTreeMap<&str, String> =
        scopes.hiding.into_iter().map(|variable| (variable, fresh(variable))).collect();
    let mut out = String::new();
    for piece in text.split_inclusive(SEPARATORS) {
        let word = piece.trim_end_matches(SEPARATORS);
        out.push_str(
            renamed
                .get(word)
                .map_or(if is_tagged(word) { untagged(word) } else { word }, String::as_str),
        );
        out.push_str(&piece[word.len()..]);
    }
    out
}

const SEPARATORS: [char; 3] = [' ', '(', ')'];

pub(crate) fn words(text: &str) -> impl Iterator<Item = &str> {
    text.split(SEPARATORS)
}

pub(crate) fn is_tagged(word: &str) -> bool {
    word.contains('#') && word.ends_with(';')
}

#[derive(Default)]
struct Scopes<'a> {
    /// Innermost last. Parameters have no tag, and are not among them.
    visible: Vec<&'a str>,
    /// The variables that would hide another.
    hiding: BTreeSet<&'a str>,
}

impl<'a> Scopes<'a> {
    fn visit(&mut self, tree: &'a Tree) {
        let mark = self.visible.len();
        match tree.head.as_str() {
            _ if tree.is_atom() => {
                let start =
                    self.visible.iter().rposition(|variable| *variable == tree.word).unwrap_or(0);
                self.separate(&tree.word, start);
            }
            "let" | "letc" => {
                self.visit(&tree.parts[0]);
                return self.bind(&tree.word);
            }
            "op" if tree.word == "&&" => {
                return tree.parts.iter().for_each(|part| self.visit(part));
            }
            "if" => {
                tree.parts[..2].iter().for_each(|part| self.visit(part));
                self.visible.truncate(mark);
                self.visit(&tree.parts[2]);
            }
            head => {
                if head == "arm" || head == "lam" {
                    self.bind(&tree.word);
                }
                tree.parts.iter().for_each(|part| self.visit(part));
            }
        }
        self.visible.truncate(mark);
    }

    fn bind(&mut self, pattern: &'a str) {
        let start = self.visible.len();
        for variable in words(pattern).filter(|word| is_tagged(word)) {
            self.separate(variable, start);
            self.visible.push(variable);
        }
    }

    /// Notes the other variables from `start` on that have the name of this one.
    fn separate(&mut self, variable: &str, start: usize) {
        self.hiding.extend(
            self.visible[start..]
                .iter()
                .filter(|other| **other != variable && untagged(other) == untagged(variable)),
        );
    }
}
