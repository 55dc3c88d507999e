//! What only the text of a statement shows. For example, SQLite does not tell the authorizer about
//! `EXPLAIN`, or about the columns that `USING (id)` compares.

/// The keywords that end a list of tables, or begin a subquery in it.
const CLAUSES: [&str; 10] = [
    "group",
    "having",
    "limit",
    "order",
    "returning",
    "select",
    "set",
    "values",
    "where",
    "window",
];

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
enum Token<'a> {
    /// A keyword, a number or a name without quotes.
    Word(&'a str),
    /// A name with its quotes.
    Quoted(&'a str),
    /// A string with its quotes. SQLite takes it for a name where it expects one.
    Text(&'a str),
    Sign(u8),
}

impl<'a> Token<'a> {
    fn of(text: &'a str) -> Token<'a> {
        match text.as_bytes() {
            [b'\'', ..] => Token::Text(text),
            [b'[' | b'"' | b'`', ..] => Token::Quoted(text),
            [sign] if !text.starts_with(is_letter) => Token::Sign(*sign),
            _ => Token::Word(text),
        }
    }

    fn is_keyword(self, keywords: &[&str]) -> bool {
        matches!(self, Token::Word(word) if is_among(word, keywords))
    }

    /// In lower case.
    fn name(self) -> Option<String> {
        match self {
            Token::Word(word) => Some(word.to_ascii_lowercase()),
            Token::Quoted(text) | Token::Text(text) => {
                let (quote, rest) = text.split_at(1);
                let name = rest.get(..rest.len().checked_sub(1)?)?;
                Some(name.replace(&quote.repeat(2), quote).to_ascii_lowercase())
            }
            Token::Sign(_) => None,
        }
    }

    fn is_name(self, name: &str) -> bool {
        self.name().is_some_and(|own| own.eq_ignore_ascii_case(name))
    }
}

fn is_letter(it: char) -> bool {
    it.is_ascii_alphanumeric() || "_$".contains(it) || !it.is_ascii()
}

fn tokens(sql: &str) -> impl Iterator<Item = Token<'_>> {
    lexemes(sql).map(Token::of)
}

/// The texts of the tokens, without spaces and comments.
fn lexemes(mut sql: &str) -> impl Iterator<Item = &str> {
    std::iter::from_fn(move || {
        loop {
            sql = sql.trim_start_matches([' ', '\t', '\n', '\x0c', '\r', '\u{feff}']);
            let after = |start: usize, end: &str| {
                sql[start..].find(end).map_or(sql.len(), |at| start + at + end.len())
            };
            let length = match sql.as_bytes() {
                [] => return None,
                [b'-', b'-', ..] => after(2, "\n"),
                [b'/', b'*', ..] => after(2, "*/"),
                [b'[', ..] => after(1, "]"),
                [b'\'' | b'"' | b'`', ..] => {
                    let mut length = after(1, &sql[..1]);
                    while sql[length..].starts_with(&sql[..1]) {
                        length = after(length + 1, &sql[..1]);
                    }
                    length
                }
                _ => sql.find(|it| !is_letter(it)).unwrap_or(sql.len()).max(1),
            };

            let (text, rest) = sql.split_at(length);
            sql = rest;
            if !matches!(text.as_bytes(), [b'-' | b'/', _, ..]) {
                return Some(text);
            }
        }
    })
}

/// A name as an identifier of SQL.
pub(super) fn quote(name: &str) -> String {
    format!("\"{}\"", name.replace('"', "\"\""))
}

/// Compares names as SQLite does.
pub(super) fn is_among(name: &str, names: &[impl AsRef<str>]) -> bool {
    names.iter().any(|each| each.as_ref().eq_ignore_ascii_case(name))
}

pub(super) fn begins_with(sql: &str, keywords: &[&str]) -> bool {
    let first = tokens(sql).find(|token| *token != Token::Sign(b';'));
    first.is_some_and(|token| token.is_keyword(keywords))
}

/// The statement that lists the program of this one, which may begin with empty statements.
pub(super) fn explain(sql: &str) -> String {
    let start = match tokens(sql).find(|token| *token != Token::Sign(b';')) {
        Some(Token::Word(word)) => word.as_ptr().addr() - sql.as_ptr().addr(),
        _ => 0,
    };
    format!("EXPLAIN {}", &sql[start..])
}

/// In lower case. For a `DROP`, it is that of the object.
pub(super) fn last_name(sql: &str) -> Option<String> {
    tokens(sql).filter_map(Token::name).last()
}

pub(super) fn has_parenthesis(sql: &str) -> bool {
    tokens(sql).any(|token| token == Token::Sign(b'('))
}

pub(super) fn has_name(sql: &str, names: &[&str]) -> bool {
    tokens(sql).filter_map(Token::name).any(|name| is_among(&name, names))
}

/// A call of a function in a definition.
#[derive(PartialEq, Eq, Debug)]
pub(super) struct Call<'a> {
    /// In lower case.
    pub(super) function: String,
    pub(super) text: &'a str,
    /// For each argument, its text if it is one string.
    pub(super) texts: Vec<Option<&'a str>>,
    /// It is within `CHECK (..)` or `AS (..)`.
    pub(super) is_in_constraint: bool,
}

/// The calls of the wanted functions, each after those in its arguments.
pub(super) fn calls(sql: &str, is_wanted: impl Fn(&str) -> bool) -> Vec<Call<'_>> {
    struct Parenthesis {
        /// The positions of its first token and of its commas.
        separators: Vec<usize>,
        is_in_constraint: bool,
    }

    let lexemes = Vec::from_iter(lexemes(sql));
    let offset = |at: usize| lexemes[at].as_ptr().addr() - sql.as_ptr().addr();
    let follows = |at: usize, keywords| at > 0 && Token::of(lexemes[at - 1]).is_keyword(keywords);
    let mut open: Vec<Parenthesis> = vec![];
    let mut calls = vec![];

    for (at, lexeme) in lexemes.iter().enumerate() {
        if *lexeme == "(" {
            let is_inner = open.last().is_some_and(|outer| outer.is_in_constraint);
            let is_in_constraint = is_inner || follows(at, &["check", "as"][..]);
            open.push(Parenthesis { separators: vec![at], is_in_constraint });
        } else if let ("," | ")", Some(innermost)) = (*lexeme, open.last_mut()) {
            innermost.separators.push(at);
        }

        // After `ON` and `INTO`, a name with parentheses is a table.
        if *lexeme == ")"
            && let Some(Parenthesis { separators, is_in_constraint }) = open.pop()
            && let Some(start) = separators[0].checked_sub(1)
            && let Some(function) = Token::of(lexemes[start]).name().filter(|it| is_wanted(it))
            && !follows(start, &["on", "into"][..])
        {
            let texts =
                separators.windows(2).filter_map(|ends| match lexemes[ends[0] + 1..ends[1]] {
                    [] => None,
                    [text] if text.starts_with('\'') => Some(Some(text)),
                    _ => Some(None),
                });
            let text = &sql[offset(start)..=offset(at)];
            calls.push(Call { function, text, texts: texts.collect(), is_in_constraint });
        }
    }
    calls
}

