//! Splits tokens into items without parsing them, so that the body of a macro can be read too.
//!
//! For example, `#[inline] pub fn f() {}` has one attribute, the keyword `fn` and the name `f`.

use proc_macro2::{Delimiter, TokenStream, TokenTree};

const KEYWORDS: [&str; 13] = [
    "const",
    "enum",
    "extern",
    "fn",
    "impl",
    "macro_rules",
    "mod",
    "static",
    "struct",
    "trait",
    "type",
    "union",
    "use",
];
/// These may stand between the first keyword of an item and its name.
const QUALIFIERS: [&str; 4] = ["async", "fn", "mut", "unsafe"];
/// The attributes and derives that translate their item.
const OF_LANGUAGE: [&str; 7] = ["Data", "State", "problem", "process", "pure", "round", "spec"];

pub(super) enum Token {
    /// An identifier, a literal or one character of punctuation.
    Word(String),
    Group(Delimiter, Vec<Token>),
    /// The inside of `#[..]`.
    Attribute(Vec<Token>),
}

/// The tokens of a file, without documentation and inner attributes.
pub(super) fn of_text(text: &str) -> Vec<Token> {
    text.replace("\r\n", "\n").parse().map(of_stream).unwrap_or_default()
}

fn of_stream(stream: TokenStream) -> Vec<Token> {
    let mut tokens: Vec<Token> = vec![];
    for tree in stream {
        let TokenTree::Group(group) = tree else {
            tokens.push(Token::Word(tree.to_string().trim_start_matches("r#").into()));
            continue;
        };

        let inner = of_stream(group.stream());
        match &tokens[..] {
            [.., hash, bang] if hash.word() == "#" && bang.word() == "!" => {
                tokens.truncate(tokens.len() - 2);
            }
            [.., hash] if hash.word() == "#" => {
                tokens.pop();
                let is_documentation = inner.first().is_some_and(|name| name.word() == "doc");
                tokens.extend((!is_documentation).then_some(Token::Attribute(inner)));
            }
            _ => tokens.push(Token::Group(group.delimiter(), inner)),
        }
    }
    tokens
}

impl Token {
    /// Empty unless it is a word.
    pub(super) fn word(&self) -> &str {
        if let Token::Word(word) = self { word } else { "" }
    }

    pub(super) fn in_braces(&self) -> Option<&[Token]> {
        if let Token::Group(Delimiter::Brace, inner) = self { Some(inner) } else { None }
    }

    /// Whether it is an attribute that contains this word.
    pub(super) fn is_attribute(&self, word: &str) -> bool {
        matches!(self, Token::Attribute(inner) if words(inner).contains(&word))
    }
}

/// The words and delimiters at every depth. Commas are left out, because rustfmt adds some.
pub(super) fn words<'a>(tokens: impl IntoIterator<Item = &'a Token>) -> Vec<&'a str> {
    fn add<'a>(token: &'a Token, all: &mut Vec<&'a str>) {
        let (open, inner, close) = match token {
            Token::Word(word) => return all.extend((word != ",").then_some(word.as_str())),
            Token::Attribute(inner) => ("#[", inner, "]"),
            Token::Group(Delimiter::Brace, inner) => ("{", inner, "}"),
            Token::Group(Delimiter::Bracket, inner) => ("[", inner, "]"),
            Token::Group(_, inner) => ("(", inner, ")"),
        };
        all.push(open);
        inner.iter().for_each(|token| add(token, all));
        all.push(close);
    }

    let mut all = vec![];
    tokens.into_iter().for_each(|token| add(token, &mut all));
    all
}

/// An item of a module, or a member of an `impl` or a trait.
#[derive(Clone, Copy)]
pub(super) struct Item<'a> {
    /// Attributes and visibility. In a macro also its arguments before the first item.
    prefix: &'a [Token],
    /// From the keyword on. The call of a macro has none, and is here as a whole.
    pub(super) tokens: &'a [Token],
}

/// The items among these tokens, without those that only tests compile.
pub(super) fn items(mut tokens: &[Token]) -> Vec<Item<'_>> {
    let is_semicolon = |token: &Token| token.word() == ";";
    let mut items = vec![];
    while let Some(end) = tokens.iter().position(|t| is_semicolon(t) || t.in_braces().is_some()) {
        let start = tokens[..end].iter().position(|token| KEYWORDS.contains(&token.word()));
        let (prefix, rest) = tokens.split_at(start.unwrap_or(0));
        let mut item = Item { prefix, tokens: &rest[..=end - prefix.len()] };
        if ["const", "static", "type", "use"].contains(&item.keyword()) {
            item.tokens = rest.split_inclusive(is_semicolon).next().unwrap_or(rest);
        }

        tokens = &rest[item.tokens.len()..];
        let is_for_tests = item.attributes().any(|words| words == ["cfg", "(", "test", ")"]);
        items.extend((!is_for_tests).then_some(item));
    }
    items
}

