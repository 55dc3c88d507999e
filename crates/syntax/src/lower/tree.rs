//! The text of a body as a tree, for the passes that restructure it.
//!
//! The tree has three forms that the IR lacks; [`exits`](super::exits) removes them.
//!
//! | form | meaning |
//! |---|---|
//! | `(scope L e)` | the value of `e`, or that of an exit to `L` in it |
//! | `(exit L e)` | leaves the scope `L` with the value `e` |
//! | `(loop L source (lam (pattern) body))` | a `for` loop whose body is the scope `L` |
//!
//! [`dropped`](super::dropped) and [`order`](super::order) have further ones, which they remove
//! before that.

use super::text::CHANGEABLE;
use crate::sexp;
use std::fmt;

/// How deep a text may nest before the passes. They remove some levels, and recurse over all.
const MAX_DEPTH: usize = 400;
/// The head of a name or a literal.
const ATOM: &str = "";
/// The head of `(FIELD EXPR)` in a struct or a variant.
pub(crate) const FIELD_VALUE: &str = "field-value";

/// An expression or an arm.
#[derive(Clone, Default)]
pub(crate) struct Tree {
    pub head: String,
    /// `@line:column`, or nothing.
    pub at: String,
    /// What is no expression: a name, an operator, a type, a pattern, or parameters.
    pub word: String,
    /// The expressions and arms, as the text orders them.
    pub parts: Vec<Tree>,
    /// A note for assembly, printed as an ascription. The passes do not see it, so it cannot change
    /// the structure of their result, which is part of the fingerprint.
    pub mark: Option<String>,
}

impl Tree {
    /// `None` if the text nests too deep.
    pub(crate) fn parse(text: &str) -> Option<Tree> {
        (sexp::depth(text) <= MAX_DEPTH).then(|| Reader(text).tree())
    }

    pub(crate) fn atom(word: &str) -> Tree {
        Tree { word: word.to_string(), ..Tree::default() }
    }

    pub(crate) fn new(head: &str, at: &str, word: &str, parts: Vec<Tree>) -> Tree {
        Tree {
            head: head.to_string(),
            at: at.to_string(),
            word: word.to_string(),
            parts,
            mark: None,
        }
    }

    pub(crate) fn some(at: &str, value: Tree) -> Tree {
        Tree::new("variant", at, "Some", vec![Tree::new(FIELD_VALUE, "", "0", vec![value])])
    }

    pub(crate) fn is_atom(&self) -> bool {
        self.head == ATOM
    }

    pub(crate) fn is(&self, head: &str, word: &str) -> bool {
        self.head == head && self.word == word
    }

    /// Whether it is a place with the mark that a call may change it.
    pub(crate) fn is_changeable(&self) -> bool {
        self.head == "ascribe" && self.word.trim_matches('"') == CHANGEABLE
    }

    /// Whether some node at or below this one satisfies `test`.
    pub(crate) fn any(&self, test: &impl Fn(&Tree) -> bool) -> bool {
        test(self) || self.parts.iter().any(|part| part.any(test))
    }

    /// Calls `visit` on every node, parents first.
    pub(crate) fn walk<'a>(&'a self, visit: &mut impl FnMut(&'a Tree)) {
        visit(self);
        self.parts.iter().for_each(|part| part.walk(visit));
    }

    /// Calls `change` on every node, children first.
    pub(crate) fn rewrite(&mut self, change: &mut impl FnMut(&mut Tree)) {
        self.parts.iter_mut().for_each(|part| part.rewrite(change));
        change(self);
    }

    /// Whether control never reaches its end.
    pub(crate) fn diverges(&self) -> bool {
        match self.head.as_str() {
            "exit" => true,
            "call" => self.word == "$panic",
            "block" | "let" | "ascribe" | "inlined" => self.parts.iter().any(Tree::diverges),
            "if" | "match" => self.parts[1..].iter().all(Tree::diverges),
            "arm" => self.parts.last().is_some_and(Tree::diverges),
            _ => false,
        }
    }

    /// The variable of a place, and its fields up to the first step that is no field.
    pub(crate) fn path(&self) -> Vec<&str> {
        fn steps(place: &Tree) -> (Vec<&str>, bool) {
            let Some(base) = place.parts.first() else { return (vec![&place.word], true) };
            let (mut path, is_exact) = steps(base);
            if is_exact && place.head == "field" {
                path.push(&place.word);
            }
            (path, is_exact && matches!(place.head.as_str(), "field" | "ascribe"))
        }
        steps(self).0
    }

    /// Whether the two places may share a part.
    pub(crate) fn overlaps(&self, other: &Tree) -> bool {
        self.path().iter().zip(other.path()).all(|(a, b)| *a == b)
    }