/// The generated columns and `CHECK` constraints of a `CREATE TABLE`, as result columns that
/// evaluate the same operands. A condition skips operands of `AND` and `OR` that a value needs.
pub(super) fn row_expressions(sql: &str) -> Vec<String> {
    let lexemes = Vec::from_iter(lexemes(sql));
    let expression = |at: usize| {
        let keyword = Token::of(lexemes[at]);
        let is_stored = keyword.is_keyword(&["check", "as"]) && lexemes.get(at + 1) == Some(&"(");
        let text = is_stored.then(|| span(sql, list(&lexemes[at + 2..]).0[0]))?;

        // SQLite skips ahead as soon as a constraint is true or null.
        let is_check = keyword.is_keyword(&["check"]);
        Some(if is_check { format!("CASE WHEN NOT ({text}) THEN 1 END") } else { text.into() })
    };
    (0..lexemes.len()).filter_map(expression).collect()
}

/// The same for the condition and the keys of a `CREATE INDEX`.
pub(super) fn index_expressions(sql: &str) -> Vec<String> {
    let lexemes = Vec::from_iter(lexemes(sql));
    let Some(start) = lexemes.iter().position(|it| *it == "(") else { return vec![] };
    let (keys, rest) = list(&lexemes[start + 1..]);
    let keys = keys.into_iter().map(|key| span(sql, without_order(key)));

    // Only `WHERE` can follow.
    let [_, condition @ ..] = rest else { return keys.map(String::from).collect() };
    let guarded = |key| format!("CASE WHEN ({}) THEN ({key}) END", span(sql, condition));
    std::iter::once("1").chain(keys).map(guarded).collect()
}