impl<'a> Item<'a> {
    /// Empty for the call of a macro.
    pub(super) fn keyword(self) -> &'a str {
        let mut qualifiers = self.after_keyword().take_while(|word| QUALIFIERS.contains(word));
        match self.tokens[0].word() {
            "const" if qualifiers.any(|word| word == "fn") => "fn",
            word if KEYWORDS.contains(&word) => word,
            _ => "",
        }
    }

    pub(super) fn name(self) -> &'a str {
        self.after_keyword().find(|word| !QUALIFIERS.contains(word)).unwrap_or_default()
    }

    fn after_keyword(self) -> impl Iterator<Item = &'a str> {
        self.tokens[1..].iter().map(Token::word)
    }

    pub(super) fn attributes(self) -> impl Iterator<Item = Vec<&'a str>> {
        self.all_tokens().filter_map(|token| match token {
            Token::Attribute(inner) => Some(words(inner)),
            _ => None,
        })
    }

    pub(super) fn all_tokens(self) -> impl Iterator<Item = &'a Token> {
        self.prefix.iter().chain(self.tokens)
    }

    /// Whether it is an `impl` without a trait. `for<'a>` belongs to a bound.
    pub(super) fn is_inherent(self) -> bool {
        let names_trait = |pair: &[&str]| pair[0] == "for" && pair[1] != "<";
        self.keyword() == "impl" && !self.head().windows(2).any(names_trait)
    }

    /// Whether it has an attribute of the language.
    pub(super) fn is_marked(self) -> bool {
        self.attributes().flatten().any(|word| OF_LANGUAGE.contains(&word))
    }

    /// What decides who sees the item: its conditions and its visibility.
    pub(super) fn reach(self) -> Vec<&'a str> {
        let conditions = self.prefix.iter().filter(|token| token.is_attribute("cfg"));
        words(conditions.chain(self.prefix.iter().skip_while(|token| token.word() != "pub")))
    }

    /// The words before its body or its semicolon.
    pub(super) fn head(self) -> Vec<&'a str> {
        [self.reach(), words(&self.tokens[..self.tokens.len() - 1])].concat()
    }

    pub(super) fn body(self) -> Option<&'a [Token]> {
        self.tokens.last()?.in_braces()
    }

    /// The path of the type that an `impl` is for, without its arguments.
    pub(super) fn owner(self) -> Vec<&'a str> {
        let mut outside = vec![];
        let mut depth = 0_usize;
        let mut previous = "";
        for word in words(&self.tokens[1..self.tokens.len() - 1]) {
            match word {
                "<" => depth += 1,
                ">" if previous != "-" => depth = depth.saturating_sub(1),
                _ if depth > 0 => {}
                "for" => outside.clear(),
                "where" => break,
                _ => outside.push(word),
            }
            previous = word;
        }
        outside
    }

    /// The struct or the enum in the same `scope` that an `impl` is for.
    pub(super) fn owner_among(self, scope: &[Item<'a>]) -> Option<Item<'a>> {
        let owner = (self.keyword() == "impl").then(|| self.owner())?;

        // A type parameter may have the name of an item.
        let head = self.head();
        let is_parameter = head.iter().filter(|word| owner.last() == Some(word)).count() > 1;
        let is_owner = |it: &Item<'_>| {
            // In a macro the name may be a variable.
            let name = it.after_keyword().take(if it.name() == "$" { 2 } else { 1 });
            ["struct", "enum"].contains(&it.keyword()) && name.eq(owner.iter().copied())
        };
        scope.iter().copied().find(is_owner).filter(|_| !is_parameter)
    }
}

/// The paths of a `use` tree: `a::{b as c, *}` has `[a, b, as, c]` and `[a, *]`.
pub(super) fn imported(tree: &[Token]) -> Vec<Vec<&str>> {
    let mut paths = vec![];
    for branch in tree.split(|token| token.word() == ",").filter(|branch| !branch.is_empty()) {
        let segments = branch.iter().map(Token::word).filter(|word| !["", ":", ";"].contains(word));
        let ends = branch.iter().find_map(Token::in_braces).map_or(vec![vec![]], imported);
        paths.extend(ends.into_iter().map(|end| segments.clone().chain(end).collect()));
    }
    paths
}

fn is_outer(word: &&str) -> bool {
    ["crate", "super"].contains(word)
}

/// The paths that an item imports, or else those in it that begin with `crate` or `super`.
pub(super) fn paths<'a>(item: Item<'a>) -> Vec<Vec<&'a str>> {
    if item.keyword() == "use" {
        return imported(&item.tokens[1..]);
    }

    let words = words(item.tokens);
    let starts = (0..words.len()).filter(|start| is_outer(&words[*start]));
    let path = |start: usize| {
        let steps = words[start + 1..].chunks_exact(3);
        let segments = steps.take_while(|step| step[..2] == [":", ":"]).map(|step| step[2]);
        [words[start]].into_iter().chain(segments).collect()
    };
    starts.map(path).collect()
}

/// The paths that begin with `crate` or `super`, each without those words.
pub(super) fn outer_paths<'a>(item: Item<'a>) -> Vec<Vec<&'a str>> {
    if let ("mod", Some(body)) = (item.keyword(), item.body()) {
        return items(body).into_iter().flat_map(outer_paths).collect();
    }

    let mut paths = paths(item);
    paths.retain(|path| path.len() > 1 && is_outer(&path[0]));
    paths.iter_mut().for_each(|path| path.retain(|word| !is_outer(word)));
    paths
}