    /// The places that this node itself assigns to, or lets a call change.
    pub(crate) fn targets(&self) -> impl Iterator<Item = &Tree> {
        self.parts
            .iter()
            .enumerate()
            .filter(|(k, part)| part.is_changeable() || *k == 0 && self.head == "set")
            .map(|(_, part)| part)
    }

    /// Whether evaluating it may change a part of `place`.
    pub(crate) fn may_change(&self, place: &Tree) -> bool {
        self.any(&|node| node.targets().any(|target| target.overlaps(place)))
    }
}

/// Whether evaluating `text` may change a part of `place`.
pub(crate) fn may_change(text: &str, place: &str) -> bool {
    Tree::parse(text).zip(Tree::parse(place)).is_some_and(|(tree, place)| tree.may_change(&place))
}

impl fmt::Display for Tree {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Some(mark) = &self.mark else { return self.write_unmarked(f) };
        write!(f, "(ascribe{} {} ", self.at, sexp::quoted(mark))?;
        self.write_unmarked(f)?;
        f.write_str(")")
    }
}

impl Tree {
    fn write_unmarked(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Tree { head, at, word, parts, .. } = self;
        match head.as_str() {
            ATOM => return f.write_str(word),
            FIELD_VALUE => return write!(f, "({word} {})", parts[0]),
            "field" => return write!(f, "(field{at} {} {word})", parts[0]),
            _ if word.is_empty() => write!(f, "({head}{at}")?,
            _ => write!(f, "({head}{at} {word}")?,
        }
        let (fields, others) =
            parts.split_at(parts.iter().take_while(|part| part.head == FIELD_VALUE).count());
        if head == "struct" || head == "variant" {
            write!(f, " {}", sexp::names(fields.iter().map(Tree::to_string)))?;
        }
        others.iter().try_for_each(|part| write!(f, " {part}"))?;
        f.write_str(")")
    }
}

/// The rest of a text that this crate wrote.
struct Reader<'a>(&'a str);

impl<'a> Reader<'a> {
    fn take(&mut self, bracket: char) -> bool {
        let rest = self.0.trim_start().strip_prefix(bracket);
        self.0 = rest.unwrap_or(self.0);
        rest.is_some()
    }

    fn is_at_end_of_list(&mut self) -> bool {
        self.take(')') || self.0.trim_start().is_empty()
    }

    /// The text of the next atom, string or list.
    fn form(&mut self) -> &'a str {
        let text = self.0.trim_start();
        let (mut depth, mut in_string, mut escaped) = (0_usize, false, false);
        let end = text.find(|c| {
            match c {
                _ if escaped => escaped = false,
                '\\' if in_string => escaped = true,
                '"' => in_string = !in_string,
                _ if in_string => {}
                ' ' | ')' if depth == 0 => return true,
                '(' => depth += 1,
                ')' => depth -= 1,
                _ => {}
            }
            false
        });
        let (form, rest) = text.split_at(end.unwrap_or(text.len()));
        self.0 = rest;
        form
    }

    fn tree(&mut self) -> Tree {
        if !self.take('(') {
            return Tree::atom(self.form());
        }
        let first = self.form();
        let (head, at) = first.split_at(first.find('@').unwrap_or(first.len()));
        let mut tree = Tree::new(head, at, "", vec![]);
        if head == "field" {
            tree.parts.push(self.tree());
        }
        tree.word = match head {
            "unit" | "index" | "not" | "tuple" | "if" | "match" | "block" | "set" | "for"
            | "changing" => String::new(),
            "ascribe-variable" => format!("{} {}", self.form(), self.form()),
            _ => self.form().to_string(),
        };
        if matches!(head, "struct" | "variant") && self.take('(') {
            while self.take('(') {
                tree.parts.push(Tree::new(FIELD_VALUE, "", self.form(), vec![self.tree()]));
                self.take(')');
            }
            self.take(')');
        }
        while !self.is_at_end_of_list() {
            tree.parts.push(self.tree());
        }
        tree
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn what_is_parsed_prints_back() {
        for text in [
            "x",
            "(if@7:9 (letc (pv Some ((0 v))) (field@1:2 p set)) (set (field p x) (variant None \
             ())) (unit))",
            "(struct Self ((set (tuple a b)) (field 1)) (ascribe \"(u8, _)\" base))",
            "(method any s (lam ((typed v \"&(V, \\\")\") _) (ascribe-variable closure-0 \"u8\" \
             (match v (arm _ a b)))))",
            "(method then a (lam () 1))",
        ] {
            assert_eq!(Tree::parse(text).expect("it is shallow").to_string(), text);
        }
    }
}