/// A key of an index without `ASC` or `DESC`. After an operator, these are names of columns.
fn without_order<'a>(key: &'a [&'a str]) -> &'a [&'a str] {
    let [expression @ .., last] = key else { return key };
    let expects_operand = expression.last().is_none_or(|before| match Token::of(before) {
        Token::Sign(sign) => sign != b')',
        word => word.is_keyword(&["and", "or", "not", "is", "from", "like", "glob", "escape"]),
    });
    if Token::of(last).is_keyword(&["asc", "desc"]) && !expects_operand { expression } else { key }
}

/// Takes what follows an opening parenthesis. Returns the items up to the closing one, at least one,
/// and what follows that.
fn list<'a>(lexemes: &'a [&'a str]) -> (Vec<&'a [&'a str]>, &'a [&'a str]) {
    let mut items = vec![];
    let mut start = 0;
    let mut depth = 0;

    for (at, lexeme) in lexemes.iter().enumerate() {
        match (*lexeme, depth) {
            (",", 0) => items.push(&lexemes[std::mem::replace(&mut start, at + 1)..at]),
            (")", 0) => {
                items.push(&lexemes[start..at]);
                return (items, &lexemes[at + 1..]);
            }
            ("(", _) => depth += 1,
            (")", _) => depth -= 1,
            _ => {}
        }
    }
    items.push(&lexemes[start..]);
    (items, &[])
}

/// The text from the first of these lexemes of a statement to the last.
fn span<'a>(sql: &'a str, lexemes: &[&str]) -> &'a str {
    let (Some(first), Some(last)) = (lexemes.first(), lexemes.last()) else { return "" };
    let offset = |lexeme: &str| lexeme.as_ptr().addr() - sql.as_ptr().addr();
    &sql[offset(first)..offset(last) + last.len()]
}

/// Puts spaces around the values that SQLite has written in the place of parameters. Without them,
/// `a-?` with a negative number would begin a comment.
pub(super) fn separate_values(mut sql: &str, mut expanded: &str) -> String {
    let mut result = String::new();
    loop {
        // No value begins like a parameter, so the first difference is one.
        let pairs = sql.chars().zip(expanded.chars()).take_while(|(one, other)| one == other);
        let common = pairs.map(|(one, _)| one.len_utf8()).sum();
        let parameter = &sql[common..];
        let value = &expanded[common..];
        let Some(name) = parameter.strip_prefix(['?', ':', '@', '$']) else {
            return result + expanded;
        };

        let (value, rest) = value.split_at(value_length(value));
        result.extend([&sql[..common], " ", value, " "]);
        let is_named = !parameter.starts_with('?');
        sql = name.trim_start_matches(|it: char| it.is_ascii_digit() || is_named && is_letter(it));
        expanded = rest;
    }
}

/// The length of the literal at the start.
fn value_length(sql: &str) -> usize {
    let digits = |at: usize| {
        sql.len() - sql[at..].trim_start_matches(|it: char| it.is_ascii_digit() || it == '.').len()
    };
    match tokens(sql).next() {
        Some(Token::Text(text)) => text.len(),
        Some(Token::Word("x")) => 1 + value_length(&sql[1..]),
        Some(Token::Word("zeroblob")) => sql.find(')').map_or(0, |at| at + 1),
        _ if sql.starts_with("NULL") => "NULL".len(),
        _ => {
            let end = digits(usize::from(sql.starts_with('-')));
            if let [b'e', b'+' | b'-', ..] = sql.as_bytes()[end..] { digits(end + 2) } else { end }
        }
    }
}

/// How often it has `table MATCH`.
pub(super) fn count_matches(sql: &str, table: &str) -> usize {
    let pairs = tokens(sql).zip(tokens(sql).skip(1));
    pairs.filter(|(name, next)| next.is_keyword(&["match"]) && name.is_name(table)).count()
}

/// Whether it has the form `INSERT INTO table (table)`, which is a command to a full-text index.
pub(super) fn is_command_to(sql: &str, table: &str) -> bool {
    let target = tokens(sql).skip_while(|token| !token.is_keyword(&["into"]));
    let target = target.take_while(|token| !token.is_keyword(&["select", "values"]));
    target.filter(|token| token.is_name(table)).count() > 1
}

/// How often it has `table MATCH`, or a condition `table = 'query'` or `table = ?`.
pub(super) fn count_searches(sql: &str, table: &str) -> usize {
    use Token::{Sign, Text};

    let tokens = Vec::from_iter(tokens(sql));
    let is_search = |at: &usize| match tokens[at + 1..] {
        [next, ..] if next.is_keyword(&["match"]) => true,
        [Sign(b'='), Text(_) | Sign(b'?' | b':' | b'@'), ..] => match tokens[..*at] {
            [.., before, _, Sign(b'.')] | [.., before] => {
                before.is_keyword(&["where", "and", "on"])
            }
            [] => false,
        },
        _ => false,
    };
    (0..tokens.len()).filter(|at| tokens[*at].is_name(table)).filter(is_search).count()
}

/// The names, in lower case, in a statement that joins with `USING` or `NATURAL`.
#[derive(Debug, Default)]
pub(super) struct ImplicitJoin {
    /// All that the statement selects from.
    pub(super) tables: Vec<String>,
    /// Those after `USING`.
    pub(super) columns: Vec<String>,
    pub(super) is_natural: bool,
}

impl ImplicitJoin {
    pub(super) fn find(sql: &str) -> Option<ImplicitJoin> {
        if !(0..sql.len()).any(|at| begins_join(&sql.as_bytes()[at..])) {
            return None;
        }

        let tokens = Vec::from_iter(tokens(sql));
        let mut join = ImplicitJoin::default();
        let mut is_in_from = false;
        let mut expects_table = false;
        // `is_in_from` outside of each open parenthesis.
        let mut outer = vec![];

        for (at, &token) in tokens.iter().enumerate() {
            let is_table = std::mem::take(&mut expects_table);
            match (token, &tokens[at + 1..]) {
                (Token::Sign(b'('), _) => {
                    outer.push(std::mem::replace(&mut is_in_from, is_table));
                    expects_table = is_table;
                }
                (Token::Sign(b')'), _) => is_in_from = outer.pop().unwrap_or(false),
                (Token::Sign(b','), _) => expects_table = is_in_from,
                (_, [Token::Sign(b'('), rest @ ..]) if token.is_keyword(&["using"]) => {
                    let list = rest.iter().take_while(|it| **it != Token::Sign(b')'));
                    join.columns.extend(list.filter_map(|it| it.name()));
                }
                _ if token.is_keyword(&["natural"]) => join.is_natural = true,
                _ if token.is_keyword(&["from", "join"]) => {
                    is_in_from = true;
                    expects_table = true;
                }
                _ if token.is_keyword(&CLAUSES) => is_in_from = false,
                (_, [Token::Sign(b'.'), table, ..]) if is_table => join.tables.extend(table.name()),
                _ if is_table => join.tables.extend(token.name()),
                _ => {}
            }
        }
        (join.is_natural || !join.columns.is_empty()).then_some(join)
    }
}

/// A quick test that spares most statements the split into tokens.
fn begins_join(text: &[u8]) -> bool {
    let begins =
        |word: &[u8]| text.get(..word.len()).is_some_and(|it| it.eq_ignore_ascii_case(word));
    match text {
        [b'u' | b'U', b's' | b'S', ..] => begins(b"using"),
        [b'n' | b'N', b'a' | b'A', ..] => begins(b"natural"),
        _ => false,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn calls_are_found_with_their_constant_texts() {
        let sql =
            "ON date (a DEFAULT (date()), b AS (1 + \"Date\"(date(a), /* ) */ ',)', '' || 1)))";
        let call = |text, texts: &[_], is_in_constraint| Call {
            function: "date".into(),
            text,
            texts: texts.into(),
            is_in_constraint,
        };
        let outer = "\"Date\"(date(a), /* ) */ ',)', '' || 1)";
        assert_eq!(
            calls(sql, |name| name == "date"),
            [
                call("date()", &[], false),
                call("date(a)", &[None], true),
                call(outer, &[None, Some("',)'"), None], true)
            ]
        );
    }

    #[test]
    fn values_stay_apart_from_their_neighbours() {
        for (sql, expanded, expected) in [
            ("a-?1-?", "a--5--1.0e+99", "a- -5 - -1.0e+99 "),
            ("'é?'||:näme||@b", "'é?'||'it''s --'||x'00'", "'é?'|| 'it''s --' || x'00' "),
            ("IS?OR $a -- ?", "ISNULLOR zeroblob(3) -- ?", "IS NULL OR  zeroblob(3)  -- ?"),
        ] {
            assert_eq!(separate_values(sql, expanded), expected);
        }
    }
}
